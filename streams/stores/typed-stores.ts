/** The stores that a user's processor reads and writes. Each read decodes a new copy, so a changed value needs a `put`. */
import { shown, type Windowed } from '../serdes.ts'
import type { NodeContext, Row, StoreEntry } from '../topology/plan.ts'
import { LAST_MS } from './fields.ts'
import { type Layout, RetainedRows, type TimedLayout } from './layouts.ts'

export interface KeyValueStore<K, V> {
  get(key: K): V | undefined
  /** null deletes the key. */
  put(key: K, value: V | null): void
  delete(key: K): void
  /** In the order of the keys' bytes. It includes both bounds. */
  range(from?: K, to?: K): Iterable<StoreEntry<K, V>>
  all(): Iterable<StoreEntry<K, V>>
}

export type WindowEntry<K, V> = Required<StoreEntry<K, V>>

export interface WindowStore<K, V> {
  get(key: K, startMs: number): V | undefined
  /** null deletes the window. A window that is older than the retention counts as a late record. */
  put(key: K, value: V | null, startMs: number): void
  delete(key: K, startMs: number): void
  /** The key's windows that start between the two times, earliest first. */
  fetch(key: K, fromMs?: number, toMs?: number): Iterable<WindowEntry<K, V>>
  all(): Iterable<WindowEntry<K, V>>
}

export interface SessionStore<K, V> {
  get(session: Windowed<K>): V | undefined
  /** null deletes the session. A session that is older than the retention counts as a late record. */
  put(session: Windowed<K>, value: V | null): void
  delete(session: Windowed<K>): void
  /** The key's sessions that touch the span between the two times, in the order of their ends. */
  fetch(key: K, fromMs?: number, toMs?: number): Iterable<WindowEntry<K, V>>
  all(): Iterable<WindowEntry<K, V>>
}

export function checkTime(ms: unknown, what: string): number {
  if (typeof ms === 'number' && Number.isSafeInteger(ms) && ms >= 0) return ms
  throw new RangeError(`${what} is ${shown(ms)}. It must be a whole number of milliseconds since 1970.`)
}

function* entriesOf<Entry>({ query }: Layout, rows: Iterable<Row>): Iterable<Entry> {
  for (const row of rows) yield query.entryOf(row) as Entry
}

/** `timestamp` gives the time of the record in hand. */
export function openKeyValueStore<K, V>(
  layout: Layout,
  context: NodeContext,
  timestamp: () => number,
): KeyValueStore<K, V> {
  const { keys, values } = layout
  const rows = context.rows(layout.name)
  const bound = (key: K | undefined) => (key === undefined ? undefined : keys.pack(key))
  const put = (key: K, value: V | null) => rows.put(keys.pack(key), values.packNullable(value), timestamp())
  return {
    get: (key) => (values.unpackNullable(rows.get(keys.pack(key))?.value) as V | null) ?? undefined,
    put,
    delete: (key) => put(key, null),
    range: (from, to) => entriesOf(layout, rows.range(bound(from), bound(to))),
    all: () => entriesOf(layout, rows.range()),
  }
}

export function openSessionStore<K, V>(
  layout: TimedLayout,
  context: NodeContext,
  timestamp: () => number,
): SessionStore<K, V> {
  const { name, keys, values } = layout
  const retained = new RetainedRows(context, layout)
  function rowKeyOf(window: Windowed<K>): string {
    if (
      checkTime(window.start, `A start in the store ${name}`) >
      checkTime(window.end, `An end in the store ${name}`)
    )
      throw new RangeError(`The session ${shown(window)} of the store ${name} ends before it starts.`)
    return layout.rowKeyOf(window)
  }
  function put(window: Windowed<K>, value: V | null): void {
    retained.rows.put(rowKeyOf(window), values.packNullable(value), timestamp())
    if (value !== null && window.end < retained.oldestMs) context.drop('late')
    retained.advance(window.end)
  }
  return {
    get(window) {
      const row = retained.rows.get(rowKeyOf(window))
      return row === undefined || window.end < retained.oldestMs ? undefined : (values.unpack(row.value) as V)
    },
    put,
    delete: (window) => put(window, null),
    fetch(key, fromMs = 0, toMs = LAST_MS) {
      if (Number.isNaN(Math.min(fromMs, toMs)))
        throw new RangeError(
          `fetch() of the store ${name} needs times in milliseconds, but got ${shown([fromMs, toMs])}.`,
        )
      return entriesOf(layout, retained.find(keys.pack(key), fromMs, toMs))
    },
    all: () => entriesOf(layout, retained.rows.between(retained.oldestMs, LAST_MS)),
  }
}

/** A window expires by its start, so it behaves as a session that ends at its start. */
export function openWindowStore<K, V>(
  layout: TimedLayout,
  context: NodeContext,
  timestamp: () => number,
): WindowStore<K, V> {
  const store = openSessionStore<K, V>(layout, context, timestamp)
  return {
    ...store,
    get: (key, start) => store.get({ key, start, end: start }),
    put: (key, value, start) => store.put({ key, start, end: start }, value),
    delete: (key, start) => store.delete({ key, start, end: start }),
  }
}
