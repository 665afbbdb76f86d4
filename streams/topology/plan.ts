/** What the DSL builds and what tasks run. A plan knows no application id and no number of partitions. */
import type { Place } from '../errors.ts'
import type { Packed } from '../packed.ts'
import type { Encoder, Format, Serde } from '../serdes.ts'
import type { Order } from './order.ts'

export interface Topology {
  /** In Java's order. */
  readonly subtopologies: readonly Subtopology[]
  readonly globalTables: readonly GlobalTablePlan[]
  /** The text that Java prints for the same topology. */
  describe(): string
}

/** Each partition of its topics is one task. */
export interface Subtopology {
  readonly id: number
  /** A node comes before its children. */
  readonly nodes: readonly TopologyNode[]
  /** In the order in which they pass on their held updates. */
  readonly stores: readonly StorePlan[]
  /** The topics of each list meet in a join, so they need the same number of partitions. Lists may overlap. */
  readonly copartitioned: readonly (readonly TopicPlan[])[]
  readonly order: Order
  /** The order of an application whose offsets come from release 0.4. */
  readonly formerOrder: Order
  readonly lineages: ReadonlyMap<StorePlan, Lineage>
}

/** What fills a store. */
export interface Lineage {
  /** The input and repartition topics whose records reach it. */
  readonly topics: readonly TopicPlan[]
  /** Those that it needs from their start: all before a table's sum, and those of captured tables. */
  readonly wholeTopics: readonly TopicPlan[]
  /** A hash of the kinds of the steps before it, without their names and functions. */
  readonly fingerprint: string
}

/** The rows of the store are the records of the topic, byte for byte. The source has one topic and no children. */
export interface GlobalTablePlan {
  readonly source: SourceNode
  readonly store: StorePlan
}

export interface TopicPlan {
  /** In Kafka, a repartition topic has the application's id and a dash before this name. */
  readonly name: string
  readonly isRepartition: boolean
  /** The number that the user has chosen for a repartition topic. */
  readonly partitions?: number | undefined
}

export interface Header {
  readonly key: string
  readonly value: Buffer | null
}

export interface StreamRecord<K = unknown, V = unknown> {
  readonly key: K
  readonly value: V
  readonly timestamp: number
  readonly headers: readonly Header[]
}

export type TopologyNode = SourceNode | ProcessorNode | AsyncNode | SinkNode

export type LastRecord = Place & Pick<StreamRecord, 'headers'> & { readonly value: Buffer }

export interface SourceNode {
  readonly kind: 'source'
  readonly name: string
  readonly children: readonly string[]
  readonly topics: readonly TopicPlan[]
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  /** Replaces the timestamp that the record has in Kafka. A tombstone gets the time of its partition instead. */
  readonly timestamp?: ((record: StreamRecord) => number) | undefined
  /** Set if `builder.table` reads the topic. */
  readonly table?: 'plain' | 'captured' | undefined
  /** Gets the last value of each partition of a topic when the application starts, the newest first. */
  readonly preview?: ((last: readonly LastRecord[]) => void) | undefined
  /** Gets the records that release 0.6 has processed. They reach no step. */
  readonly recall?:
    | ((rowsOf: (store: string) => Rows, topic: string, record: StreamRecord) => void)
    | undefined
}

export interface ProcessorNode {
  readonly kind: 'processor'
  readonly name: string
  readonly children: readonly string[]
  /** Runs each time that a task starts, once its stores are restored. Parents start first. It must not forward records. */
  start(context: NodeContext): Step
}

/** Replaces the value of each record. The records keep their order. */
export interface AsyncNode {
  readonly kind: 'async'
  readonly name: string
  readonly children: readonly string[]
  readonly concurrency: number
  readonly timeoutMs: number
  map(record: StreamRecord, signal: AbortSignal): unknown
}

export interface SinkNode {
  readonly kind: 'sink'
  readonly name: string
  readonly topic: TopicPlan | ((record: StreamRecord) => string)
  readonly key: Encoder
  readonly value: Encoder
  /** Only for a fixed topic. Default: the hash of the key's bytes. */
  readonly partition?: ((record: StreamRecord, partitionCount: number) => number | undefined) | undefined
}

export interface Step {
  /** The task catches an error, adds the node and the input record to its message, and follows `onError`. */
  process(record: StreamRecord): void
  /** Stores are closed by now. */
  close?(): void
}

export type Clock = 'stream' | 'wall'

export interface NodeContext {
  /** Such as `1_0`: the sub-topology and the partition. */
  readonly taskId: string
  /** False if the user wants every update of a table. */
  readonly holdsUpdates: boolean
  /** Gives the record to each child in turn, or only to the named child. */
  readonly forward: (record: StreamRecord, child?: string) => void
  /** A store of this sub-topology, or of a global table. */
  rows(store: string): Rows
  /** The input record in hand. A scheduled call has none. */
  place(): Place | undefined
  /** Stream time is the latest timestamp that the task has read, or -1. */
  now(clock: Clock): number
  /** Java's punctuation. Returns the function that cancels it. */
  schedule(intervalMs: number, clock: Clock, call: (nowMs: number) => void): () => void
  /**
   * A whole number that only grows, and starts at -1. It is committed with the offsets, as Java's processor metadata, so it outlives
   * the task. All nodes of a task get the same object for a name. All names of a task must fit into 2,500 bytes.
   * A name that begins with @ is not carried on: each owner of the task must set it again.
   */
  mark(name: string): { value: number }
  /** For each input, the names of the marks at the offset where the task has started. */
  readonly committedMarks: readonly ReadonlySet<string>[]
  /** Whether a table may pass on only the last update of a key. Later steps that depend on order get every update. */
  readonly mayHold: boolean
  /** The time that closes the node's windows. It is kept in the mark of that name. If the offsets have no marks, it starts at `leastMs`. */
  clock(name: string | undefined, leastMs?: number): WindowClock
  /** Counts a record that the node leaves out, and warns at times. */
  drop(why: DropReason | 'unmatched'): void
  /** Counts a record that a left join passes on without a partner. */
  countUnmatched(): void
  /** The message follows the name of the step. If its text varies, `subject` says what the operator accepts with its token. */
  warn(message: string, subject?: string): void
  /** Stops the application, unless `accept.warnings` has the token of `subject`. */
  refuse(message: string, subject: string): void
  /** Whether `onError` lets the application go on. */
  readonly skipsFailures: boolean
  /** Follows `onError` as if the step had thrown. If it returns, the step may go on. */
  fail(error: unknown): void
  /** Calls `portion` until it returns false. Between the calls, the task may commit, and takes no record. */
  defer(portion: () => boolean): void
  /** Calls `listener` when records have moved all these clocks. It gets the earliest of their times. */
  onClocks(names: readonly string[], listener: (nowMs: number) => void): void
}

export interface WindowClock {
  nowMs(): number
  /** Takes the timestamp of a record, and returns the time after it. */
  see(timestamp: number): number
  /** If the clock follows the watermark, it also moves between the node's records. It then closes what is due. */
  watch(waiting: Waiting): void
}

/** Results that wait for a clock. */
export interface Waiting {
  /** The time at which the first one is due. Without `isExact`, the answer is cheap and may be too early. */
  readonly dueMs: (isExact: boolean) => number
  readonly close: () => void
}

/** `expired`: a join needs a window that its store has deleted. Such a record counts as late. */
export type DropReason = 'late' | 'expired' | 'null'

/** A row is the same as its record in the changelog. */
export interface Row {
  readonly key: Packed
  readonly value: Packed
  readonly timestamp: number
}

/** Both kinds of scans include their bounds. They read in pages, so a caller may change rows meanwhile. */
export interface ReadableRows {
  get(key: Packed): Row | undefined
  /** In the order of the keys' bytes. */
  range(from?: Packed, to?: Packed): Iterable<Row>
  /** In the order of `timeOf`, then of the keys. */
  between(fromMs: number, toMs: number): Iterable<Row>
}

export type QueriedRows = Pick<ReadableRows, 'get' | 'range'>

export interface Rows extends ReadableRows {
  /** null deletes the row. `cause` is the record whose timestamp and headers a held update keeps. */
  put(key: Packed, value: Packed | null, timestamp: number, cause?: StreamRecord): void
  /** Rows whose `timeOf` is earlier vanish without tombstones, because the changelog has its own retention. The call is cheap. */
  expire(beforeMs: number): void
  readonly expiredBeforeMs: number
  /** The latest `timeOf` among the rows, or -1. */
  latestMs(): number
  /**
   * Java's record cache: `listener` gets only the last update of each key, before the next commit or when memory is short. A row that
   * was added and deleted meanwhile gives no call. Returns false if the user wants every update. `listener` is then never called.
   */
  hold(listener: (update: HeldUpdate) => void): boolean
}

export interface HeldUpdate {
  readonly key: Packed
  readonly row: Row | undefined
  /** The row before the first of the held updates. */
  readonly former: Row | undefined
  /** These two come from the `cause` of the last update. */
  readonly timestamp: number
  readonly headers: readonly Header[]
}

export interface StorePlan {
  /** The changelog is APPLICATION-NAME-changelog. */
  readonly name: string
  /** False if the name has a number that changes with the topology. */
  readonly isNamed: boolean
  /** The user has not asked for it, and it only keeps records from passing twice. So it may start empty, and is no change of the topology. */
  readonly isImplicit?: boolean | undefined
  /** Such as "windows of 300000 ms". Stored rows of another shape mean that the topology has changed. */
  readonly shape: string
  /** Names the serdes of keys and values, as far as they are ours. */
  readonly formats?: readonly [Format, Format] | undefined
  /** The serdes whose bytes are in the rows. With `comparesValues`, the store compares stored values with new ones, as it does keys. */
  readonly serdes?:
    | { readonly key: Encoder; readonly value: Encoder; readonly comparesValues?: boolean }
    | undefined
  /** With it, the changelog is compacted and also deletes old records. */
  readonly retentionMs?: number | undefined
  /** The time of a row, for `between` and `expire`. */
  readonly timeOf?: ((row: Row) => number) | undefined
  /** Each record of the changelog gets these headers, except for tombstones. */
  readonly changelogHeaders?: readonly Header[] | undefined
  /** Undefined for a store that only its operator understands. */
  readonly query?: StoreQuery | undefined
}

export interface StoreQuery {
  readonly hasWindows: boolean
  /** The serde of the key without its window. */
  readonly key: Serde<unknown>
  /** The row of this key, or its windows that start between the two times, or its sessions that touch them. */
  rowsOf(rows: QueriedRows, key: Packed, fromMs: number, toMs: number): Iterable<Row>
  entryOf(row: Row): StoreEntry
}

export interface StoreEntry<K = unknown, V = unknown> {
  readonly key: K
  readonly value: V
  readonly timestamp: number
  /** Only in stores of windows and sessions. */
  readonly start?: number
  readonly end?: number
}

export function topicName(applicationId: string, { name, isRepartition }: TopicPlan): string {
  return isRepartition ? `${applicationId}-${name}` : name
}

/** The repartition topic between a captured topic and its table. */
export function rowsTopicOf(topic: string): TopicPlan {
  return { name: `${topic}-rows-repartition`, isRepartition: true }
}

export function changelogName(applicationId: string, { name }: StorePlan): string {
  return `${applicationId}-${name}-changelog`
}

export function sourcesOf({ nodes }: Subtopology): TopicPlan[] {
  return nodes.flatMap((node) => (node.kind === 'source' ? node.topics : []))
}

/** Leaves out the topics that a function chooses. */
export function sinksOf({ nodes }: Subtopology): TopicPlan[] {
  return nodes.flatMap((node) => (node.kind === 'sink' && typeof node.topic === 'object' ? node.topic : []))
}

export function checkTopology(topology: Topology): Topology {
  if (Array.isArray(topology?.subtopologies)) return topology
  throw new TypeError('The first argument must be a topology. Write builder.build().')
}
