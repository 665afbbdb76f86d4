/** Versions that the compatibility rules accept, although a field means something else. */
import { DataError, type Schema } from '../../../schemas/formats/format.ts'
import { avroWith, jsonWith, protobufWith } from './samples.ts'

const REFUSED = 'refused'

function outcome(writer: Schema, reader: Schema, value: unknown): { value: unknown; isListed: boolean } {
  expect(reader.problemsReading(writer)).toEqual([])
  const [bytes, isListed] = [writer.codec().encode(value, 0), reader.misreadings(writer).length > 0]
  try {
    return { value: writer.codec({ reader }).decode(bytes, 0), isListed }
  } catch (error) {
    if (!(error instanceof DataError)) throw error
    return { value: REFUSED, isListed }
  }
}

describe.each<[string, (name: string | undefined) => Schema]>([
  ['Avro', (name) => avroWith(['null', { type: 'long', 'connect.name': name }])],
  [
    'JSON Schema',
    (title) => jsonWith({ oneOf: [{ type: 'null' }, { type: 'integer', 'connect.type': 'int64', title }] }),
  ],
  [
    'Protobuf',
    (name) =>
      protobufWith(
        `int64 a = 1 ${name ? `[(confluent.field_meta) = { params: { key: "connect.name", value: "${name}" } }]` : ''};`,
      ),
  ],
])('%s', (_, schemaOf) => {
  test.each([
    ['Date', 'MicroTimestamp', 20_000, { a: Date.parse('2024-10-04') * 1000 }],
    ['Date', 'MicroTimestamp', 2_146_033_979, REFUSED],
    ['MicroTimestamp', 'Timestamp', 5000, { a: 5 }],
    ['MicroTimestamp', 'Timestamp', 5001, REFUSED],
    ['MicroTimestamp', 'MicroTime', 5, REFUSED],
    ['Year', 'Date', 2024, REFUSED],
    ['Date', 'Date', 5, { a: 5 }],
    ['Date', undefined, 5, { a: 5 }],
    [undefined, 'Date', 5, { a: 5 }],
  ])('from %s to %s, %d is %j', (from, to, a, value) => {
    const [writer, reader] = [from, to].map((name) => schemaOf(name && `io.debezium.time.${name}`))
    expect(outcome(writer!, reader!, { a })).toEqual({ value, isListed: from !== to })
  })
})

const money = { type: 'bytes', logicalType: 'decimal', precision: 18, scale: 2 }
const bits = { type: 'bytes', 'connect.name': 'io.debezium.data.Bits' }
const millis = { type: 'long', logicalType: 'timestamp-millis' }

test.each<[unknown, unknown, unknown, unknown, boolean]>([
  ['string', money, '12.5', { a: '12.50' }, true],
  ['string', money, 'N/A', REFUSED, true],
  [money, 'string', '1.00', { a: '1.00' }, true],
  [bits, money, Buffer.of(1), REFUSED, true],
  [bits, 'string', Buffer.of(1), REFUSED, true],
  [{ type: 'long', logicalType: 'date' }, millis, 5, { a: 5 }, true],
  [{ type: 'long', 'connect.name': 'io.debezium.time.Timestamp' }, millis, 5, { a: 5 }, false],
  [
    { type: 'string', 'connect.name': 'io.debezium.data.Uuid' },
    { type: 'string', logicalType: 'uuid' },
    'x',
    { a: 'x' },
    false,
  ],
])('Avro: from %j to %j, %j is %j', (from, to, a, value, isListed) => {
  expect(outcome(avroWith(from), avroWith(to), { a })).toEqual({ value, isListed })
})

const states = (names: string, label = '') =>
  `${label} E e = 1; enum E { ${names
    .split(' ')
    .map((name, number) => `${name} = ${number};`)
    .join(' ')} }`

test.each<[string, string, object, unknown]>([
  [
    'string from = 1; string to = 2;',
    'string id = 1; string from = 2; string to = 3;',
    { from: 'a' },
    REFUSED,
  ],
  ['string a = 1; string b = 2;', 'string b = 1;', { a: 'a' }, REFUSED],
  ['string a = 1;', 'string a = 2;', { a: 'a' }, REFUSED],
  [states('PAID CANCELLED'), states('PAID SHIPPED CANCELLED'), { e: 'CANCELLED' }, REFUSED],
  [states('PAID CANCELLED'), states('PAID SHIPPED CANCELLED'), { e: 'PAID' }, { e: 'PAID' }],
  [states('PAID'), states('UNKNOWN PAID'), { e: 'PAID' }, REFUSED],
  [states('A B C', 'repeated'), states('A C', 'repeated'), { e: ['A', 'B'] }, REFUSED],
])('Protobuf: { %s } is renumbered in { %s }, and %j is %j', (from, to, written, value) => {
  expect(outcome(protobufWith(from), protobufWith(to), written)).toEqual({ value, isListed: true })
})

test.each<[string, string, object, object]>([
  ['string a = 1;', 'string b = 1;', { a: 'a' }, { b: 'a' }],
  [states('A B'), states('A C'), { e: 'B' }, { e: 'C' }],
  ['int32 a = 1;', 'int32 old = 1; string a = 2;', { a: 1 }, { old: 1, a: '' }],
  ['int32 a = 1;', 'int32 old = 1 [deprecated = true]; int32 a = 2;', { a: 1 }, { old: 1, a: 0 }],
  ['int32 old = 1 [deprecated = true]; int32 a = 2;', 'int32 a = 1;', { old: 1 }, { a: 1 }],
  ['int32 a = 1;', 'reserved 1; int32 a = 2;', { a: 1 }, { a: 0 }],
])('Protobuf: { %s } is renamed or replaced in { %s }', (from, to, written, value) => {
  expect(outcome(protobufWith(from), protobufWith(to), written)).toMatchObject({ value, isListed: false })
})
