/**
 * Limits how many files storage keeps open. A broker has several files for each segment, and does not touch most of
 * them for days. The first use of a file opens it. If too many files are open, the pool closes one that was not used
 * recently, and its next use opens it again.
 */
import { STORAGE_DESCRIPTORS } from '../../common/runtime/descriptors.ts'
import { type Files, isOutOfDescriptors, type OpenFile } from './files.ts'

/** Returns `files`, but keeps at most `maxOpen` files open. Exceeds that only while other threads use them all. */
export function pooledFiles(files: Files, maxOpen = STORAGE_DESCRIPTORS): Files {
  const pool = new FilePool(files, maxOpen)
  return {
    open: (path, options) => pool.open(path, options?.create ?? false),
    readFile: (path) => pool.withDescriptor(() => files.readFile(path)),
    exists: (path) => files.exists(path),
    stat: (path) => files.stat(path),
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
  readonly #maxOpen: number
  /** The open files. The first one is the next candidate for closing. */
  readonly #open = new Set<PooledFile>()

  constructor(files: Files, maxOpen: number) {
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
        file.close()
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
  #wasUsed = false
  /** Number of calls that are running in another thread. */
  #aside = 0

  constructor(pool: FilePool, path: string) {
    this.#pool = pool
    this.path = path
  }

  /** Returns the open file. Opens it if necessary. */
  use(create = false): OpenFile {
    if (this.#file !== undefined) {
      this.#wasUsed = true
      return this.#file
    }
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
    return this.use().read(target, position)
  }

  write(parts: readonly Buffer[], position: number): void {
    this.use().write(parts, position)
  }

  truncate(sizeBytes: number): void {
    this.use().truncate(sizeBytes)
  }

  sync(): Promise<void> {
    return this.#runAside((file) => file.sync())
  }

  readAhead(position: number, sizeBytes: number): Promise<void> {
    return this.#runAside((file) => file.readAhead(position, sizeBytes))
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

  close(): void {
    this.#file?.close()
    this.#file = undefined
    this.#pool.forget(this)
  }
}
