/** Writes plain values as Protobuf's bytes. It refuses a member that it would have to drop, and a number that it would have to cut. */
import type { DescMessage, Registry } from '@bufbuild/protobuf'
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire'
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'

import { nearestKey } from '../../../common/properties/nearest-key.ts'
import { unscaledOf } from '../decimal.ts'
import { JsonNumber } from '../exact-json.ts'
import { FLOAT_ROUNDS, roundsInteger } from '../floats.ts'
import type { CodecOptions } from '../format.ts'
import { HIDDEN_MEMBERS, visibleMembers } from '../members.ts'
import { MAX_DEPTH, Misfit, UNKNOWN, inField, layoutOf } from './layout.ts'
import type { Fields, Item, Layout, Slot } from './layout.ts'
import { typeWord } from './source.ts'
import { inUnitOf } from './units.ts'
import { ANY, VALUE, WELL_KNOWN, hasOwnForm, isObject, typeNameOf } from './well-known.ts'

/** What a scalar's method of BinaryWriter takes. An enum is its number. */
type Scalar = string | boolean | number | bigint | Uint8Array

const FLOAT = /^(?:NaN|-?Infinity|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)$/

export class Encoder {
  readonly #writer = new BinaryWriter()
  readonly #registry: Registry
  /** JSON has bytes in base64. Elsewhere, a string for bytes is a mistake. */
  readonly #isJson: boolean
  readonly #warn: CodecOptions['warn']

  constructor(registry: Registry, isJson: boolean, warn: CodecOptions['warn']) {
    this.#warn = warn
    this.#registry = registry
    this.#isJson = isJson
  }

  write(message: DescMessage, value: unknown, depth = 0): Uint8Array {
    this.#message(message, value, depth)
    return this.#writer.finish()
  }

  #message(message: DescMessage, value: unknown, depth: number): void {
    if (depth > MAX_DEPTH) throw new Misfit(`is nested more than ${MAX_DEPTH} messages deep.`)
    const fields =
      message.typeName === ANY
        ? this.#any(value, depth)
        : (WELL_KNOWN.get(message.typeName)?.toFields(value) ?? value)
    if (!isObject(fields)) throw new Misfit('must be an object.')
    const layout = layoutOf(message)
    const given = membersOf(layout, fields)
    for (const slot of layout.slots) {
      try {
        if (given.has(slot)) this.#field(slot, given.get(slot), depth)
        else if (slot.isRequired) throw new Misfit('is required.')
      } catch (error) {
        throw inField(error, slot)
      }
    }
    if (fields[UNKNOWN] !== undefined) this.#writer.raw(wholeFields(this.#bytes(fields[UNKNOWN])))
  }

  #any(value: unknown, depth: number): unknown {
    if (!isObject(value) || typeof value['@type'] !== 'string') return value
    const { '@type': url, ...rest } = value
    const type = this.#registry.getMessage(typeNameOf(url))
    if (type === undefined)
      throw new Misfit('has a @type that the schema does not import. Give type_url and the bytes as value.')
    const isWrapped = hasOwnForm(type.typeName)
    if (isWrapped && Object.keys(rest).join() !== 'value')
      throw new Misfit('must have the members @type and value.')
    return {
      type_url: url,
      value: new Encoder(this.#registry, this.#isJson, this.#warn).write(
        type,
        isWrapped ? rest['value'] : rest,
        depth + 1,
      ),
    }
  }

  #field(slot: Slot, value: unknown, depth: number): void {
    const writer = this.#writer
    if (slot.units !== undefined) return this.#time(slot.units, value, depth)
    if (slot.shape === 'single') return this.#tagged(slot, slot.number, value, depth, slot.isImplicit)
    if (slot.shape === 'map') {
      const isMap = Object.prototype.toString.call(value) === '[object Map]'
      if (!isMap && !isObject(value)) throw new Misfit('must be an object or a Map.')
      for (const [key, item] of isMap ? (value as Map<unknown, unknown>) : entriesOf(value as Fields)) {
        if (item === undefined) continue
        writer.tag(slot.number, WireType.LengthDelimited).fork()
        const isBool = slot.key!.type === Type.BOOL && (key === 'true' || key === 'false')
        this.#tagged(slot.key!, 1, isBool ? key === 'true' : key, depth)
        this.#tagged(slot, 2, item, depth)
        writer.join()
      }
    } else if (!Array.isArray(value)) throw new Misfit('must be an array.')
    else if (!slot.isPacked) for (const item of value) this.#tagged(slot, slot.number, item, depth)
    else if (value.length > 0) {
      writer.tag(slot.number, WireType.LengthDelimited).fork()
      for (const item of value) this.#put(slot.type, this.#scalar(slot, item))
      writer.join()
    }
  }

  #time(units: readonly Slot[], value: unknown, depth: number): void {
    const today = units[0]!
    this.#field(today, value, depth)
    for (const other of units.slice(1)) {
      if (other.meaning!.time!.kind !== today.meaning!.time!.kind || other.shape !== today.shape) continue
      const convert = (count: unknown): bigint =>
        inUnitOf(other, today, BigInt(this.#scalar(today, count) as number | bigint))
      this.#field(other, Array.isArray(value) ? value.map(convert) : convert(value), depth)
    }
  }

  #tagged(item: Item, number: number, value: unknown, depth: number, skipsZero = false): void {
    const writer = this.#writer
    if (item.message === undefined) {
      const scalar = this.#scalar(item, value)
      const isZero =
        typeof scalar === 'object'
          ? scalar.length === 0
          : typeof scalar === 'number'
            ? Object.is(scalar, 0)
            : !scalar
      if (skipsZero && isZero) return
      writer.tag(number, item.wireType)
      this.#put(item.type, scalar)
    } else if (item.type === Type.GROUP) {
      writer.tag(number, WireType.StartGroup)
      this.#message(item.message, value, depth + 1)
      writer.tag(number, WireType.EndGroup)
    } else {
      writer.tag(number, WireType.LengthDelimited).fork()
      this.#message(item.message, value, depth + 1)
      writer.join()
    }
  }

  /** BinaryWriter has a method with the name of each scalar type. */
  #put(type: Type, scalar: Scalar): void {
    this.#writer[typeWord(type === Type.ENUM ? Type.INT32 : type) as 'bytes'](scalar as Uint8Array)
  }

  #scalar(item: Item, given: unknown): Scalar {
    const value = given instanceof JsonNumber ? numberOf(item, given) : given
    if (item.enum !== undefined) return enumNumberOf(item, value)
    if (item.limits !== undefined) return integerOf(item, value)
    if (item.type === Type.BYTES) return this.#bytes(value)
    if (item.type === Type.BOOL) {
      if (typeof value !== 'boolean') throw new Misfit('must be true or false.')
      return value
    }
    if (item.type !== Type.STRING) {
      const float = floatOf(item, value)
      if (item.type === Type.FLOAT && roundsInteger(Number(value))) this.#warn?.(FLOAT_ROUNDS)
      return float
    }
    if (typeof value !== 'string') throw new Misfit('must be a string.')
    if (!value.isWellFormed()) throw new Misfit('has half of a surrogate pair, which UTF-8 cannot hold.')
    return value
  }

  #bytes(value: unknown): Uint8Array {
    if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
    if (!this.#isJson) throw new Misfit('must be a Buffer.')
    if (
      typeof value !== 'string' ||
      !/^[\w+/-]*={0,2}$/.test(value) ||
      value.replaceAll('=', '').length % 4 === 1
    )
      throw new Misfit('must be bytes in base64.')
    return Buffer.from(value, 'base64')
  }
}

/** A getter does not count if the object has its field under the other name, as `userId` beside `user_id`. */
function entriesOf(fields: Fields, layout?: Layout): [string, unknown][] {
  const has = (name: string): boolean => {
    const slot = layout!.byName.get(name)
    return slot !== undefined && !Object.hasOwn(fields, slot.name) && !Object.hasOwn(fields, slot.jsonName)
  }
  const entries = visibleMembers(fields, () => layout && { has })
  if (entries === undefined) throw new Misfit(`${HIDDEN_MEMBERS}.`)
  return entries
}

/** The members that are set. As in Protobuf's JSON, null means that a field is not set. */
function membersOf(layout: Layout, fields: Fields): Map<Slot, unknown> {
  const given = new Map<Slot, unknown>()
  const taken = new Map<object, string>()
  for (const [name, value] of entriesOf(fields, layout)) {
    if (value === undefined || name === UNKNOWN) continue
    const slot = layout.byName.get(name)
    if (slot === undefined) {
      const near =
        name.length > 100
          ? undefined
          : nearestKey(
              name,
              layout.slots.map((known) => known.name),
            )
      throw new Misfit(
        `has the member ${JSON.stringify(name.slice(0, 100))}, which the schema lacks.${near === undefined ? '' : ` Did you mean ${near}?`}`,
      )
    }
    if (value === null && !(slot.shape === 'single' && slot.message?.typeName === VALUE)) continue
    const rival = taken.get(slot.oneof ?? slot)
    if (rival !== undefined) throw new Misfit(`has both ${rival} and ${name}. Only one of them can be set.`)
    taken.set(slot.oneof ?? slot, name)
    given.set(slot, value)
  }
  return given
}

/** 1e18 is an integer, and 1.0000000000000001 is none. */
function numberOf({ limits }: Item, { text }: JsonNumber): number | bigint {
  if (limits === undefined) {
    if (Number.isFinite(Number(text))) return Number(text)
    throw new Misfit('has a number that is too large.')
  }
  const integer = unscaledOf(text, 0) ?? NaN
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : integer
}

function enumNumberOf(item: Item, value: unknown): number {
  const { values, open, value: byNumber } = item.enum!
  // Java and C++ would take an undeclared number of a closed enum for an unknown field.
  if (typeof value === 'number' && (open || byNumber[value] !== undefined))
    return integerOf(item, value) as number
  const named = values.find(({ name }) => name === value)
  if (named !== undefined) return named.number
  const names = values.slice(0, 20).map(({ name }) => name)
  throw new Misfit(`must be one of ${names.join(', ')}${values.length > names.length ? ' and so on' : ''}.`)
}

function integerOf({ limits, type }: Item, value: unknown): number | bigint {
  const [least, most] = limits!
  const integer = typeof value === 'string' && /^-?\d{1,20}$/.test(value) ? BigInt(value) : value
  if (Number.isInteger(integer) && !Number.isSafeInteger(integer) && typeWord(type).endsWith('64'))
    throw new Misfit('has a number beyond 2^53, which may be rounded already. Give a bigint or a string.')
  if (typeof integer === 'bigint' || Number.isInteger(integer)) {
    const exact = integer as number | bigint
    if (exact >= least && exact <= most)
      return Number.isSafeInteger(Number(exact)) ? Number(exact) + 0 : exact
  }
  throw new Misfit(`must be an integer from ${least} to ${most}.`)
}

function floatOf({ type }: Item, value: unknown): number {
  if (
    typeof value !== 'number' &&
    typeof value !== 'bigint' &&
    !(typeof value === 'string' && FLOAT.test(value))
  )
    throw new Misfit('must be a number.')
  const number = Number(value)
  const stored = type === Type.FLOAT ? Math.fround(number) : number
  if (Math.abs(stored) === Infinity && !String(value).endsWith('Infinity'))
    throw new Misfit(`is too large for a ${typeWord(type)}.`)
  if (
    typeof value === 'bigint' &&
    type === Type.DOUBLE &&
    BigInt(number) !== value &&
    String(number) !== String(value)
  )
    throw new Misfit('has an integer that a double would round.')
  return stored
}

function wholeFields(bytes: Uint8Array): Uint8Array {
  try {
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
      const [number, wireType] = reader.tag()
      reader.skip(wireType, number)
    }
    return bytes
  } catch {
    throw new Misfit(`has bytes in ${UNKNOWN} that are not Protobuf's fields.`)
  }
}
