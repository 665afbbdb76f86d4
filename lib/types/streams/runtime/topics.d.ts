/** The topics of an application: it creates the internal ones, and notices when the topology or a topic has changed. */
import { type Cluster, type PartitionOffset } from '../../client/api.js';
import { type StorePlan, type Topology } from '../topology/plan.js';
import type { Settings } from './settings.js';
import { StoreHistory } from './store-history.js';
import type { Feed } from './restorer.js';
export declare const UNKNOWN_TOPIC = 3;
export declare class Topics {
    #private;
    /** The topics that tasks read. */
    readonly sources: readonly string[];
    readonly repartitions: readonly string[];
    readonly changelogs: ReadonlyMap<string, StorePlan>;
    /** The topics that `builder.table` reads. */
    readonly tables: ReadonlyMap<string, 'plain' | 'captured'>;
    readonly history: StoreHistory;
    /** When a broker last answered. `check` asks each second. */
    heardAtMs: number;
    /** Whether the stores had records at the start, although an input had no offset of a task. */
    keepsState: boolean;
    constructor(cluster: Cluster, topology: Topology, settings: Settings);
    get resetAdvice(): string;
    /** kafka-consumer-groups clears the offset's metadata. Every release then restarts its checks of a captured table at that offset. */
    confirmAdvice(condition: string, partitions: string, to?: string): string;
    idOf(topic: string): string;
    countOf(topic: string): number;
    /** How long compaction keeps the tombstones of a changelog or a global table. */
    tombstonesMs(topic: string): number;
    /** `formerChangelogs` are the changelogs that the last process in this state folder had. */
    prepare(formerChangelogs: readonly string[]): Promise<void>;
    /** Whether the application must delete the old records of this changelog. */
    isPurged(topic: string): boolean;
    /** The changelogs of Java and of earlier releases expire by the wall clock, but windows close by the time of their records. */
    checkWhole({ topic, partition, store }: Feed, starts: readonly PartitionOffset[]): void;
    /** Kafka commits offsets by the topic's name. So a commit must not follow the deletion of its topic. */
    check(): Promise<void>;
}
