/** Turns Connect's values into the values of a message. That message is the connector's own, or one that somebody else has registered. */
import { layoutOf, type Slot } from '../../../schemas/formats/protobuf/layout.ts'
import { type Field, type Fields, LOGICAL, type Schema, type Value } from '../../plugin/data.ts'
import { scaledText, unscaledOf } from '../../../schemas/formats/decimal.ts'
import { scaleOf } from '../decimal.ts'
import { entriesOf, fieldOf, isFields, isList, isMap, mismatch, setField, placeOf } from '../values.ts'
import type { ProtobufOptions } from './converters.ts'
import {
  checkUnit,
  countOf,
  isLogical,
  lacksField,
  otherType,
  same,
  validName,
  type Warn,
  withNulls,
} from './mapping.ts'
import { entryOf, isUnion, isWrapper, LOGICAL_MESSAGES } from './protobuf-schema.ts'

export type Message = NonNullable<Slot['message']>
type Write = (value: Value) => unknown

export function protobufWriter(
  root: Schema,
  rootMessage: Message,
  options: ProtobufOptions,
  lose: Warn,
): Write {
  const nulls = (schema: Schema, path: string, write: Write) =>
    withNulls(schema, options['ignore.default.for.nullables'], path, write)

  function itemWriter(schema: Schema, message: Message | undefined, path: string): Write {
    const found = message?.typeName ?? 'a plain value'
    if (isLogical(schema)) {
      if (found !== LOGICAL_MESSAGES.get(schema.name)![0]) throw otherType(path, schema, found)
      return logicalWriter(schema, path)
    }
    if (schema.type === 'struct' && message !== undefined)
      return messageWriter(schema, schema.fields, message, path)
    const isPlain = !['struct', 'array', 'map'].includes(schema.type)
    if (isPlain && (message === undefined || isWrapper(found))) return same
    throw otherType(path, schema, found)
  }

  function slotWriter(schema: Schema, slot: Slot, path: string): Write {
    checkUnit(path, schema.type === 'array' ? schema.items : schema, slot.meaning)
    if (slot.shape === 'single') return itemWriter(schema, slot.message, path)
    const each = (items: Schema): Write => {
      const write = nulls(items, `${path}[]`, itemWriter(items, slot.message, `${path}[]`))
      return (item) =>
        write(item) ?? fail(`${placeOf(path)} has null as an item, which Protobuf cannot hold.`)
    }
    if (schema.type === 'array' && slot.shape === 'list') {
      const write = each(schema.items)
      return (value) => (isList(value) ? Array.from(value, write) : mismatch(value, schema, path))
    }
    if (schema.type !== 'map') throw otherType(path, schema, `a ${slot.shape}`)
    const entries = (value: Value) =>
      isFields(value) || isMap(value) ? entriesOf(value) : mismatch(value, schema, path)
    const write = each(slot.shape === 'map' ? schema.values : { type: 'struct', fields: entryOf(schema) })
    if (slot.shape === 'map') return (map) => new Map(entries(map).map(([key, item]) => [key, write(item)]))
    return (map) => entries(map).map(([key, value]) => write({ key, value }))
  }

  function messageWriter(
    schema: Schema,
    fields: readonly Field[],
    message: Message,
    path: string,
  ): (value: Value) => Fields {
    const members = fields.map(
      ({ name, schema }): ((value: Value, target: Record<string, Value>) => void) => {
        const place = `${path}.${name}`
        if (isUnion(schema)) {
          const write = nulls(schema, place, messageWriter(schema, schema.fields, message, place))
          return (value, target) => void Object.assign(target, write(value))
        }
        const slot = layoutOf(message).byName.get(validName(name, options['scrub.invalid.names']))
        if (slot === undefined) throw lacksField(path, name)
        const write = nulls(schema, place, slotWriter(schema, slot, place))
        const loss = `${placeOf(place)} was null in a record. Its type in Protobuf has no null, so readers get ${slot.shape === 'single' ? 'zero or an empty value' : 'no items'}.`
        const losesNull = (slot.isImplicit && options['optional.for.nullables']) || slot.shape !== 'single'
        return (value, target) => {
          const written = write(value)
          if (written !== null) setField(target, slot.name, written as Value)
          else if (losesNull) lose(loss)
        }
      },
    )
    return (value) => {
      if (!isFields(value)) return mismatch(value, schema, path)
      const target = {}
      members.forEach((member, index) => member(fieldOf(value, fields[index]!.name), target))
      return target
    }
  }

  return itemWriter(root, rootMessage, '')
}

function logicalWriter(schema: Schema, path: string): Write {
  if (schema.name === LOGICAL.decimal) {
    const scale = scaleOf(schema)
    return (value) => {
      const unscaled =
        (typeof value === 'object' ? undefined : unscaledOf(String(value), scale)) ??
        mismatch(value, schema, path)
      return scale < 0 ? `${unscaled}E${-scale}` : scaledText(unscaled, scale)
    }
  }
  return (value) => {
    const count = countOf(value, schema, path)
    const date = value as Date
    if (schema.name === LOGICAL.date)
      return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() }
    const [seconds, nanos] = [Math.floor(count / 1000), date.getUTCMilliseconds() * 1e6]
    if (schema.name === LOGICAL.timestamp) return { seconds, nanos }
    return { hours: Math.floor(seconds / 3600), minutes: date.getUTCMinutes(), seconds: seconds % 60, nanos }
  }
}

function fail(message: string): never {
  throw new Error(message)
}
