/**
 * What the connector knows of each table. Each state is an offset of its own, beside Debezium's offset of the server. Debezium drops
 * `tables_epoch` from that offset. So the states are void after Debezium has run, and after a user has set the offset.
 */
import { randomUUID } from 'node:crypto'

import type { Flat, Position } from '../../plugin/data.ts'
import type { SnapshotRequest, TopicMark } from '../../plugin/plugins.ts'
import { type Context, ON_DRIFT, type Settings } from './settings.ts'

export type TableState = {
  /** 0 while the table is gone, or is not captured. */
  readonly oid: number
  /** A Shape, as JSON. Empty if no look has seen the table. */
  readonly shape: string
  /** Where the WAL ended when the task first saw the table under this name. */
  readonly since: number
  /** Where the WAL ended when the task last noticed a change. A snapshot and a failure wait until the stream is there. */
  readonly lsn: number
  /** The snapshot that the table still needs. */
  readonly read: 'blocking' | 'incremental' | null
  /** The topic has had all rows of this snapshot before, perhaps with other values. */
  readonly isRepeat: boolean
  /** SQL that limits this snapshot. */
  readonly filter: string | null
  /** The place of the last row that it has read, as JSON. */
  readonly after: string | null
  /** Why a copy may lack values or rows. A snapshot mends that. */
  readonly lacks: string | null
  /** A new column that no event has yet. */
  readonly newColumn: string | null
  /** Why a copy may have rows that the table no longer has. No snapshot removes them. */
  readonly stale: string | null
  /** Like `stale`, but only a suspicion, so it never fails the task. */
  readonly doubt: string | null
  /** The last request for a snapshot that the task has taken. */
  readonly request: Flat[string]
  /** The columns of its key as the task first saw them, as JSON. */
  readonly keyColumns: string | null
  /** Changes when equal keys get other bytes. */
  readonly keyFormat: string | null
  /** Whether the transforms leave its records their topic and a key that tells rows apart. Null before its first record with a key. */
  readonly hasOwnTopic: boolean | null
  /** Since its topic began or was emptied, it has got only whole rows, and has had no retention. */
  readonly isWhole: boolean
  /** The id and the partition count of the table's topic. */
  readonly topicId: string | null
  readonly partitions: number | null
  /** A TopicMark, as JSON. A TRUNCATE has deleted the rows of all records before it. */
  readonly swept: string | null
  /** Set while a new table still needs the events of its early rows: the number of the last change in the held WAL that is done. */
  readonly early: number | null
  /** The stream leaves out the table's changes that commit before this place in the WAL. Null once it is there. */
  readonly earlyEnd: number | null
}

/** Where the records begin whose rows copies may still have. */
export function markOf({ swept, topicId }: TableState): TopicMark {
  return swept ? (JSON.parse(swept) as TopicMark) : { id: topicId, offsets: [] }
}

export const isUnordered = (after: string): boolean => after.startsWith(`["${UNORDERED}"`)

/** Ends a request whose user has emptied the copies. Any other snapshot leaves their stale rows. */
const EMPTIED = ' emptied'
/** In place of a filter: the snapshot only brings a new column into the topic. */
export const ONE_ROW = 'false /* one row */'
/** The first item of `after` in a scan without a key. */
export const UNORDERED = 'unordered'
/** In place of `earlyEnd`: the table's blocking snapshot has all earlier changes. */
export const UNTIL_SNAPSHOT = Number.MAX_SAFE_INTEGER
const WHOLE_TOPIC = { isWhole: true, topicId: null }
const CONFIRMED = { stale: null, doubt: null, newColumn: null }
const NOT_READING = { read: null, isRepeat: false, filter: null, after: null }
const BLANK: TableState = {
  oid: 0,
  shape: '',
  since: 0,
  lsn: 0,
  ...NOT_READING,
  lacks: null,
  newColumn: null,
  stale: null,
  doubt: null,
  request: null,
  keyColumns: null,
  keyFormat: null,
  hasOwnTopic: null,
  isWhole: true,
  topicId: null,
  partitions: null,
  swept: null,
  early: null,
  earlyEnd: null,
}

export class TableStates {
  /** Whether the states cover all tables up to the stored offset. */
  readonly areKnown: boolean
  /** A table with a higher oid is younger than the last look. */
  highestOid: number
  /** The slot must stay here, because a table that the task has not seen yet may have changes from here on. */
  holdLsn: number | undefined
  /** The tables whose copies a user has emptied since the last task. */
  readonly emptied = new Set<string>()
  readonly #context: Context
  readonly #server: string
  readonly #epoch: string
  readonly #states = new Map<string, TableState>()
  readonly #changed = new Set<string>()
  /** The tables that are read, stale or new. The stream asks for them after each batch. */
  readonly #open = new Set<string>()
  /** The names that the columns of a table have had, by its oid. They outlast an epoch, so that hidden columns stay hidden. */
  readonly #columnNames = new Map<number, string>()
  readonly #changedNames = new Set<number>()

  constructor(context: Context) {
    this.#context = context
    const server = (this.#server = context.settings['topic.prefix'])
    const stored = context.offsets.get({ server }) ?? {}
    this.#epoch = String(stored['tables_epoch'] ?? randomUUID().slice(0, 8))
    this.highestOid = Number(stored['highest_oid'] ?? 0)
    this.holdLsn = stored['hold_lsn'] === undefined ? undefined : Number(stored['hold_lsn'])
    for (const { partition, offset } of context.offsets.all()) {
      if (partition['server'] !== server) continue
      if ('columns_of' in partition)
        this.#columnNames.set(Number(partition['columns_of']), String(offset['columns']))
      if (offset['epoch'] !== this.#epoch) continue
      const table = String(partition['table'])
      this.update(table, { isWhole: false, ...offset })
      if (this.get(table)!.isWhole === Boolean(offset['isWhole'])) this.#changed.delete(table)
    }
    this.areKnown = this.#states.size > 0 || stored['tables'] === 0
  }

  get hasChanges(): boolean {
    return this.#changed.size + this.#changedNames.size > 0
  }

  /** Whether an earlier release has stored the state that the task started with. */
  isInherited(table: string): boolean {
    const stored = this.#context.offsets.get({ server: this.#server, table })
    return stored !== undefined && !('keyFormat' in stored)
  }

  columnNamesOf(oid: number): string | undefined {
    return this.#columnNames.get(oid)
  }

  setColumnNames(oid: number, json: string): void {
    if (json !== this.#columnNames.get(oid)) this.#changedNames.add(oid)
    this.#columnNames.set(oid, json)
  }

  get(table: string): TableState | undefined {
    return this.#states.get(table)
  }

  all(): [table: string, state: TableState][] {
    return [...this.#states]
  }

  /** The tables that are read, stale or new. */
  open(): IteratorObject<readonly [table: string, state: TableState]> {
    return this.#open.values().map((table) => [table, this.#states.get(table)!] as const)
  }

  update(table: string, changes: Partial<TableState>): void {
    const state = {
      ...(this.#states.get(table) ?? { ...BLANK, request: this.#requestFor(table) }),
      ...changes,
      // The other modes do not watch the topic.
      ...(this.#context.settings[ON_DRIFT] !== 'repair' && { isWhole: false }),
    }
    // The snapshot has ended, or the stream must keep the rows that it has read up to date.
    if (
      state.earlyEnd === UNTIL_SNAPSHOT &&
      (state.read !== 'blocking' || (state.after && !isUnordered(state.after)))
    )
      state.earlyEnd = null
    this.#states.set(table, state)
    this.#changed.add(table)
    if (state.oid !== 0 && (state.read ?? state.stale ?? state.early ?? state.earlyEnd) !== null)
      this.#open.add(table)
    else this.#open.delete(table)
  }

  /** Starts the table's snapshot from its first row. It also covers the rows of a snapshot that is under way. */
  beginReading(table: string, kind: TableState['read'] = null, wanted: string | null = null): void {
    if (this.get(table)?.filter === ONE_ROW) this.update(table, NOT_READING)
    const { read, filter: former } = this.get(table) ?? BLANK
    const filter = read && former !== wanted ? former && wanted && `(${former}) OR (${wanted})` : wanted
    this.update(table, {
      read: kind ?? read ?? 'incremental',
      isRepeat: false,
      filter,
      after: null,
      ...(!filter && { lacks: null, newColumn: null }),
    })
  }

  /** For rows that the topic has had. A snapshot that is under way may still owe it others. */
  repeatReading(table: string): void {
    const { read, isRepeat } = this.get(table)!
    this.beginReading(table)
    this.update(table, { isRepeat: !read || isRepeat })
  }

  endReading(table: string): void {
    this.update(table, { ...NOT_READING, ...(this.get(table)?.filter === ONE_ROW && { newColumn: null }) })
  }

  takeRequests(): void {
    for (const [table, state] of this.all()) {
      const request = this.#requestFor(table)
      if (request === null || request === state.request) continue
      const { confirms, reads = true } = this.#context.offsets.get({ server: this.#server, snapshot: table })!
      if (String(request).endsWith(EMPTIED)) this.emptied.add(table)
      this.update(table, {
        request,
        // A user who confirms a table has said nothing about its topic.
        ...(confirms && ((state.stale ?? state.doubt ?? state.newColumn) ? CONFIRMED : WHOLE_TOPIC)),
        ...(this.emptied.has(table) && { ...CONFIRMED, ...WHOLE_TOPIC }),
      })
      if (reads) this.beginReading(table)
    }
  }

  /** The changed states, and then the server's offset. The worker stores that one last. */
  positions(offset: Flat): Position[] {
    const [server, epoch] = [this.#server, this.#epoch]
    const changed = [...this.#changed].map((table) => ({
      partition: { server, table },
      offset: { ...this.#states.get(table), epoch },
    }))
    const names = [...this.#changedNames].map((oid) => ({
      partition: { server, columns_of: oid },
      offset: { columns: this.#columnNames.get(oid)! },
    }))
    this.#changed.clear()
    this.#changedNames.clear()
    const own = {
      tables_epoch: epoch,
      tables: this.#states.size,
      highest_oid: this.highestOid,
      ...(this.holdLsn !== undefined && { hold_lsn: this.holdLsn }),
    }
    return [...names, ...changed, { partition: { server }, offset: { ...offset, ...own } }]
  }

  #requestFor(table: string): Flat[string] {
    return this.#context.offsets.get({ server: this.#server, snapshot: table })?.['request'] ?? null
  }
}

export function snapshotRequests(
  { 'topic.prefix': server }: Settings,
  stored: readonly Position[],
  { tables, areEmptied, areConfirmed }: SnapshotRequest,
): Position[] {
  const known = stored
    .filter(({ partition, offset }) => partition['server'] === server && offset['oid'])
    .map(({ partition }) => String(partition['table']))
  const wanted = tables.includes('*') ? known : tables
  const unknown = wanted.find((table) => !known.includes(table))
  if (unknown !== undefined)
    throw new Error(
      `The connector has not captured a table ${unknown} so far. It has: ${known.sort().slice(0, 50).join(', ') || 'none'}.`,
    )
  const offsetOf = (field: string, table: string): Flat | undefined =>
    stored.find(({ partition }) => partition['server'] === server && partition[field] === table)?.offset
  return wanted.map((table) => {
    // A table has one request, so it keeps what the task has not taken yet.
    const last = offsetOf('snapshot', table)
    const waiting = last?.['request'] === offsetOf('table', table)!['request'] ? undefined : last
    return {
      partition: { server, snapshot: table },
      offset: {
        request: randomUUID() + (areEmptied ? EMPTIED : ''),
        confirms: Boolean(areConfirmed ?? waiting?.['confirms']),
        reads: !areConfirmed || (waiting !== undefined && waiting['reads'] !== false),
      },
    }
  })
}
