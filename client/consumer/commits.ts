/**
 * Decides what a consumer commits. By itself, it commits only handled records. A record counts as handled when the application has
 * asked for more records, or has committed past the record. The other records that the application has got are "in hand".
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { listed } from '../../common/runtime/words.ts'
import { partitionName } from '../admin/leaders.ts'
import type { Background } from './background.ts'
import { CommitFailedError, type GroupOffsets, type PartitionOffset } from './group/offsets.ts'
import { MAX_TRIES, noteOf, triesIn } from './last-records.ts'
import type { PartitionReader } from './partition-reader.ts'
import type { Readers } from './readers.ts'

const MAX_NAMED_PARTITIONS = 5
const ADVICE =
  "If they are handled, call commit() before close() or unsubscribe(). If they may not be, close({ commit: 'handled' }) ends this warning."
const ADVICE_IF_STUCK =
  'If the job handles every record that it gets, add "await consumer.commit()" after that work. If it wants fewer, also pass maxRecords to poll(). If a record always fails, use run() or runBatch() with deadLetter.'

export class Commits {
  isAutomatic: boolean
  /** When the next auto commit is due. */
  dueMs = Infinity
  /** Why the latest auto commit has failed, unless the member had lost its partitions. */
  failure: KafkaError | undefined
  /** Set if the group makes no progress. */
  stuck: Error | undefined
  /** Whether the application knows that the group reads the records in hand again. */
  expectsRepeats = false
  readonly #background: Background
  readonly #readers: Readers
  readonly #offsets: GroupOffsets
  readonly #isLost: () => boolean

  /** `isLost`: whether the group has gone on without this member. */
  constructor(background: Background, readers: Readers, offsets: GroupOffsets, isLost: () => boolean) {
    this.#background = background
    this.#readers = readers
    this.#offsets = offsets
    this.#isLost = isLost
    this.isAutomatic = background.settings.autoCommit === true
    this.#schedule(background.settings.autoCommitIntervalMs)
  }

  /** The loop of `run` and `runBatch` knows which records are finished, so it commits unless `autoCommit` is false. */
  serveHandler(): void {
    const { autoCommit, autoCommitIntervalMs } = this.#background.settings
    this.expectsRepeats = true
    this.isAutomatic = autoCommit !== false
    this.#schedule(autoCommitIntervalMs)
    // `assign` may have found its starts already.
    this.onFirstStart()
  }

  async commit(offsets: readonly PartitionOffset[]): Promise<void> {
    const commits = offsets.map((offset) => {
      const reader = this.#readers.find(offset)
      const isOwned = (): boolean =>
        this.#offsets.member === undefined ||
        (!this.#isLost() && reader !== undefined && reader === this.#readers.find(offset))
      if (!isOwned()) throw new CommitFailedError(this.#background.settings.groupId!, offset)
      return { ...offset, topicId: reader?.topicId ?? ZERO_UUID, isOwned, reader }
    })
    if (commits.length === 0) return
    for (const { reader, offset, leaderEpoch: epoch = -1 } of commits)
      if (reader !== undefined && offset > reader.inHand.offset)
        Object.assign(reader.inHand, { offset, epoch })
    await this.#offsets.commit(commits)
    for (const { reader, offset } of commits) if (reader !== undefined) reader.committedOffset = offset
  }

  /** Commits the handled records, if the auto commit is on. A failure becomes a warning. */
  async autoCommit(notes?: ReadonlyMap<PartitionReader, string>): Promise<void> {
    if (!this.isAutomatic) return
    this.#schedule(this.#background.settings.autoCommitIntervalMs)
    try {
      await this.commit(
        this.#positioned().map((reader) => ({
          ...this.handledOf(reader),
          metadata: notes?.get(reader) ?? '',
        })),
      )
      this.failure = undefined
    } catch (thrown) {
      const error = thrown instanceof KafkaError ? thrown : new KafkaError('INVALID_REQUEST', String(thrown))
      this.failure = error instanceof CommitFailedError ? undefined : error
      if (!this.#background.signal.aborted)
        this.#background.warn(`The auto commit failed, so records may be read again: ${error.text}`)
    }
  }

  /** A start at `latest` is committed at once. After a crash, the next reader would start at a later end and skip records. */
  readonly onFirstStart = (): void => {
    if (this.#background.settings.autoOffsetReset === 'earliest') return
    this.#schedule(0)
    this.#background.pollBell.ring()
  }

  /** Runs before the consumer gives up partitions. */
  async finish(): Promise<void> {
    await this.autoCommit(this.isAutomatic && !this.expectsRepeats ? this.#leaveInHand() : undefined)
    await this.#offsets.settled()
  }

  /** Notes the records that are handled now. The returned function throws if they are still not committed. */
  expectCommitted(): (reason: KafkaError) => void {
    const due = this.#positioned().map((reader) => ({ ...this.handledOf(reader), reader }))
    return ({ error, text }) => {
      const missed = due.flatMap(({ reader, ...handled }) => {
        const offset = reader.committedOffset ?? reader.beganAt ?? Infinity
        return offset < handled.offset ? { ...handled, offset } : []
      })
      if (this.isAutomatic && missed.length > 0)
        throw new KafkaError(
          error,
          `The consumer is closed, but its last commit has failed. ${text} The group may read handled records again: ${offsetsText(missed)}.`,
        )
    }
  }

  /** Reports the records in hand, and returns the notes to commit. */
  #leaveInHand(): Map<PartitionReader, string> {
    const { settings, warn } = this.#background
    // A partition that has not advanced keeps its count, also if this consumer got no records from it.
    const tries = new Map(this.#positioned().map((reader) => [reader, triesIn(this.#noteAt(reader))]))
    const inHand = this.#positioned().filter((reader) => this.#readers.hasInHand(reader))
    const places = offsetsText(inHand.map((reader) => this.handledOf(reader)))
    const isStuck = inHand.length > 0 && inHand.every((reader) => tries.get(reader)! + 1 >= MAX_TRIES)
    // In a `finally`, the failure hides the program's own error. So the count begins again, and the next run shows that error.
    for (const reader of inHand) tries.set(reader, isStuck ? 0 : tries.get(reader)! + 1)
    if (isStuck)
      this.stuck = new Error(
        `Group ${settings.groupId} makes no progress. ${MAX_TRIES} consumers in a row have left the same records uncommitted: ${places}. ${ADVICE_IF_STUCK}`,
      )
    else if (inHand.length > 0)
      warn(
        `The last records that the application got are not committed, so the group will read them again: ${places}. ${ADVICE}`,
      )
    return new Map(Array.from(tries, ([reader, count]) => [reader, noteOf(count)]))
  }

  /** The metadata that an earlier consumer has committed, unless this one has handled records since. */
  #noteAt(reader: PartitionReader): string {
    const found = this.#offsets.found.get(partitionName(reader))
    return found?.offset === this.handledOf(reader).offset ? found.metadata : ''
  }

  #schedule(afterMs: number): void {
    if (this.isAutomatic) this.dueMs = performance.now() + afterMs
  }

  #positioned(): PartitionReader[] {
    return this.#readers.all().filter(({ start }) => start === undefined)
  }

  /** The position after the handled records. */
  handledOf(reader: PartitionReader): PartitionOffset {
    const { topic, partition, inHand } = reader
    return this.#readers.hasInHand(reader)
      ? { topic, partition, offset: inHand.offset, leaderEpoch: inHand.epoch }
      : { topic, partition, offset: reader.position, leaderEpoch: reader.epoch }
  }
}

function offsetsText(offsets: readonly PartitionOffset[]): string {
  return listed(
    offsets.map((one) => `${partitionName(one)} from offset ${one.offset}`),
    MAX_NAMED_PARTITIONS,
  )
}
