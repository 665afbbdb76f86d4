/**
 * The files of one partition, one in each folder. Three rules store each record once, wherever the clock or a crash ends a file:
 *
 * 1. An object is named after its first record, and is never replaced.
 * 2. If the name of a new file exists, the records whose bytes that object has are skipped. The next record names the next file.
 *    So the objects of a folder form one chain, whichever task wrote them.
 * 3. The offset moves only while no file is open and no object is half compared. So a task starts between two links of every chain.
 */
import { atOnce } from '../../../common/runtime/at-once.ts'
import { zoneOffsets } from '../../convert/date-pattern.ts'
import { DAY_MS } from '../../convert/values.ts'
import type { Bucket } from './bucket.ts'
import { type Entry, objectName } from './layout.ts'
import { OpenFile } from './open-file.ts'
import type { S3Context } from './s3-sink.ts'
import { StoredObject } from './stored-object.ts'

const USUAL_AGE_MS = 600_000
/** The other records of an object may never come again, for example after compaction. They must not hold the offset for ever. */
const COMPARISON_WAIT_MS = 600_000
const MAX_VARIANTS = 100
const UPLOADS_AT_ONCE = 4

export class PartitionFiles {
  /** Of the open files. */
  memoryBytes = 0
  readonly #context: S3Context
  readonly #bucket: Bucket
  readonly #now: () => number
  readonly #zoneOffsetAt: (ms: number) => number
  /** Both by folder. */
  readonly #files = new Map<string, OpenFile>()
  readonly #compared = new Map<string, { readonly object: StoredObject; readonly untilMs: number }>()
  /** The open files close together. */
  #round: { records: number; readonly firstTimeMs: number | undefined; readonly dueMs: number } | undefined
  #startOffset = 0

  constructor(context: S3Context, bucket: Bucket, now: () => number) {
    this.#context = context
    this.#bucket = bucket
    this.#now = now
    this.#zoneOffsetAt = zoneOffsets(context.settings.timezone)
  }

  get firstHeld(): number | undefined {
    return this.#files.size + this.#compared.size > 0 ? this.#startOffset : undefined
  }

  async add(entry: Entry): Promise<void> {
    if (this.#beginsRound(entry)) await this.finish()
    this.#startOffset = this.firstHeld ?? entry.origin.offset
    const file = this.#files.get(entry.folder) ?? (await this.#openUnlessStored(entry))
    if (file === undefined) return
    const before = file.memoryBytes
    await file.append(entry.bytes)
    this.memoryBytes += file.memoryBytes - before
    this.#round ??= { records: 0, firstTimeMs: entry.timeMs, dueMs: this.#dueMs() }
    this.#round.records += 1
    if (this.#round.records >= this.#context.settings['flush.size'] || file.isFull) await this.finish()
  }

  async tick(): Promise<void> {
    for (const [folder, { untilMs }] of this.#compared)
      if (this.#now() >= untilMs) this.#compared.delete(folder)
    if (this.#round && this.#now() >= this.#round.dueMs) await this.finish()
  }

  async finish(): Promise<void> {
    await atOnce(UPLOADS_AT_ONCE, this.#files, async ([folder, file]) => {
      await file.finish()
      this.#files.delete(folder)
    })
    this.#round = undefined
    this.memoryBytes = 0
  }

  async drop(signal: AbortSignal): Promise<void> {
    await atOnce(UPLOADS_AT_ONCE, this.#files.values(), (file) => file.drop(signal))
  }

  async #openUnlessStored(entry: Entry): Promise<OpenFile | undefined> {
    const { settings, log } = this.#context
    const isGzip = settings['s3.compression.type'] === 'gzip'
    const compared = this.#compared.get(entry.folder)
    if (compared && (await this.#isIn(compared.object, entry))) return undefined
    const taken = `The object ${objectName(settings, entry, 0)} exists, and has different records.`
    for (let variant = 0; variant < MAX_VARIANTS; variant += 1) {
      const name = objectName(settings, entry, variant)
      const content = await this.#bucket.read(name)
      if (content === undefined) {
        if (variant > 0) log.warn(`${taken} It stays, and the new records go to ${name}.`)
        const file = new OpenFile(this.#bucket, name, isGzip ? settings['s3.compression.level'] : undefined)
        this.#files.set(entry.folder, file)
        this.memoryBytes += file.memoryBytes
        return file
      }
      if (await this.#isIn(new StoredObject(content, isGzip), entry)) return undefined
    }
    throw new Error(`${taken} So do all variants of its name. Choose another topics.dir.`)
  }

  async #isIn(object: StoredObject, { folder, bytes }: Entry): Promise<boolean> {
    const isIn = await object.continuesWith(bytes)
    if (isIn && !(await object.hasEnded()))
      this.#compared.set(folder, { object, untilMs: this.#now() + COMPARISON_WAIT_MS })
    else this.#compared.delete(folder)
    return isIn
  }

  #beginsRound({ timeMs, folder }: Entry): boolean {
    const { 'rotate.interval.ms': intervalMs, 'rotate.file.on.partition.change': isByFolder } =
      this.#context.settings
    const firstTimeMs = this.#round?.firstTimeMs
    if (intervalMs <= 0 || timeMs === undefined || firstTimeMs === undefined) return false
    return timeMs - firstTimeMs >= intervalMs || (isByFolder && !this.#files.has(folder))
  }

  #dueMs(): number {
    const { 'rotate.interval.ms': intervalMs, 'rotate.schedule.interval.ms': scheduleMs } =
      this.#context.settings
    const nowMs = this.#now()
    const ofDayMs = (nowMs + this.#zoneOffsetAt(nowMs)) % DAY_MS
    const waitsMs = [
      ...(intervalMs > 0 ? [intervalMs] : []),
      ...(scheduleMs > 0 ? [scheduleMs - (ofDayMs % scheduleMs), DAY_MS - ofDayMs] : []),
    ]
    return nowMs + (waitsMs.length > 0 ? Math.min(...waitsMs) : USUAL_AGE_MS)
  }
}
