/**
 * Decides how long the slot holds the WAL for new tables, and reports those that were dropped or renamed before a look had seen them.
 * Nothing remains of their keys, so they can get no events. Only the WAL shows them, and reading it is costly. So this reads it beside
 * the stream, at the start and after the catalog has lost a name.
 */
import { listed } from '../../../common/runtime/words.ts'
import { fullName, isCaptured } from './names.ts'
import type { Session } from './session.ts'
import type { Context } from './settings.ts'
import type { TableStates } from './table-states.ts'
import type { TableWatch } from './table-watch.ts'
import { lastChangesOf } from './test-decoding.ts'

/** By default that is a minute. Postgres takes up to 10 s to count a change of its catalog. */
const LOOKS_FOR_A_CHECK = 6
/** A reading ends this long after the stream has passed it, so that the WAL of a very busy server cannot pile up. */
const PATIENCE_MS = 600_000
/** It rises when a table or a schema is renamed, or a table is dropped. */
const REMOVALS = `SELECT sum(n_tup_upd + n_tup_del)::text AS removals FROM pg_stat_sys_tables WHERE relname IN ('pg_type', 'pg_namespace')`
const VIEWS = `SELECT schemaname || '.' || matviewname AS name FROM pg_matviews`

interface Reading {
  readonly end: number
  /** Maps each captured name in the WAL to the place of its last change. */
  readonly changed: Map<string, number>
  isDone: boolean
  deadlineMs: number
}

export class GoneTables {
  readonly #session: Session
  readonly #context: Context
  readonly #states: TableStates
  readonly #watch: TableWatch
  #dueMs = 0
  #check: { readonly lsn: number; readonly removals: string } | undefined
  #reading: Reading | undefined

  constructor(context: Context, parts: { session: Session; states: TableStates; watch: TableWatch }) {
    this.#context = context
    this.#session = parts.session
    this.#states = parts.states
    this.#watch = parts.watch
  }

  /** Returns the place from which the slot must still hold the WAL. The stream is at `boundary`. */
  async release(held: number, boundary: number): Promise<number> {
    const { coveredLsn: end, hasEachListedName } = this.#watch
    if (end === undefined || this.#session.isInSnapshot) return held
    if (this.#reading) return (await this.#report(this.#reading, boundary)) ?? held
    if (hasEachListedName) return end
    if (performance.now() < this.#dueMs) return held
    this.#dueMs = performance.now() + LOOKS_FOR_A_CHECK * this.#context.settings['table.poll.interval.ms']
    const { removals } = (await this.#session.query<{ removals: string }>(REMOVALS))[0]!
    const former = this.#check
    this.#check = { lsn: end, removals }
    if (former?.removals === removals) return Math.max(held, former.lsn)
    this.#reading = { end, changed: new Map(), isDone: false, deadlineMs: Infinity }
    void this.#read(held, this.#reading)
    return held
  }

  async #read(start: number, reading: Reading): Promise<void> {
    const { settings, signal, log } = this.#context
    try {
      for await (const changes of lastChangesOf(this.#context, start, reading.end)) {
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
  async #report(reading: Reading, boundary: number): Promise<number | undefined> {
    const { end, changed, isDone, deadlineMs } = reading
    if (boundary >= end) reading.deadlineMs = Math.min(deadlineMs, performance.now() + PATIENCE_MS)
    if (!isDone) return undefined
    const unseen = new Set(
      changed.keys().filter((table) => {
        const state = this.#states.get(table)
        return !state?.oid && (state?.lsn ?? 0) <= changed.get(table)! && !this.#watch.hasName(table)
      }),
    )
    // The stream may still learn that a published table had such a name.
    if (unseen.size > 0 && boundary < end) return undefined
    for (const { name } of await this.#session.query<{ name: string }>(VIEWS)) unseen.delete(name)
    if (unseen.size > 0)
      this.#context.reportLoss(
        'gone tables',
        `Changes of ${listed([...unseen])} got no events, because that name was dropped or renamed while it was not published. A renamed table's rows arrive under its new name, if that is captured. Leave scratch tables out of the lists. To get each change of any other table, add it to the publication in the transaction that creates it.`,
      )
    this.#reading = undefined
    return end
  }
}
