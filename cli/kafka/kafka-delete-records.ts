/** kafka-delete-records: deletes the oldest records of partitions. */
import { partitionName } from '../../client/admin/leaders.ts'
import { deleteRecords, type RecordsToDelete } from '../../client/admin/records.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, messageOf, messageWithAdvice, ToolError } from '../failures.ts'
import { readJsonFile } from '../json-file.ts'
import { inPartitionHashOrder, repeated } from '../partitions.ts'
import { defineTool } from '../tool.ts'

export const tool = defineTool({
  summary: 'Deletes the records of partitions before the given offsets. This cannot be undone.',
  examples: {
    '--bootstrap-server localhost:9092 --offset-json-file offsets.json':
      'Delete the records before the offsets in the file',
  },
  options: {
    ...CONNECTION_OPTIONS,
    'offset-json-file': {
      value: 'FILE',
      help: 'The first offset that stays in each partition: {"partitions": [{"topic": "orders", "partition": 0, "offset": 100}]}. The offset -1 deletes all records.',
    },
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    const json = wantsJson(given)
    const cluster = await connect(given, terminal)
    const partitions = await readOffsets(given.required('offset-json-file'))
    if (!json) terminal.out('Executing records delete operation')
    const results = await deleteRecords(cluster, inPartitionHashOrder(partitions))
    const code = results.some(({ error }) => error) ? 1 : 0
    if (json) {
      const entries = results.map((result) => ({
        topic: result.topic,
        partition: result.partition,
        lowWatermark: result.error ? null : result.lowWatermark,
        error: result.error ? messageOf(result.error) : null,
      }))
      terminal.json(entries)
      return code
    }
    terminal.out('Records delete operation completed:')
    for (const result of results) {
      const outcome = result.error
        ? `error: ${exceptionOf(result.error)}`
        : `low_watermark: ${result.lowWatermark}`
      terminal.out(`partition: ${partitionName(result)}\t${outcome}`)
      if (result.error)
        terminal.log(
          'ERROR',
          `The records of ${partitionName(result)} may still be there: ${messageOf(result.error)}`,
        )
    }
    return code
  },
  report: (error, terminal) => terminal.err(messageWithAdvice(error)),
})

async function readOffsets(file: string): Promise<RecordsToDelete[]> {
  const entries = (await readJsonFile(file)).optional('partitions')?.list()
  if (entries === undefined) throw new ToolError('Missing partitions field')
  const partitions = entries.map((entry) => ({
    ...entry.partition(),
    offset: entry.field('offset').integer(Number.MAX_SAFE_INTEGER),
  }))
  const twice = repeated(partitions.map(partitionName))
  if (twice.length > 0)
    throw new ToolError(`Offset json file contains duplicate topic partitions: ${twice.join()}`)
  return partitions
}
