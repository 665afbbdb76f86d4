/** Checks all batches and indexes of one segment as the disk has them. broker/replication/scrub.ts says when. */
import { whenInMemory } from '../cold-reads.ts'
import { checksumsName } from '../file-names.ts'
import type { Files } from '../files.ts'
import { BatchCheck, type Boundary, type Chunk, holds } from '../segment/batch-check.ts'
import type { Gap } from '../segment/checksum-file.ts'
import { IndexCheck } from '../segment/index-check.ts'
import type { Segment } from '../segment/segment.ts'
import { endOfDamage, lostEnd, type SegmentPart, wholeSegment } from './checked-search.ts'
import type { PartitionLog } from './partition-log.ts'

/** One request to a cloud volume. Even with the smallest batches, its check takes only milliseconds. */
const CHUNK_BYTES = 256 * 1024
/** The check of a large batch needs its header, the next header, and the batch. */
const KEPT_CHUNKS = 3
/** Repairs of other batches may come first. */
const MAX_REPAIRS = 10

export interface SegmentScrubOptions {
  readonly files: Files
  /** Called after each read. Resolves when the scrub may go on, and rejects to end it. */
  readonly pace: (sizeBytes: number) => Promise<void>
  /** Returns the end of the log's current repair, or undefined if the repair of this offset has failed. */
  readonly repair: (offset: number) => Promise<unknown> | undefined
  /** Called after a repair that needed no other replica. */
  readonly onRepaired: (what: string) => void
}

/** The segment was removed, truncated or closed during its scrub. */
export class SegmentGoneError extends Error {
  override readonly name = 'SegmentGoneError'
}

/** Interrupts a check that needs further bytes. */
const NOT_LOADED = new Error('the bytes are not loaded')

export class SegmentScrub {
  readonly #log: PartitionLog
  readonly #segment: Segment
  /** Set by `run`, because it needs the checksum file. */
  #part!: SegmentPart
  readonly #options: SegmentScrubOptions
  readonly #truncations: number
  #chunks: Chunk[] = []
  #wanted = { position: 0, sizeBytes: 0 }

  constructor(log: PartitionLog, segment: Segment, options: SegmentScrubOptions) {
    this.#log = log
    this.#segment = segment
    this.#options = options
    this.#truncations = segment.truncations
  }

  /** Resolves to a problem that no batch can repair, if any. Rejects with SegmentGoneError, or an error of the disk. */
  async run(): Promise<string | undefined> {
    const [log, segment] = [this.#log, this.#segment]
    const isActive = segment === log.segments().at(-1)
    await this.#options.files.lookUp?.(`${log.directory}/${checksumsName(segment.baseOffset)}`)
    this.#part = await this.#inMemory(() => wholeSegment(log, log.segments().indexOf(segment)))
    const { start, end } = this.#part
    let indexes = isActive ? undefined : await this.#readIndexes()
    let check = this.#checkFrom(start)
    while (check.position < end.position) {
      const gaps: Gap[] = []
      const isLoaded = await this.#inMemory(() => this.#checkLoaded(check, indexes, gaps))
      if (indexes !== undefined && gaps.length > 0) await this.#inMemory(() => segment.confirmGaps(gaps))
      if (!isLoaded) await this.#load()
      else if (check.problem !== undefined) {
        indexes = undefined
        check = this.#checkFrom(await this.#repair(check))
      }
    }
    const problem = lostEnd(this.#log, this.#part, check.offset)
    if (problem !== undefined || indexes === undefined) return problem
    const { indexRepairs } = this.#log
    await this.#inMemory(() => indexRepairs.confirmTransactions(segment, indexes))
    this.#mustBeThere()
    const isRight = indexes.isRight && segment.confirmChecksums(indexes, check.offset)
    if (!isRight && (await indexRepairs.rebuild(segment))) this.#options.onRepaired('rebuilt a damaged index')
    return undefined
  }

  #checkFrom(start: Boundary): BatchCheck {
    this.#chunks = []
    const read = (position: number, sizeBytes: number): Chunk => {
      const chunk = this.#chunks.find((one) => holds(one, position, sizeBytes))
      if (chunk !== undefined) return chunk
      this.#wanted = { position, sizeBytes }
      throw NOT_LOADED
    }
    return new BatchCheck({
      ...this.#part,
      start,
      read,
      hasRightEpoch: (batch) =>
        batch.lastOffset < this.#log.logStartOffset || this.#part.hasRightEpoch!(batch),
    })
  }

  /** Returns false if the check needs further bytes. Adds the gaps that it passes to `gaps`. */
  #checkLoaded(check: BatchCheck, indexes: IndexCheck | undefined, gaps: Gap[]): boolean {
    try {
      for (;;) {
        const { position, offset: from } = check
        const batch = check.next()
        if (batch === undefined) return true
        indexes?.take(batch, position)
        if (batch.baseOffset > from) gaps.push({ position, from, to: batch.baseOffset })
      }
    } catch (error) {
      if (error !== NOT_LOADED) throw error
      return false
    }
  }

  async #load(): Promise<void> {
    const { segment, end } = this.#part
    const { position, sizeBytes } = this.#wanted
    const size = Math.min(Math.max(sizeBytes, CHUNK_BYTES), end.position - position)
    const bytes = await this.#read(segment.path, position, size)
    if (bytes.length < sizeBytes)
      throw new Error(`the file has lost its end, from byte ${position + bytes.length} on`)
    this.#chunks = [{ position, bytes }, ...this.#chunks].slice(0, KEPT_CHUNKS)
  }

  /** Resolves to the place at which the scrub goes on. */
  async #repair(failed: BatchCheck): Promise<Boundary> {
    const { segment } = this.#part
    const { position } = failed
    const cached = new BatchCheck({ ...this.#part, start: failed })
    const batch = await this.#inMemory(() => cached.next())
    if (batch === undefined) {
      const end = await this.#inMemory(() => endOfDamage(this.#part, cached))
      const { logStartOffset } = this.#log
      for (let count = 0; count < MAX_REPAIRS && end.offset > logStartOffset; count++) {
        const repair = this.#options.repair(Math.max(failed.offset, logStartOffset))
        if (repair === undefined) break
        await repair
        const again = new BatchCheck({ ...this.#part, start: failed })
        if ((await this.#inMemory(() => again.next())) !== undefined) return again
      }
      return end
    }
    // Either a reader has had the batch repaired meanwhile, or only the page cache still has the right bytes.
    if (!batch.bytes.equals(await this.#read(segment.path, position, batch.sizeBytes))) {
      await this.#inMemory(() => segment.overwrite([batch.bytes], position))
      this.#options.onRepaired('repaired a damaged batch from the page cache')
    }
    return cached
  }

  async #readIndexes(): Promise<IndexCheck> {
    const { path, baseOffset } = this.#part.segment
    const read = async (suffix: string): Promise<Buffer> => {
      const file = path.replace(/\.log$/, suffix)
      await this.#options.files.lookUp?.(file)
      const sizeBytes = this.#options.files.stat(file)?.sizeBytes ?? 0
      return sizeBytes === 0 ? Buffer.alloc(0) : this.#read(file, 0, sizeBytes)
    }
    return new IndexCheck(baseOffset, await read('.index'), await read('.timeindex'), await read('.txnindex'))
  }

  async #read(path: string, position: number, sizeBytes: number): Promise<Buffer> {
    const { files, pace } = this.#options
    const getsAppends = path === this.#log.segments().at(-1)?.path
    try {
      const bytes =
        (await files.readDirect?.(path, position, sizeBytes, getsAppends)) ??
        readPlainly(files, path, position, sizeBytes)
      await pace(sizeBytes)
      return bytes
    } finally {
      this.#mustBeThere()
    }
  }

  #inMemory<T>(read: () => T | Promise<T>): T | Promise<T> {
    return whenInMemory(() => {
      this.#mustBeThere()
      return read()
    })
  }

  get #isThere(): boolean {
    const segment = this.#segment
    return (
      this.#log.isUsable &&
      segment.truncations === this.#truncations &&
      this.#log.segments().includes(segment)
    )
  }

  #mustBeThere(): void {
    if (!this.#isThere) throw new SegmentGoneError()
  }
}

function readPlainly(files: Files, path: string, position: number, sizeBytes: number): Buffer {
  const file = files.open(path)
  try {
    const bytes = Buffer.allocUnsafe(sizeBytes)
    return bytes.subarray(0, file.read(bytes, position))
  } finally {
    file.close()
  }
}
