/** What applications get from `brokerkit/streams`. After a change, run `npm run generate`. */
export type {
  Processor,
  ProcessorContext,
  RecordDetails,
  StoreDefinition,
  TimerDefinition,
  Timers,
  ValueProcessorContext,
} from './operators/processor.ts'
export {
  bytes,
  double,
  int,
  json,
  type JsonOptions,
  long,
  type Serde,
  sessionWindowed,
  text,
  timeWindowed,
  type Windowed,
} from './serdes.ts'
export type { KeyValueStore, SessionStore, WindowEntry, WindowStore } from './stores/typed-stores.ts'
export { type SourceOptions, StreamsBuilder, type TableOptions } from './dsl/builder.ts'
export { captured, type CapturedOptions } from './dsl/captured.ts'
export type { CogroupedKStream, SessionCogroup, WindowedCogroup } from './dsl/cogrouped-stream.ts'
export type { KGroupedStream, SessionWindowedKStream, TimeWindowedKStream } from './dsl/grouped-stream.ts'
export type { Named, SerdeOptions, StoreOptions } from './dsl/options.ts'
export { keyValueStore, sessionStore, timerStore, windowStore } from './dsl/store-definitions.ts'
export type {
  AsyncOptions,
  GlobalJoinOptions,
  KeyValue,
  KStream,
  ProcessOptions,
  StreamJoinOptions,
} from './dsl/stream.ts'
export type { ForeignKeyOptions, GlobalKTable, KGroupedTable, KTable } from './dsl/table.ts'
export type { SessionOptions, SlidingOptions, WindowOptions } from './dsl/windows.ts'

export type { Duration } from './duration.ts'
export { type Place, StoreUnavailableError, StreamsError } from './errors.ts'
export { type ClusterStoreView, KafkaStreams, type StreamsStatus } from './kafka-streams.ts'
export type { RestoreProgress, StreamsConfig } from './runtime/settings.ts'
export type { Delay } from './runtime/running-task.ts'
export type { TaskStatus } from './runtime/task-set.ts'
export type { StoreView, TimeRange } from './state/store-view.ts'
export type { BadRecordCounts, OnError } from './tasks/bad-records.ts'
export { TestDriver, type TestDriverOptions, type TestInput, type TestOutput } from './test-driver.ts'
export type { Header, StoreEntry, StreamRecord, Topology } from './topology/plan.ts'
