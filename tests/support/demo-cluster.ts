/** The cluster of a small web shop, on three brokers in the test's process: topics, JSON records, and groups with lag. */
import { mkdtempSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'

import { alterGroupOffsets } from '../../client/admin/groups.ts'
import { createTopics } from '../../client/admin/topic-changes.ts'
import { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import { Producer } from '../../client/producer/producer.ts'
import type { ExpectedNode } from '../../console/settings.ts'
import { InProcessCluster } from './in-process-cluster.ts'
import { waitUntil } from './wait-until.ts'

const IDS = [1, 2, 3]
const CUSTOMERS = ['anna', 'bruno', 'chen', 'dagny', 'emeka', 'farah', 'gus', 'hana', 'ivo', 'jun', 'kofi']
const PRODUCTS = ['kettle', 'teapot', 'grinder', 'scale', 'filter-100', 'mug-blue', 'thermos']
const COUNTRIES = ['DE', 'FR', 'NG', 'JP', 'BR']

const pick = (choices: readonly string[], n: number): string => choices[n % choices.length]!
const cents = (n: number): number => 499 + ((n * 7919) % 12_000)

interface DemoTopic {
  readonly partitions: number
  /** The number of records at the start. */
  readonly records: number
  readonly configs?: Readonly<Record<string, string>>
  /** The key and the value of its `n`th record. */
  readonly record: (n: number) => readonly [string | null, object]
}

export const DEMO_TOPICS = {
  orders: {
    partitions: 6,
    records: 600,
    record: (n) => [
      `order-${10_000 + n}`,
      {
        id: `order-${10_000 + n}`,
        customer: pick(CUSTOMERS, n),
        items: [{ sku: pick(PRODUCTS, n), quantity: 1 + (n % 3) }],
        total: { cents: cents(n), currency: 'EUR' },
        gift: n % 9 === 0,
      },
    ],
  },
  payments: {
    partitions: 3,
    records: 450,
    record: (n) => [
      `order-${10_000 + n}`,
      { cents: cents(n), status: n % 17 === 0 ? 'declined' : 'captured' },
    ],
  },
  'page-views': {
    partitions: 6,
    records: 3000,
    configs: { 'retention.ms': '86400000' },
    record: (n) => [
      null,
      { path: `/products/${pick(PRODUCTS, n)}`, country: pick(COUNTRIES, n), ms: 20 + (n % 180) },
    ],
  },
  customers: {
    partitions: 3,
    records: 44,
    configs: { 'cleanup.policy': 'compact' },
    record: (n) => [
      pick(CUSTOMERS, n),
      { email: `${pick(CUSTOMERS, n)}@example.com`, country: pick(COUNTRIES, n) },
    ],
  },
  shipments: {
    partitions: 3,
    records: 240,
    record: (n) => [
      `order-${10_000 + n}`,
      { carrier: pick(['dhl', 'ups'], n), grams: 200 + (cents(n) % 3000) },
    ],
  },
  'orders.dead-letter': {
    partitions: 1,
    records: 0,
    record: (n) => [`order-${n}`, { error: 'unknown sku' }],
  },
} satisfies Record<string, DemoTopic>

export type DemoTopicName = keyof typeof DEMO_TOPICS

/** The share of each topic that a group has committed. No group has members at the start. */
const DEMO_GROUPS: Record<string, Partial<Record<DemoTopicName, number>>> = {
  billing: { orders: 0.9, payments: 0.8 },
  fulfilment: { orders: 1, shipments: 1 },
  analytics: { 'page-views': 0.5, orders: 0.7 },
  'search-indexer': { customers: 1 },
}

export interface DemoCluster {
  readonly brokers: InProcessCluster
  readonly client: Cluster
  readonly bootstrap: readonly string[]
  /** For the console's `settings.nodes`. */
  readonly nodes: readonly ExpectedNode[]
  /** Writes the next records of a topic. */
  write(topic: DemoTopicName, records: number): Promise<void>
  /** Adds a member to a group. It reads nothing more unless the caller polls, and leaves at `stop`. */
  join(groupId: string, topics: readonly string[], clientId?: string): Promise<Consumer>
  stop(): Promise<void>
}

/** `settings` are for the brokers. */
export async function startDemoCluster(
  settings: Readonly<Record<string, string>> = {},
): Promise<DemoCluster> {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'brokerkit-demo-'))
  const brokers = new InProcessCluster(folder, {
    'offsets.topic.num.partitions': '3',
    'group.initial.rebalance.delay.ms': '0',
    'default.replication.factor': '3',
    'min.insync.replicas': '2',
    ...settings,
  })
  await brokers.start(...IDS)
  const bootstrap = IDS.map((id) => brokers.address(id))
  const client = new Cluster({ bootstrap })
  const producer = new Producer(client, {})
  const members: { readonly consumer: Consumer; readonly own: Cluster }[] = []
  const written = new Map<string, number>()

  const send = (topic: DemoTopicName, records: number) => {
    const first = written.get(topic) ?? 0
    written.set(topic, first + records)
    const { record, partitions }: DemoTopic = DEMO_TOPICS[topic]
    return Promise.all(
      Array.from({ length: records }, (_, index) => {
        const n = first + index
        const [key, value] = record(n)
        const headers = {
          'content-type': 'application/json',
          'trace-id': (0x5eed0000 + n * 977).toString(16),
        }
        return producer.send({
          topic,
          key,
          value: JSON.stringify(value),
          headers,
          partition: key === null ? n % partitions : undefined,
        })
      }),
    )
  }

  const topics = Object.entries(DEMO_TOPICS) as [DemoTopicName, DemoTopic][]
  const created = await createTopics(
    client,
    topics.map(([name, { partitions, configs = {} }]) => ({ name, partitions, configs })),
  )
  for (const { error } of created) if (error) throw error
  const deliveries = (await Promise.all(topics.map(([name, { records }]) => send(name, records)))).flat()
  const ends = [...new Map(deliveries.map((last) => [`${last.topic} ${last.partition}`, last])).values()]
  for (const [groupId, shares] of Object.entries(DEMO_GROUPS)) {
    const offsets = ends.flatMap(({ topic, partition, offset }) => {
      const share = shares[topic as DemoTopicName]
      return share === undefined ? [] : [{ topic, partition, offset: Math.floor((offset + 1) * share) }]
    })
    await alterGroupOffsets(client, groupId, offsets)
  }

  return {
    brokers,
    client,
    bootstrap,
    nodes: IDS.map((id) => ({
      id,
      address: '127.0.0.1',
      brokers: [{ id, port: Number(brokers.address(id).split(':')[1]) }],
    })),
    write: async (topic, records) => void (await send(topic, records)),
    async join(groupId, subscribed, clientId = `${groupId}-${members.length + 1}`) {
      const own = new Cluster({ bootstrap, clientId })
      const consumer = new Consumer(own, {
        groupId,
        autoCommit: false,
        groupProtocol: 'consumer',
        autoOffsetReset: 'earliest',
      })
      members.push({ consumer, own })
      let hasJoined = false
      consumer.subscribe([...subscribed], { onAssigned: () => void (hasJoined = true) })
      await waitUntil(async () => {
        await consumer.poll({ timeoutMs: 50 })
        return hasJoined
      }, `a member joins ${groupId}`)
      return consumer
    },
    async stop() {
      await Promise.allSettled([
        producer.close(),
        ...members.map(({ consumer }) => consumer.close({ commit: false })),
      ])
      for (const each of [client, ...members.map(({ own }) => own)]) each.close()
      await brokers.stop()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
