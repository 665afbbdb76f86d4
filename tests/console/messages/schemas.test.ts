/** Records with schemas through a whole console, on a cluster with logins and ACLs. */
import { createAcls } from '../../../client/admin/acls.ts'
import { alterPasswords, salted } from '../../../client/admin/users.ts'
import {
  exportRecords,
  type Filter,
  type Hit,
  produceRecord,
  readRecord,
  searchRecords,
  tailRecords,
} from '../../../console/api/messages.ts'
import { getSubject, getTopicSchemas, listSubjects } from '../../../console/api/schemas.ts'
import { avro, SchemaRegistry } from '../../../schemas/api.ts'
import { avroOrder, FORMATS, LARGE_ID, NOTE, useGate } from '../../schemas/serdes/samples.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { startTestRegistry, type TestRegistry } from '../../support/registry.ts'
import { startTestConsole, type TestConsole } from '../../support/test-console.ts'
import { Scene, text } from './scene.ts'

let web: TestConsole
let server: TestRegistry
let registry: SchemaRegistry
afterAll(() => Promise.all([web.stop(), server.stop()]))
const scene = new Scene(
  { ...saslSettings(), 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' },
  { login: ADMIN },
)
const gate = useGate(() => server.url)

beforeAll(async () => {
  const rule = {
    resourceType: 'Topic',
    patternType: 'prefixed',
    principal: 'User:anna',
    host: '*',
    permission: 'allow',
  } as const
  await alterPasswords(scene.cluster, 'anna', [{ set: await salted('SCRAM-SHA-512', 'of anna') }])
  await createAcls(scene.cluster, [
    { ...rule, resourceName: 'own', operation: 'all' },
    { ...rule, resourceName: 'written', operation: 'write' },
  ])
  // This registry lets everybody read everything, as many others do.
  server = await startTestRegistry('', {
    kafka: { bootstrap: scene.bootstrap, login: ADMIN },
    logins: 'none',
  })
  registry = new SchemaRegistry({ urls: server.url })
  web = await startTestConsole({
    bootstrap: scene.bootstrap,
    secure: ADMIN,
    settings: {
      kafka: {
        'bootstrap.servers': scene.bootstrap,
        'security.protocol': 'SASL_PLAINTEXT',
        'schema.registry.url': gate.url,
      },
      web: { accounts: [{ name: 'anna', role: 'administrator' }] },
    },
  })
  expect(await web.logIn('anna', 'of anna')).toMatchObject({ hasSchemas: true })
  await web.allowChanges()
})

async function search(topic: string, filter: Filter = {}) {
  const items = await web.items(searchRecords, { topic, order: 'oldest', ...filter })
  const hits = items.flatMap((item) => item.hits)
  return { ...items.at(-1)!, hits, offsets: hits.map(({ offset }) => offset) }
}

test.each(FORMATS)('$name is produced, shown, searched and exported', async ({ name, serdeOf, schema }) => {
  const topic = `own-${name}`
  const serde = serdeOf(registry, { schema })
  await scene.topic(
    { name: topic },
    [{ value: await serde.serialize(topic, { id: LARGE_ID - 1n, city: 'Ulm' }) }],
    { compression: 'gzip' },
  )
  const { id, type } = (await web.call(getTopicSchemas, { topic })).value!
  const produce = (json: string) =>
    web.call(produceRecord, { topic, key: null, value: { schemaId: id, json }, headers: [] })
  await expect(produce('{"id":true,"city":"Köln"}')).rejects.toMatchObject({
    code: 'invalid',
    message: expect.stringContaining('id'),
  })
  await produce(`{"id":${LARGE_ID},"city":"Köln"}`)

  const json = expect.stringMatching(`^{"id":"?${LARGE_ID}"?,"city":"Köln"}$`)
  const shown = { value: { schema: { id, type, json, isCut: false } } }
  for (const filter of [
    { text: '"city": "Köln"' },
    { expression: 'city.*Köl' },
    { field: { path: 'id', value: String(LARGE_ID) } },
  ])
    expect(await search(topic, filter)).toMatchObject({ hits: [shown], offsets: [1], skipsNonJson: false })
  expect(
    JSON.parse((await web.items(readRecord, { topic, partition: 0, offset: 1 })).join('')),
  ).toMatchObject(shown)
  const file = await web.download(exportRecords, { topic, format: 'jsonl', text: 'Köln' })
  expect(JSON.parse(file.text)).toMatchObject({ value: json, valueEncoding: `${type.toLowerCase()}:${id}` })
  expect(gate.requests[0]!.headers.authorization).toBe(`Basic ${btoa('anna:of anna')}`)
})

test('a tail decodes a schema that is newer than the tail, and a key is found by its JSON', async () => {
  const topic = await scene.topic({ name: 'own-live' })
  const tail = web.stream(tailRecords, { topic, key: text('anna') })
  await tail.next()
  const encode = await avro(registry, { schema: '"string"', part: 'key' }).encoderFor(topic)
  await scene.write(
    topic,
    ['bert', 'anna'].map((key) => ({ key: encode(key), value: 'plain' })),
  )
  const hits: Hit[] = []
  for await (const item of tail) if (hits.push(...item.hits) > 0) break
  expect(hits).toMatchObject([{ offset: 1, key: { schema: { json: '"anna"' } } }])
})

test('records that do not decode are shown with the reason, and a search and its export say that it may miss them', async () => {
  const good = await avro(registry, { schema: avroOrder() }).serialize('own-bad', { id: 1, city: 'Ulm' })
  const values = [good, good.subarray(0, -1), Buffer.from([0, 1, 2, 3, 4, 5])]
  const topic = await scene.topic(
    { name: 'own-bad' },
    values.map((value) => ({ value })),
  )
  const having = (words: string) => ({ value: { schema: { problem: expect.stringContaining(words) } } })
  expect((await search(topic)).hits).toMatchObject([
    {},
    having('do not fit'),
    having('no schema with this id'),
  ])
  const field = { path: 'id', value: '1' }
  expect(await search(topic, { field })).toMatchObject({
    offsets: [0],
    undecoded: expect.stringContaining('do not fit'),
  })
  expect((await web.download(exportRecords, { topic, format: 'jsonl', field })).text).toMatch(
    /\n{"error":"Some records are not decoded.*\n$/,
  )
  gate.fault = 503
  expect(await search(topic, { field })).toMatchObject({
    offsets: [],
    undecoded: expect.stringContaining('does not answer'),
  })
})

test('a visitor gets only the subjects of topics that she may read', async () => {
  await scene.topic({ name: 'written' })
  for (const subject of ['written-value', 'hidden-key', 'shop.Order', 'own-future-value'])
    await server.register(subject, avroOrder())
  const rows = await web.call(listSubjects, {})
  expect(rows).toContainEqual({ name: 'own-future-value', topic: null })
  expect(rows.filter(({ name }) => !name.startsWith('own'))).toEqual([])
  for (const name of ['written-value', 'hidden-key', 'shop.Order'])
    await expect(web.call(getSubject, { name })).rejects.toMatchObject({ code: 'forbidden' })
  await expect(web.call(getTopicSchemas, { topic: 'written' })).rejects.toMatchObject({ code: 'forbidden' })
})

test('a version has its differences from another one, and who can read whom', async () => {
  const name = 'own-grown-value'
  await server.register(name, avroOrder({ name: 'gone', type: 'int' }))
  await server.register(name, avroOrder(NOTE))
  const { comparison, ...detail } = await web.call(getSubject, { name })
  expect(detail).toMatchObject({ version: 2, versions: [1, 2], compatibility: 'BACKWARD' })
  expect(comparison!.lines!.filter(([mark]) => mark !== ' ')).toEqual([
    ['-', expect.stringContaining('gone')],
    ['+', expect.stringContaining('note')],
  ])
  expect(comparison!.problems).toEqual({ reading: [], beingRead: [expect.stringContaining('gone')] })
  await expect(web.call(getSubject, { name, version: 3 })).rejects.toMatchObject({ code: 'missing' })
  await server.ask(`PUT /config/${name}`, { compatibilityPolicy: 'LENIENT' })
  for (const unit of ['millis', 'micros'])
    await server.register(
      name,
      avroOrder({ name: 'at', type: { type: 'long', logicalType: `timestamp-${unit}` }, default: 0 }),
    )
  expect((await web.call(getSubject, { name })).comparison!.problems!.reading).toEqual([
    expect.stringContaining("Java's reader does not convert"),
  ])
})
