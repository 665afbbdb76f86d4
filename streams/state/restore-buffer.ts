/**
 * Holds the latest record of each key from a changelog, until the records are written to a table in the order of their keys. Each such
 * write visits most pages of the table, so it should take many rows. A short row needs a quarter of the memory that it needs in the cache.
 *
 *   row   timestamp float64 | key size uint32 | value size int32 (-1: a tombstone) | key | value
 */
import type { ByteChange } from './state-file.ts'

const [KEY_SIZE_AT, VALUE_SIZE_AT, KEY_AT] = [8, 12, 16]
/** A larger row gets a block of its own. */
const BLOCK_BYTES = 2 ** 14
/** What a row needs in `#addresses` and `#slots`. */
const INDEX_BYTES = 24
/** Nobody can choose keys that share a slot. */
const SEED = Math.floor(Math.random() * 2 ** 30)

interface Block {
  readonly memory: ArrayBuffer
  readonly bytes: Uint8Array
  readonly fields: DataView
}

export class RestoreBuffer {
  sizeBytes = 0
  readonly #blocks: Block[] = []
  /** For each row, the index of its block times BLOCK_BYTES, plus its position there. */
  readonly #addresses: number[] = []
  /** A hash table of the rows' numbers, which begin at 1. At least half of it is free. */
  #slots = new Uint32Array(16)
  #usedBytes = BLOCK_BYTES

  add(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    const valueSize = value?.length ?? -1
    const slot = this.#slotOf(key, 0, key.length)
    const row = (this.#slots[slot] ||= this.#addresses.length + 1) - 1
    const isNew = row === this.#addresses.length
    if (isNew || this.#valueSizeAt(this.#addresses[row]!) < valueSize)
      this.#addresses[row] = this.#place(key, valueSize)
    const address = this.#addresses[row]!
    const { bytes, fields } = this.#blockOf(address)
    const at = address % BLOCK_BYTES
    fields.setFloat64(at, timestamp, true)
    fields.setInt32(at + VALUE_SIZE_AT, valueSize, true)
    if (value !== null) bytes.set(value, at + KEY_AT + key.length)
    if (isNew) this.sizeBytes += INDEX_BYTES
    if (this.#addresses.length * 2 > this.#slots.length) this.#doubleSlots()
  }

  /** In the order of their keys. */
  *rows(): Generator<ByteChange> {
    const sorted = this.#addresses.slice().sort((first, second) => {
      const from = (second % BLOCK_BYTES) + KEY_AT
      return this.#compare(first, this.#blockOf(second).bytes, from, this.#keySizeAt(second))
    })
    for (const address of sorted) {
      const { memory, fields } = this.#blockOf(address)
      const at = address % BLOCK_BYTES
      const keySize = this.#keySizeAt(address)
      const valueSize = this.#valueSizeAt(address)
      yield {
        key: new Uint8Array(memory, at + KEY_AT, keySize),
        value: valueSize < 0 ? null : new Uint8Array(memory, at + KEY_AT + keySize, valueSize),
        timestamp: fields.getFloat64(at, true),
      }
    }
  }

  /** Begins a row with its key, and returns its address. */
  #place(key: Uint8Array, valueSize: number): number {
    const rowBytes = KEY_AT + key.length + Math.max(valueSize, 0)
    if (this.#usedBytes + rowBytes > BLOCK_BYTES) {
      const memory = new ArrayBuffer(Math.max(rowBytes, BLOCK_BYTES))
      this.#blocks.push({ memory, bytes: new Uint8Array(memory), fields: new DataView(memory) })
      this.#usedBytes = 0
      this.sizeBytes += memory.byteLength
    }
    const { bytes, fields } = this.#blocks.at(-1)!
    const at = this.#usedBytes
    fields.setUint32(at + KEY_SIZE_AT, key.length, true)
    bytes.set(key, at + KEY_AT)
    this.#usedBytes += rowBytes
    return (this.#blocks.length - 1) * BLOCK_BYTES + at
  }

  /** The slot that has this key, or the free one that is for it. */
  #slotOf(bytes: Uint8Array, from: number, size: number): number {
    let hash = SEED
    for (let at = from; at < from + size; at++)
      hash = Math.imul(hash ^ (hash >>> 15) ^ bytes[at]!, 0x9e3779b1)
    const mask = this.#slots.length - 1
    for (let slot = hash >>> Math.clz32(mask); ; slot = (slot + 1) & mask) {
      const row = this.#slots[slot]! - 1
      if (row < 0 || this.#compare(this.#addresses[row]!, bytes, from, size) === 0) return slot
    }
  }

  #doubleSlots(): void {
    this.#slots = new Uint32Array(this.#slots.length * 2)
    let row = 0
    for (const address of this.#addresses) {
      const from = (address % BLOCK_BYTES) + KEY_AT
      this.#slots[this.#slotOf(this.#blockOf(address).bytes, from, this.#keySizeAt(address))] = ++row
    }
  }

  /** Compares the key of a row with another key. */
  #compare(address: number, other: Uint8Array, from: number, size: number): number {
    const { bytes } = this.#blockOf(address)
    const keyAt = (address % BLOCK_BYTES) + KEY_AT
    const keySize = this.#keySizeAt(address)
    for (let at = 0, end = Math.min(keySize, size); at < end; at++) {
      const difference = bytes[keyAt + at]! - other[from + at]!
      if (difference !== 0) return difference
    }
    return keySize - size
  }

  #blockOf(address: number): Block {
    return this.#blocks[(address / BLOCK_BYTES) | 0]!
  }

  #keySizeAt(address: number): number {
    return this.#blockOf(address).fields.getUint32((address % BLOCK_BYTES) + KEY_SIZE_AT, true)
  }

  #valueSizeAt(address: number): number {
    return this.#blockOf(address).fields.getInt32((address % BLOCK_BYTES) + VALUE_SIZE_AT, true)
  }
}
