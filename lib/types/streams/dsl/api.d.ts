/** The public names of the DSL. */
export type { Processor, ProcessorContext, RecordDetails, StoreDefinition, TimerDefinition, Timers, ValueProcessorContext, } from '../operators/processor.js';
export { bytes, double, int, json, type JsonOptions, long, type Serde, sessionWindowed, text, timeWindowed, type Windowed, } from '../serdes.js';
export type { KeyValueStore, SessionStore, WindowEntry, WindowStore } from '../stores/typed-stores.js';
export { type SourceOptions, StreamsBuilder, type TableOptions } from './builder.js';
export { captured, type CapturedOptions } from './captured.js';
export type { CogroupedKStream, SessionCogroup, WindowedCogroup } from './cogrouped-stream.js';
export type { KGroupedStream, SessionOptions, SessionWindowedKStream, TimeWindowedKStream, WindowOptions, } from './grouped-stream.js';
export type { Named, SerdeOptions, StoreOptions } from './options.js';
export { keyValueStore, sessionStore, timerStore, windowStore } from './store-definitions.js';
export type { AsyncOptions, GlobalJoinOptions, KeyValue, KStream, ProcessOptions, StreamJoinOptions, } from './stream.js';
export type { ForeignKeyOptions, GlobalKTable, KGroupedTable, KTable } from './table.js';
export type { SlidingOptions } from './windows.js';
