/**
 * Finds a record by timestamp in a log with tiered records. The manifest leads to the segment, and its time index to
 * the batch. Batches come through the cache, so the fetch that follows finds them there.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { readInt64 } from '../../../common/protocol/int64.ts'
import { eachBatch } from '../../../common/protocol/record-batch.ts'
import type { Partition } from '../../replication/partition.ts'
import { BucketLoad } from '../../replication/tiered-records.ts'
import { whenInMemory } from '../../storage/cold-reads.ts'
import { withDataKey } from '../../storage/log/sealing.ts'
import { findInBatch, type FoundRecord } from '../../storage/log/timestamp-search.ts'
import { fileOffsetOf, type Manifest } from '../manifest.ts'
import { type BucketAccess, SegmentObjects } from './segment-objects.ts'
import type { TieredReader } from './tiered-reader.ts'

const TIME_ENTRY_BYTES = 12
const READ_BYTES = 256 * 1024
/** The largest timestamp of the first segment, or of one that was cut, may belong to a record that is gone. */
const LARGEST_TRIED = 3

export interface Search extends BucketAccess {
  readonly partition: Partition
  readonly manifest: Manifest
  readonly reader: TieredReader
}

export async function findLargest(search: Search): Promise<FoundRecord | undefined> {
  const { manifest, partition } = search
  const times = await whenInMemory(() => [
    ...manifest.segments.map(({ maxTimestamp }) => maxTimestamp),
    partition.log.maxLocalTimestamp(),
  ])
  for (const timestamp of [...new Set(times)].sort((a, b) => b - a).slice(0, LARGEST_TRIED)) {
    const found = timestamp < 0 ? undefined : await findByTime(search, timestamp)
    if (found !== undefined) return found
  }
  return undefined
}

export async function findByTime(search: Search, timestamp: number): Promise<FoundRecord | undefined> {
  const { manifest, partition } = search
  const { localStartOffset } = partition.log
  for (const segment of manifest.segments) {
    if (segment.maxTimestamp < timestamp || segment.baseOffset >= localStartOffset) continue
    const from = await offsetBefore(new SegmentObjects(search, manifest, segment), timestamp)
    const found = await scan(search, timestamp, from, Math.min(segment.endOffset, localStartOffset))
    if (found !== undefined) return found
  }
  const onDisk = (): FoundRecord | undefined => {
    const { log } = partition
    if (log.localStartOffset === localStartOffset) return log.offsetForTimestamp(timestamp, Infinity)
    throw new KafkaError('KAFKA_STORAGE_ERROR', 'segments have left the disk during the search')
  }
  return whenInMemory(() => withDataKey(onDisk))
}

/** All records of the segment before the result are older than `timestamp`. */
async function offsetBefore(objects: SegmentObjects, timestamp: number): Promise<number> {
  const { segment } = objects
  const index = await objects.whole('.timeindex')
  for (let at = index.length - TIME_ENTRY_BYTES; at >= 0; at -= TIME_ENTRY_BYTES) {
    if (readInt64(index, at) >= timestamp) continue
    return Math.max(segment.baseOffset, fileOffsetOf(segment) + index.readInt32BE(at + 8))
  }
  return segment.baseOffset
}

async function scan(
  search: Search,
  timestamp: number,
  from: number,
  upTo: number,
): Promise<FoundRecord | undefined> {
  const { partition, reader, signal } = search
  for (let offset = from; ;) {
    signal?.throwIfAborted()
    const { logStartOffset, sealing } = partition.log
    offset = Math.max(offset, logStartOffset)
    if (offset >= upTo) return undefined
    const read = reader.read(partition, { offset, maxBytes: READ_BYTES, minOneBatch: true }, Infinity)
    if (read instanceof BucketLoad) {
      await read.load()
      continue
    }
    if (read.records.length === 0)
      throw new KafkaError('KAFKA_STORAGE_ERROR', 'too many reads wait for the bucket')
    for (const batch of eachBatch(read.records)) {
      const range = { startOffset: offset, endOffset: upTo }
      offset = batch.lastOffset + 1
      if (batch.maxTimestamp < timestamp) continue
      const found = await withDataKey(() => findInBatch(batch, sealing, timestamp, range))
      if (found !== undefined) return found
    }
  }
}
