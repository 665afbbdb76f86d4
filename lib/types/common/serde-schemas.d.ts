/** How Streams works with a serde of `brokerkit/schemas`. The two libraries share only this file, so neither loads the other. */
import type { Members } from './logical-types.js';
/** Marks a value that was read only in part. Each library has its own copy of this file, so the symbol is global. */
export declare const DROPPED: unique symbol;
/** A place in a topology where a serde works. */
export interface SchemaUse {
    /** Undefined if a function chooses the topic. */
    readonly topic: string | undefined;
    readonly part: 'key' | 'value';
    /** `table` is the topic of a global table. `internal` is a changelog or a repartition topic. */
    readonly role: 'input' | 'table' | 'output' | 'internal';
    /** Stored bytes are compared with new ones, so the schema must never change. */
    readonly mustStay?: boolean | undefined;
}
/** The promises reject with an error that has the name RegistryAwayError while the registry is away. */
export interface SerdeSchemas {
    /** How often `decode` has met a schema that was not fetched. It has then thrown an error with the name NotPreparedError. */
    readonly misses: number;
    /** Registers or finds the schema that `encode` writes, and fetches the schemas that the stores may have. */
    open(uses: readonly SchemaUse[], signal: AbortSignal, warn: (message: string) => void): Promise<void>;
    /** What the schema of these bytes lists: for the whole record, or for the record in one of its fields. */
    membersOf?(bytes: Buffer, field?: string): Members;
    isPrepared(bytes: Buffer | null): boolean;
    /** Fetches the schemas of these bytes, and the schemas that `decode` has missed. */
    prepare(all: readonly (Buffer | null)[], signal: AbortSignal): Promise<void>;
    /** The same two steps for a TestDriver. All serdes of one driver share a registry in memory. */
    openOffline(uses: readonly SchemaUse[], driver: object): Promise<void>;
    prepareOffline(driver: object): Promise<void>;
}
