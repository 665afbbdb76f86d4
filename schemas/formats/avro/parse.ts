/**
 * Reads the text of a schema. It takes what Apache Avro's Java library takes, also names that are defined further down.
 * Like registries, it checks neither namespaces nor defaults, because many stored schemas have wrong ones. A default is checked when it is needed.
 */
import { type Json, JsonError, JsonNumber, type JsonObject, parseJson, printJson } from '../exact-json.ts'
import { MAX_SCHEMA_BYTES, type References, SchemaError } from '../format.ts'
import {
  branchName,
  type Field,
  isPrimitive,
  type NamedType,
  namespaceOf,
  PRIMITIVES,
  shortName,
  type Type,
} from './model.ts'
import { jsonOfType } from './print.ts'

const NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u
const TYPE_KEYS = [
  'type',
  'name',
  'namespace',
  'doc',
  'aliases',
  'fields',
  'symbols',
  'items',
  'values',
  'size',
]
const FIELD_KEYS = ['type', 'name', 'doc', 'aliases', 'default', 'order']
const ORDERS = ['ascending', 'descending', 'ignore']
const MAX_QUOTED_CHARS = 80

export interface Parsed {
  readonly root: Type
  /** The names that the references define. */
  readonly imported: ReadonlySet<string>
}

export function parseSchema(text: string, references: References): Parsed {
  const names = new Map<string, NamedType>()
  for (const [name, referenced] of references) {
    try {
      new Parser(names).parse(referenced)
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error
      throw new SchemaError(`The reference ${quoted(name)} is not valid. ${error.message}`)
    }
  }
  const imported = new Set(names.keys())
  return { root: new Parser(names).parse(text), imported }
}

interface Place {
  readonly namespace: string
  /** The fields that lead here. */
  readonly path: string
}

class Parser {
  readonly #names: Map<string, NamedType>
  /** Names that were used before their definition, with the place of the first use. */
  readonly #awaited = new Map<string, Place>()
  readonly #repeated: [NamedType, Place][] = []

  constructor(names: Map<string, NamedType>) {
    this.#names = names
  }

  parse(text: string): Type {
    const root = this.#type(jsonOfText(text), { namespace: '', path: '' })
    for (const [name, place] of this.#awaited)
      fail(
        place,
        `the type ${quoted(name)} is unknown. Define it, add a reference to its schema, or use one of ${PRIMITIVES.join(', ')}`,
      )
    for (const [type, place] of this.#repeated)
      if (definitionOf(type) !== definitionOf(this.#names.get(type.name)!))
        fail(place, `${type.name} has a second, different definition. Rename one of the two types`)
    return root
  }

  #type(json: Json | undefined, place: Place): Type {
    if (typeof json === 'string') return this.#find(json, place)
    if (Array.isArray(json)) return this.#union(json, place)
    if (!(json instanceof Map))
      return fail(
        place,
        `the type is ${quoted(json)}. A type is a name in quotes, an object, or a list for a union`,
      )
    const kind = textAt(json, 'type', place)
    if (isPrimitive(kind)) return { kind, properties: others(json, TYPE_KEYS) }
    if (kind === 'array' || kind === 'map') {
      const key = kind === 'array' ? 'items' : 'values'
      if (!json.has(key)) fail(place, `the ${kind} has no "${key}". Add the type of its ${key}`)
      return { kind, items: this.#type(json.get(key), place), properties: others(json, TYPE_KEYS) }
    }
    if (['record', 'error', 'enum', 'fixed'].includes(kind)) return this.#define(kind, json, place)
    return this.#find(kind, place)
  }

  #find(name: string, place: Place): Type {
    if (isPrimitive(name)) return { kind: name, properties: new Map() }
    const full = fullName(name, place.namespace)
    const known = this.#names.get(full) ?? this.#names.get(name)
    if (known !== undefined) return known
    this.#awaited.set(full, place)
    return this.#declare(full)
  }

  /** The definition fills this object later, so that all uses of the name have the same object. */
  #declare(name: string): NamedType {
    const type = { name } as NamedType
    this.#names.set(name, type)
    return type
  }

  #union(list: Json[], place: Place): Type {
    if (list.some(Array.isArray))
      fail(place, 'a union is directly inside a union. Write one list of all types')
    const branches = list.map((branch) => this.#type(branch, place))
    checkUnique(branches.map(branchName), 'the union has the type', place)
    return { kind: 'union', branches, properties: new Map() }
  }

  #define(kind: string, json: JsonObject, place: Place): NamedType {
    const name = fullName(textAt(json, 'name', place), optionalText(json, 'namespace') ?? place.namespace)
    checkName(shortName(name), 'name', place)
    if (isPrimitive(name)) fail(place, `"${name}" is a primitive type. Give the ${kind} another name`)
    const namespace = namespaceOf(name)
    const isRepeated = !this.#awaited.delete(name) && this.#names.has(name)
    const type = this.#names.get(name) ?? this.#declare(name)
    const definition = {
      name,
      doc: optionalText(json, 'doc'),
      aliases: [...new Set(aliasesOf(json, place).map((alias) => fullName(alias, namespace)))],
      properties: others(json, kind === 'enum' ? [...TYPE_KEYS, 'default'] : TYPE_KEYS),
      ...this.#body(kind, json, { namespace, path: place.path }),
    }
    if (!isRepeated) return Object.assign(type, definition)
    this.#repeated.push([definition, place])
    return type
  }

  #body(kind: string, json: JsonObject, place: Place) {
    if (kind === 'fixed') return { kind: 'fixed', size: sizeOf(json, place) } as const
    if (kind === 'enum') return { kind: 'enum', ...symbolsOf(json, place) } as const
    const fields = listAt(json, 'fields', place).map((field) => this.#field(field, place))
    checkUnique(
      fields.map((field) => field.name),
      'the record has the field',
      place,
    )
    return { kind: 'record', isError: kind === 'error', fields } as const
  }

  #field(json: Json, record: Place): Field {
    if (!(json instanceof Map))
      fail(record, `a field is ${quoted(json)}. A field is an object with "name" and "type"`)
    const name = textAt(json, 'name', record)
    checkName(name, "field's name", record)
    const place = { ...record, path: record.path === '' ? name : `${record.path}.${name}` }
    const order = json.has('order') ? textAt(json, 'order', place).toLowerCase() : 'ascending'
    if (!ORDERS.includes(order)) fail(place, `"order" is ${quoted(order)}. Use one of ${ORDERS.join(', ')}`)
    return {
      name,
      type: this.#type(json.get('type'), place),
      doc: optionalText(json, 'doc'),
      default: json.get('default'),
      order,
      aliases: aliasesOf(json, place),
      properties: others(json, FIELD_KEYS),
    }
  }
}

function jsonOfText(text: string): Json {
  const size = Buffer.byteLength(text)
  if (size > MAX_SCHEMA_BYTES)
    throw new SchemaError(`The schema has ${size} bytes. The limit is ${MAX_SCHEMA_BYTES} bytes.`)
  try {
    return parseJson(text, { allowsComments: true })
  } catch (error) {
    throw error instanceof JsonError
      ? new SchemaError(`An Avro schema must be JSON. ${error.message}`)
      : error
  }
}

function definitionOf(type: NamedType): string {
  return printJson(jsonOfType(type, { isImported: (name) => name !== type.name }), { sortsNames: true })
}

function fullName(name: string, namespace: string): string {
  if (name.startsWith('.')) return name.slice(1)
  return name.includes('.') || namespace === '' ? name : `${namespace}.${name}`
}

function sizeOf(json: JsonObject, place: Place): number {
  const size = json.get('size')
  if (size instanceof JsonNumber && size.isInteger && size.value >= 0 && size.value < 2 ** 31)
    return Number(size.value)
  return fail(place, `"size" is ${quoted(size)}. It must be the number of bytes`)
}

function symbolsOf(json: JsonObject, place: Place) {
  const symbols = listAt(json, 'symbols', place).map((symbol) => checkName(symbol, 'symbol', place))
  checkUnique(symbols, 'the enum has the symbol', place)
  const usual = optionalText(json, 'default')
  if (usual !== undefined && !symbols.includes(usual))
    fail(place, `the enum's default is ${quoted(usual)}. It must be one of the symbols`)
  return { symbols, default: usual }
}

function aliasesOf(json: JsonObject, place: Place): string[] {
  const aliases = json.has('aliases') ? listAt(json, 'aliases', place) : []
  if (aliases.every((alias) => typeof alias === 'string')) return [...new Set(aliases)]
  return fail(place, `"aliases" is ${quoted(aliases)}. It must be a list of names in quotes`)
}

function others(json: JsonObject, keys: readonly string[]): JsonObject {
  return new Map([...json].filter(([key]) => !keys.includes(key)))
}

function optionalText(json: JsonObject, key: string): string | undefined {
  const value = json.get(key)
  return typeof value === 'string' ? value : undefined
}

function textAt(json: JsonObject, key: string, place: Place): string {
  return (
    optionalText(json, key) ??
    fail(place, `"${key}" is ${quoted(json.get(key))}. It must be a string in quotes`)
  )
}

function listAt(json: JsonObject, key: string, place: Place): Json[] {
  const value = json.get(key)
  return Array.isArray(value) ? value : fail(place, `"${key}" is ${quoted(value)}. It must be a list`)
}

function checkName(name: Json, what: string, place: Place): string {
  if (typeof name === 'string' && NAME.test(name)) return name
  return fail(
    place,
    `the ${what} ${quoted(name)} is not valid. Use letters, digits and _, and no digit at the start`,
  )
}

function checkUnique(names: readonly string[], what: string, place: Place): void {
  const seen = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) fail(place, `${what} ${quoted(name)} twice. Remove one of them`)
    seen.add(name)
  }
}

function quoted(json: Json | undefined): string {
  const text = json === undefined ? 'missing' : printJson(json)
  return text.length > MAX_QUOTED_CHARS ? `${text.slice(0, MAX_QUOTED_CHARS)}…` : text
}

function fail({ path }: Place, problem: string): never {
  throw new SchemaError(`${path === '' ? 'At the top of the schema' : `In the field ${path}`}, ${problem}.`)
}
