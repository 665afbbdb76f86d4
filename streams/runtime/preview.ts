/** Shows a source the last records of its topics before it reads the first. */
import { type ConsumedRecord, Consumer, LATEST, listOffsets } from '../../client/api.ts'
import { reasonOf } from '../errors.ts'
import type { StreamsContext } from './context.ts'

/** Enough to get past a tombstone and the markers of transactions. */
const LAST_OFFSETS = 16
/** A partition without a leader must not hold up the others. */
const TIMEOUT_MS = 10_000

export async function previewInputs(context: StreamsContext, stop: AbortSignal): Promise<void> {
  const sources = context.topology.subtopologies.flatMap(({ nodes }) =>
    nodes.filter((node) => node.kind === 'source'),
  )
  for (const { topics, preview, key, value } of sources)
    for (const { name } of preview ? topics : [])
      try {
        const signal = AbortSignal.any([stop, AbortSignal.timeout(TIMEOUT_MS)])
        const records = await lastRecordsOf(context, name, signal)
        const last = [...new Map(records.map((record) => [record.partition, record])).values()]
        await value.schemas?.prepare(
          last.map((record) => record.value),
          signal,
        )
        if (last.length > 0) preview!(last.sort((a, b) => b.timestamp - a.timestamp))
        // The serde learns how the table writes its keys. A bad key is reported in its turn.
        for (const bytes of records.flatMap((record) => record.key ?? []))
          await Promise.resolve(key.schemas?.prepare([bytes], signal))
            .then(() => key.decode(bytes))
            .catch(() => {})
      } catch (error) {
        if (stop.aborted) return
        context.settings.warn(
          `The last record of topic ${name} cannot be read, so older rows lack the columns that were added later: ${reasonOf(error)}`,
        )
      }
}

async function lastRecordsOf({ cluster, topics }: StreamsContext, topic: string, signal: AbortSignal) {
  const partitions = Array.from({ length: topics.countOf(topic) }, (_, partition) => ({
    topic,
    partition,
    timestamp: LATEST,
  }))
  const ends = (await listOffsets(cluster, partitions, { signal })).flatMap((end) => (end.error ? [] : end))
  const lastOffsets = new Map<number, number>()
  const records: (ConsumedRecord & { value: Buffer })[] = []
  const consumer = new Consumer(cluster, {
    readCommitted: false,
    fetchMaxWaitMs: 10,
    onWarning() {},
  })
  try {
    consumer.assign(ends)
    for (const end of ends) consumer.seek(end, Math.max(0, end.offset - LAST_OFFSETS))
    while (
      ends.some((end) => consumer.lag(end) !== 0 && (lastOffsets.get(end.partition) ?? -1) < end.offset)
    ) {
      signal.throwIfAborted()
      for (const record of await consumer.poll({ timeoutMs: 10, signal }))
        if (record.value) {
          records.push(record as ConsumedRecord & { value: Buffer })
          lastOffsets.set(record.partition, record.offset)
        }
    }
    return records
  } finally {
    await consumer.close()
  }
}
