import { setImmediate as nextTurn } from 'node:timers/promises'

import { loadConfig } from '../../../broker/config/config.ts'
import {
  TransactionCoordinator,
  TRANSACTIONS_TOPIC,
} from '../../../broker/coordinator/transaction-coordinator.ts'
import type { ProducerIdAndEpoch } from '../../../broker/coordinator/transactions/requests.ts'
import { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ImageSource, topicImage } from '../../support/image-source.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { MarkerLeaders } from '../../support/marker-leaders.ts'
import { storageConfig } from '../../support/log-scene.ts'
import { type BrokerView, StateLogs } from '../../support/state-logs.ts'
import { waitUntil } from '../../support/wait-until.ts'

const ID = 'copier'
const NOBODY = { producerId: -1, producerEpoch: -1 }

interface Coordinator {
  readonly view: BrokerView
  readonly transactions: TransactionCoordinator
}

/** The transaction coordinators of two brokers that share the logs of `__transaction_state`. */
function scene() {
  const logs = new StateLogs(TRANSACTIONS_TOPIC, 2)
  const metadata = new ImageSource()
  const clock = new ManualClock()
  const leaders = new MarkerLeaders()
  metadata.setBrokers(1, 2)
  metadata.setTopics(topicImage(TRANSACTIONS_TOPIC, 'state-id', 2), topicImage('orders', 'orders-id', 3))
  let lastProducerId = 0
  const start = (): Coordinator => {
    const view = logs.broker()
    const config = loadConfig({
      'node.id': '1',
      'log.dirs': '/nowhere',
      'quorum.connect': 'embedded:/nowhere',
      'transactional.id.expiration.ms': '86400000',
    })
    const transactions = new TransactionCoordinator({
      config,
      replicas: view,
      metadata,
      channels: leaders.channels,
      newProducerId: async () => (lastProducerId += 1),
      clock: new BrokerClock(clock),
      logger: silentLogger,
      createTopic: () => Promise.reject(new Error('it is there')),
    })
    transactions.start()
    return { view, transactions }
  }
  return { logs, metadata, clock, leaders, first: start(), second: start() }
}

async function lead({ view, transactions }: Coordinator): Promise<void> {
  view.setLeader(true)
  await waitUntil(() => {
    try {
      transactions.list().next()
      return true
    } catch {
      return false
    }
  }, 'the transactions are loaded')
}

function init(transactions: TransactionCoordinator, present = NOBODY): Promise<ProducerIdAndEpoch> {
  return transactions.initProducerId({ transactionalId: ID, timeoutMs: 60_000, ...present })
}

async function add(transactions: TransactionCoordinator, producer: ProducerIdAndEpoch): Promise<void> {
  const errors = await transactions.addPartitions({
    transactionalId: ID,
    ...producer,
    verifyOnly: false,
    version: 2,
    partitions: [
      { topic: 'orders', partition: 0 },
      { topic: 'orders', partition: 1 },
    ],
  })
  expect(errors).toEqual(['NONE', 'NONE'])
}

function end(
  transactions: TransactionCoordinator,
  producer: ProducerIdAndEpoch,
  committed = true,
): Promise<ProducerIdAndEpoch> {
  return transactions.endTransaction({ transactionalId: ID, ...producer, committed, version: 2 })
}

async function untilState({ transactions }: Coordinator, state: string): Promise<void> {
  await waitUntil(async () => (await transactions.describe(ID)).state === state, `it is in state ${state}`)
}

test('writes the markers of each transaction, and gives the next one a new producer epoch', async () => {
  const { leaders, first } = scene()
  await lead(first)
  let producer = await init(first.transactions)
  for (const committed of [true, false, true]) {
    await add(first.transactions, producer)
    producer = await end(first.transactions, producer, committed)
  }
  await untilState(first, 'CompleteCommit')
  expect(producer).toEqual({ producerId: 1, producerEpoch: 3 })
  expect(leaders.written).toEqual([
    'commit 1.1 orders-0',
    'commit 1.1 orders-1',
    'abort 1.2 orders-0',
    'abort 1.2 orders-1',
    'commit 1.3 orders-0',
    'commit 1.3 orders-1',
  ])
})

test('a new coordinator keeps an open transaction, and aborts it after its timeout', async () => {
  const { metadata, clock, leaders, first, second } = scene()
  await lead(first)
  const producer = await init(first.transactions)
  await add(first.transactions, producer)
  clock.advance(40_000)
  metadata.setTopics(topicImage(TRANSACTIONS_TOPIC, 'state-id', 2, 2), topicImage('orders', 'orders-id', 3))
  first.view.setLeader(false)
  await lead(second)
  await expect(end(first.transactions, producer)).rejects.toMatchObject({ error: 'NOT_COORDINATOR' })
  expect((await second.transactions.describe(ID)).state).toBe('Ongoing')
  await waitUntil(() => {
    clock.advance(1000)
    return leaders.written.length === 2
  }, 'it is aborted')
  expect(leaders.written).toEqual(['abort 1.1 orders-0', 'abort 1.1 orders-1'])
  await untilState(second, 'CompleteAbort')
  await expect(end(second.transactions, producer)).rejects.toMatchObject({ error: 'INVALID_TXN_STATE' })
})

test('a new coordinator writes the markers of a prepared commit, and retries storing its completion', async () => {
  const { logs, clock, leaders, first, second } = scene()
  await lead(first)
  const producer = await init(first.transactions)
  await add(first.transactions, producer)
  leaders.answer = () => 'NOT_LEADER_OR_FOLLOWER'
  await end(first.transactions, producer)
  first.view.setLeader(false)
  leaders.answer = () => 'NONE'
  second.view.setLeader(true)
  await waitUntil(() => leaders.written.length === 2, 'the markers are written')
  expect(leaders.written).toEqual(['commit 1.1 orders-0', 'commit 1.1 orders-1'])
  await untilState(second, 'CompleteCommit')
  await add(second.transactions, { ...producer, producerEpoch: 1 })
  const next = await end(second.transactions, { ...producer, producerEpoch: 1 })
  logs.fail = 'NOT_ENOUGH_REPLICAS'
  await waitUntil(() => leaders.written.length === 4, 'the markers are written')
  logs.fail = undefined
  await waitUntil(async () => {
    clock.advance(100)
    return (await second.transactions.describe(ID)).state === 'CompleteCommit'
  }, 'it is completed')
  expect(next).toEqual({ producerId: 1, producerEpoch: 2 })
})

test.each(['NOT_ENOUGH_REPLICAS', 'KAFKA_STORAGE_ERROR', 'MESSAGE_TOO_LARGE'] as const)(
  'completes a transaction once the log accepts the record that it refused with %s',
  async (refusal) => {
    const { logs, clock, leaders, first } = scene()
    await lead(first)
    const producer = await init(first.transactions)
    await add(first.transactions, producer)
    const { promise, resolve } = Promise.withResolvers<void>()
    leaders.gate = promise
    await end(first.transactions, producer)
    logs.fail = refusal
    resolve()
    await waitUntil(() => first.transactions.incomplete === 0, 'the markers are written')
    clock.advance(1000)
    expect((await first.transactions.describe(ID)).state).toBe('PrepareCommit')
    logs.fail = undefined
    await waitUntil(async () => {
      clock.advance(100)
      return (await first.transactions.describe(ID)).state === 'CompleteCommit'
    }, 'it is completed')
  },
)

test('a new coordinator writes no markers before the commit decision is replicated', async () => {
  const { logs, leaders, first, second } = scene()
  await lead(first)
  const producer = await init(first.transactions)
  await add(first.transactions, producer)
  leaders.answer = () => 'NOT_LEADER_OR_FOLLOWER'
  await end(first.transactions, producer)
  first.view.setLeader(false)
  leaders.answer = () => 'NONE'
  logs.setReplicated(false)
  second.view.setLeader(true)
  for (let turn = 0; turn < 20; turn++) await nextTurn()
  expect(() => second.transactions.list().next()).toThrow('is being read')
  expect(leaders.written).toEqual([])
  logs.setReplicated(true)
  await untilState(second, 'CompleteCommit')
  expect(leaders.written).toEqual(['commit 1.1 orders-0', 'commit 1.1 orders-1'])
})

test('the next transaction waits for the markers of the previous one, but not for long', async () => {
  const { clock, leaders, first } = scene()
  await lead(first)
  const producer = await init(first.transactions)
  await add(first.transactions, producer)
  const { promise, resolve } = Promise.withResolvers<void>()
  leaders.gate = promise
  const next = await end(first.transactions, producer)
  const impatient = first.transactions.addPartitions({
    transactionalId: ID,
    ...next,
    verifyOnly: false,
    version: 2,
    partitions: [{ topic: 'orders', partition: 2 }],
  })
  let errors: readonly string[] | undefined
  void impatient.then((answer) => (errors = answer))
  await waitUntil(() => {
    clock.advance(10)
    return errors !== undefined
  }, 'its patience is over')
  expect(errors).toEqual(['CONCURRENT_TRANSACTIONS'])
  expect(first.transactions.incomplete).toBe(1)
  const patient = add(first.transactions, next)
  resolve()
  await patient
  expect(first.transactions.incomplete).toBe(0)
})

test('a request waits while the coordinator loads its partition', async () => {
  const { first } = scene()
  first.view.setLeader(true)
  expect(await init(first.transactions)).toEqual({ producerId: 1, producerEpoch: 0 })
})

test('lists transactional ids only after all partitions that it leads are loaded', async () => {
  const { first } = scene()
  expect(() => first.transactions.list().next()).toThrow('COORDINATOR_LOAD_IN_PROGRESS')
  await lead(first)
  expect([...first.transactions.list()]).toEqual([])
})

test('a request fails if its new state cannot be stored', async () => {
  const { logs, first } = scene()
  await lead(first)
  logs.fail = 'NOT_ENOUGH_REPLICAS'
  await expect(init(first.transactions)).rejects.toMatchObject({ error: 'COORDINATOR_NOT_AVAILABLE' })
  await expect(first.transactions.describe(ID)).rejects.toMatchObject({ error: 'TRANSACTIONAL_ID_NOT_FOUND' })
  logs.fail = undefined
  const producer = await init(first.transactions)
  logs.fail = 'NOT_LEADER_OR_FOLLOWER'
  const partitions = [{ topic: 'orders', partition: 0 }]
  const asked = { transactionalId: ID, ...producer, verifyOnly: false, version: 2, partitions } as const
  await expect(first.transactions.addPartitions(asked)).rejects.toMatchObject({ error: 'NOT_COORDINATOR' })
  // The refused record is the coordinator's own, so the producer does not get MESSAGE_TOO_LARGE.
  logs.fail = 'MESSAGE_TOO_LARGE'
  expect(await first.transactions.addPartitions(asked)).toEqual(['UNKNOWN_SERVER_ERROR'])
})

test('deletes a transactional id that is unused for transactional.id.expiration.ms', async () => {
  const { logs, clock, first, second } = scene()
  await lead(first)
  await init(first.transactions)
  const usedMs = clock.now()
  await waitUntil(() => {
    if ([...first.transactions.list()].length === 0) return true
    clock.advance(3_600_000)
    return false
  }, 'the id is removed')
  expect(clock.now() - usedMs).toBeGreaterThanOrEqual(86_400_000)
  expect(logs.records().at(-1)?.value).toBeNull()
  first.view.setLeader(false)
  await lead(second)
  expect([...second.transactions.list()]).toEqual([])
  await expect(second.transactions.describe(ID)).rejects.toMatchObject({
    error: 'TRANSACTIONAL_ID_NOT_FOUND',
  })
})

test("every broker names the leader of the id's partition as the coordinator", async () => {
  const { metadata, first, second } = scene()
  expect((await first.transactions.coordinatorOf(ID)).id).toBe(1)
  metadata.setTopics(topicImage(TRANSACTIONS_TOPIC, 'state-id', 2, 2))
  expect((await second.transactions.coordinatorOf(ID)).id).toBe(2)
  metadata.setBrokers(1)
  await expect(first.transactions.coordinatorOf(ID)).rejects.toMatchObject({
    error: 'COORDINATOR_NOT_AVAILABLE',
  })
})

const MEGABYTE = 2 ** 20
/** Bytes that a topic with one partition and a name of the maximum length takes in a record. */
const LONG_TOPIC_BYTES = 257

/** Begins a transaction whose state takes about `bytes`, in a log with batches of a megabyte at most. */
async function beginLarge(
  bytes: number,
): Promise<{ error: string; coordinator: TransactionCoordinator; producer: ProducerIdAndEpoch }> {
  const { logs, first } = scene()
  logs.topicConfig = storageConfig.topic(new Map([['segment.bytes', String(MEGABYTE)]]))
  await lead(first)
  const producer = await init(first.transactions)
  const partitions = Array.from({ length: Math.floor(bytes / LONG_TOPIC_BYTES) }, (_, index) => ({
    topic: String(index).padStart(249, 'x'),
    partition: 0,
  }))
  partitions.push({ topic: 'y'.repeat(bytes % LONG_TOPIC_BYTES), partition: 0 })
  const request = { transactionalId: ID, ...producer, verifyOnly: false, version: 0, partitions } as const
  const errors = await first.transactions.addPartitions(request)
  return { error: errors[0]!, coordinator: first.transactions, producer }
}

test('refuses partitions if the end of the transaction would be too large to store', async () => {
  let [taken, refused] = [MEGABYTE - 1000, MEGABYTE]
  while (refused - taken > 1) {
    const bytes = Math.floor((taken + refused) / 2)
    const { error, coordinator } = await beginLarge(bytes)
    expect((await coordinator.describe(ID)).state).toBe(error === 'NONE' ? 'Ongoing' : 'Empty')
    if (error === 'NONE') taken = bytes
    else refused = bytes
  }
  const { error, coordinator, producer } = await beginLarge(taken)
  expect(error).toBe('NONE')
  expect(await end(coordinator, producer)).toEqual({ producerId: 1, producerEpoch: 1 })
  expect((await beginLarge(refused)).error).toBe('UNKNOWN_SERVER_ERROR')
})
