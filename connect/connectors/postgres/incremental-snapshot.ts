/**
 * Reads a table again while its changes flow, one chunk at a time. A chunk waits until the stream has passed the place where the WAL
 * ended after the read. The changes on the way are applied to its rows. So no row is older or newer than the events around it.
 */
import { DatabaseError } from 'pg'

import type { SourceRecord } from '../../plugin/data.ts'
import { Catalog, type ListedTable } from './catalog.ts'
import type { Events } from './events.ts'
import type { LiveTables } from './live-tables.ts'
import { fullName } from './names.ts'
import { newRowOf, type Row, type RowChange } from './pgoutput.ts'
import type { Session } from './session.ts'
import type { Context } from './settings.ts'
import { scanOf, type TableScan } from './table-scan.ts'
import { ONE_ROW, type TableState, type TableStates } from './table-states.ts'
import type { TableWatch } from './table-watch.ts'
import type { Table } from './table.ts'

export const LOCK_MS = 200
const MAX_CHUNK_CHARS = 4 * 2 ** 20
const PAUSE_MS = 1000
const PATIENCE_MS = 60_000
export const LOCK_TIMEOUT = '55P03'
export const WRITERS = `
  SELECT virtualtransaction AS id, pid FROM pg_locks WHERE mode = 'RowExclusiveLock' AND granted
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database()) AND $1 IN (relation, pg_partition_root(relation))`

interface Parts {
  readonly session: Session
  readonly live: LiveTables
  readonly states: TableStates
  readonly watch: TableWatch
  readonly events: Events
}

/** The snapshot of one table. It starts again if anything else changes the table's state. */
interface Reading {
  state: TableState
  limit: number
  movedMs: number
  retryMs: number
  /** The transactions that were writing at its beginning. If the table was published just then, the slot lacks their changes. */
  writers?: readonly string[]
  /** Later rows have their own events. Without this end, a growing table might be read for ever. */
  last?: string | undefined
}

interface Chunk {
  readonly reading: Reading
  readonly scan: TableScan
  readonly lsn: number
  /** By their places. */
  readonly rows: Map<string, Row>
  /** Undefined for the last chunk. */
  readonly end: string | undefined
  /** A change did not fit the rows, so they are read again. */
  isSpoiled: boolean
}

export class IncrementalSnapshot {
  readonly #context: Context
  readonly #parts: Parts
  readonly #catalog: Catalog
  readonly #readings = new Map<string, Reading>()
  #chunk: Chunk | undefined

  constructor(context: Context, parts: Parts) {
    this.#context = context
    this.#parts = parts
    this.#catalog = new Catalog(parts.session, context, parts.states)
  }

  /** The place in the WAL that the chunk waits for. */
  get lsn(): number {
    return this.#chunk?.lsn ?? Infinity
  }

  /** Reads the next chunk, if one is due. */
  async advance(boundary: number): Promise<void> {
    const { states, watch, live } = this.#parts
    const { flag, log } = this.#context
    if (this.#chunk) return
    for (const [table, { state }] of this.#readings)
      if (states.get(table) !== state && this.#readings.delete(table)) flag(`snapshot ${table}`, undefined)
    const nowMs = performance.now()
    const [table, state] =
      states
        .open()
        .find(
          ([name, { read, lsn }]) =>
            read === 'incremental' && lsn <= boundary && (this.#readings.get(name)?.retryMs ?? 0) <= nowMs,
        ) ?? []
    const listed = state && watch.listed(state.oid)
    if (!table || !listed) return
    if (!this.#readings.has(table)) {
      log.info(`An incremental snapshot ${state.after ? 'continues with' : 'reads'} ${table}.`)
      this.#readings.set(table, { state, limit: this.#maxRows, movedMs: nowMs, retryMs: 0 })
    }
    const reading = this.#readings.get(table)!
    const outcome = await live.read(state.oid, LOCK_MS, async (now) =>
      fullName(now) === table ? this.#read(listed, reading) : undefined,
    )
    if (outcome === true) return flag(`snapshot ${table}`, undefined)
    reading.retryMs = performance.now() + PAUSE_MS
    const isRefused = outcome instanceof DatabaseError && outcome.code !== LOCK_TIMEOUT
    if (outcome && (isRefused || nowMs - reading.movedMs > PATIENCE_MS))
      flag(
        `snapshot ${table}`,
        `The snapshot of ${table} cannot continue: ${outcome.message}. Check the permissions of database.user, and look for locks and old transactions in pg_stat_activity. The task keeps trying.`,
      )
  }

  /** `table` is the version that the change has. */
  apply(change: RowChange, table: Table | undefined): void {
    const chunk = this.#chunk
    if (chunk?.reading.state.oid !== change.oid) return
    const { scan, rows } = chunk
    const indexes = table ? scan.table.columns.map((column) => table.indexOf(column)) : []
    chunk.isSpoiled ||=
      !table || indexes.some((index, at) => index < 0 && !scan.table.columns[at]!.isGenerated)
    if (chunk.isSpoiled) return
    const [before, after] = [change.before, newRowOf(change)].map(
      (row) => row && indexes.map((index) => row[index]),
    )
    const [from, to] = [before, after].map((row) => row && scan.placeOf(row))
    if (from && from !== to) rows.delete(from)
    const held = to && rows.get(to)
    if (held)
      rows.set(
        to,
        after!.map((text, at) => (text === undefined ? held[at] : text)),
      )
  }

  truncate(oids: readonly number[]): void {
    if (this.#chunk && oids.includes(this.#chunk.reading.state.oid)) this.#chunk.isSpoiled = true
  }

  /** Call it when the stream has reached `lsn`. */
  release(boundary: number): SourceRecord[] {
    const { states, events } = this.#parts
    const { reading, scan, rows, end, lsn, isSpoiled } = this.#chunk!
    const table = fullName(scan.table)
    this.#chunk = undefined
    if (isSpoiled || states.get(table) !== reading.state) return []
    if (end === undefined) {
      states.endReading(table)
      this.#context.log.info(`The incremental snapshot of ${table} is complete.`)
    } else {
      states.update(table, { after: end })
      Object.assign(reading, { state: states.get(table), movedMs: performance.now() })
    }
    const moment = { txId: null, lsn, boundary, timeUs: Date.now() * 1000 }
    return [...rows.values()].map((row) => events.read(scan, row, moment, 'incremental'))
  }

  get #maxRows(): number {
    return Math.max(1, this.#context.settings['incremental.snapshot.chunk.size'])
  }

  async #read(listed: ListedTable, reading: Reading): Promise<true | Error> {
    const { session, states } = this.#parts
    if (reading.writers?.length !== 0) {
      const all = await session.query<{ id: string; pid: number }>(WRITERS, [listed.oid])
      const open = all.filter(({ id }) => reading.writers?.includes(id) ?? true)
      reading.writers = open.map(({ id }) => id)
      if (open[0]) return new Error(`the transaction of process ${open[0].pid} is still open`)
    }
    if (reading.state.early !== null) return new Error('the events of its early rows come first')
    // The table's warnings come only with its first chunk.
    const log = { ...this.#context.log, ...(reading.last && { warn: () => {} }) }
    const isOneRow = reading.state.filter === ONE_ROW
    const state = isOneRow ? { isRepeat: true } : reading.state
    const scan = await scanOf(session, this.#catalog, { ...this.#context, log }, listed, state)
    if (scan.key.length === 0 && !isOneRow) {
      states.update(fullName(listed), { read: 'blocking' })
      return true
    }
    if (!isOneRow) reading.last ??= await scan.lastPlace()
    const rows = new Map<string, Row>()
    let [chars, place] = [0, '']
    for await (const batch of scan.rows(isOneRow ? 1 : reading.limit, reading.last))
      for (const row of batch) {
        if (chars > MAX_CHUNK_CHARS) break
        rows.set((place = scan.placeOf(row)), row)
        for (const text of row) chars += text?.length ?? 0
      }
    const isCut = chars > MAX_CHUNK_CHARS
    const end = !isOneRow && (isCut || rows.size === reading.limit) ? place : undefined
    reading.limit = isCut ? rows.size : Math.min(2 * reading.limit, this.#maxRows)
    this.#chunk = { reading, scan, lsn: await session.walEnd(), rows, end, isSpoiled: false }
    return true
  }
}
