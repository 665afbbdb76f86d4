/**
 * Checks that a cluster accepts and returns records, with one record through every broker. Works with any Kafka.
 *
 * The probe creates a topic with one partition for each broker to lead, and with up to three replicas. It writes a
 * record to each partition with acks=all, and reads it back from the same broker. Then it deletes the topic. Each run
 * has its own topic, because the leaders of a permanent topic would be wherever the last failure moved them.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

import type * as Kafka from '@platformatic/kafka'
import type {
  Admin,
  ClusterMetadata,
  ClusterPartitionMetadata,
  Consumer,
  Producer,
} from '@platformatic/kafka'

import { explain } from './client-errors.ts'
import { DeadlineError, withDeadline } from './deadline.ts'
import type { Route } from './broker-route.ts'

/** The topics' names begin with this. A probe that is killed leaves its topic behind, which may be deleted. */
export const PROBE_TOPIC_PREFIX = 'brokerkit-probe-'

const MAX_REPLICATION_FACTOR = 3
const POLL_MS = 50
const DELETE_TIMEOUT_MS = 2000
const UNKNOWN_REPLICA = /INVALID_REPLICA_ASSIGNMENT|INVALID_REPLICATION_FACTOR/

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
  // Loading the client library takes half a second. This import spares that to callers that do not probe.
  const probe = new Probe(options, await import('@platformatic/kafka'))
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
    const reason = error instanceof DeadlineError ? error.message : `${probe.doing}: ${explain(error)}`
    throw new ProbeError(reason, { cause: error })
  } finally {
    await probe.close()
  }
}

class Probe {
  doing = 'connecting'
  readonly #options: ProbeOptions
  readonly #topic = `${PROBE_TOPIC_PREFIX}${randomUUID().slice(0, 8)}`
  #topicIsThere = false
  readonly #admin: Admin
  readonly #producer: Producer<string, string, string, string>
  readonly #consumer: Consumer

  constructor(options: ProbeOptions, kafka: typeof Kafka) {
    this.#options = options
    const base = {
      clientId: 'brokerkit-probe',
      bootstrapBrokers: [...options.bootstrap],
      ...(options.tls !== undefined && { tls: options.tls }),
      connectTimeout: 2000,
      timeout: 5000,
      retries: 10,
      retryDelay: 200,
    }
    this.#admin = new kafka.Admin(base)
    this.#producer = new kafka.Producer({ ...base, serializers: kafka.stringSerializers })
    this.#consumer = new kafka.Consumer({ ...base, groupId: 'brokerkit-probe' })
  }

  async run(signal: AbortSignal): Promise<ProbeResult> {
    const brokerIds = await this.#waitForBrokers(signal)
    await this.#createTopic(brokerIds, signal)
    const metadata = await this.#waitForLeaders(brokerIds, signal)
    const passed: BrokerProbe[] = []
    for (const id of brokerIds) {
      const result = await this.#throughBroker(metadata, id)
      passed.push(result)
      this.#options.onBroker?.(result)
    }
    return {
      clusterId: metadata.id,
      topic: this.#topic,
      replicationFactor: metadata.topics.get(this.#topic)!.partitions[0]!.replicas.length,
      brokers: passed,
    }
  }

  async close(): Promise<void> {
    if (this.#topicIsThere) await this.#deleteTopic()
    await Promise.allSettled([this.#consumer.close(true), this.#producer.close(true), this.#admin.close()])
  }

  /**
   * Returns the ids of the brokers, in order. Asks for no topics, because the answer then lists only the brokers that
   * are present, and none that has just left.
   */
  async #waitForBrokers(signal: AbortSignal): Promise<number[]> {
    const expected = this.#options.expectedBrokers ?? 1
    this.doing = `asking ${this.#options.bootstrap.join(',')} for the brokers of the cluster`
    for (;;) {
      const present = [...(await this.#metadata([])).brokers.keys()].toSorted((a, b) => a - b)
      if (present.length >= expected) return present
      this.doing = `waiting for ${expected} brokers; registered: ${present.join(', ') || 'none'}`
      await sleep(POLL_MS, undefined, { signal })
    }
  }

  /** The i-th broker leads partition i. The brokers after it are the followers. */
  async #createTopic(brokerIds: readonly number[], signal: AbortSignal): Promise<void> {
    this.doing = `creating topic ${this.#topic} on brokers ${brokerIds.join(', ')}`
    const replicas = Math.min(MAX_REPLICATION_FACTOR, brokerIds.length)
    const assignments = brokerIds.map((_id, partition) => ({
      partition,
      brokers: Array.from(
        { length: replicas },
        (_unused, index) => brokerIds[(partition + index) % brokerIds.length]!,
      ),
    }))
    this.#topicIsThere = true
    for (;;) {
      try {
        await this.#admin.createTopics({ topics: [this.#topic], partitions: -1, replicas: -1, assignments })
        return
      } catch (error) {
        // The broker that is asked may learn of the other brokers a moment later than the rest.
        if (!UNKNOWN_REPLICA.test(explain(error))) throw error
      }
      await sleep(POLL_MS, undefined, { signal })
    }
  }

  /** Tries to delete the topic. A cluster that does not allow this keeps the topic, and still passes. */
  async #deleteTopic(): Promise<void> {
    const deleted = this.#admin.deleteTopics({ topics: [this.#topic] })
    await withDeadline(
      DELETE_TIMEOUT_MS,
      () => 'deleting the topic',
      () => deleted,
    ).catch(() => {})
  }

  /** The leaders of a new topic are known a moment after its creation. */
  async #waitForLeaders(brokerIds: readonly number[], signal: AbortSignal): Promise<ClusterMetadata> {
    this.doing = `waiting for the leaders of ${this.#topic}`
    for (;;) {
      const metadata = await this.#metadata([this.#topic])
      const partitions = metadata.topics.get(this.#topic)?.partitions ?? []
      const idle = brokerIds.filter((id) => !partitions.some(({ leader }) => leader === id))
      if (idle.length === 0) return metadata
      this.doing = `broker ${idle.join(', ')} leads no partition of ${this.#topic} (${describeLeaders(partitions)})`
      await sleep(POLL_MS, undefined, { signal })
    }
  }

  async #throughBroker(metadata: ClusterMetadata, id: number): Promise<BrokerProbe> {
    const { host, port } = metadata.brokers.get(id)!
    const topic = metadata.topics.get(this.#topic)!
    const partition = topic.partitions.findIndex(({ leader }) => leader === id)
    const where = `broker ${id} (${host}:${port})`
    const value = `probe ${randomUUID()}`
    const startedAt = performance.now()
    this.doing = `writing to ${where}, ${this.#topic}-${partition}, with acks=all`
    const sent = await this.#producer.send({
      acks: -1,
      messages: [{ topic: this.#topic, partition, key: `broker-${id}`, value }],
    })
    const offset = sent.offsets?.[0]?.offset ?? 0n
    this.doing = `reading from ${where}, ${this.#topic}-${partition} at offset ${offset}`
    const read = await this.#read(id, topic.id, partition, offset)
    if (read !== value) {
      const found = read === undefined ? 'nothing' : JSON.stringify(read.slice(0, 80))
      throw new ProbeError(`${where} returned ${found} at ${this.#topic}-${partition} offset ${offset}`)
    }
    return { id, host, port, partition, offset: Number(offset), elapsedMs: performance.now() - startedAt }
  }

  /** Returns the value at `offset`, read from this broker. */
  async #read(node: number, topicId: string, partition: number, offset: bigint): Promise<string | undefined> {
    const response = await this.#consumer.fetch({
      node,
      maxWaitTime: 2000,
      minBytes: 1,
      maxBytes: 1024 * 1024,
      isolationLevel: 0,
      topics: [
        {
          topicId,
          partitions: [
            {
              partition,
              currentLeaderEpoch: -1,
              fetchOffset: offset,
              lastFetchedEpoch: -1,
              partitionMaxBytes: 1024 * 1024,
            },
          ],
        },
      ],
    })
    const batches = response.responses[0]?.partitions[0]?.records ?? []
    return batches
      .flatMap((batch) => batch.records.map((record) => ({ batch, record })))
      .find(({ batch, record }) => batch.firstOffset + BigInt(record.offsetDelta) === offset)
      ?.record.value?.toString()
  }

  #metadata(topics: string[]): Promise<ClusterMetadata> {
    return this.#admin.metadata({ topics, forceUpdate: true })
  }
}

function describeLeaders(partitions: readonly ClusterPartitionMetadata[]): string {
  if (partitions.length === 0) return 'it has no partition yet'
  return `leaders: ${partitions.map(({ leader }, index) => `${index}→${leader === -1 ? 'none' : leader}`).join(', ')}`
}
