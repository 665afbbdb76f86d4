/**
 * Limits how many files storage keeps open. A broker has several files for each segment, and does not touch most of
 * them for days. The first use of a file opens it. If too many files are open, the pool closes one that was not used
 * recently, and its next use opens it again.
 *
 * The pool also knows which bytes are in memory, and limits how many threads load the others (cold-reads.ts).
 */
import { type Clock, systemClock } from '../../common/runtime/clock.ts'
import { STORAGE_DESCRIPTORS } from '../../common/runtime/descriptors.ts'
import { TaskPool } from '../../common/runtime/event-loop.ts'
import { mustBeInMemory } from './cold-reads.ts'
import { type Files, isOutOfDescriptors, type OpenFile } from './files.ts'
import { WarmRanges } from './warm-ranges.ts'
import { WriteBack } from './write-back.ts'

/** Node has four threads for files. The others stay free for syncs, write-back and compression. */
const LOADS_AT_ONCE = 2
/** A large load lets others take their turn after each piece. */
const PIECE_BYTES = 1024 * 1024
const ASK_AHEAD_BYTES = 2 * 1024 * 1024
/** Bytes count as in memory for this long after they were written, loaded, or found there. */
const WARM_MS = 3000
/** If the system does not tell what is in memory, a load must count until the reader's other loads have ended. */
const UNCONFIRMED_WARM_MS = 60_000

/** Returns `files`, but keeps at most `maxOpen` files open. Exceeds that only while other threads use them all. */
export function pooledFiles(files: Files, maxOpen = STORAGE_DESCRIPTORS, clock: Clock = systemClock): Files {
  const pool = new FilePool(files, maxOpen, clock)
  return {
    open: (path, options) => pool.open(path, options?.create ?? false),
    readFile: (path) => pool.withDescriptor(() => files.readFile(path)),
    exists: (path) => files.exists(path),
    isLink: (path) => files.isLink(path),
    stat: (path) => files.stat(path),
    setModified: (path, modifiedMs) => files.setModified(path, modifiedMs),
    list: (directory) => pool.withDescriptor(() => files.list(directory)),
    makeDirectory: (path) => files.makeDirectory(path),
    rename: (from, to) => files.rename(from, to),
    remove: (path) => files.remove(path),
    removeAside: (path) => files.removeAside(path),
    syncDirectory: async (directory) => pool.withDescriptor(() => files.syncDirectory(directory)),
  }
}

class FilePool {
  readonly files: Files
  readonly clock: Clock
  readonly loads: TaskPool
  readonly writeBack: WriteBack
  readonly #maxOpen: number
  /** The open files. The first one is the next candidate for closing. */
  readonly #open = new Set<PooledFile>()

  constructor(files: Files, maxOpen: number, clock: Clock) {
    this.clock = clock
    this.loads = new TaskPool(clock, LOADS_AT_ONCE)
    this.writeBack = new WriteBack(clock)
    this.files = files
    this.#maxOpen = maxOpen
  }

  /** Returns a file, which its first use opens. A file that is to be created is opened immediately. */
  open(path: string, create: boolean): OpenFile {
    const file = new PooledFile(this, path)
    if (create) file.use(true)
    return file
  }

  add(file: PooledFile): void {
    this.#open.add(file)
  }

  forget(file: PooledFile): void {
    this.#open.delete(file)
  }

  /** Closes a file if too many are open. */
  makeRoom(): void {
    if (this.#open.size >= this.#maxOpen) this.#closeOne()
  }

  /** Runs an action that needs a file descriptor. Closes files and retries if the process has none left. */
  withDescriptor<T>(action: () => T): T {
    for (;;) {
      try {
        return action()
      } catch (error) {
        if (!isOutOfDescriptors(error) || !this.#closeOne()) throw error
      }
    }
  }

  /** Closes a file that was not used since the pool last considered it. Returns false if all files are in use. */
  #closeOne(): boolean {
    let left = this.#open.size * 2
    for (const file of this.#open) {
      if (left-- === 0) return false
      if (file.mayClose()) {
        file.release()
        return true
      }
      this.#open.delete(file)
      this.#open.add(file)
    }
    return false
  }
}

class PooledFile implements OpenFile {
  readonly path: string
  readonly #pool: FilePool
  #file: OpenFile | undefined
  readonly #warm = new WarmRanges()
  #isClosed = false
  #wasUsed = false
  /** Number of calls that are running in another thread. */
  #aside = 0

  constructor(pool: FilePool, path: string) {
    this.#pool = pool
    this.path = path
  }

  /** Returns the open file. Opens it if necessary. */
  use(create = false): OpenFile {
    if (this.#file === undefined) return this.#open(create)
    this.#wasUsed = true
    return this.#file
  }

  /** Inside `use`, this closure would cost an allocation in every call. */
  #open(create: boolean): OpenFile {
    this.#pool.makeRoom()
    this.#file = this.#pool.withDescriptor(() => this.#pool.files.open(this.path, { create }))
    this.#pool.add(this)
    return this.#file
  }

  /**
   * Whether the pool may close the file: not while another thread uses it, and not at the first check after a use.
   * The use that opened the file does not count.
   */
  mayClose(): boolean {
    const isIdle = !this.#wasUsed && this.#aside === 0
    this.#wasUsed = false
    return isIdle
  }

  get descriptor(): number | undefined {
    return this.use().descriptor
  }

  size(): number {
    return this.use().size()
  }

  read(target: Buffer, position: number): number {
    mustBeInMemory(this, position, target.length)
    return this.use().read(target, position)
  }

  write(parts: readonly Buffer[], position: number): void {
    const file = this.use()
    file.write(parts, position)
    let sizeBytes = 0
    for (const part of parts) sizeBytes += part.length
    this.#noteWarm(position, sizeBytes)
    this.#pool.writeBack.written(file, position, position + sizeBytes)
  }

  truncate(sizeBytes: number): void {
    this.use().truncate(sizeBytes)
  }

  sync(): Promise<void> {
    return this.#runAside((file) => file.sync())
  }

  isInMemory(position: number, sizeBytes: number): boolean {
    if (this.#warm.has(position, position + sizeBytes, this.#pool.clock.monotonicMs())) return true
    // A reader goes on where it has stopped, so one question may serve its next reads too.
    for (const bytes of [sizeBytes + ASK_AHEAD_BYTES, sizeBytes]) {
      if (this.use().isInMemory?.(position, bytes) === false) continue
      this.#noteWarm(position, bytes)
      return true
    }
    return false
  }

  /** Afterwards the bytes count as in memory even if this fails, so that the next read meets the error. */
  async readAhead(position: number, sizeBytes: number): Promise<void> {
    try {
      const end = Math.min(position + sizeBytes, this.#isClosed ? 0 : this.size())
      for (let at = position; at < end;) {
        // A checked read needs a few bytes more than 1 MiB. As a piece, they would wait behind all other loads.
        const bytes = end - at < 1.5 * PIECE_BYTES ? end - at : PIECE_BYTES
        await this.#pool.loads.run(async () => {
          if (!this.#isClosed) await this.#runAside((file) => file.readAhead(at, bytes))
        })
        at += bytes
      }
    } finally {
      const isConfirmed = this.#file?.isInMemory?.(position, 1) === true
      this.#noteWarm(position, sizeBytes, isConfirmed ? WARM_MS : UNCONFIRMED_WARM_MS)
    }
  }

  #noteWarm(position: number, sizeBytes: number, forMs = WARM_MS): void {
    this.#warm.add(position, position + sizeBytes, this.#pool.clock.monotonicMs(), forMs)
  }

  async #runAside(call: (file: OpenFile) => Promise<void>): Promise<void> {
    const file = this.use()
    this.#aside += 1
    try {
      await call(file)
    } finally {
      this.#aside -= 1
    }
  }

  /** Loads that wait for their turn do not open the file again. */
  close(): void {
    this.#isClosed = true
    this.release()
  }

  /** Gives the descriptor back until the next use. */
  release(): void {
    if (this.#file !== undefined) this.#pool.writeBack.forget(this.#file)
    this.#file?.close()
    this.#file = undefined
    this.#pool.forget(this)
  }
}
