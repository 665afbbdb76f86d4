/** Groups the rows of a table by a new key. A change takes its former value out of one group, and adds its new value to another. */
import { pack, type Packed, unpack } from '../packed.ts'
import { forState, internalKey, type Serde } from '../serdes.ts'
import { keyValueLayout } from '../stores/layouts.ts'
import type { NodeContext } from '../topology/plan.ts'
import type { Fold, Grouping } from './aggregations.ts'
import { attempt, attemptAgain } from './failed-rows.ts'
import {
  type Mapper,
  type Operator,
  recordOf,
  type Settings,
  step,
  throughTopic,
  withDefaultKey,
  withTraits,
} from './flow.ts'
import { type Change, type Table, TableStore, TableWriter } from './tables.ts'

const NO_GROUP = { key: null, value: null }

export function regroup(
  table: Table,
  keyOf: Mapper,
  valueOf: Mapper,
  { name, key = internalKey, value = table.flow.value }: Settings,
): Grouping {
  if (table.isSelfJoined)
    throw new TypeError(
      'groupBy() would count rows twice, because both sides of a join before it come from one table. Give that join the option store.',
    )
  table.sendFormer(true)
  const values = forState(value)
  const flow = step(table.flow, table.flow.graph.name('KTABLE-SELECT', name), (context) => (record) => {
    function memberOf(row: unknown): { key: unknown; value: unknown } {
      const member =
        row === null ? NO_GROUP : { key: keyOf(row, record.key), value: valueOf(row, record.key) }
      if (member.key === null || member.value === null) return NO_GROUP
      // In the repartition topic, a bad value would fail together with the good one that shares its record.
      if (context.skipsFailures) values.encode(member.value)
      return member
    }
    const change = record.value as Change
    const member = attempt(context, () => memberOf(change.value))
    const joins = member ?? NO_GROUP
    const leaves = attemptAgain(context, () => memberOf(change.former)) ?? NO_GROUP
    const send = (group: unknown, value: unknown, former: unknown) =>
      context.forward(recordOf(group, { value, former }, record.timestamp, record.headers))
    const stays =
      joins !== NO_GROUP &&
      leaves !== NO_GROUP &&
      attemptAgain(context, () => pack(key.encode(joins.key)) === pack(key.encode(leaves.key)))
    if (leaves !== NO_GROUP && !stays) send(leaves.key, null, leaves.value)
    if (joins !== NO_GROUP) send(joins.key, joins.value, stays ? leaves.value : null)
    else if (change.value !== null && member !== undefined) context.drop('null')
  })
  return { flow: { ...withTraits(flow, { operation: 'REGROUP' }), key, value }, name }
}

export function aggregateChanges({ flow, name: groupName }: Grouping, fold: Fold, settings: Settings): Table {
  const { graph } = flow
  const { key = flow.key, value = fold.serde ?? flow.value } = settings
  const layout = keyValueLayout({ ...graph.storeName('KTABLE-AGGREGATE', settings.store), key, value })
  graph.declare(layout)
  const placed = throughTopic(
    { ...withDefaultKey(flow, key), value: changeSerde(forState(flow.value)) },
    {
      topic: `${groupName ?? layout.name}-repartition`,
      sink: graph.name('KSTREAM-SINK', settings.name, '-sink'),
      source: graph.name('KSTREAM-SOURCE', settings.name, '-source'),
    },
  )
  const store = new TableStore(layout)
  let hasWarned = false
  const operator: Operator = (context) => {
    const writer = new TableWriter(context, store)
    return (record) => {
      const change = record.value as Change
      const rowKey = layout.keys.pack(record.key)
      const row = writer.rows.get(rowKey)
      function sumWith(added: unknown, subtracted: unknown): Packed | null {
        let sum = layout.values.unpackNullable(row?.value)
        if (subtracted !== null && sum !== null) sum = fold.subtract!(sum, subtracted, record.key)
        if (added !== null) sum = fold.add(sum ?? fold.initial(), added, record.key)
        return layout.values.packNullable(sum)
      }
      function checkBothFail(value: unknown): void {
        if (hasWarned || value === null) return
        const [adds, subtracts] = [fold.add, fold.subtract!].map((combine) => {
          const sum = () => layout.values.unpackNullable(row?.value) ?? fold.initial()
          return (
            attemptAgain(context, () => layout.values.packNullable(combine(sum(), value, record.key))) !==
            undefined
          )
        })
        hasWarned = adds !== subtracts
        if (hasWarned)
          context.warn(
            `got a row that it can ${adds ? 'add, but not subtract' : 'subtract, but not add'}, so a change of that row makes the sum in store ${layout.name} wrong. Check rows in or before groupBy(). If a sum is wrong already, reset the application, which deletes its state and reads the inputs again.`,
          )
      }
      const sum = sumAfter(context, change, sumWith, checkBothFail)
      if (sum !== undefined) writer.put(rowKey, sum, Math.max(record.timestamp, row?.timestamp ?? 0), record)
    }
  }
  const sums = step(placed, graph.name(`KTABLE-${fold.kind}`, settings.name), operator, [layout])
  return store.tableOf({
    ...withTraits(sums, {
      operation: 'AGGREGATE',
      subtracts: true,
      ...(!fold.commutes && { prefersOrder: true }),
    }),
    key,
    value,
  })
}

/** If one value of a change fails, the other still counts. Returns undefined if the sum stays as it is. */
function sumAfter(
  context: NodeContext,
  { value, former }: Change,
  sumWith: (added: unknown, subtracted: unknown) => Packed | null,
  checkBothFail: (value: unknown) => void,
): Packed | null | undefined {
  try {
    return sumWith(value, former)
  } catch (error) {
    if (!context.skipsFailures) throw error
    for (const one of [value, former]) checkBothFail(one)
    if (former === null) throw error
    const rest = attemptAgain(context, () => sumWith(null, former))
    const wasNeverAdded =
      rest === undefined && attemptAgain(context, () => sumWith(former, null)) === undefined
    if (wasNeverAdded) return value === null ? undefined : sumWith(value, null)
    context.fail(error)
    return rest
  }
}

/** The last byte says what comes before it. 0: the former value. 1: the new value. 2: the new value's length as a varint, and both. */
function changeSerde(inner: Serde<unknown>): Serde<Change> {
  const packed = (value: unknown) => pack(inner.encode(value))
  return {
    schemas: inner.schemas,
    encode({ value, former }) {
      if (value === null) return unpack(`${packed(former)}\x00`)
      const first = packed(value)
      return unpack(
        former === null ? `${first}\x01` : `${varint(first.length * 2)}${first}${packed(former)}\x02`,
      )
    },
    decode(bytes) {
      const [body, form] = [bytes.subarray(0, -1), bytes.at(-1)]
      if (form === 0) return { value: null, former: inner.decode(body) }
      if (form === 1) return { value: inner.decode(body), former: null }
      const start = body.findIndex((byte) => byte < 128) + 1
      const end = start + body.subarray(0, start).reduceRight((sum, byte) => sum * 128 + (byte & 127), 0) / 2
      if (form !== 2 || start === 0 || end > body.length)
        throw new TypeError('The record is not a change of a table.')
      return { value: inner.decode(body.subarray(start, end)), former: inner.decode(body.subarray(end)) }
    },
  }
}

function varint(value: number): string {
  return value < 128
    ? String.fromCharCode(value)
    : String.fromCharCode((value & 127) | 128) + varint(value >>> 7)
}
