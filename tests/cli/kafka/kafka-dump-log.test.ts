/** What the recorded answers of Kafka's tool cannot show of kafka-dump-log: JSON, any damage, and a slow reader. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { Readable, Writable } from 'node:stream'

import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { runTool } from '../../../cli/run.ts'
import { randomFrom } from '../../support/seeded-random.ts'
import { isSoak } from '../../support/soak.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { runOurs } from '../harness/in-process.ts'
import { SEGMENT, writeSegments } from '../harness/segment-files.ts'

const root = tempFolder()('segments')
mkdirSync(root)
writeSegments(root)
const fileOf = (folder: string, suffix: string): string => `${root}/${folder}/${SEGMENT}.${suffix}`

test('--output json prints an object in each line', async () => {
  const { stdout } = await runOurs(
    `kafka-dump-log --files ${fileOf('torn', 'log')} --print-data-log --output json`,
  )
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as unknown)
  expect(lines.slice(1, 4)).toMatchObject([
    { type: 'log', baseOffset: 100 },
    { type: 'batch', count: 3, deleteHorizonMs: null, isvalid: true },
    { type: 'record', offset: 100, headerKeys: ['trace', 'größe'], key: 'key', payload: 'value' },
  ])
  expect(lines.at(-1)).toMatchObject({ type: 'end', invalidBytes: expect.any(Number) })
})

test.each([
  ['intact', 'log', '--print-data-log'],
  ['offsets', 'log', '--offsets-decoder'],
  ['intact', 'index', ''],
  ['intact', 'timeindex', ''],
  ['intact', 'snapshot', ''],
])(
  'random damage in %s/%s ends with a dump, or with an error about the data',
  async (folder, suffix, option) => {
    const file = fileOf(folder, suffix)
    const original = readFileSync(file)
    for (let seed = 1; seed <= (isSoak ? 5000 : 60); seed += 1) {
      const random = randomFrom(seed)
      const bytes = Buffer.from(original)
      for (let count = 0; count < 3; count += 1)
        bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256)
      writeFileSync(file, bytes)
      const { stderr, code } = await runOurs(`kafka-dump-log --files ${file} ${option}`)
      expect([
        seed,
        code === 0 || /CorruptRecordException: .*\.log|missing key/.test(stderr) ? '' : stderr,
      ]).toEqual([seed, ''])
    }
    writeFileSync(file, original)
  },
)

test('waits for a slow reader, so that the output does not pile up', async () => {
  const file = `${root}/0.log`
  const records = Array.from({ length: 20_000 }, () => ({
    timestamp: 0,
    key: null,
    value: Buffer.from('value'),
  }))
  writeFileSync(file, encodeBatch(records, { codec: 'zstd' }))
  let [mostWaiting, written] = [0, 0]
  const stdout = new Writable({
    write(chunk: Buffer, _encoding, done) {
      mostWaiting = Math.max(mostWaiting, this.writableLength)
      written += chunk.length
      setImmediate(done)
    },
  })
  const streams = {
    stdin: Readable.from([]),
    stdout,
    stderr: stdout,
    env: {},
    stopSignal: () => new AbortController().signal,
  }
  expect(await runTool('kafka-dump-log', ['--files', file, '--print-data-log'], streams)).toBe(0)
  expect(written).toBeGreaterThan(1_500_000)
  expect(mostWaiting).toBeLessThan(100_000)
})

test.each([
  ['--cluster-metadata-decoder', 'brokerkit has no such log'],
  ['--value-decoder-class com.example.Avro', 'cannot load the Java class com.example.Avro'],
  ['--max-bytes -1', 'must be at least 0'],
])('%s is refused', async (option, message) => {
  const output = await runOurs(`kafka-dump-log --files ${fileOf('intact', 'log')} ${option}`)
  expect(output).toEqual({ stdout: '', stderr: expect.stringContaining(message), code: 1 })
})
