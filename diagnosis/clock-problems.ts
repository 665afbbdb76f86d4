/** Finds clocks that differ, because timestamps, retention and logs would not agree. */
import type { Problem } from './known-problems.ts'

export interface ClockOffset {
  /** The host's clock minus the clock of this machine. */
  readonly clockOffsetMs: number
  /** The possible error of that: half the round trip. */
  readonly clockErrorMs: number
}

const MAX_DIFFERENCE_MS = 500

/** `clocks` has each clock by the name of its machine. */
export function clockProblems(clocks: ReadonlyMap<string, ClockOffset>): Problem[] {
  const byOffset = [...clocks].toSorted(([, a], [, b]) => a.clockOffsetMs - b.clockOffsetMs)
  const [first, last] = [byOffset[0], byOffset.at(-1)]
  if (first === undefined || last === undefined) return []
  const differenceMs = last[1].clockOffsetMs - first[1].clockOffsetMs
  const errorMs = last[1].clockErrorMs + first[1].clockErrorMs
  if (differenceMs - errorMs <= MAX_DIFFERENCE_MS) return []
  const text = `the clock of ${last[0]} is ${Math.round(differenceMs)} ms ahead of the clock of ${first[0]}; is NTP running on both?`
  return [{ kind: 'clock-apart', text }]
}
