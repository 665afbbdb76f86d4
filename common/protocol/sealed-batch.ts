/**
 * The format of a batch whose records are encrypted (`encryption.key`). Such batches exist only in logs and between
 * brokers. The header stays readable, and has a checksum of the sealed bytes. So recovery, indexes and replication need
 * no key.
 *
 *   0 header, with the attribute SEALED and the codec gzip | 61 codec of the records int8 | 62 id of the data key, 8 bytes
 *  70 nonce, 12 bytes | 82 records, encrypted with AES-256-GCM | tag, 16 bytes
 *
 * The header claims gzip, and no gzip data begins with the number of a codec. So a program that does not know this
 * format fails at once, and never takes encrypted bytes for records.
 */
import { type Codec, CODECS } from './compression.ts'
import { crc32c } from './crc32c.ts'
import { BATCH_HEADER_BYTES, BATCH_OVERHEAD_BYTES, BatchView } from './record-batch.ts'

/** Apache Kafka gives out attribute bits from the low end, and has reached 0x40. */
export const SEALED = 0x4000
export const KEY_ID_BYTES = 8
export const NONCE_BYTES = 12
export const TAG_BYTES = 16

const LENGTH = 8
const CRC = 17
const ATTRIBUTES = 21
const CODEC = BATCH_HEADER_BYTES
const KEY_ID = CODEC + 1
const NONCE = KEY_ID + KEY_ID_BYTES
const RECORDS = NONCE + NONCE_BYTES

const CODEC_MASK = 0x07
const GZIP = CODECS.indexOf('gzip')

/** A sealed batch is larger than the open one by this many bytes. */
export const SEAL_BYTES = RECORDS - BATCH_HEADER_BYTES + TAG_BYTES

/** `batch` must hold all its bytes. The attribute alone is not enough, because earlier releases stored batches in which a client had set it. */
export function isSealed(batch: BatchView): boolean {
  return (
    (batch.attributes & (SEALED | CODEC_MASK)) === (SEALED | GZIP) &&
    batch.sizeBytes >= BATCH_HEADER_BYTES + SEAL_BYTES &&
    batch.buffer[batch.position + CODEC]! < CODECS.length
  )
}

export class SealedBatch extends BatchView {
  /** Returns the sealed form of `open`, without its encrypted records and its tag. `complete` adds them. */
  static begin(open: BatchView, keyId: string, nonce: Buffer): SealedBatch {
    const bytes = Buffer.allocUnsafe(open.sizeBytes + SEAL_BYTES)
    copyHeader(open, bytes, (open.attributes & ~CODEC_MASK) | SEALED | GZIP)
    bytes[CODEC] = open.attributes & CODEC_MASK
    bytes.write(keyId, KEY_ID, 'hex')
    nonce.copy(bytes, NONCE)
    return new SealedBatch(bytes)
  }

  static of({ buffer, position }: BatchView): SealedBatch {
    return new SealedBatch(buffer, position)
  }

  complete(encrypted: Buffer, tag: Buffer): this {
    encrypted.copy(this.buffer, RECORDS)
    tag.copy(this.buffer, RECORDS + encrypted.length)
    writeCrc(this.buffer)
    return this
  }

  /** The codec of the records once they are opened. */
  get recordCodec(): Codec {
    return CODECS[this.buffer[this.position + CODEC]!]!
  }

  /** In hexadecimal digits. */
  get keyId(): string {
    return this.buffer.toString('hex', this.position + KEY_ID, this.position + NONCE)
  }

  get nonce(): Buffer {
    return this.#part(NONCE, RECORDS)
  }

  get encrypted(): Buffer {
    return this.#part(RECORDS, this.sizeBytes - TAG_BYTES)
  }

  get tag(): Buffer {
    return this.#part(this.sizeBytes - TAG_BYTES, this.sizeBytes)
  }

  /** The readable parts that the tag covers: the base offset, and all from the attributes to the id of the key. */
  get authenticated(): Buffer[] {
    return [this.#part(0, LENGTH), this.#part(ATTRIBUTES, NONCE)]
  }

  /** Writes the batch as it was before it was sealed. `target` must have exactly its size. */
  openInto(target: Buffer, records: Buffer): BatchView {
    const codec = this.buffer[this.position + CODEC]!
    copyHeader(this, target, (this.attributes & ~(SEALED | CODEC_MASK)) | codec)
    records.copy(target, BATCH_HEADER_BYTES)
    writeCrc(target)
    return new BatchView(target)
  }

  #part(start: number, end: number): Buffer {
    return this.buffer.subarray(this.position + start, this.position + end)
  }
}

function copyHeader({ buffer, position }: BatchView, target: Buffer, attributes: number): void {
  buffer.copy(target, 0, position, position + BATCH_HEADER_BYTES)
  target.writeInt32BE(target.length - BATCH_OVERHEAD_BYTES, LENGTH)
  target.writeUInt16BE(attributes, ATTRIBUTES)
}

function writeCrc(batch: Buffer): void {
  batch.writeUInt32BE(crc32c(batch.subarray(ATTRIBUTES)), CRC)
}
