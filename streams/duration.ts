import { inspect } from 'node:util'

import { durationOf } from '../common/units.ts'

type Part = `${number}${'ms' | 's' | 'm' | 'min' | 'h' | 'd'}`

/** Milliseconds, or a text such as `5m` or `1h30m`. */
export type Duration = number | Part | `${Part}${Part}`

/** `what` names the duration in the RangeError, such as "The window's size". */
export function msOf(duration: Duration, what: string, minMs = 0): number {
  const ms = typeof duration === 'number' ? duration : (durationOf(duration) ?? Number.NaN)
  if (Number.isSafeInteger(ms) && ms >= minMs) return ms
  throw new RangeError(
    `${what} is ${inspect(duration)}. It must be at least ${minMs} ms: a whole number of milliseconds, or a string such as '500ms', '10s', '5m', '1h' or '7d'.`,
  )
}
