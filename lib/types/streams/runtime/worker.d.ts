import { type Peer } from './assignor.js';
import type { StreamsContext } from './context.js';
import type { TaskSet } from './task-set.js';
export declare class Worker {
    #private;
    /** All processes, by the latest rebalance. */
    peers: readonly Peer[];
    processed: number;
    /** `address` is where the process answers queries. */
    constructor(context: StreamsContext, address: string | undefined);
    get tasks(): TaskSet | undefined;
    get state(): 'joining' | 'restoring' | 'running' | 'disconnected';
    /** Works until `stop`, and then commits and leaves the group. */
    run(stop: AbortSignal, afterStep: () => void): Promise<void>;
    /** Ends the shift without a commit. */
    interrupt(error: unknown): void;
}
