/** Java's date patterns, such as `yyyy-MM-dd'T'HH:mm:ss.SSSXXX`, with English names and the Gregorian calendar for all years. */
import { Inexact } from './inexact.ts'
import { DAY_MS } from './values.ts'

export interface DatePattern {
  /** How many digits of a second the pattern names. */
  readonly fractionDigits: number
  /** `nanos` are those within the millisecond. */
  format(ms: number, nanos?: number): string
  /** Returns undefined if the text does not fit. A text without an offset is UTC. As in Java, more text may follow the date, but it throws for an offset there. */
  parse(text: string): readonly [ms: number, nanos: number] | undefined
}

export interface DateOptions {
  /** For `format`, such as Europe/Berlin. */
  readonly timeZone?: string
  /**
   * Kafka's transforms use SimpleDateFormat: `Y` is the year of the week, and weeks begin on Sunday. The S3 sink uses Joda: `Y` is the
   * year, `x` is the year of the week, and weeks follow ISO 8601.
   */
  readonly dialect?: 'simple' | 'joda'
}

const MONTHS = 'January February March April May June July August September October November December'.split(
  ' ',
)
const DAYS = 'Monday Tuesday Wednesday Thursday Friday Saturday Sunday'.split(' ')
const HOUR_MS = 3_600_000
const FRACTION = '.'
const OTHER_ZONE = /^[\d:.,]* ?[+-](?!00(:?00)?$)\d\d(:?\d\d)?$/

/** The UTC fields of the date hold the local time. */
const NUMBERS: Readonly<Record<string, (date: Date, isIso: boolean) => number>> = {
  y: (date) => date.getUTCFullYear(),
  Y: (date, isIso) => decidingDay(date, isIso).getUTCFullYear(),
  M: (date) => date.getUTCMonth() + 1,
  w: (date, isIso) => Math.ceil(dayOfYear(decidingDay(date, isIso)) / 7),
  D: dayOfYear,
  d: (date) => date.getUTCDate(),
  E: (date) => date.getUTCDay() || 7,
  u: (date) => date.getUTCDay() || 7,
  a: (date) => (date.getUTCHours() < 12 ? 1 : 2),
  H: (date) => date.getUTCHours(),
  k: (date) => date.getUTCHours() || 24,
  K: (date) => date.getUTCHours() % 12,
  h: (date) => date.getUTCHours() % 12 || 12,
  m: (date) => date.getUTCMinutes(),
  s: (date) => date.getUTCSeconds(),
  S: (date) => date.getUTCMilliseconds(),
}
const JODA_LETTERS: Readonly<Record<string, string>> = { Y: 'y', x: 'Y', e: 'u' }

function dayOfYear(date: Date): number {
  return (date.getTime() - new Date(date).setUTCMonth(0, 1)) / DAY_MS + 1
}

/** A week belongs to the year of its Thursday (ISO), or of its Saturday (USA). */
function decidingDay(date: Date, isIso: boolean): Date {
  return new Date(date.getTime() + (isIso ? 4 - (date.getUTCDay() || 7) : 6 - date.getUTCDay()) * DAY_MS)
}

interface Piece {
  readonly letter: string
  /** Set if the piece is a number. */
  readonly width?: number
  /** The regular expression that finds the piece. */
  readonly source: string
  write(local: Date, offsetMs: number, nanos: number): string
  read(text: string): number
}

/** For `setting.custom`: it throws for an unknown letter or time zone. */
export function datePattern(
  pattern: string,
  { timeZone = 'UTC', dialect = 'simple' }: DateOptions = {},
): DatePattern {
  const tokens = pattern.match(/([a-zA-Z])\1*|''|'(?:[^']|'')+'|[^]/g) ?? []
  const pieces = tokens.map((token, at) =>
    token[0] === 'S' && /(^s|[.,]'?$)/.test(tokens[at - 1] ?? '')
      ? fractionPiece(token.length)
      : pieceOf(token, dialect === 'joda'),
  )
  const offsetAt = zoneOffsets(timeZone)
  // Only its width tells where a number ends if another number follows.
  const sources = pieces.map(({ width, source }, at) =>
    width && pieces[at + 1]?.width ? `(\\d{${width}})` : `(${source})`,
  )
  const expression = new RegExp(`^${sources.join('')}`, 'i')
  const lacksZone = /^[^zZX]*[HhkK][^zZX]*$/.test(tokens.filter((token) => token[0] !== "'").join(''))
  return {
    fractionDigits: pieces.find(({ letter }) => letter === FRACTION)?.width ?? 0,
    format(ms, nanos = 0) {
      const offsetMs = offsetAt(ms)
      const local = new Date(ms + offsetMs)
      if (Number.isNaN(local.getTime())) throw new Error('The time is more than 270,000 years from 1970.')
      return pieces.reduce((text, piece) => text + piece.write(local, offsetMs, nanos), '')
    },
    parse(text) {
      const match = expression.exec(text)
      if (match === null) return undefined
      if (lacksZone && OTHER_ZONE.test(text.slice(match[0].length)))
        throw new Inexact(
          `The string has an offset from UTC, which the format ${pattern} leaves out. End the format with XXX to apply it. To ignore it, put it there in single quotes.`,
        )
      const read = Object.fromEntries(pieces.map((piece, at) => [piece.letter, piece.read(match[at + 1]!)]))
      const [ms, nanos] = [timeOf(read), read[FRACTION] ?? 0]
      return ms === undefined ? undefined : [ms + Math.floor(nanos / 1e6), nanos % 1e6]
    },
  }
}

function pieceOf(token: string, isJoda: boolean): Piece {
  if (token === "'") throw new Error('A quote in the date pattern is not closed.')
  if (!/^[a-z]/i.test(token)) {
    const text = token.replace(/^'(.+)'$/s, '$1').replaceAll("''", "'")
    return { letter: '', source: text.replace(/\W/g, '\\$&'), write: () => text, read: () => 0 }
  }
  const [letter, width] = [(isJoda && JODA_LETTERS[token[0]!]) || token[0]!, token.length]
  if ('zZX'.includes(letter)) return zonePiece(token, isJoda)
  const numberOf = NUMBERS[letter]
  if (numberOf === undefined)
    throw new Error(
      `A date pattern has the letters ${Object.keys(NUMBERS).join('')}zZX, but not ${letter}. Put plain text in single quotes.`,
    )
  const names = { M: width > 2 ? MONTHS : undefined, E: DAYS, a: ['AM', 'PM'] }[letter]
  if (names !== undefined)
    return {
      letter,
      source: names.flatMap((name) => [name, name.slice(0, 3)]).join('|'),
      write: (date) => names[numberOf(date, isJoda) - 1]!.slice(0, width < 4 ? 3 : undefined),
      read: (text) => names.findIndex((name) => name.toLowerCase().startsWith(text.toLowerCase())) + 1,
    }
  const isShortYear = width === 2 && 'yY'.includes(letter)
  return {
    letter,
    width,
    source: ' ?\\d{1,9}(?!\\d)',
    write: (date) => String(numberOf(date, isJoda) % (isShortYear ? 100 : Infinity)).padStart(width, '0'),
    read(text) {
      if (isShortYear && text.length === 2) return nearYear(Number(text))
      return Number(letter === 'S' && Number(text) > 999 ? text.slice(0, 3) : text)
    },
  }
}

/** An `S` after the seconds or a point. Java counts milliseconds there too, so it reads .4 as 4 ms, and .123456 as two minutes. */
function fractionPiece(width: number): Piece {
  return {
    letter: FRACTION,
    width,
    source: '\\d{1,9}(?!\\d)',
    write(date, _, nanos) {
      const ms = date.getUTCMilliseconds()
      const digits = String(1e9 + ms * 1e6 + nanos).slice(1)
      // As in Java, a short pattern cuts no milliseconds.
      return digits.padEnd(width, '0').slice(0, ms === 0 ? width : Math.max(width, 3))
    },
    read: (text) => Number(text.padEnd(9, '0').slice(0, 9)),
  }
}

/** A year of two digits lies at most 80 years back. */
function nearYear(digits: number): number {
  const first = new Date().getUTCFullYear() - 80
  return first + ((digits - (first % 100) + 100) % 100)
}

function zonePiece(token: string, isJoda: boolean): Piece {
  return {
    letter: 'Z',
    source: '(?:GMT)?[+-]\\d\\d(?::?\\d\\d)?|Z|UTC|GMT',
    read: offsetOf,
    write(_, offsetMs) {
      if (offsetMs === 0 && token[0] !== 'Z') return token[0] === 'X' ? 'Z' : 'UTC'
      const text = (offsetMs < 0 ? '-' : '+') + new Date(Math.abs(offsetMs)).toISOString().slice(11, 16)
      if (token === 'X') return text.slice(0, 3)
      return token === (isJoda ? 'ZZ' : 'XXX') ? text : text.replace(':', '')
    },
  }
}

function offsetOf(text: string): number {
  const [, sign, hours = 0, minutes = 0] = /([+-])(\d\d):?(\d\d)?/.exec(text) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * HOUR_MS + Number(minutes) * 60_000)
}

/** Returns how many ms the zone's clocks are ahead of UTC at a time. */
export function zoneOffsets(timeZone: string): (ms: number) => number {
  if (timeZone === 'UTC') return () => 0
  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
  let last = { minute: NaN, offsetMs: 0 }
  return (ms) => {
    const minute = Math.floor(ms / 60_000)
    if (minute !== last.minute) last = { minute, offsetMs: offsetOf(format.format(ms)) }
    return last.offsetMs
  }
}

/** Takes the numbers by their letters. Java turns 30 February into a day of March. Here it is no date. */
function timeOf(read: Readonly<Record<string, number>>): number | undefined {
  const {
    Y = 1970,
    y = Y,
    M = 1,
    D = 1,
    d = D,
    a = 1,
    h = 0,
    K = h === 12 ? 0 : h,
    m = 0,
    s = 0,
    S = 0,
    Z = 0,
  } = read
  const hour = read['H'] ?? (read['k'] ?? K + 12 * (a - 1)) % 24
  const day = new Date(new Date(0).setUTCFullYear(y, M - 1, d))
  const isDay = day.getUTCFullYear() === y && ('D' in read || day.getUTCMonth() === M - 1)
  if (!isDay || ('w' in read && !('d' in read)) || hour > 24 || m > 59 || s > 60) return undefined
  return day.setUTCHours(hour, m, s, S) - Z
}
