/** What the broker asks and tells Linux about its page cache. Node has no such calls, so this file calls libc. */
import { createRequire } from 'node:module'
import { getSystemErrorName } from 'node:util'

// oxlint-disable-next-line typescript/consistent-type-imports -- a release has only packages that are named in this way or imported
type Koffi = typeof import('koffi')

const PROT_READ = 1
const MAP_SHARED = 1
const MAP_FAILED = -1
const POSIX_FADV_RANDOM = 1
/** The other flags would take an error of the disk away from the next sync. */
const SYNC_FILE_RANGE_WRITE = 2
const SYNC_FILE_RANGE_WAIT_BEFORE = 1
/** No file has a page here, so there is nothing to wait for. */
const BEYOND_ALL_FILES = 2 ** 42

interface PageCache {
  /** Copies nothing and never waits for the disk. False if the system does not tell. */
  has(descriptor: number, position: number, sizeBytes: number): boolean
  /** From now on, the kernel reads no more of this open file than it is asked for. */
  stopReadingAhead(descriptor: number): void
  /** Runs in another thread, and never rejects. It does no harm if the descriptor is closed or reused meanwhile. */
  startWriteBack(descriptor: number, end: number): Promise<void>
  /** Syncs all files of the descriptor's file system, in another thread. False if that has failed. */
  syncFileSystem(descriptor: number): Promise<boolean>
  /** Returns the error that a sync would report for earlier writes of the file. The next sync no longer reports it. */
  takeWriteError(descriptor: number): Error | undefined
  /** Where the buffer lies in memory, for reads that bypass the page cache. 0 if the system does not tell. */
  addressOf(buffer: Buffer): number
}

const UNKNOWN: PageCache = {
  has: () => false,
  stopReadingAhead: () => {},
  startWriteBack: () => Promise.resolve(),
  syncFileSystem: () => Promise.resolve(false),
  takeWriteError: () => undefined,
  addressOf: () => 0,
}

let loaded: PageCache | undefined

export function pageCache(): PageCache {
  loaded ??= process.platform === 'linux' ? load() : UNKNOWN
  return loaded
}

function load(): PageCache {
  try {
    const koffi = createRequire(import.meta.filename)('koffi') as Koffi
    const libc = koffi.load(null)
    const mmap = libc.func(
      'intptr_t mmap(intptr_t at, size_t bytes, int rights, int flags, int fd, long from)',
    )
    const mincore = libc.func('int mincore(intptr_t at, size_t bytes, uint8_t *pages)')
    const munmap = libc.func('int munmap(intptr_t at, size_t bytes)')
    const advise = libc.func('int posix_fadvise(int fd, long from, long bytes, int advice)')
    const syncRange = libc.func(
      'int sync_file_range(int fd, int64_t from, int64_t bytes, unsigned int flags)',
    )
    const syncfs = libc.func('int syncfs(int fd)')
    const memset = libc.func('uintptr_t memset(uint8_t *at, int value, size_t bytes)')
    const pageBytes = Number(libc.func('int getpagesize()')())
    const has: PageCache['has'] = (descriptor, position, sizeBytes) => {
      const before = position % pageBytes
      const bytes = before + sizeBytes
      const pages = Buffer.allocUnsafe(Math.ceil(bytes / pageBytes))
      const address: unknown = mmap(0, bytes, PROT_READ, MAP_SHARED, descriptor, position - before)
      if (Number(address) === MAP_FAILED) return false
      const isTold = mincore(address, bytes, pages) === 0
      munmap(address, bytes)
      return isTold && !pages.includes(0)
    }
    return {
      has,
      stopReadingAhead: (descriptor) => void advise(descriptor, 0, 0, POSIX_FADV_RANDOM),
      startWriteBack: (descriptor, end) =>
        new Promise((resolve) => {
          syncRange.async(descriptor, 0, end, SYNC_FILE_RANGE_WRITE, () => resolve())
        }),
      syncFileSystem: (descriptor) =>
        new Promise((resolve) => {
          syncfs.async(descriptor, (error: unknown, result: number) => resolve(!error && result === 0))
        }),
      takeWriteError: (descriptor) => {
        if (syncRange(descriptor, BEYOND_ALL_FILES, 1, SYNC_FILE_RANGE_WAIT_BEFORE) === 0) return undefined
        const code = getSystemErrorName(-koffi.errno())
        return Object.assign(new Error(`${code}: a write has failed, fdatasync`), {
          code,
          syscall: 'fdatasync',
        })
      },
      addressOf: (buffer) => Number(memset(buffer, 0, 0)),
    }
  } catch {
    return UNKNOWN
  }
}
