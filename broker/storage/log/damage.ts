/**
 * Finds batches that the disk has damaged, and replaces them with the bytes of another replica.
 *
 * Replicas have the same bytes at the same offsets. So the good batches fit exactly into the place of the damaged
 * ones, and the indexes and all later batches stay valid. This fails if compaction has left different records on the
 * other broker. Different batches may have the same size, so the offsets must fit as well.
 */
import { BatchView, stampBatch } from '../../../common/protocol/record-batch.ts'
import { segmentFor } from './log-reader.ts'
import type { PartitionLog } from './partition-log.ts'
import type { Segment } from '../segment/segment.ts'

export interface Damage {
  /** The first offset that cannot be read. */
  readonly offset: number
  /** The segment file with the damaged batch. */
  readonly file: string
  readonly problem: string
}

/**
 * Returns the first damaged batch, searching `maxBytes` from the batch that holds `offset`. Searches only the segment
 * from which a read at `offset` is served.
 */
export function findDamage(log: PartitionLog, offset: number, maxBytes: number): Damage | undefined {
  const { segment, endOffset, start } = placeOf(log, offset)
  const scanner = segment.scan(start)
  let next = offset
  while (scanner.position - start < maxBytes) {
    const { position } = scanner
    const batch = scanner.nextIntact()
    const wrong = batch && headerMismatch(log, batch, { from: next, to: endOffset })
    const problem = wrong === undefined ? scanner.problem : `the batch at byte ${position} has ${wrong}`
    if (problem !== undefined) return { offset: next, file: segment.path, problem }
    if (batch === undefined) return undefined
    next = batch.lastOffset + 1
  }
  return undefined
}

/**
 * Whether the batch that holds `offset`, or the next one, is intact and ends before the batch after it begins. Unlike
 * `findDamage`, this ignores the leader epoch, which does not change the records.
 */
export function isInPlace(log: PartitionLog, offset: number): boolean {
  const { segment, endOffset, start } = placeOf(log, offset)
  const scanner = segment.scan(start)
  const batch = scanner.nextIntact()
  return batch === undefined ? scanner.problem === undefined : batch.lastOffset < endOffset
}

/** Checks the offsets and the leader epoch of a batch, because its checksum does not cover them. */
function headerMismatch(
  log: PartitionLog,
  { baseOffset, lastOffset, leaderEpoch }: BatchView,
  { from, to }: { readonly from: number; readonly to: number },
): string | undefined {
  if (lastOffset < from || lastOffset >= to) return 'offsets from before or after'
  const epoch = log.epochAt(baseOffset)
  return epoch === -1 || epoch === leaderEpoch ? undefined : `leader epoch ${leaderEpoch} instead of ${epoch}`
}

/**
 * Overwrites the damaged batches with `batches`. These come from another replica and begin at the damaged offset.
 * Uses only as many of them as needed. Resolves to false and changes nothing if they do not fit, or if the log is
 * closed.
 */
export async function replaceDamaged(
  log: PartitionLog,
  { offset }: Damage,
  batches: readonly BatchView[],
): Promise<boolean> {
  if (!log.isUsable) return false
  const { segment, endOffset, start } = placeOf(log, offset)
  let end = start
  for (const [index, { sizeBytes, lastOffset }] of batches.entries()) {
    if (lastOffset >= endOffset) return false
    end += sizeBytes
    const goesOn = offsetAt(segment, end, endOffset)
    if (goesOn === undefined || goesOn <= lastOffset) continue
    // If the other replica has more batches before that offset, the damaged batch may be any of them.
    if (goesOn > (batches[index + 1]?.baseOffset ?? lastOffset + 1)) return false
    const parts = batches.slice(0, index + 1).map(({ bytes }) => bytes)
    await segment.overwrite(parts, start)
    return true
  }
  return false
}

/**
 * Gives an intact batch its leader epoch back, from the checkpoint. Resolves to false and changes nothing unless the
 * log has never had the epoch of the batch. Otherwise its offset may be the damaged field.
 */
export async function restoreEpoch(log: PartitionLog, damage: Damage): Promise<boolean> {
  if (!log.isUsable) return false
  const { segment, start } = placeOf(log, damage.offset)
  const found = segment.scan(start).nextIntact()
  if (found === undefined || found.leaderEpoch === -1) return false
  const epoch = log.epochAt(found.baseOffset)
  if (epoch === -1 || hasHad(log, found.leaderEpoch)) return false
  const bytes = Buffer.from(found.bytes)
  stampBatch(bytes, 0, found.baseOffset, epoch)
  return replaceDamaged(log, damage, [new BatchView(bytes)])
}

/** Gives a batch in memory its leader epoch back, from the checkpoint, if it has one that no batch of the log can have. */
export function correctEpoch(log: PartitionLog, { bytes, baseOffset, leaderEpoch }: BatchView): void {
  if (leaderEpoch >= -1 && leaderEpoch <= log.latestEpoch) return
  const epoch = log.epochAt(baseOffset)
  if (epoch !== -1) stampBatch(bytes, 0, baseOffset, epoch)
}

function hasHad(log: PartitionLog, epoch: number): boolean {
  return log.epochAt(log.endOffsetForEpoch(epoch).endOffset - 1) === epoch
}

/** Returns the segment that holds `offset`, its end, and the position of the batch there. */
function placeOf(log: PartitionLog, offset: number): { segment: Segment; endOffset: number; start: number } {
  const segments = log.segments()
  const segment = segmentFor(segments, offset)
  const endOffset = segments[segments.indexOf(segment) + 1]?.baseOffset ?? log.logEndOffset
  return { segment, endOffset, start: segment.positionOf(offset) }
}

/** The offset with which the log goes on at `position`. Undefined unless a good batch begins there, or the segment ends. */
function offsetAt(segment: Segment, position: number, endOffset: number): number | undefined {
  if (position >= segment.sizeBytes) return position === segment.sizeBytes ? endOffset : undefined
  return segment.scan(position).nextIntact()?.baseOffset
}
