/** kafka-transactions: shows transactions and producers, and finds and ends hanging transactions. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import * as admin from '../../client/admin/transactions.ts'
import type { Cluster, TopicPartition } from '../../client/cluster.ts'
import { connect, CONNECTION_OPTIONS, OUTPUT_OPTION, wantsJson } from '../connect.ts'
import { messageOf, ToolError, UsageError } from '../failures.ts'
import { type Given, INT32, type OptionTable } from '../options.ts'
import { comparePartitions, inPartitionHashOrder, partitionsOf } from '../partitions.ts'
import { KAFKA_VERSION } from '../run.ts'
import { tabbedTable } from '../text/columns.ts'
import { defineTool } from '../tool.ts'

const MINUTE_MS = 60_000

const COMMAND_OPTIONS = {
  'duration-filter': { value: 'MS', help: 'list: only transactions that began longer ago than this.' },
  'transactional-id-pattern': { value: 'REGEX', help: 'list: only the transactional ids that match.' },
  'transactional-id': {
    value: 'ID',
    aliases: ['transactionalId'],
    help: 'describe, forceTerminateTransaction: the transactional id.',
  },
  topic: { value: 'TOPIC', help: 'describe-producers, abort, find-hanging: the topic.' },
  partition: { value: 'N', help: 'describe-producers, abort, find-hanging: the partition of that topic.' },
  'broker-id': {
    value: 'ID',
    help: "describe-producers, find-hanging: ask this broker's replicas instead of the leaders.",
  },
  'max-transaction-timeout': {
    value: 'MINUTES',
    help: 'find-hanging: only producers that have written nothing for this long. Default: 15.',
  },
  'start-offset': {
    value: 'OFFSET',
    help: 'abort: the first offset of the transaction, as find-hanging prints it.',
  },
  'producer-id': {
    value: 'ID',
    help: 'abort: names the transaction instead of --start-offset, with both epochs.',
  },
  'producer-epoch': { value: 'EPOCH', help: 'abort: the epoch of that producer.' },
  'coordinator-epoch': { value: 'EPOCH', help: "abort: the epoch of that producer's coordinator." },
} as const satisfies OptionTable

type Name = keyof typeof COMMAND_OPTIONS
type Options = Pick<Given<Name>, 'has' | 'text' | 'integer'>

interface Command {
  readonly help: string
  readonly options: readonly Name[]
  /** A command that changes something prints nothing. */
  run(given: Options, cluster: Cluster): Promise<{ table: string; json: object } | void>
}

const COMMANDS: Readonly<Record<string, Command>> = {
  list: {
    help: 'List the transactional ids, each with its coordinator and its state.',
    options: ['duration-filter', 'transactional-id-pattern', 'transactional-id'],
    run: list,
  },
  describe: {
    help: 'Show the transaction of one transactional id.',
    options: ['transactional-id'],
    run: describe,
  },
  'describe-producers': {
    help: 'Show the producers that one partition knows.',
    options: ['topic', 'partition', 'broker-id'],
    run: describeProducers,
  },
  'find-hanging': {
    help: 'Find open transactions that no coordinator will end. They stop read_committed consumers.',
    options: ['topic', 'partition', 'broker-id', 'max-transaction-timeout'],
    run: findHanging,
  },
  abort: {
    help: 'Abort a hanging transaction in one partition.',
    options: ['topic', 'partition', 'start-offset', 'producer-id', 'producer-epoch', 'coordinator-epoch'],
    run: abort,
  },
  forceTerminateTransaction: {
    help: 'Abort the open transaction of a transactional id, and fence its producer.',
    options: ['transactional-id'],
    run: terminate,
  },
}

export const tool = defineTool({
  summary: 'Shows transactions and producers, and finds and aborts hanging transactions.',
  examples: {
    '--bootstrap-server localhost:9092 list': 'List the transactional ids',
    '--bootstrap-server localhost:9092 find-hanging --broker-id 1':
      'Find the hanging transactions on a broker',
    '--bootstrap-server localhost:9092 abort --topic orders --partition 0 --start-offset 550':
      'Abort one of them',
  },
  commands: Object.fromEntries(Object.entries(COMMANDS).map(([name, { help }]) => [name, help])),
  shortenedNames: true,
  options: {
    ...CONNECTION_OPTIONS,
    ...COMMAND_OPTIONS,
    ...OUTPUT_OPTION,
    version: { help: 'Print the release of Apache Kafka that this tool is compatible with.', aliases: ['v'] },
  },
  async run(given, terminal) {
    if (given.has('version')) return terminal.out(KAFKA_VERSION)
    const [name, command] = commandOf(given.words)
    const [stray] =
      given.inOrder.find(
        ([option]) => option in COMMAND_OPTIONS && !command.options.includes(option as Name),
      ) ?? []
    if (stray !== undefined) throw new UsageError(`The command ${name} does not take --${stray}.`)
    const json = wantsJson(given)
    const result = await command.run(given, await connect(given, terminal))
    if (result && json) terminal.json(result.json)
    else if (result) terminal.out(result.table)
  },
  report: (error, terminal) => terminal.err(messageOf(error)),
})

/** As with options, any start of a name will do that fits only one command. */
function commandOf([word = '', extra]: readonly string[]): [string, Command] {
  const all = Object.entries(COMMANDS)
  const fitting = all.filter(([name]) => name.startsWith(word))
  const found = all.find(([name]) => name === word) ?? (fitting.length === 1 ? fitting[0] : undefined)
  if (found === undefined)
    throw new UsageError(`Name one of these commands: ${Object.keys(COMMANDS).join(', ')}.`)
  if (extra !== undefined) throw new UsageError(`The command ${found[0]} does not take "${extra}".`)
  return found
}

function needed<T>(value: T | undefined, name: Name): T {
  if (value === undefined) throw new UsageError(`Missing required argument --${name}`)
  return value
}

function partitionOf(given: Options): TopicPartition {
  return {
    topic: needed(given.text('topic'), 'topic'),
    partition: needed(given.integer('partition', INT32), 'partition'),
  }
}

/** Puts "Failed to `what`" before the message of a call that fails. */
async function trying<T>(what: string, call: Promise<T>): Promise<T> {
  try {
    return await call
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    throw new ToolError(`Failed to ${what}: ${messageOf(error).replace(/\.$/, '')}.`)
  }
}

async function list(given: Options, cluster: Cluster): ReturnType<Command['run']> {
  // For this command, --transactional-id is a shortened --transactional-id-pattern.
  const pattern = given.text('transactional-id-pattern') ?? given.text('transactional-id')
  const filter = { olderThanMs: given.integer('duration-filter'), pattern }
  const transactions = await trying('list transactions', admin.listTransactions(cluster, filter))
  const table = tabbedTable(
    {
      TransactionalId: (one) => one.transactionalId,
      Coordinator: (one) => one.coordinatorId,
      ProducerId: (one) => one.producerId,
      TransactionState: (one) => one.state,
    },
    transactions,
  )
  return { table, json: transactions }
}

async function describe(given: Options, cluster: Cluster): ReturnType<Command['run']> {
  const id = needed(given.text('transactional-id'), 'transactional-id')
  const what = `describe transaction state of transactional-id \`${id}\``
  const transaction = await trying(what, admin.describeTransaction(cluster, id))
  const table = tabbedTable(
    {
      CoordinatorId: (one) => one.coordinatorId,
      TransactionalId: (one) => one.transactionalId,
      ProducerId: (one) => one.producerId,
      ProducerEpoch: (one) => one.producerEpoch,
      TransactionState: (one) => one.state,
      TransactionTimeoutMs: (one) => one.timeoutMs,
      CurrentTransactionStartTimeMs: (one) => one.startTimeMs ?? 'None',
      TransactionDurationMs: (one) => (one.startTimeMs === null ? 'None' : Date.now() - one.startTimeMs),
      TopicPartitions: (one) => inPartitionHashOrder(one.partitions).map(partitionName).join(),
    },
    [transaction],
  )
  return { table, json: transaction }
}

async function producersOf(
  cluster: Cluster,
  partition: TopicPartition,
  nodeId?: number,
): Promise<readonly admin.ProducerState[]> {
  const result = (await admin.describeProducers(cluster, [partition], { nodeId }))[0]!
  if (result.error !== undefined) throw result.error
  return result.producers
}

async function describeProducers(given: Options, cluster: Cluster): ReturnType<Command['run']> {
  const [partition, nodeId] = [partitionOf(given), given.integer('broker-id')]
  const where = `${partitionName(partition)} on ${nodeId === undefined ? 'leader' : `broker ${nodeId}`}`
  const producers = await trying(
    `describe producers for partition ${where}`,
    producersOf(cluster, partition, nodeId),
  )
  const table = tabbedTable(
    {
      ProducerId: (one) => one.producerId,
      ProducerEpoch: (one) => one.producerEpoch,
      LatestCoordinatorEpoch: (one) => one.coordinatorEpoch,
      LastSequence: (one) => one.lastSequence,
      LastTimestamp: (one) => one.lastTimestamp,
      CurrentTransactionStartOffset: (one) => one.transactionStartOffset ?? 'None',
    },
    producers,
  )
  return { table, json: producers }
}

async function findHanging(given: Options, cluster: Cluster): ReturnType<Command['run']> {
  const [topic, nodeId] = [given.text('topic'), given.integer('broker-id')]
  if (topic === undefined && nodeId === undefined)
    throw new UsageError(
      'The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search',
    )
  if (topic === undefined && given.has('partition'))
    throw new UsageError('The --partition argument requires --topic to be provided')
  const idleMs = (given.integer('max-transaction-timeout') ?? 15) * MINUTE_MS
  const search = async (): Promise<(TopicPartition & admin.ProducerState)[]> => {
    const partitions = given.has('partition')
      ? [partitionOf(given)]
      : (await cluster.metadata(topic === undefined ? null : [topic])).topics
          .flatMap(partitionsOf)
          .filter(({ replicas }) => nodeId === undefined || replicas.includes(nodeId))
    return admin.findHangingTransactions(cluster, partitions, idleMs, { nodeId })
  }
  const transactions = (await trying('find hanging transactions', search())).sort(
    (a, b) => a.producerId - b.producerId || comparePartitions(a, b),
  )
  const table = tabbedTable(
    {
      Topic: (one) => one.topic,
      Partition: (one) => one.partition,
      ProducerId: (one) => one.producerId,
      ProducerEpoch: (one) => one.producerEpoch,
      CoordinatorEpoch: (one) => one.coordinatorEpoch,
      StartOffset: (one) => one.transactionStartOffset,
      LastTimestamp: (one) => one.lastTimestamp,
      'Duration(min)': (one) => Math.trunc((Date.now() - one.lastTimestamp) / MINUTE_MS),
    },
    transactions,
  )
  return { table, json: transactions }
}

async function abort(given: Options, cluster: Cluster): Promise<void> {
  const partition = partitionOf(given)
  const name = partitionName(partition)
  const [startOffset, producerId] = [given.integer('start-offset'), given.integer('producer-id')]
  let producer: Pick<admin.ProducerState, 'producerId' | 'producerEpoch' | 'coordinatorEpoch'> | undefined
  if (startOffset !== undefined) {
    const all = await trying(`validate producer state for partition ${name}`, producersOf(cluster, partition))
    producer = all.find(({ transactionStartOffset }) => transactionStartOffset === startOffset)
    if (producer === undefined)
      throw new ToolError(
        `Could not find any open transactions starting at offset ${startOffset} on partition ${name}`,
      )
  } else if (producerId === undefined) {
    throw new UsageError(
      'The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or with --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)',
    )
  } else {
    producer = {
      producerId,
      producerEpoch: needed(given.integer('producer-epoch', { min: 0, max: 32_767 }), 'producer-epoch'),
      coordinatorEpoch: needed(given.integer('coordinator-epoch', INT32), 'coordinator-epoch'),
    }
  }
  const what = `abort transaction of producer ${producer.producerId} on partition ${name}`
  await trying(what, admin.abortTransaction(cluster, { ...partition, ...producer }))
}

async function terminate(given: Options, cluster: Cluster): Promise<void> {
  const id = needed(given.text('transactional-id'), 'transactional-id')
  await trying(`force terminate transactionalId \`${id}\``, admin.fenceProducer(cluster, id))
}
