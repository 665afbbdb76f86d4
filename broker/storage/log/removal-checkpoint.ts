/**
 * Stores the offset below which compaction has removed tombstones or transaction markers from a log. The file
 * `removal-checkpoint` has one line with the offset. The first compaction writes it.
 *
 * A replica that has older records may have missed these tombstones and markers. It would keep the deleted records,
 * and show ended transactions as open.
 *
 * A log that is copied from this one lacks them, too. So it takes over this offset.
 */
import {
  checkpointNumber,
  CorruptCheckpointError,
  readCheckpoint,
  writeCheckpoint,
} from '../checkpoint-file.ts'
import type { DirectoryHealth } from '../directory-health.ts'
import type { Files } from '../files.ts'

const FILE = 'removal-checkpoint'

export interface RemovalCheckpointOptions {
  readonly files: Files
  readonly health: DirectoryHealth
  /** The directory of the partition. */
  readonly directory: string
  /** Compaction has removed nothing after this offset. It is used if the file is damaged or missing. */
  readonly compactedUpTo: number
}

export class RemovalCheckpoint {
  readonly #options: RemovalCheckpointOptions
  readonly #path: string
  #offset: number
  /** The offset in the file. */
  #saved: number
  #hasFile: boolean

  constructor(options: RemovalCheckpointOptions) {
    this.#options = options
    this.#path = `${options.directory}/${FILE}`
    const stored = this.#read()
    this.#hasFile = stored !== undefined
    this.#saved = stored ?? options.compactedUpTo
    this.#offset = this.#saved
  }

  #read(): number | undefined {
    try {
      const [line] = readCheckpoint(this.#options.files, this.#path, 1)
      return line === undefined ? undefined : checkpointNumber(line[0]!, this.#path)
    } catch (error) {
      if (error instanceof CorruptCheckpointError) return undefined
      throw error
    }
  }

  /** 0 if nothing was removed. */
  get offset(): number {
    return this.#offset
  }

  raiseTo(offset: number): void {
    this.#offset = Math.max(this.#offset, offset)
  }

  /**
   * The log is written again from `offset` on. The file may keep the higher value: at worst a replica copies the log
   * once more, and no record is lost.
   */
  lowerTo(offset: number): void {
    this.#offset = Math.min(this.#offset, offset)
  }

  /** Whether the file covers the current offset, so that it survives a crash. */
  get isSaved(): boolean {
    return this.#offset <= this.#saved
  }

  /** Call this before anything is removed. Wait for one call before you make the next. */
  async save(): Promise<void> {
    if (this.isSaved && this.#hasFile) return
    const offset = this.#offset
    const { files, health } = this.#options
    await health.repeatable(this.#path, () => writeCheckpoint(files, this.#path, [[offset]]))
    this.#saved = offset
    this.#hasFile = true
  }
}
