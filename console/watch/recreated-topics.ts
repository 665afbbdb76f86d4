/**
 * Finds groups that had unread records in a topic which was then deleted and created again. The deletion takes the group's offsets,
 * and may take the group. A topic that stays deleted is no problem: nobody is meant to read it.
 */
import { recreatedProblem } from '../../diagnosis/group-loss-problems.ts'
import { MISSED_MS } from '../../diagnosis/group-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import type { ClusterSnapshot, TopicSnapshot } from '../snapshot/snapshot.ts'

/** The console may see the offsets go this long before their topic. */
const TOGETHER_MS = 30_000

export interface Unread {
  readonly group: string
  readonly topic: string
  readonly records: number
}

interface Entry extends Unread {
  readonly former: TopicSnapshot
  readonly seenMs: number
}

export class RecreatedTopics {
  readonly #entries = new Map<string, Entry>()

  /** `unread` has each topic that a group reads, also if no records wait there. */
  problems(unread: readonly Unread[], topics: ClusterSnapshot['topics'], nowMs: number): Problem[] {
    for (const one of unread) {
      const former = topics.get(one.topic)
      // A reset of a Streams application deletes its internal topics.
      if (former === undefined || one.topic.startsWith(`${one.group}-`)) continue
      const key = `${one.topic} ${former.id} ${one.group}`
      if (one.records === 0) this.#entries.delete(key)
      else this.#entries.set(key, { ...one, former, seenMs: nowMs })
    }
    return [...this.#entries].flatMap(([key, { group, topic, records, former, seenMs }]) => {
      const present = topics.get(topic)
      const isSame = present !== undefined && present.id === former.id
      if (nowMs - seenMs >= (isSame ? TOGETHER_MS : MISSED_MS)) this.#entries.delete(key)
      // A restore from the bucket brings the records back.
      const isShorter = present?.partitions.some(
        ({ end }, at) => (end ?? Infinity) < (former.partitions[at]?.end ?? 0),
      )
      return !isSame && isShorter && this.#entries.has(key) ? [recreatedProblem(group, topic, records)] : []
    })
  }
}
