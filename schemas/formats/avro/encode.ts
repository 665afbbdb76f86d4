/** Writes values. Each type becomes a function once, and no code is generated. */
import { types } from 'node:util'

import { FLOAT_ROUNDS, roundsInteger } from '../floats.ts'
import { HIDDEN_MEMBERS, visibleMembers } from '../members.ts'
import { Output } from './binary.ts'
import { defaultOf } from './json.ts'
import { bytesOfDigits, clockOf, countOfTime, decimalOf } from './logical.ts'
import { checkDepth, Misfit, OverLimit, within, wrongType } from './misfit.ts'
import {
  cached,
  type CollectionType,
  type EnumType,
  type Field,
  fieldsByName,
  type RecordType,
  type Type,
  type UnionType,
} from './model.ts'
import { branchesOf, shapeOf } from './unions.ts'

type Write = (output: Output, value: unknown) => void

export function encode(type: Type, value: unknown, room: number, warn?: (message: string) => void): Buffer {
  const output = new Output(room)
  writerOf(type)(output, value)
  const bytes = output.finish()
  if (output.hasRounded) warn?.(FLOAT_ROUNDS)
  return bytes
}

function refuse(value: unknown, type: Type): never {
  throw wrongType(value === undefined ? 'missing' : shapeOf(value), type)
}

function refuseHidden(): never {
  throw new Misfit(HIDDEN_MEMBERS)
}

const writerOf: (type: Type) => Write = cached((type: Type): Write => {
  switch (type.kind) {
    case 'null':
      return (_, value) => void (value === null || value === undefined || refuse(value, type))
    case 'boolean':
      return (output, value) => output.byte(typeof value === 'boolean' ? Number(value) : refuse(value, type))
    case 'int':
    case 'long':
      return integerWriter(type)
    case 'float':
    case 'double':
      return floatWriter(type)
    case 'string':
      return (output, value) => output.string(typeof value === 'string' ? value : refuse(value, type))
    case 'bytes':
    case 'fixed':
      return bytesWriter(type)
    case 'enum':
      return enumWriter(type)
    case 'array':
    case 'map':
      return collectionWriter(type)
    case 'record':
      return recordWriter(type)
    case 'union':
      return unionWriter(type)
    default:
      return type satisfies never
  }
})

function integerWriter(type: Type): Write {
  const clock = clockOf(type)
  const limit = type.kind === 'int' ? 2 ** 31 : 2 ** 63
  return (output, given) => {
    const isTime =
      clock !== undefined && typeof given !== 'number' && (typeof given === 'string' || types.isDate(given))
    const value = isTime ? countOfTime(given, clock) : given
    if (typeof value !== 'number' && typeof value !== 'bigint') refuse(value, type)
    if (value < -limit || value >= limit) throw wrongType('a number that is too large', type)
    if (typeof value === 'number' && !Number.isSafeInteger(value))
      throw Number.isInteger(value)
        ? new Misfit('is a number beyond 2^53, which may have been rounded. Use a bigint')
        : wrongType('not a whole number', type)
    output.long(value)
  }
}

function floatWriter(type: Type): Write {
  const size = type.kind === 'float' ? 4 : 8
  return (output, value) => {
    if (typeof value !== 'number' && typeof value !== 'bigint') refuse(value, type)
    const stored = size === 4 ? Math.fround(Number(value)) : Number(value)
    if (!Number.isFinite(stored) && (typeof value === 'bigint' || Number.isFinite(value)))
      throw wrongType('a number that is too large', type)
    if (typeof value === 'bigint' && BigInt(stored) !== value)
      throw wrongType('a bigint with too many digits', type)
    if (size === 4 && roundsInteger(Number(value))) output.hasRounded = true
    output.float(stored, size)
  }
}

function bytesWriter(type: Type): Write {
  const decimal = decimalOf(type)
  return (output, value) => {
    const isDigits = decimal !== undefined && ['string', 'number', 'bigint'].includes(typeof value)
    const bytes = isDigits ? bytesOfDigits(String(value), decimal) : value
    if (!types.isUint8Array(bytes)) refuse(value, type)
    if (type.kind !== 'fixed') output.long(bytes.length)
    else if (bytes.length !== type.size)
      throw new Misfit(`has ${bytes.length} bytes, but ${type.name} has ${type.size}`)
    output.fixed(bytes)
  }
}

function enumWriter(type: EnumType): Write {
  const indexes = new Map<unknown, number>(type.symbols.map((symbol, index) => [symbol, index]))
  return (output, value) => {
    const index = indexes.get(value)
    if (index !== undefined) return output.long(index)
    if (typeof value !== 'string') return refuse(value, type)
    const more = type.symbols.length > 20 ? ', …' : ''
    throw new Misfit(`must be a symbol of ${type.name}: ${type.symbols.slice(0, 20).join(', ')}${more}`)
  }
}

function collectionWriter(type: CollectionType): Write {
  const write = writerOf(type.items)
  const isArray = type.kind === 'array'
  const writeEntry: Write = (output, entry) => {
    const [key, value] = entry as [unknown, unknown]
    if (typeof key !== 'string') throw new Misfit('has a key that is not a string')
    output.string(key)
    write(output, value)
  }
  return (output, value) => {
    if (shapeOf(value) !== (isArray ? 'an array' : 'an object')) refuse(value, type)
    const items = isArray
      ? (value as unknown[])
      : types.isMap(value)
        ? [...value]
        : (visibleMembers(value as object) ?? refuseHidden())
    checkDepth(++output.depth)
    if (items.length > 0) output.long(items.length)
    try {
      for (const item of items) (isArray ? write : writeEntry)(output, item)
    } catch (error) {
      throw within('[]', error)
    }
    output.byte(0)
    output.depth--
  }
}

function recordWriter(type: RecordType): Write {
  // The fields wait for the first value, because a record may contain itself.
  let fields: { field: Field; write: Write; isInherited: boolean }[] | undefined
  const known = fieldsByName(type)
  return (output, given) => {
    if (shapeOf(given) !== 'an object') refuse(given, type)
    const value = (given instanceof Map ? Object.fromEntries(given) : given) as Record<string, unknown>
    fields ??= type.fields.map((field) => ({
      field,
      write: writerOf(field.type),
      isInherited: field.name in {},
    }))
    const names = Object.keys(value)
    if (names.length === 0 && visibleMembers(value, () => known) === undefined) refuseHidden()
    for (const name of names)
      if (!known.has(name) && value[name] !== undefined)
        throw within(name.slice(0, 80), new Misfit(`is not a field of ${type.name}`))
    checkDepth(++output.depth)
    for (const { field, write, isInherited } of fields) {
      const member = isInherited && !Object.hasOwn(value, field.name) ? undefined : value[field.name]
      try {
        write(output, member === undefined && field.default !== undefined ? defaultOf(field) : member)
      } catch (error) {
        throw within(field.name, error)
      }
    }
    output.depth--
  }
}

function unionWriter(type: UnionType): Write {
  const { isWrapped, byShape, byName } = branchesOf(type)
  const writers = type.branches.map(writerOf)
  const takesNames = isWrapped || !byShape.has('an object')

  function writeBranch(output: Output, index: number, value: unknown): void {
    output.long(index)
    writers[index]!(output, value)
  }

  /** A float comes last, because it would round a number that another branch holds exactly. */
  const order = [...writers.keys()].sort(
    (a, b) => Number(type.branches[a]!.kind === 'float') - Number(type.branches[b]!.kind === 'float'),
  )

  function writeFirstFit(output: Output, value: unknown): void {
    const { at, depth, hasRounded } = output
    let deepest: Misfit | undefined
    for (const index of order) {
      try {
        return writeBranch(output, index, value)
      } catch (error) {
        if (!(error instanceof Misfit) || error instanceof OverLimit) throw error
        if (error.steps.length > (deepest?.steps.length ?? 0)) deepest = error
        Object.assign(output, { at, depth, hasRounded })
        output.countTry()
      }
    }
    throw deepest ?? wrongType(`${shapeOf(value)} that fits no branch`, type)
  }

  return (output, value) => {
    const shape = shapeOf(value)
    if (shape === 'an object' && takesNames) {
      const entries = Object.entries(value as object)
      const named = entries.length === 1 ? byName.get(entries[0]![0]) : undefined
      if (named !== undefined) return writeBranch(output, named, entries[0]![1])
    }
    const index = isWrapped && shape !== 'null' ? undefined : byShape.get(shape)
    if (index !== undefined) return writeBranch(output, index, value)
    if (shape === 'null') return refuse(value, type)
    const others = type.branches.filter((branch) => branch.kind !== 'null')
    // The only branch says best what is wrong.
    if (others.length === 1) return writeBranch(output, type.branches.indexOf(others[0]!), value)
    writeFirstFit(output, value)
  }
}
