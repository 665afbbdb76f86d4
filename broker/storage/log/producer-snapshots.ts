/**
 * Manages the `.snapshot` files of a partition. There is one at the start of each segment, written when the segment
 * was created, and one at the end of the log, written when the log was closed. If a crash has damaged a snapshot, the
 * previous one is used.
 */
import type { Logger } from '../../../common/runtime/logger.ts'
import { offsetFileName } from '../file-names.ts'
import type { Files, OpenFile } from '../files.ts'
import { CorruptSnapshotError, decodeSnapshot } from './producer-snapshot.ts'
import type { ProducerState, ThinOut } from './producer-state.ts'

export class ProducerSnapshots {
  readonly #files: Files
  readonly #directory: string
  readonly #logger: Logger
  /** Offsets of the snapshots, in ascending order. */
  #offsets: number[] = []
  #unsynced: number[] = []

  constructor(files: Files, directory: string, logger: Logger) {
    this.#files = files
    this.#directory = directory
    this.#logger = logger
  }

  /** Sets the offsets of the snapshots in the directory, in ascending order. */
  found(offsets: readonly number[]): void {
    this.#offsets = [...offsets]
  }

  #path(offset: number): string {
    return `${this.#directory}/${offsetFileName(offset, '.snapshot')}`
  }

  /**
   * Removes snapshots at offsets where no segment begins. Keeps the last one if it is after the start of the last
   * segment, because it may be at the end of the log.
   */
  removeStray(baseOffsets: readonly number[]): void {
    const bases = new Set(baseOffsets)
    const newest = this.#offsets.at(-1)
    const isAtEnd = (offset: number): boolean => offset === newest && offset > (baseOffsets.at(-1) ?? 0)
    const strays = this.#offsets.filter((offset) => !bases.has(offset) && !isAtEnd(offset))
    for (const offset of strays) this.remove(offset)
  }

  /**
   * Returns the state from the newest usable snapshot at or before `offset`, and the offset of that snapshot. The
   * caller adds the later batches. Returns undefined if there is none.
   */
  newest(offset: number, thinOut?: ThinOut): { state: ProducerState; offset: number } | undefined {
    for (const candidate of this.#offsets.filter((known) => known <= offset).reverse()) {
      const state = this.#read(candidate, thinOut)
      if (state !== undefined) return { state, offset: candidate }
      this.remove(candidate)
    }
    return undefined
  }

  /** Has another thread load the snapshot that `newest` tries first. Never rejects: `newest` reports what is wrong. */
  async readAhead(offset: number): Promise<void> {
    const newest = this.#offsets.findLast((known) => known <= offset)
    if (newest === undefined) return
    let file: OpenFile | undefined
    try {
      file = this.#files.open(this.#path(newest))
      if (file.isInMemory?.(0, file.size()) === false) await file.readAhead(0, file.size())
    } catch {
      // Retention may have removed it.
    } finally {
      file?.close()
    }
  }

  #read(offset: number, thinOut?: ThinOut): ProducerState | undefined {
    const path = this.#path(offset)
    try {
      return decodeSnapshot(this.#files.readFile(path) ?? Buffer.alloc(0), thinOut)
    } catch (error) {
      if (!(error instanceof CorruptSnapshotError)) throw error
      this.#logger.warn({ path, reason: error.message }, 'producer snapshot unusable, removed')
      return undefined
    }
  }

  /** Writes a snapshot, unless there is one at `offset`. It survives a crash after `flush`. */
  write(offset: number, content: Buffer): void {
    if (this.#offsets.includes(offset)) return
    const file = this.#files.open(this.#path(offset), { create: true })
    try {
      file.write([content], 0)
    } catch (error) {
      this.#files.remove(this.#path(offset))
      throw error
    } finally {
      file.close()
    }
    this.#offsets.push(offset)
    this.#offsets.sort((a, b) => a - b)
    this.#unsynced.push(offset)
  }

  replace(offset: number, content: Buffer): void {
    this.remove(offset)
    this.write(offset, content)
  }

  /** Syncs the content of new snapshots. The caller syncs the directory. */
  async flush(): Promise<void> {
    for (let offset = this.#unsynced[0]; offset !== undefined; offset = this.#unsynced[0]) {
      const file = this.#files.open(this.#path(offset))
      try {
        await file.sync()
      } finally {
        file.close()
      }
      this.#unsynced = this.#unsynced.filter((other) => other !== offset)
    }
  }

  remove(offset: number): void {
    if (!this.#offsets.includes(offset)) return
    this.#files.remove(this.#path(offset))
    this.#offsets = this.#offsets.filter((known) => known !== offset)
    this.#unsynced = this.#unsynced.filter((known) => known !== offset)
  }

  /** Removes the snapshots after `offset`, because they include records that are gone. */
  removeAfter(offset: number): void {
    for (const known of this.#offsets.filter((candidate) => candidate > offset)) this.remove(known)
  }

  removeAll(): void {
    this.removeAfter(-1)
  }
}
