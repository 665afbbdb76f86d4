/** AlterPartitionReassignments and ListPartitionReassignments on a broker that has none of the replicas. */
import { alterPartitionReassignments } from '../../../broker/handlers/alter-partition-reassignments.ts'
import { listPartitionReassignments } from '../../../broker/handlers/list-partition-reassignments.ts'
import { decideReassignments } from '../../../broker/metadata/reassignment.ts'
import { commitStates } from '../../../broker/metadata/state-commits.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { registerFakes, removeFakes } from '../../support/fake-brokers.ts'
import { useBroker } from '../../support/use-broker.ts'

type Target = readonly number[] | null

describe('reassignments', () => {
  const broker = useBroker({ perTest: true })

  beforeEach(async () => {
    await registerFakes(broker.metadata, 2, 3, 4, 5)
    await create('t', 3)
  })

  const create = (name: string, partitions: number) =>
    broker.metadata.createTopic({
      name,
      assignment: Array.from({ length: partitions }, () => [2, 3]),
      configs: new Map(),
    })

  const partition = (topic: string, index = 0) => broker.metadata.image.topics.get(topic)!.partitions[index]!

  /** `targets` has the new replicas of the partitions 0, 1, 2, … The request leaves out undefined ones. */
  async function alter(
    topic: string,
    targets: readonly (Target | undefined)[],
    more: { readonly timeoutMs?: number; readonly allowReplicationFactorChange?: boolean } = {},
  ) {
    const partitions = targets.flatMap((replicas, partitionIndex) =>
      replicas === undefined ? [] : [{ partitionIndex, replicas: replicas && [...replicas] }],
    )
    const request = { timeoutMs: 60_000, allowReplicationFactorChange: true, ...more }
    const answer = await alterPartitionReassignments(
      { ...request, topics: [{ name: topic, partitions }] },
      broker.context(1),
    )
    return answer!.responses.flatMap(({ partitions: results }) =>
      results.map(({ errorCode, errorMessage }) => [errorName(errorCode), errorMessage ?? '']),
    )
  }

  const ok = ['NONE', '']

  async function list(topics: { name: string; partitionIndexes: number[] }[] | null) {
    const answer = await listPartitionReassignments({ timeoutMs: 5000, topics }, broker.context(0))
    return answer!.topics.flatMap(({ name, partitions }) =>
      partitions.map((p) => [name, p.partitionIndex, p.replicas, p.addingReplicas, p.removingReplicas]),
    )
  }

  test('a reassignment is listed until the controller completes it', async () => {
    expect(await alter('t', [undefined, [4, 3]])).toEqual([ok])
    expect(await list(null)).toEqual([['t', 1, [4, 3, 2], [4], [2]]])
    expect(await list([{ name: 't', partitionIndexes: [0, 2, 9] }])).toEqual([])
    expect(await list([{ name: 't', partitionIndexes: [1, 1] }])).toHaveLength(1)
    const { leader, leaderEpoch, isr } = partition('t', 1)
    expect([leader, leaderEpoch, isr]).toEqual([2, 0, [2, 3]])

    await broker.metadata.changePartition('t', partition('t', 1), { leader, leaderEpoch, isr: [2, 3, 4] })
    const { image } = broker.metadata
    expect((await commitStates(image, decideReassignments(image), broker)).size).toBe(1)
    expect(partition('t', 1)).toMatchObject({
      replicas: [4, 3],
      addingReplicas: [],
      removingReplicas: [],
      leader: 4,
      leaderEpoch: 1,
      isr: [4, 3],
    })
    expect(await list(null)).toEqual([])
  })

  test('a new reassignment replaces the previous one, and can be cancelled', async () => {
    await alter('t', [[4, 3]])
    expect(await alter('t', [[3, 5]])).toEqual([ok])
    expect(await list(null)).toEqual([['t', 0, [3, 5, 2], [5], [2]]])
    expect(await alter('t', [null])).toEqual([ok])
    expect(await list(null)).toEqual([])
    expect(new Set(partition('t').replicas)).toEqual(new Set([2, 3]))
  })

  test('a reassignment continues when the leader changes the in-sync replicas', async () => {
    await alter('t', [[4, 3]])
    const { leader, leaderEpoch } = partition('t')
    await broker.metadata.changePartition('t', partition('t'), { leader, leaderEpoch, isr: [2] })
    expect(await list(null)).toEqual([['t', 0, [4, 3, 2], [4], [2]]])
  })

  test('a topic can get new partitions during a reassignment', async () => {
    await alter('t', [[4, 3]])
    expect(await broker.metadata.addPartitions(broker.metadata.image.topics.get('t')!, [[5, 2]])).toBe(true)
    expect(await list(null)).toEqual([['t', 0, [4, 3, 2], [4], [2]]])
    expect(partition('t', 3)).toMatchObject({ replicas: [5, 2], addingReplicas: [] })
  })

  test('reassigns more partitions than fit into one transaction of the metadata quorum', async () => {
    await create('many', 98)
    const results = await alter(
      'many',
      Array.from({ length: 98 }, () => [4, 5]),
    )
    expect(results).toEqual(Array.from({ length: 98 }, () => ok))
    expect(await list(null)).toHaveLength(98)
  }, 120_000)

  test('concurrent requests for one partition take effect one after the other', async () => {
    const targets = [[4, 3], [5, 3], [4, 5], null] as const
    const results = await Promise.all(targets.map((target) => alter('t', [target, target])))
    for (const [first, second] of results) {
      expect(['NONE', 'NO_REASSIGNMENT_IN_PROGRESS']).toContain(first![0])
      expect(['NONE', 'NO_REASSIGNMENT_IN_PROGRESS']).toContain(second![0])
    }
    for (const index of [0, 1]) {
      const { replicas, addingReplicas, isr } = partition('t', index)
      expect(new Set(replicas.filter((id) => !addingReplicas.includes(id)))).toEqual(new Set([2, 3]))
      expect(isr).toEqual([2, 3])
    }
  })

  test.each<[string, Target, string, string]>([
    ['no replicas', [], 'INVALID_REPLICA_ASSIGNMENT', 'no replicas are given'],
    ['a broker twice', [4, 4], 'INVALID_REPLICA_ASSIGNMENT', '[4, 4] name a broker twice'],
    ['an unknown broker', [4, 9], 'INVALID_REPLICA_ASSIGNMENT', 'name broker 9; alive are [1, 2, 3, 4, 5]'],
    ['nothing to take back', null, 'NO_REASSIGNMENT_IN_PROGRESS', 't-1 is not being reassigned'],
  ])('%s is refused for that partition only, and changes nothing', async (_what, target, error, message) => {
    const before = partition('t', 1)
    expect(await alter('t', [[4, 3], target])).toEqual([ok, [error, expect.stringContaining(message)]])
    expect(partition('t', 1)).toEqual(before)
    const { revision } = broker.metadata.image
    expect((await alter('t', [undefined, target]))[0]![0]).toBe(error)
    expect(broker.metadata.image.revision).toBe(revision)
  })

  test('refuses unknown partitions, and a partition that is named twice', async () => {
    const unknown = ['UNKNOWN_TOPIC_OR_PARTITION', 'the cluster has no partition t-3']
    expect(await alter('t', [undefined, undefined, undefined, [4]])).toEqual([unknown])
    expect((await alter('nope', [[4]]))[0]![0]).toBe('UNKNOWN_TOPIC_OR_PARTITION')
    const twice = [
      { partitionIndex: 0, replicas: [4] },
      { partitionIndex: 0, replicas: [5] },
    ]
    const request = { timeoutMs: 5000, allowReplicationFactorChange: true }
    const answer = await alterPartitionReassignments(
      { ...request, topics: [{ name: 't', partitions: twice }] },
      broker.context(1),
    )
    expect(answer!.responses[0]!.partitions.map(({ errorCode }) => errorName(errorCode))).toEqual([
      'INVALID_REQUEST',
    ])
  })

  test('changes the replication factor only if the request allows it', async () => {
    const fixed = { allowReplicationFactorChange: false }
    const [refused] = await alter('t', [[2, 3, 4]], fixed)
    expect(refused).toEqual(['INVALID_REPLICATION_FACTOR', expect.stringContaining('of t-0 from 2 to 3')])
    expect(await alter('t', [[4, 5]], fixed)).toEqual([ok])
    // The factor is 2, as before the reassignment, although there are 4 replicas during it.
    expect(await alter('t', [[5, 3]], fixed)).toEqual([ok])
    expect(await alter('t', [[2, 3, 4]])).toEqual([ok])
    expect(await alter('t', [null], fixed)).toEqual([ok])
  })

  test('refuses to cancel a reassignment if no in-sync replica would remain', async () => {
    await alter('t', [[4]])
    const { leaderEpoch } = partition('t')
    const next = { leader: 4, leaderEpoch: leaderEpoch + 1, isr: [4] }
    await broker.metadata.changePartition('t', partition('t'), next)
    const [refused] = await alter('t', [null])
    expect(refused).toEqual(['INVALID_REPLICA_ASSIGNMENT', expect.stringContaining('only [4] are in sync')])
    expect(partition('t')).toMatchObject({ leader: 4, isr: [4] })
  })

  test('a replica on a dead broker may stay, but cannot be added', async () => {
    await removeFakes(broker.metadata, 3, 5)
    expect(await alter('t', [[4, 3]])).toEqual([ok])
    expect((await alter('t', [undefined, [4, 5]]))[0]).toEqual([
      'INVALID_REPLICA_ASSIGNMENT',
      expect.stringContaining('broker 5; alive are [1, 2, 4]'),
    ])
  })

  test.each([0, -1])('times out and changes nothing with a timeout of %i ms', async (timeoutMs) => {
    await expect(alter('t', [[4, 3]], { timeoutMs })).rejects.toMatchObject({ error: 'REQUEST_TIMED_OUT' })
    expect(await list(null)).toEqual([])
  })
})
