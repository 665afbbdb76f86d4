/** Reads what producers have written. */
import { LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'
import { checked } from '../../../client/errors.ts'

/** The records of a topic up to its present end, partition after partition. Aborted and open transactions are left out. */
export async function readBack(cluster: Cluster, topic: string): Promise<ConsumedRecord[]> {
  const { topics } = await cluster.metadata([topic])
  const queries = checked(topics[0]!).partitions.map((_, partition) => ({
    topic,
    partition,
    timestamp: LATEST,
  }))
  const consumer = new Consumer(cluster, { readCommitted: true, fetchMaxWaitMs: 10 })
  const records: ConsumedRecord[] = []
  try {
    const ends = await listOffsets(cluster, queries, { readCommitted: true })
    consumer.assign(queries.map(({ partition }) => ({ topic, partition, offset: 'earliest' })))
    for (const end of ends) {
      if (end.error !== undefined) throw end.error
      while ((await consumer.position(end)) < end.offset)
        for (const record of await consumer.poll({ timeoutMs: 100 })) records.push(record)
    }
  } finally {
    await consumer.close()
  }
  return records.sort((a, b) => a.partition - b.partition)
}

export async function valuesOf(cluster: Cluster, topic: string): Promise<(string | undefined)[]> {
  return (await readBack(cluster, topic)).map(({ value }) => value?.toString())
}
