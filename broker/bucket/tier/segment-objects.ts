/** Reads the objects of one segment in the bucket, and checks them against the manifest. */
import { crc32 } from 'node:zlib'
import type { OffsetSuffix } from '../../storage/file-names.ts'
import { type PartitionId, partitionFolder, segmentKey } from '../layout.ts'
import type { BucketSegment } from '../manifest.ts'
import { BucketError, type CallOptions, type ObjectStore } from '../object-store.ts'

const CHECKED_AT_ONCE_BYTES = 1024 * 1024

/** The segments whose whole `.log` had the checksum that the manifest names. */
const verified = new WeakSet<BucketSegment>()

/** The bucket answers, but an object is missing or was changed. */
export class LostObjectError extends BucketError {
  override readonly name = 'LostObjectError'
}

export interface BucketAccess extends CallOptions {
  readonly store: ObjectStore
  /** Resolves when so many bytes of records may be downloaded. */
  readonly pace?: (bytes: number) => Promise<void>
}

export class SegmentObjects {
  readonly segment: BucketSegment
  readonly #access: BucketAccess
  readonly #at: PartitionId

  constructor(access: BucketAccess, at: PartitionId, segment: BucketSegment) {
    this.#access = access
    this.#at = at
    this.segment = segment
  }

  get logBytes(): number {
    return this.segment.files['.log'][0]
  }

  /** The result is empty if the segment has no such file. */
  async whole(suffix: OffsetSuffix): Promise<Buffer> {
    const { store, signal } = this.#access
    const [sizeBytes = 0, checksum] = this.segment.files[suffix] ?? []
    if (sizeBytes === 0) return Buffer.alloc(0)
    const found = await store.get(this.#key(suffix), { signal })
    if (found === undefined) throw this.lost(suffix, 'is missing')
    if (crc32(found.bytes) !== checksum) throw this.lost(suffix, 'was changed')
    return found.bytes
  }

  /** Reads a part of `.log`. */
  async range(position: number, maxBytes: number): Promise<Buffer> {
    const { store, signal, pace } = this.#access
    const range = { position, sizeBytes: Math.min(maxBytes, this.logBytes - position) }
    await pace?.(range.sizeBytes)
    const found = await store.get(this.#key('.log'), { range, signal }).catch(async (error: unknown) => {
      // A store also refuses the range if the object has become shorter.
      await this.mustExist()
      throw error
    })
    if (found === undefined) throw this.lost('.log', 'is missing')
    if (range.sizeBytes === this.logBytes) this.#compare(crc32(found.bytes))
    return found.bytes
  }

  /** Reads all of `.log`, unless that was done before. */
  async mustBeUnchanged(): Promise<void> {
    if (verified.has(this.segment)) return
    let checksum = 0
    for (let position = 0; position < this.logBytes; position += CHECKED_AT_ONCE_BYTES) {
      checksum = crc32(await this.range(position, CHECKED_AT_ONCE_BYTES), checksum)
    }
    this.#compare(checksum)
  }

  /** Rejects with LostObjectError unless the bucket lists each file with its size. */
  async mustExist(): Promise<void> {
    const { store, signal } = this.#access
    const folder = `${partitionFolder(this.#at)}${this.segment.name.split('/')[0]}/`
    const listed = await Array.fromAsync(store.list(folder, { signal }))
    for (const [suffix, [sizeBytes]] of Object.entries(this.segment.files)) {
      const found = listed.find(({ key }) => key === this.#key(suffix))
      if (found?.sizeBytes !== sizeBytes) throw this.lost(suffix, found ? 'was changed' : 'is missing')
    }
  }

  lost(suffix: string, how: 'is missing' | 'was changed'): LostObjectError {
    const { baseOffset, endOffset } = this.segment
    return new LostObjectError(
      `${this.#key(suffix)} ${how} in the bucket; it belongs to the offsets ${baseOffset} to ${endOffset - 1}`,
    )
  }

  #compare(checksum: number): void {
    if (checksum !== this.segment.files['.log'][1]) throw this.lost('.log', 'was changed')
    verified.add(this.segment)
  }

  #key(suffix: string): string {
    return segmentKey(this.#at, this.segment.name, suffix)
  }
}
