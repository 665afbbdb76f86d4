/** Defines the stores of processors. List a definition in the option `stores`, and open it with the processor's context. */
import { type Duration, msOf } from '../duration.ts'
import { checkClock, type StoreDefinition, type TimerDefinition } from '../operators/processor.ts'
import { internal, internalKey, long, type Serde } from '../serdes.ts'
import type { Codec } from '../stores/fields.ts'
import { keyValueLayout, sessionLayout, type StoreSpec, windowLayout } from '../stores/layouts.ts'
import {
  type KeyValueStore,
  openKeyValueStore,
  openSessionStore,
  openWindowStore,
  type SessionStore,
  type WindowStore,
} from '../stores/typed-stores.ts'
import { checkName } from '../topology/graph.ts'
import type { Clock } from '../topology/plan.ts'
import { settingsOf } from './options.ts'

interface Serdes<K, V> {
  readonly key?: Serde<K>
  readonly value?: Serde<V>
}

function specOf(
  method: string,
  name: string,
  options: object | undefined,
  known: readonly string[],
): StoreSpec {
  const { key = internalKey, value = internal } = settingsOf(method, options, ['key', ...known])
  return { name: checkName(name, 'The name of a store'), isNamed: true, key, value }
}

export function keyValueStore<K = string, V = string>(
  name: string,
  options?: Serdes<K, V>,
): StoreDefinition<KeyValueStore<K, V>> {
  const plan = keyValueLayout(specOf('keyValueStore', name, options, ['value']))
  return { plan, open: (context, timestamp) => openKeyValueStore(plan, context, timestamp) }
}

/** A window vanishes when the store gets a window that starts `retention` later. */
export function windowStore<K = string, V = string>(
  name: string,
  options: Serdes<K, V> & { readonly size: Duration; readonly retention: Duration },
): StoreDefinition<WindowStore<K, V>> {
  const spec = specOf('windowStore', name, options, ['value', 'size', 'retention'])
  const sizeMs = msOf(options?.size, "The window's size", 1)
  const plan = windowLayout(spec, sizeMs, msOf(options.retention, 'The retention', sizeMs))
  return { plan, open: (context, timestamp) => openWindowStore(plan, context, timestamp) }
}

/** A session vanishes when the store gets a session that ends `retention` later. */
export function sessionStore<K = string, V = string>(
  name: string,
  options: Serdes<K, V> & { readonly retention: Duration },
): StoreDefinition<SessionStore<K, V>> {
  const plan = sessionLayout(
    specOf('sessionStore', name, options, ['value', 'retention']),
    msOf(options?.retention, 'The retention', 1),
  )
  return { plan, open: (context, timestamp) => openSessionStore(plan, context, timestamp) }
}

/** A key-value store that has the time of each key's timer as a `long`. */
export function timerStore<K = string>(
  name: string,
  options: { readonly clock: Clock; readonly key?: Serde<K> },
): TimerDefinition<K> {
  const layout = keyValueLayout({ ...specOf('timerStore', name, options, ['clock']), value: long })
  return {
    plan: { ...layout, shape: 'timers', timeOf: ({ value }) => layout.values.unpack(value) as number },
    clock: checkClock(options?.clock),
    keys: layout.keys as Codec<K>,
  }
}
