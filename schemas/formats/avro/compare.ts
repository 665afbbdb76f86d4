/** Why a reader cannot read a writer. The rules follow Java's SchemaCompatibility, so logical types do not count. */
import { SchemaError } from '../format.ts'
import { defaultOf } from './json.ts'
import { Misfit } from './misfit.ts'
import {
  branchName,
  describe,
  type EnumType,
  type Field,
  fieldsByName,
  isNamed,
  type NamedType,
  type RecordType,
  shortName,
  type Type,
  type UnionType,
} from './model.ts'

const MAX_FAULTS = 50
const MAX_DEPTH = 500

/** The reader's types that can take a writer's type of another kind. */
const PROMOTIONS: Partial<Record<Type['kind'], readonly Type['kind'][]>> = {
  int: ['long', 'float', 'double'],
  long: ['float', 'double'],
  float: ['double'],
  string: ['bytes'],
  bytes: ['string'],
}

/** A step into the writer's value: to a field, to a branch of a union, or to an item. */
export type Step = { readonly field: Field } | { readonly branch: Type } | 'item'

export interface Fault {
  readonly kind: string
  /** The reader's names of the fields that lead here. */
  readonly path: readonly string[]
  readonly steps: readonly Step[]
  /** Only a record with this symbol breaks. */
  readonly symbol?: string
  readonly what: string
  readonly remedy: { readonly reader: string; readonly writer: string }
}

function fault(kind: string, what: string, reader: string, writer: string): Fault {
  return { kind, path: [], steps: [], what, remedy: { reader, writer } }
}

function below(step: Step, name: string | undefined, faults: readonly Fault[]): Fault[] {
  return faults.map((each) => ({
    ...each,
    steps: [step, ...each.steps],
    path: name === undefined ? each.path : [name, ...each.path],
  }))
}

function namesMatch(reader: NamedType, writer: NamedType): boolean {
  return shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name)
}

/** Whether the two types fit at their top. Neither is a union. */
export function matches(reader: Type, writer: Type): boolean {
  if (reader.kind !== writer.kind) return PROMOTIONS[writer.kind]?.includes(reader.kind) ?? false
  return !isNamed(reader) || namesMatch(reader, writer as NamedType)
}

/** The writer's fields that have the name of the reader's field, or one of its aliases. */
export function sourcesOf(field: Field, writer: RecordType): Field[] {
  return [...new Set([field.name, ...field.aliases])].flatMap((name) => fieldsByName(writer).get(name) ?? [])
}

export class Comparison {
  readonly #known = new Map<Type, Map<Type, readonly Fault[]>>()
  #depth = 0

  faults(reader: Type, writer: Type): readonly Fault[] {
    const known = this.#known.get(reader) ?? new Map<Type, readonly Fault[]>()
    this.#known.set(reader, known)
    if (!known.has(writer)) {
      if (++this.#depth > MAX_DEPTH)
        throw new SchemaError(`The schemas are nested more than ${MAX_DEPTH} levels deep.`)
      // A recursive type meets itself. That meeting adds no fault.
      known.set(writer, [])
      known.set(writer, this.#compare(reader, writer).slice(0, MAX_FAULTS))
      this.#depth--
    }
    return known.get(writer)!
  }

  /** The branch that reads the writer's values: of the same name if possible, and else the first that fits. */
  branchFor(reader: UnionType, writer: Type): Type | undefined {
    const rank = (branch: Type) =>
      branchName(branch) === branchName(writer) ? 0 : branch.kind === writer.kind ? 1 : 2
    const candidates = reader.branches
      .filter((branch) => matches(branch, writer))
      .sort((a, b) => rank(a) - rank(b))
    return candidates.find((branch) => this.faults(branch, writer).length === 0) ?? candidates[0]
  }

  #compare(reader: Type, writer: Type): readonly Fault[] {
    if (writer.kind === 'union')
      return writer.branches.flatMap((branch) => below({ branch }, undefined, this.faults(reader, branch)))
    if (reader.kind === 'union') {
      const branch = this.branchFor(reader, writer)
      return branch === undefined ? [missingBranch(reader, writer)] : this.faults(branch, writer)
    }
    if (reader.kind !== writer.kind) return matches(reader, writer) ? [] : [typeMismatch(reader, writer)]
    if ('items' in reader)
      return below('item', '[]', this.faults(reader.items, (writer as typeof reader).items))
    if (!isNamed(reader) || !isNamed(writer)) return []
    return [
      ...(namesMatch(reader, writer) ? [] : [nameMismatch(reader, writer)]),
      ...this.#contents(reader, writer),
    ]
  }

  #contents(reader: NamedType, writer: NamedType): readonly Fault[] {
    if (reader.kind === 'record')
      return reader.fields.flatMap((field) => this.#field(field, writer as RecordType))
    if (reader.kind === 'enum') return missingSymbols(reader, writer as EnumType)
    const { size } = writer as typeof reader
    if (reader.size === size) return []
    const remedy = (size: number) => `Keep the size ${size}, and add a new field for the other size.`
    const what = `The writer's ${writer.name} has ${size} bytes, and the reader expects ${reader.size}.`
    return [fault('FIXED_SIZE_MISMATCH', what, remedy(size), remedy(reader.size))]
  }

  #field(field: Field, writer: RecordType): readonly Fault[] {
    const [source, second] = sourcesOf(field, writer)
    if (source !== undefined && second === undefined)
      return below({ field: source }, field.name, this.faults(field.type, source.type))
    const found = source === undefined ? missingDefault(field) : twoSources(field, source, second!)
    return found === undefined ? [] : [{ ...found, path: [field.name] }]
  }
}

function typeMismatch(reader: Type, writer: Type): Fault {
  const [read, written] = [describe(reader), describe(writer)]
  return fault(
    'TYPE_MISMATCH',
    `The writer writes ${written}, and the reader expects ${read}.`,
    `Use a union that also has ${written}, or add a new field with a default for ${read}.`,
    `Write only ${read} here, and add a new field for ${written}.`,
  )
}

function missingBranch(reader: UnionType, writer: Type): Fault {
  const written = describe(writer)
  return fault(
    'MISSING_UNION_BRANCH',
    `The writer may write ${written}, and the reader's union ${describe(reader)} has no such branch.`,
    `Add ${written} to the union.`,
    `Write only the types ${describe(reader)} here, and add a new field for ${written}.`,
  )
}

function nameMismatch(reader: NamedType, writer: NamedType): Fault {
  const alias = writer.name.includes('.') || !reader.name.includes('.') ? writer.name : `.${writer.name}`
  return fault(
    'NAME_MISMATCH',
    `The writer's ${writer.kind} is named ${writer.name}, and the reader expects ${reader.name}.`,
    `Keep the name ${writer.name}, or add "aliases": ["${alias}"] to ${reader.name}.`,
    `Keep the name ${reader.name}.`,
  )
}

function missingSymbols(reader: EnumType, writer: EnumType): Fault[] {
  const known = new Set(reader.symbols)
  const missing = writer.symbols.filter((symbol) => !known.has(symbol))
  if (missing.length === 0 || reader.default !== undefined) return []
  const list = missing.join(', ')
  const found = fault(
    'MISSING_ENUM_SYMBOLS',
    `The writer may write ${list}, and the reader's enum ${reader.name} has neither that nor a default.`,
    `Keep ${list} in the enum, or give the enum a "default".`,
    `Leave out ${list}. First register a version whose enum has a "default", and move all consumers to it.`,
  )
  return [{ ...found, symbol: missing[0]! }]
}

function missingDefault(field: Field): Fault | undefined {
  if (field.default !== undefined && isValidDefault(field)) return undefined
  const lack =
    field.default === undefined
      ? 'has no default'
      : `has a default that is not a valid ${describe(field.type)}`
  return fault(
    'READER_FIELD_MISSING_DEFAULT_VALUE',
    `The writer lacks the field ${field.name}, and the reader's field ${lack}.`,
    `Give ${field.name} a "default" of its type. For null, the type must be a union with "null". If the field was renamed, put its former name into "aliases".`,
    `Keep the field ${field.name}. To remove it, first register a version in which it has a "default", and move all consumers to it.`,
  )
}

function isValidDefault(field: Field): boolean {
  try {
    defaultOf(field)
    return true
  } catch (error) {
    if (error instanceof Misfit) return false
    throw error
  }
}

function twoSources(field: Field, first: Field, second: Field): Fault {
  return fault(
    'NAME_MISMATCH',
    `The reader's field ${field.name} and its aliases match both ${first.name} and ${second.name} of the writer.`,
    `Remove the alias ${second.name}.`,
    `Keep only one of the fields ${first.name} and ${second.name}.`,
  )
}
