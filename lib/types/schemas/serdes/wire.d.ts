import { type Schema, type SchemaType } from '../formats/format.js';
import type { Reference, SchemaRegistry } from './registry-client.js';
/** This is the `room` and the `start` of a codec. */
export declare const HEADER_BYTES = 5;
/** Returns undefined for bytes that do not begin like a record with a schema. */
export declare function schemaIdOf(bytes: Buffer | null | undefined): number | undefined;
/** Fills the room that a codec has left. */
export declare function withSchemaId(id: number, encoded: Buffer): Buffer;
/** A reference names a version in the registry, or brings its own text. */
export interface TextWithReferences {
    readonly text: string;
    readonly references: readonly (Reference | (TextWithReferences & {
        readonly name: string;
    }))[];
}
/** Fetches all that the schema references, and parses it. Rejects with a SchemaError, or as the registry does. */
export declare function parseWithReferences(registry: SchemaRegistry, { type, text, references }: TextWithReferences & {
    readonly type: SchemaType;
}, signal?: AbortSignal, warn?: (message: string) => void): Promise<Schema>;
/** Rejects with a DataError if the registry has no such id, because then the record is at fault. */
export declare function fetchSchema(registry: SchemaRegistry, id: number, signal?: AbortSignal): Promise<Schema>;
/**
 * Keeps what a caller makes of each writer's schema, such as a codec. `prepare` fetches, and `of` then answers at once.
 * If `make` throws a DataError, the records with that schema are bad records.
 */
export declare class WriterSchemas<Made> {
    #private;
    constructor(registry: SchemaRegistry, make: (schema: Schema, id: number) => Made | Promise<Made>);
    /** Does not reject for bad bytes: `of` throws for those. Rejects if the registry is away or refuses, and with a SchemaError. */
    prepare(all: Iterable<Buffer | null | undefined>, signal?: AbortSignal): Promise<void>;
    prepareIds(ids: ReadonlySet<number>, signal?: AbortSignal): Promise<void>;
    /** Whether `prepare` would have nothing to do for these bytes. */
    isPrepared(bytes: Buffer | null | undefined): boolean;
    /** Throws a DataError for a bad record. */
    of(bytes: Buffer): Made;
}
/** Deletes the oldest entries. */
export declare function shorten(cache: Map<unknown, unknown>, size: number): void;
/** The program is at fault, and not the record. */
export declare class NotPreparedError extends Error {
    readonly name = "NotPreparedError";
}
