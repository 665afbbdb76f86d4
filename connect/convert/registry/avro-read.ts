/** Finds the schema of Connect for an Avro type, and turns decoded values into its values. */
import { defaultOf } from '../../../schemas/formats/avro/json.ts'
import { decimalOf } from '../../../schemas/formats/avro/logical.ts'
import { Misfit } from '../../../schemas/formats/avro/misfit.ts'
import {
  branchName,
  type Field,
  isNamed,
  type RecordType,
  shortName,
  type Type,
  type UnionType,
} from '../../../schemas/formats/avro/model.ts'
import { unwrap } from '../../../schemas/formats/avro/unions.ts'
import { type Json, JsonNumber } from '../../../schemas/formats/exact-json.ts'
import { type Fields, LOGICAL, type PrimitiveType, type Schema, type Value } from '../../plugin/data.ts'
import { decimalSchema, scaleOf } from '../decimal.ts'
import { decimalText } from '../../../schemas/formats/decimal.ts'
import { shortestFloat } from '../value-text.ts'
import { setField, TIME_SCHEMAS } from '../values.ts'
import {
  ENUM,
  FIELD_DOC,
  LOGICAL_TYPES,
  MAP_ENTRY,
  PRECISION,
  PRIMITIVES,
  RECORD_DOC,
  soleBranch,
  UNION,
  UNNAMED,
  USUAL_PRECISION,
} from './avro-schema.ts'
import type { AvroOptions } from './converters.ts'
import { dateOf, optional, type Reading, same, Walk } from './mapping.ts'

const TYPES = {
  int: 'int32',
  long: 'int64',
  double: 'float64',
  boolean: 'boolean',
  string: 'string',
} as const

const textOf = (json: Json | undefined) => (typeof json === 'string' ? json : undefined)
const numberOf = (json: Json | undefined) => (json instanceof JsonNumber ? Number(json.text) : undefined)

/** Throws NoConnectSchema for a recursive type. */
export function avroReading(root: Type, options: AvroOptions): Reading {
  const walk = new Walk()
  const hasMetadata = options['connect.meta.data']

  /** The function takes null, too. `field` has the default. */
  function memberOf(type: Type, path: string, depth: number, field?: Field): Reading {
    const { schema, read } = readingOf(type, path, depth)
    const usual = field?.default === undefined ? null : validDefault(field, read)
    const ofNull = options['ignore.default.for.nullables'] ? null : usual
    return {
      schema: usual === null ? schema : { ...schema, default: usual },
      read: read === same && ofNull === null ? same : (value) => (value === null ? ofNull : read(value)),
    }
  }

  function readingOf(type: Type, path: string, depth: number): Reading {
    walk.enter(depth)
    const sole = soleBranch(type)
    if (sole !== undefined) return optional(readingOf(sole, path, depth))
    const { schema, read } = logicalReading(type, path) ?? plainReading(type, path, depth + 1)
    return { schema: annotated(schema, type), read }
  }

  function annotated(schema: Schema, type: Type): Schema {
    const { properties } = type
    const given = hasMetadata ? properties.get('connect.parameters') : undefined
    const texts = given instanceof Map ? [...given].filter(([, value]) => typeof value === 'string') : []
    const parameters = { ...(Object.fromEntries(texts) as Record<string, string>), ...schema.parameters }
    const ownName =
      (type.kind === 'record' || type.kind === 'enum') && !type.name.startsWith(UNNAMED)
        ? type.name
        : undefined
    const connectName = textOf(properties.get('connect.name'))
    const members = {
      // A name of a logical type would promise a value that this Avro type does not give.
      name: schema.name ?? (LOGICAL_TYPES.has(connectName) ? undefined : connectName) ?? ownName,
      version: numberOf(properties.get('connect.version')),
      doc: hasMetadata ? textOf(properties.get('connect.doc')) : undefined,
      parameters: Object.keys(parameters).length > 0 ? parameters : undefined,
    }
    return {
      ...schema,
      ...Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined)),
    }
  }

  function plainReading(type: Type, path: string, depth: number): Reading {
    switch (type.kind) {
      case 'null':
        return { schema: { type: 'string', optional: true }, read: same }
      case 'float':
        return { schema: { type: 'float32' }, read: shortestFloat }
      case 'int':
      case 'long':
      case 'double':
      case 'boolean':
      case 'string': {
        const small =
          type.kind === 'int' && textOf(type.properties.get('connect.type'))?.match(/^int(8|16)$/)?.[0]
        return { schema: { type: (small || TYPES[type.kind]) as PrimitiveType }, read: same }
      }
      case 'bytes':
      case 'fixed':
        return { schema: { type: 'bytes' }, read: same }
      case 'enum': {
        const symbols = Object.fromEntries(type.symbols.map((symbol) => [`${ENUM}.${symbol}`, symbol]))
        return { schema: { type: 'string', parameters: { [ENUM]: type.name, ...symbols } }, read: same }
      }
      case 'array': {
        if (isMapEntry(type.items)) return entriesReading(type.items, path, depth)
        const { schema: items, read } = memberOf(type.items, `${path}[]`, depth)
        return {
          schema: { type: 'array', items },
          read: read === same ? same : (list: never[]) => list.map((item) => read(item)),
        }
      }
      case 'map': {
        const { schema: values, read } = memberOf(type.items, `${path}[]`, depth)
        return {
          schema: { type: 'map', keys: { type: 'string' }, values },
          read: (map: Record<string, never>) =>
            Object.fromEntries(Object.entries(map).map(([key, item]) => [key, read(item)])),
        }
      }
      case 'record':
        return recordReading(type, path, depth)
      case 'union':
        return unionReading(type, path, depth)
      default:
        return type satisfies never
    }
  }

  function entriesReading({ fields }: RecordType, path: string, depth: number): Reading {
    const [keys, values] = fields.map((field) => memberOf(field.type, `${path}[]`, depth, field)) as [
      Reading,
      Reading,
    ]
    return {
      schema: { type: 'map', keys: keys.schema, values: values.schema },
      read(list: { key: never; value: never }[]) {
        const entries = list.map(({ key, value }) => [keys.read(key), values.read(value)] as const)
        const isObject = keys.schema.type === 'string' && entries.every(([key]) => key !== null)
        return isObject ? (Object.fromEntries(entries) as Fields) : new Map(entries)
      },
    }
  }

  function recordReading(type: RecordType, path: string, depth: number): Reading {
    const members = type.fields.map((field) => ({
      name: field.name,
      ...memberOf(field.type, `${path}.${field.name}`, depth, field),
    }))
    const docs = [
      [RECORD_DOC, type.doc],
      ...type.fields.map(({ name, doc }) => [FIELD_DOC + name, doc]),
    ].filter(([, doc]) => hasMetadata && doc !== undefined)
    const changed = members.filter(({ read }) => read !== same)
    return {
      schema: {
        type: 'struct',
        fields: members.map(({ name, schema }) => ({ name, schema })),
        ...(docs.length > 0 && { parameters: Object.fromEntries(docs) as Record<string, string> }),
      },
      read(record: Record<string, never>) {
        // The default of a field is shared, so the record is copied.
        const struct = { ...record }
        for (const { name, read } of changed) setField(struct, name, read(record[name]!))
        return struct
      },
    }
  }

  function unionReading(union: UnionType, path: string, depth: number): Reading {
    const branches = union.branches.filter(({ kind }) => kind !== 'null')
    const shortNames = branches.map((branch) => shortName(branchName(branch)))
    const isShort = !options['enhanced.avro.schema.support'] && new Set(shortNames).size === branches.length
    const members = new Map(
      branches.map((branch, index) => {
        const name = isShort && isNamed(branch) ? shortNames[index]! : branchName(branch)
        return [branch, { name, ...optional(readingOf(branch, `${path}.${name}`, depth)) }]
      }),
    )
    const fields = Array.from(members.values(), ({ name, schema }) => ({ name, schema }))
    const blank = Object.fromEntries(fields.map(({ name }) => [name, null]))
    return {
      schema: {
        type: 'struct',
        name: UNION,
        fields,
        ...(branches.length < union.branches.length && { optional: true }),
      },
      read(value) {
        const [branch, inner] = unwrap(union, value)
        const { name, read } = members.get(branch)!
        return { ...blank, [name]: read(inner as never) }
      },
    }
  }

  return readingOf(root, '', 0)
}

/** Early versions of Confluent's converter wrote only `connect.name`. Microseconds stay an int64, because a Timestamp cannot hold them. */
function logicalReading(type: Type, path: string): Reading | undefined {
  const { kind, properties } = type
  const logical = properties.get('logicalType') ?? LOGICAL_TYPES.get(textOf(properties.get('connect.name')))
  const time = Object.values(TIME_SCHEMAS).find(
    (one) => LOGICAL_TYPES.get(one.name) === logical && PRIMITIVES[one.type] === kind,
  )
  if (time !== undefined) return { schema: time, read: (count) => dateOf(count, time, path) }
  if (logical !== LOGICAL_TYPES.get(LOGICAL.decimal) || (kind !== 'bytes' && kind !== 'fixed'))
    return undefined
  const given = properties.get('connect.parameters')
  const ofParameters = given instanceof Map ? textOf(given.get('scale')) : undefined
  const plain = decimalSchema(
    decimalOf(type)?.scale ?? numberOf(properties.get('scale')) ?? Number(ofParameters ?? 0),
  )
  const precision = numberOf(properties.get('precision')) ?? USUAL_PRECISION
  return {
    schema:
      precision === USUAL_PRECISION
        ? plain
        : { ...plain, parameters: { ...plain.parameters, [PRECISION]: String(precision) } },
    read: decimalOf(type) === undefined ? (bytes) => decimalText(bytes, scaleOf(plain)) : same,
  }
}

function isMapEntry(type: Type): type is RecordType {
  if (type.kind !== 'record' || type.fields.map(({ name }) => name).join() !== 'key,value') return false
  return type.name === MAP_ENTRY || type.properties.get('connect.internal.type') === 'MapEntry'
}

/** Many schemas have a default that does not fit its type. Their records are readable all the same. */
function validDefault(field: Field, read: Reading['read']): Value {
  try {
    const value = defaultOf(field)
    return value === null ? null : read(value as never)
  } catch (error) {
    if (error instanceof Misfit || error instanceof RangeError) return null
    throw error
  }
}
