import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { readDeletion } from '../../../broker/bucket/deletions.ts'
import { METADATA_KEY, OWNER_KEY } from '../../../broker/bucket/layout.ts'
import type { Manifest } from '../../../broker/bucket/manifest.ts'
import { BucketError } from '../../../broker/bucket/object-store.ts'
import { type Owner, readOwner, writeOwner } from '../../../broker/bucket/owner.ts'
import { decodeSnapshot } from '../../../broker/metadata/snapshot.ts'
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { METRICS } from '../../../common/runtime/metric-table.ts'
import { newPrivateKey, publicKeyOf, unseal } from '../../../common/security/age.ts'
import { batchesIn, manifestIn } from '../../support/bucket-content.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { MemoryBucket, reliably } from '../../support/memory-bucket.ts'
import { textsIn } from '../../support/records.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WireClient } from '../../support/wire-client.ts'

const folderFor = tempFolder()
const HOURLY = { 'bucket.backup.interval.ms': '3600000' }
const closers: (() => Promise<void>)[] = []
let bucket: MemoryBucket

beforeEach(() => void (bucket = new MemoryBucket()))
afterEach(() => Promise.all(closers.splice(0).map((close) => close())))

/** One broker with the topic `orders`. */
async function start(settings: Record<string, string> = {}) {
  const folder = folderFor('cluster')
  mkdirSync(folder)
  const recipients = path.join(folder, 'recipients')
  const newKey = async (): Promise<string> => {
    const made = await newPrivateKey()
    writeFileSync(recipients, `# the team\r\n${await publicKeyOf(made)}\r\n`)
    return made
  }
  const key = await newKey()
  const cluster = new InProcessCluster(folder, {
    'bucket.url': 's3://bucket/prod',
    'bucket.recipients.file': recipients,
    'bucket.backup.interval.ms': '100',
    'log.segment.delete.delay.ms': '0',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '1',
    ...settings,
  })
  cluster.bucket = { store: bucket }
  await cluster.start(1)
  const client = new WireClient([cluster.address(1)])
  closers.push(
    () => client.close(),
    () => cluster.stop(),
  )
  await client.createTopic('orders', { replicationFactor: 1, configs: { 'retention.ms': '-1' } })
  const shows = (text: RegExp) =>
    waitUntil(() => text.test(cluster.server(1).metrics.text()), `a metric is ${text}`)
  return { cluster, client, key, newKey, shows }
}

function manifests(): Manifest[] {
  const keys = bucket.keys('topics/').filter((key) => key.endsWith('/manifest.json'))
  const all = keys.map((key) => manifestIn(bucket.objects, { topicId: key.split('/')[1]!, partition: 0 })!)
  return all.filter(({ topic }) => topic.name === 'orders')
}

const textsOf = (manifest: Manifest) =>
  batchesIn(bucket.objects, manifest).flatMap(({ bytes }) => textsIn(bytes).map((text) => text.split(':')[1]))
const uploaded = (endOffset: number) =>
  waitUntil(() => manifests()[0]?.endOffset === endOffset, 'the records are up')

async function changeOwner(change: Partial<Owner>): Promise<void> {
  await writeOwner(bucket, { ...(await readOwner(bucket))!.value, ...change }, {})
}

test('the metadata is sealed, and sealed again when the keys change', async () => {
  const { key, newKey } = await start()
  const opens = (privateKey: string): Promise<boolean> =>
    unseal([privateKey], bucket.objects.get(METADATA_KEY) ?? '').then(
      (text) => decodeSnapshot(text.toString()).entries.some(([name]) => name === '/config/topics/orders'),
      () => false,
    )
  await waitUntil(() => opens(key), 'the snapshot has the topic')
  expect(bucket.objects.get(METADATA_KEY)!.includes('orders')).toBe(false)
  const next = await newKey()
  await waitUntil(() => opens(next), 'the new key opens the snapshot')
  expect(await opens(key)).toBe(false)
})

test('clients go on while the bucket is away, the metrics say so, and the backup catches up', async () => {
  bucket.carry = () => Promise.reject(new BucketError('the store answers 503'))
  const { client, shows } = await start()
  await client.write('orders', 0, ['a', 'b'])
  expect(await client.readAll('orders', 0)).toEqual(['a', 'b'])
  await shows(/^kafka_bucket_failing_seconds{reason="the store answers 503"}/m)
  await shows(/^kafka_bucket_behind_seconds (0\.[2-9]|[1-9])/m)
  bucket.carry = reliably
  await shows(/^kafka_bucket_behind_seconds 0$/m)
  expect(textsOf(manifests()[0]!)).toEqual(['a', 'b'])
})

test('a broker with a bucket has all metrics of the bucket', async () => {
  const { cluster } = await start()
  const lines = cluster.server(1).metrics.text().split('\n')
  for (const [name, { type, help }] of Object.entries(METRICS)) {
    if (!name.startsWith('kafka_bucket_')) continue
    expect(lines).toContain(`# TYPE ${name} ${type}`)
    expect(lines).toContain(`# HELP ${name} ${help}`)
  }
})

test('a broker that stops uploads its last records', async () => {
  const { cluster, client } = await start(HOURLY)
  await client.write('orders', 0, ['a'])
  await cluster.stop()
  expect(textsOf(manifests()[0]!)).toEqual(['a'])
})

test.each(['there', 'deleted'])(
  "a cluster changes nothing below another's prefix if owner.json is %s",
  async (state) => {
    const first = await start()
    await first.client.write('orders', 0, ['a'])
    await first.cluster.stop()
    if (state === 'deleted') bucket.objects.delete(OWNER_KEY)
    const before = new Map(bucket.objects)
    const { cluster, client, shows } = await start()
    await client.write('orders', 0, ['b'])
    await client.deleteTopic('orders')
    await shows(/s3:\/\/bucket\/prod belongs to the cluster/)
    await cluster.stop()
    expect(bucket.objects).toEqual(before)
  },
)

test('a running cluster stops writing when a restore takes its prefix', async () => {
  const { cluster, client, shows } = await start()
  await uploaded(0)
  await changeOwner({ clusterId: 'restored', isRestoring: true })
  await shows(/has begun and is not finished/)
  await client.write('orders', 0, ['a'])
  await client.deleteTopic('orders')
  await cluster.stop()
  expect([manifests()[0]!.endOffset, bucket.keys('deleted/')]).toEqual([0, []])
})

test('a bucket that somebody has emptied is filled again', async () => {
  const { client } = await start()
  await client.write('orders', 0, ['a'])
  await uploaded(1)
  bucket.objects.clear()
  await uploaded(1)
  await waitUntil(() => bucket.objects.has(METADATA_KEY), 'the metadata is up')
  expect(textsOf(manifests()[0]!)).toEqual(['a'])
})

test('a deleted topic keeps its last records and offsets, although its name is used again at once', async () => {
  const { client } = await start(HOURLY)
  await client.write('orders', 0, ['a', 'b'])
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'note' }]
  await waitUntil(async () => {
    await client.sendToAny(FindCoordinator, 3, { key: 'shop' })
    const { topics } = await client.sendToAny(OffsetCommit, 8, {
      groupId: 'shop',
      memberId: '',
      topics: [{ name: 'orders', partitions }],
    })
    return topics[0]!.partitions[0]!.errorCode === 0
  }, 'the offset is committed')
  await client.deleteTopic('orders')
  await client.createTopic('orders', { replicationFactor: 1 })
  await client.write('orders', 0, ['new'])
  const final = (): Manifest | undefined => manifests().find(({ state }) => state === 'final')
  await waitUntil(
    () => final() !== undefined && bucket.keys('deleted/').length > 0,
    'the last upload is done',
  )
  expect([textsOf(final()!), final()!.topic.configs]).toEqual([['a', 'b'], { 'retention.ms': '-1' }])
  expect(await readDeletion(bucket, final()!.topicId)).toMatchObject({
    name: 'orders',
    offsets: [{ group: 'shop', partition: 0, offset: 1, metadata: 'note' }],
  })
})

test('a deleted topic is purged after its time, and a topic that the metadata has only lost is kept', async () => {
  const { cluster, client } = await start({ 'bucket.deleted.retention.ms': '300' })
  await uploaded(0)
  await client.deleteTopic('orders')
  const [deleted] = manifests()
  const earlier = cluster.quorum.backup()
  await client.createTopic('orders', { replicationFactor: 1 })
  await client.write('orders', 0, ['kept'])
  await cluster.stop()
  cluster.restoreStopped(earlier)
  await cluster.start(1)
  await waitUntil(() => !bucket.keys().some((key) => key.includes(deleted!.topicId)), 'the topic is purged')
  expect(manifests().map(textsOf)).toEqual([['kept']])
})
