/** The files that log rotation has made of a file, such as app.log.1, app.log.2.gz or app.log-20260301. */
import { randomUUID } from 'node:crypto'
import { type FileHandle, lstat, open, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, extname, join } from 'node:path'
import { pipeline, type Transform } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import { createGunzip, createZstdDecompress } from 'node:zlib'

export interface Rotated {
  readonly path: string
  readonly ino: number
  readonly mtimeMs: number
  /** False for a compression that Node lacks. */
  readonly isReadable: boolean
}

const UNPACKERS = new Map<string, () => Transform>([
  ['.gz', createGunzip],
  ['.zst', createZstdDecompress],
])
const PACKED = /\.(gz|zst|xz|bz2|lz4|zip|Z)$/

/** Returns the oldest first. A rotation may be renaming them, so it looks until nothing moves. */
export async function rotatedFiles(file: string): Promise<Rotated[]> {
  for (let former: Rotated[] | undefined; ;) {
    const files = await listOnce(file)
    if (isDeepStrictEqual(files, former)) return files
    former = files
  }
}

async function listOnce(file: string): Promise<Rotated[]> {
  const [folder, name] = [dirname(file), basename(file)]
  const names = new Set(await readdir(folder).catch(() => []))
  const files: Rotated[] = []
  for (const other of names) {
    if (!other.startsWith(name) || !/^[._-]\d/.test(other.slice(name.length))) continue
    const isPacked = PACKED.test(other)
    // It is still being compressed.
    if (isPacked && names.has(other.replace(PACKED, ''))) continue
    const path = join(folder, other)
    const stats = await lstat(path).catch(() => undefined)
    const isReadable = !isPacked || UNPACKERS.has(extname(other))
    if (stats?.isFile()) files.push({ path, ino: stats.ino, mtimeMs: stats.mtimeMs, isReadable })
  }
  // A higher count is older, and a higher date is newer.
  const countOf = ({ path }: Rotated): number =>
    Number(/^\.(\d{1,3})\b/.exec(path.slice(join(folder, name).length))?.[1] ?? 0)
  return files.sort(
    (a, b) => a.mtimeMs - b.mtimeMs || countOf(b) - countOf(a) || a.path.localeCompare(b.path),
  )
}

/**
 * Returns undefined if it has moved since it was listed. A compressed file is unpacked into a temporary one without a name, at least up
 * to `bytes`.
 */
export async function openRotated({ path, ino }: Rotated, bytes = Infinity): Promise<FileHandle | undefined> {
  const handle = await open(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
  if (!handle || (await handle.stat()).ino !== ino) return void (await handle?.close())
  const unpacker = UNPACKERS.get(extname(path))
  if (!unpacker) return handle
  const temporary = join(tmpdir(), `brokerkit-${randomUUID()}`)
  const copy = await open(temporary, 'wx+', 0o600)
  try {
    await rm(temporary)
    let size = 0
    for await (const chunk of pipeline(
      handle.createReadStream(),
      unpacker(),
      () => {},
    ) as AsyncIterable<Buffer>) {
      await copy.appendFile(chunk)
      if ((size += chunk.length) >= bytes) break
    }
    return copy
  } catch (cause) {
    await copy.close()
    throw new Error(
      `${path} cannot be unpacked: ${(cause as Error).message}. Repair it, or move it to another folder.`,
      { cause },
    )
  }
}
