/**
 * Protobuf's form of a time that has changed its unit. Generated classes skip what they do not know, so nothing makes them refuse a
 * record. Instead, the field keeps its first unit, each later unit gets a field of its own, and a record has the time in all of them.
 * Our codecs hide those: the field has today's unit.
 */
import type { DescMessage } from '@bufbuild/protobuf'

import { paramsOf } from './changes.ts'
import type { Slot } from './layout.ts'

/** In the options of the first field. It lists the names of all fields for the time, with today's first. */
export const UNITS = 'brokerkit.units'

export const isTime = ({ meaning, limits }: Slot): boolean =>
  meaning?.time !== undefined && limits !== undefined

/** Makes one slot of all fields for a time. It has the name and the number of the first field. */
export function withUnitsJoined(message: DescMessage, slots: readonly Slot[]): Slot[] {
  const joined = slots.map((slot, at): Slot => {
    const names = isTime(slot) ? paramsOf(message.fields[at]!)[UNITS]?.split(',') : undefined
    const units = names?.flatMap((name) => slots.filter((one) => one.name === name && isTime(one)))
    if (!units?.includes(slot)) return slot
    return { ...units[0]!, name: slot.name, jsonName: slot.jsonName, number: slot.number, units }
  })
  const hidden = new Set(
    joined.flatMap(({ units = [], number }) => units.filter((one) => one.number !== number)),
  )
  return joined.filter((slot) => !hidden.has(slot))
}

/** The count that contains the time. Infinity stays at the end of the range. */
export function inUnitOf(to: Slot, from: Slot, count: bigint): bigint {
  const [nanos, unit] = [count * from.meaning!.time!.unit, to.meaning!.time!.unit]
  const [least, most] = to.limits!
  const floor = nanos / unit - (nanos % unit < 0n ? 1n : 0n)
  return floor < least ? least : floor > most ? most : floor
}
