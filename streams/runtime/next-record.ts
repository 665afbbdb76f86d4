/**
 * Chooses the input whose first record a task takes next. It takes no record, keeps no state, and has no clock of its own.
 *
 * Invariant: of the inputs that take turns, only the earliest waiting record is chosen, by turn and then by rank, and only when no
 * earlier one can still arrive. So the order does not depend on when records arrive. The choice stops waiting for an earlier record
 * only if its partition is idle, or if it belongs to a joined table that has no lag and has held the streams for their limit.
 */
import type { InputRecord } from '../tasks/host.ts'
import { earliestOf, type Input } from '../tasks/input.ts'
import type { OrderedInput } from './ordered-input.ts'
import type { Sorter } from './sorter.ts'
import type { Floor } from './watermarks.ts'

/** A busy table without lag holds a stream for so many times max.task.idle.ms. */
const BUSY_FACTOR = 10

export interface TaskView {
  /** The inputs that take turns, by rank. */
  readonly main: readonly OrderedInput[]
  /** Each input of a loop by itself, and then `main`. */
  readonly groups: readonly (readonly OrderedInput[])[]
  /** No final result depends on the order of these inputs. */
  readonly others: readonly Input[]
  readonly sorters: ReadonlyMap<Input, Sorter>
  readonly maxIdleMs: number
  hasLag(input: Input): boolean
  lacksRow(table: Input, record: InputRecord): boolean
  nowMs(): number
}

/** Since when only busy tables hold the streams, and when they last got a new key. */
export interface TableWait {
  readonly sinceMs: number
  readonly grownMs: number
}

export interface Choice {
  readonly next: OrderedInput | Input | undefined
  /** The partition that keeps a record waiting. */
  readonly holder: Floor | undefined
  /** The argument for the next choice. */
  readonly wait: TableWait | undefined
  /** A record without a partner that holds its stream beyond the usual limit, because this table is being loaded. */
  readonly awaitsLoad?: { readonly record: InputRecord; readonly table: string }
}

/** `slowReader` is set while the task is too far ahead of a reader of its results. */
export function chooseNext(view: TaskView, wait?: TableWait, slowReader?: Floor): Choice {
  let holder: Floor | undefined
  const other = nextOther(view)
  if (other !== undefined) return { next: other, holder, wait }
  for (const group of view.groups) {
    const next = firstInTurn(group)
    if (next === undefined) continue
    // A record without a stamp has no place in the order.
    if (next.turnMs < 0) return { next, holder, wait }
    const own = holderOf(view, next, group, slowReader)
    const isMain = group === view.main
    if (own === undefined) return { next, holder, wait: isMain && !next.isTable ? undefined : wait }
    if (isMain) {
      const { passes, ...rest } = busyTables(view, wait, slowReader)
      return passes ? { next, holder, ...rest } : { next: undefined, holder: holder ?? own, ...rest }
    }
    holder ??= own
  }
  return { next: undefined, holder, wait }
}

/** The task waits for records that the broker has already, as Java's does (KIP-695). That saves needless updates. */
function nextOther(view: TaskView): Input | undefined {
  const { others, sorters, maxIdleMs } = view
  if (sorters.size > 0) for (const input of others) if (sorters.get(input)?.first) return input
  if (others.length < 2) return others[0]?.length ? others[0] : undefined
  const next = earliestOf(others)
  return maxIdleMs >= 0 && others.some((input) => input.length === 0 && view.hasLag(input)) ? undefined : next
}

function holderOf(view: TaskView, next: OrderedInput, group: readonly OrderedInput[], slowReader?: Floor) {
  const { turnMs } = next
  let holder = slowReader && turnMs > slowReader.ms ? slowReader : undefined
  for (const one of group)
    if (view.maxIdleMs > 0 || one.sorter !== undefined || one.input.awaitsValue || view.hasLag(one.input))
      holder ??= one.holding(next, turnMs)
  return holder
}

/**
 * A table that keeps getting rows with old times is never idle, and may never reach the streams' time. So their wait has a limit.
 * Only a record without a partner waits longer, while the table is being loaded.
 */
function busyTables(
  view: TaskView,
  wait: TableWait | undefined,
  slowReader: Floor | undefined,
): Pick<Choice, 'wait' | 'awaitsLoad'> & { readonly passes?: true } {
  const streams = view.main.filter(({ isTable }) => !isTable)
  const next = firstInTurn(streams)
  if (next === undefined || holderOf(view, next, streams, slowReader) !== undefined) return { wait }
  const tables = view.main.filter(
    (one) => one.isTable && (one.turnMs <= next.turnMs || one.holding(next, next.turnMs)),
  )
  if (!tables.every((one) => !view.hasLag(one.input) && one.hasCaughtUpWith(next))) return { wait }
  const [nowMs, limitMs] = [view.nowMs(), BUSY_FACTOR * view.maxIdleMs]
  wait ??= { sinceMs: nowMs, grownMs: nowMs }
  if (nowMs < wait.sinceMs + limitMs) return { wait }
  const lacking = tables.find(({ input }) => view.lacksRow(input, next.first!))
  if (lacking === undefined || nowMs >= wait.grownMs + limitMs) return { wait, passes: true }
  return { wait, awaitsLoad: { record: next.first!, table: lacking.input.topic } }
}

function firstInTurn(inputs: readonly OrderedInput[]): OrderedInput | undefined {
  let first: OrderedInput | undefined
  for (const one of inputs) if (one.turnMs < (first?.turnMs ?? Infinity)) first = one
  return first
}
