/** How keys and values become bytes. A serde never sees null: null is a record without a key, or a tombstone. */
import { Buffer } from 'node:buffer'

export interface Serde<T> {
  /** A string is written as UTF-8. */
  encode(value: T): Uint8Array | string
  decode(bytes: Buffer): T
}

export const text: Serde<string> = { encode: (value) => value, decode: (bytes) => bytes.toString() }
export const bytes: Serde<Buffer> = { encode: (value) => value, decode: (given) => Buffer.from(given) }
