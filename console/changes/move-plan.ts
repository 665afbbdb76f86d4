/** Plans moves of replicas, as pure functions. Each plan chooses nodes first, so no node gets two replicas of a partition. */
import { Counts, leastOf, type Move, movesOff, movesOnto, type Topics } from '../../common/replica-moves.ts'
import { counted, listed } from '../../common/runtime/words.ts'
import type { Remark } from '../api/changes.ts'
import type { MoveRequest } from '../api/moves.ts'
import { Refusal } from '../http/handler.ts'

export interface Layout {
  readonly nodes: readonly LayoutNode[]
  /** The replicas of each partition, by topic. */
  readonly topics: ReadonlyMap<string, readonly (readonly number[])[]>
}

export interface LayoutNode {
  readonly id: number
  readonly rack: string | null
  readonly brokers: readonly number[]
  /** Only these of its brokers can take a replica. */
  readonly running: readonly number[]
}

export function planOf(layout: Layout, request: MoveRequest): { moves: Move[]; remarks: Remark[] } {
  const nodeOf = nodeFinder(layout.nodes)
  const onNodes = new Map([...layout.topics].map(([name, all]) => [name, all.map((ids) => ids.map(nodeOf))]))
  const wanted =
    request.of === 'node' ? leave(layout, onNodes, request.node) : choose(layout, onNodes, request)
  const moves = withBrokers(layout, wanted).filter(({ from, to }) => String(from) !== String(to))
  if (request.of !== 'node') return { moves, remarks: [] }
  const staying =
    [...onNodes.values()].flat().filter((ids) => ids.includes(request.node)).length - moves.length
  const text =
    `Node ${request.node} keeps ${counted(staying, 'replica')}, because each other running node already has a replica of ` +
    `${staying === 1 ? 'that partition' : 'these partitions'}. Add a node first.`
  return { moves, remarks: staying === 0 ? [] : [{ level: 'warning', text }] }
}

/** A broker that no node has counts as a node of its own. */
export function nodeFinder(nodes: readonly LayoutNode[]): (broker: number) => number {
  const byBroker = new Map(nodes.flatMap(({ id, brokers }) => brokers.map((broker) => [broker, id])))
  return (broker) => byBroker.get(broker) ?? broker
}

/** The nodes that a partition shall have. */
type Wanted = Omit<Move, 'from'>

function leave(layout: Layout, topics: Layout['topics'], node: number): Wanted[] {
  findNode(layout, node)
  const others = layout.nodes.filter(({ id, running }) => id !== node && running.length > 0)
  return movesOff(node, imageOf(topics), others).filter(({ to }) => !to.includes(node))
}

function choose(
  layout: Layout,
  topics: Layout['topics'],
  request: Exclude<MoveRequest, { of: 'node' }>,
): Wanted[] {
  const { topic } = request
  const partitions = topics.get(topic)
  if (partitions === undefined) throw new Refusal('missing', `The cluster has no topic ${topic}.`)
  const twice = request.nodes.find((id, index) => request.nodes.indexOf(id) < index)
  if (twice !== undefined)
    throw new Refusal(
      'invalid',
      `Node ${twice} is chosen twice. A node has one replica of a partition at most.`,
    )
  const nodes = request.nodes.map((id) => findNode(layout, id))
  if (request.of === 'partition') {
    if (request.partition >= partitions.length)
      throw new Refusal(
        'invalid',
        `Topic ${topic} has no partition ${request.partition}. Its partitions are 0 to ${partitions.length - 1}.`,
      )
    return [{ topic, partition: request.partition, to: request.nodes }]
  }
  const most = request.replicas ?? Math.max(...new Set(partitions.map(({ length }) => length)))
  if (most > nodes.length)
    throw new Refusal(
      'invalid',
      `${most} replicas need ${most} nodes, and you chose ${nodes.length}. Choose more nodes, or fewer replicas.`,
    )
  const placed = fit(partitions, nodes, request.replicas)
  for (const { id, running } of nodes) {
    if (running.length === 0) continue
    for (const { partition, to } of movesOnto(id, imageOf(new Map([[topic, placed]])), nodes))
      placed[partition] = to
  }
  return placed.map((to, partition) => ({ topic, partition, to }))
}

/** Keeps the replicas that are on `nodes`. A new one goes to another rack if it can, and then to the node with the fewest. */
function fit(
  partitions: readonly (readonly number[])[],
  nodes: readonly LayoutNode[],
  replicas: number | undefined,
): (readonly number[])[] {
  const racks = new Map(nodes.map(({ id, rack }) => [id, rack]))
  const kept = partitions.map((ids) => [...new Set(ids)].filter((id) => racks.has(id)).slice(0, replicas))
  const load = new Counts(kept.flat())
  const leads = new Counts(partitions.map(([first]) => first!))
  return kept.map((to, index) => {
    const from = partitions[index]!
    while (to.length < (replicas ?? from.length)) {
      const free = [...racks.keys()].filter((id) => !to.includes(id))
      const apart = free.filter((id) => to.every((other) => racks.get(other) !== racks.get(id)))
      const next = leastOf(apart.length > 0 ? apart : free, load)!
      load.move(-1, next)
      to.push(next)
    }
    if (to[0] === from[0]) return to
    const leader = leastOf(to, leads)!
    leads.move(from[0]!, leader)
    return [leader, ...to.filter((id) => id !== leader)]
  })
}

/** A node that has a replica keeps it on its broker. A new replica goes to the node's running broker with the fewest. */
function withBrokers(layout: Layout, wanted: readonly Wanted[]): Move[] {
  const nodeOf = nodeFinder(layout.nodes)
  const load = new Counts([...layout.topics.values()].flat(2))
  return wanted
    .toSorted((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition)
    .map(({ topic, partition, to: nodes }) => {
      const from = layout.topics.get(topic)![partition]!
      const to = nodes.map((node) => {
        const own = from.find((broker) => nodeOf(broker) === node)
        if (own !== undefined) return own
        const broker = leastOf(findNode(layout, node).running, load)
        if (broker === undefined)
          throw new Refusal(
            'invalid',
            `Node ${node} is down, so it cannot take a replica. Choose another node.`,
          )
        load.move(-1, broker)
        return broker
      })
      return { topic, partition, from, to }
    })
}

function findNode({ nodes }: Layout, id: number): LayoutNode {
  const node = nodes.find((one) => one.id === id)
  if (node !== undefined) return node
  throw new Refusal(
    'missing',
    `The cluster has no node ${id}, only ${listed(
      nodes.map((one) => String(one.id)),
      3,
    )}.`,
  )
}

function imageOf(topics: Layout['topics']): Topics {
  const entries = [...topics].map(([name, all]) => {
    const partitions = all.map((replicas, index) => ({ index, replicas, removingReplicas: [] }))
    return [name, { name, partitions }] as const
  })
  return { topics: new Map(entries) }
}
