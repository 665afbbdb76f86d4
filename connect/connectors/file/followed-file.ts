/** Reads the lines of a file as it grows, like `tail -F`. After a rotation, it finishes the old file, and reads the later ones in their order. */
import type { Stats } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'

import { shellWord } from '../../../common/runtime/words.ts'
import type { Flat } from '../../plugin/data.ts'
import type { TaskContext } from '../../plugin/plugins.ts'
import type { Settings } from '../../plugin/settings.ts'
import { EDGE_BYTES, fits, read } from './fingerprint.ts'
import { encodingOf, type Line, LineSplitter, unitsOf, widthOf } from './line-splitter.ts'
import { hasLater, type Opened, openNext, openOwn, type Version } from './rotated-files.ts'

const CHUNK_BYTES = 64 * 1024
const POLL_MS = 100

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
  #known: Version = { ino: 0, mtimeMs: Infinity }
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

  /** For a line that `lines` has just given. `start`, `head` and `tail` are checksums. Java's connector reads only `position`. */
  offsetOf({ end: position }: Pick<Line, 'end'>): Flat {
    const modified = Math.ceil(this.#known.mtimeMs)
    if (position < EDGE_BYTES) return { position, start: crc32(this.#head.subarray(0, position)), modified }
    const end = this.#recent.length - (this.#splitter!.position - position)
    return {
      position,
      head: this.#checksum,
      tail: crc32(this.#recent.subarray(end - EDGE_BYTES, end)),
      modified,
    }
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
    ;({ handle: this.#handle, version: this.#known } = await this.#open())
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
          const offset = this.offsetOf({ end: position })
          const own = await openOwn(this.#file, offset)
          if (own) await this.#switchTo(own)
          else {
            this.#reportGone(position)
            yield* this.#startNext(offset)
          }
          continue
        }
        this.#setHead(head)
        if (opened.ino === this.#known.ino) this.#known = opened
        // The first two bytes tell the encoding.
        if (bytes.length > tail.length && (head.length > 1 || head[0] === 0x0a)) {
          this.#recent = bytes
          yield (this.#splitter ??= this.#newSplitter()).add(bytes.subarray(tail.length))
        } else if (named !== undefined && named.ino !== opened.ino && (await this.#hasSuccessor(named))) {
          const [offset, current] = [this.offsetOf({ end: position }), await this.#open()]
          if (position > 0 && (await fits(current.handle, offset))) await this.#switchTo(current)
          else {
            await current.handle.close()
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
    if (await hasLater(this.#file, this.#known)) return true
    this.#emptySinceMs = ctimeMs
    return false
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
    const isCurrent = await fits(this.#handle, stored)
    const own = isCurrent ? undefined : await openOwn(this.#file, stored)
    if (own) await this.#switchTo(own)
    if (isCurrent || own) {
      this.#setHead(await read(this.#handle, 0, EDGE_BYTES))
      const encoding = encodingOf(this.#head, this.#file, this.#encoding)
      const tail = await read(this.#handle, position - EDGE_BYTES, position)
      const width = widthOf(encoding)
      const lineEnd = tail.length < width ? '' : unitsOf(tail.subarray(-width), encoding)
      // The last line of a rotated file may lack its end. The checksums of 0.6 are too weak to rely on that.
      if ((own && 'modified' in stored) || /[\r\n]/.test(lineEnd)) {
        this.#splitter = new LineSplitter(this.#maxLineBytes, encoding, position, lineEnd === '\r')
        this.#recent = tail
        this.#skipped = { bytes: position }
        return
      }
    }
    this.#reportGone(position)
    const finished = { ino: 0, mtimeMs: Number(stored['modified'] ?? Infinity) }
    await this.#switchTo(await openNext(this.#file, finished, { position: 0 }, () => this.#open()))
  }

  #reportGone(position: number): void {
    this.#context.reportLoss(
      'replaced',
      `${this.#file} was cut or replaced, and no rotated file beside it has the old lines. The task reads it from its beginning. Any lines of the old file after byte ${position} are not in Kafka, and files that were rotated after it may be missing too. Append such files whole. For the old file, type: tail -c +${position + 1} OLD_FILE >> ${shellWord(this.#file)}`,
    )
  }

  async #switchTo({ handle, version }: Opened): Promise<void> {
    await this.#handle.close()
    this.#handle = handle
    this.#known = version
  }

  #setHead(head: Buffer): void {
    this.#head = head
    this.#checksum = crc32(head)
  }

  async *#startNext(offset: Flat): AsyncGenerator<Line[]> {
    if (this.#splitter) yield this.#splitter.finish()
    const next = await openNext(this.#file, this.#known, offset, () => this.#open())
    await this.#switchTo(next)
    if (next.gap !== undefined)
      this.#context.reportLoss(
        'gap',
        `Rotated files from before ${next.gap} seem to be gone. If the task had not reached them, their lines are not in Kafka. For each such file that you still have, type: cat OLD_FILE >> ${shellWord(this.#file)}`,
      )
    this.#splitter = undefined
    this.#recent = Buffer.alloc(0)
    this.#skipped = { bytes: 0 }
    this.#context.log.warn(`${this.#file} was cut or replaced. The task reads it from its beginning.`)
  }

  async #open(): Promise<Opened> {
    const { signal, log } = this.#context
    for (let isFirst = true; ; isFirst = false) {
      try {
        const handle = await open(this.#file)
        return { handle, version: await handle.stat() }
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

function startsWith(bytes: Buffer, start: Buffer): boolean {
  return bytes.subarray(0, start.length).equals(start)
}
