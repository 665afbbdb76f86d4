/** Real brokers with share groups for the tests of a file. With BROKERKIT_ON_KAFKA=true, a single broker is Apache Kafka's own server. */
import process from 'node:process'

import {
  alterConfigs,
  Cluster,
  createTopics,
  listShareGroupOffsets,
  type NewTopic,
  Producer,
  ShareConsumer,
  type ShareConsumerOptions,
  type ShareRecord,
} from '../../../client/api.ts'
import { startKafkaServer } from '../../support/kafka-server.ts'
import { startCluster, type TestCluster } from '../../support/start-cluster.ts'
import { waitUntil } from '../../support/wait-until.ts'

/** Lets a group have locks of a second. */
const QUICK_SHARE_GROUPS = {
  'group.share.min.record.lock.duration.ms': '1000',
  'group.share.min.heartbeat.interval.ms': '100',
  'group.share.heartbeat.interval.ms': '200',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
}
export const SHORT_LOCKS = { 'share.record.lock.duration.ms': '1000' }

type Settings = Readonly<Record<string, string>>

export class Scene {
  /** Undefined with Apache Kafka. */
  brokers!: TestCluster
  cluster!: Cluster
  /** What the consumers of this test have warned of. */
  warnings: string[] = []
  #producer!: Producer
  #consumers: ShareConsumer[] = []
  #names = 0

  /** To be called where tests are declared. */
  constructor(brokers = 1, settings: Settings = {}) {
    let server: { readonly bootstrap: readonly string[]; stop(): Promise<void> }
    beforeAll(async () => {
      server =
        brokers === 1 && process.env['BROKERKIT_ON_KAFKA'] === 'true'
          ? await startKafka()
          : (this.brokers = await startCluster({
              brokers,
              overrides: { ...QUICK_SHARE_GROUPS, ...settings },
            }))
      this.cluster = new Cluster({ bootstrap: server.bootstrap })
      this.#producer = new Producer(this.cluster)
    }, 180_000)
    afterEach(async () => {
      await Promise.allSettled(this.#consumers.splice(0).map((one) => one.close({ timeoutMs: 0 })))
      this.warnings = []
    })
    afterAll(async () => {
      await this.#producer.close()
      this.cluster.close()
      await server.stop()
    })
  }

  /** Makes a topic with these values, and a group of the same name that begins at its first record. */
  async queue(
    values: readonly string[],
    settings: Settings = {},
    topic: Partial<NewTopic> = {},
  ): Promise<string> {
    const name = topic.name ?? `jobs${(this.#names += 1)}`
    await this.topic({ name, ...topic })
    await this.configure(name, { 'share.auto.offset.reset': 'earliest', ...settings })
    await this.write(name, values)
    return name
  }

  async topic(topic: NewTopic): Promise<void> {
    const [made] = await createTopics(this.cluster, [
      { ...(!topic.assignment && { partitions: 1 }), ...topic },
    ])
    if (made!.error) throw made!.error
  }

  async configure(group: string, settings: Settings): Promise<void> {
    const changes = Object.entries(settings).map(
      ([name, value]) => ({ name, value, operation: 'set' }) as const,
    )
    const [altered] = await alterConfigs(this.cluster, [{ type: 'group', name: group, changes }])
    if (altered!.error) throw altered!.error
  }

  /** Each value is its own key. Those of one partition share a batch. */
  async write(topic: string, values: readonly string[], partition?: number): Promise<void> {
    await Promise.all(values.map((value) => this.#producer.send({ topic, partition, key: value, value })))
  }

  consumer(
    groupId: string,
    options: Partial<ShareConsumerOptions> = {},
    cluster = this.cluster,
  ): ShareConsumer {
    const consumer = new ShareConsumer(cluster, {
      groupId,
      fetchMaxWaitMs: 100,
      onWarning: (message) => this.warnings.push(message),
      ...options,
    })
    this.#consumers.push(consumer)
    return consumer
  }

  subscriber(queue: string, options?: Partial<ShareConsumerOptions>): ShareConsumer {
    const consumer = this.consumer(queue, options)
    consumer.subscribe(queue)
    return consumer
  }

  /** Waits until the group is done with every offset of its topic. */
  drained(group: string): Promise<void> {
    return waitUntil(async () => {
      const offsets = await listShareGroupOffsets(this.cluster, group)
      return offsets.length > 0 && offsets.every((one) => one.error === undefined && one.lag === 0)
    }, `group ${group} has no lag`)
  }
}

async function startKafka(): Promise<{ bootstrap: string[]; stop(): Promise<void> }> {
  const { kafkaTools } = await import('../../setup/kafka-tools.ts')
  const tools = await kafkaTools.find()
  if (!tools.available) throw new Error(`Apache Kafka is missing: ${tools.missing}`)
  const overrides = { ...QUICK_SHARE_GROUPS, 'share.coordinator.state.topic.num.partitions': '1' }
  const server = await startKafkaServer(tools.value, { overrides })
  return { bootstrap: [server.address], stop: () => server.stop() }
}

/** `a#2` is the second delivery of the value a. */
export function delivery({ value, deliveryCount }: ShareRecord): string {
  return `${String(value)}#${deliveryCount}`
}
