/** The nodes that the DSL has added so far. Nodes that share an edge or a store become one sub-topology. */
import { pack } from '../packed.ts'
import { around, placementOf, type Serde, shown, text } from '../serdes.ts'
import { describe } from './describe.ts'
import { lineagesOf } from './lineage.ts'
import type {
  AsyncNode,
  Lineage,
  ProcessorNode,
  SinkNode,
  SourceNode,
  StorePlan,
  Subtopology,
  Topology,
  TopologyNode,
} from './plan.ts'
import { type Order, ordersOf, type Traits } from './order.ts'

export type NodePlan =
  | Omit<SourceNode, 'children'>
  | Omit<ProcessorNode, 'children'>
  | Omit<AsyncNode, 'children'>
  | SinkNode

export interface GraphNode {
  readonly plan: NodePlan
  readonly parents: readonly GraphNode[]
  readonly children: string[]
  readonly stores: Set<StorePlan>
  readonly traits: Traits
}

/** Names of steps and stores become parts of topic names, so they follow the same rule. */
export function checkName(name: unknown, what: string): string {
  if (typeof name === 'string' && /^(?!\.\.?$)[\w.-]{1,249}$/.test(name)) return name
  throw new TypeError(
    `${what} is ${shown(name)}. It must have 1 to 249 letters, digits, dots, dashes or underscores.`,
  )
}

export class Graph {
  readonly #nodes = new Map<string, GraphNode>()
  readonly #stores = new Map<string, StorePlan>()
  readonly #topics = new Set<string>()
  readonly #joinedSources: (readonly GraphNode[])[] = []
  readonly #globalSources = new Set<GraphNode>()
  #nextNumber = 0
  #isBuilt = false

  /** As in Java, a step uses up its number even if the user has named it. */
  name(prefix: string, given?: string, suffix = ''): string {
    const number = String(this.#nextNumber++).padStart(10, '0')
    return given === undefined ? `${prefix}-${number}` : given + suffix
  }

  /** A store that the user has named takes no number. */
  storeName(prefix: string, given: string | undefined): Pick<StorePlan, 'name' | 'isNamed'> {
    return { name: given ?? this.name(`${prefix}-STATE-STORE`), isNamed: given !== undefined }
  }

  add(plan: NodePlan, parents: readonly GraphNode[] = [], stores: readonly StorePlan[] = []): GraphNode {
    if (this.#isBuilt)
      throw new TypeError('The topology is already built. Add all steps before you call build().')
    if (this.#nodes.has(plan.name))
      throw new TypeError(`Two steps have the name ${plan.name}. Rename one of them.`)
    for (const parent of parents) this.checkOwn(parent)
    for (const { name, isRepartition } of plan.kind === 'source' ? plan.topics : []) {
      const remedy = isRepartition
        ? 'Give each step its own name.'
        : 'Read it once, and use that stream or table in both places.'
      if (this.#topics.has(name)) throw new TypeError(`The topology reads the topic ${name} twice. ${remedy}`)
      this.#topics.add(name)
    }
    const node = { plan, parents, children: [], stores: new Set<StorePlan>(), traits: {} }
    for (const store of stores) this.connect(node, store)
    for (const parent of parents) parent.children.push(plan.name)
    this.#nodes.set(plan.name, node)
    return node
  }

  checkOwn(node: GraphNode): void {
    if (this.#nodes.get(node.plan.name) !== node)
      throw new TypeError('The two sides come from different builders. Use one StreamsBuilder for both.')
  }

  declare(store: StorePlan): void {
    // Kafka refuses two topics that differ only in dots and underscores.
    const name = store.name.replaceAll('.', '_')
    if ((this.#stores.get(name) ?? store) !== store)
      throw new TypeError(`Two stores have the name ${store.name}. Rename one of them.`)
    this.#stores.set(name, store)
  }

  connect(node: GraphNode, store: StorePlan): void {
    this.declare(store)
    node.stores.add(store)
  }

  uses(store: StorePlan): boolean {
    return [...this.#stores.values()].includes(store)
  }

  copartition(sources: readonly GraphNode[]): void {
    this.#joinedSources.push([...new Set(sources)])
  }

  makeGlobal(source: GraphNode): void {
    this.#globalSources.add(source)
  }

  build(): Topology {
    if (this.#nodes.size === 0)
      throw new TypeError('The topology reads no topic. Call stream() or table() before build().')
    this.#isBuilt = true
    const groups = groupsOf([...this.#nodes.values()]).map((nodes, id) => ({
      id,
      nodes,
      isGlobal: this.#globalSources.has(nodes[0]!),
    }))
    const members = groups.map(({ nodes }) => nodes)
    const [orders, formerOrders] = [ordersOf(members), ordersOf(members, true)]
    const lineageOf = lineagesOf([...this.#nodes.values()])
    return {
      subtopologies: groups
        .filter(({ isGlobal }) => !isGlobal)
        .map(({ id, nodes }) => this.#subtopology(id, nodes, orders[id]!, formerOrders[id]!, lineageOf)),
      globalTables: groups
        .filter(({ isGlobal }) => isGlobal)
        .map(({ nodes }) => {
          const source = nodes[0]!.plan as SourceNode
          return { source: { ...source, key: exact(source.key), children: [] }, store: storesOf(nodes)[0]! }
        }),
      describe: () => describe(groups),
    }
  }

  #subtopology(
    id: number,
    nodes: readonly GraphNode[],
    order: Order,
    formerOrder: Order,
    lineageOf: (store: StorePlan) => Lineage,
  ): Subtopology {
    const topicsOf = (sources: readonly GraphNode[]) =>
      sources.flatMap(({ plan }) => (plan as SourceNode).topics)
    const hasRepartition = (sources: readonly GraphNode[]) =>
      topicsOf(sources).some(({ isRepartition }) => isRepartition)
    const joins = this.#joinedSources.filter(([source]) => nodes.includes(source!))
    const meetOurKeys = joins
      .filter(hasRepartition)
      .flat()
      .filter((source) => !hasRepartition([source]))
    function planOf(node: GraphNode): TopologyNode {
      const { plan, children } = node
      if (plan.kind === 'sink') return plan
      return plan.kind === 'source' && meetOurKeys.includes(node)
        ? { ...plan, children, key: exact(plan.key) }
        : { ...plan, children }
    }
    return {
      id,
      nodes: nodes.map(planOf),
      stores: storesOf(nodes),
      copartitioned: joins.map(topicsOf),
      order,
      formerOrder,
      lineages: new Map(
        storesOf(nodes)
          .filter(({ isImplicit }) => !isImplicit)
          .map((store) => [store, lineageOf(store)]),
      ),
    }
  }
}

function storesOf(nodes: readonly GraphNode[]): StorePlan[] {
  return [...new Set(nodes.flatMap(({ stores }) => [...stores]))]
}

function groupsOf(nodes: readonly GraphNode[]): GraphNode[][] {
  const links = new Map<object, object>()
  const rootOf = (part: object): object => (links.has(part) ? rootOf(links.get(part)!) : part)
  for (const node of nodes)
    for (const neighbour of [...node.parents, ...node.stores])
      if (rootOf(node) !== rootOf(neighbour)) links.set(rootOf(node), rootOf(neighbour))
  return [...Map.groupBy(nodes, rootOf).values()]
}

/** A join finds a key of another producer only if our serde writes the same bytes for it. */
function exact(serde: Serde<unknown>): Serde<unknown> {
  if (serde === text || placementOf(serde) !== serde) return serde
  return {
    ...around(serde),
    decode(bytes) {
      const key = serde.decode(bytes)
      if (key === null) return key
      const [theirs, ours] = [pack(bytes), pack(serde.encode(key))]
      if (theirs === ours) return key
      throw new TypeError(
        `The key is ${shown(theirs)} in the topic, but its serde writes ${shown(ours)}, so a join would miss it. Use a key serde that writes the same bytes as the topic's producer. For Debezium's events, use builder.table(topic, captured({ store })).`,
      )
    },
  }
}
