/** The options of a Cluster, and their defaults. */
import type { KafkaError } from '../common/protocol/errors.js';
import type { ClientLogin } from '../common/security/log-in.js';
import type { ConnectionSettings } from './connection.js';
import { type Warn } from './option-check.js';
export interface ClusterOptions extends Partial<ConnectionSettings> {
    /** `host:port` of some brokers. */
    readonly bootstrap: readonly string[];
    /** The time for one call with all its retries. Default: 60 s. */
    readonly callTimeoutMs?: number;
    /** The first pause between two tries. It doubles up to one second. Default: 50 ms. */
    readonly retryBackoffMs?: number;
    /** Gets each error after which a call is tried again. */
    readonly onRetry?: (error: KafkaError) => void;
    /** Gets what the client has dealt with by itself, but a person should know. Default: `process.emitWarning`. */
    readonly onWarning?: Warn;
}
/** `bootstrap` may also be one string, with commas between the addresses. */
export type GivenClusterOptions = Omit<ClusterOptions, 'bootstrap'> & {
    readonly bootstrap: string | readonly string[];
};
export type ClusterSettings = ClusterOptions & typeof DEFAULTS;
declare const DEFAULTS: {
    clientId: string;
    connectTimeoutMs: number;
    requestTimeoutMs: number;
    callTimeoutMs: number;
    retryBackoffMs: number;
};
/** For the rules of producers and consumers. One object may serve them and their Cluster, so these options are not refused. */
export declare const IN_CLUSTER: {
    names: RegExp;
    write: string;
};
/** Adds the defaults. Throws a RangeError for an option that cannot work. */
export declare function settingsOf(given: GivenClusterOptions): ClusterSettings;
export declare function checkLogin(login: ClientLogin): void;
export {};
