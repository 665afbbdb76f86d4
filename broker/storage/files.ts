/**
 * The file system as storage uses it. Tests replace it to simulate crashes.
 *
 * Reads and writes are synchronous: for the small pieces of the hot path, the thread pool costs more than the call
 * itself. Slow work runs in another thread: `sync`, the removal of large files, and reads for which the kernel has to
 * wait for the disk (cold-reads.ts).
 *
 * Written bytes survive a crash after `sync` of their file. File names survive it after `syncDirectory` of their
 * directory.
 */
import {
  closeSync,
  existsSync,
  fdatasync,
  fstatSync,
  fsync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  openSync,
  read,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeSync,
  writevSync,
} from 'node:fs'
import { access, rm } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { readDirect } from './direct-reads.ts'
import { pageCache } from './page-cache.ts'
import { syncShared } from './shared-syncs.ts'

const fdatasyncAsync = promisify(fdatasync)
const fsyncAsync = promisify(fsync)
const readAsync = promisify(read)

/** The buffer that `readAhead` reads into. Its content is not used. */
const unread = Buffer.allocUnsafeSlow(1024 * 1024)

/** Most buffers per call. The kernel allows 1024. */
const MAX_VECTOR = 1024

export interface OpenFile {
  readonly path: string
  /** The system's number of the open file. Simulated files have none. */
  readonly descriptor?: number | undefined
  size(): number
  /** Fills `target` with the bytes from `position`, up to the end of the file. Returns the number of bytes read. */
  read(target: Buffer, position: number): number
  /** Whether `read` is known to find these bytes without the disk. Files that are only in memory lack this. */
  isInMemory?(position: number, sizeBytes: number): boolean
  /** Makes the kernel load these bytes into memory, so that `read` does not wait for the disk. */
  readAhead(position: number, sizeBytes: number): Promise<void>
  /** Writes all `parts` one after another, beginning at `position`. */
  write(parts: readonly Buffer[], position: number): void
  /** Makes the kernel begin to write the bytes before `end`. Never rejects. Files that are only in memory lack this. */
  startWriteBack?(end: number): Promise<void>
  truncate(sizeBytes: number): void
  sync(): Promise<void>
  close(): void
}

export interface DirectoryEntry {
  readonly name: string
  /** True for a link to a directory, too. */
  readonly isDirectory: boolean
}

export interface FileStat {
  readonly sizeBytes: number
  readonly modifiedMs: number
}

export interface Files {
  /** Opens a file for reading and writing. With `create`, creates it if it is missing, with `mode` if given. */
  open(path: string, options?: { create: boolean; mode?: number }): OpenFile
  /** Returns undefined if the file is missing. */
  readFile(path: string): Buffer | undefined
  /** Reads in another thread, by default past the page cache. Files that are only in memory lack this. */
  readDirect?(path: string, position: number, sizeBytes: number, usesCache?: boolean): Promise<Buffer>
  /** Has another thread load the file's inode, so that `stat` and `open` do not wait for the disk. Never rejects. */
  lookUp?(path: string): Promise<void>
  exists(path: string): boolean
  /** Whether this is a symbolic link. */
  isLink(path: string): boolean
  /** Returns undefined if the file is missing. */
  stat(path: string): FileStat | undefined
  /** Sets the time that `stat` gives, until the next write. Does nothing to a file of another user. */
  setModified(path: string, modifiedMs: number): void
  /** Throws ENOENT if the directory is missing. */
  list(directory: string): DirectoryEntry[]
  /** Creates parent directories, too. The directory may exist already. */
  makeDirectory(path: string): void
  rename(from: string, to: string): void
  /** Removes a file, or a directory with its content. It may be missing. */
  remove(path: string): void
  /** Like `remove`, but runs in another thread. Use it for large files, or many. */
  removeAside(path: string): Promise<void>
  /** Makes created, renamed and removed files in `directory` survive a crash. */
  syncDirectory(directory: string): Promise<void>
}

class NodeFile implements OpenFile {
  readonly path: string
  readonly descriptor: number
  #syncs = 0
  #isClosed = false

  constructor(path: string, descriptor: number) {
    this.path = path
    this.descriptor = descriptor
  }

  size(): number {
    return fstatSync(this.descriptor).size
  }

  read(target: Buffer, position: number): number {
    let done = 0
    while (done < target.length) {
      const count = readSync(this.descriptor, target, done, target.length - done, position + done)
      if (count === 0) break
      done += count
    }
    return done
  }

  isInMemory(position: number, sizeBytes: number): boolean {
    return pageCache().has(this.descriptor, position, sizeBytes)
  }

  async readAhead(position: number, sizeBytes: number): Promise<void> {
    // The kernel would queue megabytes more for each partition, and every other read would wait behind them.
    pageCache().stopReadingAhead(this.descriptor)
    for (let done = 0; done < sizeBytes;) {
      const length = Math.min(unread.length, sizeBytes - done)
      const { bytesRead } = await readAsync(this.descriptor, unread, 0, length, position + done)
      if (bytesRead === 0) return
      done += bytesRead
    }
  }

  write(parts: readonly Buffer[], position: number): void {
    // One part is the usual case, and Node checks a list slowly.
    const first =
      parts.length === 1 ? writeSync(this.descriptor, parts[0]!, 0, parts[0]!.length, position) : 0
    let rest = withoutFirst(parts, first)
    let at = position + first
    while (rest.length > 0) {
      const written = writevSync(
        this.descriptor,
        rest.length > MAX_VECTOR ? rest.slice(0, MAX_VECTOR) : rest,
        at,
      )
      at += written
      rest = withoutFirst(rest, written)
    }
  }

  startWriteBack(end: number): Promise<void> {
    return pageCache().startWriteBack(this.descriptor, end)
  }

  truncate(sizeBytes: number): void {
    ftruncateSync(this.descriptor, sizeBytes)
  }

  async sync(): Promise<void> {
    this.#syncs += 1
    try {
      await syncShared(this.descriptor, fdatasyncAsync)
    } finally {
      if (--this.#syncs === 0 && this.#isClosed) closeSync(this.descriptor)
    }
  }

  close(): void {
    this.#isClosed = true
    if (this.#syncs === 0) closeSync(this.descriptor)
  }
}

/** Returns `parts` without their first `bytes` bytes. */
function withoutFirst(parts: readonly Buffer[], bytes: number): readonly Buffer[] {
  let index = 0
  let left = bytes
  while (index < parts.length && left >= parts[index]!.length) left -= parts[index++]!.length
  return left === 0 ? parts.slice(index) : [parts[index]!.subarray(left), ...parts.slice(index + 1)]
}

export const nodeFiles: Files = {
  open(path, options = { create: false }) {
    return new NodeFile(path, openOrCreate(path, options.create, options.mode))
  },
  readFile(path) {
    try {
      return readFileSync(path)
    } catch (error) {
      if (isAbsent(error)) return undefined
      throw error
    }
  },
  readDirect,
  lookUp: (path) => access(path).catch(() => {}),
  exists: existsSync,
  isLink: (path) => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true,
  stat(path) {
    const found = statSync(path, { throwIfNoEntry: false })
    return found && { sizeBytes: found.size, modifiedMs: found.mtimeMs }
  },
  setModified(path, modifiedMs) {
    try {
      utimesSync(path, modifiedMs / 1000, modifiedMs / 1000)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error
    }
  },
  list(directory) {
    return readdirSync(directory, { withFileTypes: true }).map((entry) => ({
      name: entry.name,
      isDirectory:
        entry.isDirectory() || (entry.isSymbolicLink() && existsSync(`${directory}/${entry.name}/.`)),
    }))
  },
  makeDirectory(path) {
    mkdirSync(path, { recursive: true })
  },
  rename: renameSync,
  remove(path) {
    rmSync(path, { recursive: true, force: true })
  },
  async removeAside(path) {
    await rm(path, { recursive: true, force: true })
  },
  syncDirectory(directory) {
    // Windows refuses to sync a folder.
    if (process.platform === 'win32') return Promise.resolve()
    const descriptor = openSync(directory, 'r')
    return syncShared(descriptor, fsyncAsync).finally(() => closeSync(descriptor))
  },
}

function openOrCreate(path: string, create: boolean, mode?: number): number {
  try {
    return openSync(path, 'r+')
  } catch (error) {
    if (!create || !isAbsent(error)) throw error
    return openSync(path, 'wx+', mode)
  }
}

/**
 * Whether a write found no space. A sync with this error is different: the kernel has dropped data that was written
 * before.
 */
export function isNoSpace(error: unknown): boolean {
  const { code, syscall } = error as NodeJS.ErrnoException
  return (code === 'ENOSPC' || code === 'EDQUOT') && syscall !== 'fsync' && syscall !== 'fdatasync'
}

/** Whether the process or the machine had too many open files. Nothing was done then. */
export function isOutOfDescriptors(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException
  return code === 'EMFILE' || code === 'ENFILE'
}

export function isAbsent(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
}

/**
 * Replaces the content of a file. After a crash the file has either the old or the new content, never a
 * mixture. Wait for one replacement of a file before you start the next. Large content must come in parts: each part
 * is written in its own turn of the event loop.
 */
export async function replaceFile(
  files: Files,
  path: string,
  content: Buffer | string | Buffer[],
  options: { mode?: number } = {},
): Promise<void> {
  const temporary = `${path}.tmp`
  files.remove(temporary)
  const file = files.open(temporary, { create: true, ...options })
  try {
    let position = 0
    for (const part of Array.isArray(content) ? content : [Buffer.from(content)]) {
      if (position > 0) await nextTurn()
      file.write([part], position)
      position += part.length
    }
    await file.sync()
  } finally {
    file.close()
  }
  files.rename(temporary, path)
  await files.syncDirectory(path.slice(0, path.lastIndexOf('/')) || '/')
}
