import { avro } from '../../../../schemas/formats/avro/avro.ts'
import { DataError } from '../../../../schemas/formats/format.ts'

const parse = (schema: unknown) => avro.parse(JSON.stringify(schema), new Map())
const codecOf = (schema: unknown) => parse(schema).codec()
const record = (name: string, fields: Record<string, unknown>) => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([name, type]) => ({ name, type })),
})
const logical = (type: string, logicalType: string) => ({ type, logicalType })
const money = { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }
const hex = (text: string) => Buffer.from(text, 'hex')

test.each<[unknown, unknown, string, string?]>([
  ['long', 2n ** 63n - 1n, '9223372036854775807'],
  ['long', -(2n ** 63n), '-9223372036854775808'],
  ['long', -(2n ** 53n), '-9007199254740992'],
  ['long', 2 ** 53 - 1, '9007199254740991'],
  ['int', -(2 ** 31), '-2147483648'],
  ['float', Math.fround(0.1), '0.1'],
  ['double', -0, '-0.0'],
  ['double', NaN, '"NaN"'],
  ['string', 'é😀\ufffd', '"é😀\ufffd"'],
  [record('R', { a: money }), { a: '-0.01' }, '{"a":-0.01}', '{"a":"ÿ"}'],
  [{ ...money, type: 'fixed', name: 'F', size: 2, precision: 4 }, '-0.01', '-0.01', '"ÿÿ"'],
  [money, '0.49', '0.49', '"1"'],
  [logical('int', 'date'), -1, '"1969-12-31"', '-1'],
  [logical('long', 'time-micros'), 1, '"00:00:00.000001"', '1'],
  [logical('long', 'timestamp-micros'), -1, '"1969-12-31T23:59:59.999999Z"', '-1'],
  [logical('long', 'local-timestamp-millis'), 1, '"1970-01-01T00:00:00.001"', '1'],
  [
    logical('long', 'timestamp-nanos'),
    2n ** 63n - 1n,
    '"2262-04-11T23:47:16.854775807Z"',
    '9223372036854775807',
  ],
  [logical('long', 'timestamp-millis'), 2n ** 63n - 1n, '9223372036854775807'],
  [['null', 'string'], 'a', '"a"', '{"string":"a"}'],
  [['null', 'int', 'long'], { long: 1 }, '{"long":1}'],
  [['string', 'double'], Infinity, '{"double":"Infinity"}'],
  [[record('A', { a: 'int' }), record('B', { a: 'int' })], { B: { a: 1 } }, '{"B":{"a":1}}'],
  [['null', { type: 'map', values: 'int' }], { map: 1 }, '{"map":{"map":1}}'],
])('%j keeps its value in bytes and in both kinds of JSON', (schema, value, plain, standard = plain) => {
  const codec = codecOf(schema)
  const bytes = codec.encode(value, 5)
  expect(codec.decode(bytes, 5)).toEqual(value)
  expect([codec.toJson(bytes, 5, 'plain'), codec.toJson(bytes, 5, 'standard')]).toEqual([plain, standard])
  expect([codec.fromJson(plain, 5), codec.fromJson(standard, 5, 'standard')]).toEqual([bytes, bytes])
})

test('a value that is only bytes has no length, as with Confluent', () => {
  expect(codecOf('bytes').encode(hex('0102'), 1)).toEqual(hex('000102'))
  expect(codecOf('bytes').decode(hex('000102'), 1)).toEqual(hex('0102'))
})

test('__proto__ and constructor are names like any other', () => {
  const codec = codecOf(
    record('R', { ['__proto__']: { type: 'map', values: 'int' }, constructor: ['null', 'int'] }),
  )
  const bytes = codec.fromJson('{"__proto__":{"__proto__":1}}', 0)
  const value = codec.decode(bytes, 0)
  expect(JSON.stringify(value)).toBe('{"__proto__":{"__proto__":1},"constructor":null}')
  expect(codec.encode(JSON.parse('{"__proto__":{"__proto__":1}}'), 0)).toEqual(bytes)
})

test('a bare value gets the first branch that holds it, and a time may be a Date or a text', () => {
  const again = (schema: unknown, value: unknown) =>
    codecOf(schema).decode(codecOf(schema).encode(value, 0), 0)
  expect(again(['int', 'long'], 2 ** 40)).toEqual({ long: 2 ** 40 })
  expect(again(['float', 'double'], 0.1)).toEqual({ double: 0.1 })
  expect(again([record('A', { a: 'int' }), record('B', { b: 'int' })], { b: 1 })).toEqual({ B: { b: 1 } })
  expect(again(['null', logical('long', 'timestamp-micros')], new Date(2))).toBe(2000)
  expect(again(logical('long', 'timestamp-millis'), '1970-01-01T01:00:00+01:00')).toBe(0)
})

test.each<[unknown, unknown, string]>([
  ['int', 2 ** 31, 'is a number that is too large, but its type is int'],
  ['long', 2 ** 60, 'is a number beyond 2^53'],
  ['long', 1.5, 'is not a whole number'],
  ['float', 1e39, 'is a number that is too large'],
  ['string', '\ud800', 'is a string with half of a character'],
  ['string', undefined, 'is missing, but its type is string'],
  [money, '1.005', 'must be a decimal number with at most 2 digits after'],
  [money, '1e28', 'must be a decimal number with at most 28 digits before'],
  [logical('int', 'date'), '2026-02-30', 'must be a whole number, or a date such as'],
  [logical('int', 'date'), new Date(1), 'is more precise'],
  [{ type: 'map', values: 'int' }, new Set([1]), 'is a Set'],
])('%j refuses %p', (type, value, message) => {
  const codec = codecOf(record('R', { list: { type: 'array', items: record('I', { a: type }) } }))
  expect(() => codec.encode({ list: [{ a: value }] }, 0)).toThrow(`The field list[].a ${message}`)
})

test('nothing is dropped or guessed', () => {
  const codec = codecOf(record('R', { a: money }))
  expect(() => codec.encode({ a: 1, b: 1 }, 0)).toThrow('The field b is not a field of R.')
  expect(() => codec.fromJson('{"a":1,"b":1}', 0)).toThrow('The field b is not a field of R.')
  expect(codec.decode(codec.fromJson('{"a":"12.5"}', 0, 'plain'), 0)).toEqual({ a: '12.50' })
  expect(codec.decode(codec.fromJson('{"a":"1"}', 0, 'standard'), 0)).toEqual({ a: '0.49' })
  expect(() => codec.fromJson('{"a":', 0)).toThrow(DataError)
})

const list = record('L', { next: ['null', 'L'] })
const doubling = Array.from({ length: 40 }).reduce<unknown>(
  (inner, _, level) => record(`R${level + 1}`, { a: inner, b: `R${level}` }),
  record('R0', {}),
)

test.each<[string, unknown, string]>([
  ['claims more values', { type: 'array', items: 'null' }, '80897a00'],
  ['claims more values', doubling, ''],
  ['nested more than 400', list, '02'.repeat(10_000)],
  ['is cut off', 'string', 'feffffff0f'],
  ['negative length', 'string', '01'],
  ['not UTF-8', 'string', '02ff'],
  ['more than 64 bits', 'long', 'ffffffffffffffffff02'],
  ['too large for an int', 'int', '8080808010'],
  ['has a branch that', ['null'], '02'],
  ['ends 1 bytes before', 'int', '0000'],
])('bad bytes: %s', (message, schema, bytes) => {
  expect(() => codecOf(schema).decode(hex(bytes), 0)).toThrow(message)
})

test('a value that contains itself is refused', () => {
  const value: Record<string, unknown> = {}
  value['next'] = value
  expect(() => codecOf(list).encode(value, 0)).toThrow('nested more than 400')
})

test("a reader's schema renames, promotes, skips and adds fields, and keeps the meaning of decimals and times", () => {
  const writer = parse(
    record('R', { old: 'int', gone: 'string', at: logical('long', 'timestamp-millis'), sum: money }),
  )
  const reader = parse({
    type: 'record',
    name: 'R',
    fields: [
      { name: 'tags', type: { type: 'array', items: 'long' }, default: [1] },
      { name: 'count', aliases: ['old'], type: ['null', 'double'] },
      { name: 'at', type: logical('long', 'timestamp-micros') },
      { name: 'sum', type: { ...money, scale: 4 } },
    ],
  })
  const codec = writer.codec({ reader })
  const bytes = codec.encode({ old: 7, gone: 'x', at: 3, sum: '1.25' }, 0)
  ;(codec.decode(bytes, 0) as { tags: number[] }).tags.push(2)
  expect(JSON.stringify(codec.decode(bytes, 0))).toBe('{"tags":[1],"count":7,"at":3000,"sum":"1.25"}')
})

test.each(['12,50', ' 12', 'N/A', '', '-', '$5'])('the decimal %j is not taken for bytes', (text) => {
  expect(() => codecOf(money).fromJson(JSON.stringify(text), 0)).toThrow('must be a decimal number')
})

test.each(['12.50', 'N/A'])('the text %j stays a string in a union with a decimal', (text) => {
  const codec = codecOf([money, 'string'])
  expect(codec.decode(codec.fromJson(JSON.stringify(text), 0), 0)).toEqual({ string: text })
})

test('a reader says so when it rounds an integer', () => {
  const warnings: string[] = []
  const reader = parse(record('R', { a: 'double' }))
  const codec = parse(record('R', { a: 'long' })).codec({ reader, warn: (text) => void warnings.push(text) })
  for (const a of [2n ** 60n, 2n ** 60n + 1n]) codec.decode(codec.encode({ a }, 0), 0)
  expect(warnings).toEqual([expect.stringContaining('a double for the field a')])
})

test('the standard style warns when the bytes of a decimal look like digits', () => {
  const warnings: string[] = []
  const codec = parse(money).codec({ warn: (text) => warnings.push(text) })
  for (const text of ['12.50', '"\\u0004â"', '"12.50"']) codec.fromJson(text, 0, 'standard')
  expect(warnings).toEqual([expect.stringContaining('read as bytes')])
})
