/** Our client writes the batches of stdin, and prints the invoices that its group reads. */
import { createInterface } from 'node:readline'

import { Cluster, clusterOptionsOf, Consumer, Producer, readClientProperties } from 'brokerkit/client'

import type { Batch } from './purchase.ts'

const cluster = new Cluster(await clusterOptionsOf(readClientProperties('../client.properties')))

async function write(): Promise<void> {
  const producer = new Producer(cluster, { compression: 'lz4' })
  for await (const line of createInterface(process.stdin)) {
    const { cart: key, purchases } = JSON.parse(line) as Batch
    await producer.sendAll(purchases.map((one) => ({ topic: 'purchases', key, value: JSON.stringify(one) })))
  }
  await producer.close()
}

const consumer = new Consumer(cluster, {
  groupId: 'shop-ours',
  autoOffsetReset: 'earliest',
  readCommitted: true,
})
consumer.subscribe(['invoices'])
await Promise.all([write(), consumer.run(({ value }) => console.log(String(value)))])
cluster.close()
