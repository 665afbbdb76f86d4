import { type Encoder, type Serde } from '../serdes.js';
import type { Graph, GraphNode } from '../topology/graph.js';
import type { Header, NodeContext, SinkNode, SourceNode, StorePlan, StreamRecord, TopicPlan } from '../topology/plan.js';
import type { Traits } from '../topology/order.js';
export interface Flow {
    readonly graph: Graph;
    readonly node: GraphNode;
    readonly key: Serde<unknown>;
    readonly value: Serde<unknown>;
    /** The sources of this sub-topology that feed the node. */
    readonly sources: readonly GraphNode[];
    /** The encoders whose bytes have chosen the records' partitions. The list is empty after a step that may change the key. */
    readonly placedBy: readonly Encoder[];
    /** The repartition topics that the records have passed. They drop null keys, unless a later join wants them. */
    readonly gates: readonly {
        keepsNullKeys: boolean;
    }[];
}
/** The options that most steps share, after their check. */
export interface Settings {
    readonly name?: string | undefined;
    readonly store?: string | undefined;
    readonly key?: Serde<unknown> | undefined;
    readonly value?: Serde<unknown> | undefined;
}
export type Operator = (context: NodeContext) => (record: StreamRecord) => void;
export type Mapper = (value: unknown, key: unknown) => unknown;
/** All records have this one shape, which keeps V8's code for them fast. */
export declare function recordOf(key: unknown, value: unknown, timestamp: number, headers: readonly Header[]): StreamRecord;
export declare function withValue(record: StreamRecord, value: unknown): StreamRecord;
export declare const passOn: Operator;
export declare function withSerdes(flow: Flow, { key, value }: Settings): Flow;
/** Uses this key serde if the flow has none. */
export declare function withDefaultKey(flow: Flow, key: Serde<unknown>): Flow;
export declare function read(graph: Graph, name: string, topics: readonly TopicPlan[], { key, value, timestamp, table, preview, recall, }: Settings & Pick<SourceNode, 'timestamp' | 'table' | 'preview' | 'recall'>): Flow;
/** Adds a node below one flow, or below several. The result has the serdes of the first. */
export declare function step(from: Flow | Flow[], name: string, operator: Operator, stores?: readonly StorePlan[]): Flow;
export declare function withTraits(flow: Flow, traits: Traits): Flow;
/** For a step that needs all records of a key in one task. Repartitions the flow after a new key, to a topic that is named after `base`. */
export declare function gathered(flow: Flow, base: string, key?: Serde<unknown>): Flow;
export declare function isPlaced({ placedBy }: Flow): boolean;
export declare function write(flow: Flow, topic: SinkNode['topic'], { name, key, value }: Settings): void;
interface Passage {
    readonly topic: string;
    readonly sink: string;
    readonly source: string;
    /** The node that drops null keys. */
    readonly filter?: string;
    readonly partitions?: number | undefined;
    readonly placement?: Encoder | undefined;
    /** A second node that writes to the topic. */
    readonly alsoFrom?: GraphNode;
}
export declare function throughTopic(flow: Flow, { topic, sink, source, filter, partitions, placement, alsoFrom }: Passage): Flow;
/** Brings each record to the partition of its key. The topic is named after `base`. */
export declare function repartition(flow: Flow, base: string, { partitions, placement }?: Pick<Passage, 'partitions' | 'placement'>): Flow;
export {};
