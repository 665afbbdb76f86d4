/**
 * Checks that a cluster accepts and returns records, with one record through every broker. Works with any Kafka.
 *
 * The probe creates a topic with one partition for each broker to lead, and with up to three replicas on different
 * nodes. It writes a record to each partition with acks=all, and reads it back from the same broker. Then it deletes the topic. Each run
 * has its own topic, because the leaders of a permanent topic would be wherever the last failure moved them.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import { PROBE_TOPIC_PREFIX } from '../../common/canary.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords, encodeBatch } from '../../common/protocol/record-codec.ts'
import { createTopics, deleteTopics } from '../../client/admin/topic-changes.ts'
import { type Broker, Cluster, type ClusterMetadata, type TopicMetadata } from '../../client/cluster.ts'
import { checked } from '../../client/errors.ts'
import { DeadlineError, withDeadline } from './deadline.ts'
import { brokersByNode, oneLeaderEach } from '../../client/broker-nodes.ts'
import type { Route } from './broker-route.ts'

const POLL_MS = 50
const DELETE_TIMEOUT_MS = 2000
const CONNECT_TIMEOUT_MS = 5000
const REQUEST_TIMEOUT_MS = 10_000
/** A request is repeated this often. A fault that stays is then reported, and the probe does not wait for its deadline. */
const RETRIES = 10
const RETRY_MS = 200
const TOPICS_TRIED = 3
/** A busy broker may lose its new partition to another broker. It does not get the partition back for minutes. */
const MOVED_AFTER_MS = 5000
const MAX_FETCH_BYTES = 1024 * 1024
/** The broker that is asked may learn of the other brokers a moment later than the rest. */
const UNKNOWN_REPLICA: ReadonlySet<string> = new Set([
  'INVALID_REPLICA_ASSIGNMENT',
  'INVALID_REPLICATION_FACTOR',
])

export interface ProbeOptions extends Route {
  /** Waits until this many brokers are registered. Default: probes the brokers that are registered. */
  readonly expectedBrokers?: number
  readonly timeoutMs?: number
  /** Ends the probe early. The probe then throws the signal's reason. */
  readonly cancel?: AbortSignal
  /** Called when a broker has passed. */
  readonly onBroker?: (passed: BrokerProbe) => void
}

export interface BrokerProbe {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly partition: number
  readonly offset: number
  /** Time from the produce request until the record was read back. */
  readonly elapsedMs: number
}

export interface ProbeResult {
  readonly clusterId: string
  readonly topic: string
  readonly replicationFactor: number
  readonly brokers: readonly BrokerProbe[]
}

/** The cluster did not pass. The message names the broker and the reason. */
export class ProbeError extends Error {
  override name = 'ProbeError'
}

/** Writes and reads a record through each broker. Throws ProbeError. Ends within `timeoutMs` (default 20 s). */
export async function probeCluster(options: ProbeOptions): Promise<ProbeResult> {
  const probe = new Probe(options)
  try {
    return await withDeadline(
      options.timeoutMs ?? 20_000,
      () => probe.doing,
      (signal) => probe.run(signal),
      options.cancel,
    )
  } catch (error) {
    options.cancel?.throwIfAborted()
    if (error instanceof ProbeError) throw error
    const reason =
      error instanceof DeadlineError
        ? error.message
        : `${probe.doing}: ${(error as Error).message.replace(/\.$/, '')}`
    throw new ProbeError(reason, { cause: error })
  } finally {
    await probe.close()
  }
}

const newName = (): string => `${PROBE_TOPIC_PREFIX}${randomUUID().slice(0, 8)}`

class Probe {
  doing = 'connecting'
  readonly #options: ProbeOptions
  #topic = newName()
  #topicIsThere = false
  readonly #cluster: Cluster

  constructor(options: ProbeOptions) {
    this.#options = options
    this.#cluster = new Cluster({
      clientId: 'brokerkit-probe',
      bootstrap: options.bootstrap,
      tls: options.tls,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
    })
  }

  /** If a leader has moved, its broker leads nothing to test. A new topic gives it a partition again. */
  async run(signal: AbortSignal): Promise<ProbeResult> {
    for (let tried = 1; ; tried++) {
      try {
        return await this.#withTopic(signal)
      } catch (error) {
        if (!isNotLeader(error) || tried === TOPICS_TRIED) throw error
      }
      await this.#deleteTopic()
      this.#topic = newName()
    }
  }

  async #withTopic(signal: AbortSignal): Promise<ProbeResult> {
    const nodes = await this.#waitForBrokers(signal)
    const brokerIds = nodes.flat().toSorted((a, b) => a - b)
    await this.#createTopic(brokerIds, nodes, signal)
    const { clusterId, brokers, topics } = await this.#waitForLeaders(brokerIds, signal)
    const topic = topics[0]!
    const passed: BrokerProbe[] = []
    for (const id of brokerIds) {
      const broker = brokers.find(({ nodeId }) => nodeId === id)!
      const result = await this.#throughBroker(broker, topic, signal)
      passed.push(result)
      this.#options.onBroker?.(result)
    }
    return {
      clusterId: clusterId ?? '',
      topic: this.#topic,
      replicationFactor: topic.partitions[0]!.replicaNodes.length,
      brokers: passed,
    }
  }

  async close(): Promise<void> {
    if (this.#topicIsThere) await this.#deleteTopic()
    this.#cluster.close()
  }

  /**
   * Returns the ids of the brokers, node by node. Asks for no topics, because the answer then lists only the brokers that
   * are present, and none that has just left.
   */
  async #waitForBrokers(signal: AbortSignal): Promise<number[][]> {
    const expected = this.#options.expectedBrokers ?? 1
    this.doing = `asking ${this.#options.bootstrap.join(',')} for the brokers of the cluster`
    for (;;) {
      const { brokers } = await this.#metadata([], signal)
      const present = brokers.map(({ nodeId }) => nodeId).toSorted((a, b) => a - b)
      if (present.length >= expected) return brokersByNode(brokers)
      this.doing = `waiting for ${expected} brokers; registered: ${present.join(', ') || 'none'}`
      await sleep(POLL_MS, undefined, { signal })
    }
  }

  async #createTopic(
    brokerIds: readonly number[],
    nodes: readonly (readonly number[])[],
    signal: AbortSignal,
  ): Promise<void> {
    this.doing = `creating topic ${this.#topic} on brokers ${brokerIds.join(', ')}`
    const assignment = oneLeaderEach(nodes)
    this.#topicIsThere = true
    for (;;) {
      const { error } = (await createTopics(this.#cluster, [{ name: this.#topic, assignment }]))[0]!
      // The topic exists already if the answer to an earlier try was lost.
      if (error === undefined || error.error === 'TOPIC_ALREADY_EXISTS') return
      if (!UNKNOWN_REPLICA.has(error.error) && !error.retriable) throw error
      await sleep(POLL_MS, undefined, { signal })
    }
  }

  /** Tries to delete the topic. A cluster that does not allow this keeps the topic, and still passes. */
  async #deleteTopic(): Promise<void> {
    const deleted = deleteTopics(this.#cluster, [this.#topic])
    await withDeadline(
      DELETE_TIMEOUT_MS,
      () => 'deleting the topic',
      () => deleted,
    ).catch(() => {})
  }

  /** The leaders of a new topic are known a moment after its creation. */
  async #waitForLeaders(brokerIds: readonly number[], signal: AbortSignal): Promise<ClusterMetadata> {
    this.doing = `waiting for the leaders of ${this.#topic}`
    for (const startedMs = performance.now(); ;) {
      const metadata = await this.#metadata([this.#topic], signal)
      const partitions = metadata.topics[0]?.partitions ?? []
      const idle = brokerIds.filter(
        (id) =>
          !partitions.some(({ leaderId }) => leaderId === id) ||
          !metadata.brokers.some(({ nodeId }) => nodeId === id),
      )
      if (idle.length === 0) return metadata
      this.doing = `broker ${idle.join(', ')} leads no partition of ${this.#topic} (${describeLeaders(partitions)})`
      const hasMoved = partitions.length > 0 && partitions.every(({ leaderId }) => leaderId !== -1)
      if (hasMoved && performance.now() - startedMs > MOVED_AFTER_MS)
        throw new KafkaError('NOT_LEADER_OR_FOLLOWER', 'another broker leads its partition')
      await sleep(POLL_MS, undefined, { signal })
    }
  }

  async #throughBroker(broker: Broker, topic: TopicMetadata, signal: AbortSignal): Promise<BrokerProbe> {
    const { nodeId: id, host, port } = broker
    const partition = topic.partitions.findIndex(({ leaderId }) => leaderId === id)
    const where = `broker ${id} (${host}:${port})`
    const value = `probe ${randomUUID()}`
    const startedAt = performance.now()
    this.doing = `writing to ${where}, ${this.#topic}-${partition}, with acks=all`
    const offset = await this.#whileLeader(
      id,
      partition,
      () => this.#write(broker, topic, partition, value),
      signal,
    )
    this.doing = `reading from ${where}, ${this.#topic}-${partition} at offset ${offset}`
    const read = await withRetries(() => this.#read(broker, topic, partition, offset), signal)
    if (read !== value) {
      const found = read === undefined ? 'nothing' : JSON.stringify(read.slice(0, 80))
      throw new ProbeError(`${where} returned ${found} at ${this.#topic}-${partition} offset ${offset}`)
    }
    return { id, host, port, partition, offset, elapsedMs: performance.now() - startedAt }
  }

  /** A broker that is still setting up thousands of other partitions is the leader long before it serves. */
  async #whileLeader<T>(
    id: number,
    index: number,
    attempt: () => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    for (;;) {
      try {
        return await withRetries(attempt, signal)
      } catch (error) {
        if (!isNotLeader(error)) throw error
        const { topics } = await this.#metadata([this.#topic], signal)
        if (topics[0]?.partitions[index]?.leaderId !== id) throw error
      }
    }
  }

  /** Returns the record's offset. A producer would follow a new leader, but the probe must test this broker. */
  async #write(broker: Broker, { topicId }: TopicMetadata, index: number, value: string): Promise<number> {
    const record = {
      timestamp: Date.now(),
      key: Buffer.from(`broker-${broker.nodeId}`),
      value: Buffer.from(value),
    }
    const { responses } = await this.#cluster.connection(broker).request(Produce, {
      acks: -1,
      timeoutMs: REQUEST_TIMEOUT_MS / 2,
      topicData: [{ name: this.#topic, topicId, partitionData: [{ index, records: encodeBatch([record]) }] }],
    })
    return checked(responses[0]!.partitionResponses[0]!).baseOffset
  }

  /** Returns the value at `fetchOffset`, read from this broker. */
  async #read(
    broker: Broker,
    { topicId }: TopicMetadata,
    partition: number,
    fetchOffset: number,
  ): Promise<string | undefined> {
    const partitions = [{ partition, fetchOffset, partitionMaxBytes: MAX_FETCH_BYTES }]
    const response = await this.#cluster.connection(broker).request(Fetch, {
      maxWaitMs: 2000,
      minBytes: 1,
      topics: [{ topic: this.#topic, topicId, partitions }],
    })
    const { records } = checked(checked(response).responses[0]!.partitions[0]!)
    return splitBatches(records ?? Buffer.alloc(0))
      .flatMap(decodeRecords)
      .find(({ offset }) => offset === fetchOffset)
      ?.value?.toString()
  }

  #metadata(topics: readonly string[], signal: AbortSignal): Promise<ClusterMetadata> {
    return withRetries(() => this.#cluster.refresh(topics), signal)
  }
}

function isNotLeader(error: unknown): boolean {
  return error instanceof KafkaError && error.error === 'NOT_LEADER_OR_FOLLOWER'
}

async function withRetries<T>(attempt: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (let retries = 0; ; retries += 1) {
    try {
      return await attempt()
    } catch (error) {
      if (!(error instanceof KafkaError && error.retriable) || retries === RETRIES) throw error
    }
    await sleep(RETRY_MS, undefined, { signal })
  }
}

function describeLeaders(partitions: TopicMetadata['partitions']): string {
  if (partitions.length === 0) return 'it has no partition yet'
  return `leaders: ${partitions.map(({ leaderId }, index) => `${index}→${leaderId === -1 ? 'none' : leaderId}`).join(', ')}`
}
