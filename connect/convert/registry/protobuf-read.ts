/** Finds the schema of Connect for a message, and turns decoded fields into its values. Each field is optional, as with Confluent's converter. */
import { type DescExtension, getOption } from '@bufbuild/protobuf'

import {
  type Item,
  layoutOf,
  memberOf,
  type Slot,
  UNKNOWN,
} from '../../../schemas/formats/protobuf/layout.ts'
import { typeWord } from '../../../schemas/formats/protobuf/source.ts'
import { type Fields, LOGICAL, type PrimitiveType, type Schema, type Value } from '../../plugin/data.ts'
import { decimalSchema, scaleOf } from '../decimal.ts'
import { decimalText, scaledText, unscaledOf } from '../../../schemas/formats/decimal.ts'
import { shortestFloat } from '../value-text.ts'
import { DAY_MS, fits, mismatch, setField, TIME_SCHEMAS, placeOf } from '../values.ts'
import { PRECISION } from './avro-schema.ts'
import type { ProtobufOptions } from './converters.ts'
import { dateOf, isLogical, optional, type Reading, same, Walk, type Warn } from './mapping.ts'
import { isWrapper, LOGICAL_MESSAGES, PARAMETER, UNION, UNNAMED } from './protobuf-schema.ts'
import type { Message } from './protobuf-write.ts'

type Params = ReadonlyMap<string, string>
type Decoded = Record<string, never>

/** The fields of a Date, a TimeOfDay or a Timestamp. */
type TimeFields = Partial<Record<'year' | 'month' | 'day' | 'hours' | 'minutes' | 'nanos', number>> & {
  seconds?: number | bigint
}

interface Member {
  readonly name: string
  readonly schema: Schema
  readonly of: (fields: Decoded) => Value
}

const MAX_SCALE = 1000
const NO_PARAMS: Params = new Map()
const TYPES: Record<string, PrimitiveType> = {
  int32: 'int32',
  sint32: 'int32',
  sfixed32: 'int32',
  float: 'float32',
  double: 'float64',
  bool: 'boolean',
  string: 'string',
  bytes: 'bytes',
}

/** Throws NoConnectSchema for a recursive message. `meta` is Confluent's option for fields. */
export function protobufReading(
  root: Message,
  meta: DescExtension | undefined,
  options: ProtobufOptions,
  lose: Warn,
): Reading {
  const walk = new Walk()

  function scalarReading(item: Item, params: Params, path: string): Reading {
    if (item.enum !== undefined) {
      if (!options['int.for.enums']) return { schema: { type: 'string' }, read: String }
      const numbers = new Map<Value, number>(item.enum.values.map(({ name, number }) => [name, number]))
      return { schema: { type: 'int32' }, read: (name) => numbers.get(name) ?? name }
    }
    const type = TYPES[typeWord(item.type)] ?? 'int64'
    const small = type === 'int32' && params.get('connect.type')?.match(/^int(8|16)$/)?.[0]
    const schema: Schema = { type: (small || type) as PrimitiveType }
    // A uint64 may be too large.
    if (type === 'int64')
      return { schema, read: (value) => (fits(type, value) ? value : mismatch(value, schema, path)) }
    return { schema, read: type === 'float32' ? shortestFloat : same }
  }

  function wrapperReading(wrapper: Message, params: Params, path: string): Reading {
    const { schema, read } = scalarReading(layoutOf(wrapper).slots[0]!, params, path)
    return { schema, read: (fields: Decoded) => read(fields['value']!) }
  }

  function itemReading(item: Item, params: Params, path: string, depth: number): Reading {
    walk.enter(depth)
    const { message } = item
    let reading: Reading
    if (message === undefined) reading = scalarReading(item, params, path)
    else if (isWrapper(message.typeName) && options['wrapper.for.nullables'])
      reading = wrapperReading(message, params, path)
    else reading = logicalReading(message, params, path, lose) ?? messageReading(message, path, depth + 1)
    return { schema: annotated(reading.schema, params), read: reading.read }
  }

  function slotReading(slot: Slot, params: Params, path: string, depth: number): Reading {
    if (slot.shape === 'single') return itemReading(slot, params, path, depth)
    const { schema, read } = itemReading(slot, params, `${path}[]`, depth)
    if (slot.shape === 'map') {
      const keys = scalarReading(slot.key!, NO_PARAMS, `${path}[key]`)
      // The decoder has each key as a string.
      const keyOf = (text: string): Value =>
        keys.read(
          (keys.schema.type === 'string'
            ? text
            : keys.schema.type === 'boolean'
              ? text === 'true'
              : Number.isSafeInteger(Number(text))
                ? Number(text)
                : BigInt(text)) as never,
        )
      return mapReading(keys.schema, schema, (map: Decoded) =>
        Object.entries(map).map(([key, item]) => [keyOf(key), read(item)]),
      )
    }
    const isEntry =
      slot.message?.name.match(/Entry\d*$/) &&
      schema.type === 'struct' &&
      schema.fields.map(({ name }) => name).join() === 'key,value'
    if (!isEntry)
      return {
        schema: { type: 'array', items: schema },
        read: (list: never[]) => list.map((item) => read(item)),
      }
    return mapReading(schema.fields[0]!.schema, schema.fields[1]!.schema, (list: never[]) =>
      list.map((item) => read(item) as Fields).map(({ key = null, value = null }) => [key, value]),
    )
  }

  function messageReading(message: Message, path: string, depth: number): Reading {
    const members: Member[] = []
    const unions = new Map<unknown, Member[]>()
    const byNumber = new Map(message.fields.map((field) => [field.number, field]))
    for (const slot of layoutOf(message).slots) {
      const field = byNumber.get((slot.units?.[0] ?? slot).number)!
      const { params = {} } = (meta ? getOption(field, meta) : {}) as { params?: Record<string, string> }
      const { schema, read } = optional(
        slotReading(slot, new Map(Object.entries(params)), `${path}.${slot.name}`, depth),
      )
      const of = (fields: Decoded): Value => {
        const value = memberOf(fields, slot)
        return value === undefined ? null : read(value as never)
      }
      const oneof = options['flatten.unions'] ? undefined : field.oneof
      if (oneof !== undefined && !unions.has(oneof)) unions.set(oneof, [])
      ;(unions.get(oneof) ?? members).push({ name: slot.name, schema, of })
    }
    // As with Confluent's converter, the oneofs come before the other fields.
    const oneofs = options['flatten.unions']
      ? []
      : message.oneofs.map((oneof, index): Member => {
          const name = options['generate.index.for.unions'] ? `${oneof.name}_${index}` : oneof.name
          const { schema, read } = structReading(unions.get(oneof)!, `${UNION}.${oneof.name}`)
          const isSet = (fields: Decoded) => oneof.fields.some((field) => Object.hasOwn(fields, field.name))
          return {
            name,
            schema: { ...schema, optional: true },
            of: (fields) => (isSet(fields) ? read(fields as never) : null),
          }
        })
    const { schema, read } = structReading(
      [...oneofs, ...members],
      message.name.startsWith(UNNAMED) ? undefined : message.typeName,
    )
    const loss = `${placeOf(path)} had fields that its own schema ${message.typeName} lacks. The sink does not get them.`
    return {
      schema,
      read(fields: Decoded) {
        if (UNKNOWN in fields) lose(loss)
        return read(fields as never)
      },
    }
  }

  return isWrapper(root.typeName) ? wrapperReading(root, NO_PARAMS, '') : messageReading(root, '', 0)
}

function structReading(members: readonly Member[], name: string | undefined): Reading {
  return {
    schema: {
      type: 'struct',
      fields: members.map(({ name, schema }) => ({ name, schema })),
      ...(name !== undefined && { name }),
    },
    read(fields: Decoded) {
      const struct = {}
      for (const { name, of } of members) setField(struct, name, of(fields))
      return struct
    },
  }
}

function mapReading(keys: Schema, values: Schema, entriesOf: (value: never) => [Value, Value][]): Reading {
  return {
    schema: { type: 'map', keys, values },
    read(value) {
      const entries = entriesOf(value)
      const isObject = keys.type === 'string' && entries.every(([key]) => key !== null)
      return isObject ? (Object.fromEntries(entries) as Fields) : new Map(entries)
    },
  }
}

function annotated(schema: Schema, params: Params): Schema {
  const [name, version] = [params.get('connect.name'), params.get('connect.version')]
  const parameters = [...params].flatMap(([key, value]) =>
    key.startsWith(PARAMETER) ? [[key.slice(PARAMETER.length), value]] : [],
  )
  if (isLogical(schema) || isLogical({ ...schema, name })) return schema
  return {
    ...schema,
    ...(name !== undefined && { name }),
    ...(version !== undefined && { version: Number(version) }),
    ...(parameters.length > 0 && { parameters: Object.fromEntries(parameters) as Record<string, string> }),
  }
}

function logicalReading(
  { typeName }: Message,
  params: Params,
  path: string,
  lose: Warn,
): Reading | undefined {
  const is = (name: string) => LOGICAL_MESSAGES.get(name)![0] === typeName
  if (is(LOGICAL.decimal)) return decimalReading(params, path)
  const schema = Object.values(TIME_SCHEMAS).find(({ name }) => is(name))
  if (schema === undefined) return undefined
  const loss = `${placeOf(path)} had a time that is finer than a millisecond. Connect's ${schema.name} has cut the rest.`
  return {
    schema,
    read({ year = 0, month = 0, day = 0, hours = 0, minutes = 0, seconds = 0, nanos = 0 }: TimeFields) {
      if (schema.name === LOGICAL.date) {
        const date = new Date(new Date(0).setUTCFullYear(year, month - 1, day))
        return dateOf(date.getUTCMonth() === month - 1 ? date.getTime() / DAY_MS : NaN, schema, path)
      }
      if (nanos % 1e6 !== 0) lose(loss)
      return dateOf(
        (3600 * hours + 60 * minutes + Number(seconds)) * 1000 + Math.floor(nanos / 1e6),
        schema,
        path,
      )
    },
  }
}

/** Each value has a scale of its own, and a Decimal of Connect has one scale for all. So a field without a declared scale is a string. */
function decimalReading(params: Params, path: string): Reading {
  const digitsOf = ({ value, scale }: { value: Buffer; scale: number }) => {
    if (Math.abs(scale) > MAX_SCALE)
      throw new Error(`${placeOf(path)} is a decimal with a scale beyond ${MAX_SCALE}.`)
    return decimalText(value, scale)
  }
  if (!params.has('scale')) return { schema: { type: 'string' }, read: digitsOf }
  const plain = decimalSchema(Number(params.get('scale')))
  const precision = params.get('precision')
  const schema =
    precision === undefined
      ? plain
      : { ...plain, parameters: { ...plain.parameters, [PRECISION]: precision } }
  const scale = scaleOf(schema)
  return {
    schema,
    read(fields) {
      const digits = digitsOf(fields)
      return scaledText(unscaledOf(digits, scale) ?? mismatch(digits, schema, path), scale)
    },
  }
}
