/**
 * Reads the primitive types of the Kafka protocol from one buffer, front to back.
 *
 * Byte strings are views of the buffer, never copies. Every length is checked against the remaining bytes, so a
 * hostile length costs nothing. Anything that does not fit throws MalformedFrameError. Array elements are counted,
 * because an element of two bytes becomes an object of about a hundred.
 */

import { readInt16, readInt32, readInt64 } from './int64.ts'
import { LongMessageError } from './steps.ts'

/** Limits on the array elements of one message. */
export interface ElementLimits {
  readonly inAll: number
  readonly inOneArray: number
  /** Names of more than LONG_NAME_BYTES. Default: any number. */
  readonly longNames?: number
}

/** V8 hashes a longer string by its length alone. A Map with a thousand such keys takes seconds to fill. */
const LONG_NAME_BYTES = 16_383

/** Several times the elements of a message about every partition of a huge cluster. */
const WIDEST_LIMITS: ElementLimits = { inAll: 1_000_000, inOneArray: 1_000_000 }

/** The bytes do not follow the schema. The broker closes the connection that sent them, and does nothing else. */
export class MalformedFrameError extends Error {
  override readonly name = 'MalformedFrameError'
}

export class ByteReader {
  readonly #bytes: Buffer
  #position: number
  readonly #elementsAtOnce: number
  readonly #limits: ElementLimits
  #elements = 0
  #longNames = 0

  /** The reader throws LongMessageError if the message has more than `elementsAtOnce` array elements. */
  constructor(bytes: Buffer, position = 0, elementsAtOnce = Infinity, limits = WIDEST_LIMITS) {
    this.#bytes = bytes
    this.#position = position
    this.#elementsAtOnce = elementsAtOnce
    this.#limits = limits
  }

  get position(): number {
    return this.#position
  }

  get remaining(): number {
    return this.#bytes.length - this.#position
  }

  /** The elements of all arrays that have begun so far. */
  get elements(): number {
    return this.#elements
  }

  /** Moves past `size` bytes and returns where they begin. */
  #take(size: number): number {
    const start = this.#position
    if (size < 0 || size > this.#bytes.length - start) {
      throw new MalformedFrameError(
        `a value of ${size} bytes at byte ${start} does not fit in a frame of ${this.#bytes.length} bytes`,
      )
    }
    this.#position = start + size
    return start
  }

  /** Must be called before an array of `count` elements is read. Each element takes at least one byte. */
  takeElements(count: number): void {
    if (count > this.remaining) {
      throw new MalformedFrameError(
        `an array of ${count} elements at byte ${this.#position}, where ${this.remaining} bytes are left`,
      )
    }
    const { inAll, inOneArray } = this.#limits
    this.#elements += count
    if (this.#elements > inAll) {
      throw new MalformedFrameError(`more than ${inAll} elements of arrays in one message`)
    }
    if (count > inOneArray) throw new MalformedFrameError(`more than ${inOneArray} elements in one array`)
    if (this.#elements > this.#elementsAtOnce) throw new LongMessageError()
  }

  boolean(): boolean {
    return this.#bytes[this.#take(1)] !== 0
  }

  int8(): number {
    return (this.#bytes[this.#take(1)]! << 24) >> 24
  }

  int16(): number {
    return readInt16(this.#bytes, this.#take(2))
  }

  uint16(): number {
    return this.#bytes.readUInt16BE(this.#take(2))
  }

  int32(): number {
    return readInt32(this.#bytes, this.#take(4))
  }

  uint32(): number {
    return this.#bytes.readUInt32BE(this.#take(4))
  }

  /** Exact up to 2^53. Larger values become the nearest double. They occur only as sentinels, such as the maximum. */
  int64(): number {
    return readInt64(this.#bytes, this.#take(8))
  }

  bigInt64(): bigint {
    return this.#bytes.readBigInt64BE(this.#take(8))
  }

  float64(): number {
    return this.#bytes.readDoubleBE(this.#take(8))
  }

  /** Unsigned LEB128 of at most 5 bytes and 32 bits. */
  unsignedVarint(): number {
    const first = this.#bytes[this.#take(1)]!
    if (first < 0x80) return first
    let value = first & 0x7f
    for (let factor = 0x80; factor <= 0x1000_0000; factor *= 0x80) {
      const byte = this.#bytes[this.#take(1)]!
      value += (byte & 0x7f) * factor
      if (byte < 0x80) {
        if (value > 0xffff_ffff) break
        return value
      }
    }
    throw new MalformedFrameError(`the varint that ends at byte ${this.#position} is longer than 32 bits`)
  }

  /** A UUID in Kafka's text form: 22 characters of base64url. */
  uuid(): string {
    const start = this.#take(16)
    return this.#bytes.toString('base64url', start, start + 16)
  }

  /** Like `string`, for a string that may become the key of a map. */
  name(size: number): string {
    if (size > LONG_NAME_BYTES) {
      const { longNames = Infinity } = this.#limits
      this.#longNames += 1
      if (this.#longNames > longNames)
        throw new MalformedFrameError(
          `more than ${longNames} names of over ${LONG_NAME_BYTES} bytes in one message`,
        )
    }
    return this.string(size)
  }

  string(size: number): string {
    if (size === 0) return ''
    const start = this.#take(size)
    // UTF-8 is the default, and Buffer then skips its search for the encoding.
    return this.#bytes.toString(undefined, start, start + size)
  }

  bytes(size: number): Buffer {
    const start = this.#take(size)
    return this.#bytes.subarray(start, start + size)
  }
}
