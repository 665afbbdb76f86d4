import type { TopicPartition } from '../../cluster.js';
import type { Background } from '../background.js';
import type { Readers } from '../readers.js';
type Listener = (partitions: TopicPartition[]) => unknown;
/** The poll waits for a listener, and throws its error. A listener may commit, seek and pause, but not poll or close. */
export interface RebalanceListeners {
    /** Gets the new partitions, before their first record. It runs after each rebalance, also if none is new. */
    readonly onAssigned?: Listener;
    /** The member still has these partitions, so it can commit. The auto commit follows, unless the listener throws. */
    readonly onRevoked?: Listener;
    /** Other members may have these partitions already, so a commit fails. Default: `onRevoked`. */
    readonly onLost?: Listener;
}
export declare class Ownership {
    #private;
    listeners: RebalanceListeners;
    /** The group has gone on without this member, and the application does not know it yet. */
    isLost: boolean;
    /** `finishCommits` runs before partitions go to other members. */
    constructor(background: Background, readers: Readers, finishCommits: () => Promise<void>);
    get partitions(): TopicPartition[];
    get hasChanges(): boolean;
    /** Resolves when a poll has run `change`. A loss is dealt with before. */
    atPoll(change?: () => Promise<void> | void): Promise<void>;
    lose(): void;
    /** For `poll`. */
    runChanges(): Promise<void>;
    throwListenerFailure(): void;
    /** For the end of a subscription. Changes that no poll has run are void. */
    giveUpAll(): Promise<void>;
    /** Revokes the other partitions. Returns whether there were any. */
    keepOnly(kept: readonly TopicPartition[]): Promise<boolean>;
    /** Adds the partitions that the member does not have yet. */
    take(partitions: readonly TopicPartition[]): Promise<void>;
}
export declare function without<T extends TopicPartition>(partitions: readonly T[], others: readonly TopicPartition[]): T[];
export {};
