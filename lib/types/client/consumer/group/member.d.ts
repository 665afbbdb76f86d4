/** What the members of both group protocols have in common. A member lives from `subscribe` to `unsubscribe` or `close`. */
import { KafkaError } from '../../../common/protocol/errors.js';
import type { Connection } from '../../connection.js';
import type { Background } from '../background.js';
import type { TopicWatch } from '../topic-watch.js';
import type { Ownership } from './ownership.js';
/** Who commits. A producer sends it with the offsets of a transaction, so that a former member is fenced (KIP-447). */
export interface GroupMetadata {
    readonly groupId: string;
    /** In the consumer protocol, the member's epoch. -1 before the first join. */
    readonly generationId: number;
    readonly memberId: string;
    readonly groupInstanceId: string | null;
}
export declare abstract class Member {
    #private;
    /** It keeps its value after the member has dropped out. The values of a newcomer would pass the coordinator's fence. */
    identity: GroupMetadata;
    protected readonly background: Background;
    protected readonly ownership: Ownership;
    protected readonly watch: TopicWatch;
    constructor(background: Background, ownership: Ownership, watch: TopicWatch);
    protected get isStopped(): boolean;
    /** Runs after each refresh of the metadata. */
    abstract onMetadata(): void;
    /** The coordinator has refused a commit because of `sentAs`. Returns whether another try may succeed. */
    abstract mayCommitAgain(error: KafkaError, sentAs: GroupMetadata): boolean;
    /** Leaves the group, and loses the partitions. Unless the member is stopped, it joins again at the next poll. */
    abstract leave(reason: string): Promise<void>;
    /** Ends the waits of the member's loops. */
    protected abstract wake(): void;
    /** The member sends no more requests, except for `leave`. */
    stop(): void;
    protected ask<T>(lane: 'join' | 'group', use: (connection: Connection) => Promise<T>): Promise<T>;
    protected tellLeaving(send: (connection: Connection) => Promise<unknown>): Promise<void>;
    /** Another consumer has taken this member's instance id. Joining again would fence that one, and so on for ever. */
    protected giveWay(): void;
}
/** The identity of a consumer that is no member. */
export declare function outsider({ settings }: Background): GroupMetadata;
/** Tries once. Errors that the broker does not explain get the name of the group. */
export declare function askCoordinator<T>(background: Background, lane: 'join' | 'group', use: (connection: Connection) => Promise<T>): Promise<T>;
export declare function isOneOf(error: unknown, ...names: KafkaError['error'][]): boolean;
