/** Cast changes types. Only a fraction or the last digits of a float may get lost. Any other value that does not fit is an error. */
import { type ExactNumber, significantDigits } from '../convert/exact-number.ts'
import { headerText } from '../convert/header-converter.ts'
import { shortestFloat } from '../convert/value-text.ts'
import { fits, integerOf, isNumeric, kindOf, TIME_UNITS_MS } from '../convert/values.ts'
import { LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { setting } from '../plugin/settings.ts'
import { forKeyAndValue } from './parts.ts'
import { tuplesOf, USES_DEFAULTS } from './shared-settings.ts'
import { type Conversion, convertingFields, convertingWhole } from './structs.ts'

const TYPES = ['int8', 'int16', 'int32', 'int64', 'float32', 'float64', 'boolean', 'string'] as const
export type CastType = (typeof TYPES)[number]

const [TRUE, FALSE] = [/^(true|t|yes|y|on|1)$/i, /^(false|f|no|n|off|0|)$/i]

export const cast = forKeyAndValue('Cast', {
  settings: {
    spec: setting.custom(specOf, {
      doc: `A list of field:type, or one type for the whole data; the types are ${TYPES.join(', ')}.`,
    }),
    ...USES_DEFAULTS,
  },
  create: ({ spec, 'replace.null.with.default': usesDefaults }) =>
    spec instanceof Map ? convertingFields(spec, usesDefaults) : convertingWhole(spec),
})

function specOf(text: string): Conversion | Map<string, Conversion> {
  if (!text.includes(':')) return conversionTo(text)
  return new Map(tuplesOf(text, [2, 2], 'field:type').map(([name, type]) => [name, conversionTo(type!)]))
}

function conversionTo(text: string): Conversion {
  const type = TYPES.find((one) => one === text.toLowerCase())
  if (type === undefined) throw new Error(`The type must be one of ${TYPES.join(', ')}.`)
  return {
    value: (value, schema) => castTo(type, value, schema),
    schema(schema) {
      const { optional, default: usual = null } = schema
      // A default that does not fit is left out. Only a record with that value is bad.
      return { type, optional, default: usual === null ? undefined : tryCast(type, usual, schema) }
    },
  }
}

export function castTo(type: CastType, value: Value, schema?: Schema): Value {
  const result = tryCast(type, value, schema)
  if (result === undefined)
    throw new Error(`The data is ${kindOf(value)} that does not fit the type ${type}.`)
  return result
}

function tryCast(type: CastType, value: Value, schema?: Schema): Value | undefined {
  return type === 'string' ? textOf(value, schema) : scalarOf(type, value, schema)
}

function textOf(value: Value, schema?: Schema): string | undefined {
  return typeof value !== 'object' || isNumeric(value) || value instanceof Date || value instanceof Uint8Array
    ? headerText(value, schema)
    : undefined
}

function scalarOf(type: Exclude<CastType, 'string'>, value: Value, schema?: Schema): Value | undefined {
  if (type === 'boolean' && typeof value === 'string' && schema?.name !== LOGICAL.decimal)
    return TRUE.test(value.trim()) || (FALSE.test(value.trim()) ? false : undefined)
  const isFloat = type === 'float32' || type === 'float64' || type === 'boolean'
  const number = typeof value === 'string' ? parsed(value, isFloat, schema) : numberOf(value, schema)
  if (number === undefined) return undefined
  if (type === 'boolean') return Math.abs(Number(number)) > 0
  if (isFloat) {
    const float = type === 'float32' ? shortestFloat(Number(number)) : Number(number)
    const isInfinite =
      typeof value === 'string' ? value.includes('Infinity') : [Infinity, -Infinity].includes(value as number)
    return Math.abs(float) === Infinity && !isInfinite ? undefined : float
  }
  const whole = wholeOf(number)
  return fits(type, whole) ? integerOf(BigInt(whole)) : undefined
}

function wholeOf(number: number | bigint | ExactNumber): number | bigint {
  if (typeof number === 'bigint') return number
  if (typeof number === 'number' || Math.abs(Number(number)) > 2 ** 64) return Math.trunc(Number(number))
  const { digits, point } = significantDigits(String(number))
  const whole = digits === '' ? 0n : BigInt(digits.padEnd(point, '0').slice(0, Math.max(0, point)))
  return Number(number) < 0 ? -whole : whole
}

function parsed(text: string, isFloat: boolean, schema?: Schema): number | bigint | undefined {
  if (isFloat)
    return /^[+-]?(NaN|Infinity|(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?)$/.test(text.trim())
      ? Number(text)
      : undefined
  const whole = schema?.name === LOGICAL.decimal ? text.replace(/\.\d*$/, '') : text
  return /^[+-]?\d{1,1000}$/.test(whole) ? BigInt(whole) : undefined
}

function numberOf(value: Value, schema?: Schema): number | bigint | undefined {
  if (value instanceof Date) return value.getTime() / (TIME_UNITS_MS.get(schema?.name) ?? 1)
  if (typeof value === 'boolean') return Number(value)
  if (!isNumeric(value)) return undefined
  return schema?.type === 'float32' ? Math.fround(Number(value)) : value
}
