/**
 * Asks Linux whether bytes of a file are in its page cache, with mincore(2). That copies nothing and never waits for
 * the disk. Node has no such call, so this file calls libc.
 */
import { createRequire } from 'node:module'

// oxlint-disable-next-line typescript/consistent-type-imports -- a release has only packages that are named in this way or imported
type Koffi = typeof import('koffi')

const PROT_READ = 1
const MAP_SHARED = 1
const MAP_FAILED = -1

let ask: typeof isInPageCache | undefined

/** False if the system does not tell. */
export function isInPageCache(descriptor: number, position: number, sizeBytes: number): boolean {
  if (process.platform !== 'linux') return false
  ask ??= loadMincore()
  return ask(descriptor, position, sizeBytes)
}

function loadMincore(): typeof isInPageCache {
  try {
    const libc = (createRequire(import.meta.filename)('koffi') as Koffi).load(null)
    const mmap = libc.func(
      'intptr_t mmap(intptr_t at, size_t bytes, int rights, int flags, int fd, long from)',
    )
    const mincore = libc.func('int mincore(intptr_t at, size_t bytes, uint8_t *pages)')
    const munmap = libc.func('int munmap(intptr_t at, size_t bytes)')
    const pageBytes = Number(libc.func('int getpagesize()')())
    return (descriptor, position, sizeBytes) => {
      const before = position % pageBytes
      const bytes = before + sizeBytes
      const pages = Buffer.allocUnsafe(Math.ceil(bytes / pageBytes))
      const address: unknown = mmap(0, bytes, PROT_READ, MAP_SHARED, descriptor, position - before)
      if (Number(address) === MAP_FAILED) return false
      const isTold = mincore(address, bytes, pages) === 0
      munmap(address, bytes)
      return isTold && !pages.includes(0)
    }
  } catch {
    return () => false
  }
}
