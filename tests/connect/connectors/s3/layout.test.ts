import { type Entry, entryMaker } from '../../../../connect/connectors/s3/layout.ts'
import { s3Sink } from '../../../../connect/connectors/s3/s3-sink.ts'
import { LOGICAL, type Schema, type Value } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { sinkContext } from '../../support/contexts.ts'

function entryOf(more: Properties, value: Value, valueSchema?: Schema): Entry {
  const context = sinkContext(s3Sink, {
    's3.bucket.name': 'lake',
    'format.class': 'JsonFormat',
    'flush.size': '1',
    ...more,
  })
  return entryMaker(
    context,
    () => 0,
  )({
    topic: 'orders',
    value,
    valueSchema,
    ...(!('timestamp.extractor' in more) && { timestamp: Date.UTC(2026, 2, 1) }),
    origin: { topic: 'orders', partition: 2, offset: 7 },
  })
}

const by = (name: string, more: Properties = {}): Properties => ({
  'partitioner.class': `io.confluent.connect.storage.partitioner.${name}Partitioner`,
  'timestamp.extractor': 'RecordField',
  'timestamp.field': 'a',
  'partition.field.name': 'a',
  ...more,
})
const QUARTERS = { 'path.format': "'dt'=YYYY-MM-dd/HHmm/", 'partition.duration.ms': '900000' }

test.each<[string, Properties, Value]>([
  ['partition=2', {}, 1],
  ['a.b=true/a.c=null', by('Field', { 'partition.field.name': 'a.b,a.c' }), { b: true, c: null }],
  ['year=2026/month=03/day=01', { 'partitioner.class': 'DailyPartitioner' }, null],
  ['year=1970/month=01/day=01', by('Daily', { 'timestamp.extractor': 'Wallclock' }), null],
  ['dt=2024-12-31/2345', by('TimeBased', QUARTERS), '2024-12-31T23:59:59'],
  ['year=1970/month=01/day=01/hour=06', by('Hourly', { timezone: 'Asia/Kolkata' }), 1_800_000],
  // On these days the clocks change. Santiago has no midnight then.
  ['year=2026/month=03/day=29', by('Daily', { timezone: 'Europe/Berlin' }), '2026-03-29T12:00:00+02:00'],
  ['year=2024/month=09/day=08', by('Daily', { timezone: 'America/Santiago' }), new Date('2024-09-08T15:00Z')],
  ['year=2026/month=10/day=25/hour=02', by('Hourly', { timezone: 'Europe/Berlin' }), '2026-10-25T01:30Z'],
])('a record goes to %s', (path, more, a) => {
  expect(entryOf(more, { a }).folder).toBe(`topics/orders/${path}`)
})

test.each([
  ['Date', 20_454],
  ['MicroTimestamp', 1_767_225_600_000_000],
  ['NanoTimestamp', 1_767_225_600_000_000_000n],
])("the schema gives the unit of Debezium's %s", (name, a) => {
  const fields = [{ name: 'a', schema: { type: 'int64', name: `io.debezium.time.${name}` } }] as const
  expect(entryOf(by('Daily'), { a }, { type: 'struct', fields }).folder).toBe(
    'topics/orders/year=2026/month=01/day=01',
  )
})

test('JSON keeps large integers and one line, and bytes get their separator', () => {
  expect(String(entryOf({}, [2n ** 63n - 1n, 'a\nb']).bytes)).toBe('[9223372036854775807,"a\\nb"]\n')
  expect([
    ...entryOf({ 'format.class': 'ByteArrayFormat', 'format.bytearray.separator': '\t' }, Buffer.of(255))
      .bytes,
  ]).toEqual([255, 9])
})

test.each<[string, Properties, Value]>([
  ['neither Parquet nor Avro', { 'format.class': 'io.confluent.connect.s3.format.avro.AvroFormat' }, 1],
  ['neither Parquet', { 'format.class': 'io.confluent.connect.s3.format.parquet.ParquetFormat' }, 1],
  ['does not support store.kafka.keys', { 'store.kafka.keys': 'true' }, 1],
  ['without s3://', { 's3.bucket.name': 's3://lake' }, 1],
  ['needs aws.secret.access.key', { 'aws.access.key.id': 'a' }, 1],
  ['must be a time zone', { timezone: 'Mars' }, 1],
  ['needs path.format', by('TimeBased'), 1],
  ['only English', by('TimeBased', { ...QUARTERS, 'path.format': 'MMMM', locale: 'de' }), 1],
  ['is a tombstone', {}, null],
  ['needs bytes', { 'format.class': 'ByteArrayFormat' }, {}],
  ['Check value.converter', by('Field'), 'text'],
  ['a is an array', by('Field'), { a: [] }],
  ['too long', by('Field'), { a: 'ä'.repeat(200) }],
  ['beyond the year 9999', by('Daily'), { a: 1_767_225_600_000_000 }],
  ['a is not a valid time', by('Daily'), { a: 'May 5' }],
  ['no timestamp', by('Daily', { 'timestamp.extractor': 'Record' }), 1],
])('bad input is refused: %s', (message, more, value) => {
  expect(() => entryOf(more, value)).toThrow(message)
})

test('a decimal needs a format, because Base64 lacks its scale', () => {
  const price: Schema = { type: 'bytes', name: LOGICAL.decimal, parameters: { scale: '2' } }
  const schema: Schema = { type: 'struct', fields: [{ name: 'price', schema: price }] }
  const lineOf = (more: Properties) => String(entryOf(more, { price: '1.50' }, schema).bytes)
  expect(() => lineOf({})).toThrow('The field price is a decimal. Set json.decimal.format=NUMERIC')
  expect(lineOf({ 'json.decimal.format': 'NUMERIC' })).toBe('{"price":1.50}\n')
  expect(lineOf({ 'json.decimal.format': 'BASE64' })).toBe('{"price":"AJY="}\n')
})
