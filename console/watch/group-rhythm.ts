/**
 * Learns how long a group usually lets records wait. A pause is usual if the group has made two of at least that length lately. So a
 * job has shown its rhythm at its third run, and one outage teaches nothing.
 */
import { STILL_MS } from '../../diagnosis/group-problems.ts'

export interface Pause {
  lengthMs: number
  endMs: number
  /** For how long the group has worked since. Time without records does not count, so a quiet night erases no rhythm. */
  ageMs: number
}

export interface Rhythm {
  pauses: Pause[]
  /** It does not change while the group is stalled, so that only a commit ends that problem. */
  usualMs: number
  committedMs: number
}

const SHORTEST_MS = STILL_MS / 2
/** A pause is forgotten after so many times its length. */
const LIFE = 8
/** If records are rare, the first may come late in a pause. So the pause counts from the last commit, up to so many times the wait. */
const MAX_STRETCH = 4
const MAX_PAUSES = 16

/** The longest pause comes first. */
export function usualMs(pauses: readonly Pause[]): number {
  return pauses[1]?.lengthMs ?? 0
}

/** The group has committed. Records had waited for `waitedMs`, and its last commit was `sinceCommitMs` ago. */
export function learned(
  pauses: readonly Pause[],
  waitedMs: number,
  sinceCommitMs: number,
  nowMs: number,
): Pause[] {
  const lengthMs = Math.max(waitedMs, Math.min(sinceCommitMs, MAX_STRETCH * waitedMs))
  const workedMs = Math.min(sinceCommitMs, Math.max(lengthMs, STILL_MS))
  const kept = pauses
    .map((pause) => ({ ...pause, ageMs: pause.ageMs + Math.min(workedMs, pause.lengthMs) }))
    .filter((pause) => pause.ageMs < LIFE * pause.lengthMs)
  if (waitedMs < SHORTEST_MS) return kept
  // The partitions of a group end the same pause one after another.
  const same = kept.find(({ endMs }) => nowMs - endMs < waitedMs / 2)
  if (same === undefined) kept.push({ lengthMs, endMs: nowMs, ageMs: 0 })
  else Object.assign(same, { lengthMs: Math.max(same.lengthMs, lengthMs), endMs: nowMs })
  return kept.sort((a, b) => b.lengthMs - a.lengthMs).slice(0, MAX_PAUSES)
}
