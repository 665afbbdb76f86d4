/**
 * Stores keep bytes in strings, one character for each byte. Unlike a Buffer, such a string is a key of a Map, sorts as its bytes do,
 * cannot be changed, and keeps no larger block of memory alive.
 */
import { Buffer } from 'node:buffer'

export type Packed = string

/** From this length on, V8 makes a part of a string a view of the whole string. */
const SHORT = 13
const CODES = Array.from({ length: SHORT }, (_, length) => Array.from({ length }, () => 0))

/** A string counts as UTF-8. */
export function pack(bytes: Uint8Array | string): Packed {
  if (typeof bytes === 'string') return isShortAscii(bytes) ? bytes : Buffer.from(bytes).toString('latin1')
  return shortAsciiOf(bytes) ?? (Buffer.prototype.latin1Slice.call(bytes, 0, bytes.length) as Packed)
}

export function unpack(packed: Packed): Buffer {
  if (packed.length >= SHORT) return Buffer.from(packed, 'latin1')
  const bytes = Buffer.allocUnsafe(packed.length)
  for (let at = 0; at < packed.length; at++) bytes[at] = packed.charCodeAt(at)
  return bytes
}

/** Returns undefined for other bytes. Most keys are short, and a loop reads them faster than a call into Node. */
export function shortAsciiOf(bytes: Uint8Array): string | undefined {
  if (bytes.length >= SHORT) return undefined
  const codes = CODES[bytes.length]!
  for (let at = 0; at < codes.length; at++) if ((codes[at] = bytes[at]!) > 127) return undefined
  return String.fromCharCode(...codes)
}

/** Such a text is its own packed form. */
export function isShortAscii(text: string): boolean {
  if (text.length >= SHORT) return false
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) > 127) return false
  return true
}
