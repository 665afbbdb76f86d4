import { avro, rootOf } from '../../../../schemas/formats/avro/avro.ts'
import { DataError, SchemaError } from '../../../../schemas/formats/format.ts'
import { SEED } from '../../../support/soak.ts'
import { pairOf, randomOf, valueOf } from './random-schemas.ts'

const parse = (schema: unknown, references: Record<string, unknown> = {}) =>
  avro.parse(
    typeof schema === 'string' ? schema : JSON.stringify(schema),
    new Map(Object.entries(references).map(([name, one]) => [name, JSON.stringify(one)])),
  )
const record = (name: string, ...fields: object[]) => ({ type: 'record', name, fields })
const holding = (type: unknown) => record('R', { name: 'a', type })

describe('the print', () => {
  test("has Java's order, and keeps docs, aliases, properties and the text of numbers", () => {
    const text = `/* an order */ { "own": 1.10, "aliases": ["a.Old", ".Bare"], "name": "a.R", "doc": "d", "type": "record", "fields": [
      { "default": 9223372036854775807, "type": { "type": "long" }, "name": "__proto__", "order": "ascending" },
      { "name": "self", "type": ["a.R", "null"], "default": null } ] }`
    expect(parse(text).print()).toBe(
      '{"type":"record","name":"R","namespace":"a","doc":"d","fields":[{"name":"__proto__","type":"long","default":9223372036854775807},' +
        '{"name":"self","type":["R","null"],"default":null}],"own":1.10,"aliases":["Old",".Bare"]}',
    )
  })

  test('keeps a reference as a name, and defines a later type at its first use', () => {
    const id = { type: 'fixed', name: 'a.Id', size: 1 }
    expect(parse(['a.Id'], { 'a.Id': id }).print()).toBe('["a.Id"]')
    expect(parse([{ type: 'array', items: 'a.Id' }, id]).print()).toBe(
      '[{"type":"array","items":{"type":"fixed","name":"Id","namespace":"a","size":1}},"a.Id"]',
    )
  })

  test('sorts properties on demand, and has a line for each field for people', () => {
    expect(parse({ type: 'int', b: 1, a: 2 }).print({ normalize: true })).toBe('{"type":"int","a":2,"b":1}')
    expect(parse(holding('int')).pretty().split('\n')).toContain('    {"name": "a", "type": "int"}')
  })
})

const chain = Array.from({ length: 3000 }, (_, level) =>
  record(`R${level}`, { name: 'a', type: level > 0 ? `R${level - 1}` : 'int' }),
)

test.each<[string, unknown]>([
  ['must be JSON. The JSON ends too early', '{"type":'],
  ['nested more than 500', '['.repeat(10_000)],
  ['nested more than 500', chain.toReversed()],
  ['The limit is 1048576', `"${'a'.repeat(2 ** 20)}"`],
  ['In the field a, the type "integer" is unknown', holding('integer')],
  ['the union has the type "int" twice', ['int', 'int']],
  ['a union is directly inside a union', [['int']]],
  ['the field\'s name "a-b" is not valid', record('R', { name: 'a-b', type: 'int' })],
  ['has the field "a" twice', record('R', { name: 'a', type: 'int' }, { name: 'a', type: 'int' })],
  ['R has a second, different definition', holding(record('R'))],
  ['"size" is -1', { type: 'fixed', name: 'F', size: -1 }],
  ['the enum\'s default is "B"', { type: 'enum', name: 'E', symbols: ['A'], default: 'B' }],
  ['the map has no "values"', { type: 'map' }],
])('a bad schema: %s', (message, schema) => {
  expect(() => parse(schema)).toThrow(
    expect.objectContaining({ name: 'SchemaError', message: expect.stringContaining(message) }),
  )
})

test('a long chain of names gets an error, and no overflow of the stack', () => {
  const schema = parse(holding('R2999'), { chain })
  expect(() => schema.problemsReading(schema)).toThrow(SchemaError)
  expect(() => schema.codec().decode(Buffer.of(0), 0)).toThrow(DataError)
})

test('a problem has the path, a remedy for each side, and a record that breaks', () => {
  const order = (...fields: object[]) =>
    parse(
      record('Order', { name: 'items', type: { type: 'array', items: ['null', record('Item', ...fields)] } }),
    )
  const sku = { name: 'sku', type: 'string' }
  expect(order(sku, { name: 'count', type: 'int' }).problemsReading(order(sku))).toEqual([
    {
      kind: 'READER_FIELD_MISSING_DEFAULT_VALUE',
      path: 'items[].count',
      what: "The writer lacks the field count, and the reader's field has no default.",
      remedy: {
        reader: expect.stringContaining('Give count a "default"'),
        writer: expect.stringContaining('Keep the field count'),
      },
      example: '{"items":[{"sku":"a"}]}',
    },
  ])
  expect(order(sku, { name: 'count', type: 'int', default: null }).problemsReading(order(sku))).toMatchObject(
    [{ what: expect.stringContaining('has a default that is not a valid int') }],
  )
})

test('each example breaks its reader, and a reader without problems reads any record', () => {
  let examples = 0
  for (let index = 0; index < 150; index++) {
    const texts = pairOf(`${SEED} ${index}`)
    const [reader, writer] = [parse(texts[0]), parse(texts[1])]
    const codec = writer.codec({ reader })
    const problems = reader.problemsReading(writer)
    for (const example of problems.flatMap((problem) => problem.example ?? [])) {
      const bytes = codec.fromJson(example, 0, 'plain')
      expect(() => codec.decode(bytes, 0)).toThrow(DataError)
      examples++
    }
    const bytes = codec.encode(valueOf(rootOf(writer), randomOf(`${SEED} ${index}`)), 0)
    const own = writer.codec()
    expect(own.fromJson(own.toJson(bytes, 0, 'plain'), 0, 'plain')).toEqual(bytes)
    try {
      if (problems.length + reader.misreadings(writer).length === 0) codec.decode(bytes, 0)
    } catch (error) {
      // Java lets a string read bytes, and not all bytes are text.
      expect((error as Error).message).toContain('not UTF-8')
    }
  }
  expect(examples).toBeGreaterThan(50)
})
