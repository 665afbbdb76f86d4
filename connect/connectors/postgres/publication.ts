/** The publication says which changes Postgres sends. It must be older than the slot. */
import { DatabaseError, escapeIdentifier } from 'pg'

import { CaptureError } from './advice.ts'
import { capturedTables, withoutDoubles } from './catalog.ts'
import { fullName, sqlName } from './names.ts'
import type { Session } from './session.ts'
import type { Context, Settings } from './settings.ts'

const NO_TABLE =
  'No table matches the include and exclude lists. An entry of table.include.list looks like public.orders.'
const ALL_TABLES =
  'Postgres now refuses UPDATE and DELETE in each table of this database without a primary key or a replica identity, captured or not. For each such table, run: ALTER TABLE … REPLICA IDENTITY FULL'
const PUBLICATION = `
  SELECT puballtables AS "hasAll", ARRAY(SELECT prrelid FROM pg_publication_rel WHERE prpubid = p.oid) AS oids
  FROM pg_publication p WHERE pubname = $1`
const NOT_ALLOWED = '42501'

export async function ensurePublication(session: Session, { settings, log }: Context): Promise<void> {
  const sql = await neededStatement(session, settings)
  if (sql) {
    await session.query(sql).catch((cause: unknown) => {
      if (!(cause instanceof DatabaseError) || cause.code !== NOT_ALLOWED) throw cause
      throw new CaptureError(
        `database.user may not set up the publication: ${cause.message}. Let a superuser run: ${sql}`,
        { cause },
      )
    })
    if (settings['publication.autocreate.mode'] === 'all_tables') log.warn(`Ran ${sql}. ${ALL_TABLES}`)
    else log.info(`Ran ${sql}`)
  }
  const tables = withoutDoubles(await capturedTables(session, settings))
  if (tables.length === 0) log.warn(NO_TABLE)
  for (const table of tables.filter(({ published, isLogged }) => !published && isLogged)) {
    const change = table.isPartitioned
      ? 'SET (publish_via_partition_root = true)'
      : `ADD TABLE ${sqlName(table)}`
    log.warn(
      `Postgres sends no changes of ${fullName(table)}. To get them, run: ALTER PUBLICATION ${escapeIdentifier(settings['publication.name'])} ${change}`,
    )
  }
}

async function neededStatement(session: Session, settings: Settings): Promise<string | undefined> {
  const mode = settings['publication.autocreate.mode']
  const name = escapeIdentifier(settings['publication.name'])
  const [found] = await session.query<{ hasAll: boolean; oids: number[] }>(PUBLICATION, [
    settings['publication.name'],
  ])
  if (found && (found.hasAll || mode !== 'filtered')) return undefined
  if (mode === 'disabled')
    throw new CaptureError(
      `The publication ${name} does not exist, and publication.autocreate.mode is disabled. Run: CREATE PUBLICATION ${name} FOR TABLE …`,
    )
  const options = settings['publish.via.partition.root'] ? ' WITH (publish_via_partition_root = true)' : ''
  if (mode !== 'filtered')
    return `CREATE PUBLICATION ${name}${mode === 'all_tables' ? ' FOR ALL TABLES' : ''}${options}`
  const tables = (await capturedTables(session, settings)).filter(({ isLogged }) => isLogged)
  if (tables.length === 0) throw new CaptureError(NO_TABLE)
  const list = tables.map((table) => `ONLY ${sqlName(table)}`).join(', ')
  if (!found) return `CREATE PUBLICATION ${name} FOR TABLE ${list}${options}`
  const isSame = found.oids.length === tables.length && tables.every(({ oid }) => found.oids.includes(oid))
  return isSame ? undefined : `ALTER PUBLICATION ${name} SET TABLE ${list}`
}
