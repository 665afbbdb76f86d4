/** Finds the end of a zstd frame (RFC 8878) without decoding it. */
const MAGIC_BYTES = 4
const SKIPPABLE_MAGIC = 0x184d2a5
const BLOCK_HEADER_BYTES = 3
const REPEATED_BYTE = 1

/** Whether `bytes` are at least as long as their first frame says. Does not check the frame. */
export function hasWholeFrame(bytes: Buffer): boolean {
  if (bytes.length < 2 * MAGIC_BYTES) return false
  if (bytes.readUInt32LE(0) >>> 4 === SKIPPABLE_MAGIC) return 8 + bytes.readUInt32LE(4) <= bytes.length
  const flags = bytes[MAGIC_BYTES]!
  const isSingleSegment = (flags & 0x20) !== 0
  const sizeBytes = [isSingleSegment ? 1 : 0, 2, 4, 8][flags >> 6]!
  let end = MAGIC_BYTES + (isSingleSegment ? 1 : 2) + [0, 1, 2, 4][flags & 3]! + sizeBytes
  while (end + BLOCK_HEADER_BYTES <= bytes.length) {
    const header = bytes.readUIntLE(end, BLOCK_HEADER_BYTES)
    end += BLOCK_HEADER_BYTES + (((header >> 1) & 3) === REPEATED_BYTE ? 1 : header >> 3)
    const checksumBytes = flags & 4
    if ((header & 1) === 1) return end + checksumBytes <= bytes.length
  }
  return false
}
