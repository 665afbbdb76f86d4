/**
 * Runs the window of one share group on the leader of a partition: with the log, the clock, the coordinator that stores
 * it, and the dead letters.
 *
 * It claims the stored state with a new token, which shuts out earlier leaders. A delivery or an acknowledgement is
 * answered only after a write with that token. So a former leader cannot hand out a record that was accepted elsewhere.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { ShareProgress } from '../../../common/protocol/share-state.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { BatchRepairs } from '../../replication/batch-repairs.ts'
import { notLeader } from '../../replication/not-leader.ts'
import type { Partition } from '../../replication/partition.ts'
import type { Acknowledgement } from './acknowledgements.ts'
import type { DeadLetters } from './dead-letters.ts'
import { STATE } from './record-states.ts'
import { ShareDelay } from './share-delay.ts'
import { firstOffset, readBatches, withinLog } from './share-log.ts'
import type { ShareSettings } from './share-settings.ts'
import { type Acquisition, ShareWindow } from './share-window.ts'
import type { StateClient } from './state-client.ts'
import type { WindowMemory } from './window-memory.ts'

export interface SharePartitionOptions {
  readonly groupId: string
  readonly partition: Partition
  readonly token: string
  readonly settings: () => ShareSettings
  readonly states: Pick<StateClient, 'turn' | 'send'>
  readonly letters: Pick<DeadLetters, 'write'>
  readonly repairs: Pick<BatchRepairs, 'suspect'>
  readonly memory: WindowMemory
  readonly clock: Clock
  readonly logger: Logger
  readonly onClose: () => void
}

/** After these errors of the coordinator, another attempt would fail too. */
const FINAL: ReadonlySet<string> = new Set(['FENCED_STATE_EPOCH', 'GROUP_ID_NOT_FOUND', 'POLICY_VIOLATION'])
const [FIRST_RETRY_MS, MAX_STORE_RETRY_MS, MAX_LETTER_RETRY_MS] = [10, 100, 2000]
/** How long a client waits for a write. The write itself is repeated while this broker leads. */
const STORE_PATIENCE_MS = 5000
const MAX_READS_AT_ONCE = 50
const MAX_LETTER_TOPICS = 10

export class SharePartition {
  readonly #options: SharePartitionOptions
  readonly #closing = new AbortController()
  /** The sessions that have this partition. */
  readonly #watchers = new Set<() => void>()
  readonly #delay = new ShareDelay()
  /** What `memory` has counted for the window. */
  #bytes = 0
  /** Undefined until the state is loaded. */
  #window: ShareWindow | undefined
  #error: KafkaError | undefined
  #sequence = 0
  #isDirty = false
  #isStoring = false
  /** Those who wait for the next write that begins. */
  #unstored = new Set<(error?: KafkaError) => void>()
  #isWritingLetters = false
  #deadLetterError = ''
  #letterTopics: string[] = []
  #timer: { readonly dueMs: number; readonly cancel: () => void } | undefined
  /** The disk, the bucket or a repair has yet to deliver the next records. */
  #isCold = false
  /** From the last read, to size the next one. */
  #bytesPerRecord = 100

  constructor(options: SharePartitionOptions) {
    this.#options = options
    options.partition.subscribe(this)
    this.#load().catch((error: unknown) => this.#fail(error))
  }

  /** Why this object no longer serves. */
  get error(): KafkaError | undefined {
    return this.#error
  }

  get topic(): string {
    return this.#options.partition.topic
  }

  /** Whether nothing would be lost if this object were closed. */
  get isIdle(): boolean {
    const hasLocks = (this.#window?.count(STATE.acquired) ?? 0) > 0
    return !hasLocks && !this.#isStoring && !this.#isWritingLetters && this.#watchers.size === 0
  }

  /** Calls `wake` after each change that may make records available. Returns the function that ends this. */
  watch(wake: () => void): () => void {
    this.#watchers.add(wake)
    return () => this.#watchers.delete(wake)
  }

  /** If not, the watchers learn when that changes. Nobody tells them when other windows make room. */
  get mayHaveRecords(): boolean {
    return this.#options.memory.isFull || (this.#hasAvailable() && !this.#isCold)
  }

  #hasAvailable(): boolean {
    return (this.#window?.nextAvailable() ?? Infinity) < this.#readableEnd()
  }

  progressed(): void {
    const { partition } = this.#options
    if (!partition.isLeader) this.close(notLeader(partition, 'its leader has changed'))
    else if (this.#watchers.size > 0 && this.#hasAvailable()) this.#wake()
  }

  /** Looks again at what was held back, as after a change of the group's settings. */
  review(): void {
    this.#delay.lift()
    this.progressed()
  }

  close(error: KafkaError): void {
    if (this.#error !== undefined) return
    this.#error = error
    this.#options.partition.unsubscribe(this)
    this.#options.onClose()
    this.#countBytes(0)
    this.#timer?.cancel()
    this.#closing.abort(error)
    for (const settle of this.#unstored) settle(error)
    this.#wake()
  }

  /** About how many bytes a fetch could get, up to `maxBytes`. */
  availableBytes(maxBytes: number): number {
    const { partition } = this.#options
    const offset = Math.max(this.#window?.nextAvailable() ?? Infinity, partition.log.logStartOffset)
    if (offset >= this.#readableEnd()) return 0
    const how = { lastFetchedEpoch: -1, minOneBatch: true, replica: undefined, sizeOnly: true }
    const read = partition.fetch({
      ...how,
      offset,
      maxBytes,
      readCommitted: this.#options.settings().readCommitted,
    })
    return read.cold === undefined ? read.sizeBytes : maxBytes
  }

  /**
   * Locks records, and returns their whole batches. They may be sent after `stored`. Otherwise call `giveBack`. Throws
   * the errors of Fetch if it has locked nothing.
   */
  acquire(acquisition: Acquisition, maxBytes: number, minOneBatch: boolean): Buffer[] {
    const window = this.#window
    const batches: Buffer[] = []
    if (window === undefined) return batches
    const skipped =
      this.#skipDeleted(window) + this.#take(window, acquisition, { maxBytes, minOneBatch }, batches)
    if (skipped > 0) this.#store()
    this.#countBytes(window.bytes)
    this.#setTimer(window)
    return batches
  }

  /** Returns how many offsets it has passed over. */
  #take(
    window: ShareWindow,
    acquisition: Acquisition,
    limits: { readonly maxBytes: number; readonly minOneBatch: boolean },
    taken: Buffer[],
  ): number {
    const { clock, settings } = this.#options
    const [nowMs, end] = [clock.monotonicMs(), this.#readableEnd()]
    let [offset, left, skipped] = [window.nextAvailable(0, acquisition.memberId), limits.maxBytes, 0]
    for (let reads = 0; offset < end && acquisition.wanted > 0; reads++) {
      if (reads === MAX_READS_AT_ONCE) {
        this.#wakeAfter(clock.sleep(1, this.#closing.signal))
        break
      }
      const read = this.#read(
        offset,
        Math.min(left, acquisition.wanted * this.#bytesPerRecord),
        taken.length > 0,
      )
      if (read === undefined) break
      for (const batch of read.batches) {
        const [from, to] = [batch.baseOffset, batch.lastOffset + 1]
        const hasRecords = read.hasRecords(batch)
        if (offset < from || !hasRecords) skipped += window.skip(offset, hasRecords ? from : to)
        offset = to
        if (!hasRecords) continue
        if (from > window.endOffset || from >= end) return skipped
        if (from === window.endOffset && this.#delay.holds(batch, settings().delayMs, this.#logEnd(), clock))
          return skipped
        if (batch.sizeBytes > left && !(limits.minOneBatch && taken.length === 0)) return skipped
        if (window.acquire(acquisition, from, to, nowMs) > 0) {
          taken.push(batch.bytes)
          left -= batch.sizeBytes
          this.#bytesPerRecord = Math.ceil(batch.sizeBytes / batch.recordCount)
        }
        if (acquisition.wanted <= 0 || left <= 0) return skipped
      }
      offset = window.nextAvailable(Math.max(offset, window.startOffset), acquisition.memberId)
    }
    return skipped
  }

  /** Undefined if there is nothing to read now. If the fetch has records already, an error is left to the next one. */
  #read(offset: number, maxBytes: number, hasRecords: boolean) {
    const { partition, repairs, settings } = this.#options
    if (this.#isCold) return undefined
    try {
      const read = readBatches(
        partition,
        { offset, maxBytes, readCommitted: settings().readCommitted },
        repairs,
      )
      if (!(read instanceof Promise)) return read.batches.length > 0 ? read : undefined
      this.#wakeAfter(read)
    } catch (error) {
      if (!hasRecords) throw error
    }
    return undefined
  }

  #wakeAfter(wait: Promise<unknown>): void {
    const end = (): void => {
      this.#isCold = false
      this.#wake()
    }
    this.#isCold = true
    wait.then(end, end)
  }

  #skipDeleted(window: ShareWindow): number {
    const { logStartOffset } = this.#options.partition.log
    const { startOffset } = window
    const offsets = logStartOffset > startOffset ? window.skip(startOffset, logStartOffset) : 0
    if (offsets === 0) return 0
    window.totals.expired += offsets
    this.#options.logger.warn(
      { startOffset, logStartOffset, offsets },
      'records were deleted before their share group had them',
    )
    return offsets
  }

  giveBack(acquisition: Acquisition): void {
    this.#window?.giveBack(acquisition)
    this.#countBytes(this.#window?.bytes ?? 0)
    this.#wake()
  }

  /** Applies all acknowledgements, or throws and applies none. They are safe after `stored`. */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[]): void {
    const window = this.#window
    if (window === undefined)
      throw new KafkaError('INVALID_RECORD_STATE', 'this leader has not delivered any records yet')
    try {
      window.acknowledge(memberId, acknowledgements, this.#options.clock.monotonicMs())
    } finally {
      this.#changed(window)
    }
  }

  interrupt(memberId: string): void {
    this.#window?.interrupt(memberId)
  }

  releaseAll(memberId: string, isLost: boolean): void {
    const lostMs = isLost ? this.#options.clock.monotonicMs() : undefined
    if (this.#window?.releaseAll(memberId, lostMs)) this.#changed(this.#window)
  }

  /** Finds out whether the offset was reset, or the group deleted. This object is then closed. */
  confirm(): void {
    if (this.#window !== undefined) this.#store()
  }

  /** Resolves when the coordinator's replicas have the present state, or with the reason why they may not have it. */
  stored(): Promise<KafkaError | undefined> {
    if (this.#error !== undefined) return Promise.resolve(this.#error)
    return new Promise((resolve) => {
      const settle = (error?: KafkaError): void => {
        cancel()
        this.#unstored.delete(settle)
        resolve(error)
      }
      const cancel = this.#options.clock.after(STORE_PATIENCE_MS, () =>
        settle(
          new KafkaError(
            'COORDINATOR_NOT_AVAILABLE',
            `the state of the share group was not stored in ${STORE_PATIENCE_MS} ms`,
          ),
        ),
      )
      this.#unstored.add(settle)
      this.#store()
    })
  }

  #logEnd(): number {
    return this.#options.partition.readableEnd(undefined, this.#options.settings().readCommitted)
  }

  #readableEnd(): number {
    return this.#options.settings().isPaused ? 0 : Math.min(this.#logEnd(), this.#delay.end)
  }

  #wake(): void {
    for (const wake of this.#watchers) wake()
  }

  #countBytes(bytes: number): void {
    const counted = this.#error === undefined ? bytes : 0
    this.#options.memory.bytes += counted - this.#bytes
    this.#bytes = counted
  }

  #changed(window: ShareWindow): void {
    if (this.#error !== undefined) return
    this.#store()
    this.#countBytes(window.bytes)
    this.#setTimer(window)
    if (window.count(STATE.deadLettering) > 0 && !this.#isWritingLetters)
      this.#writeLetters(window).catch((error: unknown) => this.#fail(error))
    this.progressed()
  }

  #setTimer(window: ShareWindow): void {
    const { clock } = this.#options
    const dueMs = Math.min(window.dueMs, this.#delay.dueMs)
    if (dueMs >= (this.#timer?.dueMs ?? Infinity)) return
    this.#timer?.cancel()
    const cancel = clock.after(Math.max(1, Math.ceil(dueMs - clock.monotonicMs())), () => {
      this.#timer = undefined
      if (clock.monotonicMs() >= this.#delay.dueMs) this.review()
      if (window.expire(clock.monotonicMs())) this.#changed(window)
      else this.#setTimer(window)
    })
    this.#timer = { dueMs, cancel }
  }

  async #load(): Promise<void> {
    const { partition, settings, memory, clock, logger } = this.#options
    const stored = (await this.#untilSent(() => null))!
    const isNew = stored.startOffset < 0
    if (isNew)
      while (!partition.highWatermarkIsCurrent) await clock.sleep(FIRST_RETRY_MS, this.#closing.signal)
    const progress = isNew
      ? { ...stored, startOffset: await firstOffset(partition, settings(), clock.now()) }
      : withinLog(partition, stored)
    if (!isNew && progress !== stored)
      logger.warn(
        { from: stored.startOffset, to: progress.startOffset },
        'the share group was ahead of the log, and goes back',
      )
    const storedMs = clock.monotonicMs() - Math.max(0, clock.now() - progress.timestampMs)
    this.#letterTopics = progress.letterTopics
    if (progress.deadLetters > 0) this.#noteLetterTopic(settings())
    this.#window = new ShareWindow(progress, storedMs, () => memory.narrowed(settings()))
    this.#changed(this.#window)
    this.#wake()
  }

  #store(): void {
    this.#isDirty = true
    if (!this.#isStoring) this.#storeAll().catch((error: unknown) => this.#fail(error))
  }

  /** One write is under way at a time, and the next one has all changes since. */
  async #storeAll(): Promise<void> {
    this.#isStoring = true
    await Promise.resolve()
    while (this.#isDirty) {
      let covered: ((error?: KafkaError) => void)[] = []
      await this.#untilSent(() => {
        this.#isDirty = false
        covered = [...this.#unstored]
        return this.#progress(this.#window!)
      })
      for (const settle of covered) settle()
    }
    this.#isStoring = false
  }

  #progress(window: ShareWindow): ShareProgress {
    const { clock, partition } = this.#options
    return {
      startOffset: window.startOffset,
      ...window.encode(clock.monotonicMs()),
      timestampMs: clock.now(),
      lastEpoch:
        window.endOffset > partition.log.logStartOffset ? partition.log.epochAt(window.endOffset - 1) : -1,
      ...window.totals,
      deadLetterError: this.#deadLetterError,
      letterTopics: this.#letterTopics,
    }
  }

  async #untilSent(progress: () => ShareProgress | null): Promise<ShareProgress | null> {
    const { groupId, partition, token, states, clock, logger } = this.#options
    const { signal } = this.#closing
    for (let retryMs = FIRST_RETRY_MS; ; retryMs = Math.min(2 * retryMs, MAX_STORE_RETRY_MS)) {
      await states.turn(groupId)
      signal.throwIfAborted()
      const { topicId, index, leaderEpoch } = partition
      const entry = {
        groupId,
        topicId,
        partition: index,
        leaderEpoch,
        token,
        sequence: this.#sequence++,
        progress: progress(),
      }
      try {
        return await states.send(entry)
      } catch (error) {
        if (error instanceof KafkaError && FINAL.has(error.error)) throw error
        if (retryMs === FIRST_RETRY_MS)
          logger.debug({ err: error }, 'the state of a share group is not stored yet')
      }
      await clock.sleep(retryMs, signal)
    }
  }

  /** A record is stored as dead-lettering before its letter is written, and as done after. So a crash may repeat a letter. */
  async #writeLetters(window: ShareWindow): Promise<void> {
    const { groupId, partition, letters, clock } = this.#options
    this.#isWritingLetters = true
    for (let retryMs = FIRST_RETRY_MS; window.count(STATE.deadLettering) > 0;) {
      const failed = window.deadLetters()
      const unstored = await this.stored()
      this.#closing.signal.throwIfAborted()
      if (unstored !== undefined) continue
      const settings = this.#options.settings()
      try {
        const count = await letters.write({ groupId, partition, settings }, failed)
        this.#noteLetterTopic(settings)
        window.endDeadLetters(failed.slice(0, count).map(({ offset }) => offset))
        this.#deadLetterError = ''
        retryMs = FIRST_RETRY_MS
        this.#changed(window)
      } catch (error) {
        this.#noteLetterError((error as Error).message)
        await clock.sleep((retryMs = Math.min(4 * retryMs, MAX_LETTER_RETRY_MS)), this.#closing.signal)
      }
    }
    this.#isWritingLetters = false
  }

  #noteLetterTopic({ deadLetterTopic: topic }: ShareSettings): void {
    if (topic !== '' && !this.#letterTopics.includes(topic))
      this.#letterTopics = [...this.#letterTopics, topic].slice(-MAX_LETTER_TOPICS)
  }

  #noteLetterError(reason: string): void {
    if (reason !== this.#deadLetterError)
      this.#options.logger.warn(
        { reason },
        'dead letters cannot be written, so their records stay in the queue',
      )
    this.#deadLetterError = reason
  }

  #fail(error: unknown): void {
    if (this.#error !== undefined) return
    const { logger, partition } = this.#options
    if (!(error instanceof KafkaError)) logger.error({ err: error }, 'a share partition failed unexpectedly')
    const isFenced = !(error instanceof KafkaError) || error.error === 'FENCED_STATE_EPOCH'
    this.close(isFenced ? notLeader(partition, 'the state of the share group must be loaded again') : error)
  }
}
