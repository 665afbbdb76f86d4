/** Finds the parts of a topology whose results depend on the order of records, and what closes each window (docs/design/streams.md). */
import type { GraphNode } from './graph.js';
import type { SourceNode, StorePlan, TopicPlan } from './plan.js';
/** What an operator says of its node. */
export interface Traits {
    /** How it changes or selects records. Committed fingerprints contain this text, so it must stay the same in each release. */
    operation?: string;
    /** It only updates results that another path has created. */
    refreshes?: true;
    /** Another order of its records may give other final results. */
    needsOrder?: true;
    /** The same, but only for unusual functions, such as a table's sum that is a list. Behind a loop, it does without order. */
    prefersOrder?: true;
    /** It takes the former values of a table's rows out of its sums. */
    subtracts?: true;
    /** It gives the results of a join by foreign key. They end up right, but the updates on the way depend on timing. */
    joinsByForeignKey?: true;
    /** The table in which it looks up rows. */
    table?: GraphNode;
    /** It makes a record of each update of a table. Their number depends on the order and on the cache. */
    givesUpdates?: true;
    /** Its results depend only on which records it gets. */
    counts?: true;
    /** It reads its stores, so their updates must keep their place among its records. */
    looksUp?: true;
    /** It closes windows, or fires timers. */
    hasClock?: true;
    /** It shares the clock of this later node. */
    clockOf?: GraphNode;
    /** It keeps results until its clock is up to this far past their timestamps. */
    holdsMs?: number;
    /** A user's processor. It may give a record any timestamp, and all inputs of its task move its stream time. */
    isProcessor?: true;
}
export interface NodeOrder {
    /** How many times records wait for `mapAsync` before they reach it. */
    readonly stage: number;
    /** A later step depends on the order of its results. */
    readonly feedsOrder: boolean;
    readonly feedsAsync: boolean;
    /** When its clock follows the watermark, and not its own records. */
    readonly follows: 'always' | 'if quiet' | 'never';
    /** How far its records may be behind the watermark, because earlier steps hold them. */
    readonly lagMs: number;
}
export interface SourceOrder {
    /** Its records come from its own sub-topology. Other inputs cannot wait for them, because each wait would take a commit. */
    readonly isLoop: boolean;
    /** Its records reach a node with a clock. */
    readonly movesTime: boolean;
    /** At equal times, a table comes before the streams that look it up. */
    readonly isFirst: boolean;
    /** The stores that it fills, and that streams of its task look up. Empty if its records also reach a window or a timer. */
    readonly joinedStores: readonly StorePlan[];
    /** For a repartition topic: the inputs whose records reach it. */
    readonly feeders: readonly TopicPlan[];
}
export interface Order {
    readonly nodes: ReadonlyMap<string, NodeOrder>;
    /** Only the sources whose records must keep their order. */
    readonly sources: ReadonlyMap<string, SourceOrder>;
    /** The input topics whose time closes its windows while its own inputs are idle. */
    readonly clockTopics: readonly string[];
    /** Where the order cannot be kept. */
    readonly warnings: readonly string[];
    /** Where a lack of order loses results, also without a replay. */
    readonly refusals: readonly string[];
}
type Links = (node: GraphNode) => readonly GraphNode[];
/** Returns the order of each group of nodes. With `isFormer`, a step that prefers order gets it behind a loop too, as in release 0.4. */
export declare function ordersOf(groups: readonly (readonly GraphNode[])[], isFormer?: boolean): Order[];
/** Links a node to its parents, and the source of a repartition topic to its sink. */
export declare function feedingOf(all: readonly GraphNode[]): Links;
export declare function topicsOf({ plan }: GraphNode): SourceNode['topics'];
/** The nodes that one or more links lead to. */
export declare function reached(starts: readonly GraphNode[], links: Links): Set<GraphNode>;
export {};
