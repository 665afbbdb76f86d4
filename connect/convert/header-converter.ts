/** Kafka's SimpleHeaderConverter: a header is text, and its type is guessed. */
import { isUtf8 } from 'node:buffer'

import { type Data, LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { defineConverter } from '../plugin/plugins.ts'
import { numberText, valueText } from './value-text.ts'
import {
  DAY_MS,
  entriesOf,
  fieldOf,
  fits,
  inPlaceOfNull,
  integerOf,
  isFields,
  isList,
  isMap,
  TIME_SCHEMAS,
} from './values.ts'

const STRING: Schema = { type: 'string' }
const BYTES: Schema = { type: 'bytes' }
const BOOLEAN: Schema = { type: 'boolean' }
const INTEGERS = [{ type: 'int8' }, { type: 'int16' }, { type: 'int32' }, { type: 'int64' }] as const
const FLOATS = [{ type: 'float32' }, { type: 'float64' }] as const

export const headerConverter = defineConverter({
  name: 'org.apache.kafka.connect.storage.SimpleHeaderConverter',
  ignored: ['converter.type', 'schemas.enable'],
  create: () => ({
    encode: (value, schema) =>
      value === null || (typeof value === 'string' && !schema?.name) ? value : headerText(value, schema),
    decode(bytes) {
      if (bytes === null) return { value: null }
      return isUtf8(bytes) ? guessedData(bytes.toString()) : { value: bytes, schema: BYTES }
    },
  }),
})

/** A guess counts only if it is written as the same text. So `007` and `1.10` stay strings. */
export function guessedData(text: string): Data {
  const guess = guessOf(text)
  return guess?.schema && headerText(guess.value, guess.schema) === text
    ? guess
    : { value: text, schema: STRING }
}

function guessOf(text: string): Data | undefined {
  if (text === 'true' || text === 'false') return { value: text === 'true', schema: BOOLEAN }
  if (!/^-?\d[\d.:TZE-]{0,24}$/.test(text)) return undefined
  if (/^-?\d+$/.test(text)) {
    const value = integerOf(BigInt(text))
    return { value, schema: INTEGERS.find(({ type }) => fits(type, value)) }
  }
  const float = FLOATS.find(({ type }) => numberText(Number(text), type) === text)
  if (float) return { value: Number(text), schema: float }
  const isTime = text[2] === ':'
  const value = new Date(isTime ? `1970-01-01T${text}` : text)
  if (Number.isNaN(value.getTime())) return undefined
  return {
    value,
    schema: isTime ? TIME_SCHEMAS.Time : TIME_SCHEMAS[text.includes('T') ? 'Timestamp' : 'Date'],
  }
}

/** `Values.convertToString` of Java. */
export function headerText(value: Value, schema?: Schema): string {
  if (value instanceof Date) return dateText(value)
  if (isList(value))
    return `[${value.map((item) => innerText(item, schema?.type === 'array' ? schema.items : undefined)).join(',')}]`
  if (!isFields(value) && !isMap(value)) return valueText(value, schema)
  const { keys, values } = schema?.type === 'map' ? schema : {}
  const pairs =
    schema?.type === 'struct' && !isMap(value)
      ? schema.fields.map(
          ({ name, schema }) =>
            `${innerText(name)}:${innerText(fieldOf(value, name) ?? inPlaceOfNull(schema), schema)}`,
        )
      : entriesOf(value).map(([key, item]) => `${innerText(key, keys)}:${innerText(item, values)}`)
  return `{${pairs.join(',')}}`
}

function innerText(value: Value, schema?: Schema): string {
  const text = headerText(value, schema)
  const isQuoted =
    value instanceof Uint8Array || (typeof value === 'string' && schema?.name !== LOGICAL.decimal)
  return isQuoted ? `"${text.replace(/["\\]/g, '\\$&')}"` : text
}

/** The value decides the form, as in Java. Java also prints only the time for a date before 1970, which loses the day. */
function dateText(date: Date): string {
  const [ms, text] = [date.getTime(), date.toISOString()]
  if (ms >= 0 && ms < DAY_MS) return text.slice(11)
  return ms % DAY_MS === 0 ? text.slice(0, text.indexOf('T')) : text
}
