/** Turns Connect's values into the values of an Avro type. That type is the connector's own, or one that somebody else has registered. */
import { clockOf, decimalOf, meaningOfType } from '../../../schemas/formats/avro/logical.ts'
import {
  branchName,
  describe,
  fieldsByName,
  type RecordType,
  shortName,
  type Type,
  type UnionType,
} from '../../../schemas/formats/avro/model.ts'
import { branchesOf, wrap } from '../../../schemas/formats/avro/unions.ts'
import { type Field, LOGICAL, type Schema, type Value } from '../../plugin/data.ts'
import { decimalBytes, scaleOf } from '../decimal.ts'
import {
  entriesOf,
  fieldOf,
  isFields,
  isList,
  isMap,
  mismatch,
  setField,
  TIME_UNITS_MS,
  placeOf,
} from '../values.ts'
import { fieldNameOf, PRIMITIVES, soleBranch, UNION } from './avro-schema.ts'
import type { AvroOptions } from './converters.ts'
import { checkUnit, countOf, lacksField, otherType, same, withNulls } from './mapping.ts'

type Write = (value: Value) => unknown

/** The kinds that can hold a type of Connect. The best one comes first. The encoder checks each value. */
function kindsFor(schema: Schema): readonly Type['kind'][] {
  if (schema.type === 'struct') return ['record']
  if (schema.type === 'array') return ['array']
  if (schema.type === 'map') return schema.keys.type === 'string' ? ['map', 'array'] : ['array']
  const kinds = {
    int: ['int', 'long', 'double'],
    long: ['long', 'int'],
    float: ['float', 'double'],
    double: ['double'],
    boolean: ['boolean'],
    string: ['string', 'enum'],
    bytes: ['bytes', 'fixed'],
  } as const
  return kinds[PRIMITIVES[schema.type]]
}

export function avroWriter(root: Schema, rootType: Type, options: AvroOptions): Write {
  function writerOf(schema: Schema, type: Type, path: string): Write {
    const write = type.kind === 'union' ? unionWriter(schema, type, path) : typeWriter(schema, type, path)
    return withNulls(schema, options['ignore.default.for.nullables'], path, write)
  }

  function branchWriter(schema: Schema, union: UnionType, name: string, path: string): Write {
    const fitting = kindsFor(schema).flatMap((kind) =>
      union.branches.filter((branch) => branch.kind === kind),
    )
    const branch =
      fitting.find((one) => branchName(one) === name) ??
      fitting.find((one) => shortName(branchName(one)) === name) ??
      fitting.find(
        (one) =>
          schema.name !== undefined &&
          [branchName(one), one.properties.get('connect.name')].includes(schema.name),
      ) ??
      fitting[0]
    if (branch === undefined) throw otherType(path, schema, describe(soleBranch(union) ?? union))
    // The bytes of a decimal would go to a branch for plain bytes, so it keeps its digits.
    const keepsDigits =
      schema.name === LOGICAL.decimal &&
      decimalOf(branch) !== undefined &&
      branchesOf(union).byShape.has('bytes')
    const write = keepsDigits ? String : typeWriter(schema, branch, path)
    return (value) => wrap(union, branch, write(value))
  }

  function unionWriter(schema: Schema, union: UnionType, path: string): Write {
    if (schema.type !== 'struct' || schema.name !== UNION)
      return branchWriter(schema, union, schema.name ?? '', path)
    const members = schema.fields.map(({ name, schema }) => ({
      name,
      write: branchWriter(schema, union, name, `${path}.${name}`),
    }))
    return (value) => {
      if (!isFields(value)) return mismatch(value, schema, path)
      const [member, second] = members.filter(({ name }) => fieldOf(value, name) !== null)
      if (second !== undefined)
        throw new Error(`${placeOf(path)} is a union, but two of its fields have values.`)
      return member === undefined ? null : member.write(value[member.name]!)
    }
  }

  function typeWriter(schema: Schema, type: Type, path: string): Write {
    if (type.kind === 'null' && schema.optional) return same
    if (!kindsFor(schema).includes(type.kind)) throw otherType(path, schema, describe(type))
    if (schema.name === LOGICAL.decimal) {
      const [scale, decimal] = [scaleOf(schema), decimalOf(type)]
      // A Decimal without a precision may have more digits than its Avro type says. Bytes are not checked for that.
      if (decimal !== undefined && (decimal.scale !== scale || type.kind === 'fixed')) return String
      return (value) =>
        typeof value === 'object' ? mismatch(value, schema, path) : decimalBytes(String(value), scale)
    }
    if (TIME_UNITS_MS.has(schema.name)) {
      const hasClock = clockOf(type) !== undefined
      if (!hasClock) checkUnit(path, schema, meaningOfType(type))
      return (value) => (hasClock && value instanceof Date ? value : countOf(value, schema, path))
    }
    checkUnit(path, schema, meaningOfType(type))
    if (schema.type === 'struct') return recordWriter(schema, schema.fields, type as RecordType, path)
    if (!('items' in type)) return same
    if (schema.type === 'array') {
      const write = writerOf(schema.items, type.items, `${path}[]`)
      return (value) => (isList(value) ? Array.from(value, write) : mismatch(value, schema, path))
    }
    const { keys, values } = schema as Schema & { type: 'map' }
    const entries = (value: Value) =>
      isFields(value) || isMap(value) ? entriesOf(value) : mismatch(value, schema, path)
    if (type.kind === 'map') {
      const write = writerOf(values, type.items, `${path}[]`)
      return (value) => new Map(entries(value).map(([key, item]) => [key, write(item)]))
    }
    const fields = [
      { name: 'key', schema: keys },
      { name: 'value', schema: values },
    ]
    const write = writerOf({ type: 'struct', fields }, type.items, `${path}[]`)
    return (map) => entries(map).map(([key, value]) => write({ key, value }))
  }

  function recordWriter(schema: Schema, fields: readonly Field[], type: RecordType, path: string): Write {
    const members = fields.map(({ name, schema }) => {
      const target = fieldsByName(type).get(fieldNameOf(name, options))
      if (target === undefined) throw lacksField(path, name)
      return { name, target: target.name, write: writerOf(schema, target.type, `${path}.${name}`) }
    })
    const given = new Set(members.map(({ target }) => target))
    for (const field of type.fields)
      if (!given.has(field.name) && field.default === undefined && soleBranch(field.type) === undefined)
        throw new Error(
          `${placeOf(`${path}.${field.name}`)} has no default in the registry's schema, and the records lack it.`,
        )
    return (value) => {
      if (!isFields(value)) return mismatch(value, schema, path)
      const record = {}
      for (const { name, target, write } of members)
        setField(record, target, write(fieldOf(value, name)) as Value)
      return record
    }
  }

  return writerOf(root, rootType, '')
}
