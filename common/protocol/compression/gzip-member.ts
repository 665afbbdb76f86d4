/**
 * Finds the end of the first member of gzip data (RFC 1952). Java ignores junk after a member, so Apache Kafka takes
 * such batches. Node refuses them, and does not say where the junk begins.
 */
const MAGIC = 0x1f8b08
const HEADER_BYTES = 10
const TRAILER_BYTES = 8
const HEADER_CHECKSUM = 2
const EXTRA = 4
const NAME = 8
const COMMENT = 16

/** Returns everything after the first header. Does not check the header. */
export function deflatedPart(bytes: Buffer): Buffer {
  const flags = bytes[3] ?? 0
  let position = HEADER_BYTES
  if ((flags & EXTRA) !== 0) position += 2 + bytes.readUInt16LE(position)
  for (const text of [NAME, COMMENT]) if ((flags & text) !== 0) position = bytes.indexOf(0, position) + 1
  return bytes.subarray((flags & HEADER_CHECKSUM) === 0 ? position : position + 2)
}

/** Returns the first member, whose deflated data has `deflatedBytes`. Throws `error` unless junk follows it. */
export function withoutJunk(bytes: Buffer, deflatedBytes: number, error: unknown): Buffer {
  const rest = deflatedPart(bytes).subarray(deflatedBytes + TRAILER_BYTES)
  if (rest.length === 0 || (rest.length >= HEADER_BYTES && rest.readUIntBE(0, 3) === MAGIC)) throw error
  return bytes.subarray(0, -rest.length)
}
