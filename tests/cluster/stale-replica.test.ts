/**
 * A broker was cut off and reaches the others again, but has not yet heard that they went on without it. A consumer
 * must not hear from it that its offset does not exist: the consumer would start over. Machines, network and time are
 * those of the simulation.
 */
import { CreateTopics } from '../../broker/protocol/apis/create-topics.ts'
import { Produce } from '../../broker/protocol/apis/produce.ts'
import { encodeBatch } from '../../broker/protocol/record-codec.ts'
import { Cluster } from '../simulation/cluster.ts'
import { fetchBatches } from '../simulation/reads.ts'
import { QUORUM_HOST } from '../simulation/simulated-quorum.ts'

const NAME = 'events'
const STALE_MS = 3_000
const LIMIT_MS = 600_000

let cluster: Cluster
const state = () => cluster.quorum.image.topics.get(NAME)!.partitions[0]!
const topicId = () => cluster.quorum.image.topics.get(NAME)!.id

beforeEach(async () => {
  cluster = new Cluster(1)
  await cluster.start()
})

afterEach(() => {
  for (const broker of cluster.brokers) broker.kill()
})

async function create(): Promise<void> {
  const topic = { name: NAME, numPartitions: 1, replicationFactor: 3, assignments: [], configs: [] }
  await cluster.client.send('create', 1, CreateTopics, 7, { topics: [topic] })
  await cluster.recovered()
}

async function write(): Promise<void> {
  const records = encodeBatch([{ timestamp: cluster.client.process.clock.now(), key: null, value: null }])
  const topicData = [{ topicId: topicId(), partitionData: [{ index: 0, records }] }]
  const request = { acks: -1, timeoutMs: 3_000, transactionalId: null, topicData }
  const answer = await cluster.client.send('produce', state().leader, Produce, 13, request)
  expect(answer?.responses[0]?.partitionResponses[0]?.errorCode).toBe(0)
}

async function errorAt(brokerId: number, offset: number): Promise<string | undefined> {
  const position = { topicId: topicId(), index: 0, offset }
  return (await fetchBatches(cluster.client, { brokerId, leaderEpoch: -1 }, position, { maxWaitMs: 0 }))
    ?.error
}

/** Returns the errors that consumers get from the broker while it is behind, and later at and beyond the log end. */
async function play(role: 'leader' | 'follower') {
  const { world, network, quorum, brokers } = cluster
  await create()
  const { id, host } = brokers.find((broker) => (broker.id === state().leader) === (role === 'leader'))!
  const others = [QUORUM_HOST, ...brokers.filter((other) => other.id !== id).map((other) => other.host)]
  const links = others.flatMap((other) => [[host, other] as const, [other, host] as const])

  for (const link of links) network.cut(...link)
  await cluster.poll(() => !state().isr.includes(id))
  await world.sleep(STALE_MS)
  await write()
  await write()
  quorum.stallWatch(host)
  for (const link of links) network.heal(...link)
  quorum.pumpAll()
  const errors = new Set<string | undefined>()
  for (const endMs = world.nowMs + STALE_MS; world.nowMs < endMs; await world.sleep(50)) {
    errors.add(await errorAt(id, 2))
  }

  quorum.resumeWatch(host)
  await cluster.recovered()
  await world.sleep(30_000)
  return { errors, later: [await errorAt(id, 2), await errorAt(id, 3)] }
}

test.each(['leader', 'follower'] as const)(
  'a %s that was cut off sends a consumer on, rather than say that its offset is out of range',
  async (role) => {
    const { errors, later } = await cluster.world.until(play(role), LIMIT_MS, 'the broker is back')
    expect(errors).toContain('NOT_LEADER_OR_FOLLOWER')
    expect(errors).not.toContain('OFFSET_OUT_OF_RANGE')
    expect(later).toEqual(['NONE', 'OFFSET_OUT_OF_RANGE'])
  },
)
