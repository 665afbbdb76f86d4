/** Lets a replica begin in the middle of its partition. The records before that stay in the bucket. */
import type { PartitionLog } from '../../storage/log/partition-log.ts'
import { CorruptSnapshotError, decodeSnapshot } from '../../storage/log/producer-snapshot.ts'
import type { TieredPast } from '../../storage/log/tiered-start.ts'
import type { BucketSegment, Manifest } from '../manifest.ts'
import type { CallOptions, ObjectStore } from '../object-store.ts'
import { type BucketAccess, LostObjectError, SegmentObjects } from './segment-objects.ts'

/** Whether a log can begin at the end of this segment. */
export function hasSnapshot({ files }: BucketSegment): boolean {
  return files['.snapshot'] !== undefined
}

/**
 * Drops what `log` has, and makes it begin at the first segment end from `atOrAfter` on that has a `.snapshot`. It gets
 * the manifest's start offset, epochs, producers and data keys. Resolves to the offset of its next record. Resolves to
 * undefined and changes nothing if there is no such end. Rejects with BucketError or KAFKA_STORAGE_ERROR.
 */
export async function startFromBucket(
  log: PartitionLog,
  store: ObjectStore,
  manifest: Manifest,
  atOrAfter: number,
  options?: CallOptions,
): Promise<number | undefined> {
  const past = await readPast({ ...options, store }, manifest, atOrAfter)
  if (past !== undefined) await log.startAfter(past)
  return past?.localStartOffset
}

export function pastAt(
  { startOffset, epochs, topic }: Manifest,
  localStartOffset: number,
  snapshot: Buffer,
): TieredPast {
  return { logStartOffset: startOffset, localStartOffset, epochs, snapshot, dataKeys: topic.dataKeys }
}

/** Passes over snapshots that are lost or damaged. */
export async function readPast(
  access: BucketAccess,
  manifest: Manifest,
  atOrAfter: number,
): Promise<TieredPast | undefined> {
  for (const segment of manifest.segments) {
    if (segment.endOffset < atOrAfter || !hasSnapshot(segment)) continue
    try {
      const snapshot = await new SegmentObjects(access, manifest, segment).whole('.snapshot')
      decodeSnapshot(snapshot)
      return pastAt(manifest, segment.endOffset, snapshot)
    } catch (error) {
      if (!(error instanceof LostObjectError || error instanceof CorruptSnapshotError)) throw error
    }
  }
  return undefined
}
