/** Checks the keywords of one schema object, and translates the keywords of older drafts. */
import { nearestKey } from '../../../common/properties/nearest-key.ts'
import { JsonNumber, printJson, type Json, type JsonObject } from '../exact-json.ts'
import { SchemaError } from '../format.ts'
import {
  COUNT_LIMITS,
  KINDS,
  NODE_LISTS,
  NUMBER_LIMITS,
  SINGLE_NODES,
  STRING_FORMS,
  type Node,
} from './model.ts'
import { compareNumbers, isWhole, keyOf } from './numbers.ts'
import { Pattern } from './pattern.ts'

const TYPES = ['object', 'array', 'string', 'integer', 'number', 'boolean', 'null']
const ZERO = new JsonNumber(0)
/** The first draft of each keyword that draft 4 lacks. */
const SINCE = new Map(
  Object.entries({
    6: 'const contains propertyNames',
    7: 'if then else',
    2019: 'dependentRequired dependentSchemas minContains maxContains unevaluatedProperties unevaluatedItems',
    2020: 'prefixItems',
  }).flatMap(([draft, keywords]) => keywords.split(' ').map((keyword) => [keyword, Number(draft)])),
)

export function wrong(place: string, json: Json, right: string): never {
  const text = printJson(json)
  throw new SchemaError(
    `${place} is ${text.length > 60 ? `${text.slice(0, 60)}…` : text}. It must be ${right}.`,
  )
}

export const pointerStep = (name: string | number): string =>
  `/${String(name).replaceAll('~', '~0').replaceAll('/', '~1')}`

/** A schema that names no draft may use the keywords of all drafts. */
export function readKeywords(
  node: Node,
  schema: JsonObject,
  place: string,
  draft: number | undefined,
  nodeOf: (json: Json, place: string) => Node,
): void {
  type Read<T> = (json: Json, place: string) => T

  function read<T>(keyword: string, reader: Read<T>): T | undefined {
    const json = schema.get(keyword)
    if (json === undefined || (draft !== undefined && draft < (SINCE.get(keyword) ?? 0))) return undefined
    return reader(json, place + pointerStep(keyword))
  }

  function set<Keyword extends keyof Node>(keyword: Keyword, value: Node[Keyword] | undefined): void {
    if (value !== undefined) node[keyword] = value
  }

  const listOf =
    <T>(item: Read<T>): Read<T[]> =>
    (json, at) =>
      Array.isArray(json)
        ? json.map((member, index) => item(member, at + pointerStep(index)))
        : wrong(at, json, 'an array')
  const mapOf =
    <T>(item: Read<T>): Read<Map<string, T>> =>
    (json, at) =>
      json instanceof Map
        ? new Map(Array.from(json, ([name, member]) => [name, item(member, at + pointerStep(name))]))
        : wrong(at, json, 'an object')
  const names: Read<string[]> = (json, at) =>
    Array.isArray(json) ? listOf(string)(json, at) : wrong(at, json, 'an array with the names of properties')

  const types = read('type', (json, at) =>
    Array.isArray(json) && json.length > 0 ? listOf(type)(json, at) : [type(json, at)],
  )
  set(
    'kinds',
    types &&
      KINDS.filter(
        (kind) =>
          types.includes(kind) || (types.includes('number') && (kind === 'integer' || kind === 'fraction')),
      ),
  )
  const listed = read(
    'enum',
    listOf((json) => json),
  )
  const constant = read('const', (json) => [json])
  const values =
    constant?.filter((value) => listed?.some((other) => keyOf(other) === keyOf(value)) ?? true) ?? listed
  set('values', values && new Map(values.map((value) => [keyOf(value), value])))

  for (const keyword of NUMBER_LIMITS)
    set(
      keyword,
      read(keyword, (json, at) =>
        typeof json === 'boolean' && keyword.startsWith('exclusive') ? undefined : number(json, at),
      ),
    )
  // In draft 4, these two keywords are true or false.
  for (const [exclusive, limit] of [
    ['exclusiveMinimum', 'minimum'],
    ['exclusiveMaximum', 'maximum'],
  ] as const)
    if (schema.get(exclusive) === true) set(exclusive, node[limit])
  if (node.multipleOf !== undefined && compareNumbers(node.multipleOf, ZERO) <= 0)
    wrong(`${place}/multipleOf`, node.multipleOf, 'above 0')
  for (const keyword of COUNT_LIMITS) set(keyword, read(keyword, count))
  for (const keyword of STRING_FORMS) set(keyword, read(keyword, string))
  set('pattern', read('pattern', pattern))
  set(
    'uniqueItems',
    read('uniqueItems', (json, at) => (typeof json === 'boolean' ? json : wrong(at, json, 'true or false'))),
  )
  set('required', read('required', names))

  const isOldTuple = Array.isArray(schema.get('items'))
  if (isOldTuple && (draft === 2020 || schema.has('prefixItems')))
    wrong(`${place}/items`, schema.get('items')!, 'one schema. The array belongs in prefixItems')
  for (const keyword of SINGLE_NODES)
    set(keyword, read(keyword === 'items' && isOldTuple ? 'additionalItems' : keyword, nodeOf))
  for (const keyword of NODE_LISTS) {
    set(keyword, read(keyword === 'prefixItems' && isOldTuple ? 'items' : keyword, listOf(nodeOf)))
    if (keyword !== 'prefixItems' && node[keyword]?.length === 0)
      wrong(place + pointerStep(keyword), [], 'an array of one or more schemas')
  }
  set('properties', read('properties', mapOf(nodeOf)))
  const patterned = read('patternProperties', mapOf(nodeOf))
  set(
    'patternProperties',
    patterned &&
      Array.from(patterned, ([source, child]) => [
        pattern(source, `A name in ${place}/patternProperties`),
        child,
      ]),
  )

  const dependent: Read<Node> = (json, at) =>
    Array.isArray(json) ? { required: names(json, at) } : nodeOf(json, at)
  for (const keyword of ['dependencies', 'dependentRequired', 'dependentSchemas']) {
    for (const [name, child] of read(keyword, mapOf(dependent)) ?? []) {
      const earlier = (node.dependentSchemas ??= new Map<string, Node>()).get(name)
      node.dependentSchemas.set(name, earlier === undefined ? child : { allOf: [earlier, child] })
    }
  }
}

const string = (json: Json, place: string): string =>
  typeof json === 'string' ? json : wrong(place, json, 'a string')

const number = (json: Json, place: string): JsonNumber =>
  json instanceof JsonNumber ? json : wrong(place, json, 'a number')

function count(json: Json, place: string): number {
  const isCount = json instanceof JsonNumber && isWhole(json) && Number(json.text) >= 0
  return isCount ? Number(json.text) : wrong(place, json, 'a whole number from 0')
}

function type(json: Json, place: string): string {
  if (typeof json === 'string' && TYPES.includes(json)) return json
  const near = typeof json === 'string' ? nearestKey(json, TYPES) : undefined
  return wrong(place, json, near === undefined ? `one of ${TYPES.join(', ')}` : `a type, such as "${near}"`)
}

function pattern(json: Json, place: string): Pattern {
  const compiled = new Pattern(string(json, place))
  return compiled.isValid ? compiled : wrong(place, json, 'a regular expression')
}
