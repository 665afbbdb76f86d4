/** Two Streams applications whose order of records depends on the release that has committed their offsets. */
import path from 'node:path'

import { Producer } from '../../../client/api.ts'
import type * as present from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Scene } from './applications.ts'

export type Library = typeof present

/** Gives each order the name of its customer, and counts the orders of each name. */
export function streamJoin(builder: present.StreamsBuilder): void {
  builder
    .stream('orders')
    .join(builder.table('customers', { store: 'customers' }), (_, name) => name)
    .groupBy((name) => name)
    .count('sums')
}

/** Joins the table of orders to the customers by foreign key. The value of an order is its customer's key. */
export function foreignKeyJoin(builder: present.StreamsBuilder): void {
  const customers = builder.table('customers', { store: 'customers' })
  builder
    .table('orders', { store: 'orders' })
    .leftJoin(customers, (_, name) => name ?? 'none', { by: String, store: 'joined', name: 'join' })
    .groupBy((name) => name)
    .aggregate(
      () => 0,
      (sum) => sum + 1,
      (sum) => sum - 1,
      'sums',
    )
}

export async function startJoin(
  { folder, address }: Scene,
  { KafkaStreams, StreamsBuilder }: Library,
  steps: typeof streamJoin,
  config: Partial<present.StreamsConfig> = {},
): Promise<present.KafkaStreams> {
  const builder = new StreamsBuilder()
  steps(builder)
  const streams = new KafkaStreams(builder.build(), {
    'application.id': 'join',
    'bootstrap.servers': address,
    'state.dir': path.join(folder, 'state'),
    'heartbeat.interval.ms': 50,
    onWarning() {},
    ...config,
  })
  await streams.start()
  return streams
}

export async function writeRows(
  { cluster }: Scene,
  topic: 'orders' | 'customers',
  rows: Record<string, string>,
): Promise<void> {
  const producer = new Producer(cluster)
  await producer.sendAll(Object.entries(rows).map(([key, value]) => ({ topic, key, value })))
  await producer.close()
}

/** `wanted` has the sums other than 0, such as "Ann=2,Bob=1". */
export function untilSums(streams: present.KafkaStreams, wanted: string): Promise<void> {
  const sums = () =>
    [...streams.store<string, number>('sums').all()].flatMap(({ key, value }) =>
      value === 0 ? [] : `${key}=${value}`,
    )
  return waitUntil(() => sums().sort().join() === wanted, `the sums are ${wanted}`, 60_000)
}
