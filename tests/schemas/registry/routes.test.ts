import { useRegistry } from '../../support/registry.ts'

const registry = useRegistry()

const record = (...fields: object[]): object => ({ type: 'record', name: 'Order', fields })
const ID = { name: 'id', type: 'long' }
const NOTE = { name: 'note', type: 'string', default: '' }
const ZIP = { name: 'zip', type: 'int' }
const body = (schema: object, more = {}): object => ({ schema: JSON.stringify(schema), ...more })
const fixed = (name: string, size = 1): object => ({ type: 'fixed', name, size })
const get = async (path: string) => (await registry.ask(`GET ${path}`)).body
const codeOf = async (request: string, sent?: unknown) => (await registry.ask(request, sent)).body.error_code

test('gives ids from 1, the same id for the same schema, and versions for each subject', async () => {
  expect(await get('/subjects')).toEqual([])
  expect(await registry.register('orders-value', record(ID))).toBe(1)
  expect(await registry.register('orders-value', JSON.stringify(record(ID), null, 4))).toBe(1)
  expect(await registry.register('a/b', record(ID))).toBe(1)
  expect(await registry.register('orders-value', record(ID, NOTE))).toBe(2)

  const schema = JSON.stringify(record(ID, NOTE))
  const entity = { subject: 'orders-value', version: 2, id: 2, schema }
  expect(await get('/subjects')).toEqual(['a/b', 'orders-value'])
  expect(await get('/subjects?subjectPrefix=ord')).toEqual(['orders-value'])
  expect(await get('/subjects/orders-value/versions')).toEqual([1, 2])
  expect(await get('/subjects/orders-value/versions/latest')).toEqual(entity)
  expect(await get('/subjects/orders-value/versions/2/schema')).toBe(schema)
  expect(await get('/schemas/ids/2')).toEqual({ schema })
  expect(await get('/schemas/ids/1/subjects')).toEqual(['orders-value', 'a/b'])
  expect(await get('/schemas?latestOnly=true&offset=1&limit=1')).toEqual([entity])
  expect((await registry.ask('POST /subjects/orders-value', { schema })).body).toEqual(entity)
  expect(await get('/health')).toMatchObject({ status: 'ready', subjects: 2, schemas: 2 })
})

test('a refusal says which field breaks whom', async () => {
  await registry.register('breaks', record(ID))
  const { status, body: refusal } = await registry.ask(
    'POST /subjects/breaks/versions',
    body(record(ID, ZIP)),
  )
  expect(status).toBe(409)
  expect(refusal.message).toContain(
    'The field zip breaks consumers with the new schema when they read from producers with version 1',
  )
  expect(refusal.message).toMatch(/default/)

  await registry.ask('PUT /config/breaks', { compatibility: 'forward' })
  const check = await registry.ask(
    'POST /compatibility/subjects/breaks/versions/latest?verbose=true',
    body(record()),
  )
  expect(check.body).toEqual({
    is_compatible: false,
    messages: [expect.stringContaining('The field id breaks consumers with version 1')],
  })
})

describe('a field that changes its meaning', () => {
  const avro = (type: unknown, ...more: object[]) => body(record({ name: 'a', type }, ...more))
  const decimal = (scale: number, more = {}) => ({
    type: 'bytes',
    logicalType: 'decimal',
    precision: 12,
    scale,
    ...more,
  })
  const time = (logicalType: string) => ({ type: 'long', logicalType })
  const proto = (fields: string) => ({
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3"; message M { ${fields} }`,
  })
  const byConnect = { 'connect.name': 'org.apache.kafka.connect.data.Decimal' }
  const post = (subject: string, schema: object) => registry.ask(`POST /subjects/${subject}/versions`, schema)

  test.each([
    [
      'scale',
      avro(decimal(2)),
      avro(['null', decimal(4)]),
      'a has the scale 2 in version 1, and the scale 4 in the new one',
    ],
    [
      'unit',
      avro(time('timestamp-millis')),
      avro(time('timestamp-micros')),
      'a has milliseconds in version 1',
    ],
    ['digits', avro(decimal(2)), avro('string'), 'a has the scale 2 in version 1'],
    [
      'number',
      proto('string a = 1; string b = 2;'),
      proto('string b = 1;'),
      'M.b has the number 2 in version 1',
    ],
    [
      'symbol',
      proto('E e = 1; enum E { A = 0; B = 1; }'),
      proto('E e = 1; enum E { A = 0; C = 1; B = 2; }'),
      'value B',
    ],
    [
      'narrower',
      proto('int64 a = 1;'),
      proto('int32 a = 1;'),
      'M.a is int64 in version 1, and int32 in the new',
    ],
  ])('is refused, until the advice is followed: %s', async (subject, first, second, words) => {
    await post(subject, first)
    expect((await registry.ask(`POST /compatibility/subjects/${subject}/versions`, second)).body).toEqual({
      is_compatible: false,
    })
    const { status, body: refusal } = await post(subject, second)
    expect([status, refusal.message]).toEqual([409, expect.stringContaining(words)])
    const [, config, request] = /send (\{.*\}) to the registry with (PUT \S+)\.$/.exec(refusal.message)!
    await registry.ask(request!, JSON.parse(config!))
    expect((await post(subject, second)).status).toBe(200)
  })

  test.each([
    ['annotated', avro('long'), avro(time('timestamp-micros'))],
    ['local', avro(time('timestamp-millis')), avro(time('local-timestamp-millis'))],
    ['custom', avro(time('cents')), avro(time('euro-cents'))],
    ['precision', avro(decimal(2)), avro(decimal(2, { precision: 18 }))],
    ['replaced', proto('int32 a = 1;'), proto('reserved 1; int32 a = 2;')],
    ['migrated', avro(decimal(2, byConnect)), avro(decimal(4, byConnect))],
  ])('passes without a proof, and from Connect: %s', async (subject, first, second) => {
    await registry.ask(`PUT /config/${subject}`, { compatibility: 'FULL' })
    await post(subject, first)
    expect((await post(subject, second)).status).toBe(200)
  })

  /** Returns the refusal of the last version, or undefined. */
  async function refusalOf(subject: string, versions: object[]): Promise<string | undefined> {
    for (const version of versions.slice(0, -1)) expect((await post(subject, version)).status).toBe(200)
    return (await post(subject, versions.at(-1)!)).body.message
  }

  test.each([
    [
      'field',
      ['string a = 1; string b = 2;', 'string a = 1;', 'string a = 1; int32 c = 2;'],
      '2 of M belongs to b in version 1, and to c',
    ],
    [
      'value',
      ['enum E { A = 0; B = 1; }', 'enum E { A = 0; }', 'enum E { A = 0; C = 1; }'],
      '1 of M.E belongs to B in version 1',
    ],
  ])(
    'is refused for the number of a removed %s, until the advice is followed',
    async (subject, versions, words) => {
      const message = await refusalOf(
        subject,
        versions.map((text) => proto(text)),
      )
      expect(message).toContain(words)
      const [, config, request] = /send (\{.*\}) to the registry with (PUT \S+)\.$/.exec(message!)!
      expect((await post(subject, proto(versions[2]!.replace(/(c =) \d/i, '$1 3')))).status).toBe(200)
      await registry.ask(request!, JSON.parse(config!))
      expect((await post(subject, proto(versions[2]!))).status).toBe(200)
    },
  )

  test.each([
    ['wider', ['int32 a = 1;', 'int64 a = 1;']],
    ['renamed', ['string a = 1;', 'string b = 1;', 'string c = 1; string d = 2;']],
    ['restored', ['string a = 1;', 'string b = 1;', '', 'string b = 1; string c = 2;']],
  ])('passes in Protobuf: %s', async (subject, versions) => {
    expect(
      await refusalOf(
        subject,
        versions.map((text) => proto(text)),
      ),
    ).toBeUndefined()
  })

  /** Confluent's ProtobufConverter numbers the columns in their order. */
  describe.each<[string, (row: string) => string]>([
    ['events', (row) => `message Envelope { Value before = 1; Value after = 2; string op = 3; ${row} }`],
    ['rows', (row) => row],
  ])("of Debezium's %s", (kind, wrap) => {
    const table = (columns: string) => {
      const fields = columns.split(', ').map((column, index) => `${column} = ${index + 1};`)
      const row = `message Value { ${fields.join(' ')} }`
      return { schemaType: 'PROTOBUF', schema: `syntax = "proto3"; package shop.public.users; ${wrap(row)}` }
    }
    const migrations = [
      'int64 id, string name, string fax, string city',
      'int64 id, string name, string fax, string city, string zip',
      'int64 id, string name, string city, string zip',
      'int64 id, string name, string city, string zip, string email',
      'int32 id, string name, string city, string zip, string email',
    ].map(table)

    test('stops no capture, unless the policy is STRICT', async () => {
      expect(await refusalOf(kind, migrations)).toBeUndefined()
      await registry.ask(`PUT /config/strict-${kind}`, { compatibilityPolicy: 'STRICT' })
      expect(await refusalOf(`strict-${kind}`, migrations.slice(0, 3))).toContain('city has the number 4')
    })
  })

  test('is refused for older consumers, and with the policy STRICT also from Connect', async () => {
    await registry.ask('PUT /config/strict', { compatibility: 'FORWARD', compatibilityPolicy: 'STRICT' })
    await post('strict', avro(decimal(2, byConnect)))
    expect((await post('strict', avro(decimal(4, byConnect)))).body.message).toContain(
      'the scale 4 in the new one, and the scale 2 in version 1',
    )
  })

  test('holds up no later version once it is stored, also at a transitive level', async () => {
    const b = (type: unknown) => ({ name: 'b', type: ['null', type], default: null })
    const versions = [avro(decimal(2), b(decimal(2))), avro(decimal(4))]
    await registry.ask('PUT /config/stored', { compatibility: 'NONE' })
    for (const version of versions) await post('stored', version)
    await registry.ask('PUT /config/stored', { compatibility: 'FULL_TRANSITIVE' })
    for (const version of [...versions, avro(decimal(4), NOTE)])
      expect((await post('stored', version)).status).toBe(200)
    expect((await post('stored', avro(decimal(4), b(decimal(4))))).body.message).toContain('field b has')
  })
})

test.each([
  ['NONE', true, true],
  ['BACKWARD', true, true],
  ['BACKWARD_TRANSITIVE', false, true],
  ['FORWARD', true, true],
  ['FORWARD_TRANSITIVE', true, false],
  ['FULL', true, true],
  ['FULL_TRANSITIVE', false, false],
])('%s compares with the right versions', async (compatibility, mayAdd, mayDrop) => {
  await registry.ask(`PUT /config/${compatibility}`, { compatibility })
  const [id, zip] = [ID, ZIP].map((field) => ({ ...field, default: 0 }))
  await registry.register(compatibility, record(ID))
  await registry.register(compatibility, record(id!, zip!))
  const fits = async (schema: object) =>
    (await registry.ask(`POST /compatibility/subjects/${compatibility}/versions`, body(schema))).body
      .is_compatible
  expect([await fits(record(id!, ZIP)), await fits(record(zip!))]).toEqual([mayAdd, mayDrop])
})

test('deletes softly and then for good, and never gives the id to another schema', async () => {
  const id = await registry.register('gone', fixed('Gone'))
  await registry.ask('PUT /config/gone', { compatibility: 'FULL' })
  expect(await codeOf('DELETE /subjects/gone?permanent=true')).toBe(40405)
  expect(await codeOf('DELETE /subjects/gone/versions/1?permanent=true')).toBe(40407)
  expect((await registry.ask('DELETE /subjects/gone')).body).toEqual([1])
  expect(await codeOf('DELETE /subjects/gone')).toBe(40404)
  expect(await codeOf('DELETE /subjects/gone/versions/1')).toBe(40406)
  expect(await codeOf('GET /subjects/gone/versions')).toBe(40401)
  expect(await get('/subjects?deletedOnly=true')).toEqual(['gone'])
  expect(await get(`/schemas/ids/${id}`)).toHaveProperty('schema')
  expect(await registry.register('gone', fixed('Gone'))).toBe(id)
  expect(await get('/subjects/gone/versions')).toEqual([2])

  expect((await registry.ask('DELETE /subjects/gone/versions/latest')).body).toBe(2)
  expect(await get('/config/gone')).toEqual({ compatibilityLevel: 'FULL' })
  expect((await registry.ask('DELETE /subjects/gone?permanent=true')).body).toEqual([1, 2])
  expect(await codeOf('GET /config/gone')).toBe(40408)
  expect(await codeOf(`GET /schemas/ids/${id}`)).toBe(40403)
  expect(await registry.register('gone', fixed('Other'))).toBe(id + 1)
  await registry.ask('PUT /mode/again', { mode: 'IMPORT' })
  expect(await codeOf('POST /subjects/again/versions', body(fixed('Third'), { id }))).toBe(42205)
})

test('resolves references, and keeps what is referenced', async () => {
  const references = [{ name: 'Money', subject: 'money', version: 1 }]
  const priced = record({ name: 'price', type: 'Money' })
  expect(await codeOf('POST /subjects/priced/versions', body(priced, { references }))).toBe(42201)
  await registry.register('money', fixed('Money'))
  const id = await registry.register('priced', priced, { references: [{ ...references[0], version: -1 }] })
  expect(await get(`/schemas/ids/${id}`)).toMatchObject({ references })
  expect(await get('/subjects/money/versions/1/referencedby')).toEqual([id])
  expect(await codeOf('DELETE /subjects/money')).toBe(42206)
  await registry.ask('DELETE /subjects/priced')
  expect((await registry.ask('DELETE /subjects/money')).body).toEqual([1])
  expect(await codeOf('DELETE /subjects/money?permanent=true')).toBe(42206)
  expect(await codeOf('POST /subjects/priced/versions', body(priced, { references }))).toBe(42201)
})

test('keeps to the modes, and an import keeps id, version and text', async () => {
  const id = await registry.register('frozen', fixed('Frozen'))
  await registry.ask('PUT /mode/frozen', { mode: 'READONLY' })
  expect(await registry.register('frozen', fixed('Frozen'))).toBe(id)
  expect(await codeOf('POST /subjects/frozen/versions', body(fixed('Frozen', 2)))).toBe(42205)
  expect(await codeOf('DELETE /subjects/frozen')).toBe(42205)
  expect(await codeOf('PUT /mode/frozen', { mode: 'IMPORT' })).toBe(42205)

  const schema = JSON.stringify(fixed('Moved'), null, 2)
  expect(await codeOf('POST /subjects/moved/versions', { schema, id: 5000 })).toBe(42205)
  await registry.ask('PUT /mode/moved', { mode: 'IMPORT' })
  expect(await codeOf('POST /subjects/moved/versions', { schema, id })).toBe(42205)
  expect(await registry.register('moved', schema, { id: 5000, version: 7 })).toBe(5000)
  await registry.ask('DELETE /mode/moved')
  expect(await get('/subjects/moved/versions/7')).toMatchObject({ id: 5000, schema })
  expect(await registry.register('moved', fixed('Moved'))).toBe(5000)
  expect(await registry.register('after', fixed('After'))).toBe(5001)
})

test('keeps settings, metadata and aliases', async () => {
  expect(await get('/config')).toEqual({ compatibilityLevel: 'BACKWARD' })
  expect(await codeOf('GET /config/tagged')).toBe(40408)
  expect(await codeOf('GET /mode/tagged')).toBe(40409)
  await registry.ask('PUT /config/tagged', { compatibilityGroup: 'major' })
  const of = (major: string) => ({ metadata: { properties: { major } } })
  await registry.register('tagged', fixed('Tagged'), of('1'))
  await registry.register('tagged', fixed('Tagged', 2), of('2'))
  await registry.ask('PUT /config/nick', { alias: 'tagged' })
  expect(await get('/subjects/nick/metadata?key=major&value=1')).toMatchObject({ version: 1, ...of('1') })
  expect(await codeOf('POST /subjects/nick/versions', body(fixed('Tagged', 3)))).toBe(409)
})

const deep = `${'{"type":"array","items":'.repeat(10_000)}"int"${'}'.repeat(10_000)}`
const INT = { schema: '"int"' }
test.each<[string, string, unknown, number]>([
  ['a broken body', 'POST /subjects/bad/versions', Buffer.from('{"schema'), 400],
  ['a deep body', 'POST /subjects/bad/versions', Buffer.from(`{"metadata":${deep}}`), 422],
  ['a huge body', 'POST /subjects/bad/versions', Buffer.alloc(5_000_000), 413],
  ['a broken schema', 'POST /subjects/bad/versions', { schema: '{"type"' }, 42201],
  ['an object as schema', 'POST /subjects/bad/versions', { schema: record() }, 42201],
  ['a deep schema', 'POST /subjects/bad/versions', { schema: deep }, 42201],
  ['a huge schema', 'POST /subjects/bad/versions', { schema: '"int"'.padEnd(2 ** 20 + 1) }, 42209],
  ['an unknown type', 'POST /subjects/bad/versions', { ...INT, schemaType: 'XML' }, 42201],
  ['NUL in a subject', 'POST /subjects/a%00b/versions', INT, 42208],
  ['a context', 'POST /subjects/:.prod:a/versions', INT, 42208],
  ['a wrong escape', 'GET /subjects/%zz/versions', undefined, 400],
  ['version 0', 'GET /subjects/orders-value/versions/0', undefined, 42202],
  ['version 2^31', 'GET /subjects/orders-value/versions/2147483648', undefined, 42202],
  ['a missing version', 'GET /subjects/orders-value/versions/9', undefined, 40402],
  ['a missing subject', 'GET /subjects/__proto__/versions', undefined, 40401],
  ['an unknown schema', 'POST /subjects/orders-value', INT, 40403],
  ['an unknown level', 'PUT /config', { compatibility: 'SOME' }, 42203],
  ['an unknown mode', 'PUT /mode', { mode: 'SOME' }, 42204],
  ['an unknown method', 'PATCH /config', undefined, 405],
])('refuses %s', async (_, request, sent, code) => {
  expect(await codeOf(request, sent)).toBe(code)
})

test.each<[string, unknown, string]>([
  ['POST /subjects/orders-value', { schema: '{"type":"array"}' }, 'Invalid schema'],
  ['GET /subjects/orders-value/versions/a', undefined, 'is not a valid version id'],
  ['PUT /config', { compatibility: 'SOME' }, 'Invalid compatibility level'],
])("the refusal of %s has the words that Confluent's clients know", async (request, sent, words) => {
  expect((await registry.ask(request, sent)).body.message).toContain(words)
})

test('refuses imported references that go in a circle', async () => {
  const references = [{ name: 'Circle', subject: 'circle', version: 1 }]
  await registry.ask('POST /import', {
    versions: [{ subject: 'circle', version: 1, id: 9000, ...INT, references }],
  })
  const { body: refusal } = await registry.ask('POST /subjects/round/versions', { ...INT, references })
  expect(refusal.message).toContain('refers back to itself')
})

test('refuses a web page', async () => {
  const response = await fetch(`${registry.url}/subjects`, { headers: { origin: 'https://example.com' } })
  expect(response.status).toBe(403)
})
