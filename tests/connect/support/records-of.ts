import { Cluster, type ConsumedRecord, Consumer } from '../../../client/api.ts'

/** All committed records that a topic has now. A missing topic has none. */
export async function recordsOf(bootstrap: string, topic: string): Promise<ConsumedRecord[]> {
  const cluster = new Cluster({ bootstrap })
  const consumer = new Consumer(cluster, { fetchMaxWaitMs: 10 })
  const records = []
  try {
    const { partitions } = (await cluster.metadata([topic])).topics[0]!
    consumer.assign(partitions.map((_, partition) => ({ topic, partition })))
    while (consumer.assignment().some((one) => consumer.lag(one) !== 0))
      records.push(...(await consumer.poll({ timeoutMs: 10 })))
    return records
  } finally {
    await consumer.close()
    cluster.close()
  }
}
