/**
 * Fetch: returns record batches as they are in the log, but opens sealed ones for consumers.
 * Consumers read up to the high watermark, or up to the
 * last stable offset with read_committed. Followers read up to the end.
 *
 *   begin    which partitions: those of the request, or of its session (fetch-sessions.ts)
 *   look     at the partitions that are due (fetch-targets.ts), all but the idle ones of a session
 *   read     up to the limits of the request, or where it wants more than one byte see how much there is (fetch-read.ts)
 *   wait     up to maxWaitMs for minBytes, and read then (fetch-wait.ts)
 *   load     wait for the disk, the bucket or a repair, but only while no partition has records in memory
 *   answer   all partitions, or those of which the session has something to tell
 *
 * v7 adds sessions (KIP-227). v9 checks the leader epoch. v11 lets consumers read from followers, and sends them to a
 * replica in their rack (KIP-392, preferred-replica.ts). v12 tells a reader that its log diverges from this one
 * (KIP-595). v13 names topics by id (KIP-516). v16 says where the leader is (KIP-951).
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { CLUSTER_NAME } from '../../common/protocol/acl-codes.ts'
import type { Fetch } from '../../common/protocol/apis/fetch.ts'
import { errorCode, type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf, ResponseOf } from '../../common/protocol/schema.ts'
import { RepairWait } from '../replication/batch-repairs.ts'
import type { FetchingReplica } from '../replication/leadership.ts'
import { ColdReadError } from '../storage/cold-reads.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import {
  countThrottled,
  type FetchOutcome,
  type FetchReader,
  keysUnderWay,
  type PartitionRead,
  type PartitionRefusal,
  readAhead,
  readAll,
} from './support/fetch-read.ts'
import type { FetchRound, GivenRecords } from './support/fetch-sessions.ts'
import type { FetchTarget } from './support/fetch-targets.ts'
import { lacksOnlyLoads, type Looked, waitForMore } from './support/fetch-wait.ts'
import { isReadCommitted } from './support/isolation-level.ts'
import { leaderEndpoints, leaderHint, type LeaderHint } from './support/leader-hint.ts'

type Request = RequestOf<typeof Fetch>
type Response = ResponseOf<typeof Fetch>
type TopicResponse = Response['responses'][number]
type PartitionResponse = TopicResponse['partitions'][number]

const FIRST_VERSION_WITH_STORAGE_ERROR = 6
const FIRST_VERSION_WITH_RACKS = 11
const FIRST_VERSION_WITH_TOPIC_IDS = 13
const FIRST_VERSION_WITH_LEADER_HINTS = 16
/** How much longer than `maxWaitMs` a consumer waits for the disk. Clients allow 10 s or more. */
const DISK_WAIT_MS = 5000
const NO_RECORDS = Buffer.alloc(0)

export const fetch: Handler<typeof Fetch> = async (request, context) => {
  const reader = readerOf(request, context)
  if (reader.replica !== undefined && isStale(reader.replica, context)) {
    return { throttleTimeMs: 0, errorCode: errorCode('STALE_BROKER_EPOCH'), responses: [] }
  }
  if (reader.replica !== undefined) hearTime(reader.replica, request, context)
  try {
    const round = context.fetchSessions.begin(request, {
      byId: context.apiVersion >= FIRST_VERSION_WITH_TOPIC_IDS,
      isFollower: reader.replica !== undefined,
      owner: context.identity,
      accessRevision: context.access.revision,
    })
    // If the fetch may wait, first find out only how much there is. Records that are read now would take up memory
    // during the wait.
    const sizeOnly = request.minBytes > 1 && request.maxWaitMs > 0
    const startedMs = context.clock.monotonicMs()
    let looked = await lookAt(round, reader, context, sizeOnly)
    const waitsFromMs = context.clock.monotonicMs()
    const hasChanged = await waitForMore(round.targets, looked, request, reader, context)
    context.waitedMs = context.clock.monotonicMs() - waitsFromMs
    // The first log that is written to ends the wait. A follower also wants the records that other logs get in this
    // turn.
    if (hasChanged && reader.replica !== undefined) await nextTurn()
    // The reader's rights and quota may have changed during the wait.
    if (hasChanged || sizeOnly) looked = await lookAt(round, readerOf(request, context), context)
    if (lacksOnlyLoads(looked)) looked = await lookAfterLoads(round, looked, { request, startedMs }, context)
    const throttleTimeMs = throttleTime(looked.outcomes, reader, context)
    if (throttleTimeMs > 0) return { throttleTimeMs, errorCode: 0, sessionId: round.putOff(), responses: [] }
    countThrottled(looked.targets, looked.outcomes, reader, context)
    // The metadata may not have a new broker yet. It must not copy records without learning of a doubt about the time.
    const isBroker = reader.replica !== undefined && request.senderTimeMs !== -1
    return { ...answer(round, looked, reader, context), senderTimeMs: isBroker ? context.clock.tell() : -1 }
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    return { throttleTimeMs: 0, errorCode: error.code, responses: [] }
  }
}

async function lookAt(
  round: FetchRound,
  reader: FetchReader,
  context: RequestContext,
  sizeOnly = false,
): Promise<Looked> {
  const targets = round.due()
  let outcomes = await readAll(targets, reader, context, sizeOnly)
  const keys = keysUnderWay(outcomes)
  if (keys !== undefined) {
    await keys
    outcomes = await readAll(targets, reader, context, sizeOnly)
  }
  return { targets, outcomes, loads: readAhead(outcomes, reader) }
}

/**
 * Looks again until there are records. A consumer waits longer than it asked for, because it may take an empty
 * response for the end. A follower does not, because it must keep hearing from its leader.
 */
async function lookAfterLoads(
  round: FetchRound,
  first: Looked,
  { request, startedMs }: { request: Request; startedMs: number },
  context: RequestContext,
): Promise<Looked> {
  const isConsumer = fetchingReplica(request) === undefined
  let looked = first
  while (lacksOnlyLoads(looked)) {
    const endMs = startedMs + (isConsumer ? patienceMs(looked, request, context) : request.maxWaitMs)
    const limits = { minBytes: 1, maxWaitMs: endMs - context.clock.monotonicMs() }
    // The first batch fits even into a response without room.
    const reader = { ...readerOf(request, context), maxBytes: 1 }
    if (!(await waitForMore(round.targets, looked, limits, reader, context))) break
    looked = await lookAt(round, readerOf(request, context), context)
  }
  if (!isConsumer || request.maxWaitMs > 0 || !lacksOnlyLoads(looked)) return looked
  // This reader does not poll. An error makes it ask again.
  const outcomes = looked.outcomes.map((outcome) =>
    'read' in outcome && outcome.read.cold ? { error: outcome.read.cold, topic: undefined } : outcome,
  )
  return { ...looked, outcomes }
}

/** How long a consumer waits for loads. */
function patienceMs({ outcomes }: Looked, { maxWaitMs }: Request, { config }: RequestContext): number {
  const needsDisk = outcomes.some(
    (outcome) =>
      'read' in outcome &&
      (outcome.read.cold instanceof ColdReadError || outcome.read.cold instanceof RepairWait),
  )
  return needsDisk ? maxWaitMs + DISK_WAIT_MS : Math.max(maxWaitMs, config.get('remote.fetch.max.wait.ms'))
}

function readerOf(request: Request, context: RequestContext): FetchReader {
  const readCommitted = isReadCommitted(request.isolationLevel)
  const claimed = fetchingReplica(request)
  const isRefused = claimed !== undefined && !context.access.allows('clusterAction', 'Cluster', CLUSTER_NAME)
  const replica = isRefused ? undefined : claimed
  return {
    replica,
    isRefused,
    readCommitted: readCommitted && replica === undefined,
    readsFollowers: replica === undefined && context.apiVersion >= FIRST_VERSION_WITH_RACKS,
    rackId: request.rackId,
    maxBytes: maxBytesOf(request, replica, context),
  }
}

/** Quotas limit consumers, but not followers. */
function maxBytesOf(request: Request, replica: FetchingReplica | undefined, context: RequestContext): number {
  const { config, quotas } = context
  const limit = Math.min(request.maxBytes, config.get('fetch.max.bytes'))
  return replica === undefined ? Math.min(limit, quotas.maxFetchBytes(context)) : limit
}

/** How long a consumer beyond its quota must wait for these records, in ms. Followers have no quota. */
function throttleTime(
  outcomes: readonly FetchOutcome[],
  { replica }: FetchReader,
  context: RequestContext,
): number {
  const { quotas } = context
  if (!quotas.active || replica !== undefined) return 0
  const bytes = outcomes.reduce((sum, outcome) => sum + ('read' in outcome ? outcome.read.sizeBytes : 0), 0)
  return quotas.fetched(context, bytes)
}

/** The follower that sends the request; undefined for a consumer. */
function fetchingReplica(request: Request): FetchingReplica | undefined {
  const { replicaId, replicaEpoch } = request.replicaState
  if (replicaId >= 0) return { id: replicaId, brokerEpoch: replicaEpoch }
  return request.replicaId >= 0 ? { id: request.replicaId, brokerEpoch: -1 } : undefined
}

/**
 * Whether the broker sent the request before it registered again. What such a request says about the broker's log is
 * no longer true (KIP-903).
 */
function isStale(replica: FetchingReplica, context: RequestContext): boolean {
  const present = context.metadata.image.brokers.get(replica.id)?.epoch
  return replica.brokerEpoch !== -1 && present !== undefined && replica.brokerEpoch < present
}

/** Brokers tell each other the time with every fetch (runtime/broker-clock.ts). */
function hearTime(
  { id }: FetchingReplica,
  { senderTimeMs }: Request,
  { metadata, clock }: RequestContext,
): void {
  if (metadata.image.brokers.has(id)) clock.hear(id, senderTimeMs)
}

/** Consecutive partitions of a topic share one element of the response, as in Apache Kafka. */
function answer(
  round: FetchRound,
  { targets, outcomes }: Looked,
  reader: FetchReader,
  context: RequestContext,
): Response {
  const leaderIds: number[] = []
  const responses: (TopicResponse & { readonly partitions: PartitionResponse[] })[] = []
  targets.forEach((target, position) => {
    const outcome = outcomes[position]!
    const partition = answerPartition(target, outcome, leaderIds, context)
    if (reader.replica === undefined) count(target, outcome, context)
    if (!round.tell(target, partition, given(target, outcome))) return
    const { topic, topicId } = target
    const last = responses.at(-1)
    if (last?.topic === topic && last.topicId === topicId) last.partitions.push(partition)
    else responses.push({ topic, topicId, partitions: [partition] })
  })
  // Followers know the brokers' addresses from the metadata.
  const nodeEndpoints = reader.replica === undefined ? leaderEndpoints(leaderIds, context) : []
  return { throttleTimeMs: 0, errorCode: 0, sessionId: round.end(), responses, nodeEndpoints }
}

function count({ knownName }: FetchTarget, outcome: FetchOutcome, { traffic, client }: RequestContext): void {
  if (!('read' in outcome)) return traffic.countError(outcome.error.code)
  if (knownName === undefined) return
  client?.read(knownName, outcome.read.sizeBytes)
  if (outcome.read.sizeBytes > 0) traffic.bytesOut.add(knownName, outcome.read.sizeBytes)
}

function given({ asked }: FetchTarget, outcome: FetchOutcome): GivenRecords {
  if (!('read' in outcome)) return { sizeBytes: 0, isEnd: false }
  const { sizeBytes, readableEnd } = outcome.read
  return { sizeBytes, isEnd: asked.fetchOffset >= readableEnd }
}

function answerPartition(
  { asked }: FetchTarget,
  outcome: FetchOutcome,
  leaderIds: number[],
  context: RequestContext,
): PartitionResponse {
  if ('read' in outcome) return found(asked.partition, outcome)
  const hint = hintOf(outcome, asked.partition, context)
  if (hint !== undefined) leaderIds.push(hint.leaderId)
  return refused(asked.partition, asKnownTo(context.apiVersion, outcome.error), hint)
}

function hintOf(
  { error, topic }: PartitionRefusal,
  index: number,
  context: RequestContext,
): LeaderHint | undefined {
  if (context.apiVersion < FIRST_VERSION_WITH_LEADER_HINTS || topic === undefined) return undefined
  return leaderHint(error, topic, index, context)
}

function found(partitionIndex: number, { read, preferredReadReplica }: PartitionRead): PartitionResponse {
  const { highWatermark, lastStableOffset, logStartOffset, divergingEpoch, records, removedUpTo } = read
  const abortedTransactions = read.abortedTransactions ?? null
  return {
    partitionIndex,
    errorCode: 0,
    highWatermark,
    lastStableOffset,
    logStartOffset,
    divergingEpoch,
    abortedTransactions,
    preferredReadReplica,
    records,
    removedUpTo,
    writtenMs: read.writtenMs,
    missingUpTo: read.missing?.to,
    missingEpoch: read.missing?.epoch,
    isLossProven: read.missing?.isProven,
  }
}

function asKnownTo(apiVersion: number, error: KafkaError): KafkaError {
  const isKnown = apiVersion >= FIRST_VERSION_WITH_STORAGE_ERROR || error.error !== 'KAFKA_STORAGE_ERROR'
  return isKnown ? error : new KafkaError('NOT_LEADER_OR_FOLLOWER', error.detail)
}

/** With these errors, Apache Kafka returns an empty list of aborted transactions instead of null. */
const WITH_EMPTY_LIST: ReadonlySet<ErrorName> = new Set([
  'UNKNOWN_TOPIC_OR_PARTITION',
  'UNKNOWN_TOPIC_ID',
  'TOPIC_AUTHORIZATION_FAILED',
])

/** The protocol has no field for the message. Only response-errors.ts reads it. */
function refused(
  partitionIndex: number,
  error: KafkaError,
  hint: LeaderHint | undefined,
): PartitionResponse & { readonly errorMessage: string } {
  return {
    partitionIndex,
    errorCode: error.code,
    errorMessage: error.text,
    highWatermark: -1,
    currentLeader: hint,
    abortedTransactions: WITH_EMPTY_LIST.has(error.error) ? [] : null,
    records: NO_RECORDS,
  }
}

export const fetchFailed: ErrorResponse<typeof Fetch> = (request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  responses: lazyMap(request.topics, ({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: lazyMap(partitions, ({ partition }) => ({
      partitionIndex: partition,
      errorCode: error.code,
      highWatermark: -1,
      abortedTransactions: [],
      records: Buffer.alloc(0),
    })),
  })),
})
