/**
 * Protobuf's libraries read bytes without the writer's schema. So they take the int32 -1 for the uint32 4294967295, and they give zero
 * for a field whose type has changed. A record names its writer's schema, so our reader keeps each value or refuses it.
 */
import type { DescMessage } from '@bufbuild/protobuf'
import { WireType } from '@bufbuild/protobuf/wire'
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'

import { meaningChange, type MeaningChange } from '../../../common/logical-types.ts'
import { numbersText, renumbered } from './changes.ts'
import { layoutOf, type Item, type Layout, type Slot } from './layout.ts'
import { typeWord } from './source.ts'
import { isTime } from './units.ts'

const IF_RENUMBERED =
  "Restore the number, or read with the writer's schema. If the name was reused on purpose, mark its former number as reserved or deprecated."

const resolved = new WeakMap<DescMessage, WeakMap<DescMessage, Layout>>()

/** The reader's layout. In its `byNumber`, each slot knows the writer's field. */
export function layoutReading(read: DescMessage, written: DescMessage = read): Layout {
  const own = layoutOf(read)
  if (written === read && !own.hasUnits) return own
  const known = resolved.get(read) ?? resolved.set(read, new WeakMap()).get(read)!
  return known.get(written) ?? known.set(written, resolve(read, written)).get(written)!
}

function resolve(readMessage: DescMessage, writtenMessage: DescMessage): Layout {
  const [reader, writer] = [layoutOf(readMessage), layoutOf(writtenMessage)]
  function slotReading(slot: Slot, written: Slot | undefined): Slot {
    if (written === undefined) return slot
    const hasRival = reader.slots.some((other) => {
      const isRival = slot.oneof !== undefined && other.oneof === slot.oneof && other !== slot
      const rival = isRival ? writer.byNumber.get(other.number) : undefined
      return rival !== undefined && (rival.oneof === undefined || rival.oneof !== written.oneof)
    })
    const change = meaningChange(written.meaning, slot.meaning)
    const refusal = change && !isInteger(slot) ? `${change.refusal}.` : undefined
    return {
      ...itemReading(slot, written, change),
      key: slot.key && written.key ? itemReading(slot.key, written.key) : slot.key,
      clash: canRead(slot, written)
        ? refusal
        : `was written as ${describe(written)}, but the reader expects ${describe(slot)}.`,
      mayCollide: hasRival || (slot.shape === 'single' && written.shape !== 'single'),
    }
  }
  const slots = reader.slots.map((slot) => slotReading(slot, writer.byNumber.get(slot.number)))
  const byNumber = new Map(slots.map((slot) => [slot.number, slot]))
  for (const moved of renumbered(readMessage, writtenMessage)) {
    const slot = { ...reader.byNumber.get(moved.read)!, clash: `has ${numbersText(moved)}. ${IF_RENUMBERED}` }
    for (const number of [moved.written, moved.read])
      if (writer.byNumber.has(number)) byNumber.set(number, slot)
  }
  const times = reader.slots.flatMap((slot) => {
    const written = writer.byNumber.get(slot.number)
    if (!written || !(slot.units ?? written.units)) return []
    if (!isTime(slot) || !isTime(written) || slot.shape !== written.shape) return []
    // No field can have such a name.
    const sources = (written.units ?? [written]).map((one) => ({ ...one, name: `$${one.name}` }))
    for (const source of sources) byNumber.set(source.number, source)
    return [[slot, sources] as const]
  })
  const enumClashes = slots
    .map((slot) => [slot, enumClashesOf(slot, writer.byNumber.get(slot.number))] as const)
    .filter(([, clashes]) => clashes.size > 0)
  return { ...reader, byNumber, enumClashes, times }
}

/** The keys are the values as the reader decodes them. */
function enumClashesOf({ enum: read }: Slot, written: Slot | undefined): Map<unknown, string> {
  if (read === undefined || written?.enum === undefined) return new Map()
  return new Map(
    renumbered(read, written.enum).flatMap((moved) =>
      [moved.written, moved.read].map(
        (number) =>
          [
            read.value[number]?.name ?? number,
            `has an enum in which ${moved.name} has ${numbersText(moved)}. ${IF_RENUMBERED}`,
          ] as const,
      ),
    ),
  )
}

const isInteger = ({ type, limits }: Item): boolean => limits !== undefined || type === Type.BOOL

/** An integer of another type has the writer's bytes. An enum gives its number then. */
function itemReading<T extends Item>(item: T, written: Item, change?: MeaningChange): T {
  if (item.message !== undefined) return { ...item, written }
  if ((item.type === written.type && change === undefined) || !isInteger(item) || !isInteger(written))
    return item
  return { ...item, change, wireType: written.wireType, written: { ...written, enum: undefined } }
}

function canRead(read: Slot, written: Slot): boolean {
  if (read.key !== undefined && written.key !== undefined)
    return isAlike(read.key, written.key) && isAlike(read, written)
  // A map has the bytes of repeated entries.
  if (read.key !== undefined || written.key !== undefined)
    return (read.key === undefined ? read : written).type === Type.MESSAGE
  return isAlike(read, written) && !(read.shape === 'single' && written.shape === 'list' && isNumber(written))
}

const isNumber = ({ wireType }: Item): boolean =>
  wireType !== WireType.LengthDelimited && wireType !== WireType.StartGroup

function isAlike(a: Item, b: Item): boolean {
  const hasLength = ({ wireType }: Item): boolean => wireType === WireType.LengthDelimited
  const isBytes = [a.type, b.type].includes(Type.BYTES) && hasLength(a) && hasLength(b)
  return a.type === b.type || (isInteger(a) && isInteger(b)) || isBytes
}

function describe({ type, key, shape }: Slot): string {
  if (key !== undefined) return `map<${typeWord(key.type)}, ${typeWord(type)}>`
  return `${shape === 'list' ? 'repeated ' : ''}${typeWord(type)}`
}
