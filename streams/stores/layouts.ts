/**
 * The three kinds of stores, with the keys of Java's changelogs. A row's value is only the serde's bytes.
 *
 *     key-value   key
 *     window      key, start (8 bytes), sequence (4 bytes; 0 except in joins)
 *     session     key, end (8 bytes), start (8 bytes)
 */
import type { Packed } from '../packed.ts'
import { formatOf, type Serde, type Windowed } from '../serdes.ts'
import { tokenOf } from '../topology/lineage.ts'
import type { NodeContext, Row, Rows, StorePlan, StoreQuery } from '../topology/plan.ts'
import { Codec, int32, int64, LAST_MS, timeAt, timeBound } from './fields.ts'

export interface StoreSpec {
  readonly name: string
  readonly isNamed: boolean
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
}

/** `K` is the whole key, with its window if it has one. */
export interface Layout<K = unknown> extends StorePlan {
  /** For the key without its window. */
  readonly keys: Codec
  readonly values: Codec
  readonly query: StoreQuery
  rowKeyOf(key: K): Packed
  keyOf(rowKey: Packed): K
  /** Replaces the timestamp of a row in results. */
  timestampOf?(key: K): number
  /** How long windows stay beyond their retention, because a join looks them up. */
  extraMs?: number
}

export interface TimedLayout extends Layout<Windowed<unknown>> {
  readonly retentionMs: number
}

function basicsOf({ name, isNamed, key, value }: StoreSpec) {
  return {
    name,
    isNamed,
    formats: [formatOf(key), formatOf(value)] as const,
    serdes: { key, value },
    keys: new Codec(name, key),
    values: new Codec(name, value),
  }
}

export function keyValueLayout(spec: StoreSpec): Layout {
  const basics = basicsOf(spec)
  const { keys, values } = basics
  return {
    ...basics,
    shape: 'keys and values',
    rowKeyOf: (key) => keys.pack(key),
    keyOf: (rowKey) => keys.unpack(rowKey),
    query: {
      hasWindows: false,
      key: spec.key,
      rowsOf: (rows, key) => [rows.get(key)].filter((row) => row !== undefined),
      entryOf: ({ key, value, timestamp }) => ({
        key: keys.unpack(key),
        value: values.unpack(value),
        timestamp,
      }),
    },
  }
}

export function windowRowKey(key: Packed, startMs: number, sequence = 0): Packed {
  return key + int64(startMs) + int32(sequence)
}

export function windowLayout(spec: StoreSpec, sizeMs: number, retentionMs: number): TimedLayout {
  const basics = basicsOf(spec)
  const { name, keys, values } = basics
  const startOf = (rowKey: Packed) => timeAt(name, rowKey, rowKey.length - 12)
  function keyOf(rowKey: Packed): Windowed<unknown> {
    const start = startOf(rowKey)
    return { key: keys.unpack(rowKey.slice(0, -12)), start, end: start + sizeMs }
  }
  return {
    ...basics,
    shape: `windows of ${sizeMs} ms`,
    retentionMs,
    timeOf: ({ key }) => startOf(key),
    rowKeyOf: ({ key, start }) => windowRowKey(keys.pack(key), start),
    keyOf,
    query: {
      hasWindows: true,
      key: spec.key,
      *rowsOf(rows, key, fromMs, toMs) {
        if (toMs < Math.max(fromMs, 0)) return
        // The range may also have rows of a longer or a shorter key.
        for (const row of rows.range(key + timeBound(fromMs), key + timeBound(toMs) + int32(-1)))
          if (row.key.length === key.length + 12) yield row
      },
      entryOf: ({ key, value, timestamp }) => ({ ...keyOf(key), value: values.unpack(value), timestamp }),
    },
  }
}

export function sessionLayout(spec: StoreSpec, retentionMs: number): TimedLayout {
  const basics = basicsOf(spec)
  const { name, keys, values } = basics
  const startOf = (rowKey: Packed) => timeAt(name, rowKey, rowKey.length - 8)
  const endOf = (rowKey: Packed) => timeAt(name, rowKey, rowKey.length - 16)
  const keyOf = (rowKey: Packed) => ({
    key: keys.unpack(rowKey.slice(0, -16)),
    start: startOf(rowKey),
    end: endOf(rowKey),
  })
  return {
    ...basics,
    shape: 'sessions',
    retentionMs,
    timeOf: ({ key }) => endOf(key),
    rowKeyOf: ({ key, start, end }) => keys.pack(key) + int64(end) + int64(start),
    keyOf,
    timestampOf: ({ end }) => end,
    query: {
      hasWindows: true,
      key: spec.key,
      *rowsOf(rows, key, fromMs, toMs) {
        for (const row of rows.range(key + timeBound(fromMs), key + int64(LAST_MS) + int64(LAST_MS)))
          if (row.key.length === key.length + 16 && startOf(row.key) <= toMs) yield row
      },
      entryOf: ({ key, value }) => ({ ...keyOf(key), value: values.unpack(value), timestamp: endOf(key) }),
    },
  }
}

/**
 * Returns a function that takes the earliest row time that the grace leaves open, and returns the earliest one that has never closed.
 * The two differ after a deploy with a longer grace. The rows of closed windows may be gone then, so a late record would start them anew.
 */
export function neverReopened(context: NodeContext, { name }: TimedLayout): (firstOpenMs: number) => number {
  // The metadata of offsets is short of room.
  const mark = context.mark(`<${tokenOf([name])}`)
  return (firstOpenMs) => (mark.value = Math.max(mark.value, firstOpenMs))
}

/** The rows of windows or sessions in one task. As in Java, the retention counts back from the latest time in the store. */
export class RetainedRows {
  readonly rows: Rows
  readonly #layout: TimedLayout
  readonly #latest: { value: number }

  /** If the offsets have lost their marks, this is the latest time among the rows. Earlier windows may be gone, so they stay closed. */
  readonly leastMs: number

  constructor(context: NodeContext, layout: TimedLayout) {
    this.rows = context.rows(layout.name)
    this.#layout = layout
    this.#latest = context.mark(`${layout.name}:latest`)
    this.leastMs = this.#latest.value < 0 ? this.rows.latestMs() : -1
    this.rows.expire(this.oldestMs)
  }

  get oldestMs(): number {
    return this.#latest.value - this.#layout.retentionMs - (this.#layout.extraMs ?? 0) + 1
  }

  advance(timeMs: number): void {
    if (timeMs <= this.#latest.value) return
    this.#latest.value = timeMs
    this.rows.expire(this.oldestMs)
  }

  find(key: Packed, fromMs: number, toMs: number): Iterable<Row> {
    return this.#layout.query.rowsOf(this.rows, key, Math.max(fromMs, this.oldestMs), toMs)
  }
}
