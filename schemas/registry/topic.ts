/** The requests that the registry sends about its topic. Each tries once. */
import { createTopics } from '../../client/admin/topic-changes.ts'
import type { Cluster } from '../../client/cluster.ts'
import { appendConditionally } from '../../client/conditional-append.ts'
import type { Connection } from '../../client/connection.ts'
import { checked } from '../../client/errors.ts'
import { STATE_KEY } from '../../common/mirror.ts'
import { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { ListOffsets } from '../../common/protocol/apis/list-offsets.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { GUARD_KEY, GUARDED, RESERVED_KEY } from '../../common/schemas-topic.ts'
import type { RawRecord } from './records.ts'
import { Refusal } from './refusal.ts'

/** Marks our records, so that the registry notices another kind of writer. */
export const OWN_HEADER = 'brokerkit'

const FETCH_BYTES = 1024 * 1024
const REPLICATION_TIMEOUT_MS = 4000
const TOPIC_RESOURCE = 2
const TOPIC_SOURCE = 1
const LATEST = -1
const EARLIEST = -2

/** The end of what a reader has read, and the leader epoch of its last batch. */
export interface Position {
  readonly offset: number
  readonly epoch: number
}

/** One leadership of the topic's partition. During it, the log only grows. */
export class Leader {
  readonly topicId: string
  readonly epoch: number
  readonly #name: string
  readonly #connection: Connection

  constructor(connection: Connection, name: string, topicId: string, epoch: number) {
    this.#connection = connection
    this.#name = name
    this.topicId = topicId
    this.epoch = epoch
  }

  /** Returns undefined if the topic does not exist. */
  static async find(cluster: Cluster, name: string): Promise<Leader | undefined> {
    const topic = (await cluster.refresh([name])).topics[0]!
    if (topic.errorCode === errorCode('UNKNOWN_TOPIC_OR_PARTITION')) return undefined
    const { partitions, topicId } = checked(topic)
    if (partitions.length > 1)
      throw new Refusal(
        'store',
        `The topic ${name} has ${partitions.length} partitions, but schemas need a topic with one. Set kafkastore.topic to another topic, or delete this one if it is empty.`,
      )
    const broker = cluster.leaderOf({ topic: name, partition: 0 })
    if (broker === undefined) throw new KafkaError('LEADER_NOT_AVAILABLE', `${name} has no leader.`)
    return new Leader(cluster.connection(broker, 'schemas'), name, topicId, partitions[0]!.leaderEpoch)
  }

  /** A broker that does not know the condition would append without checking it. */
  async checksLogEnd(): Promise<boolean> {
    return (await this.#connection.versions()).checksLogEnd
  }

  /** Fails while a new leader may still hide records that the former leader has acknowledged. */
  async mustKnowItsEnd(): Promise<void> {
    await this.#offsetAt(LATEST)
  }

  /** The log's first offset. Compaction leaves it at 0, so a higher one means that records were deleted. */
  start(): Promise<number> {
    return this.#offsetAt(EARLIEST)
  }

  async #offsetAt(timestamp: number): Promise<number> {
    const partitions = [{ partitionIndex: 0, currentLeaderEpoch: this.epoch, timestamp }]
    const request = { replicaId: -1, isolationLevel: 0, topics: [{ name: this.#name, partitions }] }
    return checked((await this.#connection.request(ListOffsets, request)).topics[0]!.partitions[0]!).offset
  }

  /** Returns undefined if the log no longer has what the reader has read. */
  async read({
    offset,
    epoch,
  }: Position): Promise<{ batches: BatchView[]; start: number; end: number } | undefined> {
    const asked = {
      partition: 0,
      currentLeaderEpoch: this.epoch,
      fetchOffset: offset,
      lastFetchedEpoch: epoch,
      partitionMaxBytes: FETCH_BYTES,
    }
    const topics = [{ topic: this.#name, topicId: this.topicId, partitions: [asked] }]
    const response = await this.#connection.request(Fetch, {
      maxWaitMs: 0,
      minBytes: 0,
      topics,
      forgottenTopicsData: [],
    })
    const found = checked(response).responses[0]?.partitions[0]
    if (found === undefined) throw new KafkaError('REQUEST_TIMED_OUT', 'A quota holds the registry back.')
    if (found.errorCode === errorCode('OFFSET_OUT_OF_RANGE') || found.divergingEpoch.endOffset >= 0)
      return undefined
    if (found.errorCode === errorCode('CORRUPT_MESSAGE'))
      throw new KafkaError(
        'CORRUPT_MESSAGE',
        `The broker reports offset ${offset} of ${this.#name} as damaged. See docs/runbooks/damaged-records.md.`,
      )
    const { records, logStartOffset, highWatermark } = checked(found)
    return {
      batches: records === null ? [] : splitBatches(records),
      start: logStartOffset,
      end: highWatermark,
    }
  }

  /** Appends the records as one batch if the log ends at `offset`. Returns false if it ends elsewhere. */
  async append(records: readonly RawRecord[], offset: number): Promise<boolean> {
    const [timestamp, headers] = [Date.now(), [{ key: OWN_HEADER, value: null }]]
    const append = {
      to: { topicId: this.topicId, partition: 0, epoch: this.epoch },
      records: encodeBatch(records.map((record) => ({ ...record, timestamp, headers }))),
      end: offset,
    }
    const [error] = await appendConditionally(this.#connection, [append], REPLICATION_TIMEOUT_MS)
    if (error !== undefined && error.error !== 'OFFSET_OUT_OF_RANGE') throw error
    return error === undefined
  }

  /** Returns the reserved id. It also turns the guard on, unless an operator has turned it off. It refuses a mirrored topic. */
  async guard(): Promise<number> {
    const resource = { ...this.#resource, configurationKeys: [GUARD_KEY, RESERVED_KEY, STATE_KEY] }
    const { results } = await this.#connection.request(DescribeConfigs, { resources: [resource] })
    const own = checked(results[0]!).configs.filter(({ configSource }) => configSource === TOPIC_SOURCE)
    if (own.some(({ name, value }) => name === STATE_KEY && value))
      throw new Refusal(
        'notPermitted',
        `The registry is read-only, because ${this.#name} is mirrored from another cluster. Send changes to the registry of that cluster. ` +
          `To move the registry here, type: npm run provision -- mirror cut-over --topics ${this.#name}`,
      )
    if (!own.some(({ name }) => name === GUARD_KEY)) checked(await this.#set(GUARDED))
    return Number(own.find(({ name }) => name === RESERVED_KEY)?.value ?? 0)
  }

  /** Returns false if another registry has reserved more meanwhile. */
  async reserve(id: number): Promise<boolean> {
    const result = await this.#set({ [RESERVED_KEY]: String(id) })
    if (result.errorCode === errorCode('POLICY_VIOLATION')) return false
    checked(result)
    return true
  }

  get #resource(): { resourceType: number; resourceName: string } {
    return { resourceType: TOPIC_RESOURCE, resourceName: this.#name }
  }

  async #set(settings: Record<string, string>): Promise<{ errorCode: number; errorMessage: string | null }> {
    const configs = Object.entries(settings).map(([name, value]) => ({ name, configOperation: 0, value }))
    const request = { resources: [{ ...this.#resource, configs }], validateOnly: false }
    return (await this.#connection.request(IncrementalAlterConfigs, request)).responses[0]!
  }
}

/** Without a number of replicas, the topic gets three, or as many as the cluster has nodes. */
export async function createTopic(cluster: Cluster, name: string, replicas?: number): Promise<void> {
  for (let replicationFactor = replicas ?? 3; ; replicationFactor -= 1) {
    const configs = { 'cleanup.policy': 'compact', 'min.insync.replicas': replicationFactor > 2 ? '2' : '1' }
    const error = (await createTopics(cluster, [{ name, partitions: 1, replicationFactor, configs }]))[0]!
      .error
    if (error === undefined || error.error === 'TOPIC_ALREADY_EXISTS') return
    const mayTakeFewer = replicas === undefined && replicationFactor > 1
    if (error.error !== 'INVALID_REPLICATION_FACTOR' || !mayTakeFewer)
      throw new Refusal('store', `The registry cannot create the topic ${name}: ${error.text}`)
  }
}
