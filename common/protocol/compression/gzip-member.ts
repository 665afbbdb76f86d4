/**
 * Finds the members of gzip data (RFC 1952) as Java does, because Apache Kafka takes what Java reads. Java ignores
 * reserved flags, and junk after a member. Node refuses both, and does not say where the junk begins.
 */
import zlib from 'node:zlib'
import { KafkaError } from '../errors.ts'

const MAGIC = 0x1f8b08
const PLAIN_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])
const TRAILER_BYTES = 8
const HEADER_CHECKSUM = 2
const EXTRA = 4
const NAME = 8
const COMMENT = 16
/** Each one starts a decoder. */
const MAX_MEMBERS = 16

/**
 * Returns the members with plain headers, and nothing else. Yields the bytes after each header, and needs to know how
 * many of them are deflated data.
 */
export function* plainMembers(bytes: Buffer): Generator<Buffer, Buffer, number> {
  const members: Buffer[] = []
  for (let rest = afterHeader(bytes); rest !== undefined;) {
    if (members.length === MAX_MEMBERS)
      throw new KafkaError(
        'MESSAGE_TOO_LARGE',
        `the irregular gzip data has more than ${MAX_MEMBERS} members`,
      )
    const end: number = (yield rest) + TRAILER_BYTES
    members.push(rest.subarray(0, end))
    rest = afterHeader(rest.subarray(end))
  }
  return members.length === 0 ? bytes : Buffer.concat(members.flatMap((member) => [PLAIN_HEADER, member]))
}

/** Returns undefined unless `bytes` begin with a whole header. */
function afterHeader(bytes: Buffer): Buffer | undefined {
  let end = PLAIN_HEADER.length
  if (bytes.length < end || bytes.readUIntBE(0, 3) !== MAGIC) return undefined
  const has = (flag: number): boolean => (bytes[3]! & flag) !== 0
  const uint16 = (): number => (bytes[end] ?? 0) + 256 * (bytes[end + 1] ?? 0)
  if (has(EXTRA)) end += 2 + uint16()
  for (const text of [NAME, COMMENT]) if (has(text)) end = bytes.indexOf(0, end) + 1 || bytes.length + 1
  if (has(HEADER_CHECKSUM)) {
    // Node before 20.15 cannot compute it. Only clients run on such a Node, and the broker has checked their batches.
    if (zlib.crc32 !== undefined && zlib.crc32(bytes.subarray(0, end)) % 0x10000 !== uint16())
      return undefined
    end += 2
  }
  return end > bytes.length ? undefined : bytes.subarray(end)
}
