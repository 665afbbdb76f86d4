/** The slot says nothing of migrations. Two looks at the catalog show whether one has changed rows without events. */
import { listed } from '../../../common/runtime/words.ts'
import { type ListedTable, rowKeySql } from './catalog.ts'
import { AND, OTHER_KEY } from './drift.ts'
import { fullName } from './names.ts'
import type { Publication } from './publication.ts'
import type { Session } from './session.ts'
import { AS_TEXT, isIncluded, readsUnsent, type Settings } from './settings.ts'

export interface ColumnShape {
  readonly name: string
  /** Its number in the table. 0 for a name that the table no longer has. */
  readonly number: number
  /** For such a name: the place in the WAL from which no change should have it. */
  readonly until?: number
  readonly type?: string
  /** What decides the unit or the encoding of its values in events. Releases before 0.5 have not stored it. */
  readonly form?: string
  /** Each ALTER of the column changes it. */
  readonly version?: string
  /** Older rows got its default when the column was added. */
  readonly isFilled?: true
  /** The text or the null that the rows got when it was added, or false if that is unknown. Absent if it may be as old as the table. */
  readonly older?: string | null | false | undefined
  /** It has allowed nulls, or older events lack it. A registry would refuse a schema in which it is required. */
  readonly staysOptional?: true | undefined
  /** For a generated column: changes with its expression, and when the task begins to read it. */
  readonly formula?: string
  /** The values of the enums within its type, and the fields of the composite types there. Each has its oid. */
  readonly labels?: readonly string[]
}

export interface Shape {
  /** Changes when the table leaves its publication, even for a moment. Empty if the table is not published. */
  readonly membership: string
  /** The major version of Postgres. Releases up to 0.5 have not stored it. */
  readonly major?: number
  readonly key: readonly string[] | null
  /** The highest number that a column has ever had. */
  readonly width: number
  readonly columns: readonly ColumnShape[]
  /** The names that columns had before they were renamed or dropped. */
  readonly formerNames?: readonly Pick<ColumnShape, 'name' | 'number'>[]
  /** By the oid of the table, or of each partition. A rewrite makes a new file. */
  readonly files: Readonly<Record<string, string>>
  /** The partitions' names, by oid. Releases up to 0.5 have not stored them. */
  readonly names?: Readonly<Record<string, string>> | null
  /** By the oid of each partition: the transaction that attached it. */
  readonly links: Readonly<Record<string, string>> | null
}

const MAX_NAMED = 5
const FIRST_USER_OID = 16_384
const LABELS = `
  WITH RECURSIVE within(id) AS (
    SELECT t.oid UNION SELECT unnest(ARRAY[typelem, typbasetype] || ARRAY(SELECT f.atttypid FROM pg_attribute f WHERE f.attrelid = typrelid))
    FROM within JOIN pg_type u ON u.oid = id)
  SELECT jsonb_agg(label ORDER BY label) FROM within, LATERAL (
    SELECT e.oid || enumlabel::text FROM pg_enum e WHERE enumtypid = id
    UNION ALL SELECT id || array_agg(f.attnum ORDER BY f.attnum)::text FROM pg_type u JOIN pg_attribute f ON f.attrelid = u.typrelid
      WHERE u.oid = id AND NOT f.attisdropped) AS labels(label) WHERE label IS NOT NULL`
/** timestamp(3) counts milliseconds, and timestamp(6) microseconds. Postgres rewrites no row between them. $4 has the connector's modes. */
const FORM = `
  SELECT concat_ws(' ', b.typname, $4::jsonb ->> b.typname::text, CASE WHEN b.typname IN ('time', 'timestamp') THEN atttypmod BETWEEN 0 AND 3 END)
  FROM pg_type b WHERE b.oid IN (t.oid, t.typelem, t.typbasetype) AND $4::jsonb ? b.typname::text LIMIT 1`
/** Postgres forgets attmissingval when it rewrites the table. A column with the xmin of the table's type was created with the table. */
const OLDER = `
  SELECT coalesce(to_jsonb(min((own.attmissingval::text::text[])[1])),
    CASE WHEN a.attgenerated <> '' OR a.atthasdef AND a.xmin::text <> (SELECT xmin::text FROM pg_type WHERE oid = c.reltype) THEN 'false'::jsonb END)
  FROM pg_attribute own WHERE own.attrelid = ANY(tree) AND own.attname = a.attname`
const SHAPES = `
  SELECT c.oid, relnatts AS width, (${rowKeySql('c.oid', 'indisprimary')}) AS key, current_setting('server_version_num')::int / 10000 AS major,
    (SELECT r.oid FROM pg_publication_rel r WHERE prpubid = $2
      AND prrelid = ANY(c.oid || ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid))) ORDER BY prrelid <> c.oid, r.oid LIMIT 1) AS membership,
    (SELECT coalesce(jsonb_object_agg(part.oid, part.relfilenode), '{}') FROM pg_class part WHERE part.relkind = 'r' AND part.oid = ANY(tree)) AS files,
    (SELECT jsonb_object_agg(part.oid, part.relname) FROM pg_class part WHERE part.oid = ANY(tree) AND part.oid <> c.oid) AS names,
    (SELECT jsonb_object_agg(inhrelid, xmin::text) FROM pg_inherits WHERE inhrelid = ANY(tree) AND inhrelid <> c.oid) AS links,
    (SELECT coalesce(jsonb_agg(jsonb_strip_nulls(jsonb_build_object(
        'name', attname, 'number', attnum, 'type', typname, 'version', a.xmin::text,
        'form', (${FORM}), 'staysOptional', nullif(NOT attnotnull, false),
        'isFilled', (SELECT bool_or(true) FROM pg_attribute own WHERE own.attrelid = ANY(tree) AND own.attname = a.attname AND own.atthasmissing),
        'older', (${OLDER}),
        'formula', (SELECT d.oid || ' ' || $3 FROM pg_attrdef d WHERE attgenerated <> '' AND (adrelid, adnum) = (attrelid, attnum)),
        'labels', CASE WHEN t.oid >= ${FIRST_USER_OID} THEN (${LABELS}) END
      )) ORDER BY attnum), '[]') FROM pg_attribute a JOIN pg_type t ON t.oid = atttypid WHERE attrelid = c.oid AND attnum > 0) AS columns
  FROM pg_class c, LATERAL (
    WITH RECURSIVE parts(id) AS (SELECT c.oid UNION SELECT inhrelid FROM pg_inherits JOIN parts ON inhparent = id WHERE c.relkind = 'p')
    SELECT array_agg(id) AS tree FROM parts) AS below
  WHERE c.oid = ANY($1)`

/** A shape has only the columns that events may have. A table that was dropped meanwhile has no shape. */
export async function shapesOf(
  session: Session,
  tables: readonly ListedTable[],
  publication: Publication,
  settings: Settings,
): Promise<Map<ListedTable, Shape>> {
  const rows = await session.query<Shape & { oid: number }>(SHAPES, [
    tables.map(({ oid }) => oid),
    publication.oid,
    readsUnsent(settings) ? 'read' : 'unread',
    JSON.stringify(modesByType(settings)),
  ])
  const byOid = new Map(rows.map(({ oid, ...shape }) => [oid, shape]))
  const shapes = new Map<ListedTable, Shape>()
  for (const table of tables.filter(({ oid }) => byOid.has(oid))) {
    const shape = byOid.get(table.oid)!
    shapes.set(table, {
      ...shape,
      membership: table.published ? [publication.oid, shape.membership, publication.omits].join() : '',
      columns: shape.columns
        .filter(
          ({ name }) =>
            isIncluded(settings, 'column', `${fullName(table)}.${name}`) &&
            (!table.hasColumnList || table.published?.attnames?.includes(name)),
        )
        .map((column) =>
          settings[AS_TEXT]?.(`${fullName(table)}.${column.name}`) ? { ...column, form: 'text' } : column,
        ),
    })
  }
  return shapes
}

function modesByType(settings: Settings): Record<string, string> {
  const [decimal, time] = [settings['decimal.handling.mode'], settings['time.precision.mode']]
  return {
    numeric: decimal,
    money: decimal,
    date: time,
    time,
    timestamp: time,
    timestamptz: '',
    interval: settings['interval.handling.mode'],
    bytea: settings['binary.handling.mode'],
    hstore: settings['hstore.handling.mode'],
  }
}

/** A copy still has the values of a dropped column. So its name is kept, in case it comes back. */
export function withFormerColumns(before: Shape, now: Shape, lsn: number): Shape {
  const gone = before.columns.filter(({ name }) => !now.columns.some((column) => column.name === name))
  const left = before.columns.filter(
    ({ name, number }) => number > 0 && now.columns.find((one) => one.number === number)?.name !== name,
  )
  const formerNames = [...(before.formerNames ?? []), ...left.map(({ name, number }) => ({ name, number }))]
  return {
    ...now,
    columns: [
      ...now.columns.map((column) => {
        const older = olderOf(column, before, now)
        const old = before.columns.find(({ number }) => number === column.number)
        const hadNulls = old ? old.staysOptional : typeof older !== 'string'
        return { ...column, older, ...(hadNulls && { staysOptional: true as const }) }
      }),
      ...gone.map(({ name, until = lsn }) => ({ name, number: 0, until })),
    ],
    ...(formerNames.length > 0 && { formerNames }),
  }
}

/** Only the first look at a column can tell a column that began as null from one that a rewrite has filled. */
function olderOf({ number, older, formula }: ColumnShape, before: Shape, now: Shape): ColumnShape['older'] {
  const old = before.columns.find((one) => one.number === number)
  if (old) return old.older === undefined ? older : old.older
  // The settings had left it out.
  if (number <= before.width) return false
  if (typeof older === 'string') return older
  return formula || rewritten(before, now).length > 0 ? false : null
}

/** The columns whose values may have changed without events. */
export function changedColumns(before: Shape, now: Shape): string[] {
  const isRewritten = rewritten(before, now).length > 0
  const hasChanged = ({ name, number, version, isFilled, formula, labels, form }: ColumnShape): boolean => {
    // A sink finds a column in any letter case.
    const old =
      before.columns.find((column) => column.name === name) ??
      before.columns.find(
        (column) => column.name.toLowerCase() === name.toLowerCase() && column.number !== number,
      )
    if (!old) return number <= before.width || isRewritten || Boolean(isFilled ?? formula)
    return (
      old.number !== number ||
      (isRewritten && old.version !== version) ||
      (old.form ?? form) !== form ||
      old.formula !== formula ||
      (old.labels ?? []).some((label) => !labels?.includes(label))
    )
  }
  return now.columns.filter(hasChanged).map(({ name }) => name)
}

/** pg_upgrade gives these entries of the catalog new ids. */
export function afterUpgrade(before: Shape, now: Shape): Shape {
  if ((before.major ?? now.major) === now.major || !before.membership || !now.membership) return before
  const columns = before.columns.map((old) => {
    const { formula } = now.columns.find(({ number }) => number === old.number) ?? {}
    return old.formula && formula ? { ...old, formula } : old
  })
  return { ...before, membership: now.membership, links: now.links, columns }
}

/** Says how events were missed, or why keys differ. The words follow the name of the table. */
export function whyStale(before: Shape, now: Shape): string | undefined {
  const reasons: string[] = []
  if (before.membership !== now.membership)
    reasons.push(
      'was missing from the publication for a while, got another filter there, or went through pg_upgrade',
    )
  if (Object.entries(before.links ?? {}).some(([oid, link]) => (now.links?.[oid] ?? link) !== link))
    reasons.push('has a partition that was detached for a while')
  const numbersOf = ({ key, columns }: Shape): string =>
    String(key?.map((name) => columns.find((one) => one.name === name)?.number))
  if (before.key && numbersOf(before) !== numbersOf(now)) reasons.push(OTHER_KEY)
  else if (changedKeys(before, now).some(([old, { labels }]) => String(old?.labels) !== String(labels)))
    reasons.push('may have other values in its key after a change of their type')
  return reasons.join(AND) || undefined
}

/** Like `whyStale`, for what harmless maintenance causes too. */
export function whyDoubtful(before: Shape, now: Shape): string | undefined {
  const reasons: string[] = []
  if ((before.major ?? now.major) !== now.major) reasons.push('went through pg_upgrade')
  const lost = Object.keys(before.files).filter((oid) => !now.files[oid])
  if (lost.length > 0) reasons.push(`has lost a partition (${namesOf(lost, before)})`)
  const files = rewritten(before, now)
  // Postgres does not send the TRUNCATE of a partition under the name of its parent. A migration rewrites all partitions.
  if (
    before.links &&
    files.length > 0 &&
    (changedColumns(before, now).length === 0 || files.length < Object.keys(before.files).length)
  )
    reasons.push(
      `has a partition that was truncated, or rewritten as by VACUUM FULL or pg_repack (${namesOf(files, before)})`,
    )
  if (doubtfulKeys(before, now).length > 0)
    reasons.push('may have other values in its key after a migration with USING')
  return reasons.join(AND) || undefined
}

/** The key's columns that were altered beside a rewrite. No snapshot helps: they have the same values, or the copies have stale rows. */
export function doubtfulKeys(before: Shape, now: Shape): string[] {
  const keys = rewritten(before, now).length > 0 ? changedKeys(before, now) : []
  return keys.flatMap(([old, { name, type }]) =>
    old?.type !== type && [old?.type, type].every((one) => /^int[248]$/.test(one ?? '')) ? [] : name,
  )
}

function changedKeys(before: Shape, now: Shape): (readonly [old: ColumnShape | undefined, ColumnShape])[] {
  const changed = before.key ? changedColumns(before, now) : []
  return now.columns
    .filter(({ name }) => now.key?.includes(name) && changed.includes(name))
    .map((column) => [before.columns.find(({ number }) => number === column.number), column])
}

/** A user who confirms the loss of one partition must see that of another. */
function namesOf(oids: readonly string[], { names }: Shape): string {
  return listed(
    oids.map((oid) => names?.[oid] ?? `oid ${oid}`),
    MAX_NAMED,
  )
}

/** Whether a column of the key was altered, which may have changed its name, type or default. */
export function hasOtherKeyFields(before: Shape, now: Shape): boolean {
  const fieldsOf = ({ key, columns }: Shape): string =>
    String(key?.map((name) => [name, columns.find((one) => one.name === name)?.version]))
  return before.key !== null && fieldsOf(before) !== fieldsOf(now)
}

/** The oids that have another file now. */
export function rewritten(before: Shape, now: Shape): string[] {
  return Object.keys(before.files).filter((oid) => now.files[oid] && now.files[oid] !== before.files[oid])
}
