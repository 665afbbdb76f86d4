/** JSON text with exact integers. It is written byte for byte as Kafka's JsonConverter writes it, because keys decide partitions. */
import { LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { javaDecimal, scaleOf } from './decimal.ts'
import { unscaledBytes, unscaledOf } from '../../schemas/formats/decimal.ts'
import { ExactNumber, fitsFloat64 } from './exact-number.ts'
import { Inexact } from './inexact.ts'
import { numberText } from './value-text.ts'
import {
  bufferOf,
  entriesOf,
  fieldOf,
  fits,
  inPlaceOfNull,
  placeOf,
  isFields,
  isList,
  isMap,
  isNumeric,
  isTimeCount,
  mismatch,
  perSchema,
  TIME_UNITS_MS,
} from './values.ts'

/** Java's parser has the same limits. */
const MAX_DEPTH = 1000
const MAX_NUMBER_LENGTH = 1000

/** A float64 holds each number of up to 15 digits. */
const LONG_NUMBER = /[:,[]\s*-?\d[\d.]{15}/

const MAX_KEPT_CHARS = 200

/** An integer beyond 2^53 is a bigint. An error does not quote the text. */
export function parseJson(text: string): Value {
  let value: Value
  try {
    value = JSON.parse(text) as Value
  } catch (error) {
    throw notJson(text, (error as Error).message)
  }
  return hasLargeNumber(value, 0) ? parseNumbersBy(exactNumber, text) : value
}

function notJson(text: string, reason: string): Error {
  const at = reason.startsWith('Unexpected end') ? text.length : Number(/at position (\d+)/.exec(reason)?.[1])
  if (at === text.length) return new SyntaxError(`The JSON ends too early, after ${at} characters.`)
  return new SyntaxError(`The text is not JSON${Number.isNaN(at) ? '' : ` from character ${at + 1} on`}.`)
}

/** Several times slower than `parseJson`. The text must be valid. */
export function parseNumbersBy(read: (number: number, source: string) => unknown, text: string): Value {
  return JSON.parse(text, (_, value: unknown, context?: { source: string }) =>
    typeof value === 'number' ? read(value, context!.source) : value,
  ) as Value
}

/** `json` is `parseJson(text)`. A text that is only a number also keeps its spelling, because the keys 1.10 and 1.1 differ. */
export function withExactNumbers(json: Value, text: string): Value {
  const isBare = typeof json === 'number'
  if (!isBare && !LONG_NUMBER.test(text)) return json
  return parseNumbersBy((number, source) => {
    const value = exactNumber(number, source)
    const isKept = String(value) === source || (!isBare && fitsFloat64(source))
    return isKept ? value : new ExactNumber(source)
  }, text)
}

/** Whether `parseJson` loses digits of this text. */
export function hasRoundedNumber(text: string): boolean {
  let isFound = false
  if (LONG_NUMBER.test(`[${text}`))
    parseNumbersBy((number, source) => {
      const isKept = typeof exactNumber(number, source) === 'bigint' || fitsFloat64(source)
      isFound ||= !isKept && !new ExactNumber(source).isFloat
    }, text)
  return isFound
}

function exactNumber(number: number, source: string): number | bigint {
  if (Math.abs(number) <= Number.MAX_SAFE_INTEGER) return number
  if (source.length <= MAX_NUMBER_LENGTH && /^-?\d+$/.test(source)) return BigInt(source)
  if (Number.isFinite(number)) return number
  throw new Error('The JSON has a number that is too large for a float64.')
}

function hasLargeNumber(value: Value, depth: number): boolean {
  if (typeof value === 'number') return Math.abs(value) > Number.MAX_SAFE_INTEGER
  if (typeof value !== 'object' || value === null) return false
  checkDepth(depth)
  let isFound = false
  for (const item of isList(value) ? value : (Object.values(value) as Value[]))
    if (hasLargeNumber(item, depth + 1)) isFound = true
  return isFound
}

function checkDepth(depth: number): void {
  if (depth >= MAX_DEPTH) throw new Error(`The data is nested more than ${MAX_DEPTH} levels deep.`)
}

export interface JsonStyle {
  /** With `choice`, a Decimal stops the task, which names that setting. */
  readonly decimals: 'BASE64' | 'NUMERIC' | { readonly choice: string }
  /** Whether the schema's default takes the place of null. */
  readonly usesDefaults: boolean
  /** An entry of a map whose keys are no strings is an object with `key` and `value`, and not a pair. */
  readonly namesEntries?: boolean
}

export type JsonWriter = (value: Value, schema?: Schema) => string
type Write = (value: Value) => string

/** Keep the writer: it compiles each schema once. It throws if a value does not fit its schema. */
export function jsonWriter(style: JsonStyle): JsonWriter {
  const compiled = perSchema((schema) => writerOf(schema, style, ''))
  return (value, schema) => (schema === undefined ? plainText(value, 0) : compiled(schema)(value))
}

/** The payload, as the JsonConverter writes it by default. */
export const jsonText = jsonWriter({ decimals: 'BASE64', usesDefaults: false })

function writerOf(schema: Schema, style: JsonStyle, path: string): Write {
  const refuse = (value: Value): never => mismatch(value, schema, path)
  const write = logicalWriter(schema, style, path, refuse) ?? typeWriter(schema, style, path, refuse)
  const usual = inPlaceOfNull(schema, style.usesDefaults)
  return (given) => {
    const value = given ?? usual
    if (value !== null) return write(value)
    return schema.optional ? 'null' : refuse(null)
  }
}

function logicalWriter(
  schema: Schema,
  { decimals }: JsonStyle,
  path: string,
  refuse: Write,
): Write | undefined {
  if (schema.name === LOGICAL.decimal) {
    if (typeof decimals === 'object')
      return () => {
        throw new Inexact(
          `${placeOf(path)} is a decimal. Set ${decimals.choice}=NUMERIC to write its digits as a number. ${decimals.choice}=BASE64 writes its bytes without the scale, so 1.50 and 150 look the same.`,
        )
      }
    const scale = scaleOf(schema)
    return (value) => {
      const unscaled = typeof value === 'object' ? undefined : unscaledOf(String(value), scale)
      if (unscaled === undefined) return refuse(value)
      return decimals === 'NUMERIC' ? javaDecimal(unscaled, scale) : bytesText(unscaledBytes(unscaled))
    }
  }
  const unitMs = TIME_UNITS_MS.get(schema.name)
  if (unitMs === undefined) return undefined
  return (value) => {
    const count = value instanceof Date ? value.getTime() / unitMs : NaN
    return isTimeCount(count, schema) ? String(count) : refuse(value)
  }
}

function typeWriter(schema: Schema, style: JsonStyle, path: string, refuse: Write): Write {
  const { type } = schema
  switch (type) {
    case 'int8':
    case 'int16':
    case 'int32':
    case 'int64':
      return (value) =>
        fits(type, value) ? String(Number.isSafeInteger(value) ? value : BigInt(value)) : refuse(value)
    case 'float32':
    case 'float64':
      return (value) => (isNumeric(value) ? jsonNumber(Number(value), type) : refuse(value))
    case 'boolean':
      return (value) => (typeof value === 'boolean' ? String(value) : refuse(value))
    case 'string':
      return (value) => (typeof value === 'string' ? quoted(value) : refuse(value))
    case 'bytes':
      return (value) => (value instanceof Uint8Array ? bytesText(value) : refuse(value))
    case 'array': {
      const write = writerOf(schema.items, style, `${path}[]`)
      return (value) => (isList(value) ? `[${Array.from(value, write).join(',')}]` : refuse(value))
    }
    case 'map': {
      const writeKey = writerOf(schema.keys, style, `${path}[key]`)
      const write = writerOf(schema.values, style, `${path}[]`)
      const isObject = schema.keys.type === 'string'
      return (value) =>
        isFields(value) || isMap(value)
          ? mapText(entriesOf(value), isObject, writeKey, write, style.namesEntries)
          : refuse(value)
    }
    case 'struct': {
      const fields = schema.fields.map(({ name, schema }, index) => ({
        name,
        write: labelled(
          `${index === 0 ? '' : ','}${quoted(name)}:`,
          writerOf(schema, style, `${path}.${name}`),
        ),
      }))
      return (value) => {
        if (!isFields(value)) return refuse(value)
        let text = '{'
        for (const { name, write } of fields) text += write(fieldOf(value, name))
        return `${text}}`
      }
    }
    default:
      throw new Error(`Unknown schema type: ${String(type)}`)
  }
}

/** Most fields of a change event are the same as in the event before it, so a field keeps its last short text. */
function labelled(label: string, write: Write): Write {
  let last: Value | undefined
  let lastText = ''
  return (value) => {
    if (Object.is(value, last)) return lastText
    const text = label + write(value)
    if ((typeof value !== 'object' || value === null) && text.length <= MAX_KEPT_CHARS) {
      last = value
      lastText = text
    }
    return text
  }
}

function plainText(value: Value, depth: number): string {
  if (typeof value === 'string') return quoted(value)
  if (typeof value === 'number') return jsonNumber(value)
  if (typeof value === 'boolean' || typeof value === 'bigint' || value instanceof ExactNumber)
    return String(value)
  if (typeof value !== 'object' || value === null) return 'null'
  if (value instanceof Uint8Array) return bytesText(value)
  if (value instanceof Date) return jsonNumber(value.getTime())
  checkDepth(depth)
  const write: Write = (item) => plainText(item, depth + 1)
  if (isList(value)) return `[${Array.from(value, write).join(',')}]`
  if (isMap(value)) {
    const isObject = value.keys().every((key) => typeof key === 'string')
    return mapText([...value], isObject, write, write)
  }
  let text = ''
  for (const name of Object.keys(value))
    if (value[name] !== undefined) text += `${text === '' ? '' : ','}${quoted(name)}:${write(value[name])}`
  return `{${text}}`
}

function mapText(
  entries: [Value, Value][],
  isObject: boolean,
  writeKey: Write,
  write: Write,
  namesEntries = false,
): string {
  if (isObject)
    return `{${entries.map(([key, item]) => `${writeKey(key ?? 'null')}:${write(item)}`).join(',')}}`
  const [open, between, close] = namesEntries ? ['{"key":', ',"value":', '}'] : '[,]'
  return `[${entries.map(([key, item]) => `${open}${writeKey(key)}${between}${write(item)}${close}`).join(',')}]`
}

/** JSON has no NaN and no Infinity, so they become strings. */
function jsonNumber(value: number, type?: Schema['type']): string {
  const text = numberText(value, type)
  return Number.isFinite(type === 'float32' ? Math.fround(value) : value) ? text : `"${text}"`
}

function bytesText(bytes: Uint8Array): string {
  return `"${bufferOf(bytes).toString('base64')}"`
}

/** Unlike JSON.stringify, Java escapes both halves of an emoji, and its hex digits are capitals. */
const ESCAPED = /[^ !#-[\]-\ud7ff\ue000-\uffff]/g
const SHORT_ESCAPES = new Map(
  Array.from('"\\\b\f\n\r\t', (char) => [char, JSON.stringify(char).slice(1, -1)]),
)

function escaped(char: string): string {
  return SHORT_ESCAPES.get(char) ?? `\\u${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`
}

function quoted(text: string): string {
  return `"${text.search(ESCAPED) < 0 ? text : text.replace(ESCAPED, escaped)}"`
}
