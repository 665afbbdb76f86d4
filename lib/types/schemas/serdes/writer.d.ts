import { type Codec, type Schema, type SchemaType } from '../formats/format.js';
import type { Reference, SchemaRegistry, SchemaText } from './registry-client.js';
export type Part = 'key' | 'value';
export interface SubjectFacts {
    readonly topic: string;
    readonly part: Part;
    /** The full name of the record or message, or the title of a JSON Schema. */
    readonly recordName: string | undefined;
}
/** `topic` gives orders-value, `record` gives shop.Order, and `topic-record` gives orders-shop.Order. */
export type SubjectStrategy = 'topic' | 'record' | 'topic-record' | ((facts: SubjectFacts) => string);
/** A referenced schema with its text. It is registered before the schema that uses it. */
export interface OwnReference {
    readonly name: string;
    readonly schema: string | object;
    /** Default: the name. */
    readonly subject?: string | undefined;
    readonly references?: readonly (Reference | OwnReference)[] | undefined;
}
/** Give one of `schema`, `useLatest` and `id`. */
export interface WriterOptions {
    /** Its text. A schema of Avro or JSON may also be an object. */
    readonly schema?: string | object | undefined;
    readonly references?: readonly (Reference | OwnReference)[] | undefined;
    /** With false, the subject must have the schema already. Default: true. */
    readonly autoRegister?: boolean | undefined;
    /** Lets the registry ignore differences of spelling. */
    readonly normalize?: boolean | undefined;
    /** Writes with the version that is the subject's latest at the first use. */
    readonly useLatest?: boolean | undefined;
    /** Writes with the schema of this id. */
    readonly id?: number | undefined;
    /** Protobuf: the full name of the message. Default: the first message of the file. */
    readonly message?: string | undefined;
    /** One subject for all topics. */
    readonly subject?: string | undefined;
    /** Default: `topic`. */
    readonly strategy?: SubjectStrategy | undefined;
    /** Gets what may change data although no rule forbids it. Default: the warnings of Streams, or `process.emitWarning`. */
    readonly onWarning?: ((message: string) => void) | undefined;
}
export interface Writer {
    readonly id: number;
    readonly source: SchemaText;
    readonly schema: Schema;
    readonly codec: Codec;
}
export interface Destination {
    /** Undefined if the topic is not known yet. */
    readonly topic: string | undefined;
    readonly part: Part;
}
/** Without `type`, the options must have `useLatest` or `id`. Rejects with a SchemaError, or as the registry does. */
export declare function writerOf(registry: SchemaRegistry, type: SchemaType | undefined, options: WriterOptions, destination: Destination, signal?: AbortSignal): Promise<Writer>;
/** Parses the options' own schema. It registers nothing. */
export declare function ownSchemaOf(registry: SchemaRegistry, type: SchemaType, { schema, references, onWarning }: Pick<WriterOptions, 'schema' | 'references' | 'onWarning'>, signal?: AbortSignal): Promise<Schema>;
/** The look-up comes first, because it needs no right to write. */
export declare function placed(registry: SchemaRegistry, subject: string, source: SchemaText, { autoRegister, normalize, onWarning, }: Pick<WriterOptions, 'autoRegister' | 'normalize' | 'onWarning'>, signal: AbortSignal | undefined): Promise<{
    readonly id: number;
    readonly version?: number;
}>;
export declare function subjectOf({ subject, strategy }: WriterOptions, { topic, part }: Destination, recordName: string | undefined): string;
