import { inspect } from 'node:util'

const UNITS_MS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** Milliseconds, or a text such as `5m`. */
export type Duration = number | `${number}${keyof typeof UNITS_MS}`

/** `what` names the duration in the RangeError, such as "The window's size". */
export function msOf(duration: Duration, what: string, minMs = 0): number {
  const [, amount, unit] = /^(\d+(?:\.\d+)?) ?(ms|s|m|h|d)$/.exec(String(duration)) ?? []
  const ms =
    typeof duration === 'number'
      ? duration
      : Math.round(Number(amount) * UNITS_MS[unit as keyof typeof UNITS_MS])
  if (Number.isSafeInteger(ms) && ms >= minMs) return ms
  throw new RangeError(
    `${what} is ${inspect(duration)}. It must be at least ${minMs} ms: a whole number of milliseconds, or a text such as '500ms', '10s', '5m', '1h' or '7d'.`,
  )
}
