/**
 * Judges the gaps that compaction has left in the source's log. A gap may have had the tombstone of a record that is already here.
 * Compaction removes a tombstone no sooner than `delete.retention.ms` after its arrival.
 */
import { listed } from '../../common/runtime/words.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import type { Mirror } from '../mirror.ts'
import { describes, partitionKey, type PartitionLag } from '../notes.ts'
import { atSource, command } from '../problems.ts'
import type { MirrorStore } from '../store.ts'
import { wantedSettings } from '../sync/settings.ts'
import { settingsOf } from '../topic-admin.ts'

export class Gaps {
  /** The copy had all records of the source at this time and with this end. The stored lag shows it later. */
  complete = { completeAtMs: 0, completeEnd: 0 }
  readonly #mirror: Mirror
  readonly #topicPartition: TopicPartition
  readonly #topicId: string
  #read = { atMs: -Infinity, settings: {} as Record<string, string> }

  constructor(mirror: Mirror, topicPartition: TopicPartition, topicId: string) {
    this.#mirror = mirror
    this.#topicPartition = topicPartition
    this.#topicId = topicId
  }

  /** Whether the copy may cross a gap after its `end`. If the answer rests on settings of the past, a note asks for `verify`. */
  async mayCross(end: number, sourceEnd: number, measured: PartitionLag | undefined): Promise<boolean> {
    const { store, clock, staleAfterMs } = this.#mirror
    const note = store.get('topic', this.#topicPartition.topic)
    const noted = describes(note, this.#topicId)
      ? [measured ?? { completeAtMs: note!.sinceMs, completeEnd: 0 }]
      : []
    const completeAtMs = Math.max(
      ...[this.complete, ...noted].map((one) => (one.completeEnd <= end ? one.completeAtMs : 0)),
    )
    const keptMs = Math.min(note?.tombstonesMs ?? Infinity, await this.#keptMs(measured?.isFirstCopy ?? true))
    const behindMs = clock.now() - completeAtMs
    if (behindMs > keptMs || completeAtMs < (note?.tombstonesFromMs ?? 0)) return false
    if (behindMs > staleAfterMs) await this.askForVerify(end, sourceEnd)
    return true
  }

  /** Notes the offsets up to `end`, unless the note already covers `offset`. */
  async askForVerify(offset: number, end: number): Promise<void> {
    const { store } = this.#mirror
    const key = partitionKey(this.#topicId, this.#topicPartition.partition)
    if ((store.get('gaps', key)?.end ?? 0) <= offset) await store.write(['gaps', key, { end }])
  }

  /** Asks the source, because the topic's note may be from before an outage of the mirror. */
  async #keptMs(isFirstCopy: boolean): Promise<number> {
    const { source, clock, settings } = this.#mirror
    const atMs = clock.monotonicMs()
    if (atMs - this.#read.atMs > settings.intervalMs) {
      const asked = settingsOf(source, [{ name: this.#topicPartition.topic }]).then(allChecked)
      this.#read = {
        atMs,
        settings: wantedSettings((await atSource(asked, this.#topicPartition))[0]!.entries),
      }
    }
    const { 'cleanup.policy': policy, 'delete.retention.ms': keptMs = Infinity } = this.#read.settings
    // After the first copy, a gap proves that the source has compacted, whatever its policy is now.
    return isFirstCopy && !policy?.includes('compact') ? Infinity : Number(keptMs)
  }
}

/** The remark about the topics that have crossed gaps since their last `verify`. `id` is a topic's id here. */
export function unverifiedGaps(
  store: MirrorStore,
  topics: readonly { name: string; id: string }[],
): string[] {
  const keys = store.all('gaps').map(([key]) => key)
  const names = topics.flatMap(({ name, id }) => (id && keys.some((key) => key.startsWith(id)) ? name : []))
  if (names.length === 0) return []
  return [
    `Compaction at the source was ahead of the copy of ${listed(names)}. If the source has lost records, or had a lower delete.retention.ms for a while, some keys differ here. To find out: ${command('verify')}`,
  ]
}
