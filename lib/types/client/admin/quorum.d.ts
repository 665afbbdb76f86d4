import type { Address } from '../address.js';
import type { Cluster } from '../cluster.js';
import { type AnyBrokerOptions } from './any-broker.js';
export interface Voter {
    readonly id: number;
    readonly directoryId: string;
    readonly listeners: readonly (Address & {
        readonly name: string;
    })[];
}
/** A time is -1 if the leader does not know it. */
export interface QuorumMember extends Voter {
    readonly logEndOffset: number;
    readonly lastFetchTimeMs: number;
    readonly lastCaughtUpTimeMs: number;
}
export interface Quorum {
    readonly leaderId: number;
    readonly leaderEpoch: number;
    readonly highWatermark: number;
    readonly voters: readonly QuorumMember[];
    readonly observers: readonly QuorumMember[];
}
export declare function describeQuorum(cluster: Cluster, options?: AnyBrokerOptions): Promise<Quorum>;
export declare function addVoter(cluster: Cluster, voter: Voter, options?: AnyBrokerOptions): Promise<void>;
export declare function removeVoter(cluster: Cluster, voter: Pick<Voter, 'id' | 'directoryId'>, options?: AnyBrokerOptions): Promise<void>;
