import type { TopicPartition } from '../../cluster.js';
export interface Subscriber {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly topics: readonly string[];
    /** The partitions that the member still reads, and the generation in which it had them (-1: unknown). */
    readonly owned: readonly TopicPartition[];
    readonly generationId: number;
    readonly userData: Buffer | null;
}
export interface Share {
    readonly partitions: readonly TopicPartition[];
    readonly userData?: Buffer | null;
}
export interface Assignor {
    readonly name: string;
    /** For a group that shares other work than partitions. That of the first assignor counts. Default: `consumer`. */
    readonly protocolType?: string;
    /**
     * Members keep their partitions while they join again (KIP-429). The leader then holds back each partition that
     * `assign` moves, until its owner has given it up.
     */
    readonly isCooperative: boolean;
    /** What this member tells the leader. */
    userData?(generationId: number): Buffer | null;
    /**
     * Runs in the leader, and returns the shares by member id. Static members come first, by their instance ids, then the
     * others by their member ids. `partitionCounts` has the subscribed topics that exist, sorted by name.
     */
    assign(members: readonly Subscriber[], partitionCounts: ReadonlyMap<string, number>): Map<string, Share>;
    /** Gets this member's share, before `onAssigned`. */
    onShare?(share: Share): void;
}
/** Gives each member a range of each topic. Equal partition numbers of equally large topics go to the same member. */
export declare const rangeAssignor: Assignor;
/** Deals the partitions of all topics to the members in turn. */
export declare const roundRobinAssignor: Assignor;
/** KafkaJS has only this assignor, so a rolling deploy from KafkaJS needs its name. */
export declare const kafkaJsAssignor: Assignor;
/** Gives the members equally many partitions, as far as their subscriptions allow, and moves few. */
export declare const cooperativeStickyAssignor: Assignor;
/** The member id of each partition's owner. Of two members that claim a partition, the one of the later generation has it. */
export declare function ownersOf(members: readonly Subscriber[]): Map<string, string>;
