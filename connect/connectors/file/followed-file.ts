/** Reads the lines of a file as it grows, like `tail -F`. After a rotation, it finishes the old file, and reads the later ones in their order. */
import type { Stats } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { crc32 } from 'node:zlib'

import type { Flat } from '../../plugin/data.ts'
import type { TaskContext } from '../../plugin/plugins.ts'
import type { Settings } from '../../plugin/settings.ts'
import { encodingOf, type Line, LineSplitter, unitsOf, widthOf } from './line-splitter.ts'
import { openRotated, type Rotated, rotatedFiles } from './rotated-files.ts'

const CHUNK_BYTES = 64 * 1024
const POLL_MS = 100
/** A file is known by its first bytes and the last ones read, because editors and copies give the same file another inode. */
const EDGE_BYTES = 1024

export class FollowedFile {
  readonly #file: string
  readonly #maxLineBytes: number
  readonly #encoding: string | undefined
  readonly #context: Pick<TaskContext<Settings>, 'signal' | 'log' | 'reportLoss'>
  #splitter: LineSplitter | undefined
  #head: Buffer = Buffer.alloc(0)
  #checksum = 0
  /** The splitter's last chunk, after the edge before it. */
  #recent: Buffer = Buffer.alloc(0)
  #handle!: FileHandle
  /** The open file as it was when it last had the bytes that are read, or the archive that it is unpacked from. */
  #known: Pick<Rotated, 'ino' | 'mtimeMs'> = { ino: 0, mtimeMs: Infinity }
  /** When the file with the name was last found empty, without another one before it. */
  #emptySinceMs = 0
  /** What earlier tasks have read. Its lines are counted only for a message. */
  #skipped: { readonly bytes: number; lines?: number } = { bytes: 0 }

  constructor(
    file: string,
    maxLineBytes: number,
    encoding: string | undefined,
    context: Pick<TaskContext<Settings>, 'signal' | 'log' | 'reportLoss'>,
  ) {
    this.#file = file
    this.#maxLineBytes = maxLineBytes
    this.#encoding = encoding
    this.#context = context
  }

  /** For a line that `lines` has just given. `start`, `head` and `tail` are checksums, which Java's connector ignores. */
  offsetOf({ end: position }: Pick<Line, 'end'>): Flat {
    if (position < EDGE_BYTES) return { position, start: crc32(this.#head.subarray(0, position)) }
    const end = this.#recent.length - (this.#splitter!.position - position)
    return { position, head: this.#checksum, tail: crc32(this.#recent.subarray(end - EDGE_BYTES, end)) }
  }

  /** The number in the file of a line that `lines` has just given. */
  async numberOf({ number }: Line): Promise<number> {
    if (this.#skipped.lines === undefined) {
      const [splitter, { bytes: end }] = [this.#newSplitter(), this.#skipped]
      let count = 0
      for (let at = 0; at < end; at += CHUNK_BYTES)
        count += splitter.add(await read(this.#handle, at, Math.min(end, at + CHUNK_BYTES))).length
      this.#skipped.lines = count
    }
    return this.#skipped.lines + number
  }

  async *lines(stored: Flat | undefined): AsyncGenerator<Line[]> {
    this.#handle = await this.#open()
    try {
      this.#known = await this.#handle.stat()
      if (stored !== undefined) await this.#resume(stored)
      for (;;) {
        // The old file is read to its end after the new one was seen.
        const [named, opened] = await Promise.all([
          stat(this.#file).catch(() => undefined),
          this.#handle.stat(),
        ])
        const position = this.#splitter?.position ?? 0
        const tail = this.#recent.subarray(-EDGE_BYTES)
        const bytes = await read(this.#handle, position - tail.length, position + CHUNK_BYTES)
        const head = await read(this.#handle, 0, EDGE_BYTES)
        if (!startsWith(bytes, tail) || !startsWith(head, this.#head.subarray(0, position))) {
          const offset = this.offsetOf({ end: position })
          // An older copy may have the same bytes by chance.
          if (!(await this.#openOwn(offset, this.#known.mtimeMs - 1000))) yield* this.#startNext(offset)
          continue
        }
        this.#setHead(head)
        if (opened.ino === this.#known.ino) this.#known = opened
        // The first two bytes tell the encoding.
        if (bytes.length > tail.length && (head.length > 1 || head[0] === 0x0a)) {
          this.#recent = bytes
          yield (this.#splitter ??= this.#newSplitter()).add(bytes.subarray(tail.length))
        } else if (named !== undefined && named.ino !== opened.ino && (await this.#hasSuccessor(named))) {
          const [offset, handle] = [this.offsetOf({ end: position }), await this.#open()]
          if (position > 0 && (await fits(handle, offset))) await this.#switchTo(handle)
          else {
            await handle.close()
            yield* this.#startNext(offset)
          }
        } else await sleep(POLL_MS, undefined, { signal: this.#context.signal })
      }
    } finally {
      await this.#handle.close()
    }
  }

  /** The writer may keep writing to the old file until a later one has bytes. */
  async #hasSuccessor({ size, ctimeMs }: Stats): Promise<boolean> {
    if (size > 0 || ctimeMs === this.#emptySinceMs) return size > 0
    const hasLater = (await rotatedFiles(this.#file)).some(({ mtimeMs }) => mtimeMs > this.#known.mtimeMs)
    if (!hasLater) this.#emptySinceMs = ctimeMs
    return hasLater
  }

  #newSplitter(): LineSplitter {
    return new LineSplitter(this.#maxLineBytes, encodingOf(this.#head, this.#file, this.#encoding))
  }

  async #resume(stored: Flat): Promise<void> {
    const { position } = stored
    if (typeof position !== 'number' || !Number.isSafeInteger(position) || position < 0)
      throw new Error(
        `The stored position in ${this.#file} is ${position}. Stop the connector, and set an offset such as {"position": 0}.`,
      )
    if (position === 0) return
    if ((await fits(this.#handle, stored)) || (await this.#openOwn(stored))) {
      this.#setHead(await read(this.#handle, 0, EDGE_BYTES))
      const encoding = encodingOf(this.#head, this.#file, this.#encoding)
      const tail = await read(this.#handle, position - EDGE_BYTES, position)
      const width = widthOf(encoding)
      const lineEnd = tail.length < width ? '' : unitsOf(tail.subarray(-width), encoding)
      if (/[\r\n]/.test(lineEnd)) {
        this.#splitter = new LineSplitter(this.#maxLineBytes, encoding, position, lineEnd === '\r')
        this.#recent = tail
        this.#skipped = { bytes: position }
        return
      }
      await this.#switchTo(await this.#open())
    }
    this.#context.reportLoss(
      'replaced',
      `${this.#file} was cut or replaced while no task ran. The task reads it from its beginning. Any lines of the old file after byte ${position} are not in Kafka, nor are those of files that were rotated after it. Append such files whole. For the old file, type: tail -c +${position + 1} OLD_FILE >> ${this.#file}`,
    )
  }

  /** Goes on in the rotated file that the offset belongs to. */
  async #openOwn(offset: Flat, sinceMs = -Infinity): Promise<boolean> {
    for (;;) {
      const files = await rotatedFiles(this.#file)
      const own = await ownOf(
        files.filter(({ mtimeMs }) => mtimeMs >= sinceMs),
        offset,
      )
      const handle = own && (await openRotated(own))
      if (own && handle) await this.#switchTo(handle, own)
      // A rotation may have moved it meanwhile.
      if (handle || isDeepStrictEqual(files, await rotatedFiles(this.#file))) return handle !== undefined
    }
  }

  /** Opens the file that was written after the one that is read to its end. */
  async #openNext(offset: Flat): Promise<void> {
    for (;;) {
      const files = await rotatedFiles(this.#file)
      const { ino, mtimeMs } = this.#known
      const own =
        files.find((one) => one.ino === ino && one.mtimeMs === mtimeMs) ?? (await ownOf(files, offset))
      const later = own ? files.slice(files.indexOf(own) + 1) : files.filter((one) => one.mtimeMs > mtimeMs)
      const next = later.find(({ isReadable }) => isReadable)
      const handle = next ? await openRotated(next) : await this.#open()
      if (handle && isDeepStrictEqual(files, await rotatedFiles(this.#file))) {
        for (const { path } of later.slice(0, next && later.indexOf(next)))
          this.#context.reportLoss(
            path,
            `The task cannot unpack ${path}, which may have lines that are not in Kafka. To send them, append its unpacked text to ${this.#file}. Let the rotation use gzip or zstd, or delaycompress.`,
          )
        return this.#switchTo(handle, next)
      }
      await handle?.close()
    }
  }

  async #switchTo(handle: FileHandle, rotated?: Rotated): Promise<void> {
    await this.#handle.close()
    this.#handle = handle
    this.#known = rotated ?? (await handle.stat())
  }

  #setHead(head: Buffer): void {
    this.#head = head
    this.#checksum = crc32(head)
  }

  async *#startNext(offset: Flat): AsyncGenerator<Line[]> {
    if (this.#splitter) yield this.#splitter.finish()
    await this.#openNext(offset)
    this.#splitter = undefined
    this.#recent = Buffer.alloc(0)
    this.#skipped = { bytes: 0 }
    this.#context.log.warn(`${this.#file} was cut or replaced. The task reads it from its beginning.`)
  }

  async #open(): Promise<FileHandle> {
    const { signal, log } = this.#context
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await open(this.#file)
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      }
      if (isFirst)
        log.warn(
          `${this.#file} does not exist. The task waits for it. The worker's folder is ${process.cwd()}.`,
        )
      await sleep(POLL_MS, undefined, { signal })
    }
  }
}

/** The newest of the files that the offset belongs to. */
async function ownOf(files: readonly Rotated[], offset: Flat): Promise<Rotated | undefined> {
  const { position, start, head = start } = offset
  if (head === undefined || position === 0) return undefined
  const has = async (file: Rotated, part: Flat): Promise<boolean> => {
    await using handle = await openRotated(file, Number(part['position'])).catch(() => undefined)
    return handle !== undefined && (await fits(handle, part))
  }
  // The first bytes spare it from unpacking each archive.
  const first = { position: Math.min(Number(position), EDGE_BYTES), head }
  for (const file of files.toReversed())
    if (file.isReadable && (await has(file, first)) && (await has(file, offset))) return file
  return undefined
}

/** An offset of Java's connector or of a person has no checksums, and one of 0.6 has no `tail`. */
async function fits(handle: FileHandle, { position, start, head = start, tail }: Flat): Promise<boolean> {
  const end = Number(position)
  const first = await read(handle, 0, Math.min(end, EDGE_BYTES))
  const last = await read(handle, end - EDGE_BYTES, end)
  return (
    last.length === Math.min(end, EDGE_BYTES) &&
    (head ?? crc32(first)) === crc32(first) &&
    (tail ?? crc32(last)) === crc32(last)
  )
}

function startsWith(bytes: Buffer, start: Buffer): boolean {
  return bytes.subarray(0, start.length).equals(start)
}

async function read(handle: FileHandle, from: number, to: number): Promise<Buffer> {
  const start = Math.max(0, from)
  const buffer = Buffer.allocUnsafe(to - start)
  return buffer.subarray(0, (await handle.read(buffer, 0, buffer.length, start)).bytesRead)
}
