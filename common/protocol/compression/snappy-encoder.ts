/** Encodes bare Snappy blocks of at most 64 KiB. snappy.ts describes the format. */

const HASH_BITS = 14
const MIN_MATCH = 4
/** The encoder does not look for matches in the last bytes, because it always compares four bytes at once. */
const MARGIN = 15
const heads = new Uint16Array(1 << HASH_BITS)

/** Size of the largest block that `size` bytes can become. */
export function maxSnappyBlockBytes(size: number): number {
  return 32 + size + Math.ceil(size / 6)
}

/**
 * Encodes `source` from `start` to `end`, at most 64 KiB. Writes to `target` from `at` on, where
 * maxSnappyBlockBytes() must be free. Returns the position after the block.
 */
export function encodeSnappyBlock(
  source: Buffer,
  start: number,
  end: number,
  target: Buffer,
  at: number,
): number {
  // A head of 0 stands for the first byte of the block, which is compared like any other candidate.
  heads.fill(0)
  let written = writeLength(target, at, end - start)
  let anchor = start
  let position = start + 1
  while (position < end - MARGIN) {
    const word = wordAt(source, position)
    const slot = Math.imul(word, 0x1e35a7bd) >>> (32 - HASH_BITS)
    const candidate = start + heads[slot]!
    heads[slot] = position - start
    if (wordAt(source, candidate) !== word) {
      // The longer nothing has matched, the fewer positions are worth a look.
      position += 1 + ((position - anchor) >>> 6)
      continue
    }
    let matchEnd = position + MIN_MATCH
    const distance = position - candidate
    while (matchEnd < end && source[matchEnd] === source[matchEnd - distance]) matchEnd++
    written = writeLiteral(source, anchor, position, target, written)
    written = writeCopies(distance, matchEnd - position, target, written)
    position = matchEnd
    anchor = matchEnd
  }
  return writeLiteral(source, anchor, end, target, written)
}

function wordAt(source: Buffer, at: number): number {
  return source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24)
}

function writeLength(target: Buffer, at: number, value: number): number {
  let written = at
  let rest = value
  for (; rest >= 128; rest >>>= 7) target[written++] = (rest & 0x7f) | 0x80
  target[written++] = rest
  return written
}

function writeLiteral(source: Buffer, start: number, end: number, target: Buffer, at: number): number {
  const size = end - start
  if (size === 0) return at
  let written = at
  if (size <= 60) target[written++] = (size - 1) << 2
  else if (size <= 256) {
    target[written++] = 60 << 2
    target[written++] = size - 1
  } else {
    target[written++] = 61 << 2
    target[written++] = (size - 1) & 0xff
    target[written++] = (size - 1) >>> 8
  }
  if (size > 24) source.copy(target, written, start, end)
  else for (let index = 0; index < size; index++) target[written + index] = source[start + index]!
  return written + size
}

/** Writes one match as one or more elements, depending on its length. No element is shorter than 4 bytes. */
function writeCopies(distance: number, length: number, target: Buffer, at: number): number {
  let written = at
  let left = length
  while (left > 64) {
    const size = left >= 68 ? 64 : 60
    written = writeLongCopy(distance, size, target, written)
    left -= size
  }
  if (left >= 12 || distance >= 2048) return writeLongCopy(distance, left, target, written)
  target[written++] = ((distance >>> 8) << 5) | ((left - 4) << 2) | 1
  target[written++] = distance & 0xff
  return written
}

function writeLongCopy(distance: number, length: number, target: Buffer, at: number): number {
  target[at] = ((length - 1) << 2) | 2
  target[at + 1] = distance & 0xff
  target[at + 2] = distance >>> 8
  return at + 3
}
