/** Files of the registry's topic are removed from all three replicas. */
import { readdirSync, rmSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'

import { alterConfigs } from '../../../client/admin/configs.ts'
import { createTopics, deleteTopics } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/api.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { rewrite } from '../../../schemas/registry/rewrite.ts'
import { Store } from '../../../schemas/registry/store.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { fixed, startTestRegistry, type TestRegistry } from '../../support/registry.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'

jest.setTimeout(180_000)

const IDS = [1, 2, 3]
const brokers = new InProcessCluster(tempFolder()('cluster'))
const running = new Set<TestRegistry>()
let admin: Cluster

async function registryOn(topic: string): Promise<TestRegistry> {
  const registry = await startTestRegistry(brokers.address(1), { topic, timeoutMs: 60_000 })
  running.add(registry)
  return registry
}

async function stop(registry: TestRegistry): Promise<void> {
  running.delete(registry)
  await registry.stop()
}

/** Each segment takes two of these schemas. */
const large = (size: number) => ({ type: 'fixed', name: 'F', size, doc: 'x'.repeat(400_000) })

/** Registers s1 to s5 with the ids 1 to 5, in three segments. */
async function filled(
  topic: string,
  after?: (registry: TestRegistry, size: number) => Promise<void>,
): Promise<TestRegistry> {
  const configs = {
    'cleanup.policy': 'compact',
    'segment.bytes': '1048576',
    'min.compaction.lag.ms': '3600000',
  }
  await createTopics(admin, [{ name: topic, partitions: 1, replicationFactor: 3, configs }])
  const registry = await registryOn(topic)
  await registry.ask('PUT /config/s1', { compatibility: 'FULL' })
  await registry.ask('PUT /mode/frozen', { mode: 'READONLY' })
  for (const size of [1, 2, 3, 4, 5]) {
    await registry.register(`s${size}`, large(size))
    await after?.(registry, size)
  }
  return registry
}

async function removeSegments(topic: string, ...indexes: number[]): Promise<void> {
  await brokers.stop()
  for (const id of IDS) {
    const folder = path.join(brokers.logDir(id), `${topic}-0`)
    const segments = readdirSync(folder)
      .filter((name) => name.endsWith('.log'))
      .sort()
    expect(segments.length).toBeGreaterThanOrEqual(3)
    for (const index of indexes) rmSync(path.join(folder, segments[index]!))
  }
  await brokers.start(...IDS)
}

const subjectsAt = async (registry: TestRegistry) => String((await registry.ask('GET /subjects')).body)
const healthAt = async (registry: TestRegistry) => (await registry.ask('GET /health')).body
const contentAt = (registry: TestRegistry) =>
  Promise.all(
    ['/schemas?deleted=true', '/config/s1', '/mode/frozen'].map((one) => registry.ask(`GET ${one}`)),
  )

beforeAll(async () => {
  await brokers.start(...IDS)
  admin = new Cluster({ bootstrap: brokers.address(1) })
})
afterEach(() => Promise.all([...running].map(stop)))
afterAll(async () => {
  admin.close()
  await brokers.stop()
})

test.each([
  ['oldest', [0]],
  ['all', [0, 1, 2]],
])('running registries write the schemas again after %s segments were removed', async (topic, indexes) => {
  const [first, second] = [await filled(topic), await registryOn(topic)]
  await first.ask('DELETE /subjects/s2')
  const before = await contentAt(second)
  await removeSegments(topic, ...indexes)

  const restarted = await registryOn(topic)
  await waitUntil(async () => (await healthAt(restarted)).status === 'ready', 'the topic is whole again')
  await Promise.all([stop(first), stop(second)])
  expect(await contentAt(await registryOn(topic))).toEqual(before)
  expect(await restarted.register('s6', fixed(6))).toBeGreaterThan(5)
})

test('`schemas rewrite` fills a gap, also with deletions, and a restarted registry undoes nothing', async () => {
  const registry = await filled('gap', async (one, size) => {
    if (size !== 3) return
    await one.ask('PUT /config/s1', { compatibility: 'NONE' })
    for (const query of ['', '?permanent=true']) await one.ask(`DELETE /subjects/s2${query}`)
  })
  const before = await contentAt(registry)
  await removeSegments('gap', 1)
  const restarted = await registryOn('gap')
  await waitUntil(async () => (await subjectsAt(restarted)) === 's1,s2,s5', 'it has read what is left')
  expect((await restarted.ask('POST /rewrite', {})).body).toEqual({ records: 0, isWhole: true })
  expect((await registry.ask('POST /rewrite', {})).body).toEqual({ records: 5, isWhole: true })
  for (const one of [restarted, await registryOn('gap')]) expect(await contentAt(one)).toEqual(before)
})

test('a registry that has missed some of the lost records keeps and writes the others', async () => {
  const writer = await filled('behind')
  const store = new Store(admin, { topic: 'behind', timeoutMs: 60_000 }, silentLogger)
  await store.follower.catchUp()
  await writer.register('missed', fixed(9))
  await stop(writer)
  await removeSegments('behind', 0, 1, 2)
  await waitUntil(
    () =>
      store.follower.catchUp().then(
        () => !store.follower.copy.isWhole,
        () => false,
      ),
    'it has skipped',
  )
  expect(await rewrite(store)).toEqual({ records: 7, isWhole: false })
  const restarted = await registryOn('behind')
  expect([await subjectsAt(restarted), (await healthAt(restarted)).status]).toEqual([
    's1,s2,s3,s4,s5',
    'only reads',
  ])
})

test.each([
  ['some', [0], 's3,s4,s5'],
  ['none', [0, 1, 2], ''],
])('with %s of the schemas left, it only reads until `schemas rewrite`', async (topic, indexes, left) => {
  await stop(await filled(topic))
  await removeSegments(topic, ...indexes)
  const [first, second] = [await registryOn(topic), await registryOn(topic)]
  expect(await subjectsAt(first)).toBe(left)
  expect(await healthAt(first)).toMatchObject({ status: 'only reads', unreadable: [{ isDeleted: true }] })
  await expect(first.register('s1', fixed(1))).rejects.toThrow(
    /offsets 0 to \d+ of .* schemas rewrite --accept-loss$/,
  )

  expect((await first.ask('POST /rewrite', {})).body).toEqual({ records: 0, isWhole: false })
  await first.ask('POST /rewrite?acceptLoss=true', {})
  expect(await second.register('s1', fixed(1))).toBeGreaterThan(5)
  expect(await healthAt(await registryOn(topic))).toMatchObject({ status: 'ready', unreadable: [] })
})

test('all registries follow a topic that was deleted after the loss', async () => {
  const topic = 'deleted'
  const first = await filled(topic)
  await removeSegments(topic, 0, 1, 2)
  await first.ask('GET /subjects')
  const changes = [{ name: 'schemas.guard', operation: 'set' as const, value: 'false' }]
  await alterConfigs(admin, [{ type: 'topic', name: topic, changes }])
  expect((await deleteTopics(admin, [topic]))[0]!.error).toBeUndefined()
  await (await registryOn(topic)).register('new', fixed(1))
  expect(await subjectsAt(first)).toBe('new')
})
