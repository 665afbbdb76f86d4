/** Values as Java's `toString` prints them. Java prints only the address of bytes, so they are Base64 here. */
import { LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { javaDecimal, scaleOf } from './decimal.ts'
import { unscaledOf } from '../../schemas/formats/decimal.ts'
import { ExactNumber } from './exact-number.ts'
import { bufferOf, entriesOf, fieldOf, isList, isMap } from './values.ts'

export function valueText(value: Value, schema?: Schema): string {
  if (typeof value === 'string') {
    if (schema?.name !== LOGICAL.decimal) return value
    const unscaled = unscaledOf(value, scaleOf(schema))
    return unscaled === undefined ? value : javaDecimal(unscaled, scaleOf(schema))
  }
  if (typeof value === 'number') return numberText(value, schema?.type)
  if (typeof value !== 'object' || value === null || value instanceof ExactNumber) return String(value)
  if (value instanceof Uint8Array) return bufferOf(value).toString('base64')
  if (value instanceof Date)
    return value.toUTCString().replace(/, (\S+) (\S+) (\S+) (\S+) GMT/, ' $2 $1 $4 UTC $3')
  if (isList(value)) {
    const items = schema?.type === 'array' ? schema.items : undefined
    return `[${value.map((item) => valueText(item, items)).join(', ')}]`
  }
  if (schema?.type === 'struct' && !isMap(value)) {
    const present = schema.fields.filter(({ name }) => fieldOf(value, name) !== null)
    return `Struct{${present.map(({ name, schema }) => `${name}=${valueText(value[name]!, schema)}`).join(',')}}`
  }
  const { keys, values } = schema?.type === 'map' ? schema : {}
  const pairs = entriesOf(value).map(([key, item]) => `${valueText(key, keys)}=${valueText(item, values)}`)
  return `{${pairs.join(', ')}}`
}

/** Without a type, a whole number counts as an integer. */
export function numberText(value: number, type?: Schema['type']): string {
  if (type === 'float32') return doubleText(shortestFloat(value))
  return type !== 'float64' && Number.isSafeInteger(value) ? String(value) : doubleText(value)
}

function doubleText(value: number): string {
  if (value === 0) return Object.is(value, -0) ? '-0.0' : '0.0'
  const size = Math.abs(value)
  if (size >= 1e-3 && size < 1e7) return Number.isInteger(value) ? `${value}.0` : String(value)
  return value.toExponential().replace(/(\.\d+)?e\+?/, (_, fraction = '.0') => `${fraction}E`)
}

/** The number with the fewest digits that stands for the same float32: 0.1, and not 0.10000000149011612. */
export function shortestFloat(value: number): number {
  const float = Math.fround(value)
  for (let digits = 2; digits <= 9; digits += 1) {
    const short = Number(float.toPrecision(digits))
    if (Object.is(Math.fround(short), float)) return short
  }
  return float
}
