/** Gives the older events of a captured table the columns that were added or renamed later. A stream gets only values that are certain. */
import { SUPERSEDED } from '../../common/change-headers.ts'
import { type Fields, type NewestColumns, pastsOf } from '../change-events.ts'
import type { Place } from '../errors.ts'
import type { Header } from '../topology/plan.ts'
import { IS_NEW } from './column-types.ts'
import type { Operator } from './flow.ts'

type Column = NewestColumns['columns'][number]

/** For each topic: its last records at startup, and the columns of the newest one. */
export type Newest = Map<string, NewestColumns & { readonly last: readonly Place[] }>

export function withAllColumns(newest: Newest, next: Operator, isStream: boolean): Operator {
  return (context) => {
    const forward = next(context)
    return (record) => {
      if (!isStream && record.headers.some(({ key }) => key === SUPERSEDED)) return
      const [row, { topic, partition, offset }] = [record.value as Fields | null, context.place()!]
      const known = newest.get(topic)
      // A later row lacks a column only because it was dropped.
      const isEarlier = known?.last.every((one) => one.partition !== partition || one.offset >= offset)
      const lacks = ({ name }: { name: string }): boolean => !Object.hasOwn(row!, name)
      const mayDiffer = (one: Column): boolean => lacks(one) || one.isReused || one.formerNames.length > 0
      if (row && isEarlier && known!.columns.some(mayDiffer)) {
        // The connector repeats the rows of a table after such a migration, so only a stream needs the event's own header.
        const replaced = isStream ? replacedSince(record.headers, known!.columns) : []
        fill(row, known!.columns, new Set([...known!.dropped, ...replaced]), isStream)
        if (isStream)
          for (const { name } of known!.columns.filter(lacks))
            context.warn(`gets column ${name} of topic ${topic}${IS_NEW}`)
      }
      forward(record)
    }
  }
}

/** The columns that were dropped and added again after this event. Its header would say so if the first one had given up its name already. */
function replacedSince(headers: readonly Header[], columns: readonly Column[]): string[] {
  const again = columns.filter(({ isReused, formerNames }) => isReused && formerNames.length === 0)
  if (again.length === 0) return []
  const pasts = pastsOf(headers)
  const renamed = new Set([...pasts.values()].flatMap((past) => past?.names ?? []))
  return again.flatMap(({ name }) => (pasts.get(name)?.isReused || renamed.has(name) ? [] : name))
}

function fill(
  row: Fields,
  columns: readonly Column[],
  dropped: ReadonlySet<string>,
  isStream: boolean,
): void {
  const own = Object.keys(row).filter((name) => !dropped.has(name))
  const places = new Map(own.map((name, place) => [name, place]))
  const byPlace = renamesOf(
    own,
    places,
    columns.map(({ name }) => name),
  )
  const [sent, unmatched] = [{ ...row }, new Set(own)]
  let lastPlace = -1
  for (const { name, formerNames, isReused, older, standIn } of columns) {
    // Postgres adds columns only at the end, and never moves one. So of two names that the column has had, the first in the row is its own.
    if (isReused && (places.get(name) ?? -1) < lastPlace) unmatched.delete(name)
    const names = [name, ...formerNames].filter((one) => unmatched.has(one))
    // The row may have any other column under a name that nobody has noted.
    const isNew = !unmatched.has(own.at(-1)!)
    const noted = own[Math.min(...names.map((one) => places.get(one)!))]
    const source = [noted, byPlace.get(name)].find((one) => unmatched.delete(one!))
    if (source !== undefined) lastPlace = places.get(source)!
    // A table gets the true value when the connector reads the row again. Its functions must not fail before that.
    const added = isStream || older !== undefined ? older : standIn
    const value = source === undefined ? (isNew ? added : undefined) : sent[source]
    if (source === name) continue
    if (value === undefined) delete row[name]
    else row[name] = structuredClone(value)
  }
}

/** For events that name no renames: other names at the same places before a common column can be nothing else. */
function renamesOf(
  before: readonly string[],
  places: ReadonlyMap<string, number>,
  now: readonly string[],
): Map<string, string> {
  const names = new Map<string, string>()
  let [start, formerStart] = [0, 0]
  for (const [end, column] of now.entries()) {
    const formerEnd = places.get(column)
    if (formerEnd === undefined) continue
    if (end - start === formerEnd - formerStart)
      for (let at = start; at < end; at++) names.set(now[at]!, before[formerStart + at - start]!)
    ;[start, formerStart] = [end + 1, formerEnd + 1]
  }
  return names
}
