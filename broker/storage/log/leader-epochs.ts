/**
 * Knows the first offset of each leader epoch of a partition, and stores it in `leader-epoch-checkpoint` (lines
 * `epoch startOffset`). Replicas use it to find the offset at which their logs diverge (KIP-101, KIP-279).
 *
 * Both the epochs and the offsets strictly increase. The file may be written late, because recovery restores missing
 * epochs from the batches.
 */
import {
  checkpointNumber,
  CorruptCheckpointError,
  readCheckpoint,
  writeCheckpoint,
} from '../checkpoint-file.ts'
import type { Files } from '../files.ts'

export const LEADER_EPOCH_FILE = 'leader-epoch-checkpoint'

export interface EpochStart {
  readonly epoch: number
  readonly startOffset: number
}

export interface EpochEnd {
  readonly epoch: number
  readonly endOffset: number
}

export class LeaderEpochs {
  readonly #files: Files
  readonly #path: string
  #entries: EpochStart[]
  /** The entries that the file has. */
  #written: readonly EpochStart[]

  /** Reads the file if it exists, unless its `lines` are given. Throws CorruptCheckpointError. */
  constructor(files: Files, directory: string, lines?: readonly string[][]) {
    this.#files = files
    this.#path = `${directory}/${LEADER_EPOCH_FILE}`
    this.#entries = []
    for (const [epoch, startOffset] of lines ?? readCheckpoint(files, this.#path, 2)) {
      this.assign(checkpointNumber(epoch!, this.#path), checkpointNumber(startOffset!, this.#path))
    }
    this.#written = this.#entries
  }

  /** `isLost`: the file is missing or damaged. */
  static open(files: Files, directory: string): { epochs: LeaderEpochs; isLost: boolean } {
    try {
      const epochs = new LeaderEpochs(files, directory)
      return { epochs, isLost: epochs.latest < 0 && !files.exists(epochs.#path) }
    } catch (error) {
      if (!(error instanceof CorruptCheckpointError)) throw error
      return { epochs: new LeaderEpochs(files, directory, []), isLost: true }
    }
  }

  get all(): readonly EpochStart[] {
    return this.#entries
  }

  /** -1 if no epoch is known. */
  get latest(): number {
    return this.#entries.at(-1)?.epoch ?? -1
  }

  /**
   * Notes that `epoch` begins at `startOffset`, and removes all entries that contradict this. Repeating a call
   * changes nothing.
   */
  assign(epoch: number, startOffset: number): void {
    const last = this.#entries.at(-1)
    if (epoch < 0 || (last !== undefined && last.epoch === epoch && last.startOffset <= startOffset)) return
    const kept = this.#entries.filter((entry) => entry.epoch < epoch && entry.startOffset < startOffset)
    this.#entries = [...kept, { epoch, startOffset }]
  }

  /** Adds the epochs of batches that were copied into the middle of the log. */
  merge(starts: readonly EpochStart[]): void {
    const all = [...this.#entries, ...starts].sort((a, b) => a.startOffset - b.startOffset)
    this.#entries = []
    for (const { epoch, startOffset } of all) if (epoch > this.latest) this.assign(epoch, startOffset)
  }

  /** Makes the next flush write the file. */
  fileIsGone(): void {
    this.#written = []
  }

  /**
   * Returns where `epoch` ends in a log that ends at `logEndOffset`. For an epoch without an entry, returns the
   * largest known epoch before it. Returns (-1, -1) if `epoch` is negative or later than all known epochs.
   */
  endOf(epoch: number, logEndOffset: number): EpochEnd {
    if (epoch >= 0 && epoch === this.latest) return { epoch, endOffset: logEndOffset }
    const next = this.#entries.findIndex((entry) => entry.epoch > epoch)
    if (epoch < 0 || next < 0) return { epoch: -1, endOffset: -1 }
    const floor = this.#entries[next - 1]
    return { epoch: floor?.epoch ?? epoch, endOffset: this.#entries[next]!.startOffset }
  }

  /** Returns the epoch of the record at `offset`, or -1 if it is not known. */
  epochAt(offset: number): number {
    return this.#entries.findLast((entry) => entry.startOffset <= offset)?.epoch ?? -1
  }

  /** Removes the epochs that begin at `endOffset` or later. */
  truncateEnd(endOffset: number): void {
    this.#entries = this.#entries.filter((entry) => entry.startOffset < endOffset)
  }

  /**
   * Call this when the log start offset becomes `startOffset`. Removes older epochs. The epoch of `startOffset` now
   * begins there.
   */
  truncateStart(startOffset: number): void {
    const spanning = this.#entries.findLast((entry) => entry.startOffset <= startOffset)
    if (spanning === undefined || spanning.startOffset === startOffset) return
    const later = this.#entries.filter((entry) => entry.startOffset > startOffset)
    this.#entries = [{ epoch: spanning.epoch, startOffset }, ...later]
  }

  /**
   * Writes the file if anything has changed. Skips epochs without a record before `endOffset`, because nothing in the
   * log would confirm them when it is opened again. Wait for one call before you make the next.
   */
  async flush(endOffset: number): Promise<void> {
    const entries = this.#entries.filter(({ startOffset }) => startOffset < endOffset)
    if (isSame(entries, this.#written)) return
    const lines = entries.map(({ epoch, startOffset }) => [epoch, startOffset])
    await writeCheckpoint(this.#files, this.#path, lines)
    this.#written = entries
  }
}

function isSame(one: readonly EpochStart[], other: readonly EpochStart[]): boolean {
  const isLike = (entry: EpochStart, index: number): boolean =>
    entry.epoch === other[index]?.epoch && entry.startOffset === other[index].startOffset
  return one.length === other.length && one.every(isLike)
}
