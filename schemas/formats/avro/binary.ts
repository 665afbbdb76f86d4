/** The primitives of Avro's binary encoding. */
import { isUtf8 } from 'node:buffer'

import { Misfit, OverLimit } from './misfit.ts'

/** A null or an empty record takes no bytes, so a few bytes could claim millions of them. */
const FREE_VALUES = 65_536
const VALUES_PER_BYTE = 64

/** Up to this length, a loop is faster than a call into Node. */
const SHORT_TEXT = 24
const CHAR_CODES = Array.from({ length: SHORT_TEXT + 1 }, (_, length) => Array.from({ length }, () => 0))

const endsEarly = () => new Misfit('is cut off: the bytes end too early, or they have another schema')

export class Input {
  readonly bytes: Buffer
  at: number
  depth = 0
  #valuesLeft: number

  constructor(bytes: Buffer, at: number) {
    this.bytes = bytes
    this.at = at
    this.#valuesLeft = FREE_VALUES + VALUES_PER_BYTE * bytes.length
  }

  /** Call it before values are made. */
  spend(values: number): void {
    this.#valuesLeft -= values
    if (this.#valuesLeft < 0)
      throw new OverLimit(`claims more values than ${this.bytes.length} bytes can hold`)
  }

  byte(): number {
    if (this.at >= this.bytes.length) throw endsEarly()
    return this.bytes[this.at++]!
  }

  long(): number | bigint {
    let byte = this.byte()
    const isNegative = (byte & 1) === 1
    // Without its sign bit, a long of 53 bits fits a number.
    let half = (byte & 0x7f) >> 1
    for (let shift = 6; byte > 0x7f; shift += 7) {
      if (shift > 20) return this.#longRest(half, isNegative)
      byte = this.byte()
      half |= (byte & 0x7f) << shift
    }
    return isNegative ? ~half : half
  }

  #longRest(low: number, isNegative: boolean): number | bigint {
    let high = 0
    for (let factor = 1, byte = 0x80; byte > 0x7f; factor *= 128) {
      byte = this.byte()
      if (factor === 2 ** 35 && byte > 1) throw new Misfit('has a number of more than 64 bits')
      high += (byte & 0x7f) * factor
    }
    const half = high * 2 ** 27 + low
    const number = isNegative ? -half - 1 : half
    if (Number.isSafeInteger(number)) return number
    const exact = (BigInt(high) << 27n) + BigInt(low)
    return isNegative ? ~exact : exact
  }

  int(): number {
    const value = this.long()
    if (typeof value !== 'number' || (value | 0) !== value)
      throw new Misfit('has a number that is too large for an int')
    return value
  }

  /** Returns where the skipped bytes start. */
  skip(length: number): number {
    if (length < 0) throw new Misfit('has a negative length')
    if (length > this.bytes.length - this.at) throw endsEarly()
    this.at += length
    return this.at - length
  }

  /** A copy, so that a small value does not keep a whole batch in memory. */
  fixed(length: number): Buffer {
    return Buffer.from(this.bytes.subarray(this.skip(length), this.at))
  }

  string(): string {
    const { bytes } = this
    const length = this.int()
    const start = this.skip(length)
    if (length <= SHORT_TEXT) {
      const codes = CHAR_CODES[length]!
      let bits = 0
      for (let index = 0; index < length; index++) bits |= codes[index] = bytes[start + index]!
      if (bits < 0x80) return String.fromCharCode.apply(null, codes)
    }
    const text = bytes.toString(undefined, start, this.at)
    if (text.includes('\ufffd') && !isUtf8(bytes.subarray(start, this.at)))
      throw new Misfit('is a string that is not UTF-8')
    return text
  }

  /** The number of items in the next block of an array or map. It is 0 at the end. */
  block(): number {
    const count = this.int()
    if (count < 0) this.long()
    this.spend(Math.abs(count))
    return Math.abs(count)
  }
}

/** Unions inside unions can multiply the tries for a small value. */
const MAX_TRIES = 100_000

export class Output {
  /** Whether a float has rounded an integer. */
  hasRounded = false
  bytes: Buffer
  at: number
  depth = 0
  #tries = 0

  constructor(room: number) {
    this.bytes = Buffer.allocUnsafe(room + 256).fill(0, 0, room)
    this.at = room
  }

  countTry(): void {
    if (++this.#tries > MAX_TRIES)
      throw new OverLimit(
        "needs too many tries to find the branches of its unions. Wrap each value with its branch's name",
      )
  }

  /** Makes room, and returns where it starts. It may replace `bytes`. */
  claim(length: number): number {
    if (this.at + length > this.bytes.length) {
      const larger = Buffer.allocUnsafe(2 * this.at + length + 64)
      this.bytes.copy(larger, 0, 0, this.at)
      this.bytes = larger
    }
    this.at += length
    return this.at - length
  }

  byte(value: number): void {
    const at = this.claim(1)
    this.bytes[at] = value
  }

  /** A number must be a safe integer. */
  long(value: number | bigint): void {
    if (typeof value === 'bigint' || Math.abs(value) >= 2 ** 52) {
      let rest = (BigInt(value) << 1n) ^ (BigInt(value) >> 63n)
      for (; rest > 0x7fn; rest >>= 7n) this.byte(Number(rest & 0x7fn) | 0x80)
      return this.byte(Number(rest))
    }
    let rest = value < 0 ? -2 * value - 1 : 2 * value
    for (; rest > 0x7f; rest = Math.floor(rest / 128)) this.byte((rest & 0x7f) | 0x80)
    this.byte(rest)
  }

  float(value: number, size: 4 | 8): void {
    const at = this.claim(size)
    if (size === 4) this.bytes.writeFloatLE(value, at)
    else this.bytes.writeDoubleLE(value, at)
  }

  fixed(bytes: Uint8Array): void {
    const at = this.claim(bytes.length)
    this.bytes.set(bytes, at)
  }

  string(text: string): void {
    if (text.length <= SHORT_TEXT && this.#ascii(text)) return
    if (!text.isWellFormed())
      throw new Misfit('is a string with half of a character, which UTF-8 cannot hold')
    const length = Buffer.byteLength(text)
    this.long(length)
    const at = this.claim(length)
    this.bytes.write(text, at)
  }

  #ascii(text: string): boolean {
    const start = this.claim(1 + text.length)
    let bits = 0
    this.bytes[start] = 2 * text.length
    for (let index = 0; index < text.length; index++)
      bits |= this.bytes[start + 1 + index] = text.charCodeAt(index)
    if (bits > 0x7f) this.at = start
    return bits <= 0x7f
  }

  finish(): Buffer {
    return this.bytes.subarray(0, this.at)
  }
}
