/**
 * Transactions in one partition of three real brokers. The leader is killed between the batches and the
 * marker, and after the marker. The test plays producer and coordinator.
 */
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { WriteTxnMarkers } from '../../common/protocol/apis/write-txn-markers.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { committedIn } from '../support/committed-reader.ts'
import { producerBatch } from '../support/transactions.ts'
import { useCluster } from '../support/use-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

const TOPIC = 'ledger'
const READ_COMMITTED = 1
const TIMEOUT_MS = 240_000

// There is no coordinator that could verify the partition.
const used = useCluster({ 'min.insync.replicas': '2', 'transaction.partition.verification.enable': 'false' })

let leader = 0

const address = (): string => used.cluster.address(leader)

async function write(producerId: number, sequence: number, values: readonly string[]): Promise<string> {
  const records = producerBatch(values, {
    producerId,
    sequence,
    isTransactional: true,
    timestamp: Date.now(),
  })
  const { responses } = await used.client.send(address(), Produce, 11, {
    transactionalId: `copy-${producerId}`,
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name: TOPIC, partitionData: [{ index: 0, records }] }],
  })
  const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
  return errorCode === 0 ? `at ${baseOffset}` : errorName(errorCode)
}

async function end(producerId: number, commits: boolean, coordinatorEpoch = 1): Promise<string> {
  const { markers } = await used.client.send(address(), WriteTxnMarkers, 1, {
    markers: [
      {
        producerId,
        producerEpoch: 0,
        transactionResult: commits,
        topics: [{ name: TOPIC, partitionIndexes: [0] }],
        coordinatorEpoch,
      },
    ],
  })
  return errorName(markers[0]!.topics[0]!.partitions[0]!.errorCode)
}

/**
 * What a read_committed consumer gets: the values, the last stable offset, and the producer ids of aborted
 * transactions.
 */
async function read(): Promise<{ values: string[]; stable: number; aborted: number[] }> {
  const { responses } = await used.client.send(address(), Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel: READ_COMMITTED,
    topics: [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }] }],
    forgottenTopicsData: [],
  })
  const { errorCode, lastStableOffset, abortedTransactions, records } = responses[0]!.partitions[0]!
  expect(errorName(errorCode)).toBe('NONE')
  const aborted = abortedTransactions ?? []
  const values = committedIn(splitBatches(records ?? Buffer.alloc(0)), aborted).map(({ value }) => value)
  return { values, stable: lastStableOffset, aborted: aborted.map(({ producerId }) => producerId) }
}

/**
 * Kills the leader. Waits until another broker leads and serves this many records, markers included. Returns
 * the killed broker.
 */
async function failOver(records: number): Promise<number> {
  const killed = leader
  await used.cluster.kill(killed)
  const other = used.cluster.bootstrap.find((each) => each !== used.cluster.address(killed))!
  await waitUntil(async () => {
    const [partition] = await used.client.partitions(TOPIC, other)
    leader = partition!.leader
    return leader !== killed && leader >= 0
  }, 'another broker leads')
  await waitUntil(async () => {
    const values = await used.client.readAll(TOPIC, 0)
    return values.length === records
  }, `the new leader serves ${records} records`)
  return killed
}

test(
  'open and ended transactions survive the death of the partition leader',
  async () => {
    await used.client.createTopic(TOPIC)
    await used.client.waitForIsr(TOPIC, 3)
    leader = (await used.client.partitions(TOPIC))[0]!.leader

    await used.client.write(TOPIC, 0, ['plain'])
    expect(await write(1000, 0, ['a', 'b'])).toBe('at 1')
    const first = await failOver(3)
    expect(await read()).toEqual({ values: ['plain'], stable: 1, aborted: [] })
    expect(await write(1000, 9, ['gap'])).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(await write(1000, 2, ['c'])).toBe('at 3')
    expect(await write(1000, 2, ['c'])).toBe('at 3')
    expect(await end(1000, true, 5)).toBe('NONE')
    expect(await read()).toEqual({ values: ['plain', 'a', 'b', 'c'], stable: 5, aborted: [] })

    await used.cluster.start(first)
    await used.client.waitForIsr(TOPIC, 3)
    expect(await write(1001, 0, ['x'])).toBe('at 5')
    expect(await write(1000, 3, ['d'])).toBe('at 6')
    expect(await end(1001, false)).toBe('NONE')
    await failOver(8)
    const undecided = { values: ['plain', 'a', 'b', 'c'], stable: 6, aborted: [1001] }
    expect(await read()).toEqual(undecided)
    expect(await end(1001, false)).toBe('NONE')
    expect(await end(1000, true, 4)).toBe('TRANSACTION_COORDINATOR_FENCED')
    expect(await read()).toEqual(undecided)
    expect(await end(1000, true, 5)).toBe('NONE')
    expect(await read()).toMatchObject({ values: ['plain', 'a', 'b', 'c', 'd'], aborted: [1001] })
  },
  TIMEOUT_MS,
)
