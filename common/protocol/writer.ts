/**
 * Writes the primitive types of the Kafka protocol. The result is a list of parts. Large byte strings (record
 * batches) are not copied, but referenced where they lie, in memory or in a file.
 */
// The global `Buffer` is a getter. Calling it takes longer than the work that is done with it for each string
// (docs/design/coordinators.md).
import { Buffer } from 'node:buffer'
import { writeInt16, writeInt32, writeInt64 as writeSafeInt64 } from './int64.ts'
import { LongMessageError } from './steps.ts'

/** Bytes that stay in their file until they are sent. */
export interface StoredBytes {
  readonly sizeBytes: number
  /** Returns a wait if these bytes must come from the disk first. Ask again after it. Throws like `read`. */
  load?(from: number, sizeBytes: number): Promise<void> | undefined
  /** Fills `target` with the bytes from `from` on. Throws if they are no longer in the file. */
  read(target: Buffer, from: number): void
  /** Where the bytes from `from` on lie. Throws like `read`. Undefined if the file is not one of the system. */
  placeOf?(from: number): FilePlace | undefined
}

/** Valid only until storage is used again, because storage closes files that it has not used for a while. */
export interface FilePlace {
  readonly descriptor: number
  readonly position: number
}

/** A part of an encoded message. */
export type Part = Buffer | StoredBytes

/** Byte strings of this size or more are referenced. Copying a smaller one is cheaper than sending one more buffer. */
const REFERENCE_FROM_BYTES = 1024

export class ByteWriter {
  #current: Buffer
  /** Bytes used in `#current`. */
  #used = 0
  /** Where the part of `#current` begins that is not in `#parts` yet. */
  #sealed = 0
  #parts: Part[] = []
  #partsSize = 0
  #elementsLeft: number
  #allocatedBytes: number

  /** The writer throws LongMessageError if the message has more than `elementsAtOnce` array elements. */
  constructor(initialSize = 512, elementsAtOnce = Infinity) {
    this.#current = Buffer.allocUnsafe(initialSize)
    this.#allocatedBytes = initialSize
    this.#elementsLeft = elementsAtOnce
  }

  /** Must be called before an array of `count` elements is written. */
  takeElements(count: number): void {
    this.#elementsLeft -= count
    if (this.#elementsLeft < 0) throw new LongMessageError()
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#partsSize + this.#used - this.#sealed
  }

  /** The size of the writer's own buffers. Referenced bytes do not count. */
  get allocatedBytes(): number {
    return this.#allocatedBytes
  }

  #reserve(size: number): number {
    const start = this.#used
    if (start + size > this.#current.length) {
      this.#seal()
      this.#current = Buffer.allocUnsafe(Math.max(size, Math.min(this.#current.length * 2, 65_536)))
      this.#allocatedBytes += this.#current.length
      this.#used = size
      this.#sealed = 0
      return 0
    }
    this.#used = start + size
    return start
  }

  #seal(): void {
    if (this.#used === this.#sealed) return
    const part = this.#current.subarray(this.#sealed, this.#used)
    this.#parts.push(part)
    this.#partsSize += part.length
    this.#sealed = this.#used
  }

  boolean(value: boolean): void {
    this.int8(value ? 1 : 0)
  }

  int8(value: number): void {
    const start = this.#reserve(1)
    this.#current.writeInt8(value, start)
  }

  int16(value: number): void {
    const start = this.#reserve(2)
    writeInt16(this.#current, value, start)
  }

  uint16(value: number): void {
    const start = this.#reserve(2)
    this.#current.writeUInt16BE(value, start)
  }

  int32(value: number): void {
    const start = this.#reserve(4)
    writeInt32(this.#current, value, start)
  }

  uint32(value: number): void {
    const start = this.#reserve(4)
    this.#current.writeUInt32BE(value, start)
  }

  /** Exact up to 2^53, see `writeInt64`. */
  int64(value: number): void {
    const start = this.#reserve(8)
    writeInt64(this.#current, value, start)
  }

  bigInt64(value: bigint): void {
    const start = this.#reserve(8)
    this.#current.writeBigInt64BE(value, start)
  }

  float64(value: number): void {
    const start = this.#reserve(8)
    this.#current.writeDoubleBE(value, start)
  }

  unsignedVarint(value: number): void {
    let rest = value
    while (rest > 0x7f) {
      const start = this.#reserve(1)
      this.#current[start] = (rest & 0x7f) | 0x80
      rest = Math.floor(rest / 128)
    }
    const start = this.#reserve(1)
    this.#current[start] = rest
  }

  /** `value` in Kafka's text form: 22 characters of base64url. */
  uuid(value: string): void {
    const start = this.#reserve(16)
    const written = this.#current.write(value, start, 16, 'base64url')
    if (written !== 16) throw new RangeError(`"${value}" is not a UUID in base64url (22 characters)`)
  }

  /** The UTF-8 bytes of `value`, without a length. */
  string(value: string, byteLength: number): void {
    if (byteLength === 0) return
    const start = this.#reserve(byteLength)
    this.#current.write(value, start, byteLength, 'utf8')
  }

  bytes(value: Buffer): void {
    if (value.length < REFERENCE_FROM_BYTES) {
      const start = this.#reserve(value.length)
      this.#current.set(value, start)
      return
    }
    this.#seal()
    this.#parts.push(value)
    this.#partsSize += value.length
  }

  stored(value: StoredBytes): void {
    this.#seal()
    this.#parts.push(value)
    this.#partsSize += value.sizeBytes
  }

  /** Appends everything that another writer holds. The other writer must not be used afterwards. */
  append(other: ByteWriter): void {
    for (const part of other.finishParts()) {
      if (Buffer.isBuffer(part)) this.bytes(part)
      else this.stored(part)
    }
  }

  /** Returns everything written, in order. The writer must not be used afterwards. */
  finishParts(): Part[] {
    this.#seal()
    return this.#parts
  }

  /** Like finishParts(), but with all parts in memory. */
  finish(): Buffer[] {
    return this.finishParts().map((part) => inMemory(part))
  }

  /** Returns everything written as one buffer. The writer must not be used afterwards. */
  toBuffer(): Buffer {
    const parts = this.finish()
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
  }
}

/** Reads the part into memory if it lies in a file. Throws if the bytes are no longer in the file. */
export function inMemory(part: Part): Buffer {
  if (Buffer.isBuffer(part)) return part
  const bytes = Buffer.allocUnsafeSlow(part.sizeBytes)
  part.read(bytes, 0)
  return bytes
}

/** Writes a value beyond the 64-bit range as the limit of the range. The double nearest to the maximum is such a value. */
export function writeInt64(target: Buffer, value: number, position: number): void {
  if (Number.isSafeInteger(value)) writeSafeInt64(target, value, position)
  else target.writeBigInt64BE(clampToInt64(BigInt(value)), position)
}

function clampToInt64(value: bigint): bigint {
  const max = (1n << 63n) - 1n
  return value > max ? max : value < -max - 1n ? -max - 1n : value
}
