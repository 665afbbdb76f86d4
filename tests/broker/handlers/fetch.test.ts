import { jest } from '@jest/globals'
import { fetch } from '../../../broker/handlers/fetch.ts'
import type { RequestContext } from '../../../broker/handlers/context.ts'
import type { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { errorName, KafkaError } from '../../../common/protocol/errors.ts'
import { type ResponseOf, ZERO_UUID } from '../../../common/protocol/schema.ts'
import type { ReplicaManager } from '../../../broker/replication/replica-manager.ts'
import {
  type AskedPartition,
  askedPartition,
  type FetchRequest,
  fetchRequest,
} from '../../support/fetch-request.ts'
import { batchOfTexts, textsIn } from '../../support/records.ts'
import { settle } from '../../support/replication-scene.ts'
import { marker, producerBatch } from '../../support/transactions.ts'
import { useBroker } from '../../support/use-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'

type Response = ResponseOf<typeof Fetch>

/** A test times out long before this. So a test that passes has ended the wait itself. */
const LONG_MS = 3_600_000

const broker = useBroker()
let topic = ''
let topics = 0

/** Each test has its own topic with two partitions. */
beforeEach(async () => {
  topics += 1
  topic = `orders-${topics}`
  await broker.createTopic(topic, 2)
})

async function append(texts: string[], index = 0): Promise<void> {
  await broker.append(topic, texts, index)
}

/** A request for partitions of the topic, by default from offset 0. */
function request(asked: readonly Partial<AskedPartition>[], more: Partial<FetchRequest> = {}): FetchRequest {
  return fetchRequest(
    topic,
    asked.map((one, index) => askedPartition(index, one)),
    more,
  )
}

async function ask(asked: FetchRequest, version = 12, more: Partial<RequestContext> = {}): Promise<Response> {
  return (await fetch(asked, broker.context(version, more)))!
}

function partitionsOf(response: Response): Response['responses'][number]['partitions'] {
  return response.responses[0]!.partitions
}

function errorsOf(response: Response): string[] {
  return partitionsOf(response).map(({ errorCode }) => errorName(errorCode))
}

function texts(response: Response): string[][] {
  return partitionsOf(response).map(({ records }) => textsIn(records))
}

test('returns the records from the fetch offset on, and the offsets of the log', async () => {
  await append(['a', 'b'])
  await append(['c'])
  const response = await ask(request([{ fetchOffset: 2 }, {}]))
  expect(texts(response)).toEqual([['2:c'], []])
  expect(partitionsOf(response)[0]).toMatchObject({
    errorCode: 0,
    highWatermark: 3,
    lastStableOffset: 3,
    logStartOffset: 0,
  })
})

test('returns whole batches, even if the fetch offset is inside a batch', async () => {
  await append(['a', 'b', 'c'])
  expect(texts(await ask(request([{ fetchOffset: 1 }])))).toEqual([['0:a', '1:b', '2:c']])
})

describe('limits', () => {
  test('the first batch is returned whole, even if it exceeds all limits', async () => {
    await append(['a'.repeat(500)])
    await append(['b'])
    const response = await ask(request([{ partitionMaxBytes: 10 }], { maxBytes: 10 }))
    expect(texts(response)).toEqual([[`0:${'a'.repeat(500)}`]])
  })

  test('only the first partition with records may exceed maxBytes', async () => {
    await append(['a'.repeat(500)])
    await append(['b'.repeat(500)], 1)
    const response = await ask(request([{}, {}], { maxBytes: 600 }))
    expect(texts(response).map((records) => records.length)).toEqual([1, 0])
    expect(errorsOf(response)).toEqual(['NONE', 'NONE'])
  })

  test('a response has only one batch while clients leave responses unread', async () => {
    await append(['a'])
    await append(['b'])
    const responseBytesLeft = (): number => 0
    expect(texts(await ask(request([{}]), 12, { responseBytesLeft }))).toEqual([['0:a']])
  })

  test('each partition has its own limit', async () => {
    for (let count = 0; count < 5; count += 1) await append(['a'.repeat(100)])
    await append(['b'], 1)
    const size = batchOfTexts(['a'.repeat(100)]).length
    const response = await ask(request([{ partitionMaxBytes: 2 * size }, {}]))
    expect(texts(response).map((records) => records.length)).toEqual([2, 1])
  })
})

describe('waiting', () => {
  test('responds when minBytes are available, and not before', async () => {
    const size = batchOfTexts(['x']).length
    const waiting = request([{}, {}], { maxWaitMs: LONG_MS, minBytes: 2 * size })
    let response: Response | undefined
    const asked = ask(waiting).then((answer) => {
      response = answer
    })
    await append(['x'])
    await new Promise((resolve) => setImmediate(resolve))
    expect(response).toBeUndefined()
    await append(['y'], 1)
    await asked
    expect(texts(response!)).toEqual([['0:x'], ['0:y']])
  })

  test('counts records towards minBytes that were there before the request', async () => {
    await append(['x'.repeat(1000)])
    await append(['y'.repeat(1000)])
    const response = await ask(request([{}], { maxWaitMs: LONG_MS, minBytes: 2000 }))
    expect(texts(response)[0]).toHaveLength(2)
  })

  test('borrows memory for records only once, after the wait', async () => {
    await append(['x'])
    let lent = 0
    const lend = (sizeBytes: number): Buffer => {
      lent += 1
      return Buffer.alloc(sizeBytes)
    }
    const asked = ask(request([{}], { maxWaitMs: LONG_MS, minBytes: 100 }), 12, { lend })
    expect(lent).toBe(0)
    await append(['y'])
    expect(texts(await asked)).toEqual([['0:x', '1:y']])
    expect(lent).toBe(1)
  })

  test('responds after maxWaitMs with the records that are available', async () => {
    await append(['x'])
    const started = performance.now()
    const response = await ask(request([{}], { maxWaitMs: 50, minBytes: 1_000_000 }))
    expect(performance.now() - started).toBeGreaterThan(45)
    expect(texts(response)).toEqual([['0:x']])
  })

  test('returns an error of one partition without a wait', async () => {
    const response = await ask(request([{}, { fetchOffset: 99 }], { maxWaitMs: LONG_MS }))
    expect(errorsOf(response)).toEqual(['NONE', 'OFFSET_OUT_OF_RANGE'])
  })

  test('a wait ends when the topic is deleted', async () => {
    const { id } = broker.metadata.image.topics.get(topic)!
    const asked = ask(request([{}], { maxWaitMs: LONG_MS }))
    await settle()
    await broker.metadata.deleteTopic(topic, id)
    expect(errorsOf(await asked)).toEqual(['UNKNOWN_TOPIC_OR_PARTITION'])
  })

  test('a wait ends when the client disconnects, and no other begins', async () => {
    const gone = new AbortController()
    const wait = () => ask(request([{}], { maxWaitMs: LONG_MS }), 12, { signal: gone.signal })
    const asked = wait()
    await settle()
    gone.abort()
    expect(texts(await asked)).toEqual([[]])
    expect(texts(await wait())).toEqual([[]])
  })
})

test.each<[string, Partial<AskedPartition>, string]>([
  ['an offset beyond the end', { fetchOffset: 4 }, 'OFFSET_OUT_OF_RANGE'],
  ['a newer leader epoch', { currentLeaderEpoch: 9 }, 'UNKNOWN_LEADER_EPOCH'],
  ['a partition that is not there', { partition: 5 }, 'UNKNOWN_TOPIC_OR_PARTITION'],
])('refuses %s', async (_case, asked, error) => {
  await append(['a', 'b', 'c'])
  const response = await ask(request([asked]))
  expect(errorsOf(response)).toEqual([error])
  expect(partitionsOf(response)[0]).toMatchObject({ highWatermark: -1 })
})

test.each([
  [5, 'NOT_LEADER_OR_FOLLOWER'],
  [6, 'KAFKA_STORAGE_ERROR'],
])('v%i reports an offline log directory as %s', async (version, error) => {
  const leader = (): never => {
    throw new KafkaError('KAFKA_STORAGE_ERROR', 'offline')
  }
  const replicas = { leader } as unknown as ReplicaManager
  expect(errorsOf(await ask(request([{}]), version, { replicas }))).toEqual([error])
})

test('finds topics by id from v13 on', async () => {
  await append(['a'])
  const topicId = broker.metadata.image.topics.get(topic)!.id
  const byId = (id: string): FetchRequest => {
    const asked = request([{}])
    return { ...asked, topics: [{ ...asked.topics[0]!, topic: '', topicId: id }] }
  }
  expect(texts(await ask(byId(topicId), 13))).toEqual([['0:a']])
  expect(errorsOf(await ask(byId('AAAAAAAAAAAAAAAAAAAAAg'), 13))).toEqual(['UNKNOWN_TOPIC_ID'])
})

describe('sessions', () => {
  const told = (response: Response): Record<string, string[]> =>
    Object.fromEntries(
      response.responses.flatMap(({ partitions }) =>
        partitions.map(({ partitionIndex, records }) => [partitionIndex, textsIn(records)]),
      ),
    )

  /** Begins a session with both partitions. */
  async function begin(version = 12): Promise<number> {
    const response = await ask(request([{}, {}], { sessionEpoch: 0 }), version)
    expect(response.sessionId).toBeGreaterThan(0)
    return response.sessionId!
  }

  /** Continues a session. `asked` has the partitions that the request names. */
  function goOn(
    sessionId: number,
    sessionEpoch: number,
    asked: readonly Partial<AskedPartition>[] = [],
  ): Promise<Response> {
    return ask(request(asked, { sessionId, sessionEpoch }))
  }

  test('a client gets no session unless it asks for one', async () => {
    await append(['a'])
    const sessionsBefore = broker.fetchSessions.size
    const response = await ask(request([{}]))
    expect([response.sessionId, texts(response)]).toEqual([0, [['0:a']]])
    expect(broker.fetchSessions.size).toBe(sessionsBefore)
  })

  test('the first response has all partitions, later responses only those with news', async () => {
    await append(['a'])
    const sessionId = await begin()
    expect(told(await goOn(sessionId, 1, [{ fetchOffset: 1 }]))).toEqual({})
    await append(['b'], 1)
    expect(told(await goOn(sessionId, 2))).toEqual({ 1: ['0:b'] })
    expect(told(await goOn(sessionId, 3, [{ fetchOffset: 1 }, { fetchOffset: 1 }]))).toEqual({})
  })

  test('a fetch does not look at partitions that have not changed', async () => {
    const sessionId = await begin()
    const looks = [0, 1].map((index) => jest.spyOn(broker.partition(topic, index), 'fetch'))
    const counts = (): number[] => looks.map((look) => look.mock.calls.length)
    await goOn(sessionId, 1)
    expect(counts()).toEqual([0, 0])
    await append(['b'], 1)
    await goOn(sessionId, 2)
    expect(counts()).toEqual([0, 1])
  })

  test('a new log start offset is news', async () => {
    await append(['a', 'b'])
    const sessionId = await begin()
    await goOn(sessionId, 1, [{ fetchOffset: 2 }])
    await broker.partition(topic).log.raiseLogStartOffset(1)
    const response = await goOn(sessionId, 2)
    expect(partitionsOf(response)).toMatchObject([{ partitionIndex: 0, logStartOffset: 1, highWatermark: 2 }])
    expect(told(await goOn(sessionId, 3))).toEqual({})
  })

  test('each response repeats an error, and one response reports its end', async () => {
    await append(['a'])
    const sessionId = await begin()
    for (const epoch of [1, 2]) {
      const response = await goOn(sessionId, epoch, [{ fetchOffset: 99 }])
      expect(errorsOf(response)).toEqual(['OFFSET_OUT_OF_RANGE'])
    }
    expect(told(await goOn(sessionId, 3, [{ fetchOffset: 1 }]))).toEqual({ 0: [] })
    expect(told(await goOn(sessionId, 4))).toEqual({})
  })

  test('a request can add partitions to the session and remove them', async () => {
    const { sessionId } = await ask(request([{}], { sessionEpoch: 0 }))
    await append(['b'], 1)
    expect(told(await goOn(sessionId!, 1, [{ partition: 1 }]))).toEqual({ 1: ['0:b'] })
    const forgottenTopicsData = [{ topic, topicId: ZERO_UUID, partitions: [1] }]
    const response = await ask(request([], { sessionId: sessionId!, sessionEpoch: 2, forgottenTopicsData }))
    expect([response.sessionId, told(response)]).toEqual([sessionId, {}])
  })

  test('a session without partitions ends', async () => {
    const sessionId = await begin()
    const forgottenTopicsData = [{ topic, topicId: ZERO_UUID, partitions: [0, 1] }]
    const response = await ask(request([], { sessionId, sessionEpoch: 1, forgottenTopicsData }))
    expect(response.sessionId).toBe(0)
    expect(errorName((await goOn(sessionId, 2)).errorCode ?? 0)).toBe('FETCH_SESSION_ID_NOT_FOUND')
  })

  test('partitions that got records come last next time, so that maxBytes starves none', async () => {
    for (const index of [0, 1]) {
      await append(['x'.repeat(100)], index)
      await append(['y'.repeat(100)], index)
    }
    const { sessionId } = await ask(request([{}, {}], { sessionEpoch: 0, maxBytes: 1 }))
    const served: string[] = []
    const offsets = [0, 0]
    for (let epoch = 1; epoch <= 4; epoch += 1) {
      const asked = offsets.map((fetchOffset) => ({ fetchOffset }))
      const response = await ask(request(asked, { sessionId: sessionId!, sessionEpoch: epoch, maxBytes: 1 }))
      for (const [index, records] of Object.entries(told(response))) {
        if (records.length > 0) served.push(index)
        offsets[Number(index)]! += records.length
      }
    }
    expect(served).toEqual(['0', '1', '0', '1'])
  })

  test('a wait ends when any partition of the session gets records', async () => {
    const sessionId = await begin()
    const asked = ask(request([], { sessionId, sessionEpoch: 1, maxWaitMs: LONG_MS }))
    await settle()
    await append(['b'], 1)
    expect(told(await asked)).toEqual({ 1: ['0:b'] })
  })

  test('the response has no partitions if nothing changed during the wait', async () => {
    const sessionId = await begin()
    const response = await ask(request([], { sessionId, sessionEpoch: 1, maxWaitMs: 20 }))
    expect([response.sessionId, response.responses]).toEqual([sessionId, []])
  })

  test('returns INCONSISTENT_TOPIC_ID after a topic was deleted and created again', async () => {
    const { id } = broker.metadata.image.topics.get(topic)!
    const asked = request([{}], { sessionEpoch: 0 })
    const byId = { ...asked, topics: [{ ...asked.topics[0]!, topic: '', topicId: id }] }
    const { sessionId } = await ask(byId, 13)
    await broker.metadata.deleteTopic(topic, id)
    await waitUntil(() => broker.replicas.partition(topic, 0) === undefined, 'the topic is gone')
    expect(errorsOf(await ask(request([], { sessionId: sessionId!, sessionEpoch: 1 }), 13))).toEqual([
      'UNKNOWN_TOPIC_OR_PARTITION',
    ])
    await broker.createTopic(topic)
    expect(errorsOf(await ask(request([], { sessionId: sessionId!, sessionEpoch: 2 }), 13))).toEqual([
      'INCONSISTENT_TOPIC_ID',
    ])
  })

  test.each([
    ['an id that nobody has', 12_345, 1, 12, 'FETCH_SESSION_ID_NOT_FOUND'],
    ['an epoch that was used', 0, 1, 12, 'INVALID_FETCH_SESSION_EPOCH'],
    ['an epoch to come', 0, 3, 12, 'INVALID_FETCH_SESSION_EPOCH'],
    ['ids of topics after their names', 0, 2, 13, 'FETCH_SESSION_TOPIC_ID_ERROR'],
  ])('refuses the whole request for %s', async (_case, idOffset, sessionEpoch, version, error) => {
    const sessionId = await begin()
    await goOn(sessionId, 1)
    const response = await ask(request([], { sessionId: sessionId + idOffset, sessionEpoch }), version)
    expect([errorName(response.errorCode ?? 0), response.responses]).toEqual([error, []])
  })

  test('refuses a waiting fetch if a later request has continued the session', async () => {
    const sessionId = await begin()
    const slow = ask(request([], { sessionId, sessionEpoch: 1, maxWaitMs: LONG_MS }))
    const quick = await ask(request([], { sessionId, sessionEpoch: 2 }))
    await append(['a'])
    expect([quick, await slow].map((response) => errorName(response.errorCode ?? 0))).toEqual([
      'NONE',
      'INVALID_FETCH_SESSION_EPOCH',
    ])
  })
})

test('refuses a follower with an old broker epoch', async () => {
  const epoch = broker.metadata.image.brokers.get(1)!.epoch
  const response = await ask(request([{}], { replicaState: { replicaId: 1, replicaEpoch: epoch - 1 } }), 17)
  expect(errorName(response.errorCode ?? 0)).toBe('STALE_BROKER_EPOCH')
})

test('tells its time to a new broker that its metadata does not have yet, but not to a consumer', async () => {
  const asked = request([{}], { replicaState: { replicaId: 7, replicaEpoch: 1 }, senderTimeMs: 0 })
  expect((await ask(asked, 17)).senderTimeMs).toBeGreaterThanOrEqual(0)
  expect((await ask(request([{}], { senderTimeMs: 0 }), 17)).senderTimeMs).toBe(-1)
})

describe('read_committed', () => {
  const tx = { producerId: 7, sequence: 0, isTransactional: true }

  async function committed(fetchOffset = 0, more: Partial<FetchRequest> = {}): Promise<Response> {
    return ask(request([{ fetchOffset }], { isolationLevel: 1, ...more }))
  }

  function end(outcome: 'commit' | 'abort'): Promise<unknown> {
    const options = { acks: -1, timeoutMs: 1000, origin: 'coordinator' } as const
    return broker.partition(topic).append(marker(outcome, { producerId: 7 }), options)
  }

  test('returns a list of aborted transactions, and null for read_uncommitted', async () => {
    await append(['a'])
    expect(partitionsOf(await committed())[0]!.abortedTransactions).toEqual([])
    expect(partitionsOf(await ask(request([{}])))[0]!.abortedTransactions).toBeNull()
  })

  test('reads up to the first open transaction, read_uncommitted up to the high watermark', async () => {
    await append(['a'])
    await broker.append(topic, producerBatch(['b'], tx))
    await append(['c'])
    const response = await committed()
    expect(texts(response)).toEqual([['0:a']])
    expect(partitionsOf(response)[0]).toMatchObject({ highWatermark: 3, lastStableOffset: 1 })
    expect(texts(await ask(request([{}])))).toEqual([['0:a', '1:b', '2:c']])
  })

  test('returns the aborted transactions of the fetched records', async () => {
    await append(['a'])
    await broker.append(topic, producerBatch(['b'], tx))
    await end('abort')
    const response = await committed()
    expect(partitionsOf(response)[0]).toMatchObject({
      lastStableOffset: 3,
      abortedTransactions: [{ producerId: 7, firstOffset: 1 }],
    })
    expect(partitionsOf(await committed(3))[0]!.abortedTransactions).toEqual([])
  })

  test('a wait ends when the open transaction commits, and not before', async () => {
    await broker.append(topic, producerBatch(['b'], tx))
    let isAnswered = false
    const asked = committed(0, { maxWaitMs: LONG_MS }).then((response) => {
      isAnswered = true
      return response
    })
    await append(['c'])
    await new Promise((resolve) => setImmediate(resolve))
    expect(isAnswered).toBe(false)
    await end('commit')
    expect(partitionsOf(await asked)[0]!.records).not.toHaveLength(0)
  })

  test('refuses an unknown isolation level', async () => {
    await expect(committed(0, { isolationLevel: 9 })).rejects.toThrow('isolation level 9')
  })
})
