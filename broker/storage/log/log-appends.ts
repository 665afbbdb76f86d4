/** Checks and stamps the batches that a partition's log gets from producers, from its leader or from a mirror. log-writer.ts writes them. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { type BatchView, stampBatch } from '../../../common/protocol/record-batch.ts'
import { isSealed } from '../../../common/protocol/sealed-batch.ts'
import { type Outcome, promised } from '../../../common/runtime/outcome.ts'
import { AppendPreparation } from './append-preparation.ts'
import { checkCopied, checkReplicated } from './append-rules.ts'
import type { LogFlusher } from './log-flusher.ts'
import type { LogGuard } from './log-guard.ts'
import type { LogSegments } from './log-segments.ts'
import type { LogWriter } from './log-writer.ts'
import type { AppendInfo, AppendOutcome, PartitionLog, PartitionLogOptions } from './partition-log.ts'
import type { ProducerAppend } from './producer-state.ts'

interface LogAppendsOptions extends Pick<PartitionLogOptions, 'clock' | 'health' | 'recent'> {
  readonly guard: LogGuard
  readonly segments: LogSegments
  readonly writer: LogWriter
  readonly flusher: LogFlusher
}

/** The result for a batch that was appended now, so not for a duplicate. */
export function appendInfo(
  batch: BatchView,
  offsets: Pick<AppendInfo, 'baseOffset' | 'lastOffset' | 'logStartOffset'>,
): AppendInfo {
  return {
    baseOffset: offsets.baseOffset,
    lastOffset: offsets.lastOffset,
    logAppendTimeMs: batch.timestampType === 'LogAppendTime' ? batch.maxTimestamp : -1,
    logStartOffset: offsets.logStartOffset,
    duplicate: false,
    sizeBytes: batch.sizeBytes,
  }
}

export class LogAppends {
  readonly #log: PartitionLog
  readonly #options: LogAppendsOptions
  readonly #preparation = new AppendPreparation()

  constructor(log: PartitionLog, options: LogAppendsOptions) {
    this.#log = log
    this.#options = options
  }

  /**
   * Appends a batch as the leader. Writes its offsets and the leader epoch into the batch itself. `outcome` resolves
   * when the batch is in the file.
   *
   * If an idempotent producer sends a batch again, returns the offsets of the first time. Rejects with the errors of
   * AppendPreparation and ProducerState, or with KAFKA_STORAGE_ERROR.
   */
  beginAppend(records: Buffer, leaderEpoch: number, append: ProducerAppend, outcome: AppendOutcome): void {
    const { guard, clock } = this.#options
    try {
      guard.mustBeUsable()
      const { origin = 'client' } = append
      const nowMs = clock.now()
      const after = origin === 'coordinator' ? undefined : this.#log.sealing.prepare()
      const toAppend = { records, origin, config: this.#log.topicConfig, nowMs, after, sender: append.sender }
      const staging = this.#preparation.run(toAppend, (batch) =>
        this.#stage(batch, leaderEpoch, append, nowMs, outcome),
      )
      if (staging instanceof Promise) staging.catch((error: unknown) => outcome.reject(error))
    } catch (error) {
      outcome.reject(error)
    }
  }

  /** If this throws, `outcome` is not called. */
  #stage(
    batch: BatchView,
    leaderEpoch: number,
    append: ProducerAppend,
    nowMs: number,
    outcome: AppendOutcome,
  ): void {
    const { guard, writer, health, clock } = this.#options
    guard.mustBeUsable()
    const { logStartOffset } = this.#log
    const repeated = batch.producerId < 0 ? undefined : writer.producers.check(batch, append)
    if (repeated !== undefined) {
      const { firstOffset, lastOffset, timestamp } = repeated
      const first = appendInfo(batch, { baseOffset: firstOffset, lastOffset, logStartOffset })
      const info = { ...first, logAppendTimeMs: timestamp, duplicate: true }
      this.#log.producers.changed()
      return writer.stage([], nowMs, this.#whenWritten(batch, info, outcome))
    }
    if (append.expectedEnd !== undefined) this.#mustEndAt(append.expectedEnd.offset)
    if (append.origin === 'coordinator') health.mustHaveSpace()
    else health.mustHaveRoom()
    const usesAppendTime = this.#log.topicConfig.get('message.timestamp.type') === 'LogAppendTime'
    if (usesAppendTime) batch.stampAppendTime(clock.now())
    const baseOffset = writer.nextOffset
    stampBatch(batch.buffer, batch.position, baseOffset, leaderEpoch)
    const info = appendInfo(batch, { baseOffset, lastOffset: batch.lastOffset, logStartOffset })
    const stored = append.origin === 'coordinator' ? batch : this.#log.sealing.seal(batch)
    writer.stage([stored], nowMs, this.#whenWritten(stored, info, outcome))
    if (stored.producerId >= 0) this.#log.producers.changed()
    if (append.endsTurn === true) writer.write()
  }

  #mustEndAt(offset: number | undefined): void {
    const { writer } = this.#options
    if (offset === writer.nextOffset) return
    throw new KafkaError(
      'OFFSET_OUT_OF_RANGE',
      `${this.#log.topic}-${this.#log.partition} ends at offset ${writer.nextOffset}, the request expects ${offset ?? 'no offset'}`,
    )
  }

  #whenWritten(batch: BatchView, info: AppendInfo, outcome: AppendOutcome): Outcome<void> {
    const { flusher, guard, recent } = this.#options
    const reject = (error: unknown): void => outcome.reject(error)
    const resolve = (): void => {
      const flushed = flusher.flushIfDue(this.#log.topicConfig)
      if (flushed === undefined) outcome.resolve(info)
      else flushed.then(() => outcome.resolve(info), reject)
      // Without followers, the high watermark has passed the batch by now.
      const isAwaited =
        this.#log.highWatermark <= info.lastOffset && info.lastOffset + 1 === this.#log.logEndOffset
      if (isAwaited && !info.duplicate && !guard.isClosed) recent.keep(this.#log, batch)
      if (flushed !== undefined) outcome.syncing?.(info)
    }
    return { resolve, reject }
  }

  /**
   * Appends what the leader has sent, with its offsets and epochs. Ignores an incomplete batch at the end. An empty
   * log begins with the first batch, even if that begins before the log start offset: the leader's log may begin
   * inside that batch.
   *
   * `writtenMs` is the source's `writtenMsAt`. Rejects with CORRUPT_MESSAGE if a batch is damaged or begins before the end of this log.
   */
  async appendAsFollower(records: Buffer, writtenMs?: number): Promise<void> {
    const { guard, health, writer, segments } = this.#options
    guard.mustBeUsable()
    health.mustHaveSpace()
    const { nextOffset } = writer
    const isEmpty = this.#log.logStartOffset === nextOffset
    const batches = checkReplicated(records, isEmpty ? 0 : nextOffset)
    const [first] = batches
    if (first === undefined) return
    if (batches.some(isSealed)) await this.#log.sealing.keepKeysOf(batches.filter(isSealed))
    if (first.baseOffset < nextOffset) await this.#log.truncateFullyAndStartAt(first.baseOffset)
    await this.#appendWithOffsets(batches)
    if (writtenMs !== undefined) guard.run(() => segments.backdate(first.baseOffset, writtenMs))
  }

  /**
   * Appends batches of another cluster as the leader. They keep their offsets, and get `leaderEpoch`. The topic must have
   * this `mirror.state`, and the log must end at `end`. After a failure, the log may have the first of the batches.
   */
  async appendCopied(records: Buffer, leaderEpoch: number, state: string, end?: number): Promise<AppendInfo> {
    const { guard, writer, health } = this.#options
    if (records.length > 0) await this.#log.sealing.prepare()
    guard.mustBeUsable()
    if (this.#log.topicConfig.get('mirror.state') !== state)
      throw new KafkaError('FENCED_STATE_EPOCH', `the mirror.state of ${this.#log.topic} is not ${state}`)
    if (end !== undefined || records.length > 0) this.#mustEndAt(end)
    const baseOffset = writer.nextOffset
    const batches = checkCopied(records, baseOffset)
    if (batches.some(({ isControl }) => !isControl)) health.mustHaveRoom()
    for (const batch of batches) stampBatch(batch.buffer, batch.position, batch.baseOffset, leaderEpoch)
    await this.#appendWithOffsets(
      batches.map((batch) =>
        batch.isControl || batch.recordCount === 0 ? batch : this.#log.sealing.seal(batch),
      ),
    )
    return {
      baseOffset,
      lastOffset: batches.at(-1)?.lastOffset ?? baseOffset - 1,
      logAppendTimeMs: -1,
      logStartOffset: this.#log.logStartOffset,
      duplicate: false,
      sizeBytes: records.length,
      recordCount: batches.reduce((sum, batch) => sum + (batch.isControl ? 0 : batch.recordCount), 0),
    }
  }

  async #appendWithOffsets(batches: readonly BatchView[]): Promise<void> {
    const { recent, writer, clock, flusher } = this.#options
    recent.forget(this.#log)
    await promised<void>((written) => writer.stage(batches, clock.now(), written))
    this.#log.producers.changed()
    const flushed = flusher.flushIfDue(this.#log.topicConfig)
    if (flushed !== undefined) await flushed
  }
}
