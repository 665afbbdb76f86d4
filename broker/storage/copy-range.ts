/** Copies a part of a file into a new one. */
import { dirname } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Files, OpenFile } from './files.ts'

const PIECE_BYTES = 1024 * 1024

/** The file at `path` appears whole and durable, or not at all. */
export async function copyRange(
  files: Files,
  source: OpenFile,
  [from, to]: [number, number],
  path: string,
): Promise<void> {
  const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, to - from))
  const target = files.open(`${path}.tmp`, { create: true })
  try {
    for (let at = from; at < to; at += PIECE_BYTES) {
      if (at > from) await nextTurn()
      target.write([piece.subarray(0, source.read(piece.subarray(0, to - at), at))], at - from)
    }
    await target.sync()
  } catch (error) {
    files.remove(target.path)
    throw error
  } finally {
    target.close()
  }
  files.rename(target.path, path)
  await files.syncDirectory(dirname(path))
}
