/**
 * Avro's logical types. A decimal is a string of its digits. A date or time stays the count that Avro stores, because a Date cannot hold
 * microseconds. A logical type that is unknown or not valid counts as its plain type, as the specification demands.
 */
import { MAX_DIGITS, decimalText, unscaledBytes, unscaledOf } from '../decimal.ts'
import { type Json, JsonNumber } from '../exact-json.ts'
import { type Meaning, meaningOf } from '../../../common/logical-types.ts'
import { Misfit } from './misfit.ts'
import { branchName, cached, type Type } from './model.ts'

const MAX_SCALE = 1000
const MAX_DECIMAL_BYTES = Math.ceil(MAX_DIGITS / Math.log10(256))

export interface Decimal {
  readonly precision: number
  readonly scale: number
  /** The size of a fixed. */
  readonly size: number | undefined
}

export const decimalOf = cached((type: Type): Decimal | undefined => {
  const { kind, properties } = type
  if (properties.get('logicalType') !== 'decimal' || (kind !== 'bytes' && kind !== 'fixed')) return undefined
  const whole = (json: Json | undefined) =>
    json instanceof JsonNumber && json.isInteger ? Number(json.text) : NaN
  const precision = whole(properties.get('precision'))
  const scale = properties.has('scale') ? whole(properties.get('scale')) : 0
  const size = type.kind === 'fixed' ? type.size : undefined
  const room = size === undefined ? Infinity : Math.floor((8 * size - 1) * Math.log10(2))
  const isValid = precision > 0 && precision <= room && scale >= 0 && scale <= Math.min(precision, MAX_SCALE)
  return isValid && (size ?? 0) <= MAX_DECIMAL_BYTES ? { precision, scale, size } : undefined
})

export function digitsOf(bytes: Uint8Array, { scale }: Decimal): string {
  if (bytes.length > MAX_DECIMAL_BYTES) throw new Misfit(`is a decimal of more than ${MAX_DIGITS} digits`)
  return decimalText(bytes, scale)
}

export function bytesOfDigits(digits: string, { precision, scale, size }: Decimal): Buffer {
  const unscaled = unscaledOf(digits, scale)
  if (unscaled === undefined)
    throw new Misfit(`must be a decimal number with at most ${scale} digits after the point`)
  if (String(unscaled < 0n ? -unscaled : unscaled).length > precision)
    throw new Misfit(`must be a decimal number with at most ${precision - scale} digits before the point`)
  const bytes = unscaledBytes(unscaled)
  return size === undefined
    ? bytes
    : Buffer.concat([Buffer.alloc(size - bytes.length, unscaled < 0n ? 0xff : 0), bytes])
}

export interface Clock {
  readonly shows: 'date' | 'time' | 'timestamp' | 'local-timestamp'
  /** The nanoseconds of one count. */
  readonly unit: bigint
}

const MILLISECOND = 1_000_000n
const SECOND = 1000n * MILLISECOND
const DAY = 86_400n * SECOND

const CLOCKS = new Map<string, Clock>([
  ['int date', { shows: 'date', unit: DAY }],
  ['int time-millis', { shows: 'time', unit: MILLISECOND }],
  ['long time-micros', { shows: 'time', unit: 1000n }],
  ...(['timestamp', 'local-timestamp'] as const).flatMap((shows) =>
    Object.entries({ millis: MILLISECOND, micros: 1000n, nanos: 1n }).map(
      ([name, unit]) => [`long ${shows}-${name}`, { shows, unit }] as const,
    ),
  ),
])

export const clockOf = cached(({ kind, properties }: Type): Clock | undefined => {
  const name = properties.get('logicalType')
  return typeof name === 'string' ? CLOCKS.get(`${kind} ${name}`) : undefined
})

/** Text says by itself what it is, so a string has no meaning here. */
export const meaningOfType = cached((type: Type): Meaning | undefined => {
  const { kind, properties } = type
  if (kind === 'string') return undefined
  const [scale, parameters, name] = ['scale', 'connect.parameters', 'connect.name'].map((key) =>
    properties.get(key),
  )
  const logical = meaningOf(
    properties.get('logicalType'),
    scale instanceof JsonNumber ? scale.text : undefined,
  )
  const isValid =
    properties.get('logicalType') === 'decimal'
      ? kind === 'bytes' || kind === 'fixed'
      : logical?.time === undefined || clockOf(type) !== undefined
  if (logical !== undefined && isValid) return logical
  // Converters repeat the name of a fixed.
  if (name === branchName(type)) return undefined
  return meaningOf(name, parameters instanceof Map ? parameters.get('scale') : undefined)
})

/** The writer's and the reader's meaning. Avro lets a string and bytes read each other, which is right only for plain bytes. */
export function meaningsOf(writer: Type, reader: Type): [Meaning | undefined, Meaning | undefined] {
  const of = (type: Type, other: Type) =>
    type.kind === 'string' && meaningOfType(other) ? meaningOf('string') : meaningOfType(type)
  return [of(writer, reader), of(reader, writer)]
}

const EXAMPLES = {
  date: '2026-01-31',
  time: '23:59:58.123',
  timestamp: '2026-01-31T23:59:58.123Z',
  'local-timestamp': '2026-01-31T23:59:58.123',
}

/** ISO 8601. Returns undefined outside of the years 0 to 9999, and for a time outside of the day. */
export function timeText(count: number | bigint, { shows, unit }: Clock): string | undefined {
  const nanos = BigInt(count) * unit
  if (shows === 'time' && (nanos < 0n || nanos >= DAY)) return undefined
  const fraction = ((nanos % SECOND) + SECOND) % SECOND
  const date = new Date(Number((nanos - fraction) / MILLISECOND))
  if (!(date.getUTCFullYear() >= 0 && date.getUTCFullYear() <= 9999)) return undefined
  const text = date.toISOString()
  if (shows === 'date') return text.slice(0, 10)
  const digits = String(SECOND / unit + fraction / unit).slice(1)
  return `${text.slice(shows === 'time' ? 11 : 0, 20)}${digits}${shows === 'timestamp' ? 'Z' : ''}`
}

const TIMESTAMP = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-]\d\d:\d\d)?$/

/** The nanoseconds since 1970 or since midnight. Returns undefined if the text is not what the clock shows. */
export function nanosOfText(text: string, { shows }: Clock): bigint | undefined {
  const whole = shows === 'date' ? `${text}T00:00:00` : shows === 'time' ? `1970-01-01T${text}` : text
  const [, day, time, fraction = '', zone] = TIMESTAMP.exec(whole) ?? []
  if (day === undefined || (zone !== undefined) !== (shows === 'timestamp')) return undefined
  const ms = Date.parse(`${day}T${time}${zone ?? 'Z'}`)
  // JavaScript turns 30 February into a day of March.
  if (Number.isNaN(ms) || !new Date(`${day}T${time}Z`).toISOString().startsWith(day)) return undefined
  return BigInt(ms) * MILLISECOND + BigInt(fraction.padEnd(9, '0'))
}

export function countOfTime(time: Date | string, clock: Clock): number | bigint {
  let nanos: bigint | undefined
  if (typeof time === 'string') nanos = nanosOfText(time, clock)
  else if (!Number.isNaN(time.getTime())) nanos = BigInt(time.getTime()) * MILLISECOND
  if (nanos === undefined || (clock.shows === 'time' && (nanos < 0n || nanos >= DAY)))
    throw new Misfit(`must be a whole number, or a ${clock.shows} such as ${EXAMPLES[clock.shows]}`)
  return countOfNanos(nanos, clock)
}

function countOfNanos(nanos: bigint, { shows, unit }: Clock): number | bigint {
  if (nanos % unit !== 0n) throw new Misfit(`is more precise than its type of ${shows} can hold`)
  const count = nanos / unit
  return Number.isSafeInteger(Number(count)) ? Number(count) : count
}
