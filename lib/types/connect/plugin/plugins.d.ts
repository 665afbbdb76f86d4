/**
 * The five kinds of plugins. Built-in plugins and the files of `plugin.path` have the same form. The worker loads every definition,
 * so a connector imports its driver only when a task starts.
 */
import type { ConnectRecord, Data, Flat, Origin, Position, Schema, SinkRecord, SourceRecord, TopicPartition, Value } from './data.js';
import type { Configurable, Properties, Settings, ValuesOf } from './settings.js';
interface Named {
    /** What a connector's file calls the plugin. The part after the last dot works too. Default: the name of the plugin's file. */
    readonly name?: string;
    readonly aliases?: readonly string[];
}
interface Connector<S extends Settings> extends Named, Configurable<S> {
    /** The class of the tasks in Java's connector of the same name. A Java worker needs it to take over. */
    readonly taskClass?: string;
    /** Lowers `tasks.max`. Default: 1 for a source, and no limit for a sink. */
    maxTasks?(settings: ValuesOf<S>): number;
}
export interface TaskContext<S extends Settings> {
    /** The name of the connector. */
    readonly connector: string;
    /** All tasks get the same settings. The tasks of a source share the work by these numbers. */
    readonly task: {
        readonly index: number;
        readonly count: number;
    };
    readonly settings: ValuesOf<S>;
    /** All keys of the connector, with references resolved. */
    readonly properties: Properties;
    /** Is aborted when the task must stop. End every wait then, by throwing any error. A `write` that returns counts as done. */
    readonly signal: AbortSignal;
    readonly log: Readonly<Record<'debug' | 'info' | 'warn', (message: string) => void>>;
}
export interface SourceContext<S extends Settings> extends TaskContext<S> {
    /** The offsets that were stored when the task started. */
    readonly offsets: {
        get(partition: Flat): Flat | undefined;
    };
    /** The listener gets a position once it is stored, with all records before it. The source's system may then forget those records. */
    readonly onStored: (listener: (position: Position) => void) => void;
    /** Reports input that cannot become a record. With `errors.tolerance=none` it throws. The message must say where the input is. */
    readonly reject: (error: Error) => void;
}
/** A position without a record moves only the offset. */
export type SourceItem = SourceRecord | Position;
export interface Source<S extends Settings = Settings> extends Connector<S> {
    readonly kind: 'source';
    /** Whether the source goes on exactly after a stored offset. `exactly.once.support=required` asks this. */
    isExact?(settings: ValuesOf<S>): boolean;
    /**
     * The worker asks for the next item only when Kafka has room. An array is faster than single items, and no transaction ends inside
     * an array. If `read` throws, the task starts again from the stored offsets. If it returns, the task rests.
     */
    read(context: SourceContext<S>): AsyncIterable<SourceItem | readonly SourceItem[]>;
}
export interface SinkContext<S extends Settings> extends TaskContext<S> {
    /**
     * Reports a record of the current `write` that the destination will never take. It resolves once the dead letter is in Kafka. With
     * `errors.tolerance=none` it rejects: let that error end `write`. The worker adds topic, partition and offset to the message.
     */
    readonly reject: (record: SinkRecord, error: Error) => Promise<void>;
    /** Says during `write` that a record is safe, with all before it in its partition. If `write` then throws, they do not come again. */
    readonly done: (record: SinkRecord) => void;
}
export interface AssignedPartition extends TopicPartition {
    /** Changes when the topic is deleted and made again. Stored offsets are void then. */
    readonly topicId?: string | undefined;
}
/** The worker makes one call at a time. If a call throws, the task starts again from the committed offsets. */
export interface SinkWriter {
    /** Resolves when the records are safe, except for those that `firstHeld` names. No more records are read meanwhile. */
    write(records: readonly SinkRecord[]): Promise<void>;
    /** Runs about once a second, for work by the clock. */
    tick?(): Promise<void>;
    /** The lowest offset that `write` has taken, and that is not safe yet. The worker commits only up to it. */
    firstHeld?(partition: TopicPartition): number | undefined;
    /** A destination that stores offsets returns the next offset to read. The other partitions start at the group's offsets. */
    assigned?(partitions: readonly AssignedPartition[]): Promise<readonly Origin[]>;
    /** Another task gets these partitions, or this task stops. The worker has committed up to `firstHeld`: drop what is held. */
    revoked?(partitions: readonly TopicPartition[]): Promise<void>;
    /** Always runs last, also after a failure. */
    close?(): Promise<void>;
}
export interface Sink<S extends Settings = Settings> extends Connector<S> {
    readonly kind: 'sink';
    open(context: SinkContext<S>): SinkWriter | Promise<SinkWriter>;
    /** A destination that stores offsets must forget them here. A user is changing the offsets of the stopped connector. */
    forgetOffsets?(context: TaskContext<S>, partitions: readonly TopicPartition[] | 'all'): Promise<void>;
}
/** Both methods throw for bad data. The worker adds where the record is. */
export interface Codec {
    /** A string is written as UTF-8. */
    encode(value: Value, schema: Schema | undefined, topic: string): Uint8Array | string | null;
    decode(bytes: Buffer | null, topic: string): Data;
}
export interface Converter<S extends Settings = Settings> extends Named, Configurable<S> {
    readonly kind: 'converter';
    create(settings: ValuesOf<S>, part: 'key' | 'value' | 'header'): Codec;
}
export interface Transform<S extends Settings = Settings> extends Named, Configurable<S> {
    readonly kind: 'transformation';
    /** The function returns a changed copy, or null to drop the record. */
    create(settings: ValuesOf<S>): (record: ConnectRecord) => ConnectRecord | null;
}
export interface Predicate<S extends Settings = Settings> extends Named, Configurable<S> {
    readonly kind: 'predicate';
    create(settings: ValuesOf<S>): (record: ConnectRecord) => boolean;
}
export type Plugin = Source | Sink | Converter | Transform | Predicate;
export declare function defineSource<S extends Settings>(source: Omit<Source<S>, 'kind'>): Source<S>;
/** A sink that keeps nothing between batches needs only `write`. */
export interface PlainSink<S extends Settings> extends Connector<S> {
    write(records: readonly SinkRecord[], context: SinkContext<S>): Promise<void>;
}
export declare function defineSink<S extends Settings>(sink: Omit<Sink<S>, 'kind'> | PlainSink<S>): Sink<S>;
export declare function defineConverter<S extends Settings>(converter: Omit<Converter<S>, 'kind'>): Converter<S>;
export declare function defineTransform<S extends Settings>(transform: Omit<Transform<S>, 'kind'>): Transform<S>;
export declare function definePredicate<S extends Settings>(predicate: Omit<Predicate<S>, 'kind'>): Predicate<S>;
export {};
