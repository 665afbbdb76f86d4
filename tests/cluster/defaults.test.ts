/** Brokers with no settings: the replicas of a new topic, and how long records with old timestamps stay. */
import { globSync, rmSync, statSync } from 'node:fs'

import {
  alterConfigs,
  Cluster,
  createPartitions,
  createTopics,
  describeConfigs,
  describeTopics,
  EARLIEST,
  listOffsets,
  Producer,
} from '../../client/api.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { logBytes } from '../support/log-bytes.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'

const DAY_MS = 86_400_000
const OFTEN = {
  'log.initial.task.delay.ms': '0',
  'log.retention.check.interval.ms': '50',
  'log.cleaner.backoff.ms': '50',
}
const newPath = tempFolder()
let brokers: InProcessCluster
let cluster: Cluster

async function start(...ids: number[]): Promise<void> {
  brokers = new InProcessCluster(newPath('cluster'), OFTEN)
  await brokers.start(...ids)
  cluster = new Cluster({ bootstrap: ids.map((id) => brokers.address(id)) })
}

afterEach(() => {
  cluster.close()
  return brokers.stop()
})

async function backfill(topic: string, count = 1): Promise<void> {
  const producer = new Producer(cluster)
  for (let index = 0; index < count; index++)
    await producer.send({
      topic,
      key: 'key',
      value: 'old',
      timestamp: systemClock.now() - 30 * DAY_MS + 10 * index,
    })
  await producer.close()
}

/** When each segment was last written, oldest first. */
function segmentTimes(logDir: string, topic: string): number[] {
  return globSync(`${logDir}/${topic}-0/*.log`)
    .sort()
    .flatMap((file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? [])
}

async function startOf(topic: string): Promise<number | undefined> {
  const [found] = await listOffsets(cluster, [{ topic, partition: 0, timestamp: EARLIEST }])
  return found!.error ? undefined : found!.offset
}

test.each([
  [[1], '1', '1'],
  [[1, 2, 3, 4], '3', '2'],
])('brokers %j give a topic %s replicas, and need %s in sync', async (ids, replicas, inSync) => {
  await start(...ids)
  await createTopics(cluster, [{ name: 'declared' }])
  await backfill('automatic')
  const topics = await describeTopics(cluster, ['declared', 'automatic'])
  expect(topics.map(({ partitions }) => String(partitions[0]!.replicas.length))).toEqual([replicas, replicas])
  const described = await describeConfigs(cluster, [
    { type: 'topic', name: 'declared' },
    { type: 'broker', name: '1' },
  ])
  expect(
    described.map(({ entries }) => Object.fromEntries(entries.map(({ name, value }) => [name, value]))),
  ).toMatchObject([
    { 'min.insync.replicas': inSync, 'delete.retention.ms': String(7 * DAY_MS) },
    { 'min.insync.replicas': inSync, 'default.replication.factor': replicas },
  ])
})

test('a topic does not get fewer replicas because a broker is down, unless it asks for that', async () => {
  await start(1, 2)
  await createTopics(cluster, [{ name: 'before' }])
  await brokers.stop(2)
  const results = await createTopics(cluster, [{ name: 'plain' }, { name: 'single', replicationFactor: 1 }])
  expect(results.map(({ error }) => error?.error)).toEqual(['INVALID_REPLICATION_FACTOR', undefined])
  expect(results[0]!.error!.message).toContain('Start broker 2, and try again')
})

test('with one of three brokers down, new partitions get three replicas, and the broker copies them later', async () => {
  await start(1, 2, 3)
  await createTopics(cluster, [{ name: 'grown', partitions: 1 }])
  await brokers.stop(3)
  const results = [
    // The controller writes the states that do not fit into the first transaction.
    ...(await createTopics(cluster, [{ name: 'declared', partitions: 130 }])),
    ...(await createPartitions(cluster, [{ name: 'grown', count: 3 }])),
    ...(await createTopics(cluster, [{ name: 'strict', configs: { 'min.insync.replicas': '3' } }])),
  ]
  expect(results.map(({ error }) => error?.error)).toEqual([
    undefined,
    undefined,
    'INVALID_REPLICATION_FACTOR',
  ])
  const producer = new Producer(cluster, { transactionalId: 'first' })
  await producer.transaction(async () => {
    await producer.send({ topic: 'automatic', partition: 0, value: 'without broker 3' })
  })
  await producer.close()
  const names = ['declared', 'grown', 'automatic', '__transaction_state']
  const partitions = async () => (await describeTopics(cluster, names)).flatMap((topic) => topic.partitions)
  const states = (await partitions()).map(({ replicas, isr }) =>
    [replicas, isr].map((ids) => ids.toSorted((a, b) => a - b).join()).join(' '),
  )
  expect(new Set(states)).toEqual(new Set(['1,2,3 1,2']))
  expect(new Set((await partitions()).map(({ replicas }) => replicas[0])).size).toBe(3)

  await brokers.start(3)
  await waitUntil(
    async () => (await partitions()).every(({ isr }) => isr.length === 3),
    'all are in sync',
    60_000,
  )
  expect(logBytes(brokers.logDir(3), 'automatic', 0).includes('without broker 3')).toBe(true)
}, 120_000)

test('the last of three brokers acknowledges nothing', async () => {
  await start(1, 2, 3)
  await backfill('orders')
  await brokers.stop(2, 3)
  const producer = new Producer(cluster, { deliveryTimeoutMs: 3000 })
  await expect(producer.send({ topic: 'orders', value: 'alone' })).rejects.toThrow(
    /nothing was appended: only brokers \[1\]/,
  )
  await producer.close()
})

test('a backfill stays for retention.ms after its arrival, also over a restart', async () => {
  await start(1)
  await createTopics(cluster, [{ name: 'history' }, { name: 'brief', configs: { 'retention.ms': '1' } }])
  await backfill('history')
  for (const expired of [1, 2]) {
    await backfill('brief')
    await waitUntil(async () => (await startOf('brief')) === expired, 'retention has run')
    expect(await startOf('history')).toBe(0)
    await brokers.stop(1)
    await brokers.start(1)
  }
})

test('a new replica keeps the time of arrival, so its records do not stay twice as long', async () => {
  await start(1, 2, 3)
  await createTopics(cluster, [{ name: 'history', configs: { 'segment.ms': '1' } }])
  await backfill('history', 3)
  const { leader } = (await describeTopics(cluster, ['history']))[0]!.partitions[0]!
  const follower = (leader! % 3) + 1
  await brokers.stop(follower)
  rmSync(brokers.logDir(follower), { recursive: true })
  const lostMs = systemClock.now()
  await brokers.start(follower)
  const isInSync = async () =>
    (await describeTopics(cluster, ['history']))[0]!.partitions[0]!.isr.includes(follower)
  await waitUntil(
    async () => segmentTimes(brokers.logDir(follower), 'history').length === 3 && (await isInSync()),
    'the replica is in sync',
  )
  expect(segmentTimes(brokers.logDir(follower), 'history').map((ms) => ms <= lostMs)).toEqual([
    true,
    true,
    true,
  ])
})

test('compaction keeps the time of arrival, so a topic that also deletes still expires', async () => {
  await start(1)
  await createTopics(cluster, [{ name: 'history', configs: { 'segment.ms': '1' } }])
  await backfill('history', 3)
  const first = () =>
    statSync(`${brokers.logDir(1)}/history-0/${'0'.repeat(20)}.log`, { throwIfNoEntry: false })
  const [{ ino }, writtenMs] = [first()!, systemClock.now()]
  const changes = [{ name: 'cleanup.policy', operation: 'set', value: 'compact,delete' }] as const
  await alterConfigs(cluster, [{ type: 'topic', name: 'history', changes }])
  await waitUntil(() => (first()?.ino ?? ino) !== ino, 'the segment is compacted')
  expect(first()!.mtimeMs).toBeLessThanOrEqual(writtenMs)
})

test('only flush.messages turns the sync off', async () => {
  await start(1)
  const never = '9223372036854775807'
  const topics = { plain: {}, timed: { 'flush.ms': '1000' }, lazy: { 'flush.messages': never } }
  await createTopics(
    cluster,
    Object.entries(topics).map(([name, configs]) => ({ name, configs })),
  )
  const described = await describeConfigs(
    cluster,
    Object.keys(topics).map((name) => ({ type: 'topic', name })),
  )
  expect(
    described.map(({ entries }) => entries.find(({ name }) => name === 'flush.messages')!.value),
  ).toEqual(['1', '1', never])
})
