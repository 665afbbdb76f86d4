/** The "schema" of the JsonConverter's envelope. Its keys have Java's order. */
import type { Field, Fields, PrimitiveType, Schema, Value } from '../plugin/data.ts'
import { payloadReader } from './json-payload.ts'
import type { JsonWriter } from './json-text.ts'
import { isFields, isList } from './values.ts'

const PRIMITIVES: readonly PrimitiveType[] = [
  'int8',
  'int16',
  'int32',
  'int64',
  'float32',
  'float64',
  'boolean',
  'string',
  'bytes',
]

function typeName(type: Schema['type']): string {
  if (type === 'float32') return 'float'
  return type === 'float64' ? 'double' : type
}

export function schemaText(schema: Schema, write: JsonWriter, field?: string): string {
  let text = `{"type":"${typeName(schema.type)}"`
  if (schema.type === 'array') text += `,"items":${schemaText(schema.items, write)}`
  if (schema.type === 'map')
    text += `,"keys":${schemaText(schema.keys, write)},"values":${schemaText(schema.values, write)}`
  if (schema.type === 'struct')
    text += `,"fields":[${schema.fields.map(({ name, schema }) => schemaText(schema, write, name)).join(',')}]`
  text += `,"optional":${schema.optional ?? false}`
  for (const key of ['name', 'version', 'doc', 'parameters'] as const)
    if (schema[key] !== undefined) text += `,"${key}":${write(schema[key])}`
  if (schema.default !== undefined && schema.default !== null)
    text += `,"default":${write(schema.default, schema)}`
  return `${text}${field === undefined ? '' : `,"field":${write(field)}`}}`
}

export function schemaFrom(json: Value = null): Schema {
  if (!isFields(json) || typeof json['type'] !== 'string')
    throw new Error('A schema must be an object with a "type". So must its "items", "keys" and "values".')
  const { optional, name, version, doc, parameters = null, default: usual = null } = json
  const texts = isFields(parameters) ? Object.values(parameters) : []
  if (texts.some((text) => typeof text !== 'string'))
    throw new Error('Schema parameters must have string values.')
  const schema: Schema = {
    ...shapeFrom(json['type'], json),
    ...(optional === true && { optional }),
    ...(typeof name === 'string' && { name }),
    ...(typeof version === 'number' && { version }),
    ...(typeof doc === 'string' && { doc }),
    ...(texts.length > 0 && { parameters: parameters as Record<string, string> }),
  }
  return usual === null
    ? schema
    : { ...schema, default: payloadReader(schema, true, '"default" of a schema')(usual, null) }
}

function shapeFrom(type: string, json: Fields): Schema {
  if (type === 'array') return { type, items: schemaFrom(json['items']) }
  if (type === 'map') return { type, keys: schemaFrom(json['keys']), values: schemaFrom(json['values']) }
  if (type === 'struct') return { type, fields: fieldsFrom(json['fields']) }
  const primitive = PRIMITIVES.find((one) => typeName(one) === type)
  if (primitive !== undefined) return { type: primitive }
  throw new Error(
    `Unknown schema type: ${JSON.stringify(type.slice(0, 40))}. The types are ${PRIMITIVES.map(typeName).join(', ')}, array, map and struct.`,
  )
}

function fieldsFrom(json: Value = null): Field[] {
  if (!isList(json)) throw new Error('The schema of a struct needs the array "fields".')
  const names = new Set<string>()
  return json.map((field, index) => {
    const name = isFields(field) ? field['field'] : null
    if (typeof name !== 'string' || names.has(name))
      throw new Error(`Field ${index + 1} of a struct's schema needs a name of its own in "field".`)
    names.add(name)
    return { name, schema: schemaFrom(field) }
  })
}
