/** What the annotations of Connect's JsonSchemaConverter say about records. Its schemas are trees without `$ref`. */
import { type Json, type JsonObject, setMember } from '../exact-json.ts'
import { DataError } from '../format.ts'
import {
  CONNECT_DECIMAL,
  type Meaning,
  meaningChange,
  meaningOf,
  type Members,
  type Misreading,
  misreadingOf,
} from '../../../common/logical-types.ts'

const NOTHING: JsonObject = new Map()

export const objectOf = (json: Json | undefined): JsonObject => (json instanceof Map ? json : NOTHING)

/** An optional value is `oneOf` null and its type. */
export function withoutNull(json: Json | undefined): JsonObject {
  const choices = objectOf(json).get('oneOf')
  const others = Array.isArray(choices) ? choices.filter((one) => objectOf(one).get('type') !== 'null') : []
  return objectOf(others.length === 1 ? others[0] : json)
}

/** A struct has only the properties that its schema lists, although the converter leaves the object open. */
export function isStruct(schema: Json): boolean {
  const properties = [...objectOf(withoutNull(schema).get('properties')).values()]
  return properties.length > 0 && properties.every((property) => objectOf(property).has('connect.index'))
}

/** The title is Connect's name. Text, and a decimal that is a number, say by themselves what they are. */
export function meaningIn(schema: JsonObject): Meaning | undefined {
  if (!schema.has('connect.type') || !['integer', 'string'].includes(schema.get('type') as string))
    return undefined
  const scale = objectOf(schema.get('connect.parameters')).get('scale')
  const meaning = meaningOf(schema.get('title'), scale)
  return schema.get('title') === CONNECT_DECIMAL ? { ...meaning!, base64Scale: Number(scale ?? 0) } : meaning
}

export function membersOf(struct: Json | undefined, field?: string): Members {
  const properties = objectOf(withoutNull(struct).get('properties'))
  if (field !== undefined) return membersOf(properties.get(field))
  return Array.from(properties, ([name, json]) => [
    name,
    meaningIn(withoutNull(withoutNull(json).get('items') ?? json)),
  ])
}

export type Convert = (value: unknown) => unknown

/** `convert` changes a decoded value in place, and returns it. It is undefined if all values stay as they are. */
export function changesOf(
  reader: Json,
  writer: Json,
): { misreadings: Misreading[]; convert: Convert | undefined } {
  const misreadings: Misreading[] = []

  function compare(
    readJson: Json | undefined,
    writtenJson: Json | undefined,
    path: string,
  ): Convert | undefined {
    const [read, written] = [withoutNull(readJson), withoutNull(writtenJson)]
    // A choice of several types has no single meaning.
    if ([read, written].some((one) => one === NOTHING || one.has('oneOf'))) return undefined
    const [from, to] = [meaningIn(written), meaningIn(read)]
    misreadings.push(...misreadingOf(path, from, to, true))
    const change = meaningChange(from, to)
    if (change !== undefined)
      return (value) => {
        const converted = value === null ? null : change.convert(value)
        if (converted !== undefined) return converted
        throw new DataError(`The ${path === '' ? 'record' : `field ${path}`} ${change.refusal}.`)
      }
    const keyword = written.has('items') ? 'items' : 'additionalProperties'
    const ofItems = compare(read.get(keyword), written.get(keyword), `${path}[]`)
    const ofProperties = new Map(
      Array.from(objectOf(written.get('properties')), ([name, property]) => [
        name,
        compare(objectOf(read.get('properties')).get(name), property, path === '' ? name : `${path}.${name}`),
      ]),
    )
    if (![ofItems, ...ofProperties.values()].some(Boolean)) return undefined
    return (value) => {
      if (typeof value !== 'object' || value === null) return value
      for (const [name, member] of Object.entries(value)) {
        const convert = ofProperties.has(name) ? ofProperties.get(name) : ofItems
        if (convert !== undefined) setMember(value as Record<string, unknown>, name, convert(member))
      }
      return value
    }
  }

  return { convert: compare(reader, writer, ''), misreadings }
}
