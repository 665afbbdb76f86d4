/**
 * A table is a flow of changes, and a way to look up a key. As in Java, a table gets a store only if the user names one or a later step
 * needs one. The changelogs of an application follow from that.
 */
import type { Packed } from '../packed.ts'
import { keyValueLayout, type Layout } from '../stores/layouts.ts'
import type { Header, NodeContext, Rows, StorePlan, StreamRecord } from '../topology/plan.ts'
import type { RowCheck } from './column-types.ts'
import { attempt, attemptAgain } from './failed-rows.ts'
import {
  type Flow,
  type Mapper,
  type Operator,
  recordOf,
  type Settings,
  step,
  withTraits,
  withValue,
} from './flow.ts'

/** The value of a record between two steps of a table. null means that the key has no row. */
export interface Change {
  readonly value: unknown
  /** Always null until a later step calls `sendFormer`. */
  readonly former: unknown
}

export interface Found {
  readonly value: unknown
  readonly timestamp: number
}

export const NOT_FOUND: Found = { value: null, timestamp: -1 }
/** The store has deleted the window, so nobody knows whether it had a row. */
export const EXPIRED: Found = { value: null, timestamp: -1 }

export interface Closing {
  /** How long a window stays open after its end. */
  readonly afterMs: number
  /** The clocks of the aggregations that may still change a window. */
  readonly clocks: readonly string[]
}

export interface View {
  readonly stores: readonly StorePlan[]
  open(context: NodeContext): (key: unknown) => Found
}

export interface Table {
  readonly flow: Flow
  /** Only a table of windows has it. */
  readonly closing?: Closing | undefined
  /** True behind a join whose sides read the same store. Both sides change at once there, so the former values are wrong. */
  readonly isSelfJoined?: boolean | undefined
  /** True if each look-up calls a user's function for the value. */
  readonly isComputed?: boolean | undefined
  view(): View
  /** Asks for former values, and returns whether they will come. With `mayAddStore` they always do. */
  sendFormer(mayAddStore: boolean): boolean
  /** Stops the stores behind the view from holding updates, so that the view is never ahead of the changes. */
  sendAtOnce(): void
}

/** The store of a table, and what later steps have asked of it. */
export class TableStore {
  readonly layout: Layout
  sendsFormer = false
  mayHold = true

  constructor(layout: Layout) {
    this.layout = layout
  }

  /** `flow` comes from the node that writes the store. */
  tableOf(flow: Flow, closing?: Closing): Table {
    return {
      flow,
      closing,
      view: () => viewOf(this.layout),
      sendFormer: () => (this.sendsFormer = true),
      sendAtOnce: () => void (this.mayHold = false),
    }
  }
}

function viewOf(layout: Layout): View {
  return {
    stores: [layout],
    open(context) {
      const rows = context.rows(layout.name)
      return (key) => {
        const rowKey = layout.rowKeyOf(key)
        const row = rows.get(rowKey)
        if (row !== undefined)
          return {
            value: layout.values.unpack(row.value),
            timestamp: layout.timestampOf?.(key) ?? row.timestamp,
          }
        const windowMs = layout.timeOf?.({ key: rowKey, value: '', timestamp: -1 }) ?? Infinity
        return windowMs < rows.expiredBeforeMs ? EXPIRED : NOT_FOUND
      }
    },
  }
}

/** Writes a table's rows in one task, and forwards the changes. It decodes them from the rows, so a function may change a value in place. */
export class TableWriter {
  readonly rows: Rows
  readonly #store: TableStore
  readonly #context: NodeContext
  readonly #isHeld: boolean

  constructor(context: NodeContext, store: TableStore) {
    this.rows = context.rows(store.layout.name)
    this.#store = store
    this.#context = context
    this.#isHeld =
      store.mayHold &&
      context.mayHold &&
      this.rows.hold(({ key, row, former, timestamp, headers }) =>
        this.#forward(key, row?.value ?? null, former?.value, row?.timestamp ?? timestamp, headers),
      )
  }

  put(key: Packed, value: Packed | null, timestamp: number, cause: StreamRecord): void {
    if (this.#isHeld) return this.rows.put(key, value, timestamp, cause)
    const former = value === null || this.#store.sendsFormer ? this.rows.get(key)?.value : undefined
    this.rows.put(key, value, timestamp)
    // With the cache on, tombstones follow the rules of held updates.
    if (value !== null || !this.#context.holdsUpdates)
      this.#forward(key, value, former, timestamp, cause.headers)
    else if (former !== undefined) this.#forward(key, value, former, cause.timestamp, cause.headers)
  }

  #forward(
    rowKey: Packed,
    value: Packed | null,
    former: Packed | undefined,
    timestamp: number,
    headers: readonly Header[],
  ): void {
    const { layout, sendsFormer } = this.#store
    const key = layout.keyOf(rowKey)
    const change = {
      value: layout.values.unpackNullable(value),
      former: sendsFormer ? layout.values.unpackNullable(former) : null,
    }
    this.#context.forward(recordOf(key, change, layout.timestampOf?.(key) ?? timestamp, headers))
  }
}

/** With `savesTombstones`, the tombstone of an absent key is not passed on. Java's filter does that if it knows former values. */
function storing(
  store: TableStore,
  valueOf: Mapper,
  savesTombstones?: (store: TableStore) => boolean,
): Operator {
  const { keys, values } = store.layout
  return (context) => {
    const writer = new TableWriter(context, store)
    return (record) => {
      const [key, value] = [keys.pack(record.key), values.packNullable(valueOf(record.value, record.key))]
      if (value === null && savesTombstones?.(store) && writer.rows.get(key) === undefined) return
      writer.put(key, value, record.timestamp, record)
    }
  }
}

/** Treats each record as the new row of its key. */
export function tableOf(
  from: Flow,
  name: string,
  storeName: Pick<StorePlan, 'name' | 'isNamed'>,
  rowCheck?: RowCheck,
): Table {
  const store = new TableStore(keyValueLayout({ ...storeName, key: from.key, value: from.value }))
  const isStored = (): boolean => flow.node.stores.size > 0
  const flow = step(from, name, (context) => {
    const update = isStored()
      ? storing(store, (value) => value)(context)
      : (record: StreamRecord) => context.forward(withValue(record, { value: record.value, former: null }))
    const check = rowCheck?.(context, isStored() ? store.layout : undefined)
    return (record) => {
      if (record.key === null) return context.drop('null')
      check?.(record)
      update(record)
    }
  })
  const table = store.tableOf(flow)
  function stored(): Table {
    flow.graph.connect(flow.node, store.layout)
    return table
  }
  if (storeName.isNamed) return stored()
  return {
    ...table,
    view: () => stored().view(),
    sendFormer: (mayAddStore) => (mayAddStore || isStored()) && stored().sendFormer(true),
  }
}

/** Keeps the results of `valueOf` for each change in a store that the user has named. */
export function storedTable(
  from: Flow | [Flow, Flow],
  name: string,
  storeName: string,
  valueOf: Mapper,
  closing: Closing | undefined,
  savesTombstones?: (store: TableStore) => boolean,
): Table {
  const { key, value } = [from].flat()[0]!
  const store = new TableStore(keyValueLayout({ name: storeName, isNamed: true, key, value }))
  const operator = storing(store, (change, key) => valueOf((change as Change).value, key), savesTombstones)
  return store.tableOf(step(from, name, operator, [store.layout]), closing)
}

/** filter and mapValues. `to` returns null to leave a row out. */
export function derive(parent: Table, kind: 'FILTER' | 'MAPVALUES', to: Mapper, settings: Settings): Table {
  const { key = parent.flow.key, value = parent.flow.value, store } = settings
  const from = { ...parent.flow, key, value }
  const name = from.graph.name(`KTABLE-${kind}`, settings.name)
  const valueOf: Mapper = (value, key) => (value === null ? null : to(value, key))
  let sendsFormer = kind === 'FILTER' && parent.sendFormer(false)
  if (store !== undefined)
    return storedTable(
      from,
      name,
      store,
      valueOf,
      parent.closing,
      kind === 'FILTER' ? (kept) => sendsFormer || kept.sendsFormer : undefined,
    )
  const savesTombstones = kind === 'FILTER' && !parent.isSelfJoined
  return {
    ...parent,
    isComputed: parent.isComputed || kind === 'MAPVALUES',
    flow: step(from, name, (context) => (record) => {
      const change = record.value as Change
      const value = attempt(context, () => valueOf(change.value, record.key))
      const former = sendsFormer
        ? (attemptAgain(context, () => valueOf(change.former, record.key)) ?? null)
        : null
      if (former === null && (value === undefined || (savesTombstones && sendsFormer && value === null)))
        return
      context.forward(withValue(record, { value: value ?? null, former }))
    }),
    sendFormer: (mayAddStore) => (sendsFormer ||= parent.sendFormer(mayAddStore)),
    view() {
      const view = parent.view()
      return {
        stores: view.stores,
        open(context) {
          const find = view.open(context)
          return (key) => {
            const found = find(key)
            return found === EXPIRED ? found : foundOf(valueOf(found.value, key), found.timestamp)
          }
        },
      }
    },
  }
}

export function foundOf(value: unknown, timestamp: number): Found {
  return value === null ? NOT_FOUND : { value, timestamp }
}

export function streamOf({ flow }: Table, name: string | undefined): Flow {
  const updates = step(
    flow,
    flow.graph.name('KTABLE-TOSTREAM', name),
    ({ forward }) =>
      (record) =>
        forward(withValue(record, (record.value as Change).value)),
  )
  return withTraits(updates, { givesUpdates: true })
}
