/** Defines the stores of processors. List a definition in the option `stores`, and open it with the processor's context. */
import { type Duration } from '../duration.js';
import { type StoreDefinition, type TimerDefinition } from '../operators/processor.js';
import { type Serde } from '../serdes.js';
import { type KeyValueStore, type SessionStore, type WindowStore } from '../stores/typed-stores.js';
import type { Clock } from '../topology/plan.js';
interface Serdes<K, V> {
    readonly key?: Serde<K>;
    readonly value?: Serde<V>;
}
export declare function keyValueStore<K = string, V = string>(name: string, options?: Serdes<K, V>): StoreDefinition<KeyValueStore<K, V>>;
/** A window vanishes when the store gets a window that starts `retention` later. */
export declare function windowStore<K = string, V = string>(name: string, options: Serdes<K, V> & {
    readonly size: Duration;
    readonly retention: Duration;
}): StoreDefinition<WindowStore<K, V>>;
/** A session vanishes when the store gets a session that ends `retention` later. */
export declare function sessionStore<K = string, V = string>(name: string, options: Serdes<K, V> & {
    readonly retention: Duration;
}): StoreDefinition<SessionStore<K, V>>;
/** A key-value store that has the time of each key's timer as a `long`. */
export declare function timerStore<K = string>(name: string, options: {
    readonly clock: Clock;
    readonly key?: Serde<K>;
}): TimerDefinition<K>;
export {};
