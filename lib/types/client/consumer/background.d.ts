import { KafkaError } from '../../common/protocol/errors.js';
import type { Address } from '../address.js';
import type { Cluster } from '../cluster.js';
import type { Connection } from '../connection.js';
import type { ConsumerSettings } from './options.js';
/** While records are at hand, the consumer lets the event loop turn this often, for heartbeats and the next fetch. */
export declare const TURN_MS = 5;
/** Wakes one waiting loop. If the loop does not wait now, its next wait ends at once. */
export declare class Bell {
    #private;
    readonly ring: () => void;
    wait(timeoutMs?: number): Promise<void>;
}
export declare class Background {
    #private;
    readonly cluster: Cluster;
    readonly settings: ConsumerSettings;
    /** Rings when a poll may have something to do. */
    readonly pollBell: Bell;
    constructor(cluster: Cluster, settings: ConsumerSettings);
    /** Aborted when the consumer, or its cluster, is closed. */
    get signal(): AbortSignal;
    /** Each consumer has its own connections for requests that wait at the broker. */
    connection(address: Address, lane: 'fetch' | 'join' | 'group'): Connection;
    /** Takes the error of a loop, which then tries again. The application gets it only if another try cannot help. */
    report(error: unknown): void;
    /** The next poll throws the error. */
    fail(error: unknown): void;
    /** Every later poll throws the error. */
    end(error: unknown): void;
    get hasFailure(): boolean;
    throwFailure(): void;
    readonly warn: (message: string) => void;
    /** Pauses a loop after `failures` failures in a row. */
    backOff(failures: number): Promise<void>;
    stop(): void;
}
export declare function isRetriable(error: unknown): error is KafkaError;
