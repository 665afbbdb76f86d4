/** Reads Protobuf's bytes into plain objects. It refuses a value that it would have to cut. */
import { isUtf8 } from 'node:buffer'

import type { DescMessage } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'

import { meaningChange } from '../../../common/logical-types.ts'
import { setMember } from '../exact-json.ts'
import { MAX_DEPTH, Misfit, UNKNOWN, inField, layoutOf, memberOf, zeroOf } from './layout.ts'
import type { Fields, Item, Layout, Slot } from './layout.ts'
import { layoutReading } from './resolve.ts'
import { typeWord } from './source.ts'

/** Two bytes make a message with all its fields. So a small record could fill the memory. */
const MAX_FIELDS = 5_000_000
const TWO_32 = 2 ** 32
const NO_GROUP = 0

export class Decoder {
  at: number
  /** Whether it has met a field that the schema lacks. */
  hasUnknown = false
  #bytes: Buffer
  #end: number
  /** The upper 32 bits of the last varint. */
  #high = 0
  #fieldCount = 0
  #unknown: Map<Fields, Buffer[]> | undefined

  constructor(bytes: Buffer, start: number) {
    this.#bytes = bytes
    this.at = start
    this.#end = bytes.length
  }

  /** Reads up to the end of the bytes. */
  read(message: DescMessage, written?: DescMessage, depth = 0): Fields {
    const fields = this.#message(layoutReading(message, written), undefined, depth, NO_GROUP)
    this.hasUnknown ||= this.#unknown !== undefined
    for (const [holder, pieces] of this.#unknown ?? []) holder[UNKNOWN] = Buffer.concat(pieces)
    this.#unknown = undefined
    return fields
  }

  /** Reads the content of an Any, within the limits of the whole record. */
  readInner(message: DescMessage, written: DescMessage | undefined, bytes: Buffer, depth: number): Fields {
    this.#bytes = bytes
    this.at = 0
    this.#end = bytes.length
    return this.read(message, written, depth)
  }

  /** A number of the message indexes. */
  zigzag(): number {
    const low = this.#varint()
    return this.#high === 0 ? (low >>> 1) ^ -(low & 1) : -1
  }

  /** A field that occurs again merges into the `earlier` message. */
  #message(layout: Layout, earlier: Fields | undefined, depth: number, group: number): Fields {
    if (depth > MAX_DEPTH) throw new Misfit(`is nested more than ${MAX_DEPTH} messages deep.`)
    const fields = earlier ?? this.#empty(layout)
    let slot: Slot | undefined
    let taken: Set<object> | undefined
    try {
      for (;;) {
        // A group ends with a tag of its own.
        if (group === NO_GROUP && this.at >= this.#end) break
        slot = undefined
        const start = this.at
        const tag = this.#tag()
        const wireType: WireType = tag & 7
        if (wireType === WireType.EndGroup && tag >>> 3 === group) break
        slot = layout.byNumber.get(tag >>> 3)
        if (slot?.clash !== undefined) throw new Misfit(slot.clash)
        if (slot?.mayCollide) {
          if (taken?.has(slot.oneof ?? slot))
            throw new Misfit(
              'would replace another value. The writer has set several, and the reader keeps one.',
            )
          taken = (taken ?? new Set()).add(slot.oneof ?? slot)
        }
        if (slot !== undefined && this.#field(layout, slot, fields, wireType, depth)) continue
        this.#skip(tag, depth)
        this.#unknown ??= new Map()
        if (!this.#unknown.has(fields)) this.#unknown.set(fields, [])
        this.#unknown.get(fields)!.push(this.#bytes.subarray(start, this.at))
      }
    } catch (error) {
      throw inField(error, slot)
    }
    if (layout.enumClashes.length > 0) checkEnums(layout, fields)
    for (const [time, sources] of layout.times) joinUnits(time, sources, fields)
    return fields
  }

  #empty({ slots }: Layout): Fields {
    this.#fieldCount += slots.length
    if (this.#fieldCount > MAX_FIELDS) throw new Misfit(`has more than ${MAX_FIELDS} fields in all.`)
    const fields: Fields = {}
    for (const slot of slots) {
      if (slot.isImplicit) setMember(fields, slot.name, zeroOf(slot))
      else if (slot.shape !== 'single') setMember(fields, slot.name, slot.shape === 'list' ? [] : {})
    }
    return fields
  }

  /** Returns false if the wire type is not the field's. Protobuf takes such a field for an unknown one. */
  #field(layout: Layout, slot: Slot, fields: Fields, wireType: WireType, depth: number): boolean {
    if (slot.shape === 'single') {
      if (wireType !== slot.wireType) return false
      if (slot.oneof !== undefined)
        for (const rival of layout.slots)
          if (rival.oneof === slot.oneof && rival.number !== slot.number && Object.hasOwn(fields, rival.name))
            delete fields[rival.name]
      const earlier = slot.message === undefined ? undefined : memberOf(fields, slot)
      setMember(fields, slot.name, this.#item(slot, earlier, depth))
    } else if (slot.shape === 'map') {
      if (wireType !== WireType.LengthDelimited) return false
      this.#entry(slot, fields[slot.name] as Fields, depth)
    } else {
      const list = (fields[slot.name] ??= []) as unknown[]
      if (wireType === slot.wireType) list.push(this.#item(slot, undefined, depth))
      else if (wireType !== WireType.LengthDelimited || slot.type === Type.GROUP) return false
      else {
        const outerEnd = this.#enter()
        while (this.at < this.#end) list.push(this.#scalar(slot))
        this.#end = outerEnd
      }
    }
    return true
  }

  #entry(slot: Slot, map: Fields, depth: number): void {
    const outerEnd = this.#enter()
    let key = zeroOf(slot.key!)
    let value: unknown
    while (this.at < this.#end) {
      const tag = this.#tag()
      if (tag === (8 | slot.key!.wireType)) key = this.#scalar(slot.key!)
      else if (tag === (16 | slot.wireType)) value = this.#item(slot, value, depth)
      else throw new Misfit('has an entry that is not a key and a value of its types.')
    }
    this.#end = outerEnd
    value ??= slot.message === undefined ? zeroOf(slot) : this.#empty(layoutOf(slot.message))
    setMember(map, String(key), value)
  }

  #item(slot: Slot, earlier: unknown, depth: number): unknown {
    if (slot.message === undefined) return this.#scalar(slot)
    const layout = layoutReading(slot.message, slot.written?.message)
    if (slot.type === Type.GROUP) return this.#message(layout, earlier as Fields, depth + 1, slot.number)
    const outerEnd = this.#enter()
    const fields = this.#message(layout, earlier as Fields, depth + 1, NO_GROUP)
    this.#end = outerEnd
    return fields
  }

  #scalar(item: Item): unknown {
    if (item.written !== undefined) return converted(this.#scalar(item.written) as number, item)
    const bytes = this.#bytes
    const { type, wireType } = item
    if (wireType === WireType.Varint) return this.#number(item)
    if (wireType === WireType.LengthDelimited) {
      const start = this.#advance(this.#length())
      if (type === Type.BYTES) return Buffer.from(bytes.subarray(start, this.at))
      const text = bytes.toString('utf8', start, this.at)
      if (text.includes('\ufffd') && !isUtf8(bytes.subarray(start, this.at)))
        throw new Misfit('is a string, but its bytes are not UTF-8.')
      return text
    }
    if (wireType === WireType.Bit32) {
      const at = this.#advance(4)
      if (type === Type.FLOAT) return bytes.readFloatLE(at)
      return type === Type.FIXED32 ? bytes.readUInt32LE(at) : bytes.readInt32LE(at)
    }
    const at = this.#advance(8)
    if (type === Type.DOUBLE) return bytes.readDoubleLE(at)
    return integerOf(
      type === Type.FIXED64 ? bytes.readUInt32LE(at + 4) : bytes.readInt32LE(at + 4),
      bytes.readUInt32LE(at),
    )
  }

  #number({ type, enum: enumType }: Item): unknown {
    const low = this.#varint()
    const high = this.#high
    if (type === Type.INT64) return integerOf(high | 0, low)
    if (type === Type.UINT64) return integerOf(high, low)
    if (type === Type.SINT64)
      return integerOf((high >>> 1) ^ -(low & 1), (((low >>> 1) | (high << 31)) ^ -(low & 1)) >>> 0)
    if (type === Type.INT32 || type === Type.ENUM) {
      if ((high | 0) === low >> 31) return enumType?.value[low | 0]?.name ?? low | 0
    } else if (high === 0) {
      if (type === Type.UINT32) return low
      if (type === Type.SINT32) return (low >>> 1) ^ -(low & 1)
      if (low <= 1) return low === 1
    }
    throw tooWide(type)
  }

  #skip(tag: number, depth: number): void {
    const wireType: WireType = tag & 7
    if (wireType === WireType.Varint) this.#varint()
    else if (wireType === WireType.Bit64) this.#advance(8)
    else if (wireType === WireType.Bit32) this.#advance(4)
    else if (wireType === WireType.LengthDelimited) this.#advance(this.#length())
    else if (wireType !== WireType.StartGroup || depth > MAX_DEPTH) throw this.#damaged()
    else for (let inner = this.#tag(); inner !== tag + 1; inner = this.#tag()) this.#skip(inner, depth + 1)
  }

  #tag(): number {
    const tag = this.#varint()
    if (tag < 8 || this.#high !== 0) throw this.#damaged()
    return tag
  }

  #length(): number {
    const length = this.#varint()
    if (this.#high !== 0 || length > this.#end - this.at) throw this.#damaged()
    return length
  }

  /** Limits reading to the value that follows, and returns the former limit. */
  #enter(): number {
    const length = this.#length()
    const outerEnd = this.#end
    this.#end = this.at + length
    return outerEnd
  }

  /** Returns the former position. */
  #advance(count: number): number {
    if (count > this.#end - this.at) throw this.#damaged()
    this.at += count
    return this.at - count
  }

  /** Returns the lower 32 bits. */
  #varint(): number {
    let low = 0
    let high = 0
    for (let shift = 0; shift < 64 && this.at < this.#end; shift += 7) {
      const byte = this.#bytes[this.at++]!
      if (shift < 32) low |= (byte & 127) << shift
      if (shift === 28) high = (byte & 127) >> 4
      else if (shift > 28) high |= (byte & 127) << (shift - 32)
      if (byte >= (shift === 63 ? 2 : 128)) continue
      this.#high = high >>> 0
      return low >>> 0
    }
    throw this.#damaged()
  }

  #damaged(): Misfit {
    return new Misfit(`is cut off or is not Protobuf, near byte ${this.at}.`)
  }
}

const tooWide = (type: Type): Misfit =>
  new Misfit(`has a number that does not fit the type ${typeWord(type)}.`)

/** It looks at the decoded fields, because a record leaves out the value with the number 0. */
function checkEnums({ enumClashes }: Layout, fields: Fields): void {
  for (const [slot, clashes] of enumClashes) {
    const member = memberOf(fields, slot)
    for (const value of slot.shape === 'single' ? [member] : Object.values(member as Fields))
      if (clashes.has(value)) throw inField(new Misfit(clashes.get(value)), slot)
  }
}

function joinUnits(slot: Slot, sources: readonly Slot[], fields: Fields): void {
  const source = sources.find(({ name }) => name in fields)
  if (source === undefined) return
  const value = fields[source.name] as number | number[]
  for (const { name } of sources) delete fields[name]
  const item = { ...slot, change: meaningChange(source.meaning, slot.meaning) }
  try {
    const counts = [value].flat().map((count) => converted(count, item))
    setMember(fields, slot.name, slot.shape === 'list' ? counts : counts[0])
  } catch (error) {
    throw inField(error, slot)
  }
}

/** The writer's integer as a value of the reader's type. */
function converted(
  value: number | bigint | boolean,
  { type, limits, enum: enumType, change }: Item,
): unknown {
  const given = typeof value === 'boolean' ? Number(value) : value
  const integer = change === undefined ? given : change.convert(given)
  if (integer === undefined) throw new Misfit(`${change!.refusal}.`)
  const [least, most] = limits ?? [0, 1]
  if (integer < least || integer > most) throw tooWide(type)
  return type === Type.BOOL ? integer === 1 : (enumType?.value[integer as number]?.name ?? integer)
}

function integerOf(high: number, low: number): number | bigint {
  const number = high * TWO_32 + low
  return Number.isSafeInteger(number) ? number : (BigInt(high) << 32n) + BigInt(low)
}
