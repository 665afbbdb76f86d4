/**
 * Writes zigzag varints of up to 64 bits, which records use for lengths and differences, and computes the sizes of
 * varints. Exact up to 2^53.
 */
import type { ByteWriter } from './writer.ts'

/** Number of bytes that `ByteWriter.unsignedVarint` writes. */
export function sizeOfUnsignedVarint(value: number): number {
  let bytes = 1
  for (let rest = value; rest > 0x7f; rest = Math.floor(rest / 128)) bytes += 1
  return bytes
}

export function writeVarlong(writer: ByteWriter, value: number): void {
  writer.unsignedVarint(zigzag(value))
}

/** Writes the same bytes as writeVarlong() to `position` of `target`. Returns the position after them. */
export function putVarlong(target: Buffer, value: number, position: number): number {
  let rest = zigzag(value)
  let at = position
  while (rest > 0x7f) {
    target[at++] = (rest & 0x7f) | 0x80
    rest = Math.floor(rest / 128)
  }
  target[at++] = rest
  return at
}

/** Number of bytes that `writeVarlong` writes. */
export function sizeOfVarlong(value: number): number {
  return sizeOfUnsignedVarint(zigzag(value))
}

/** Size of a byte string together with the length in front of it. `length`: -1 for null. */
export function sizeOfBytes(length: number): number {
  return sizeOfVarlong(length) + Math.max(length, 0)
}

function zigzag(value: number): number {
  return value < 0 ? -value * 2 - 1 : value * 2
}
