/** Small tools for values and schemas. A field may have any name, also `__proto__` or `constructor`. */
import { type Fields, LOGICAL, type Schema, type Value } from '../plugin/data.ts'
import { ExactNumber } from './exact-number.ts'

export const DAY_MS = 86_400_000
export const INTEGER_BITS = { int8: 8, int16: 16, int32: 32, int64: 64 } as const
export type IntegerType = keyof typeof INTEGER_BITS

export const TIME_SCHEMAS = {
  Date: { type: 'int32', name: LOGICAL.date, version: 1 },
  Time: { type: 'int32', name: LOGICAL.time, version: 1 },
  Timestamp: { type: 'int64', name: LOGICAL.timestamp, version: 1 },
} as const

/** What the integer of a logical type counts. */
export const TIME_UNITS_MS: ReadonlyMap<string | undefined, number> = new Map([
  [LOGICAL.date, DAY_MS],
  [LOGICAL.time, 1],
  [LOGICAL.timestamp, 1],
])

export function isTimeCount(count: number, schema: Schema): boolean {
  return Number.isInteger(count) && (schema.name !== LOGICAL.time || (count >= 0 && count <= DAY_MS))
}

export const isList = (value: Value): value is readonly Value[] => Array.isArray(value)
export const isMap = (value: Value): value is ReadonlyMap<Value, Value> => value instanceof Map
export const isNumeric = (value: Value): value is number | bigint =>
  typeof value === 'number' || typeof value === 'bigint' || value instanceof ExactNumber

export function isFields(value: Value): value is Fields {
  if (typeof value !== 'object' || value === null || value instanceof ExactNumber) return false
  return !(isList(value) || isMap(value) || value instanceof Uint8Array || value instanceof Date)
}

export function fieldOf(fields: Fields, name: string): Value {
  return Object.hasOwn(fields, name) ? (fields[name] ?? null) : null
}

/** What takes the place of null. In an optional field, null is a value of its own, and stays unless `usesDefaults`. */
export function inPlaceOfNull(schema: Schema, usesDefaults = false): Value {
  return usesDefaults || !schema.optional ? (schema.default ?? null) : null
}

export function setField(fields: Record<string, Value>, name: string, value: Value): void {
  if (name !== '__proto__') fields[name] = value
  else Object.defineProperty(fields, name, { value, enumerable: true, writable: true, configurable: true })
}

export function entriesOf(map: Fields | ReadonlyMap<Value, Value>): [Value, Value][] {
  return isMap(map) ? [...map] : Object.entries(map)
}

export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** A number if that is exact. */
export function integerOf(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value
}

export function fits(type: IntegerType, value: Value): value is number | bigint {
  const limit = type === 'int64' ? 2 ** 63 : (1 << (INTEGER_BITS[type] - 1)) >>> 0
  if (typeof value === 'number') return Number.isInteger(value) && value >= -limit && value < limit
  return typeof value === 'bigint' && value >= -limit && value < limit
}

/** Does the work once for each schema object. */
export function perSchema<T>(make: (schema: Schema) => T): (schema: Schema) => T {
  const made = new WeakMap<Schema, T>()
  return (schema) => made.get(schema) ?? made.set(schema, make(schema)).get(schema)!
}

/** Describes a value for a message, without its content. */
export function kindOf(value: Value): string {
  if (value === null) return 'null'
  if (isList(value)) return 'an array'
  if (value instanceof Uint8Array) return 'bytes'
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? 'an invalid date' : 'a date'
  if (isNumeric(value)) return 'a number'
  return typeof value === 'object' ? 'an object' : `a ${typeof value}`
}

/** `path` is empty for the whole value, and has a dot before each field. */
export function placeOf(path: string): string {
  return path === '' ? 'The data' : `The field ${path.replace(/^\./, '')}`
}

export function mismatch(value: Value, schema: Schema, path: string): never {
  const subject = placeOf(path)
  if (value === null) throw new Error(`${subject} is null or missing, but its schema is not optional.`)
  const scale = schema.parameters?.['scale']
  const name = schema.name === undefined ? '' : ` (${schema.name}${scale ? `, scale ${scale}` : ''})`
  throw new Error(`${subject} is ${kindOf(value)} that does not fit the type ${schema.type}${name}.`)
}
