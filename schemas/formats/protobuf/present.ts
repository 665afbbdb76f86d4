/** Turns the fields of a decoded message into the value that a program gets, or into one that JSON can hold. */
import type { DescMessage, Registry } from '@bufbuild/protobuf'
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'

import { setMember } from '../exact-json.ts'
import { shortFloat } from '../floats.ts'
import type { Decoder } from './decode.ts'
import { Misfit, UNKNOWN, inField, isZero, layoutOf, memberOf, type Fields, type Slot } from './layout.ts'
import { typeWord } from './source.ts'
import { ANY, DECIMAL, WELL_KNOWN, hasOwnForm, typeNameOf } from './well-known.ts'

/** `standard` is Protobuf's JSON. `plain` has the schema's names, fields that are zero, and integers as numbers. */
export type Style = 'value' | 'plain' | 'standard'

export interface Presenting {
  readonly style: Style
  readonly registry: Registry
  readonly writersRegistry: Registry
  readonly decoder: Decoder
}

/** The style `value` changes `fields` in place. */
export function present(
  message: DescMessage,
  fields: Fields,
  how: Presenting,
  depth: number,
  isBare = false,
): unknown {
  const { typeName } = message
  const { style } = how
  const layout = layoutOf(message)
  for (const slot of layout.required)
    if (memberOf(fields, slot) === undefined)
      throw inField(new Misfit('is required, but the record lacks it.'), slot)
  if (typeName === ANY && !(UNKNOWN in fields)) {
    const url = fields['type_url'] as string
    const type = how.registry.getMessage(typeNameOf(url))
    if (type !== undefined) {
      const isWrapped = hasOwnForm(type.typeName)
      const inner = present(
        type,
        how.decoder.readInner(
          type,
          how.writersRegistry.getMessage(type.typeName),
          fields['value'] as Buffer,
          depth + 1,
        ),
        how,
        depth + 1,
        !isWrapped,
      )
      return isWrapped ? { '@type': url, value: inner } : { '@type': url, ...(inner as Fields) }
    }
  }

  const form = isBare || (style === 'standard' && typeName === DECIMAL) ? undefined : WELL_KNOWN.get(typeName)
  const isStandard = style === 'standard' && form === undefined
  const shown = style === 'value' ? fields : {}
  for (const slot of style === 'value' ? layout.withMessages : layout.slots) {
    const value = memberOf(fields, slot)
    if (value === undefined || (isStandard && isEmpty(slot, value))) continue
    // In proto2, two fields may have one name in JSON.
    const name = isStandard && layout.byName.get(slot.jsonName) === slot ? slot.jsonName : slot.name
    try {
      setMember(shown, name, presentField(slot, value, how, depth))
    } catch (error) {
      throw inField(error, slot)
    }
  }
  if (style !== 'value' && UNKNOWN in fields) shown[UNKNOWN] = (fields[UNKNOWN] as Buffer).toString('base64')
  return form === undefined ? shown : form.fromFields(shown)
}

function isEmpty(slot: Slot, value: unknown): boolean {
  if (slot.shape === 'list') return (value as unknown[]).length === 0
  return slot.shape === 'map'
    ? Object.keys(value as Fields).length === 0
    : slot.isImplicit && isZero(slot, value)
}

function presentField(slot: Slot, value: unknown, how: Presenting, depth: number): unknown {
  if (slot.shape === 'single') return presentItem(slot, value, how, depth)
  if (slot.shape === 'list') return (value as unknown[]).map((item) => presentItem(slot, item, how, depth))
  const map = value as Fields
  for (const key of Object.keys(map)) setMember(map, key, presentItem(slot, map[key], how, depth))
  return map
}

function presentItem({ type, message }: Slot, value: unknown, how: Presenting, depth: number): unknown {
  if (message !== undefined) return present(message, value as Fields, how, depth + 1)
  if (type === Type.BYTES) return (value as Buffer).toString('base64')
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  if (type === Type.FLOAT) return shortFloat(value as number)
  return how.style === 'standard' && typeWord(type).endsWith('64') ? String(value) : value
}
