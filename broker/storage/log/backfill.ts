/** Writes new segments into the place of removed ones, while the log is in use. They take effect like the cleaner's. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { BATCH_HEADER_BYTES, BatchView, eachBatch } from '../../../common/protocol/record-batch.ts'
import { withHeader } from '../../../common/protocol/record-codec.ts'
import { isSealed } from '../../../common/protocol/sealed-batch.ts'
import { whenInMemory } from '../cold-reads.ts'
import type { Segment } from '../segment/segment.ts'
import type { EpochStart } from './leader-epochs.ts'
import { type LogBounds, type LogBoundsOptions, SegmentsChangedError } from './log-bounds.ts'
import type { LogGuard } from './log-guard.ts'
import type { PartitionLog } from './partition-log.ts'
import { encodeSnapshot } from './producer-snapshot.ts'
import type { ProducerState } from './producer-state.ts'
import { keepOnlyOpen, loadProducers } from './recovery.ts'

export const PIECE_BYTES = 1024 * 1024

export interface Fill {
  readonly from: number
  readonly to: number
  /** Resolves to the next batches from `offset` on, or to none if the source lacks them. */
  readonly read: (offset: number) => Promise<readonly BatchView[]>
  /** All segments of the range are replaced at once. Otherwise one call writes one segment. */
  readonly isWhole?: boolean
}

export interface BackfillOptions extends LogBoundsOptions {
  readonly guard: LogGuard
  readonly bounds: LogBounds
}

export class Backfill {
  readonly #log: PartitionLog
  readonly #options: BackfillOptions

  constructor(log: PartitionLog, options: BackfillOptions) {
    this.#log = log
    this.#options = options
  }

  /** Ends the wait for missing records. The log then begins after them, or has a gap like one of compaction. */
  async giveUp(from: number, to: number): Promise<void> {
    const log = this.#log
    if (from <= log.logStartOffset) return log.raiseLogStartOffset(to)
    const neighbour = log.segments().findLast(({ baseOffset }) => baseOffset < from) ?? log.segments()[0]!
    const batch = this.#emptyBefore(to, await whenInMemory(() => Math.floor(neighbour.largestTimestamp)))
    return this.fill({ from, to, read: async () => [batch] })
  }

  /** Changes no record if it rejects. */
  fill(fill: Fill): Promise<void> {
    const log = this.#log
    return log.rewrites.run(async () => {
      const written: Segment[] = []
      try {
        await this.#fill(fill, written)
      } finally {
        for (const segment of written.filter((one) => !log.segments().includes(one)))
          if (log.isUsable) segment.remove()
          else segment.close()
      }
    })
  }

  async #fill(fill: Fill, written: Segment[]): Promise<void> {
    const { from, to, isWhole } = fill
    const { guard, bounds, snapshots, epochs } = this.#options
    const log = this.#log
    const segments = [...log.segments()]
    const next = segments.find(({ baseOffset }) => baseOffset >= to)
    const before = segments.filter(({ baseOffset }) => baseOffset < from)
    const producers = await this.#read(() => loadProducers(before, snapshots, from, keepOnlyOpen))
    const epochStarts = await this.#write(fill, producers, written)
    const end = written.at(-1)?.endOffset ?? from
    if (end === from || (isWhole && end < to)) throw new Error(`the source has no records at offset ${end}`)
    const snapshot = encodeSnapshot(producers)
    // After records that were given up, the later snapshots know more than the log.
    const hasRecords = written.some(({ sizeBytes }) => sizeBytes > BATCH_HEADER_BYTES)
    if (hasRecords && end === next?.baseOffset && !log.missing.isEmpty)
      await this.#correctFrom(next, producers)
    const start = written[0]!.baseOffset
    const old = segments.filter(({ baseOffset }) => baseOffset >= start && baseOffset < end)
    await guard.exclusive(async () => {
      const isWanted = isWhole || log.missing.at(end - 1) !== undefined
      if (!isWanted || ![...old, next!].every((one) => log.segments().includes(one)))
        throw new SegmentsChangedError(`${log.directory} was truncated or trimmed during the copy`)
      epochs.merge(epochStarts)
      epochs.truncateStart(log.logStartOffset)
      await bounds.insert(old, written, snapshot)
    })
  }

  /** Adds the new segments to `written`. Resolves to the leader epochs that begin in them. */
  async #write(fill: Fill, producers: ProducerState, written: Segment[]): Promise<EpochStart[]> {
    const { from, to, read, isWhole } = fill
    const log = this.#log
    const limits = isWhole ? { ...log.limits, segmentMs: Infinity } : log.limits
    const epochs: EpochStart[] = []
    for (let offset = from; offset < to; await nextTurn()) {
      const batches = await read(offset)
      if (batches.length === 0) break
      if (batches.some(isSealed)) await log.sealing.keepKeysOf(batches.filter(isSealed))
      this.#options.guard.mustBeUsable()
      for (const found of batches) {
        // The source has compacted the last batch of the range away, but a segment must end where the next one begins.
        const batch = found.lastOffset < to ? found : this.#emptyBefore(to, found.maxTimestamp)
        const isFull = written.at(-1)?.isFullFor(batch, 0, 0, limits)
        if (isFull && !isWhole) return epochs
        // A log may begin inside of a batch.
        if (isFull !== false) written.push(log.newCleanedSegment(Math.min(offset, batch.baseOffset)))
        if (!written.at(-1)!.reaches(batch)) written.push(log.newCleanedSegment(batch.baseOffset))
        written.at(-1)!.append([batch], limits)
        keepOnlyOpen(producers)
        const aborted = producers.update(batch)
        if (aborted !== undefined) written.at(-1)!.addAborted(aborted)
        if (batch.leaderEpoch !== epochs.at(-1)?.epoch)
          epochs.push({ epoch: batch.leaderEpoch, startOffset: batch.baseOffset })
        offset = batch.lastOffset + 1
        if (offset === to) break
      }
    }
    return epochs
  }

  #emptyBefore(offset: number, timestamp: number): BatchView {
    const records = { recordCount: 0, baseTimestamp: timestamp, maxTimestamp: timestamp }
    const place = { baseOffset: offset - 1, leaderEpoch: this.#log.epochAt(offset - 1) }
    return new BatchView(withHeader(Buffer.alloc(BATCH_HEADER_BYTES), records, place))
  }

  /**
   * A transaction may begin or end in the copied records. Later snapshots and indexes that were made without them are
   * wrong, up to the first snapshot that has the same open transactions as `producers`.
   */
  async #correctFrom(first: Segment, producers: ProducerState): Promise<void> {
    const { snapshots, guard } = this.#options
    const log = this.#log
    for (let segment = first; ;) {
      const { baseOffset } = segment
      const saved = guard.run(() => snapshots.newest(baseOffset, keepOnlyOpen))
      if (saved?.offset === baseOffset && openIn(saved.state) === openIn(producers)) return
      await guard.exclusive(async () => snapshots.replace(baseOffset, encodeSnapshot(producers)))
      await log.indexRepairs.rebuild(segment)
      const next = log.segments().find((one) => one.baseOffset > baseOffset)
      if (next === undefined) return log.reloadProducers()
      if (log.missing.at(next.baseOffset - 1) !== undefined) return
      for (let offset = baseOffset; offset < segment.endOffset; await nextTurn()) {
        const options = { upTo: next.baseOffset, minOneBatch: true }
        const { records } = await this.#read(() => log.read(offset, PIECE_BYTES, options))
        if (records.length === 0) break
        for (const batch of eachBatch(records)) {
          keepOnlyOpen(producers)
          producers.update(batch)
          offset = batch.lastOffset + 1
        }
      }
      segment = next
    }
  }

  #read<T>(read: () => T): T | Promise<T> {
    const { guard } = this.#options
    return whenInMemory(
      () => guard.run(read),
      () => guard.mustBeUsable(),
    )
  }
}

function openIn(producers: ProducerState): string {
  const starts = producers.activeProducers().map(({ currentTxnStartOffset }) => currentTxnStartOffset)
  return starts
    .filter((offset) => offset >= 0)
    .sort((a, b) => a - b)
    .join()
}
