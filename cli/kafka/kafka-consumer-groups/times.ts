/** Reads the values of `--to-datetime` and `--by-duration`. Errors begin with Kafka's sentence, and go on with an example. */
import { durationMs } from '../../../client/duration.ts'
import { ToolError } from '../../failures.ts'

const DATE_TIME = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3})(?:Z|([+-]\d\d)(?::?(\d\d))?)?$/

/** Returns milliseconds since 1970. A time without a zone is in UTC. */
export function parseDateTime(text: string): number {
  const [, local, hours = '+00', minutes = '00'] = DATE_TIME.exec(text) ?? []
  const timeMs = Date.parse(`${local}${hours}:${minutes}`)
  // Date.parse takes the 30th of February for a day in March.
  if (!Number.isNaN(timeMs) && new Date(`${local}Z`).toISOString() === `${local}Z`) return timeMs
  const problem = text.includes('T')
    ? `Unparseable date: "${/T.*[Z+-]/.test(text) ? text : `${text}Z`}"`
    : "Error parsing timestamp. It does not contain a 'T' according to ISO8601 format"
  throw new ToolError(
    `java.text.ParseException: ${problem}`,
    'java.lang.RuntimeException',
    'Write the time like this: 2026-03-01T14:30:00.000+01:00',
  )
}

/** Returns the milliseconds of an ISO 8601 duration with days, hours, minutes and seconds. */
export function parseDuration(text: string): number {
  const ms = durationMs(text)
  if (ms === undefined)
    throw new ToolError(
      'Text cannot be parsed to a Duration',
      'java.time.format.DateTimeParseException',
      'Write the duration like this: PT15M for 15 minutes, P1DT12H for a day and a half.',
    )
  return ms
}
