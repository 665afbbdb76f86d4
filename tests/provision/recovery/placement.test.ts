/** Which brokers get the replicas of a rebuilt partition, if nodes have several brokers. */
import * as keys from '../../../broker/metadata/keys.ts'
import type { NodeEvidence } from '../../../provision/on-host/evidence.ts'
import { rebuild, type Rebuilt } from '../../../provision/recovery/rebuild.ts'
import { randomFrom } from '../../support/seeded-random.ts'

const CLUSTER = 'S655TMcnTLS_fixbGP-bEg'
const ID = 'topicAAAAAAAAAAAAAAAAA'

interface Scene {
  /** The last epoch and the end of the log of t-0, by broker. */
  readonly logs: Readonly<Record<number, readonly [number, number]>>
  /** The replicas in the snapshot. Default: there is no snapshot. */
  readonly assigned?: readonly number[]
  readonly move?: { readonly addingReplicas: number[]; readonly removingReplicas: number[] }
  /** Default: 2. The folders of the second brokers exist in any case. */
  readonly processes?: 1 | 2
}

function nodesOf({ logs, processes = 2 }: Scene): NodeEvidence[] {
  return [1, 2, 3].map((node) => ({
    node,
    brokers: processes === 2 || node + 1000 in logs ? [node, node + 1000] : [node],
    directories: [node, node + 1000].map((broker) => {
      const [lastEpoch, endOffset] = logs[broker] ?? []
      const log = {
        topic: 't',
        partition: 0,
        topicId: ID,
        startOffset: 0,
        maxProducerId: -1,
        highWatermark: 0,
        madeMs: 1,
      }
      return {
        path: `/logs/${broker}`,
        ...(broker !== node && { broker }),
        clusterId: CLUSTER,
        nodeId: broker,
        partitions: lastEpoch === undefined ? [] : [{ ...log, lastEpoch, endOffset: endOffset! }],
        strays: 0,
      }
    }),
  }))
}

function rebuilt(scene: Scene, nodes = nodesOf(scene)): Rebuilt {
  const { assigned, move } = scene
  const topic = { id: ID, assignment: [assigned ?? []], reassignments: new Map(move && [[0, move]]) }
  const entries = [[keys.topicKey('t'), keys.encodeTopic(topic)]] as const
  const snapshot = { clusterId: CLUSTER, takenAt: '', revision: 1, by: 'test', entries }
  return rebuild({ nodes, ...(assigned && { snapshot }), keepsAbsentTopics: true, nowMs: 1 })
}

const MOVE = { assigned: [1001, 2, 3, 1], move: { addingReplicas: [1001], removingReplicas: [1] } }
const [GOOD, BEHIND] = [
  [4, 100],
  [4, 60],
] as const

// prettier-ignore
test.each<[string, Scene, number[], number[]]>([
  ['logs alone', { logs: { 1001: GOOD, 2: GOOD, 1003: BEHIND } }, [1001, 2, 1003], [2, 1001]],
  ['a copy that is not complete', { logs: { 1: GOOD, 1001: BEHIND, 2: BEHIND } }, [1, 2], [1]],
  ['an old log that was not removed yet', { logs: { 1: BEHIND, 1001: GOOD, 2: BEHIND } }, [1001, 2], [1001]],
  ['a longer log of an earlier epoch', { logs: { 1: [3, 500], 1001: GOOD } }, [1001], [1001]],
  ['two equal logs on a node', { logs: { 1: GOOD, 1001: GOOD, 2: GOOD } }, [1, 2], [1, 2]],
  ['two equal logs, one of them assigned', { logs: { 1: GOOD, 1001: GOOD }, assigned: [1001] }, [1001], [1001]],
  ['more brokers since the snapshot', { logs: { 1001: BEHIND, 1002: GOOD, 3: BEHIND }, assigned: [3, 1, 2] }, [3, 1001, 1002], [1002]],
  ['fewer brokers since the snapshot', { logs: { 1: GOOD, 2: BEHIND }, assigned: [1002, 1003, 1001], processes: 1 }, [2, 3, 1], [1]],
  ['a broker beyond the number', { logs: { 1001: GOOD, 2: GOOD }, assigned: [1001, 2], processes: 1 }, [1001, 2], [2, 1001]],
  ['an empty disk', { logs: { 1: GOOD }, assigned: [1002, 1] }, [1002, 1], [1]],
  ['a move to another node', { logs: { 1: BEHIND, 1003: GOOD }, assigned: [1001, 2] }, [1, 1003], [1003]],
  ['a move that goes on', { logs: { 1: GOOD, 1001: BEHIND, 2: GOOD, 3: GOOD }, ...MOVE }, [1001, 2, 3, 1], [1, 2, 3]],
  ['a move to a broker that runs no more', { logs: { 1: GOOD, 2: GOOD, 3: GOOD }, ...MOVE, processes: 1 }, [1, 2, 3], [1, 2, 3]],
  ['a topic without logs', { logs: {}, assigned: [1001, 1004, 2] }, [1001, 3, 2], [1001, 3, 2]],
  ['a topic without logs, and fewer brokers', { logs: {}, ...MOVE, processes: 1 }, [1, 2, 3], [1, 2, 3]],
])('replicas and in-sync replicas after %s', (_, scene, replicas, isr) => {
  const { topics, losses, entries } = rebuilt(scene)
  expect(topics[0]!.partitions[0]).toMatchObject({ replicas, isr })
  expect(losses).toEqual([])
  const { reassignments } = keys.decodeTopic(new Map(entries).get(keys.topicKey('t'))!)
  expect(reassignments?.get(0)).toEqual(replicas.length === 4 ? MOVE.move : undefined)
})

test('whatever the logs and the snapshot are, only best logs are in sync, and no node has two replicas', () => {
  const random = randomFrom(1)
  const below = (limit: number): number => Math.floor(random() * limit)
  for (let round = 0; round < 2_000; round += 1) {
    const holders = [1, 2, 3, 1001, 1002, 1003].filter(() => random() < 0.5)
    if (holders.length === 0) continue
    const logs = Object.fromEntries(holders.map((id) => [id, [below(2), 1 + below(3)] as const]))
    const assigned = [1, 2, 3].slice(below(3)).map((node) => node + 1000 * below(2))
    const scene: Scene = { logs, processes: random() < 0.5 ? 1 : 2, ...(random() < 0.7 && { assigned }) }
    const { replicas, isr } = rebuilt(scene).topics[0]!.partitions[0]!
    const rank = (id: number): number => (logs[id] === undefined ? 0 : logs[id][0] * 10 + logs[id][1])
    const started = nodesOf(scene).flatMap(({ brokers }) => brokers)
    expect({
      scene,
      ranks: new Set(isr.map(rank)),
      nodes: new Set(replicas.map((id) => id % 1000)).size,
      strangers: [
        ...isr.filter((id) => !replicas.includes(id)),
        ...replicas.filter((id) => !started.includes(id)),
      ],
    }).toEqual({
      scene,
      ranks: new Set([Math.max(...holders.map(rank))]),
      nodes: replicas.length,
      strangers: [],
    })
  }
})

test('a move from a broker whose folder was removed since is over, and no loss', () => {
  const move = { addingReplicas: [1], removingReplicas: [2001] }
  const { topics, losses } = rebuilt({ logs: { 1: GOOD, 2: GOOD }, assigned: [1, 2, 2001], move })
  expect([topics[0]!.partitions[0]!.replicas, losses]).toEqual([[1, 2], []])
})

test('brokers whose folders were not read count as a loss', () => {
  const scene = { logs: { 2: GOOD }, assigned: [1001, 2, 1004, 4] }
  const [first, ...others] = nodesOf(scene)
  const withOneBroker = { node: 1, brokers: [1], directories: first!.directories.slice(0, 1) }
  expect(rebuilt(scene, [withOneBroker, ...others]).losses).toEqual([
    expect.stringMatching(/^broker 1001 was not found on node 1, but has replicas of 1 partitions/),
    expect.stringMatching(/^node 4 was not asked/),
  ])
})

test('a folder with the records of another broker is refused', () => {
  const [first, ...others] = nodesOf({ logs: {} })
  const directories = first!.directories.map((directory) => ({ ...directory, nodeId: 1 }))
  expect(() => rebuilt({ logs: {} }, [{ ...first!, directories }, ...others])).toThrow(
    '/logs/1001 of node 1 has the records of broker 1 (meta.properties): give each broker its own folder back first',
  )
})
