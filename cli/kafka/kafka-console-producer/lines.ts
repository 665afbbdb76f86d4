/** Cuts a stream of bytes into lines. As in Java, a line ends with LF, CR or CRLF, and the last line needs no end. */

const [LF, CR] = [0x0a, 0x0d]

/** A line that is longer than the limit. Its bytes are not kept. */
export interface LongLine {
  readonly longBytes: number
}

export class Lines {
  readonly #maxBytes: number
  /** The start of a line whose end has not come yet. */
  #parts: Buffer[] = []
  #partsBytes = 0
  #endedWithCr = false

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Returns the lines that end in this chunk. They may be views of the chunk. */
  push(chunk: Buffer): (Buffer | LongLine)[] {
    if (chunk.length === 0) return []
    const lines = []
    const find = (byte: number, from: number): number => {
      const at = chunk.indexOf(byte, from)
      return at < 0 ? Infinity : at
    }
    let start = this.#endedWithCr && chunk[0] === LF ? 1 : 0
    let [lf, cr] = [-1, -1]
    for (;;) {
      if (lf < start) lf = find(LF, start)
      if (cr < start) cr = find(CR, start)
      const end = Math.min(lf, cr)
      if (end === Infinity) break
      lines.push(this.#finish(chunk.subarray(start, end)))
      start = (lf === end + 1 ? lf : end) + 1
    }
    this.#endedWithCr = chunk.at(-1) === CR
    this.#keep(chunk.subarray(start))
    return lines
  }

  /** Returns the last line, if it has no end. */
  end(): (Buffer | LongLine)[] {
    return this.#partsBytes === 0 ? [] : [this.#finish(Buffer.alloc(0))]
  }

  #keep(part: Buffer): void {
    this.#partsBytes += part.length
    if (this.#partsBytes > this.#maxBytes) this.#parts = []
    else if (part.length > 0) this.#parts.push(part)
  }

  #finish(last: Buffer): Buffer | LongLine {
    if (this.#partsBytes === 0) return last
    this.#keep(last)
    const line =
      this.#partsBytes > this.#maxBytes ? { longBytes: this.#partsBytes } : Buffer.concat(this.#parts)
    this.#parts = []
    this.#partsBytes = 0
    return line
  }
}
