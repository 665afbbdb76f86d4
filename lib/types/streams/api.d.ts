/// <reference types="node" />
/** What applications get from `brokerkit/streams`. After a change, run `npm run generate`. */
export type { Processor, ProcessorContext, RecordDetails, StoreDefinition, TimerDefinition, Timers, ValueProcessorContext, } from './operators/processor.js';
export { bytes, double, int, json, type JsonOptions, long, type Serde, sessionWindowed, text, timeWindowed, type Windowed, } from './serdes.js';
export type { KeyValueStore, SessionStore, WindowEntry, WindowStore } from './stores/typed-stores.js';
export { type SourceOptions, StreamsBuilder, type TableOptions } from './dsl/builder.js';
export { captured, type CapturedOptions } from './dsl/captured.js';
export type { CogroupedKStream, SessionCogroup, WindowedCogroup } from './dsl/cogrouped-stream.js';
export type { KGroupedStream, SessionWindowedKStream, TimeWindowedKStream } from './dsl/grouped-stream.js';
export type { Named, SerdeOptions, StoreOptions } from './dsl/options.js';
export { keyValueStore, sessionStore, timerStore, windowStore } from './dsl/store-definitions.js';
export type { AsyncOptions, GlobalJoinOptions, KeyValue, KStream, ProcessOptions, StreamJoinOptions, } from './dsl/stream.js';
export type { ForeignKeyOptions, GlobalKTable, KGroupedTable, KTable } from './dsl/table.js';
export type { SessionOptions, SlidingOptions, WindowOptions } from './dsl/windows.js';
export type { Duration } from './duration.js';
export { type Place, StoreUnavailableError, StreamsError } from './errors.js';
export { type ClusterStoreView, KafkaStreams, type StreamsStatus } from './kafka-streams.js';
export type { RestoreProgress, StreamsConfig } from './runtime/settings.js';
export type { Delay } from './runtime/running-task.js';
export type { TaskStatus } from './runtime/task-set.js';
export type { StoreView, TimeRange } from './state/store-view.js';
export type { BadRecordCounts, OnError } from './tasks/bad-records.js';
export { TestDriver, type TestDriverOptions, type TestInput, type TestOutput } from './test-driver.js';
export type { Header, StoreEntry, StreamRecord, Topology } from './topology/plan.js';
