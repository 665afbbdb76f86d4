/** A Streams application with a join by foreign key, a cogroup, sliding windows, and a fold whose records wait for their turn. */
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import { Producer } from '../../../client/api.ts'
import { KafkaStreams, StreamsBuilder } from '../../../streams/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { Scene } from './applications.ts'

export const SHOP_PARTITIONS = { orders: 1, customers: 1, visits: 1, letters: 2 }

type Entry = readonly [
  topic: keyof typeof SHOP_PARTITIONS,
  key: string,
  value: string,
  timestamp: number,
  partition?: number,
]

/** Each step writes its records, and waits until the stores have its results. */
export async function runShop(
  { folder, address, cluster }: Scene,
  ...steps: readonly { readonly records: readonly Entry[]; readonly results: object }[]
): Promise<void> {
  const builder = new StreamsBuilder()
  builder
    .table('orders', { store: 'orders' })
    .join(builder.table('customers', { store: 'customers' }), (_, name) => name, {
      by: String,
      name: 'buyer',
      store: 'buyers',
    })
  const visits = builder.stream('visits').groupByKey()
  visits.sliding({ size: 100, grace: 1000 }).count('recent')
  visits.cogroup<string>((pages, page) => pages + page).aggregate(() => '', 'pages')
  builder
    .stream('letters')
    .groupBy(() => 'all')
    .reduce((word, letter) => word + letter, 'word')
  const streams = new KafkaStreams(builder.build(), {
    'application.id': 'shop',
    'bootstrap.servers': address,
    'state.dir': path.join(folder, 'state'),
    'max.task.idle.ms': 600_000,
    onWarning() {},
  })
  const stored = () => ({
    buyer: streams.store('buyers').get('o1'),
    recent: Math.max(
      ...Array.from(streams.store<string, number>('recent').windows('ann'), ({ value }) => value),
    ),
    pages: streams.store('pages').get('ann'),
    word: streams.store('word').get('all'),
  })
  const producer = new Producer(cluster)
  try {
    await streams.start()
    for (const { records, results } of steps) {
      await producer.sendAll(
        records.map(([topic, key, value, timestamp, partition = 0]) => ({
          topic,
          key,
          value,
          timestamp,
          partition,
        })),
      )
      await waitUntil(() => isDeepStrictEqual(stored(), results), JSON.stringify(results)).catch(
        (cause: unknown) => {
          throw new Error(`The stores have ${JSON.stringify(stored())}`, { cause })
        },
      )
    }
  } finally {
    await producer.close()
    await streams.close()
  }
}
