import { jest } from '@jest/globals'
import { produce } from '../../../broker/handlers/produce.ts'
import type { Produce } from '../../../common/protocol/apis/produce.ts'
import { errorCode, errorName } from '../../../common/protocol/errors.ts'
import { type RequestOf, ZERO_UUID } from '../../../common/protocol/schema.ts'
import { batchOfTexts } from '../../support/records.ts'
import { useBroker } from '../../support/use-broker.ts'

const broker = useBroker({ topics: { orders: 2, wide: 8, __consumer_offsets: 1 } })
const topicId = (): string => broker.metadata.image.topics.get('orders')!.id

interface Sent {
  readonly version?: number
  readonly topic?: string
  readonly topicId?: string
  readonly acks?: number
  readonly transactionalId?: string
  readonly expectedOffset?: number
  readonly expectedLeaderEpoch?: number
  readonly holdNext?: () => () => void
  /** By partition index. */
  readonly records: Readonly<Record<number, Buffer | null>>
}

async function send(sent: Sent): Promise<Awaited<ReturnType<typeof produce>>> {
  const request: RequestOf<typeof Produce> = {
    transactionalId: sent.transactionalId ?? null,
    acks: sent.acks ?? -1,
    timeoutMs: 1000,
    topicData: [
      {
        name: sent.topic ?? 'orders',
        topicId: sent.topicId ?? ZERO_UUID,
        partitionData: Object.entries(sent.records).map(([index, records]) => ({
          index: Number(index),
          records,
          expectedOffset: sent.expectedOffset ?? -1,
          expectedLeaderEpoch: sent.expectedLeaderEpoch ?? -1,
          mirrorState: '',
          logStartOffset: -1,
        })),
      },
    ],
  }
  return produce(request, { ...broker.context(sent.version ?? 9), holdNext: sent.holdNext })
}

/** Returns the index, error name and base offset of each partition in the response. */
async function results(sent: Sent): Promise<(string | number)[][]> {
  const response = await send(sent)
  return (response?.responses[0]?.partitionResponses ?? []).map(({ index, errorCode, baseOffset }) => [
    index,
    errorName(errorCode),
    baseOffset,
  ])
}

test.each([0, 1, -1])('appends to each partition in the request with acks=%i', async (acks) => {
  const before = [0, 1].map((index) => broker.partition('orders', index).log.logEndOffset)
  const response = await send({ acks, records: { 0: batchOfTexts(['a', 'b']), 1: batchOfTexts(['c']) } })
  expect(broker.partition('orders', 0).log.logEndOffset).toBe(before[0]! + 2)
  expect(broker.partition('orders', 1).log.logEndOffset).toBe(before[1]! + 1)
  if (acks === 0) expect(response).toBeNull()
  else {
    expect(response?.responses[0]?.partitionResponses).toMatchObject([
      { index: 0, errorCode: 0, baseOffset: before[0], logAppendTimeMs: -1, logStartOffset: 0 },
      { index: 1, errorCode: 0, baseOffset: before[1] },
    ])
  }
})

test.each([
  ['all of one that may overlap the next is with the log before anything waits', 1000, 8],
  ['of a large one a few megabytes are, and the rest in later turns', 900_000, 4],
])('passes the batches of a request to the logs in order: %s', async (_what, valueBytes, atOnce) => {
  const appended: number[] = []
  for (let index = 0; index < 8; index += 1) {
    const partition = broker.partition('wide', index)
    const append = partition.beginAppend.bind(partition)
    jest.spyOn(partition, 'beginAppend').mockImplementation((...given) => {
      appended.push(index)
      append(...given)
    })
  }
  const records = Object.fromEntries(
    Array.from({ length: 8 }, (_, index) => [index, batchOfTexts(['x'.repeat(valueBytes)])]),
  )
  const answered = results({ topic: 'wide', records })
  expect(appended).toHaveLength(atOnce)
  expect((await answered).map(([, error]) => error)).toEqual(Array.from({ length: 8 }, () => 'NONE'))
  expect(appended).toEqual([0, 1, 2, 3, 4, 5, 6, 7])
  jest.restoreAllMocks()
})

test('finds a topic by its id from v13 on', async () => {
  const end = broker.partition('orders').log.logEndOffset
  expect(
    await results({ version: 13, topic: '', topicId: topicId(), records: { 0: batchOfTexts(['x']) } }),
  ).toEqual([[0, 'NONE', end]])
  const unknown = {
    version: 13,
    topic: '',
    topicId: 'AAAAAAAAAAAAAAAAAAAAAg',
    records: { 0: batchOfTexts(['x']) },
  }
  expect(await results(unknown)).toEqual([[0, 'UNKNOWN_TOPIC_ID', -1]])
})

test('an error in one partition does not affect the others', async () => {
  const spoilt = batchOfTexts(['spoilt'])
  spoilt[spoilt.length - 1]! ^= 0xff
  const end = broker.partition('orders', 1).log.logEndOffset
  expect(
    await results({ records: { 0: spoilt, 1: batchOfTexts(['good']), 7: batchOfTexts(['nowhere']) } }),
  ).toEqual([
    [0, 'CORRUPT_MESSAGE', -1],
    [1, 'NONE', end],
    [7, 'UNKNOWN_TOPIC_OR_PARTITION', -1],
  ])
})

test.each<[string, Sent, string]>([
  [
    'an acks value that does not exist',
    { acks: 2, records: { 0: batchOfTexts(['x']) } },
    'INVALID_REQUIRED_ACKS',
  ],
  ['no records at all', { records: { 0: null } }, 'INVALID_RECORD'],
  [
    'two batches for one partition',
    { records: { 0: Buffer.concat([batchOfTexts(['x']), batchOfTexts(['y'])]) } },
    'INVALID_RECORD',
  ],
  ['a few bytes', { records: { 0: Buffer.alloc(10) } }, 'INVALID_RECORD'],
  [
    'zstd from a client too old to be given it back',
    { version: 6, records: { 0: batchOfTexts(['x'], { codec: 'zstd' }) } },
    'UNSUPPORTED_COMPRESSION_TYPE',
  ],
  [
    'a topic that only brokers write',
    { topic: '__consumer_offsets', records: { 0: batchOfTexts(['x']) } },
    'INVALID_TOPIC_EXCEPTION',
  ],
  [
    'a topic that only brokers would write',
    { topic: '__transaction_state', records: { 0: batchOfTexts(['x']) } },
    'UNKNOWN_TOPIC_OR_PARTITION',
  ],
  [
    'an unknown topic',
    { topic: 'nowhere', records: { 0: batchOfTexts(['x']) } },
    'UNKNOWN_TOPIC_OR_PARTITION',
  ],
])('refuses %s', async (_case, sent, error) => {
  expect(await results(sent)).toEqual([[0, error, -1]])
})

test('appends only the last batch if a request repeats a partition', async () => {
  const [end, other] = [0, 1].map((index) => broker.partition('orders', index).log.logEndOffset)
  const topic = (...partitions: [number, Buffer][]): RequestOf<typeof Produce>['topicData'][number] => ({
    name: 'orders',
    topicId: ZERO_UUID,
    partitionData: partitions.map(([index, records]) => ({
      index,
      records,
      expectedOffset: -1,
      expectedLeaderEpoch: -1,
      mirrorState: '',
      logStartOffset: -1,
    })),
  })
  const topicData = [
    topic([0, batchOfTexts(['a'])], [1, batchOfTexts(['b'])], [0, batchOfTexts(['c'])]),
    topic([0, batchOfTexts(['d', 'e'])]),
  ]
  const request = { transactionalId: null, acks: -1, timeoutMs: 1000, topicData }
  const response = await produce(request, broker.context(9))
  expect(response?.responses).toMatchObject([
    {
      name: 'orders',
      partitionResponses: [
        { index: 0, errorCode: 0, baseOffset: end },
        { index: 1, errorCode: 0, baseOffset: other },
      ],
    },
  ])
  expect(broker.partition('orders', 0).log.logEndOffset).toBe(end! + 2)
})

test('names the invalid records in the response', async () => {
  await broker.createTopic('latest', 1, { 'cleanup.policy': 'compact' })
  const response = await send({ topic: 'latest', records: { 0: batchOfTexts(['a', 'b']) } })
  expect(response?.responses[0]?.partitionResponses).toMatchObject([
    {
      errorCode: errorCode('INVALID_RECORD'),
      errorMessage: expect.stringContaining('record 0: the topic is compacted') as string,
      recordErrors: [
        { batchIndex: 0, batchIndexErrorMessage: expect.stringContaining('key') as string },
        { batchIndex: 1 },
      ],
    },
  ])
})

test('throws an error with acks=0, so that the connection closes', async () => {
  await expect(send({ acks: 0, topic: 'nowhere', records: { 0: batchOfTexts(['x']) } })).rejects.toThrow(
    'acks=0',
  )
})

test('lets acks=0 wait until the log of a new topic is open, and holds the next request meanwhile', async () => {
  const admitNext = jest.fn(() => broker.partition('new', 0))
  const sent = Promise.withResolvers<unknown>()
  const unsubscribe = broker.metadata.subscribe(({ topics }) => {
    if (topics.get('new')?.partitions[0]?.leader !== broker.config.brokerId) return
    unsubscribe()
    sent.resolve(
      send({ acks: 0, topic: 'new', records: { 0: batchOfTexts(['x']) }, holdNext: () => admitNext }),
    )
  })
  await broker.createTopic('new', 1)
  await sent.promise
  expect(broker.partition('new', 0).log.logEndOffset).toBe(1)
  expect(admitNext).toHaveReturnedTimes(1)
})

test('returns the original offset for a retried batch of an idempotent producer', async () => {
  const batch = (): Buffer => batchOfTexts(['once'], { producerId: 77, producerEpoch: 0, baseSequence: 0 })
  const first = await results({ records: { 0: batch() } })
  await results({ records: { 0: batchOfTexts(['between']) } })
  expect(await results({ records: { 0: batch() } })).toEqual(first)
})

test('a transactional batch without a transactional id fails the whole request', async () => {
  const before = broker.partition('orders').log.logEndOffset
  const producer = { isTransactional: true, producerId: 1, producerEpoch: 0, baseSequence: 0 }
  const records = { 0: batchOfTexts(['x']), 1: batchOfTexts(['y'], producer) }
  await expect(send({ records })).rejects.toThrow('TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
  expect(broker.partition('orders').log.logEndOffset).toBe(before)
})

test('of two batches that expect the same end in one turn, only the first is appended', async () => {
  const { log, leaderEpoch } = broker.partition('orders')
  const end = log.logEndOffset
  const expecting = (expectedOffset: number, expectedLeaderEpoch = leaderEpoch) =>
    results({ expectedOffset, expectedLeaderEpoch, records: { 0: batchOfTexts(['a', 'b']) } })
  const all = [
    expecting(end),
    expecting(end),
    expecting(end + 3),
    expecting(end + 2, leaderEpoch + 1),
    expecting(end + 2, -1),
  ]
  expect((await Promise.all(all)).flat()).toEqual([
    [0, 'NONE', end],
    [0, 'OFFSET_OUT_OF_RANGE', -1],
    [0, 'OFFSET_OUT_OF_RANGE', -1],
    [0, 'UNKNOWN_LEADER_EPOCH', -1],
    [0, 'NONE', end + 2],
  ])
})
