/** The publication says which changes Postgres sends. It must be older than the slot. */
import { DatabaseError, escapeIdentifier, escapeLiteral } from 'pg'

import { CaptureError, NOT_ALLOWED } from './advice.ts'
import { allTables, type ListedTable } from './catalog.ts'
import { fullName, isCaptured, isSignalTable, sqlName } from './names.ts'
import type { Session } from './session.ts'
import { type Context, ON_DRIFT, type Settings } from './settings.ts'

export interface Publication {
  readonly oid: number
  readonly hasAll: boolean
  /** A connector has created it for its tables. */
  readonly isOwn: boolean
  readonly isViaRoot: boolean
  /** Postgres 18 can send stored generated columns. */
  readonly hasGenerated: boolean
  /** The operations that it leaves out, such as "update, delete". */
  readonly omits: string
  /** The tables that it names. */
  readonly oids: readonly number[]
}

export const NO_TABLE =
  'No table matches the include and exclude lists. An entry of table.include.list looks like public.orders.'
const ALL_TABLES =
  'Postgres now refuses UPDATE and DELETE in each table of this database without a primary key or a replica identity, captured or not. For each such table, run: ALTER TABLE … REPLICA IDENTITY FULL'
/** The comment that marks a publication. Stored in databases, so it must not change. */
const OWN = 'brokerkit adds each captured table'
const PUBLICATION = `
  SELECT oid, obj_description(oid, 'pg_publication') IS NOT DISTINCT FROM '${OWN}' AS "isOwn",
    puballtables AS "hasAll", to_jsonb(p) -> 'pubviaroot' AS "isViaRoot", to_jsonb(p) ->> 'pubgencols' = 's' AS "hasGenerated",
    ARRAY(SELECT prrelid FROM pg_publication_rel WHERE prpubid = p.oid) AS oids,
    concat_ws(', ', CASE WHEN NOT pubinsert THEN 'insert' END, CASE WHEN NOT pubupdate THEN 'update' END,
      CASE WHEN NOT pubdelete THEN 'delete' END, CASE WHEN NOT pubtruncate THEN 'truncate' END) AS omits
  FROM pg_publication p WHERE pubname = $1`
const VIA_ROOT = '(publish_via_partition_root = true)'

export async function publicationOf(session: Session, settings: Settings): Promise<Publication | undefined> {
  return (await session.query<Publication>(PUBLICATION, [settings['publication.name']]))[0]
}

export function missingPublication(settings: Settings): string {
  return `The publication ${nameOf(settings)} does not exist, and a new one would lack the changes after the stored offset. If you have changed publication.name, set it back.`
}

/** Whether the task adds tables to it. A person's publication may leave tables out on purpose. */
export function isKeptUp({ hasAll, isOwn }: Publication, settings: Settings): boolean {
  const mode = settings['publication.autocreate.mode']
  return !hasAll && (mode === undefined ? isOwn : mode === 'filtered')
}

export async function ensurePublication(session: Session, context: Context): Promise<void> {
  const { settings, log } = context
  const mode = settings['publication.autocreate.mode']
  if (mode === undefined && (await publicationOf(session, settings))) {
    const refusal = await extendPublication(session, context, 0)
    if (refusal) throw refusal
    return
  }
  for (const sql of await neededStatements(session, settings, false)) {
    await session.query(sql).catch((cause: unknown) => {
      if (!(cause instanceof DatabaseError) || cause.code !== NOT_ALLOWED) throw cause
      throw new CaptureError(
        `database.user may not set up the publication: ${cause.message}. Let a superuser run: ${sql}`,
        { cause },
      )
    })
    if (mode === 'all_tables') log.warn(`Ran ${sql}. ${ALL_TABLES}`)
    else log.info(`Ran ${sql}`)
  }
}

/** It leaves out a table of another owner. Returns any other refusal of the server. */
export async function extendPublication(
  session: Session,
  { settings, log }: Context,
  lockMs: number,
): Promise<Error | undefined> {
  const statements = await session.attempt(lockMs, () => neededStatements(session, settings, true))
  if (statements instanceof DatabaseError) return statements
  for (const sql of statements) {
    const outcome = await session.attempt(lockMs, () => session.query(sql))
    if (!(outcome instanceof DatabaseError)) log.info(`Ran ${sql}`)
    else if (outcome.code !== NOT_ALLOWED) return outcome
  }
  return undefined
}

/** ADD and DROP keep the filters and column lists of the other tables. SET TABLE would remove them. */
async function neededStatements(session: Session, settings: Settings, isRunning: boolean): Promise<string[]> {
  const [mode, name] = [settings['publication.autocreate.mode'], nameOf(settings)]
  const found = await publicationOf(session, settings)
  if (found ? !isKeptUp(found, settings) : isRunning) return []
  const all = await allTables(session, settings)
  if (mode === 'disabled')
    throw new CaptureError(
      `The publication ${name} does not exist, and publication.autocreate.mode is disabled. Run: CREATE PUBLICATION ${name} FOR TABLE …`,
    )
  const wanted = all.filter(
    (table) => table.isLogged && (isCaptured(settings, table) || isSignalTable(settings, table)),
  )
  const partitions = all.filter(({ oid, root }) => oid !== root)
  // Otherwise the changes would come only under names that the lists leave out.
  const needsRoot =
    partitions.some(({ root }) => wanted.some(({ oid }) => oid === root)) &&
    wanted.every(({ oid, root }) => oid === root)
  const options = settings['publish.via.partition.root'] || needsRoot ? ` WITH ${VIA_ROOT}` : ''
  if (mode === 'all_tables' || mode === 'no_tables')
    return [`CREATE PUBLICATION ${name}${mode === 'all_tables' ? ' FOR ALL TABLES' : ''}${options}`]
  if (wanted.length === 0 && !isRunning && mode === 'filtered') throw new CaptureError(NO_TABLE)
  const named = new Set(found?.oids)
  // Without a replica identity, the application's updates would fail.
  const isFit = ({ hasIdentity, hasKey }: ListedTable): boolean =>
    hasIdentity && (hasKey || settings[ON_DRIFT] !== 'repair')
  const added = wanted.filter((table) => !named.has(table.oid) && isFit(table))
  // Unless the mode is filtered, another connector may share the publication, and need its other tables.
  const mayDrop = ({ hasIdentity }: ListedTable): boolean => (mode === 'filtered' ? !isRunning : !hasIdentity)
  const dropped = all.filter((table) => named.has(table.oid) && mayDrop(table) && !wanted.includes(table))
  const listOf = (tables: readonly ListedTable[]): string =>
    tables.map((table) => `ONLY ${sqlName(table)}`).join(', ')
  if (!found)
    return [
      `CREATE PUBLICATION ${name}${added.length > 0 ? ` FOR TABLE ${listOf(added)}` : ''}${options}; COMMENT ON PUBLICATION ${name} IS ${escapeLiteral(OWN)}`,
    ]
  return [
    ...added.map((table) => `ADD TABLE ${listOf([table])}`),
    ...(dropped.length > 0 ? [`DROP TABLE ${listOf(dropped)}`] : []),
    ...(needsRoot && !found.isViaRoot && mode === 'filtered' ? [`SET ${VIA_ROOT}`] : []),
  ].map((change) => `ALTER PUBLICATION ${name} ${change}`)
}

/** For a table that the publication lacks. */
export function howToPublish(
  table: ListedTable,
  { hasAll, isViaRoot, oids }: Publication,
  settings: Settings,
): string {
  const [ofTable, ofPublication] = [`ALTER TABLE ${sqlName(table)}`, `ALTER PUBLICATION ${nameOf(settings)}`]
  const steps = [
    !table.isReadable &&
      `GRANT SELECT ON ${sqlName(table)} TO ${escapeIdentifier(settings['database.user'])}`,
    !table.isLogged && `${ofTable} SET LOGGED`,
    !table.hasKey && settings[ON_DRIFT] === 'repair'
      ? `${ofTable} ADD PRIMARY KEY (…)`
      : !table.hasIdentity && `${ofTable} REPLICA IDENTITY FULL`,
    !hasAll && !oids.includes(table.oid) && `${ofPublication} ADD TABLE ${sqlName(table)}`,
    table.isPartitioned && !isViaRoot && `${ofPublication} SET ${VIA_ROOT}`,
  ].filter(Boolean)
  const advice = steps.length > 0 ? `run: ${steps.join('; ')}` : 'capture its parent table.'
  const caution = table.hasIdentity
    ? ''
    : ` Without a replica identity${table.isPartitioned ? ' in each partition' : ''}, it would refuse updates of a published table. From Postgres 18 on, a replica identity with a generated column also needs publish_generated_columns.`
  const forCopies =
    table.hasKey || settings[ON_DRIFT] === 'repair'
      ? ''
      : ` If a sink keeps a copy of it, ${table.hasIdentity ? 'first give it a primary key' : 'write ADD PRIMARY KEY (…) in place of REPLICA IDENTITY FULL'}, or that sink stops.`
  return `Postgres sends no changes of ${fullName(table)}.${caution}${forCopies} Leave the table out of the lists, or ${advice}`
}

const nameOf = (settings: Settings): string => escapeIdentifier(settings['publication.name'])
