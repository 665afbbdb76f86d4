/** Real brokers for the consumer's tests, and consumers that end with their test. */
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { listGroupOffsets } from '../../../client/admin/groups.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import { Cluster } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'
import type { ConsumerOptions } from '../../../client/consumer/options.ts'
import { checked } from '../../../client/errors.ts'
import { startCluster, type TestCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

/** Groups that rebalance at once. */
export const QUICK_GROUPS = {
  'group.initial.rebalance.delay.ms': '0',
  'group.consumer.min.heartbeat.interval.ms': '100',
  'group.consumer.heartbeat.interval.ms': '100',
  'group.consumer.assignment.interval.ms': '0',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
}

export class Scene {
  brokers!: TestCluster
  wire!: WireClient
  cluster!: Cluster
  /** What the consumers of this test have warned of. */
  warnings: string[] = []
  #consumers: Consumer[] = []
  #names = 0

  /** To be called where tests are declared. */
  constructor(brokers = 1, settings: Readonly<Record<string, string>> = {}) {
    beforeAll(async () => {
      this.brokers = await startCluster({ brokers, overrides: { ...QUICK_GROUPS, ...settings } })
      this.wire = new WireClient(this.brokers.bootstrap)
      this.cluster = new Cluster({ bootstrap: this.brokers.bootstrap })
    }, 120_000)
    afterEach(async () => {
      await Promise.all(
        this.#consumers.splice(0).map((consumer) => consumer.close({ commit: false }).catch(() => {})),
      )
      this.warnings = []
    })
    afterAll(async () => {
      this.cluster.close()
      await this.wire.close()
      await this.brokers.stop()
    })
  }

  name(): string {
    return `name${(this.#names += 1)}`
  }

  /** Makes a topic. Each list has the values of one partition. */
  async topic(...partitions: (readonly string[])[]): Promise<string> {
    const name = this.name()
    await this.create(name, ...partitions)
    return name
  }

  async create(name: string, ...partitions: (readonly string[])[]): Promise<void> {
    await this.wire.createTopic(name, {
      partitions: partitions.length,
      replicationFactor: this.brokers.ids.length,
    })
    await this.wire.waitUntilServed(name)
    for (const [index, values] of partitions.entries())
      if (values.length > 0) await this.wire.write(name, index, values)
  }

  async writeBatch(topic: string, records: Buffer): Promise<void> {
    const request = {
      acks: -1,
      timeoutMs: 30_000,
      topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
    }
    const { responses } = await this.wire.send(await this.wire.leaderAddress(topic, 0), Produce, 9, request)
    checked(responses[0]!.partitionResponses[0]!)
  }

  /** The offsets of the group that has the topic's name, by partition. */
  async offsets(topic: string): Promise<number[]> {
    const offsets: number[] = []
    for (const { partition, offset } of await listGroupOffsets(this.cluster, topic))
      offsets[partition] = offset
    return offsets
  }

  consumer(options: ConsumerOptions = {}, cluster = this.cluster): Consumer {
    const consumer = new Consumer(cluster, {
      autoCommit: true,
      heartbeatIntervalMs: 100,
      fetchMaxWaitMs: 100,
      onWarning: (message) => this.warnings.push(message),
      ...options,
    })
    this.#consumers.push(consumer)
    return consumer
  }

  /** A member that polls until it is closed. */
  member(topics: Parameters<Consumer['subscribe']>[0], options: ConsumerOptions): PollingMember {
    return new PollingMember(this.consumer(options), topics)
  }
}

export class PollingMember {
  readonly consumer: Consumer
  readonly values: string[] = []
  /** The calls of the listeners that had partitions, such as `revoked 0,1`. */
  readonly events: string[] = []
  /** Resolves with the error that has ended the loop. */
  readonly ended: Promise<unknown>

  constructor(consumer: Consumer, topics: Parameters<Consumer['subscribe']>[0]) {
    this.consumer = consumer
    const note = (event: string) => (partitions: { partition: number }[]) => {
      if (partitions.length > 0)
        this.events.push(
          `${event} ${String(partitions.map(({ partition }) => partition).sort((a, b) => a - b))}`,
        )
    }
    consumer.subscribe(topics, {
      onAssigned: note('assigned'),
      onRevoked: note('revoked'),
      onLost: note('lost'),
    })
    this.ended = this.#read().catch((error: unknown) => error)
  }

  get partitions(): string[] {
    return this.consumer.assignment().map(partitionName).sort()
  }

  has(count: number): Promise<void> {
    return waitUntil(() => this.partitions.length === count, `the member has ${count} partitions`)
  }

  reads(value: string): Promise<void> {
    return waitUntil(() => this.values.includes(value), `the member reads ${value}`)
  }

  async #read(): Promise<void> {
    for await (const { value } of this.consumer) this.values.push(String(value))
  }
}

/** Polls for exactly this many records. */
export async function take(consumer: Consumer, count: number): Promise<ConsumedRecord[]> {
  const records: ConsumedRecord[] = []
  while (records.length < count)
    records.push(...(await consumer.poll({ maxRecords: count - records.length })))
  return records
}

export async function takeValues(consumer: Consumer, count: number): Promise<string[]> {
  return (await take(consumer, count)).map(({ value }) => String(value))
}
