/** Times in the zone that the visitor has chosen for the whole page. */
import { now } from './clock.ts'
import { duration, type Known, timeIn, zoneName } from './format.ts'
import { zone } from './preferences.ts'

export function time(ms: Known, withMs = false): string {
  return ms === null || ms === undefined ? '–' : timeIn(zone.value, ms, withMs)
}

/** "UTC+1", for the title of a column or a field. */
export function zoneLabel(): string {
  return zoneName(zone.value, Date.now())
}

export function Time({ ms, withMs = false }: { ms: Known; withMs?: boolean }) {
  const iso = new Date(ms ?? Number.NaN).toJSON() ?? undefined
  return (
    <time dateTime={iso} title={iso}>
      {time(ms, withMs)}
    </time>
  )
}

/** "3 min 20 s ago", or "in 2 h". It counts by itself. */
export function Ago({ ms }: { ms: number }) {
  const pastMs = Math.round((now.value - ms) / 1000) * 1000
  const stepMs = Math.abs(pastMs) < 60_000 ? 1000 : 60_000
  const span = duration(Math.floor(Math.abs(pastMs) / stepMs) * stepMs)
  return (
    <time dateTime={new Date(ms).toJSON()} title={`${time(ms)} ${zoneLabel()}`}>
      {Math.abs(pastMs) <= 2000 ? 'just now' : pastMs < 0 ? `in ${span}` : `${span} ago`}
    </time>
  )
}
