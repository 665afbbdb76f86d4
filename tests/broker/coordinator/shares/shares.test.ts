/** Share groups on a whole broker, beside its other features. tests/differential has the protocol's edge cases. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { jest } from '@jest/globals'
import { Backlogs } from '../../../../broker/coordinator/shares/backlogs.ts'
import { Inbox } from '../../../../client/admin/dead-letters/inbox.ts'
import { alterQuotas } from '../../../../client/admin/quotas.ts'
import { deleteRecords } from '../../../../client/admin/records.ts'
import {
  alterShareGroupOffsets,
  describeShareGroup,
  listShareGroupOffsets,
} from '../../../../client/admin/share-groups.ts'
import { createPartitions } from '../../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../../client/cluster.ts'
import { Producer } from '../../../../client/producer/producer.ts'
import { Produce } from '../../../../common/protocol/apis/produce.ts'
import { ShareAcknowledge } from '../../../../common/protocol/apis/share-acknowledge.ts'
import { ShareFetch } from '../../../../common/protocol/apis/share-fetch.ts'
import { ShareGroupHeartbeat } from '../../../../common/protocol/apis/share-group-heartbeat.ts'
import { errorName } from '../../../../common/protocol/errors.ts'
import { encodeBatch } from '../../../../common/protocol/record-codec.ts'
import { ACKNOWLEDGE, CLOSE_SESSION, DEAD_LETTER_HEADERS } from '../../../../common/share-groups.ts'
import { InProcessCluster } from '../../../support/in-process-cluster.ts'
import { logBytes } from '../../../support/log-bytes.ts'
import { configure, Queue, valuesOf } from '../../../support/queue.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { TestClient } from '../../../support/test-client.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { WireClient } from '../../../support/wire-client.ts'

const newPath = tempFolder()
const keys = newPath('keys')
const brokers = new InProcessCluster(newPath('cluster'), {
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '1',
  'group.share.min.record.lock.duration.ms': '1000',
  'group.share.max.share.sessions': '4',
  'encryption.keys.dir': keys,
  'log.cleaner.backoff.ms': '50',
})
const LATEST = { 'share.auto.offset.reset': 'latest' }
const LETTERS = { 'errors.deadletterqueue.group.enable': 'true' }
const KEYED = { 'encryption.key': 'main' }
const reject = () => 'reject' as const
const sockets: TestClient[] = []
let client: WireClient
let admin: Cluster

beforeAll(async () => {
  mkdirSync(keys)
  writeFileSync(`${keys}/main.key`, randomBytes(32).toString('base64'))
  await brokers.start(1)
  client = new WireClient([brokers.address(1)])
  admin = new Cluster({ bootstrap: [brokers.address(1)] })
})
afterEach(() => sockets.splice(0).forEach((socket) => socket.close()))
afterAll(async () => {
  admin.close()
  await Promise.all([client.close(), brokers.stop()])
})

async function createTopic(name: string, configs: Record<string, string> = {}): Promise<void> {
  await client.createTopic(name, { replicationFactor: 1, configs })
  await client.waitUntilServed(name)
}

async function queueOf(
  values: string[],
  settings: Record<string, unknown> = {},
  configs = {},
  queue = new Queue(admin),
): Promise<Queue> {
  await createTopic(queue.name, configs)
  await queue.configure(settings)
  if (values.length > 0) await client.write(queue.name, 0, values)
  return queue
}

async function produce(
  name: string,
  records: readonly { key?: string; value: string; timestamp?: number }[],
): Promise<void> {
  const batch = encodeBatch(
    records.map(({ key = 'key', value, timestamp = Date.now() }) => ({
      timestamp,
      key: Buffer.from(key),
      value: Buffer.from(value),
    })),
  )
  await client.sendToAny(Produce, 9, {
    acks: -1,
    timeoutMs: 20_000,
    topicData: [{ name, partitionData: [{ index: 0, records: batch }] }],
  })
}

/** Opens a session on a connection of its own, without any client's renewals and goodbyes. */
async function openSession({ name }: Queue, memberId: string, maxWaitMs = 5000, minBytes = 1) {
  const socket = await TestClient.connect(brokers.address(1))
  sockets.push(socket)
  const { topicId, partitions } = (await admin.metadata([name])).topics[0]!
  const topics = [
    {
      topicId,
      partitions: partitions.map((_, partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] })),
    },
  ]
  const limits = { maxWaitMs, minBytes, maxRecords: 10, batchSize: 10 }
  const response = await socket.request(ShareFetch, 2, {
    groupId: name,
    memberId,
    shareSessionEpoch: 0,
    ...limits,
    topics,
    forgottenTopicsData: [],
  })
  return { socket, ...response, ...response.responses[0]?.partitions[0] }
}

const startAt = ({ name }: Queue, startOffset: number) =>
  alterShareGroupOffsets(admin, name, [{ topic: name, partition: 0, startOffset }])
const withLetters = (topic: string) => ({
  'errors.deadletterqueue.topic.name': topic,
  'errors.deadletterqueue.copy.record.enable': true,
})

describe('a group begins', () => {
  test('at the first record by default', async () => {
    expect(valuesOf(await (await queueOf(['old'])).take(1))).toEqual(['old'])
  })

  test.each(['latest', 'by_duration:PT0S'])(
    'at the first record of a later partition or topic, also with %s',
    async (reset) => {
      const queue = await queueOf(['old'], { 'share.auto.offset.reset': reset })
      const first = queue.take(1)
      await queue.shows({ startOffset: 1 })
      await client.write(queue.name, 0, ['first'])
      await first
      await createPartitions(admin, [{ name: queue.name, count: 2 }])
      await client.waitUntilServed(queue.name)
      await client.write(queue.name, 1, ['added'])
      await brokers.stop(1)
      await brokers.start(1)
      expect(valuesOf(await queue.take(1))).toEqual(['added'])
      await client.deleteTopic(queue.name)
      await queueOf(['again'], {}, {}, queue)
      await queue.shows({ startOffset: 0, lag: 1 })
      expect(valuesOf(await queue.take(1))).toEqual(['again'])
    },
  )

  test('at the end with latest', async () => {
    const queue = await queueOf(['old'], LATEST)
    const taken = queue.take(1)
    await queue.shows({ startOffset: 1, lag: 0 })
    await client.write(queue.name, 0, ['new'])
    expect(valuesOf(await taken)).toEqual(['new'])
  })

  test('by a duration', async () => {
    const queue = await queueOf([], { 'share.auto.offset.reset': 'by_duration:PT1H' })
    await produce(queue.name, [{ value: 'old', timestamp: Date.now() - 7_200_000 }, { value: 'recent' }])
    expect(valuesOf(await queue.take(1))).toEqual(['recent'])
  })

  test('again after a reset, while the leader still has its state', async () => {
    const queue = await queueOf(['a', 'b'])
    await queue.take(2)
    await startAt(queue, 1)
    expect(await queue.take(1)).toMatchObject([{ offset: 1, deliveryCount: 1 }])
  })

  test('at the end of the log if it was reset beyond', async () => {
    const queue = await queueOf(['a'])
    await startAt(queue, 100)
    const taken = queue.take(1)
    await queue.shows({ startOffset: 1 })
    await client.write(queue.name, 0, ['b'])
    expect(valuesOf(await taken)).toEqual(['b'])
  })

  test('anew in a topic that was made again', async () => {
    const queue = await queueOf(['a', 'b'])
    await queue.take(2)
    await client.deleteTopic(queue.name)
    expect(await listShareGroupOffsets(admin, queue.name)).toEqual([])
    await queueOf(['c'], {}, {}, queue)
    expect(valuesOf(await queue.take(1))).toEqual(['c'])
  })
})

describe('a record comes again', () => {
  test('when its lock expires', async () => {
    const queue = await queueOf(['a'], { 'share.record.lock.duration.ms': 1000 })
    await startAt(queue, 0)
    await openSession(queue, 'hangs')
    expect(await queue.take(1)).toMatchObject([{ deliveryCount: 2 }])
  })

  test('without waiting for its lock when the connection of its member ends, but after its back-off', async () => {
    const queue = await queueOf(['a'], {
      'share.retry.backoff.ms': 500,
      'share.record.lock.duration.ms': 60_000,
    })
    await startAt(queue, 0)
    ;(await openSession(queue, 'dies')).socket.close()
    const diedMs = performance.now()
    expect(await queue.take(1)).toMatchObject([{ deliveryCount: 2 }])
    expect(performance.now() - diedMs).toBeGreaterThan(490)
  })

  test('after its back-off, and holds back others only if such records fill the window', async () => {
    const values = Array.from({ length: 301 }, (_, index) => String(index))
    const queue = await queueOf(values, {
      'share.retry.backoff.ms': 60_000,
      'share.partition.max.record.locks': 100,
    })
    await queue.take(200, (value) => (value === '0' ? 'release' : 'accept'))
    await queue.shows({ startOffset: 0, lag: 102, failedDeliveries: 1, isWindowFull: false })
    await queue.take(99, () => 'release')
    await queue.shows({ lag: 102, isWindowFull: true })
    expect((await openSession(queue, 'next', 100)).acquiredRecords).toEqual([])
  })

  test('after a restart only if it is unfinished, with its delivery count', async () => {
    const queue = await queueOf(['fails', 'works', 'waits'], { 'share.retry.backoff.ms': 0 })
    await queue.take(2, (value) => (value === 'fails' ? 'release' : 'accept'))
    await brokers.stop(1)
    await brokers.start(1)
    expect(await queue.take(2)).toMatchObject([
      { offset: 0, deliveryCount: 2 },
      { offset: 2, deliveryCount: 1 },
    ])
    await queue.shows({ startOffset: 3, lag: 0 })
  })
})

test('a member whose connection ends loses its partitions long before its session is over', async () => {
  const queue = await queueOf(['a'], { 'share.session.timeout.ms': 60_000 })
  await startAt(queue, 0)
  const socket = await TestClient.connect(brokers.address(1))
  const join = { groupId: queue.name, memberId: 'killed', memberEpoch: 0, subscribedTopicNames: [queue.name] }
  expect(await socket.request(ShareGroupHeartbeat, 1, join)).toMatchObject({ errorCode: 0 })
  socket.close()
  await waitUntil(
    async () => (await describeShareGroup(admin, queue.name)).members.length === 0,
    'the member is gone',
  )
})

test('a paused group gets nothing, and a waiting member goes on at the resume', async () => {
  const queue = await queueOf(['a'], { 'share.delivery.paused': true })
  await startAt(queue, 0)
  expect((await openSession(queue, 'early', 200)).acquiredRecords).toEqual([])
  const waiting = openSession(queue, 'waits', 600_000)
  await queue.configure({ 'share.delivery.paused': false })
  expect((await waiting).acquiredRecords).toMatchObject([{ firstOffset: 0, deliveryCount: 1 }])
})

test('a delayed record comes when it is old enough, and a timestamp in the future holds up nothing for long', async () => {
  const queue = await queueOf([], { 'share.delivery.delay.ms': 1000 })
  await startAt(queue, 0)
  const sentMs = Date.now()
  for (const ageMs of [5000, 0, -1_800_000])
    await produce(queue.name, [{ value: 'job', timestamp: sentMs - ageMs }])
  const { acquiredRecords } = await openSession(queue, 'first')
  expect(acquiredRecords).toMatchObject([{ firstOffset: 0, lastOffset: 0 }])
  expect(await queue.take(1)).toMatchObject([{ offset: 1, deliveryCount: 1 }])
  expect(Date.now() - sentMs).toBeGreaterThanOrEqual(1000)
  expect(await queue.take(1)).toMatchObject([{ offset: 2 }])
})

test('markers and aborted records are no backlog, and are not delivered', async () => {
  const queue = await queueOf([])
  await startAt(queue, 0)
  const producer = new Producer(admin, { transactionalId: queue.name })
  for (let at = 0; at < 30; at++)
    await producer
      .transaction(async () => {
        await producer.send({ topic: queue.name, key: String(at), value: randomBytes(100_000) })
        if (at % 3 === 0) throw new RangeError('planned')
      })
      .catch((error: unknown) => expect(error).toEqual(new RangeError('planned')))
  await producer.close()
  await queue.shows({ lag: 20 })
  expect((await queue.take(7)).map(({ key }) => Number(key))).toEqual([1, 2, 4, 5, 7, 8, 10])
  await queue.shows({ lag: 13 })
})

test('the lag leaves out a marker once, although the window passes it during the request', async () => {
  const queue = await queueOf([])
  await startAt(queue, 0)
  const producer = new Producer(admin, { transactionalId: queue.name })
  for (const value of ['a', 'b', 'c'])
    await producer.transaction(() => producer.send({ topic: queue.name, value }))
  await producer.close()
  await queue.shows({ startOffset: 0, lag: 3 })
  const counting = jest.spyOn(Backlogs.prototype, 'emptyOffsets')
  counting.mockImplementationOnce(async function (this: Backlogs, ...question) {
    counting.mockRestore()
    const count = await this.emptyOffsets(...question)
    await queue.take(2)
    return count
  })
  expect(await listShareGroupOffsets(admin, queue.name)).toMatchObject([{ startOffset: 0, lag: 3 }])
  await queue.shows({ lag: 1 })
})

test('letters that alternate with those of another group are counted exactly, whatever part of them is done or deleted', async () => {
  const [topic, groups] = ['dlq.shared', ['even', 'odd']]
  await createTopic(topic, LETTERS)
  for (const id of groups) await configure(admin, 'group', id, { 'errors.deadletterqueue.topic.name': topic })
  const producer = new Producer(admin)
  await producer.sendAll(
    Array.from({ length: 20_000 }, (_, offset) => ({
      topic,
      value: null,
      headers: { [DEAD_LETTER_HEADERS.group]: groups[offset % 2]! },
    })),
  )
  await producer.close()
  const at = (offset: number) => ({ topic, partition: 0, offset })
  const dismiss = async (choice: Parameters<typeof Inbox.open>[2]): Promise<number> => {
    const inbox = await Inbox.open(admin, 'even', choice)
    await inbox.dismiss().finally(() => inbox.close())
    return inbox.count('waiting')
  }
  const counts = async (id: string): Promise<number[]> => {
    const inbox = await Inbox.open(admin, id).then((one) => one.close().then(() => one))
    return (['waiting', 'deleted', 'unknown'] as const).map((what) => inbox.count(what))
  }
  expect(await counts('even')).toEqual([10_000, 0, 0])
  expect([await dismiss({ only: at(5000) }), await dismiss({ only: at(7001) })]).toEqual([1, 0])
  expect(await counts('even')).toEqual([9999, 0, 0])
  expect(await dismiss({ before: [at(1011)] })).toBe(506)
  expect(await counts('even')).toEqual([9493, 0, 0])
  await deleteRecords(admin, [at(3011)])
  expect([await counts('even'), await counts('odd')]).toEqual([
    [8493, 1000, 0],
    [8495, 1505, 0],
  ])
})

test('a group passes over what compaction has removed', async () => {
  const queue = await queueOf(
    [],
    {},
    {
      'cleanup.policy': 'compact',
      'min.cleanable.dirty.ratio': '0',
      'segment.ms': '1',
    },
  )
  const write = (at: number, ...names: string[]) =>
    produce(
      queue.name,
      names.map((key) => ({ key, value: `${key}${at}`, timestamp: Date.now() + at * 10 })),
    )
  await write(1, 'a')
  await write(2, 'a', 'b', 'c')
  await write(3, 'a', 'c')
  await write(4, 'd')
  await waitUntil(async () => (await client.readAll(queue.name, 0)).length === 4, 'the log is compacted')
  expect(valuesOf(await queue.take(4))).toEqual(['b2', 'a3', 'c3', 'd4'])
  await queue.shows({ startOffset: 7, lag: 0, expired: 0 })
})

test('records that were deleted before the group had them are counted', async () => {
  const queue = await queueOf(['a', 'b', 'c', 'd'])
  await queue.take(1)
  await deleteRecords(admin, [{ topic: queue.name, partition: 0, offset: 3 }])
  expect(valuesOf(await queue.take(1))).toEqual(['d'])
  await queue.shows({ startOffset: 4, expired: 2 })
})

describe('a rejected record', () => {
  test('stays in the queue until its dead letter can be written, which needs no worker after a restart', async () => {
    const queue = await queueOf(['a'], withLetters('dlq.late'))
    await queue.take(1, reject)
    await queue.shows({ lag: 1, pendingDeadLetters: 1, deadLetterError: 'the topic dlq.late does not exist' })
    await createTopic('dlq.late')
    await queue.shows({
      lag: 1,
      deadLetterError: 'the topic dlq.late does not have errors.deadletterqueue.group.enable=true',
    })
    await brokers.stop(1)
    await brokers.start(1)
    await configure(admin, 'topic', 'dlq.late', LETTERS)
    await queue.shows({ lag: 0, deadLetters: 1, deadLetterError: null })
    expect(await client.readAll('dlq.late', 0)).toEqual(['a'])
  })

  test('is not written to the topic that it comes from', async () => {
    const queue = await queueOf(['a'], withLetters('dlq.loop'), LETTERS, new Queue(admin, 'dlq.loop'))
    await queue.take(1, reject)
    await queue.shows({
      lag: 1,
      deadLetterError: 'the group reads dlq.loop itself, so each dead letter would come back to it',
    })
    expect(await client.readAll('dlq.loop', 0)).toEqual(['a'])
  })

  test('gets a dead letter without a copy only if it is too large even when compressed', async () => {
    await createTopic('dlq.small', { ...LETTERS, 'max.message.bytes': '1000' })
    const values = ['small', randomBytes(2000).toString('base64'), 'x'.repeat(2000)]
    const queue = await queueOf(values, withLetters('dlq.small'))
    await queue.take(3, reject)
    await queue.shows({ lag: 0, deadLetters: 3 })
    expect((await client.readAll('dlq.small', 0)).map((value, at) => value === values[at])).toEqual([
      true,
      false,
      true,
    ])
  })

  test.each([
    ['dlq.keyed', KEYED, true],
    ['dlq.plain', {}, false],
  ])('of a topic with a key never reaches a disk unencrypted, in %s', async (topic, configs, isCopied) => {
    await createTopic(topic, { ...LETTERS, ...configs })
    const queue = await queueOf(['card number'], withLetters(topic), KEYED)
    expect(valuesOf(await queue.take(1, reject))).toEqual(['card number'])
    await queue.shows({ deadLetters: 1 })
    expect((await client.readAll(topic, 0))[0] === 'card number').toBe(isCopied)
    expect(logBytes(brokers.logDir(1), topic, 0).includes('card number')).toBe(false)
  })
})

test('a session beyond the limit is refused until another one ends', async () => {
  const queue = await queueOf([])
  await startAt(queue, 0)
  const open = async (memberId: string) => errorName((await openSession(queue, memberId, 0)).errorCode)
  for (const memberId of ['a', 'b', 'c', 'e'])
    await waitUntil(async () => (await open(memberId)) === 'NONE', 'a session opens')
  expect(await open('d')).toBe('SHARE_SESSION_LIMIT_REACHED')
  sockets.forEach((socket) => socket.close())
  await waitUntil(async () => (await open('d')) === 'NONE', 'the session opens')
})

test.each([1, 10])(
  'the first fetch of a session gets a record from the last of many partitions, with minBytes %d',
  async (minBytes) => {
    const queue = await queueOf([])
    await createPartitions(admin, [{ name: queue.name, count: 450 }])
    await client.waitUntilServed(queue.name)
    await client.write(queue.name, 449, ['last'])
    await startAt(queue, 0)
    const { responses } = await openSession(queue, 'member', 30_000, minBytes)
    expect(
      responses[0]!.partitions.filter(({ acquiredRecords }) => acquiredRecords.length > 0),
    ).toMatchObject([{ partitionIndex: 449 }])
  },
)

test.each([
  ['ShareAcknowledge', ShareAcknowledge],
  ['ShareFetch', ShareFetch],
])('a long %s that closes its session applies all its acknowledgements first', async (_name, api) => {
  const values = Array.from({ length: 600 }, String)
  const queue = await queueOf(values)
  await startAt(queue, 0)
  const { socket, responses, acquiredRecords } = await openSession(queue, 'member')
  expect(acquiredRecords).toMatchObject([{ firstOffset: 0, lastOffset: 599 }])
  const partitions = values.map((_, offset) => ({
    partitionIndex: 0,
    acknowledgementBatches: [
      { firstOffset: offset, lastOffset: offset, acknowledgeTypes: [ACKNOWLEDGE.accept] },
    ],
  }))
  await socket.request(api as typeof ShareFetch, 2, {
    groupId: queue.name,
    memberId: 'member',
    shareSessionEpoch: CLOSE_SESSION,
    maxWaitMs: 0,
    minBytes: 0,
    maxRecords: 0,
    batchSize: 0,
    topics: [{ topicId: responses[0]!.topicId, partitions }],
    forgottenTopicsData: [],
  })
  expect(await listShareGroupOffsets(admin, queue.name)).toMatchObject([{ startOffset: 600 }])
})

test('a member beyond its quota pauses, and that does not count as a delivery', async () => {
  const queue = await queueOf(['x'.repeat(50_000)])
  await startAt(queue, 0)
  await client.write(queue.name, 0, ['y'.repeat(50_000)])
  await alterQuotas(admin, { 'client-id': null }, { consumer_byte_rate: 100 })
  expect((await openSession(queue, 'first')).acquiredRecords).toMatchObject([{ lastOffset: 0 }])
  const { throttleTimeMs, acquiredRecords } = await openSession(queue, 'second')
  expect([throttleTimeMs > 0, acquiredRecords]).toEqual([true, []])
  await alterQuotas(admin, { 'client-id': null }, { consumer_byte_rate: null })
  expect(await queue.take(1)).toMatchObject([{ offset: 1, deliveryCount: 1 }])
})

test('at the limit of memory, workers get few jobs at a time, then further partitions wait, and all go on when there is room', async () => {
  const limit = (bytes: number) => configure(admin, 'broker', '1', { 'state.limits.heap.bytes': bytes })
  const values = Array.from({ length: 500 }, String)
  const [first, second] = [await queueOf(values), await queueOf(['a'])]
  await startAt(second, 0)
  const [member, other] = [first.member(), second.member()]
  expect(await member.poll({ maxRecords: 10 })).toHaveLength(10)
  // One partition fills its share by more than 120 %, and one member does not fill that of the members.
  await limit(24_000)
  const late = first.member()
  expect(await late.poll()).toHaveLength(6)
  await late.close()
  expect(await openSession(second, 'refused', 0)).toMatchObject({
    errorMessage: expect.stringContaining('no memory for more'),
  })
  const waiting = other.poll()
  await limit(0)
  expect(valuesOf(await waiting)).toEqual(['a'])
  await Promise.all([member, other].map((each) => each.close()))
})
