/**
 * A batch of one record whose compressed bytes consist of very many small parts. No other batch of that size
 * gives a codec more work.
 */
import zlib from 'node:zlib'

import type { Codec } from '../../common/protocol/compression.ts'
import { splitBatches, withCodec } from '../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'

type Packed = Exclude<Codec, 'none'>

interface Framing {
  readonly head: Buffer
  readonly part: (bytes: Buffer) => Buffer
  readonly tail: Buffer
}

const NOTHING = Buffer.alloc(0)
const FRAMINGS: Readonly<Record<Packed, Framing>> = {
  gzip: { head: NOTHING, part: (bytes) => zlib.gzipSync(bytes, { level: 0 }), tail: NOTHING },
  zstd: { head: NOTHING, part: (bytes) => zlib.zstdCompressSync(bytes), tail: NOTHING },
  snappy: {
    head: Buffer.from('82534e415050590000000001'.concat('00000001'), 'hex'),
    part: (bytes) =>
      Buffer.concat([
        Buffer.from([0, 0, 0, bytes.length + 2]),
        Buffer.from([bytes.length, (bytes.length - 1) << 2]),
        bytes,
      ]),
    tail: NOTHING,
  },
  lz4: {
    head: Buffer.from('04224d18604082', 'hex'),
    part: (bytes) => Buffer.concat([Buffer.from([bytes.length, 0, 0, 0x80]), bytes]),
    tail: Buffer.alloc(4),
  },
}
const FILLER = 'a'
const LARGEST_PART = 32

/**
 * Makes a batch of about this size. Each `FILLER` is a part of its own. The bytes before and after the
 * fillers are in parts of up to `LARGEST_PART` bytes.
 */
export function crowdedBatch(codec: Packed, sizeBytes: number): Buffer {
  const { head, part, tail } = FRAMINGS[codec]
  const small = part(Buffer.from(FILLER))
  const count = Math.floor(sizeBytes / small.length)
  const record = { timestamp: Date.now(), key: Buffer.from('k'), value: Buffer.from(FILLER.repeat(count)) }
  const plain = splitBatches(encodeBatch([record]))[0]!
  const records = plain.recordBytes
  const from = records.indexOf(FILLER.repeat(LARGEST_PART))
  const parts = (bytes: Buffer): Buffer[] =>
    Array.from({ length: Math.ceil(bytes.length / LARGEST_PART) }, (_, index) =>
      part(bytes.subarray(index * LARGEST_PART, (index + 1) * LARGEST_PART)),
    )
  const body = Buffer.concat([
    head,
    ...parts(records.subarray(0, from)),
    ...Array.from({ length: count }, () => small),
    ...parts(records.subarray(from + count)),
    tail,
  ])
  const batch = withCodec(plain, codec, body)
  return batch.buffer.subarray(batch.position, batch.position + batch.sizeBytes)
}
