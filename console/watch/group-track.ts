/** Follows one group from look to look, and finds its problems. Each topic counts until the group's offsets for it are deleted. */
import {
  beyondProblem,
  dangerProblem,
  missedProblem,
  type Loss,
} from '../../diagnosis/group-loss-problems.ts'
import {
  groupProblems,
  isOfTool,
  MISSED_MS,
  patienceMs,
  STILL_MS,
  unclearProblem,
  type GroupLimits,
} from '../../diagnosis/group-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import type { Hold } from '../../diagnosis/transaction-problems.ts'
import type { GroupPicture, OffsetPicture, Picture } from '../picture/picture.ts'
import { Mark, type StoredMark } from './group-mark.ts'
import { learned, usualMs, type Pause } from './group-rhythm.ts'

/** After a longer time between two looks, the console may have missed the beginning of a problem. */
const BLIND_MS = 45_000
const LOSS_SHOWN_MS = 24 * 3_600_000
const MAX_JOINS = 100
const UNCLAIMED = { committed: null, lag: null, lagSeconds: null, stillSinceMs: null, member: null }

export type Limits = Pick<GroupLimits, 'nowMs' | 'behindMs' | 'toolOptions'> & {
  /** False if the rule for this kind of finding excepts the group in this topic. */
  readonly counts: (kind: string, group: string, topic: string) => boolean
}

/** What a console tells the others of a group: its usual pause, the topics that it reads, and its usual pause in each. */
export type Habit = readonly [usualMs: number, topics: readonly string[], ofTopics?: readonly number[]]

interface Rhythm {
  pauses: Pause[]
  /** It does not change while the group stands still, so that only a commit ends that problem. */
  usualMs: number
  committedMs: number
  isStill: boolean
}

/** A group may pause in one topic while it works in others, as a listener of a retry topic does. */
interface InTopic extends Rhythm {
  hadMember?: true
}

/** The group's own rhythm has the pauses in which it has committed nowhere. Those are usual in all its topics. */
interface Learned extends Rhythm {
  /** Without the records that are deleted and still wait. */
  loss: Loss | null
  isLate: boolean
  /** It has had all partitions of these topics. */
  wholeTopics?: readonly string[]
  /** Release 0.4 has this in place of `hadMember`, and needs it after a rollback. */
  hadMembers?: true
}

/** Release 0.4 has stored no `inTopics`. */
export type StoredTrack = readonly [
  Learned,
  topics: readonly string[],
  readonly StoredMark[],
  inTopics?: readonly InTopic[],
]

export class Track {
  problems: readonly Problem[] = []
  holds: readonly Hold[] = []
  /** When the number of its problems last grew. */
  troubledMs = 0
  lookedMs: number
  /** The topics in which it was seen with a member or a new commit. */
  readonly #topics = new Map<string, InTopic>()
  readonly #learned: Learned
  #marks: Map<string, Mark>
  #memberIds: ReadonlySet<string> = new Set()
  /** When it last had a member. */
  #memberMs = 0
  #joinsMs: readonly number[] = []
  /** Whether the last look could read all that the group reads. */
  #isReadable = false

  constructor([known, topics, marks, inTopics]: StoredTrack, lookedMs: number) {
    this.#learned = { ...known, pauses: [...known.pauses] }
    const { usualMs, committedMs, isStill, hadMembers } = known
    const ofGroup = {
      pauses: [],
      usualMs,
      committedMs,
      isStill,
      ...(hadMembers && { hadMember: hadMembers }),
    }
    for (const [at, topic] of topics.entries()) this.#topics.set(topic, { ...(inTopics?.[at] ?? ofGroup) })
    this.#marks = new Map(marks.map((stored) => new Mark(stored)).map((mark) => [keyOf(mark), mark]))
    this.lookedMs = lookedMs
  }

  static first(topics: readonly string[], nowMs: number): Track {
    const known = { pauses: [], usualMs: 0, committedMs: nowMs, loss: null, isStill: false, isLate: false }
    return new Track([known, topics, []], nowMs)
  }

  stored(): StoredTrack {
    const marks = [...this.#marks.values()].map((mark) => mark.stored())
    return [this.#learned, [...this.#topics.keys()], marks, [...this.#topics.values()]]
  }

  get habit(): Habit {
    const ofTopics = Array.from(this.#topics.values(), ({ pauses }) => usualMs(pauses))
    return [usualMs(this.#learned.pauses), [...this.#topics.keys()], ofTopics]
  }

  /** `heard` is what the other consoles know of the group. A new console has no other source for its past. */
  look(group: GroupPicture, topics: Picture['topics'], heard: readonly Habit[], limits: Limits): void {
    this.#isReadable = group.error === null
    if (!this.#isReadable) return
    for (const topic of heard.flatMap(([, read]) => read)) this.#reads(topic)
    this.#followMembers(group, limits.nowMs)
    this.#followMarks(this.#withoutCopies(group, topics), topics, limits)
    this.#learned.usualMs = Math.max(usualMs(this.#learned.pauses), ...heard.map(([ms]) => ms))
    for (const [topic, own] of this.#topics) {
      const ofOthers = heard.map(([, read, ofTopics]) => ofTopics?.[read.indexOf(topic)] ?? 0)
      if (!own.isStill) own.usualMs = Math.max(this.#learned.usualMs, usualMs(own.pauses), ...ofOthers)
    }
    const count = this.problems.length
    this.#judge(group, topics, limits)
    if (this.problems.length > count) this.troubledMs = limits.nowMs
    this.lookedMs = limits.nowMs
  }

  /** Whether the console has seen that the group does not have this problem, which it had in `topic`. */
  isWell(kind: string, topic: string | undefined, { nowMs, behindMs }: Limits): boolean {
    if (!this.#isReadable || nowMs - this.lookedMs > BLIND_MS) return false
    const has = (other: string): boolean =>
      this.problems.some((one) => one.kind === other && one.severity !== 'notice')
    const marks =
      topic === undefined
        ? this.#judgedMarks()
        : [...this.#marks.values()].filter((mark) => mark.topic === topic)
    // A partition without a commit and without records shows nothing.
    const telling = marks.filter(({ committed, waiting }) => committed !== null || waiting > 0)
    if (has(kind) || telling.length === 0) return false
    if (kind === 'group-still')
      return telling.every((mark) => mark.wasSeenWell && !this.#isOverdue(mark.sinceMs, nowMs, mark.topic))
    // A group that jumps over deleted records has not caught up.
    if (has('group-missed') || telling.some(({ knowsAge, isInLog }) => !knowsAge || !isInLog)) return false
    return (
      kind !== 'group-late' ||
      telling.every((mark) => mark.ageMs <= behindMs + patienceMs(this.#rhythmIn(mark.topic).usualMs))
    )
  }

  /** Whether the group has no offsets in the topic. */
  hasLeft(topic: string): boolean {
    if (!this.#isReadable) return false
    return (
      !this.#marks.values().some((mark) => mark.topic === topic && mark.committed !== null) &&
      !this.#judgedMarks().some((mark) => mark.topic === topic)
    )
  }

  /** The mirror commits for a group whose consumers are at the source. */
  #withoutCopies(group: GroupPicture, topics: Picture['topics']): GroupPicture {
    const isCopy = (topic: string) => topics.get(topic)?.isMirrored && !this.#topics.get(topic)?.hadMember
    return { ...group, offsets: group.offsets.filter(({ topic }) => !isCopy(topic)) }
  }

  #reads(topic: string): InTopic {
    if (!this.#topics.has(topic))
      this.#topics.set(topic, { pauses: [], usualMs: 0, committedMs: this.lookedMs, isStill: false })
    return this.#topics.get(topic)!
  }

  #rhythmIn(topic = ''): Rhythm {
    return this.#topics.get(topic) ?? this.#learned
  }

  /** A group may have a topic without committing there, as Quix Streams has its changelog. */
  #judgedMarks(): Mark[] {
    const all = [...this.#marks.values()]
    const withCommits = new Set(all.flatMap(({ topic, committed }) => (committed === null ? [] : topic)))
    return all.filter(
      ({ topic }) => this.#topics.has(topic) && (withCommits.size === 0 || withCommits.has(topic)),
    )
  }

  #followMarks(
    { id, offsets, state }: GroupPicture,
    topics: Picture['topics'],
    { nowMs, counts }: Limits,
  ): void {
    const known = this.#learned
    const wasBlind = nowMs - this.lookedMs > BLIND_MS
    const marks = new Map<string, Mark>()
    const waitsMs = new Map<string, number>()
    for (const offset of [...offsets, ...this.#unclaimed(offsets, topics)]) {
      const { topic, committed } = offset
      const [key, log] = [keyOf(offset), topics.get(topic)?.partitions[offset.partition]]
      let mark = this.#marks.get(key)
      if (log === undefined || (committed === null && isOfTool(id))) continue
      if (offset.error !== null || log.start === null || log.end === null) {
        if (mark !== undefined) marks.set(key, mark)
        this.#isReadable = false
        continue
      }
      if (mark === undefined || (committed === null && mark.committed !== null))
        mark = Mark.first(offset, log.end)
      marks.set(key, mark)
      if (wasBlind) mark.wasSeenWell = false
      if (committed !== null && committed !== mark.committed) {
        const { isStill } = this.#reads(topic)
        const { sure, unsure, sinceMs } = mark.move(committed, log, isStill)
        if (sure + unsure > 0 && counts('group-missed', id, topic))
          known.loss = added(known.loss, topic, sure, unsure, nowMs)
        waitsMs.set(topic, Math.max(waitsMs.get(topic) ?? 0, this.lookedMs - (sinceMs ?? this.lookedMs)))
        mark.wasSeenWell = !wasBlind || isStill
      }
      mark.follow(offset, log, nowMs)
    }
    // A partition without a commit leaves the picture while its consumer restarts.
    const present = new Set(offsets.map(({ topic }) => topic))
    const isAssigned = state === 'Stable' && offsets.some(({ member }) => member !== null)
    for (const [key, mark] of this.#marks) {
      if (mark.committed !== null || mark.sinceMs === null || marks.has(key) || !topics.has(mark.topic))
        continue
      if (!isAssigned) present.add(mark.topic)
      if (present.has(mark.topic)) marks.set(key, mark)
    }
    for (const topic of this.#topics.keys()) if (!present.has(topic)) this.#topics.delete(topic)
    this.#marks = marks
    for (const [topic, waitedMs] of waitsMs) learn(this.#reads(topic), waitedMs, nowMs)
    if (waitsMs.size > 0)
      learn(known, Math.min(Math.max(...waitsMs.values()), nowMs - known.committedMs), nowMs)
  }

  /** The partitions with neither a member nor a commit. They count unless the group has always read only a part of their topic. */
  #unclaimed(offsets: readonly OffsetPicture[], topics: Picture['topics']): OffsetPicture[] {
    const former = new Set(this.#learned.wholeTopics)
    const whole = [...Map.groupBy(offsets, ({ topic }) => topic)]
      .map(([topic, own]) => ({ topic, own, all: topics.get(topic)?.partitions ?? [] }))
      .filter(({ topic, own, all }) => own.length === all.length || former.has(topic))
    this.#learned.wholeTopics = whole.map(({ topic }) => topic)
    return whole.flatMap(({ topic, own, all }) => {
      if (own.length === all.length) return []
      const claimed = new Set(own.map(({ partition }) => partition))
      return all.flatMap(({ error }, partition) =>
        claimed.has(partition) ? [] : { ...UNCLAIMED, topic, partition, error },
      )
    })
  }

  #followMembers({ members, offsets }: GroupPicture, nowMs: number): void {
    for (const { topic, member } of offsets) if (member !== null) this.#reads(topic).hadMember = true
    if (members.length > 0) {
      this.#memberMs = nowMs
      this.#learned.hadMembers = true
    }
    if (members.some(({ id }) => !this.#memberIds.has(id))) {
      this.#memberIds = new Set(members.map(({ id }) => id))
      this.#joinsMs = [...this.#joinsMs, nowMs].slice(-MAX_JOINS)
    }
  }

  #judge({ id, members, lagRate }: GroupPicture, topics: Picture['topics'], limits: Limits): void {
    const [known, { nowMs }] = [this.#learned, limits]
    const [all, read] =
      isOfTool(id) && members.length === 0 ? [[], []] : [[...this.#marks.values()], this.#judgedMarks()]
    const counts = (kind: string, topic: string): boolean => limits.counts(kind, id, topic)
    // A partition without a commit has no reading while its consumer restarts.
    const marks = read.filter(({ lookedMs, committed }) => lookedMs === nowMs || committed === null)
    for (const mark of marks)
      mark.weigh(
        topics.get(mark.topic)!,
        this.#rhythmIn(mark.topic).usualMs,
        this.#isOverdue(mark.sinceMs, nowMs, mark.topic),
      )
    // After a transaction has ended, the group gets its usual time to go on.
    const isFree = ({ topic, heldMs, sinceMs }: Mark): boolean =>
      heldMs < sinceMs! || this.#isOverdue(heldMs, nowMs, topic)
    const offsets = marks
      .filter((mark) => mark.waiting > 0 && isFree(mark))
      .map(({ topic, partition, committed, waiting, ageMs, sinceMs, member }) => ({
        topic,
        partition,
        committed,
        lag: waiting,
        lagSeconds: ageMs / 1_000,
        stillSinceMs: sinceMs,
        member,
        usualMs: this.#rhythmIn(topic).usualMs,
      }))
    const assignedTopics = new Set(
      all.flatMap(({ topic, member, lookedMs }) => (member !== null && lookedMs === nowMs ? topic : [])),
    )
    const slow = groupProblems(
      { id, members, offsets, lagRate, assignedTopics, joinsMs: this.#joinsMs },
      {
        ...limits,
        counts,
        usualMs: known.usualMs,
        wasLate: known.isLate,
        idleMs: nowMs - Math.max(this.#memberMs, known.committedMs),
      },
    )
    const has = (kind: string): boolean => slow.some((one) => one.kind === kind)
    known.isStill = has('group-still') || (known.isStill && !this.#isReadable)
    const still = new Set(
      offsets
        .filter(({ topic, stillSinceMs }) => this.#isOverdue(stillSinceMs, nowMs, topic))
        .map(({ topic }) => topic),
    )
    for (const [topic, own] of this.#topics)
      own.isStill = still.has(topic) || (own.isStill && !this.#isReadable)
    known.isLate =
      has('group-late') || (known.isLate && (!this.#isReadable || marks.some(({ knowsAge }) => !knowsAge)))
    const beyond = all.find(
      (mark) =>
        mark.beyond > 0 &&
        counts('group-beyond-end', mark.topic) &&
        (members.length === 0 || this.#topics.has(mark.topic)),
    )
    this.problems = [
      ...slow,
      ...this.#lossProblems(
        id,
        read.filter(({ topic }) => counts('group-missed', topic)),
        limits,
      ),
      ...(beyond ? [beyondProblem(id, beyond, limits)] : []),
    ]
    if (this.problems.length === 0)
      this.problems = this.#unclear(
        id,
        all.filter(({ topic }) => counts('group-still', topic)),
        new Set(read),
        topics,
        nowMs,
      )
    // A copied transaction has its coordinator at the source.
    this.holds = marks
      .filter(
        ({ topic, isHeld, sinceMs }) =>
          isHeld &&
          counts('group-still', topic) &&
          !topics.get(topic)?.isMirrored &&
          this.#isOverdue(sinceMs, nowMs, topic),
      )
      .map(({ topic, partition }) => ({ group: id, topic, partition }))
  }

  #unclear(
    id: string,
    marks: readonly Mark[],
    judged: ReadonlySet<Mark>,
    topics: Picture['topics'],
    nowMs: number,
  ): Problem[] {
    const hasRecords = ({ topic, partition }: Mark): boolean => {
      const log = topics.get(topic)?.partitions[partition]
      return (log?.end ?? 0) > (log?.start ?? 0)
    }
    const hasCommitted = [...judged].some(({ committed }) => committed !== null)
    if (!hasCommitted && !this.#isOverdue(this.#learned.committedMs, nowMs)) return []
    const unread = marks.every(({ committed }) => committed === null)
      ? marks.find(hasRecords)
      : marks.find((mark) => !judged.has(mark) && this.#isOverdue(mark.sinceMs, nowMs))
    return unread ? [unclearProblem(id, unread.topic)] : []
  }

  #lossProblems(id: string, marks: readonly Mark[], limits: Limits): Problem[] {
    const [known, { nowMs }] = [this.#learned, limits]
    if (known.loss !== null && nowMs - known.loss.atMs >= LOSS_SHOWN_MS) known.loss = null
    let { loss } = known
    for (const mark of marks.filter(({ deleted }) => deleted > 0)) {
      const sure = mark.surelyMissed(this.#rhythmIn(mark.topic).isStill)
      loss = added(loss, mark.topic, sure, mark.deleted - sure, nowMs)
    }
    const missed = loss === null ? [] : [missedProblem(id, loss, limits)]
    if (loss !== null && nowMs - loss.atMs < MISSED_MS) return missed
    const [danger] = marks.flatMap((mark) => mark.danger ?? []).sort((a, b) => b.share - a.share)
    return danger === undefined ? missed : [dangerProblem(id, danger, limits), ...missed]
  }

  #isOverdue(sinceMs: number | null, nowMs: number, topic?: string): boolean {
    return sinceMs !== null && nowMs - sinceMs >= STILL_MS + patienceMs(this.#rhythmIn(topic).usualMs)
  }
}

/** A commit has ended a wait. */
function learn(rhythm: Rhythm, waitedMs: number, nowMs: number): void {
  rhythm.pauses = learned(rhythm.pauses, waitedMs, Math.max(0, nowMs - rhythm.committedMs), nowMs)
  rhythm.committedMs = nowMs
}

/** A loss whose alert has ended is not counted again. */
function added(former: Loss | null, topic: string, sure: number, unsure: number, atMs: number): Loss {
  if (former === null || atMs - former.atMs >= MISSED_MS)
    return { topic, hasOtherTopics: false, sure, unsure, atMs }
  const hasOtherTopics = former.hasOtherTopics || former.topic !== topic
  return { topic, hasOtherTopics, sure: former.sure + sure, unsure: former.unsure + unsure, atMs }
}

function keyOf({ topic, partition }: Pick<Mark, 'topic' | 'partition'>): string {
  return `${topic} ${partition}`
}
