/** A file that kafka-dump-log reads. It is opened for reading only, so the tool is safe beside a running broker. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import path from 'node:path'

import { BATCH_HEADER_BYTES, BatchView, headerProblem } from '../../../common/protocol/record-batch.ts'
import { ToolError } from '../../failures.ts'

export class InputFile {
  readonly path: string
  /** The size when the file was opened. A broker may append more meanwhile. */
  readonly size: number
  readonly #descriptor: number
  readonly #siblings: InputFile[] = []

  constructor(file: string) {
    this.path = file
    try {
      this.#descriptor = openSync(file, 'r')
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') throw new ToolError(file, 'java.nio.file.NoSuchFileException')
      throw new ToolError(`${file} cannot be read: ${message}`, 'java.io.IOException')
    }
    this.size = fstatSync(this.#descriptor).size
  }

  /** Opens another file of the same segment. It is closed with this one. */
  sibling(suffix: string): InputFile {
    const name = path.basename(this.path).replace(/\..*/s, suffix)
    const sibling = new InputFile(path.resolve(path.dirname(this.path), name))
    this.#siblings.push(sibling)
    return sibling
  }

  /** Returns the number of bytes. They are fewer than `target` takes only at the end of the file. */
  read(target: Buffer, position: number): number {
    let done = 0
    for (let count = -1; count !== 0 && done < target.length; done += count)
      count = readSync(this.#descriptor, target, done, target.length - done, position + done)
    return done
  }

  /** Bytes past the end of the file are zero. */
  bytes(position: number, size: number): Buffer {
    const bytes = Buffer.alloc(size)
    this.read(bytes, position)
    return bytes
  }

  /** The header of the batch at `position` of a log. Undefined if no whole batch begins there. */
  headerAt(position: number): BatchView | undefined {
    if (position < 0) return undefined
    const header = new BatchView(this.bytes(position, BATCH_HEADER_BYTES))
    return headerProblem(header) === undefined && position + header.sizeBytes <= this.size
      ? header
      : undefined
  }

  close(): void {
    for (const sibling of this.#siblings) sibling.close()
    closeSync(this.#descriptor)
  }
}

/** The first offset of a segment, which is the name of its files. */
export function baseOffsetOf(file: string): number {
  const [name = ''] = path.basename(file).split('.')
  if (/^\d+$/.test(name)) return Number(name)
  const example = `00000000000000000000${path.extname(file)}`
  throw new ToolError(`The name of ${file} must be the first offset of its segment, such as ${example}.`)
}
