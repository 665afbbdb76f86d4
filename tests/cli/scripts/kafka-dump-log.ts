import type { Script } from '../harness/script.ts'
import { SEGMENT, writeSegments } from '../harness/segment-files.ts'

const dump = (folder: string, ...suffixes: string[]): string =>
  `kafka-dump-log --files ${suffixes.map((suffix) => `$DIR/${folder}/${SEGMENT}.${suffix}`).join()}`
const decoder = 'org.apache.kafka.tools.api'

export const script: Script = {
  // Kafka's tool prints in the encoding of the machine's locale.
  normalise: (text) => text.replace(/gr..e/g, 'größe'),
  cases: [
    {
      line: dump('intact', 'log', 'index', 'timeindex', 'txnindex', 'snapshot'),
      before: async ({ folder }) => writeSegments(folder),
    },
    { line: `${dump('intact', 'log')} --print-data-log` },
    { line: `${dump('intact', 'log')} --deep-iteration --max-bytes 250` },
    { line: `${dump('intact', 'log')} --print-data-log --skip-record-metadata` },
    { line: `${dump('intact', 'index', 'timeindex')} --verify-index-only` },
    { line: `${dump('intact', 'index', 'timeindex')} --index-sanity-check` },
    { line: dump('empty', 'log', 'index', 'timeindex', 'txt') },
    {
      line: dump('padded', 'index', 'timeindex', 'log'),
      differs: { stdout: "Kafka's tool prints no time index if the log is damaged anywhere." },
    },
    { line: dump('torn', 'log') },
    { line: `${dump('torn', 'index')} --index-sanity-check` },
    { line: `${dump('flipped', 'log')} --print-data-log` },
    { line: dump('flipped', 'index') },
    { line: dump('flipped', 'timeindex') },
    { line: dump('flipped', 'snapshot'), differs: { stderr: 'Ours names the file.' } },
    {
      line: `${dump('numbers', 'log')} --key-decoder-class ${decoder}.IntegerDecoder --value-decoder-class ${decoder}.LongDecoder`,
    },
    { line: `${dump('offsets', 'log')} --offsets-decoder` },
    { line: `${dump('transactions', 'log')} --transaction-log-decoder` },
    { line: dump('absent', 'log') },
    { line: 'kafka-dump-log --print-data-log' },
  ],
}
