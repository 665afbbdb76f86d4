/** Cuts bytes into lines, with any line ends, and decodes each line by itself. */
import { isAscii } from 'node:buffer'

import { getBOMEncoding, TextDecoder } from '@exodus/bytes/encoding-lite.js'

import { unmarkedUtf16 } from '../../../common/runtime/text-file.ts'

export interface Line {
  /** Undefined for a line that is too long, or that cannot be decoded. */
  readonly text: string | undefined
  readonly isTooLong: boolean
  /** Counted from 1, where the splitter began. */
  readonly number: number
  /** The position after its line end, in bytes. */
  readonly end: number
}

/** Returns the standard name for a label such as `latin1`. */
export function encodingNamed(label: string): string {
  try {
    const decoder = new TextDecoder(label)
    // This part of the library knows the names of encodings such as Shift_JIS, but cannot decode them.
    decoder.decode()
    return decoder.encoding
  } catch {
    throw new Error(
      'It must be UTF-8, UTF-16LE, UTF-16BE, or an encoding with one byte a letter, such as latin1.',
    )
  }
}

/** A byte order mark goes before the setting. */
export function encodingOf(head: Buffer, name: string, setting: string | undefined): string {
  const encoding = getBOMEncoding(head) ?? setting
  const likely = unmarkedUtf16(head)
  if (encoding !== undefined || likely === undefined) return encoding ?? 'utf-8'
  throw new Error(
    `Line 1 of ${name} has zero bytes, like UTF-16 without a byte order mark. Set encoding=${likely}, or encoding=UTF-8 to send the zeros.`,
  )
}

/** The bytes of a line end. */
export function widthOf(encoding: string): number {
  return encoding.startsWith('utf-16') ? 2 : 1
}

/** One character for each byte, or for each two bytes of UTF-16. So an index in the result gives a position in the file. */
export function unitsOf(bytes: Buffer, encoding: string): string {
  if (widthOf(encoding) === 1) return bytes.toString('latin1')
  return (encoding === 'utf-16le' ? bytes : Buffer.from(bytes).swap16()).toString('utf16le')
}

export class LineSplitter {
  /** The position after the bytes that it has got. */
  position: number
  readonly #maxBytes: number
  readonly #decoder: InstanceType<typeof TextDecoder>
  readonly #width: number
  /** The beginning of a line, and half a unit. */
  #rest = ''
  #odd = Buffer.alloc(0)
  #count = 0
  #isTooLong = false
  #isFirst: boolean
  #followsReturn: boolean

  constructor(maxBytes: number, encoding: string, position = 0, followsReturn = false) {
    this.#maxBytes = maxBytes
    this.#decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true })
    this.#width = widthOf(encoding)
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
    const units = unitsOf(bytes.subarray(0, whole), this.#decoder.encoding)
    const isPlain = isAscii(bytes)
    const lines: Line[] = []
    const ends = /\r\n?|\n/g
    let start = (ends.lastIndex = this.#followsReturn && units.startsWith('\n') ? 1 : 0)
    for (let match; (match = ends.exec(units)) !== null; start = ends.lastIndex) {
      const line = this.#rest + units.slice(start, match.index)
      let text: string | undefined = line
      if (this.#rest !== '' || this.#width === 2) text = this.#textOf(line)
      else if (!isPlain)
        text = this.#decoded(new Uint8Array(bytes.buffer, bytes.byteOffset + start, line.length))
      lines.push(this.#line(text, line.length, base + ends.lastIndex * this.#width))
    }
    this.#followsReturn = units.endsWith('\r')
    this.#rest += units.slice(start)
    if (this.#rest.length * this.#width > this.#maxBytes) [this.#rest, this.#isTooLong] = ['', true]
    return lines
  }

  /** Returns the last line if it has no line end. No more bytes will come. */
  finish(): Line[] {
    // Half a character cannot be decoded, like half a pair of surrogates.
    if (this.#odd.length > 0) this.#rest += '\uD800'
    if (this.#rest === '' && !this.#isTooLong) return []
    return [this.#line(this.#textOf(this.#rest), this.#rest.length, this.position)]
  }

  #line(text: string | undefined, units: number, end: number): Line {
    const isTooLong = this.#isTooLong || units * this.#width > this.#maxBytes
    if (this.#isFirst) text = text?.replace(/^\uFEFF/, '')
    this.#rest = ''
    this.#isFirst = this.#isTooLong = false
    return { text: isTooLong ? undefined : text, isTooLong, number: ++this.#count, end }
  }

  #textOf(units: string): string | undefined {
    if (this.#width === 1) return this.#decoded(Buffer.from(units, 'latin1'))
    return units.isWellFormed() ? units : undefined
  }

  #decoded(bytes: Uint8Array): string | undefined {
    try {
      return this.#decoder.decode(bytes)
    } catch {
      return undefined
    }
  }
}
