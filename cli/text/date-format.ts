/** Formats times by a pattern of Java's SimpleDateFormat, in the machine's time zone and with English names. */
import { ToolError } from '../failures.ts'

type Field = (date: Date, width: number) => string | number

const named = (date: Date, part: 'month' | 'weekday', width: number): string =>
  date.toLocaleString('en-US', { [part]: width > 3 ? 'long' : 'short' })

/** `+0100` */
const zoneOf = (date: Date): string => /[+-]\d{4}/.exec(date.toTimeString())![0]

const FIELDS: Readonly<Record<string, Field>> = {
  y: (date, width) => (width === 2 ? date.getFullYear() % 100 : date.getFullYear()),
  M: (date, width) => (width > 2 ? named(date, 'month', width) : date.getMonth() + 1),
  d: (date) => date.getDate(),
  E: (date, width) => named(date, 'weekday', width),
  a: (date) => (date.getHours() < 12 ? 'AM' : 'PM'),
  H: (date) => date.getHours(),
  h: (date) => date.getHours() % 12 || 12,
  m: (date) => date.getMinutes(),
  s: (date) => date.getSeconds(),
  S: (date) => date.getMilliseconds(),
  Z: zoneOf,
  X: (date, width) =>
    date.getTimezoneOffset() === 0 ? 'Z' : zoneOf(date).replace(/\d\d$/, ['', '$&'][width - 1] ?? ':$&'),
}

export function formatDate(pattern: string, timeMs: number): string {
  return pattern.replaceAll(/'([^']*)'|([a-zA-Z])\2*/g, (all, quoted: string | undefined, letter: string) => {
    if (quoted !== undefined) return quoted || "'"
    const value = FIELDS[letter]?.(new Date(timeMs), all.length)
    if (value === undefined)
      throw new ToolError(
        `Illegal pattern character '${letter}'. A date format may have ${Object.keys(FIELDS).join(' ')}, and other letters in 'quotes'.`,
      )
    return typeof value === 'number' ? String(value).padStart(all.length, '0') : value
  })
}
