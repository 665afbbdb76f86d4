/**
 * Reads from the table what a change lacks: a generated column, or a large value that gets no placeholder.
 * The table may be ahead of the slot. A value is exact if the batch has the whole transaction that last wrote its row, and no change on
 * the way replaces it. Otherwise the event names it as inexact.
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
/** The transaction that last wrote a row. A migration that rewrites the table writes rows without changes, so it counts as unknown. */
const WRITER = `nullif(t.xmin::text, (SELECT c.xmin::text FROM pg_class c WHERE c.oid = t.tableoid))`
/** A grant for single columns does not cover xmin. */
const MAY_READ_WRITER = `SELECT has_table_privilege($1::oid, 'SELECT') AS "mayRead"`

export class UnsentValues {
  readonly #session: Session
  readonly #live: LiveTables
  readonly #catalog: Catalog
  readonly #recent = new RecentRows()
  /** The changes that `complete` has tried, each with the row that the slot has sent. */
  readonly #tried = new WeakMap<RowChange, Row>()
  /** Of those changes, the columns that are not known to be exact. */
  readonly #inexact = new WeakMap<RowChange, number[]>()

  constructor(session: Session, live: LiveTables, catalog: Catalog) {
    this.#session = session
    this.#live = live
    this.#catalog = catalog
  }

  /** Call it for each change in turn. What the row's last change had wins over what `complete` has read ahead. */
  recall(change: RowChange, table: Table): void {
    const [former, sent] = [this.#recent.take(change, table), this.#tried.get(change) ?? change.after]
    if (!former || !sent?.includes(undefined)) return
    const isRecalled = (at: number): boolean =>
      at < sent.length && sent[at] === undefined && former[at] !== undefined
    change.after = change.after!.map((text, at) => (isRecalled(at) ? former[at] : text))
    this.#inexact.set(
      change,
      this.inexactOf(change).filter((at) => !isRecalled(at)),
    )
  }

  remember(change: RowChange, table: Table): void {
    const [row, inexact] = [newRowOf(change), this.inexactOf(change)]
    if (!row) return
    const exact =
      inexact.length === 0 ? row : row.map((text, at) => (inexact.includes(at) ? undefined : text))
    this.#recent.keep(exact, table)
  }

  /** The indexes of the columns whose values may be newer than the change, or missing. */
  inexactOf(change: RowChange): readonly number[] {
    return this.#inexact.get(change) ?? []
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
  async complete(
    oid: number,
    table: Table,
    txId: number,
    all: readonly Message[],
  ): Promise<string | undefined> {
    const migration = all.findIndex((message) => message.kind === 'RELATION' && message.relation.oid === oid)
    const messages = migration < 0 ? all : all.slice(0, migration)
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
    for (const change of changes) {
      this.#tried.set(change, change.after!)
      this.#inexact.set(change, this.#wanted(change, table))
    }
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
      const keyOf = (row: Row): string => tupleOf(key.map((at) => row[at]))
      const byKey = Map.groupBy(changes, (change) => keyOf(newRowOf(change)!))
      const replaced = this.#replaced(oid, table, messages, keyOf)
      const ended = endedTransactions(txId, messages)
      const [rights] = await this.#session.query<{ mayRead: boolean }>(MAY_READ_WRITER, [oid])
      const select = `SELECT ${namesOf([...key, ...wanted])}, ${rights!.mayRead ? WRITER : 'NULL'} FROM ${fromOf(now)} t WHERE (${namesOf(key)}) IN (${[...byKey.keys()].join()})`
      for await (const rows of rowsOf(this.#session, select))
        for (const row of rows)
          for (const change of byKey.get(tupleOf(row.slice(0, key.length))) ?? []) {
            const [own, gone] = [this.#wanted(change, table), [...replaced.get(change)!]]
            if (gone.some((at) => !table.columns[at]!.isGenerated)) continue
            change.after = table.columns.map((_, at) =>
              own.includes(at) ? row[key.length + wanted.indexOf(at)] : change.after![at],
            )
            if (ended.has(Number(row.at(-1)))) this.#inexact.set(change, gone)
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

  /** For each change, the wanted columns that a later change of its row replaces. The table no longer has those values. */
  #replaced(
    oid: number,
    table: Table,
    messages: readonly Message[],
    keyOf: (row: Row) => string,
  ): Map<RowChange, Set<number>> {
    const replaced = new Map<RowChange, Set<number>>()
    const waiting = new Map<string, RowChange[]>()
    for (const message of messages) {
      if (!('oid' in message) || message.oid !== oid || !message.after) continue
      const [key, sent] = [keyOf(newRowOf(message)!), this.#tried.get(message) ?? message.after]
      const isOtherRow = message.before !== undefined && keyOf(message.before) !== key
      const earlier = waiting.get(key) ?? []
      for (const change of earlier)
        for (const at of this.#wanted(change, table))
          if (isOtherRow || sent[at] !== undefined || table.columns[at]!.isGenerated)
            replaced.get(change)!.add(at)
      if (!this.#tried.has(message)) continue
      waiting.set(key, [...earlier, message])
      replaced.set(message, new Set())
    }
    return replaced
  }

  /** The indexes of the columns. */
  #wanted(change: RowChange, table: Table): number[] {
    return table
      .unsent(newRowOf(change)!)
      .filter(({ column, hasPlaceholder }) => column.isGenerated || !hasPlaceholder)
      .map(({ at }) => at)
  }
}

/** The transactions whose last change is among the messages. The first message is one of `txId`. */
function endedTransactions(txId: number, messages: readonly Message[]): Set<number> {
  const ended = new Set<number>()
  let open = txId
  for (const message of messages)
    if (message.kind === 'BEGIN') open = message.txId
    else if (message.kind === 'COMMIT') ended.add(open)
  return ended
}
