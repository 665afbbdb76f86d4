/**
 * The five kinds of plugins. Built-in plugins and the files of `plugin.path` have the same form. The worker loads every definition,
 * so a connector imports its driver only when a task starts.
 */
import type { ConnectRecord, Data, Flat, Position, Schema, SinkRecord, SourceRecord, TopicPartition, Value } from './data.js';
import type { Cleanup } from '../../client/admin/cleanup.js';
import type { Configurable, Problem, Properties, Settings, ValuesOf } from './settings.js';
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
    /** Says why the connector cannot exist beside another connector of this plugin. */
    conflict?(own: ValuesOf<S>, other: ValuesOf<S>, otherName: string): Problem | undefined;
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
    /** Shows a warning in the task's status and in the log. It stays until the task ends, or the same subject comes without a text. */
    readonly flag: (subject: string, text: string | undefined) => void;
    /** Like `flag`, for harm that is done. The warning outlasts the task, until a user dismisses it. */
    readonly reportLoss: (subject: string, text: string) => void;
    /** Marks a wait until the result is disposed. A task that waits for long counts as stalled. `what` follows "waits for". */
    readonly waitsFor: (what: string) => Disposable;
}
export interface TopicSize {
    readonly name: string;
    readonly id: string;
    readonly partitions: number;
}
export interface TopicFacts extends TopicSize {
    /** Undefined without the permission DescribeConfigs. */
    readonly cleanup: Cleanup | undefined;
    /** The connector's `topic.creation.*` keys set its cleanup policy or its retention. */
    readonly isCleanupChosen: boolean;
}
export interface KeyPreview {
    /** After the transforms. */
    readonly topic: string;
    /** Changes when equal keys get other bytes. Undefined if the transforms replace the key. */
    readonly format: string | undefined;
}
/** A place in each partition of a topic. A missing offset is 0, and an id of null fits any topic. */
export interface TopicMark {
    readonly id: string | null;
    readonly offsets: readonly number[];
}
export interface Swept {
    /** Where the next sweep can begin. */
    readonly mark: TopicMark;
    /** Why rows may be left: the task may not read the topic, records are gone, or some keys do not get their bytes again. */
    readonly missed: 'permission' | 'records' | 'keys' | undefined;
}
export type Sweep = AsyncGenerator<SourceRecord[], Swept>;
/** It gets a key as the converter reads it. */
export type DeleteOf = (key: Value) => SourceRecord[];
/** For a source whose topics are copies of tables. */
export interface SourceTopics {
    /** Creates the topic unless it exists. It gets the settings of `cleanup`, unless the user has chosen its cleanup. */
    create(topic: string, cleanup?: Properties): Promise<void>;
    /** Leaves out the topics that do not exist. */
    describe(topics: readonly string[]): Promise<TopicFacts[]>;
    /** Like `describe`, but it needs no permission to read their settings. */
    sizes(names: readonly string[]): Promise<TopicSize[]>;
    isEmpty(topic: string): Promise<boolean>;
    /** Deletes all records of the topic, or says whether a missing permission or the cleanup policy prevents that. */
    empty(topic: string): Promise<'done' | 'permission' | 'policy'>;
    /** Yields the deletes for all keys that have a row in the records after the mark. The source must yield each array at once. */
    sweep(topic: string, since: TopicMark, deleteOf: DeleteOf): Sweep;
    /**
     * Writes the tombstone of a made-up key with this header, behind all yielded records. Nothing is written if the settings or the
     * transforms let no tombstone through.
     */
    announce(keySchema: Schema, deleteOf: DeleteOf, header: {
        key: string;
        value: string;
    }): Promise<void>;
    /**
     * Writes the transformed records to this topic instead of their own, as plain JSON and outside the task's transaction. If some can
     * never get there, it resolves with a sentence that says why.
     */
    setAside(topic: string, records: AsyncIterable<ConnectRecord>): Promise<string | undefined>;
    /** Passes the record with a made-up key through the transforms and the key converter. Undefined if they drop or refuse it. */
    previewKey(record: ConnectRecord): Promise<KeyPreview | undefined>;
}
export interface SourceContext<S extends Settings> extends TaskContext<S> {
    /** The offsets that were stored when the task started. */
    readonly offsets: {
        get(partition: Flat): Flat | undefined;
        all(): readonly Position[];
    };
    /** Resolves with those of the topics that have ever had a record. */
    readonly filledTopics: (topics: readonly string[]) => Promise<string[]>;
    readonly topics: SourceTopics;
    /** The listener gets a position once it is stored, with all records before it. The source's system may then forget those records. */
    readonly onStored: (listener: (position: Position) => void) => void;
    /** Reports input that cannot become a record. With `errors.tolerance=none` it throws. The message must say where the input is. */
    readonly reject: (error: Error) => void;
}
/** A position without a record moves only the offset. The position that a source gave last is stored after those of other partitions. */
export type SourceItem = SourceRecord | Position;
export interface SnapshotRequest {
    readonly tables: readonly string[];
    /** The user has emptied their copies. */
    readonly areEmptied: boolean;
    /** The user wants no snapshot, and confirms that the copies are right. */
    readonly areConfirmed?: true;
}
export interface Source<S extends Settings = Settings> extends Connector<S> {
    readonly kind: 'source';
    /** Whether the source goes on exactly after a stored offset. `exactly.once.support=required` asks this. */
    isExact?(settings: ValuesOf<S>): boolean;
    /** Whether records without a key go to partition 0, so that they stay in order. */
    keepsOrder?(settings: ValuesOf<S>): boolean;
    /** The bytes of log that the source's system keeps for this connector. The worker also asks while no task runs. */
    retainedBytes?(context: TaskContext<S>): Promise<number | undefined>;
    /** The positions that make the next task read these tables again. Throws for a table that the source does not have. */
    snapshotRequests?(settings: ValuesOf<S>, stored: readonly Position[], request: SnapshotRequest): Position[];
    /**
     * The worker asks for the next item only when Kafka has room. An array is faster than single items, and no transaction ends inside
     * an array. If `read` throws, the task starts again from the stored offsets. If it returns, the task rests. If an error has
     * `isLasting: true`, and another try would repeat records, the task waits for a restart by hand.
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
    /**
     * Rejects if another task may have the records by now: let that error end `write`. Await it before each step that cannot be undone.
     * It also commits what is `done`. The worker calls it before each `write`.
     */
    readonly checkOwner: () => Promise<void>;
}
export interface AssignedPartition extends TopicPartition {
    /** Changes when the topic is deleted and made again. Stored offsets are void then. */
    readonly topicId?: string | undefined;
    /** The offset that the group has committed. Only a writer with `needsWholeTopics` gets it. */
    readonly groupOffset?: number | undefined;
    /** The group's offset comes from a tool, or from a sink without `storesOffsets`. Stored offsets may be outdated then. */
    readonly hasForeignCommit?: boolean;
}
export interface StoredOffset extends TopicPartition {
    readonly offset: number;
    /** Of the record before the offset. With it, the worker notices a topic that was restored to an earlier moment. */
    readonly lastTimestamp?: number | undefined;
}
/** The worker makes one call at a time. If a call throws, the task starts again from the committed offsets. */
export interface SinkWriter {
    /** The most records for the first `write`, if the destination may be slow. Later batches follow its speed. */
    readonly firstBatchRecords?: number;
    /** The destination takes a late write of a former owner. The task then warns if it has frozen during a write. */
    readonly takesLateWrites?: boolean;
    /** The destination is a copy. A topic that has lost its first records before the first start gets a warning. */
    readonly needsWholeTopics?: boolean;
    /** The task marks its commits, the first one before it writes. `assigned` then learns of commits that lack the mark. */
    readonly storesOffsets?: boolean;
    /** A tombstone deletes a row. The task warns of a topic's lost beginning, and of tombstones that compaction may have removed unread. */
    readonly appliesDeletes?: boolean;
    /** Whether the destination is wrong if a captured table's rows get no deletes. The task then stops. Default: `appliesDeletes`. */
    mindsTruncation?(hasKeys: boolean): boolean;
    /** Resolves when the records are safe, except for those that `firstHeld` names. No more records are read meanwhile. */
    write(records: readonly SinkRecord[]): Promise<void>;
    /** Runs about once a second, for work by the clock. */
    tick?(): Promise<void>;
    /** The lowest offset that `write` has taken, and that is not safe yet. The worker commits only up to it. */
    firstHeld?(partition: TopicPartition): number | undefined;
    /** A destination that stores offsets returns the next offset to read. The other partitions start at the group's offsets. */
    assigned?(partitions: readonly AssignedPartition[]): Promise<readonly StoredOffset[]>;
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
/**
 * `encode` and `decode` throw for bad data. The worker adds where the record is. What they need from the network comes from a `prepare`
 * method, which the worker awaits first. If that rejects, the task fails, also with `errors.tolerance=all`.
 */
export interface Codec {
    /** A string is written as UTF-8. */
    encode(value: Value, schema: Schema | undefined, topic: string): Uint8Array | string | null;
    decode(bytes: Buffer | null, topic: string): Data;
    /** Runs before each `encode`. Return undefined if there is nothing to wait for. */
    prepareEncode?(value: Value, schema: Schema | undefined, topic: string): Promise<void> | undefined;
    /** Runs before the keys or values of a batch are decoded. */
    prepareDecode?(all: readonly (Buffer | null)[]): Promise<void>;
}
export interface ConverterContext extends Pick<TaskContext<Settings>, 'signal' | 'flag' | 'waitsFor'> {
    /** The converter's keys, without their prefix. */
    readonly properties: Properties;
    readonly workerProperties: Properties;
    /** The keys with which the task connects to Kafka. */
    readonly clientProperties: Properties;
    /** Only built-in plugins get the records. They also take numbers with more digits than a JavaScript number has. */
    readonly keepsDigits?: boolean;
}
export interface Converter<S extends Settings = Settings> extends Named, Configurable<S> {
    readonly kind: 'converter';
    /** A worker always passes the context. */
    create(settings: ValuesOf<S>, part: 'key' | 'value' | 'header', context?: ConverterContext): Codec;
}
export interface Transform<S extends Settings = Settings> extends Named, Configurable<S> {
    readonly kind: 'transformation';
    /** The function returns a changed copy, or null to drop the record. `warn` writes to the task's log. */
    create(settings: ValuesOf<S>, warn?: (message: string) => void): (record: ConnectRecord) => ConnectRecord | null;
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
