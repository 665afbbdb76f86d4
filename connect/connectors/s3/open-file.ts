/** An object that is being written. Full parts go to the store at once. Readers see the object only after `finish`. */
import { constants, crc32, deflateRawSync } from 'node:zlib'

import type { Bucket, Upload } from './bucket.ts'

/** S3's smallest part. Some stores need parts of equal size. */
const PART_BYTES = 5 * 2 ** 20
/** S3 takes 10,000 parts. The rest is room for the last record. */
const MAX_PARTS = 9500
const BLOCK_BYTES = 128 * 1024
/** So that the bound of memory also limits the number of files. */
const OVERHEAD_BYTES = 16 * 1024
const GZIP_HEADER = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])

export class OpenFile {
  readonly #bucket: Bucket
  readonly #name: string
  readonly #pack: Packer
  /** Records are copied here, because a small buffer keeps a large one alive. */
  #block = Buffer.alloc(0)
  #filled = 0
  #packed: Buffer[] = []
  #packedBytes = 0
  #upload: Upload | undefined
  #parts = 0

  constructor(bucket: Bucket, name: string, gzipLevel: number | undefined) {
    this.#bucket = bucket
    this.#name = name
    this.#pack = gzipLevel === undefined ? (block) => Buffer.from(block) : gzipPacker(gzipLevel)
  }

  get memoryBytes(): number {
    return OVERHEAD_BYTES + this.#block.length + this.#packedBytes
  }

  get isFull(): boolean {
    return this.#parts >= MAX_PARTS
  }

  async append(bytes: Buffer): Promise<void> {
    const needed = Math.min(this.#filled + bytes.length, BLOCK_BYTES)
    if (needed > this.#block.length)
      this.#block = Buffer.concat([this.#block], Math.min(2 * needed, BLOCK_BYTES))
    for (let at = 0; at < bytes.length;) {
      const count = bytes.copy(this.#block, this.#filled, at)
      at += count
      this.#filled += count
      if (this.#filled === BLOCK_BYTES) await this.#endBlock(false)
    }
  }

  async finish(): Promise<void> {
    await this.#endBlock(true)
    const rest = Buffer.concat(this.#packed)
    if (this.#upload === undefined) return this.#bucket.create(this.#name, rest)
    await this.#upload.add(rest)
    await this.#upload.complete()
  }

  async drop(signal: AbortSignal): Promise<void> {
    await this.#upload?.abort(signal)
  }

  async #endBlock(isLast: boolean): Promise<void> {
    const packed = this.#pack(this.#block.subarray(0, this.#filled), isLast)
    this.#filled = 0
    this.#packed.push(packed)
    this.#packedBytes += packed.length
    if (this.#packedBytes <= PART_BYTES) return
    const all = Buffer.concat(this.#packed)
    this.#packed = [Buffer.from(all.subarray(PART_BYTES))]
    this.#packedBytes -= PART_BYTES
    this.#upload ??= await this.#bucket.beginUpload(this.#name)
    await this.#upload.add(all.subarray(0, PART_BYTES))
    this.#parts += 1
  }
}

/** Returns a new buffer. */
type Packer = (block: Buffer, isLast: boolean) => Buffer

/** Writes one gzip member (RFC 1952). Each block is deflated alone, because a zlib stream would take 256 KiB for each open file. */
function gzipPacker(level: number): Packer {
  let [checksum, size] = [0, 0]
  return (block, isLast) => {
    const header = size === 0 ? [GZIP_HEADER] : []
    if (block.length > 0) checksum = crc32(block, checksum)
    size += block.length
    if (!isLast)
      return Buffer.concat([...header, deflateRawSync(block, { level, finishFlush: constants.Z_SYNC_FLUSH })])
    const trailer = Buffer.alloc(8)
    trailer.writeUInt32LE(checksum)
    trailer.writeUInt32LE(size % 2 ** 32, 4)
    return Buffer.concat([...header, deflateRawSync(block, { level }), trailer])
  }
}
