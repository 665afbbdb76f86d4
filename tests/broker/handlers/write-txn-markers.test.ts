import type { GroupCoordinator } from '../../../broker/coordinator/group-coordinator.ts'
import type { RequestContext } from '../../../broker/handlers/context.ts'
import { writeTxnMarkers } from '../../../broker/handlers/write-txn-markers.ts'
import { readEndMarker } from '../../../common/protocol/control-records.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { splitBatches } from '../../../common/protocol/record-batch.ts'
import { producerBatch } from '../../support/transactions.ts'
import { useBroker } from '../../support/use-broker.ts'

const broker = useBroker()

/** The topic of the present test. */
let orders: string
let tests = 0
beforeEach(async () => {
  tests += 1
  orders = `orders-${tests}`
  await broker.createTopic(orders, 2)
})

interface Marker {
  readonly epoch?: number
  readonly commits?: boolean
  readonly coordinatorEpoch?: number
  readonly version?: number
  readonly topic?: string
  readonly partitions?: readonly number[]
}

/** Writes a marker for producer 7. Returns the error of each partition. */
async function write(marker: Marker = {}, more: Partial<RequestContext> = {}): Promise<string[]> {
  const { epoch = 0, commits = true, coordinatorEpoch = 3, version = 0 } = marker
  const { topic = orders, partitions = [0] } = marker
  const response = await writeTxnMarkers(
    {
      markers: [
        {
          producerId: 7,
          producerEpoch: epoch,
          transactionResult: commits,
          topics: [{ name: topic, partitionIndexes: [...partitions] }],
          coordinatorEpoch,
          transactionVersion: version,
        },
      ],
    },
    broker.context(2, more),
  )
  expect(response!.markers.map(({ producerId }) => producerId)).toEqual([7])
  return response!.markers[0]!.topics[0]!.partitions.map(({ errorCode }) => errorName(errorCode))
}

const begin = (sequence = 0, epoch = 0): Promise<unknown> =>
  broker.append(orders, producerBatch(['v'], { producerId: 7, epoch, sequence, isTransactional: true }))

function stateHere(): unknown {
  const [producer] = broker.partition(orders).log.producers.active()
  return [producer?.producerEpoch, producer?.coordinatorEpoch, producer?.currentTxnStartOffset]
}

function batchAt(offset: number) {
  const { log } = broker.partition(orders)
  const { records } = log.read(offset, 1_000_000, { upTo: log.logEndOffset, minOneBatch: true })
  return splitBatches(Buffer.isBuffer(records) ? records : Buffer.concat(records))[0]!
}

test('a marker ends the transaction, and records its outcome and the coordinator epoch', async () => {
  await begin()
  expect(await write({ commits: false, partitions: [0, 1] })).toEqual(['NONE', 'NONE'])
  expect(stateHere()).toEqual([0, 3, -1])
  const batch = batchAt(1)
  expect([batch.isControl, batch.isTransactional, batch.producerId, batch.producerEpoch]).toEqual([
    true,
    true,
    7,
    0,
  ])
  expect(readEndMarker(batch)).toMatchObject({ isAborted: true, coordinatorEpoch: 3 })
  const { log, lastStableOffset } = broker.partition(orders)
  expect(lastStableOffset).toBe(2)
  expect(log.abortedTransactions(0, 2)).toMatchObject([{ producerId: 7, firstOffset: 0, lastOffset: 1 }])
})

test('a repeated marker succeeds again', async () => {
  await begin()
  expect(await write({ epoch: 1, version: 2 })).toEqual(['NONE'])
  expect(await write({ epoch: 1, version: 2 })).toEqual(['NONE'])
  expect(stateHere()).toEqual([1, 3, -1])
  expect(broker.partition(orders).lastStableOffset).toBe(3)
})

test.each([
  ['an older coordinator', { coordinatorEpoch: 2 }, 'TRANSACTION_COORDINATOR_FENCED'],
  ['an older epoch of the producer', { epoch: 4 }, 'INVALID_PRODUCER_EPOCH'],
])('refuses a marker of %s, and the transaction stays open', async (_, marker, error) => {
  await begin(0, 5)
  await write({ epoch: 5 })
  await begin(1, 5)
  expect(await write({ epoch: 5, ...marker })).toEqual([error])
  expect(stateHere()).toEqual([5, 3, 2])
})

test('in transaction version 2, refuses a marker that does not raise the producer epoch', async () => {
  await begin(0, 5)
  expect(await write({ epoch: 5, version: 2 })).toEqual(['INVALID_PRODUCER_EPOCH'])
  expect(await write({ epoch: 6, version: 2 })).toEqual(['NONE'])
  await expect(begin(1, 5)).rejects.toMatchObject({ error: 'INVALID_PRODUCER_EPOCH' })
  await expect(begin(1, 6)).rejects.toMatchObject({ error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' })
  await begin(0, 6)
  expect(stateHere()).toEqual([6, 3, 2])
})

test('the group coordinator learns of markers that are written to __consumer_offsets', async () => {
  await broker.createTopic('__consumer_offsets', 3)
  const ended: unknown[] = []
  const groups = {
    endTransaction: (...end: unknown[]) => void ended.push(end),
  } as unknown as GroupCoordinator
  const topic = '__consumer_offsets'
  await write({ topic, partitions: [2, 9], epoch: 4 }, { groups })
  expect(ended).toEqual([[2, 7, 4, true]])
  await write({ topic, partitions: [2], epoch: 3 }, { groups })
  expect(ended).toHaveLength(1)
})

test('refuses a marker with producer epoch -1', async () => {
  expect(await write({ epoch: -1 })).toEqual(['INVALID_REQUEST'])
  expect(broker.partition(orders).log.logEndOffset).toBe(0)
})

test('each partition has its own result', async () => {
  expect(await write({ partitions: [1, 9, 0] })).toEqual(['NONE', 'UNKNOWN_TOPIC_OR_PARTITION', 'NONE'])
  expect(await write({ topic: 'nothing' })).toEqual(['UNKNOWN_TOPIC_OR_PARTITION'])
})
