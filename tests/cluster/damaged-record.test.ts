/** The leader's disk corrupts bytes that were written long ago. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import type { TestCluster } from '../support/start-cluster.ts'
import { useCluster } from '../support/use-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'

// Short, so that a follower that cannot copy further soon leaves the in-sync replicas.
const used = useCluster({
  'min.insync.replicas': '1',
  'replica.lag.time.max.ms': '5000',
  'offsets.topic.num.partitions': '1',
})
const VALUES = ['first', 'second', 'third']

const logsOf = (cluster: TestCluster, id: number): string => path.join(cluster.folder, `broker-${id}`, 'logs')

/** Corrupts the text "second" in the broker's segment. */
function damage(cluster: TestCluster, id: number, topic: string): void {
  const folder = path.join(logsOf(cluster, id), `${topic}-0`)
  const file = path.join(
    folder,
    readdirSync(folder).find((name) => name.endsWith('.log'))!,
  )
  const bytes = readFileSync(file)
  bytes.write('?', bytes.indexOf('second'))
  writeFileSync(file, bytes)
}

/**
 * Replicates records to all brokers, then damages one record on the leader's disk. Returns the leader and the
 * followers.
 */
async function damagedLeader(topic: string): Promise<{ leader: number; others: number[] }> {
  const { client, cluster } = used
  await client.createTopic(topic, { partitions: 1 })
  await client.waitForIsr(topic, 3)
  for (const value of VALUES) await client.write(topic, 0, [value])
  const { leader } = (await client.partitions(topic))[0]!
  damage(cluster, leader, topic)
  return { leader, others: cluster.ids.filter((id) => id !== leader) }
}

async function startEmpty(id: number): Promise<void> {
  const { cluster } = used
  await cluster.kill(id)
  rmSync(logsOf(cluster, id), { recursive: true })
  await cluster.start(id)
}

test('a leader repairs a damaged record from a follower when a replica copies it', async () => {
  const topic = 'damaged'
  const { leader, others } = await damagedLeader(topic)
  await startEmpty(others[0]!)
  await used.client.waitForIsr(topic, 3)
  expect(await used.client.readAll(topic, 0)).toEqual(VALUES)
  expect((await used.client.partitions(topic))[0]).toMatchObject({ leader })
}, 120_000)

test('a leader logs a damaged record, and repairs it once a follower with a copy returns', async () => {
  const topic = 'alone'
  const { cluster, client } = used
  const { leader, others } = await damagedLeader(topic)
  await cluster.kill(others[1]!)
  await startEmpty(others[0]!)
  const isTold = (): boolean =>
    cluster
      .broker(leader)
      .logs.some(
        ({ level, msg, topic: of }) =>
          level === 'error' && of === topic && msg.startsWith('a batch is damaged'),
      )
  await waitUntil(isTold, 'the leader tells of the damaged batch')
  await client.write(topic, 0, ['fourth'])
  await cluster.start(others[1]!)
  await client.waitForIsr(topic, 3)
  expect(await client.readAll(topic, 0)).toEqual([...VALUES, 'fourth'])
}, 120_000)

test('a new coordinator repairs a damaged committed offset before it serves the group', async () => {
  const [name, groupId, OFFSETS] = ['committed', 'readers', '__consumer_offsets']
  const { cluster, client } = used
  await client.createTopic(name, { partitions: 1 })
  await client.sendToAny(FindCoordinator, 4, { keyType: 0, coordinatorKeys: [groupId] })
  await client.waitForIsr(OFFSETS, 3)
  const { leader, replicas } = (await client.partitions(OFFSETS))[0]!
  const committed = { partitionIndex: 0, committedOffset: 7, committedMetadata: 'second' }
  await waitUntil(async () => {
    const request = { groupId, memberId: '', topics: [{ name, partitions: [committed] }] }
    const { topics } = await client.send(cluster.address(leader), OffsetCommit, 9, request)
    return topics[0]!.partitions[0]!.errorCode === 0
  }, 'the offset is committed')

  const next = replicas.find((id) => id !== leader)!
  damage(cluster, next, OFFSETS)
  await cluster.shutdown(leader)
  const fetchGroup = async () => {
    const request = { groups: [{ groupId, topics: [{ name, partitionIndexes: [0] }] }] }
    return (await client.send(cluster.address(next), OffsetFetch, 8, request)).groups[0]!
  }
  await waitUntil(async () => (await fetchGroup()).errorCode === 0, 'the next coordinator serves')
  expect((await fetchGroup()).topics[0]!.partitions).toMatchObject([
    { committedOffset: 7, metadata: 'second' },
  ])
}, 120_000)
