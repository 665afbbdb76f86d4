/**
 * The slot lacks the changes of a new table from before the task has published it. So the stream leaves the table out at first, and this
 * sends its changes from a copy of the slot. It reads the WAL twice, first to learn which of them are the table's own.
 */
import { DatabaseError } from 'pg'

import type { SourceRecord } from '../../plugin/data.ts'
import { Catalog, type ListedTable } from './catalog.ts'
import { Changes } from './changes.ts'
import { EarlyHistory, NEW_NAME } from './early-history.ts'
import { Events } from './events.ts'
import { LOCK_MS, LOCK_TIMEOUT, WRITERS } from './incremental-snapshot.ts'
import type { LiveTables } from './live-tables.ts'
import { isHidden } from './hidden-columns.ts'
import { fullName } from './names.ts'
import type { Message } from './pgoutput.ts'
import { type Session, TICK_MS } from './session.ts'
import { setAside } from './set-aside.ts'
import { type Context, ON_DRIFT } from './settings.ts'
import { type TableStates, UNTIL_SNAPSHOT } from './table-states.ts'
import type { Table } from './table.ts'
import { type Commit, entriesOf, type Entry, type TableEntry, tableNameOf } from './test-decoding.ts'
import type { UnsentValues } from './unsent-values.ts'

const BATCH_CHANGES = 100
/** Only its last line says when a transaction has committed. The task keeps so much text until then, or else knows it from the first reading. */
const MAX_WAITING_CHARS = 2 ** 20
const RETRY_MS = 10_000
const NEEDS = 'Postgres needs its plugin test_decoding, one free slot and one free WAL sender.'

interface Parts {
  readonly session: Session
  readonly states: TableStates
  readonly live: LiveTables
  readonly unsent: UnsentValues
  /** Reads the large values that the first message lacks. */
  readonly complete: (oid: number, table: Table, txId: number, messages: readonly Message[]) => Promise<void>
  readonly reportLeftOut: (table: Table) => void
  /** Deletes the rows that the table's topic has. */
  readonly truncate: (changes: Changes, table: Table) => AsyncGenerator<SourceRecord[]>
}

export class EarlyRows {
  readonly #context: Context
  readonly #parts: Parts
  readonly #changes: Changes
  /** Maps a table's oid to the open transactions that were writing to it when it was published. The slot may lack their changes. */
  readonly #writers = new Map<number, Set<string>>()
  #dueMs = 0

  constructor(context: Context, parts: Parts) {
    this.#context = context
    this.#parts = parts
    this.#changes = new Changes(
      context,
      new Catalog(parts.session, context, parts.states),
      new Events(context),
    )
  }

  /** It leaves a table that is not ready to a later call. The states say how far each batch has come, so store them with it. */
  async *read(waiting: readonly ListedTable[]): AsyncGenerator<SourceRecord[]> {
    if (performance.now() < this.#dueMs && waiting.every(({ oid }) => this.#writers.has(oid))) return
    this.#dueMs = performance.now() + TICK_MS
    const histories: EarlyHistory[] = []
    for (const listed of waiting) {
      if (await this.#isOld(listed)) {
        this.#beginWithSnapshot(fullName(listed), listed.hasKey)
        continue
      }
      const outcome = await this.#historyOf(listed)
      if (outcome instanceof EarlyHistory) histories.push(outcome)
      else if (outcome && outcome.code !== LOCK_TIMEOUT)
        this.#refuse(listed, outcome, 'Check the permissions of database.user.')
    }
    if (histories.length === 0) return
    try {
      yield* this.#send(histories, await this.#judge(histories))
    } catch (error) {
      if (!(error instanceof DatabaseError) || !/^(0A|42|53|55|58)/.test(error.code ?? '')) throw error
      for (const { table } of histories) this.#refuse(table, error, NEEDS)
      return
    }
    for (const { oid, table } of histories) {
      this.#parts.states.update(fullName(table), { early: null })
      this.#context.flag(`early rows of ${fullName(table)}`, undefined)
      this.#writers.delete(oid)
    }
    yield []
  }

  /** Such a table is only new in the lists, and nobody has asked for its earlier changes. */
  async #isOld(listed: ListedTable): Promise<boolean> {
    const { session, states } = this.#parts
    if (states.get(fullName(listed))!.earlyEnd !== null) return false
    return (await session.query(NEW_NAME, [listed.oid, this.#context.settings['slot.name']])).length === 0
  }

  async #historyOf(listed: ListedTable): Promise<EarlyHistory | DatabaseError | undefined> {
    const { session, live } = this.#parts
    const now = new Set((await session.query<{ id: string }>(WRITERS, [listed.oid])).map(({ id }) => id))
    const open = this.#writers.get(listed.oid)?.intersection(now) ?? now
    this.#writers.set(listed.oid, open)
    if (open.size > 0) return undefined
    return live.read(listed.oid, LOCK_MS, async (locked) =>
      fullName(locked) === fullName(listed)
        ? EarlyHistory.of(listed, session, this.#changes, this.#context)
        : undefined,
    )
  }

  /** A table that may have had events waits for the rest of them, because a snapshot deletes no row. */
  #refuse(listed: ListedTable | Table, { message }: Error, advice: string): void {
    const [{ flag, reportLoss }, table] = [this.#context, fullName(listed)]
    const text = `The task cannot read the first changes of the new table ${table}: ${message}. ${advice}`
    const { early, earlyEnd } = this.#parts.states.get(table)!
    if (earlyEnd === null) {
      reportLoss(
        'early rows',
        `${text} The table begins with a snapshot instead, so a row that was deleted before has no events.`,
      )
      this.#beginWithSnapshot(table, listed.hasKey)
    } else if (early !== null) {
      flag(`early rows of ${table}`, `${text} The table's events wait, and the task keeps trying.`)
      this.#dueMs = performance.now() + RETRY_MS
    }
  }

  /** Without a key, no reader could tell a repeated row from a new one. So the stream then begins exactly where the snapshot ends. */
  #beginWithSnapshot(table: string, hasKey: boolean): void {
    const { states } = this.#parts
    states.update(table, { early: null })
    if (!hasKey && states.get(table)!.read)
      states.update(table, { read: 'blocking', earlyEnd: UNTIL_SNAPSHOT })
  }

  /** The first reading. Returns the commits of the transactions that are too long to wait for them. */
  async #judge(histories: readonly EarlyHistory[]): Promise<Map<number, Commit>> {
    const { settings, properties } = this.#context
    const deletesTruncated = settings[ON_DRIFT] === 'reread' && properties['skipped.operations'] === undefined
    const [byName, commits] = [byNameOf(histories), new Map<number, Commit>()]
    let chars = 0
    for await (const entry of this.#entries(histories)) {
      const own = 'names' in entry ? ownersOf(entry, byName) : histories
      for (const history of own) history.note(entry, deletesTruncated)
      if (entry.kind === 'BEGIN') chars = 0
      else if (entry.kind !== 'COMMIT') chars += own.length * entry.text.length
      else if (chars > MAX_WAITING_CHARS) commits.set(entry.txId, entry)
    }
    for (const history of histories) await this.#plan(history)
    return commits
  }

  /** A table that may have had events continues after them. The stream has left it out meanwhile. */
  async #plan(history: EarlyHistory): Promise<void> {
    const { table: of, verdict, end } = history
    const { skipped, hasRows, isComplete, lacksEvents, hasForerunner, lost } = verdict
    const [{ states }, table] = [this.#parts, fullName(of)]
    const { earlyEnd, read, stale } = states.get(table)!
    if (earlyEnd !== null) return states.update(table, { earlyEnd: end })
    const lacks = [
      // A former table that was captured has made the topic stale, and has its events.
      ...(lacksEvents || (hasForerunner && !stale)
        ? ['changes from before a migration of its name or key']
        : []),
      ...(lost.length > 0 ? [`the values that ${lost.join(', ')} had before a migration`] : []),
    ]
    const place = (lacks.length > 0 || hasForerunner) && (await this.#setAside(history))
    if (lacks.length > 0)
      this.#context.reportLoss(
        `first changes of ${table}`,
        `The new table ${table} was altered before the task had published it. So its events may lack ${lacks.join(', and ')}. Copies get the present rows. Its first changes are set aside. ${place} To get events for each change of such a table, add it to the publication in the transaction that creates it.`,
      )
    if (!hasRows && !of.hasKey && read) return this.#beginWithSnapshot(table, false)
    states.update(table, { early: skipped, earlyEnd: end, ...(isComplete && { lacks: null }) })
    if (isComplete) states.endReading(table)
  }

  #setAside({ table, names, end }: EarlyHistory): Promise<string> {
    const own = new Set(names.map((name) => fullName(tableNameOf(name))))
    return setAside(this.#context, {
      start: this.#parts.states.holdLsn ?? 0,
      end,
      has: (one) => own.has(fullName(one)),
      isPlain: (name) => table.columns.some((column) => column.name === name && !isHidden(column)),
    })
  }

  /** The second reading. */
  async *#send(all: readonly EarlyHistory[], commits: Map<number, Commit>): AsyncGenerator<SourceRecord[]> {
    const { states, unsent, complete, reportLeftOut, truncate } = this.#parts
    const histories = all.filter(({ table }) => states.get(fullName(table))!.early !== null)
    if (histories.length === 0) return
    const [changes, records]: [Changes, SourceRecord[]] = [this.#changes, []]
    for await (const [found, commit] of transactionsOf(
      this.#entries(histories),
      byNameOf(histories),
      commits,
    )) {
      const steps = found.flatMap(([history, entry]) => {
        const { kind, number, lsn } = entry
        const { table } = history
        if (number <= states.get(fullName(table))!.early! || commit.lsn > history.end) return []
        const read = kind === 'ROW' ? history.read(entry) : undefined
        if (kind === 'ROW' && !read) return []
        return { table, number, lsn, change: read && { ...read.change, lsn }, unknown: read?.unknown ?? [] }
      })
      for (const [index, { table, number, lsn, change, unknown }] of steps.entries()) {
        changes.recordsOf({ ...commit, kind: 'BEGIN', lsn, commitLsn: lsn }, 0, false, [])
        if (change) {
          unsent.recall(change, table)
          if (!changes.skips(change.kind) && unsent.areNeeded(change, table)) {
            yield records.splice(0)
            await complete(
              change.oid,
              table,
              commit.txId,
              steps.slice(index).flatMap((step) => step.change ?? []),
            )
          }
          unsent.remember(change, table)
          const isPartial = unsent.isPartial(change, table)
          if (isPartial) reportLeftOut(table)
          records.push(...changes.recordsOf(change, 0, isPartial, [...unknown, ...unsent.inexactOf(change)]))
        } else {
          yield records.splice(0)
          yield* truncate(changes, table)
        }
        states.update(fullName(table), { early: number })
        if (!change || records.length >= BATCH_CHANGES) yield records.splice(0)
      }
    }
    yield records
  }

  /** The held place does not move while a table waits, so a change has the same number in each reading. */
  #entries(histories: readonly EarlyHistory[]): AsyncGenerator<Entry> {
    return entriesOf(
      this.#context,
      this.#parts.states.holdLsn ?? 0,
      Math.max(...histories.map(({ end }) => end)),
    )
  }
}

function byNameOf(histories: readonly EarlyHistory[]): Map<string, EarlyHistory> {
  return new Map(histories.flatMap((history) => history.names.map((name) => [name, history] as const)))
}

function ownersOf({ names }: TableEntry, byName: ReadonlyMap<string, EarlyHistory>): EarlyHistory[] {
  return [...new Set(names.flatMap((name) => byName.get(name) ?? []))]
}

/** Yields the tables' changes with their commit, and those of a long transaction in pieces. */
async function* transactionsOf(
  entries: AsyncIterable<Entry>,
  byName: ReadonlyMap<string, EarlyHistory>,
  commits: ReadonlyMap<number, Commit>,
): AsyncGenerator<[changes: [EarlyHistory, TableEntry][], commit: Commit]> {
  const waiting: [EarlyHistory, TableEntry][] = []
  let chars = 0
  for await (const entry of entries) {
    const known = commits.get(entry.txId)
    if (entry.kind === 'BEGIN') chars = 0
    else if (entry.kind === 'COMMIT') yield [waiting.splice(0), entry]
    else
      for (const history of ownersOf(entry, byName)) {
        chars += entry.text.length
        // A long transaction that the first reading has not reached belongs to the stream.
        if (known || chars <= MAX_WAITING_CHARS) waiting.push([history, entry])
      }
    if (known && (waiting.length >= BATCH_CHANGES || chars > MAX_WAITING_CHARS)) {
      yield [waiting.splice(0), known]
      chars = 0
    }
  }
}
