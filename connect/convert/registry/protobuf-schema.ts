/** Describes a schema of Connect as .proto text. In a subject's first version, fields are numbered in their order, as by Confluent's converter. */
import { placeOf } from '../values.ts'
import { within } from '../../../schemas/formats/protobuf/source.ts'
import { UNITS } from '../../../schemas/formats/protobuf/units.ts'
import { type Field, LOGICAL, type PrimitiveType, type Schema } from '../../plugin/data.ts'
import { PRECISION } from './avro-schema.ts'
import type { ProtobufOptions } from './converters.ts'
import { isLogical, Names, validName } from './mapping.ts'
import { FieldNumbers } from './protobuf-numbers.ts'
import type { UnitField, UnitsOf } from './protobuf-units.ts'

export const UNNAMED = 'ConnectDefault'
/** A struct whose name begins so stands for a oneof. */
export const UNION = 'io.confluent.connect.protobuf.Union'
/** The parameter with a field's number. */
const TAG = 'io.confluent.connect.protobuf.Tag'
/** In a field's options, this stands before each parameter of its Connect schema. */
export const PARAMETER = 'connect.parameters.'

const SCALARS: Record<PrimitiveType, readonly [scalar: string, wrapper: string]> = {
  int8: ['int32', 'Int32'],
  int16: ['int32', 'Int32'],
  int32: ['int32', 'Int32'],
  int64: ['int64', 'Int64'],
  float32: ['float', 'Float'],
  float64: ['double', 'Double'],
  boolean: ['bool', 'Bool'],
  string: ['string', 'String'],
  bytes: ['bytes', 'Bytes'],
}

export const LOGICAL_MESSAGES: ReadonlyMap<string | undefined, readonly [type: string, file: string]> =
  new Map([
    [LOGICAL.decimal, ['confluent.type.Decimal', 'confluent/type/decimal.proto']],
    [LOGICAL.date, ['google.type.Date', 'google/type/date.proto']],
    [LOGICAL.time, ['google.type.TimeOfDay', 'google/type/timeofday.proto']],
    [LOGICAL.timestamp, ['google.protobuf.Timestamp', 'google/protobuf/timestamp.proto']],
  ])

export const isWrapper = (typeName: string): boolean =>
  /^google\.protobuf\.(Double|Float|U?Int(32|64)|Bool|String|Bytes)Value$/.test(typeName)

export const isUnion = (schema: Schema): schema is Schema & { type: 'struct' } =>
  schema.type === 'struct' && schema.name?.startsWith(UNION) === true

export const entryOf = ({ keys, values }: Schema & { type: 'map' }): Field[] => [
  { name: 'key', schema: keys },
  { name: 'value', schema: values },
]

const WRAPPERS = 'google/protobuf/wrappers.proto'

export function protobufTextOf(
  root: Schema | undefined,
  options: ProtobufOptions,
  known: ReadonlyMap<string, FieldNumbers> = new Map(),
  unitsOf?: UnitsOf,
): string {
  // Data without a schema is any JSON. That takes the message Value, which only a registered schema can have.
  if (root === undefined) {
    if (options['auto.register.schemas'])
      throw new Error(
        'Protobuf needs a schema, and the record has none. Use JsonSchemaConverter, or write with a registered schema.',
      )
    return `syntax = "proto3"; message ${UNNAMED}1 {}`
  }
  const valid = (name: string) => validName(name, options['scrub.invalid.names'])
  const imports = new Set<string>()
  let unnamed = 0

  function imported(type: string, file: string): string {
    imports.add(file)
    return `.${type}`
  }

  function nameOf(schema: Schema): string {
    return schema.name === undefined ? `${UNNAMED}${++unnamed}` : valid(schema.name.split('.').at(-1)!)
  }

  function optionsOf(schema: Schema, units: string | undefined): string {
    const { name, version, parameters = {}, type } = schema
    const isOwn = !isLogical(schema)
    const params = Object.entries({
      'connect.type': type === 'int8' || type === 'int16' ? type : undefined,
      precision: isOwn ? undefined : parameters[PRECISION],
      scale: isOwn ? undefined : parameters['scale'],
      // Without its name, a sink could not tell Debezium's timestamp from a number.
      'connect.name': isOwn ? name : undefined,
      'connect.version': isOwn ? version?.toString() : undefined,
      [UNITS]: units,
      ...Object.fromEntries(
        Object.entries(isOwn ? parameters : {}).map(([key, value]) => [PARAMETER + key, value]),
      ),
    }).filter(([key, value]) => value !== undefined && key !== PARAMETER + TAG)
    if (params.length === 0) return ''
    imports.add('confluent/meta.proto')
    const list = params.map(
      ([key, value]) => `{ key: ${JSON.stringify(key)}, value: ${JSON.stringify(value)} }`,
    )
    return ` [(.confluent.field_meta) = { params: [${list.join(', ')}] }]`
  }

  function message(scope: string, name: string, fields: readonly Field[], path: string): string {
    const nested: string[] = []
    const names = new Names()
    const fieldNames = new Set(fields.map((field) => field.name))
    const fullName = within(scope, name)
    const numbers = known.get(fullName) ?? new FieldNumbers()

    function nestedType(
      schema: Schema,
      request: () => string,
      inner: readonly Field[],
      path: string,
    ): string {
      let base: string | undefined
      // A message and a field must not have the same name.
      const { name, isNew } = names.of(schema, (count) => {
        base ??= request()
        return `${base}${fieldNames.has(base) ? 'Message' : ''}${count > 1 ? count : ''}`
      })
      if (isNew) nested.push(message(fullName, name, inner, path))
      return name
    }

    function typeOf(schema: Schema, path: string, mayWrap: boolean): string {
      const logical = LOGICAL_MESSAGES.get(schema.name)
      if (logical !== undefined) return imported(...logical)
      if (schema.type === 'struct') return nestedType(schema, () => nameOf(schema), schema.fields, path)
      if (schema.type === 'array' || schema.type === 'map')
        throw new Error(
          `${placeOf(path)} is an array or a map inside an array or a union. Protobuf has no such type. Use AvroConverter.`,
        )
      const [scalar, wrapper] = SCALARS[schema.type]
      const isWrapped = mayWrap && schema.optional && options['wrapper.for.nullables']
      return isWrapped ? imported(`google.protobuf.${wrapper}Value`, WRAPPERS) : scalar
    }

    function line({ name, schema, units }: UnitField, isInOneof = false): string {
      const place = `${path}.${name}`
      if (isUnion(schema) && !isInOneof)
        return `oneof ${valid(name)} { ${schema.fields.map((field) => line(field, true)).join(' ')} }`
      let [type, described] = ['', schema]
      if (schema.type === 'array' && !isInOneof)
        type = `repeated ${typeOf((described = schema.items), `${place}[]`, false)}`
      else if (schema.type === 'map' && !isInOneof)
        type = `repeated ${nestedType(schema, () => `${nameOf(schema)}Entry`, entryOf(schema), `${place}[]`)}`
      else type = typeOf(schema, place, !isInOneof)
      const isScalar = schema.type in SCALARS && !type.startsWith('.')
      const label =
        isScalar && schema.optional && !isInOneof && options['optional.for.nullables'] ? 'optional ' : ''
      const number = numbers.of(valid(name))
      return `${label}${type} ${valid(name)} = ${Number(schema.parameters?.[TAG] ?? number)}${optionsOf(described, units)};`
    }

    const lines = fields
      .flatMap((field) => unitsOf?.(fullName, { ...field, name: valid(field.name) }) ?? field)
      .map((field) => line(field))
    return `message ${name} {\n${[...lines, ...nested].join('\n')}\n}`
  }

  // A value that is no struct gets a wrapper, such as StringValue.
  const isStruct = root.type === 'struct'
  if (!isStruct && (isLogical(root) || !(root.type in SCALARS)))
    throw new Error(
      `Protobuf needs a struct or a plain value, but the record has the type ${root.name ?? root.type}. Put it into a struct with the transform HoistField.`,
    )
  const namespace = isStruct
    ? (root.name?.split('.').slice(0, -1).map(valid).join('.') ?? '')
    : 'google.protobuf'
  const body = isStruct
    ? message(namespace, nameOf(root), root.fields, '')
    : `message ${SCALARS[root.type as PrimitiveType][1]}Value { ${SCALARS[root.type as PrimitiveType][0]} value = 1; }`
  const head = [...imports].map((file) => `import "${file}";`)
  return ['syntax = "proto3";', ...(namespace === '' ? [] : [`package ${namespace};`]), ...head, body].join(
    '\n',
  )
}
