/**
 * Compressed batches with a valid checksum and odd or broken content. `npm run differential -- --only compressed` sends
 * them to Apache Kafka's server, which takes the ODD ones and refuses the BROKEN ones.
 */
import zlib from 'node:zlib'
import { xxh32 } from '@node-rs/xxhash'
import { type Codec, compress } from '../../common/protocol/compression.ts'
import { batchOfBytes, type RawRecord, rawRecord, resealed } from './raw-records.ts'

export const WRITTEN_MS = 1_700_000_000_000
const FAR_FUTURE_MS = 3 * WRITTEN_MS

type Batches = Record<string, Buffer>

const join = (...parts: (Buffer | number[])[]): Buffer =>
  Buffer.concat(parts.map((part) => Buffer.from(part)))

function five(change: (index: number) => RawRecord = () => ({})): Buffer {
  const value = 'some text, some text, some more text'
  return join(...[0, 1, 2, 3, 4].map((index) => rawRecord({ offsetDelta: index, value, ...change(index) })))
}

const PLAIN = five()
const HALVES = [PLAIN.subarray(0, 100), PLAIN.subarray(100)]
const JUNK = Buffer.from('these bytes mean nothing')

const packed = (codec: Codec, ...parts: (Buffer | number[])[]): Buffer =>
  batchOfBytes(join(...parts), { codec, count: 5, compressed: true, timestamp: WRITTEN_MS })
const holding = (codec: Codec, plain: Buffer, count = 5): Buffer =>
  batchOfBytes(plain, { codec, count, timestamp: WRITTEN_MS })
const followedBy = (codec: Codec, bytes: Buffer | number[]): Buffer =>
  packed(codec, compress(codec, PLAIN), bytes)
const cut = (codec: Codec, bytes: number): Buffer => packed(codec, compress(codec, PLAIN).subarray(0, -bytes))
const twoStreams = (codec: Codec): Buffer => packed(codec, ...HALVES.map((half) => compress(codec, half)))
const claiming = (codec: Codec, maxTimestamp: number): Buffer =>
  resealed(holding(codec, PLAIN), (batch) => batch.writeBigInt64BE(BigInt(maxTimestamp), 35))

function flipped(bytes: Buffer, position: number, bits = 1): Buffer {
  return Buffer.from(bytes.with(position, bytes.at(position)! ^ bits))
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}

const GZIP = compress('gzip', PLAIN)
const NAMED_HEADER = flipped(GZIP, 3, 8).subarray(0, 10)
const CHECKED_HEADER = flipped(GZIP, 3, 2).subarray(0, 10)
const CHECKED_GZIP = join(
  CHECKED_HEADER,
  uint32(zlib.crc32(CHECKED_HEADER)).subarray(0, 2),
  GZIP.subarray(10),
)
const SNAPPY = compress('snappy', PLAIN)
const LZ4_BLOCK = compress('lz4', PLAIN).subarray(11, -4)
const SKIPPABLE_FRAME = [0x50, 0x2a, 0x4d, 0x18, 1, 0, 0, 0, 7]

function lz4(descriptor: number[], afterBlock = join(), afterEnd = join()): Buffer {
  const header = join(uint32(0x184d2204), descriptor, [(xxh32(Buffer.from(descriptor)) >>> 8) & 0xff])
  return packed('lz4', header, uint32(LZ4_BLOCK.length), LZ4_BLOCK, afterBlock, uint32(0), afterEnd)
}

/** A frame without its size, with one stored block. */
function zstdWithWindow(log: number): Buffer {
  return packed(
    'zstd',
    uint32(0xfd2fb528),
    [0, (log - 10) << 3],
    uint32(PLAIN.length * 8 + 1).subarray(0, 3),
    PLAIN,
  )
}

const CHECKED_ZSTD = zlib.zstdCompressSync(PLAIN, { params: { [zlib.constants.ZSTD_c_checksumFlag]: 1 } })

function inEachCodec(batches: (codec: Codec) => Batches): Batches {
  return Object.fromEntries(
    (['gzip', 'snappy', 'lz4', 'zstd'] as const).flatMap((codec) =>
      Object.entries(batches(codec)).map(([name, batch]) => [`${codec} ${name}`, batch]),
    ),
  )
}

export const ODD: Batches = {
  ...inEachCodec((codec) => ({
    'with no max timestamp': claiming(codec, -1),
    'with a max timestamp in the future': claiming(codec, FAR_FUTURE_MS),
    'with record lengths that are too small': holding(
      codec,
      five(() => ({ length: 9 })),
    ),
    'with record lengths that are too large': holding(
      codec,
      five(() => ({ length: 60 })),
    ),
    'before an empty stream': followedBy(codec, compress(codec, join())),
  })),
  'gzip in two members': twoStreams('gzip'),
  'gzip before zeros': followedBy('gzip', Buffer.alloc(32)),
  'gzip before one byte': followedBy('gzip', [7]),
  'gzip before junk': followedBy('gzip', JUNK),
  'gzip before half a header': followedBy('gzip', GZIP.subarray(0, 5)),
  'gzip with an extra field and a name before junk': packed(
    'gzip',
    flipped(GZIP, 3, 4 | 8).subarray(0, 10),
    [2, 0, 0, 0],
    [97, 0],
    GZIP.subarray(10),
    JUNK,
  ),
  'gzip with a reserved flag': packed('gzip', flipped(GZIP, 3, 0x80)),
  'gzip in two members before junk': packed('gzip', ...HALVES.map((half) => compress('gzip', half)), JUNK),
  'gzip with a header checksum before junk': packed('gzip', CHECKED_GZIP, JUNK),
  'gzip before a header without the end of its name': followedBy('gzip', join(NAMED_HEADER, JUNK)),
  'gzip before a member with a wrong header checksum': followedBy('gzip', flipped(CHECKED_GZIP, 10)),
  'snappy without framing': packed('snappy', SNAPPY.subarray(20)),
  'snappy in two streams': twoStreams('snappy'),
  'snappy with little-endian versions': packed(
    'snappy',
    SNAPPY.subarray(0, 8),
    uint32(1),
    uint32(1),
    SNAPPY.subarray(16),
  ),
  'snappy before an empty block': followedBy('snappy', [0, 0, 0, 1, 0]),
  'snappy before three bytes': followedBy('snappy', [7, 7, 7]),
  'lz4 before junk': followedBy('lz4', JUNK),
  'lz4 with blocks of 4 MiB': lz4([0x60, 0x70]),
  'lz4 with a wrong content size': lz4([0x68, 0x40, 1, 0, 0, 0, 0, 0, 0, 0]),
  'lz4 with block checksums': lz4([0x70, 0x40], uint32(xxh32(LZ4_BLOCK))),
  'lz4 with a wrong content checksum': lz4([0x64, 0x40], join(), uint32(1)),
  'lz4 with a stored end mark': packed('lz4', flipped(compress('lz4', PLAIN), -1, 0x80)),
  'zstd in two frames': twoStreams('zstd'),
  'zstd before half a header': followedBy('zstd', CHECKED_ZSTD.subarray(0, 5)),
  'zstd before half a block': followedBy('zstd', CHECKED_ZSTD.subarray(0, 20)),
  'zstd whose second frame lacks its checksum': packed('zstd', SKIPPABLE_FRAME, CHECKED_ZSTD.subarray(0, -4)),
  'zstd without its size': zstdWithWindow(20),
  'zstd with a window of 128 MiB': zstdWithWindow(27),
  'zstd between skippable frames': packed('zstd', SKIPPABLE_FRAME, CHECKED_ZSTD, SKIPPABLE_FRAME),
}

/** Valid LZ4, which Apache Kafka refuses and Java's consumers cannot read. npm's lz4js writes it. */
export const DEPENDENT_BLOCKS = lz4([0x40, 0x40])

export const BROKEN: Batches = {
  ...inEachCodec((codec) => ({
    'without its last byte': cut(codec, 1),
    'without its last 20 bytes': cut(codec, 20),
    'with offset deltas of 0': holding(
      codec,
      five(() => ({ offsetDelta: 0 })),
    ),
    'with gaps between offsets': holding(
      codec,
      five((index) => ({ offsetDelta: 2 * index })),
    ),
    'with more records than counted': holding(codec, PLAIN, 4),
    'with fewer records than counted': holding(codec, PLAIN, 6),
    'with a byte after the records': holding(codec, join(PLAIN, [0])),
    'with a header without key': holding(
      codec,
      five(() => ({ headerCount: 1, headers: [1, 1] })),
    ),
  })),
  'gzip with a wrong checksum': packed('gzip', flipped(GZIP, -6)),
  'gzip with a wrong checksum before junk': packed('gzip', flipped(GZIP, -6), JUNK),
  'gzip with a wrong header checksum': packed('gzip', flipped(CHECKED_GZIP, 10)),
  'gzip with a reserved flag and without its last byte': packed(
    'gzip',
    flipped(GZIP, 3, 0x80).subarray(0, -1),
  ),
  'gzip before half a member': followedBy('gzip', GZIP.subarray(0, 30)),
  'snappy before junk': followedBy('snappy', JUNK),
  'lz4 in two frames': twoStreams('lz4'),
  'lz4 with a reserved flag': lz4([0x62, 0x40]),
  'lz4 with a reserved bit in its block size': lz4([0x60, 0x41]),
  'lz4 with a wrong header checksum': packed('lz4', flipped(compress('lz4', PLAIN), 6)),
  'zstd before junk': followedBy('zstd', JUNK),
  'zstd without its checksum': packed('zstd', CHECKED_ZSTD.subarray(0, -4)),
  'zstd with a wrong checksum': packed('zstd', flipped(CHECKED_ZSTD, -1)),
  'zstd with a window of 256 MiB': zstdWithWindow(28),
}
