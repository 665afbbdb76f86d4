/** Reads the lines of a file as it grows, like `tail -F`. A file that is cut or replaced by another is read from its beginning. */
import type { Stats } from 'node:fs'
import { type FileHandle, lstat, open, readdir, stat } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'

import type { Flat } from '../../plugin/data.ts'
import type { TaskContext } from '../../plugin/plugins.ts'
import type { Settings } from '../../plugin/settings.ts'
import { encodingOf, type Line, LineSplitter, unitsOf, widthOf } from './line-splitter.ts'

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
          if (await this.#openRotated(this.offsetOf({ end: position }), position + 1)) continue
          yield this.#splitter!.finish()
          this.#startAgain()
          continue
        }
        this.#setHead(head)
        // The first two bytes tell the encoding.
        if (bytes.length > tail.length && (head.length > 1 || head[0] === 0x0a)) {
          this.#recent = bytes
          yield (this.#splitter ??= this.#newSplitter()).add(bytes.subarray(tail.length))
        } else if (named !== undefined && named.ino !== opened.ino && named.size > 0) {
          await this.#handle.close()
          this.#handle = await this.#open()
        } else await sleep(POLL_MS, undefined, { signal: this.#context.signal })
      }
    } finally {
      await this.#handle.close()
    }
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
    if ((await fits(this.#handle, stored)) || (await this.#openRotated(stored, position))) {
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
      await this.#handle.close()
      this.#handle = await this.#open()
    }
    this.#context.reportLoss(
      'replaced',
      `${this.#file} was cut or replaced while no task ran. The task reads it from its beginning. Any lines of the old file after byte ${position} are not in Kafka. To send them, type: tail -c +${position + 1} OLD_FILE >> ${this.#file}`,
    )
  }

  /** Goes on in the newest file such as app.log.1 or app.log-20260301, if the offset is its own. An older one would hide a gap. */
  async #openRotated(offset: Flat, minBytes: number): Promise<boolean> {
    if ((offset['head'] ?? offset['start']) === undefined) return false
    const [folder, name] = [dirname(this.#file), basename(this.#file)]
    let newest: { path: string; stats: Stats } | undefined
    for (const other of await readdir(folder).catch(() => [])) {
      if (!other.startsWith(name) || !/^[._-]\d/.test(other.slice(name.length))) continue
      const path = join(folder, other)
      const stats = await lstat(path).catch(() => undefined)
      if (stats?.isFile() && stats.mtimeMs > (newest?.stats.mtimeMs ?? -1)) newest = { path, stats }
    }
    if (newest === undefined || newest.stats.size < minBytes) return false
    const handle = await open(newest.path).catch(() => undefined)
    if (handle === undefined) return false
    const isOwn = await fits(handle, offset)
    await (isOwn ? this.#handle : handle).close()
    if (isOwn) this.#handle = handle
    return isOwn
  }

  #setHead(head: Buffer): void {
    this.#head = head
    this.#checksum = crc32(head)
  }

  #startAgain(): void {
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
