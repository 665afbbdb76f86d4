/**
 * Decides which changes in the WAL belong to a new table, and whether they give all of its rows. The WAL knows a table only by its name,
 * which another table may have had. So this adds up the hashes of the keys that came and went, and compares that with the table.
 */
import { hash } from 'node:crypto'

import { escapeIdentifier } from 'pg'

import { addsGenerated, type ListedTable } from './catalog.ts'
import type { Changes } from './changes.ts'
import { type Attribute, EarlyColumns, type EarlyRow } from './early-columns.ts'
import { isHidden } from './hidden-columns.ts'
import { newRowOf, type Relation, type Row, type RowChange } from './pgoutput.ts'
import type { Session } from './session.ts'
import type { Context } from './settings.ts'
import { fromOf } from './table-scan.ts'
import type { Table } from './table.ts'
import { changeOf, type Entry, type TableEntry } from './test-decoding.ts'

/** A table that is older than the slot's WAL may be huge. With more rows than this, it counts as one that had rows before. */
const MAX_OLD_ROWS = 10_000
const HASH_DIGITS = 12
/** Whether the slot may hold the transaction. The id of a very old one may seem to lie ahead. */
const isRecent = (txId: string): string =>
  `age(${txId}) BETWEEN 0 AND (SELECT age(catalog_xmin) FROM pg_replication_slots WHERE slot_name = $2)`
export const NEW_NAME = `SELECT FROM pg_type WHERE typrelid = $1 AND ${isRecent('xmin')}`
/** A rename writes the table's row in pg_type again, and so does a new owner. Nothing writes the row of a system column again. */
const FACTS = `
  WITH parts AS (
    SELECT c.oid, format('%s.%I', relnamespace::regnamespace, relname) AS name, t.xmin AS namer, a.xmin AS creator,
      CASE WHEN relfilenode NOT IN (0, c.oid) THEN c.xmin END AS rewriter, t.xmin = a.xmin AND t.cmin = a.cmin AS "hasFirstName",
      (SELECT i.xmin FROM pg_index i WHERE indrelid = c.oid AND indisprimary) AS keyer
    FROM pg_class c JOIN pg_type t ON t.oid = reltype JOIN pg_attribute a ON attrelid = c.oid AND attname = 'ctid'
    WHERE c.oid = $1 OR relispartition AND $1 IN (SELECT relid FROM pg_partition_ancestors(c.oid)))
  SELECT relreplident AS identity, ARRAY(SELECT name FROM parts) AS names,
    (CASE WHEN EXISTS (SELECT FROM pg_shdepend d WHERE objid = $1 AND deptype = 'o' AND d.xmin = namer)
      THEN creator ELSE namer END)::text::float8 AS first,
    ARRAY(SELECT id::text::float8 FROM parts p, unnest(ARRAY[p.namer, p.rewriter, p.keyer]) id WHERE id IS NOT NULL) AS migrations,
    NOT ${isRecent('creator')} AS "isOld",
    EXISTS (SELECT FROM parts p WHERE NOT p."hasFirstName" OR p.rewriter IS NOT NULL)
      OR EXISTS (SELECT FROM pg_attribute WHERE attrelid = $1 AND attisdropped)
      OR EXISTS (SELECT FROM pg_enum e JOIN pg_type t ON t.oid = enumtypid
        WHERE age(e.xmin) <= age(creator) AND NOT (e.xmin = t.xmin AND e.cmin = t.cmin)) AS "isAltered",
    (SELECT coalesce(json_agg(json_build_object('name', CASE WHEN NOT attisdropped THEN attname END, 'type', format_type(atttypid, NULL),
        'isVirtual', attgenerated = 'v', 'missing', (attmissingval::text::text[])[1]) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = $1 AND attnum > 0) AS attributes,
    (SELECT coalesce(json_agg(json_build_object('name', attname, 'type', atttypid::int8, 'modifier', atttypmod, 'isIdentity', relreplident = 'f' OR EXISTS (
        SELECT FROM pg_index WHERE indrelid = $1 AND attnum = ANY(indkey[:indnkeyatts - 1]) AND (indisreplident OR indisprimary AND relreplident = 'd'))) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped AND attgenerated = '') AS columns
  FROM parts JOIN pg_class USING (oid) WHERE oid = $1`
/** It also covers commits that are not on the disk yet. The empty commit brings the WAL there. */
const END = `SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END - '0/0')::float8 AS lsn,
  CASE WHEN NOT pg_is_in_recovery() THEN txid_current() END`

interface Facts extends Pick<Relation, 'identity' | 'columns'> {
  /** Its name and those of its partitions, as the WAL has them. */
  readonly names: readonly string[]
  /** No change before this transaction is its own. */
  readonly first: number
  /** After these transactions, its names and keys have changed only by events. */
  readonly migrations: readonly number[]
  readonly isOld: boolean
  /** Values may have changed without events. */
  readonly isAltered: boolean
  readonly attributes: readonly Attribute[]
}

/** The table's rows at one moment. */
interface View {
  readonly sum: string
  /** It sees neither this transaction, nor a later or an open one. */
  readonly next: number
  readonly open: readonly number[]
  /** It sees no transaction that commits from here on. */
  readonly end: number
}

export interface Verdict {
  /** The number of the last change in the WAL that gets no event. */
  readonly skipped: number
  /** Whether the later changes give all keys, or without a key all rows. */
  readonly hasRows: boolean
  /** Whether they also give all values. */
  readonly isComplete: boolean
  /** Whether changes that may be the table's own get no event, although nobody has asked for that. */
  readonly lacksEvents: boolean
  /** Whether another table with its name has had changes. */
  readonly hasForerunner: boolean
  /** The columns whose earlier values the events cannot have. */
  readonly lost: readonly string[]
}

export class EarlyHistory {
  readonly oid: number
  readonly table: Table
  readonly #facts: Facts
  readonly #view: View
  readonly #columns: EarlyColumns
  /** Maps the name of the table, or of a partition, to the sum of its keys' hashes. */
  readonly #sums = new Map<string, bigint>()
  /** Maps each migration whose commit has not come yet to the number of changes that it may follow. */
  readonly #migrations: Map<number, number>
  /** The sums begin after this change. */
  #start = 0
  /** The changes after this one are certainly the table's own, and no row of theirs has gone without an event. */
  #certain = 0
  #isEmpty = true
  #isAltered = false
  /** The first change that is the table's own, as far as its name shows, and that no TRUNCATE has taken back. */
  #firstOwn = Infinity
  #hasForerunner = false
  readonly #lost = new Set<string>()

  /** Call it while no migration can change the table. */
  static async of(
    listed: ListedTable,
    session: Session,
    changes: Changes,
    { settings }: Context,
  ): Promise<EarlyHistory> {
    const { oid, schema, name } = listed
    const facts = (await session.query<Facts>(FACTS, [oid, settings['slot.name']]))[0]!
    const { identity, columns, isOld } = facts
    await changes.learn({ oid, schema, name, identity, columns }, addsGenerated(listed, settings), Infinity)
    const table = changes.tableOf(oid)!
    const list = table.identityColumns.map((at) => `concat(${escapeIdentifier(table.columns[at]!.name)})`)
    const [view] = await session.query<Omit<View, 'end'>>(`
      SELECT coalesce(sum(('x' || left(encode(sha256(convert_to(key, 'UTF8')), 'hex'), ${HASH_DIGITS}))::bit(${4 * HASH_DIGITS})::int8), 0)::text AS sum,
        txid_snapshot_xmax(txid_current_snapshot())::float8 AS next, ARRAY(SELECT txid_snapshot_xip(txid_current_snapshot())::float8) AS open
      FROM (SELECT array_to_string(ARRAY[${list.join()}]::text[], ' ') AS key FROM ${fromOf(listed)} LIMIT ${isOld ? MAX_OLD_ROWS : 'ALL'}) keys`)
    const [end] = await session.query<{ lsn: number }>(END)
    return new EarlyHistory(oid, table, facts, { ...view!, end: end!.lsn })
  }

  private constructor(oid: number, table: Table, facts: Facts, view: View) {
    this.oid = oid
    this.table = table
    this.#facts = facts
    this.#view = view
    // A partition may have another order of columns. A row of a former table must not bring a hidden value under another name.
    const goesByPlace = facts.names.length === 1 && !table.columns.some(isHidden)
    this.#columns = new EarlyColumns(
      table.columns.map(({ name }) => name),
      facts.attributes,
      goesByPlace,
    )
    this.#migrations = new Map(facts.migrations.map((txId) => [txId, 0]))
  }

  get names(): readonly string[] {
    return this.#facts.names
  }

  /** It has all transactions that commit before this place in the WAL. */
  get end(): number {
    return this.#view.end
  }

  /** Call it after `note` has had all entries. */
  get verdict(): Verdict {
    const hasRows = this.#sums.values().reduce((all, sum) => all + sum, 0n) === BigInt(this.#view.sum)
    const isAltered = this.table.hasKey && (this.#isAltered || this.#facts.isAltered)
    const skipped = Math.max(this.#start, ...(hasRows ? [] : [this.#certain, ...this.#migrations.values()]))
    // Without a key, the table then begins with its snapshot.
    const lacksEvents = hasRows || this.table.hasKey ? this.#firstOwn <= skipped : this.#firstOwn < Infinity
    return {
      skipped,
      hasRows,
      isComplete: hasRows && !isAltered,
      lacksEvents,
      hasForerunner: this.#hasForerunner,
      lost: [...this.#lost],
    }
  }

  /** Takes the beginning and the end of each transaction, and the table's changes. Unless `deletesTruncated`, truncated rows get no events. */
  note(entry: Entry, deletesTruncated: boolean): void {
    const [{ txId, number }, { next, open }] = [entry, this.#view]
    if (distance(txId, next) >= 0 || open.some((other) => distance(txId, other) === 0)) return
    if (entry.kind === 'BEGIN') {
      if (txId !== this.#facts.first) return
      this.#hasForerunner = this.#firstOwn < Infinity
      this.#startAnew(number)
    } else if (entry.kind === 'COMMIT') {
      // A migration under a savepoint has an id that the WAL does not show. Its transaction has a lower one.
      for (const id of this.#migrations.keys()) if (distance(txId, id) < 0) this.#migrations.set(id, number)
      if (this.#migrations.delete(txId)) this.#certain = number
    } else if (entry.kind === 'TRUNCATE') {
      for (const name of entry.names) this.#sums.delete(name)
      if (!deletesTruncated || this.#isEmpty) this.#startAnew(number)
      // The rows of the other partitions get deletes too.
      this.#isAltered ||= this.#sums.size > 0
    } else {
      this.#firstOwn = Math.min(this.#firstOwn, number)
      const [name, read] = [entry.names[0]!, this.read(entry, true)]
      if (!read) return this.#startAfter(number)
      const { change, isAltered, lost } = read
      for (const column of lost) this.#lost.add(column)
      const [after, before] = [newRowOf(change), change.before]
      const gone = change.kind === 'INSERT' ? undefined : (before ?? after)
      this.#sums.set(name, (this.#sums.get(name) ?? 0n) + this.#hashOf(after) - this.#hashOf(gone))
      this.#isEmpty = false
      this.#isAltered ||= isAltered
    }
  }

  /** The change in today's columns, unless it lacks its key. */
  read(
    { text, number }: TableEntry,
    isFirstReading = false,
  ): (Omit<EarlyRow, 'row'> & { change: RowChange }) | undefined {
    const decoded = changeOf(text)
    if (!decoded) return undefined
    if (isFirstReading && decoded.after) this.#columns.note(number, decoded.after)
    const before = decoded.before && this.#columns.rowOf(decoded.before, number, true)
    const after = decoded.after && this.#columns.rowOf(decoded.after, number, false)
    const hasKey = (one: EarlyRow | undefined): boolean =>
      !one || this.table.identityColumns.every((at) => !one.unknown.includes(at))
    const { kind } = decoded
    if (this.table.hasKey ? !hasKey(before) || !hasKey(after) : kind === 'UPDATE' && !before) return undefined
    const { unknown = [], lost = [], isAltered = false } = after ?? {}
    return {
      change: { kind, oid: this.oid, before: before?.row, after: after?.row },
      unknown,
      lost,
      isAltered,
    }
  }

  #startAnew(number: number): void {
    this.#startAfter(number)
    this.#firstOwn = Infinity
  }

  #startAfter(number: number): void {
    this.#lost.clear()
    this.#start = number
    this.#sums.clear()
    this.#isEmpty = true
    this.#isAltered = false
  }

  #hashOf(row: Row | undefined): bigint {
    if (!row) return 0n
    const key = this.table.identityColumns.map((at) => row[at]).join(' ')
    return BigInt(`0x${hash('sha256', key).slice(0, HASH_DIGITS)}`)
  }
}

/** The ids of transactions wrap around after 32 bits. */
const distance = (txId: number, other: number): number => (txId - other) | 0
