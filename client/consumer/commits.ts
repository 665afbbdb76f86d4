/**
 * Decides what a consumer commits. By itself, it commits only handled records. A record counts as handled when the application has
 * asked for more records, or has committed past the record. The other records that the application has got are "in hand".
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { partitionName } from '../admin/leaders.ts'
import type { Background } from './background.ts'
import { CommitFailedError, type GroupOffsets, type PartitionOffset } from './group/offsets.ts'
import type { PartitionReader } from './partition-reader.ts'
import type { Readers } from './readers.ts'

const MAX_NAMED_PARTITIONS = 5

export class Commits {
  isAutomatic: boolean
  /** When the next auto commit is due. */
  dueMs = Infinity
  /** Why the latest auto commit has failed, unless the member had lost its partitions. */
  failure: KafkaError | undefined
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
  async autoCommit(): Promise<void> {
    if (!this.isAutomatic) return
    this.#schedule(this.#background.settings.autoCommitIntervalMs)
    try {
      await this.commit(this.#positioned().map((reader) => this.#handledOf(reader)))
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
    if (this.isAutomatic && inHand.length > 0)
      this.#background.warn(
        `The last records that the application got are not committed, because it may not have handled them. The group will read them again: ${listed(inHand.map((reader) => this.#handledOf(reader)))}. If they are handled, call commit() first, or close({ commit: true }).`,
      )
    await this.autoCommit()
    await this.#offsets.settled()
  }

  /** Notes the records that are handled now. The returned function throws if they are still not committed. */
  expectCommitted(): (reason: KafkaError) => void {
    const due = this.#positioned().map((reader) => ({ ...this.#handledOf(reader), reader }))
    return ({ error, text }) => {
      const missed = due.flatMap(({ reader, ...handled }) => {
        const offset = reader.committedOffset ?? reader.beganAt ?? Infinity
        return offset < handled.offset ? { ...handled, offset } : []
      })
      if (this.isAutomatic && missed.length > 0)
        throw new KafkaError(
          error,
          `The consumer is closed, but its last commit has failed. ${text} The group may read handled records again: ${listed(missed)}.`,
        )
    }
  }

  #schedule(afterMs: number): void {
    if (this.isAutomatic) this.dueMs = performance.now() + afterMs
  }

  #positioned(): PartitionReader[] {
    return this.#readers.all().filter(({ start }) => start === undefined)
  }

  #handledOf(reader: PartitionReader): PartitionOffset {
    const { topic, partition, inHand } = reader
    return this.#readers.hasInHand(reader)
      ? { topic, partition, offset: inHand.offset, leaderEpoch: inHand.epoch }
      : { topic, partition, offset: reader.position, leaderEpoch: reader.epoch }
  }
}

function listed(offsets: readonly PartitionOffset[]): string {
  const named = offsets
    .slice(0, MAX_NAMED_PARTITIONS)
    .map((one) => `${partitionName(one)} from offset ${one.offset}`)
  return (
    named.join(', ') + (offsets.length > named.length ? `, and ${offsets.length - named.length} more` : '')
  )
}
