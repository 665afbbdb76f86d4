/**
 * Values as JSON. The style `standard` is Avro's own JSON encoding. The style `plain` shows decimals as numbers and times as ISO 8601,
 * and it names the branch of a union only where a reader needs the name. Both have a character for each byte of bytes.
 */
import { unscaledOf } from '../decimal.ts'
import { type Json, JsonNumber, type JsonObject, setMember } from '../exact-json.ts'
import { bytesOfDigits, clockOf, countOfTime, decimalOf, digitsOf, nanosOfText, timeText } from './logical.ts'
import { checkDepth, Misfit, OverLimit, within, wrongType } from './misfit.ts'
import {
  branchName,
  cached,
  type Field,
  fieldsByName,
  type RecordType,
  type Type,
  type UnionType,
} from './model.ts'
import { branchesOf, unwrap, wrap } from './unions.ts'

export type Style = 'standard' | 'plain'
type Warn = (message: string) => void

const NOT_FINITE = new Set(['NaN', 'Infinity', '-Infinity'])
/** Unions inside unions, and defaults inside defaults, can multiply the work for a short text. */
const MAX_DETOURS = 100_000

/** `value` is what decoding gave. */
export function jsonOfValue(type: Type, value: unknown, style: Style): Json {
  switch (type.kind) {
    case 'null':
    case 'boolean':
    case 'string':
    case 'enum':
      return value as Json
    case 'int':
    case 'long': {
      const clock = style === 'plain' ? clockOf(type) : undefined
      return (clock && timeText(value as number, clock)) ?? new JsonNumber(value as number)
    }
    case 'float':
    case 'double':
      return Number.isFinite(value) ? floatJson(value as number, type) : String(value)
    case 'bytes':
    case 'fixed': {
      const decimal = decimalOf(type)
      if (decimal === undefined) return (value as Buffer).toString('latin1')
      if (style === 'plain') return new JsonNumber(value as string)
      // Some writers store more digits than the precision allows. Reading must not fail for that.
      return bytesOfDigits(value as string, { ...decimal, precision: Infinity }).toString('latin1')
    }
    case 'array':
      return (value as unknown[]).map((item) => jsonOfValue(type.items, item, style))
    case 'map':
      return new Map(
        Object.entries(value as object).map(([key, item]) => [key, jsonOfValue(type.items, item, style)]),
      )
    case 'record':
      return new Map(
        type.fields.map(({ name, type }) => [
          name,
          jsonOfValue(type, (value as Record<string, unknown>)[name], style),
        ]),
      )
    case 'union': {
      const [branch, inner] = unwrap(type, value)
      const json = jsonOfValue(branch, inner, style)
      const isBare =
        json === null ||
        (style === 'plain' &&
          namedBranch(type, json) === undefined &&
          branchesTaking(type, json).length === 1)
      return isBare ? json : new Map([[branchName(branch), json]])
    }
    default:
      return type satisfies never
  }
}

/** A float gets the fewest digits that read back as the same float. A whole number gets a point, as in Java. */
function floatJson(value: number, type: Type): JsonNumber {
  let shortest = value
  const mostDigits = type.kind === 'float' && value !== 0 ? 9 : 0
  for (let digits = 1; digits <= mostDigits; digits++) {
    shortest = Number(value.toPrecision(digits))
    if (Math.fround(shortest) === value) break
  }
  const json = new JsonNumber(shortest)
  return json.isInteger ? new JsonNumber(`${json.text}.0`) : json
}

/** Whether the JSON has the type's shape. It does not look inside. */
function takes(type: Type, json: Json): boolean {
  const { kind } = type
  if (json === null) return kind === 'null'
  if (typeof json === 'boolean') return kind === 'boolean'
  if (Array.isArray(json)) return kind === 'array'
  if (json instanceof Map) return kind === 'map' || kind === 'record'
  if (kind === 'float' || kind === 'double') return typeof json !== 'string' || NOT_FINITE.has(json)
  if (typeof json !== 'string') return kind === 'int' || kind === 'long' || decimalOf(type) !== undefined
  const clock = clockOf(type)
  if (clock !== undefined) return nanosOfText(json, clock) !== undefined
  return kind === 'string' || kind === 'enum' || kind === 'bytes' || kind === 'fixed'
}

function branchesTaking(union: UnionType, json: Json): Type[] {
  return union.branches.filter((branch) => takes(branch, json))
}

function namedBranch(union: UnionType, json: Json): Type | undefined {
  if (!(json instanceof Map) || json.size !== 1) return undefined
  const [name] = json.keys()
  return union.branches[branchesOf(union).byName.get(name!) ?? -1]
}

function shapeOfJson(json: Json): string {
  if (json === null) return 'null'
  if (json instanceof JsonNumber) return 'a number'
  return Array.isArray(json) ? 'an array' : json instanceof Map ? 'an object' : `a ${typeof json}`
}

/** Takes both styles. Only a decimal in quotes needs `style`, because its text may be digits or bytes. */
export function valueOfJson(type: Type, json: Json, style: Style, warn?: Warn): unknown {
  return new JsonReader(style, warn).read(type, json, 0)
}

/** All callers get the same object. Throws a Misfit if the default does not fit the field's type. */
export const defaultOf = cached((field: Field): unknown => {
  try {
    return new JsonReader('default').read(field.type, field.default ?? null, 0)
  } catch (error) {
    throw error instanceof Misfit ? new Misfit(`needs its default, but the default ${error.message}`) : error
  }
})

class JsonReader {
  /** A default has the standard style, but it never names the branch of a union. */
  readonly #style: Style | 'default'
  readonly #warn: Warn | undefined
  #detours = 0

  constructor(style: Style | 'default', warn?: Warn) {
    this.#style = style
    this.#warn = warn
  }

  read(type: Type, json: Json, depth: number): unknown {
    if (type.kind === 'union') return this.#union(type, json, depth)
    const clock = clockOf(type)
    if (clock !== undefined && typeof json === 'string') return checkRange(countOfTime(json, clock), type)
    if (!takes(type, json)) throw wrongType(shapeOfJson(json), type)
    switch (type.kind) {
      case 'null':
      case 'boolean':
      case 'string':
        return json
      case 'enum':
        if (type.symbols.includes(json as string)) return json
        throw new Misfit(`must be a symbol of ${type.name}: ${type.symbols.slice(0, 20).join(', ')}`)
      case 'int':
      case 'long':
        return checkRange(unscaledOf((json as JsonNumber).text, 0), type)
      case 'float':
      case 'double': {
        if (typeof json === 'string') return Number(json)
        const number = Number((json as JsonNumber).text)
        if (Number.isFinite(type.kind === 'float' ? Math.fround(number) : number)) return number
        throw wrongType('a number that is too large', type)
      }
      case 'bytes':
      case 'fixed':
        return this.#bytes(type, json as string | JsonNumber)
      case 'array':
        return (json as Json[]).map((item) => this.#inner('[]', type.items, item, depth))
      case 'map':
        return Object.fromEntries(
          Array.from(json as JsonObject, ([key, item]) => [key, this.#inner('[]', type.items, item, depth)]),
        )
      case 'record':
        return this.#record(type, json as JsonObject, depth)
      default:
        return type satisfies never
    }
  }

  #inner(step: string, type: Type, json: Json, depth: number): unknown {
    try {
      checkDepth(depth + 1)
      return this.read(type, json, depth + 1)
    } catch (error) {
      throw within(step, error)
    }
  }

  #detour(): void {
    if (++this.#detours > MAX_DETOURS)
      throw new OverLimit('has too many defaults or unions inside each other')
  }

  #bytes(type: Type, json: string | JsonNumber): unknown {
    const decimal = decimalOf(type)
    if (json instanceof JsonNumber) return digitsOf(bytesOfDigits(json.text, decimal!), decimal!)
    if (decimal !== undefined && this.#style === 'plain')
      return digitsOf(bytesOfDigits(json, decimal), decimal)
    if (decimal !== undefined && /^-?\d+(\.\d+)?$/.test(json))
      this.#warn?.(
        "A decimal in quotes was read as bytes, as Avro's JSON encoding demands. If you mean its digits, write 12.50 without quotes.",
      )
    if (/[\u0100-\uffff]/.test(json))
      throw new Misfit('is bytes, so each character must be from \\u0000 to \\u00ff')
    if (type.kind === 'fixed' && json.length !== type.size)
      throw new Misfit(`has ${json.length} bytes, but ${type.name} has ${type.size}`)
    const bytes = Buffer.from(json, 'latin1')
    return decimal === undefined ? bytes : digitsOf(bytes, decimal)
  }

  #record(type: RecordType, json: JsonObject, depth: number): unknown {
    const isDefault = this.#style === 'default'
    for (const name of isDefault ? [] : json.keys())
      if (!fieldsByName(type).has(name))
        throw within(name.slice(0, 80), new Misfit(`is not a field of ${type.name}`))
    const record: Record<string, unknown> = {}
    for (const field of type.fields) {
      const { name } = field
      if (json.has(name)) setMember(record, name, this.#inner(name, field.type, json.get(name)!, depth))
      else setMember(record, name, this.#missing(field, depth))
    }
    return record
  }

  #missing(field: Field, depth: number): unknown {
    const { name, type } = field
    if (field.default === undefined) {
      if (type.kind === 'union' && branchesOf(type).byName.has('null')) return null
      throw within(name, wrongType('missing', type))
    }
    if (this.#style === 'default') {
      this.#detour()
      return this.#inner(name, type, field.default, depth)
    }
    try {
      return defaultOf(field)
    } catch (error) {
      throw within(name, error)
    }
  }

  #union(type: UnionType, json: Json, depth: number): unknown {
    const tries = branchesTaking(type, json).map((branch): [Type, Json] => [branch, json])
    // A float would round a number that another branch holds exactly, and a decimal would make a number of a string.
    const isLast = (branch: Type) =>
      branch.kind === 'float' || (typeof json === 'string' && decimalOf(branch) !== undefined)
    // A default has the first branch, as in Java.
    if (this.#style !== 'default') tries.sort(([a], [b]) => Number(isLast(a)) - Number(isLast(b)))
    const named = this.#style === 'default' ? undefined : namedBranch(type, json)
    if (named !== undefined) tries.unshift([named, [...(json as JsonObject).values()][0]!])
    let first: Misfit | undefined
    for (const [branch, inner] of tries) {
      try {
        return wrap(type, branch, this.read(branch, inner, depth))
      } catch (error) {
        if (!(error instanceof Misfit) || error instanceof OverLimit) throw error
        first ??= error
        this.#detour()
      }
    }
    throw first ?? wrongType(shapeOfJson(json), type)
  }
}

function checkRange(value: number | bigint | undefined, type: Type): number | bigint {
  if (value === undefined) throw wrongType('not a whole number', type)
  const limit = type.kind === 'int' ? 2 ** 31 : 2 ** 63
  if (value < -limit || value >= limit) throw wrongType('a number that is too large', type)
  return Number.isSafeInteger(Number(value)) ? Number(value) : value
}
