/**
 * Reads and writes big-endian integers. Those of 64 bits are numbers, exact up to 2^53, which offsets, timestamps and
 * ids never exceed.
 *
 * The methods of Buffer check their arguments in a way that takes longer than the work. So they are called only for
 * arguments that they refuse.
 */

const HIGH = 0x1_0000_0000

export function readInt16(bytes: Buffer, position: number): number {
  if (position < 0 || position + 2 > bytes.length) return bytes.readInt16BE(position)
  return ((bytes[position]! << 24) >> 16) | bytes[position + 1]!
}

export function readInt32(bytes: Buffer, position: number): number {
  if (position < 0 || position + 4 > bytes.length) return bytes.readInt32BE(position)
  return (
    (bytes[position]! << 24) |
    (bytes[position + 1]! << 16) |
    (bytes[position + 2]! << 8) |
    bytes[position + 3]!
  )
}

export function readInt64(bytes: Buffer, position: number): number {
  const high = readInt32(bytes, position)
  const low = readInt32(bytes, position + 4)
  // V8 keeps a small integer in place. The result of a multiplication would be an object in the heap.
  return high === low >> 31 ? low : high * HIGH + (low >>> 0)
}

export function writeInt16(bytes: Buffer, value: number, position: number): void {
  if ((value << 16) >> 16 !== value || position < 0 || position + 2 > bytes.length) {
    return void bytes.writeInt16BE(value, position)
  }
  bytes[position] = value >> 8
  bytes[position + 1] = value
}

export function writeInt32(bytes: Buffer, value: number, position: number): void {
  if ((value | 0) !== value || position < 0 || position + 4 > bytes.length) {
    return void bytes.writeInt32BE(value, position)
  }
  bytes[position] = value >> 24
  bytes[position + 1] = value >> 16
  bytes[position + 2] = value >> 8
  bytes[position + 3] = value
}

export function writeInt64(bytes: Buffer, value: number, position: number): void {
  writeInt32(bytes, Math.floor(value / HIGH), position)
  writeInt32(bytes, value | 0, position + 4)
}
