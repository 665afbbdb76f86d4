/** Commits of many partition states: how many transactions they take, and what happens if others change some states. */
import { ClusterMetadata } from '../../../broker/metadata/cluster-metadata.ts'
import type { Decision } from '../../../broker/metadata/controller-decisions.ts'
import type { PartitionImage } from '../../../broker/metadata/image.ts'
import {
  CONTROLLER_KEY,
  encodeController,
  encodeTopic,
  partitionStateKey,
  topicKey,
} from '../../../broker/metadata/keys.ts'
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import { commitStates } from '../../../broker/metadata/state-commits.ts'
import { MAX_OPERATIONS } from '../../../broker/metadata/store.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { MemoryQuorum, type MemoryStore } from '../../support/memory-quorum.ts'

const PARTITIONS = 1_000
const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }

interface Member {
  readonly metadata: ClusterMetadata
  readonly store: MemoryStore
}

async function member(quorum: MemoryQuorum, id: number): Promise<Member> {
  const store = quorum.store()
  const metadata = new ClusterMetadata({ store, clock: new ManualClock(), logger: silentLogger })
  await metadata.open(1_000)
  await metadata.register({ id, endpoints: [endpoint], rack: null }, 6_000)
  return { metadata, store }
}

async function scene(): Promise<{
  quorum: MemoryQuorum
  a: Member
  b: Member
  partitions: readonly PartitionImage[]
}> {
  const quorum = new MemoryQuorum()
  const [a, b] = [await member(quorum, 1), await member(quorum, 2)]
  const assignment = Array.from({ length: PARTITIONS }, () => [1, 2])
  await a.metadata.commit([], [{ key: topicKey('t'), value: encodeTopic({ id: newUuid(), assignment }) }])
  const { image } = a.metadata
  const first = { leader: 1, leaderEpoch: 0, isr: [1, 2] }
  const unwritten = image.topics.get('t')!.partitions
  await commitStates(
    image,
    unwritten.map((expected) => ({ topic: 't', expected, next: first })),
    a,
  )
  const { partitions } = a.metadata.image.topics.get('t')!
  quorum.transactions.length = 0
  return { quorum, a, b, partitions }
}

const shrunk = (expected: PartitionImage): Decision => ({
  topic: 't',
  expected,
  next: { leader: 1, leaderEpoch: 0, isr: [1] },
})

test('writes the states of many partitions in as few transactions as possible', async () => {
  const { quorum, a, partitions } = await scene()
  const { metadata } = a
  const committed = await commitStates(metadata.image, partitions.map(shrunk), { metadata })
  expect(committed.size).toBe(PARTITIONS)
  expect(quorum.transactions).toHaveLength(Math.ceil(PARTITIONS / (MAX_OPERATIONS - 2)))
  for (const { conditions, changes } of quorum.transactions) {
    expect(conditions.length).toBeLessThanOrEqual(MAX_OPERATIONS)
    expect(changes.length).toBeLessThanOrEqual(MAX_OPERATIONS)
  }
  expect(metadata.image.topics.get('t')!.partitions.every(({ isr }) => isr.length === 1)).toBe(true)
})

test('skips a state that another broker has changed, and commits the rest with one more transaction', async () => {
  const { quorum, a, b, partitions } = await scene()
  const decidedOn = a.metadata.image
  expect(await b.metadata.changePartition('t', partitions[3]!, { leader: 2, leaderEpoch: 1, isr: [2] })).toBe(
    true,
  )
  quorum.transactions.length = 0
  const changes = partitions.slice(0, 50).map(shrunk)
  const committed = await commitStates(decidedOn, changes, a)
  expect(quorum.transactions).toHaveLength(2)
  expect([...committed]).toEqual(changes.filter(({ expected }) => expected.index !== 3))
  expect(a.metadata.image.topics.get('t')!.partitions[3]).toMatchObject({ leader: 2, leaderEpoch: 1 })
})

test('a replica that the controller removes is eligible until the lone leader has written the state', async () => {
  const { a, partitions } = await scene()
  const state = (): PartitionImage => a.metadata.image.topics.get('t')!.partitions[0]!
  await commitStates(a.metadata.image, [shrunk(partitions[0]!)], a)
  expect(state()).toMatchObject({ isr: [1], eligible: new Map([[2, partitions[0]!.isrRevision]]) })
  await commitStates(a.metadata.image, [{ ...shrunk(state()), isOfLeader: true }], a)
  expect(state().eligible).toBeUndefined()
})

test('a replica that leaves the ISR is eligible while too few are in sync for acks=all', async () => {
  const { a, partitions } = await scene()
  const metadata = {
    get image() {
      return a.metadata.image
    },
    minInSyncReplicas: () => 2,
    commit: a.metadata.commit.bind(a.metadata),
    waitFor: a.metadata.waitFor.bind(a.metadata),
  }
  const state = (): PartitionImage => metadata.image.topics.get('t')!.partitions[0]!
  await commitStates(metadata.image, [shrunk(partitions[0]!)], { metadata })
  expect(state()).toMatchObject({ isr: [1], eligible: new Map([[2, partitions[0]!.isrRevision]]) })
  const grown = { topic: 't', expected: state(), next: { leader: 1, leaderEpoch: 0, isr: [1, 2] } }
  await commitStates(metadata.image, [grown], { metadata })
  expect(state().eligible).toBeUndefined()
})

test('commits no change if a broker of the new ISR has registered again', async () => {
  const { quorum, a, b, partitions } = await scene()
  const decidedOn = a.metadata.image
  await b.metadata.registration!.close()
  await member(quorum, 2)
  const both = { topic: 't', expected: partitions[0]!, next: { leader: 1, leaderEpoch: 0, isr: [1, 2] } }
  expect(await commitStates(decidedOn, [both], a)).toEqual(new Set())
})

test('a deposed controller commits nothing, even if it has not seen its successor', async () => {
  const { quorum, a, b, partitions } = await scene()
  const elected = await a.metadata.commit([], [{ key: CONTROLLER_KEY, value: encodeController(1, 0) }])
  const fence = () => {
    const { controller } = a.metadata.image
    return controller?.brokerId === 1 ? { key: CONTROLLER_KEY, modRevision: elected! } : undefined
  }
  a.store.hold()
  await b.metadata.commit([], [{ key: CONTROLLER_KEY, value: encodeController(2, 0) }])
  const before = quorum.value(partitionStateKey('t', 0))
  const done = commitStates(a.metadata.image, partitions.map(shrunk), { metadata: a.metadata, fence })
  a.store.resume()
  expect(await done).toEqual(new Set())
  expect(quorum.value(partitionStateKey('t', 0))).toBe(before)
})

test('combines the simultaneous changes of leaders into few transactions', async () => {
  const { quorum, a, partitions } = await scene()
  const next = { leader: 1, leaderEpoch: 0, isr: [1] }
  const results = await Promise.all(
    partitions.map((expected) => a.metadata.changePartition('t', expected, next)),
  )
  expect(results.every(Boolean)).toBe(true)
  expect(quorum.transactions).toHaveLength(Math.ceil(PARTITIONS / (MAX_OPERATIONS - 2)))
})

test('of two waiting changes to a partition, only the first is committed', async () => {
  const { a, partitions } = await scene()
  const [first, second] = [
    a.metadata.changePartition('t', partitions[0]!, { leader: 1, leaderEpoch: 0, isr: [1] }),
    a.metadata.changePartition('t', partitions[0]!, { leader: 2, leaderEpoch: 1, isr: [1, 2] }),
  ]
  expect(await Promise.all([first, second])).toEqual([true, false])
})

test('a waiting change fails if a broker of its ISR registers again meanwhile', async () => {
  const { quorum, a, b, partitions } = await scene()
  const gate = Promise.withResolvers<void>()
  a.store.beforeCommit = () => gate.promise
  const first = a.metadata.changePartition('t', partitions[0]!, { leader: 1, leaderEpoch: 0, isr: [1] })
  await Promise.resolve()
  await Promise.resolve()
  const waiting = a.metadata.changePartition('t', partitions[1]!, { leader: 2, leaderEpoch: 1, isr: [1, 2] })
  await b.metadata.registration!.close()
  await member(quorum, 2)
  gate.resolve()
  expect(await Promise.all([first, waiting])).toEqual([true, false])
})
