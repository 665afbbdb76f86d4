/**
 * Joins the records of two streams that are close in time. Each side keeps its records in a window store, and searches the other's.
 * In a left or outer join, a record without a partner also waits in a third store until its window closes:
 *
 *     key     timestamp (8), side (1 for left, 0 for right), key
 *     value   the byte 1, number of records (4), and for each of them: length (4), side, value
 */
import type { Packed } from '../packed.ts'
import { internal, type Serde } from '../serdes.ts'
import { type DuePlan, DueRows } from '../stores/due-rows.ts'
import { FieldReader, int32, int64, timeAt, withLength } from '../stores/fields.ts'
import { RetainedRows, type TimedLayout, windowLayout, windowRowKey } from '../stores/layouts.ts'
import type { NodeContext, Row, StorePlan, StreamRecord } from '../topology/plan.ts'
import { type Flow, type Operator, recordOf, type Settings, step, withTraits, withValue } from './flow.ts'
import { copartition, type Joiner, type JoinKind, keepNullKeys, placeBeside } from './join-sides.ts'
import { mapValues } from './stateless.ts'

/** If the sides differ in reach, windows close in another order than they open. This limits the memory for sorting them. */
const SORTED_ROWS = 1000

export interface StreamJoinSettings extends Settings {
  readonly otherValue?: Serde<unknown> | undefined
  /** A right record may be this much earlier than its left partner. */
  readonly beforeMs: number
  readonly afterMs: number
  readonly graceMs: number
}

interface Side {
  readonly name: string
  readonly tag: Packed
  readonly layout: TimedLayout
  readonly store: StorePlan
  /** A partner may be this much later. */
  readonly reachMs: number
  /** Whether a record without a partner gives a result. */
  readonly standsAlone: boolean
  /** Returns the left value and the right value. */
  readonly pair: (own: unknown, other: unknown) => readonly [unknown, unknown]
}

interface Join {
  readonly left: Side
  readonly right: Side
  readonly graceMs: number
  readonly lonelyStore: DuePlan | undefined
  readonly checkKey: (key: unknown) => void
}

export function joinStreams(
  first: Flow,
  second: Flow,
  kind: JoinKind,
  joiner: Joiner,
  settings: StreamJoinSettings,
): Flow {
  const { graph } = first
  const { name, store, beforeMs, afterMs, graceMs } = settings
  const leftFlow = placeBeside(first, second, { ...settings, name: name && `${name}-left` })
  const rightFlow = placeBeside(second, leftFlow, {
    name: name && `${name}-right`,
    key: settings.key,
    value: settings.otherValue,
  })
  const [keepsLeft, keepsRight] = [kind !== 'join', kind === 'outerJoin']
  if (keepsLeft) [leftFlow, rightFlow].forEach(keepNullKeys)

  const leftKeeper = graph.name('KSTREAM-WINDOWED', name, '-this-windowed')
  const rightKeeper = graph.name('KSTREAM-WINDOWED', name, '-other-windowed')
  const leftNumbered = graph.name(keepsRight ? 'KSTREAM-OUTERTHIS' : 'KSTREAM-JOINTHIS')
  const rightNumbered = graph.name(keepsLeft ? 'KSTREAM-OUTEROTHER' : 'KSTREAM-JOINOTHER')
  const storeName = (numbered: string, suffix: string) => ({
    name: `${store === undefined ? numbered : store + suffix}-store`,
    isNamed: store !== undefined,
  })
  function partsOf({ value }: Flow, numbered: string, suffix: string) {
    const layout = windowLayout(
      { ...storeName(numbered, suffix), key: leftFlow.key, value },
      beforeMs + afterMs,
      // A record in order must still find its earliest partner.
      Math.max(beforeMs + afterMs, Math.max(beforeMs, afterMs) + 1) + graceMs,
    )
    return {
      name: name === undefined ? numbered : name + suffix,
      layout,
      store: { ...layout, shape: 'records of a join', query: undefined },
    }
  }
  const left: Side = {
    ...partsOf(leftFlow, leftNumbered, keepsRight ? '-outer-this-join' : '-this-join'),
    tag: '\x01',
    reachMs: afterMs,
    standsAlone: keepsLeft,
    pair: (own, other) => [own, other],
  }
  const right: Side = {
    ...partsOf(rightFlow, rightNumbered, keepsLeft ? '-outer-other-join' : '-other-join'),
    tag: '\x00',
    reachMs: beforeMs,
    standsAlone: keepsRight,
    pair: (own, other) => [other, own],
  }
  const lonelyStore: DuePlan = {
    ...storeName(
      `KSTREAM-OUTERSHARED-${leftNumbered.slice(-10)}`,
      keepsRight ? '-outer-shared-join' : '-left-shared-join',
    ),
    shape: `records without a partner from ${beforeMs} ms before to ${afterMs} ms after`,
    timeOf: ({ key }) => timeAt(lonelyStore.name, key, 0) + (key[8] === left.tag ? left : right).reachMs,
  }
  const join = {
    left,
    right,
    graceMs,
    lonelyStore: keepsLeft ? lonelyStore : undefined,
    checkKey: copartition(leftFlow, rightFlow),
  }
  const shared = keepsLeft ? [lonelyStore] : []
  const keptLeft = step(leftFlow, leftKeeper, keep(join, left), [left.store])
  const keptRight = step(rightFlow, rightKeeper, keep(join, right), [right.store])
  const sides: [Flow, Flow] = [
    step(keptLeft, left.name, match(join, left, right), [right.store, ...shared]),
    step(keptRight, right.name, match(join, right, left), [left.store, ...shared]),
  ]
  // The joiner runs in the last node. If it throws, onError skips one result and not the other partners.
  const combine = mapValues((pair, key) => joiner(...(pair as [unknown, unknown]), key))
  const merged = step(sides, graph.name('KSTREAM-MERGE', name, '-merge'), combine)
  // Both sides have one clock, so they take its kind from the node that has both before it.
  for (const flow of [keptLeft, keptRight, ...sides]) withTraits(flow, { clockOf: merged.node })
  const holdsMs = Math.max(beforeMs, afterMs) + graceMs + 1
  return {
    ...withTraits(merged, {
      operation: kind,
      needsOrder: true,
      hasClock: true,
      ...(keepsLeft && { holdsMs }),
    }),
    value: internal,
  }
}

function keep(join: Join, own: Side): Operator {
  const [{ layout }, other] = [own, own === join.left ? join.right : join.left]
  return (context) => {
    const [retained, partners] = [new RetainedRows(context, layout), new RetainedRows(context, other.layout)]
    const clock = context.clock(`${join.left.store.name}:time`, retained.leastMs)
    const sequence = context.mark(`${layout.name}:seq`)
    return (record) => {
      // The joiner may change the value in place, so it is encoded first.
      const value = layout.values.packNullable(record.value)
      context.forward(record)
      if (record.key === null) return
      const key = layout.keys.pack(record.key)
      let rowKey: Packed
      // Java leaves no mark, so a number may be in use after a take-over. Its first number is 1.
      do rowKey = windowRowKey(key, record.timestamp, (++sequence.value + 1) & 0x7fff_ffff)
      while (retained.rows.get(rowKey) !== undefined)
      if (value === null) return
      // Its partners may have expired, even if its own store still takes it. Or they may have given their result without it.
      const fromMs = Math.max(0, record.timestamp - other.reachMs)
      const closedMs = clock.nowMs() - join.graceMs - other.reachMs - 1
      const missesResult =
        other.standsAlone &&
        fromMs <= closedMs &&
        Array.from(partners.find(key, fromMs, Math.min(closedMs, record.timestamp + own.reachMs))).length > 0
      if (record.timestamp < retained.oldestMs || fromMs < partners.oldestMs || missesResult)
        context.drop('late')
      retained.rows.put(rowKey, value, record.timestamp)
      retained.advance(Math.min(record.timestamp, clock.nowMs()))
    }
  }
}

function match(join: Join, own: Side, other: Side): Operator {
  return (context) => {
    const partners = new RetainedRows(context, other.layout)
    const clock = context.clock(`${join.left.store.name}:time`)
    const lonely = join.lonelyStore && LonelyRecords.of(context, join, join.lonelyStore)
    if (lonely !== undefined && own === join.left)
      clock.watch({
        dueMs: (isExact) => lonely.dueMs(isExact),
        close: () => lonely.emitClosed(context, clock.nowMs(), []),
      })
    const emitAlone = (record: StreamRecord) =>
      context.forward(withValue(record, own.pair(record.value, null)))
    function findPartners(record: StreamRecord): void {
      const { timestamp } = record
      join.checkKey(record.key)
      const key = own.layout.keys.pack(record.key)
      if (timestamp >= clock.nowMs()) lonely?.emitClosed(context, clock.nowMs(), record.headers)
      let isAlone = own.standsAlone
      for (const row of partners.find(key, timestamp - other.reachMs, timestamp + own.reachMs)) {
        const partnerMs = other.layout.timeOf!(row)
        isAlone = false
        if (other.standsAlone) lonely!.delete(other, key, partnerMs)
        const value = own.pair(record.value, other.layout.values.unpack(row.value))
        context.forward(recordOf(record.key, value, Math.max(timestamp, partnerMs), record.headers))
      }
      if (!isAlone) return
      if (timestamp + own.reachMs + join.graceMs < clock.nowMs()) emitAlone(record)
      else lonely!.add(own, key, record)
    }
    return (record) => {
      clock.see(record.timestamp)
      if (record.value === null || (record.key === null && !own.standsAlone)) context.drop('null')
      else if (record.key === null) emitAlone(record)
      else findPartners(record)
    }
  }
}

class LonelyRecords {
  static readonly #byRows = new WeakMap<object, LonelyRecords>()
  readonly #join: Join
  readonly #name: string
  readonly #rows: DueRows

  /** The two sides in a task share one object. The left side starts first, and the right side takes the object over. */
  static of(context: NodeContext, join: Join, store: DuePlan): LonelyRecords {
    const rows = context.rows(store.name)
    const lonely = this.#byRows.get(rows) ?? new LonelyRecords(context, join, store)
    if (!this.#byRows.delete(rows)) this.#byRows.set(rows, lonely)
    return lonely
  }

  constructor(context: NodeContext, join: Join, store: DuePlan) {
    this.#join = join
    this.#name = store.name
    this.#rows = new DueRows(context, store)
  }

  add({ tag, layout }: Side, key: Packed, { value, timestamp }: StreamRecord): void {
    const rowKey = int64(timestamp) + tag + key
    const items = [...this.#itemsOf(this.#rows.get(rowKey)), tag + layout.values.pack(value)]
    this.#rows.put({
      key: rowKey,
      value: `\x01${int32(items.length)}${items.map(withLength).join('')}`,
      timestamp,
    })
  }

  delete({ tag }: Side, key: Packed, timestamp: number): void {
    this.#rows.delete(int64(timestamp) + tag + key, timestamp)
  }

  dueMs(isExact: boolean): number {
    return this.#rows.dueMs(isExact) + this.#join.graceMs + 1
  }

  /** Gives the results of the windows that have closed, in the order of their timestamps. */
  emitClosed(context: NodeContext, nowMs: number, headers: StreamRecord['headers']): void {
    const closed: Row[] = []
    this.#rows.drain(nowMs - this.#join.graceMs - 1, (row) => {
      if (closed.push(row) === SORTED_ROWS) this.#emit(context, closed.splice(0), headers)
    })
    this.#emit(context, closed, headers)
  }

  #emit({ forward }: NodeContext, rows: Row[], headers: StreamRecord['headers']): void {
    const { left, right } = this.#join
    for (const row of rows.sort((a, b) => (a.key < b.key ? -1 : 1))) {
      const { layout, pair } = row.key[8] === left.tag ? left : right
      const [key, timestamp] = [layout.keys.unpack(row.key.slice(9)), timeAt(this.#name, row.key, 0)]
      for (const item of this.#itemsOf(row))
        forward(recordOf(key, pair(layout.values.unpack(item.slice(1)), null), timestamp, headers))
    }
  }

  *#itemsOf(row: Row | undefined): Iterable<Packed> {
    if (row === undefined) return
    const reader = new FieldReader(this.#name, row.value.slice(1))
    for (let left = reader.int32(); left > 0; left--) yield reader.take(reader.int32())
  }
}
