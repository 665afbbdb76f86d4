/** How transforms read and rebuild objects. With a schema, the new schema and the way to each field are planned once. */
import { Inexact } from '../convert/inexact.ts'
import { fieldOf, inPlaceOfNull, isFields, kindOf, perSchema, setField } from '../convert/values.ts'
import type { ConnectRecord, Data, Field, Fields, Schema, Value } from '../plugin/data.ts'
import type { Change } from './parts.ts'

export function objectOf(value: Value): Fields {
  if (isFields(value)) return value
  const problem = `The transform needs an object with fields, but got ${kindOf(value)}.`
  if (value === null)
    throw new Error(
      `${problem} To skip tombstones, give it the predicate RecordIsTombstone with negate=true.`,
    )
  throw new Error(`${problem} Read JSON with JsonConverter, or wrap the data with HoistField first.`)
}

export function fieldsOf(schema: Schema): readonly Field[] {
  if (schema.type === 'struct') return schema.fields
  throw new Error(`The transform needs a struct, but the schema has the type ${schema.type}.`)
}

export function findField(schema: Schema, name: string): Field | undefined {
  return fieldsOf(schema).find((field) => field.name === name)
}

export function fieldNamed(schema: Schema, name: string): Field {
  const field = findField(schema, name)
  if (field !== undefined) return field
  throw new Error(
    `Unknown field: ${name}. The schema has these fields: ${fieldsOf(schema)
      .map((one) => one.name)
      .join(', ')}.`,
  )
}

/** A field with its schema. The field of a null object is null. */
export function dataAt({ value, schema }: Data, name: string, usesDefaults = false): Data {
  const found = value === null ? null : fieldOf(objectOf(value), name)
  const inner = schema && fieldNamed(schema, name).schema
  return {
    value: inner && value !== null ? (found ?? inPlaceOfNull(inner, usesDefaults)) : found,
    schema: inner,
  }
}

/** A field of the new struct, and how to get its value. */
export interface Column extends Field {
  readonly read: (fields: Fields, record: ConnectRecord) => Value
}

export function columnOf({ name, schema }: Field, usesDefaults: boolean): Column {
  const usual = inPlaceOfNull(schema, usesDefaults)
  return { name, schema, read: (fields) => fieldOf(fields, name) ?? usual }
}

export interface Shape {
  readonly usesDefaults: boolean
  /** Gets the columns that would copy the struct. */
  columns(kept: Column[], schema: Schema): Column[]
  /** Changes to the new schema. As in Java, it has the old name, version, doc and parameters, and is not optional. */
  head?(schema: Schema): Omit<Schema, 'type'>
  /** The same change without a schema. */
  plain(fields: Fields, record: ConnectRecord): Fields
}

/** null passes unchanged. */
export function reshaping(shape: Shape): Change {
  const planOf = perSchema((old) => {
    const columns = shape.columns(
      fieldsOf(old).map((field) => columnOf(field, shape.usesDefaults)),
      old,
    )
    return { columns, schema: { ...structLike(old, columns), ...shape.head?.(old) } }
  })
  return (data, record) => {
    if (data.value === null) return data
    const fields = objectOf(data.value)
    if (data.schema === undefined) return { value: shape.plain(fields, record) }
    const { columns, schema } = planOf(data.schema)
    const value = {}
    for (const { name, read } of columns) setField(value, name, read(fields, record))
    return { value, schema }
  }
}

export function structLike(
  { name, version, doc, parameters }: Omit<Schema, 'type'>,
  fields: readonly Field[],
): Schema {
  const names = new Set<string>()
  for (const field of fields) names.add(names.has(field.name) ? refuseTwice(field.name) : field.name)
  return {
    type: 'struct',
    name,
    version,
    doc,
    parameters,
    fields: fields.map(({ name, schema }) => ({ name, schema })),
  }
}

function refuseTwice(name: string): never {
  throw new Error(
    `The result would have two fields named ${name}. Rename or exclude one with ReplaceField first.`,
  )
}

/** Turns one value into another. It never gets null. */
export interface Conversion {
  schema(schema: Schema): Schema
  value(value: Value, schema: Schema | undefined): Value
}

export function convertingWhole(conversion: Conversion): Change {
  const schemaOf = perSchema((schema) => conversion.schema(schema))
  return ({ value, schema }) => ({
    value: value === null ? null : conversion.value(value, schema),
    schema: schema && schemaOf(schema),
  })
}

export function convertingFields(
  conversions: ReadonlyMap<string, Conversion>,
  usesDefaults: boolean,
): Change {
  const convert = (name: string, value: Value, schema?: Schema): Value => {
    try {
      return value === null ? null : conversions.get(name)!.value(value, schema)
    } catch (cause) {
      throw new (cause instanceof Inexact ? Inexact : Error)(`Field ${name}: ${(cause as Error).message}`, {
        cause,
      })
    }
  }
  const converted = ({ name, schema, read }: Column): Column => ({
    name,
    schema: conversions.get(name)!.schema(schema),
    read: (fields, record) => convert(name, read(fields, record), schema),
  })
  return reshaping({
    usesDefaults,
    head: ({ optional }) => ({ optional }),
    columns: (kept) => kept.map((column) => (conversions.has(column.name) ? converted(column) : column)),
    plain(fields) {
      const copy = { ...fields }
      for (const name of conversions.keys()) setField(copy, name, convert(name, fieldOf(fields, name)))
      return copy
    },
  })
}

/** `nameOf` returns undefined to drop a field. */
export function renaming(nameOf: (name: string) => string | undefined, usesDefaults: boolean): Change {
  return reshaping({
    usesDefaults,
    columns: (kept) =>
      kept.flatMap((column) => {
        const name = nameOf(column.name)
        return name === undefined ? [] : { ...column, name }
      }),
    plain(fields) {
      const copy = {}
      for (const old of Object.keys(fields)) {
        const name = nameOf(old)
        if (name !== undefined) addField(copy, name, fields[old]!)
      }
      return copy
    },
  })
}

export function addField(fields: Record<string, Value>, name: string, value: Value): void {
  setField(fields, Object.hasOwn(fields, name) ? refuseTwice(name) : name, value)
}
