import { DataError, SchemaError } from '../../../../schemas/formats/format.ts'
import { json } from '../../../../schemas/formats/json/json.ts'

const parse = (schema: unknown, references: Record<string, unknown> = {}) =>
  json.parse(
    typeof schema === 'string' ? schema : JSON.stringify(schema),
    new Map(Object.entries(references).map(([name, other]) => [name, JSON.stringify(other)])),
  )
const draft = (name: string) => ({ $schema: `http://json-schema.org/${name}/schema#` })

describe('a schema', () => {
  test('prints without white space, with its order and its numbers', () => {
    const schema = parse('\ufeff{\r\n "type": "integer", "maximum": 9223372036854775807, "__proto__": 1.50 }')
    expect(schema.print()).toBe('{"type":"integer","maximum":9223372036854775807,"__proto__":1.50}')
    expect(schema.print({ normalize: true })).toBe(
      '{"__proto__":1.50,"maximum":9223372036854775807,"type":"integer"}',
    )
  })

  test.each<[unknown, string]>([
    ['{"type":\n}', 'line 2, column 1'],
    ['[]', 'The schema is []. It must be an object'],
    ['{"not":'.repeat(10_000), 'nested more than 500 levels'],
    [{ title: 'x'.repeat(1024 * 1024) }, 'The limit is 1048576'],
    [
      { properties: { a: { type: 'strng' } } },
      '#/properties/a/type is "strng". It must be a type, such as "string".',
    ],
    [
      { properties: { a: { required: true } } },
      '#/properties/a/required is true. It must be an array with the names',
    ],
    [{ minLength: -1 }, 'a whole number from 0'],
    [{ multipleOf: 0 }, 'above 0'],
    [{ pattern: '(' }, 'a regular expression'],
    [{ anyOf: [] }, 'one or more schemas'],
    [{ $ref: '#/definitions/none' }, 'nothing is there'],
    [{ $ref: 'other.json' }, 'add a reference to it'],
    [{ allOf: [{ $ref: '#' }] }, 'leads back to itself'],
    [draft('draft-03'), 'draft 4, 6, 7'],
  ])('is refused with the reason (%#)', (schema, message) => {
    expect(() => parse(schema)).toThrow(SchemaError)
    expect(() => parse(schema)).toThrow(message)
  })

  test.each<[string, unknown]>([
    ['types.json#/$defs/a~1b', {}],
    ['types.json#short', { $id: 'https://example.com/schemas/order.json' }],
    ['https://example.com/types#short', {}],
  ])('finds %s in a reference', ($ref, rest) => {
    const types = {
      $id: 'https://example.com/types',
      $defs: { 'a/b': { $anchor: 'short', $ref: '#/$defs/c' }, c: { maxLength: 1 } },
    }
    const codec = parse({ ...(rest as object), $ref }, { 'types.json': types }).codec()
    expect(codec.encode('a', 0).toString()).toBe('"a"')
    expect(() => codec.encode('ab', 0)).toThrow('at most 1 characters')
  })
})

describe('the codec', () => {
  test.each<[unknown, string, string, string]>([
    [{ ...draft('draft-04'), minimum: 1, exclusiveMinimum: true }, '2', '1', 'must be above 1'],
    [
      { ...draft('draft-07'), $ref: '#/definitions/a', maximum: 1, definitions: { a: { maximum: 5 } } },
      '5',
      '6',
      'at most 5',
    ],
    [{ items: [{ type: 'string' }], additionalItems: false }, '["a"]', '["a",1]', 'field [1] is not allowed'],
    ['{"maximum":9223372036854775807}', '9223372036854775807', '9223372036854775808', 'at most'],
    [{ multipleOf: 0.01 }, '19.99', '19.999', 'a multiple of 0.01'],
    [{ type: 'integer' }, '1e999999999', '1e-999999999', 'type integer'],
    [{ pattern: '^(?!a)' }, '"b"', '"a"', 'must match'],
    [{ pattern: '^(a+)+$' }, '"a"', `"${'a'.repeat(100)}!"`, 'must match'],
    [{ pattern: '^(?!b)(a+)+$' }, '"a"', `"${'a'.repeat(100)}!"`, 'needs more than 250 ms'],
    [
      { allOf: [{ properties: { a: true } }], unevaluatedProperties: false },
      '{"a":1}',
      '{"b":1}',
      'field b is not allowed',
    ],
    [
      { items: { oneOf: [{ type: 'null' }, { required: ['id'], type: 'object' }] } },
      '[null]',
      '[{}]',
      'field [0].id is required',
    ],
    [{}, '{"a":1}', '{"a":1,"a":2}', 'a name twice'],
  ])('checks what it writes (%#)', (schema, good, bad, message) => {
    const codec = parse(schema).codec()
    expect(codec.fromJson(good, 2).toString()).toBe(`\0\0${good}`)
    expect(() => codec.fromJson(bad, 0)).toThrow(DataError)
    expect(() => codec.fromJson(bad, 0)).toThrow(message)
  })

  test('keeps each digit of each number', () => {
    const codec = parse({}).codec()
    const text = '[9007199254740993,0.30000000000000004,0.12345678901234567890123,1e400,{"__proto__":1}]'
    const value = codec.decode(Buffer.from(`xx${text}`), 2) as unknown[]
    expect(value.slice(0, 2)).toEqual([9007199254740993n, 0.1 + 0.2])
    expect(String(value[2])).toBe('0.12345678901234567890123')
    expect(codec.encode(value, 0).toString()).toBe(text)
    expect(codec.toJson(Buffer.from(text), 0, 'plain')).toBe(text)
  })

  test('refuses what is not JSON, and quotes none of it', () => {
    const codec = parse({}).codec()
    expect(() => codec.decode(Buffer.from('{"a": secret}'), 0)).toThrow(
      new DataError('The JSON needs a value at line 1, column 7.'),
    )
    expect(() => codec.decode(Buffer.of(34, 255, 34), 0)).toThrow('not UTF-8')
    expect(() => codec.encode({ a: NaN }, 0)).toThrow(DataError)
  })

  test('adds a default only where another version requires the property', () => {
    const line = { type: 'object', properties: { count: { default: 1 } }, required: ['count'] }
    const reader = parse({
      properties: { note: { default: null }, lines: { items: { oneOf: [{ type: 'null' }, line] } } },
    })
    const value = parse({}).codec({ reader }).decode(Buffer.from('{"lines":[{},{"count":2}]}'), 0)
    expect(value).toEqual({ lines: [{ count: 1 }, { count: 2 }] })
    expect(
      parse(line)
        .codec({ reader: parse(line) })
        .decode(Buffer.from('{}'), 0),
    ).toEqual({})
  })
})

describe('the comparison', () => {
  const [string, integer, number] = [{ type: 'string' }, { type: 'integer' }, { type: 'number' }]
  const object = (properties: object, rest: object = {}) => ({ type: 'object', properties, ...rest })
  const closed = { additionalProperties: false }
  const tree = (value: object) => object({ value, children: { type: 'array', items: { $ref: '#' } } })

  test.each<[unknown, unknown, string]>([
    [integer, number, ''],
    [number, integer, 'TYPE_NARROWED '],
    [string, { oneOf: [string, integer] }, ''],
    [{ type: ['string', 'null'] }, { oneOf: [{ type: 'null' }, string] }, ''],
    [{ enum: ['a', 'b'] }, { enum: ['a'] }, 'ENUM_ARRAY_NARROWED '],
    [{ enum: ['a', 'b'] }, { ...string, maxLength: 1 }, ''],
    [{ ...string, maxLength: 5 }, { ...string, maxLength: 4 }, 'MAX_LENGTH_DECREASED '],
    [{ ...string, format: 'date' }, { ...string, format: 'time' }, 'FORMAT_CHANGED '],
    [{ ...number, multipleOf: 0.1 }, { ...number, multipleOf: 0.01 }, ''],
    ['{"maximum":9007199254740993}', '{"maximum":9007199254740992}', 'MAXIMUM_DECREASED '],
    [object({ a: string }), object({}), ''],
    [object({}), object({ a: string }), 'PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL a'],
    [object({}), object({ a: { description: 'anything' } }), ''],
    [object({}, closed), object({ a: string }, closed), ''],
    [object({ a: string }, closed), object({}, closed), 'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL a'],
    [
      object({}, closed),
      object({ a: string }, { required: ['a'] }),
      'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL a',
    ],
    [object({}, closed), object({ a: { ...string, default: '' } }, { required: ['a'] }), ''],
    [object({ a: string }), object({ a: string }, { required: ['a'] }), 'REQUIRED_ATTRIBUTE_ADDED a'],
    [object({}), object({}, closed), 'ADDITIONAL_PROPERTIES_REMOVED '],
    [object({}, { additionalProperties: integer }), object({ a: number }), ''],
    [
      object({}, { additionalProperties: integer }),
      object({ a: string }),
      'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL a',
    ],
    [object({ s_a: string }, closed), object({}, { patternProperties: { '^s_': string }, ...closed }), ''],
    [{ items: [string] }, { prefixItems: [string, integer] }, 'ITEM_ADDED_TO_OPEN_CONTENT_MODEL [1]'],
    [{ items: [string], additionalItems: false }, { prefixItems: [string, integer] }, ''],
    [tree(integer), tree(number), ''],
    [tree(string), tree(number), 'TYPE_CHANGED value'],
    [{ not: number }, { not: integer }, ''],
    [object({}), object({}, { if: { required: ['a'] }, else: { required: ['b'] } }), 'CHANGE_NOT_COMPARED '],
    [
      object({}, { unevaluatedProperties: false }),
      object({ a: string }, { unevaluatedProperties: false }),
      '',
    ],
    [
      { allOf: [object({ a: string })], unevaluatedProperties: false },
      { allOf: [object({})], unevaluatedProperties: false },
      'CHANGE_NOT_COMPARED ',
    ],
  ])('from %j to %j finds "%s"', (writer, reader, expected) => {
    const problems = parse(reader).problemsReading(parse(writer))
    expect(problems.map(({ kind, path }) => `${kind} ${path}`).join()).toBe(expected)
  })

  test('explains an optional property, shows a record, and passes it under the lenient policy', () => {
    const order = (customer: object) =>
      parse(
        object({ id: integer, customers: { type: 'array', items: object(customer) } }, { required: ['id'] }),
      )
    const [writer, reader] = [order({ name: string }), order({ name: string, age: integer })]
    expect(reader.problemsReading(writer)).toMatchObject([
      {
        path: 'customers[].age',
        example: '{"id":1,"customers":[{"age":"x"}]}',
        remedy: { reader: expect.stringContaining('LENIENT') },
      },
    ])
    expect(reader.problemsReading(writer, { isLenient: true })).toEqual([])
    expect(order({ name: integer }).problemsReading(writer, { isLenient: true })).toHaveLength(1)
  })

  test('names the property in the alternative that has changed', () => {
    const events = (value: object) =>
      parse({ oneOf: [object({ kind: { const: 'a' } }), object({ kind: { const: 'b' }, value })] })
    expect(events(integer).problemsReading(events(string))).toMatchObject([
      { kind: 'TYPE_CHANGED', path: 'value' },
    ])
  })

  test('sees a change in a reference', () => {
    const version = (id: object) => parse(object({ id: { $ref: 'id' } }), { id })
    expect(version(integer).problemsReading(version(string))).toMatchObject([
      { kind: 'TYPE_CHANGED', path: 'id' },
    ])
  })

  test('gives up aloud if alternatives multiply', () => {
    const many = {
      allOf: Array.from({ length: 40 }, (_, index) => ({
        anyOf: [{ required: [`a${index}`] }, { required: [`b${index}`] }],
      })),
    }
    expect(parse(many).problemsReading(parse(many))).toEqual([])
    expect(parse(object({})).problemsReading(parse(many))).toMatchObject([{ kind: 'CHANGE_NOT_COMPARED' }])
  })
})
