/**
 * The description of one configuration key: its type, default and bounds. `broker-keys.ts` and `topic-keys.ts` are
 * tables of these rows. Parsing, the types of `config.get(key)`, DescribeConfigs and the warnings about keys use the
 * tables.
 *
 * 64-bit numbers are JavaScript numbers. Java's Long.MAX_VALUE ("never", "no limit") is read as 2^63, and written as
 * Java writes it. A number that a JavaScript number cannot hold exactly is a bigint where settings are shown, and is
 * rounded where they are used.
 */

export type KeyType =
  | 'boolean'
  | 'int'
  | 'short'
  | 'long'
  | 'double'
  | 'string'
  | 'list'
  | 'class'
  | 'password'

export interface KeyRow {
  readonly type: KeyType
  /** null means that the key is not set. `doc` says what happens then. */
  readonly default: boolean | number | string | readonly string[] | null
  /** The smallest number, or for a list the least number of elements. */
  readonly min?: number
  readonly max?: number
  /** One more allowed value outside of these bounds. */
  readonly orElse?: number
  /** The only allowed values, or for a list the only allowed elements. */
  readonly values?: readonly string[]
  /** The pattern of a text, or of each element of a list. `form` describes it in error messages. */
  readonly pattern?: { readonly matches: RegExp; readonly form: string }
  /** The key has no usable default, so it must be given. */
  readonly required?: true
  /**
   * Set for keys of brokers that can change while brokers run, for all of them or for one. Other keys are read once,
   * when the broker starts.
   */
  readonly dynamic?: 'cluster'
  /** The key is accepted and shown, but has no effect. The text says why. */
  readonly withoutEffect?: string
  readonly doc: string
}

type Scalar<Row extends KeyRow> = Row['type'] extends 'boolean'
  ? boolean
  : Row['type'] extends 'string' | 'password'
    ? Text<Row>
    : Row['type'] extends 'list'
      ? readonly Text<Row>[]
      : number
type Text<Row extends KeyRow> = Row extends { readonly values: readonly (infer Value)[] } ? Value : string

/** The type of a key's value. It includes null only if the default is null and the key is not required. */
export type ValueOf<Row extends KeyRow> = Row extends { readonly required: true }
  ? Scalar<Row>
  : Row['default'] extends null
    ? Scalar<Row> | null
    : Scalar<Row>

export type ConfigValue = boolean | number | bigint | string | readonly string[] | null

/**
 * Thrown by `parseValue`. The message is a clause such as `must be at least 1`, which follows the key and its value.
 */
export class InvalidValueError extends Error {
  override readonly name = 'InvalidValueError'
}

export const LONG_MAX = 2 ** 63
export const INT_MAX = 2 ** 31 - 1
export const KiB = 1024
export const MiB = 1024 * KiB
export const GiB = 1024 * MiB

const bounds: Readonly<Record<'int' | 'short' | 'long', readonly [number, number]>> = {
  int: [-(2 ** 31), 2 ** 31 - 1],
  short: [-(2 ** 15), 2 ** 15 - 1],
  long: [-LONG_MAX, LONG_MAX],
}

/** Reads the text form of a value, and ignores surrounding blanks. Throws InvalidValueError. */
export function parseValue(row: KeyRow, text: string): ConfigValue {
  return parsers[row.type](row, text.trim())
}

/**
 * Returns what is wrong with the text form of a value, as a clause like that of InvalidValueError. Without a row
 * nothing is wrong.
 */
export function problemOf(row: KeyRow | undefined, text: string, read = parseValue): string | undefined {
  if (row === undefined) return undefined
  try {
    read(row, text)
    return undefined
  } catch (error) {
    if (error instanceof InvalidValueError) return error.message
    throw error
  }
}

/**
 * Reads a value that somebody sets, and refuses numbers beyond 64 bits. Earlier releases stored numbers that are a
 * little larger. `parseValue` still reads these, as the nearest 64-bit number.
 */
export function parseNewValue(row: KeyRow, text: string): ConfigValue {
  const value = parseValue(row, text)
  if (typeof value !== 'bigint' || BigInt.asIntN(64, value) === value || text.trim() === ROUNDED_LONG_MAX)
    return value
  throw new InvalidValueError(`must be at ${value > 0n ? 'most' : 'least'} ${formatInteger(Number(value))}`)
}

/** Earlier releases turned Long.MAX_VALUE in a cluster.yaml into this number, and wrote it into server.properties. */
const ROUNDED_LONG_MAX = '9223372036854776000'

/** The value that the broker calculates with. */
export function rounded(value: ConfigValue): ConfigValue {
  return typeof value === 'bigint' ? Number(value) : value
}

const parsers: Readonly<Record<KeyType, (row: KeyRow, text: string) => ConfigValue>> = {
  boolean: parseBoolean,
  int: (row, text) => parseNumber(row, 'int', text),
  short: (row, text) => parseNumber(row, 'short', text),
  long: (row, text) => parseNumber(row, 'long', text),
  double: (row, text) => parseNumber(row, 'double', text),
  string: (row, text) => checkAllowed(row, text),
  class: (_row, text) => text,
  password: (_row, text) => text,
  list: parseList,
}

function parseBoolean(_row: KeyRow, text: string): boolean {
  if (!/^(true|false)$/i.test(text)) throw new InvalidValueError('must be true or false')
  return text.toLowerCase() === 'true'
}

function parseList(row: KeyRow, text: string): readonly string[] {
  const elements = text.split(',').map((element) => element.trim())
  const given = elements.filter((element) => element !== '')
  if (given.length < (row.min ?? 0)) throw new InvalidValueError('must not be empty')
  return [...new Set(given)].map((element) => checkAllowed(row, element))
}

function parseNumber(row: KeyRow, type: 'int' | 'short' | 'long' | 'double', text: string): number | bigint {
  const isNumber = type === 'double' ? text !== '' && Number.isFinite(Number(text)) : /^[+-]?\d+$/.test(text)
  if (!isNumber)
    throw new InvalidValueError(type === 'double' ? 'must be a number' : 'must be a whole number')
  const value = Number(text)
  if (value === row.orElse) return value
  const [lowest, highest] = type === 'double' ? [-Infinity, Infinity] : bounds[type]
  const min = Math.max(row.min ?? lowest, lowest)
  const max = Math.min(row.max ?? highest, highest)
  if (value < min) throw new InvalidValueError(`must be at least ${formatValue(min, type)}`)
  if (value > max) throw new InvalidValueError(`must be at most ${formatValue(max, type)}`)
  if (type === 'double' || Number.isSafeInteger(value)) return value
  const exact = BigInt(text.replace('+', ''))
  return formatInteger(value) === String(exact) ? value : exact
}

function checkAllowed(row: KeyRow, text: string): string {
  if (row.pattern !== undefined && !row.pattern.matches.test(text)) {
    throw new InvalidValueError(`must be ${row.pattern.form}`)
  }
  if (row.values === undefined || row.values.includes(text)) return text
  const last = row.values.at(-1)
  const others = row.values.slice(0, -1)
  throw new InvalidValueError(`must be ${others.length === 0 ? '' : `${others.join(', ')} or `}${last}`)
}

/** The text form, as Java writes it; null if the key is not set. */
export function formatValue(value: NonNullable<ConfigValue>, type: KeyType): string
export function formatValue(value: ConfigValue, type: KeyType): string | null
export function formatValue(value: ConfigValue, type: KeyType): string | null {
  if (value === null) return null
  if (typeof value === 'bigint') return String(value)
  if (typeof value === 'number') return type === 'double' ? formatDouble(value) : formatInteger(value)
  return typeof value === 'object' ? value.join(',') : String(value)
}

function formatInteger(value: number): string {
  if (value >= LONG_MAX) return '9223372036854775807'
  return value <= -LONG_MAX ? '-9223372036854775808' : String(value)
}

/** Java's text form: `0.5`, `1.0`, and `1.0E7` for large and tiny numbers. */
function formatDouble(value: number): string {
  const size = Math.abs(value)
  if (value === 0 || (size >= 1e-3 && size < 1e7)) return withFraction(String(value))
  const [digits, exponent] = value.toExponential().split('e') as [string, string]
  return `${withFraction(digits)}E${exponent.replace('+', '')}`
}

const withFraction = (digits: string): string => (digits.includes('.') ? digits : `${digits}.0`)
