import type { Cluster } from '../cluster.js';
import { type AnyBrokerOptions } from './any-broker.js';
export interface DelegationToken {
    /** A client logs in with the id as its user name, and with the HMAC in base64 as its password. */
    readonly tokenId: string;
    readonly hmac: Buffer;
    readonly owner: string;
    readonly requester: string;
    readonly renewers: readonly string[];
    readonly issueTimeMs: number;
    readonly expiryTimeMs: number;
    /** No renewal moves the expiry past this time. */
    readonly maxTimeMs: number;
}
export interface NewToken {
    /** Default: the user who asks. */
    readonly owner?: string | undefined;
    readonly renewers?: readonly string[];
    /** Default, and for -1: the brokers' `delegation.token.max.lifetime.ms`. */
    readonly maxLifetimeMs?: number;
}
export declare function createToken(cluster: Cluster, { owner, renewers, maxLifetimeMs }: NewToken, options?: AnyBrokerOptions): Promise<DelegationToken>;
/** Returns the tokens that the user may see. `owners` is null for the tokens of all owners. */
export declare function describeTokens(cluster: Cluster, owners: readonly string[] | null, options?: AnyBrokerOptions): Promise<DelegationToken[]>;
/** Returns the new time of expiry. The period -1 stands for the brokers' `delegation.token.expiry.time.ms`. */
export declare function renewToken(cluster: Cluster, hmac: Buffer, renewPeriodMs: number, options?: AnyBrokerOptions): Promise<number>;
/** Returns the new time of expiry. The period -1 ends the token now. */
export declare function expireToken(cluster: Cluster, hmac: Buffer, expiryTimePeriodMs: number, options?: AnyBrokerOptions): Promise<number>;
