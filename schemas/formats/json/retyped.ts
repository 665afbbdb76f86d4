/** JSON Schema's form of a field that has changed its scale or unit. ../retyped.ts has the idea. Such schemas are trees without `$ref`. */
import { meaningOf } from '../../../common/logical-types.ts'
import { type Json, type JsonObject, jsonOf } from '../exact-json.ts'
import { DataError } from '../format.ts'
import { type Branching, branchesAfter, WRAPPER } from '../retyped.ts'
import { meaningIn, objectOf, withoutNull } from './connect.ts'

const INDEX = 'connect.index'

const isNull = (branch: JsonObject): boolean => branch.get('type') === 'null'

function branchesOf(property: JsonObject): JsonObject[] {
  const choices = property.get('oneOf')
  return Array.isArray(choices)
    ? choices.map(objectOf)
    : [new Map([...property].filter(([key]) => key !== INDEX))]
}

/** The property keeps its place in its struct. */
function withBranches(property: JsonObject, branches: JsonObject[]): JsonObject {
  const index = [...property].filter(([key]) => key === INDEX)
  return new Map([...index, ...(branches.length === 1 ? branches[0]! : [['oneOf', branches] as const])])
}

/** The name and the type of a wrapper's only property. */
const contentOf = (branch: JsonObject): [string, Json] | undefined =>
  branch.has(WRAPPER) ? [...objectOf(branch.get('properties'))][0] : undefined

const levelsOf = (type: JsonObject): JsonObject[] =>
  type.has('items') ? [type, ...levelsOf(withoutNull(type.get('items')))] : [type]

const kindsOf = (type: JsonObject): string[] => levelsOf(type).map((one) => one.get('type') as string)

const JSON_SCHEMA: Branching<JsonObject> = {
  unwrapped: (branch) => objectOf(contentOf(branch)?.[1] ?? branch),
  describe(type) {
    const item = levelsOf(type).at(-1)!
    const isText = item.get('type') === 'string' && !item.has('connect.type')
    return { kinds: kindsOf(type), meaning: isText ? meaningOf('string') : meaningIn(item) }
  },
  areAlike: (a, b) => String(kindsOf(a)) === String(kindsOf(b)),
}

/** The names of the properties that lead to a field. Null stands for each item of an array. */
type Path = readonly (string | null)[]

/** A copy in which each property of each object has gone through `change`. */
function withProperties(
  schema: Json,
  change: (property: JsonObject, path: Path) => JsonObject,
  path: Path = [],
): Json {
  if (!(schema instanceof Map) || schema.has(WRAPPER)) return schema
  const copy = new Map(schema)
  const [choices, items, properties] = ['oneOf', 'items', 'properties'].map((key) => schema.get(key))
  if (Array.isArray(choices))
    copy.set(
      'oneOf',
      choices.map((one) => withProperties(one, change, path)),
    )
  if (items !== undefined) copy.set('items', withProperties(items, change, [...path, null]))
  if (!(properties instanceof Map)) return copy
  const changed = Array.from(properties, ([name, property]): [string, Json] => {
    const inner = withProperties(property, change, [...path, name])
    return [name, inner instanceof Map ? change(inner, [...path, name]) : inner]
  })
  return copy.set('properties', new Map(changed))
}

/** `versions` has the latest one first. `onChange` gets each field that has a type for the first time. */
export function jsonAfter(own: Json, versions: readonly Json[], onChange: (field: string) => void): Json {
  const known = new Map<string, JsonObject>()
  for (const version of versions)
    withProperties(version, (property, path) => known.getOrInsert(JSON.stringify(path), property))
  return withProperties(own, (property, path) => {
    const [former, branches] = [known.get(JSON.stringify(path)), branchesOf(property)]
    const type = branches.find((one) => !isNull(one))!
    const formers = former ? branchesOf(former).filter((one) => !isNull(one)) : []
    const all = branchesAfter(type, formers, JSON_SCHEMA, (label, isNew) => {
      if (isNew) onChange(path.at(-1)!)
      const wrapper = { type: 'object', [WRAPPER]: true, required: [label], additionalProperties: false }
      return objectOf(jsonOf(wrapper)).set('properties', new Map([[label, type]]))
    })
    return all ? withBranches(property, [...branches.filter(isNull), ...all]) : property
  })
}

/** A schema without its wrappers. The functions change a record in place. */
export interface View {
  /** Each field has today's type. */
  readonly shown: Json
  readonly wrap: (record: Json) => Json
  readonly unwrap: (record: Json) => Json
}

export function viewOf(schema: Json): View | undefined {
  const fields: [path: Path, label: string | undefined][] = []
  const shown = withProperties(schema, (property, path) => {
    const branches = branchesOf(property)
    if (!branches.some(contentOf)) return property
    const today = branches.find((one) => !isNull(one))!
    fields.push([path, contentOf(today)?.[0]])
    return withBranches(property, [...branches.filter(isNull), JSON_SCHEMA.unwrapped(today)])
  })
  const inEach = (change: (value: Json, label: string | undefined, path: Path) => Json) => (record: Json) => {
    for (const [path, label] of fields) changeAt(record, path, (value) => change(value, label, path))
    return record
  }
  if (fields.length === 0) return undefined
  return {
    shown,
    wrap: inEach((value, label) => (label === undefined ? value : new Map([[label, value]]))),
    unwrap: inEach((value, label, path) => {
      const inner = value instanceof Map ? value.get(label ?? '') : label === undefined ? value : undefined
      if (inner !== undefined) return inner
      throw new DataError(
        `The field ${path.at(-1)} has one of its former types. Write it with the first type of its oneOf.`,
      )
    }),
  }
}

function changeAt(json: Json, [step, ...rest]: Path, change: (value: Json) => Json): Json {
  if (step === undefined) return json === null ? null : change(json)
  if (step === null) for (const item of Array.isArray(json) ? json : []) changeAt(item, rest, change)
  else if (json instanceof Map && json.has(step)) json.set(step, changeAt(json.get(step)!, rest, change))
  return json
}
