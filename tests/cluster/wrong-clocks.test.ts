/**
 * The clocks of three brokers are days wrong for a while. Records, committed offsets and transactional ids
 * that are to be kept for seven days stay. Machines, network and time are those of the simulation.
 */
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { ListTransactions } from '../../common/protocol/apis/list-transactions.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { Cluster } from '../simulation/cluster.ts'
import { Coordinator } from '../simulation/coordinators.ts'
import { fetchFrom } from '../simulation/reads.ts'

const EIGHT_DAYS_MS = 8 * 24 * 3_600_000
/** Long enough for retention and both expiry checks to run, also after a start. */
const LOOKED_MS = 40_000
const LIMIT_MS = 600_000
const RETRY_MS = 200
const RECORDS = 5
const NAME = 'kept'
const partitionIndex = 0

let cluster: Cluster
let group: Coordinator
let transaction: Coordinator
let topicId: string

beforeEach(async () => {
  cluster = new Cluster(1)
  Object.assign(cluster.settings, {
    'offsets.retention.check.interval.ms': '5000',
    'transaction.remove.expired.transaction.cleanup.interval.ms': '5000',
  })
  group = new Coordinator({ ...cluster.ground, kind: 'group', key: NAME, lane: 'group' })
  transaction = new Coordinator({ ...cluster.ground, kind: 'transaction', key: NAME, lane: 'transaction' })
  await cluster.start()
  await within(write())
})

afterEach(() => {
  for (const broker of cluster.brokers) broker.kill()
})

function within<T>(work: Promise<T>): Promise<T> {
  return cluster.world.until(work, LIMIT_MS, 'the cluster answers')
}

async function until<T>(ask: () => Promise<T | undefined>): Promise<T> {
  for (;;) {
    const answer = await ask()
    if (answer !== undefined) return answer
    await cluster.world.sleep(RETRY_MS)
  }
}

/** Writes records, a committed offset and a transactional id. */
async function write(): Promise<void> {
  const { client } = cluster
  const topic = { name: NAME, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }
  await until(async () => {
    await client.send('create', 1, CreateTopics, 7, { topics: [topic] })
    topicId = (await client.describe({ name: NAME }))?.topicId ?? ''
    return topicId === '' ? undefined : true
  })
  for (let sent = 0; sent < RECORDS; sent++) {
    const timestamp = client.process.clock.now()
    const records = encodeBatch([{ timestamp, key: null, value: Buffer.from('value') }])
    const topicData = [{ topicId, partitionData: [{ index: 0, records }] }]
    await until(async () => {
      const leader = await client.leaderOf(topicId, 0)
      if (leader === undefined) return undefined
      const request = { acks: -1, timeoutMs: 3_000, transactionalId: null, topicData }
      const answer = await client.send('produce', leader.brokerId, Produce, 13, request)
      return answer?.responses[0]?.partitionResponses[0]?.errorCode === 0 ? true : undefined
    })
  }
  await until(async () => {
    const offset = { partitionIndex, committedOffset: RECORDS, committedMetadata: '' }
    const topics = [{ name: NAME, partitions: [offset] }]
    const answer = await group.ask(OffsetCommit, 9, { groupId: NAME, memberId: '', topics })
    return answer?.topics[0]?.partitions[0]?.errorCode === 0 ? true : undefined
  })
  await until(async () => {
    const answer = await transaction.ask(InitProducerId, 4, {
      transactionalId: NAME,
      transactionTimeoutMs: 10_000,
    })
    return answer?.errorCode === 0 ? true : undefined
  })
  await cluster.recovered()
}

/** What remains: the log start offset of each replica, the committed offset, and the transactional ids. */
async function found(): Promise<unknown> {
  await cluster.recovered()
  const { client } = cluster
  const startOffsets = await Promise.all(
    cluster.brokers.map(({ id }) =>
      until(async () => {
        const replica = { brokerId: id, leaderEpoch: -1 }
        return (await fetchFrom(client, replica, { topicId, index: 0, offset: RECORDS }))?.startOffset
      }),
    ),
  )
  const offset = await until(async () => {
    const topics = [{ name: NAME, partitionIndexes: [partitionIndex] }]
    const coordinator = new Coordinator({ ...cluster.ground, kind: 'group', key: NAME, lane: 'group' })
    const answer = await coordinator.ask(OffsetFetch, 8, { groups: [{ groupId: NAME, topics }] })
    const { errorCode, topics: answered } = answer?.groups[0] ?? { errorCode: -1, topics: [] }
    return errorCode === 0 ? answered[0]?.partitions[0]?.committedOffset : undefined
  })
  const ids = await Promise.all(
    cluster.brokers.map(({ id }) =>
      until(async () => {
        const request = { stateFilters: [], producerIdFilters: [] }
        const answer = await client.send('list', id, ListTransactions, 0, request)
        return answer?.errorCode === 0
          ? answer.transactionStates.map(({ transactionalId }) => transactionalId)
          : undefined
      }),
    ),
  )
  return { startOffsets, offset, transactionalIds: ids.flat() }
}

const ALL = { startOffsets: [0, 0, 0], offset: RECORDS, transactionalIds: [NAME] }

test('a clock that is days ahead on any one broker deletes nothing', async () => {
  expect(await within(found())).toEqual(ALL)
  for (const broker of cluster.brokers) {
    broker.clockOffsetMs = EIGHT_DAYS_MS
    await within(cluster.world.sleep(LOOKED_MS))
    expect(await within(found())).toEqual(ALL)
    broker.clockOffsetMs = 0
    await within(cluster.world.sleep(LOOKED_MS))
  }
  expect(await within(found())).toEqual(ALL)
})

test('a broker accepts records while its clock is days behind, and keeps them after the correction', async () => {
  for (const broker of cluster.brokers) {
    broker.clockOffsetMs = -EIGHT_DAYS_MS
    await within(cluster.world.sleep(RETRY_MS))
    await within(write())
    broker.clockOffsetMs = 0
    await within(cluster.world.sleep(LOOKED_MS))
    expect(await within(found())).toEqual(ALL)
  }
})

test('brokers delete nothing and log a warning when all clocks jump ahead at once', async () => {
  for (const broker of cluster.brokers) broker.clockOffsetMs = EIGHT_DAYS_MS
  await within(cluster.world.sleep(2 * LOOKED_MS))
  expect(await within(found())).toEqual(ALL)
  const told = cluster.story.lines.filter((line) => line.includes('warn the clock has jumped ahead'))
  expect(told).toHaveLength(cluster.brokers.length)
})

test('brokers delete nothing when all of them start with clocks that are days ahead', async () => {
  await within(cluster.world.sleep(2 * LOOKED_MS))
  for (const broker of cluster.brokers) {
    broker.kill()
    broker.clockOffsetMs = EIGHT_DAYS_MS
  }
  for (const broker of cluster.brokers) broker.start()
  await within(cluster.world.sleep(2 * LOOKED_MS))
  expect(await within(found())).toEqual(ALL)
})
