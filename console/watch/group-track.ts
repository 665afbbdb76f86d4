/** Follows one group from look to look, and finds its problems. */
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

export type Limits = Pick<GroupLimits, 'nowMs' | 'behindMs' | 'toolOptions'>

/** What a console tells the others of a group: its usual pause, and the topics that it reads. */
export type Habit = readonly [usualMs: number, topics: readonly string[]]

interface Learned {
  pauses: Pause[]
  /** It does not change while the group stands still, so that only a commit ends that problem. */
  usualMs: number
  committedMs: number
  /** Without the records that are deleted and still wait. */
  loss: Loss | null
  isStill: boolean
  isLate: boolean
  /** It has had all partitions of these topics. */
  wholeTopics?: readonly string[]
  hadMembers?: true
}

export type StoredTrack = readonly [Learned, topics: readonly string[], readonly StoredMark[]]

export class Track {
  problems: readonly Problem[] = []
  holds: readonly Hold[] = []
  /** When the number of its problems last grew. */
  troubledMs = 0
  lookedMs: number
  /** A group keeps the offsets of topics that it no longer reads. These topics were seen with a member or a commit. */
  readonly #topics: Set<string>
  /** The topics that its members were seen to leave, each with the time. */
  readonly #leftMs = new Map<string, number>()
  readonly #learned: Learned
  #marks: Map<string, Mark>
  #memberIds: ReadonlySet<string> = new Set()
  /** When it last had a member. */
  #memberMs = 0
  #joinsMs: readonly number[] = []
  /** Whether the last look could read all that the group reads. */
  #isReadable = false

  constructor([known, topics, marks]: StoredTrack, lookedMs: number) {
    this.#learned = { ...known, pauses: [...known.pauses] }
    this.#topics = new Set(topics)
    this.#marks = new Map(marks.map((stored) => new Mark(stored)).map((mark) => [keyOf(mark), mark]))
    this.lookedMs = lookedMs
  }

  static first(topics: readonly string[], nowMs: number): Track {
    const known = { pauses: [], usualMs: 0, committedMs: nowMs, loss: null, isStill: false, isLate: false }
    return new Track([known, topics, []], nowMs)
  }

  stored(): StoredTrack {
    return [this.#learned, [...this.#topics], [...this.#marks.values()].map((mark) => mark.stored())]
  }

  get habit(): Habit {
    return [usualMs(this.#learned.pauses), [...this.#topics]]
  }

  /** `heard` is what the other consoles know of the group. A new console has no other source for its past. */
  look(group: GroupPicture, topics: Picture['topics'], heard: readonly Habit[], limits: Limits): void {
    this.#isReadable = group.error === null
    if (!this.#isReadable) return
    if (this.#topics.size === 0)
      for (const topic of heard.flatMap(([, read]) => read)) this.#topics.add(topic)
    this.#followMembers(group, limits.nowMs)
    this.#followTopics(group, limits.nowMs)
    this.#followMarks(this.#withoutCopies(group, topics), topics, limits.nowMs)
    if (!this.#learned.isStill)
      this.#learned.usualMs = Math.max(usualMs(this.#learned.pauses), ...heard.map(([ms]) => ms))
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
    const marks = [...this.#marks.values()].filter(
      (mark) => mark.topic === topic || this.#topics.has(mark.topic),
    )
    if (has(kind) || !marks.some((mark) => mark.topic === (topic ?? mark.topic))) return false
    if (topic !== undefined && this.#leftMs.has(topic)) return false
    // A partition without a commit and without records shows nothing.
    const telling = marks.filter(({ committed, waiting }) => committed !== null || waiting > 0)
    if (telling.length === 0) return false
    if (kind === 'group-still')
      return telling.every((mark) => mark.wasSeenWell && !this.#isOverdue(mark.sinceMs, nowMs))
    // A group that jumps over deleted records has not caught up.
    if (has('group-missed') || telling.some(({ knowsAge, isInLog }) => !knowsAge || !isInLog)) return false
    return (
      kind !== 'group-late' ||
      telling.every(({ ageMs }) => ageMs <= behindMs + patienceMs(this.#learned.usualMs))
    )
  }

  /** Whether the group has no offsets in the topic, or its members have not read it for `forMs`. */
  hasLeft(topic: string, forMs: number): boolean {
    if (!this.#isReadable) return false
    return (
      this.lookedMs - (this.#leftMs.get(topic) ?? Infinity) >= forMs ||
      !this.#marks.values().some((mark) => mark.topic === topic)
    )
  }

  #followTopics({ offsets, state }: GroupPicture, nowMs: number): void {
    const assigned = new Set<string>()
    for (const { topic, member } of offsets) if (member !== null) assigned.add(topic)
    for (const topic of assigned) this.#reads(topic)
    if (assigned.size === 0 || state !== 'Stable') return
    for (const topic of this.#topics) if (!assigned.has(topic)) this.#topics.delete(topic)
    for (const { topic } of offsets)
      if (!assigned.has(topic) && !this.#leftMs.has(topic)) this.#leftMs.set(topic, nowMs)
  }

  /** The mirror commits for a group whose consumers are at the source. */
  #withoutCopies(group: GroupPicture, topics: Picture['topics']): GroupPicture {
    if (this.#learned.hadMembers) return group
    for (const topic of this.#topics) if (topics.get(topic)?.isMirrored) this.#topics.delete(topic)
    return { ...group, offsets: group.offsets.filter(({ topic }) => !topics.get(topic)?.isMirrored) }
  }

  #reads(topic: string): void {
    this.#topics.add(topic)
    this.#leftMs.delete(topic)
  }

  #followMarks({ id, offsets }: GroupPicture, topics: Picture['topics'], nowMs: number): void {
    const known = this.#learned
    const wasBlind = nowMs - this.lookedMs > BLIND_MS
    const marks = new Map<string, Mark>()
    let waitedMs = -1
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
        const { sure, unsure, sinceMs } = mark.move(committed, log, known.isStill)
        if (sure + unsure > 0) known.loss = added(known.loss, topic, sure, unsure, nowMs)
        waitedMs = Math.max(waitedMs, this.lookedMs - (sinceMs ?? this.lookedMs))
        mark.wasSeenWell = !wasBlind || known.isStill
        this.#reads(topic)
      }
      mark.follow(offset, log, nowMs)
    }
    // A partition without a commit leaves the picture while its consumer restarts.
    for (const [key, mark] of this.#marks)
      if (
        mark.committed === null &&
        mark.sinceMs !== null &&
        !marks.has(key) &&
        this.#topics.has(mark.topic) &&
        topics.has(mark.topic)
      )
        marks.set(key, mark)
    this.#marks = marks
    if (waitedMs < 0) return
    known.pauses = learned(known.pauses, waitedMs, Math.max(0, nowMs - known.committedMs), nowMs)
    known.committedMs = nowMs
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

  #followMembers({ members }: GroupPicture, nowMs: number): void {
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
    const all = isOfTool(id) && members.length === 0 ? [] : [...this.#marks.values()]
    const read = all.filter(({ topic }) => this.#topics.has(topic))
    // A partition without a commit has no reading while its consumer restarts.
    const marks = read.filter(({ lookedMs, committed }) => lookedMs === nowMs || committed === null)
    for (const mark of marks)
      mark.weigh(topics.get(mark.topic)!, known.usualMs, this.#isOverdue(mark.sinceMs, nowMs))
    // After a transaction has ended, the group gets its usual time to go on.
    const isFree = ({ heldMs, sinceMs }: Mark): boolean => heldMs < sinceMs! || this.#isOverdue(heldMs, nowMs)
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
      }))
    const slow = groupProblems(
      { id, members, offsets, lagRate, joinsMs: this.#joinsMs },
      {
        ...limits,
        usualMs: known.usualMs,
        wasLate: known.isLate,
        idleMs: nowMs - Math.max(this.#memberMs, known.committedMs),
      },
    )
    const has = (kind: string): boolean => slow.some((one) => one.kind === kind)
    known.isStill = has('group-still') || (known.isStill && !this.#isReadable)
    known.isLate =
      has('group-late') || (known.isLate && (!this.#isReadable || marks.some(({ knowsAge }) => !knowsAge)))
    const beyond = all.find((mark) => mark.beyond > 0 && !this.#leftMs.has(mark.topic))
    this.problems = [
      ...slow,
      ...this.#lossProblems(id, read, limits),
      ...(beyond ? [beyondProblem(id, beyond, limits)] : []),
    ]
    if (this.problems.length === 0 && this.#isOverdue(known.committedMs, nowMs))
      this.problems = this.#unclear(id, all, topics)
    // A copied transaction has its coordinator at the source.
    this.holds = marks
      .filter(
        ({ topic, isHeld, sinceMs }) =>
          isHeld && !topics.get(topic)?.isMirrored && this.#isOverdue(sinceMs, nowMs),
      )
      .map(({ topic, partition }) => ({ group: id, topic, partition }))
  }

  #unclear(id: string, marks: readonly Mark[], topics: Picture['topics']): Problem[] {
    const hasRecords = ({ topic, partition }: Mark): boolean => {
      const log = topics.get(topic)?.partitions[partition]
      return (log?.end ?? 0) > (log?.start ?? 0)
    }
    const unread = marks.every(({ committed }) => committed === null)
      ? marks.find(hasRecords)
      : marks.find(({ waiting }) => this.#topics.size === 0 && waiting > 0)
    return unread ? [unclearProblem(id, unread.topic)] : []
  }

  #lossProblems(id: string, marks: readonly Mark[], limits: Limits): Problem[] {
    const [known, { nowMs }] = [this.#learned, limits]
    if (known.loss !== null && nowMs - known.loss.atMs >= LOSS_SHOWN_MS) known.loss = null
    let { loss } = known
    for (const mark of marks.filter(({ deleted }) => deleted > 0)) {
      const sure = mark.surelyMissed(known.isStill)
      loss = added(loss, mark.topic, sure, mark.deleted - sure, nowMs)
    }
    const missed = loss === null ? [] : [missedProblem(id, loss, limits)]
    if (loss !== null && nowMs - loss.atMs < MISSED_MS) return missed
    const [danger] = marks.flatMap((mark) => mark.danger ?? []).sort((a, b) => b.share - a.share)
    return danger === undefined ? missed : [dangerProblem(id, danger, limits), ...missed]
  }

  #isOverdue(sinceMs: number | null, nowMs: number): boolean {
    return sinceMs !== null && nowMs - sinceMs >= STILL_MS + patienceMs(this.#learned.usualMs)
  }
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
