/** What the comparison with Java does not show: messages, and the identity of schemas. */
import { REPEATED } from '../../../common/change-headers.ts'
import { Inexact } from '../../../connect/convert/inexact.ts'
import { withExactNumbers } from '../../../connect/convert/json-text.ts'
import type { Schema, Value } from '../../../connect/plugin/data.ts'
import { settingsOf } from '../../../connect/plugin/read-settings.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { outboxRouter } from '../../../connect/transform/debezium/outbox-router.ts'
import { codecOf, transformOf } from '../support/data-plugins.ts'

const valueSchema: Schema = { type: 'struct', fields: [{ name: 'a', schema: { type: 'int64' } }] }

test.each<[string, Properties]>([
  ['Cast$Value', { spec: 'a:string' }],
  ['Flatten$Value', {}],
  ['HoistField$Value', { field: 'b' }],
  ['SetSchemaMetadata$Value', { 'schema.name': 'b' }],
  ['ValueToKey', { fields: 'a' }],
])("%s gives all records one schema object, and keeps a source's position", (name, settings) => {
  const transform = transformOf(name, settings)
  const position = { partition: { file: 'f' }, offset: { line: 1 } }
  const [first, second] = [1, 2].map((a) =>
    transform({ ...position, topic: 't', value: { a }, valueSchema })!,
  )
  expect(second!.valueSchema).toBe(first!.valueSchema)
  expect(second!.keySchema).toBe(first!.keySchema)
  expect(second).toMatchObject(position)
})

test.each<[string, string, Properties, Value]>([
  [
    'Cast$Value',
    'Field a: The data is a string that does not fit the type int8',
    { spec: 'a:int8' },
    { a: 'secret' },
  ],
  ['MaskField$Value', 'got a string. Read JSON with JsonConverter', { fields: 'a' }, '{"a":"secret"}'],
  ['ValueToKey', 'RecordIsTombstone', { fields: 'a' }, null],
  ['ReplaceField$Value', 'two fields named b', { renames: 'a:b' }, { a: 1, b: 'secret' }],
  ['InsertField$Value', 'Remove offset.field', { 'offset.field': 'o' }, {}],
  ['TimestampRouter', 'needs a timestamp', {}, 'secret'],
  [
    'TimestampConverter$Value',
    'not a date in the format yyyy',
    { 'target.type': 'unix', format: 'yyyy' },
    'secret',
  ],
  ['TimestampConverter$Value', 'Set unix.precision', { 'target.type': 'Date' }, 1700000000123456789n],
])('%s says: %s', (name, message, settings, value) => {
  const transform = transformOf(name, settings)
  expect(() => transform({ topic: 't', value })).toThrow(message)
  expect(() => transform({ topic: 't', value })).not.toThrow('secret')
})

test('a wrong group is found before the first record', () => {
  expect(() => transformOf('RegexRouter', { regex: '(.*)', replacement: '$2' })).toThrow('names no group')
})

test('EventRouter warns that it skips updates', () => {
  const warnings: string[] = []
  const route = outboxRouter.create(settingsOf(outboxRouter, {}), (text) => warnings.push(text))
  const envelope: Schema = {
    type: 'struct',
    name: 't.Envelope',
    fields: [{ name: 'after', schema: valueSchema }],
  }
  const update = { topic: 't', value: { op: 'u', after: { a: 1 } }, valueSchema: envelope }
  expect([route(update), route(update)]).toEqual([null, null])
  expect(warnings).toEqual([expect.stringContaining('skips an update')])
})

test('EventRouter does not publish a row again that the source has read after a migration', () => {
  const route = transformOf('EventRouter', {})
  const row = { id: '1', aggregatetype: 'order', aggregateid: '7', payload: '{}' }
  const fields = Object.keys(row).map((name) => ({ name, schema: { type: 'string' } as const }))
  const envelope: Schema = {
    type: 'struct',
    name: 't.Envelope',
    fields: [{ name: 'after', schema: { type: 'struct', fields } }],
  }
  const read = { topic: 't', value: { op: 'r', after: row }, valueSchema: envelope }
  expect(route(read)).toMatchObject({ topic: 'outbox.event.order' })
  expect(route({ ...read, headers: [{ key: REPEATED, value: true }] })).toBeNull()
})

const discounted: Schema = {
  type: 'struct',
  fields: [
    { name: 'id', schema: { type: 'int32', default: 1 } },
    { name: 'discount', schema: { type: 'int32', optional: true, default: 10 } },
  ],
}

test.each<[string, Properties]>([
  ['Cast$Key', { spec: 'discount:int64' }],
  ['Flatten$Key', {}],
  ['HeaderFrom$Key', { fields: 'id', headers: 'id', operation: 'move' }],
  ['InsertField$Key', { 'topic.field': 'topic' }],
  ['MaskField$Key', { fields: 'id' }],
  ['ReplaceField$Key', { exclude: 'id' }],
  ['SetSchemaMetadata$Key', { 'schema.name': 'b' }],
  ['ValueToKey', { fields: 'discount' }],
  ['ByLogicalTableRouter', { 'topic.regex': 't', 'topic.replacement': 'all' }],
])('%s and the converters keep a null whose field has a default', (name, settings) => {
  const row = { id: 7, discount: null }
  const record = { topic: 't', key: row, keySchema: discounted, value: row, valueSchema: discounted }
  const { key, keySchema } = transformOf(name, settings)(record)!
  const json = codecOf('JsonConverter')
  const bytes = Buffer.from(json.encode(key!, keySchema, 't') as string)
  expect(json.decode(bytes, 't').value).toMatchObject({ discount: null })
  expect(codecOf('SimpleHeaderConverter').encode(key!, keySchema, 't')).toContain('"discount":null')
})

test('a default fills a field that cannot be null', () => {
  const json = codecOf('JsonConverter')
  const envelope = json.encode({ id: null, discount: null }, discounted, 't') as string
  expect(envelope).toContain('"payload":{"id":1,"discount":null}')
  const empty = Buffer.from(envelope.replace(/"payload":.*/, '"payload":{}}'))
  expect(json.decode(empty, 't').value).toEqual({ id: 1, discount: null })
})

describe('a value keeps its digits, unless the settings ask for fewer', () => {
  const MICROS = "yyyy-MM-dd'T'HH:mm:ss.SSSSSS"
  const MILLIS = MICROS.slice(0, -3)
  const [TEXT, US] = ['2023-11-14T22:13:20.123456', 1700000000123456]
  const DATE = new Date(1700000000123)
  const inMicros = { 'unix.precision': 'microseconds' }
  const exact = (text: string): Value => withExactNumbers(Number(text), text)
  const changed = (name: string, settings: Properties, a: Value, schema?: Schema): Value => {
    const valueSchema: Schema | undefined = schema && { type: 'struct', fields: [{ name: 'a', schema }] }
    return (transformOf(name, settings)({ topic: 't', value: { a }, valueSchema })!.value as { a: Value }).a
  }
  const time = (target: string, settings: Properties, a: Value, schema?: Schema): Value =>
    changed('TimestampConverter$Value', { field: 'a', 'target.type': target, ...settings }, a, schema)

  test.each<[string, Properties, Value, Value]>([
    ['unix', { format: MICROS, ...inMicros }, TEXT, US],
    ['unix', { format: MILLIS, ...inMicros }, TEXT, US],
    ['unix', { format: MICROS, ...inMicros }, '1970-01-01T00:00:00.000123', 123],
    ['unix', { format: MILLIS }, '1970-01-01T00:00:00.4', 400],
    ['unix', { format: MICROS, 'unix.precision': 'milliseconds' }, TEXT, DATE.getTime()],
    ['unix', { 'unix.precision': 'nanoseconds' }, 1700000000123456789n, 1700000000123456789n],
    ['string', { format: MICROS, ...inMicros }, US, TEXT],
    ['string', { format: MICROS, ...inMicros }, -1, '1969-12-31T23:59:59.999999'],
    ['string', { format: MICROS }, DATE, '2023-11-14T22:13:20.123000'],
    ['string', { format: MILLIS, ...inMicros }, US, TEXT.slice(0, -3)],
    ['string', { format: 'ss.S' }, 7, '00.007'],
    ['Timestamp', { format: MILLIS }, TEXT, DATE],
    ['Timestamp', inMicros, US - 456, DATE],
    ['Date', inMicros, US, new Date('2023-11-14')],
  ])('TimestampConverter to %s with %j makes of %s: %s', (target, settings, value, result) => {
    expect(time(target, settings, value)).toEqual(result)
  })

  test('TimestampConverter drops no offset from UTC, unless the format says so', () => {
    const [format, text] = ['yyyy-MM-dd HH:mm', '1970-01-01 06:00+05:30']
    expect(() => time('unix', { format }, text)).toThrow('End the format with XXX')
    expect(time('unix', { format: `${format}XXX` }, text)).toBe(1_800_000)
    expect(time('unix', { format: `${format}'+05:30'` }, text)).toBe(21_600_000)
    expect(time('unix', { format }, '1970-01-01 06:00+00:00')).toBe(21_600_000)
    expect(time('unix', { format: 'yyyy-MM' }, '1970-01-02')).toBe(0)
  })

  test.each<[string, Properties, Value, Value]>([
    ['Timestamp', inMicros, US, DATE],
    ['Timestamp', { format: MICROS }, TEXT, DATE],
    ['unix', { format: MICROS }, TEXT, US],
  ])(
    'TimestampConverter to %s with %j stops its task, and its advice helps',
    (target, settings, value, result) => {
      expect(() => time(target, settings, value)).toThrow(Inexact)
      try {
        time(target, settings, value)
      } catch (error) {
        const [, key, text] = /set (\S+)=(\w+)/.exec((error as Error).message)!
        expect(time(target, { ...settings, [key!]: text! }, value)).toEqual(result)
      }
    },
  )

  test("TimestampConverter reads a number in the unit that Debezium's schema names", () => {
    const schema: Schema = { type: 'int64', name: 'io.debezium.time.MicroTimestamp' }
    expect(time('string', { format: MICROS }, US, schema)).toBe(TEXT)
    expect(time('unix', {}, US, schema)).toBe(US)
  })

  test.each<[string, Value, Value]>([
    ['int64', exact('9007199254740993.0'), 9007199254740993n],
    ['int64', exact('-9.007199254740993e15'), -9007199254740993n],
    ['int8', exact('0.99999999999999999999'), 0],
    ['boolean', '1', true],
    ['boolean', 'Y', true],
    ['boolean', 'no', false],
    ['boolean', 0.5, true],
    ['float32', 'Infinity', Infinity],
  ])('Cast to %s makes of %s: %s', (type, value, result) => {
    expect(changed('Cast$Value', { spec: `a:${type}` }, value)).toBe(result)
  })

  test.each<[string, Value]>([
    ['boolean', 'unknown'],
    ['float32', 1e300],
    ['float64', '1e400'],
  ])('Cast to %s refuses %s', (type, value) => {
    expect(() => changed('Cast$Value', { spec: `a:${type}` }, value)).toThrow('does not fit')
  })
})
