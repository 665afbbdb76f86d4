/** The fields of rows, as Java writes them: big-endian numbers, and bytes behind their length. */
import { lacksSchema, reasonOf, StreamsError } from '../errors.ts'
import { pack, type Packed, unpack } from '../packed.ts'
import { forState, long, type Serde, shown } from '../serdes.ts'

export const LAST_MS = Number.MAX_SAFE_INTEGER

export function int32(value: number): Packed {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255)
}

export function int64(value: number): Packed {
  if (value === value >>> 0)
    return String.fromCharCode(
      0,
      0,
      0,
      0,
      value >>> 24,
      (value >>> 16) & 255,
      (value >>> 8) & 255,
      value & 255,
    )
  return int32(Math.floor(value / 2 ** 32)) + int32(value)
}

/** The bound of a scan. A negative time would sort behind all others. */
export function timeBound(ms: number): Packed {
  return int64(Math.min(Math.max(ms, 0), LAST_MS))
}

export function withLength(bytes: Packed | null): Packed {
  return bytes === null ? int32(-1) : int32(bytes.length) + bytes
}

function int32At(bytes: Packed, at: number): number {
  return (
    (bytes.charCodeAt(at) << 24) |
    (bytes.charCodeAt(at + 1) << 16) |
    (bytes.charCodeAt(at + 2) << 8) |
    bytes.charCodeAt(at + 3)
  )
}

function int64At(bytes: Packed, at: number): number {
  return int32At(bytes, at) * 2 ** 32 + (int32At(bytes, at + 4) >>> 0)
}

export function timeAt(store: string, bytes: Packed, at: number): number {
  const ms = int64At(bytes, at)
  if (at >= 0 && at + 8 <= bytes.length && Number.isSafeInteger(ms)) return ms
  throw unreadable(store, new RangeError('The row has no valid time.'))
}

function unreadable(store: string, cause: unknown): StreamsError {
  return new StreamsError(
    `A row of the store ${store} does not decode. ${reasonOf(cause)} If the topology or a serde has changed, undo that, rename the store, or reset the application.`,
    { cause },
  )
}

export class FieldReader {
  readonly #store: string
  readonly #bytes: Packed
  #at = 0

  constructor(store: string, bytes: Packed) {
    this.#store = store
    this.#bytes = bytes
  }

  take(length: number): Packed {
    if (length < 0 || this.#at + length > this.#bytes.length)
      throw unreadable(this.#store, new RangeError('The row is too short.'))
    return this.#bytes.slice(this.#at, (this.#at += length))
  }

  int32(): number {
    return int32At(this.take(4), 0)
  }

  int64(): number {
    return int64At(this.take(8), 0)
  }

  nullable(length = this.int32()): Packed | null {
    return length === -1 ? null : this.take(length)
  }
}

/** A serde at work in a store. Counts skip the Buffer, because they are read and written for each record. */
export class Codec<T = unknown> {
  readonly serde: Serde<T>
  readonly #store: string
  readonly #isLong: boolean

  constructor(store: string, serde: Serde<T>) {
    this.serde = forState(serde)
    this.#store = store
    this.#isLong = (serde as Serde<unknown>) === long
  }

  pack(value: T): Packed {
    if (this.#isLong && Number.isSafeInteger(value)) return int64(value as number)
    if (value === undefined || value === null)
      throw new TypeError(`The store ${this.#store} got ${shown(value)} as a key or a value.`)
    const encoded = this.serde.encode(value)
    if (typeof encoded === 'string' || ArrayBuffer.isView(encoded)) return pack(encoded)
    throw new TypeError(
      `A serde of the store ${this.#store} returned ${shown(encoded)}. It must return a Buffer or a string.`,
    )
  }

  packNullable(value: T | null): Packed | null {
    return value === null ? null : this.pack(value)
  }

  unpack(bytes: Packed): T {
    if (this.#isLong && bytes.length === 8) {
      const value = int64At(bytes, 0)
      if (Number.isSafeInteger(value)) return value as T
    }
    try {
      return this.serde.decode(unpack(bytes))
    } catch (error) {
      throw lacksSchema(error) ? error : unreadable(this.#store, error)
    }
  }

  unpackNullable(bytes: Packed | null | undefined): T | null {
    return bytes === null || bytes === undefined ? null : this.unpack(bytes)
  }
}
