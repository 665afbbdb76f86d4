/** Restores to one moment, copies of topics, and the ways out of a taken or incomplete backup. */
import { randomBytes } from 'node:crypto'
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import process from 'node:process'

import { manifestKey, SECRETS_KEY } from '../../../../broker/bucket/layout.ts'
import { withRemoved } from '../../../../broker/bucket/grace.ts'
import { withStart } from '../../../../broker/bucket/manifest-changes.ts'
import { BucketError } from '../../../../broker/bucket/object-store.ts'
import {
  listPoints,
  pointKey,
  readPoint,
  writePoint,
} from '../../../../broker/bucket/points/restore-point.ts'
import { alterGroupOffsets, listGroupOffsets } from '../../../../client/admin/groups.ts'
import { alterShareGroupOffsets } from '../../../../client/admin/share-groups.ts'
import { newPrivateKey, publicKeyOf } from '../../../../common/security/age.ts'
import { refuseMoving } from '../../../../provision/cluster/bucket-guards.ts'
import { answer } from '../../../../provision/on-host/bucket-requests.ts'
import { catchUp } from '../../../../provision/recovery/bucket/catch-up.ts'
import { checkBackup } from '../../../../provision/recovery/bucket/check-backup.ts'
import { copyTopics } from '../../../../provision/recovery/bucket/copy-topics.ts'
import { listDeleted } from '../../../../provision/recovery/bucket/deleted-topics.ts'
import { checkStopped, finishBackup } from '../../../../provision/recovery/bucket/last-backup.ts'
import { finishCluster, restoreCluster } from '../../../../provision/recovery/bucket/restore-cluster.ts'
import { restoreTopic } from '../../../../provision/recovery/bucket/restore-topic.ts'
import { takeBack } from '../../../../provision/recovery/bucket/take-back.ts'
import { sealedText } from '../../../../provision/secrets/secrets-file.ts'
import { EARLIEST, EARLIEST_LOCAL, Scene, TIERED } from '../../../broker/bucket/tier/scene.ts'
import { MemoryBucket, reliably } from '../../../support/memory-bucket.ts'
import { Queue, valuesOf } from '../../../support/queue.ts'
import { RestoreScene } from '../../../support/restore-scene.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { TransactionalProducer } from '../../../support/transactional-producer.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { encodeDocument } from '../../../../broker/bucket/documents.ts'
import { fixed, startTestRegistry } from '../../../support/registry.ts'

const YES = { acceptLoss: false, takeOver: false, confirm: async () => {} }
const T = { topic: 't' }
const DAY_MS = 86_400_000
const newPath = tempFolder()
const keys = newPath('keys')
mkdirSync(keys)
writeFileSync(`${keys}/main.key`, randomBytes(32).toString('base64'))
const SETTINGS = {
  'encryption.keys.dir': keys,
  'log.retention.ms': '-1',
  'offsets.retention.minutes': '10080',
  'encryption.aws.url': 'http://127.0.0.1:1',
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '50',
  'remote.fetch.max.wait.ms': '20000',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
}
process.env['BROKERKIT_AGE_KEY'] = await newPrivateKey()
const publicKey = (await publicKeyOf(process.env['BROKERKIT_AGE_KEY']))!
const secrets = Buffer.from(
  await sealedText({ people: [{ name: 'ops', publicKey }], removed: [] }, new Map()),
)
const away = () => Promise.reject(new BucketError('the store is away'))

/** One node. */
class Machines extends RestoreScene {
  readonly bucket: MemoryBucket
  readonly #others: Machines[] = []

  constructor(objects = new Map<string, Buffer>([[SECRETS_KEY, secrets]])) {
    const bucket = new MemoryBucket(objects)
    super(newPath('cluster'), bucket, publicKey, [1], SETTINGS)
    this.bucket = bucket
  }

  get t(): Scene {
    return new Scene(this.brokers, this.client, this.bucket)
  }

  /** Empty machines with the same bucket. */
  other(): Machines {
    this.#others.push(new Machines(this.bucket.objects))
    return this.#others.at(-1)!
  }

  /** Resolves to the time of a point with all records. */
  async point(): Promise<number> {
    expect((await catchUp(this.site)).lacks).toEqual([])
    return (await this.site.ask('findPoint', {})).point!.takenMs
  }

  /** As if the cluster had died before it wrote the later points. */
  async dieAfter(pointMs: number): Promise<void> {
    await this.point()
    await this.stop()
    for (const name of await listPoints(this.bucket))
      if (name.takenMs > pointMs) this.bucket.objects.delete(pointKey(name))
  }

  async end(): Promise<void> {
    await Promise.all([this, ...this.#others].map((one) => one.stop()))
  }
}

/** The cluster has the topic `t`. */
function clusterTest(
  title: string,
  configs: Record<string, string>,
  body: (old: Machines) => Promise<void>,
): void {
  const run = async (): Promise<void> => {
    const old = await new Machines().start()
    try {
      await old.client.createTopic('t', { replicationFactor: 1, configs })
      await body(old)
    } finally {
      await old.end()
    }
  }
  const declare = test
  declare(title, run, 180_000)
}

clusterTest(
  'a cluster comes back at its last point, and the later records can still be had',
  {},
  async (old) => {
    const commit = (offset: number) => alterGroupOffsets(old.admin, 'shop', [{ ...T, partition: 0, offset }])
    const producer = new TransactionalProducer(old.client, 'id')
    await producer.init()
    await old.t.write(['a'])
    await commit(0)
    await producer.produce('t', 0, ['b'])
    const atMs = await old.point()
    await producer.end(true)
    await waitUntil(async () => (await old.t.read()).length === 2, 'the marker is there')
    await commit(1)
    await old.dieAfter(atMs)
    const next = old.other()
    expect(await restoreCluster(next.site, YES)).toMatchObject({
      pointAt: new Date(atMs).toISOString(),
      afterPoint: [{ topic: '__consumer_offsets' }, { ...T, offsets: 1 }],
      aborted: [T],
    })
    await next.start()
    expect(await next.t.read()).toEqual(['a'])
    expect(await listGroupOffsets(next.admin, 'shop')).toMatchObject([{ offset: 0 }])
    await next.point()
    const [, time] = /--topic t --at (\S+) --with-later/.exec((await listDeleted(next.site)).text)!
    await next.client.deleteTopic('t')
    await restoreTopic(next.site, { ...T, atMs: Date.parse(time!), withLater: true }, YES)
    expect(await next.t.read()).toEqual(['a', 'b'])
  },
)

clusterTest(
  '--at brings back the topics and settings of that time, also after a run with another time',
  {},
  async (old) => {
    await old.client.createTopic('gone', { replicationFactor: 1 })
    await old.client.write('gone', 0, ['g'])
    const firstMs = await old.point()
    await old.t.write(['a'], { timestamp: Date.now() })
    const atMs = await old.point()
    await old.t.set({ 'retention.ms': '1' })
    await old.t.reaches(EARLIEST, 1)
    await old.client.deleteTopic('gone')
    await old.client.createTopic('newer', { replicationFactor: 1 })
    await old.dieAfter(Infinity)
    const next = old.other()
    await expect(restoreCluster(next.site, { ...YES, atMs: 1 })).rejects.toThrow('Its oldest is from')
    await expect(restoreCluster({ ...next.site, load: away }, { ...YES, atMs: firstMs })).rejects.toThrow(
      'away',
    )
    const { topics, remarks } = await restoreCluster(next.site, { ...YES, atMs })
    expect([topics.map(({ name }) => name), remarks]).toEqual([
      ['gone', 't'],
      [expect.stringMatching(/^newer .* is left out/)],
    ])
    await expect(restoreCluster(next.site, { ...YES, atMs: firstMs })).rejects.toThrow(
      'an earlier run has restored',
    )
    await (await next.start()).point()
    expect([await next.t.read(), await next.client.readAll('gone', 0)]).toEqual([['a'], ['g']])
    expect([(await next.t.manifest())!.topic.configs, next.bucket.keys('deleted/')]).toEqual([{}, []])
  },
)

clusterTest('a point with a gap is not complete', {}, async (old) => {
  await old.t.write(['a'])
  await old.point()
  const manifest = (await old.t.manifest())!
  await old.t.write(['b', 'c'])
  const atMs = await old.point()
  await old.stop()
  // As a leader of 0.4 leaves it, if DeleteRecords comes before the upload of b and c.
  const skipped = withRemoved(manifest, withStart(manifest, 3), atMs)
  old.bucket.objects.set(manifestKey(manifest), encodeDocument(skipped))
  const next = old.other()
  for (const request of [{}, { atMs }]) {
    const { point } = await next.site.ask('findPoint', request)
    expect(point!.topics.find(({ name }) => name === 't')!.positions[0]![1]).toBe(1)
  }
  for (const name of await listPoints(old.bucket))
    if (name.takenMs < atMs) old.bucket.objects.delete(pointKey(name))
  expect((await checkBackup(next.site, { readAll: false })).exitCode).toBe(3)
  await expect(restoreCluster(next.site, YES)).rejects.toThrow(
    't-0: the restore point lacks 2 of its offsets',
  )
  expect((await restoreCluster(next.site, { ...YES, acceptLoss: true })).losses).toHaveLength(1)
})

clusterTest('a point that is much older than the uploads needs a choice', {}, async (old) => {
  await old.t.write(['a'])
  await old.point()
  const point = (await readPoint(old.bucket, (await listPoints(old.bucket)).at(-1)!))!
  await old.t.write(['b'])
  await old.dieAfter(0)
  const next = old.other()
  expect((await checkBackup(next.site, { readAll: false })).text).toContain('no complete restore point')
  await writePoint(old.bucket, { ...point, takenMs: point.takenMs - 3_600_000 }, undefined, 0)
  expect((await checkBackup(next.site, { readAll: false })).exitCode).toBe(3)
  await expect(restoreCluster(next.site, YES)).rejects.toThrow(/--at [^]*--with-later/)
  await restoreCluster(next.site, { ...YES, withLater: true })
  expect(await (await next.start()).t.read()).toEqual(['a', 'b'])
})

clusterTest(
  'a wrong retention of a sealed, tiered topic is undone beside it',
  { ...TIERED, 'encryption.key': 'main' },
  async (old) => {
    for (const value of ['a secret', 'b']) await old.t.tier([value])
    const atMs = await old.point()
    await old.t.set({ 'retention.ms': '1' })
    await old.t.reaches(EARLIEST, 2)
    await old.t.set(TIERED)
    await old.t.write(['c'])
    await old.point()
    await expect(restoreTopic(old.site, { ...T, atMs }, YES)).rejects.toThrow('--as t-restored')
    await restoreTopic(old.site, { ...T, atMs, as: 'then' }, YES)
    await restoreTopic(old.site, { ...T, atMs, withLater: true, as: 'all' }, YES)
    expect(await old.client.readAll('then', 0)).toEqual(['a secret', 'b'])
    expect(await old.client.readAll('all', 0)).toEqual(['a secret', 'b', 'c'])
    expect(await old.t.read(2)).toEqual(['c'])
    await old.point()
    expect(Buffer.concat([...old.bucket.objects.values()]).includes('a secret')).toBe(false)
  },
)

clusterTest('the report counts later records that retention has removed since', {}, async (old) => {
  await old.t.write(['a'], { timestamp: Date.now() })
  const atMs = await old.point()
  await old.t.write(['b', 'c'], { timestamp: Date.now() })
  await old.point()
  await old.t.set({ 'retention.ms': '1' })
  await waitUntil(async () => (await old.t.manifest())?.startOffset === 3, 'the bucket follows')
  const afterPoint = [{ ...T, offsets: 2 }]
  expect((await restoreTopic(old.site, { ...T, atMs, as: 'then' }, YES)).json).toMatchObject({ afterPoint })
  await old.client.deleteTopic('t')
  expect((await restoreTopic(old.site, { ...T, atMs }, YES)).json).toMatchObject({ afterPoint })
  expect((await listDeleted(old.site)).text).toContain('a restore replaced t')
})

clusterTest('a copy names the records that wait for their upload', {}, async (old) => {
  await old.t.write(['a'])
  await old.point()
  const copy = async (as: string) =>
    (await restoreTopic(old.site, { ...T, atMs: Date.now(), withLater: true, as }, YES)).text
  expect(await copy('whole')).not.toContain('NOT IN THE BUCKET YET')
  old.bucket.carry = (call, effect) =>
    call.method === 'put' && call.key.endsWith('.log') ? away() : reliably(call, effect)
  await old.t.write(['b', 'c'])
  expect(await copy('short')).toContain('t-0: offsets 1 to 2 ARE NOT IN THE BUCKET YET')
})

clusterTest('a restore of an old backup says that group offsets may expire', {}, async (old) => {
  await alterGroupOffsets(old.admin, 'shop', [{ ...T, partition: 0, offset: 0 }])
  await old.dieAfter(Infinity)
  const after = async (days: number) => {
    const clock = { ...old.site.clock, now: () => Date.now() + days * DAY_MS }
    return (await checkBackup({ ...old.site, clock }, { readAll: false })).text
  }
  expect(await after(1)).not.toContain('GROUP OFFSETS MAY EXPIRE')
  expect(await after(8)).toContain('GROUP OFFSETS MAY EXPIRE')
})

clusterTest(
  'destroy refuses records that arrive after its wait, and names topics without a backup',
  {},
  async (old) => {
    await old.client.createTopic('scratch', { replicationFactor: 1, configs: { 'backup.enable': 'false' } })
    await old.client.write('scratch', 0, ['x'])
    await finishBackup(old.site)
    old.bucket.carry = away
    await old.t.write(['late'])
    await old.stop()
    old.bucket.carry = reliably
    await expect(checkStopped(old.site)).rejects.toThrow(/t-0: offsets 0 to 0[^]*Stop these clients/)
    await finishBackup((await old.start()).site)
    await old.stop()
    expect(await checkStopped(old.site)).toEqual(['scratch'])
  },
)

clusterTest(
  "another cluster only reads the backup, and its producers are not taken for the original's",
  TIERED,
  async (old) => {
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 }
    await old.t.tier(['a'], producer)
    await old.client.createTopic('u', { replicationFactor: 1 })
    await old.client.write('u', 0, ['u'])
    await old.point()
    const next = old.other()
    const methods = new Set<string>()
    next.bucket.carry = async ({ method }, effect) => methods.add(method) && effect()
    await next.start()
    await expect(copyTopics(next.site, { topic: 'v' }, YES)).rejects.toThrow(/no topic v[^]*t\n {2}u/)
    await copyTopics(next.site, { topic: 't,u' }, YES)
    await next.t.write(['b'], producer)
    expect([await next.t.read(), await next.client.readAll('u', 0)]).toEqual([['a', 'b'], ['u']])
    expect([...methods].sort()).toEqual(['get', 'list'])
  },
)

clusterTest(
  'a cluster takes its prefix back from a restore, with all its tiered records',
  TIERED,
  async (old) => {
    await old.t.tier(['a'])
    const atMs = await old.point()
    await old.t.tier(['b'])
    await old.stop()
    const next = old.other()
    await restoreCluster(next.site, { ...YES, atMs })
    await (await next.start()).t.tier(['other'])
    await next.stop()
    await old.start()
    expect((await takeBack(old.site, YES)).json).toMatchObject({ bucket: { lacks: [] } })
    await old.t.tier(['c'])
    expect(await old.t.read()).toEqual(['a', 'b', 'c'])
  },
)

clusterTest(
  'a cluster that starts from old disks sets the other history aside, and says so',
  {},
  async (old) => {
    const [logs, copy] = [old.brokers.logDir(1), newPath('copy')]
    await old.t.write(['first'])
    await old.stop()
    cpSync(logs, copy, { recursive: true })
    const tree = old.brokers.quorum.backup()
    await (await old.start()).t.write(['A', 'A', 'A'])
    await old.dieAfter(Infinity)
    rmSync(logs, { recursive: true })
    cpSync(copy, logs, { recursive: true })
    old.brokers.restoreStopped(tree)
    old.bucket.carry = away
    await old.start()
    for (const value of ['B', 'B']) await old.t.write([value])
    await old.stop()
    old.bucket.carry = reliably
    await expect(finishBackup(old.site)).rejects.toThrow('a different record at offset 2')
    await old.start()
    await takeBack(old.site, YES)
    await restoreTopic(old.site, { ...T, atMs: Date.now(), as: 'now' }, YES)
    const [, time] = /LACKED RECORDS of t-0.* --at (\S+)/.exec(
      (await checkBackup(old.site, { readAll: false })).text,
    )!
    await restoreTopic(old.site, { ...T, atMs: Date.parse(time!), withLater: true, as: 'lost' }, YES)
    expect(await old.client.readAll('now', 0)).toEqual(['first', 'B', 'B'])
    expect(await old.client.readAll('lost', 0)).toEqual(['first', 'A', 'A', 'A'])
  },
)

clusterTest(
  'topics can be left out of the backup, and of a restore',
  { 'backup.enable': 'false' },
  async (old) => {
    await old.t.write(['a secret'])
    await old.client.createTopic('large', { replicationFactor: 1 })
    await old.client.write('large', 0, ['x'.repeat(900_000)])
    await old.point()
    expect(Buffer.concat([...old.bucket.objects.values()]).includes('a secret')).toBe(false)
    await old.stop()
    const next = old.other()
    next.freeBytes = 500_000
    await expect(restoreCluster(next.site, YES)).rejects.toThrow('--without')
    await expect(restoreCluster(next.site, { ...YES, without: ['larg'] })).rejects.toThrow('no such topic')
    await restoreCluster(next.site, { ...YES, without: ['large'] })
    expect(await (await next.start()).t.read()).toEqual([])
    expect((await listDeleted(next.site)).json).toMatchObject({ topics: [{ name: 'large' }] })
    await next.t.write(['b'])
    await next.t.set({ 'backup.enable': 'true' })
    await waitUntil(async () => (await next.t.manifest())?.endOffset === 1, 'the backup begins')
  },
)

clusterTest('the drill checks room and age', {}, async (old) => {
  await old.point()
  const drill = async (more = {}) => (await checkBackup(old.site, { readAll: false, ...more })).json
  expect(await drill()).toMatchObject({ ok: true, failures: [] })
  const later = { ...old.site, clock: { ...old.site.clock, now: () => Date.now() + 600_000 } }
  expect((await checkBackup(later, { readAll: false })).text).toContain('a restore would go back by 10 min')
  old.freeBytes = 0
  expect(await drill()).toMatchObject({ ok: false, failures: [expect.stringContaining('too small')] })
})

clusterTest('a restore fails if a key service does not give its key', {}, async (old) => {
  const key = {
    id: '0',
    master: 'aws-kms:alias/a',
    masterVersion: 'OLD-KEY',
    ciphertext: '',
    createdMs: 0,
    wrappedMs: 0,
  }
  await old.dieAfter(Infinity)
  const next = old.other()
  const restored = {
    ...(await restoreCluster(next.site, YES)),
    dataKeys: [{ name: 't', topicId: '', keys: [key] }],
  }
  expect(await finishCluster(next.site, restored, { bootstrap: [], remarks: [] })).toMatchObject({
    exitCode: 3,
    text: expect.stringContaining('Add OLD-KEY to aws.kmsKeys'),
  })
})

clusterTest('a restore names the changelogs whose local state must be deleted', {}, async (old) => {
  await old.t.write(['a'])
  await old.dieAfter(Infinity)
  const { site } = old.other()
  const restored = await restoreCluster(site, YES)
  const started = { bootstrap: [], remarks: [] }
  expect((await finishCluster(site, restored, started)).text).not.toContain('LOCAL STATE')
  const changelogs = ['shop-counts-changelog', 'changelog__sums--orders--default']
  const topics = ['orders', ...changelogs].map((name) => ({ ...restored.topics[0]!, name }))
  expect(await finishCluster(site, { ...restored, topics }, started)).toMatchObject({
    text: expect.stringMatching(/DELETE THE LOCAL STATE.*\n {2}shop-counts-changelog/),
    json: { changelogs },
  })
})

clusterTest('destroy waits for the uploads, or names what is missing', {}, async (old) => {
  await old.t.write(['a'])
  await finishBackup(old.site)
  old.bucket.carry = away
  await old.t.write(['b', 'c'])
  await expect(finishBackup(old.site)).rejects.toThrow('the store is away')
  await old.stop()
  old.bucket.carry = reliably
  await expect(finishBackup(old.site)).rejects.toThrow('t-0: offsets 1 to 2')
  await finishBackup((await old.start()).site)
  await old.stop()
  await finishBackup(old.site)
})

clusterTest(
  'a topic that was deleted while the store was away gets its mark after a restart',
  {},
  async (old) => {
    await old.point()
    old.bucket.carry = away
    await old.client.deleteTopic('t')
    await old.stop()
    old.bucket.carry = reliably
    await old.start()
    await waitUntil(() => old.bucket.keys('deleted/').length > 0, 'the mark is there')
    await old.dieAfter(Infinity)
    // Even without the mark, the later metadata shows that it is gone.
    old.bucket.objects.delete(old.bucket.keys('deleted/')[0]!)
    expect((await restoreCluster(old.other().site, YES)).topics).toEqual([])
  },
)

clusterTest('the bucket can move to a copy that has all tiered records', TIERED, async (old) => {
  const { clusterId } = await old.site.ask('readCluster', {})
  const moveTo = async (objects: Map<string, Buffer>) =>
    refuseMoving('URL', clusterId, [
      await answer(new MemoryBucket(objects), { clusterId, logDirs: [old.brokers.logDir(1)] }),
    ])
  await old.t.tier(['a'])
  const early = new Map(old.bucket.objects)
  await old.t.tier(['b'])
  await expect(moveTo(new Map())).rejects.toThrow('no backup of this cluster')
  await expect(moveTo(early)).rejects.toThrow('t-0: offsets 1 to 1')
  await expect(
    moveTo(new Map([...old.bucket.objects].filter(([key]) => !key.endsWith('.log')))),
  ).rejects.toThrow('is missing')
  await moveTo(old.bucket.objects)
})

clusterTest('a restored tiered topic has on its disk what it had there', TIERED, async (old) => {
  await old.t.tier(['a'])
  await old.t.set({ 'local.retention.ms': '-2', 'segment.bytes': '1048576' })
  for (const letter of 'bcd') await old.t.write([letter.repeat(600_000)])
  await old.client.deleteTopic('t')
  await restoreTopic(old.site, T, YES)
  expect(await old.t.offsets(EARLIEST, EARLIEST_LOCAL)).toEqual([0, 1])
})

clusterTest(
  'a deleted topic gets the group offsets of its point, also under a former name',
  {},
  async (old) => {
    const commit = (offset: number) => alterGroupOffsets(old.admin, 'shop', [{ ...T, partition: 0, offset }])
    await old.t.write(['a', 'b', 'c'])
    await commit(1)
    const atMs = await old.point()
    await commit(3)
    await old.client.deleteTopic('t')
    await restoreTopic(old.site, { ...T, as: 'look' }, YES)
    await old.point()
    await old.client.deleteTopic('look')
    await restoreTopic(old.site, { ...T, atMs }, YES)
    expect(await listGroupOffsets(old.admin, 'shop')).toMatchObject([{ ...T, offset: 1 }])
  },
)

clusterTest('a topic that has given up that time does not drag --at back', {}, async (old) => {
  await old.point()
  await old.t.write(['a'])
  const atMs = await old.point()
  await old.t.set({ 'backup.enable': 'false', 'backup.grace.ms': '0' })
  await waitUntil(() => old.t.logKeys().length === 0, 'the grace is over')
  expect((await checkBackup(old.site, { readAll: false, atMs })).json).toMatchObject({
    pointAt: new Date(atMs).toISOString(),
    losses: [expect.stringContaining('t-0: the bucket does not have the log of that time')],
  })
})

clusterTest('after a rollback to a release without points, no empty point counts', {}, async (old) => {
  await old.point()
  await old.t.write(['a'])
  await old.point()
  const { edition: _unknown, ...manifest } = (await old.t.manifest())!
  await old.stop()
  old.bucket.objects.set(manifestKey(manifest), encodeDocument(manifest))
  expect(await restoreCluster(old.other().site, YES)).toMatchObject({
    pointAt: null,
    topics: [{ offsets: 1 }],
  })
})

clusterTest(
  'a point keeps the grace that it was taken with',
  { 'backup.grace.ms': String(30 * DAY_MS) },
  async (old) => {
    await old.point()
    const name = (await listPoints(old.bucket)).at(-1)!
    const point = (await readPoint(old.bucket, name))!
    await old.client.deleteTopic('t')
    await old.stop()
    const [oldest, ...others] = [50, 40, 20, 10].map((days) => point.takenMs - days * DAY_MS)
    for (const takenMs of [oldest!, ...others])
      await writePoint(old.bucket, { ...point, takenMs }, undefined, name.keptMs)
    await (await old.start()).client.createTopic('u', { replicationFactor: 1 })
    await old.point()
    const times = async () => (await listPoints(old.bucket)).map(({ takenMs }) => takenMs)
    await waitUntil(async () => (await times())[0] !== oldest, 'the oldest point has gone')
    await old.point()
    expect((await times()).slice(0, 3)).toEqual(others)
  },
)

clusterTest('a restore fails if the brokers lack a master key', { 'encryption.key': 'main' }, async (old) => {
  await old.t.write(['a'])
  await old.dieAfter(Infinity)
  const next = old.other()
  const restored = await restoreCluster(next.site, { ...YES, acceptLoss: true })
  const finish = () => finishCluster(next.site, restored, { bootstrap: [], remarks: [] })
  expect((await finish()).exitCode).toBe(0)
  writeFileSync(`${keys}/main.key`, randomBytes(32).toString('base64'))
  expect(await finish()).toMatchObject({
    exitCode: 3,
    text: expect.stringContaining('t cannot be read'),
  })
})

clusterTest('each restore has the schemas of its records, and gives no id again', {}, async (old) => {
  const given: number[] = []
  /** Returns the subjects that were there. */
  const register = async ({ brokers }: Machines, topic = '_schemas'): Promise<string[]> => {
    const registry = await startTestRegistry(brokers.address(1), { topic })
    const { body } = await registry.ask('GET /subjects')
    given.push(
      await registry
        .register(`s${given.length}`, fixed(given.length + 1))
        .finally(() => void registry.stop()),
    )
    return body
  }
  const beforeSchemas = await old.point()
  await register(old)
  await old.t.write(['of s0'])
  const atMs = await old.point()
  await register(old)
  await copyTopics(old.site, { topic: '_schemas', as: 'copy', atMs }, YES)
  expect(await register(old, 'copy')).toEqual(['s0'])
  expect(given.pop()).toBeGreaterThan(100_000)
  await old.point()
  await old.stop()
  const foreign = old.other()
  await foreign.start()
  await copyTopics(foreign.site, { topic: 't' }, YES)
  expect(await register(foreign)).toEqual([])
  expect(given.pop()).toBeGreaterThan(100_000)
  await foreign.stop()
  for (const [moment, records, subjects] of [
    [atMs, ['of s0'], ['s0', 's1']],
    [atMs, ['of s0'], ['s0', 's1', 's2']],
    [beforeSchemas, [], ['s0', 's1', 's2', 's3']],
  ] as const) {
    const next = old.other()
    await restoreCluster(next.site, { ...YES, takeOver: true, atMs: moment })
    await next.start()
    expect([await next.t.read(), await register(next)]).toEqual([records, subjects])
    await next.point()
    await next.stop()
  }
  const without = old.other()
  await restoreCluster(without.site, { ...YES, takeOver: true, without: ['_schemas'] })
  await without.start()
  expect(await register(without)).toEqual([])
  expect(new Set(given).size).toBe(6)
})

clusterTest('a restore gives no id again, also if the backup has never seen a schema', {}, async (old) => {
  await old.point()
  await old.stop()
  const next = old.other()
  await restoreCluster(next.site, { ...YES, takeOver: true })
  await next.start()
  const registry = await startTestRegistry(next.brokers.address(1), { topic: '_schemas' })
  expect(await registry.register('s', fixed(1)).finally(() => void registry.stop())).toBeGreaterThan(100_000)
})

clusterTest(
  'a share group keeps its place through the restore of its topic, and of the cluster',
  {},
  async (old) => {
    const queue = new Queue(old.admin, 't')
    await queue.configure({ 'share.auto.offset.reset': 'earliest' })
    await old.t.write(['a', 'b', 'c', 'd'])
    await queue.take(1)
    const atMs = await old.point()
    await queue.take(1)
    for (const [request, next] of [
      [T, 'c'],
      [{ ...T, atMs }, 'b'],
    ] as const) {
      await old.client.deleteTopic('t')
      expect((await restoreTopic(old.site, request, YES)).json).toMatchObject({ ok: true, groups: ['t'] })
      expect(valuesOf(await queue.take(1))).toEqual([next])
    }
    await alterShareGroupOffsets(old.admin, 'ahead', [{ ...T, partition: 0, startOffset: 9 }])
    await old.dieAfter(await old.point())
    const next = old.other()
    expect((await restoreCluster(next.site, YES)).lowered).toEqual([
      { group: 'ahead', ...T, partition: 0, from: 9, to: 4 },
    ])
    expect(valuesOf(await new Queue((await next.start()).admin, 't').take(2))).toEqual(['c', 'd'])
  },
)
