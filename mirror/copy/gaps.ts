/**
 * Judges the gaps that compaction has left in the source's log. A gap may have had the tombstone of a record that is already here.
 * Compaction removes a tombstone no sooner than `delete.retention.ms` after its arrival.
 */
import type { TopicPartition } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import type { Mirror } from '../mirror.ts'
import { describes, type Notes, partitionKey, type SurveyedPartition } from '../notes.ts'
import { atSource, command, listed } from '../problems.ts'
import { wantedSettings } from '../sync/settings.ts'
import { settingsOf } from '../sync/topics.ts'

export class Gaps {
  /** The copy had all records of the source at this time and with this end. The survey learns it later. */
  complete = { completeAtMs: 0, completeEnd: 0 }
  readonly #mirror: Mirror
  readonly #place: TopicPartition
  readonly #topicId: string
  #read = { atMs: -Infinity, settings: {} as Record<string, string> }

  constructor(mirror: Mirror, place: TopicPartition, topicId: string) {
    this.#mirror = mirror
    this.#place = place
    this.#topicId = topicId
  }

  /** Whether the copy may cross a gap after its `end`. If the answer rests on settings of the past, a note asks for `verify`. */
  async mayCross(end: number, sourceEnd: number, surveyed: SurveyedPartition | undefined): Promise<boolean> {
    const { notes, clock, patienceMs } = this.#mirror
    const note = notes.get('topic', this.#place.topic)
    const noted = describes(note, this.#topicId)
      ? [surveyed ?? { completeAtMs: note!.sinceMs, completeEnd: 0 }]
      : []
    const completeAtMs = Math.max(
      ...[this.complete, ...noted].map((one) => (one.completeEnd <= end ? one.completeAtMs : 0)),
    )
    const keptMs = Math.min(note?.tombstonesMs ?? Infinity, await this.#keptMs(surveyed?.isFirstCopy ?? true))
    const behindMs = clock.now() - completeAtMs
    if (behindMs > keptMs || completeAtMs < (note?.tombstonesFromMs ?? 0)) return false
    if (behindMs > patienceMs) await this.askForVerify(end, sourceEnd)
    return true
  }

  /** Notes the offsets up to `end`, unless the note already covers `offset`. */
  async askForVerify(offset: number, end: number): Promise<void> {
    const { notes } = this.#mirror
    const key = partitionKey(this.#topicId, this.#place.partition)
    if ((notes.get('gaps', key)?.end ?? 0) <= offset) await notes.write(['gaps', key, { end }])
  }

  /** Asks the source, because the topic's note may be from before an outage of the mirror. */
  async #keptMs(isFirstCopy: boolean): Promise<number> {
    const { source, clock, settings } = this.#mirror
    const atMs = clock.monotonicMs()
    if (atMs - this.#read.atMs > settings.intervalMs) {
      const asked = settingsOf(source, [{ name: this.#place.topic }]).then(allChecked)
      this.#read = { atMs, settings: wantedSettings((await atSource(asked, this.#place))[0]!.entries) }
    }
    const { 'cleanup.policy': policy, 'delete.retention.ms': keptMs = Infinity } = this.#read.settings
    // After the first copy, a gap proves that the source has compacted, whatever its policy is now.
    return isFirstCopy && !policy?.includes('compact') ? Infinity : Number(keptMs)
  }
}

/** The remark about the topics that have crossed gaps since their last `verify`. `id` is a topic's id here. */
export function unverifiedGaps(notes: Notes, topics: readonly { name: string; id: string }[]): string[] {
  const keys = notes.all('gaps').map(([key]) => key)
  const names = topics.flatMap(({ name, id }) => (id && keys.some((key) => key.startsWith(id)) ? name : []))
  if (names.length === 0) return []
  return [
    `Compaction at the source was ahead of the copy of ${listed(names)}. If the source has lost records, or had a lower delete.retention.ms for a while, some keys differ here. To find out: ${command('verify')}`,
  ]
}
