/**
 * Stops a join whose foreign key finds no row, although the captured table has a key that the database takes as equal. No schema says
 * that a text is a `char(n)`, and a `citext` may have any case, so the join cannot convert them. Only a pair of such keys shows that
 * something is wrong.
 */
import { isDeepStrictEqual } from 'node:util'

import type { KeyNumbers } from '../key-numbers.ts'
import { columnsOfKey, KeySample, widthOf, withColumns, withoutPadding } from '../key-sample.ts'
import { refillAdvice } from '../reset-advice.ts'
import { shown } from '../serdes.ts'
import type { NodeContext, StreamRecord } from '../topology/plan.ts'

/** All tasks of a process share it, because the two keys of a pair usually have different partitions. */
export class NearMisses {
  /** Has the widths of all foreign keys, and keeps those that found no row. */
  readonly foreignKeys = new KeySample()
  readonly #table: KeyNumbers
  readonly #name: string

  constructor(table: KeyNumbers, name: string) {
    this.#table = table
    this.#name = name
  }

  /** `has` looks into the task's own rows. */
  missed(context: NodeContext, foreignKey: unknown, has: (key: unknown) => boolean): void {
    const { sample } = this.#table
    this.foreignKeys.add(foreignKey)
    this.#compare(context, foreignKey, sample.like(foreignKey))
    const usual = withColumns(foreignKey, (value, column) => {
      if (typeof value !== 'string') return value
      if (sample.ignoresCase(column)) return value.toLowerCase()
      const text = withoutPadding(value)
      return text + ' '.repeat(Math.max(0, (sample.widthOf(column) ?? 0) - widthOf(text)))
    })
    if (usual !== foreignKey && has(usual)) this.#compare(context, foreignKey, usual)
  }

  rowArrived(context: NodeContext, { key, headers }: StreamRecord): void {
    this.#table.sample.readHeaders(headers)
    this.#table.sample.add(key)
    this.#compare(context, this.foreignKeys.like(key), key)
  }

  #compare(context: NodeContext, foreignKey: unknown, key: unknown): void {
    if (foreignKey === undefined || key === undefined || this.#table.isAmbiguous) return
    const wanted = new Map(columnsOfKey(foreignKey))
    const fixes = columnsOfKey(key)
      .filter(([column, value]) => !isDeepStrictEqual(wanted.get(column), value))
      .map(([column, value]) => this.#fixOf(column, wanted.get(column), value))
    if (fixes.length > 0 && !fixes.includes(undefined))
      context.refuse(
        `A join has found no row for the foreign key ${shown(foreignKey)}, but its table has the key ${shown(key)}. The database takes them as equal, so the results lack rows. ${[...new Set(fixes)].join(' ')} Then reset the application.`,
        `equal keys ${this.#name}`,
      )
  }

  /** Undefined if the two values may also differ for the database. */
  #fixOf(column: string, wanted: unknown, present: unknown): string | undefined {
    if (this.#table.hasSeveralForms(column))
      return `The table's keys have several types or scales. Give a numeric key column a scale. ${refillAdvice()}`
    if (typeof wanted !== 'string' || typeof present !== 'string') return undefined
    if (this.#table.sample.ignoresCase(column))
      return wanted.toLowerCase() === present.toLowerCase() ? caseFixOf(column, present) : undefined
    if (withoutPadding(wanted) !== withoutPadding(present)) return undefined
    const padded = wanted.length > present.length ? this.foreignKeys : this.#table.sample
    if (padded.widthOf(column) === undefined) return undefined
    const padding = present.endsWith(' ') ? `.padEnd(${widthOf(present)})` : ''
    return `Let the function by return ${column || 'the text'} with .trimEnd()${padding}, because a char(n) is padded with spaces.`
  }
}

function caseFixOf(column: string, present: string): string {
  const update = "First write the table's keys in lower case, with UPDATE TABLE SET KEY = lower(KEY). "
  return `${present === present.toLowerCase() ? '' : update}Let the function by return ${column || 'the text'} with .toLowerCase(), because a citext ignores case.`
}
