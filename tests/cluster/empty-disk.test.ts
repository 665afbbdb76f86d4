/**
 * A broker returns under its old id with one or both log directories empty. It does not know what it had. It
 * follows, and leads none of the lost partitions.
 */
import { rmSync } from 'node:fs'
import path from 'node:path'
import { IncrementalAlterConfigs } from '../../common/protocol/apis/incremental-alter-configs.ts'
import { logBytes } from '../support/log-bytes.ts'
import { TestCluster } from '../support/start-cluster.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const TOPIC_RESOURCE = 2
const SET = 0

const cluster = new TestCluster({ brokers: 3, overrides: { 'min.insync.replicas': '1' } })
let client: WireClient

const dirsOf = (id: number): string[] =>
  ['a', 'b'].map((name) => path.join(cluster.folder, `broker-${id}`, name))

const start = (id: number): Promise<unknown> => cluster.start(id, { 'log.dirs': dirsOf(id).join(',') })

const bytesOf = (id: number, topic: string, index: number): Buffer =>
  Buffer.concat(dirsOf(id).map((dir) => logBytes(dir, topic, index)))

beforeAll(async () => {
  await Promise.all([1, 2, 3].map(start))
  client = new WireClient(cluster.bootstrap)
  await client.waitForBrokers(cluster.bootstrap)
}, 120_000)

afterAll(async () => {
  await client.close()
  await cluster.stop()
})

/** Creates four partitions, spread over both log directories, with one record each. */
async function createWithRecords(topic: string): Promise<void> {
  await client.createTopic(topic, { partitions: 4 })
  await client.waitForIsr(topic, 3)
  for (const index of [0, 1, 2, 3]) await client.write(topic, index, [`record of ${index}`])
}

/** Reads every partition, and waits until its replicas are identical. */
async function readAll(topic: string): Promise<string[]> {
  const values: string[] = []
  for (const index of [0, 1, 2, 3]) {
    values.push(...(await client.readAll(topic, index)))
    await waitUntil(
      () => [2, 3].every((id) => bytesOf(id, topic, index).equals(bytesOf(1, topic, index))),
      `the replicas of ${topic}-${index} are the same`,
    )
  }
  return values
}

const ALL = ['record of 0', 'record of 1', 'record of 2', 'record of 3']

test.each([
  ['both of its log directories', 'both', [0, 1]],
  ['one of its two log directories', 'one', [1]],
])(
  'a broker that lost %s copies its partitions from the other replicas',
  async (_what, topic, lost) => {
    await createWithRecords(topic)
    await cluster.kill(1)
    for (const at of lost) rmSync(dirsOf(1)[at]!, { recursive: true })
    await start(1)
    await client.waitForIsr(topic, 3)
    expect(await readAll(topic)).toEqual(ALL)
  },
  120_000,
)

/**
 * Leaves broker 1 as the only in-sync replica, then empties its disk. The other brokers have some of the
 * records.
 */
async function loseTheLastInSync(topic: string): Promise<void> {
  await createWithRecords(topic)
  await Promise.all([cluster.kill(2), cluster.kill(3)])
  await client.waitForIsr(topic, 1)
  // Until broker 1 has acknowledged a record alone, the others may still be eligible to lead.
  for (const index of [0, 1, 2, 3]) await client.write(topic, index, ['only there'])
  await cluster.kill(1)
  for (const dir of dirsOf(1)) rmSync(dir, { recursive: true })
  await Promise.all([1, 2, 3].map(start))
  await client.waitForBrokers(cluster.bootstrap)
}

test('a partition whose only in-sync replica lost its disk stays offline until unclean election is enabled', async () => {
  const topic = 'alone'
  await loseTheLastInSync(topic)
  const isOffline = async (): Promise<boolean> =>
    (await client.partitions(topic)).every(({ leader, isr }) => leader === -1 && isr.join() === '1')
  await waitUntil(isOffline, 'nobody leads')
  await cluster.kill(1)
  await start(1)
  await client.waitForBrokers(cluster.bootstrap)
  await waitUntil(isOffline, 'nobody leads after another restart')

  const configs = [{ name: 'unclean.leader.election.enable', configOperation: SET, value: 'true' }]
  const resources = [{ resourceType: TOPIC_RESOURCE, resourceName: topic, configs }]
  await client.sendToAny(IncrementalAlterConfigs, 1, { resources, validateOnly: false })
  await client.waitForIsr(topic, 3)
  // Brokers 2 and 3 had all but the last record, and one of them was elected.
  expect(await readAll(topic)).toEqual(ALL)
}, 120_000)
