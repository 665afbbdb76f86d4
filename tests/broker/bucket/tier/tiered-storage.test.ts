/** Has the cases of Apache Kafka's integration tests for tiered storage, and those of a bucket that fails. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'

import { BucketError } from '../../../../broker/bucket/object-store.ts'
import { AlterReplicaLogDirs } from '../../../../common/protocol/apis/alter-replica-log-dirs.ts'
import { CreatePartitions } from '../../../../common/protocol/apis/create-partitions.ts'
import { Fetch } from '../../../../common/protocol/apis/fetch.ts'
import { errorName } from '../../../../common/protocol/errors.ts'
import { bucketSignsIn } from '../../../../diagnosis/bucket-problems.ts'
import { askedPartition, fetchRequest } from '../../../support/fetch-request.ts'
import { type Carrier, reliably } from '../../../support/memory-bucket.ts'
import { askFor, moveTo, waitUntilAt } from '../../../support/reassigning.ts'
import { batchOfTexts, textsIn } from '../../../support/records.ts'
import { TransactionalProducer } from '../../../support/transactional-producer.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import {
  EARLIEST,
  EARLIEST_LOCAL,
  folderFor,
  LARGEST,
  LATEST_TIERED,
  PENDING,
  type Scene,
  TIERED,
  tieredTest,
} from './scene.ts'

const HOUR_MS = 3_600_000
const KEEP = { 'local.retention.ms': '-2' }
const OFF = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' }
const PRODUCER = { producerId: 7, producerEpoch: 0, baseSequence: 0 }
const away: Carrier = () => Promise.reject(new BucketError('503'))

/** Downloads of such files wait until `release`. */
function hold({ bucket }: Scene, suffix: string) {
  const { promise, resolve: release } = Promise.withResolvers<void>()
  const held: string[] = []
  bucket.carry = async ({ method, key }, effect) => {
    if (method === 'get' && key.endsWith(suffix) && held.push(key)) await promise
    return effect()
  }
  return { release, waitFor: (count: number) => waitUntil(() => held.length >= count, 'downloads wait') }
}

describe('no local state is an order to delete', () => {
  for (const lost of [['tiered-start'], ['leader-epoch'], ['tiered-start', 'leader-epoch']]) {
    tieredTest(`a leader keeps its tiered records without ${lost.join(' and ')}`, {}, async (t) => {
      for (const value of 'abc') await t.tier([value])
      await t.deleteBefore(1)
      await t.set(KEEP)
      await t.write(['d'])
      await waitUntil(async () => (await t.manifest())?.endOffset === 4, 'all is up')
      await t.cluster.stop(1)
      const fileOf = (name: string): string => `${t.cluster.logDir(1)}/t-0/${name}-checkpoint`
      for (const name of lost) rmSync(fileOf(name))
      if (lost[0] === 'leader-epoch') writeFileSync(fileOf('leader-epoch'), '')
      await t.cluster.start(1)
      await t.reaches(EARLIEST, 1)
      expect([await t.read(1), existsSync(fileOf('tiered-start'))]).toEqual([['b', 'c', 'd'], true])
    })
  }
})

tieredTest(
  'a record from the future does not keep segments on the disk',
  { topic: { 'segment.bytes': '1048576' } },
  async (t) => {
    await t.write(['a'.repeat(600_000)], { timestamp: Date.now() + HOUR_MS / 2 })
    await t.tier(['b'.repeat(600_000)])
    expect(t.onDisk(1)).toEqual([2])
  },
)

tieredTest(
  'tiering ends without a loss: each replica downloads the records and their aborts',
  { replicas: [1, 2] },
  async (t) => {
    const producer = new TransactionalProducer(t.client, 'id')
    await producer.init()
    await t.tier(['deleted', 'a'])
    for (const [index, value] of ['aborted', 'committed'].entries()) {
      await producer.produce('t', 0, [value])
      await t.reaches(EARLIEST_LOCAL, 2 * index + 3)
      await producer.end(value === 'committed')
    }
    await t.reaches(EARLIEST_LOCAL, 6)
    await t.deleteBefore(1)
    await t.set({ 'remote.storage.enable': 'false', 'remote.log.download.on.disable': 'true' })
    const isTiered = (id: number): boolean =>
      existsSync(`${t.cluster.logDir(id)}/t-0/tiered-start-checkpoint`)
    await waitUntil(() => ![1, 2].some(isTiered), 'both replicas have all records')
    t.bucket.carry = away
    await t.cluster.stop()
    await t.cluster.start(1, 2)
    await t.client.waitForIsr('t', 2)
    expect(await t.offsets(EARLIEST, EARLIEST_LOCAL)).toEqual([1, 1])
    await waitUntil(async () => (await t.fetch(1)).lastStableOffset === 6, 'all is stable')
    expect([(await t.read(1)).slice(-2), t.onDisk(1)[0], t.onDisk(2)[0]]).toEqual([['a', 'committed'], 0, 0])
  },
)

for (const way of ['retention', 'DeleteRecords']) {
  const setup = { topic: KEEP, broker: { 'bucket.backup.interval.ms': '240000' } }
  tieredTest(
    `records go up although ${way} has removed them while the bucket was away, also after a restart`,
    setup,
    async (t) => {
      await waitUntil(() => t.bucket.keys('points/').length > 0, 'the first point is taken')
      await waitUntil(async () => (await t.manifest()) !== undefined, 'the leader has written the manifest')
      const { carry } = t.bucket
      t.bucket.carry = () => Promise.reject(new Error('the store is away'))
      await t.write(['in time'])
      await (way === 'retention' ? t.set({ 'retention.ms': '1' }) : t.deleteBefore(-1))
      await t.reaches(EARLIEST, 1)
      await t.cluster.stop()
      t.bucket.carry = carry
      await t.cluster.start(1)
      await waitUntil(async () => (await t.manifest())?.endOffset === 1, 'the bucket has caught up')
      expect(t.logKeys().map((key) => t.bucket.objects.get(key)!.includes('in time'))).toEqual([true])
    },
  )
}

describe('reading', () => {
  tieredTest('records leave the disk, and are read from the bucket, also after a restart', {}, async (t) => {
    await t.tier(['a', 'b'])
    await t.tier(['c'])
    await t.set(KEEP)
    await t.write(['d'])
    expect(t.onDisk(1)).toEqual([3])
    expect(await t.read()).toEqual(['a', 'b', 'c', 'd'])
    await t.cluster.stop()
    await t.cluster.start(1)
    expect(await t.read(0, { minBytes: 2, maxWaitMs: 1 })).toEqual(['a', 'b', 'c', 'd'])
    expect(await t.list(EARLIEST)).toMatchObject({ offset: 0, leaderEpoch: 0 })
    expect(t.cluster.server(1).metrics.text()).toMatch(/^kafka_bucket_tiered_replicas\S* 1$/m)
  })

  tieredTest('a follower serves tiered records', { replicas: [1, 2] }, async (t) => {
    for (const [offset, value] of ['a', 'b'].entries()) {
      await t.tier([value])
      await waitUntil(() => t.onDisk(2)[0] === offset + 1, 'the follower has removed its segment')
      expect(await t.read(offset, {}, 2)).toEqual([value])
    }
  })

  tieredTest('a large segment is read in pieces, from any offset or time', { topic: KEEP }, async (t) => {
    const values = Array.from({ length: 12 }, (_, index) =>
      String(index).padEnd(index === 5 ? 600_000 : 70_000),
    )
    for (const [index, value] of values.entries()) await t.write([value], { timestamp: 1000 + index })
    await t.set(TIERED)
    await t.reaches(EARLIEST_LOCAL, 12)
    expect(await t.offsets(1009)).toEqual([9])
    for (const from of [7, 5, 0]) {
      expect((await t.read(from, { maxBytes: 150_000 })).map(Number)).toEqual(values.slice(from).map(Number))
    }
  })

  tieredTest('read_committed skips aborted records, wherever their marker is', {}, async (t) => {
    const producer = new TransactionalProducer(t.client, 'id')
    await producer.init()
    for (const [index, value] of ['aborted', 'committed', 'aborted on disk'].entries()) {
      await producer.produce('t', 0, [value])
      await t.reaches(EARLIEST_LOCAL, 2 * index + 1)
      if (index === 2) await t.set(KEEP)
      if (index === 2) expect(await t.read()).toEqual(['committed'])
      await producer.end(value === 'committed')
    }
    await waitUntil(async () => (await t.fetch(0)).lastStableOffset === 6, 'the last marker is there')
    expect(await t.read()).toEqual(['committed'])
    await t.set(TIERED)
    await t.reaches(EARLIEST_LOCAL, 6)
    expect(await t.read()).toEqual(['committed'])
    expect(await t.read(0, { isolationLevel: 0 })).toHaveLength(3)
  })

  tieredTest('ListOffsets finds times and borders on both sides', {}, async (t) => {
    expect(await t.offsets(LATEST_TIERED, PENDING)).toEqual([-1, 0])
    for (const timestamp of [100, 300, 200]) await t.tier(['a', 'b'], { timestamp })
    expect(await t.list(LARGEST)).toMatchObject({ offset: 2, timestamp: 300, leaderEpoch: 0 })
    await t.set(KEEP)
    await t.write(['c'], { timestamp: 400 })
    expect(await t.offsets(0, 101, 300, 301, 401)).toEqual([0, 2, 2, 6, -1])
    expect(await t.offsets(EARLIEST, LARGEST, EARLIEST_LOCAL, LATEST_TIERED, PENDING)).toEqual([
      0, 6, 6, 5, 6,
    ])
    await t.deleteBefore(3)
    expect(await t.offsets(0, EARLIEST)).toEqual([3, 3])
  })

  const keys = folderFor('keys')
  mkdirSync(keys)
  writeFileSync(`${keys}/main.key`, randomBytes(32).toString('base64'))
  const sealed = {
    brokers: [1, 2],
    broker: { 'encryption.keys.dir': keys },
    topic: { 'encryption.key': 'main' },
  }
  tieredTest(
    'a replica that never had the sealed records opens them, and keeps their keys',
    sealed,
    async (t) => {
      await t.tier(['a secret'])
      await moveTo(t.client, 't', 0, [2])
      expect(await t.read()).toEqual(['a secret'])
      expect(await t.offsets(0)).toEqual([0])
      expect(Buffer.concat([...t.bucket.objects.values()]).includes('a secret')).toBe(false)
      expect(existsSync(`${t.cluster.logDir(2)}/t-0/data-keys`)).toBe(true)
    },
  )

  tieredTest('added partitions are tiered, and a fetch loads them at once', {}, async (t) => {
    await t.client.sendToAny(CreatePartitions, 3, {
      topics: [{ name: 't', count: 3, assignments: null }],
      timeoutMs: 20_000,
      validateOnly: false,
    })
    for (const index of [0, 1, 2]) await t.client.write('t', index, ['a'])
    await waitUntil(
      () => /^kafka_bucket_tiered_replicas\S* 3$/m.test(t.cluster.server(1).metrics.text()),
      'all are tiered',
    )
    const downloads = hold(t, '.log')
    const fetching = t.client.sendToAny(
      Fetch,
      12,
      fetchRequest(
        't',
        [0, 1, 2].map((index) => askedPartition(index)),
      ),
    )
    await downloads.waitFor(3)
    downloads.release()
    expect(textsIn((await fetching).responses[0]!.partitions[0]!.records)).toEqual(['0:a'])
  })

  for (const direction of ['copy', 'fetch']) {
    const broker = { [`remote.log.manager.${direction}.max.bytes.per.second`]: '100000' }
    tieredTest(`the ${direction} limit spreads transfers`, { broker }, async (t) => {
      const times: number[] = []
      t.bucket.carry = async ({ method, key }, effect) => {
        if (key.endsWith('.log') && method === (direction === 'copy' ? 'put' : 'get'))
          times.push(performance.now())
        return effect()
      }
      const startedMs = performance.now()
      await t.tier(['a'.repeat(60_000)])
      await t.tier(['b'])
      expect(await t.read()).toHaveLength(2)
      expect(times[1]! - startedMs).toBeGreaterThan(599)
    })
  }
})

describe('retention', () => {
  tieredTest('retention.bytes counts bucket and disk together, and no byte twice', {}, async (t) => {
    for (const value of 'abc') await t.tier([value])
    await t.set(KEEP)
    await t.write(['d'])
    await waitUntil(async () => (await t.manifest())?.endOffset === 4, 'both have the last record')
    await t.set({ 'retention.bytes': String(3 * batchOfTexts(['a']).length) })
    await waitUntil(() => t.logKeys().length === 3, 'the first segment has left the bucket')
    expect(await t.read(1)).toEqual(['b', 'c', 'd'])
    expect((await t.fetch(0)).error).toBe('OFFSET_OUT_OF_RANGE')
  })

  tieredTest(
    'retention.ms removes segments from the bucket, and counts from their arrival',
    {},
    async (t) => {
      for (const value of 'abc') await t.tier([value], { timestamp: Date.now() - 2 * HOUR_MS })
      // The size shows that retention has run.
      await t.set({
        'retention.ms': String(HOUR_MS),
        'retention.bytes': String(2 * batchOfTexts(['a']).length),
      })
      await t.reaches(EARLIEST, 1)
      expect(await t.read(1)).toEqual(['b', 'c'])
      await t.set({ 'retention.ms': '1' })
      await waitUntil(() => t.logKeys().length === 0, 'the bucket is empty')
    },
  )

  tieredTest(
    'local.retention.bytes keeps the end on disk',
    { topic: { ...KEEP, 'local.retention.bytes': '100', 'segment.ms': '1' } },
    async (t) => {
      for (const timestamp of [100, 200, 300, 400]) await t.write(['a'], { timestamp })
      await t.reaches(EARLIEST_LOCAL, 2)
      expect(await t.read()).toHaveLength(4)
    },
  )

  tieredTest('DeleteRecords reaches the bucket and the next leader', { replicas: [1, 2] }, async (t) => {
    for (const value of 'ab') await t.tier([value])
    expect(await t.deleteBefore(1)).toBe(1)
    await t.cluster.stop(1)
    await t.ledBy(2)
    expect(await t.offsets(EARLIEST)).toEqual([1])
    await waitUntil(() => t.logKeys().length === 1, 'the first segment has left the bucket')
    expect(await t.read(1)).toEqual(['b'])
  })

  tieredTest('the manifest mends a start that the disk has lost', {}, async (t) => {
    for (const value of 'ab') await t.tier([value])
    await t.deleteBefore(1)
    await t.cluster.stop()
    writeFileSync(`${t.cluster.logDir(1)}/t-0/tiered-start-checkpoint`, 'damaged')
    await t.cluster.start(1)
    await t.reaches(EARLIEST, 1)
    expect(await t.read(1)).toEqual(['b'])
  })

  tieredTest('a deleted topic keeps its tiered records for a restore', {}, async (t) => {
    await t.tier(['a'])
    await t.client.deleteTopic('t')
    await waitUntil(
      () => t.bucket.objects.values().some((bytes) => bytes.includes('"final"')),
      'the manifest is final',
    )
    expect(t.logKeys()).not.toEqual([])
  })
})

describe('settings', () => {
  tieredTest('tiering is turned on, paused, turned off and on again', { topic: OFF }, async (t) => {
    await t.write(['a'])
    expect(await t.offsets(LATEST_TIERED, PENDING)).toEqual([-1, -1])
    await t.set(TIERED)
    await t.reaches(EARLIEST_LOCAL, 1)
    await t.set({ ...KEEP, 'remote.log.copy.disable': 'true', 'retention.ms': String(HOUR_MS) })
    await t.write(['b'], { timestamp: 1 })
    await waitUntil(async () => (await t.manifest())?.endOffset === 2, 'the backup goes on')
    expect([t.onDisk(1), await t.read()]).toEqual([[1], ['a', 'b']])
    await t.set({ ...OFF, 'retention.ms': '-1' })
    await waitUntil(async () => (await t.manifest())?.startOffset === 1, 'the tiered record is gone')
    await t.set({ ...TIERED, 'remote.log.copy.disable': 'false' })
    await t.tier(['c'])
    expect(await t.read(1)).toEqual(['b', 'c'])
  })

  for (const when of ['runs', 'is stopped']) {
    tieredTest(
      `settings that are rewound while the broker ${when} delete nothing`,
      { topic: { ...OFF, 'retention.ms': '1' } },
      async (t) => {
        const backup = t.cluster.quorum.backup()
        await t.set(TIERED)
        await t.tier(['a'])
        if (when === 'runs') t.cluster.quorum.restore(backup)
        else {
          await t.cluster.stop()
          t.cluster.restoreStopped(backup)
          await t.cluster.start(1)
        }
        await t.logged(/lacks remote.storage.enable=true/)
        await t.tier(['b'])
        expect(await t.read()).toEqual(['a', 'b'])
      },
    )
  }

  tieredTest('wrong settings are refused', {}, async (t) => {
    const refusals: [Record<string, string>, string][] = [
      [{ 'cleanup.policy': 'compact,delete' }, 'a compacted topic cannot be tiered'],
      [
        { 'retention.ms': '5', 'local.retention.ms': '6' },
        'local.retention.ms=6 keeps more than retention.ms=5',
      ],
      [{ 'retention.bytes': '5', 'local.retention.bytes': '-1' }, 'local.retention.bytes=-1 keeps more'],
      [{ 'remote.log.copy.disable': 'true' }, 'local.retention.ms=1 has no effect'],
      [{ 'remote.storage.enable': 'false' }, 'remote.log.delete.on.disable=true'],
    ]
    for (const [settings, text] of refusals)
      await expect(t.set(settings)).rejects.toThrow(new RegExp(`^INVALID_CONFIG.*${text}`))
    const internal = t.client.createTopic('__consumer_offsets', { replicationFactor: 1, configs: TIERED })
    await expect(internal).rejects.toThrow('must stay on disk')
  })
})

describe('replicas', () => {
  tieredTest(
    'a new replica copies only the local end, and knows the producers and epochs before it',
    { brokers: [1, 2] },
    async (t) => {
      await t.tier(['a', 'b'], PRODUCER)
      await t.set(KEEP)
      await t.write(['c'])
      await moveTo(t.client, 't', 0, [1, 2])
      expect(t.onDisk(2)).toEqual([2])
      await moveTo(t.client, 't', 0, [2])
      expect(await t.write(['a', 'b'], PRODUCER)).toBe(0)
      expect(await t.list(EARLIEST)).toMatchObject({ offset: 0, leaderEpoch: 0 })
      expect(await t.read()).toEqual(['a', 'b', 'c'])
    },
  )

  for (const fate of ['was away', 'has lost its disk']) {
    tieredTest(`a replica that ${fate} catches up and leads`, { replicas: [1, 2] }, async (t) => {
      await t.write(['a'])
      await t.cluster.stop(2)
      if (fate !== 'was away') rmSync(t.cluster.logDir(2), { recursive: true })
      await t.tier(['b'])
      await t.cluster.start(2)
      await t.client.waitForIsr('t', 2)
      await t.cluster.stop(1)
      await t.ledBy(2)
      await t.tier(['c'])
      expect(await t.read()).toEqual(['a', 'b', 'c'])
    })
  }

  const unclean = { replicas: [1, 2], topic: { 'unclean.leader.election.enable': 'true' } }
  tieredTest("after an unclean election, all replicas serve the new leader's records", unclean, async (t) => {
    await t.tier(['a'])
    await t.cluster.stop(2)
    await t.tier(['lost', 'lost too'])
    await t.cluster.stop(1)
    await t.cluster.start(2)
    await t.tier(['b'])
    await t.cluster.start(1)
    await t.client.waitForIsr('t', 2)
    for (const broker of [1, 2]) expect(await t.read(0, {}, broker)).toEqual(['a', 'b'])
  })

  tieredTest(
    'an idle segment is tiered although the bucket had all its records before it closed',
    { ...unclean, topic: { ...unclean.topic, ...KEEP } },
    async (t) => {
      await t.write(['a'])
      await t.cluster.stop(2)
      await t.write(['lost'])
      await t.set(TIERED)
      await t.reaches(EARLIEST_LOCAL, 2)
      await t.cluster.stop(1)
      await t.cluster.start(2)
      await t.reaches(EARLIEST_LOCAL, 1)
      expect(await t.read()).toEqual(['a'])
    },
  )

  const dirs = [folderFor('first'), folderFor('second')]
  tieredTest(
    'a move to another log directory keeps the tiered records',
    { broker: { 'log.dirs': dirs.join(',') } },
    async (t) => {
      await t.tier(['a'], PRODUCER)
      await t.set(KEEP)
      await t.write(['b'])
      await t.client.sendToAny(AlterReplicaLogDirs, 2, {
        dirs: [{ path: dirs[1]!, topics: [{ name: 't', partitions: [0] }] }],
      })
      await t.logged(/moved the replica/)
      await t.cluster.stop()
      await t.cluster.start(1)
      expect(await t.write(['a'], PRODUCER)).toBe(0)
      expect(await t.read()).toEqual(['a', 'b'])
    },
  )
})

describe('a bucket that fails', () => {
  tieredTest(
    'a silent bucket holds up neither local partitions nor their followers',
    { brokers: [1, 2] },
    async (t) => {
      await t.client.createTopic('local', { assignment: [[1, 2]] })
      await t.tier(['a'])
      const snapshots = hold(t, '.snapshot')
      await askFor(t.client, 't', 0, [1, 2])
      await snapshots.waitFor(1)
      await t.client.write('local', 0, ['b'])
      expect((await t.client.partitions('local'))[0]!.isr).toHaveLength(2)
      snapshots.release()
      await waitUntilAt(t.client, 't', 0, [1, 2])
      const downloads = hold(t, '.log')
      const topics = ['t', 'local'].flatMap((name) => fetchRequest(name, [askedPartition(0)]).topics)
      const { responses } = await t.client.send(
        t.cluster.address(1),
        Fetch,
        12,
        fetchRequest('', [], { topics, maxWaitMs: HOUR_MS }),
      )
      expect(responses.map(({ partitions: [one] }) => [one!.errorCode, textsIn(one!.records)])).toEqual([
        [0, []],
        [0, ['0:b']],
      ])
      expect(errorName((await t.list(0, 10)).errorCode)).toBe('REQUEST_TIMED_OUT')
      downloads.release()
      expect(await t.read()).toEqual(['a'])
    },
  )

  tieredTest(
    'while the bucket is away, nothing is deleted and consumers wait',
    { broker: { 'remote.fetch.max.wait.ms': '10' } },
    async (t) => {
      await t.tier(['a'])
      await t.cluster.stop()
      t.bucket.carry = away
      await t.cluster.start(1)
      await t.set({ 'retention.ms': String(HOUR_MS) })
      await t.write(['b'], { timestamp: 1 })
      await t.logged(/retention of a tiered partition waits.*503/)
      expect(await t.fetch(0, { maxWaitMs: 1 })).toMatchObject({
        errorCode: 0,
        logStartOffset: 0,
        records: { length: 0 },
      })
      expect((await t.fetch(0)).error).toBe('KAFKA_STORAGE_ERROR')
      expect(await t.read(1)).toEqual(['b'])
      t.bucket.carry = reliably
      await t.reaches(EARLIEST_LOCAL, 2)
      expect(textsIn((await t.fetch(0, { maxWaitMs: 20_000 })).records)).toEqual(['0:a'])
    },
  )

  tieredTest(
    'a lost object gives an error and a log line, and later records stay readable',
    {},
    async (t) => {
      await t.tier(['a'])
      const lost = t.logKeys()
      await t.tier(['b'])
      for (const key of lost) t.bucket.objects.delete(key)
      expect((await t.fetch(0)).error).toBe('CORRUPT_MESSAGE')
      await t.logged(/"error".*0\.log is missing in the bucket; it belongs to the offsets 0 to 0/)
      expect(bucketSignsIn([t.cluster.server(1).metrics.text()])?.lostRead).toMatch(/^t-0: .*is missing/)
      expect(await t.read(1)).toEqual(['b'])
    },
  )

  tieredTest('the leader writes a deleted manifest again, with the tiered records', {}, async (t) => {
    await t.tier(['a'])
    for (const key of t.bucket.keys()) if (key.endsWith('manifest.json')) t.bucket.objects.delete(key)
    await t.tier(['b'])
    expect(await t.read()).toEqual(['a', 'b'])
  })
})
