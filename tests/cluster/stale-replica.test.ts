/**
 * A broker was cut off and reaches the others again, but has not yet heard that they went on without it. A consumer
 * must not hear from it that its offset does not exist, nor get an old committed offset: the consumer would read
 * records again. Machines, network and time are those of the simulation.
 */
import { OFFSETS_TOPIC } from '../../broker/coordinator/group-coordinator.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { partitionOfKey } from '../../common/protocol/java-hash.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { Cluster } from '../simulation/cluster.ts'
import { Coordinator } from '../simulation/coordinators.ts'
import { fetchBatches } from '../simulation/reads.ts'
import { QUORUM_HOST } from '../simulation/simulated-quorum.ts'

const NAME = 'events'
const STALE_MS = 3_000
const RETRY_MS = 50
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
  for (const { id } of cluster.brokers)
    while ((await errorAt(id, 0)) !== 'NONE') await cluster.world.sleep(RETRY_MS)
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

const coordinator = () => new Coordinator({ ...cluster.ground, kind: 'group', key: NAME, lane: 'group' })

async function commit(committedOffset: number): Promise<void> {
  const topics = [{ name: NAME, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }]
  for (;;) {
    const answer = await coordinator().ask(OffsetCommit, 9, { groupId: NAME, memberId: '', topics })
    if (answer?.topics[0]?.partitions[0]?.errorCode === 0) return
    await cluster.world.sleep(RETRY_MS)
  }
}

/** The committed offset that the broker gives, or its error. */
async function committedAt(brokerId: number, requireStable = false): Promise<number | string | undefined> {
  const groups = [{ groupId: NAME, topics: [{ name: NAME, partitionIndexes: [0] }] }]
  const group = (await cluster.client.send('offsets', brokerId, OffsetFetch, 8, { groups, requireStable }))
    ?.groups[0]
  if (group === undefined) return undefined
  return group.errorCode === 0 ? group.topics[0]?.partitions[0]?.committedOffset : errorName(group.errorCode)
}

/** Cuts the broker off while the others do `meanwhile`. Returns its answers to `ask` between the cut and its watch's news. */
async function answersWhileBehind<T>(
  id: number,
  meanwhile: () => Promise<void>,
  ask: () => Promise<T>,
): Promise<Set<T>> {
  const { world, network, quorum, brokers } = cluster
  const { host } = brokers.find((broker) => broker.id === id)!
  const others = [QUORUM_HOST, ...brokers.filter((other) => other.id !== id).map((other) => other.host)]
  const links = others.flatMap((other) => [[host, other] as const, [other, host] as const])

  for (const link of links) network.cut(...link)
  await cluster.poll(() => !state().isr.includes(id))
  await world.sleep(STALE_MS)
  await meanwhile()
  quorum.stallWatch(host)
  for (const link of links) network.heal(...link)
  quorum.pumpAll()
  const answers = new Set<T>()
  for (const endMs = world.nowMs + STALE_MS; world.nowMs < endMs; await world.sleep(RETRY_MS)) {
    answers.add(await ask())
  }

  quorum.resumeWatch(host)
  await cluster.recovered()
  await world.sleep(30_000)
  return answers
}

test.each(['leader', 'follower'] as const)(
  'a %s that was cut off sends a consumer on, rather than say that its offset is out of range',
  async (role) => {
    const play = async () => {
      await create()
      const { id } = cluster.brokers.find((broker) => (broker.id === state().leader) === (role === 'leader'))!
      const errors = await answersWhileBehind(
        id,
        () => write().then(write),
        () => errorAt(id, 2),
      )
      return { errors, later: [await errorAt(id, 2), await errorAt(id, 3)] }
    }
    const { errors, later } = await cluster.world.until(play(), LIMIT_MS, 'the broker is back')
    expect(errors).toContain('NOT_LEADER_OR_FOLLOWER')
    expect(errors).not.toContain('OFFSET_OUT_OF_RANGE')
    expect(later).toEqual(['NONE', 'OFFSET_OUT_OF_RANGE'])
  },
)

test('a coordinator that was cut off does not give the offsets that it had before the cut', async () => {
  const play = async () => {
    await create()
    await commit(1)
    const id = (await coordinator().find())!
    const answers = await answersWhileBehind(
      id,
      () => commit(2),
      () => committedAt(id),
    )
    return { answers, later: await committedAt((await coordinator().find())!) }
  }
  const { answers, later } = await cluster.world.until(play(), LIMIT_MS, 'the broker is back')
  expect(answers).not.toContain(1)
  expect(answers).toContain('COORDINATOR_LOAD_IN_PROGRESS')
  expect(later).toBe(2)
})

/** The brokers with these ids lose only the quorum. */
function cutFromQuorum(...ids: number[]): void {
  for (const { host } of cluster.brokers.filter(({ id }) => ids.includes(id))) {
    cluster.network.cut(host, QUORUM_HOST)
    cluster.network.cut(QUORUM_HOST, host)
  }
}

test.each([true, false])(
  'a coordinator that has not heard of its successor gives no old offset (requireStable: %s)',
  async (isStable) => {
    const play = async () => {
      await create()
      await commit(1)
      const id = (await coordinator().find())!
      cutFromQuorum(id)
      await cluster.poll(() => !state().isr.includes(id))
      await commit(2)
      const first = await committedAt(id, isStable)
      // Now only the third broker can tell it.
      const { partitions } = cluster.quorum.image.topics.get(OFFSETS_TOPIC)!
      const { leader } = partitions[partitionOfKey(NAME, partitions.length)]!
      cluster.network.cut(cluster.brokers[id - 1]!.host, cluster.brokers[leader - 1]!.host)
      return [first, await committedAt(id, isStable)]
    }
    expect(await cluster.world.until(play(), LIMIT_MS, 'it has answered')).toEqual([
      'NOT_COORDINATOR',
      'NOT_COORDINATOR',
    ])
  },
)

test('a coordinator gives stable offsets without the quorum, also after the other brokers have died', async () => {
  const play = async () => {
    await create()
    await commit(1)
    const id = (await coordinator().find())!
    cutFromQuorum(1, 2, 3)
    await cluster.world.sleep(30_000)
    const first = await committedAt(id, true)
    for (const broker of cluster.brokers) if (broker.id !== id) broker.kill()
    return [first, await committedAt(id, true)]
  }
  expect(await cluster.world.until(play(), LIMIT_MS, 'it has answered')).toEqual([1, 1])
})

test('a replica that is registered but unreachable delays only the first requests for offsets', async () => {
  const play = async () => {
    await create()
    await commit(1)
    const id = (await coordinator().find())!
    cluster.network.cut(cluster.brokers[id - 1]!.host, cluster.brokers[id % 3]!.host)
    let slow = 0
    for (let count = 0; count < 50; count++, await cluster.world.sleep(200)) {
      const askedMs = cluster.world.nowMs
      expect(await committedAt(id)).toBe(1)
      if (cluster.world.nowMs - askedMs > 500) slow += 1
    }
    return slow
  }
  expect(await cluster.world.until(play(), LIMIT_MS, 'it has answered')).toBe(2)
})
