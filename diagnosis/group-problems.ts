/** Finds consumer groups that stand still, or fall further and further behind. Lag alone is no problem. */
import type { Problem } from './known-problems.ts'
import { ageText, counted, inLine, shellWord } from './words.ts'

export interface GroupFacts {
  readonly id: string
  readonly members: readonly { readonly id: string; readonly clientId: string; readonly host: string }[]
  readonly offsets: readonly {
    readonly topic: string
    readonly partition: number
    readonly committed: number | null
    readonly lag: number | null
    readonly lagSeconds: number | null
    /** Since when the partition has had lag while `committed` has not moved. */
    readonly stillSinceMs: number | null
    readonly member: string | null
  }[]
  /** By how many records the lag grows in a second. */
  readonly lagRate: number | null
}

export interface GroupLimits {
  readonly nowMs: number
  /** How far behind a group may be. */
  readonly behindMs: number
  /** How long ago the group last had a member or a new commit. Infinity if the console has seen neither. */
  readonly idleMs: number
  /** A late group stays late until it has caught up, even if its lag falls for a moment. */
  readonly wasLate: boolean
  /** The options with which Kafka's tools reach the cluster. */
  readonly toolOptions: string
}

const STILL_MS = 60_000
/** A group without members may have crashed, or nobody may want it any more. It is a warning for an hour, and a notice for a day. */
export const MISSED_MS = 3_600_000
const FORGOTTEN_MS = 24 * 3_600_000
/** Kafka's tools make up these groups for one run. */
const OF_A_TOOL = /^(?:console|perf)-consumer-\d+$/
/** Many clients never commit the marker that ends a transaction. */
const MARKER_LAG = 1
const MAX_NAME_CHARS = 100

export function groupProblems(group: GroupFacts, limits: GroupLimits): Problem[] {
  const { id, members } = group
  if (members.length === 0 && (limits.idleMs >= FORGOTTEN_MS || OF_A_TOOL.test(id))) return []
  // A group keeps the offsets of topics that its members no longer read.
  const hasAssignment = group.offsets.some(({ member }) => member !== null)
  const behind = group.offsets.filter(
    ({ committed, lag, member }) =>
      committed !== null && (lag ?? 0) > MARKER_LAG && (member !== null || !hasAssignment),
  )
  if (behind.length === 0) return []
  return [...stillProblems(group, behind, limits), ...lateProblems(group, behind, limits)]
}

function stillProblems(group: GroupFacts, behind: GroupFacts['offsets'], limits: GroupLimits): Problem[] {
  const { nowMs, idleMs } = limits
  const still = behind.filter(({ stillSinceMs }) => stillSinceMs !== null && nowMs - stillSinceMs >= STILL_MS)
  if (still.length === 0) return []
  const first = still.reduce((a, b) => (b.stillSinceMs! < a.stillSinceMs! ? b : a))
  const others = still.length === 1 ? '' : ` and ${counted(still.length - 1, 'more partition')}`
  const common = {
    kind: 'group-still',
    about: group.id,
    names: { groups: [group.id], topics: [first.topic] },
    text: `${nameOf(group)} stands still: ${recordsOf(still)} wait in ${first.topic}-${first.partition}${others}, and it has not committed there for ${ageText(nowMs - first.stillSinceMs!)}`,
  } as const
  if (group.members.length === 0)
    return [
      { ...common, ...withoutMembers(group, limits), ...(idleMs >= MISSED_MS && { severity: 'notice' }) },
    ]
  const member = group.members.find(({ id }) => id === first.member)
  const who =
    member === undefined
      ? 'its consumers'
      : `the consumer ${inLine(`${member.clientId} on ${member.host.replace(/^\//, '')}`, MAX_NAME_CHARS)}`
  return [{ ...common, command: `${toolFor(group, '--describe', limits)}; then read the log of ${who}` }]
}

function lateProblems(group: GroupFacts, behind: GroupFacts['offsets'], limits: GroupLimits): Problem[] {
  const last = behind.reduce((a, b) => ((b.lagSeconds ?? 0) > (a.lagSeconds ?? 0) ? b : a))
  const lagMs = (last.lagSeconds ?? 0) * 1_000
  const isGrowing = (group.lagRate ?? 0) > 0
  if (lagMs <= limits.behindMs || limits.idleMs >= MISSED_MS || !(isGrowing || limits.wasLate)) return []
  const time = lagMs < 60_000 ? `${Math.round(lagMs / 1_000)} s` : ageText(lagMs)
  return [
    {
      kind: 'group-late',
      about: group.id,
      names: { groups: [group.id], topics: [last.topic] },
      text: `${nameOf(group)} is ${time} behind in ${last.topic}: ${recordsOf(behind)} wait${isGrowing ? ', and the lag grows' : ''}`,
      command: `${toolFor(group, '--describe', limits)}; then add consumers, up to one for each partition, or make them faster`,
      ...(group.members.length === 0 &&
        stillProblems(group, behind, limits).length > 0 &&
        withoutMembers(group, limits)),
    },
  ]
}

function withoutMembers(group: GroupFacts, limits: GroupLimits): { cause: string; command: string } {
  return {
    cause: 'it has no members: its consumers were stopped, have crashed, or cannot connect.',
    command: `start its consumers; if nobody needs the group any more: ${toolFor(group, '--delete', limits)}`,
  }
}

function nameOf({ id }: GroupFacts): string {
  return `the group ${inLine(id, MAX_NAME_CHARS)}`
}

function recordsOf(offsets: GroupFacts['offsets']): string {
  return `${offsets.reduce((sum, { lag }) => sum + lag!, 0)} records`
}

/** An id that cannot be shown as it is must not end up in a command, because the command would be about another group. */
function toolFor({ id }: GroupFacts, action: string, { toolOptions }: GroupLimits): string {
  const group = inLine(id, MAX_NAME_CHARS) === id ? shellWord(id) : 'GROUP'
  return `kafka-consumer-groups ${toolOptions} ${action} --group ${group}`
}
