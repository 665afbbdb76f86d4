/** A flow is the output of a node, with all that the next step must know about it. This file starts, continues and ends flows. */
import { partitionOfKey } from '../../client/api.ts'
import { type Encoder, forOutput, forState, internalKey, placementOf, type Serde, text } from '../serdes.ts'
import type { Graph, GraphNode } from '../topology/graph.ts'
import type {
  Header,
  NodeContext,
  SinkNode,
  SourceNode,
  StorePlan,
  StreamRecord,
  TopicPlan,
} from '../topology/plan.ts'
import type { Traits } from '../topology/order.ts'

export interface Flow {
  readonly graph: Graph
  readonly node: GraphNode
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  /** The sources of this sub-topology that feed the node. */
  readonly sources: readonly GraphNode[]
  /** The encoders whose bytes have chosen the records' partitions. The list is empty after a step that may change the key. */
  readonly placedBy: readonly Encoder[]
  /** The repartition topics that the records have passed. They drop null keys, unless a later join wants them. */
  readonly gates: readonly { keepsNullKeys: boolean }[]
}

/** The options that most steps share, after their check. */
export interface Settings {
  readonly name?: string | undefined
  readonly store?: string | undefined
  readonly key?: Serde<unknown> | undefined
  readonly value?: Serde<unknown> | undefined
}

export type Operator = (context: NodeContext) => (record: StreamRecord) => void
export type Mapper = (value: unknown, key: unknown) => unknown

/** All records have this one shape, which keeps V8's code for them fast. */
export function recordOf(
  key: unknown,
  value: unknown,
  timestamp: number,
  headers: readonly Header[],
): StreamRecord {
  return { key, value, timestamp, headers }
}

export function withValue(record: StreamRecord, value: unknown): StreamRecord {
  return recordOf(record.key, value, record.timestamp, record.headers)
}

export const passOn: Operator =
  ({ forward }) =>
  (record) =>
    forward(record)

export function withSerdes(flow: Flow, { key = flow.key, value = flow.value }: Settings): Flow {
  return { ...flow, key, value }
}

/** Uses this key serde if the flow has none. */
export function withDefaultKey(flow: Flow, key: Serde<unknown>): Flow {
  return flow.key === internalKey ? { ...flow, key } : flow
}

export function read(
  graph: Graph,
  name: string,
  topics: readonly TopicPlan[],
  {
    key = text,
    value = text,
    timestamp,
    table,
    preview,
    recall,
  }: Settings & Pick<SourceNode, 'timestamp' | 'table' | 'preview' | 'recall'>,
): Flow {
  const node = graph.add({ kind: 'source', name, topics, key, value, timestamp, table, preview, recall })
  return { graph, node, key, value, sources: [node], placedBy: [placementOf(key)], gates: [] }
}

/** Adds a node below one flow, or below several. The result has the serdes of the first. */
export function step(
  from: Flow | Flow[],
  name: string,
  operator: Operator,
  stores?: readonly StorePlan[],
): Flow {
  const parents = [from].flat()
  const { graph, key, value } = parents[0]!
  const all = <T>(partsOf: (flow: Flow) => readonly T[]) => [...new Set(parents.flatMap(partsOf))]
  return {
    graph,
    node: graph.add(
      { kind: 'processor', name, start: (context) => ({ process: operator(context) }) },
      parents.map(({ node }) => node),
      stores,
    ),
    key,
    value,
    sources: all(({ sources }) => sources),
    placedBy: parents.every(isPlaced) ? all(({ placedBy }) => placedBy) : [],
    gates: all(({ gates }) => gates),
  }
}

export function withTraits(flow: Flow, traits: Traits): Flow {
  Object.assign(flow.node.traits, traits)
  return flow
}

/** For a step that needs all records of a key in one task. Repartitions the flow after a new key, to a topic that is named after `base`. */
export function gathered(flow: Flow, base: string, key = flow.key): Flow {
  if (!isPlaced(flow)) return repartition(withDefaultKey(flow, key), base)
  if (flow.sources.flatMap(({ plan }) => (plan as SourceNode).topics).length > 1)
    flow.graph.copartition(flow.sources)
  return flow
}

export function isPlaced({ placedBy }: Flow): boolean {
  return placedBy.length > 0
}

function addSink(
  { graph, node, key, value }: Flow,
  name: string,
  topic: SinkNode['topic'],
  placement: Encoder,
  alsoFrom?: GraphNode,
): void {
  const partition = (record: StreamRecord, count: number) =>
    record.key === null ? undefined : partitionOfKey(placement.encode(record.key), count)
  graph.add(
    { kind: 'sink', name, topic, key, value, partition: placement === key ? undefined : partition },
    alsoFrom ? [node, alsoFrom] : [node],
  )
}

export function write(
  flow: Flow,
  topic: SinkNode['topic'],
  { name, key = forOutput(flow.key), value = forOutput(flow.value) }: Settings,
): void {
  addSink({ ...flow, key, value }, flow.graph.name('KSTREAM-SINK', name), topic, placementOf(key))
}

interface Passage {
  readonly topic: string
  readonly sink: string
  readonly source: string
  /** The node that drops null keys. */
  readonly filter?: string
  readonly partitions?: number | undefined
  readonly placement?: Encoder | undefined
  /** A second node that writes to the topic. */
  readonly alsoFrom?: GraphNode
}

/** Steps share a repartition topic if they give it the same name, partitions and key serde below the same node. */
const passages = new WeakMap<GraphNode, Map<string, Flow>>()

export function throughTopic(
  flow: Flow,
  { topic, sink, source, filter, partitions, placement = flow.key, alsoFrom }: Passage,
): Flow {
  const known = passages.get(flow.node) ?? new Map<string, Flow>()
  const id = `${topic} ${partitions}`
  if (known.get(id)?.key === flow.key) return known.get(id)!
  const gate = { keepsNullKeys: false }
  const dropNullKeys: Operator = (context) => (record) =>
    record.key !== null || gate.keepsNullKeys ? context.forward(record) : context.drop('null')
  const plan = { name: topic, isRepartition: true, partitions }
  const [key, value] = [forState(flow.key), forState(flow.value)]
  const before = filter === undefined ? flow : step(flow, filter, dropNullKeys)
  addSink({ ...before, key, value }, sink, plan, placement === flow.key ? key : placement, alsoFrom)
  const behind = {
    ...read(flow.graph, source, [plan], { key, value }),
    key: flow.key,
    value: flow.value,
    placedBy: [placement],
    gates: [...flow.gates, gate],
  }
  passages.set(flow.node, known.set(id, behind))
  return behind
}

/** Brings each record to the partition of its key. The topic is named after `base`. */
export function repartition(
  flow: Flow,
  base: string,
  { partitions, placement }: Pick<Passage, 'partitions' | 'placement'> = {},
): Flow {
  const topic = base.replace(/(-repartition)?$/, '-repartition')
  const given = /^KSTREAM.*-\d{10}$/.test(base) ? undefined : topic
  const sink = flow.graph.name('KSTREAM-SINK', given, '-sink')
  const filter = flow.graph.name('KSTREAM-FILTER', given, '-filter')
  const source = flow.graph.name('KSTREAM-SOURCE', given, '-source')
  return throughTopic(flow, { topic, sink, filter, source, partitions, placement })
}
