/**
 * The rules that exclude, mask or truncate a column match its name, and a migration can change that name. So the task stores the names
 * that have matched, by the table's oid and the column's number. A rule applies to a column for as long as it matches one of them.
 */
import { CaptureError } from './advice.ts'
import type { Column, Description, Hiding } from './catalog.ts'
import { hidingListsOf } from './column-rules.ts'
import { type NameList, nameListOf } from './name-list.ts'
import { fullName, isCaptured, type TableName } from './names.ts'
import type { Session } from './session.ts'
import { type Context, ON_DRIFT } from './settings.ts'
import type { Shape } from './shapes.ts'
import type { TableStates } from './table-states.ts'

interface KnownColumn {
  readonly number: number
  /** Each name with the place in the WAL from which no change has it. Today's name has null. */
  readonly names: readonly (readonly [name: string, until: number | null])[]
  /** What the rules have matched, as schema.table.column. */
  readonly paths: readonly string[]
  /** It has never been generated, or in a table with a column list. */
  readonly isAlwaysSent: boolean
}

interface Found extends TableName {
  readonly oid: number
  /** The tables that it is a partition of, and its own partitions. */
  readonly relatives: readonly string[]
  /** It has got another name, schema or owner since its creation. */
  readonly isRenamed: boolean
  readonly columns: readonly {
    readonly number: number
    readonly name: string
    readonly isDropped: boolean
    readonly isAlwaysSent: boolean
  }[]
}

const tablesSql = (condition: string): string => `
  SELECT c.oid, nspname AS schema, relname AS name,
    NOT EXISTS (SELECT FROM pg_type t JOIN pg_attribute a ON attrelid = typrelid AND attname = 'ctid'
      WHERE t.oid = c.reltype AND t.xmin = a.xmin AND t.cmin = a.cmin) AS "isRenamed",
    ARRAY(WITH RECURSIVE parts(id) AS (SELECT c.oid UNION SELECT inhrelid FROM pg_inherits JOIN parts ON inhparent = id WHERE c.relkind = 'p')
      SELECT s.nspname || '.' || r.relname FROM pg_class r JOIN pg_namespace s ON s.oid = r.relnamespace
      WHERE r.oid <> c.oid AND r.oid = ANY(ARRAY(SELECT id FROM parts UNION SELECT relid::oid FROM pg_partition_ancestors(c.oid))) ORDER BY r.oid) AS relatives,
    (SELECT coalesce(jsonb_agg(jsonb_build_object('number', attnum, 'name', attname, 'isDropped', attisdropped,
        'isAlwaysSent', attgenerated = '' AND NOT EXISTS (SELECT FROM pg_publication_rel p
          WHERE prrelid = c.oid AND to_jsonb(p) ->> 'prattrs' IS NOT NULL)) ORDER BY attnum), '[]')
      FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0) AS columns
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE ${condition}`
const PARENTS = `relkind = 'p'`
const ROTATED = `relkind IN ('r', 'p') AND nspname !~ '^(pg_|information_schema$)'`
/** An asynchronous commit is visible before it is flushed. */
const WAL_INSERTED = `SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_insert_lsn() END - '0/0')::float8 AS lsn`

export class HiddenColumns {
  readonly #session: Session
  readonly #context: Context
  readonly #states: TableStates
  readonly #excluded: NameList | undefined
  readonly #masks: readonly NameList[]
  readonly #rules: readonly NameList[]
  readonly #seen = new Set<number>()
  readonly #revealing = new Set<string>()
  /** The expressions of all rules, until one has caused a warning. */
  readonly #patterns: Set<NameList>
  #flagged = new Set<string>()

  constructor(session: Session, context: Context, states: TableStates) {
    this.#session = session
    this.#context = context
    this.#states = states
    this.#excluded = context.settings['column.exclude.list']
    this.#rules = hidingListsOf(context)
    this.#masks = this.#rules.filter((rule) => rule !== this.#excluded)
    this.#patterns = new Set(this.#rules.flatMap(({ parts }) => parts.filter(Boolean).map(nameListOf)))
  }

  /** Stores today's names, and warns of each column that only a former name hides. */
  async look(oids: readonly number[]): Promise<void> {
    if (this.#rules.length === 0) return
    const { flag, settings } = this.#context
    const tables = (await this.#refresh(oids)).filter((table) => isCaptured(settings, table))
    const texts = new Set(tables.flatMap((table) => this.#warningsOf(table)))
    for (const text of this.#flagged.difference(texts)) flag(text, undefined)
    for (const text of (this.#flagged = texts)) flag(text, text)
    if (tables.length > 0) this.#warnOfUnmatched(tables)
  }

  /** It only logs, because a rule may be written before its column exists. */
  #warnOfUnmatched(tables: readonly Found[]): void {
    const paths = tables.flatMap((table) =>
      presentNames(table.columns).flatMap((name) => pathsOf(table, name)),
    )
    for (const pattern of this.#patterns) {
      if (paths.some(pattern)) continue
      this.#patterns.delete(pattern)
      this.#context.log.warn(
        `The column rule ${pattern.parts[0]} matches no column of a captured table. If it is misspelled, or the values have moved to a new column, they are published. Write it as schema.table.column in column.exclude.list, column.mask.* or column.truncate.*.`,
      )
    }
  }

  /** Gives the columns their rules. With `lsn`, the description is the slot's, from that place in the WAL. */
  async mark(table: Description, oid: number, lsn?: number): Promise<Description> {
    if (this.#rules.length === 0) return table
    const [today] = await this.#refresh([oid])
    const known = this.#knownOf(oid)
    const names = table.columns.map(({ name }) => name)
    // A table that came and went between two looks may have been a partition of any table with the same columns.
    const relatives = today?.relatives ?? (known.length > 0 ? [] : await this.#tablesWith(names, PARENTS))
    const candidates =
      lsn === undefined
        ? names.map((name) => known.filter((column) => namesAt(column, Infinity).includes(name)))
        : // Nothing shows which columns a dropped table had lost before.
          candidatesOf(
            names,
            today ? known : known.map((column) => ({ ...column, isAlwaysSent: false })),
            lsn,
          )
    const columns = table.columns.map((column, at) => {
      const paths = [
        ...pathsOf({ ...table, relatives }, column.name),
        ...candidates[at]!.flatMap((one) => one.paths),
      ]
      const hiding: Hiding = {
        isExcluded: paths.some((path) => this.#excluded?.(path)),
        rule: this.#masks.findIndex((matches) => paths.some(matches)),
      }
      return { ...column, hiding }
    })
    return { ...table, columns: columns.map((column) => this.#hideIfRevealing(column, table, columns)) }
  }

  /** A generated column, such as lower(email), reveals its sources. With `repair` or a list of columns, the user has asked for it. */
  #hideIfRevealing(column: Column, table: TableName, all: readonly Column[]): Column {
    const { settings, log } = this.#context
    if (settings[ON_DRIFT] !== 'reread' || settings['column.include.list'] || isHidden(column)) return column
    const source = column.sources?.find((name) => all.some((one) => one.name === name && isHidden(one)))
    if (source === undefined) return column
    const path = `${fullName(table)}.${column.name}`
    if (!this.#revealing.has(path))
      log.warn(
        `Events lack ${path}, because it is generated from the hidden column ${source}. To publish it, give it its own column.mask or column.truncate key, or list the columns in column.include.list. To end this warning, add it to column.exclude.list.`,
      )
    this.#revealing.add(path)
    return { ...column, hiding: { isExcluded: true, rule: -1 } }
  }

  async #refresh(oids: readonly number[]): Promise<Found[]> {
    const tables = await this.#session.query<Found>(tablesSql('c.oid = ANY($1)'), [oids])
    const { lsn } = (await this.#session.query<{ lsn: number }>(WAL_INSERTED))[0]!
    for (const table of tables) {
      const known = new Map(this.#knownOf(table.oid).map((column) => [column.number, column]))
      if (!this.#seen.has(table.oid) && known.size === 0) this.#checkInherited(table)
      this.#seen.add(table.oid)
      const relatives = [...table.relatives, ...(await this.#formerNames(table))]
      const columns = table.columns.map(({ number, name, isDropped, isAlwaysSent }): KnownColumn => {
        const former = known.get(number)
        const names = new Map<string, number | null>(
          former?.names.map(([one, until]) => [one, until ?? lsn]) ?? [[name, lsn]],
        )
        if (!isDropped) names.set(name, null)
        const today = isDropped ? [] : pathsOf({ ...table, relatives }, name)
        const paths = new Set([
          ...(former?.paths ?? []).filter((path) => this.#rules.some((matches) => matches(path))),
          ...this.#rules.flatMap((matches) => today.find(matches) ?? []),
        ])
        return {
          number,
          names: [...names],
          paths: [...paths],
          isAlwaysSent: isAlwaysSent && (former?.isAlwaysSent ?? true),
        }
      })
      if (known.size > 0 || columns.some(({ paths }) => paths.length > 0))
        this.#states.setColumnNames(table.oid, JSON.stringify(columns))
    }
    return tables
  }

  /** A table that is new since the last look may have been a partition, or have had the name of a table that is rotated. */
  async #formerNames({ oid, relatives, columns, isRenamed }: Found): Promise<string[]> {
    const { highestOid } = this.#states
    if (highestOid === 0 || oid <= highestOid || relatives.length > 0) return []
    return this.#tablesWith(presentNames(columns), isRenamed ? ROTATED : PARENTS, !isRenamed)
  }

  /** An earlier release has stored no names, but the table's shape. That has each column that was not excluded. */
  #checkInherited(table: Found): void {
    const [former, state] = this.#states.all().find(([, { oid }]) => oid === table.oid) ?? []
    if (!state?.shape || !this.#states.isInherited(former!)) return
    const { width, columns } = JSON.parse(state.shape) as Shape
    const hasRule = (path: string): boolean => this.#rules.some((matches) => matches(path))
    for (const { number, name, isDropped, isAlwaysSent } of table.columns) {
      if (isDropped || number > width || pathsOf(table, name).some(hasRule)) continue
      const then = columns.find((one) => one.number === number)
      if (then ? hasRule(`${former}.${then.name}`) : this.#excluded && isAlwaysSent)
        throw new CaptureError(
          `${fullName(table)}.${name} was hidden before the upgrade, and no rule matches it now. It was probably renamed. Add it to ${then ? 'its column.mask or column.truncate key' : 'column.exclude.list'}. To publish it, take it out again once the task runs.`,
        )
    }
  }

  #knownOf(oid: number): KnownColumn[] {
    return JSON.parse(this.#states.columnNamesOf(oid) ?? '[]') as KnownColumn[]
  }

  /** The tables of this kind that have all these columns, and with `needsAll` no other. */
  async #tablesWith(names: readonly string[], kind: string, needsAll = false): Promise<string[]> {
    return (await this.#session.query<Found>(tablesSql(kind)))
      .filter(({ columns }) => names.every((name) => columns.some((column) => column.name === name)))
      .filter(({ columns }) => !needsAll || presentNames(columns).length === names.length)
      .map(fullName)
  }

  #warningsOf(table: Found): string[] {
    return this.#knownOf(table.oid).flatMap((column) => {
      const today = namesAt(column, Infinity).flatMap((name) => pathsOf(table, name))
      // The first rule that matches is the one that counts.
      const rule = this.#rules.find((matches) => column.paths.some(matches))
      if (!rule || today.length === 0 || today.some(rule)) return []
      const former = column.paths.find(rule)!
      const key = rule === this.#excluded ? 'column.exclude.list' : 'its column.mask or column.truncate key'
      return `${today[0]} stays hidden only because it had, or may have had, the name ${former}. A reset of the offsets would publish it. Add the new name to ${key}. To publish the column, make that key no longer match ${former}, and ask for a snapshot.`
    })
  }
}

export const isHidden = ({ hiding }: Column): boolean =>
  hiding !== undefined && (hiding.isExcluded || hiding.rule >= 0)

const presentNames = (columns: Found['columns']): string[] =>
  columns.flatMap(({ name, isDropped }) => (isDropped ? [] : name))

function pathsOf(table: TableName & Pick<Found, 'relatives'>, column: string): string[] {
  return [fullName(table), ...table.relatives].map((name) => `${name}.${column}`)
}

/** The names that a change at this place may have for the column. There are none after it was dropped. */
function namesAt({ names }: KnownColumn, lsn: number): string[] {
  return names.filter(([, until]) => until === null || lsn < until).map(([name]) => name)
}

/**
 * Which columns each of the slot's names may stand for. The slot sends no numbers, but keeps their order. So the position decides, up to
 * the first column that the change may lack. From there on, a known name decides, and an unknown name may be any column that fits there.
 */
function candidatesOf(names: readonly string[], known: readonly KnownColumn[], lsn: number): KnownColumn[][] {
  const fitting = names.map((): KnownColumn[] => [])
  let [first, last] = [0, 0]
  for (const column of known.filter((one) => namesAt(one, lsn).length > 0)) {
    for (const list of fitting.slice(first, last + 1)) list.push(column)
    if (column.isAlwaysSent && namesAt(column, Infinity).length > 0) first += 1
    last += 1
  }
  if (!areInOrder(names, known, lsn)) return fitting
  return fitting.map((columns, at) => {
    const named = columns.filter((column) => namesAt(column, lsn).includes(names[at]!))
    return named.length > 0 ? named : columns
  })
}

/** Known names in another order than their columns were swapped, and swapped back before the task looked. */
function areInOrder(names: readonly string[], known: readonly KnownColumn[], lsn: number): boolean {
  let previous: number | undefined = 0
  for (const name of names) {
    const owners = known.filter((column) => namesAt(column, lsn).includes(name))
    if (owners.length > 0) previous = owners.find(({ number }) => number > previous!)?.number
    if (previous === undefined) return false
  }
  return true
}
