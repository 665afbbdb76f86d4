/** The public names of the DSL. */
export type {
  Processor,
  ProcessorContext,
  RecordDetails,
  StoreDefinition,
  TimerDefinition,
  Timers,
  ValueProcessorContext,
} from '../operators/processor.ts'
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
} from '../serdes.ts'
export type { KeyValueStore, SessionStore, WindowEntry, WindowStore } from '../stores/typed-stores.ts'
export { type SourceOptions, StreamsBuilder, type TableOptions } from './builder.ts'
export { captured, type CapturedOptions } from './captured.ts'
export type { CogroupedKStream, SessionCogroup, WindowedCogroup } from './cogrouped-stream.ts'
export type {
  KGroupedStream,
  SessionOptions,
  SessionWindowedKStream,
  TimeWindowedKStream,
  WindowOptions,
} from './grouped-stream.ts'
export type { Named, SerdeOptions, StoreOptions } from './options.ts'
export { keyValueStore, sessionStore, timerStore, windowStore } from './store-definitions.ts'
export type {
  AsyncOptions,
  GlobalJoinOptions,
  KeyValue,
  KStream,
  ProcessOptions,
  StreamJoinOptions,
} from './stream.ts'
export type { ForeignKeyOptions, GlobalKTable, KGroupedTable, KTable } from './table.ts'
export type { SlidingOptions } from './windows.ts'
