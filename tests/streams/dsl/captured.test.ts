import { runInNewContext } from 'node:vm'

import { uuidOf } from '../../../connect/connectors/unavailable-value.ts'
import { avro, jsonSchema, protobuf, SchemaRegistry } from '../../../schemas/api.ts'
import { captured, json, StreamsBuilder, TestDriver, text } from '../../../streams/api.ts'
import { drive } from './drive.ts'

const DECIMAL = { type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } }
const UNAVAILABLE = Buffer.from('__debezium_unavailable_value')

/** An event whose row has the one column `c`. */
function event(column: string, type?: object): Buffer {
  const payload = `{"after":{"c":${column}},"source":{"schema":"public","table":"t"},"op":"u"}`
  const schema = { type: 'struct', fields: [{ field: 'after', fields: [{ ...type, field: 'c' }] }] }
  return Buffer.from(type ? `{"schema":${JSON.stringify(schema)},"payload":${payload}}` : payload)
}

const { key, value } = captured({ schemaless: true })

test('JSON without schemas is refused by default', () => {
  expect(() => captured().value.decode(event('"+x4="'))).toThrow('schemaless: true')
  expect(() => captured().key.decode(Buffer.from('{"schema":null,"payload":1}'))).toThrow('schemaless: true')
})

test.each<[string, object | undefined, unknown]>([
  ['"+x4="', DECIMAL, '-12.50'],
  ['12345678901234567890.10', DECIMAL, '12345678901234567890.10'],
  ['1.0E-7', DECIMAL, '0.00000010'],
  ['["AQ==",null]', { type: 'array', items: DECIMAL }, ['0.01', null]],
  ['{"scale":3,"value":"AQ=="}', undefined, '0.001'],
  ['1234567.123456789012345678', undefined, '1234567.123456789012345678'],
  ['2', { type: 'int32', name: 'io.debezium.time.Date' }, 172_800_000_000],
  ['[2]', { type: 'array', items: { type: 'int64', name: 'io.debezium.time.Timestamp' } }, [2000]],
  ['1.5', undefined, 1.5],
  ['9007199254740993', { type: 'int64' }, 9007199254740993n],
  ['100000000000000000000', { type: 'double' }, 1e20],
  ['null', { type: 'int32', default: 7 }, null],
])('the column %s keeps its value', (column, type, c) => {
  // The second record finds its schema parsed.
  for (const _ of [1, 2]) expect(value.decode(event(column, type))).toEqual({ c })
})

test.each([
  ['{"id":1}', 1],
  ['{"schema":{"type":"struct"},"payload":{"id":"a"}}', 'a'],
  ['{"schema":1,"payload":2}', { schema: 1, payload: 2 }],
])('the key %s is %j', (written, wanted) => expect(key.decode(Buffer.from(written))).toEqual(wanted))

test.each(
  [String(UNAVAILABLE), UNAVAILABLE.toString('base64'), [uuidOf(UNAVAILABLE)], [...UNAVAILABLE]].map((one) =>
    JSON.stringify(one),
  ),
)('the placeholder %s is no data', (column) => {
  expect(() => value.decode(event(column))).toThrow('Column c has __debezium_unavailable_value')
})

test('what is no row is refused', () => {
  expect(() => value.decode(event('"N/A"', DECIMAL))).toThrow('must be Base64')
  expect(() => value.decode(Buffer.from('{"op":"t"}'))).toThrow('truncated')
  expect(() => value.decode(Buffer.from('{"id":1}'))).toThrow('ExtractNewRecordState')
  expect(() => value.decode(Buffer.alloc(6))).toThrow('avro(registry)')
  expect(() => new StreamsBuilder().globalTable('t', captured())).toThrow('Use table()')
})

test('a test pipes plain rows, and an output gets plain keys and rows', () => {
  const driver = drive((b) =>
    b
      .table('in', captured({ store: 'rows' }))
      .toStream()
      .to('out'),
  )
  for (const id of ['a', 2n ** 60n, { b: 1, a: 2 }]) driver.input('in').pipe({ n: 2n ** 60n }, { key: id })
  expect(driver.output('out', { key: text, value: text }).readAll()).toMatchObject(
    ['a', '1152921504606846976', '{"a":2,"b":1}'].map((id) => ({
      key: id,
      value: '{"n":1152921504606846976}',
    })),
  )
})

test('Avro gives the same rows, with serdes that only read', async () => {
  const registry = new SchemaRegistry({ urls: 'http://127.0.0.1:1' })
  const record = (name: string, fields: object) => ({
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  })
  const row = record('Row', {
    price: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 },
    photo: 'bytes',
  })
  const builder = new StreamsBuilder()
  builder.table('in', captured({ store: 'rows', key: avro(registry), value: avro(registry) }))
  const written = {
    key: avro(registry, { schema: record('Key', { id: 'long' }) }),
    value: avro(registry, { schema: record('Envelope', { op: 'string', after: ['null', row] }) }),
  }
  const driver = await TestDriver.open(builder.build(), { topics: { in: written } })
  driver.input('in').pipe({ op: 'c', after: { price: '1.50', photo: Buffer.of(1) } }, { key: { id: 1 } })
  expect(driver.store('rows').get(1)).toEqual({ price: '1.50', photo: 'AQ==' })
  driver.input('in').pipe({ op: 'd', after: null }, { key: { id: 1 } })
  expect(driver.store('rows').get(1)).toBeUndefined()
  driver.close()
})

test('a foreign key of another type than the keys of its table causes one warning', () => {
  const warnings: string[] = []
  const driver = drive(
    (b) => b.table('orders').join(b.table('customers', captured()), String, { by: String }),
    {
      onWarning: (message) => warnings.push(message),
    },
  )
  driver.input('customers').pipe({}, { key: 7 })
  for (const id of ['a', 'b']) driver.input('orders').pipe('c7', { key: id })
  expect(warnings).toEqual([expect.stringContaining("foreign key 'c7' in a table with keys such as 7.")])
  expect(driver.unmatched).toBe(2)
})

describe('a foreign key finds an equal key', () => {
  const keyOf = (columns: Record<string, readonly [type: object, value: unknown]>) => {
    const entries = Object.entries(columns)
    return JSON.stringify({
      schema: { type: 'struct', fields: entries.map(([field, [type]]) => ({ ...type, field })) },
      payload: Object.fromEntries(entries.map(([field, [, payload]]) => [field, payload])),
    })
  }
  const define = (b: StreamsBuilder, options = {}) =>
    b
      .table('orders', captured())
      .join(b.table('customers', captured(options)), () => true, { by: ({ to }) => to, store: 'joined' })
  function finds(driver: TestDriver, to: unknown): boolean {
    driver.input('orders').pipe({ to }, { key: 1 })
    return driver.store('joined').get(1) === true
  }
  const [ONE, INTEGER, TEXT] = [[DECIMAL, 'ZA=='] as const, { type: 'int64' }, { type: 'string' }]

  test.each<[string, Parameters<typeof keyOf>[0], unknown[], unknown[]]>([
    ['numeric(9,2)', { id: ONE }, ['1', '1.0', '1.00', '1.000', 1, 1n], ['1.001', '01', 'one']],
    ['a negative fraction', { id: [DECIMAL, 'zg=='] }, ['-0.5', -0.5], ['0.5']],
    ['bigint', { id: [INTEGER, 1] }, ['1', '1.00', 1], ['1.5']],
    ['numeric', { id: [{ type: 'struct' }, { scale: 0, value: 'AQ==' }] }, ['1', '1.00', 1], ['10']],
    [
      'numeric with a fraction',
      { id: [{ type: 'struct' }, { scale: 1, value: 'Dw==' }] },
      ['1.5', '1.50', 1.5],
      ['1'],
    ],
    ['text, which has no numbers', { id: [TEXT, '1.00'] }, ['1.00'], ['1', 1]],
    ['two columns', { n: ONE, s: [TEXT, '1.0'] }, [{ n: 1, s: '1.0' }], [{ n: 1, s: '1' }, 1]],
  ])('in %s', (_name, columns, equal, different) => {
    const driver = drive(define)
    driver.input('customers', { key: text }).pipe({}, { key: keyOf(columns) })
    expect([...equal, ...different].filter((to) => finds(driver, to))).toEqual(equal)
  })

  test('options that serve two tables convert nothing', () => {
    const options = captured()
    const driver = drive((b) =>
      b
        .table('orders', options)
        .join(b.table('customers', options), () => true, { by: ({ to }) => to, store: 'joined' }),
    )
    finds(driver, '7')
    driver.input('customers').pipe({}, { key: '7' })
    expect(driver.store('joined').get(1)).toBe(true)
  })

  test('a key of another scale ends the conversion', () => {
    const driver = drive(define)
    for (const id of [ONE, [{ ...DECIMAL, parameters: { scale: '1' } }, 'FA=='] as const])
      driver.input('customers', { key: text }).pipe({}, { key: keyOf({ id }) })
    expect([finds(driver, '1.00'), finds(driver, '2.0')]).toEqual([true, true])
  })

  test('a numeric whose keys keep their zeros ends the conversion', () => {
    const driver = drive(define)
    for (const id of [
      { scale: 0, value: 'Ag==' },
      { scale: 2, value: 'ZA==' },
    ])
      driver.input('customers', { key: text }).pipe({}, { key: keyOf({ id: [{ type: 'struct' }, id] }) })
    expect([finds(driver, '1.00'), finds(driver, '2')]).toEqual([true, true])
  })

  describe.each(['the rows', 'the foreign keys'])('if %s come first', (first) => {
    type Key = Parameters<typeof keyOf>[0]
    const texts = (...ids: string[]): Key[] => ids.map((id) => ({ id: [TEXT, id] }))
    function join(keys: Key[], foreignKeys: unknown[]): unknown[] {
      const driver = drive(define)
      const steps = [
        () => keys.forEach((one) => driver.input('customers', { key: text }).pipe({}, { key: keyOf(one) })),
        () => foreignKeys.forEach((to, id) => driver.input('orders').pipe({ to }, { key: id })),
      ]
      for (const step of first === 'the rows' ? steps : steps.toReversed()) step()
      return foreignKeys.filter((_, id) => driver.store('joined').get(id))
    }

    test.each<[string, Key[], string[]]>([
      ['.trimEnd().padEnd(5)', texts('abcde', 'ab   '), ['abcde', 'ab']],
      ['.trimEnd().padEnd(5)', texts('ab   '), ['ab ']],
      ['.trimEnd()', texts('a', 'abc'), ['abc  ', 'a    ']],
    ])('a padded char(n) stops the join, and %s helps', (fix, keys, foreignKeys) => {
      expect(() => join(keys, foreignKeys)).toThrow(`the text with ${fix},`)
      const fixed = foreignKeys.map((to) => runInNewContext(`to${fix}`, { to }) as string)
      expect(join(keys, fixed)).toEqual(fixed)
    })

    test('so does a padded column among several', () => {
      expect(() => join([{ n: [INTEGER, 1], s: [TEXT, 'a '] }], [{ s: 'a', n: 1 }])).toThrow('return s with')
    })

    test('a key whose type has changed stops the join', () => {
      expect(() => join([{ id: [INTEGER, 2] }, { id: ONE }], [1])).toThrow(
        /foreign key 1,.*'1.00'.*emptied=true/,
      )
    })

    test.each<[string, Key[], string[], string[]]>([
      ['char(n) on both sides', texts('ab ', 'abc'), ['ab ', 'x  '], ['ab ']],
      ['a text key with a space', texts('x', 'ab ', 'ab'), ['ab', 'ab '], ['ab', 'ab ']],
      ['a foreign key with a space', texts('ab', 'cd'), ['cd', 'ab '], ['cd']],
      ['versions', texts('1.1', '1.2'), ['1.10', '1.2'], ['1.2']],
    ])('%s goes on', (_name, keys, foreignKeys, found) => expect(join(keys, foreignKeys)).toEqual(found))
  })

  test('a padded key is noticed among more keys than a process remembers', () => {
    const driver = drive(define)
    for (let id = 0; id < 1100; id++) driver.input('customers').pipe({}, { key: String(id).padEnd(5) })
    expect(() => finds(driver, '7')).toThrow('padEnd(5)')
  })

  test.each([
    [{ type: 'string', 'connect.type': 'bytes' }, 'AJY='],
    [{ type: 'number', 'connect.type': 'bytes' }, 1.5],
  ])('with JSON Schema: %j', async (type, id) => {
    const column = { ...type, title: DECIMAL.name, 'connect.parameters': DECIMAL.parameters }
    const schema = { type: 'object', properties: { id: column } }
    const [registry, builder] = [new SchemaRegistry({ urls: 'http://127.0.0.1:1' }), new StreamsBuilder()]
    define(builder, { key: jsonSchema(registry) })
    const driver = await TestDriver.open(builder.build(), {
      topics: { customers: { key: jsonSchema(registry, { schema }) } },
    })
    driver.input('customers').pipe({}, { key: { id } })
    expect(['1.5', '1.500', 1.5, '1'].map((to) => finds(driver, to))).toEqual([true, true, true, false])
    driver.close()
  })

  test('with Protobuf', async () => {
    const schema =
      'syntax = "proto3"; import "confluent/type/decimal.proto"; message Key { confluent.type.Decimal id = 1; }'
    const [registry, builder] = [new SchemaRegistry({ urls: 'http://127.0.0.1:1' }), new StreamsBuilder()]
    define(builder, { key: protobuf(registry) })
    const driver = await TestDriver.open(builder.build(), {
      topics: { customers: { key: protobuf(registry, { schema }) } },
    })
    driver.input('customers').pipe({}, { key: { id: '1.00' } })
    expect(['1', '1.000', 1].map((to) => finds(driver, to))).toEqual([true, true, true])
    driver.close()
  })

  test('with Avro', async () => {
    const type = { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 }
    const schema = { type: 'record', name: 'Key', fields: [{ name: 'id', type }] }
    const [registry, builder] = [new SchemaRegistry({ urls: 'http://127.0.0.1:1' }), new StreamsBuilder()]
    define(builder, { key: avro(registry) })
    const driver = await TestDriver.open(builder.build(), {
      topics: { customers: { key: avro(registry, { schema }) } },
    })
    driver.input('customers').pipe({}, { key: { id: '1.00' } })
    expect(finds(driver, '1')).toBe(true)
    driver.close()
  })
})

test('a row or a key with the columns scale and value is no decimal', () => {
  const row = { scale: 2, value: 'AQ==' }
  expect(key.decode(Buffer.from(JSON.stringify(row)))).toEqual(row)
  expect(value.decode(Buffer.from(JSON.stringify({ op: 'c', after: row })))).toEqual(row)
})

test('Protobuf gives null for a NULL column', async () => {
  const registry = new SchemaRegistry({ urls: 'http://127.0.0.1:1' })
  const builder = new StreamsBuilder()
  builder.table('in', captured({ store: 'rows', value: protobuf(registry) }))
  const schema =
    'syntax = "proto3"; message Envelope { string op = 1; Row after = 2; } message Row { int32 id = 1; optional int32 product_id = 2; }'
  const driver = await TestDriver.open(builder.build(), {
    topics: { in: { value: protobuf(registry, { schema }) } },
  })
  driver.input('in').pipe({ op: 'c', after: { id: 1 } }, { key: 1 })
  expect(driver.store('rows').get(1)).toEqual({ id: 1, product_id: null })
  driver.close()
})

test('a column that gets another type causes one warning, also after a restart', () => {
  const warnings: string[] = []
  const driver = drive((b) => b.table('in', captured({ store: 'rows' })), {
    onWarning: (message) => warnings.push(message),
  })
  for (const [id, cents] of [450, null, 2n ** 60n].entries()) driver.input('in').pipe({ cents }, { key: id })
  driver.crash()
  expect(warnings).toEqual([])
  for (const id of [8, 9]) driver.input('in').pipe({ cents: '450' }, { key: id })
  expect(warnings).toEqual([expect.stringContaining('column cents of topic in as type string')])
})

test('a table keeps its stored value for a placeholder', () => {
  const driver = drive((b) => b.table('in', captured({ store: 'rows' })))
  driver.input('in').pipe({ n: 1, body: 'long' }, { key: 1 })
  driver.input('in').pipe({ n: 2, body: String(UNAVAILABLE) }, { key: 1 })
  expect(driver.store('rows').get(1)).toEqual({ n: 2, body: 'long' })
})

test('a stream leaves out a placeholder only if the connector says that another event follows', () => {
  const warnings: string[] = []
  const driver = drive((b) => b.stream('in', captured()).to('out'), {
    onWarning: (one) => warnings.push(one),
  })
  const row = { body: String(UNAVAILABLE) }
  driver.input('in').pipe(row, { key: 1, headers: { '__brokerkit.superseded': 'true' } })
  expect(driver.output('out').readAll()).toEqual([])
  expect(warnings).toEqual([expect.stringMatching(/leaves out an update.*REPLICA IDENTITY FULL/)])
  expect(() => driver.input('in').pipe(row, { key: 1 })).toThrow('Column body has')
})

test('a column that stored rows lack causes a warning, and a snapshot updates them', () => {
  const warnings: string[] = []
  const driver = drive((b) => b.table('in', captured({ store: 'rows' })), {
    onWarning: (message) => warnings.push(message),
  })
  driver.input('in').pipe({ n: 1 }, { key: 1 })
  driver.crash()
  for (const id of [2, 1]) driver.input('in').pipe({ n: 1, note: null }, { key: id })
  expect(warnings).toEqual([expect.stringMatching(/column note .*undefined in earlier rows.*snapshot/)])
  expect(driver.store('rows').get(1)).toEqual({ n: 1, note: null })
})

test('a join passes on the date 9999-12-31 with the serde that its error names', () => {
  const row = value.decode(event('2932896', { type: 'int32', name: 'io.debezium.time.Date' }))
  function joined(options: object): unknown {
    const driver = drive((b) =>
      b
        .table('in', captured())
        .leftJoin(b.table('other', captured()), (one) => one, { store: 'joined', ...options }),
    )
    driver.input('in').pipe(row, { key: 1 })
    return driver.store('joined').get(1)
  }
  expect(() => joined({})).toThrow("json({ largeNumbers: 'bigint' })")
  expect(joined({ value: json({ largeNumbers: 'bigint' }) })).toEqual({ c: 253402214400000000n })
})

describe('a column of integers becomes one of decimals', () => {
  type Row = { cents: number }
  type Add = (sum: number & { total: number }, row: Row) => unknown
  const sums = (initial: () => unknown, add: Add) => {
    const driver = drive((b) =>
      b
        .stream('in', { value: json() })
        .groupByKey()
        .aggregate(initial, add as never, { store: 'sums' }),
    )
    for (const cents of [10, '5.00']) driver.input('in').pipe({ cents }, { key: 'a' })
    return driver.store('sums').get('a')
  }

  test.each<[string, () => unknown, Add]>([
    ['a number', () => 0, (sum, { cents }) => sum + cents],
    ['a field', () => ({ total: 0 }), ({ total }, { cents }) => ({ total: cents + total })],
    ['a field that changes in place', () => ({ total: 0 }), (sum, { cents }) => ((sum.total += cents), sum)],
  ])('a sum in %s stops instead of joining the digits', (_name, initial, add) => {
    expect(() => sums(initial, add)).toThrow('a string of digits, the field cents, instead of adding them')
  })

  test('the advised conversion adds them, and the latest value may change its type', () => {
    expect(
      sums(
        () => 0,
        (sum, { cents }) => sum + Number(cents as unknown),
      ),
    ).toBe(15)
    expect(
      sums(
        () => 0,
        (_sum, { cents }) => cents,
      ),
    ).toBe('5.00')
  })
})
