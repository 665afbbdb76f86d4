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
import type { PartitionReader } from './partition-reader.ts'
import { Progress } from './progress.ts'
import { LOOP_MAY_READ_AHEAD } from './read-ahead.ts'
import type { Readers } from './readers.ts'
import { commitAtExit, forget, isOwn, type LastRecords, noteOf, triesIn } from './last-records.ts'
import { warnByDefault } from '../option-check.ts'

const MAX_NAMED_PARTITIONS = 5
/** So many consumers in a row may end with the same records in hand. The last one fails, unless its program commits them. */
const MAX_TRIES = 3
const ADVICE =
  "Leaving this to a plain close() is deprecated. If the records may not be handled, call close({ commit: 'handled' }). If they are, call commit() before close() or unsubscribe()."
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
  /** How far the application is with the records in hand. */
  progress = new Progress()
  #isStrict = false
  #last: LastRecords | undefined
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
    this.isAutomatic = background.settings.autoCommit
    this.#schedule(background.settings.autoCommitIntervalMs)
  }

  get mayCommitAtExit(): boolean {
    return this.isAutomatic && !this.#isStrict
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
    const inHand = this.#positioned().filter((reader) => this.#readers.hasInHand(reader))
    const leaves = this.mayCommitAtExit
    // A partition that has not advanced keeps its count, also if this consumer got no records from it.
    const counts = (leaves ? this.#positioned() : []).flatMap((reader) => {
      const tries = triesIn(this.#noteAt(reader))
      return tries > 0 ? [[reader, noteOf(tries)] as const] : []
    })
    await this.autoCommit(
      new Map([...counts, ...(leaves && inHand.length > 0 ? this.#leaveToExit(inHand) : [])]),
    )
    await this.#offsets.settled()
  }

  /** From now on, the end of the program commits no records in hand. */
  beStrict(): void {
    this.#isStrict = true
    if (this.#last !== undefined) forget(this.#last)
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

  /** Returns the notes to commit. */
  #leaveToExit(inHand: readonly PartitionReader[]): Map<PartitionReader, string> {
    const { cluster, settings, warn } = this.#background
    const handled = inHand.map((reader) => this.handledOf(reader))
    const { progress } = this
    const advice = progress.isOneByOne ? `${ADVICE} ${LOOP_MAY_READ_AHEAD}` : ADVICE
    const tell = (fate: string): void =>
      warn(
        `The last records that the application got are not committed yet: ${offsetsText(handled)}. ${fate} ${advice}`,
      )
    const { interruption } = progress
    if (interruption !== undefined) tell(`The group will read them again, because ${interruption}.`)
    if (progress.isExcused) return new Map()
    const found = inHand.map((reader) => this.#noteAt(reader))
    const tries = found.map((note) => triesIn(note) + 1)
    const count = Math.min(...tries)
    const stuck =
      count < MAX_TRIES
        ? undefined
        : `Group ${settings.groupId} makes no progress. ${count} consumers in a row have left the same records uncommitted: ${offsetsText(handled)}. ${ADVICE_IF_STUCK}`
    // Earlier programs may have failed, so this one gets its chance. But a program that repeats the job may never end.
    if (stuck !== undefined && found.some(isOwn)) {
      this.stuck = new Error(stuck)
      return new Map(inHand.map((reader) => [reader, '']))
    }
    if (interruption === undefined)
      tell(
        progress.unfinished > 0
          ? 'The program has not finished them: it has left a loop early, a callback has not succeeded, or a record is unread. If it ends like this, the group will read them again.'
          : 'The program has read them, so they are committed if it ends by itself with exit code 0, even after an error that it has caught. They are delivered again after a signal, an abort or process.exit(), or if the group has other members.',
      )
    const notes = tries.map(noteOf)
    const positions = inHand.map(({ topic, partition, position, epoch }, index) => ({
      topic,
      partition,
      offset: position,
      leaderEpoch: epoch,
      note: notes[index]!,
    }))
    // The entry must not keep the consumer's buffers alive.
    const onWarning = settings.onWarning ?? cluster.settings.onWarning ?? warnByDefault
    commitAtExit(
      (this.#last = {
        settings: cluster.settings,
        groupId: settings.groupId!,
        warn: onWarning,
        progress,
        stuck,
        positions,
      }),
    )
    return new Map(inHand.map((reader, index) => [reader, notes[index]!]))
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
