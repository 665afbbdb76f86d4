/** Warns if compaction may have removed records from the backlog of a table before its task has read them. */
import { cleanupIn } from '../../client/admin/cleanup.ts'
import { describeConfigs, type PartitionOffset } from '../../client/api.ts'
import type { InputRecord } from '../tasks/host.ts'
import { decodeMetadata } from '../tasks/offset-metadata.ts'
import type { StreamsContext } from './context.ts'

/** Transactions leave gaps too. They should cause no warning at an ordinary restart. */
const MIN_BEHIND_MS = 600_000

export class TableBacklog {
  readonly #context: StreamsContext
  readonly #topic: string
  readonly #warn: (message: string) => void
  readonly #isJoined: boolean
  /** A new table needs no old tombstones, and a captured table has a stricter check. */
  readonly #needsDeletes: boolean
  readonly #startedMs = Date.now()
  #nextOffset: number
  #timeMs: number
  /** Only the first gap counts, because it is the oldest. */
  isChecked: boolean

  constructor(
    context: StreamsContext,
    start: PartitionOffset,
    isJoined: boolean,
    warn: (message: string) => void,
  ) {
    this.#context = context
    this.#topic = start.topic
    this.#warn = warn
    this.#nextOffset = start.offset
    this.#timeMs = decodeMetadata(start.metadata ?? '')?.timeMs ?? -1
    this.#isJoined = isJoined
    this.#needsDeletes = this.#timeMs >= 0 && context.topics.tables.get(start.topic) === 'plain'
    this.isChecked = !isJoined && !this.#needsDeletes
  }

  receive({ offset, timestamp }: InputRecord): void {
    this.isChecked ||= Math.max(timestamp, this.#timeMs + MIN_BEHIND_MS) > this.#startedMs
    if (this.isChecked) return
    if (offset > this.#nextOffset) {
      this.isChecked = true
      // A warning must not stop the application.
      this.#reportGap(this.#startedMs - this.#timeMs).catch(() => {})
    }
    this.#nextOffset = offset + 1
    this.#timeMs = Math.max(this.#timeMs, timestamp)
  }

  async #reportGap(behindMs: number): Promise<void> {
    const { cluster, topics } = this.#context
    const { entries } = (await describeConfigs(cluster, [{ type: 'topic', name: this.#topic }]))[0]!
    const { isCompacted, deleteRetentionMs } = cleanupIn(entries)
    const lagMs = Number(entries.find(({ name }) => name === 'min.compaction.lag.ms')?.value ?? 0)
    if (!isCompacted || behindMs <= lagMs) return
    if (this.#isJoined)
      this.#warn(
        `Compaction may have removed earlier versions of rows from topic ${this.#topic}. Stream records from before this start may then join an outdated row, or none. To keep the versions, set the topic's min.compaction.lag.ms above the age of the oldest records that you process.`,
      )
    if (this.#needsDeletes && behindMs > deleteRetentionMs)
      this.#warn(
        `The table of topic ${this.#topic} may have missed deletes, because it is behind by more than the topic's delete.retention.ms of ${deleteRetentionMs}. If no row was deleted meanwhile, no action is needed. Otherwise write the tombstones again, or reset. ${topics.resetAdvice}`,
      )
  }
}
