/** The states of group alerts, and all their transitions. docs/design/group-alerts.md says what causes each event. */

/** The result of evaluating an alert's condition. No state changes on `no-data`. */
type Evaluation = 'alerting' | 'normal' | 'no-data'

export function evaluation(isMet: boolean, hasAllData: boolean): Evaluation {
  if (isMet) return 'alerting'
  return hasAllData ? 'normal' : 'no-data'
}

export type GroupState = 'ok' | 'late'
export const nextGroupState = transitions<GroupState, Evaluation>({
  ok: { alerting: 'late' },
  late: { normal: 'ok' },
})

/** A group in one topic. It has `activity` if it is seen there with a member or a new commit. */
export type TopicState = 'unwatched' | 'ok' | 'stalled'
export type TopicEvent = Evaluation | 'activity'
export const nextTopicState = transitions<TopicState, TopicEvent>({
  unwatched: { activity: 'ok' },
  ok: { alerting: 'stalled' },
  stalled: { normal: 'ok' },
})

/** A group in one partition. A stall is resolved only by progress that this console has seen itself. */
export type PartitionState = 'unconfirmed' | 'confirmed'
export const nextPartitionState = transitions<PartitionState, 'progress' | 'stale'>({
  unconfirmed: { progress: 'confirmed' },
  confirmed: { stale: 'unconfirmed' },
})

/** Each reading of a partition replaces its lag. It is `unknown` before the first reading of this process. */
export type Lag = { readonly state: 'unknown' } | { readonly state: 'caught-up' } | Backlog

interface Backlog {
  /** `blocked`: the group has read all up to an open transaction. */
  readonly state: 'lagging' | 'blocked'
  readonly records: number
  /** The age of the oldest record. With `isOlder`, this is only a lower bound. */
  readonly ageMs: number
  readonly isOlder: boolean
}

export function isBacklog(lag: Lag): lag is Backlog {
  return lag.state === 'lagging' || lag.state === 'blocked'
}

/** Whether the age of the lag is known, and is at most `maxMs`. */
export function hasKnownAge(lag: Lag, maxMs = Infinity): boolean {
  return isBacklog(lag) ? !lag.isOlder && lag.ageMs <= maxMs : lag.state === 'caught-up'
}

/** An event that a state does not list leaves it as it is. */
function transitions<State extends string, Event extends string>(
  table: Record<State, Partial<Record<Event, State>>>,
): (state: State, event: Event) => State {
  return (state, event) => table[state][event] ?? state
}
