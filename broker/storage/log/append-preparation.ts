/**
 * Prepares the batches of clients for the log: checks them, and recompresses them if the topic has another codec.
 *
 * Most batches are ready in the turn in which they arrive. If one takes longer, later batches for its partition wait,
 * so the log keeps their order. docs/design/requests.md says which records are read, and why.
 */
import type { TopicConfig } from '../../config/topic-config.ts'
import {
  type Codec,
  compress,
  compressInBackground,
  COMPRESSION_LEVELS,
  decompress,
  decompressInBackground,
} from '../../../common/protocol/compression.ts'
import { checkHeaderLikeJava, hasDependentBlocks } from '../../../common/protocol/compression/lz4-frame.ts'
import { OutputBoundError } from '../../../common/protocol/compression/output-bound.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { BATCH_HEADER_BYTES, type BatchView, withCodec } from '../../../common/protocol/record-batch.ts'
import { ownTurn } from '../../../common/protocol/steps.ts'
import { PieceQueue } from '../../../common/runtime/event-loop.ts'
import { SerialQueue } from '../../../common/runtime/queue.ts'
import { checkHeader, checkSize, checkUnread, ownBatch } from './append-rules.ts'
import type { AppendOrigin } from './producer-state.ts'
import { invalid, RecordCheck, type RecordRules, recordRules } from './record-check.ts'

/** Most bytes that a codec gets at once. They take a few milliseconds. */
const MAX_BYTES_AT_ONCE = 256 * 1024
/** Most bytes that they may become if they are only checked. */
const MAX_CHECKED_BYTES_AT_ONCE = 1024 * 1024
/** Most bytes that are checked in one turn of the event loop if they are not compressed. */
const MAX_PLAIN_BYTES_AT_ONCE = 4 * 1024 * 1024
const RECORDS_PER_TURN = 20_000
/** A batch that decompresses to more is refused if the topic needs its records, and otherwise stored unread. */
const MAX_DECOMPRESSED_BYTES = 128 * 1024 * 1024

/**
 * `message.timestamp.before.max.ms` is the largest long by default. Earliest timestamps below this value mean "no
 * limit".
 */
const NEVER_TOO_EARLY = -(2 ** 62)

/** The whole process decompresses one large batch at a time, which limits the memory for it. */
const largeBatches = new SerialQueue(100_000)
/** Has at most one batch of each partition. Its clock counts bytes, so that the simulation can repeat it. */
const smallBatches = new PieceQueue({ monotonicMs: () => workedBytes / MAX_BYTES_AT_ONCE })
let workedBytes = 0
/** Starting a codec takes as long as checking this many bytes. */
const BATCH_COST_BYTES = 8 * 1024

/** Records to append, with the topic's configuration and the time when they arrived. */
export interface ToAppend {
  readonly records: Buffer
  readonly origin: AppendOrigin
  readonly config: TopicConfig
  readonly nowMs: number
  /** The batch waits for this, and later batches wait with it. It must not reject. */
  readonly after?: Promise<void> | undefined
}

export class AppendPreparation {
  /** Settles when all batches so far have been appended. Undefined if no batch is being prepared. */
  #underWay: Promise<unknown> | undefined

  /**
   * Prepares the batch in `records`, passes it to `append` and returns the result. Returns a promise if this batch or
   * an earlier one takes longer. Throws or rejects with the errors of checkHeader, ownBatch, RecordCheck and
   * `append`.
   */
  run<T>(batch: ToAppend, append: (batch: BatchView) => T): T | Promise<T> {
    const before = batch.after === undefined ? this.#underWay : Promise.all([this.#underWay, batch.after])
    if (before !== undefined)
      return this.#later(
        before.then(() => prepareBatch(batch)),
        append,
      )
    const ready = prepareBatch(batch)
    return ready instanceof Promise ? this.#later(ready, append) : append(ready)
  }

  /** Appends the batch once it is ready. Later batches wait for that. */
  #later<T>(ready: Promise<BatchView>, append: (batch: BatchView) => T): Promise<T> {
    const appended = ready.then(append)
    const settled: Promise<void> = appended.then(
      () => this.#leave(settled),
      () => this.#leave(settled),
    )
    this.#underWay = settled
    return appended
  }

  #leave(settled: Promise<unknown>): void {
    if (this.#underWay === settled) this.#underWay = undefined
  }
}

function prepareBatch({ records, origin, config, nowMs }: ToAppend): BatchView | Promise<BatchView> {
  if (origin === 'coordinator') return ownBatch(records, config)
  const batch = checkHeader(records, config)
  if (batch.timestampType === 'LogAppendTime') {
    if (batch.maxTimestamp < 0 || config.get('message.timestamp.type') === 'LogAppendTime') {
      throw new KafkaError('INVALID_TIMESTAMP', 'clients may not set the timestamp type LogAppendTime')
    }
    batch.setCreateTime()
  }
  return new BatchWork(batch, config, recordRules(config, nowMs)).run()
}

/** A batch whose records have to be checked or recompressed. */
class BatchWork {
  readonly #batch: BatchView
  readonly #config: TopicConfig
  readonly #rules: RecordRules
  readonly #source: Codec
  readonly #target: Codec
  /** The batch is compressed, and no setting of the topic needs its records. */
  readonly #isOnlyChecked: boolean
  #recompresses: boolean

  constructor(batch: BatchView, config: TopicConfig, rules: RecordRules) {
    this.#batch = batch
    this.#config = config
    this.#rules = rules
    this.#source = batch.codec ?? 'none'
    this.#target = targetCodec(config, this.#source)
    this.#recompresses = this.#source !== this.#target
    const hasRules = rules.needsKeys || rules.earliestMs > NEVER_TOO_EARLY
    this.#isOnlyChecked = this.#source !== 'none' && this.#source === this.#target && !hasRules
  }

  /** Returns the batch, checked and in the topic's codec. */
  run(): BatchView | Promise<BatchView> {
    const checks = this.#config.get('compression.check.enable')
    if (this.#isOnlyChecked && !checks) return checkUnread(this.#batch, this.#rules.latestMs)
    if (this.#source !== 'none' || this.#target !== 'none') return this.#withCodec(checks)
    if (this.#batch.sizeBytes > MAX_PLAIN_BYTES_AT_ONCE) return this.#inPortions()
    const inPlace = new RecordCheck(this.#batch, this.#batch.bytes, this.#rules, BATCH_HEADER_BYTES)
    inPlace.advance(Infinity)
    return this.#checked(inPlace, undefined)
  }

  async #withCodec(checks: boolean): Promise<BatchView> {
    try {
      if (checks && this.#source === 'lz4') {
        checkHeaderLikeJava(this.#batch.recordBytes)
        this.#recompresses ||= hasDependentBlocks(this.#batch.recordBytes)
      }
      const small = await smallBatches.run(() => this.#atOnce())
      if (small !== undefined) return small
      return await (this.#source === 'none' ? this.#inPortions() : largeBatches.run(() => this.#inPortions()))
    } catch (error) {
      const isBeyondLimits = error instanceof KafkaError && error.error === 'MESSAGE_TOO_LARGE'
      if (isBeyondLimits && this.#isOnlyChecked) return checkUnread(this.#batch, this.#rules.latestMs)
      throw invalid(error)
    }
  }

  /** Returns undefined if the work would block the event loop for too long. */
  #atOnce(): BatchView | undefined {
    const { recordBytes, recordCount } = this.#batch
    const changes = this.#recompresses
    if (recordBytes.length > MAX_BYTES_AT_ONCE || recordCount > RECORDS_PER_TURN) return undefined
    if (changes && this.#level !== undefined) return undefined
    let plain: Buffer | undefined
    try {
      plain = decompress(this.#source, recordBytes, changes ? MAX_BYTES_AT_ONCE : MAX_CHECKED_BYTES_AT_ONCE)
    } catch (error) {
      if (error instanceof OutputBoundError) return undefined
      throw error
    } finally {
      workedBytes += BATCH_COST_BYTES + 2 * recordBytes.length + (plain?.length ?? MAX_CHECKED_BYTES_AT_ONCE)
    }
    const check = new RecordCheck(this.#batch, plain, this.#rules, 0, this.#isOnlyChecked)
    check.advance(Infinity)
    return this.#checked(check, changes ? compress(this.#target, plain) : undefined)
  }

  async #inPortions(): Promise<BatchView> {
    await ownTurn()
    const plain = await decompressInBackground(this.#source, this.#batch.recordBytes, MAX_DECOMPRESSED_BYTES)
    const check = new RecordCheck(this.#batch, plain, this.#rules, 0, this.#isOnlyChecked)
    while (!check.advance(RECORDS_PER_TURN)) await ownTurn()
    if (!this.#recompresses) return this.#checked(check, undefined)
    return this.#checked(check, await compressInBackground(this.#target, plain, this.#level))
  }

  /**
   * The compression level of the topic. Undefined if it is the codec's default, which is fast enough for the event
   * loop.
   */
  get #level(): number | undefined {
    const codec = this.#target
    if (codec === 'none' || codec === 'snappy') return undefined
    const level = this.#config.get(`compression.${codec}.level`)
    return level === COMPRESSION_LEVELS[codec].default ? undefined : level
  }

  #checked(check: RecordCheck, recompressed: Buffer | undefined): BatchView {
    const batch = recompressed === undefined ? this.#batch : this.#with(recompressed)
    if (batch.maxTimestamp !== check.maxTimestamp) batch.setMaxTimestamp(check.maxTimestamp)
    return batch
  }

  #with(recompressed: Buffer): BatchView {
    checkSize(BATCH_HEADER_BYTES + recompressed.length, this.#config)
    return withCodec(this.#batch, this.#target, recompressed)
  }
}

/** Returns the codec in which the topic stores its batches (`compression.type`). */
function targetCodec(config: TopicConfig, source: Codec): Codec {
  const type = config.get('compression.type')
  if (type === 'producer') return source
  return type === 'uncompressed' ? 'none' : type
}
