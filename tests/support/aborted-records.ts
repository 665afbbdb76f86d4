import { type Cluster, Producer, type ProducerRecord } from '../../client/api.ts'

/** Leaves the record in its log, in a transaction that is aborted. */
export async function writeAborted(
  cluster: Cluster,
  record: ProducerRecord,
  transactionalId = 'aborting',
): Promise<void> {
  const producer = new Producer(cluster, { transactionalId })
  await producer.init()
  await producer.begin()
  await producer.sendAll([record])
  await producer.abort()
  await producer.close()
}
