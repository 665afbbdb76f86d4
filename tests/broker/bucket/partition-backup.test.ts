import assert from 'node:assert'

import { Claim } from '../../../broker/bucket/claim.ts'
import { manifestsOf, purgeTopic } from '../../../broker/bucket/deletions.ts'
import { encodeDocument } from '../../../broker/bucket/documents.ts'
import { manifestKey, segmentKey } from '../../../broker/bucket/layout.ts'
import { MAX_SET_ASIDE } from '../../../broker/bucket/grace.ts'
import { KeptRecords } from '../../../broker/bucket/kept-records.ts'
import { isTail } from '../../../broker/bucket/manifest-changes.ts'
import { bytesOf, type Manifest, replaceManifest } from '../../../broker/bucket/manifest.ts'
import { BucketError } from '../../../broker/bucket/object-store.ts'
import { PartitionBackup } from '../../../broker/bucket/partition-backup.ts'
import { MIN_SEGMENT_BYTES, uploadFrom } from '../../../broker/bucket/upload-plan.ts'
import type { TopicImage } from '../../../broker/metadata/image.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { batchesIn, garbageIn, manifestIn } from '../../support/bucket-content.ts'
import { batchesOf, CompactedLog, lastValues } from '../../support/compacted-log.ts'
import { clientBatch, CLUSTER_ID, TOPIC_ID } from '../../support/log-scene.ts'
import { type Carrier, MemoryBucket, reliably } from '../../support/memory-bucket.ts'
import { editionsOf } from '../../../broker/bucket/editions.ts'
import { fits, isUnfinished, viewOf } from '../../../broker/bucket/restore/moment.ts'

const AT = { topicId: TOPIC_ID, partition: 0 }
const INTERVAL_MS = 240_000
const DAY_MS = 86_400_000
/** The tests let days pass. */
const RARE_UPKEEP = {
  'log.flush.offset.checkpoint.interval.ms': String(DAY_MS),
  'log.flush.start.offset.checkpoint.interval.ms': String(DAY_MS),
}
const PLAIN = { 'cleanup.policy': 'delete' }
const ONE_SEGMENT = { ...PLAIN, 'segment.index.bytes': '100000' }
const TOPIC = {
  name: 't',
  configs: new Map(),
  partitions: [{ replicas: [1], removingReplicas: [] }],
} as unknown as TopicImage

const textOf = ({ bytes }: { bytes: Buffer }): string => bytes.toString('base64')

/** A replica with its own log, which uploads when the test says so. */
class Replica extends CompactedLog {
  readonly bucket: MemoryBucket
  readonly totals = { uploadedBytes: 0, missedRecords: 0 }
  readonly damages: number[] = []
  backup!: PartitionBackup

  constructor(settings: Record<string, string>, other?: Replica) {
    super({ settings, broker: RARE_UPKEEP })
    this.bucket = new MemoryBucket(other?.bucket.objects)
  }

  lead(leaderEpoch: number, clusterId = CLUSTER_ID, isFinal = false): this {
    this.log.assignEpoch(leaderEpoch, this.log.logEndOffset)
    const { config, files, totals } = this
    this.backup = new PartitionBackup({
      config,
      files,
      totals,
      leaderEpoch,
      clusterId,
      store: this.bucket,
      clock: new BrokerClock(this.clock),
      logger: silentLogger,
      signal: new AbortController().signal,
      source: () => ({ log: this.log, segments: this.log.segments() }),
      topic: () => TOPIC,
      isFinal,
      onDamage: (offset) => this.damages.push(offset),
    })
    return this
  }

  follow(leaderEpoch: number): KeptRecords {
    return new KeptRecords(
      { log: this.log, leaderEpoch },
      {
        config: this.config,
        clusterId: CLUSTER_ID,
        store: this.bucket,
        clock: new BrokerClock(this.clock),
        logger: silentLogger,
        signal: new AbortController().signal,
      },
    )
  }

  async write(batches: number, value = 'v'): Promise<void> {
    for (let left = batches; left > 0; left--)
      await this.log.appendAsLeader(clientBatch([value]), this.log.latestEpoch)
    this.log.updateHighWatermark(this.log.logEndOffset)
  }

  async copy(leader: Replica, upTo = Infinity): Promise<void> {
    const wanted = batchesOf(leader.log).filter(
      ({ lastOffset }) => lastOffset >= this.log.logEndOffset && lastOffset < upTo,
    )
    for (const { bytes } of wanted) await this.log.appendAsFollower(bytes)
    this.log.updateHighWatermark(this.log.logEndOffset)
  }

  async upload(afterMs = INTERVAL_MS): Promise<Manifest> {
    this.backup.look()
    this.clock.advance(afterMs)
    while (await this.backup.step());
    return this.manifest
  }

  get manifest(): Manifest {
    return manifestIn(this.bucket.objects, AT)!
  }

  /** The batches of the backup, followed by the keys of needless objects. */
  get inBucket(): string[] {
    const { objects } = this.bucket
    return [...batchesIn(objects, this.manifest).map(textOf), ...garbageIn(objects, this.manifest)]
  }

  get inLog(): string[] {
    return batchesOf(this.log).map(textOf)
  }

  /** Returns a function that gives the batches of this moment from the bucket. */
  note(): () => string[] | string {
    const topics = [{ id: TOPIC_ID, name: 't', configs: {}, positions: [this.backup.position!] }]
    const point = { clusterId: CLUSTER_ID, takenMs: 0, intervalMs: 0, inherited: {}, committing: [], topics }
    return () => {
      const { manifest, misfit, gaps } = viewOf(this.manifest, { point })
      if (gaps.length > 0 && misfit?.includes('restore point lacks')) return `lacks ${gaps.join()}`
      return misfit ?? batchesIn(this.bucket.objects, manifest).map(textOf)
    }
  }

  valuesInBucket(): Record<string, string> {
    const records = batchesIn(this.bucket.objects, this.manifest).flatMap((batch) => decodeRecords(batch))
    const latest = new Map(records.map(({ key, value }) => [String(key), value?.toString()]))
    return Object.fromEntries(
      [...latest].flatMap(([key, value]) => (value === undefined ? [] : [[key, value]])),
    )
  }
}

async function leader(settings: Record<string, string> = PLAIN): Promise<Replica> {
  return (await new Replica(settings).open()).lead(1)
}

test('records wait for the interval, go up as a tail, and a closed segment replaces the tails', async () => {
  const one = await leader()
  await one.write(2)
  expect((await one.upload(INTERVAL_MS / 2)).endOffset).toBe(0)
  expect((await one.upload(INTERVAL_MS / 2)).segments.map(isTail)).toEqual([true])
  expect(one.backup.waitingSinceMs).toBe(Infinity)
  while (one.log.segments().length === 1) await one.write(1)
  const { segments } = await one.upload()
  expect(segments.map(({ files }) => Object.keys(files))).toEqual([
    ['.log', '.index', '.timeindex', '.snapshot'],
    ['.log'],
  ])
  expect(one.inBucket).toEqual(one.inLog)
})

test('records above the high watermark stay out, and those of an open transaction go up', async () => {
  const one = await leader(ONE_SEGMENT)
  await one.append([{ key: 'k', value: 'v' }], { producerId: 7, sequence: 0, isTransactional: true })
  await one.log.appendAsLeader(clientBatch(['not replicated']), 1)
  expect(await one.upload()).toMatchObject({ endOffset: 1, maxProducerId: 7 })
  await one.end(7, 'abort')
  expect((await one.upload()).segments.map(({ firstAborted }) => firstAborted)).toEqual([undefined, 0])
})

test('a quiet partition keeps few objects, and an idle one costs no request', async () => {
  const one = await leader(ONE_SEGMENT)
  for (let round = 0; round < 110; round++) {
    await one.write(1)
    await one.upload()
  }
  expect(one.manifest.segments).toHaveLength(11)
  expect(one.inBucket).toEqual(one.inLog)
  one.bucket.carry = () => Promise.reject(new Error('a request'))
  await one.upload()
})

test('the bucket follows the log start offset', async () => {
  const one = await leader()
  await one.write(20)
  await one.upload()
  await one.log.raiseLogStartOffset(13)
  expect((await one.upload()).startOffset).toBe(13)
  expect(one.inBucket).toEqual(one.inLog)
  await one.write(20)
  await one.log.raiseLogStartOffset(30)
  await one.upload(3 * INTERVAL_MS)
  expect(one.inBucket).toEqual(one.inLog)
  expect(one.totals.missedRecords).toBe(0)
})

describe('records that are deleted before their upload', () => {
  /** A point needs the offsets 0 to 29, which have two epochs. The bucket has none of them. */
  async function deleted(settings: Record<string, string> = PLAIN, before = async (_one: Replica) => {}) {
    const one = await leader(settings)
    await one.upload()
    await one.write(10)
    one.log.assignEpoch(2, 10)
    await one.write(20)
    const [atPoint, batches] = [one.note(), one.inLog]
    await before(one)
    await one.log.removeSegmentsBefore(30, 'a test')
    expect(() => one.log.readableBytes(29, 30)).toThrow('the log has 30 to 30')
    expect(one.log.maxLocalTimestamp()).toBe(-1)
    return { one, atPoint, batches }
  }

  async function bytesOnDisk(one: Replica): Promise<number> {
    one.backup.look()
    await one.log.rollAt(-1)
    return one.log.sizeBytes
  }

  test.each([PLAIN, ONE_SEGMENT])('stay on the disk until the bucket has them: %j', async (settings) => {
    const { one, atPoint, batches } = await deleted(settings)
    expect(await one.upload()).toMatchObject({ startOffset: 30, segments: [] })
    expect(one.manifest.epochs.map(({ startOffset }) => startOffset)).toEqual([0, 10])
    expect([atPoint(), one.totals.missedRecords, await bytesOnDisk(one)]).toEqual([batches, 0, 0])
  })

  test.each([
    ['are uploaded by the next leader if it has them', 'raiseLogStartOffset', 0],
    ['are counted by the next leader if it lacks them', 'removeSegmentsBefore', 30],
  ] as const)('%s', async (_title, remove, missed) => {
    let two!: Replica
    const { atPoint, batches } = await deleted(PLAIN, async (one) => {
      two = await new Replica(ONE_SEGMENT, one).open()
      await two.copy(one)
      await two.log[remove](30, 'a test')
    })
    await two.lead(3).upload()
    await two.lead(4).upload()
    expect([atPoint(), two.totals.missedRecords]).toEqual([missed ? 'lacks 0,30' : batches, missed])
  })

  test.each<[string, (one: Replica) => unknown]>([
    ['the bucket is away for more than an hour', (one) => one.clock.advance(2 * 3_600_000)],
    ['the disk is nearly full', (one) => Object.defineProperty(one.log, 'spareBytes', { value: -1 })],
  ])('are given up and counted if %s', async (_title, happen) => {
    const { one, atPoint } = await deleted()
    expect(await bytesOnDisk(one)).toBeGreaterThan(0)
    happen(one)
    expect(await bytesOnDisk(one)).toBe(0)
    await one.upload()
    expect([atPoint(), one.totals.missedRecords]).toEqual(['lacks 0,30', 30])
  })

  describe('on a follower', () => {
    async function followed(leaderEpoch = 1) {
      let [two, kept] = [undefined! as Replica, undefined! as KeptRecords]
      const scene = await deleted(PLAIN, async (one) => {
        two = await new Replica(PLAIN, one).open()
        kept = two.follow(leaderEpoch)
        await two.copy(one)
        await two.log.removeSegmentsBefore(30, 'a test')
      })
      async function keeps(): Promise<boolean> {
        two.clock.advance(INTERVAL_MS)
        await kept.step()
        kept.look()
        await two.log.rollAt(-1)
        return two.log.firstSegmentOffset < two.log.logStartOffset
      }
      expect(await keeps()).toBe(true)
      return { ...scene, two, keeps }
    }

    test('stay until the bucket has them, and then cost no request', async () => {
      const { one, two, keeps } = await followed()
      await one.upload()
      expect(await keeps()).toBe(false)
      two.bucket.carry = () => Promise.reject(new Error('a request'))
      await keeps()
    })

    test('stay while the manifest is that of a former leader', async () => {
      const { one, keeps } = await followed(3)
      await one.upload()
      expect(await keeps()).toBe(true)
    })

    test('outlast a truncation to the log start', async () => {
      const { two, atPoint, batches } = await followed()
      await two.log.appendAsLeader(clientBatch(['not replicated']), 2)
      await two.log.truncateTo(30)
      await two.lead(3).upload()
      expect([atPoint(), two.totals.missedRecords]).toEqual([batches, 0])
    })

    test('are given up if the disk is nearly full', async () => {
      const { two, keeps } = await followed()
      Object.defineProperty(two.log, 'spareBytes', { value: -1 })
      expect(await keeps()).toBe(false)
    })

    test('are given up after an hour, until the uploads have caught up', async () => {
      const { one, two, keeps } = await followed()
      async function deleteMore(): Promise<void> {
        await one.write(5)
        await two.copy(one)
        await two.log.removeSegmentsBefore(two.log.logEndOffset, 'a test')
      }
      two.clock.advance(3_600_000)
      expect(await keeps()).toBe(false)
      await deleteMore()
      expect(await keeps()).toBe(false)
      await one.upload()
      await keeps()
      await deleteMore()
      expect(await keeps()).toBe(true)
    })
  })

  test('cost no write of their own', async () => {
    const one = await leader(ONE_SEGMENT)
    await one.write(2)
    const { sequence } = await one.upload()
    for (let round = 1; round <= 8; round++) {
      await one.write(2)
      await one.log.raiseLogStartOffset(one.log.logEndOffset - 1)
      await one.upload(INTERVAL_MS / 8)
    }
    expect(one.manifest).toMatchObject({ sequence: sequence + 1, startOffset: 17, endOffset: 18 })
  })
})

test.each([
  ['three days', PLAIN, 3 * DAY_MS],
  ['two intervals with backup.grace.ms=0', { ...PLAIN, 'backup.grace.ms': '0' }, 2 * INTERVAL_MS],
])('removed records stay for %s', async (_title, settings, graceMs) => {
  const one = await leader(settings)
  for (const batches of [20, 2]) await one.write(batches).then(() => one.upload())
  const [then, before] = [one.note(), one.inLog]
  await one.log.raiseLogStartOffset(21)
  await one.write(20)
  await one.upload()
  await one.upload(graceMs - 1)
  expect(then()).toEqual(before)
  expect([(await one.upload(1)).setAside, then()]).toEqual([[], 'lacks 0,21'])
  expect(one.inBucket).toEqual(one.inLog)
})

test.each([5, 30])(
  'a history with the same epochs and %i other records replaces that of the bucket',
  async (count) => {
    const one = await leader()
    const two = await new Replica(PLAIN, one).open()
    await one.write(10)
    await two.copy(one)
    await one.write(20, 'A')
    await one.upload()
    const then = one.note()
    await two.write(count, 'B')
    await two.lead(2).upload()
    expect([two.inBucket, then()]).toEqual([two.inLog, one.inLog])
  },
)

test.each([70, 10])('the backup goes on after a batch whose byte %i stays damaged', async (byte) => {
  const one = await leader({ ...ONE_SEGMENT, 'index.interval.bytes': '1' })
  await one.write(6, 'some value')
  const good = one.inLog.toSpliced(3, 1)
  const [segment] = one.log.segments()
  const position = segment!.positionOf(3) + byte
  await segment!.overwrite([Buffer.of(segment!.read(position, 1)[0]! ^ 1)], position)
  await expect(one.upload()).rejects.toThrow('damaged batch at offset 3')
  await one.upload(1_800_000)
  expect([one.inBucket, one.totals.missedRecords]).toEqual([good, 1])
})

test.each([1, 4])(
  'a log from an old disk gets its first records into the backup again, %i days after their removal',
  async (days) => {
    const one = await leader()
    const two = await new Replica(PLAIN, one).open()
    await one.write(30)
    await two.copy(one)
    await one.upload()
    await one.log.raiseLogStartOffset(20)
    await one.upload()
    await one.upload(days * DAY_MS)
    await two.lead(2).upload()
    await two.upload(8 * DAY_MS)
    expect(two.inBucket).toEqual(two.inLog)
  },
)

test('three days of 10 MB a second fit into the segments that a manifest may set aside', async () => {
  const one = await leader()
  await one.write(1)
  const manifest = await one.upload()
  const source = { log: one.log, segments: one.log.segments() }
  const sizeAfter = (bytes: number): number => {
    const segments = [{ ...manifest.segments[0]!, files: { '.log': [bytes, 0] as const } }]
    return uploadFrom(0, { ...manifest, setAside: [{ sinceMs: 0, segments }] }, source).maxBytes
  }
  let count = 0
  for (let bytes = 0; bytes < 3 * 86_400 * 10e6; bytes += sizeAfter(bytes)) count += 1
  expect(count).toBeLessThan(MAX_SET_ASIDE)
  expect(sizeAfter(100e9)).toBe(MIN_SEGMENT_BYTES)
})

test('a lost manifest does not end the grace', async () => {
  const one = await leader()
  await one.write(20)
  await one.upload()
  const [then, before, keys] = [
    one.note(),
    one.inLog,
    one.bucket.keys().filter((key) => key.endsWith('.log')),
  ]
  await one.log.raiseLogStartOffset(20)
  await one.upload()
  one.bucket.objects.delete(manifestKey(AT))
  await one.upload(DAY_MS)
  expect(then()).toEqual(before)
  one.bucket.objects.delete(manifestKey(AT))
  await one.lead(2).upload()
  expect(one.bucket.keys()).toEqual(expect.arrayContaining(keys))
})

test('a history that is set aside keeps its data keys, also in a compacted topic', async () => {
  const one = await leader({})
  const two = (await new Replica({}, one).open()).lead(1)
  await one.log.writeDataKeys('{"id":"a"}\n')
  await two.log.writeDataKeys('{"id":"b"}\n')
  await one.append([{ key: 'A', value: 'A' }])
  await one.upload()
  for (let key = 0; key < 30; key++) await two.append([{ key: String(key), value: 'B' }])
  expect(await two.lead(2).upload()).toMatchObject({
    setAside: [{ ended: { why: 'lost' } }],
    topic: { dataKeys: '{"id":"b"}\n{"id":"a"}\n' },
  })
  expect((await two.upload(8 * DAY_MS)).topic.dataKeys).toBe('{"id":"b"}\n')
})

test('a new leader with other segments goes on, and the former one can change nothing', async () => {
  const one = await leader(ONE_SEGMENT)
  const two = await new Replica(PLAIN, one).open()
  await one.write(20)
  await one.upload()
  await two.copy(one)
  await two.lead(2).write(5)
  await two.upload()
  await one.write(1, 'lost')
  await one.log.raiseLogStartOffset(21)
  await expect(one.upload()).rejects.toThrow('has changed')
  await expect(one.upload()).rejects.toThrow('has leader epoch 2, and this broker leads in 1')
  // The next claim removes the object that the former leader has uploaded in vain.
  await two.upload(DAY_MS)
  expect(two.inBucket).toEqual(two.inLog)
})

test('a deposed leader does not bring back a deleted manifest that lacks later uploads', async () => {
  const one = await leader()
  const two = await new Replica(PLAIN, one).open()
  await one.write(5)
  const stale = await one.upload()
  await two.copy(one)
  await two.lead(2).write(5)
  const latest = await two.upload()
  one.bucket.objects.delete(manifestKey(AT))
  const fit = (found?: Manifest): Manifest => found ?? assert.fail('no manifest')
  await expect(Claim.take(one.bucket, stale, fit, {}, stale)).rejects.toThrow('no manifest')
  await Claim.take(two.bucket, latest, fit, {}, latest)
  expect(two.inBucket).toEqual(two.inLog)
})

test('records that an unclean election has lost are set aside for seven days', async () => {
  const one = await leader()
  const two = await new Replica(PLAIN, one).open()
  await one.write(30)
  await one.upload()
  const before = one.bucket.keys().filter((key) => key.endsWith('.log'))
  await two.copy(one, 11)
  await two.lead(2).write(25, 'other')
  await two.upload()
  expect(two.inBucket).toEqual(two.inLog)
  await two.upload(6 * DAY_MS)
  expect(two.bucket.keys()).toEqual(expect.arrayContaining(before))
  expect((await two.upload(2 * DAY_MS)).setAside).toEqual([])
  expect(two.inBucket).toEqual(two.inLog)
})

describe.each(['never', 'at once', 'late'] as const)('a failed call that takes effect %s', (when) => {
  test.each(['the same leader', 'a new leader'])(
    'harms nothing at any point, and %s goes on',
    async (next) => {
      for (let failing = 0, calls = 1; failing < calls; failing++) {
        const one = await leader()
        let late = (): unknown => undefined
        calls = 0
        const carry: Carrier = async (_call, effect) => {
          if (calls++ !== failing) return effect()
          if (when === 'at once') effect()
          if (when === 'late') late = effect
          throw new BucketError('no answer')
        }
        one.bucket.carry = carry
        for (const batches of [2, 9, 3]) {
          await one.write(batches)
          await one.upload().catch(() => next === 'a new leader' && one.lead(2))
          if (one.manifest !== undefined) batchesIn(one.bucket.objects, one.manifest)
        }
        one.bucket.carry = reliably
        await one.upload()
        await Promise.resolve()
          .then(late)
          .catch(() => {})
        one.backup.hurry(true)
        await one.upload()
        expect(one.inBucket).toEqual(one.inLog)
      }
    },
  )
})

test.each(['.log', '.index', 'manifest.json'])('a lost %s is uploaded again', async (suffix) => {
  const one = await leader()
  await one.write(30)
  await one.upload()
  one.bucket.objects.delete(one.bucket.keys().findLast((key) => key.endsWith(suffix))!)
  await one.upload(DAY_MS)
  expect(one.inBucket).toEqual(one.inLog)
})

test.each([
  ['a record', 70],
  ['a higher offset', 6],
  ['a lower offset', 7],
  ['the length', 10],
  ['the epoch', 13],
])(
  'a batch with damage in %s stays out of the bucket, and is handed over for repair',
  async (_what, byte) => {
    for (const offset of [3, 5]) {
      const one = await leader(ONE_SEGMENT)
      await one.write(3, 'some value')
      await one.upload()
      await one.write(3, 'some value')
      const [segment] = one.log.segments()
      const position = segment!.positionOf(offset) + byte
      const good = segment!.read(position, 1)
      await segment!.overwrite([Buffer.of(good[0]! ^ 1)], position)
      await expect(one.upload()).rejects.toThrow(`damaged batch at offset ${offset}`)
      expect([one.damages, one.manifest.endOffset]).toEqual([[offset], 3])
      await segment!.overwrite([good], position)
      await one.upload()
      expect(one.inBucket).toEqual(one.inLog)
    }
  },
)

test.each<[string, (good: Manifest) => Buffer]>([
  ['belongs to the cluster other', (good) => encodeDocument({ ...good, clusterId: 'other' })],
  ['belongs to another partition', (good) => encodeDocument({ ...good, partition: 1 })],
  [
    'has version 2',
    (good) => Buffer.from(String(encodeDocument(good)).replace('"version":1', '"version":2')),
  ],
  [
    'checksum',
    (good) => Buffer.from(String(encodeDocument(good)).replace('"startOffset":0', '"startOffset":1')),
  ],
  ['not JSON', (good) => encodeDocument(good).subarray(0, 100)],
  ['is next', (good) => encodeDocument({ ...good, segments: [good.segments[0], ...good.segments] })],
  [
    'invalid format',
    (good) =>
      encodeDocument({
        ...good,
        segments: good.segments.map((each) => ({ ...each, name: `../${each.name}` })),
      }),
  ],
])('a wrong manifest changes nothing in the bucket: %s', async (message, spoil) => {
  const one = await leader()
  await one.write(20)
  one.bucket.objects.set(manifestKey(AT), spoil(await one.upload()))
  const before = new Map(one.bucket.objects)
  await expect(one.lead(2).upload()).rejects.toThrow(message)
  expect(one.bucket.objects).toEqual(before)
})

describe('a compacted log', () => {
  async function overwrite(replica: Replica, times: number): Promise<void> {
    for (let time = 0; time < times; time++) await replica.append([{ key: 'busy', value: String(time) }])
  }

  test('replaces its backup by a smaller copy, at most once an hour', async () => {
    const one = await leader({})
    await overwrite(one, 60)
    const whole = bytesOf((await one.upload()).segments)
    await one.compact()
    expect(bytesOf((await one.upload()).segments)).toBe(whole)
    expect(bytesOf((await one.upload(3_600_000)).segments)).toBeLessThan(whole / 2)
    expect(one.inBucket).toEqual(one.inLog)
  })

  test('keeps the values of an earlier moment for the grace, and then says that they are gone', async () => {
    const one = await leader({})
    await overwrite(one, 5)
    await one.upload()
    const [then, before] = [one.note(), one.inLog]
    await overwrite(one, 60)
    await one.upload()
    await one.compact()
    await one.upload(3_600_000)
    expect([one.inBucket, then()]).toEqual([one.inLog, before])
    await one.upload(3 * DAY_MS)
    expect(then()).toMatch('compaction has removed')
  })

  test('is copied at once if that saves much', async () => {
    const one = await leader({ 'segment.bytes': '1048576' })
    for (let left = 24; left > 0; left--) await one.append([{ key: 'k', value: 'v'.repeat(900_000) }])
    await one.upload()
    await one.compact()
    expect(bytesOf((await one.upload(1)).segments)).toBe(one.log.sizeBytes)
  })

  test('erases a value in the bucket soon after max.compaction.lag.ms', async () => {
    const one = await leader({ 'max.compaction.lag.ms': '3000' })
    for (const value of ['a secret', null]) await one.append([{ key: 'erased', value }])
    for (let key = 0; key < 30; key++) await one.append([{ key: String(key), value: 'stays' }])
    await one.upload()
    await one.compact()
    await one.upload()
    expect(one.inBucket).toEqual(one.inLog)
    await one.upload(2 * INTERVAL_MS)
    expect(Buffer.concat([...one.bucket.objects.values()]).includes('a secret')).toBe(false)
  })

  test('brings no deleted key back if its tombstone was removed while the bucket was away', async () => {
    const one = await leader({})
    await one.append([{ key: 'gone', value: 'old' }])
    await one.upload()
    await one.append([{ key: 'gone', value: null }])
    while (one.log.removedUpTo === 0) {
      await overwrite(one, 20)
      one.clock.advance(61_000)
      await one.compact()
    }
    await one.upload()
    expect(one.valuesInBucket()).toEqual(lastValues(one.log))
    expect(one.inBucket).toEqual(one.inLog)
  })

  test('a point stays unfinished if compaction comes before its upload', async () => {
    const one = await leader({})
    await one.upload()
    await overwrite(one, 20)
    const position = one.backup.position!
    await overwrite(one, 40)
    await one.compact()
    const editions = editionsOf(await one.upload())
    expect([fits(editions, position), isUnfinished(editions, position)]).toEqual([false, true])
  })

  test('says so if a missed tombstone keeps later records from joining earlier ones', async () => {
    const one = await leader({})
    await one.append([{ key: 'gone', value: 'old' }])
    await one.upload()
    const moment = { atMs: one.clock.now(), withLater: true }
    await one.append([{ key: 'gone', value: null }])
    while (one.log.removedUpTo === 0) {
      await overwrite(one, 20)
      one.clock.advance(61_000)
      await one.compact()
    }
    expect(viewOf(await one.upload(), moment).misfit).toContain('has missed a tombstone')
  })

  test('keeps the epochs of records that its new leader never had', async () => {
    const one = await leader({})
    await one.append([{ key: 'first', value: 'stays' }])
    for (const epoch of [2, 3]) await overwrite(one.lead(epoch), 30)
    const { epochs } = await one.upload()
    await one.compact()
    const two = await new Replica({}, one).open()
    await two.copy(one)
    expect(two.log.epochs).not.toEqual(epochs)
    expect((await two.lead(4).upload()).epochs).toEqual(epochs)
  })

  test('is copied again if the bucket has lost a segment', async () => {
    const one = await leader({})
    await overwrite(one, 30)
    const { segments } = await one.upload()
    await one.compact()
    one.bucket.objects.delete(segmentKey(AT, segments[1]!.name, '.log'))
    await one.lead(2).upload()
    expect(one.inBucket).toEqual(one.inLog)
  })
})

test.each(['has begun', 'is complete'])(
  'the last uploads of a deleted topic end if its purge %s',
  async (progress) => {
    const one = await leader()
    await one.write(2)
    const { backup, bucket } = one.lead(1, CLUSTER_ID, true)
    expect(await backup.step()).toBe(true)
    const [found] = await manifestsOf(bucket, TOPIC_ID)
    if (progress === 'is complete') await purgeTopic(bucket, TOPIC_ID, [found!])
    else await replaceManifest(bucket, found, { ...found!.value, state: 'purged' })
    const before = new Map(bucket.objects)
    for (let attempt = 0; attempt < 5; attempt++) await backup.step().catch(() => {})
    expect(bucket.objects).toEqual(before)
    expect(backup.isFinished).toBe(true)
  },
)
