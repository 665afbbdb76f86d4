/** A file is known by its first bytes and the last ones read, because editors and copies give the same file another inode. */
import type { FileHandle } from 'node:fs/promises'
import { crc32 } from 'node:zlib'

import type { Flat } from '../../plugin/data.ts'

export const EDGE_BYTES = 1024

/** An offset of Java's connector or of a person has no checksums, and one of 0.6 has no `tail`. */
export async function fits(
  handle: FileHandle,
  { position, start, head = start, tail }: Flat,
): Promise<boolean> {
  const end = Number(position)
  const first = await read(handle, 0, Math.min(end, EDGE_BYTES))
  const last = await read(handle, end - EDGE_BYTES, end)
  return (
    last.length === Math.min(end, EDGE_BYTES) &&
    (head ?? crc32(first)) === crc32(first) &&
    (tail ?? crc32(last)) === crc32(last)
  )
}

export async function read(handle: FileHandle, from: number, to: number): Promise<Buffer> {
  const start = Math.max(0, from)
  const buffer = Buffer.allocUnsafe(to - start)
  return buffer.subarray(0, (await handle.read(buffer, 0, buffer.length, start)).bytesRead)
}
