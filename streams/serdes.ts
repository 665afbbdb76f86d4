/** How keys and values become bytes. A serde never sees null: null is a record without a key, or a tombstone. */
import { Buffer, isUtf8 } from 'node:buffer'
import { inspect, isDeepStrictEqual, types } from 'node:util'

import { warnByDefault } from '../client/option-check.ts'
import { DROPPED, type SerdeSchemas } from '../common/serde-schemas.ts'
import { type Duration, msOf } from './duration.ts'
import { shortAsciiOf } from './packed.ts'

export interface Serde<T> {
  /** A string is written as UTF-8. */
  encode(value: T): Uint8Array | string
  decode(bytes: Buffer): T
  /** A serde of `brokerkit/schemas` has this. A serde around such a serde passes it on. */
  readonly schemas?: SerdeSchemas | undefined
}

export type Encoder = Pick<Serde<unknown>, 'encode' | 'schemas'>

/** A time window excludes its end. A session ends with its last record. */
export interface Windowed<K> {
  readonly key: K
  readonly start: number
  readonly end: number
}

/** A short form of a value, for messages. */
export function shown(value: unknown): string {
  return inspect(value, { depth: 1, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity })
}

function refuse(serde: string, wanted: string, value: unknown): never {
  throw new TypeError(`The serde ${serde} needs ${wanted}, but got ${shown(value)}.`)
}

function utf8Of(given: Buffer, serde: string): string {
  const short = shortAsciiOf(given)
  if (short !== undefined) return short
  const decoded = given.toString()
  return decoded.includes('\uFFFD') && !isUtf8(given) ? refuse(serde, 'UTF-8', given) : decoded
}

function sized(given: Buffer, length: number, serde: string): Buffer {
  return given.length === length ? given : refuse(serde, `${length} bytes`, given)
}

export const text: Serde<string> = {
  encode: (value) => (typeof value === 'string' ? value : refuse('text', 'a string', value)),
  decode: (given) => utf8Of(given, 'text'),
}

export const bytes: Serde<Buffer> = {
  encode: (value) => (types.isUint8Array(value) ? value : refuse('bytes', 'a Buffer', value)),
  decode: (given) => Buffer.from(given),
}

const SAFE_INTEGER = 'a whole number between -(2^53 - 1) and 2^53 - 1'

/** Java's Long, as a number. */
export const long: Serde<number> = {
  encode(value) {
    if (!Number.isSafeInteger(value)) refuse('long', SAFE_INTEGER, value)
    const encoded = Buffer.allocUnsafe(8)
    encoded.writeInt32BE(Math.floor(value / 2 ** 32))
    encoded.writeUInt32BE(value >>> 0, 4)
    return encoded
  },
  decode(given) {
    const value = sized(given, 8, 'long').readInt32BE() * 2 ** 32 + given.readUInt32BE(4)
    return Number.isSafeInteger(value) ? value : refuse('long', SAFE_INTEGER, given.readBigInt64BE())
  },
}

/** Java's Integer. */
export const int: Serde<number> = {
  encode(value) {
    if (typeof value !== 'number' || (value | 0) !== value) refuse('int', 'a whole number of 32 bits', value)
    const encoded = Buffer.allocUnsafe(4)
    encoded.writeInt32BE(value)
    return encoded
  },
  decode: (given) => sized(given, 4, 'int').readInt32BE(),
}

/** Java's Double. */
export const double: Serde<number> = {
  encode(value) {
    if (typeof value !== 'number') refuse('double', 'a number', value)
    const encoded = Buffer.allocUnsafe(8)
    encoded.writeDoubleBE(value)
    return encoded
  },
  decode: (given) => sized(given, 8, 'double').readDoubleBE(),
}

let hasWarned = false

/** Throws if JSON would lose a part of the value. With `mustReturn`, the value must also come back with its class. */
function checkJson(value: unknown, mustReturn: boolean, takesBigints = false): void {
  // A small bigint would come back as a number.
  if (takesBigints && typeof value === 'bigint' && !(mustReturn && Number.isSafeInteger(Number(value))))
    return
  if (value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value))
    return
  if (Array.isArray(value)) {
    for (const item of value) checkJson(item, mustReturn, takesBigints)
    return
  }
  if (!mustReturn && typeof value === 'object' && 'toJSON' in value) return
  const isObject = Object.prototype.toString.call(value) === '[object Object]'
  if (!isObject || (mustReturn && Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) !== null))
    throw new TypeError(
      `JSON cannot keep ${shown(value)}. Use plain objects, arrays and finite numbers, or give this step ${typeof value === 'bigint' && !takesBigints ? "the serde json({ largeNumbers: 'bigint' })" : 'your own serde'}.`,
    )
  if (mustReturn && !hasWarned && Object.getPrototypeOf(value) === null) {
    hasWarned = true
    warnByDefault(
      `An object without a prototype comes back from a store or topic as a plain object: ${shown(value)}. A key such as "constructor" then seems to exist. Test keys with Object.hasOwn, and store a plain object.`,
    )
  }
  for (const field of Object.values(value as object))
    if (field !== undefined) checkJson(field, mustReturn, takesBigints)
}

function sortFields(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
}

/** A large number gets an exponent, so that it does not come back as a bigint. */
function writeLarge(_name: string, value: unknown): unknown {
  if (typeof value === 'bigint') return JSON.rawJSON(String(value))
  return Number.isInteger(value) && !Number.isSafeInteger(value)
    ? JSON.rawJSON((value as number).toExponential())
    : value
}

function jsonOf(value: unknown, isKey: boolean, mustReturn = false, takesBigints = false): string {
  let written: string
  try {
    // This call comes first, because it finds cycles.
    written = takesBigints ? JSON.stringify(value, writeLarge) : JSON.stringify(value)
  } catch {
    written = JSON.stringify(value, writeLarge)
  }
  checkJson(value, mustReturn, takesBigints)
  if (!isKey || typeof value !== 'object') return written
  return JSON.stringify(
    value,
    takesBigints ? (name, field) => writeLarge(name, sortFields(name, field)) : sortFields,
  )
}

export interface JsonOptions {
  /**
   * What becomes of a number that JavaScript would change, such as an id of 64 bits. By default, its record is a bad record. With
   * `bigint`, each whole number beyond 2^53 is a bigint. With `round`, it is the nearest number.
   */
  readonly largeNumbers?: 'refuse' | 'bigint' | 'round'
}

/** A number of up to 15 digits always survives. */
const MAYBE_LARGE = /(?:^|[\s:,[])-?(?:[\d.]{16}|[\d.]+e[+-]?\d{3})/i

/** Returns undefined if JavaScript would change the number. */
export function exactNumber(
  value: number,
  source: string,
  wantsBigints: boolean,
): number | bigint | undefined {
  const isWhole = /^-?\d+$/.test(source)
  if (isWhole && wantsBigints && !Number.isSafeInteger(value)) return BigInt(source)
  const digitsOf = (number: string): string => number.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '')
  const digits = digitsOf(source)
  // Other languages print the same double with more digits.
  const isSame =
    digits === digitsOf(String(value)) ||
    (!isWhole && digits.length <= 100 && digits === digitsOf(value.toPrecision(digits.length)))
  return isSame ? value : undefined
}

function refuseNumber(value: number, source: string): never {
  const isWhole = /^-?\d+$/.test(source)
  throw new RangeError(
    `JavaScript would change the number ${source.slice(0, 60)} to ${value}. ${isWhole ? "To keep it, use json({ largeNumbers: 'bigint' })" : 'To keep it, use your own serde'}. To accept the change, use json({ largeNumbers: 'round' }).`,
  )
}

function parseJson(given: Buffer, largeNumbers: JsonOptions['largeNumbers'] = 'round'): unknown {
  const written = utf8Of(given, 'json')
  try {
    if (largeNumbers === 'round' || !MAYBE_LARGE.test(written)) return JSON.parse(written)
    return JSON.parse(written, (_name, value, { source }) =>
      typeof value === 'number'
        ? (exactNumber(value, source!, largeNumbers === 'bigint') ?? refuseNumber(value, source!))
        : value,
    )
  } catch (error) {
    if (error instanceof RangeError) throw error
    return refuse('json', 'JSON', written)
  }
}

const exactText: Serde<string> = {
  ...text,
  encode: (value) =>
    typeof value !== 'string' || value.isWellFormed()
      ? text.encode(value)
      : refuse('text', 'whole characters, as toWellFormed() gives them', value),
}

const stateForms = new WeakMap<Encoder, Serde<unknown>>()

/** The form of a serde for stores and repartition topics. A value comes back as it was written, or is refused. */
export function forState<T>(serde: Serde<T>): Serde<T> {
  if (serde === text) return exactText as Serde<unknown> as Serde<T>
  if (serde instanceof WindowedSerde && stateForms.has(serde.inner))
    return new WindowedSerde(forState(serde.inner), serde.sizeMs) as unknown as Serde<T>
  return (stateForms.get(serde) as Serde<T> | undefined) ?? serde
}

const keyForms = new WeakMap<Encoder, Serde<unknown>>()

function withKeyForm(formOf: (isKey: boolean) => Serde<unknown>): Serde<unknown> {
  const serde = formOf(false)
  keyForms.set(serde, formOf(true))
  return serde
}

/** The form of a serde for keys. It sorts the fields of JSON objects, so that equal keys have equal bytes. */
export function forKeys<T>(serde: Serde<T>): Serde<T> {
  if (serde.schemas !== undefined && !(serde instanceof WindowedSerde) && !keyForms.has(serde)) {
    const sorting = { ...around(serde), encode: (key: T) => serde.encode(withSortedFields(key) as T) }
    keyForms.set(serde, sorting).set(sorting, sorting)
  }
  return (keyForms.get(serde) as Serde<T> | undefined) ?? serde
}

function withSortedFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedFields)
  if (Object.prototype.toString.call(value) !== '[object Object]') return value
  // Such an object stands for another value, such as a decimal with many digits.
  if (typeof (value as { toJSON?: unknown }).toJSON === 'function') return value
  const fields = Object.entries(sortFields('', value) as object)
  return Object.fromEntries(fields.map(([name, field]) => [name, withSortedFields(field)]))
}

/** A serde that does the same, but has no other form for keys or stores. */
export function around<T>(serde: Serde<T>): Serde<T> {
  return {
    encode: (value) => serde.encode(value),
    decode: (given) => serde.decode(given),
    schemas: serde.schemas,
  }
}

type Check = (value: unknown) => unknown

/** `check` sees each value of an input topic. It returns true or false, or it is a parser that returns the value or throws. */
export function json<T = unknown>(check: (value: unknown) => value is T, options?: JsonOptions): Serde<T>
export function json<T = unknown>(check?: (value: unknown) => T | boolean, options?: JsonOptions): Serde<T>
export function json<T = unknown>(options: JsonOptions): Serde<T>
export function json(first?: Check | JsonOptions, second?: JsonOptions): Serde<unknown> {
  const hasOnlyOptions = typeof first === 'object' && 'largeNumbers' in Object(first)
  const check = hasOnlyOptions ? undefined : (first as Check | undefined)
  const { largeNumbers = 'refuse' } = (hasOnlyOptions ? first : second) ?? {}
  if (check !== undefined && (typeof check !== 'function' || types.isAsyncFunction(check)))
    refuse('json', 'a synchronous function as its check', check)
  if (!['refuse', 'bigint', 'round'].includes(largeNumbers))
    refuse('json', "'refuse', 'bigint' or 'round' as largeNumbers", largeNumbers)
  function decode(given: Buffer): unknown {
    const value = parseJson(given, largeNumbers)
    const result = check === undefined || check(value)
    if (result === true) return value
    if (result === false || (result === null && value !== null))
      refuse('json', 'a value that passes its check', value)
    if (typeof result === typeof value && !types.isPromise(result)) return result
    return refuse('json', 'true, false or the value from its check', result)
  }
  return withKeyForm((isKey) => {
    const write = (value: unknown, mustReturn: boolean) =>
      jsonOf(value, isKey, mustReturn, largeNumbers === 'bigint')
    const serde = { encode: (value: unknown) => write(value, false), decode }
    const inner = jsonInState(write, (given) => parseJson(given, largeNumbers), check)
    stateForms.set(
      serde,
      isKey
        ? inner
        : {
            encode: (value) => (inner.encode(value) as string) + tabOf(value),
            decode: (given) =>
              withDropped(inner.decode(given.at(-1) === TAB ? given.subarray(0, -1) : given), given),
          },
    )
    return serde
  })
}

/** The parser has run at the input. It runs again only to give a value its classes back, such as a Date. */
function jsonInState(
  write: (value: unknown, mustReturn: boolean) => string,
  parse: (given: Buffer) => unknown,
  check: Check | undefined,
): Serde<unknown> {
  function decode(given: Buffer): unknown {
    try {
      const revived = check?.(parse(given))
      if (typeof revived === 'object' && write(revived, false) === given.toString()) return revived
    } catch {
      // A sum need not pass the check of its parts.
    }
    return parse(given)
  }
  function encode(value: unknown): string {
    try {
      return write(value, true)
    } catch (error) {
      const written = write(value, false)
      if (isDeepStrictEqual(decode(Buffer.from(written)), value)) return written
      throw error
    }
  }
  return { encode, decode }
}

const TAB = 9

/** In state, a tab after the JSON stands for the mark DROPPED. Other parsers ignore it. */
function tabOf(value: unknown): string {
  return typeof value === 'object' && value !== null && DROPPED in value ? '\t' : ''
}

function withDropped(value: unknown, given: Buffer): unknown {
  return given.at(-1) === TAB && typeof value === 'object' && value !== null
    ? Object.assign(value, { [DROPPED]: true })
    : value
}

/** UTF-8 never has this byte. */
const JSON_MARK = 0xff

function markedJson(
  write: (value: unknown) => string,
  largeNumbers: JsonOptions['largeNumbers'],
): Serde<unknown> {
  return {
    encode(value) {
      // UTF-8 cannot keep half of a surrogate pair.
      if (typeof value === 'string' && value.isWellFormed()) return value
      const encoded = Buffer.from(` ${write(value)}`)
      encoded[0] = JSON_MARK
      return encoded
    },
    decode: (given) =>
      given[0] === JSON_MARK
        ? withDropped(parseJson(given.subarray(1), largeNumbers), given)
        : utf8Of(given, 'text'),
  }
}

/** The default of stores and repartition topics. A string is UTF-8, and anything else is JSON behind a mark. */
export const internal = withKeyForm((isKey) =>
  markedJson((value) => jsonOf(value, isKey, true) + (isKey ? '' : tabOf(value)), 'round'),
)

/** The same for the keys of a captured table, which may be bigints. 1 and 1n are one key. */
export const capturedKey = markedJson((key) => jsonOf(key, true, false, true), 'bigint')

/** The plain JSON of a value that `internal` has written. Other bytes stay as they are. */
export function withoutMark(given: Buffer): Buffer {
  try {
    return given[0] === JSON_MARK && internal.decode(given) !== undefined ? given.subarray(1) : given
  } catch {
    return given
  }
}

export const internalKey = forKeys(internal)

/** The default of output topics. Strings and bytes stay as they are, and anything else is JSON. So '1' is read back as 1. */
export const textOrJson = withKeyForm((isKey) => ({
  encode: (value) => (typeof value === 'string' || types.isUint8Array(value) ? value : jsonOf(value, isKey)),
  decode(given) {
    if (!isUtf8(given)) return Buffer.from(given)
    const written = given.toString()
    try {
      const value: unknown = JSON.parse(written)
      return typeof value === 'string' || value === null ? written : value
    } catch {
      return written
    }
  },
}))

const capturedKeyInOutput: Serde<unknown> = {
  ...textOrJson,
  encode: (key) => (typeof key === 'string' ? key : jsonOf(key, true, false, true)),
}

/** The key, then the end if it is a session, then the start. */
class WindowedSerde<K> implements Serde<Windowed<K>> {
  readonly inner: Serde<K>
  /** Sessions have no size. */
  readonly sizeMs: number | undefined
  readonly schemas: SerdeSchemas | undefined

  constructor(inner: Serde<K>, sizeMs: number | undefined) {
    if (!isSerde(inner)) refuse('of windows', 'the serde of the key', inner)
    this.inner = forKeys(inner)
    this.sizeMs = sizeMs
    this.schemas = inner.schemas
  }

  encode(window: Windowed<K>): Buffer {
    const { key, start, end } = window
    const times = this.sizeMs === undefined ? [end, start] : [start]
    if (key === undefined || key === null || !times.every(Number.isSafeInteger))
      refuse('of windows', '{ key, start, end }', window)
    return Buffer.concat(
      [this.inner.encode(key), ...times.map((time) => long.encode(time))].map((part) => Buffer.from(part)),
    )
  }

  decode(given: Buffer): Windowed<K> {
    const keyLength = given.length - (this.sizeMs === undefined ? 16 : 8)
    if (keyLength < 0) refuse('of windows', 'a key with the times of its window', given)
    const start = long.decode(given.subarray(-8))
    const end = this.sizeMs === undefined ? long.decode(given.subarray(-16, -8)) : start + this.sizeMs
    return { key: this.inner.decode(given.subarray(0, keyLength)), start, end }
  }
}

/** Java's TimeWindowedSerde. The bytes have only the start, so the size gives the end. */
export function timeWindowed<K>(key: Serde<K>, size: Duration): Serde<Windowed<K>> {
  return new WindowedSerde(key, msOf(size, "The window's size", 1))
}

/** Java's SessionWindowedSerde. */
export function sessionWindowed<K>(key: Serde<K>): Serde<Windowed<K>> {
  return new WindowedSerde(key, undefined)
}

export function isSerde(given: unknown): given is Serde<unknown> {
  const { encode, decode } = Object(given) as Record<string, unknown>
  return typeof encode === 'function' && typeof decode === 'function'
}

/** Replaces the internal default, which other programs cannot read. */
export function forOutput(serde: Serde<unknown>): Serde<unknown> {
  if (serde instanceof WindowedSerde) return new WindowedSerde(forOutput(serde.inner), serde.sizeMs)
  if (serde === capturedKey) return capturedKeyInOutput
  if (serde === internalKey) return forKeys(textOrJson)
  return serde === internal ? textOrJson : serde
}

export function withoutWindow(inner: Encoder): Encoder {
  return { encode: (window) => inner.encode((window as Windowed<unknown>).key) }
}

/** Gives the bytes that choose a key's partition. All windows of a key share one partition. */
export function placementOf(key: Encoder): Encoder {
  return key instanceof WindowedSerde ? withoutWindow(key.inner) : key
}

/** 0 for sessions. */
export function windowSizeOf(key: Encoder): number {
  return (key instanceof WindowedSerde && key.sizeMs) || 0
}

/** Offsets keep the index, so only add to the end. The default of stores writes strings as `text` does. */
export const FORMATS = ['unknown', 'text', 'json', 'long', 'int', 'double'] as const
export type Format = (typeof FORMATS)[number]

export function formatOf(serde: Encoder): Format {
  if (stateForms.has(serde)) return 'json'
  if (serde === internal || serde === internalKey) return 'text'
  return (
    (Object.entries({ text, long, int, double }).find(([, one]) => one === serde)?.[0] as
      | Format
      | undefined) ?? 'unknown'
  )
}
