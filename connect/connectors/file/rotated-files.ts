/** Chooses among the files that log rotation has made of a file, such as app.log.1, app.log.2.gz or app.log-20260301. */
import { type FileHandle, lstat, open, readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'

import type { Flat } from '../../plugin/data.ts'
import { unpack, unpackedName } from './archives.ts'
import { EDGE_BYTES, fits } from './fingerprint.ts'

/** A file as it was at some moment. For an unpacked one, it is the archive. */
export interface Version {
  readonly ino: number
  readonly mtimeMs: number
}

export interface Opened {
  readonly handle: FileHandle
  readonly version: Version
}

interface Rotated extends Version {
  readonly path: string
  /** The N of FILE.N, or else 0. */
  readonly count: number
}

/** Some programs cut the time of an archive to seconds. */
const TIME_MARGIN_MS = 1000

/** Opens the rotated file that the offset belongs to. An older one than the offset could have the same bytes only by chance. */
export async function openOwn(file: string, offset: Flat): Promise<Opened | undefined> {
  const sinceMs = Number(offset['modified'] ?? -Infinity) - TIME_MARGIN_MS
  for (;;) {
    const files = await rotatedFiles(file)
    const own = await ownOf(
      files.filter(({ mtimeMs }) => mtimeMs >= sinceMs),
      offset,
    )
    const opened = own && (await openRotated(own))
    // A rotation may have moved it meanwhile.
    if (opened || isDeepStrictEqual(files, await rotatedFiles(file))) return opened
  }
}

/**
 * Opens the file that was written after the one that is read to its end. After the last rotated one, that is the `current`. `gap` names
 * the opened file if there are signs that files before it are gone.
 */
export async function openNext(
  file: string,
  { ino, mtimeMs }: Version,
  offset: Flat,
  current: () => Promise<Opened>,
): Promise<Opened & { readonly gap: string | undefined }> {
  for (;;) {
    const files = await rotatedFiles(file)
    // The finished file only marks a place. So it may be damaged.
    const own =
      files.find((one) => one.ino === ino && one.mtimeMs === mtimeMs) ??
      (await ownOf(files, offset).catch(() => undefined))
    const next = own ? files[files.indexOf(own) + 1] : files.find((one) => one.mtimeMs > mtimeMs)
    const opened = next ? await openRotated(next) : await current()
    if (opened && isDeepStrictEqual(files, await rotatedFiles(file))) {
      // A rotation deletes the oldest files first.
      const hasGap = own
        ? own.count > (next?.count ?? 0) + 1 && !files.some(({ count }) => count === own.count - 1)
        : next !== undefined && next === files[0]
      return { ...opened, gap: hasGap ? (next?.path ?? file) : undefined }
    }
    await opened?.handle.close()
  }
}

export async function hasLater(file: string, than: Version): Promise<boolean> {
  return (await rotatedFiles(file)).some(({ mtimeMs }) => mtimeMs > than.mtimeMs)
}

/** The newest of the files that the offset belongs to. Without one, it fails if it could not look into each. */
async function ownOf(files: readonly Rotated[], offset: Flat): Promise<Rotated | undefined> {
  const { position, start, head = start } = offset
  if (head === undefined || position === 0) return undefined
  let failure: Error | undefined
  const has = async (file: Rotated, part: Flat): Promise<boolean> => {
    const opened = await openRotated(file, Number(part['position'])).catch(
      (error: Error) => void (failure = error),
    )
    await using handle = opened?.handle
    return handle !== undefined && (await fits(handle, part))
  }
  // The first bytes spare it from unpacking each archive.
  const first = { position: Math.min(Number(position), EDGE_BYTES), head }
  for (const file of files.toReversed())
    if ((await has(file, first)) && (await has(file, offset))) return file
  if (failure) throw failure
  return undefined
}

/** Returns the oldest first. A rotation may be renaming them, so it looks until nothing moves. */
async function rotatedFiles(file: string): Promise<Rotated[]> {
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
    const ending = other.slice(name.length)
    if (!other.startsWith(name) || !/^[._-]\d/.test(ending)) continue
    // It is still being compressed.
    if (names.has(unpackedName(other) ?? '')) continue
    const path = join(folder, other)
    const stats = await lstat(path).catch(() => undefined)
    const count = Number(/^\.(\d{1,3})\b/.exec(ending)?.[1] ?? 0)
    if (stats?.isFile()) files.push({ path, count, ino: stats.ino, mtimeMs: stats.mtimeMs })
  }
  // A higher count is older, and a higher date is newer.
  return files.sort((a, b) => a.mtimeMs - b.mtimeMs || b.count - a.count || a.path.localeCompare(b.path))
}

/** Returns undefined if it has moved since it was listed. An archive is unpacked at least up to `bytes`. */
async function openRotated(version: Rotated, bytes = Infinity): Promise<Opened | undefined> {
  const { path, ino } = version
  const handle = await open(path).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'ENOENT') throw error
  })
  if (!handle || (await handle.stat()).ino !== ino) return void (await handle?.close())
  if (unpackedName(path) === undefined) return { handle, version }
  await using archive = handle
  return { handle: await unpack(path, archive, bytes), version }
}
