import { type Duration } from '../duration.js';
import { type Place } from '../errors.js';
import { type DuePlan } from '../stores/due-rows.js';
import { type Codec } from '../stores/fields.js';
import type { Clock, Header, NodeContext, Step, StorePlan, StreamRecord } from '../topology/plan.js';
import { type UserFunction } from './user-functions.js';
/** The result of `keyValueStore`, `windowStore` or `sessionStore`. */
export interface StoreDefinition<Store> {
    readonly plan: StorePlan;
    open(context: NodeContext, timestamp: () => number): Store;
}
/** The result of `timerStore`. */
export interface TimerDefinition<K> {
    readonly plan: DuePlan;
    readonly clock: Clock;
    readonly keys: Codec<K>;
}
export type Definition = StoreDefinition<unknown> | TimerDefinition<unknown>;
/** Each key has at most one timer, which fires once. */
export interface Timers<K> {
    /** Replaces the key's timer. */
    set(key: K, atMs: number): void;
    get(key: K): number | undefined;
    cancel(key: K): void;
}
/** By default, a record has the timestamp and the headers of the record in hand, or the time of the scheduled call or the timer. */
export interface RecordDetails {
    readonly timestamp?: number;
    readonly headers?: readonly Header[];
}
interface TaskContext {
    /** Such as `1_0`: the sub-topology and the partition. */
    readonly taskId: string;
    readonly store: <Store>(definition: StoreDefinition<Store>) => Store;
    /** Timers survive a crash. Call this once for each definition, when the processor starts. */
    readonly timers: <K>(definition: TimerDefinition<K>, onTimer: (key: K, atMs: number) => void) => Timers<K>;
    /** Java's punctuation. Returns the function that cancels it. */
    readonly schedule: (interval: Duration, clock: Clock, call: (nowMs: number) => void) => () => void;
    /** Stream time is the latest timestamp that the task has read, or -1. */
    readonly now: (clock: Clock) => number;
    /** Where the input record in hand is in Kafka. */
    readonly place: () => Place | undefined;
}
export interface ProcessorContext<K, V> extends TaskContext {
    readonly forward: (record: {
        readonly key: K;
        readonly value: V;
    } & RecordDetails) => void;
}
export interface ValueProcessorContext<V> extends TaskContext {
    /** The record gets the key of the record in hand, or of the timer. */
    readonly forward: (value: V, details?: RecordDetails) => void;
}
type Handler<K, V> = (value: V, key: K, record: StreamRecord<K, V>) => void;
export type Processor<K, V> = Handler<K, V> | {
    readonly process: Handler<K, V>;
    readonly close?: () => void;
};
export declare function checkClock(clock: unknown): Clock;
export declare class ProcessorStep implements Step {
    #private;
    readonly close: () => void;
    constructor(context: NodeContext, method: 'process' | 'processValues', start: UserFunction, definitions: readonly Definition[]);
    /** Due timers fire first, because the record could otherwise replace a timer whose time has passed. */
    process(record: StreamRecord): void;
}
export {};
