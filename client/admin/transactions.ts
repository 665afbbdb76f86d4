/** Shows what coordinators and partitions know of transactions, and ends transactions by force (KIP-664). */
import { DescribeProducers } from '../../common/protocol/apis/describe-producers.ts'
import { DescribeTransactions } from '../../common/protocol/apis/describe-transactions.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { ListTransactions } from '../../common/protocol/apis/list-transactions.ts'
import { WriteTxnMarkers } from '../../common/protocol/apis/write-txn-markers.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checked, errorOf } from '../errors.ts'
import { askLeaders, byTopic, partitionName, type PartitionResult } from './leaders.ts'
import { askAllBrokers, askCoordinator, forEachKey, nodeIdOf } from './coordinators.ts'

export interface TransactionListing {
  readonly transactionalId: string
  readonly coordinatorId: number
  readonly producerId: number
  readonly state: string
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number
  readonly timeoutMs: number
  readonly startTimeMs: number | null
  readonly partitions: readonly TopicPartition[]
}

export interface TransactionFilter {
  readonly producerIds?: readonly number[]
  /** Only transactions that began longer ago. It needs Kafka 3.8 or later. */
  readonly olderThanMs?: number | undefined
  /** A regular expression (RE2) for the whole transactional id. It needs Kafka 4.1 or later. */
  readonly pattern?: string | undefined
}

/** What a partition knows of a producer. */
export interface ProducerState {
  readonly producerId: number
  readonly producerEpoch: number
  /** It is -1 until the partition has a marker of this producer. */
  readonly coordinatorEpoch: number
  readonly lastSequence: number
  readonly lastTimestamp: number
  /** It is null if the producer has no open transaction here. */
  readonly transactionStartOffset: number | null
}

export interface ReplicaChoice extends RetryOptions {
  /** Asks this broker's replicas instead of the leaders. */
  readonly nodeId?: number | undefined
}

export function listTransactions(
  cluster: Cluster,
  { producerIds = [], olderThanMs = -1, pattern }: TransactionFilter = {},
  options: RetryOptions = {},
): Promise<TransactionListing[]> {
  const request = {
    stateFilters: [],
    producerIdFilters: producerIds,
    durationFilter: olderThanMs,
    transactionalIdPattern: pattern || null,
  }
  const minVersion = pattern ? 2 : Number(olderThanMs >= 0)
  return askAllBrokers(cluster, 'ListTransactions', options, async (broker, coordinatorId) => {
    const { transactionStates } = checked(await broker.request(ListTransactions, request, { minVersion }))
    return transactionStates.map(({ transactionalId, producerId, transactionState }) => ({
      transactionalId,
      coordinatorId,
      producerId,
      state: transactionState,
    }))
  })
}

/** Fails with TRANSACTIONAL_ID_NOT_FOUND if the coordinator does not know the id. */
export function describeTransaction(
  cluster: Cluster,
  transactionalId: string,
  options: RetryOptions = {},
): Promise<TransactionDescription> {
  const key = ['transaction', transactionalId] as const
  return askCoordinator(cluster, 'DescribeTransactions', key, options, async (coordinator) => {
    const response = await coordinator.request(DescribeTransactions, { transactionalIds: [transactionalId] })
    const found = checked(response.transactionStates[0]!)
    return {
      transactionalId,
      coordinatorId: await nodeIdOf(cluster, coordinator),
      producerId: found.producerId,
      producerEpoch: found.producerEpoch,
      state: found.transactionState,
      timeoutMs: found.transactionTimeoutMs,
      startTimeMs: found.transactionStartTimeMs < 0 ? null : found.transactionStartTimeMs,
      partitions: found.topics.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => ({ topic, partition })),
      ),
    }
  })
}

/** Returns a result for each partition. */
export async function describeProducers(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  { nodeId, ...options }: ReplicaChoice = {},
): Promise<PartitionResult<{ readonly producers: readonly ProducerState[] }>[]> {
  const ask = async (broker: Connection, own: readonly TopicPartition[]) => {
    const topics = byTopic(own, ({ partition }) => partition)
    const request = { topics: topics.map(({ name, partitions }) => ({ name, partitionIndexes: partitions })) }
    return (await broker.request(DescribeProducers, request)).topics
  }
  const askOne = async (nodeId: number) =>
    (await ask(await cluster.broker(nodeId), partitions)).flatMap(({ name, partitions }) =>
      partitions.map((answer) => ({
        topic: name,
        partition: answer.partitionIndex,
        ...answer,
        error: errorOf(answer),
      })),
    )
  const results =
    nodeId === undefined
      ? await askLeaders(cluster, 'DescribeProducers', partitions, options, ask)
      : await cluster.retry('DescribeProducers', () => askOne(nodeId), options)
  return results.map((result) => {
    const { topic, partition } = result
    if (result.error !== undefined) return { topic, partition, error: result.error }
    const producers = result.activeProducers.map(({ currentTxnStartOffset, ...producer }) => ({
      ...producer,
      transactionStartOffset: currentTxnStartOffset < 0 ? null : currentTxnStartOffset,
    }))
    return { topic, partition, producers }
  })
}

/**
 * Finds the transactions that are open in these partitions although no coordinator will end them. It looks only at
 * producers that have written nothing for `idleMs`, which should be the brokers' `transaction.max.timeout.ms`.
 */
export async function findHangingTransactions(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  idleMs: number,
  options: ReplicaChoice = {},
): Promise<(TopicPartition & ProducerState)[]> {
  const idle = (await describeProducers(cluster, partitions, options)).flatMap((result) => {
    const { topic, partition } = result
    if (result.error !== undefined) throw result.error
    return result.producers
      .filter((one) => one.transactionStartOffset !== null && Date.now() - one.lastTimestamp > idleMs)
      .map((producer) => ({ topic, partition, ...producer }))
  })
  if (idle.length === 0) return []
  const producerIds = [...new Set(idle.map(({ producerId }) => producerId))]
  const listed = await listTransactions(cluster, { producerIds }, options)
  const coordinated = await forEachKey(listed, async ({ transactionalId, producerId }) => {
    try {
      const { partitions } = await describeTransaction(cluster, transactionalId, options)
      return partitions.map((partition) => `${producerId} ${partitionName(partition)}`)
    } catch (error) {
      if (error instanceof KafkaError && error.error === 'TRANSACTIONAL_ID_NOT_FOUND') return []
      throw error
    }
  })
  const known = new Set(coordinated.flat())
  return idle.filter((open) => !known.has(`${open.producerId} ${partitionName(open)}`))
}

/** Writes an abort marker into one partition, without the coordinator. This is for hanging transactions only. */
export async function abortTransaction(
  cluster: Cluster,
  open: TopicPartition & Pick<ProducerState, 'producerId' | 'producerEpoch' | 'coordinatorEpoch'>,
  options: RetryOptions = {},
): Promise<void> {
  const marker = {
    producerId: open.producerId,
    producerEpoch: open.producerEpoch,
    coordinatorEpoch: Math.max(open.coordinatorEpoch, 0),
    transactionResult: false,
    topics: [{ name: open.topic, partitionIndexes: [open.partition] }],
  }
  const [result] = await askLeaders(cluster, 'WriteTxnMarkers', [open], options, async (leader) => {
    return (await leader.request(WriteTxnMarkers, { markers: [marker] })).markers[0]!.topics
  })
  if (result!.error !== undefined) throw result!.error
}

/** Has the coordinator abort the open transaction of this id, and fence its producer. */
export function fenceProducer(
  cluster: Cluster,
  transactionalId: string,
  options: RetryOptions = {},
): Promise<void> {
  const request = { transactionalId, transactionTimeoutMs: cluster.settings.requestTimeoutMs }
  const key = ['transaction', transactionalId] as const
  return askCoordinator(cluster, 'InitProducerId', key, options, async (coordinator) => {
    checked(await coordinator.request(InitProducerId, request))
  })
}
