/** Finds the problems of groups. It remembers when each group was last active, because an abandoned group is no problem. */
import { groupProblems, MISSED_MS } from '../../diagnosis/group-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { shellWord } from '../../diagnosis/words.ts'
import { behindMs, matchesAny } from '../alerts/rules.ts'
import type { GroupPicture, Picture } from '../picture/picture.ts'
import type { Context } from '../parts.ts'

/** Further groups share one finding. */
const MAX_GROUPS = 100
/** A group can begin to stand still without any change of the picture. */
const AGAIN_MS = 5_000
/** After its start, the console needs this long to find a group that stands still or is late. */
const LEARNING_MS = 90_000

interface Remembered {
  readonly group: GroupPicture
  /** When it last had a member or a new commit. */
  readonly activeMs: number
  readonly problems: readonly Problem[]
}

export class GroupWatch {
  readonly #context: Pick<Context, 'settings' | 'kafka' | 'clock'>
  #groups: Picture['groups'] | undefined
  #remembered = new Map<string, Remembered>()
  #firstLookMs = Infinity
  #lookedMs = -Infinity
  #problems: Problem[] = []

  constructor(context: Pick<Context, 'settings' | 'kafka' | 'clock'>) {
    this.#context = context
  }

  problems({ groups, isComplete, unreachable }: Picture): Problem[] {
    const { settings, kafka, clock } = this.#context
    const atMs = clock.monotonicMs()
    // An old picture would make every group stand still.
    if (!isComplete || unreachable !== null) return this.#problems
    if (groups === this.#groups && atMs - this.#lookedMs < AGAIN_MS) return this.#problems
    const login =
      kafka.tls === undefined && kafka.login === undefined ? '' : ' --command-config client.properties'
    const limits = {
      nowMs: clock.now(),
      behindMs: behindMs(settings.alerts),
      toolOptions: `--bootstrap-server ${shellWord(kafka.bootstrap[0] ?? '')}${login}`,
    }
    const remembered = new Map<string, Remembered>()
    for (const group of groups.values()) {
      const before = this.#remembered.get(group.id)
      const isActive =
        group.members.length > 0 || (this.#groups !== undefined && hasCommitted(before?.group, group))
      const activeMs = isActive ? atMs : (before?.activeMs ?? -Infinity)
      if (before !== undefined && !isReadable(group)) {
        remembered.set(group.id, before)
        continue
      }
      const wasLate = before?.problems.some(({ kind }) => kind === 'group-late') === true
      const problems = groupProblems(group, { ...limits, idleMs: atMs - activeMs, wasLate }).filter(
        ({ kind }) => !matchesAny(settings.alerts.rules[kind]?.except, group.id),
      )
      remembered.set(group.id, { group, activeMs, problems })
    }
    this.#problems = this.#bounded([...remembered.values()].filter(({ problems }) => problems.length > 0))
    this.#remembered = remembered
    this.#groups = groups
    this.#firstLookMs = Math.min(this.#firstLookMs, atMs)
    this.#lookedMs = atMs
    return this.#problems
  }

  /** False while the group may have this problem without a finding. */
  canSee(kind: 'group-still' | 'group-late', group: GroupPicture | undefined): boolean {
    const watchedMs = this.#context.clock.monotonicMs() - this.#firstLookMs
    const hasLearned = watchedMs >= LEARNING_MS
    // Its coordinator may still be loading.
    if (group === undefined) return hasLearned
    if (!isReadable(group)) return false
    if ((group.lag ?? 0) === 0) return true
    // The console does not know when a group without members last ran.
    if (group.members.length === 0) return watchedMs >= MISSED_MS
    return (
      hasLearned ||
      (kind === 'group-still' && group.offsets.every(({ stillSinceMs }) => stillSinceMs === null))
    )
  }

  /** Groups that are reported already keep their place, so that their alerts do not end. */
  #bounded(troubled: readonly Remembered[]): Problem[] {
    const reported = new Set(this.#problems.map(({ about }) => about))
    const rank = ({ group, problems }: Remembered): number =>
      problems.every(({ severity }) => severity === 'notice') ? 2 : reported.has(group.id) ? 0 : 1
    const ordered = troubled.toSorted((a, b) => rank(a) - rank(b))
    const rest = ordered.slice(MAX_GROUPS).filter((one) => rank(one) < 2)
    const more: Problem = {
      kind: 'group-still',
      text: `${rest.length} more groups stand still or are late`,
      command: 'see the groups on the page, sorted by lag',
    }
    return [
      ...ordered.slice(0, MAX_GROUPS).flatMap(({ problems }) => problems),
      ...(rest.length === 0 ? [] : [more]),
    ]
  }
}

function isReadable({ error, offsets }: GroupPicture): boolean {
  return error === null && offsets.every((offset) => offset.error === null)
}

/** Consumers that choose their partitions themselves commit without being members. */
function hasCommitted(before: GroupPicture | undefined, now: GroupPicture): boolean {
  if (before === undefined) return true
  if (before === now || !isReadable(before) || !isReadable(now)) return false
  const sumOf = ({ offsets }: GroupPicture): number =>
    offsets.reduce((sum, { committed }) => sum + (committed ?? 0), 0)
  return sumOf(now) > sumOf(before)
}
