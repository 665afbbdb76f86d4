/**
 * Turns the slot's messages into records, and puts snapshots between them. A snapshot goes into the stream exactly at its own place in
 * the WAL. With an older slot, the earlier changes come first, so a row of an interrupted snapshot still gets its delete.
 */
import { LEFT_ROWS, TRUNCATED } from '../../../common/change-headers.ts'
import type { Fields, Flat, Header, SourceRecord } from '../../plugin/data.ts'
import type { SourceItem } from '../../plugin/plugins.ts'
import { addsGenerated, Catalog, type ListedTable } from './catalog.ts'
import { Changes } from './changes.ts'
import { type Drift, WAS_TRUNCATED } from './drift.ts'
import { EarlyRows } from './early-rows.ts'
import { Events, textHeader } from './events.ts'
import { GoneTables } from './gone-tables.ts'
import { IncrementalSnapshot } from './incremental-snapshot.ts'
import { LiveTables } from './live-tables.ts'
import { fullName, isSignalTable, sqlName, topicOf } from './names.ts'
import type { Message, Relation, RowChange } from './pgoutput.ts'
import { lsnText, Progress } from './progress.ts'
import { Session } from './session.ts'
import { type Context, ON_DRIFT, readsUnsent } from './settings.ts'
import { followSignal } from './signals.ts'
import { type Exported, Slot } from './slot.ts'
import { beginSnapshot, type Snapshot } from './snapshot.ts'
import type { TableStates } from './table-states.ts'
import type { TableTopics } from './table-topics.ts'
import type { TableWatch } from './table-watch.ts'
import type { Table } from './table.ts'
import { announceTruncation, deletesOfTruncation } from './truncation.ts'
import { UnsentValues } from './unsent-values.ts'
import { wholeTransactions } from './whole-transactions.ts'

export type Batches = AsyncGenerator<readonly SourceItem[]>

interface Parts {
  readonly session: Session
  readonly replication: Session
  readonly states: TableStates
  readonly drift: Drift
  readonly watch: TableWatch
  readonly topics: TableTopics
}

/** While the captured tables are quiet, the offset follows the WAL this often. Postgres can then remove its old WAL. */
const QUIET_POSITION_MS = 1000

export class Stream {
  readonly #context: Context
  readonly #parts: Parts
  readonly #progress: Progress
  readonly #events: Events
  readonly #changes: Changes
  readonly #live: LiveTables
  readonly #unsent: UnsentValues
  readonly #incremental: IncrementalSnapshot
  readonly #early: EarlyRows
  readonly #gone: GoneTables
  readonly #items: SourceItem[] = []
  /** It waits until the stream has reached its place. */
  #snapshot: Snapshot | undefined
  #signalOid: number | undefined
  #commitLsn = 0
  #txId = 0
  #reported = 0
  #reportedSlotLsn = 0
  /** The tables with a deferrable key in which this transaction has given a row a key. */
  readonly #rekeyed = new Set<number>()
  /** Maps a topic to the headers that its events get after a TRUNCATE has left rows without deletes. */
  readonly #truncated = new Map<string, Header[]>()

  constructor(context: Context, parts: Parts, offset: Flat) {
    const { session, states } = parts
    const catalog = new Catalog(session, context, states)
    this.#context = context
    this.#parts = parts
    this.#progress = new Progress(offset)
    const events = (this.#events = new Events(context))
    const live = (this.#live = new LiveTables(session))
    this.#changes = new Changes(context, catalog, events)
    this.#unsent = new UnsentValues(session, live, catalog)
    this.#incremental = new IncrementalSnapshot(context, { ...parts, live, events })
    this.#early = new EarlyRows(context, {
      session,
      states,
      live,
      unsent: this.#unsent,
      complete: this.#complete.bind(this),
      reportLeftOut: this.#reportLeftOut.bind(this),
      truncate: this.#deleteRows.bind(this),
    })
    this.#gone = new GoneTables(context, parts)
    this.#noteTruncations()
  }

  async *read(slot: Slot, exported: Exported | undefined): Batches {
    const [{ settings, log }, { session, replication, states, watch, drift, topics }] = [
      this.#context,
      this.#parts,
    ]
    const [progress, incremental] = [this.#progress, this.#incremental]
    const { 'heartbeat.interval.ms': heartbeatMs, 'heartbeat.action.query': action } = settings
    const [isHeartbeatDue, isPositionDue] = [every(heartbeatMs), every(QUIET_POSITION_MS)]
    if (exported) this.#snapshot = await beginSnapshot(session, this.#context, this.#events, exported, states)
    progress.owesSnapshot = exported !== undefined
    // The retries of a failed task must write no records, because a user is waiting for the sinks to have no lag.
    if (!exported && drift.dueAt(progress.boundary).length > 0) {
      yield this.#batch()
      drift.failIfStale(progress.boundary)
    }
    states.holdLsn = watch.readsEarlyRows ? (states.holdLsn ?? progress.boundary) : undefined
    yield* this.#earlyRows()
    log.info(`Reading the slot ${settings['slot.name']} from ${lsnText(progress.boundary)}.`)
    for await (const messages of wholeTransactions(slot.stream(progress.boundary))) {
      yield* this.#pass(messages)
      if (heartbeatMs > 0 && !this.#snapshot && isHeartbeatDue()) {
        if (action) await session.query(action)
        this.#items.push(this.#events.heartbeat())
      }
      if (progress.reaches(incremental.lsn)) this.#release()
      await watch.lookIfDue()
      await topics.checkIfDue(watch.tables)
      yield* this.#earlyRows()
      if (states.holdLsn !== undefined && this.#newTables.length === 0)
        states.holdLsn = await this.#gone.release(states.holdLsn, progress.boundary)
      if (
        this.#items.length > 0 ||
        states.hasChanges ||
        ((this.#slotLsn > this.#reportedSlotLsn || progress.boundary > this.#reported) && isPositionDue())
      )
        yield this.#batch()
      drift.failIfStale(progress.boundary)
      if (!this.#snapshot) await incremental.advance(progress.boundary)
      if (!this.#snapshot && states.open().some(([, { read }]) => read === 'blocking'))
        await this.#beginBlocking()
      replication.isHurried = progress.reaches(incremental.lsn)
    }
  }

  /** How far the slot may move once the offset is stored. */
  get #slotLsn(): number {
    return Math.min(this.#progress.boundary, this.#parts.states.holdLsn ?? Infinity)
  }

  /** The tables that still need the events of their early rows. */
  get #newTables(): ListedTable[] {
    const { states, watch } = this.#parts
    return states
      .open()
      .flatMap(([, { oid, early }]) => (early !== null && watch.listed(oid) ? [watch.listed(oid)!] : []))
      .toArray()
  }

  /** A snapshot that waits for its place is older than these events, so they come after it. */
  async *#earlyRows(): Batches {
    const { states } = this.#parts
    for (const [table, { early, earlyEnd }] of states.open())
      if (early === null && (earlyEnd ?? Infinity) <= this.#progress.boundary)
        states.update(table, { earlyEnd: null })
    // The last changes of a table that had the name come first too.
    const tables = this.#newTables.filter((table) => {
      const { stale, since } = states.get(fullName(table))!
      return !stale || since <= this.#progress.boundary
    })
    if (tables.length === 0 || this.#snapshot) return
    for await (const records of this.#early.read(tables)) {
      for (const record of records) this.#items.push(this.#marked(record))
      yield this.#batch()
    }
  }

  /** Whether this transaction's changes of the table come with its early rows. */
  #isEarly(oid: number): boolean {
    const table = this.#tableWithState(oid)
    const state = table && this.#parts.states.get(fullName(table))
    return state !== undefined && (this.#commitLsn < (state.earlyEnd ?? 0) || state.early !== null)
  }

  async *#pass(messages: readonly Message[]): Batches {
    const [progress, changes, incremental] = [this.#progress, this.#changes, this.#incremental]
    const partition = { server: this.#context.settings['topic.prefix'] }
    // A publication that leaves out operations lets rows change unseen.
    const remembers = readsUnsent(this.#context.settings) && !this.#parts.watch.publication.omits
    this.#live.note(messages)
    for (const [index, message] of messages.entries()) {
      if (progress.reaches(incremental.lsn, message)) this.#release()
      if (this.#snapshot && progress.reaches(this.#snapshot.lsn, message)) {
        yield this.#batch()
        for await (const batch of withProgress(this.#snapshot, this.#parts.states, progress))
          yield batch.map((item) => ('topic' in item ? this.#marked(item) : item))
        this.#snapshot = undefined
      }
      if (message.kind === 'BEGIN') [this.#commitLsn, this.#txId] = [message.commitLsn, message.txId]
      else if (message.kind === 'COMMIT') this.#rekeyed.clear()
      else if (message.kind === 'RELATION') {
        await this.#learn(message.relation)
        // If the early rows cannot be read, the stream must not leave the table out.
        yield* this.#earlyRows()
      } else if ('oid' in message && this.#isEarly(message.oid)) {
        progress.pass(message)
        continue
      } else if ('oid' in message) {
        const table = changes.tableOf(message.oid)
        if (table) this.#unsent.recall(message, table)
        if (table && !changes.skips(message.kind) && this.#unsent.areNeeded(message, table)) {
          // The values may be large, so the batch ends here.
          yield this.#batch()
          await this.#complete(message.oid, table, this.#txId, messages.slice(index))
        }
        if (table && remembers) this.#unsent.remember(message, table)
        incremental.apply(message, table)
      }
      const offsetBefore = message.kind === 'TRUNCATE' ? progress.offset : undefined
      const isNew = progress.pass(message)
      const partial = 'oid' in message ? this.#partialTable(message) : undefined
      // The events that are not new still count in their transaction.
      const records = changes.recordsOf(
        message,
        progress.boundary,
        partial !== undefined,
        'oid' in message ? this.#unsent.inexactOf(message) : [],
      )
      if ('oid' in message) this.#checkKey(message, records, isNew)
      if (!isNew) continue
      if (partial) this.#reportLeftOut(partial)
      for (const record of records)
        this.#items.push(Object.assign(this.#marked(record), { partition, offset: progress.offset }))
      if (message.kind === 'TRUNCATE') yield* this.#truncate(message.oids, offsetBefore!)
      else if (message.kind === 'INSERT' && message.oid === this.#signalOid)
        await followSignal(message.after!, this.#context, this.#parts)
    }
  }

  async #complete(oid: number, table: Table, txId: number, messages: readonly Message[]): Promise<void> {
    const failure = await this.#unsent.complete(oid, table, txId, messages)
    if (failure) this.#drifted('lacks', oid, failure)
  }

  /** The table of a change whose large values the task could not read. */
  #partialTable(change: RowChange): Table | undefined {
    const table = this.#changes.tableOf(change.oid)
    return table && this.#unsent.isPartial(change, table) ? table : undefined
  }

  #reportLeftOut(table: Table): void {
    this.#context.reportLoss(
      `update of ${fullName(table)}`,
      `The topic ${table.topic} lacks an update of ${fullName(table)}, because its large values were deleted, replaced or migrated before the task could read them. That does no harm to a copy, but a reader that needs each change has missed one. To prevent that, run this for the table and for any partition of it: ALTER TABLE ${sqlName(table)} REPLICA IDENTITY FULL.`,
    )
  }

  /** The worker stores only the last position of a batch. So no offset lies between a delete and its tombstone. */
  #batch(offset = this.#progress.offset): SourceItem[] {
    this.#reported = this.#progress.boundary
    this.#reportedSlotLsn = this.#slotLsn
    return [...this.#items.splice(0), ...this.#parts.states.positions(offset)]
  }

  #release(): void {
    for (const record of this.#incremental.release(this.#progress.boundary)) this.#items.push(record)
  }

  async #learn(relation: Relation): Promise<void> {
    const [{ settings }, { watch }] = [this.#context, this.#parts]
    if (isSignalTable(settings, relation)) this.#signalOid = relation.oid
    await watch.notice(relation, this.#commitLsn)
    await this.#changes.learn(relation, addsGenerated(watch.listed(relation.oid), settings), this.#commitLsn)
  }

  /** Notices a change whose events may leave a wrong row in a copy, or remove a right one. */
  #checkKey({ kind, oid }: RowChange, records: readonly SourceRecord[], isNew: boolean): void {
    const hasOwnKeys = this.#context.settings['message.key.columns'].length > 0
    if (
      isNew &&
      this.#changes.tableOf(oid)?.hasOldKeys === false &&
      (kind === 'DELETE' || (kind === 'UPDATE' && !hasOwnKeys))
    )
      this.#drifted(
        'stale',
        oid,
        'has changes without their old key (first run ALTER TABLE … REPLICA IDENTITY FULL)',
      )
    if (!this.#parts.watch.listed(oid)?.hasDeferredKey) return
    for (const { value } of records) {
      const op = (value as Fields | null)?.['op']
      if (op === 'c') this.#rekeyed.add(oid)
      else if (op === 'd' && isNew && this.#rekeyed.has(oid))
        this.#drifted('lacks', oid, 'may have had one deferrable key in two rows')
    }
  }

  /** A user who has set skipped.operations knows what becomes of a TRUNCATE. The offset stays before it until its deletes are written. */
  async *#truncate(oids: readonly number[], offsetBefore: Flat): Batches {
    const [{ settings, properties }, { watch }] = [this.#context, this.#parts]
    // A later look would take the new files of the partitions for another TRUNCATE.
    if (oids.some((oid) => watch.listed(oid)?.isPartitioned)) await watch.look()
    this.#incremental.truncate(oids)
    if (settings[ON_DRIFT] !== 'repair' && properties['skipped.operations'] !== undefined) return
    for (const oid of oids.filter((one) => !this.#isEarly(one))) {
      const table = this.#tableWithState(oid)
      if (!table || settings[ON_DRIFT] !== 'reread') {
        this.#drifted('stale', oid, WAS_TRUNCATED)
        continue
      }
      yield this.#batch(offsetBefore)
      yield* this.#deleteRows(this.#changes, table)
    }
    this.#noteTruncations()
  }

  async *#deleteRows(changes: Changes, table: Table): AsyncGenerator<SourceRecord[]> {
    const { states, drift, watch } = this.#parts
    const why = yield* deletesOfTruncation(this.#context, states, changes, table)
    if (!why) return
    drift.stale(fullName(table), why, Math.max(this.#commitLsn + 1, watch.lsn))
    watch.show()
    await announceTruncation(this.#context, states, changes, table)
    this.#noteTruncations()
  }

  #noteTruncations(): void {
    const { settings } = this.#context
    // With `repair`, the task fails next, and its advice needs sinks that run.
    const names = settings[ON_DRIFT] === 'repair' ? [TRUNCATED] : [TRUNCATED, LEFT_ROWS]
    for (const [table, { stale, lsn }] of this.#parts.states.open())
      if (stale?.includes(WAS_TRUNCATED))
        this.#truncated.set(
          topicOf(settings, table),
          names.map((name) => textHeader(name, String(lsn))),
        )
  }

  #marked(record: SourceRecord): SourceRecord {
    const headers = this.#truncated.get(record.topic)
    return headers ? { ...record, headers: [...headers, ...(record.headers ?? [])] } : record
  }

  /** Undefined if another table has its name by now. */
  #tableWithState(oid: number): Table | undefined {
    const table = this.#changes.tableOf(oid)
    return table && this.#parts.states.get(fullName(table))?.oid === oid ? table : undefined
  }

  #drifted(kind: 'lacks' | 'stale', oid: number, why: string): void {
    const { states, drift, watch } = this.#parts
    const table = this.#tableWithState(oid)
    if (!table) return
    const state = states.get(fullName(table))!
    drift[kind](fullName(table), why, Math.max(this.#commitLsn + 1, watch.lsn))
    if (state[kind] !== states.get(fullName(table))![kind]) watch.show()
  }

  /** The slot's own connection is busy, so another one exports the moment. */
  async #beginBlocking(): Promise<void> {
    const { session, states, watch } = this.#parts
    await watch.look()
    using other = await Session.open(this.#context, 'replication')
    const exported = await new Slot(other, this.#context).export()
    this.#snapshot = await beginSnapshot(session, this.#context, this.#events, exported, states)
  }
}

export async function* withProgress(snapshot: Snapshot, states: TableStates, progress: Progress): Batches {
  for await (const records of snapshot.batches)
    yield states.hasChanges ? [...records, ...states.positions(progress.offset)] : records
  progress.endSnapshot(snapshot.lsn)
  yield states.positions(progress.offset)
}

/** The function returns true at most once in each interval. */
function every(intervalMs: number): () => boolean {
  let dueMs = 0
  return () => {
    const isDue = performance.now() >= dueMs
    if (isDue) dueMs = performance.now() + intervalMs
    return isDue
  }
}
