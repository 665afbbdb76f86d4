/** Registries beside one broker in this process. Each test has a topic of its own. */
import { cpSync, rmSync } from 'node:fs'

import { EPOCH_MARGIN } from '../../../broker/metadata/margins.ts'
import { alterConfigs } from '../../../client/admin/configs.ts'
import { deleteRecords } from '../../../client/admin/records.ts'
import { createPartitions, createTopics, deleteTopics } from '../../../client/admin/topic-changes.ts'
import { Cluster, Consumer, Producer } from '../../../client/api.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { EPOCHS_OF_A_RESTORE } from '../../../schemas/registry/ids.ts'
import { importSchemas } from '../../../schemas/registry/import.ts'
import { Leader } from '../../../schemas/registry/topic.ts'
import { SchemaRegistry } from '../../../schemas/serdes/registry-client.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { fixed, startTestRegistry, type TestRegistry } from '../../support/registry.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { jest } from '@jest/globals'

const newPath = tempFolder()
const brokers = new InProcessCluster(newPath('cluster'), {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'group.initial.rebalance.delay.ms': '0',
})
const running: TestRegistry[] = []
let admin: Cluster

async function registryOn(topic: string, more = {}): Promise<TestRegistry> {
  running.push(await startTestRegistry(brokers.address(1), { topic, timeoutMs: 60_000, ...more }))
  return running.at(-1)!
}
const offer = (registry: TestRegistry, size: number) =>
  registry.ask(`POST /subjects/s${size}/versions`, { schema: fixed(size) })

/** Writes as another program does. */
async function write(
  topic: string,
  ...records: [key: string, value: object | string | null][]
): Promise<void> {
  const producer = new Producer(admin)
  const text = (value: object | string | null) =>
    value && typeof value === 'object' ? JSON.stringify(value) : value
  await producer.sendAll(records.map(([key, value]) => ({ topic, key, value: text(value) })))
  await producer.close()
}

async function recordsOf(topic: string): Promise<[string, string | undefined][]> {
  const consumer = new Consumer(admin, { autoOffsetReset: 'earliest' })
  consumer.assign([{ topic, partition: 0 }])
  const records = await consumer.poll({ timeoutMs: 60_000 })
  await consumer.close()
  return records.map(({ key, value }) => [String(key), value?.toString()])
}

beforeAll(async () => {
  await brokers.start(1)
  admin = new Cluster({ bootstrap: brokers.address(1) })
})
afterEach(async () => {
  jest.restoreAllMocks()
  await Promise.all(running.splice(0).map((one) => one.stop()))
})
afterAll(async () => {
  admin.close()
  await brokers.stop()
})

test('two registries that write at once give each id once, and each reads what the other has answered', async () => {
  const [a, b] = [await registryOn('race'), await registryOn('race')]
  await a.register('first', fixed(100))
  const sizes = Array.from({ length: 20 }, (_, index) => index + 1)
  const ids = await Promise.all(sizes.map((size) => (size % 2 ? a : b).register(`s${size}`, fixed(size))))
  expect(ids.toSorted((x, y) => x - y)).toEqual(sizes.map((size) => size + 1))
  expect((await a.ask('GET /subjects')).body).toHaveLength(21)
  expect((await b.ask(`GET /schemas/ids/${await a.register('last', fixed(99))}`)).body.schema).toBe(fixed(99))
  expect((await recordsOf('race'))[0]).toEqual([
    '{"keytype":"SCHEMA","subject":"first","version":1,"magic":1}',
    JSON.stringify({ subject: 'first', version: 1, id: 1, schema: fixed(100), deleted: false }),
  ])
})

test('a deletion whose acknowledgement is lost is answered as done', async () => {
  const registry = await registryOn('lost-answer')
  await registry.register('s', fixed(1))
  jest.spyOn(Leader.prototype, 'append').mockImplementationOnce(async function (this: Leader, ...given) {
    await this.append(...given)
    throw new KafkaError('REQUEST_TIMED_OUT')
  })
  expect(await registry.ask('DELETE /subjects/s')).toEqual({ status: 200, body: [1] })
})

test('it only reads if the leader does not check where its log ends', async () => {
  const registry = await registryOn('older-broker')
  await registry.register('s1', fixed(1))
  jest.spyOn(Leader.prototype, 'checksLogEnd').mockResolvedValue(false)
  expect((await offer(registry, 1)).body).toEqual({ id: 1 })
  expect((await offer(registry, 2)).body.message).toContain('is read-only')
})

test('an id is not given again after the log has lost its end, and known ids are served without a broker', async () => {
  const registry = await registryOn('cut')
  await registry.register('s1', fixed(1))
  const [folder, copy] = [`${brokers.logDir(1)}/cut-0`, newPath('copy')]
  await brokers.stop()
  cpSync(folder, copy, { recursive: true })
  expect((await registry.ask('GET /schemas/ids/1')).body.schema).toBe(fixed(1))
  expect((await offer(registry, 1)).body).toEqual({ id: 1 })
  await brokers.start(1)
  const lost = await registry.register('s2', fixed(2))
  await brokers.stop()
  rmSync(folder, { recursive: true })
  cpSync(copy, folder, { recursive: true })
  await brokers.start(1)

  expect(await (await registryOn('cut')).register('s3', fixed(3))).toBeGreaterThan(lost)
  const agrees = async () => String((await registry.ask('GET /subjects')).body) === 's1,s3'
  await waitUntil(agrees, 'the first registry has dropped what the log has lost')
  expect(EPOCHS_OF_A_RESTORE).toBe(EPOCH_MARGIN)
})

test('the brokers guard the topic from the first schema on, until an operator says otherwise', async () => {
  const name = 'guarded'
  const set = async (key: string, value?: string) => {
    const changes = [
      value === undefined
        ? { name: key, operation: 'delete' as const }
        : { name: key, operation: 'set' as const, value },
    ]
    return (await alterConfigs(admin, [{ type: 'topic', name, changes }]))[0]!.error
  }
  await createTopics(admin, [{ name }])
  const registry = await registryOn(name)
  await registry.register('s1', fixed(1))
  const refusals = [
    (await deleteTopics(admin, [name]))[0]!.error,
    (await createPartitions(admin, [{ name, count: 2 }]))[0]!.error,
    (await deleteRecords(admin, [{ topic: name, partition: 0, offset: 1 }]))[0]!.error,
    await set('cleanup.policy', 'compact,delete'),
    await set('cleanup.policy'),
    await set('backup.enable', 'false'),
    await set('schemas.guard'),
    await set('schemas.reserved.id', '1'),
  ]
  expect(refusals.map((error) => error?.error)).toEqual(refusals.map(() => 'POLICY_VIOLATION'))
  expect(refusals[0]!.text).toContain('--topic guarded --add-config schemas.guard=false')

  await set('schemas.guard', 'false')
  await registry.register('s2', fixed(2))
  expect((await deleteTopics(admin, [name]))[0]!.error).toBeUndefined()
  const fresh = await registryOn(name)
  expect(await fresh.register('s3', fixed(3))).toBe(101)
  expect((await fresh.ask('GET /schemas/ids/1')).status).toBe(404)

  const stranger = await registryOn('stranger')
  await stranger.register('theirs', fixed(9))
  const [source, ours] = [stranger, fresh].map(({ url }) => new SchemaRegistry({ urls: url }))
  expect(await importSchemas(source!, ours!)).toMatchObject({ added: 1, reusedIds: [1] })
})

test("the id of another program's schema is not given again, although it is unreadable and compacted away", async () => {
  const topic = 'plugin'
  const key = '{"keytype":"SCHEMA","subject":"x","version":1,"magic":1}'
  await write(topic, [key, { id: 42, schemaType: 'XML', schema: '<a/>' }])
  const registry = await registryOn(topic)
  await registry.ask('DELETE /unreadable/0')
  expect([...new Map(await recordsOf(topic)).values()]).toEqual([undefined, '{"id":42}'])
  expect(await registry.register('s1', fixed(1))).toBe(43)
})

test("a topic of Confluent's server has no guard before our registry writes to it", async () => {
  await write('_schemas', ['{"keytype":"NOOP","magic":0}', null])
  await registryOn('_schemas')
  expect((await deleteTopics(admin, ['_schemas']))[0]!.error).toBeUndefined()
})

test('it takes over the topic of another registry once that has stopped', async () => {
  const topic = 'taken'
  const odd = '{"subject":"s1","version":1,"magic":1,"keytype":"SCHEMA"}'
  const schema = JSON.stringify(JSON.parse(fixed(1)), null, 2)
  await write(
    topic,
    [odd, { subject: 's1', version: 1, id: 41, schema, deleted: false, guid: 'kept' }],
    ['{"keytype":"CONFIG","subject":null,"magic":0}', { compatibilityLevel: 'FULL' }],
    ['{"keytype":"CONTEXT","tenant":"default","context":".a","magic":0}', {}],
    ['{"keytype":"SCHEMA","subject":":.a:s","version":1,"magic":1}', { id: 41, schema: '"int"' }],
  )
  const other = new Consumer(admin, { groupId: 'schema-registry', autoCommit: true })
  other.subscribe([topic])
  await other.poll({ timeoutMs: 60_000 })
  const registry = await registryOn(topic)
  expect((await offer(registry, 1)).body).toEqual({ id: 41 })
  expect((await registry.ask('GET /config')).body).toEqual({ compatibilityLevel: 'FULL' })
  expect((await offer(registry, 2)).body.message).toContain('another kind of registry runs')

  await other.commit()
  await other.close()
  expect((await offer(registry, 2)).body).toEqual({ id: 42 })
  await registry.ask('DELETE /subjects/s1/versions/1')
  expect((await recordsOf(topic)).slice(-2)).toEqual([
    [odd, undefined],
    [expect.stringMatching(/^{"keytype":"SCHEMA"/), expect.stringContaining('"deleted":true,"guid":"kept"')],
  ])
})

test('an unreadable record stops changes and no reads, until it is discarded', async () => {
  const registry = await registryOn('broken')
  await registry.register('s1', fixed(1))
  await write(
    'broken',
    ['hello', 'world'],
    ['{"keytype":"SCHEMA","subject":"s1","version":1,"magic":1}', '{"id'],
  )
  expect((await offer(registry, 2)).body.message).toMatch(/offset 1 of broken: its key is not .* discard 1$/)
  expect((await registry.ask('GET /health')).body).toMatchObject({
    unreadable: [{ offset: 1 }, { offset: 2 }],
  })
  // `schemas discard` makes this call.
  for (const _ of [1, 2])
    await registry.ask(
      `DELETE /unreadable/${/schemas discard (\d+)$/.exec((await offer(registry, 2)).body.message)![1]}`,
    )
  expect((await offer(registry, 2)).body).toEqual({ id: 101 })
  expect((await registry.ask('GET /subjects')).body).toEqual(['s1', 's2'])
})

test('an import gets all subjects of a source that cuts its lists, and passes over ids that were deleted for good', async () => {
  const [source, target] = [await registryOn('paged'), await registryOn('whole')]
  for (const size of [1, 2, 3, 4]) await source.register(`s${size}`, fixed(size))
  for (const query of ['', '?permanent=true']) await source.ask(`DELETE /subjects/s4${query}`)
  const client = new SchemaRegistry({ urls: source.url })
  await importSchemas(
    { request: (method, path) => client.request(method, path.replace('/subjects?', '$&limit=2&')) },
    new SchemaRegistry({ urls: target.url }),
  )
  expect((await target.ask('GET /subjects')).body).toEqual(['s1', 's2', 's3'])
  expect(await target.register('s5', fixed(5))).toBe(5)
})

test('an import keeps ids and versions, can be repeated, and refuses a clash before it writes', async () => {
  const [source, target] = [await registryOn('source'), await registryOn('target')]
  const run = () =>
    importSchemas(new SchemaRegistry({ urls: source.url }), new SchemaRegistry({ urls: target.url }))
  await source.ask('PUT /config/a%2Fb', { compatibility: 'NONE' })
  for (const size of [1, 2]) await source.register('a/b', fixed(size))
  await source.register('user', '["null","F"]', { references: [{ name: 'F', subject: 'a/b', version: 2 }] })
  await source.register('gone', fixed(4))
  await source.ask('DELETE /subjects/a%2Fb/versions/1')
  await source.ask('DELETE /subjects/gone')

  expect(await run()).toMatchObject({ added: 4, present: 0, clashes: [], reusedIds: [] })
  for (const path of ['/schemas?deleted=true', '/config/a%2Fb'])
    expect(await target.ask(`GET ${path}`)).toEqual(await source.ask(`GET ${path}`))
  expect(await run()).toMatchObject({ added: 0, present: 4, differences: [] })
  await source.ask('PUT /config/a%2Fb', { compatibility: 'FULL' })
  await source.ask('DELETE /subjects/user')
  expect((await run()).differences).toEqual([
    'Version 1 of user is deleted only in the source. To follow it: DELETE /subjects/user/versions/1',
    'compatibilityLevel of a/b is FULL only in the source. To follow it: PUT /config/a%2Fb',
  ])

  await target.register('ours', fixed(5))
  await source.register('theirs', fixed(6))
  await source.register('harmless', fixed(7))
  expect((await run()).clashes).toEqual([expect.stringMatching(/theirs has the id 5, .* version 1 of ours/)])
  expect((await target.ask('GET /subjects')).body).toEqual(['a/b', 'ours', 'user'])
})

test('it warns of a compatible version that Java would misread', async () => {
  const { logger, lines } = recordingLogger()
  const registry = await registryOn('scales', { logger })
  const price = (scale: number) => ({ type: 'bytes', logicalType: 'decimal', precision: 9, scale })
  await registry.ask('PUT /config/prices', { compatibilityPolicy: 'LENIENT' })
  for (const scale of [2, 4]) await registry.register('prices', price(scale))
  expect(JSON.stringify(lines.filter(({ level }) => level === 'warn'))).toMatch(/in version 1.*in version 2/)
})

test("a number's spelling gives no second id", async () => {
  const registry = await registryOn('numbers')
  const ids = []
  for (const [at, number] of ['1.0E-5', '1e-05', '0.00001', '0.0001'].entries()) {
    const schema = `{"type":"record","name":"X","fields":[{"name":"i","type":"double","default":${number}}]}`
    ids.push((await registry.ask(`POST /subjects/s${at % 2}/versions`, { schema })).body)
  }
  expect(ids).toMatchObject([1, 1, 1, 2].map((id) => ({ id })))
})
