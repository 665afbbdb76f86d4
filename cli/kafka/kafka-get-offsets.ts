/** kafka-get-offsets: the first or last offsets of partitions, or their offsets at a time. */
import { partitionName } from '../../client/admin/leaders.ts'
import * as offsets from '../../client/admin/offsets.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { exceptionOf, messageOf, ToolError } from '../failures.ts'
import { compareTexts, partitionsOf } from '../partitions.ts'
import { topicMatcher } from '../patterns.ts'
import { defineTool } from '../tool.ts'

const PLACES = new Map([
  ['latest', offsets.LATEST],
  ['earliest', offsets.EARLIEST],
  ['max-timestamp', offsets.MAX_TIMESTAMP],
  ['earliest-local', offsets.EARLIEST_LOCAL],
  ['latest-tiered', offsets.LATEST_TIERED],
  ['earliest-pending-upload', offsets.EARLIEST_PENDING_UPLOAD],
])

type Filter = (partition: TopicPartition) => boolean

export const tool = defineTool({
  summary: 'Prints the first or last offsets of partitions, or their offsets at a time.',
  examples: {
    '--bootstrap-server localhost:9092 --topic orders': 'Print where each partition ends',
    '--bootstrap-server localhost:9092 --topic-partitions orders:0-4 --time earliest':
      'Print where partitions 0 to 3 begin',
  },
  options: {
    ...CONNECTION_OPTIONS,
    'bootstrap-server': { ...CONNECTION_OPTIONS['bootstrap-server'], formerNames: ['broker-list'] },
    topic: { value: 'REGEX', help: 'Only the topics that match. Default: all topics.' },
    partitions: { value: 'N,…', help: 'Only the partitions with these numbers.' },
    'topic-partitions': {
      value: 'REGEX[:RANGE],…',
      help: 'Topics, each with its partitions: a:1 is one partition, a:0-3 is 0 to 2, a:5- is 5 and above, a:-3 is below 3.',
    },
    time: {
      value: 'TIME',
      choices: [...PLACES.keys()],
      help: `One of ${[...PLACES.keys()].join(', ')}, or -1 to -6 for these. Default: latest. Milliseconds since 1970 ask for the first record at that time or later. A partition without such a record gets no line.`,
    },
    'exclude-internal-topics': { help: 'Leave out internal topics, such as __consumer_offsets.' },
    offsets: { value: 'N', help: 'For old scripts. It has no effect.' },
    'max-wait-ms': { value: 'MS', help: 'For old scripts. It has no effect.' },
    ...OUTPUT_OPTION,
  },
  async run(given, terminal) {
    const rules = given.text('topic-partitions')
    if (rules !== undefined && (given.has('topic') || given.has('partitions')))
      throw new ToolError('--topic-partitions cannot be used with --topic or --partitions')
    const [timestamp, json] = [timestampOf(given.text('time') ?? 'latest'), wantsJson(given)]
    const filters = await Promise.all(
      rules?.replace(/,+$/, '').split(',').map(ruleFilter) ?? [
        listFilter(given.text('topic') ?? '.*', given.text('partitions') ?? ''),
      ],
    )

    const cluster = await connect(given, terminal)
    const queries = (await cluster.metadata(null)).topics
      .filter((topic) => topic.errorCode === 0 && !(topic.isInternal && given.has('exclude-internal-topics')))
      .flatMap(partitionsOf)
      .filter((partition) => filters.some((filter) => filter(partition)))
      .map((partition) => ({ ...partition, timestamp }))
      .sort((a, b) => compareTexts(partitionName(a), partitionName(b)))
    if (queries.length === 0)
      throw new ToolError('Could not match any topic-partitions with the specified filters')

    const results = await offsets.listOffsets(cluster, queries)
    const found = results.filter((result) => result.error === undefined).filter(({ offset }) => offset >= 0)
    const failed = results.filter(({ error }) => error !== undefined)
    for (const result of failed)
      terminal.err(
        `Skip getting offsets for topic-partition ${partitionName(result)} due to error: ${exceptionOf(result.error)}`,
      )
    if (json) terminal.json(found.map(({ topic, partition, offset }) => ({ topic, partition, offset })))
    else for (const { topic, partition, offset } of found) terminal.out(`${topic}:${partition}:${offset}`)
    return failed.length > 0 ? 1 : 0
  },
  report: (error, terminal) => terminal.err(`Error occurred: ${messageOf(error)}`),
})

function timestampOf(time: string): number {
  const timestamp = PLACES.get(time) ?? (/^[+-]?\d{1,18}$/.test(time) ? Number(time) : undefined)
  if (timestamp !== undefined) return timestamp
  const places = [...PLACES].map(([name, number]) => `${number} or ${name}`).join(' / ')
  throw new ToolError(
    `Malformed time argument ${time}. Please use ${places}, or a specified long format timestamp`,
  )
}

async function listFilter(topics: string, partitions: string): Promise<Filter> {
  if (!/^(?:[+-]?\d+(?:,+|$))*$/.test(partitions))
    throw new ToolError(
      `--partitions expects a comma separated list of numeric partition ids, but received: ${partitions}`,
    )
  const numbers = new Set(partitions.split(',').filter(Boolean).map(Number))
  const matches = await topicMatcher(topics)
  return ({ topic, partition }) => matches(topic) && (numbers.size === 0 || numbers.has(partition))
}

async function ruleFilter(rule: string): Promise<Filter> {
  const parts = /^([^:]*)(?::(\d*)(?:(-)(\d*))?)?$/.exec(rule)
  if (parts === null)
    throw new ToolError(`org.apache.kafka.tools.TerseException: Invalid rule specification: ${rule}`)
  const [, topics, first, dash, end] = parts
  const matches = await topicMatcher(topics || '.*')
  const from = Number(first ?? 0)
  const below = first && !dash ? from + 1 : Number(end || Infinity)
  return ({ topic, partition }) => matches(topic) && partition >= from && partition < below
}
