/**
 * Reads records: as a member of a group (`subscribe`), or from partitions of its own choice (`assign`).
 *
 *   const consumer = new Consumer(cluster, { groupId: 'billing', autoOffsetReset: 'earliest' })
 *   consumer.subscribe(['orders'])
 *   for await (const { key, value } of consumer) await bill(key, value)
 *
 * Fetches and heartbeats run in the background. Rebalance listeners and auto commits run only while the application asks
 * for more records. Brokers that go away cause no error: the consumer waits for the next leader or coordinator. A poll
 * throws only what needs a person, such as a missing right or a damaged batch. The application may poll again after that.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { inspect } from 'node:util'

import { KafkaError } from '../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { aborted } from '../../common/runtime/aborted.ts'
import { partitionName } from '../admin/leaders.ts'
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.ts'
import { ClosedError } from '../errors.ts'
import { Background } from './background.ts'
import { Fetcher } from './fetcher.ts'
import { ClassicMember } from './group/classic-member.ts'
import { ConsumerMember } from './group/consumer-member.ts'
import { type GroupMetadata, type Member, outsider } from './group/member.ts'
import { CommitFailedError, GroupOffsets, type PartitionOffset } from './group/offsets.ts'
import { Ownership, type RebalanceListeners, without } from './group/ownership.ts'
import { type ConsumerOptions, type ConsumerSettings, settingsOf } from './options.ts'
import type { ConsumedRecord, Place } from './partition-reader.ts'
import { Readers } from './readers.ts'
import { StartOffsets } from './start-offsets.ts'
import { type TopicPattern, TopicWatch } from './topic-watch.ts'

export { consumerOptionsOf } from './options.ts'
export type { ConsumedRecord, ConsumerOptions, GroupMetadata, PartitionOffset, Place, RebalanceListeners }

export interface PollOptions {
  /** Default: no limit. */
  readonly timeoutMs?: number | undefined
  /** Ends the wait. The poll then returns no records. */
  readonly signal?: AbortSignal | undefined
  /** Replaces `maxPollRecords`. */
  readonly maxRecords?: number | undefined
}

/** While records are at hand, the consumer lets the event loop turn this often, for heartbeats and the next fetch. */
const TURN_MS = 5
const CLOSE_TIMEOUT_MS = 30_000

export class Consumer implements AsyncIterable<ConsumedRecord> {
  readonly settings: ConsumerSettings
  readonly #background: Background
  readonly #readers: Readers
  readonly #watch: TopicWatch
  readonly #offsets: GroupOffsets
  readonly #ownership: Ownership
  #member: Member | undefined
  #idleCheck: NodeJS.Timeout | undefined
  #isPolling = false
  #polledMs = Infinity
  #turnEndsMs = 0
  #autoCommitMs = Infinity
  #commitsOnClose = true
  #closing: Promise<void> | undefined

  /** Connects only when it has topics. Throws a RangeError if an option is wrong. */
  constructor(cluster: Cluster, options: ConsumerOptions = {}) {
    this.settings = settingsOf(options)
    const background = (this.#background = new Background(cluster, this.settings))
    this.#offsets = new GroupOffsets(background)
    this.#readers = new Readers(background, () => fetcher.planSoon())
    this.#ownership = new Ownership(background, this.#readers, () => this.#finishCommits())
    this.#watch = new TopicWatch(background, () => {
      fetcher.onMetadata()
      this.#member?.onMetadata()
    })
    const committed = this.settings.groupId === undefined ? undefined : this.#offsets
    const starts = new StartOffsets(background, this.#readers, committed)
    const fetcher: Fetcher = new Fetcher(background, this.#readers, this.#watch, starts)
    this.#scheduleAutoCommit()
  }

  /** Joins the group at the next poll. Another call replaces the topics and the listeners. */
  subscribe(topics: string | readonly string[] | TopicPattern, listeners: RebalanceListeners = {}): void {
    this.#needGroup('subscribe')
    const wanted = typeof topics === 'string' ? [topics] : 'map' in topics ? [...new Set(topics)] : topics
    if (Array.isArray(wanted) && (wanted.length === 0 || wanted.includes('')))
      throw new RangeError('subscribe needs the name of at least one topic, and no empty name.')
    if (this.#member === undefined && this.assignment().length > 0)
      throw new RangeError('This consumer has partitions from assign. Call assign([]) before subscribe.')
    this.#ownership.listeners = listeners
    this.#watch.watch(wanted)
    if (this.#member !== undefined) return
    const Kind = this.settings.groupProtocol === 'classic' ? ClassicMember : ConsumerMember
    this.#member = this.#offsets.member = new Kind(this.#background, this.#ownership, this.#watch).start()
    const checkMs = Math.min(this.settings.maxPollIntervalMs / 4, 1000)
    this.#idleCheck = setInterval(() => this.#leaveIfIdle(), checkMs).unref()
  }

  /** Gives up the partitions as in a rebalance, and leaves the group. */
  async unsubscribe(): Promise<void> {
    const member = this.#member
    if (member === undefined) return
    clearInterval(this.#idleCheck)
    await this.#ownership.giveUpAll()
    member.stop()
    await member.leave('the consumer is closed or has unsubscribed')
    await this.#ownership.giveUpAll()
    this.#member = this.#offsets.member = undefined
    this.#watch.othersTopics = []
    if (this.#closing === undefined) this.#watch.watch([])
  }

  /**
   * Reads exactly these partitions from now on, without a membership. Partitions that the consumer has already keep their
   * positions. New ones start at `offset`, or at the group's committed offset, or where `autoOffsetReset` says.
   */
  assign(partitions: readonly (TopicPartition & { readonly offset?: Place })[]): void {
    this.#needOpen()
    if (this.#member !== undefined)
      throw new RangeError('This consumer has a subscription. Call unsubscribe before assign.')
    for (const one of partitions) {
      if (!one.topic || !Number.isInteger(one.partition) || one.partition < 0)
        throw new RangeError(
          `${partitionName(one)} is no partition. It needs a topic and a number from 0 on.`,
        )
      if (one.offset !== undefined) checkPlace(one, one.offset)
    }
    this.#readers.remove(without(this.assignment(), partitions))
    this.#readers.add(partitions)
    for (const one of partitions) if (one.offset !== undefined) this.seek(one, one.offset)
    this.#watch.watch([...new Set(partitions.map(({ topic }) => topic))])
  }

  assignment(): TopicPartition[] {
    return this.#ownership.partitions
  }

  /** The next record of the partition comes from this place. Throws a RangeError if the partition is not assigned. */
  seek(partition: TopicPartition, place: Place): void {
    this.#readers.move(this.#readers.get(partition), checkPlace(partition, place))
  }

  /** The offset of the next record that the application gets. Waits if a broker must be asked for it. */
  position(partition: TopicPartition, options: RetryOptions = {}): Promise<number> {
    const { cluster } = this.#background
    const attempt = async (): Promise<number> => {
      for (;;) {
        this.#background.signal.throwIfAborted()
        const reader = this.#readers.get(partition)
        if (reader.start === undefined) return reader.position
        this.#readers.throwFailure(reader)
        await this.#readers.changed(reader)
      }
    }
    return cluster.retry(`Finding the position of ${partitionName(partition)}`, attempt, options)
  }

  /** The positions that are known now. `commit` takes them, and so does the producer's `sendOffsets`. */
  positions(): PartitionOffset[] {
    return this.#readers
      .all()
      .filter(({ start }) => start === undefined)
      .map(({ topic, partition, position, epoch }) => ({
        topic,
        partition,
        offset: position,
        leaderEpoch: epoch,
      }))
  }

  /** How many offsets lie between the position and the end, by the latest fetch. Undefined before the first one. */
  lag(partition: TopicPartition): number | undefined {
    const { start, position, endOffset } = this.#readers.get(partition)
    return start !== undefined || endOffset === undefined ? undefined : Math.max(0, endOffset - position)
  }

  /** Polls return no records of these partitions (default: all). A partition that a later rebalance assigns is not paused. */
  pause(partitions: readonly TopicPartition[] = this.assignment()): void {
    this.#readers.setPaused(partitions, true)
  }

  resume(partitions: readonly TopicPartition[] = this.assignment()): void {
    this.#readers.setPaused(partitions, false)
  }

  paused(): TopicPartition[] {
    return this.assignment().filter((partition) => this.#readers.get(partition).isPaused)
  }

  /**
   * Waits for records. It returns none if the time is up, if the consumer is closed meanwhile, or if a position has moved
   * past offsets without records for the application, such as the marker of a transaction.
   */
  async poll({
    timeoutMs = Infinity,
    signal,
    maxRecords = this.settings.maxPollRecords,
  }: PollOptions = {}): Promise<ConsumedRecord[]> {
    this.#needOpen()
    if (this.#isPolling)
      throw new RangeError('Another poll of this consumer is under way. Wait for it first.')
    if (!(maxRecords >= 1)) throw new RangeError(`maxRecords is ${maxRecords}. It must be at least 1.`)
    const { pollBell } = this.#background
    const deadlineMs = performance.now() + timeoutMs
    this.#isPolling = true
    try {
      if (performance.now() >= this.#turnEndsMs) {
        await nextTurn()
        this.#turnEndsMs = performance.now() + TURN_MS
      }
      for (;;) {
        while (this.#closing === undefined && this.#ownership.hasChanges) await this.#ownership.runChanges()
        if (this.#closing !== undefined || signal?.aborted) return []
        const records = this.#take(maxRecords)
        if (records !== undefined) return records
        const nowMs = performance.now()
        if (!(nowMs < deadlineMs)) return []
        signal?.addEventListener('abort', pollBell.ring)
        await pollBell.wait(Math.min(deadlineMs - nowMs, Math.max(TURN_MS, this.#autoCommitMs - nowMs)))
        signal?.removeEventListener('abort', pollBell.ring)
      }
    } finally {
      this.#isPolling = false
      this.#polledMs = performance.now()
    }
  }

  /**
   * The records one by one, until the consumer is closed or the signal is aborted. The position moves with each record, so
   * `commit`, `seek`, `pause` and `break` inside the loop are exact.
   */
  records({ signal }: Pick<PollOptions, 'signal'> = {}): AsyncIterableIterator<ConsumedRecord> {
    const isOver = (): boolean => this.#closing !== undefined || signal?.aborted === true
    const wait = async (): Promise<IteratorResult<ConsumedRecord>> => {
      while (!isOver()) {
        const [value] = await this.poll({ signal, maxRecords: 1 })
        if (value !== undefined) return { value, done: false }
      }
      return { value: undefined, done: true }
    }
    return {
      next: () => {
        const value = this.#needsPoll() || isOver() ? undefined : this.#readers.next()
        return value === undefined ? wait() : Promise.resolve({ value, done: false })
      },
      [Symbol.asyncIterator]() {
        return this
      },
    }
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<ConsumedRecord> {
    return this.records()
  }

  /**
   * Commits these offsets, or the positions. It waits through rebalances and changes of the coordinator. It throws a
   * CommitFailedError if the member has lost one of the partitions.
   */
  async commit(offsets: readonly PartitionOffset[] = this.positions()): Promise<void> {
    const groupId = this.#needGroup('commit', { whileClosing: true })
    const commits = offsets.map((offset) => {
      checkOffset(offset, offset.offset)
      const reader = this.#readers.find(offset)
      const isOwned = (): boolean =>
        this.#member === undefined ||
        (!this.#ownership.isLost && reader !== undefined && reader === this.#readers.find(offset))
      if (!isOwned()) throw new CommitFailedError(groupId, offset)
      return { ...offset, topicId: reader?.topicId ?? ZERO_UUID, isOwned }
    })
    if (commits.length > 0) await this.#offsets.commit(commits)
  }

  /** The group's offsets of these partitions (default: the assigned ones). A partition without one is left out. */
  async committed(
    partitions: readonly TopicPartition[] = this.assignment(),
  ): Promise<Required<PartitionOffset>[]> {
    this.#needGroup('committed', { whileClosing: true })
    return this.#offsets.committed(partitions)
  }

  /** For the producer's `sendOffsets`. */
  groupMetadata(): GroupMetadata {
    this.#needGroup('groupMetadata', { whileClosing: true })
    return this.#member?.identity ?? outsider(this.#background)
  }

  /**
   * Gives up the partitions, commits if `autoCommit` is on, and leaves the group. The cluster stays open. Pass
   * `commit: false` if the application has failed to process the last records that it got.
   */
  close({ timeoutMs = CLOSE_TIMEOUT_MS, commit = true } = {}): Promise<void> {
    this.#commitsOnClose &&= commit
    // A listener that `close` calls must see the consumer as closing.
    this.#closing ??= Promise.resolve().then(() => this.#close(timeoutMs))
    this.#background.pollBell.ring()
    return this.#closing
  }

  async #close(timeoutMs: number): Promise<void> {
    const background = this.#background
    const timer = setTimeout(() => background.stop(), Math.min(timeoutMs, 2 ** 31 - 1))
    const work = this.#member === undefined ? this.#finishCommits() : this.unsubscribe()
    await Promise.race([work, aborted(background.signal)])
    clearTimeout(timer)
    background.stop()
    this.#readers.remove(this.assignment())
    this.#ownership.throwListenerFailure()
  }

  /** Returns undefined if the poll must wait. */
  #take(maxRecords: number): ConsumedRecord[] | undefined {
    const readers = this.#readers
    this.#ownership.throwListenerFailure()
    this.#background.throwFailure()
    this.#background.signal.throwIfAborted()
    readers.throwFailure()
    if (performance.now() >= this.#autoCommitMs) void this.#autoCommit()
    const records: ConsumedRecord[] = []
    readers.hasMoved = false
    for (let record; records.length < maxRecords && (record = readers.next()) !== undefined;)
      records.push(record)
    return records.length > 0 || readers.hasMoved ? records : undefined
  }

  /** Whether more is due than handing out a record. */
  #needsPoll(): boolean {
    return (
      this.#isPolling ||
      this.#ownership.hasChanges ||
      this.#background.hasFailure ||
      performance.now() >= this.#turnEndsMs
    )
  }

  #scheduleAutoCommit(): void {
    if (this.settings.autoCommit) this.#autoCommitMs = performance.now() + this.settings.autoCommitIntervalMs
  }

  async #autoCommit(): Promise<void> {
    this.#scheduleAutoCommit()
    try {
      await this.commit()
    } catch (error) {
      this.#background.warn(
        `The auto commit failed, so records may be read again: ${error instanceof KafkaError ? error.text : String(error)}`,
      )
    }
  }

  #finishCommits(): Promise<void> {
    return this.settings.autoCommit && this.#commitsOnClose
      ? this.#autoCommit().then(() => this.#offsets.settled())
      : this.#offsets.settled()
  }

  #leaveIfIdle(): void {
    const { groupId, maxPollIntervalMs } = this.settings
    if (this.#isPolling || performance.now() - this.#polledMs <= maxPollIntervalMs) return
    this.#polledMs = Infinity
    const reason = `the application has not polled for ${maxPollIntervalMs} ms`
    this.#background.warn(
      `Leaving group ${groupId}, because ${reason}. Raise max.poll.interval.ms or lower max.poll.records.`,
    )
    void this.#member?.leave(reason)
  }

  #needOpen(): void {
    if (this.#closing !== undefined) throw new ClosedError()
  }

  #needGroup(call: string, { whileClosing = false } = {}): string {
    if (!whileClosing) this.#needOpen()
    if (this.settings.groupId === undefined)
      throw new RangeError(`${call} needs the option groupId (group.id).`)
    return this.settings.groupId
  }
}

function checkPlace(partition: TopicPartition, place: Place): Place {
  if (
    place !== 'earliest' &&
    place !== 'latest' &&
    !Number.isSafeInteger((place as { timestamp?: number } | null)?.timestamp)
  )
    checkOffset(partition, place)
  return place
}

function checkOffset(partition: TopicPartition, offset: unknown): void {
  if (!Number.isSafeInteger(offset) || (offset as number) < 0)
    throw new RangeError(
      `${inspect(offset)} is no offset for ${partitionName(partition)}. It must be a whole number from 0 on.`,
    )
}
