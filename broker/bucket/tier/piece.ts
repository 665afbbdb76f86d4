/** Loads a piece of a partition from the bucket: some whole, checked batches, with all that their readers need. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../../common/protocol/record-batch.ts'
import { type AbortedTransaction, decodeAborted } from '../../storage/segment/transaction-index.ts'
import { type BucketSegment, fileOffsetOf, type Manifest } from '../manifest.ts'
import { BucketError } from '../object-store.ts'
import { type BucketAccess, SegmentObjects } from './segment-objects.ts'

const INDEX_ENTRY_BYTES = 8
const BATCHES_PER_TURN = 2000
/** A larger size in a header is believed only after a check of the whole object. */
const LARGE_BATCH_BYTES = 16 * 1024 * 1024

/** Where a batch begins in a segment's `.log`. The batch before it tells its base offset, an index its last offset. */
export interface Place {
  readonly name: string
  readonly position: number
  readonly baseOffset?: number
  readonly lastOffset?: number
}

export interface Wanted {
  readonly offset: number
  /** The piece is larger only if its first batch is. */
  readonly sizeBytes: number
  /** Where the piece before it ended. */
  readonly place?: Place | undefined
}

export interface Piece {
  /** Empty if compaction has left no record from the offset on in the bucket. */
  readonly records: Buffer
  readonly endOffset: number
  readonly next?: Place
  /** The aborted transactions that overlap the piece, if their marker is before `bucketEnd`. */
  readonly aborted: readonly AbortedTransaction[]
  readonly bucketEnd: number
}

export async function loadPiece(access: BucketAccess, manifest: Manifest, wanted: Wanted): Promise<Piece> {
  const { startOffset, endOffset: bucketEnd } = manifest
  if (wanted.offset < startOffset) throw new BucketError(`the bucket begins at offset ${startOffset}`)
  const objectsOf = (segment: BucketSegment): SegmentObjects => new SegmentObjects(access, manifest, segment)
  const segments = manifest.segments.filter(({ endOffset }) => endOffset > wanted.offset)
  for (const segment of segments) {
    const found = await loadBatches(objectsOf(segment), manifest, wanted)
    if (found === undefined) continue
    const aborting = segments.filter(({ firstAborted = Infinity }) => firstAborted < found.endOffset)
    const aborted = await loadAborted(aborting.map(objectsOf), wanted.offset, found.endOffset)
    return { ...found, aborted, bucketEnd }
  }
  return { records: Buffer.alloc(0), endOffset: bucketEnd, aborted: [], bucketEnd }
}

/** The first and the last batch have records, because some clients do not go on after an answer without any. */
async function loadBatches(
  objects: SegmentObjects,
  manifest: Manifest,
  wanted: Wanted,
): Promise<Pick<Piece, 'records' | 'endOffset' | 'next'> | undefined> {
  const { name, baseOffset, endOffset } = objects.segment
  const from = Math.max(wanted.offset, baseOffset)
  const counts = ({ lastOffset, recordCount }: BatchView): boolean =>
    lastOffset >= from && lastOffset < endOffset && recordCount > 0
  let place = wanted.place?.name === name ? wanted.place : await placeBefore(objects, from)
  while (place.position < objects.logBytes && (place.baseOffset ?? 0) < endOffset) {
    const batches = await intactBatches(objects, place.position, wanted.sizeBytes)
    if (!areInPlace(batches, place, manifest)) await objects.mustBeUnchanged()
    const [first, last] = [batches.find(counts), batches.findLast(counts) ?? batches.at(-1)!]
    const end = last.position + last.sizeBytes
    place = { name, position: place.position + end, baseOffset: last.lastOffset + 1 }
    if (first === undefined) continue
    return {
      records: first.buffer.subarray(first.position, end),
      endOffset: last.lastOffset + 1,
      next: place,
    }
  }
  await objects.mustBeUnchanged()
  return undefined
}

/** A tail has no index, so it is read from its start. */
async function placeBefore(objects: SegmentObjects, offset: number): Promise<Place> {
  const { name } = objects.segment
  const baseOffset = fileOffsetOf(objects.segment)
  const index = offset > baseOffset ? await objects.whole('.index') : Buffer.alloc(0)
  for (let at = index.length - INDEX_ENTRY_BYTES; at >= 0; at -= INDEX_ENTRY_BYTES) {
    const lastOffset = baseOffset + index.readInt32BE(at)
    if (lastOffset <= offset) return { name, position: index.readInt32BE(at + 4), lastOffset }
  }
  return { name, position: 0, baseOffset }
}

/** Resolves to one batch at least. Stops before a damaged batch, and rejects if that is the first one. */
async function intactBatches(
  objects: SegmentObjects,
  position: number,
  maxBytes: number,
): Promise<BatchView[]> {
  const bytes = await objects.range(position, maxBytes)
  const batches: BatchView[] = []
  for (let at = 0; at + BATCH_HEADER_BYTES <= bytes.length;) {
    const batch = new BatchView(bytes, at)
    at += batch.sizeBytes
    if (headerProblem(batch) !== undefined || position + at > objects.logBytes) break
    if (at > bytes.length && batches.length === 0) {
      if (at > LARGE_BATCH_BYTES) await objects.mustBeUnchanged()
      return intactBatches(objects, position, at)
    }
    if (at > bytes.length || !batch.isIntact()) break
    if (batches.push(batch) % BATCHES_PER_TURN === 0) await nextTurn()
  }
  if (batches.length === 0) throw objects.lost('.log', 'was changed')
  return batches
}

/** A batch's checksum covers neither its offset nor its epoch. But a topic that was compacted once has true gaps. */
function areInPlace(batches: readonly BatchView[], place: Place, manifest: Manifest): boolean {
  let expected = place.baseOffset ?? place.lastOffset! - batches[0]!.lastOffsetDelta
  let current = -1
  for (const { baseOffset, lastOffset, leaderEpoch } of batches) {
    while ((manifest.epochs[current + 1]?.startOffset ?? Infinity) <= lastOffset) current += 1
    if (baseOffset !== expected || leaderEpoch !== (manifest.epochs[current]?.epoch ?? leaderEpoch))
      return false
    expected = lastOffset + 1
  }
  return true
}

async function loadAborted(
  segments: readonly SegmentObjects[],
  from: number,
  upTo: number,
): Promise<AbortedTransaction[]> {
  const found: AbortedTransaction[] = []
  for (const objects of segments) {
    const { baseOffset, endOffset } = objects.segment
    for (const aborted of decodeAborted(await objects.whole('.txnindex'))) {
      const { firstOffset, lastOffset } = aborted
      if (firstOffset < upTo && lastOffset >= Math.max(from, baseOffset) && lastOffset < endOffset)
        found.push(aborted)
    }
  }
  return found
}
