/** Follows one group in one topic. A group may pause in one topic while it works in others, as a listener of a retry topic does. */
import { isOfTool, patienceMs, STILL_MS, type GroupFacts } from '../../diagnosis/group-problems.ts'
import type { GroupSnapshot, OffsetSnapshot, TopicSnapshot } from '../snapshot/snapshot.ts'
import { Mark, type Move } from './group-mark.ts'
import { usualMs, type Rhythm } from './group-rhythm.ts'

const UNCLAIMED = { committed: null, lag: null, lagSeconds: null, stillSinceMs: null, member: null }

export type StoredTopic = Rhythm & { hadMember?: true | undefined }

export class TopicTrack {
  readonly name: string
  readonly known: StoredTopic
  marks: Mark[] = []
  /** The group was seen here with a member or a new commit. */
  isRead = false
  /** The group has had all partitions. So a partition with neither a member nor a commit counts too. */
  isWhole = false
  /** The remaining fields are the results of the last look. */
  isReadable = true
  moves: Move[] = []
  waiting: GroupFacts['offsets'] = []
  held: readonly Mark[] = []

  constructor(name: string, known: StoredTopic) {
    this.name = name
    this.known = known
  }

  get hasCommit(): boolean {
    return this.marks.some(({ committed }) => committed !== null)
  }

  /** Returns false if the group has nothing here. `offsets` are those of this topic. */
  follow(
    group: GroupSnapshot,
    offsets: OffsetSnapshot[],
    topic: TopicSnapshot | undefined,
    nowMs: number,
    wasBlind: boolean,
  ): boolean {
    if (offsets.some(({ member }) => member !== null)) this.isRead = this.known.hadMember = true
    // The mirror commits for a group whose consumers are at the source.
    if (topic?.isMirrored && !this.known.hadMember) return false
    const former = new Map(this.marks.map((mark) => [mark.partition, mark]))
    const claimed = new Map(offsets.map((offset) => [offset.partition, offset]))
    const keepsTopic =
      claimed.size > 0 || group.state !== 'Stable' || group.offsets.every(({ member }) => member === null)
    this.isWhole = claimed.size > 0 && (this.isWhole || claimed.size === topic?.partitions.length)
    this.isReadable = true
    this.moves = []
    this.marks = (topic?.partitions ?? []).flatMap((log, partition) => {
      let mark = former.get(partition)
      // A partition without a commit leaves the snapshot while its consumer restarts.
      if (!claimed.has(partition) && !this.isWhole)
        return keepsTopic && mark?.committed === null && mark.sinceMs !== null ? mark : []
      const offset = claimed.get(partition) ?? { ...UNCLAIMED, topic: this.name, partition, error: log.error }
      const { committed } = offset
      if (committed === null && isOfTool(group.id)) return []
      if (offset.error !== null || log.start === null || log.end === null) {
        this.isReadable = false
        return mark ?? []
      }
      if (mark === undefined || (committed === null && mark.committed !== null))
        mark = Mark.first(offset, log.end)
      if (wasBlind) mark.wasSeenWell = false
      if (committed !== null && committed !== mark.committed) {
        this.isRead = true
        this.moves.push(mark.move(committed, log, this.known.isStill))
        mark.wasSeenWell = !wasBlind || this.known.isStill
      }
      mark.follow(offset, log, nowMs)
      return mark
    })
    return claimed.size > 0 || this.marks.length > 0
  }

  /** `leastUsualMs` is the usual pause that the whole group, or another console, has learned. Without `topic`, nothing counts here. */
  judge(topic: TopicSnapshot | undefined, leastUsualMs: number, nowMs: number): void {
    const { known } = this
    known.isStill &&= topic !== undefined
    if (!known.isStill) known.usualMs = Math.max(leastUsualMs, usualMs(known.pauses))
    if (topic === undefined) return
    const isLong = (sinceMs: number | null): boolean => isOverdue(known, sinceMs, nowMs)
    // A partition without a commit has no reading while its consumer restarts.
    const marks = this.marks.filter(({ lookedMs, committed }) => lookedMs === nowMs || committed === null)
    for (const mark of marks) mark.weigh(topic, known.usualMs, isLong(mark.sinceMs))
    this.waiting = marks
      // After a transaction has ended, the group gets its usual time to go on.
      .filter(({ waiting, heldMs, sinceMs }) => waiting > 0 && (heldMs < sinceMs! || isLong(heldMs)))
      .map(({ partition, committed, member, waiting, deleted, ageMs, sinceMs, rewound }) => {
        const times = { lagSeconds: ageMs / 1_000, stillSinceMs: sinceMs, usualMs: known.usualMs }
        return { topic: this.name, partition, committed, member, lag: waiting - deleted, rewound, ...times }
      })
    known.isStill =
      this.waiting.some((one) => isLong(one.stillSinceMs)) || (known.isStill && !this.isReadable)
    // A copied transaction has its coordinator at the source.
    this.held = topic.isMirrored ? [] : marks.filter(({ isHeld, sinceMs }) => isHeld && isLong(sinceMs))
  }

  /** For each partition with a commit or with records: whether it was seen without this kind of problem. */
  areWell(kind: string, nowMs: number, behindMs: number): boolean[] {
    const maxAgeMs = kind === 'group-late' ? behindMs + patienceMs(this.known.usualMs) : Infinity
    return this.marks
      .filter(({ committed, waiting }) => committed !== null || waiting > 0)
      .map((mark) =>
        kind === 'group-still'
          ? mark.wasSeenWell && !isOverdue(this.known, mark.sinceMs, nowMs)
          : mark.knowsAge && mark.isInLog && mark.ageMs <= maxAgeMs,
      )
  }
}

export function isOverdue(rhythm: Rhythm, sinceMs: number | null, nowMs: number): boolean {
  return sinceMs !== null && nowMs - sinceMs >= STILL_MS + patienceMs(rhythm.usualMs)
}
