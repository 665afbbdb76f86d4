/** Whether a column keeps a value as it is, and which type would. Both databases round numbers and cut times without an error. */
import { scaleOf } from '../../../convert/decimal.ts'
import { fitsFloat64, significantDigits } from '../../../convert/exact-number.ts'
import { LOGICAL, type Schema } from '../../../plugin/data.ts'
import type {
  Dialect,
  FieldKind,
  Parameter,
  SpecialKind,
  TableColumn,
  TableKind,
} from '../database/dialect.ts'
import { debeziumTypeOf } from './debezium-types.ts'

export type Misfit = 'rounds' | 'overflows'

const BITS: Readonly<Partial<Record<TableKind, number>>> = { int8: 8, int16: 16, int32: 32, int64: 64 }
const FLOAT32_DIGITS = [6, 7, 8, 9]

/** Undefined for what becomes JSON. */
export function kindOf(schema: Schema): FieldKind | SpecialKind | undefined {
  const { type, name } = schema
  const special = debeziumTypeOf(schema)
  if (special) return special.kind
  if (type === 'array' || type === 'map' || type === 'struct') return undefined
  return (['decimal', 'date', 'time', 'timestamp'] as const).find((kind) => LOGICAL[kind] === name) ?? type
}

export const itemOf = (schema: Schema): Schema => (schema.type === 'array' ? schema.items : schema)

export function familyOf(kind: TableKind | undefined): string | undefined {
  if (kind === 'date' || kind === 'timestamp' || kind === 'instant') return 'day'
  if (kind === 'zonedTime') return 'time'
  const isNumber =
    kind === 'decimal' ||
    kind === 'numeric' ||
    kind === 'float32' ||
    kind === 'float64' ||
    (kind && BITS[kind])
  return isNumber ? 'number' : kind
}

/** `field` is the kind of the value's schema. */
export function misfitOf(
  value: Parameter,
  column: TableColumn,
  field: TableKind | undefined,
): Misfit | undefined {
  if (Array.isArray(value)) return value.map((item: Parameter) => misfitOf(item, column, field)).find(Boolean)
  if (typeof value !== 'string') return undefined
  const { kind, scale = Infinity, length = Infinity } = column
  const family = familyOf(kind)
  if (family === 'number')
    return field === kind && kind !== 'decimal' ? undefined : numberMisfit(value, column, field)
  if (kind === 'date') return /\d[ T][0:.]*[1-9]/.test(value) ? 'rounds' : undefined
  if (family === 'day' || family === 'time') {
    const losesDay = family === 'time' && /^\d{4,}-/.test(value)
    // No column has more than microseconds.
    const digits = /:\d\d\.(\d{0,5}[1-9])/.exec(value)?.[1]?.length ?? 0
    return losesDay || digits > scale ? 'rounds' : undefined
  }
  return value.length > length && Array.from(value).length > length ? 'overflows' : undefined
}

function numberMisfit(
  text: string,
  { kind, scale = Infinity, length = Infinity }: TableColumn,
  field: TableKind | undefined,
): Misfit | undefined {
  if (field === 'string' && /^(\s|\+|-?0\d)/.test(text)) return 'rounds'
  const { digits, point } = significantDigits(text)
  if (digits === '') return undefined
  if (digits.length - point > scale) return 'rounds'
  const number = Number(text)
  if (kind === 'float32' || kind === 'float64') {
    if (!fitsFloat64(text)) return 'rounds'
    const near = Math.fround(number)
    if (kind === 'float64' || near === number) return undefined
    // 0.1 is no float32, but the column gives it back.
    return FLOAT32_DIGITS.map((count) => Number(near.toPrecision(count))).find(
      (one) => Math.fround(one) === near,
    ) === number
      ? undefined
      : 'rounds'
  }
  return point > length ? 'overflows' : undefined
}

/** MySQL keeps a number in JSON as a 64-bit integer or a float64. A number that fits neither becomes a string. */
export function withLongNumbersQuoted(json: string): string {
  if (!/[\d.]{16}/.test(json)) return json
  return json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g, (token) => {
    const fits = /^-?\d+$/.test(token)
      ? BigInt(token) >= -(2n ** 63n) && BigInt(token) < 2n ** 64n
      : token.startsWith('"') || fitsFloat64(token)
    return fits ? token : `"${token}"`
  })
}

/** Whether a number needs more than the column has, although the column would not round it. */
export function outgrows(value: Parameter, column: TableColumn, field: TableKind | undefined): boolean {
  if (field === column.kind || familyOf(field) !== 'number' || value === null) return false
  if (Array.isArray(value)) return value.some((item: Parameter) => outgrows(item, column, field))
  const [number, bits] = [Number(value), BITS[column.kind]]
  // A later widening would turn 0.1 into 0.10000000149.
  if (column.kind === 'float32')
    return (
      field === 'float64' &&
      !(
        Object.is(Math.fround(number), number) &&
        significantDigits(value as string).digits.length <= FLOAT32_DIGITS[0]!
      )
    )
  if (!bits || /unsigned|medium/.test(column.type)) return false
  return !/^-?\d+$/.test(value as string) || number >= 2 ** (bits - 1) || number < -(2 ** (bits - 1))
}

/** A type for the field that also keeps each value that the column has now. */
export function widerType(column: TableColumn, schema: Schema, dialect: Dialect): string | undefined {
  const item = itemOf(schema)
  const [{ kind, isArray, scale = 0 }, field] = [column, kindOf(item)]
  const family = familyOf(kind)
  if (!field || familyOf(field) !== family) return undefined
  const typeOf = (wanted: FieldKind | SpecialKind, digits = 0): string =>
    dialect.typeOf(wanted, { isArray, scale: digits })
  if (family === 'day' || family === 'time')
    return column.isInSessionZone ? 'TIMESTAMP(6)' : typeOf(kind === 'date' ? field : (kind as FieldKind))
  // MySQL's column keeps its own character set.
  if (family === 'string') return typeOf('string').split(' ')[0]
  if (family !== 'number' || kind === 'float64') return undefined
  const isFloat = field === 'float32' || field === 'float64'
  if (kind === 'float32' || (isFloat && (BITS[kind] ?? 64) < 64)) return typeOf('float64')
  if (BITS[field] && BITS[kind]) return BITS[field] > BITS[kind] ? typeOf(field) : undefined
  return typeOf(
    'decimal',
    Math.max(scale, BITS[field] ? 0 : item.name === LOGICAL.decimal ? scaleOf(item) : Infinity),
  )
}
