/**
 * Walks over the records of one batch without creating an object for each of them. A record is
 *
 *   length varint | attributes int8 (0) | timestamp delta varlong | offset delta varint | key length varint, key
 *   | value length varint, value | header count varint, and for each: key length varint, key, value length varint, value
 *
 * in zigzag varints. A negative length stands for null, which a header's key must not be.
 */
import { decompress } from './compression.ts'
import { KafkaError } from './errors.ts'
import type { BatchView } from './record-batch.ts'

/** Limit on the decompressed size of a batch, because a small batch must not fill the memory. */
export const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024
const MAX_SKIMMED_HEADERS = 100_000

/**
 * Decompresses the records of a complete batch. Throws CORRUPT_MESSAGE if they cannot be read, and OutputBoundError
 * if they are larger than `maxBytes`.
 */
export function recordsOf(batch: BatchView, maxBytes: number = MAX_DECOMPRESSED_BYTES): RecordCursor {
  const { codec, recordBytes, recordCount, baseOffset } = batch
  if (codec === undefined) {
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `the batch at offset ${baseOffset} has a codec that does not exist`,
    )
  }
  return new RecordCursor(decompress(codec, recordBytes, maxBytes), recordCount)
}

export class RecordCursor {
  readonly bytes: Buffer
  readonly #count: number
  readonly #skims: boolean
  #index = -1
  #position: number

  /** Where the current record lies. Its length begins at `start`, everything after the length at `bodyStart`. */
  start = 0
  bodyStart = 0
  end = 0
  timestampDelta = 0
  /** Where the timestamp delta ends and the offset delta begins. */
  timestampEnd = 0
  offsetDelta = 0
  #keyStart = 0
  #keyLength = -1
  #valueStart = 0
  #valueLength = -1
  headerCount = 0
  #headersStart = 0

  /**
   * `bytes`: the decompressed records, from `start` on. A cursor that `skims` reads them as Apache Kafka checks a
   * compressed batch: it follows the fields of a record and ignores its length, so `end` means nothing. It throws
   * MESSAGE_TOO_LARGE at a record whose headers would block the event loop.
   */
  constructor(bytes: Buffer, recordCount: number, start = 0, skims = false) {
    this.#skims = skims
    this.#position = start
    this.bytes = bytes
    this.#count = recordCount
  }

  get hasKey(): boolean {
    return this.#keyLength >= 0
  }

  /** Where the key lies in `bytes`, if the record has one. */
  get keyStart(): number {
    return this.#keyStart
  }

  get keyEnd(): number {
    return this.#keyStart + Math.max(0, this.#keyLength)
  }

  get hasValue(): boolean {
    return this.#valueLength >= 0
  }

  /** A view of the key; undefined if the record has none. */
  get key(): Buffer | undefined {
    return this.#view(this.#keyStart, this.#keyLength)
  }

  /** A view of the value; undefined if the record has none. */
  get value(): Buffer | undefined {
    return this.#view(this.#valueStart, this.#valueLength)
  }

  #view(start: number, length: number): Buffer | undefined {
    return length < 0 ? undefined : this.bytes.subarray(start, start + length)
  }

  /** The headers of the current record. Keys and values are views. */
  headers(): { key: Buffer; value: Buffer | undefined }[] {
    const after = this.#position
    this.#position = this.#headersStart
    const headers = Array.from({ length: this.headerCount }, () => {
      const keyLength = this.#varint()
      const key = this.bytes.subarray(this.#position, this.#position + keyLength)
      this.#position += keyLength
      const valueLength = this.#varint()
      const value = this.#view(this.#position, valueLength)
      this.#position += Math.max(0, valueLength)
      return { key, value }
    })
    this.#position = after
    return headers
  }

  /** Moves to the next record. Returns false after the last one. Throws CORRUPT_MESSAGE. */
  next(): boolean {
    this.#index += 1
    if (this.#index >= this.#count) return false
    this.start = this.#position
    const length = this.#varint()
    const size = this.#skims ? this.remainingBytes : length
    this.bodyStart = this.#position
    this.end = this.#position + size
    if (size < 0 || this.end > this.bytes.length) this.#fail(`has ${size} bytes, more than are left`)
    this.#position += 1
    this.timestampDelta = this.#varint()
    this.timestampEnd = this.#position
    this.offsetDelta = this.#varint()
    this.#keyLength = this.#varint()
    this.#keyStart = this.#position
    this.#skip(this.#keyLength)
    this.#valueLength = this.#varint()
    this.#valueStart = this.#position
    this.#skip(this.#valueLength)
    this.headerCount = this.#varint()
    this.#headersStart = this.#position
    if (this.headerCount !== 0) this.#skipHeaders()
    if (this.#position !== this.end && !this.#skims) {
      this.#fail(`has fields of ${this.#position - this.bodyStart} bytes, its length says ${size}`)
    }
    return true
  }

  /** Number of bytes after the current record. */
  get remainingBytes(): number {
    return this.bytes.length - this.#position
  }

  #skip(length: number): void {
    if (length <= 0) return
    this.#position += length
    if (this.#position > this.end) this.#fail('is longer than its length says')
  }

  #skipHeaders(): void {
    if (this.headerCount < 0 || this.headerCount > this.remainingBytes)
      this.#fail(`has ${this.headerCount} headers`)
    if (this.#skims && this.headerCount > MAX_SKIMMED_HEADERS)
      throw new KafkaError('MESSAGE_TOO_LARGE', `a record has ${this.headerCount} headers`)
    for (let left = this.headerCount; left > 0; left--) {
      const keyLength = this.#varint()
      if (keyLength < 0) this.#fail('has a header without a key')
      this.#skip(keyLength)
      this.#skip(this.#varint())
      if (this.#position > this.end) this.#fail('is longer than its length says')
    }
  }

  /** A zigzag varint of up to 64 bits; exact up to 2^53. */
  #varint(): number {
    const byte = this.bytes[this.#position]
    if (byte === undefined) return this.#fail('ends in the middle of a number')
    this.#position += 1
    return byte < 0x80 ? (byte >>> 1) ^ -(byte & 1) : this.#longVarint(byte & 0x7f)
  }

  #longVarint(lowest: number): number {
    let raw = lowest
    let scale = 128
    for (let length = 1; length < 10; length++) {
      const byte = this.bytes[this.#position]
      if (byte === undefined) return this.#fail('ends in the middle of a number')
      this.#position += 1
      raw += (byte & 0x7f) * scale
      if (byte < 0x80) return raw % 2 === 0 ? raw / 2 : -(raw + 1) / 2
      scale *= 128
    }
    return this.#fail('has a number of more than 64 bits')
  }

  #fail(what: string): never {
    throw new KafkaError('CORRUPT_MESSAGE', `record ${this.#index} of ${this.#count} ${what}`)
  }
}
