/** Cuts bytes into lines, with any line ends. It reads UTF-8, and UTF-16 with a byte order mark. A line that is neither counts as Latin-1. */
import { isAscii, isUtf8 } from 'node:buffer'

export interface Line {
  /** Undefined for a line that is too long. */
  readonly text: string | undefined
  /** The position after its line end, in bytes. */
  readonly end: number
}

type Encoding = 'utf-8' | 'utf-16le' | 'utf-16be'

export function encodingOf(head: Buffer): Encoding {
  return ({ fffe: 'utf-16le', feff: 'utf-16be' } as const)[head.toString('hex', 0, 2)] ?? 'utf-8'
}

/** One character for each byte of UTF-8, or for each two bytes of UTF-16. */
export function unitsOf(bytes: Buffer, encoding: Encoding): string {
  if (encoding === 'utf-8') return bytes.toString('latin1')
  return (encoding === 'utf-16le' ? bytes : Buffer.from(bytes).swap16()).toString('utf16le')
}

export class LineSplitter {
  /** The position after the bytes that it has got. */
  position: number
  /** The end of the first line that was read as Latin-1. */
  firstLatin1: number | undefined
  readonly #maxBytes: number
  readonly #encoding: Encoding
  readonly #width: number
  /** The beginning of a line, and half a unit. */
  #rest = ''
  #odd = Buffer.alloc(0)
  #isTooLong = false
  #isFirst: boolean
  #followsReturn: boolean

  constructor(maxBytes: number, encoding: Encoding, position = 0, followsReturn = false) {
    this.#maxBytes = maxBytes
    this.#encoding = encoding
    this.#width = encoding === 'utf-8' ? 1 : 2
    this.position = position
    this.#isFirst = position === 0
    this.#followsReturn = followsReturn
  }

  /** Returns the lines that are complete now. */
  add(chunk: Buffer): Line[] {
    const bytes = this.#odd.length === 0 ? chunk : Buffer.concat([this.#odd, chunk])
    const whole = bytes.length - (bytes.length % this.#width)
    const base = this.position - this.#odd.length
    this.position += chunk.length
    this.#odd = Buffer.from(bytes.subarray(whole))
    if (whole === 0) return []
    const units = unitsOf(bytes.subarray(0, whole), this.#encoding)
    const isPlain = isAscii(bytes)
    const lines: Line[] = []
    const ends = /\r\n?|\n/g
    let start = (ends.lastIndex = this.#followsReturn && units.startsWith('\n') ? 1 : 0)
    for (let match; (match = ends.exec(units)) !== null; start = ends.lastIndex)
      lines.push(
        this.#line(
          units.slice(start, match.index),
          base + ends.lastIndex * this.#width,
          isPlain && this.#rest === '',
        ),
      )
    this.#followsReturn = units.endsWith('\r')
    this.#rest += units.slice(start)
    if (this.#rest.length * this.#width > this.#maxBytes) [this.#rest, this.#isTooLong] = ['', true]
    return lines
  }

  /** Returns the last line if it has no line end. No more bytes will come. */
  finish(): Line[] {
    return this.#rest === '' && !this.#isTooLong ? [] : [this.#line('', this.position, false)]
  }

  #line(tail: string, end: number, isPlain: boolean): Line {
    let text: string | undefined = this.#rest + tail
    if (this.#isTooLong || text.length * this.#width > this.#maxBytes) text = undefined
    else if (!isPlain && this.#width === 1) {
      const bytes = Buffer.from(text, 'latin1')
      if (isUtf8(bytes)) text = bytes.toString()
      else this.firstLatin1 ??= end
    }
    if (this.#isFirst) text = text?.replace(/^\uFEFF/, '')
    this.#rest = ''
    this.#isFirst = this.#isTooLong = false
    return { text, end }
  }
}
