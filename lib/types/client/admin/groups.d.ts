import { KafkaError } from '../../common/protocol/errors.js';
import type { Cluster, RetryOptions, TopicPartition } from '../cluster.js';
import { type PartitionResult } from './leaders.js';
export interface GroupListing {
    readonly groupId: string;
    /** `Classic`, `Consumer`, `Share` or `Streams`. Brokers before Kafka 3.8 give null, and have only classic groups. */
    readonly type: string | null;
    /** Such as `consumer` or `connect`. It is empty for a group that only stores offsets. */
    readonly protocolType: string;
    readonly state: string;
}
export interface GroupDescription extends GroupListing {
    readonly type: 'Classic' | 'Consumer';
    readonly coordinator: {
        readonly nodeId: number;
        readonly host: string;
        readonly port: number;
    };
    readonly assignor: string;
    /** Classic groups have no epochs. */
    readonly groupEpoch: number | null;
    readonly targetAssignmentEpoch: number | null;
    readonly members: readonly GroupMember[];
}
export interface GroupMember {
    readonly memberId: string;
    readonly instanceId: string | null;
    readonly clientId: string;
    readonly host: string;
    /** It is empty in a group that does not consist of consumers. */
    readonly assignment: readonly TopicPartition[];
    /** The members of classic groups have no target and no epoch. */
    readonly targetAssignment: readonly TopicPartition[] | null;
    readonly epoch: number | null;
    /** Whether the member uses the consumer protocol (KIP-848). It is null if the broker does not say. */
    readonly upgraded: boolean | null;
}
export interface GroupOffset extends TopicPartition {
    readonly offset: number;
    readonly leaderEpoch: number | null;
    readonly metadata: string;
}
/** Names a member. A static member needs only its `groupInstanceId`. */
export interface MemberToRemove {
    readonly memberId?: string;
    readonly groupInstanceId?: string | null;
}
export interface MemberResult extends Required<MemberToRemove> {
    readonly error?: KafkaError;
}
export declare function listGroups(cluster: Cluster, options?: RetryOptions): Promise<GroupListing[]>;
export declare function isConsumerGroup({ protocolType }: GroupListing): boolean;
/** If the group does not exist, the call fails with GROUP_ID_NOT_FOUND. Brokers before Kafka 4.0 give the state `Dead` instead. */
export declare function describeGroup(cluster: Cluster, groupId: string, options?: RetryOptions): Promise<GroupDescription>;
/** The group's leader wrote these bytes, and no broker has checked them. Bytes that cannot be read assign nothing. */
export declare function readAssignment(bytes: Buffer): TopicPartition[];
/** Deletes a group with its offsets. It fails with NON_EMPTY_GROUP while the group has members. */
export declare function deleteGroup(cluster: Cluster, groupId: string, options?: RetryOptions): Promise<void>;
/**
 * Removes members before their sessions end, and returns a result for each one. A member that the group lacks has the error
 * UNKNOWN_MEMBER_ID. A member that still runs joins again.
 */
export declare function removeGroupMembers(cluster: Cluster, groupId: string, members: readonly MemberToRemove[], options?: RetryOptions): Promise<MemberResult[]>;
/** Returns all offsets that the group has committed. A group that does not exist has none. */
export declare function listGroupOffsets(cluster: Cluster, groupId: string, options?: RetryOptions): Promise<GroupOffset[]>;
/** Commits offsets for a group without members, and creates the group if necessary. Returns a result for each partition. */
export declare function alterGroupOffsets(cluster: Cluster, groupId: string, offsets: readonly (TopicPartition & Pick<GroupOffset, 'offset'> & Partial<GroupOffset>)[], options?: RetryOptions): Promise<PartitionResult<object>[]>;
/** Returns a result for each partition. A topic that members still read has the error GROUP_SUBSCRIBED_TO_TOPIC. */
export declare function deleteGroupOffsets(cluster: Cluster, groupId: string, partitions: readonly TopicPartition[], options?: RetryOptions): Promise<PartitionResult<object>[]>;
