/** The requests with which the mirror reads and writes batches. Each tries once. */
import { byTopic, partitionName } from '../client/admin/leaders.ts'
import type { Cluster, TopicPartition } from '../client/cluster.ts'
import { appendConditionally, type ConditionalAppend } from '../client/conditional-append.ts'
import type { Connection } from '../client/connection.ts'
import { checked, errorOf } from '../client/errors.ts'
import type { MirrorState } from '../common/mirror.ts'
import { DescribeProducers } from '../common/protocol/apis/describe-producers.ts'
import { Fetch } from '../common/protocol/apis/fetch.ts'
import { ListOffsets } from '../common/protocol/apis/list-offsets.ts'
import { Metadata } from '../common/protocol/apis/metadata.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import { ZERO_UUID } from '../common/protocol/schema.ts'

const NOTHING = Buffer.alloc(0)
const REPLICATION_TIMEOUT_MS = 10_000
const FIRST_METADATA_WITH_IDS = 10
const LAST_FETCH_WITH_NAMES = 12
/** The broker may have to load the batch from tiered storage. */
const ONE_READ_WAIT_MS = 2000

/** A partition's leader in one leader epoch. Within an epoch, the log is never truncated. */
export interface Leadership extends TopicPartition {
  readonly topicId: string
  readonly epoch: number
  readonly connection: Connection
}

export interface Fetched {
  readonly error: KafkaError | undefined
  readonly records: Buffer
  readonly logStartOffset: number
  readonly highWatermark: number
}

export interface Append extends ConditionalAppend {
  readonly to: Leadership
}

/** Uses the latest metadata. Throws a retriable error if that has no leader, or another topic of this name. */
export function leadershipOf(
  cluster: Cluster,
  topicPartition: TopicPartition,
  lane = '',
  topicId?: string,
): Leadership {
  const { topic, partition } = topicPartition
  const [known, broker] = [cluster.topic(topic), cluster.leaderOf(topicPartition)]
  if (known !== undefined) checked(known)
  if (known === undefined || broker === undefined || (topicId ?? known.topicId) !== known.topicId)
    throw new KafkaError('LEADER_NOT_AVAILABLE', `${partitionName(topicPartition)} has no leader.`)
  const epoch = known.partitions[partition]!.leaderEpoch
  return { topic, partition, topicId: known.topicId, epoch, connection: cluster.connection(broker, lane) }
}

/** Repeats `work` with new metadata while its error is retriable. */
export function withLeader<T>(
  cluster: Cluster,
  topicPartition: TopicPartition,
  work: (leadership: Leadership) => Promise<T>,
  topicId?: string,
): Promise<T> {
  let isKnown = cluster.topic(topicPartition.topic) !== undefined
  return cluster.retry('Request', async () => {
    if (!isKnown) await cluster.refresh([topicPartition.topic])
    isKnown = false
    return work(leadershipOf(cluster, topicPartition, 'single', topicId))
  })
}

/** `timestamp` is EARLIEST or LATEST. A new leader refuses LATEST until it knows its high watermark. */
export async function offsetAt(
  { connection, topic, partition, epoch }: Leadership,
  timestamp: number,
): Promise<number> {
  const partitions = [{ partitionIndex: partition, currentLeaderEpoch: epoch, timestamp }]
  const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] }
  return checked((await connection.request(ListOffsets, request)).topics[0]!.partitions[0]!).offset
}

/**
 * All reads must have the same connection. The first partitions get their records first. Returns a result for each read, or
 * undefined if a quota has held it back.
 */
export async function fetchAll(
  reads: readonly (Leadership & { readonly offset: number })[],
  maxBytes: number,
  maxWaitMs: number,
): Promise<(Fetched | undefined)[]> {
  const ids = new Map(reads.map(({ topic, topicId }) => [topic, topicId]))
  const topics = byTopic(reads, ({ partition, epoch, offset }) => ({
    partition,
    currentLeaderEpoch: epoch,
    fetchOffset: offset,
    partitionMaxBytes: maxBytes,
  })).map(({ name, partitions }) => ({ topic: name, topicId: ids.get(name)!, partitions }))
  // A topic takes the place of its last read. Otherwise its idle partitions would keep its busy ones in front.
  const places = new Map(reads.map(({ topic }, index) => [topic, index]))
  topics.sort((one, other) => places.get(one.topic)! - places.get(other.topic)!)
  const response = await reads[0]!.connection.request(
    Fetch,
    { maxWaitMs, minBytes: 1, maxBytes, topics, forgottenTopicsData: [] },
    {
      heldMs: maxWaitMs,
      ...(topics.some(({ topicId }) => topicId === ZERO_UUID) && { maxVersion: LAST_FETCH_WITH_NAMES }),
    },
  )
  const answers = new Map(
    checked(response).responses.flatMap(({ topic, topicId, partitions }) =>
      partitions.map((answer) => [`${topic || topicId} ${answer.partitionIndex}`, answer] as const),
    ),
  )
  return reads.map(({ topic, topicId, partition }) => {
    const answer = answers.get(`${topicId} ${partition}`) ?? answers.get(`${topic} ${partition}`)
    return answer && { ...answer, error: errorOf(answer), records: answer.records ?? NOTHING }
  })
}

/** Reads at least the batch that has `offset`, or the next one. Throws the partition's error. */
export async function fetchOne(
  from: Leadership,
  offset: number,
  maxBytes = 1,
  waits = true,
): Promise<Fetched> {
  const [fetched] = await fetchAll([{ ...from, offset }], maxBytes, waits ? ONE_READ_WAIT_MS : 0)
  if (fetched === undefined) throw new KafkaError('REQUEST_TIMED_OUT', 'A quota holds the mirror back.')
  if (fetched.error !== undefined) throw fetched.error
  return fetched
}

/** Throws for another kind of broker, such as Apache Kafka's, which would ignore the tagged fields with the conditions. */
export async function mustTakeCopies(connection: Connection): Promise<void> {
  if ((await connection.versions()).takesCopies) return
  const { host, port } = connection.address
  throw new KafkaError(
    'UNSUPPORTED_VERSION',
    `The broker at ${host}:${port} cannot take copies. The mirror writes only to the brokers of brokerkit.`,
  )
}

/** All appends must have the same connection. Without `state`, the batch is an ordinary one. Returns the error of each append. */
export async function appendAll(
  appends: readonly Append[],
  state: MirrorState | '',
): Promise<(KafkaError | undefined)[]> {
  const { connection } = appends[0]!.to
  await mustTakeCopies(connection)
  return appendConditionally(connection, appends, REPLICATION_TIMEOUT_MS, state)
}

/** A condition that does not hold gives a retriable error, because the next try looks again. */
export async function appendOne(append: Append, state: MirrorState | ''): Promise<void> {
  const [error] = await appendAll([append], state)
  if (error === undefined) return
  const isCondition = error.error === 'OFFSET_OUT_OF_RANGE' || error.error === 'FENCED_STATE_EPOCH'
  throw isCondition ? new KafkaError('OFFSET_NOT_AVAILABLE', error.detail) : error
}

/** Kafka 2.8 added DescribeProducers and topic ids. Compatible products may have only one of the two. */
export async function isBeforeKafka28(connection: Connection): Promise<boolean> {
  return !(await connection.versions()).apiKeys.some(
    ({ apiKey, maxVersion }) =>
      apiKey === DescribeProducers.key || (apiKey === Metadata.key && maxVersion >= FIRST_METADATA_WITH_IDS),
  )
}
