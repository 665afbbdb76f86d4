/** Finds consumer groups and share groups that stand still, or fall further and further behind. Lag alone is no problem. */
import { counted, shellWord } from '../common/runtime/words.ts'
import type { Problem } from './known-problems.ts'
import { fix, type Fix } from './steps.ts'
import { ageText, inLine } from './words.ts'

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
    /** How long the group usually lets records wait in this topic. Default: as in its limits. */
    readonly usualMs?: number
    /** The number of records by which the last commit lowered the committed offset. */
    readonly rewound?: number
  }[]
  /** By how many records the lag grows in a second. */
  readonly lagRate: number | null
  /** The topics that its members have. */
  readonly assignedTopics?: ReadonlySet<string>
  /** When the group lately got new members. */
  readonly joinsMs?: readonly number[]
}

export interface GroupLimits {
  readonly nowMs: number
  /** How far behind a group may be. */
  readonly behindMs: number
  /** How long the group usually lets records wait. */
  readonly usualMs?: number
  /** How long ago the group last had a member or a new commit. Infinity if it was never seen with either. */
  readonly idleMs?: number
  /** A late group stays late until it has caught up, even if its lag falls for a moment. */
  readonly wasLate: boolean
  /** The options with which Kafka's tools reach the cluster. */
  readonly toolOptions: string
  /** False if this kind of finding is not wanted for the topic. */
  readonly counts?: (kind: string, topic: string) => boolean
  /** The group is a share group. Each record that it finishes counts as a commit. */
  readonly isQueue?: boolean | undefined
}

export const STILL_MS = 60_000
/** Missed records are an alert for this long after the group has gone on. */
export const MISSED_MS = 3_600_000
/** Many clients never commit the marker that ends a transaction. Some commit the last offset that they have read, and not the next. */
export const MARKER_LAG = 1
const MANY_JOINS = 3
const MAX_NAME_CHARS = 100
const WITHOUT_MEMBERS = 'it has no members: its consumers were stopped, have crashed, or cannot connect.'

/** The kinds of findings about one group, each with its words for many groups. */
export const MANY_GROUPS: Readonly<Record<string, string>> = {
  'group-missed': 'have missed records',
  'group-near-retention': 'will soon miss records',
  'group-beyond-end': 'have committed beyond the end of a log',
  'group-unclear': 'have no observed commit',
  'group-still': 'are stalled',
  'group-late': 'are late',
  'queue-blocked': 'have a window full of failed jobs',
  'queue-dead-letters-fail': 'cannot write their dead letters',
  'queue-dead-letters': 'have dead letters',
}

/** What a group gets on top of the limits for a group that commits all the time. */
export function patienceMs(usualMs = 0): number {
  return 1.25 * usualMs
}

/** The lag that may stay for ever. A share group has none, but one record may be a long job of a worker. */
export function harmlessLag(isQueue: boolean | undefined, member: string | null): number {
  return isQueue && member === null ? 0 : MARKER_LAG
}

/** Kafka's tools make up these groups for one run. */
export function isOfTool(id: string): boolean {
  return /^(?:console|perf)-(?:consumer-\d+|share-consumer)$/.test(id)
}

export function groupProblems(group: GroupFacts, limits: GroupLimits): Problem[] {
  const { id, members } = group
  if (members.length === 0 && (limits.idleMs === Infinity || isOfTool(id))) return []
  const behind = (kind: string): GroupFacts['offsets'] =>
    group.offsets.filter(
      ({ topic, lag, member }) =>
        (lag ?? 0) > harmlessLag(limits.isQueue, member) && limits.counts?.(kind, topic) !== false,
    )
  const still = behind('group-still')
  return [...stillProblems(group, still, limits), ...lateProblems(group, behind('group-late'), still, limits)]
}

/** A group that hangs on old records looks like a group that begins at the end. A dead group looks like an abandoned group. */
export function unclearProblem(id: string, topic: string): Problem {
  return {
    kind: 'group-unclear',
    about: id,
    names: { groups: [id], topics: [topic] },
    text: `the group ${shownName(id)} may have unread records in ${topic}, and no commit was observed there`,
  }
}

function stillProblems(group: GroupFacts, behind: GroupFacts['offsets'], limits: GroupLimits): Problem[] {
  const { nowMs } = limits
  const turnSeconds = limits.isQueue ? -1 : turnOfStreams(group, nowMs)
  const still = behind.filter(
    ({ stillSinceMs, usualMs = limits.usualMs, member, lagSeconds }) =>
      stillSinceMs !== null &&
      nowMs - stillSinceMs >= STILL_MS + patienceMs(usualMs) &&
      (member === null || (lagSeconds ?? 0) > turnSeconds),
  )
  if (still.length === 0) return []
  const first = still.reduce((a, b) => (b.stillSinceMs! < a.stillSinceMs! ? b : a))
  const usualMs = first.usualMs ?? limits.usualMs ?? 0
  const topics = [...new Set([first, ...still].map(({ topic }) => topic))]
  const further = topics.length === 1 ? '' : `, also of ${shownName(topics.slice(1).join(', '))}`
  const others = still.length === 1 ? '' : ` and ${counted(still.length - 1, 'more partition')}${further}`
  const since =
    first.committed === null
      ? 'has never committed there'
      : `has not committed there for ${ageText(nowMs - first.stillSinceMs!)}`
  const usual = usualMs === 0 ? '' : `; its usual pause is ${spanText(usualMs)}`
  const waiting = `${waitingText(still)} in ${first.topic}-${first.partition}${others}`
  const common = {
    kind: 'group-still',
    about: group.id,
    names: { groups: [group.id], topics },
    text: `the group ${shownName(group.id)} is stalled: ${waiting}, and it ${since}${usual}`,
  } as const
  if (limits.isQueue) return [{ ...common, ...stillQueue(group, first, waiting, usual, limits) }]
  if (isDeserted(group, limits)) return [{ ...common, ...withoutMembers(group, limits) }]
  if (group.assignedTopics?.size && !group.assignedTopics.has(first.topic))
    return [{ ...common, ...withoutListener(group, first.topic, limits) }]
  const member = group.members.find(({ id }) => id === first.member)
  const who =
    member === undefined
      ? 'its consumers'
      : `the consumer ${shownName(`${member.clientId} on ${member.host.replace(/^\//, '')}`)}`
  return [
    {
      ...common,
      ...causeOfStill(group, still),
      ...fix`[[${describing(group.id, limits)}]]; then read the log of ${who}`,
    },
  ]
}

/** Streams takes the oldest records first, so newer ones wait for their turn. Returns the age of the oldest that it works on, or -1. */
function turnOfStreams(
  { id, members, offsets, assignedTopics = new Set() }: GroupFacts,
  nowMs: number,
): number {
  const isStreams =
    members.some(({ clientId }) => clientId === id || clientId.includes('-StreamThread-')) ||
    [...assignedTopics].some((topic) => topic.startsWith(`${id}-`) && topic.endsWith('-repartition'))
  if (!isStreams) return -1
  return offsets
    .filter(({ stillSinceMs }) => nowMs - (stillSinceMs ?? nowMs) < STILL_MS)
    .reduce((oldest, { lagSeconds }) => Math.max(oldest, lagSeconds ?? -1), -1)
}

function stillQueue(
  group: GroupFacts,
  { topic, lagSeconds, stillSinceMs }: GroupFacts['offsets'][number],
  waiting: string,
  usual: string,
  limits: GroupLimits,
): Fix & Pick<Problem, 'text' | 'cause'> {
  const [name, describe] = [`the share group ${shownName(group.id)}`, describing(group.id, limits)]
  // Without offsets, a group that begins at the earliest record would do its finished jobs again.
  const skip = `kafka-share-groups ${limits.toolOptions} --reset-offsets --group ${typedName(group.id, 'GROUP')} --topic ${topic} --to-latest --execute`
  const hasOthers = group.members.length > 0 && group.assignedTopics?.has(topic) === false
  if (hasOthers || isDeserted(group, limits))
    return {
      text: `${name} has no workers: ${waiting}, the oldest for ${spanText((lagSeconds ?? 0) * 1_000)}${usual}`,
      cause: hasOthers
        ? `none of its workers subscribes to ${topic}.`
        : 'its workers were never started, were stopped, have crashed, or cannot connect.',
      ...fix`start its workers. To see its backlog: [[${describe}]]. Only if nobody needs these records, ${hasOthers ? 'stop all its workers and ' : ''}skip them: [[${skip}]]`,
    }
  return {
    text: `${name} is stalled: ${waiting}, and it has finished none there for ${ageText(limits.nowMs - stillSinceMs!)}${usual}`,
    cause: 'its workers hang or keep restarting, or their jobs take longer than usual.',
    ...fix`[[${describe} --members]]; then read the logs of these workers`,
  }
}

function causeOfStill(
  { joinsMs = [] }: GroupFacts,
  still: GroupFacts['offsets'],
): Pick<Problem, 'cause' | 'isSymptom'> {
  const joins = joinsMs.filter((ms) => still.some(({ stillSinceMs }) => ms >= stillSinceMs!)).length
  if (joins >= MANY_JOINS)
    return {
      cause: `the group keeps rebalancing: new members have joined ${joins} times while these records have waited. They may crash, or exceed max.poll.interval.ms.`,
    }
  const rewound = still.reduce((sum, one) => sum + (one.rewound ?? 0), 0)
  if (rewound > 0)
    return {
      cause: `its offsets there went back by ${counted(rewound, 'record')}, as after a reset. Its consumers may be replaying other partitions first.`,
    }
  if (still.every(({ committed, member }) => committed === null && member === null))
    return {
      cause:
        'no consumer of the group has this partition. Its consumers may not have noticed that it was added.',
    }
  return { isSymptom: true }
}

function isDeserted({ members }: GroupFacts, { idleMs = Infinity, usualMs = 0 }: GroupLimits): boolean {
  return members.length === 0 && idleMs >= STILL_MS + usualMs
}

function lateProblems(
  group: GroupFacts,
  behind: GroupFacts['offsets'],
  maybeStill: GroupFacts['offsets'],
  limits: GroupLimits,
): Problem[] {
  const late = behind.filter(
    ({ lagSeconds, usualMs = limits.usualMs }) =>
      (lagSeconds ?? 0) * 1_000 > limits.behindMs + patienceMs(usualMs),
  )
  if (late.length === 0) return []
  const last = late.reduce((a, b) => ((b.lagSeconds ?? 0) > (a.lagSeconds ?? 0) ? b : a))
  const lagMs = (last.lagSeconds ?? 0) * 1_000
  const isGrowing = (group.lagRate ?? 0) > 0
  if (!isGrowing && !limits.wasLate) return []
  const inTopic = (offsets: typeof behind): typeof behind =>
    offsets.filter(({ topic }) => topic === last.topic)
  const [still] = stillProblems(group, inTopic(maybeStill), limits)
  return [
    {
      kind: 'group-late',
      about: group.id,
      names: { groups: [group.id], topics: [last.topic] },
      text: `the ${limits.isQueue ? 'share ' : ''}group ${shownName(group.id)} is ${spanText(lagMs)} behind in ${last.topic}: ${waitingText(inTopic(behind))} (${last.lag} in partition ${last.partition})${isGrowing ? ', and the lag grows' : ''}`,
      ...fix`[[${describing(group.id, limits)}]]; then ${adviceForLate(group, limits)}`,
      ...(still && {
        cause: still.cause ?? 'the group is stalled.',
        command: still.command!,
        steps: still.steps!,
      }),
    },
  ]
}

function adviceForLate({ members }: GroupFacts, { isQueue }: GroupLimits): string {
  if (isQueue) return members.length === 0 ? 'start its workers' : 'add workers, or make them faster'
  return members.length === 0
    ? 'start its consumers, because it has no members. If they assign their partitions themselves, make them faster'
    : "add consumers, up to one for each partition, or make them faster. If one partition has most of the lag, check the producers' keys"
}

function withoutMembers({ id }: GroupFacts, limits: GroupLimits): Fix & { cause: string } {
  return {
    cause: WITHOUT_MEMBERS,
    ...fix`start its consumers. If nobody needs the group any more, delete it and its offsets in the web UI. To see its offsets: [[${describing(id, limits)}]]`,
  }
}

function withoutListener(
  { id }: GroupFacts,
  topic: string,
  { toolOptions }: GroupLimits,
): Fix & { cause: string } {
  const deletion = `kafka-consumer-groups ${toolOptions} --delete-offsets --group ${typedName(id, 'GROUP')} --topic ${topic}`
  return {
    cause: `its members have other topics, but none has ${topic}. That consumer may have stopped, or may have been removed.`,
    ...fix`read the application's log, and restart that consumer. Only if the group no longer needs ${topic}, delete its position there: [[${deletion}]]`,
  }
}

function waitingText(offsets: readonly { readonly lag: number | null }[]): string {
  const records = offsets.reduce((sum, { lag }) => sum + (lag ?? 0), 0)
  return counted(records, 'record waits', 'records wait')
}

export function spanText(ms: number): string {
  return ms < 120_000 ? `${Math.round(ms / 1_000)} s` : ageText(ms)
}

export function shownName(name: string): string {
  return inLine(name, MAX_NAME_CHARS)
}

/** A name that cannot be shown as it is must not end up in a command, because the command would be about something else. */
export function typedName(name: string, placeholder: string): string {
  return shownName(name) === name ? shellWord(name) : placeholder
}

export function describing(
  id: string,
  { toolOptions, isQueue }: Pick<GroupLimits, 'toolOptions' | 'isQueue'>,
): string {
  return `kafka-${isQueue ? 'share' : 'consumer'}-groups ${toolOptions} --describe --group ${typedName(id, 'GROUP')}`
}
