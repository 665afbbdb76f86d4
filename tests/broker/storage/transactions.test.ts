/** Transactions in a partition's log: the last stable offset, aborted transactions, and which producers may write. */
import { COPIED_PRODUCERS } from '../../../common/mirror.ts'
import type { LogManager } from '../../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../../broker/storage/log/partition-log.ts'
import { ProducerState } from '../../../broker/storage/log/producer-state.ts'
import { BatchView, stampBatch } from '../../../common/protocol/record-batch.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import { clientBatch, openLogs, smallSegments, TOPIC_ID, valuesOf } from '../../support/log-scene.ts'
import { marker, producerBatch } from '../../support/transactions.ts'

const DIRECTORY = '/logs'
const coordinator = { origin: 'coordinator' } as const

let files: CrashingFiles
let manager: LogManager
let log: PartitionLog

beforeEach(async () => {
  files = new CrashingFiles()
  manager = await openLogs(DIRECTORY, files)
  log = await manager.create('t', 0, TOPIC_ID, smallSegments)
})

afterEach(() => manager.close())

async function reopen(): Promise<void> {
  await manager.close()
  manager = await openLogs(DIRECTORY, files)
  log = manager.get('t', 0)!
  log.updateConfig(smallSegments)
}

/** Reopens the log after a power loss that left everything on disk except the clean-shutdown mark. */
async function crash(): Promise<void> {
  await log.flush()
  files = files.afterCrash(() => 0.999)
  manager = await openLogs(DIRECTORY, files)
  log = manager.get('t', 0)!
}

const sequences = new Map<number, number>()
beforeEach(() => sequences.clear())

/** Writes one record of a transaction, and returns its offset. */
async function write(producerId: number, epoch = 0): Promise<number> {
  const sequence = sequences.get(producerId) ?? 0
  sequences.set(producerId, sequence + 1)
  const batch = producerBatch(['v'], { producerId, sequence, epoch, isTransactional: true })
  return (await log.appendAsLeader(batch, 1)).baseOffset
}

async function end(producerId: number, outcome: 'commit' | 'abort', epoch = 0): Promise<number> {
  const { baseOffset } = await log.appendAsLeader(marker(outcome, { producerId, epoch }), 1, coordinator)
  return baseOffset
}

const stable = (): number => {
  log.updateHighWatermark(log.logEndOffset)
  return log.lastStableOffset
}

test('the last stable offset is the start of the earliest open transaction', async () => {
  await log.appendAsLeader(clientBatch(['plain']), 1)
  expect(stable()).toBe(1)
  await write(7)
  await write(8)
  await log.appendAsLeader(clientBatch(['plain']), 1)
  expect([log.firstUnstableOffset, stable()]).toEqual([1, 1])
  await end(7, 'commit')
  expect([stable(), log.firstUnstableOffset]).toEqual([2, 2])
  await end(8, 'abort')
  expect([stable(), log.firstUnstableOffset]).toEqual([log.logEndOffset, undefined])
})

test('a start reads many transactions in linear time, and none is stable before its marker is replicated', () => {
  const count = 150_000
  const state = new ProducerState()
  const batches = [
    producerBatch(['v'], { producerId: 7, sequence: 0, isTransactional: true }),
    marker('commit', { producerId: 7 }),
  ]
  const startedAt = process.cpuUsage()
  for (let offset = 0; offset < 2 * count; offset += 1) {
    stampBatch(batches[offset % 2]!, 0, offset, 1)
    state.update(new BatchView(batches[offset % 2]!))
  }
  expect(process.cpuUsage(startedAt).user / 1e6).toBeLessThan(10)
  const unstableAt = (highWatermark: number): number | undefined => {
    state.highWatermarkMoved(highWatermark)
    return state.firstUnstableOffset
  }
  expect(unstableAt(1)).toBe(0)
  expect(unstableAt(count + 1)).toBeLessThanOrEqual(count)
  expect([unstableAt(2 * count - 1), unstableAt(2 * count)]).toEqual([2 * count - 2, undefined])
})

test('a transaction stays unstable until its marker is below the high watermark', async () => {
  await write(7)
  const markerOffset = await end(7, 'commit')
  await log.appendAsLeader(clientBatch(['after']), 1)
  log.updateHighWatermark(markerOffset)
  expect([log.firstUnstableOffset, log.lastStableOffset]).toEqual([0, 0])
  log.updateHighWatermark(markerOffset + 1)
  expect([log.firstUnstableOffset, log.lastStableOffset]).toEqual([undefined, markerOffset + 1])
})

test.each([
  ['as they are', async () => {}],
  ['after a clean restart', reopen],
  ['after a crash', crash],
])('finds the aborted transactions of an offset range, %s', async (_, between) => {
  for (let round = 0; round < 6; round++) {
    await write(7)
    await write(8)
    await write(7)
    await end(7, round % 2 === 0 ? 'abort' : 'commit')
    await end(8, 'abort')
  }
  expect(log.segments().length).toBeGreaterThan(2)
  await between()
  const found = log.abortedTransactions(0, log.logEndOffset)
  expect(
    found.map(({ producerId, firstOffset, lastOffset }) => [producerId, firstOffset, lastOffset]),
  ).toEqual([
    [7, 0, 3],
    [8, 1, 4],
    [8, 6, 9],
    [7, 10, 13],
    [8, 11, 14],
    [8, 16, 19],
    [7, 20, 23],
    [8, 21, 24],
    [8, 26, 29],
  ])
  expect(found.slice(0, 2).map(({ lastStableOffset }) => lastStableOffset)).toEqual([1, 5])
  const between10And12 = log.abortedTransactions(10, 12)
  expect(between10And12.map(({ producerId, firstOffset }) => [producerId, firstOffset])).toEqual([
    [7, 10],
    [8, 11],
  ])
  expect(log.abortedTransactions(29, 30)).toHaveLength(1)
  expect(log.abortedTransactions(30, 30)).toHaveLength(0)
})

test.each([
  ['a clean restart', reopen],
  ['a crash', crash],
])('an open transaction survives %s', async (_, between) => {
  await write(7)
  for (let index = 0; index < 20; index++) await log.appendAsLeader(clientBatch(['plain']), 1)
  await write(7)
  await between()
  expect(log.firstUnstableOffset).toBe(0)
  expect(log.producers.active()).toMatchObject([
    { producerId: 7, producerEpoch: 0, lastSequence: 1, coordinatorEpoch: -1, currentTxnStartOffset: 0 },
  ])
  await end(7, 'abort')
  expect(log.abortedTransactions(0, 100)).toMatchObject([{ producerId: 7, firstOffset: 0, lastOffset: 22 }])
  expect(log.producers.active()).toMatchObject([{ coordinatorEpoch: 0, currentTxnStartOffset: -1 }])
})

test('detects a transaction that is open for too long', async () => {
  const aMinute = 60_000
  const timestamp = Date.now() - 2 * aMinute
  await log.appendAsLeader(producerBatch(['plain'], { producerId: 6, sequence: 0, timestamp }), 1)
  const copied = { producerId: COPIED_PRODUCERS, sequence: 0, isTransactional: true, timestamp }
  await log.appendAsLeader(producerBatch(['of the source'], copied), 1)
  expect(log.producers.hasLateTransaction(aMinute)).toBe(false)
  const begun = { producerId: 7, sequence: 0, isTransactional: true, timestamp }
  await log.appendAsLeader(producerBatch(['v'], begun), 1)
  expect([aMinute, 3 * aMinute].map((patience) => log.producers.hasLateTransaction(patience))).toEqual([
    true,
    false,
  ])
  await end(7, 'abort')
  expect(log.producers.hasLateTransaction(aMinute)).toBe(false)
})

test('a transaction is open again when its marker is truncated', async () => {
  await write(7)
  const markerOffset = await end(7, 'abort')
  await write(8)
  stable()
  await log.truncateTo(markerOffset)
  expect(log.abortedTransactions(0, 100)).toEqual([])
  expect([log.firstUnstableOffset, log.lastStableOffset]).toEqual([0, 0])
  expect(log.producers.active()).toHaveLength(1)
})

test('a follower has the same transactions as the leader', async () => {
  await write(7)
  await write(8)
  await end(7, 'abort')
  const follower = await manager.create('copy', 0, 'BbcdefghijklmnopqrstuQ', smallSegments)
  await follower.appendAsFollower(log.read(0, 10_000, { upTo: 10, minOneBatch: true }).records)
  expect(follower.firstUnstableOffset).toBe(0)
  follower.updateHighWatermark(3)
  expect(follower.lastStableOffset).toBe(1)
  expect(follower.abortedTransactions(0, 3)).toEqual(log.abortedTransactions(0, 3))
  expect(follower.producers.active()).toEqual(log.producers.active())
})

describe('refuses', () => {
  const refusal = (batch: Buffer, options = {}): Promise<unknown> =>
    log.appendAsLeader(batch, 1, options).then(
      () => 'appended',
      (error: { error: string }) => error.error,
    )

  test('non-transactional batches while the producer has an open transaction', async () => {
    await write(7)
    expect(await refusal(producerBatch(['v'], { producerId: 7, sequence: 1 }))).toBe('INVALID_TXN_STATE')
  })

  test('markers with an old coordinator epoch or producer epoch', async () => {
    await write(7, 3)
    const sent = (epoch: number, coordinatorEpoch: number): Promise<unknown> =>
      refusal(marker('commit', { producerId: 7, epoch, coordinatorEpoch }), coordinator)
    expect(await sent(2, 5)).toBe('INVALID_PRODUCER_EPOCH')
    expect(await sent(3, 5)).toBe('appended')
    expect(await sent(3, 4)).toBe('TRANSACTION_COORDINATOR_FENCED')
    expect(await sent(3, 5)).toBe('appended')
  })

  test('control batches from clients', async () => {
    expect(await refusal(marker('commit', { producerId: 7 }))).toBe('INVALID_RECORD')
  })

  test('sequences that do not restart at 0 after a marker raised the epoch', async () => {
    await write(7)
    await end(7, 'commit', 1)
    const next = (sequence: number, epoch: number): Promise<unknown> =>
      refusal(producerBatch(['v'], { producerId: 7, sequence, epoch, isTransactional: true }))
    expect(await next(1, 0)).toBe('INVALID_PRODUCER_EPOCH')
    expect(await next(1, 1)).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(await next(0, 1)).toBe('appended')
  })
})

test('a coordinator writes for a producer without sequence numbers', async () => {
  const batch = producerBatch(['offsets'], { producerId: 7, sequence: -1, isTransactional: true })
  await log.appendAsLeader(batch, 1, coordinator)
  // The same bytes are a new batch, not a repeated one.
  expect(await log.appendAsLeader(Buffer.from(batch), 1, coordinator)).toMatchObject({ baseOffset: 1 })
  expect(log.producers.active()).toMatchObject([{ lastSequence: -1, currentTxnStartOffset: 0 }])
  expect(valuesOf(log).map(({ value }) => value)).toEqual(['offsets', 'offsets'])
})
