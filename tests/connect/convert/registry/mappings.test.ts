/** Connect's data in the three formats, without a registry. */
import { decimalSchema } from '../../../../connect/convert/decimal.ts'
import { avroMapping } from '../../../../connect/convert/registry/avro.ts'
import { jsonMapping } from '../../../../connect/convert/registry/json.ts'
import { protobufMapping } from '../../../../connect/convert/registry/protobuf.ts'
import { TIME_SCHEMAS } from '../../../../connect/convert/values.ts'
import type { Schema, Value } from '../../../../connect/plugin/data.ts'
import { settingsOf } from '../../../../connect/plugin/read-settings.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { JsonNumber } from '../../../../schemas/formats/exact-json.ts'
import { loadFormat } from '../../../../schemas/formats/load.ts'
import { pluginNamed } from '../../support/data-plugins.ts'

const MAPPINGS = { Avro: avroMapping, Protobuf: protobufMapping, JsonSchema: jsonMapping }
const FORMATS = ['Avro', 'Protobuf', 'JsonSchema'] as const

async function converter(name: keyof typeof MAPPINGS, properties: Properties = {}) {
  const warnings: string[] = []
  const options = settingsOf(pluginNamed(`${name}Converter`), properties) as never
  const mapping = MAPPINGS[name](options, (text) => void warnings.push(text))
  const format = await loadFormat(mapping.type)
  const parse = (text: string | object) =>
    format.parse(typeof text === 'string' ? text : JSON.stringify(text), new Map())
  return {
    warnings,
    print: (schema: Schema) => parse(mapping.textOf(schema)).print(),
    /** Writes the value, and reads it back. */
    again: (value: Value, schema?: Schema, registered: string | object = mapping.textOf(schema)) => {
      const stored = parse(parse(registered).print())
      return mapping.readerOf(stored)(mapping.writerOf(stored, schema)(value))
    },
    /** Reads what another program has written. */
    read: (text: string | object, value: unknown) =>
      mapping.readerOf(parse(text))(parse(text).codec().encode(value, 5)),
  }
}

const struct = (fields: Record<string, Schema>, name?: string): Schema => ({
  type: 'struct',
  fields: Object.entries(fields).map(([name, schema]) => ({ name, schema })),
  ...(name && { name }),
})
const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
})
const STRING: Schema = { type: 'string' }
const row: Schema = { ...struct({ id: { type: 'int16' } }, 'shop.Value'), optional: true }

const COLUMNS: Record<string, [Schema, Value]> = {
  tiny: [{ type: 'int8' }, -128],
  large: [{ type: 'int64' }, 2n ** 63n - 1n],
  single: [{ type: 'float32' }, 0.1],
  double: [{ type: 'float64' }, NaN],
  flag: [{ type: 'boolean', optional: true }, false],
  none: [{ type: 'int32', optional: true, default: 7 }, null],
  bytes: [{ type: 'bytes' }, Buffer.of(0, 255)],
  money: [{ ...decimalSchema(2), default: '1.00' }, `-${'9'.repeat(70)}.01`],
  hundreds: [decimalSchema(-2), '1200'],
  day: [TIME_SCHEMAS.Date, new Date('0001-02-03')],
  time: [TIME_SCHEMAS.Time, new Date(86_399_999)],
  moment: [TIME_SCHEMAS.Timestamp, new Date(-1)],
  micros: [
    { type: 'int64', name: 'io.debezium.time.MicroTimestamp', version: 1, parameters: { a: '"é"' } },
    2n ** 60n,
  ],
  list: [{ type: 'array', items: TIME_SCHEMAS.Timestamp }, [new Date(5)]],
  byText: [{ type: 'map', keys: STRING, values: { type: 'int32' } }, { ['__proto__']: 1 }],
  byNumber: [{ type: 'map', keys: { type: 'int32' }, values: STRING }, new Map([[1, 'a']])],
  byFlag: [{ type: 'map', keys: { type: 'boolean' }, values: STRING }, new Map([[true, 'a']])],
  before: [row, null],
  after: [row, { id: 0 }],
  other: [struct({ text: STRING }, 'shop.Value'), { text: '' }],
  unnamed: [struct({ constructor: { ...STRING, optional: true } }), { constructor: null }],
}
const part = <T>(index: 0 | 1) =>
  Object.fromEntries(Object.entries(COLUMNS).map(([name, pair]) => [name, pair[index] as T]))
const [SCHEMA, VALUE] = [struct(part<Schema>(0), 'shop.Envelope'), part<Value>(1)]

test.each(['Avro', 'JsonSchema'] as const)('%s gives back each value with its schema', async (name) => {
  expect((await converter(name)).again(VALUE, SCHEMA)).toEqual({ value: VALUE, schema: SCHEMA })
})

test('Protobuf gives back each value with its type and its name', async () => {
  const { value, schema } = (await converter('Protobuf')).again(VALUE, SCHEMA)
  const outline = (of: Schema | undefined) =>
    of?.type === 'struct' &&
    of.fields.map(({ name, schema }) => [name, schema.type, schema.name, schema.parameters])
  expect([value, outline(schema)]).toEqual([VALUE, outline(SCHEMA)])
})

test.each(FORMATS)('%s takes a plain key, and names a field that does not fit', async (name) => {
  const { again } = await converter(name)
  expect(again(5, { type: 'int64' })).toEqual({ value: 5, schema: { type: 'int64' } })
  expect(() => again({ a: null }, struct({ a: STRING }))).toThrow('The field a is null or missing')
  expect(() => again({ a: 5 }, struct({ a: STRING }))).toThrow(/The field a /)
})

test.each(FORMATS)('%s writes the default for null only on demand', async (name) => {
  const { again } = await converter(name, { 'ignore.default.for.nullables': 'false' })
  expect(again({ a: null }, struct({ a: COLUMNS['none']![0] })).value).toEqual({ a: 7 })
})

test.each(['Avro', 'JsonSchema'] as const)('%s takes data without a schema', async (name) => {
  const value = { a: [1, 1.5, null, 'x', { b: true }], large: 2n ** 62n }
  expect((await converter(name)).again(value)).toEqual({ value })
})

test.each(['Avro', 'Protobuf'] as const)(
  '%s refuses a name that it cannot hold, or scrubs it',
  async (name) => {
    const [value, schema] = [{ '1 a-b': 'x' }, struct({ '1 a-b': STRING })]
    const [plain, scrubbing] = [
      await converter(name),
      await converter(name, { 'scrub.invalid.names': 'true' }),
    ]
    expect(() => plain.again(value, schema)).toThrow('scrub.invalid.names=true')
    expect(scrubbing.again(value, schema).value).toEqual({ x1_a_b: 'x' })
  },
)

describe('Avro', () => {
  test("has the annotations of Confluent's converter, in its order", async () => {
    const schema = struct({
      a: { ...decimalSchema(2), optional: true },
      b: { type: 'int16', optional: true, default: 1 },
    })
    expect((await converter('Avro')).print(schema)).toBe(
      '{"type":"record","name":"ConnectDefault","namespace":"io.confluent.connect.avro","fields":[' +
        '{"name":"a","type":["null",{"type":"bytes","scale":2,"precision":64,"connect.version":1,"connect.parameters":{"scale":"2"},' +
        '"connect.name":"org.apache.kafka.connect.data.Decimal","logicalType":"decimal"}],"default":null},' +
        '{"name":"b","type":[{"type":"int","connect.default":1,"connect.type":"int16"},"null"],"default":1}]}',
    )
    expect((await converter('Avro', { 'connect.meta.data': 'false' })).print(schema)).not.toContain(
      '"connect.',
    )
  })

  test('a union is a struct, an enum is a string, and both go back', async () => {
    const { read, again, print } = await converter('Avro', { 'enhanced.avro.schema.support': 'true' })
    const state = { type: 'enum', name: 'a.State', symbols: ['NEW'] }
    const { value, schema } = read(record('R', { u: ['null', 'int', 'long', state] }), { u: { long: 1 } })
    expect(value).toEqual({ u: { int: null, long: 1, 'a.State': null } })
    expect(again(value, schema)).toEqual({ value, schema })
    expect(print(schema!)).toContain('"symbols":["NEW"]')
  })

  test('a decimal keeps its branch beside plain bytes', async () => {
    const { read, again } = await converter('Avro')
    const union = [
      { type: 'fixed', name: 'F', size: 1 },
      { type: 'bytes', logicalType: 'decimal', precision: 2 },
    ]
    const { value, schema } = read(union, '1')
    expect(again(value, schema, union).value).toEqual({ F: null, bytes: '1' })
  })

  test('a recursive record has no schema, and a wrong default does no harm', async () => {
    const { read } = await converter('Avro')
    const value = { next: { next: null } }
    expect(read(record('L', { next: ['null', 'L'] }), value)).toEqual({ value })
    const fields = [{ name: 'a', type: 'int', default: 'x' }]
    expect(read({ type: 'record', name: 'R', fields }, { a: 1 }).schema).toEqual(
      struct({ a: { type: 'int32' } }, 'R'),
    )
  })

  test("somebody else's schema gets converted values, and must have each field", async () => {
    const { again } = await converter('Avro')
    const registered = record('R', {
      at: ['null', { type: 'long', logicalType: 'timestamp-micros' }],
      sum: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 3 },
    })
    const own = { at: TIME_SCHEMAS.Timestamp, sum: decimalSchema(1) }
    expect(again({ at: new Date(2), sum: '1.5' }, struct(own), registered).value).toEqual({
      at: 2000,
      sum: '1.500',
    })
    expect(() => again({}, struct({ ...own, more: STRING }), registered)).toThrow(
      "The field more is not in the registry's schema",
    )
    expect(() => again({}, struct({ at: own.at }), registered)).toThrow('The field sum has no default')
    expect(() => again({}, struct({ ...own, at: STRING }), registered)).toThrow(
      'The field at has the type string',
    )
  })
})

describe('Protobuf', () => {
  const ORDER = `syntax = "proto3"; import "google/protobuf/timestamp.proto";
    message Order { enum State { NEW = 0; } State state = 1; map<uint64, bool> seen = 2;
      oneof pay { string card = 3; int32 cash = 4; } google.protobuf.Timestamp at = 5; }`

  test('a sink gets oneofs, enums and maps, and a warning for a time that is cut', async () => {
    const { read, warnings } = await converter('Protobuf')
    const { value } = read(ORDER, { seen: { 7: true }, cash: 0, at: '1970-01-01T00:00:00.0015Z' })
    expect(value).toEqual({
      pay_0: { card: null, cash: 0 },
      state: 'NEW',
      seen: new Map([[7, true]]),
      at: new Date(1),
    })
    expect(warnings).toEqual([expect.stringContaining('The field at had a time that is finer')])
    expect(() => read(ORDER, { seen: { [String(2n ** 63n)]: true } })).toThrow('does not fit the type int64')
  })

  test('null survives in a wrapper, and its loss gets a warning', async () => {
    const schema = struct({
      a: { ...STRING, optional: true },
      b: { type: 'array', items: STRING, optional: true },
    })
    const { again, print, warnings } = await converter('Protobuf', { 'wrapper.for.nullables': 'true' })
    expect(print(schema)).toContain('google.protobuf.StringValue a = 1')
    expect(again({ a: null, b: null }, schema).value).toEqual({ a: null, b: [] })
    expect(warnings).toEqual([expect.stringContaining('The field b was null')])
  })
})

describe('JSON Schema', () => {
  test('a sink follows $ref and required, and warns of members that it does not get', async () => {
    const { read, warnings } = await converter('JsonSchema')
    const properties = { id: { $ref: '#/$defs/id' }, note: { type: 'string' } }
    const text = { type: 'object', properties, required: ['id'], $defs: { id: { type: 'integer' } } }
    expect(read(text, { id: 1, more: 2 })).toEqual({
      value: { id: 1, note: null },
      schema: struct({ id: { type: 'int64' }, note: { ...STRING, optional: true } }),
    })
    expect(warnings).toEqual([expect.stringContaining('members that its schema does not list')])
    expect(read({ type: ['string', 'integer'] }, 1)).toEqual({ value: 1 })
  })

  test('a Decimal keeps its digits as a number', async () => {
    const { again } = await converter('JsonSchema', {
      'decimal.format': 'NUMERIC',
      'json.fail.invalid.schema': 'true',
    })
    const [schema, value] = COLUMNS['money']!
    expect(again({ a: value }, struct({ a: schema })).value).toEqual({ a: value })
  })
})

test.each([
  ['{"type":"object","properties":{"a":{"type":"number"}}}', 2n ** 53n + 1n, 1],
  ['{"type":"object","properties":{"a":{"type":"number"}}}', 0.1 + 0.2, 0],
  ['{"type":"object","properties":{"a":{"type":"integer"}}}', 2n ** 53n + 1n, 0],
  ['{}', new JsonNumber('12345678901234567.89'), 1],
])('JSON Schema warns if a float64 rounds a number (%#)', async (schema, a, count) => {
  const { read, warnings } = await converter('JsonSchema')
  read(schema, { a })
  expect(warnings).toEqual(Array(count).fill(expect.stringContaining('The sink gets it rounded')))
})

test('a registered schema must not give a number another scale or unit', async () => {
  const latest = { 'auto.register.schemas': 'false', 'use.latest.version': 'true' }
  const json = await converter('JsonSchema', latest)
  expect(() =>
    json.again({ a: '1.00' }, struct({ a: decimalSchema(2) }), json.print(struct({ a: decimalSchema(4) }))),
  ).toThrow('The field a has the scale 2')
  const { again } = await converter('Avro', latest)
  const millis = record('R', { a: { type: 'long', logicalType: 'timestamp-millis' } })
  expect(() => again({ a: 5 }, struct({ a: COLUMNS['micros']![0] }), millis)).toThrow('a different unit')
})
