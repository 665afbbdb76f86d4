/** One partition of a captured table's topic. Its marks say from which state of the topic the table was built. */
import type { PartitionOffset, TopicPartition } from '../../client/api.ts'
import { StreamsError, timeText } from '../errors.ts'
import { refillAdvice, tableOfTopic } from '../reset-advice.ts'
import type { InputRecord } from '../tasks/host.ts'
import { CAPTURED_FROM, decodeMetadata, type OffsetMetadata } from '../tasks/offset-metadata.ts'
import type { StreamsContext } from './context.ts'

const [CURRENT, PARTITIONS] = ['@current', '@partitions']
const MINUTE_MS = 60_000

export class CapturedInput implements TopicPartition {
  readonly topic: string
  readonly partition: number
  /** The partition's first offset when the table began, or since then by retention. */
  firstOffset: number
  readonly #context: StreamsContext
  readonly #tombstonesMs: number
  readonly #partitions: number
  readonly #startedMs = Date.now()
  #nextOffset: number
  /** It has received all tombstones that were written before this time, or has never seen their rows. */
  #currentMs: number
  /** The value of `#currentMs` that is committed with the offset. */
  #markedMs: number

  constructor(context: StreamsContext, start: PartitionOffset, firstOffset: number, tombstonesMs: number) {
    const marks = new Map(decodeMetadata(start.metadata ?? '')?.marks)
    this.topic = start.topic
    this.partition = start.partition
    this.firstOffset = marks.get(CAPTURED_FROM) ?? firstOffset
    this.#context = context
    this.#tombstonesMs = tombstonesMs
    this.#partitions = marks.get(PARTITIONS) ?? context.topics.countOf(start.topic)
    this.#nextOffset = start.offset
    this.#currentMs = this.#markedMs = marks.get(CURRENT) ?? this.#startedMs
  }

  receive({ offset, timestamp }: InputRecord): void {
    this.#skipTo(offset)
    this.#nextOffset = offset + 1
    this.#currentMs = Math.max(this.#currentMs, Math.min(timestamp, Date.now()))
  }

  /** `waiting` is the first record that is not processed. Throws if this offset must not be committed. */
  marksAt(
    offset: number,
    waiting: InputRecord | undefined,
    lag: number | undefined,
  ): OffsetMetadata['marks'] {
    const { topics } = this.#context
    if (topics.countOf(this.topic) !== this.#partitions)
      throw new StreamsError(
        `Topic ${this.topic} has gained partitions, so the changes of a row may no longer be in order. ${this.#confirmAdvice('the application had read all changes before that')}${refillAdvice(tableOfTopic(this.topic))} ${topics.resetAdvice}`,
      )
    this.#skipTo(offset)
    if (waiting === undefined && lag === 0) this.#currentMs = Date.now()
    const currentMs = Math.min(this.#currentMs, waiting?.timestamp ?? Infinity)
    // Each new value costs an idle application a commit.
    if (currentMs > this.#markedMs + Math.max(1000, Math.min(MINUTE_MS, this.#tombstonesMs / 10)))
      this.#markedMs = currentMs
    return [
      [CAPTURED_FROM, this.firstOffset],
      [CURRENT, this.#markedMs],
      [PARTITIONS, this.#partitions],
    ]
  }

  /** It names only the partitions that the table knows, because new ones have no offset to keep. */
  #confirmAdvice(condition: string): string {
    const partitions = Array.from({ length: this.#partitions }, (_, partition) => partition)
    return this.#context.topics.confirmAdvice(condition, `${this.topic}:${partitions.join()}`)
  }

  /** A skipped offset may have been a tombstone. That does no harm before the table's first record. */
  #skipTo(offset: number): void {
    if (offset <= this.#nextOffset) return
    const behindMs = Date.now() - this.#currentMs
    // With a tiny delete.retention.ms, even a task that keeps up would never get through.
    const limitMs = Math.max(this.#tombstonesMs, this.#currentMs < this.#startedMs ? 0 : MINUTE_MS)
    if (behindMs > limitMs && this.#nextOffset > this.firstOffset) {
      throw new StreamsError(
        `The table of topic ${this.topic} may have missed deletes in partition ${this.partition}. It has been behind since ${timeText(this.#currentMs)}, and compaction keeps tombstones only for the topic's delete.retention.ms of ${this.#tombstonesMs}. Transactions leave such gaps too. ${this.#confirmAdvice('no row was deleted since then')}${this.#context.topics.resetAdvice}`,
      )
    }
    this.#nextOffset = offset
  }
}
