/** kafka-dump-log: prints the files of a partition's directory. It needs no broker, and changes nothing. */
import path from 'node:path'

import { OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { UsageError } from '../failures.ts'
import { defineTool } from '../tool.ts'
import { DECODER_OPTIONS, decoderOf } from './kafka-dump-log/decoders.ts'
import { dumpOffsetIndex, dumpTimeIndex, dumpTransactionIndex } from './kafka-dump-log/indexes.ts'
import { baseOffsetOf, InputFile } from './kafka-dump-log/input-file.ts'
import { dumpLog } from './kafka-dump-log/log.ts'
import { Printer } from './kafka-dump-log/printer.ts'

export const tool = defineTool({
  summary:
    'Prints the logs, indexes and producer snapshots in the directory of a partition. It changes nothing.',
  examples: {
    '--files logs/orders-0/00000000000000000000.log --print-data-log': 'Print all records of a segment',
    '--files logs/__consumer_offsets-7/00000000000000000000.log --offsets-decoder': 'Print committed offsets',
  },
  options: {
    files: { value: 'FILE,…', help: 'Files that end with .log, .index, .timeindex, .txnindex or .snapshot.' },
    'deep-iteration': { help: 'Print a line for each record, not only for each batch.' },
    'skip-record-metadata': { help: 'Leave the offset, time and sizes out of the line of a record.' },
    'max-bytes': { value: 'BYTES', help: 'Read only the whole batches in the first BYTES of a log.' },
    ...DECODER_OPTIONS,
    'verify-index-only': { help: 'Compare an index with its log, and print only the differences.' },
    'index-sanity-check': { help: 'Check only the size and the ends of an index.' },
    'max-message-size': { value: 'BYTES', help: 'It has no effect. Batches of any size are read.' },
    output: { ...OUTPUT_OPTION.output, help: 'Print text (the default), or one JSON object in each line.' },
  },
  async run(given, terminal) {
    const files = given
      .required('files')
      .split(',')
      .filter((file) => file !== '')
    const [decode, maxBytes] = [await decoderOf(given), given.integer('max-bytes')]
    if (maxBytes !== undefined && maxBytes < 0)
      throw new UsageError(`--max-bytes must be at least 0, not ${maxBytes}.`)
    const withRecords = decode !== undefined || given.has('deep-iteration')
    const withRecordMetadata = !given.has('skip-record-metadata')
    const mode = given.has('index-sanity-check')
      ? 'sanity check'
      : given.has('verify-index-only')
        ? 'verify'
        : 'print'
    const printer = new Printer(terminal, wantsJson(given))
    const dumps: Readonly<Record<string, (file: InputFile) => Promise<void>>> = {
      '.log': (file) => dumpLog(file, printer, { withRecords, withRecordMetadata, decode, maxBytes }),
      '.index': (file) => dumpOffsetIndex(file, printer, mode),
      '.timeindex': (file) => dumpTimeIndex(file, printer, mode),
      '.txnindex': (file) => dumpTransactionIndex(file, printer),
      '.snapshot': async (file) => (await import('./kafka-dump-log/snapshot.ts')).dumpSnapshot(file, printer),
    }
    try {
      for (const name of files) {
        printer.line('file', { path: name }, `Dumping ${name}`)
        if (name.endsWith('.log'))
          printer.line(
            'log',
            { baseOffset: baseOffsetOf(name) },
            `Log starting offset: ${baseOffsetOf(name)}`,
          )
        await printer.flush()
        const dump = dumps[path.extname(name)]
        if (dump === undefined) terminal.err(`Ignoring unknown file ${name}`)
        else {
          const file = new InputFile(name)
          await dump(file).finally(() => file.close())
        }
      }
    } finally {
      await printer.end()
    }
  },
})
