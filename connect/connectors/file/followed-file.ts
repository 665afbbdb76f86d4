/** Reads the lines of a file as it grows, like `tail -F`. A file that is cut or replaced by another is read from its beginning. */
import { type FileHandle, open, stat } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'

import type { Flat } from '../../plugin/data.ts'
import type { TaskContext } from '../../plugin/plugins.ts'
import type { Settings } from '../../plugin/settings.ts'
import { encodingOf, type Line, LineSplitter, unitsOf, widthOf } from './line-splitter.ts'

const CHUNK_BYTES = 64 * 1024
const POLL_MS = 100
/** A file is known by its first bytes, because editors and copies give the same file another inode. */
const HEAD_BYTES = 1024

export class FollowedFile {
  readonly #file: string
  readonly #maxLineBytes: number
  readonly #encoding: string | undefined
  readonly #context: Pick<TaskContext<Settings>, 'signal' | 'log' | 'reportLoss'>
  readonly #chunk = Buffer.allocUnsafe(CHUNK_BYTES)
  #splitter: LineSplitter | undefined
  #head: Buffer = Buffer.alloc(0)
  #checksum = 0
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

  /** For a line that `lines` has just given. `head` and `start` are checksums, which Java's connector ignores. */
  offsetOf({ end: position }: Line): Flat {
    return position < HEAD_BYTES
      ? { position, start: this.#checksumUpTo(position) }
      : { position, head: this.#checksum }
  }

  /** The number in the file of a line that `lines` has just given. */
  async numberOf({ number }: Line): Promise<number> {
    if (this.#skipped.lines === undefined) {
      let count = 0
      for await (const lines of this.#readTo(this.#newSplitter(), this.#skipped.bytes)) count += lines.length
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
        const head = await read(this.#handle, Buffer.alloc(HEAD_BYTES), 0)
        if (this.#splitter && !this.#goesOn(head, opened.size, this.#splitter.position)) {
          yield this.#splitter.finish()
          this.#startAgain()
        }
        this.#setHead(head)
        // The first two bytes tell the encoding.
        if (head.length > 1 || head[0] === 0x0a)
          yield* this.#readTo((this.#splitter ??= this.#newSplitter()), opened.size)
        if (named !== undefined && named.ino !== opened.ino && named.size > 0) {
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

  async *#readTo(splitter: LineSplitter, size: number): AsyncGenerator<Line[]> {
    while (splitter.position < size) {
      const bytes = await read(
        this.#handle,
        this.#chunk.subarray(0, size - splitter.position),
        splitter.position,
      )
      if (bytes.length === 0) return
      yield splitter.add(bytes)
    }
  }

  #goesOn(head: Buffer, size: number, position: number): boolean {
    return size >= position && head.subarray(0, position).equals(this.#head.subarray(0, position))
  }

  async #resume({ position, head, start }: Flat): Promise<void> {
    if (typeof position !== 'number' || !Number.isSafeInteger(position) || position < 0)
      throw new Error(
        `The stored position in ${this.#file} is ${position}. Stop the connector, and set an offset such as {"position": 0}.`,
      )
    if (position === 0) return
    this.#setHead(await read(this.#handle, Buffer.alloc(HEAD_BYTES), 0))
    const encoding = encodingOf(this.#head, this.#file, this.#encoding)
    const width = widthOf(encoding)
    const last = await read(this.#handle, Buffer.alloc(width), Math.max(0, position - width))
    const lineEnd = last.length === width ? unitsOf(last, encoding) : ''
    const checksum = this.#checksumUpTo(position)
    if (/[\r\n]/.test(lineEnd) && (head ?? start ?? checksum) === checksum) {
      this.#splitter = new LineSplitter(this.#maxLineBytes, encoding, position, lineEnd === '\r')
      this.#skipped = { bytes: position }
    } else
      this.#context.reportLoss(
        'replaced',
        `${this.#file} was cut or replaced while no task ran. The task reads it from its beginning. Any lines of the old file after byte ${position} are not in Kafka. To send them, type: tail -c +${position + 1} OLD_FILE >> ${this.#file}`,
      )
  }

  #checksumUpTo(position: number): number {
    return crc32(this.#head.subarray(0, position))
  }

  #setHead(head: Buffer): void {
    this.#head = head
    this.#checksum = crc32(head)
  }

  #startAgain(): void {
    this.#splitter = undefined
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

async function read(handle: FileHandle, buffer: Buffer, position: number): Promise<Buffer> {
  return buffer.subarray(0, (await handle.read(buffer, 0, buffer.length, position)).bytesRead)
}
