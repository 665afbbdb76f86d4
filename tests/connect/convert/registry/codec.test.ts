/** Sources and sinks with a real registry. */
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'

import { defineSink, defineSource, type SinkRecord, type SourceRecord } from '../../../../connect/api.ts'
import { decimalSchema } from '../../../../connect/convert/decimal.ts'
import type { Schema, Value } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { registryOf } from '../../../../connect/convert/registry/connection.ts'
import { avro, DataError, jsonSchema, protobuf, SchemaRegistry } from '../../../../schemas/api.ts'
import { StreamsBuilder, TestDriver } from '../../../../streams/api.ts'
import { runOurs } from '../../../cli/harness/in-process.ts'
import { startTestRegistry, type TestRegistry } from '../../../support/registry.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { recordsOf } from '../../support/records-of.ts'
import { WorkerScene } from '../../support/worker-scene.ts'

// The registry stops before its broker.
afterAll(async () => {
  server.closeAllConnections()
  server.close()
  await registry.stop()
})

const scene = new WorkerScene()
let registry: TestRegistry
beforeAll(async () => void (registry = await startTestRegistry(scene.bootstrap)), 60_000)
afterEach(() => void (door.isAway = false))

/** Stands before the registry. While it is away, it asks for a long pause, so that each call gives up at once. */
const door = { isAway: false, url: '', logins: [] as (string | undefined)[] }
const server = createServer((asked, answer) => {
  door.logins.push(asked.headers.authorization)
  if (door.isAway) answer.writeHead(503, { 'retry-after': '60' }).end()
  else
    asked.pipe(
      request(
        registry.url + asked.url,
        { method: asked.method, headers: { 'content-type': 'application/json' } },
        (reply) => reply.pipe(answer.writeHead(reply.statusCode!)),
      ),
    )
})
beforeAll(async () => {
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  door.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
})

const schemaOf = (type: 'int32' | 'string'): Schema => ({
  type: 'struct',
  name: 'shop.Order',
  fields: [{ name: 'id', schema: { type } }],
})
const order = (id: number): Omit<SourceRecord, 'topic'> => ({
  key: id,
  keySchema: { type: 'int32' },
  value: { id },
  valueSchema: schemaOf('int32'),
})

/** A source writes the records to the topic, and a sink reads them. Both tolerate bad records. */
async function start(topic: string, converter: string, records: readonly Omit<SourceRecord, 'topic'>[]) {
  const seen: SinkRecord[] = []
  const source = defineSource({
    name: 'List',
    async *read({ offsets }) {
      for (const [at, record] of records.entries())
        if (at > Number(offsets.get({})?.['at'] ?? -1)) yield { topic, ...record, offset: { at } }
    },
  })
  const sink = defineSink({ name: 'Collect', write: async (batch) => void seen.push(...batch) })
  const { rest } = await scene.worker('standalone', { 'schema.registry.url': door.url }, [source, sink])
  const keys = { 'key.converter': converter, 'value.converter': converter, 'errors.tolerance': 'all' }
  const letters = {
    'errors.deadletterqueue.topic.name': `${topic}.dead`,
    'errors.deadletterqueue.topic.replication.factor': '1',
  }
  const says = (name: string, text: string) =>
    waitUntil(async () => JSON.stringify(await rest.tasks(name)).includes(text), `${name} says: ${text}`)
  return {
    says,
    seen,
    source: (more: Properties = {}) =>
      rest.put(`to-${topic}`, { 'connector.class': 'List', ...keys, ...more }),
    sink: (more: Properties = {}) =>
      rest.put(`from-${topic}`, {
        'connector.class': 'Collect',
        topics: topic,
        ...keys,
        ...letters,
        ...more,
      }),
    received: async (count: number) => {
      await waitUntil(() => seen.length >= count, `the sink has ${count} records`)
      return seen.map(({ key, value }) => [key, value])
    },
  }
}

test.each([
  ['avro', 'io.confluent.connect.avro.AvroConverter'],
  ['proto', 'io.confluent.connect.protobuf.ProtobufConverter'],
  ['json', 'io.confluent.connect.json.JsonSchemaConverter'],
])("records and tombstones go through %s and the worker's registry", async (topic, converter) => {
  const { source, sink, received } = await start(topic, converter, [order(1), { ...order(2), value: null }])
  await source()
  await sink()
  expect(await received(2)).toEqual([
    [1, { id: 1 }],
    [2, null],
  ])
  expect((await registry.ask('GET /subjects')).body).toEqual(
    expect.arrayContaining([`${topic}-key`, `${topic}-value`]),
  )
})

test('tasks wait for a registry that is away, and only bad records become dead letters', async () => {
  const { source, sink, says, received } = await start('away', 'AvroConverter', [order(1), order(2)])
  await scene.produce('away', ['plain', Buffer.of(0, 0, 1, 0, 0, 2)])
  door.isAway = true
  await source()
  await says('to-away', 'The task waits')
  door.isAway = false
  await scene.values('away', 4)
  door.isAway = true
  await sink()
  await says('from-away', 'The task waits')
  door.isAway = false
  expect(await received(2)).toEqual([
    [1, { id: 1 }],
    [2, { id: 2 }],
  ])
  expect(await recordsOf(scene.bootstrap, 'away.dead')).toHaveLength(2)
})

test('a refused schema stops the source, which goes on once the registry takes it', async () => {
  const changed = { ...order(2), value: { id: 'b' }, valueSchema: schemaOf('string') }
  const { source, sink, says, received } = await start('changes', 'AvroConverter', [order(1), changed])
  await source()
  await says('to-changes', 'value.converter cannot write to the topic changes')
  await says('to-changes', 'with PUT /config/changes-value.')
  await registry.ask('PUT /config/changes-value', { compatibility: 'NONE' })
  await sink()
  expect(await received(2)).toEqual([
    [1, { id: 1 }],
    [2, { id: 'b' }],
  ])
})

test('Protobuf keeps the number of each column, and gives no number twice', async () => {
  const rowOf = (names: string): Omit<SourceRecord, 'topic'> => ({
    value: Object.fromEntries(names.split('').map((name) => [name, name])),
    valueSchema: {
      type: 'struct',
      name: 'shop.Row',
      fields: names.split('').map((name) => ({ name, schema: { type: 'string' } })),
    },
  })
  const { source } = await start('numbers', 'ProtobufConverter', ['abc', 'ac', 'a', 'da'].map(rowOf))
  await source()
  await scene.values('numbers', 4)
  const numbersIn = async (version: number) =>
    (await registry.ask(`GET /subjects/numbers-value/versions/${version}`)).body.schema.match(/\w = \d/g)
  expect(await Promise.all([2, 4].map(numbersIn))).toEqual([
    ['a = 1', 'c = 3'],
    ['d = 4', 'a = 1'],
  ])
})

test('JSON Schema goes on after a column is added or dropped, and its objects stay open', async () => {
  const rowOf = (names: string[]): Omit<SourceRecord, 'topic'> => {
    const fields = names.map((name) => ({ name, schema: { type: 'string', optional: true } as const }))
    const after: Schema = { type: 'struct', optional: true, fields }
    return {
      value: { after: null },
      valueSchema: { type: 'struct', fields: [{ name: 'after', schema: after }] },
    }
  }
  const { source } = await start('columns', 'JsonSchemaConverter', [['a'], ['a', 'b'], ['b']].map(rowOf))
  await source()
  await scene.values('columns', 3)
  const { schema } = (await registry.ask('GET /subjects/columns-value/versions/2')).body
  expect(schema).not.toContain('additionalProperties')
  await registry.ask('PUT /config/columns-value', { compatibilityPolicy: 'STRICT' })
  const strict = await registry.ask('POST /compatibility/subjects/columns-value/versions/1', {
    schema,
    schemaType: 'JSON',
  })
  expect(strict.body).toEqual({ is_compatible: false })
})

test.each(['Avro', 'Protobuf', 'JsonSchema'])(
  '%s does not write a time with a version in another unit',
  async (format) => {
    const rowOf = (unit: string): Omit<SourceRecord, 'topic'> => ({
      value: { at: 1 },
      valueSchema: {
        type: 'struct',
        fields: [{ name: 'at', schema: { type: 'int64', name: `io.debezium.time.${unit}` } }],
      },
    })
    const records = [rowOf('Timestamp')]
    const { source, says } = await start(`unit${format}`, `${format}Converter`, records)
    await source()
    expect(await scene.values(`unit${format}`, 1)).toHaveLength(1)
    records.push(rowOf('MicroTimestamp'))
    await source({
      'value.converter.auto.register.schemas': 'false',
      'value.converter.use.latest.version': 'true',
    })
    await says(`to-unit${format}`, 'milliseconds, which is a different unit')
  },
)

describe.each([
  ['Avro', avro],
  ['Protobuf', protobuf],
  ['JsonSchema', jsonSchema],
])('after a migration of a column in %s', (format, serdeOf) => {
  const time = (unit: string): Schema => ({ type: 'int64', name: `io.debezium.time.${unit}` })
  const REFUSED = 'refused'

  /** The old version has the first value, and the new one the others. Returns what each reader gets. */
  async function migrated(name: string, [old, fresh]: [Schema, Schema], values: Value[]) {
    const topic = name + format
    const { source, sink, received, seen } = await start(
      topic,
      `${format}Converter`,
      values.map((a, at) => ({
        value: { a },
        valueSchema: {
          type: 'struct',
          name: 'shop.Row',
          fields: [{ name: 'a', schema: at === 0 ? old : fresh }],
        },
      })),
    )
    await source()
    await sink()
    await received(values.length)
    expect(seen.map(({ value, valueSchema }) => [value, valueSchema])).toMatchObject(
      values.map((a, at) => [{ a }, { fields: [{ schema: at === 0 ? old : fresh }] }]),
    )
    const records = await recordsOf(scene.bootstrap, topic)
    const client = new SchemaRegistry({ urls: registry.url })
    const [first, second] = await Promise.all(
      [1, 2].map(async (version) => {
        const { schema } = (await registry.ask(`GET /subjects/${topic}-value/versions/${version}`)).body
        return serdeOf<{ a: unknown }>(client, { schema })
      }),
    )
    const refused = (error: unknown) => (error instanceof DataError ? REFUSED : error)
    const readWith = (serde: typeof first) =>
      Promise.all(records.map(({ value }) => serde!.deserialize(value).then((row) => row!.a, refused)))
    const { stdout } = await runOurs(
      `kafka-console-consumer --bootstrap-server ${scene.bootstrap} --topic ${topic} --from-beginning --schemas --schema-registry ${registry.url} --exit-at-end`,
    )
    return { first: first!, second: second!, read: [await readWith(first), await readWith(second)], stdout }
  }

  test('no reader takes one unit for another', async () => {
    const schemas: [Schema, Schema] = [time('Timestamp'), time('MicroTimestamp')]
    const { first, second, read, stdout } = await migrated('units', schemas, [5, 7000, 7001])
    expect(read).toEqual([
      [5, 7, REFUSED],
      [5000, 7000, 7001],
    ])
    expect(stdout).toBe('{"a":5}\n{"a":7000}\n{"a":7001}\n')

    const builder = new StreamsBuilder()
    builder.stream('in', { value: first }).to('out', { value: first })
    const driver = await TestDriver.open(builder.build(), { topics: { in: { value: second } } })
    driver.input('in').pipe({ a: 7000 })
    expect(driver.output('out').readAll()).toMatchObject([{ value: { a: 7 } }])
    expect(() => driver.input('in').pipe({ a: 7001 })).toThrow('cannot be converted')
    driver.close()
  })

  test('no reader takes one scale for another', async () => {
    const digits = ['1.50', '2.5001']
    const { read, stdout } = await migrated('scales', [decimalSchema(2), decimalSchema(4)], digits)
    // JSON Schema has the unscaled bytes, in Base64.
    const [isBytes, bytes] = [format === 'JsonSchema', ['AJY=', 'Yak=']]
    expect(read).toEqual(
      isBytes
        ? [
            [bytes[0], REFUSED],
            [REFUSED, bytes[1]],
          ]
        : [digits, digits],
    )
    for (const text of isBytes ? bytes : digits) expect(stdout).toContain(text)
  })
})

test("a source may write with the latest version of its record's subject", async () => {
  const fields = [
    { name: 'id', type: 'long' },
    { name: 'note', type: 'string', default: '-' },
  ]
  await registry.register('latest-shop.Order', { type: 'record', name: 'Order', fields })
  const { source, sink, received } = await start('latest', 'AvroConverter', [order(1)])
  await source({
    'value.converter.auto.register.schemas': 'false',
    'value.converter.use.latest.version': 'true',
    'value.converter.value.subject.name.strategy':
      'io.confluent.kafka.serializers.subject.TopicRecordNameStrategy',
  })
  await sink()
  expect(await received(1)).toEqual([[1, { id: 1, note: '-' }]])
})

test('a conversion that loses data stops source and sink, although they tolerate bad records, until it is allowed', async () => {
  const allowed = { 'value.converter.allow.lossy.conversions': 'true' }
  const tags: Schema = { type: 'array', items: { type: 'string' }, optional: true }
  const valueSchema: Schema = { type: 'struct', name: 'Tagged', fields: [{ name: 'tags', schema: tags }] }
  const written = await start('nulls', 'ProtobufConverter', [{ value: { tags: null }, valueSchema }])
  await written.source()
  await written.says('to-nulls', 'value.converter.allow.lossy.conversions=true')
  await written.source(allowed)
  await written.sink()
  expect((await written.received(1))[0]![1]).toEqual({ tags: [] })

  const schema = { type: 'object', properties: { a: { type: 'integer' } } }
  const id = await new SchemaRegistry({ urls: registry.url }).register('extra-value', {
    type: 'JSON',
    text: JSON.stringify(schema),
    references: [],
  })
  await scene.produce('extra', [Buffer.concat([Buffer.of(0, 0, 0, 0, id), Buffer.from('{"a":1,"b":2}')])])
  const extra = { topics: 'extra', 'value.converter': 'JsonSchemaConverter' }
  await written.sink(extra)
  await written.says('from-nulls', 'would lose data')
  await written.sink({ ...extra, ...allowed })
  await written.says('from-nulls', 'had members')
  expect((await written.received(2)).at(-1)![1]).toEqual({ a: 1 })
})

test("the task's login goes only to the worker's registry", async () => {
  async function loginWith(workersUrl: string, properties: Properties): Promise<string> {
    const clientProperties = {
      'bootstrap.servers': scene.bootstrap,
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': 'PLAIN',
      'sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required username="task" password="a";',
    }
    const context = { properties, workerProperties: { 'schema.registry.url': workersUrl }, clientProperties }
    await (await registryOf(context, 'value')).subjects()
    return atob(door.logins.at(-1)?.slice('Basic '.length) ?? '')
  }
  expect(await loginWith(door.url, {})).toBe('task:a')
  expect(await loginWith(door.url, { 'basic.auth.user.info': 'own:b' })).toBe('own:b')
  expect(await loginWith(registry.url, { 'schema.registry.url': door.url })).toBe('')
})
