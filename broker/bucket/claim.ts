/**
 * A leader's right to change one partition in the bucket. The leader gets it by writing the manifest, which shuts out
 * every earlier writer. It ends when a write of the manifest fails, because that write may have worked.
 *
 * An object is deleted only after a manifest without it was written. All later manifests come from that one, and no key
 * is used twice. So a deposed leader's deletion does no harm, however late it arrives.
 */
import { crc32 } from 'node:zlib'
import { offsetFileName, type OffsetSuffix } from '../storage/file-names.ts'
import type { Tagged } from './documents.ts'
import { manifestKey, partitionFolder, segmentKey } from './layout.ts'
import { keptSegments } from './manifest-changes.ts'
import {
  type BucketSegment,
  type FileCheck,
  keysOf,
  type Manifest,
  readManifest,
  replaceManifest,
} from './manifest.ts'
import { BucketError, type CallOptions, type ObjectStore } from './object-store.ts'
import type { SegmentReading } from './segment-reading.ts'

/** Deletions after which new records get their turn. */
const DELETIONS_AT_ONCE = 20
/** The first number is the sequence of the claim that has uploaded the object. */
const UPLOADED = /\/(\d+)-\d+\/\d{20}\.[a-z]+$/

export type Claimant = Pick<Manifest, 'topicId' | 'partition' | 'clusterId' | 'leaderEpoch'>

export class Claim {
  /** The names of segments that lacked a file when the claim began. */
  readonly broken = new Set<string>()
  readonly #store: ObjectStore
  readonly #call: CallOptions
  readonly #sequence: number
  readonly #garbage: string[]
  #held: Tagged<Manifest>
  #uploads = 0
  #isLost = false

  /**
   * `fit` turns the manifest that was found into the claimant's. `remembered` takes the place of a missing manifest,
   * unless a later claim has uploaded objects. Rejects with BucketError.
   */
  static async take(
    store: ObjectStore,
    claimant: Claimant,
    fit: (found: Manifest | undefined) => Manifest | Promise<Manifest>,
    call: CallOptions,
    remembered?: Manifest,
  ): Promise<Claim> {
    const found = await readManifest(store, claimant, call)
    if (found !== undefined) mustYield(found.value, claimant)
    // The list comes before the write, so that it has no upload of a later leader.
    const sizes = new Map<string, number>()
    for await (const { key, sizeBytes } of store.list(partitionFolder(claimant), call)) {
      if (UPLOADED.test(key)) sizes.set(key, sizeBytes)
    }
    const isKnown = (key: string): boolean => Number(UPLOADED.exec(key)![1]) <= (remembered?.sequence ?? 0)
    const former = found?.value ?? (sizes.keys().every(isKnown) ? remembered : undefined)
    const next = former === undefined ? withOrphans(await fit(undefined), sizes) : await fit(former)
    return new Claim(store, await replaceManifest(store, found, next, call), sizes, call)
  }

  private constructor(
    store: ObjectStore,
    held: Tagged<Manifest>,
    sizes: Map<string, number>,
    call: CallOptions,
  ) {
    this.#store = store
    this.#held = held
    this.#call = call
    this.#sequence = held.value.sequence
    for (const { name, files } of held.value.segments) {
      for (const [suffix, [sizeBytes]] of Object.entries(files)) {
        if (sizes.get(segmentKey(held.value, name, suffix)) !== sizeBytes) this.broken.add(name)
      }
    }
    for (const segment of keptSegments(held.value))
      for (const key of keysOf(held.value, segment)) sizes.delete(key)
    this.#garbage = [...sizes.keys()]
  }

  get manifest(): Manifest {
    return this.#held.value
  }

  get isLost(): boolean {
    return this.#isLost
  }

  /** Uploads the batches from `baseOffset` on, and their other files. They count once a manifest names them. */
  async upload(
    baseOffset: number,
    reading: SegmentReading,
    others: Partial<Record<OffsetSuffix, Buffer>>,
  ): Promise<BucketSegment> {
    const aborted = await reading.aborted()
    const small = Object.entries({ ...others, ...(aborted && { '.txnindex': aborted.index }) })
    const checks = small.map(([suffix, bytes]): [string, FileCheck] => [suffix, [bytes.length, crc32(bytes)]])
    const segment: BucketSegment = {
      name: `${this.#sequence}-${this.#uploads++}/${offsetFileName(reading.fileOffset, '')}`,
      baseOffset,
      endOffset: reading.endOffset,
      maxTimestamp: reading.maxTimestamp,
      writtenMs: reading.writtenMs,
      ...(aborted && { firstAborted: aborted.firstOffset }),
      ...(reading.lastBatch && { lastBatch: reading.lastBatch }),
      files: { '.log': [reading.sizeBytes, reading.crc32], ...Object.fromEntries(checks) },
    }
    try {
      for (const [suffix, content] of [['.log', reading.content] as const, ...small]) {
        await this.#store.put(segmentKey(this.manifest, segment.name, suffix), content, this.#call)
      }
    } catch (error) {
      // Without a bound, a long outage would fill the list. The next claim finds the rest.
      if (this.#garbage.length < DELETIONS_AT_ONCE) this.discard([segment])
      throw error
    }
    return segment
  }

  /** No manifest may name these segments. */
  discard(segments: readonly BucketSegment[]): void {
    for (const segment of segments) this.#garbage.push(...keysOf(this.manifest, segment))
  }

  /** Afterwards the former segments and the `uploaded` ones are garbage, unless `next` has them. */
  async commit(next: Manifest, uploaded: readonly BucketSegment[] = []): Promise<void> {
    const former = this.manifest
    this.#isLost = true
    this.#held = await replaceManifest(this.#store, this.#held, next, this.#call)
    this.#isLost = false
    const kept = new Set(keptSegments(next))
    const dropped = [...keptSegments(former), ...uploaded].filter((segment) => !kept.has(segment))
    const names = new Set(dropped.map(({ name }) => name))
    const garbage = new Set(dropped.flatMap((segment) => keysOf(next, segment)))
    // A segment that was shortened keeps its name and some of its files.
    for (const segment of kept) {
      if (names.has(segment.name)) for (const key of keysOf(next, segment)) garbage.delete(key)
    }
    for (const key of garbage) this.#garbage.push(key)
  }

  /** Deletes some objects that no manifest needs. Resolves to whether there are more. */
  async sweep(): Promise<boolean> {
    for (let count = 0; count < DELETIONS_AT_ONCE && this.#garbage.length > 0; count++) {
      await this.#store.delete(this.#garbage.at(-1)!, this.#call)
      this.#garbage.pop()
    }
    return this.#garbage.length > 0
  }
}

/** The objects of a lost manifest may have the only copy of removed records. Their offsets and checksums are not known. */
function withOrphans(manifest: Manifest, sizes: ReadonlyMap<string, number>): Manifest {
  const segments = [...sizes].flatMap(([key, sizeBytes]): BucketSegment[] => {
    const name = /\/(\d{1,16}-\d{1,16}\/\d{20})\.log$/.exec(key)?.[1]
    return name
      ? [{ name, baseOffset: 0, endOffset: 0, maxTimestamp: -1, files: { '.log': [sizeBytes, 0] } }]
      : []
  })
  return segments.length === 0
    ? manifest
    : { ...manifest, setAside: [{ sinceMs: manifest.updatedMs, segments }] }
}

function mustYield(found: Manifest, { clusterId, leaderEpoch }: Claimant): void {
  const key = manifestKey(found)
  if (found.clusterId !== clusterId) {
    throw new BucketError(`${key} belongs to the cluster ${found.clusterId}, and this is ${clusterId}`)
  }
  if (found.leaderEpoch > leaderEpoch) {
    throw new BucketError(
      `${key} has leader epoch ${found.leaderEpoch}, and this broker leads in ${leaderEpoch}. If the cluster has started from an old copy of its disks: npm run provision -- restore --take-back`,
    )
  }
}
