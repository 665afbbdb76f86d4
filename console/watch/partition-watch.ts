/** Finds the problems of partitions. Changes of leaders show only from one snapshot to the next, so it remembers them for a while. */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import { counted } from '../../common/runtime/words.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { ofPartitions, replicaProblems, type PartitionFacts } from '../../diagnosis/partition-problems.ts'
import { namesOf } from '../../diagnosis/words.ts'
import type { PartitionSnapshot, ClusterSnapshot, TopicSnapshot } from '../snapshot/snapshot.ts'
import type { Memory } from './memory.ts'
import { isCurrent, type Scene } from './node-problems.ts'

const CHANGED_MS = 60_000
const UNCLEAN_MS = 10 * 60_000
/** A node that is back may take this long to catch up before that is a warning. */
const CATCH_UP_MS = 5 * 60_000
/** A node loses its leaderships while it is away. The snapshot may show that loss this much later. */
const SETTLE_MS = 10_000
const UNCLEAN = {
  kind: 'unclean-election',
  severity: 'critical',
  cause:
    'unclean.leader.election.enable, or kafka-leader-election, let a replica become leader that was not in sync.',
} as const

interface Election {
  readonly topic: string
  readonly index: number
  readonly leader: number
}

interface Stuck {
  /** The replicas that have all acknowledged records. */
  readonly mayLead: readonly number[]
  /** The last leader that it had. */
  readonly leader: number | null
}

export class PartitionWatch {
  readonly name = 'the partitions'
  #topics: ClusterSnapshot['topics'] = new Map()
  #layout: unknown
  #brokers = ''
  #standing: Problem[] = []
  /** The nodes that have a replica that is not in sync. */
  #behind: readonly number[] = []
  /** By node: when one of its brokers was last away. */
  readonly #awayMs = new Map<number, number>()
  /** By node: the leaderships that it has lost. */
  readonly #lost = new Map<number, { count: number; atMs: number }>()
  /** The partitions that cannot take records, by their names. */
  #stuck = new Map<string, Stuck>()
  /** Its time is that of the wall clock. */
  #unclean: { readonly elections: readonly Election[]; readonly atMs: number } | undefined

  constructor(memory: Memory) {
    memory.keep(
      'unclean',
      () => this.#unclean,
      (stored) => (this.#unclean = stored ?? undefined),
    )
  }

  /** `atMs` is monotonic. */
  problems(scene: Scene, atMs: number): Problem[] {
    const { snapshot, nodes } = scene
    const ids = nodes.map(({ id }) => id)
    const serving = nodes.flatMap(({ brokers }) =>
      brokers.flatMap(({ id, isListed }) => (isListed ? [id] : [])),
    )
    for (const { id, brokers } of nodes)
      if (isCurrent(snapshot) && brokers.some(({ isListed }) => !isListed)) this.#awayMs.set(id, atMs)
    const layout = snapshot.layout ?? snapshot.topics
    if (layout !== this.#layout || serving.join() !== this.#brokers) {
      this.#compare(scene, ids, atMs)
      const odd = oddPartitions(snapshot.topics, ids)
      this.#standing = replicaProblems(odd, { nodes: ids, brokers: new Set(serving) })
      const behind = new Set(
        odd.flatMap(({ replicas, inSync }) => replicas.filter((id) => !inSync.includes(id))),
      )
      this.#behind = [...behind].map((id) => nodeOfBroker(id, ids))
      this.#layout = layout
      this.#brokers = serving.join()
    }
    this.#topics = snapshot.topics
    return [
      ...this.#standing.map((problem) => this.#whileCatchingUp(problem, scene, atMs)),
      ...this.#changedProblems(scene, atMs),
      ...this.#uncleanProblems(scene),
    ]
  }

  #compare({ snapshot: { topics }, nowMs }: Scene, nodes: readonly number[], atMs: number): void {
    const stuck = new Map<string, Stuck>()
    const unclean: Election[] = []
    for (const { name, partitions, minInsyncReplicas } of topics.values()) {
      const former = this.#topics.get(name)?.partitions
      for (const [index, now] of partitions.entries()) {
        const before = former?.[index]
        const isStuck = now.leader === null || now.inSync.length < (minInsyncReplicas ?? 1)
        if (!isStuck && before?.leader === now.leader) continue
        const key = `${name}-${index}`
        const { mayLead, leader } = this.#stuck.get(key) ?? {
          mayLead: before?.inSync ?? now.replicas,
          leader: before?.leader ?? null,
        }
        if (isStuck)
          stuck.set(key, { mayLead: [...new Set([...mayLead, ...now.inSync])], leader: now.leader ?? leader })
        // A lower epoch belongs to a new topic of the same name.
        if (before === undefined || now.leader === null || now.leaderEpoch < before.leaderEpoch) continue
        // While a partition has a leader, a replica can catch up and be elected between two snapshots.
        if (before.leader === null && !mayLead.includes(now.leader))
          unclean.push({ topic: name, index, leader: now.leader })
        if (leader !== null && isUnplanned(leader, before, now))
          this.#countLoss(nodeOfBroker(leader, nodes), atMs)
      }
    }
    this.#stuck = stuck
    if (unclean.length > 0) this.#unclean = { elections: unclean, atMs: nowMs }
  }

  #countLoss(node: number, atMs: number): void {
    this.#lost.set(node, { count: (this.#lost.get(node)?.count ?? 0) + 1, atMs })
  }

  /** If the node was away, the finding ends with that of the node. Otherwise it would become an alert of its own afterwards. */
  #changedProblems({ nodes }: Scene, atMs: number): Problem[] {
    return [...this.#lost].flatMap(([id, lost]): Problem[] => {
      const node = nodes.find((one) => one.id === id)
      const awayMs = this.#awayMs.get(id) ?? -Infinity
      const isOver = awayMs > lost.atMs - SETTLE_MS ? awayMs !== atMs : atMs - lost.atMs >= CHANGED_MS
      if (node === undefined || isOver) {
        this.#lost.delete(id)
        return []
      }
      return [
        {
          kind: 'leaders-changed',
          node,
          text: `node ${id} has lost the leadership of ${counted(lost.count, 'partition')}`,
          ...(awayMs === atMs && {
            cause: `node ${id} is unavailable.`,
            why: 'other brokers lead these partitions now. Clients find them by themselves.',
          }),
        },
      ]
    })
  }

  #uncleanProblems({ nodes, nowMs }: Scene): Problem[] {
    if (this.#unclean !== undefined && Math.abs(nowMs - this.#unclean.atMs) < UNCLEAN_MS) {
      const what = 'with a new leader that was not in sync'
      return [
        { ...UNCLEAN, ...ofPartitions(this.#unclean.elections, what, ({ leader }) => `broker ${leader}`) },
      ]
    }
    const node = nodes.find(({ report }) => (report?.uncleanAgoMs ?? Infinity) < UNCLEAN_MS)
    return node === undefined
      ? []
      : [{ ...UNCLEAN, text: `the controller on node ${node.id} has elected leaders that were not in sync` }]
  }

  #whileCatchingUp(problem: Problem, { nodes }: Scene, atMs: number): Problem {
    if (problem.kind !== 'partitions-under-replicated') return problem
    const behind = nodes.filter(({ id }) => this.#behind.includes(id))
    const areBack = behind.every(({ id, brokers, report }) => {
      const backMs = Math.min(
        atMs - (this.#awayMs.get(id) ?? -Infinity),
        report?.brokers?.uptimeMs ?? Infinity,
      )
      return brokers.every(({ isListed }) => isListed) && backMs < CATCH_UP_MS
    })
    if (behind.length === 0 || !areBack) return problem
    return {
      ...problem,
      severity: 'notice',
      cause: `the replicas on ${namesOf(behind)} are catching up after a restart.`,
    }
  }
}

/** The return to the preferred leader is planned. So is a move of replicas, which may begin and end between two snapshots. */
function isUnplanned(
  former: number,
  before: PartitionSnapshot,
  { leader, replicas, move }: PartitionSnapshot,
): boolean {
  const hasMoved = before.move !== null || move !== null || String(before.replicas) !== String(replicas)
  return leader !== former && leader !== replicas[0] && !hasMoved && replicas.includes(former)
}

/** Leaves out the partitions that are plainly well, which most are. A replica that is still being copied is not behind. */
function oddPartitions(
  topics: ReadonlyMap<string, TopicSnapshot>,
  nodes: readonly number[],
): PartitionFacts[] {
  const odd: PartitionFacts[] = []
  const isTwice = (id: number, _index: number, all: readonly number[]): boolean =>
    !nodes.includes(id) &&
    all.some((other) => other !== id && nodeOfBroker(other, nodes) === nodeOfBroker(id, nodes))
  for (const { name, partitions, minInsyncReplicas } of topics.values()) {
    for (const [index, { leader, replicas, inSync, move }] of partitions.entries()) {
      if (leader !== null && inSync.length === replicas.length && !replicas.some(isTwice)) continue
      odd.push({
        topic: name,
        index,
        hasLeader: leader !== null,
        replicas:
          move === null
            ? replicas
            : replicas.filter((id) => inSync.includes(id) || !move.adding.includes(id)),
        inSync,
        minInsync: minInsyncReplicas ?? 1,
        isMoving: move !== null,
      })
    }
  }
  return odd
}
