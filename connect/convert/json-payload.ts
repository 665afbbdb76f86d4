/** Turns parsed JSON into the value that its schema describes. Java reads a value of the wrong type as 0 or null. Here it is an error. */
import { LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { decimalText, scaledText, unscaledOf } from '../../schemas/formats/decimal.ts'
import { scaleOf } from './decimal.ts'
import { parseNumbersBy } from './json-text.ts'
import {
  fieldOf,
  fits,
  inPlaceOfNull,
  isFields,
  isList,
  isNumeric,
  isTimeCount,
  mismatch,
  setField,
  TIME_UNITS_MS,
} from './values.ts'

/** `digits` is the same part of `digitsOf(text)`. A Decimal takes its number from there, because a float64 would round it. */
export type Read = (json: Value, digits: Value) => Value
type Refuse = (json: Value) => never

/** Parses the JSON with its numbers as text. Returns null if every number is short enough for a float64. */
export function digitsOf(text: string): Value {
  return /\d\.\d(?:(?=\d{7})|(?<=\d{8}\.\d))|\d[eE][+-]?\d+\s*(?:[,\]}]|$)/.test(text)
    ? parseNumbersBy((_, source) => source, text)
    : null
}

export function partOf(digits: Value, name: string | number): Value {
  return digits === null ? null : ((digits as Record<string, Value>)[name] ?? null)
}

export function payloadReader(schema: Schema, usesDefaults: boolean, path = ''): Read {
  const refuse: Refuse = (json) => mismatch(json, schema, path)
  const below = (inner: Schema, step: string): Read => payloadReader(inner, usesDefaults, path + step)
  const read = logicalReader(schema, refuse) ?? typeReader(schema, below, refuse)
  const usual = inPlaceOfNull(schema, usesDefaults)
  return (json, digits) =>
    json === null ? (usual ?? (schema.optional ? null : refuse(null))) : read(json, digits)
}

function logicalReader(schema: Schema, refuse: Refuse): Read | undefined {
  if (schema.name === LOGICAL.decimal) {
    const scale = scaleOf(schema)
    return (json, digits) => {
      if (!isNumeric(json)) return decimalText(bytesOf(json || null) ?? refuse(json), scale)
      return scaledText(
        unscaledOf(typeof digits === 'string' ? digits : String(json), scale) ?? refuse(json),
        scale,
      )
    }
  }
  const unitMs = TIME_UNITS_MS.get(schema.name)
  if (unitMs === undefined) return undefined
  return (json) => {
    const date = new Date(typeof json === 'number' && isTimeCount(json, schema) ? json * unitMs : NaN)
    return Number.isNaN(date.getTime()) ? refuse(json) : date
  }
}

const NOT_FINITE = new Set<Value>(['NaN', 'Infinity', '-Infinity'])

function typeReader(schema: Schema, below: (inner: Schema, step: string) => Read, refuse: Refuse): Read {
  const { type } = schema
  const each =
    <T>(read: (json: Value, digits: Value) => T) =>
    (json: Value, digits: Value): T[] =>
      isList(json) ? json.map((item, index) => read(item, partOf(digits, index))) : refuse(json)
  switch (type) {
    case 'int8':
    case 'int16':
    case 'int32':
    case 'int64':
      return (json) => (fits(type, json) ? json : refuse(json))
    case 'float32':
    case 'float64':
      return (json) => (isNumeric(json) || NOT_FINITE.has(json) ? Number(json) : refuse(json))
    case 'boolean':
    case 'string':
      return (json) => (typeof json === type ? json : refuse(json))
    case 'bytes':
      return (json) => bytesOf(json) ?? refuse(json)
    case 'array':
      return each(below(schema.items, '[]'))
    case 'map': {
      const [readKey, read] = [below(schema.keys, '[key]'), below(schema.values, '[]')]
      const readPairs = each((pair, digits): [Value, Value] => {
        // The JsonSchemaConverter names the two parts of an entry.
        const [key, item] = isFields(pair) ? ['key', 'value'] : [0, 1]
        if (
          !(isFields(pair)
            ? Object.keys(pair).sort().join() === 'key,value'
            : isList(pair) && pair.length === 2)
        )
          refuse(pair)
        return [
          readKey(partOf(pair, key), partOf(digits, key)),
          read(partOf(pair, item), partOf(digits, item)),
        ]
      })
      if (schema.keys.type !== 'string') return (json, digits) => new Map(readPairs(json, digits))
      return (json, digits) => {
        if (isList(json) && schema.keys.optional) return new Map(readPairs(json, digits))
        const entries = isFields(json) ? Object.entries(json) : refuse(json)
        return Object.fromEntries(entries.map(([key, item]) => [key, read(item, partOf(digits, key))]))
      }
    }
    case 'struct': {
      const fields = schema.fields.map(({ name, schema }) => ({ name, read: below(schema, `.${name}`) }))
      return (json, digits) => {
        if (!isFields(json)) return refuse(json)
        const struct = {}
        for (const { name, read } of fields)
          setField(struct, name, read(fieldOf(json, name), partOf(digits, name)))
        return struct
      }
    }
    default:
      return refuse
  }
}

/** Buffer.from alone would skip what is not Base64. */
function bytesOf(json: Value): Buffer | undefined {
  if (typeof json !== 'string') return undefined
  const text = json.replace(/\s+/g, '')
  return text.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(text) ? Buffer.from(text, 'base64') : undefined
}
