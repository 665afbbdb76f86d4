/** Reads the time of `restore --at`, and says how it was understood. */
import { InvalidArgumentError } from 'commander'

import { timeOf } from '../../common/units.ts'
import { ageText } from '../../diagnosis/words.ts'

const DAY_MS = 86_400_000
const TIME_OF_DAY = /^\d\d?:\d\d[\d:.]* ?(.*)$/

const utcText = (ms: number): string => new Date(ms).toISOString()
const localText = (ms: number): string => new Date(ms).toLocaleString('sv')

/** Throws InvalidArgumentError. */
export function pastTime(text: string, nowMs: number): number {
  const times = withDates(text, nowMs).flatMap((dated) => timeOf(dated, nowMs) ?? [])
  if (times.length === 0)
    throw new InvalidArgumentError('Write 14:02, "2026-03-01 14:02", 2026-03-01T14:02Z, "2h ago" or now.')
  const past = times.find((ms) => ms <= nowMs)
  if (past === undefined)
    throw new InvalidArgumentError(`That is ${utcText(times[0]!)}, which is in the future.`)
  return past
}

/** A time of day means today in the zone that it names. If that is still to come, the local date counts. */
function withDates(text: string, nowMs: number): string[] {
  const zone = TIME_OF_DAY.exec(text)?.[1]
  if (zone === undefined) return [text]
  const behindUtcMs = zone === '' ? undefined : timeOf(`1970-01-01 00:00${zone}`, nowMs)
  const todays = [...(behindUtcMs === undefined ? [] : [utcText(nowMs - behindUtcMs)]), localText(nowMs)]
  return todays.map((today) => `${today.slice(0, 10)} ${text}`)
}

export function describeTime(ms: number, nowMs: number): string {
  const text = `--at is ${utcText(ms)} (${localText(ms)} local time), ${ageText(nowMs - ms)} ago`
  const setBackMs = (new Date(ms + DAY_MS).getTimezoneOffset() - new Date(ms).getTimezoneOffset()) * 60_000
  if (setBackMs <= 0 || localText(ms + setBackMs) !== localText(ms)) return text
  return `${text}. THAT LOCAL TIME OCCURS TWICE, because summer time ends. For the second one: --at ${utcText(ms + setBackMs)}`
}
