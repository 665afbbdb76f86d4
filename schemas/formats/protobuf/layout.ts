/** What reading and writing need to know of a message, in a form that is quick to use. */
import type { DescEnum, DescField, DescMessage } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import {
  FeatureSet_FieldPresence as Presence,
  FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt'

import { DataError } from '../format.ts'
import type { Meaning, MeaningChange } from '../../../common/logical-types.ts'
import { meaningOfField } from './changes.ts'
import { limitsOf } from './source.ts'
import { withUnitsJoined } from './units.ts'

/** The member of a value that has the bytes of the fields that the schema lacks. No field can have this name. */
export const UNKNOWN = '$unknown'
/** The limit of Protobuf's own libraries. */
export const MAX_DEPTH = 100

/** A message with the names of its fields. Well-known types are messages like all others here. */
export type Fields = Record<string, unknown>

/** One value: of a field, in a list, or on one side of a map. */
export interface Item {
  readonly type: Type
  readonly wireType: WireType
  readonly limits: readonly [bigint, bigint] | undefined
  readonly enum: DescEnum | undefined
  readonly message: DescMessage | undefined
  /** What the writer has in this place. Only resolve.ts sets it and `change`. */
  readonly written: Item | undefined
  readonly change: MeaningChange | undefined
}

export interface Slot extends Item {
  readonly name: string
  readonly jsonName: string
  readonly number: number
  readonly shape: 'single' | 'list' | 'map'
  readonly key: Item | undefined
  readonly isPacked: boolean
  readonly isRequired: boolean
  /** A record without the field means the zero of its type. */
  readonly isImplicit: boolean
  /** Each object inherits a member of this name, such as `constructor`. */
  readonly isInherited: boolean
  readonly meaning: Meaning | undefined
  /** The fields that a time has after a change of its unit. Today's comes first. */
  readonly units: readonly Slot[] | undefined
  readonly oneof: object | undefined
  /** Why the writer's field of this number cannot be read. */
  readonly clash: string | undefined
  /** The writer may set several values where the reader keeps one. */
  readonly mayCollide: boolean
}

export interface Layout {
  readonly slots: readonly Slot[]
  readonly byNumber: ReadonlyMap<number, Slot>
  /** Has each field under its name in the schema, and under its JSON name. */
  readonly byName: ReadonlyMap<string, Slot>
  readonly hasUnits: boolean
  readonly withMessages: readonly Slot[]
  readonly required: readonly Slot[]
  /** The fields whose enum has other numbers for the writer, with the reason to refuse each affected value. */
  readonly enumClashes: readonly (readonly [Slot, ReadonlyMap<unknown, string>])[]
  /** The times that come from the first of several fields that a record has. */
  readonly times: readonly (readonly [Slot, sources: readonly Slot[]])[]
}

const layouts = new WeakMap<DescMessage, Layout>()

export function layoutOf(message: DescMessage): Layout {
  let layout = layouts.get(message)
  if (layout === undefined) {
    const slots = withUnitsJoined(message, message.fields.map(slotOf))
    layout = {
      slots,
      byNumber: new Map(slots.map((slot) => [slot.number, slot])),
      byName: new Map([
        ...slots.map((slot) => [slot.jsonName, slot] as const),
        ...slots.map((slot) => [slot.name, slot] as const),
      ]),
      hasUnits: slots.some((slot) => slot.units !== undefined),
      withMessages: slots.filter((slot) => slot.message !== undefined),
      required: slots.filter((slot) => slot.isRequired),
      enumClashes: [],
      times: [],
    }
    layouts.set(message, layout)
  }
  return layout
}

function slotOf(field: DescField): Slot {
  const shape = field.fieldKind === 'list' || field.fieldKind === 'map' ? field.fieldKind : 'single'
  const isGroup = 'delimitedEncoding' in field && field.delimitedEncoding
  const type =
    (field.scalar as number | undefined) ?? (field.enum ? Type.ENUM : isGroup ? Type.GROUP : Type.MESSAGE)
  return {
    ...itemOf(type),
    enum: field.enum,
    message: field.message,
    name: field.name,
    jsonName: field.jsonName,
    number: field.number,
    shape,
    key: field.fieldKind === 'map' ? itemOf(field.mapKey as number) : undefined,
    isPacked: field.fieldKind === 'list' && field.packed,
    isRequired: field.presence === Presence.LEGACY_REQUIRED,
    isImplicit: shape === 'single' && field.presence === Presence.IMPLICIT,
    isInherited: field.name in {},
    meaning: meaningOfField(field),
    units: undefined,
    oneof: field.oneof,
    clash: undefined,
    mayCollide: false,
  }
}

function itemOf(type: Type): Item {
  const limits = limitsOf(type === Type.ENUM ? Type.INT32 : type)
  return {
    type,
    wireType: wireTypeOf(type),
    limits,
    enum: undefined,
    message: undefined,
    written: undefined,
    change: undefined,
  }
}

function wireTypeOf(type: Type): WireType {
  if ([Type.DOUBLE, Type.FIXED64, Type.SFIXED64].includes(type)) return WireType.Bit64
  if ([Type.FLOAT, Type.FIXED32, Type.SFIXED32].includes(type)) return WireType.Bit32
  if ([Type.STRING, Type.BYTES, Type.MESSAGE].includes(type)) return WireType.LengthDelimited
  return type === Type.GROUP ? WireType.StartGroup : WireType.Varint
}

const NO_BYTES = Buffer.alloc(0)

/** The value of a scalar or an enum that a record leaves out. */
export function zeroOf(item: Item): unknown {
  if (item.type === Type.STRING) return ''
  if (item.type === Type.BYTES) return NO_BYTES
  if (item.type === Type.BOOL) return false
  return item.enum === undefined ? 0 : (item.enum.value[0]?.name ?? 0)
}

export function isZero(item: Item, value: unknown): boolean {
  return item.type === Type.BYTES ? (value as Uint8Array).length === 0 : Object.is(value, zeroOf(item))
}

export function memberOf(fields: Fields, slot: Slot): unknown {
  return slot.isInherited && !Object.hasOwn(fields, slot.name) ? undefined : fields[slot.name]
}

/** Data does not fit. Each message on the way out adds its field to the path. */
export class Misfit extends Error {
  readonly path: string[] = []
}

export function inField(error: unknown, slot: Slot | undefined): unknown {
  if (error instanceof Misfit && slot !== undefined) error.path.unshift(slot.name)
  return error
}

export function asDataError(error: unknown, message: DescMessage): unknown {
  if (!(error instanceof Misfit)) return error
  const { path } = error
  const shown = path.length > 12 ? [...path.slice(0, 6), '…', ...path.slice(-5)] : path
  return new DataError(
    `The ${path.length === 0 ? 'record' : `field ${shown.join('.')}`} of ${message.typeName} ${error.message}`,
  )
}
