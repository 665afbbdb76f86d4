/** Writes new segments into the place of removed ones, while the log is in use. They take effect like the cleaner's. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { encodeEndMarker } from '../../../common/protocol/control-records.ts'
import {
  BATCH_HEADER_BYTES,
  BatchView,
  eachBatch,
  stampBatch,
} from '../../../common/protocol/record-batch.ts'
import { withHeader } from '../../../common/protocol/record-codec.ts'
import { isSealed } from '../../../common/protocol/sealed-batch.ts'
import { whenInMemory } from '../cold-reads.ts'
import type { Segment } from '../segment/segment.ts'
import type { EpochStart } from './leader-epochs.ts'
import { type LogBounds, type LogBoundsOptions, SegmentsChangedError } from './log-bounds.ts'
import type { LogGuard } from './log-guard.ts'
import type { PartitionLog } from './partition-log.ts'
import { encodeSnapshot } from './producer-snapshot.ts'
import type { ActiveProducer, ProducerState } from './producer-state.ts'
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
    const timestamp = await this.#read(() => Math.floor(neighbour.largestTimestamp))
    const markers = await this.#read(() => this.#lostMarkers(from, to, timestamp))
    const batches = markers.length > 0 ? markers : [this.#emptyBefore(to, timestamp)]
    return this.run({ from, to, read: async () => batches })
  }

  /**
   * Markers for the transactions that ended in the lost range. Without their entries in an index, readers take them as
   * committed. Without markers, a replica that copies the log later would take them as open.
   */
  #lostMarkers(from: number, to: number, timestamp: number): BatchView[] {
    const after = this.#options.snapshots.newest(to, keepOnlyOpen)
    if (after?.offset !== to) return []
    const stillOpen = new Set(openIn(after.state).map(({ currentTxnStartOffset }) => currentTxnStartOffset))
    const ended = openIn(this.#producersAt(from)).filter((one) => !stillOpen.has(one.currentTxnStartOffset))
    return ended.slice(0, to - from).map((producer, index, { length }) => {
      const marker = encodeEndMarker({ ...producer, timestamp, isAborted: false })
      stampBatch(marker, 0, to - length + index, this.#log.epochAt(to - length + index))
      return new BatchView(marker)
    })
  }

  #producersAt(offset: number): ProducerState {
    const before = this.#log.segments().filter(({ baseOffset }) => baseOffset < offset)
    return loadProducers(before, this.#options.snapshots, offset, keepOnlyOpen)
  }

  /** Changes no record if it rejects. */
  run(fill: Fill): Promise<void> {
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
    await snapshots.readAhead(from)
    const producers = await this.#read(() => this.#producersAt(from))
    const { epochStarts, hasRecords } = await this.#write(fill, producers, written)
    const end = written.at(-1)?.endOffset ?? from
    if (end === from || (isWhole && end < to)) throw new Error(`the source has no records at offset ${end}`)
    const snapshot = encodeSnapshot(producers)
    // After records that were given up, the later snapshots know more than the log.
    if (hasRecords && end === next?.baseOffset && !log.missing.isEmpty)
      await this.#correctFrom(next, producers)
    const start = written[0]!.baseOffset
    const old = segments.filter(({ baseOffset }) => baseOffset >= start && baseOffset < end)
    await guard.exclusive(async () => {
      const isWanted = isWhole || log.missing.at(end - 1) !== undefined
      if (!isWanted || ![...old, next!].every((one) => log.segments().includes(one)))
        throw new SegmentsChangedError(`${log.directory} was truncated or trimmed during the copy`)
      for (const segment of written) guard.run(() => segment.backdate(next!.writtenMs))
      epochs.merge(epochStarts)
      epochs.truncateStart(log.logStartOffset)
      await bounds.insert(old, written, snapshot)
    })
  }

  /** Adds the new segments to `written`. */
  async #write(
    fill: Fill,
    producers: ProducerState,
    written: Segment[],
  ): Promise<{ epochStarts: EpochStart[]; hasRecords: boolean }> {
    const { from, to, read, isWhole } = fill
    const log = this.#log
    const limits = isWhole ? { ...log.limits, segmentMs: Infinity } : log.limits
    const epochStarts: EpochStart[] = []
    let hasRecords = false
    for (let offset = from; offset < to; await nextTurn()) {
      const batches = await read(offset)
      if (batches.length === 0) break
      if (batches.some(isSealed)) await log.sealing.keepKeysOf(batches.filter(isSealed))
      this.#options.guard.mustBeUsable()
      for (const found of batches) {
        // The source has compacted the last batch of the range away, but a segment must end where the next one begins.
        const batch = found.lastOffset < to ? found : this.#emptyBefore(to, found.maxTimestamp)
        const isFull = written.at(-1)?.isFullFor(batch, 0, 0, limits)
        if (isFull && !isWhole) return { epochStarts, hasRecords }
        // A log may begin inside of a batch.
        if (isFull !== false) written.push(log.newCleanedSegment(Math.min(offset, batch.baseOffset)))
        if (!written.at(-1)!.reaches(batch)) written.push(log.newCleanedSegment(batch.baseOffset))
        written.at(-1)!.append([batch], limits)
        keepOnlyOpen(producers)
        const aborted = producers.update(batch)
        if (aborted !== undefined) written.at(-1)!.addAborted(aborted)
        if (batch.leaderEpoch !== epochStarts.at(-1)?.epoch)
          epochStarts.push({ epoch: batch.leaderEpoch, startOffset: batch.baseOffset })
        hasRecords ||= aborted !== undefined || (!batch.isControl && batch.recordCount > 0)
        offset = batch.lastOffset + 1
        if (offset === to) break
      }
    }
    return { epochStarts, hasRecords }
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
      await snapshots.readAhead(baseOffset)
      const saved = guard.run(() => snapshots.newest(baseOffset, keepOnlyOpen))
      if (saved?.offset === baseOffset && openStarts(saved.state) === openStarts(producers)) return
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

function openIn(producers: ProducerState): ActiveProducer[] {
  return producers.activeProducers().filter(({ currentTxnStartOffset }) => currentTxnStartOffset >= 0)
}

function openStarts(producers: ProducerState): string {
  const starts = openIn(producers).map(({ currentTxnStartOffset }) => currentTxnStartOffset)
  return starts.sort((a, b) => a - b).join()
}
