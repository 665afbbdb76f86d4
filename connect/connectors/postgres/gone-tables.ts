/**
 * Decides how long the slot holds the WAL for new tables, and finds tables that were dropped or renamed before the task saw them.
 * Nothing remains of their keys, so their changes are set aside. Only the WAL shows them, and reading it is costly. So this reads it beside
 * the stream, at the start and after the catalog has lost a name.
 */
import { listed } from '../../../common/runtime/words.ts'
import { allTables } from './catalog.ts'
import { fullName, isCaptured, type TableName } from './names.ts'
import { WAL_END } from './progress.ts'
import type { Session } from './session.ts'
import { setAside } from './set-aside.ts'
import type { Context } from './settings.ts'
import type { TableStates } from './table-states.ts'
import type { TableWatch } from './table-watch.ts'
import { lastChangesOf } from './test-decoding.ts'

/** By default that is a minute. Postgres takes up to 10 s to count a change of its catalog. */
const LOOKS_FOR_A_CHECK = 6
/** A reading ends this long after the stream has passed it, so that the WAL of a very busy server cannot pile up. */
const PATIENCE_MS = 600_000
/** The count rises when a table or a schema is renamed, or a table is dropped. A session adds to it only between its transactions. */
const REMOVALS = `
  SELECT sum(n_tup_upd + n_tup_del)::text AS removals, ${WAL_END} AS "walEnd",
    ARRAY(SELECT virtualxid FROM pg_locks WHERE locktype = 'virtualxid') AS open
  FROM pg_stat_sys_tables WHERE relname IN ('pg_type', 'pg_namespace')`
const VIEWS = `SELECT schemaname || '.' || matviewname AS name FROM pg_matviews`

interface Check {
  readonly removals: string
  readonly open: readonly string[]
  /** Where the WAL ended. The last look is older. */
  readonly walEnd: number
}

interface Reading {
  readonly end: number
  /** Maps each captured name in the WAL to the place of its last change. */
  readonly changed: Map<string, number>
  isDone: boolean
  /** The changes of unseen tables are being set aside, or are there by now. */
  keeping?: 'begun' | 'done'
  deadlineMs: number
}

export class GoneTables {
  readonly #session: Session
  readonly #context: Context
  /** The stream does not wait for the sessions of this context. */
  readonly #beside: Context
  readonly #states: TableStates
  readonly #watch: TableWatch
  #dueMs = 0
  #check: (Check & { readonly lsn: number }) | undefined
  /** The catalog may have lost a name up to here. */
  #suspectLsn = 0
  #reading: Reading | undefined

  constructor(context: Context, parts: { session: Session; states: TableStates; watch: TableWatch }) {
    this.#context = context
    this.#beside = { ...context, waitsFor: () => new DisposableStack() }
    this.#session = parts.session
    this.#states = parts.states
    this.#watch = parts.watch
  }

  /** Returns the place from which the slot must still hold the WAL. The stream is at `boundary`. */
  async release(held: number, boundary: number): Promise<number> {
    const { coveredLsn: end, hasEachListedName } = this.#watch
    if (end === undefined || this.#session.isInSnapshot) return held
    if (this.#reading) return (await this.#finish(this.#reading, held, boundary)) ?? held
    if (hasEachListedName) return end
    if (performance.now() < this.#dueMs) return held
    this.#dueMs = performance.now() + LOOKS_FOR_A_CHECK * this.#context.settings['table.poll.interval.ms']
    const [former, check] = [this.#check, (await this.#session.query<Check>(REMOVALS))[0]!]
    this.#check = { ...check, lsn: end }
    if (former?.removals !== check.removals || check.open.some((id) => former.open.includes(id)))
      this.#suspectLsn = check.walEnd
    if (former && held > this.#suspectLsn) return Math.max(held, former.lsn)
    if (end <= held) return held
    this.#reading = { end, changed: new Map(), isDone: false, deadlineMs: Infinity }
    void this.#read(held, this.#reading)
    return held
  }

  async #read(start: number, reading: Reading): Promise<void> {
    const { settings, signal, log } = this.#context
    try {
      for await (const changes of lastChangesOf(this.#beside, start, reading.end)) {
        for (const change of changes)
          if (isCaptured(settings, change)) reading.changed.set(fullName(change), change.lsn)
        if (performance.now() > reading.deadlineMs) throw new Error('reading the WAL takes too long')
      }
    } catch (error) {
      if (!signal.aborted)
        log.warn(
          `The task cannot look for tables that were dropped or renamed before it had seen them: ${(error as Error).message}. Postgres needs its plugin test_decoding and one free slot. If table.include.list only names existing tables, the task need not look.`,
        )
    }
    reading.isDone = true
  }

  /** Returns the end of the reading once it is done with. */
  async #finish(reading: Reading, start: number, boundary: number): Promise<number | undefined> {
    const { end, changed, isDone, keeping, deadlineMs } = reading
    if (boundary >= end) reading.deadlineMs = Math.min(deadlineMs, performance.now() + PATIENCE_MS)
    if (!isDone || keeping === 'begun') return undefined
    if (keeping) {
      this.#reading = undefined
      return end
    }
    const unseen = new Set(
      changed.keys().filter((table) => {
        const state = this.#states.get(table)
        return !state?.oid && (state?.lsn ?? 0) <= changed.get(table)! && !this.#watch.hasName(table)
      }),
    )
    // The stream may still learn that a published table had such a name.
    if (unseen.size > 0 && boundary < end) return undefined
    for (const { name } of await this.#session.query<{ name: string }>(VIEWS)) unseen.delete(name)
    reading.keeping = unseen.size > 0 ? 'begun' : 'done'
    if (unseen.size > 0)
      void this.#keep(reading, start, unseen, await allTables(this.#session, this.#context.settings))
    return undefined
  }

  async #keep(
    reading: Reading,
    start: number,
    unseen: ReadonlySet<string>,
    tables: readonly TableName[],
  ): Promise<void> {
    const { signal, log, reportLoss } = this.#context
    const names = listed([...unseen])
    // A published table may have had the name before.
    const since = new Map(unseen.values().map((table) => [table, this.#states.get(table)?.lsn ?? 0]))
    try {
      const place = await setAside(this.#beside, {
        start,
        end: reading.end,
        has: (table, lsn) => lsn >= (since.get(fullName(table)) ?? Infinity),
        // It may have been a partition, or a migration's copy of any table.
        isPlain: (_, isHiddenIn) => !tables.some(isHiddenIn),
      })
      reportLoss(
        'gone tables',
        `Changes of ${names} got no events, because that name was dropped or renamed while it was not published. ${place} A renamed table's rows also arrive under its new name, if that is captured. Leave scratch tables out of the lists. To get events for any other table, add it to the publication in the transaction that creates it.`,
      )
      reading.keeping = 'done'
    } catch (error) {
      if (!signal.aborted)
        log.warn(`The task will try again to set aside the changes of ${names}: ${(error as Error).message}`)
      this.#reading = this.#check = undefined
    }
  }
}
