/** Reads the values of `--from-time` and `--to-time`. */
import { UsageError } from '../../failures.ts'

const UNITS_MS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }
const AGO = /^(?:\d{1,5}[smhd])+$/
const DATE = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?)(Z|[+-]\d\d:?\d\d)?)?$/i
/** Seconds since 1970 have ten digits. Taken as milliseconds, they would silently mean January 1970. */
const MILLISECONDS = /^(?:0|\d{12,15})$/

/** Returns milliseconds since 1970. */
export function parseTime(option: string, text: string | undefined, nowMs = Date.now()): number | undefined {
  if (text === undefined) return undefined
  if (MILLISECONDS.test(text)) return Number(text)
  if (AGO.test(text))
    return [...text.matchAll(/(\d+)(\D)/g)].reduce(
      (timeMs, [, count, unit]) => timeMs - Number(count) * UNITS_MS[unit!]!,
      nowMs,
    )
  const [, day, time = '00:00', zone = ''] = DATE.exec(text) ?? []
  const timeMs = day === undefined ? NaN : Date.parse(`${day}T${time}${zone}`)
  // Date.parse takes the 30th of February for a day in March.
  if (!Number.isNaN(timeMs) && new Date(day!).toISOString().startsWith(day!)) return timeMs
  throw new UsageError(
    `--${option} "${text}" is no time.`,
    'Write 2026-03-01T14:30, 2026-03-01T14:30:00Z, milliseconds since 1970 (13 digits), or how long ago, such as 15m or 1d12h.',
  )
}
