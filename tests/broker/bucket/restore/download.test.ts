import { crc32 } from 'node:zlib'

import { manifestKey, segmentKey } from '../../../../broker/bucket/layout.ts'
import { forkOf, keptSegments } from '../../../../broker/bucket/manifest-changes.ts'
import {
  type BucketSegment,
  type Manifest,
  readManifest,
  replaceManifest,
} from '../../../../broker/bucket/manifest.ts'
import { writeOwner } from '../../../../broker/bucket/owner.ts'
import { giveUpSegments, rebuildManifest } from '../../../../broker/bucket/restore/accept-loss.ts'
import { type DownloadOptions, downloadReplica } from '../../../../broker/bucket/restore/download.ts'
import { survey } from '../../../../broker/bucket/restore/survey.ts'
import { offsetFileName } from '../../../../broker/storage/file-names.ts'
import type { PartitionLog } from '../../../../broker/storage/log/partition-log.ts'
import { stampBatch } from '../../../../common/protocol/record-batch.ts'
import type { BatchOptions } from '../../../../common/protocol/record-codec.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { CLUSTER_ID, openLogs, storageConfig, TOPIC_ID } from '../../../support/log-scene.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { MemoryBucket, reliably } from '../../../support/memory-bucket.ts'
import { batchOfTexts, textsIn } from '../../../support/records.ts'
import { randomFrom } from '../../../support/seeded-random.ts'
import { BatchCopier } from '../../../../broker/bucket/restore/batch-copier.ts'

const AT = { topicId: TOPIC_ID, partition: 0, clusterId: CLUSTER_ID }
const IN_TRANSACTION = { producerId: 7, producerEpoch: 1, baseSequence: 0, isTransactional: true }
const clock = new ManualClock()
let store: MemoryBucket

beforeEach(async () => {
  store = new MemoryBucket()
  await writeOwner(store, { clusterId: CLUSTER_ID, isRestoring: false, requests: 0 }, {})
})

function batch(offset: number, epoch: number, values: string[], options: BatchOptions = {}): Buffer {
  const bytes = batchOfTexts(values, { timestamp: 1000 + offset, ...options })
  stampBatch(bytes, 0, offset, epoch)
  return bytes
}

function segment(baseOffset: number, endOffset: number, ...batches: Buffer[]): BucketSegment {
  const bytes = Buffer.concat(batches)
  const name = `1-${store.objects.size}/${offsetFileName(Number(bytes.readBigInt64BE()), '')}`
  store.objects.set(segmentKey(AT, name, '.log'), bytes)
  return { name, baseOffset, endOffset, maxTimestamp: 0, files: { '.log': [bytes.length, crc32(bytes)] } }
}

async function put(segments: BucketSegment[], more: Partial<Manifest> = {}): Promise<Manifest> {
  const manifest: Manifest = {
    ...AT,
    leaderEpoch: 50,
    sequence: 1,
    updatedMs: 2000,
    topic: {
      name: 'orders',
      partitions: 1,
      replicationFactor: 1,
      configs: { 'segment.ms': '1' },
      dataKeys: 'key\n',
    },
    startOffset: 0,
    endOffset: segments.at(-1)!.endOffset,
    epochs: [{ epoch: 1, startOffset: 0 }],
    segments,
    removedUpTo: 0,
    copiedMs: 0,
    maxProducerId: 7,
    setAside: [],
    state: 'live',
    ...more,
  }
  return (await replaceManifest(store, undefined, manifest)).value
}

const threeSegments = () => put([0, 1, 2].map((at) => segment(at, at + 1, batch(at, 1, [`v${at}`]))))
const present = async () => (await readManifest(store, AT))!.value
const keyOf = ({ segments }: Manifest, index: number) => segmentKey(AT, segments[index]!.name, '.log')

function download(manifest: Manifest, files: CrashingFiles, more: Partial<DownloadOptions> = {}) {
  const parts = { store, files, clock, config: storageConfig, logDirectory: '/logs' }
  return downloadReplica({ ...parts, manifest, saveEveryBytes: 1, ...more })
}

const startBroker = (files: CrashingFiles, knows = true, dirs = ['/logs']) =>
  openLogs('/logs', files, { dirs, clock, knowsTopic: () => knows })

async function restored(manifest: Manifest, files = new CrashingFiles()): Promise<PartitionLog> {
  await download(manifest, files)
  return (await startBroker(files)).get('orders', 0)!
}

const bytesIn = (log: PartitionLog): Buffer =>
  Buffer.concat(log.segments().map((each) => each.read(0, each.sizeBytes)))

test('a log gets only the batches that count, and the bounds, epochs and keys of the manifest', async () => {
  const segments = [
    segment(
      0,
      4,
      batch(0, 1, ['deleted']),
      batch(1, 1, ['a', 'b']),
      batch(3, 99, ['c']),
      batch(4, 1, ['forked']),
    ),
    segment(4, 9, batch(3, 1, ['c']), batch(5, 2, ['d'])),
  ]
  const epochs = [
    { epoch: 1, startOffset: 2 },
    { epoch: 2, startOffset: 5 },
    { epoch: 3, startOffset: 8 },
  ]
  const manifest = await put(segments, { startOffset: 2, epochs, removedUpTo: 5 })
  const log = await restored(manifest)
  expect(textsIn(bytesIn(log))).toEqual(['1:a', '2:b', '3:c', '5:d'])
  expect(log).toMatchObject({ logStartOffset: 2, logEndOffset: 9, epochs, removedUpTo: 5, dataKeys: 'key\n' })
  expect(forkOf(manifest, log)).toBe(9)
})

const ofProducer = (id: number): Buffer =>
  batch(id, 1, ['v'], { producerId: id, producerEpoch: 0, baseSequence: 0 })

test('a copy has no producers, also after a restart and a truncation, and its open transaction is aborted', async () => {
  const files = new CrashingFiles()
  const manifest = await put([
    segment(0, 3, ofProducer(0), batch(1, 1, ['t'], IN_TRANSACTION), ofProducer(2)),
  ])
  await download(manifest, files, { copier: new BatchCopier(TOPIC_ID, TOPIC_ID, new Map()) })
  const broker = await startBroker(files)
  expect(broker.get('orders', 0)!.producers.active()).toEqual([])
  await broker.get('orders', 0)!.appendAsLeader(batchOfTexts(['new'], { timestamp: 0 }), 51)
  await broker.close()
  const log = (await startBroker(files)).get('orders', 0)!
  await log.truncateTo(4)
  expect(log.producers.active()).toEqual([])
  expect(log.abortedTransactions(0, 4)).toMatchObject([{ firstOffset: 1, lastOffset: 3 }])
})

test('a download keeps only the latest of very many producers', async () => {
  const length = 30_000
  const manifest = await put([
    segment(0, length, Buffer.concat(Array.from({ length }, (_, id) => ofProducer(id)))),
  ])
  const kept = (await restored({ ...manifest, topic: { ...manifest.topic, configs: {} } })).producers.active()
  expect([kept.length > 10_000, kept.length < length, kept.at(-1)!.producerId]).toEqual([
    true,
    true,
    length - 1,
  ])
})

test('a range may end inside a header, and a batch may span several ranges', async () => {
  const batches = [4 * 2 ** 20 - 100, 5 * 2 ** 20, 1].map((size, at) => batch(at, 1, ['x'.repeat(size)]))
  const log = await restored(await put([segment(0, 3, ...batches)]))
  expect(bytesIn(log).equals(Buffer.concat(batches))).toBe(true)
})

test('after a power cut at any point, the replica has the same bytes, with its transaction aborted', async () => {
  const segments = [segment(0, 2, batch(0, 1, ['a', 'b'])), segment(2, 5, batch(3, 1, ['c'], IN_TRANSACTION))]
  const manifest = await put(segments, { startOffset: 1 })
  const whole = new CrashingFiles()
  const expected = bytesIn(await restored(manifest, whole))
  for (let crashAt = 0; crashAt <= whole.changeCount; crashAt++) {
    const before = new CrashingFiles(crashAt)
    const staged = await download(manifest, before).catch(() => undefined)
    if (staged !== undefined) await startBroker(before).catch(() => {})
    const files = before.afterCrash(randomFrom(crashAt))
    const { aborted } = staged ?? (await download(manifest, files))
    const log = (await startBroker(files)).get('orders', 0)!
    expect([crashAt, log.logStartOffset, bytesIn(log).equals(expected)]).toEqual([crashAt, 1, true])
    expect(aborted).toEqual([{ producerId: 7, firstOffset: 3 }])
    expect(log.abortedTransactions(1, 6)).toMatchObject([{ producerId: 7, firstOffset: 3, lastOffset: 5 }])
  }
})

test('no broker takes an interrupted download, and the next one fetches only the rest', async () => {
  const [manifest, files] = [await threeSegments(), new CrashingFiles()]
  store.carry = (call, effect) =>
    call.key === keyOf(manifest, 2) ? Promise.reject(new Error('away')) : reliably(call, effect)
  await expect(download(manifest, files)).rejects.toThrow('away')
  expect((await startBroker(files)).get('orders', 0)).toBeUndefined()
  const fetched: string[] = []
  store.carry = (call, effect) => (fetched.push(call.key), reliably(call, effect))
  expect(textsIn(bytesIn(await restored({ ...manifest, leaderEpoch: 51 }, files)))).toEqual([
    '0:v0',
    '1:v1',
    '2:v2',
  ])
  expect(fetched).toEqual([keyOf(manifest, 2)])
})

test('no empty log takes the place of a staged one whose directory has failed', async () => {
  const files = new CrashingFiles()
  const logs = await startBroker(files, false, ['/other', '/logs'])
  await download(await threeSegments(), files)
  logs.healths[1]!.failure('/logs', new Error('EIO'))
  await expect(logs.create('orders', 0, TOPIC_ID, storageConfig.topic(new Map()))).rejects.toThrow(
    '/logs is offline',
  )
})

test.each([
  ['is missing', (key: string) => store.objects.delete(key)],
  ['has changed', (key: string) => store.objects.get(key)!.writeInt32BE(0, 12)],
  ['has changed', (key: string) => store.objects.get(key)!.writeInt32BE(2 ** 30, 8)],
  ['has changed', (key: string) => store.objects.get(key)!.writeInt8(1, 68)],
])('an object that %s stops the download. Given up, it keeps its offsets', async (how, damage) => {
  const [manifest, files] = [await threeSegments(), new CrashingFiles()]
  damage(keyOf(manifest, 2))
  const reason = `${keyOf(manifest, 2)} ${how}`
  await expect(download(manifest, files)).rejects.toThrow(reason)
  const { lost } = (await survey(store, { depth: 'content' }))[0]!.partitions[0]!
  expect(lost).toMatchObject([{ baseOffset: 2, endOffset: 3, reason }])
  await giveUpSegments(store, AT, lost, 0)
  const log = await restored(await present(), files)
  expect([textsIn(bytesIn(log)), forkOf(await present(), log)]).toEqual([['0:v0', '1:v1'], 3])
})

test('a check does not miss an object that a leader has replaced meanwhile', async () => {
  const manifest = await threeSegments()
  store.carry = async (call, effect) => {
    if (call.key !== keyOf(manifest, 2)) return effect()
    const segments = manifest.segments.with(2, segment(2, 3, batch(2, 1, ['v2'])))
    await replaceManifest(store, await readManifest(store, AT), { ...manifest, segments })
    store.objects.delete(call.key)
    return effect()
  }
  expect((await survey(store, { depth: 'content' }))[0]!.partitions).toMatchObject([
    { lost: [], sequence: 3 },
  ])
})

test('a lost manifest is rebuilt from the objects, without the records of a fork', async () => {
  const { topic } = await threeSegments()
  segment(1, 2, batch(1, 2, ['after the election']))
  store.objects.set(manifestKey(AT), Buffer.from('damaged'))
  await rebuildManifest(store, { ...AT, topic, leaderEpoch: 0, updatedMs: 0 }, { nowMs: 0 })
  const log = await restored(await present())
  expect(textsIn(bytesIn(log))).toEqual(['0:v0', '1:after the election'])
  expect([forkOf(await present(), log), keptSegments(await present()).length]).toEqual([2, 4])
})
