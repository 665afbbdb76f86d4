/** What the brokers remove from topics by themselves. */
export interface Cleanup {
    /** Its cleanup.policy has `compact`. */
    readonly isCompacted: boolean;
    /** Its cleanup.policy has `delete`. */
    readonly deletes: boolean;
    /** Old records expire by time or size. Otherwise only DeleteRecords raises its first offset. */
    readonly hasRetention: boolean;
    /** How long it keeps a tombstone. Infinity without compaction. */
    readonly deleteRetentionMs: number;
}
export declare function cleanupIn(entries: readonly {
    name: string;
    value: string | null;
}[]): Cleanup;
