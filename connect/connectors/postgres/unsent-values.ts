/**
 * Reads from the table what a change lacks: a generated column, or a large value that gets no placeholder.
 * Such a value may be newer than its event, unless the same batch shows that. The later events of the row then follow.
 */
import { DatabaseError, escapeIdentifier, escapeLiteral } from 'pg'

import { CaptureError, NOT_ALLOWED } from './advice.ts'
import type { Catalog } from './catalog.ts'
import type { LiveTables } from './live-tables.ts'
import { sqlName } from './names.ts'
import { type Message, newRowOf, type Row, type RowChange } from './pgoutput.ts'
import { RecentRows } from './recent-rows.ts'
import type { Session } from './session.ts'
import { ON_DRIFT } from './settings.ts'
import { fromOf, rowsOf } from './table-scan.ts'
import type { Table } from './table.ts'

const MAX_ROWS = 100

export class UnsentValues {
  readonly #session: Session
  readonly #live: LiveTables
  readonly #catalog: Catalog
  readonly #recent = new RecentRows()
  /** The changes that `complete` has tried, each with the row that the slot has sent. */
  readonly #tried = new WeakMap<RowChange, Row>()

  constructor(session: Session, live: LiveTables, catalog: Catalog) {
    this.#session = session
    this.#live = live
    this.#catalog = catalog
  }

  /** Call it for each change in turn. What the row's last change had wins over what `complete` has read ahead. */
  recall(change: RowChange, table: Table): void {
    const [former, sent] = [this.#recent.take(change, table), this.#tried.get(change) ?? change.after]
    if (former && sent?.includes(undefined))
      change.after = change.after!.map((text, at) =>
        at < sent.length && sent[at] === undefined ? (former[at] ?? text) : text,
      )
  }

  remember(change: RowChange, table: Table): void {
    if (change.after) this.#recent.keep(newRowOf(change)!, table)
  }

  areNeeded(change: RowChange, table: Table): boolean {
    const { after } = change
    if (!after || (after.length === table.columns.length && !after.includes(undefined))) return false
    return !this.#tried.has(change) && this.#wanted(change, table).length > 0
  }

  /** Whether the change still lacks a large value after `complete`. */
  isPartial(change: RowChange, table: Table): boolean {
    return (
      this.#tried.has(change) && this.#wanted(change, table).some((at) => !table.columns[at]!.isGenerated)
    )
  }

  /** Completes the first message, and the next changes of its table with it. Returns why that is not possible. */
  async complete(oid: number, table: Table, messages: readonly Message[]): Promise<string | undefined> {
    const changes: RowChange[] = []
    for (const message of messages) {
      // The next transaction may be younger than the snapshot.
      if (message.kind === 'RELATION' || (message.kind === 'COMMIT' && this.#session.isInSnapshot)) break
      if (
        'oid' in message &&
        message.oid === oid &&
        this.areNeeded(message, table) &&
        changes.push(message) === MAX_ROWS
      )
        break
    }
    for (const change of changes) this.#tried.set(change, change.after!)
    const wanted = [...new Set(changes.flatMap((change) => this.#wanted(change, table)))]
    const namesOf = (indexes: readonly number[]): string =>
      indexes.map((at) => escapeIdentifier(table.columns[at]!.name)).join()
    const failure = await this.#live.read(oid, 0, async (now) => {
      const unchanged = (await this.#catalog.describe(now)).columns.map((column) => table.indexOf(column))
      const key = (await this.#catalog.rowKeyOf(oid)).map((name) =>
        table.columns.findIndex((one) => one.name === name),
      )
      if (key.length === 0) return new Error('it has no primary key')
      if (![...key, ...wanted].every((at) => at >= 0 && unchanged.includes(at)))
        return new Error('it was altered')
      const tupleOf = (texts: Row): string =>
        `(${texts.map((text) => (typeof text === 'string' ? escapeLiteral(text) : 'NULL')).join()})`
      const keyOf = (change: RowChange): string => tupleOf(key.map((at) => newRowOf(change)![at]))
      const byKey = Map.groupBy(changes, keyOf)
      const outdated = this.#outdated(oid, table, messages, keyOf)
      const select = `SELECT ${namesOf([...key, ...wanted])} FROM ${fromOf(now)} WHERE (${namesOf(key)}) IN (${[...byKey.keys()].join()})`
      for await (const rows of rowsOf(this.#session, select))
        for (const row of rows)
          for (const change of byKey.get(tupleOf(row.slice(0, key.length))) ?? []) {
            if (outdated.has(change)) continue
            const own = this.#wanted(change, table)
            change.after = table.columns.map((_, at) =>
              own.includes(at) ? row[key.length + wanted.indexOf(at)] : change.after![at],
            )
          }
      return undefined
    })
    // Otherwise the topic would lose each such update.
    if (failure instanceof DatabaseError && failure.code === NOT_ALLOWED)
      throw new CaptureError(
        `Postgres has not sent ${namesOf(wanted)} of ${sqlName(table)}, and database.user may not read it: ${failure.message}. Grant that user SELECT on all rows of the table. To write placeholders instead, set ${ON_DRIFT}=warn.`,
        { cause: failure },
      )
    return failure && `has values in ${namesOf(wanted)} that the task could not read (${failure.message})`
  }

  /** The changes that lack a large value which a later change of their row replaces. The table no longer has it. */
  #outdated(
    oid: number,
    table: Table,
    messages: readonly Message[],
    keyOf: (change: RowChange) => string,
  ): Set<RowChange> {
    const outdated = new Set<RowChange>()
    const waiting = new Map<string, RowChange[]>()
    for (const message of messages) {
      if (message.kind === 'RELATION' && message.relation.oid === oid) break
      if (!('oid' in message) || message.oid !== oid || !message.after) continue
      const [key, sent] = [keyOf(message), this.#tried.get(message) ?? message.after]
      const earlier = waiting.get(key) ?? []
      for (const change of earlier)
        if (this.#wanted(change, table).some((at) => sent[at] !== undefined)) outdated.add(change)
      if (this.#tried.has(message)) waiting.set(key, [...earlier, message])
    }
    return outdated
  }

  /** The indexes of the columns. */
  #wanted(change: RowChange, table: Table): number[] {
    return table
      .unsent(newRowOf(change)!)
      .filter(({ column, hasPlaceholder }) => column.isGenerated || !hasPlaceholder)
      .map(({ at }) => at)
  }
}
