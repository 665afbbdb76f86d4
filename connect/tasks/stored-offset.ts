/** After a restore, a topic gives its offsets to other records. An offset that a destination has stored would skip those. */
import { LATEST, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import { Consumer } from '../../client/consumer/consumer.ts'
import type { StoredOffset } from '../plugin/plugins.ts'

const READ_TIMEOUT_MS = 30_000

/** What the topic has now in the place of the destination's last record. */
export async function lastRecordOf(
  cluster: Cluster,
  { topic, partition, offset, lastTimestamp }: StoredOffset,
  signal: AbortSignal,
): Promise<'same' | 'other' | 'gone'> {
  const [end] = await listOffsets(cluster, [{ topic, partition, timestamp: LATEST }], { signal })
  if (end!.error) throw end!.error
  if (end!.offset < offset) return 'other'
  const consumer = new Consumer(cluster, { readCommitted: false })
  try {
    consumer.assign([{ topic, partition }])
    consumer.seek({ topic, partition }, offset - 1)
    const [record] = await consumer.poll({ signal, timeoutMs: READ_TIMEOUT_MS, maxRecords: 1 })
    signal.throwIfAborted()
    if (record?.offset !== offset - 1) return 'gone'
    return record.timestamp === lastTimestamp ? 'same' : 'other'
  } finally {
    await consumer.close()
  }
}
