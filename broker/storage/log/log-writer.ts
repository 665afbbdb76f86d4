/**
 * Writes the end of a partition's log. Knows the next offset, the producer state, and the batches that wait to be
 * written.
 *
 * All batches from one turn of the event loop go to the file in one write. If they are too large for that, they are
 * written in several turns, so that other requests do not wait.
 */
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Outcome } from '../../../common/runtime/outcome.ts'
import type { DirectoryHealth } from '../directory-health.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import type { LogSegments } from './log-segments.ts'
import { encodeSnapshot } from './producer-snapshot.ts'
import type { ProducerSnapshots } from './producer-snapshots.ts'
import type { ProducerState } from './producer-state.ts'
import { countWrite, writesRest } from './write-pace.ts'
import type { SegmentLimits } from '../segment/segment.ts'
import type { AbortedTransaction } from '../segment/transaction-index.ts'

/** Most bytes that are written in one turn of the event loop. */
const MAX_BYTES_AT_ONCE = 4 * 1024 * 1024

export interface LogWriterOptions {
  readonly directory: string
  readonly clock: Clock
  readonly segments: LogSegments
  readonly epochs: LeaderEpochs
  readonly snapshots: ProducerSnapshots
  readonly health: DirectoryHealth
  /** Returns the current limits. */
  readonly limits: () => SegmentLimits
  /** Throws if the log may no longer be written. */
  readonly mustBeUsable: () => void
  /** Builds the producer state from the files. */
  readonly loadProducers: () => ProducerState
  /** Called after a segment was closed, which should then be flushed. */
  readonly onRoll: () => void
  /** Called when a failed write is removed from the file. */
  readonly onUndo: () => void
}

/** The appends that wait for the staged batches. */
type Turn = Outcome<void>[]

export class LogWriter {
  readonly #options: LogWriterOptions
  #producers: ProducerState
  #logEndOffset: number
  /** Batches that have their offsets and wait for the end of the turn. */
  #staged: BatchView[] = []
  #stagedBytes = 0
  /** How many of the staged bytes are already in the file. Readers do not see them yet. */
  #aheadBytes = 0
  #nextOffset: number
  #turn: Turn | undefined

  constructor(options: LogWriterOptions, logEndOffset: number, producers: ProducerState) {
    this.#options = options
    this.#logEndOffset = logEndOffset
    this.#nextOffset = logEndOffset
    this.#producers = producers
  }

  /** One past the last record in the file. */
  get logEndOffset(): number {
    return this.#logEndOffset
  }

  /** The offset of the next batch. Staged batches count. */
  get nextOffset(): number {
    return this.#nextOffset
  }

  /** The producer state after all batches up to `nextOffset`. */
  get producers(): ProducerState {
    return this.#producers
  }

  /** Call this after a truncation. The log now ends at `logEndOffset` and has this producer state. */
  restartAt(logEndOffset: number, producers: ProducerState): void {
    this.#logEndOffset = logEndOffset
    this.#nextOffset = logEndOffset
    this.#producers = producers
  }

  /**
   * Stages batches that have their offsets. `written` resolves when they are in the file, with all earlier ones. If
   * this throws, `written` is not called.
   */
  stage(batches: readonly BatchView[], nowMs: number, written: Outcome<void>): void {
    for (const batch of batches) {
      if (this.#needsNewSegment(batch, nowMs)) {
        const failure = this.write()
        if (failure !== undefined) throw failure
        this.#rollFor(batch)
      }
      this.#options.epochs.assign(batch.leaderEpoch, batch.baseOffset)
      const aborted = this.#producers.update(batch)
      if (aborted !== undefined) this.#addAborted(aborted)
      this.#staged.push(batch)
      this.#stagedBytes += batch.sizeBytes
      this.#nextOffset = batch.lastOffset + 1
    }
    if (this.#turn !== undefined) return void this.#turn.push(written)
    this.#turn = [written]
    setImmediate(this.#endTurn, this.#turn)
  }

  /** May have to open and read the files of the active segment. */
  #needsNewSegment(batch: BatchView, nowMs: number): boolean {
    const { segments, health, limits } = this.#options
    try {
      segments.active.mustBeOpen()
      return segments.active.isFullFor(batch, this.#stagedBytes, nowMs, limits())
    } catch (error) {
      throw health.failure(segments.active.path, error)
    }
  }

  /**
   * The producer state has ended the transaction already. So a failure undoes the whole turn. Otherwise a repeated
   * marker would find no transaction to abort, and its records would count as committed.
   */
  #addAborted(aborted: AbortedTransaction): void {
    try {
      this.#options.segments.addAborted(aborted)
    } catch (error) {
      const turn = this.#turn
      const failure = this.#fail(error)
      settleLater(turn, failure)
      throw failure
    }
  }

  readonly #endTurn = (turn: Turn): void => {
    if (this.#turn !== turn) return
    if (writesRest()) return void setImmediate(this.#endTurn, turn)
    const { clock } = this.#options
    const startedMs = clock.monotonicMs()
    this.#writeTurn(turn)
    countWrite(clock.monotonicMs() - startedMs)
  }

  /** Writes the staged batches. If they are large, writes one part now and the rest in the next turns. */
  #writeTurn(turn: Turn): void {
    if (this.#stagedBytes - this.#aheadBytes <= MAX_BYTES_AT_ONCE) return settle(turn, this.#writeStaged())
    const to = this.#aheadBytes + MAX_BYTES_AT_ONCE
    try {
      this.#options.mustBeUsable()
      this.#options.segments.active.writeAhead(this.#staged, this.#aheadBytes, to)
      this.#aheadBytes = to
      setImmediate(this.#endTurn, turn)
    } catch (error) {
      settle(turn, this.#fail(error))
    }
  }

  /**
   * Writes the staged batches now. After an error, rejects their appends and returns the error. After a lack of space,
   * the log is restored to its state before the appends. Other errors take the directory offline.
   */
  write(): Error | undefined {
    const turn = this.#turn
    const failure = this.#writeStaged()
    settleLater(turn, failure)
    return failure
  }

  #writeStaged(): Error | undefined {
    try {
      if (this.#staged.length > 0) {
        this.#options.mustBeUsable()
        this.#options.segments.active.append(this.#staged, this.#options.limits(), this.#aheadBytes)
        this.#logEndOffset = this.#nextOffset
      }
      this.#clearStaged()
      return undefined
    } catch (error) {
      return this.#fail(error)
    }
  }

  #fail(error: unknown): Error {
    this.#clearStaged()
    const { path } = this.#options.segments.active
    return this.#options.health.failedWrite(path, error, () => this.#undo())
  }

  #clearStaged(): void {
    this.#turn = undefined
    this.#staged = []
    this.#stagedBytes = 0
    this.#aheadBytes = 0
  }

  #undo(): void {
    this.#options.onUndo()
    this.#options.segments.active.undoAppend(this.#logEndOffset)
    this.#options.epochs.truncateEnd(this.#logEndOffset + 1)
    this.restartAt(this.#logEndOffset, this.#options.loadProducers())
  }

  /**
   * A gap that is too wide for one segment leaves an empty segment at its start. So recovery can still tell whether the
   * segment before the gap has lost its end.
   */
  #rollFor(batch: BatchView): void {
    const { segments } = this.#options
    if (segments.active.sizeBytes > 0) this.roll()
    if (segments.active.reaches(batch)) return
    this.roll(batch.baseOffset)
    this.restartAt(batch.baseOffset, this.#producers)
  }

  /** Begins a new segment, by default at the end of the log. The old one is flushed in the background. */
  roll(baseOffset = this.#nextOffset): void {
    try {
      this.#options.segments.active.seal()
      this.#options.snapshots.write(baseOffset, encodeSnapshot(this.#producers))
      this.#options.segments.add(baseOffset)
    } catch (error) {
      throw this.#options.health.failedWrite(this.#options.directory, error, () =>
        this.#options.snapshots.remove(baseOffset),
      )
    }
    this.#options.onRoll()
  }
}

/** For callers that are in the middle of a change of the log, which the appends must not see. */
function settleLater(turn: Turn | undefined, failure: Error | undefined): void {
  if (turn !== undefined) queueMicrotask(() => settle(turn, failure))
}

function settle(turn: Turn, failure: Error | undefined): void {
  for (const written of turn) {
    if (failure === undefined) written.resolve()
    else written.reject(failure)
  }
}
