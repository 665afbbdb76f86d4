/** What a converter knows about its format, and the parts that the three formats share. */
import type { Schema as Stored, SchemaType } from '../../../schemas/formats/format.ts'
import { type Meaning, meaningOf } from '../../../common/logical-types.ts'
import { type Data, LOGICAL, type Schema, type Value } from '../../plugin/data.ts'
import { jsonText } from '../json-text.ts'
import { schemaText } from '../json-schema.ts'
import { isTimeCount, mismatch, TIME_UNITS_MS, placeOf } from '../values.ts'

/** `warn` shows a text in the task's status. `lose` says that the format or Connect cannot hold a part of the data, and may throw. */
export type Warn = (text: string) => void

/** `Stored` is a schema of the registry, and `Schema` is Connect's. */
export interface Mapping {
  readonly type: SchemaType
  /** Throws if the format cannot describe such data. */
  textOf(schema: Schema | undefined): string
  /**
   * The text that no reader of the subject's versions misreads. The latest version comes first, and `own` is the parsed `textOf`.
   * `onChange` gets the name of each field that has a new scale or unit.
   */
  textAfter(
    schema: Schema,
    own: Stored,
    versions: readonly Stored[],
    onChange: (field: string) => void,
  ): string
  /** Throws if the schemas do not go together. The function gets no null, and leaves room for the schema's id. */
  writerOf(stored: Stored, schema: Schema | undefined): (value: Value) => Buffer
  readerOf(stored: Stored): (bytes: Buffer) => Data
  /** For subjects that are named after the record. */
  nameOf(stored: Stored): string | undefined
}

/** A schema of Connect, and the function that turns a decoded value into its value. The function gets no null. */
export interface Reading {
  readonly schema: Schema
  readonly read: (value: never) => Value
}

/** A schema that the subject has stays as it is, so that a running source keeps its id and the bytes of its keys. */
export function isAmong(own: Stored, versions: readonly Stored[]): boolean {
  const { text } = own.identity()
  return versions.some((one) => one.identity().text === text)
}

export const same = (value: Value): Value => value

export function optional({ schema, read }: Reading): Reading {
  return { schema: { ...schema, optional: true }, read }
}

/** Connect's schemas are finite trees with one type for each field. A record of any other schema goes to the sink without a schema. */
export class NoConnectSchema extends Error {}

const MAX_NODES = 50_000
const MAX_DEPTH = 100

/** Counts the parts of a schema while it is walked. A recursive schema has no end, and a small one can double at each level. */
export class Walk {
  #nodes = 0

  enter(depth: number): void {
    if (++this.#nodes > MAX_NODES || depth > MAX_DEPTH) throw new NoConnectSchema()
  }
}

export function unlessSchemaless<T>(walk: () => T): T | undefined {
  try {
    return walk()
  } catch (error) {
    if (error instanceof NoConnectSchema) return undefined
    throw error
  }
}

/** `path` has a dot before each field. */
export function dateOf(count: number | bigint, schema: Schema, path: string): Date {
  const date = new Date(Number(count) * TIME_UNITS_MS.get(schema.name)!)
  if (Number.isNaN(date.getTime()) || !isTimeCount(Number(count), schema))
    throw new RangeError(`${placeOf(path)} has a number that is out of the range of ${schema.name}.`)
  return date
}

/** Returns the days or milliseconds of a Date, Time or Timestamp. */
export function countOf(value: Value, schema: Schema, path: string): number {
  const count = value instanceof Date ? value.getTime() / TIME_UNITS_MS.get(schema.name)! : NaN
  return isTimeCount(count, schema) ? count : mismatch(value, schema, path)
}

export const isLogical = ({ name }: Schema): boolean => name === LOGICAL.decimal || TIME_UNITS_MS.has(name)

/** Lets the schema's default take the place of null, and refuses any other null in a field that is not optional. */
export function withNulls<T>(
  schema: Schema,
  keepsNull: boolean,
  path: string,
  write: (value: Value) => T,
): (value: Value) => T | null {
  const usual = schema.optional && keepsNull ? null : (schema.default ?? null)
  return (given) => {
    const value = given ?? usual
    if (value !== null) return write(value)
    return schema.optional ? null : mismatch(null, schema, path)
  }
}

/** Returns a name that Avro and Protobuf allow. It is scrubbed as by Confluent's converters, so that columns keep their names. */
export function validName(name: string, scrubs: boolean, allowed = /^[A-Za-z_]\w*$/): string {
  if (!scrubs) {
    if (allowed.test(name)) return name
    throw new Error(
      `The name ${JSON.stringify(name)} may have only letters, digits and _, and no digit at its start. Set the converter's key scrub.invalid.names=true, or rename it.`,
    )
  }
  if (/^[A-Za-z_]\w*$/.test(name)) return name
  const encoded = new URLSearchParams({ '': name }).toString().slice(1)
  return encoded.replace(/^(?![A-Za-z])/, 'x').replaceAll(/\W/g, '_')
}

/** Equal schemas get one name, and different schemas get different names. A number follows a name that is taken. */
export class Names {
  readonly #bySchema = new Map<string, string>()
  readonly #taken = new Set<string>()

  of(schema: Schema, request: (count: number) => string): { name: string; isNew: boolean } {
    const text = schemaText({ ...schema, optional: false }, jsonText)
    const known = this.#bySchema.get(text)
    if (known !== undefined) return { name: known, isNew: false }
    let count = 1
    while (this.#taken.has(request(count))) count++
    const name = request(count)
    this.#taken.add(name)
    this.#bySchema.set(text, name)
    return { name, isNew: true }
  }
}

export function lacksField(path: string, name: string): Error {
  return new Error(
    `${placeOf(`${path}.${name}`)} is not in the registry's schema. Register a version that has it, or drop it with the transform ReplaceField.`,
  )
}

export function otherType(path: string, schema: Schema, type: string): Error {
  const own = schema.type === 'struct' ? schema.type : (schema.name ?? schema.type)
  return new Error(`${placeOf(path)} has the type ${own}, but the registry's schema has ${type}.`)
}

/** Debezium's times are plain integers for Connect. The registry's schema must count in the same unit. */
export function checkUnit(path: string, schema: Schema, registered: Meaning | undefined): void {
  const own = meaningOf(schema.name)
  if (own?.time !== undefined && registered?.time !== undefined && own.text !== registered.text)
    throw otherType(path, schema, `${registered.text}, which is a different unit`)
}
