/** Folds the records of a stream into a table: by key, by time window, or by session. */
import type { Packed } from '../packed.ts'
import { type Serde, sessionWindowed, timeWindowed, withoutWindow } from '../serdes.ts'
import {
  keyValueLayout,
  type Layout,
  neverReopened,
  RetainedRows,
  sessionLayout,
  type StoreSpec,
  type TimedLayout,
  windowLayout,
  windowRowKey,
} from '../stores/layouts.ts'
import type { NodeContext, StreamRecord } from '../topology/plan.ts'
import { type Flow, gathered, type Settings, step, withTraits } from './flow.ts'
import { type Table, TableStore, TableWriter } from './tables.ts'
import type { Traits } from '../topology/order.ts'

type Combine = (sum: unknown, value: unknown, key: unknown) => unknown

export interface Fold {
  readonly kind: 'AGGREGATE' | 'REDUCE'
  /** The serde of the sum, unless the user gives one. Without it, the sum has the serde of the values. */
  readonly serde?: Serde<unknown>
  /** The order of the records does not matter. */
  readonly commutes?: true
  readonly initial: () => unknown
  readonly add: Combine
  /** Only for sessions. */
  readonly merge?: Combine
  /** Only for tables. */
  readonly subtract?: Combine
}

export interface Grouping {
  readonly flow: Flow
  /** Names the repartition topic. */
  readonly name: string | undefined
}

/** Decides which rows a record changes. */
export interface Slicing<L extends Layout = Layout> {
  readonly windows?: { readonly closesAfterMs: number; serdeOf(key: Serde<unknown>): Serde<unknown> }
  /** How long its windows stay beyond their retention, if a join looks them up. */
  readonly joinedMs?: number
  layoutOf(spec: StoreSpec): L
  start(context: NodeContext, layout: L, writer: TableWriter, fold: Fold): (record: StreamRecord) => void
}

export function aggregate(
  { flow, name: groupName }: Grouping,
  slicing: Slicing,
  fold: Fold,
  settings: Settings,
): Table {
  const { key = flow.key, value = fold.serde ?? flow.value } = settings
  const layout = slicing.layoutOf({
    ...flow.graph.storeName(`KSTREAM-${fold.kind}`, settings.store),
    key,
    value,
  })
  flow.graph.declare(layout)
  const name = flow.graph.name(`KSTREAM-${fold.kind}`, settings.name)
  const placed = gathered(flow, groupName ?? layout.name, key)
  const store = new TableStore(layout)
  const sums = step(
    placed,
    name,
    (context) => slicing.start(context, layout, new TableWriter(context, store), fold),
    [layout],
  )
  return tableOfSums(withTraits(sums, traitsOf(slicing, fold)), store, slicing, { key, value })
}

export function traitsOf({ windows }: Slicing, { commutes }: Fold): Traits {
  const operation = 'AGGREGATE'
  if (windows !== undefined) return { operation, needsOrder: true, hasClock: true }
  return commutes ? { operation, counts: true } : { operation, needsOrder: true }
}

export function tableOfSums(
  sums: Flow,
  store: TableStore,
  { windows, joinedMs = 0 }: Slicing,
  { key, value }: Pick<Flow, 'key' | 'value'>,
): Table {
  if (windows === undefined) return store.tableOf({ ...sums, key, value })
  const table = store.tableOf(
    { ...sums, key: windows.serdeOf(key), value, placedBy: sums.placedBy.map(withoutWindow) },
    { afterMs: windows.closesAfterMs, clocks: [`${store.layout.name}:time`] },
  )
  return {
    ...table,
    view() {
      store.layout.extraMs = joinedMs
      return table.view()
    },
  }
}

function addToRow(
  rowKey: Packed,
  record: StreamRecord,
  { values }: Layout,
  writer: TableWriter,
  fold: Fold,
): void {
  const row = writer.rows.get(rowKey)
  const sum = fold.add(
    row === undefined ? fold.initial() : values.unpack(row.value),
    record.value,
    record.key,
  )
  writer.put(rowKey, values.packNullable(sum), Math.max(record.timestamp, row?.timestamp ?? 0), record)
}

export const byKey: Slicing = {
  layoutOf: keyValueLayout,
  start: (context, layout, writer, fold) => (record) => {
    if (record.key === null || record.value === null) context.drop('null')
    else addToRow(layout.keys.pack(record.key), record, layout, writer, fold)
  },
}

export function byWindow(
  sizeMs: number,
  advanceMs: number,
  graceMs: number,
  retentionMs: number,
): Slicing<TimedLayout> {
  return {
    windows: { closesAfterMs: graceMs, serdeOf: (key) => timeWindowed(key, sizeMs) },
    layoutOf: (spec) => windowLayout(spec, sizeMs, retentionMs),
    start(context, layout, writer, fold) {
      const retained = new RetainedRows(context, layout)
      const clock = context.clock(`${layout.name}:time`, retained.leastMs)
      const firstOpen = neverReopened(context, layout)
      const firstOpenAt = (nowMs: number): number => firstOpen(nowMs - sizeMs - graceMs + 1)
      firstOpenAt(clock.nowMs())
      return (record) => {
        if (record.key === null) return context.drop('null')
        const { timestamp } = record
        const key = layout.keys.pack(record.key)
        const nowMs = clock.see(timestamp)
        const firstMs = Math.max(0, Math.floor((timestamp - sizeMs) / advanceMs) + 1) * advanceMs
        const firstOpenMs = firstOpenAt(nowMs)
        if (firstMs < firstOpenMs) context.drop('late')
        for (let startMs = firstMs; startMs <= timestamp; startMs += advanceMs)
          if (startMs >= firstOpenMs) addToRow(windowRowKey(key, startMs), record, layout, writer, fold)
        return retained.advance(nowMs - (nowMs % advanceMs))
      }
    },
  }
}

export function bySession(gapMs: number, graceMs: number, retentionMs: number): Slicing<TimedLayout> {
  const closesAfterMs = gapMs + graceMs
  return {
    windows: { closesAfterMs, serdeOf: sessionWindowed },
    // The store must still have the sessions that have closed in this millisecond.
    layoutOf: (spec) => sessionLayout(spec, retentionMs + 1),
    start(context, layout, writer, fold) {
      const retained = new RetainedRows(context, layout)
      const clock = context.clock(`${layout.name}:time`, retained.leastMs)
      const firstOpen = neverReopened(context, layout)
      const firstOpenAt = (nowMs: number): number => firstOpen(nowMs - closesAfterMs + 1)
      firstOpenAt(clock.nowMs())
      return (record) => {
        const { key, timestamp } = record
        if (key === null) return context.drop('null')
        // A closed session has given its final result, so it never grows again.
        const firstOpenEndMs = firstOpenAt(clock.nowMs())
        const near = [
          ...retained.find(
            layout.keys.pack(key),
            Math.max(timestamp - gapMs, firstOpenEndMs),
            timestamp + gapMs,
          ),
        ]
        const session = { key, start: timestamp, end: timestamp }
        let sum = fold.initial()
        for (const row of near) {
          const { start, end } = layout.keyOf(row.key)
          session.start = Math.min(session.start, start)
          session.end = Math.max(session.end, end)
          sum = fold.merge!(sum, layout.values.unpack(row.value), key)
        }
        const rowKey = layout.rowKeyOf(session)
        // Java also starts a session that closes at once. Here it must not replace a closed one.
        const isJustInTime = session.end === firstOpenEndMs - 1 && writer.rows.get(rowKey) === undefined
        if (session.end < firstOpenEndMs && !isJustInTime) return context.drop('late')
        // The user's function and serde may throw, so they run before any row is deleted.
        const packed = layout.values.packNullable(fold.add(sum, record.value, key))
        if (session.start < session.end) for (const row of near) writer.put(row.key, null, timestamp, record)
        writer.put(rowKey, packed, timestamp, record)
        const nowMs = clock.see(timestamp)
        firstOpenAt(nowMs)
        return retained.advance(nowMs)
      }
    },
  }
}
