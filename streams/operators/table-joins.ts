/** Joins that look up the current row of a table: for a record of a stream, or for a change of another table. */
import { internal } from '../serdes.ts'
import { attempt, attemptAgain } from './failed-rows.ts'
import {
  type Flow,
  type Mapper,
  type Operator,
  passOn,
  recordOf,
  type Settings,
  step,
  withTraits,
  withValue,
} from './flow.ts'
import { copartition, type Joiner, type JoinKind, keepNullKeys, placeBeside } from './join-sides.ts'
import { type Change, EXPIRED, foundOf, NOT_FOUND, storedTable, type Table, type View } from './tables.ts'

function lookUp(view: View, kind: JoinKind, keyOf: Mapper, joiner: Joiner): Operator {
  return (context) => {
    const find = view.open(context)
    return (record) => {
      const key = record.value === null ? null : keyOf(record.value, record.key)
      const found = key === null ? undefined : find(key)
      const row = found?.value ?? null
      if (record.value === null || (key === null && kind === 'join')) context.drop('null')
      else if (found === EXPIRED) context.drop('expired')
      else if (row === null && kind === 'join') context.drop('unmatched')
      else {
        if (row === null && key !== null) context.countUnmatched()
        context.forward(withValue(record, joiner(record.value, row, record.key)))
      }
    }
  }
}

export function joinTable(
  stream: Flow,
  table: Table,
  kind: JoinKind,
  joiner: Joiner,
  settings: Settings,
): Flow {
  const placed = placeBeside(stream, table.flow, settings)
  if (kind !== 'join') keepNullKeys(placed)
  const checkKey = copartition(placed, table.flow)
  function keyOf(_value: unknown, key: unknown): unknown {
    if (key !== null) checkKey(key)
    return key
  }
  const view = table.view()
  const name = stream.graph.name(kind === 'join' ? 'KSTREAM-JOIN' : 'KSTREAM-LEFTJOIN', settings.name)
  const joined = step(placed, name, lookUp(view, kind, keyOf, joiner), view.stores)
  return {
    ...withTraits(joined, { operation: kind, needsOrder: true, looksUp: true, table: table.flow.node }),
    value: internal,
  }
}

export function joinGlobalTable(
  stream: Flow,
  table: Table,
  kind: JoinKind,
  joiner: Joiner,
  keyOf: Mapper,
  name: string | undefined,
): Flow {
  stream.graph.checkOwn(table.flow.node)
  if (kind !== 'join') keepNullKeys(stream)
  // Java gives this name to the inner join too.
  const joined = step(
    stream,
    stream.graph.name('KSTREAM-LEFTJOIN', name),
    lookUp(table.view(), kind, keyOf, joiner),
  )
  return { ...withTraits(joined, { operation: kind }), value: internal }
}

export function joinTables(
  left: Table,
  right: Table,
  kind: JoinKind,
  joiner: Joiner,
  settings: Settings,
): Table {
  const { graph } = left.flow
  const { key = left.flow.key, value = internal } = settings
  const name = graph.name('KTABLE-MERGE', settings.name)
  const checkKey = copartition(left.flow, right.flow)
  const [keepsLeft, keepsRight] = [kind !== 'join', kind === 'outerJoin']
  if (keepsLeft) left.sendFormer(true)
  if (keepsRight) right.sendFormer(true)
  const [leftView, rightView] = [left.view(), right.view()]
  let sendsFormer = false

  const join: Joiner = (a, b, key) =>
    (a === null ? b !== null && keepsRight : b !== null || keepsLeft) ? joiner(a, b, key) : null
  function side(own: Table, name: string, other: View, standsAlone: boolean, join: Joiner): Flow {
    const operator: Operator = (context) => {
      const findOrThrow = other.open(context)
      const find = (key: unknown) => attemptAgain(context, () => findOrThrow(key)) ?? NOT_FOUND
      return ({ key, value: change, timestamp, headers }) => {
        checkKey(key)
        const { value, former } = change as Change
        const found = find(key)
        if (found === EXPIRED) return context.drop('expired')
        const mayHaveResult = standsAlone && (value !== null || former !== null || own.isSelfJoined)
        // If both sides lose the key at once, neither finds the other, but the result still needs its tombstone.
        if (found.value === null && !mayHaveResult && !sharesStore) return
        const result = attempt(context, () => join(value, found.value, key))
        const joined = {
          value: result ?? null,
          // The joiner may change the row in place, so its second call gets a new copy.
          former: sendsFormer
            ? (attemptAgain(context, () => join(former, find(key).value, key)) ?? null)
            : null,
        }
        if (result === undefined && joined.former === null) return
        context.forward(recordOf(key, joined, Math.max(timestamp, found.timestamp), headers))
      }
    }
    return { ...step(own.flow, name, operator, other.stores), key, value }
  }
  const sharesStore = leftView.stores.some((store) => rightView.stores.includes(store))
  // With held updates, each side would see rows of the other side whose changes have not arrived yet.
  left.sendAtOnce()
  right.sendAtOnce()
  const sides: [Flow, Flow] = [
    side(left, graph.name('KTABLE-JOINTHIS', settings.name, '-join-this'), rightView, keepsLeft, join),
    side(
      right,
      graph.name('KTABLE-JOINOTHER', settings.name, '-join-other'),
      leftView,
      keepsRight,
      (b, a, key) => join(a, b, key),
    ),
  ]
  const closing = left.closing &&
    right.closing && {
      afterMs: Math.max(left.closing.afterMs, right.closing.afterMs),
      clocks: [...new Set([...left.closing.clocks, ...right.closing.clocks])],
    }
  if (settings.store !== undefined)
    return storedTable(sides, name, settings.store, (joined) => joined, closing)
  return {
    flow: step(sides, name, passOn),
    closing,
    isComputed: true,
    isSelfJoined: sharesStore || left.isSelfJoined || right.isSelfJoined,
    sendFormer: () => (sendsFormer = left.sendFormer(true) && right.sendFormer(true)),
    sendAtOnce() {},
    view: () => ({
      stores: [...leftView.stores, ...rightView.stores],
      open(context) {
        const [findLeft, findRight] = [leftView.open(context), rightView.open(context)]
        return (key) => {
          const [a, b] = [findLeft(key), findRight(key)]
          if (a === EXPIRED || b === EXPIRED) return EXPIRED
          return foundOf(join(a.value, b.value, key), Math.max(a.timestamp, b.timestamp))
        }
      },
    }),
  }
}
