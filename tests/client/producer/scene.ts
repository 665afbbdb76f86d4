/**
 * One broker behind a meddler, for the tests of a file. With BROKERKIT_ON_KAFKA=true, the broker is Apache Kafka's own
 * server.
 */
import process from 'node:process'

import { createTopics, type NewTopic } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import type { ClusterOptions } from '../../../client/cluster-options.ts'
import { Producer } from '../../../client/producer/producer.ts'
import type { ProducerOptions } from '../../../client/producer/options.ts'
import { freePorts } from '../../support/free-ports.ts'
import { startKafkaServer } from '../../support/kafka-server.ts'
import { startBroker } from '../../support/start-broker.ts'
import { Meddler, WATCHED_CLIENT } from './meddler.ts'
import { readBack } from './read-back.ts'

export interface Scene {
  readonly meddler: Meddler
  /** For the test's own requests, which the meddler leaves alone. */
  readonly admin: Cluster
  /** The producer is closed after the test. */
  producer(options?: ProducerOptions, clusterOptions?: Partial<ClusterOptions>): Producer
  /** Creates a topic, and resolves with its name when its partitions are served. */
  topic(fields?: Partial<NewTopic>): Promise<string>
}

export function useScene(): Scene {
  const closers: (() => Promise<void>)[] = []
  let [meddler, admin]: [Meddler, Cluster] = [undefined!, undefined!]
  let server: { stop(): Promise<unknown> }
  let topics = 0

  beforeAll(async () => {
    const port = await freePorts(2)
    meddler = new Meddler(port)
    const address = await meddler.start()
    server = await startServer(port, {
      'advertised.listeners': `PLAINTEXT://${address}`,
      'transaction.state.log.num.partitions': '1',
      'transaction.abort.timed.out.transaction.cleanup.interval.ms': '100',
      'offsets.topic.num.partitions': '1',
      'group.initial.rebalance.delay.ms': '0',
    })
    admin = new Cluster({ bootstrap: [address], retryBackoffMs: 5 })
  }, 180_000)
  afterEach(async () => {
    meddler.judge = () => 'pass'
    for (const close of closers.splice(0)) await close()
    meddler.seen.length = 0
  })
  afterAll(async () => {
    admin.close()
    await server.stop()
    meddler.stop()
  })

  return {
    get meddler() {
      return meddler
    },
    get admin() {
      return admin
    },
    producer(options, clusterOptions) {
      const { bootstrap } = admin.settings
      const cluster = new Cluster({
        bootstrap,
        clientId: WATCHED_CLIENT,
        retryBackoffMs: 1,
        ...clusterOptions,
      })
      const producer = new Producer(cluster, options)
      closers.push(() =>
        producer
          .close({ timeoutMs: 0 })
          .catch(() => {})
          .then(() => cluster.close()),
      )
      return producer
    },
    async topic(fields) {
      const [{ name, error }] = (await createTopics(admin, [
        { name: `topic-${++topics}`, partitions: 1, ...fields },
      ])) as [{ name: string; error: Error | undefined }]
      if (error !== undefined) throw error
      await admin.retry('The first read', () => readBack(admin, name))
      return name
    },
  }
}

async function startServer(
  port: number,
  overrides: Record<string, string>,
): Promise<{ stop(): Promise<unknown> }> {
  if (process.env['BROKERKIT_ON_KAFKA'] !== 'true') return startBroker({ port, overrides })
  const { kafkaTools } = await import('../../setup/kafka-tools.ts')
  const tools = await kafkaTools.find()
  if (!tools.available) throw new Error(`Apache Kafka is missing: ${tools.missing}`)
  return startKafkaServer(tools.value, { port, overrides })
}

/** The texts 0, 1, 2 and so on. */
export function numbers(count: number, from = 0): string[] {
  return Array.from({ length: count }, (_, index) => String(from + index))
}
