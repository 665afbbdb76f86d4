/** An object that an earlier run has stored. It is read in step with the records that Kafka gives again. */
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'

export class StoredObject {
  readonly #chunks: AsyncIterator<Buffer, undefined>
  #unread: Buffer = Buffer.alloc(0)

  constructor(content: AsyncIterable<Buffer>, isGzip: boolean) {
    // The reader of the last stream gets the errors of the pipeline.
    this.#chunks = (isGzip ? pipeline(content, createGunzip(), () => {}) : content)[Symbol.asyncIterator]()
  }

  /** Whether these bytes come next. After a false, the object is of no more use. */
  async continuesWith(bytes: Buffer): Promise<boolean> {
    for (let at = 0; at < bytes.length;) {
      if (await this.hasEnded()) return false
      const count = Math.min(bytes.length - at, this.#unread.length)
      if (bytes.compare(this.#unread, 0, count, at, at + count) !== 0) return false
      this.#unread = this.#unread.subarray(count)
      at += count
    }
    return true
  }

  /** Damaged gzip ends at the damage. */
  async hasEnded(): Promise<boolean> {
    try {
      if (this.#unread.length === 0) this.#unread = (await this.#chunks.next()).value ?? this.#unread
    } catch (error) {
      if (!(error as NodeJS.ErrnoException).code?.startsWith('Z_')) throw error
    }
    return this.#unread.length === 0
  }
}
