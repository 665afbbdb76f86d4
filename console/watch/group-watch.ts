/** Finds the problems of all groups, and the transactions that hold them back. docs/design/group-alerts.md has the reasons. */
import { isDeepStrictEqual } from 'node:util'

import type { Finding } from '../../diagnosis/finding.ts'
import { MANY_GROUPS } from '../../diagnosis/group-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import {
  OFFSETS_TOPIC,
  transactionProblems,
  withPendingOffsets,
} from '../../diagnosis/transaction-problems.ts'
import { toolOptions, toolTargetOf } from '../../diagnosis/tool-options.ts'
import { behindMs, isExcepted } from '../alerts/rules.ts'
import type { Context, Neighbours } from '../parts.ts'
import type { GroupSnapshot, ClusterSnapshot } from '../snapshot/snapshot.ts'
import { Track, type Habit, type Limits } from './group-track.ts'
import type { Memory } from './memory.ts'
import { RecreatedTopics } from './recreated-topics.ts'

/** Further groups with the same problem share one finding. */
const MAX_GROUPS = 100
/** A group is gone if it is missing for this long. Until then, its coordinator may still be loading. */
const GONE_MS = 90_000
const SHARE_EVERY_MS = 30_000
const MAX_SHARED_CHARS = 500_000

type Habits = readonly (readonly [id: string, Habit])[]

export class GroupWatch {
  readonly #context: Pick<Context, 'settings' | 'kafka' | 'clock'>
  readonly #tracks = new Map<string, Track>()
  readonly #recreated = new RecreatedTopics()
  readonly #heardHabits: () => Habits
  #habits: Habits = []
  #sharedMs = -Infinity
  #snapshot: ClusterSnapshot | undefined
  #lookedMs = 0
  /** Since when all coordinators have answered. */
  #wholeSinceMs = Infinity
  /** Whether a group that appears now is new, and so has just committed. */
  #knowsAll = false
  #problems: Problem[] = []

  constructor(
    context: Pick<Context, 'settings' | 'kafka' | 'clock'>,
    memory: Memory,
    neighbours: Neighbours,
  ) {
    this.#context = context
    const shared = neighbours.share('habits', () => this.#habits)
    this.#heardHabits = () => neighbours.answering().flatMap((node) => shared().get(node)?.value ?? [])
    memory.keep(
      'groups',
      () => ({
        // Rounded, so that the file of an idle cluster seldom changes.
        lookedMs: this.#lookedMs - (this.#lookedMs % SHARE_EVERY_MS),
        knowsAll: this.#knowsAll,
        tracks: [...this.#tracks].map(([id, track]) => [id, track.stored()] as const),
      }),
      ({ lookedMs, knowsAll, tracks }) => {
        for (const [id, stored] of tracks) this.#tracks.set(id, new Track(stored, lookedMs))
        this.#lookedMs = lookedMs
        this.#knowsAll = knowsAll
      },
    )
  }

  /** It counts with the time at which the offsets were read. With the present time, an old snapshot would make every group stand still. */
  problems(snapshot: ClusterSnapshot): Problem[] {
    const {
      groups,
      topics,
      isComplete,
      unreachable,
      hasAllGroups = true,
      offsetsMs: nowMs = this.#context.clock.now(),
    } = snapshot
    const canLook = isComplete && unreachable === null
    this.#wholeSinceMs = canLook && hasAllGroups ? Math.min(this.#wholeSinceMs, nowMs) : Infinity
    if (!canLook || (groups === this.#snapshot?.groups && nowMs === this.#lookedMs)) return this.#problems
    const limits = this.#limits(nowMs)
    const heard = Map.groupBy(this.#heardHabits(), ([id]) => id)
    for (const group of groups.values()) {
      const track = this.#tracks.get(group.id) ?? Track.first(group, this.#knowsAll, nowMs)
      this.#tracks.set(group.id, track)
      track.look(group, topics, heard.get(group.id)?.map(([, habit]) => habit) ?? [], limits)
    }
    for (const [id, { lookedMs }] of this.#tracks)
      if (!groups.has(id) && nowMs - Math.max(lookedMs, this.#wholeSinceMs) >= GONE_MS)
        this.#tracks.delete(id)
    this.#problems = this.#found(snapshot, limits)
    this.#snapshot = snapshot
    this.#lookedMs = nowMs
    this.#knowsAll ||= hasAllGroups
    if (Math.abs(nowMs - this.#sharedMs) >= SHARE_EVERY_MS) this.#share(nowMs)
    return this.#problems
  }

  /** False until the group was seen without this problem, which it had in `topic`. */
  canSee(kind: string, group: GroupSnapshot | undefined, topic?: string): boolean {
    const track = group && this.#tracks.get(group.id)
    return track?.isWell(kind, topic, this.#limits(this.#context.clock.now())) === true
  }

  /** Whether the group was deleted, is abandoned, or has no offsets in the topic. That ends its alert, but is no recovery. */
  isGone(id: string, topic?: string): boolean {
    if (this.#lookedMs - this.#wholeSinceMs < GONE_MS) return false
    const track = this.#tracks.get(id)
    return track === undefined || track.isAbandoned || (topic !== undefined && track.hasLeft(topic))
  }

  /** Whether the transaction of this finding was seen to end. */
  hasEnded({ about, names }: Finding): boolean {
    const topic = names?.topics?.[0] ?? ''
    const partitions = this.#snapshot?.topics.get(topic)?.partitions ?? []
    if (partitions.some(({ error, end }) => error !== null || end === null)) return false
    if (partitions.every(({ stableEnd }) => stableEnd === undefined)) return true
    return (
      this.#lookedMs - this.#wholeSinceMs >= GONE_MS &&
      !this.#problems.some(
        (one) => one.kind === 'transaction-open' && (one.about === about || one.about === topic),
      )
    )
  }

  #limits(nowMs: number): Limits {
    const { settings, kafka } = this.#context
    const counts: Limits['counts'] = (kind, group, topic) => !isExcepted(settings.alerts, kind, group, topic)
    return {
      nowMs,
      behindMs: behindMs(settings.alerts),
      toolOptions: toolOptions(toolTargetOf(kafka)),
      counts,
    }
  }

  #found({ groups, topics, transactions = [] }: ClusterSnapshot, limits: Limits): Problem[] {
    const tracks = [...groups.keys()]
      .map((id) => this.#tracks.get(id)!)
      .sort((a, b) => a.troubledMs - b.troubledMs)
    const offsetsPartitions = topics.get(OFFSETS_TOPIC)?.partitions.length ?? 1
    const unread = tracks.flatMap((track) => track.unread)
    const problems = this.#recreated
      .problems(unread, topics, limits.nowMs)
      .concat(tracks.flatMap((track) => track.problems))
      .filter(({ kind, about }) => !isExcepted(this.#context.settings.alerts, kind, about!))
      .map((one) => withPendingOffsets(one, transactions, offsetsPartitions, limits.nowMs))
    const holds = tracks.flatMap((track) => track.holds)
    return [
      ...transactionProblems(transactions, holds, limits).slice(0, MAX_GROUPS),
      ...Map.groupBy(problems, ({ kind, severity }) => `${kind} ${severity}`)
        .values()
        .flatMap(bounded),
    ]
  }

  #share(nowMs: number): void {
    let chars = 0
    const habits = [...this.#tracks]
      .map(([id, { habit }]) => [id, habit] as const)
      .filter((entry) => (chars += JSON.stringify(entry).length) <= MAX_SHARED_CHARS)
    if (!isDeepStrictEqual(habits, this.#habits)) this.#habits = Object.freeze(habits)
    this.#sharedMs = nowMs
  }
}

/** The oldest problems keep their findings. The finding for the rest names the newest, so that they get a message. */
function bounded(alike: readonly Problem[]): readonly Problem[] {
  if (alike.length <= MAX_GROUPS) return alike
  const { kind, severity } = alike[0]!
  const rest = alike.slice(MAX_GROUPS)
  const more: Problem = {
    kind,
    ...(severity && { severity }),
    names: { groups: rest.slice(-5).map(({ about }) => about!) },
    text: `${rest.length} more groups ${MANY_GROUPS[kind]}`,
    command: 'see the groups in the web UI, sorted by lag',
  }
  return [...alike.slice(0, MAX_GROUPS), more]
}
