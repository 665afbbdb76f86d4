/** Reads from the disk itself (O_DIRECT). The page cache gains and loses nothing, and cannot hide what the disk has. */
import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { pageCache } from './page-cache.ts'

/** Direct reads need memory, positions and sizes that are multiples of the disk's block size. */
const BLOCK_BYTES = 4096

/**
 * Resolves to these bytes, up to the end of the file. Uses the page cache if the system has no direct reads.
 *
 * A direct read holds the file's lock until the disk answers, and writes wait for that lock on the event loop. So set
 * `usesCache` for a file that gets appends.
 */
export async function readDirect(
  path: string,
  position: number,
  sizeBytes: number,
  usesCache = false,
): Promise<Buffer> {
  const before = position % BLOCK_BYTES
  const length = Math.ceil((before + sizeBytes) / BLOCK_BYTES) * BLOCK_BYTES
  const memory = Buffer.allocUnsafeSlow(length + BLOCK_BYTES)
  const start = BLOCK_BYTES - (pageCache().addressOf(memory) % BLOCK_BYTES)
  const read = async (flags: number): Promise<Buffer> => {
    const file = await open(path, flags)
    try {
      pageCache().stopReadingAhead(file.fd)
      const { bytesRead } = await file.read(memory, start, length, position - before)
      return memory.subarray(start + before, start + Math.min(bytesRead, before + sizeBytes))
    } finally {
      await file.close()
    }
  }
  if (usesCache) return read(constants.O_RDONLY)
  try {
    return await read(constants.O_RDONLY | constants.O_DIRECT)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error
    return read(constants.O_RDONLY)
  }
}
