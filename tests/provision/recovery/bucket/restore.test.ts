import { existsSync, globSync, rmSync } from 'node:fs'
import process from 'node:process'

import { encodeDocument } from '../../../../broker/bucket/documents.ts'
import { manifestKey, METADATA_KEY, SECRETS_KEY, segmentKey } from '../../../../broker/bucket/layout.ts'
import type { Manifest } from '../../../../broker/bucket/manifest.ts'
import { readOwner } from '../../../../broker/bucket/owner.ts'
import { encodeWrappedKey } from '../../../../broker/encryption/wrapped-key.ts'
import { alterGroupOffsets, listGroupOffsets } from '../../../../client/admin/groups.ts'
import { InitProducerId } from '../../../../common/protocol/apis/init-producer-id.ts'
import { JoinGroup } from '../../../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../../../common/protocol/apis/leave-group.ts'
import { newPrivateKey, publicKeyOf } from '../../../../common/security/age.ts'
import { catchUp } from '../../../../provision/recovery/bucket/catch-up.ts'
import { checkBackup } from '../../../../provision/recovery/bucket/check-backup.ts'
import { listDeleted, purgeDeleted } from '../../../../provision/recovery/bucket/deleted-topics.ts'
import { restoreCluster } from '../../../../provision/recovery/bucket/restore-cluster.ts'
import { restoreTopic } from '../../../../provision/recovery/bucket/restore-topic.ts'
import { sealedText } from '../../../../provision/secrets/secrets-file.ts'
import { batchesIn, manifestIn } from '../../../support/bucket-content.ts'
import { MemoryBucket, reliably } from '../../../support/memory-bucket.ts'
import { textsIn } from '../../../support/records.ts'
import { RestoreScene } from '../../../support/restore-scene.ts'
import { slowTest } from '../../../support/slow-test.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const YES = { acceptLoss: false, takeOver: false, confirm: async () => {} }
const NO = { ...YES, confirm: () => Promise.reject(new Error('not confirmed')) }
const ORDERS = { topic: 'orders' }
const LONG_MS = 120_000
const newPath = tempFolder()
const ageKey = await newPrivateKey()
const publicKey = (await publicKeyOf(ageKey))!
const scenes: RestoreScene[] = []
let bucket: MemoryBucket

beforeEach(() => {
  process.env['BROKERKIT_AGE_KEY'] = ageKey
  bucket = new MemoryBucket()
})
afterEach(() => Promise.all(scenes.splice(0).map((scene) => scene.stop())))

function machines(...ids: number[]): RestoreScene {
  scenes.push(new RestoreScene(newPath('cluster'), bucket, publicKey, ids))
  return scenes.at(-1)!
}

/** `orders-0` has the records a and b, in one object each. The group `shop` has committed `offset`. */
async function withOrders(ids: number[], offset = 1, partitions = 1): Promise<RestoreScene> {
  const scene = await machines(...ids).start()
  await scene.client.createTopic('orders', {
    partitions,
    replicationFactor: ids.length,
    configs: { 'retention.ms': '-1' },
  })
  await alterGroupOffsets(scene.admin, 'shop', [{ ...ORDERS, partition: 0, offset, leaderEpoch: 0 }])
  for (const value of ['a', 'b']) {
    await scene.client.write('orders', 0, [value])
    await uploaded(scene)
  }
  return scene
}

function manifests(): Manifest[] {
  const keys = bucket.keys('topics/').filter((key) => key.endsWith('/0/manifest.json'))
  return keys.map((key) => manifestIn(bucket.objects, { topicId: key.split('/')[1]!, partition: 0 })!)
}

const orders = (): Manifest => manifests().find(({ topic }) => topic.name === 'orders')!
const uploaded = async ({ site }: RestoreScene) => expect((await catchUp(site)).lacks).toEqual([])
const change = (more: Partial<Manifest>, of = orders()) =>
  bucket.objects.set(manifestKey(of), encodeDocument({ ...of, ...more }))
const firstObject = (): string => segmentKey(orders(), orders().segments[0]!.name, '.log')

/** The restored leader takes a record, and adds it to the backup that it has found. */
async function expectGoesOn(scene: RestoreScene, values: string[]): Promise<void> {
  await scene.client.write('orders', 0, ['next'])
  expect(await scene.client.readAll('orders', 0)).toEqual([...values, 'next'])
  await uploaded(scene)
  const texts = batchesIn(bucket.objects, orders()).flatMap(({ bytes }) => textsIn(bytes))
  expect(texts.map((text) => text.split(':')[1])).toEqual([...values, 'next'])
}

/** Ends the first run before its first job, the next before its second job, and so on. */
async function interruptedEverywhere<T>(scene: RestoreScene, run: () => Promise<T>): Promise<T> {
  for (let allowed = 0; ; allowed++) {
    let left = allowed
    scene.beforeJob = () => (left-- > 0 ? undefined : Promise.reject(new Error('interrupted')))
    const result = await run().catch((error: Error) => expect(error.message).toBe('interrupted'))
    scene.beforeJob = () => {}
    if (result !== undefined) return result
  }
}

describe('a deleted topic', () => {
  test(
    'comes back with its last record, settings and group offsets, wherever the restore is interrupted',
    async () => {
      const scene = await withOrders([1, 2])
      await scene.client.write('orders', 0, ['c'])
      await scene.client.deleteTopic('orders')
      const { json } = await interruptedEverywhere(scene, () => restoreTopic(scene.site, ORDERS, YES))
      expect(json).toMatchObject({ ok: true, groups: ['shop'] })
      expect(await listGroupOffsets(scene.admin, 'shop')).toMatchObject([{ ...ORDERS, offset: 1 }])
      await expectGoesOn(scene, ['a', 'b', 'c'])
      expect(orders()).toMatchObject({
        state: 'live',
        setAside: [],
        topic: { configs: { 'retention.ms': '-1' } },
      })
      expect(bucket.keys('deleted/')).toEqual([])
    },
    LONG_MS,
  )

  slowTest(
    'whose name was used again can be chosen, renamed or purged',
    async () => {
      const { site, client, admin } = await withOrders([1], 9)
      await client.deleteTopic('orders')
      await client.createTopic('orders', { replicationFactor: 1 })
      // After the next deletion, the name alone could choose the other topic.
      await expect(restoreTopic(site, ORDERS, YES)).rejects.toThrow(
        new RegExp(`--id ${orders().topicId} --as orders-restored\n.*--id ${orders().topicId}$`),
      )
      await expect(restoreTopic(site, { ...ORDERS, as: '../up' }, YES)).rejects.toThrow('cannot be a topic')
      await client.waitUntilServed('orders')
      await client.deleteTopic('orders')
      await waitUntil(
        () => manifests().filter(({ state }) => state === 'final').length === 2,
        'both are final',
      )
      const empty = manifests().find(({ endOffset }) => endOffset === 0)!.topicId
      expect((await listDeleted(site)).json).toMatchObject({ topics: [{ offsets: 2 }, { id: empty }] })
      await expect(purgeDeleted(site, ORDERS, YES)).rejects.toThrow('Choose one with --id')
      const { text } = await restoreTopic(site, { ...ORDERS, as: 'former' }, YES)
      expect(text).toMatch(new RegExp(`--id ${empty}[^]*shop, former-0: 9 is now 2`))
      expect(await client.readAll('former', 0)).toEqual(['a', 'b'])
      expect(await listGroupOffsets(admin, 'shop')).toMatchObject([{ topic: 'former', offset: 2 }])
      await expect(purgeDeleted(site, { topic: 'former' }, YES)).rejects.toThrow('former exists')
      await purgeDeleted(site, { ...ORDERS, id: empty }, YES)
      expect(bucket.keys().filter((key) => key.includes(empty))).toEqual([])
    },
    LONG_MS,
  )

  slowTest(
    'with 120 partitions is downloaded again by a broker that loses its disk in the last moment',
    async () => {
      const scene = await withOrders([1], 1, 120)
      await scene.client.write('orders', 119, ['last'])
      await scene.client.deleteTopic('orders')
      scene.beforeJob = async (job) => {
        if (job !== 'publish') return
        scene.beforeJob = () => {}
        await scene.stop()
        rmSync(`${scene.brokers.logDir(1)}/restoring`, { recursive: true })
        await scene.start()
      }
      await restoreTopic(scene.site, ORDERS, YES)
      expect(await scene.client.readAll('orders', 119)).toEqual(['last'])
      await expectGoesOn(scene, ['a', 'b'])
    },
    LONG_MS,
  )

  slowTest(
    'without a mark and a last upload comes back with a warning',
    async () => {
      const scene = await withOrders([1])
      bucket.carry = () => Promise.reject(new Error('away'))
      await scene.client.deleteTopic('orders')
      await scene.stop()
      rmSync(`${scene.brokers.logDir(1)}/backup-memory`)
      bucket.carry = reliably
      const { text } = await restoreTopic((await scene.start()).site, ORDERS, { ...YES, keepRecords: true })
      expect(text).toMatch(/no mark[^]*orders-0: THE END MAY BE MISSING, from offset 2/)
      await expectGoesOn(scene, ['a', 'b'])
      await waitUntil(() => orders().topic.configs['retention.bytes'] === '-1', 'retention is off')
    },
    LONG_MS,
  )

  slowTest(
    'keeps the offsets of a group with members for the next run',
    async () => {
      const { site, client, admin } = await withOrders([1])
      await client.deleteTopic('orders')
      const member = {
        groupId: 'shop',
        memberId: '',
        sessionTimeoutMs: 60_000,
        rebalanceTimeoutMs: 60_000,
        protocolType: 'other',
      }
      const { memberId } = await client.sendToAny(JoinGroup, 2, {
        ...member,
        protocols: [{ name: 'any', metadata: Buffer.alloc(0) }],
      })
      expect(await restoreTopic(site, ORDERS, YES)).toMatchObject({
        exitCode: 3,
        text: expect.stringContaining('Stop their consumers'),
      })
      await client.sendToAny(LeaveGroup, 2, { groupId: 'shop', memberId })
      expect((await restoreTopic(site, ORDERS, YES)).exitCode).toBe(0)
      expect(await listGroupOffsets(admin, 'shop')).toMatchObject([{ offset: 1 }])
    },
    LONG_MS,
  )

  slowTest(
    'that is tiered downloads only its end, and a lost index costs no record',
    async () => {
      const scene = await machines(1, 2).start()
      const configs = { 'remote.storage.enable': 'true', 'segment.bytes': '1048576' }
      await scene.client.createTopic('orders', { replicationFactor: 2, configs })
      const values = ['a', 'b', 'c', 'd', 'e'].map((letter) => letter.repeat(400_000))
      for (const value of values) await scene.client.write('orders', 0, [value])
      await scene.client.deleteTopic('orders')
      await waitUntil(() => orders()?.state === 'final', 'the last records are up')
      change({ localStartOffset: 4 })
      bucket.objects.delete(firstObject().replace(/log$/, 'index'))
      await expect(restoreTopic(scene.site, ORDERS, YES)).rejects.toThrow(
        'only an index of the offsets 0 to 1',
      )
      await restoreTopic(scene.site, ORDERS, { ...YES, acceptLoss: true })
      await expectGoesOn(scene, values)
      expect(globSync('*.log', { cwd: `${scene.brokers.logDir(1)}/orders-0` })).toEqual([
        '00000000000000000004.log',
      ])
    },
    LONG_MS,
  )

  test(
    'that is tiered loses only its damaged segment, and the drill warns against deleting that',
    async () => {
      const scene = await machines(1).start()
      const configs = { 'remote.storage.enable': 'true', 'segment.bytes': '1048576' }
      await scene.client.createTopic('orders', { replicationFactor: 1, configs })
      const values = ['a', 'b', 'c', 'd'].map((letter) => letter.repeat(600_000))
      for (const value of values) await scene.client.write('orders', 0, [value])
      await uploaded(scene)
      await waitUntil(() => orders().segments[2]?.files['.index'] !== undefined, 'three segments are up')
      const second = segmentKey(orders(), orders().segments[1]!.name, '.log')
      bucket.objects.get(second)!.fill(1, 100, 104)
      const { text } = await checkBackup(scene.site, { readAll: true })
      expect(text).toMatch(/offsets 1 to 1[^]*DELETE NO OBJECT.*orders/)
      expect(text).not.toContain('has all records')
      await scene.client.deleteTopic('orders')
      await restoreTopic(scene.site, { ...ORDERS, readAll: true }, { ...YES, acceptLoss: true })
      await expectGoesOn(scene, values.toSpliced(1, 1))
    },
    LONG_MS,
  )
})

describe('a whole cluster', () => {
  let backup: Map<string, Buffer>
  const check = (readAll = false) => checkBackup(machines(1).site, { readAll })

  // The snapshot has the topic `gone`, and lacks `newer`.
  beforeAll(async () => {
    bucket = new MemoryBucket()
    const old = await withOrders([1, 2], 5)
    await old.client.createTopic('gone', { replicationFactor: 1 })
    await uploaded(old)
    const snapshot = bucket.objects.get(METADATA_KEY)!
    await old.client.deleteTopic('gone')
    await old.client.createTopic('newer', { replicationFactor: 1 })
    await old.client.write('newer', 0, ['n'])
    await uploaded(old)
    await old.stop()
    const secrets = await sealedText({ people: [{ name: 'ops', publicKey }], removed: [] }, new Map())
    backup = bucket.objects.set(METADATA_KEY, snapshot).set(SECRETS_KEY, Buffer.from(secrets))
  }, LONG_MS)
  beforeEach(() => void (bucket = new MemoryBucket(new Map(backup))))

  test(
    'comes back on other nodes, with lowered offsets and new producer ids',
    async () => {
      change({ maxProducerId: 5e6 })
      const scene = machines(7)
      const { clusterId, topics, lowered } = await restoreCluster(scene.site, YES)
      expect(topics.map(({ name }) => name)).toEqual(['__consumer_offsets', 'newer', 'orders'])
      expect(lowered).toEqual([{ group: 'shop', ...ORDERS, partition: 0, from: 5, to: 2 }])
      expect(manifests().map((each) => each.clusterId)).toEqual(Array(4).fill(clusterId))
      const { client, admin } = await scene.start()
      expect(await listGroupOffsets(admin, 'shop')).toMatchObject([{ offset: 2, leaderEpoch: null }])
      expect(await client.readAll('newer', 0)).toEqual(['n'])
      const { producerId } = await client.sendToAny(InitProducerId, 2, {
        transactionalId: null,
        transactionTimeoutMs: 0,
      })
      expect(producerId).toBeGreaterThan(5e6)
      await expectGoesOn(scene, ['a', 'b'])
      await scene.site.ask('dropNote', {})
      await expect(restoreCluster(scene.site, { ...YES, takeOver: true })).rejects.toThrow(
        'node 7 has records',
      )
    },
    LONG_MS,
  )

  slowTest(
    'replaces a new cluster without records, wherever it is interrupted. A node that loses its download does not lead',
    async () => {
      const scene = await machines(1, 2).start()
      await scene.client.createTopic('orders', { replicationFactor: 2 })
      await interruptedEverywhere(scene, () => restoreCluster(scene.site, YES))
      rmSync(`${scene.brokers.logDir(1)}/restoring/${orders().topicId}.0`, { recursive: true })
      await expectGoesOn(await scene.start(), ['a', 'b'])
      await scene.client.waitForIsr('orders', 2)
    },
    LONG_MS,
  )

  slowTest(
    'starts no broker before the metadata is loaded, and keeps what a broker takes afterwards',
    async () => {
      const scene = machines(1)
      const load = () => Promise.reject(new Error('reboot'))
      await expect(restoreCluster({ ...scene.site, load }, YES)).rejects.toThrow('reboot')
      await expect(scene.start()).rejects.toThrow('knows no cluster')
      await expect(
        restoreCluster({ ...scene.site, load: (all) => scene.site.load(all).then(load) }, YES),
      ).rejects.toThrow('reboot')
      await (await scene.start()).client.write('orders', 0, ['early'])
      expect((await readOwner(bucket))!.value.isRestoring).toBe(true)
      expect((await restoreCluster(scene.site, YES)).lowered).toHaveLength(1)
      await expectGoesOn(scene, ['a', 'b', 'early'])
    },
    LONG_MS,
  )

  slowTest(
    'takes the backup from another restore or a running cluster only with --take-over',
    async () => {
      const [first, second] = [machines(1), machines(1)]
      first.beforeJob = async (job) => {
        if (job !== 'download') return
        await expect(restoreCluster(second.site, YES)).rejects.toThrow('another restore')
        await restoreCluster(second.site, { ...YES, takeOver: true })
      }
      await expect(restoreCluster(first.site, YES)).rejects.toThrow('has changed during the restore')
      await expectGoesOn(await second.start(), ['a', 'b'])
      const ask: typeof first.site.ask = (job, input) =>
        first.site.ask(job, { ...(input as object), extraMs: LONG_MS } as never)
      await expect(restoreCluster({ ...first.site, ask }, YES)).rejects.toThrow('still writes')
    },
    LONG_MS,
  )

  test('is not touched by a drill, a refusal, or machines with too little disk', async () => {
    const scene = machines(1)
    expect((await checkBackup(scene.site, { readAll: true })).exitCode).toBe(0)
    await expect(restoreCluster(scene.site, NO)).rejects.toThrow('not confirmed')
    expect([bucket.objects, existsSync(scene.brokers.folderOf(1))]).toEqual([backup, false])
    scene.freeBytes = 1000
    await expect(restoreCluster(scene.site, YES)).rejects.toThrow(/logs is \d+ KiB too small/)
    expect((await readOwner(bucket))!.value).toMatchObject({
      clusterId: orders().clusterId,
      isRestoring: false,
    })
  })

  const wrapped = {
    id: '0'.repeat(16),
    master: 'pii',
    masterVersion: 'abc',
    ciphertext: '',
    createdMs: 0,
    wrappedMs: 0,
  }
  const withFirst = (more: object) =>
    change({ segments: orders().segments.with(0, { ...orders().segments[0]!, ...more }) })
  test.each<[string, () => unknown]>([
    ['orders-0: offsets 0 to 0', () => bucket.objects.delete(firstObject())],
    ['manifest.json is missing', () => bucket.objects.delete(manifestKey(orders()))],
    ["a segment's name has an invalid format", () => withFirst({ name: '../../up' })],
    ['but 2 is next', () => withFirst({ endOffset: 2 })],
    [
      'Use the release that has written',
      () => bucket.objects.set(manifestKey(orders()), Buffer.from('{"version":2}')),
    ],
    [
      'metadata.age is missing or damaged',
      () => bucket.objects.set(METADATA_KEY, backup.get(METADATA_KEY)!.subarray(0, -1)),
    ],
    ['secrets.age is missing or damaged', () => bucket.objects.delete(SECRETS_KEY)],
    [
      'version abc of the master key pii',
      () => change({ topic: { ...orders().topic, dataKeys: encodeWrappedKey(wrapped) } }),
    ],
    [
      'needs the age key of one of: ops',
      async () => (process.env['BROKERKIT_AGE_KEY'] = await newPrivateKey()),
    ],
    [
      'metadata.age in the bucket cannot be opened',
      async () =>
        bucket.objects.delete(SECRETS_KEY) && (process.env['BROKERKIT_AGE_KEY'] = await newPrivateKey()),
    ],
    ['has no backup', () => bucket.objects.clear()],
  ])('fails the drill, and is refused before any change: %s', async (words, damage) => {
    await damage()
    const before = new Map(bucket.objects)
    expect(await check()).toMatchObject({ exitCode: 3, text: expect.stringContaining(words) })
    await expect(restoreCluster(machines(1).site, YES)).rejects.toThrow(words)
    expect(bucket.objects).toEqual(before)
  })

  slowTest(
    'goes on without a changed object only with --accept-loss',
    async () => {
      bucket.objects.set(firstObject(), Buffer.from(bucket.objects.get(firstObject())!).fill(1, 65))
      expect([(await check()).exitCode, (await check(true)).exitCode]).toEqual([0, 3])
      const scene = machines(1, 2)
      await expect(restoreCluster(scene.site, YES)).rejects.toThrow(
        /orders-0: offsets 0 to 0: .* has changed/,
      )
      expect((await restoreCluster(scene.site, { ...YES, acceptLoss: true })).losses).toHaveLength(1)
      await expectGoesOn(await scene.start(), ['b'])
      expect((await checkBackup(scene.site, { readAll: true })).json).toMatchObject({ ok: true, behind: [] })
    },
    LONG_MS,
  )

  slowTest(
    'keeps the records of a partition whose manifest is lost',
    async () => {
      bucket.objects.delete(manifestKey(orders()))
      const scene = machines(1)
      await restoreCluster(scene.site, { ...YES, acceptLoss: true })
      await expectGoesOn(await scene.start(), ['a', 'b'])
    },
    LONG_MS,
  )
})
