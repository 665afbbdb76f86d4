/** Finds the parts of a topology whose results depend on the order of records, and what closes each window (docs/design/streams.md). */
import type { GraphNode } from './graph.ts'
import type { SourceNode, StorePlan, TopicPlan } from './plan.ts'

/** What an operator says of its node. */
export interface Traits {
  /** How it changes or selects records. Committed fingerprints contain this text, so it must stay the same in each release. */
  operation?: string
  /** It only updates results that another path has created. */
  refreshes?: true
  /** Another order of its records may give other final results. */
  needsOrder?: true
  /** The same, but only for unusual functions, such as a table's sum that is a list. Behind a loop, it does without order. */
  prefersOrder?: true
  /** It takes the former values of a table's rows out of its sums. */
  subtracts?: true
  /** It gives the results of a join by foreign key. They end up right, but the updates on the way depend on timing. */
  joinsByForeignKey?: true
  /** The table in which it looks up rows. */
  table?: GraphNode
  /** It makes a record of each update of a table. Their number depends on the order and on the cache. */
  givesUpdates?: true
  /** Its results depend only on which records it gets. */
  counts?: true
  /** It reads its stores, so their updates must keep their place among its records. */
  looksUp?: true
  /** It closes windows, or fires timers. */
  hasClock?: true
  /** It shares the clock of this later node. */
  clockOf?: GraphNode
  /** It keeps results until its clock is up to this far past their timestamps. */
  holdsMs?: number
  /** A user's processor. It may give a record any timestamp, and all inputs of its task move its stream time. */
  isProcessor?: true
}

export interface NodeOrder {
  /** How many times records wait for `mapAsync` before they reach it. */
  readonly stage: number
  /** A later step depends on the order of its results. */
  readonly feedsOrder: boolean
  readonly feedsAsync: boolean
  /** When its clock follows the watermark, and not its own records. */
  readonly follows: 'always' | 'if quiet' | 'never'
  /** How far its records may be behind the watermark, because earlier steps hold them. */
  readonly lagMs: number
}

export interface SourceOrder {
  /** Its records come from its own sub-topology. Other inputs cannot wait for them, because each wait would take a commit. */
  readonly isLoop: boolean
  /** Its records reach a node with a clock. */
  readonly movesTime: boolean
  /** At equal times, a table comes before the streams that look it up. */
  readonly isFirst: boolean
  /** The stores that it fills, and that streams of its task look up. Empty if its records also reach a window or a timer. */
  readonly joinedStores: readonly StorePlan[]
  /** For a repartition topic: the inputs whose records reach it. */
  readonly feeders: readonly TopicPlan[]
}

export interface Order {
  readonly nodes: ReadonlyMap<string, NodeOrder>
  /** Only the sources whose records must keep their order. */
  readonly sources: ReadonlyMap<string, SourceOrder>
  /** The input topics whose time closes its windows while its own inputs are idle. */
  readonly clockTopics: readonly string[]
  /** Where the order cannot be kept. */
  readonly warnings: readonly string[]
  /** Where a lack of order loses results, also without a replay. */
  readonly refusals: readonly string[]
}

type Links = (node: GraphNode) => readonly GraphNode[]

/** Returns the order of each group of nodes. With `isFormer`, a step that prefers order gets it behind a loop too, as in release 0.4. */
export function ordersOf(groups: readonly (readonly GraphNode[])[], isFormer = false): Order[] {
  const all = groups.flat()
  const parents: Links = (node) => node.parents
  const feeding = feedingOf(all)
  const before = new Map(all.map((node) => [node, reached([node], feeding)]))
  const upstream = (nodes: readonly GraphNode[]) => new Set(nodes.flatMap((node) => [...before.get(node)!]))
  const having = (trait: keyof Traits) => all.filter(({ traits }) => traits[trait] !== undefined)
  const groupOf: Links = (node) => groups.find((group) => group.includes(node))!

  const loops = all.filter(
    (node) =>
      node.plan.kind === 'source' &&
      reached(feeding(node), (one) => [...feeding(one), ...groupOf(one)]).has(node),
  )
  const isBehind = (node: GraphNode, others: readonly GraphNode[]) =>
    others.some((one) => before.get(node)!.has(one))
  const moveStreamTime = having('isProcessor')
    .filter(({ traits }) => traits.needsOrder)
    .flatMap(groupOf)
    .filter(({ plan }) => plan.kind === 'source')
  const countUpdates = having('counts').filter((node) => isBehind(node, having('givesUpdates')))
  const needOrder = [
    ...having('needsOrder'),
    ...having('prefersOrder').filter((node) => isFormer || !isBehind(node, loops)),
    ...countUpdates,
  ]
  const feedOrder = upstream([...needOrder, ...moveStreamTime])
  const isBehindForeignKey = (node: GraphNode | undefined) =>
    node !== undefined && isBehind(node, having('joinsByForeignKey'))
  const unreliable = needOrder.filter((node) => [node, node.traits.table].some(isBehindForeignKey))
  const feedLookUps = upstream(having('looksUp').flatMap((node) => sharingWith(node, all)))
  const feedClocks = upstream(having('hasClock'))
  const feedAsync = reached(
    all.filter(({ plan }) => plan.kind === 'async'),
    parents,
  )
  // A later window must not close while an earlier step holds a result for it. So both follow the watermark.
  const holders = having('holdsMs').filter((node) => feedClocks.has(node))
  const feedHolders = upstream(holders)
  function follows(node: GraphNode): NodeOrder['follows'] {
    if (isBehind(node, loops)) return 'never'
    const isChained = node.traits.isProcessor
      ? feedClocks.has(node)
      : holders.includes(node) || feedHolders.has(node) || isBehind(node, holders)
    return isChained && !isBehind(node, having('isProcessor')) ? 'always' : 'if quiet'
  }
  const lags = new Map<GraphNode, number>()
  const lagOf = (node: GraphNode): number =>
    lags.get(node) ??
    lags
      .set(node, Math.max(0, ...feeding(node).map((one) => lagOf(one) + (one.traits.holdsMs ?? 0))))
      .get(node)!
  const isOrdered = (node: GraphNode) =>
    feedOrder.has(node) || feedLookUps.has(node) || moveStreamTime.includes(node)
  const isFirst = (node: GraphNode) =>
    feedLookUps.has(node) && !having('looksUp').some((one) => before.get(one)!.has(node))
  const joinedStores = (source: GraphNode) =>
    having('looksUp')
      .flatMap(({ stores }) => [...stores])
      .filter((store) => all.some((one) => one.stores.has(store) && reached([one], parents).has(source)))
  const outputs = all
    .flatMap(({ plan }) => (plan.kind === 'sink' ? [plan.topic] : []))
    .flatMap((topic) => (typeof topic === 'function' || topic.isRepartition ? [] : topic.name))

  return groups.map((group) => {
    const exact = stagesOf(group, (node) => sharingWith(node, group))
    const stages = exact ?? stagesOf(group, () => [])!
    const clocks = having('hasClock').filter((node) => group.includes(node) || isBehind(node, group))
    const nodeOrder = (node: GraphNode): NodeOrder => ({
      stage: stages.get(node)!,
      feedsOrder: isOrdered(node),
      feedsAsync: feedAsync.has(node),
      follows: follows(node.traits.clockOf ?? node),
      lagMs: lagOf(node.traits.clockOf ?? node),
    })
    const sourceOrder = (node: GraphNode): SourceOrder => ({
      isLoop: loops.includes(node),
      movesTime: feedClocks.has(node) && !loops.includes(node),
      isFirst: isFirst(node),
      joinedStores: isFirst(node) && !feedClocks.has(node) && !loops.includes(node) ? joinedStores(node) : [],
      feeders: [...reached(feeding(node), parents)].flatMap(topicsOf),
    })
    const unordered = unreliable.filter((node) => group.includes(node) && !isBehind(node, unreliable))
    return {
      nodes: new Map(group.map((node) => [node.plan.name, nodeOrder(node)])),
      sources: new Map(
        group
          .filter((node) => node.plan.kind === 'source' && isOrdered(node))
          .map((node) => [node.plan.name, sourceOrder(node)]),
      ),
      clockTopics: [...upstream(clocks)]
        .flatMap(topicsOf)
        .flatMap(({ name, isRepartition }) => (isRepartition ? [] : name)),
      refusals: unordered
        .filter(({ traits }) => isBehindForeignKey(traits.table))
        .map(
          ({ plan }) =>
            `Step ${plan.name} joins a stream with the result of a join by foreign key, and cannot wait for that result. After a stop and in a replay, many records find no row or an outdated one. Join the stream with one table after the other instead: stream.join(first, …).selectKey(foreignKey).join(second, …).`,
        ),
      warnings: [
        ...unordered
          .filter(({ traits }) => !isBehindForeignKey(traits.table))
          .map(
            ({ plan }) =>
              `Step ${plan.name} depends on the order of the updates of a join by foreign key, so a backlog or a replay may give other results. For a sum, call groupBy() on the joined table, without toStream(). For a window, join a stream with one table after the other.`,
          ),
        ...loops
          .filter((node) => group.includes(node) && isOrdered(node))
          .flatMap(topicsOf)
          .filter(({ name }) => name.endsWith('-repartition'))
          .map(
            ({ name }) =>
              `The records of topic ${name} return to the tasks that they came from, so the other inputs of these tasks cannot wait for them. Later joins, windows and folds may give other results in a replay. To keep the order, call repartition() on the other inputs too.`,
          ),
        ...group
          .filter(isOrdered)
          .flatMap(topicsOf)
          .filter(({ name }) => outputs.includes(name))
          .map(
            ({ name }) =>
              `The application writes topic ${name} and reads it again. Such records do not keep their order, so they may be late or give other results in a replay. If the topic only moves records to their keys, use repartition().`,
          ),
        ...holders
          .filter((node) => group.includes(node) && follows(node) === 'if quiet')
          .map(
            ({ plan }) =>
              `Step ${plan.name} holds results for a later window. A processor before it may change timestamps, so that window waits for these results only with window.quiet.ms. Without that setting, they may be late.`,
          ),
        ...group
          .filter(({ plan }) => plan.kind === 'source' && plan.timestamp !== undefined)
          .filter((node) => sourceOrder(node).isFirst && sourceOrder(node).movesTime)
          .flatMap(topicsOf)
          .map(
            ({ name }) =>
              `The table of topic ${name} has a timestamp function, and feeds both a join and a window. A tombstone has no value for that function, so a replay may delete its row too early for the join. If the topic has tombstones, use Kafka's timestamps.`,
          ),
        ...(exact === undefined
          ? [
              'A store is used before and after mapAsync(), so the later step may see newer rows. A replay may give other results.',
            ]
          : []),
      ],
    }
  })
}

/** Links a node to its parents, and the source of a repartition topic to its sink. */
export function feedingOf(all: readonly GraphNode[]): Links {
  const writers = new Map(all.flatMap((node) => (node.plan.kind === 'sink' ? [[node.plan.topic, node]] : [])))
  return (node) => [...node.parents, ...topicsOf(node).flatMap((topic) => writers.get(topic) ?? [])]
}

export function topicsOf({ plan }: GraphNode): SourceNode['topics'] {
  return plan.kind === 'source' ? plan.topics : []
}

function sharingWith({ stores }: GraphNode, nodes: readonly GraphNode[]): GraphNode[] {
  return nodes.filter((other) => [...stores].some((store) => other.stores.has(store)))
}

/** The nodes that one or more links lead to. */
export function reached(starts: readonly GraphNode[], links: Links): Set<GraphNode> {
  const found = new Set(starts.flatMap(links))
  for (const node of found) for (const next of links(node)) found.add(next)
  return found
}

/** Nodes that share a store wait together. That is impossible if a store is used before and after one `mapAsync`. */
function stagesOf(nodes: readonly GraphNode[], mates: Links): Map<GraphNode, number> | undefined {
  const stages = new Map(nodes.map((node) => [node, 0]))
  const most = nodes.filter(({ plan }) => plan.kind === 'async').length
  for (let hasGrown = most > 0; hasGrown;) {
    hasGrown = false
    for (const node of nodes) {
      const stage = Math.max(
        ...node.parents.map((one) => stages.get(one)! + Number(one.plan.kind === 'async')),
        ...[node, ...mates(node)].map((one) => stages.get(one)!),
      )
      if (stage > most) return undefined
      hasGrown ||= stage > stages.get(node)!
      stages.set(node, stage)
    }
  }
  return stages
}
