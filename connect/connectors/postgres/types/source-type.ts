/** The parameters by which a schema names its column's type. Sinks create their columns from them. */
import type { Column, PostgresType } from '../catalog.ts'
import { digitsOf } from './decimals.ts'

/** As Postgres' Java driver reports them. A time's fraction adds to its length. */
const LENGTHS = new Map(
  Object.entries({
    bool: 1,
    char: 1,
    int2: 5,
    int4: 10,
    int8: 19,
    oid: 10,
    float4: 8,
    float8: 17,
    date: 13,
    time: 8,
    timetz: 14,
    timestamp: 22,
    timestamptz: 28,
    interval: 42,
  }),
)

/** The n of char(n) and varchar(n). */
export function widthOf({ name, modifier }: PostgresType): number | undefined {
  return modifier >= 0 && (name === 'varchar' || name === 'bpchar') ? modifier - 4 : undefined
}

export function sourceTypeOf({ name, type }: Column): Record<string, string> {
  const parameters = { type: (type.domain ?? type.name).toUpperCase(), ...sizeOf(type.element ?? type), name }
  return Object.fromEntries(
    Object.entries(parameters).map(([key, value]) => [`__debezium.source.column.${key}`, String(value)]),
  )
}

function sizeOf(type: PostgresType): { length: number; scale?: number } {
  const { name, modifier } = type
  if (name === 'numeric')
    return modifier < 0
      ? { length: 0 }
      : { length: digitsOf(modifier).precision, scale: digitsOf(modifier).scale }
  const length =
    widthOf(type) ?? LENGTHS.get(name) ?? (name.endsWith('bit') && modifier > 0 ? modifier : 2 ** 31 - 1)
  if (!/^(time(stamp)?(tz)?|interval)$/.test(name))
    return { length, scale: name.startsWith('float') ? length : 0 }
  const scale = Math.min(6, modifier & 0xffff)
  return { length: length + scale + Math.sign(scale), scale }
}
