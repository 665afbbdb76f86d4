import type { SchemaType } from '../formats/format.js';
import { type RegistryOptions } from './registry-calls.js';
export interface Reference {
    /** The name by which the schema uses the other one: a type of Avro, an import of Protobuf, or a `$ref`. */
    readonly name: string;
    readonly subject: string;
    readonly version: number;
}
/** A schema as a registry keeps it. */
export interface SchemaText {
    readonly type: SchemaType;
    readonly text: string;
    readonly references: readonly Reference[];
}
export interface SubjectVersion extends SchemaText {
    readonly subject: string;
    readonly version: number;
    readonly id: number;
}
interface Call {
    readonly signal?: AbortSignal | undefined;
}
interface Listing extends Call {
    /** Also finds what is soft-deleted. */
    readonly deleted?: boolean | undefined;
}
interface Registering extends Call {
    readonly normalize?: boolean | undefined;
}
export declare class SchemaRegistry {
    #private;
    /** Connects at the first call. Throws a RangeError for an option that cannot work. */
    constructor(options: RegistryOptions);
    /** Any call of the API, such as `request('GET', '/config')`. Resolves with the parsed answer. */
    request(method: string, path: string, body?: object, { signal }?: Call): Promise<unknown>;
    subjects(options?: Listing): Promise<string[]>;
    versions(subject: string, options?: Listing): Promise<number[]>;
    version(subject: string, version: number | 'latest', options?: Listing): Promise<SubjectVersion>;
    schema(id: number, options?: Call): Promise<SchemaText>;
    /** Resolves with the id. A schema that the subject has already gets no new version. */
    register(subject: string, schema: SchemaText, options?: Registering): Promise<number>;
    /** Finds a schema among the versions of a subject. */
    lookUp(subject: string, schema: SchemaText, options?: Registering): Promise<SubjectVersion>;
}
export declare function isReference(given: unknown): given is Reference;
export {};
