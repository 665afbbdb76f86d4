/** Asks Postgres about tables and types. The answers are those of today, while the slot may still send older changes. */
import { withPast } from './column-past.ts'
import { HiddenColumns } from './hidden-columns.ts'
import { fullName, isCaptured, type TableName } from './names.ts'
import type { Relation, RelationColumn } from './pgoutput.ts'
import type { Session } from './session.ts'
import { type Context, readsUnsent, type Settings } from './settings.ts'
import type { ColumnShape, Shape } from './shapes.ts'
import { withStableKey } from './stable-key.ts'
import type { TableStates } from './table-states.ts'

export interface ListedTable extends TableName {
  readonly oid: number
  /** The top of its tree of partitions, or itself. */
  readonly root: number
  readonly isPartitioned: boolean
  readonly isLogged: boolean
  /** Postgres refuses updates and deletes in a published table without a replica identity. From 18 on, it must have no generated column. */
  readonly hasIdentity: boolean
  readonly hasKey: boolean
  /** The connector's user has SELECT on it. */
  readonly isReadable: boolean
  /** Its key has a generated column, so a change may not show its row. */
  readonly hasGeneratedKey: boolean
  /** Within a transaction, two rows may have the same key. */
  readonly hasDeferredKey: boolean
  /** The publication names its columns. */
  readonly hasColumnList: boolean
  /** Its row of pg_publication_tables. */
  readonly published: { readonly attnames?: string[]; readonly rowfilter?: string | null } | null
}

/** A domain appears as its base type. */
export interface PostgresType {
  readonly name: string
  readonly modifier: number
  readonly domain?: string
  /** The values of an enum. */
  readonly labels?: readonly string[] | null
  /** The type within an array. */
  readonly element?: PostgresType
}

/** What the rules say of a column, under all of its names. */
export interface Hiding {
  readonly isExcluded: boolean
  /** The index of its mask or truncation, or -1. */
  readonly rule: number
}

export interface Column {
  readonly name: string
  readonly type: PostgresType
  readonly isIdentity: boolean
  readonly isRequired: boolean
  readonly isGenerated?: boolean | undefined
  /** The columns that a generated one is computed from. */
  readonly sources?: readonly string[] | undefined
  /** As SQL. */
  readonly default: string | null
  readonly older?: ColumnShape['older']
  readonly staysOptional?: ColumnShape['staysOptional']
  readonly formerNames?: readonly string[]
  /** The name that it had before a rename, and keeps in keys. */
  readonly keyName?: string
  /** What keys have instead. */
  readonly inKey?: InKey | undefined
  /** What keys had before the integer was widened, the narrowest first. */
  readonly narrower?: readonly InKey[]
  readonly hiding?: Hiding
}

export type InKey = Pick<Column, 'default' | 'isRequired' | 'type'>

export interface Description extends TableName {
  readonly columns: readonly Column[]
  readonly key: readonly string[]
  /** The names of the columns that the task has seen go. */
  readonly dropped?: readonly string[]
}

export type Described = TableName & Partial<Relation> & { readonly oid: number }
type Attribute = RelationColumn &
  Pick<Column, 'isRequired' | 'default' | 'isGenerated' | 'sources'> &
  Pick<ColumnShape, 'number'>
type TypeRow = Omit<PostgresType, 'element'> & { readonly base: number; readonly item: number | null }

const TABLES = `
  SELECT c.oid, nspname AS schema, relname AS name, coalesce(pg_partition_root(c.oid)::oid, c.oid) AS root,
    relkind = 'p' AS "isPartitioned", relpersistence = 'p' AS "isLogged", to_jsonb(p) AS published,
    (relreplident = 'f' OR c.oid IN (SELECT indrelid FROM pg_index WHERE indisreplident)
      OR relreplident = 'd' AND c.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary AND indimmediate))
      AND NOT (current_setting('server_version_num')::int >= 180000 AND EXISTS (
        SELECT FROM pg_attribute WHERE attrelid = c.oid AND attgenerated <> '' AND (relreplident = 'f' OR EXISTS (
          SELECT FROM pg_index WHERE indrelid = c.oid AND (indisprimary OR indisreplident) AND attnum = ANY(indkey))))) AS "hasIdentity",
    c.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary OR indisreplident) AS "hasKey",
    has_any_column_privilege(c.oid, 'SELECT') AS "isReadable",
    c.oid IN (SELECT indrelid FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY(indkey)
      WHERE (indisprimary OR indisreplident) AND attgenerated <> '') AS "hasGeneratedKey",
    c.oid IN (SELECT indrelid FROM pg_index WHERE indisprimary AND NOT indimmediate) AS "hasDeferredKey",
    c.oid IN (SELECT prrelid FROM pg_publication_rel r JOIN pg_publication own ON own.oid = prpubid
      WHERE own.pubname = $1 AND to_jsonb(r) ->> 'prattrs' IS NOT NULL) AS "hasColumnList"
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  LEFT JOIN pg_publication_tables p ON (pubname, schemaname, tablename) = ($1, nspname, relname)
  WHERE relkind IN ('r', 'p') AND nspname !~ '^(pg_|information_schema$)' ORDER BY nspname, relname`
/** The dependencies of a generated column belong to its expression from Postgres 15 on, and to the column before. */
const ATTRIBUTES = `
  SELECT attname AS name, attnum AS number, atttypid AS type, atttypmod AS modifier, attnotnull AS "isRequired", true AS "isIdentity",
    CASE attgenerated WHEN '' THEN pg_get_expr(adbin, adrelid) END AS "default", attgenerated <> '' AS "isGenerated",
    ARRAY(SELECT s.attname::text FROM pg_depend JOIN pg_attribute s ON (s.attrelid, s.attnum) = (refobjid, refobjsubid)
      WHERE a.attgenerated <> '' AND s.attgenerated = '' AND refclassid = 'pg_class'::regclass AND refobjid = $1
        AND (classid, objid, objsubid) IN (('pg_attrdef'::regclass, d.oid, 0), ('pg_class'::regclass, $1, a.attnum))) AS sources
  FROM pg_attribute a LEFT JOIN pg_attrdef d ON (adrelid, adnum) = (attrelid, attnum)
  WHERE attrelid = $1 AND attnum > 0 AND NOT attisdropped ORDER BY attnum`
/** The primary key, or else a unique index. */
const KEY = `
  SELECT ARRAY(SELECT attname::text FROM generate_series(0, indnkeyatts - 1) place
    JOIN pg_attribute ON (attrelid, attnum) = (indrelid, indkey[place]) ORDER BY place) AS names
  FROM pg_index WHERE indrelid = $1 AND indisunique AND indisvalid AND indexprs IS NULL AND indpred IS NULL
  ORDER BY indisprimary DESC, indisreplident DESC, indexrelid::regclass::text LIMIT 1`
/** The columns that tell rows apart, in a table and in its changes. `first` chooses between two such indexes. */
export const rowKeySql = (oid: string, first: 'indisprimary' | 'indisreplident'): string => `
  SELECT array_agg(attname::text ORDER BY place) AS names FROM pg_index CROSS JOIN generate_series(0, indnkeyatts - 1) place
  JOIN pg_attribute ON (attrelid, attnum) = (indrelid, indkey[place])
  WHERE indrelid = ${oid} AND (indisprimary OR indisreplident) GROUP BY indexrelid, ${first} ORDER BY ${first} DESC LIMIT 1`
/** Money gets the digits of its fraction as its modifier. */
const TYPE = `
  SELECT typname AS name, typbasetype AS base, CASE typinput WHEN 'array_in'::regproc THEN typelem END AS item,
    CASE typname WHEN 'money' THEN scale(0::money::numeric) ELSE typtypmod END AS modifier,
    (SELECT array_agg(enumlabel::text ORDER BY enumsortorder) FROM pg_enum WHERE enumtypid = t.oid) AS labels
  FROM pg_type t WHERE t.oid = $1`

export async function allTables(session: Session, settings: Settings): Promise<ListedTable[]> {
  const tables = await session.query<ListedTable>(TABLES, [settings['publication.name']])
  // A published parent publishes its partitions, and they do not inherit its replica identity.
  const unfit = new Set(
    tables.filter((one) => !one.isPartitioned && !one.hasIdentity).map(({ root }) => root),
  )
  return tables.map((one) =>
    one.isPartitioned && unfit.has(one.root) ? { ...one, hasIdentity: false } : one,
  )
}

export async function capturedTables(session: Session, settings: Settings): Promise<ListedTable[]> {
  return (await allTables(session, settings)).filter((table) => isCaptured(settings, table))
}

/** Whether the task reads the generated columns that Postgres does not send. */
export function addsGenerated(table: ListedTable | undefined, settings: Settings): boolean {
  return readsUnsent(settings) && table?.hasKey === true && !table.hasGeneratedKey && !table.hasColumnList
}

/** Leaves out the partitions or parents whose rows the publication reports under another name. */
export function withoutDoubles(tables: readonly ListedTable[]): ListedTable[] {
  const roots = new Set(tables.filter(({ published }) => published).map(({ root }) => root))
  return tables.filter(({ published, root }) => published || !roots.has(root))
}

/** The name that a column had when the slot described its table. A renamed column keeps its type, and its place unless others are gone. */
function formerName(name: string, today: readonly RelationColumn[], then: readonly RelationColumn[]): string {
  if (then.some((one) => one.name === name)) return name
  const at = today.findIndex((one) => one.name === name)
  return (
    then.slice(at).find((old) => old.type === today[at]?.type && !today.some((one) => one.name === old.name))
      ?.name ?? name
  )
}

export class Catalog {
  readonly #session: Session
  readonly #types = new Map<number, TypeRow>()
  readonly #history

  /** With `states`, a description has what the task remembers of keys, of hidden columns and of migrations. */
  constructor(session: Session, context?: Context, states?: TableStates) {
    this.#session = session
    this.#history = context &&
      states && { context, states, hidden: new HiddenColumns(session, context, states) }
  }

  /** What the slot said about the table at `lsn` wins, because it is as old as the changes. */
  async describe(table: Described, lsn?: number): Promise<Description> {
    const today = await this.#session.query<Attribute>(ATTRIBUTES, [table.oid])
    let description = await this.#describe(table, today)
    if (!this.#history) return description
    const { context, states, hidden } = this.#history
    const state = states.get(fullName(table))
    if (state?.oid === table.oid && state.shape)
      description = withPast(description, JSON.parse(state.shape) as Shape, today)
    return withStableKey(await hidden.mark(description, table.oid, lsn), states, context.settings)
  }

  async #describe(table: Described, today: readonly Attribute[]): Promise<Description> {
    const columns: Column[] = []
    for (const { name, type, modifier, isIdentity } of table.columns ?? today) {
      const named = today.find((one) => one.name === name)
      const same = named?.type === type && named.modifier === modifier ? named : undefined
      // NOT NULL outlasts a new type. A registry would refuse the required field after an optional one.
      const isRequired = named?.isRequired ?? (isIdentity && table.identity !== 'f')
      columns.push({
        name,
        isIdentity,
        isRequired,
        default: same?.default ?? null,
        isGenerated: same?.isGenerated,
        sources: same?.sources,
        type: await this.#type(type, modifier),
      })
    }
    const [index] = await this.#session.query<{ names: string[] }>(KEY, [table.oid])
    const key = (index?.names ?? []).map((name) => formerName(name, today, table.columns ?? today))
    const primary = columns
      .filter(({ isIdentity }) => isIdentity && table.identity === 'd')
      .map(({ name }) => name)
    primary.sort((a, b) => key.indexOf(a) - key.indexOf(b))
    return { schema: table.schema, name: table.name, columns, key: primary.length > 0 ? primary : key }
  }

  async rowKeyOf(oid: number): Promise<string[]> {
    return (
      (await this.#session.query<{ names: string[] }>(rowKeySql('$1', 'indisreplident'), [oid]))[0]?.names ??
      []
    )
  }

  async #type(oid: number, given: number): Promise<PostgresType> {
    const row = this.#types.get(oid) ?? (await this.#session.query<TypeRow>(TYPE, [oid]))[0]
    // The type was dropped since. Migrations do that to enums.
    if (!row) return { name: 'text', modifier: -1 }
    if (!row.labels) this.#types.set(oid, row)
    const modifier = Math.max(given, row.modifier)
    if (row.base) return { ...(await this.#type(row.base, modifier)), domain: row.name }
    return { ...row, modifier, ...(row.item ? { element: await this.#type(row.item, modifier) } : {}) }
  }
}
