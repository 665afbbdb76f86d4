/**
 * State of one running compaction: its segments and its counters. While the compaction rests, other work may
 * truncate or remove the segments. So they are checked after every rest.
 */
import { BATCH_HEADER_BYTES, BatchView } from '../../../common/protocol/record-batch.ts'
import { isSealed } from '../../../common/protocol/sealed-batch.ts'
import type { TimeOfDay } from '../../../common/runtime/broker-clock.ts'
import { whenInMemory } from '../cold-reads.ts'
import { correctEpoch } from '../log/damage.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import { withDataKey } from '../log/sealing.ts'
import type { Segment } from '../segment/segment.ts'
import { CompactionAbortedError, UncleanableLogError } from './compaction-errors.ts'
import type { DirtyRange } from './dirty-range.ts'
import type { WorkSlices } from './work-slices.ts'

export interface CompactionJobOptions {
  readonly log: PartitionLog
  readonly range: DirtyRange
  readonly slices: WorkSlices
  readonly time: TimeOfDay
  /** Whether the log is being copied to another log directory now. */
  readonly isMoving: () => boolean
}

export class CompactionJob {
  readonly log: PartitionLog
  readonly range: DirtyRange
  readonly slices: WorkSlices
  /** Start time of the job: the earliest time that may be right. Delete horizons up to this time have passed. */
  readonly nowMs: number
  /** How much later the job may have started. New delete horizons include this, so that none ends too early. */
  readonly doubtMs: number
  /** Closed segments before `range.firstUncleanableOffset`, oldest first. */
  readonly segments: readonly Segment[]
  /** Size in bytes of each segment when the job started. */
  readonly #sizes: ReadonlyMap<Segment, number>
  readonly #isMoving: () => boolean
  /** Set while `walk` visits a batch that is sealed in the log. */
  #visited: { readonly sealed: BatchView; readonly opened: BatchView } | undefined
  bytesRead = 0
  bytesWritten = 0
  recordsRead = 0
  recordsKept = 0

  constructor(o: CompactionJobOptions) {
    this.log = o.log
    this.#isMoving = o.isMoving
    this.range = o.range
    this.slices = o.slices
    this.nowMs = o.time.surelyMs
    this.doubtMs = o.time.nowMs - o.time.surelyMs
    this.segments = o.log
      .segments()
      .slice(0, -1)
      .filter(({ baseOffset }) => baseOffset < o.range.firstUncleanableOffset)
    this.#sizes = new Map(this.segments.map((segment) => [segment, segment.sizeBytes]))
  }

  /** Runs `lookUp` when what it reads is in memory. Use it only before the first segment is replaced. */
  async find<T>(lookUp: () => T): Promise<T> {
    return whenInMemory(lookUp, () => this.mustStillHave(this.segments))
  }

  /** Base offset of the next segment. */
  endOf(segment: Segment): number {
    const next = this.segments[this.segments.indexOf(segment) + 1]
    return next?.baseOffset ?? this.range.firstUncleanableOffset
  }

  /**
   * Calls `visit` with each batch of the segment from `position` on, until `visit` returns false. Resolves to whether
   * it reached the end of the segment. Each batch is complete, has a valid checksum, and is not sealed. It does not
   * change until `visit` has settled. Rests between batches.
   *
   * Rejects with UncleanableLogError at a damaged batch, with CompactionAbortedError if the segment changed, and
   * with DataKeyError.
   */
  async walk(
    segment: Segment,
    position: number,
    visit: (batch: BatchView) => boolean | Promise<boolean>,
  ): Promise<boolean> {
    const unchanged = (): void => this.mustStillHave([segment])
    unchanged()
    const scanner = segment.scan(position)
    const recordedOffset = segment.recordedOffsets()
    /** Survives a ColdReadError of `recordedOffset`, because the scanner has moved on by then. */
    let unchecked: BatchView | undefined
    const next = (): BatchView | undefined => {
      const batch = (unchecked ??= scanner.nextIntact())
      if (batch === undefined) return undefined
      const offset = recordedOffset(batch, scanner.position - batch.sizeBytes) ?? batch.baseOffset
      if (offset !== batch.baseOffset)
        throw damaged(`a batch has offset ${batch.baseOffset} instead of ${offset}`)
      unchecked = undefined
      return batch
    }
    const endOffset = this.endOf(segment)
    let reached = segment.baseOffset
    const damaged = (problem: string): UncleanableLogError => {
      this.log.suspectDamage(reached)
      return new UncleanableLogError(`${segment.path}: ${problem}`)
    }
    for (;;) {
      const reading = whenInMemory(next, unchanged)
      const batch = reading instanceof Promise ? await reading.finally(unchanged) : reading
      if (batch === undefined) break
      const { sizeBytes, lastOffset } = batch
      if (lastOffset >= endOffset)
        throw damaged(`a batch has offset ${lastOffset}, which belongs to a later segment`)
      reached = lastOffset + 1
      correctEpoch(this.log, batch)
      const visited = isSealed(batch) ? this.#visitSealed(batch, visit) : visit(batch)
      if (typeof visited !== 'boolean') {
        if (!(await visited)) return false
        unchanged()
      } else if (!visited) return false
      this.slices.spend(sizeBytes)
      if (!this.slices.isOver()) continue
      await this.slices.rest()
      unchanged()
    }
    if (scanner.problem !== undefined) throw damaged(scanner.problem)
    return true
  }

  async #visitSealed(
    sealed: BatchView,
    visit: (batch: BatchView) => boolean | Promise<boolean>,
  ): Promise<boolean> {
    const opened = await withDataKey(() => this.log.sealing.open(sealed))
    this.#visited = { sealed, opened }
    try {
      return await visit(opened)
    } finally {
      this.#visited = undefined
    }
  }

  /** Returns what remains of the visited batch, as the log must store it. Records that were sealed stay sealed. */
  toStore(remaining: Buffer): Buffer {
    if (this.#visited === undefined || remaining.length === BATCH_HEADER_BYTES) return remaining
    const { sealed, opened } = this.#visited
    if (remaining.equals(opened.bytes)) return sealed.bytes
    return this.log.sealing.sealAgain(new BatchView(remaining), sealed).bytes
  }

  /**
   * Throws CompactionAbortedError if the log is closed or being moved, or if one of `segments` was truncated
   * or removed.
   */
  mustStillHave(segments: readonly Segment[]): void {
    if (!this.log.isUsable) throw new CompactionAbortedError('the log was closed or went offline')
    if (this.#isMoving()) throw new CompactionAbortedError('the log is being moved to another directory')
    const closed = this.log.segments().slice(0, -1)
    for (const segment of segments) {
      if (!closed.includes(segment) || segment.sizeBytes !== this.#sizes.get(segment)) {
        throw new CompactionAbortedError(`segment ${segment.baseOffset} was truncated or removed meanwhile`)
      }
    }
  }
}
