/** The one memory limit of an application. The caches of all stores share most of it, and SQLite's pages get the rest. */
export interface MemoryUser {
    limitPages(bytes: number): void;
    /** Moves what it can from its caches into its file. */
    shed(): void;
}
export declare const DEFAULT_MEMORY_BYTES: number;
export declare class Memory {
    #private;
    /** What the caches have. */
    usedBytes: number;
    constructor(limitBytes: number);
    get isFull(): boolean;
    get isOverdrawn(): boolean;
    add(user: MemoryUser): void;
    remove(user: MemoryUser): void;
    shed(): void;
}
