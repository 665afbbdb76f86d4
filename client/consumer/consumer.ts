/**
 * Reads records: as a member of a group (`subscribe`), or from partitions of its own choice (`assign`).
 *
 *   const consumer = new Consumer(cluster, { groupId: 'billing' })
 *   consumer.subscribe(['orders'])
 *   await consumer.run(({ key, value }) => bill(key, value))
 *
 * Fetches and heartbeats run in the background. Rebalance listeners and auto commits run only while the application asks
 * for more records. Brokers that go away cause no error: the consumer waits for the next leader or coordinator. A poll
 * throws only what needs a person, such as a missing right or a damaged batch. The application may poll again after that.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { inspect, types } from 'node:util'

import { KafkaError } from '../../common/protocol/errors.ts'
import { aborted } from '../../common/runtime/aborted.ts'
import { partitionName } from '../admin/leaders.ts'
import { checkCluster, type Cluster, type RetryOptions, type TopicPartition } from '../cluster.ts'
import { ClosedError } from '../errors.ts'
import { checkedOptions, kindOf, type OptionRules } from '../option-check.ts'
import { REBALANCE } from '../passing-errors.ts'
import { STOP_TIMEOUT_MS, withStop } from '../stop-signal.ts'
import { Background, TURN_MS } from './background.ts'
import { Batches } from './batches.ts'
import { Commits } from './commits.ts'
import { Fetcher } from './fetcher.ts'
import { ClassicMember } from './group/classic-member.ts'
import { ConsumerMember } from './group/consumer-member.ts'
import { type GroupMetadata, isOneOf, type Member, outsider } from './group/member.ts'
import { GroupOffsets, type PartitionOffset } from './group/offsets.ts'
import { Ownership, type RebalanceListeners, without } from './group/ownership.ts'
import { HandlerLoop } from './handler-loop.ts'
import { type ConsumerOptions, type ConsumerSettings, settingsOf } from './options.ts'
import type { ConsumedRecord, Place } from './partition-reader.ts'
import { placeOfBatch, Readers } from './readers.ts'
import { Retries } from './retries.ts'
import {
  type BatchHandler,
  type RecordHandler,
  type RunBatchOptions,
  type RunOptions,
  runSettingsOf,
} from './run-options.ts'
import { StartOffsets } from './start-offsets.ts'
import { type TopicPattern, TopicWatch } from './topic-watch.ts'

export interface PollOptions {
  /** Default: no limit. */
  readonly timeoutMs?: number | undefined
  /** Ends the wait. The poll then returns no records. */
  readonly signal?: AbortSignal | undefined
  /** Replaces `maxPollRecords`. */
  readonly maxRecords?: number | undefined
}

export interface CloseOptions {
  /** Default: 30 s. */
  readonly timeoutMs?: number | undefined
  /**
   * What the auto commit covers. By default, the group reads the records of the last poll again, and the consumer warns of that.
   * 'handled': the same without the warning. true: those records are finished, and are committed too. false: nothing more is committed.
   */
  readonly commit?: boolean | 'handled' | undefined
}

const ONE_READER = 'Another poll of this consumer is under way, or a call of run. Wait for it first.'
const WHO_COMMITS =
  'In a group, poll and for await need the option autoCommit of the Consumer. Pass autoCommit: false, and call "await consumer.commit()" when the records are finished. Pass autoCommit: true only if each record is finished before you ask for more. run and runBatch need no option.'
const CLUSTER_CLOSED = new KafkaError('NETWORK_EXCEPTION', 'Its Cluster was closed first.')
const LISTENER_RULES: OptionRules<RebalanceListeners> = {
  owner: 'subscribe',
  kinds: { onAssigned: 'function', onRevoked: 'function', onLost: 'function' },
  foreign: [{ names: /^frombeginning$/, write: 'autoOffsetReset among the options of the Consumer' }],
}

export class Consumer implements AsyncIterable<ConsumedRecord> {
  readonly settings: ConsumerSettings
  readonly #background: Background
  readonly #readers: Readers
  readonly #watch: TopicWatch
  readonly #offsets: GroupOffsets
  readonly #ownership: Ownership
  readonly #commits: Commits
  #member: Member | undefined
  #loop: HandlerLoop | undefined
  #idleCheck: NodeJS.Timeout | undefined
  #isPolling = false
  #polledMs = Infinity
  /** When the member last left its group because the application was too slow. */
  #leftMs = -Infinity
  /** Whether `positions` must find out which call of the handler asks. */
  #tellsCallsApart = false
  #turnEndsMs = 0
  #closing: Promise<void> | undefined

  /** Connects only when it has topics. Throws a RangeError if an option is wrong. */
  constructor(cluster: Cluster, options: ConsumerOptions = {}) {
    checkCluster(cluster, 'new Consumer')
    this.settings = settingsOf(options, cluster.settings.onWarning)
    const background = (this.#background = new Background(cluster, this.settings))
    this.#offsets = new GroupOffsets(background)
    this.#watch = new TopicWatch(background, () => {
      fetcher.onMetadata()
      this.#member?.onMetadata()
    })
    const { newPartitions } = this.#watch
    const readers = (this.#readers = new Readers(background, () => fetcher.planSoon(), newPartitions))
    this.#commits = new Commits(background, readers, this.#offsets, () => this.#ownership.isLost)
    this.#ownership = new Ownership(background, readers, () => this.#commits.finish())
    const committed = this.settings.groupId === undefined ? undefined : this.#offsets
    const starts = new StartOffsets(background, readers, committed, newPartitions, this.#commits.onFirstStart)
    const fetcher: Fetcher = new Fetcher(background, readers, this.#watch, starts)
  }

  /** Joins the group at the next poll. Another call replaces the topics and the listeners. */
  subscribe(topics: string | readonly string[] | TopicPattern, listeners: RebalanceListeners = {}): void {
    this.#needGroup('subscribe')
    if (!(['string', 'function'].includes(typeof topics) || Array.isArray(topics) || types.isRegExp(topics)))
      throw new RangeError(`subscribe needs a topic, an array of topics or a RegExp, not ${kindOf(topics)}.`)
    const wanted = typeof topics === 'string' ? [topics] : 'map' in topics ? [...new Set(topics)] : topics
    if (
      Array.isArray(wanted) &&
      (wanted.length === 0 || wanted.some((name) => !name || typeof name !== 'string'))
    )
      throw new RangeError('subscribe needs the name of at least one topic, and only names in an array.')
    if (this.#member === undefined && this.assignment().length > 0)
      throw new RangeError('This consumer has partitions from assign. Call assign([]) before subscribe.')
    checkedOptions(LISTENER_RULES, listeners, this.#background.warn)
    this.#ownership.listeners = listeners
    this.#watch.watch(wanted)
    if (this.#member !== undefined) return
    const Kind = this.settings.groupProtocol === 'classic' ? ClassicMember : ConsumerMember
    this.#member = this.#offsets.member = new Kind(this.#background, this.#ownership, this.#watch).start()
    const checkMs = Math.min(this.settings.maxPollIntervalMs / 4, 1000)
    this.#idleCheck = setInterval(() => void this.#leaveIfIdle(), checkMs).unref()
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
          `${partitionName(one)} is not a valid partition. It needs a topic and a number of 0 or more.`,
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

  /**
   * The next record of the partition comes from this place. Throws a RangeError if the partition is not assigned. With the
   * `leaderEpoch` of the record before an offset, the consumer notices if the log has lost that record.
   */
  seek(partition: TopicPartition, place: Place, leaderEpoch?: number): void {
    this.#readers.move(this.#readers.get(partition), checkPlace(partition, place), leaderEpoch)
  }

  /**
   * Takes each partition back to the group's committed offset, or else to where this consumer began to read it. Call it after a
   * transaction is aborted.
   */
  rewind(): void {
    for (const reader of this.#readers.all())
      if (reader.beganAt !== undefined) this.#readers.move(reader, 'committed')
    this.#readers.release()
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

  /**
   * The positions that are known now. `commit` takes them, and so does the producer's `sendOffsets`. With `runBatch` or `concurrency`,
   * they pass only finished records, and those of the handler's call that asks.
   */
  positions(): PartitionOffset[] {
    const own = this.#loop?.caller?.batch.reader
    return this.#readers
      .all()
      .filter(({ start }) => start === undefined)
      .map((reader) => {
        if (this.#tellsCallsApart && reader !== own) return this.#commits.handledOf(reader)
        const { topic, partition, position, epoch } = reader
        return { topic, partition, offset: position, leaderEpoch: epoch }
      })
  }

  /** The id of the topic to which the position belongs. A topic that is made again has another id. */
  topicIdOf(partition: TopicPartition): string {
    return this.#readers.get(partition).topicId
  }

  /** How many offsets lie between the position and the end, by the latest fetch. Undefined before the first one. */
  lag(partition: TopicPartition): number | undefined {
    const { start, position, endOffset } = this.#readers.get(partition)
    return start !== undefined || endOffset === undefined ? undefined : Math.max(0, endOffset - position)
  }

  /** For health checks: how long the consumer has reached no broker, or else 0. Meanwhile `assignment` and `lag` tell the last known state. */
  disconnectedMs(): number {
    const { failsSinceMs } = this.#watch
    return failsSinceMs === undefined ? 0 : Math.ceil(performance.now() - failsSinceMs)
  }

  /** The application gets no records of these partitions (default: all). A rebalance may end the pause, unless `keepPauses` is set. */
  pause(partitions?: readonly TopicPartition[]): void {
    this.#readers.setPaused(partitions, true)
  }

  /** Ignores partitions that are not assigned. */
  resume(partitions?: readonly TopicPartition[]): void {
    this.#readers.setPaused(partitions, false)
  }

  paused(): TopicPartition[] {
    return this.assignment().filter((partition) => this.#readers.get(partition).pausedBy.application)
  }

  /**
   * Gives each record to `handler`, and commits only records whose handler has ended well. At SIGTERM, SIGINT or `close`, it finishes
   * the records in hand, commits and resolves. If the handler throws, it commits the earlier records and rejects with that error,
   * unless `retry` or `deadLetter` takes the record. In both cases the consumer is closed.
   */
  run(handler: RecordHandler, options: RunOptions = {}): Promise<void> {
    return this.#run('run', handler, (records) => handler(records[0]!), options)
  }

  /**
   * Like `run`, but the handler gets several records of one partition. `retry` repeats a failed batch whole. Before `deadLetter`
   * takes a record, the batch's records come one by one.
   */
  runBatch(handler: BatchHandler, options: RunBatchOptions = {}): Promise<void> {
    return this.#run('runBatch', handler, handler, options)
  }

  async #run(
    call: 'run' | 'runBatch',
    given: unknown,
    handler: BatchHandler,
    options: RunBatchOptions,
  ): Promise<void> {
    this.#needOpen()
    const [background, readers] = [this.#background, this.#readers]
    const { warn, signal: ended } = background
    const settings = runSettingsOf(call, given, options, this.settings, warn)
    const { signal, stopTimeoutMs: timeoutMs, concurrency, retry, deadLetter, onFailure } = settings
    if (this.#isBusy()) throw new RangeError(ONE_READER)
    if (this.#member === undefined && this.assignment().length === 0)
      throw new RangeError(`This consumer has no topics. Call subscribe or assign before ${call}.`)
    const isClosing = (): boolean => this.#closing !== undefined
    const retries =
      (retry ?? deadLetter ?? onFailure) === undefined
        ? undefined
        : new Retries(background, readers, { isClosing, isLost: () => this.#ownership.isLost }, settings)
    this.#commits.serveHandler()
    readers.release()
    readers.isConcurrent = concurrency > 1
    // The only call of a plain `run` may commit its record from anywhere, also from a callback that has lost the async context.
    this.#tellsCallsApart = call === 'runBatch' || concurrency > 1
    const loop = (this.#loop = new HandlerLoop({
      background,
      readers,
      ownership: this.#ownership,
      commits: this.#commits,
      batches: new Batches(readers, this.settings, {
        ...settings,
        sizeOfRetry: (reader) => retries?.sizeOfRetry(reader),
      }),
      concurrency,
      handle: (batch) => (retries === undefined ? handler(batch.records) : retries.attempt(batch, handler)),
      check: () => this.#check(),
      isClosing,
    }))
    await withStop(
      signal,
      () => void this.close({ timeoutMs }),
      async () => {
        await Promise.race([loop.stopped, aborted(ended)])
        const wasAsked = this.#closing !== undefined || !ended.aborted
        await this.close({ timeoutMs }).catch((error: Error) => {
          if (loop.failure === undefined || loop.failure.error instanceof ClosedError) throw error
          warn(error.message)
        })
        if (loop.failure !== undefined) throw loop.failure.error
        if (!wasAsked) throw new ClosedError()
      },
    ).finally(() => void retries?.close())
  }

  /**
   * Waits for records. The records of earlier polls now count as handled. It returns none if the time is up, if the consumer is closed
   * meanwhile, or if a position has moved past offsets without records for the application, such as the marker of a transaction.
   * In a group, it needs the option `autoCommit`.
   */
  async poll(options: PollOptions = {}): Promise<ConsumedRecord[]> {
    // People who know Java's consumer pass the timeout alone.
    const given: PollOptions = typeof options === 'number' ? { timeoutMs: options } : options
    const { timeoutMs = Infinity, signal, maxRecords = this.settings.maxPollRecords } = given
    this.#needOpen()
    if (this.#isBusy()) throw new RangeError(ONE_READER)
    if (this.settings.autoCommit === undefined) throw new RangeError(WHO_COMMITS)
    if (!(maxRecords >= 1)) throw new RangeError(`maxRecords is ${maxRecords}. It must be at least 1.`)
    const { pollBell } = this.#background
    const deadlineMs = performance.now() + timeoutMs
    this.#isPolling = true
    // A loop that an abort has cut short may come here once more. It does not ask for more records.
    if (!signal?.aborted) this.#readers.release()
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
        await pollBell.wait(Math.min(deadlineMs - nowMs, Math.max(TURN_MS, this.#commits.dueMs - nowMs)))
        signal?.removeEventListener('abort', pollBell.ring)
      }
    } finally {
      this.#isPolling = false
      this.#polledMs = performance.now()
    }
  }

  /**
   * The records one by one, until the consumer is closed or the signal is aborted. The position moves with each record, so
   * `commit`, `seek` and `pause` inside the loop are exact. A record counts as handled when the loop asks for the next one.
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
    const iterator: AsyncIterableIterator<ConsumedRecord> = {
      next: () => {
        if (!this.#isBusy()) this.#readers.release()
        const value = this.#needsPoll() || isOver() ? undefined : this.#readers.next()
        return value === undefined ? wait() : Promise.resolve({ value, done: false })
      },
      [Symbol.asyncIterator]: () => iterator,
    }
    return iterator
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<ConsumedRecord> {
    return this.records()
  }

  /**
   * Commits these offsets, or the positions. It waits through rebalances and changes of the coordinator. It throws a
   * CommitFailedError if the member has lost one of the partitions.
   */
  async commit(offsets: readonly PartitionOffset[] = this.positions()): Promise<void> {
    this.#needGroup('commit', { whileClosing: true })
    for (const offset of offsets) checkOffset(offset, offset.offset)
    await this.#commits.commit(offsets)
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

  /** For the producer's `sendOffsets`: the group has refused offsets, but the member still has its partitions. */
  mayCommitAgain(error: KafkaError, sentAs: GroupMetadata): boolean {
    if (this.#member === undefined || this.#ownership.isLost || !isOneOf(error, ...REBALANCE)) return false
    return this.#member.mayCommitAgain(error, sentAs)
  }

  /** Joins a classic group again at the next poll, so that its assignor runs with new `userData`. */
  enforceRebalance(): void {
    if (!(this.#member instanceof ClassicMember))
      throw new RangeError('enforceRebalance needs a subscription with the group protocol classic.')
    this.#member.joinAgain()
  }

  /**
   * Waits for the running handlers, commits the handled records if the consumer commits by itself, and leaves the group. It rejects if the
   * commit fails. The cluster stays open. Inside the handler, it resolves at once, and `run` reports the outcome.
   */
  close({ timeoutMs = STOP_TIMEOUT_MS, commit }: CloseOptions = {}): Promise<void> {
    if (commit === 'handled' || commit === false) this.#commits.expectsRepeats = true
    else if (commit && this.#loop === undefined) this.#readers.release()
    if (commit !== undefined && !commit) this.#commits.isAutomatic = false
    // A listener that `close` calls must see the consumer as closing.
    this.#closing ??= Promise.resolve().then(() => this.#close(timeoutMs))
    if (this.#loop !== undefined) this.#closing.catch(() => {})
    this.#background.pollBell.ring()
    return this.#loop?.caller ? Promise.resolve() : this.#closing
  }

  async #close(timeoutMs: number): Promise<void> {
    const [background, commits, loop] = [this.#background, this.#commits, this.#loop]
    let late: KafkaError | undefined
    const giveUp = (): void => {
      late = new KafkaError('REQUEST_TIMED_OUT', `No coordinator accepted it within ${timeoutMs} ms.`)
      background.stop()
    }
    const timer = setTimeout(giveUp, Math.min(timeoutMs, 2 ** 31 - 1))
    const stopped = aborted(background.signal)
    // The handler may use up the time, so the records before its record are committed first.
    if (loop?.running.length) void commits.autoCommit()
    await Promise.race([loop?.ended, stopped])
    const [unfinished, ...others] = loop?.running ?? []
    const checkCommitted = commits.expectCommitted()
    if (unfinished === undefined)
      await Promise.race([this.#member === undefined ? commits.finish() : this.unsubscribe(), stopped])
    const failure = late ?? (background.signal.aborted ? CLUSTER_CLOSED : commits.failure)
    clearTimeout(timer)
    clearInterval(this.#idleCheck)
    background.stop()
    this.#readers.remove(this.assignment())
    this.#ownership.throwListenerFailure()
    if (unfinished !== undefined)
      throw new KafkaError(
        failure!.error,
        `The consumer is closed, but the handler of ${placeOfBatch(unfinished.batch)} has not ended${late ? ` within ${timeoutMs} ms` : ''}${others.length > 0 ? `, nor have ${others.length} more` : ''}. The group will read ${others.length + unfinished.batch.count > 1 ? 'those records' : 'that record'} again.`,
      )
    if (failure !== undefined) checkCommitted(failure)
    if (commits.stuck !== undefined) throw commits.stuck
  }

  /** Runs before records are handed out. */
  #check(): void {
    this.#ownership.throwListenerFailure()
    this.#background.throwFailure()
    this.#background.signal.throwIfAborted()
    this.#readers.throwFailure()
    if (performance.now() >= this.#commits.dueMs) void this.#commits.autoCommit()
  }

  /** Returns undefined if the poll must wait. */
  #take(maxRecords: number): ConsumedRecord[] | undefined {
    const readers = this.#readers
    this.#check()
    const records: ConsumedRecord[] = []
    readers.hasMoved = false
    for (let record; records.length < maxRecords && (record = readers.next()) !== undefined;)
      records.push(record)
    return records.length > 0 || readers.hasMoved ? records : undefined
  }

  #isBusy(): boolean {
    return this.#isPolling || this.#loop !== undefined
  }

  /** Whether more is due than handing out a record. */
  #needsPoll(): boolean {
    return (
      this.#isBusy() ||
      this.#ownership.hasChanges ||
      this.#background.hasFailure ||
      performance.now() >= this.#turnEndsMs
    )
  }

  /** Since when the application has been at work: since its last poll, or since the oldest running call of its handler began. */
  #busySinceMs(): number {
    if (this.#loop !== undefined) return this.#loop.running[0]?.sinceMs ?? Infinity
    return this.#isPolling ? Infinity : this.#polledMs
  }

  async #leaveIfIdle(): Promise<void> {
    const { groupId, maxPollIntervalMs } = this.settings
    const [sinceMs, leftMs] = [this.#busySinceMs(), this.#leftMs]
    if (sinceMs < leftMs || performance.now() - sinceMs <= maxPollIntervalMs) return
    this.#leftMs = performance.now()
    await this.#commits.autoCommit()
    if (this.#busySinceMs() !== sinceMs || this.#background.signal.aborted) {
      this.#leftMs = leftMs
      return
    }
    const reason = `the application has not polled for ${maxPollIntervalMs} ms`
    const slow = this.#loop?.running[0]
    const advice = slow
      ? `The handler still has ${placeOfBatch(slow.batch)}, which will be delivered again. Give its calls a timeout, as in fetch(url, { signal: AbortSignal.timeout(ms) }), or raise maxPollIntervalMs.`
      : 'Raise max.poll.interval.ms or lower max.poll.records.'
    this.#background.warn(`Leaving group ${groupId}, because ${reason}. ${advice}`)
    await this.#member?.leave(reason)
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
      `${inspect(offset)} is not a valid offset for ${partitionName(partition)}. It must be a whole number of 0 or more.`,
    )
}
