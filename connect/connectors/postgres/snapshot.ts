/** Reads the rows that the captured tables have at one moment. */
import { escapeLiteral } from 'pg'

import type { SourceRecord } from '../../plugin/data.ts'
import { CaptureError } from './advice.ts'
import { capturedTables, Catalog, type ListedTable, withoutDoubles } from './catalog.ts'
import type { Events, Moment } from './events.ts'
import { fullName, sqlName } from './names.ts'
import type { Row } from './pgoutput.ts'
import { SentRows } from './sent-rows.ts'
import type { Session } from './session.ts'
import type { Context } from './settings.ts'
import type { Exported } from './slot.ts'
import { scanOf, type TableScan } from './table-scan.ts'
import type { TableStates } from './table-states.ts'

export interface Snapshot {
  readonly lsn: number
  /** The states have the progress up to the end of each batch. The transaction ends after the last batch. */
  readonly batches: AsyncIterable<SourceRecord[]>
}

const NOW = `
  SELECT (txid_snapshot_xmax(txid_current_snapshot()) % 4294967296)::float8 AS "txId",
    (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - '0/0')::float8 AS lsn`
/** The column has the file of the snapshot's moment, and the function that of now. */
const REWRITTEN = `
  SELECT relname FROM pg_class WHERE (oid = ANY($1) OR pg_partition_root(oid)::oid = ANY($1)) AND relfilenode <> pg_relation_filenode(oid)`
/** Likewise for names. A SELECT goes by the names of now, so it could read a hidden column in the place of another one. */
const RENAMED = `
  SELECT relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
  WHERE c.oid = ANY($1) AND attnum > 0 AND NOT attisdropped
    AND (pg_identify_object_as_address('pg_class'::regclass, c.oid, attnum)).object_names <> ARRAY[nspname, relname, attname]::text[]`

/** Fixes the moment, by a transaction in the session. It reads only the rows that the `states` still ask for. */
export async function beginSnapshot(
  session: Session,
  context: Context,
  events: Events,
  exported: Exported | undefined,
  states: TableStates,
): Promise<Snapshot> {
  const { settings } = context
  await session.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
  session.isInSnapshot = true
  if (exported) await session.query(`SET TRANSACTION SNAPSHOT ${escapeLiteral(exported.name)}`)
  const now = (await session.query<{ txId: number; lsn: number }>(NOW))[0]!
  const tables = withoutDoubles(await capturedTables(session, settings)).filter(
    (table) => states.get(fullName(table))?.read === 'blocking',
  )
  const placeOf = (table: ListedTable): number =>
    settings['table.include.list']?.indexOf(fullName(table)) ?? 0
  tables.sort((a, b) => placeOf(a) - placeOf(b))
  // A table that ALTER TABLE rewrites looks empty to older transactions. The lock of a SELECT prevents that from here on.
  for (const table of tables) await session.query(`SELECT FROM ${sqlName(table)} LIMIT 0`)
  const [rewritten] = await session.query<{ relname: string }>(`${REWRITTEN} UNION ALL ${RENAMED}`, [
    tables.map(({ oid }) => oid),
  ])
  if (rewritten)
    throw new CaptureError(
      `The table ${rewritten.relname} was rewritten or altered as the snapshot began. The next start continues with the snapshot.`,
    )
  const moment = { txId: now.txId, lsn: exported?.lsn ?? now.lsn, timeUs: Date.now() * 1000 }
  return { lsn: moment.lsn, batches: readTables(session, context, events, tables, moment, states) }
}

async function* readTables(
  session: Session,
  context: Context,
  events: Events,
  tables: readonly ListedTable[],
  moment: Moment & { readonly txId: number },
  states: TableStates,
): AsyncGenerator<SourceRecord[]> {
  const catalog = new Catalog(session, context, states)
  // With the times of their writing, a join by time would miss the rows of each table that is read later.
  const timestamp = Date.now()
  const read = (scan: TableScan, row: Row, mark: string): SourceRecord =>
    Object.assign(events.read(scan, row, moment, mark), { timestamp })
  // An event says whether it is the last one. So each row waits for the next.
  let held: { scan: TableScan; row: Row; mark: string } | undefined
  let count = 0
  const lastOf = ({ scan, row }: NonNullable<typeof held>, mark: string): SourceRecord[] => {
    states.endReading(fullName(scan.table))
    return [read(scan, row, mark)]
  }
  for (const listed of tables) {
    const name = fullName(listed)
    const state = states.get(name)
    let continues = Boolean(state?.after)
    context.log.info(`The snapshot ${continues ? 'continues with' : 'reads'} ${name}.`)
    const onRepeat = (): void => {
      continues = false
      context.reportLoss(
        `snapshot of ${name}`,
        `The snapshot of ${name} was interrupted, and rows that it had sent have changed since. It has no key to continue by, so it begins again, and its topic has some rows twice. A reader that counts or appends them must drop the events before this snapshot.`,
      )
    }
    try {
      const scan = await scanOf(session, catalog, context, listed, state)
      const sent = scan.key.length > 0 ? undefined : new SentRows(moment.txId)
      for await (const rows of sent?.rest(scan, state?.after, onRepeat) ?? scan.rows()) {
        if (rows.length === 0) continue
        count += rows.length
        if (held?.scan !== scan) {
          if (held) yield lastOf(held, held.mark === 'first' ? 'first' : 'last_in_data_collection')
          const mark = continues ? 'true' : listed === tables[0] ? 'first' : 'first_in_data_collection'
          held = { scan, row: rows.shift()!, mark }
          if (rows.length === 0) continue
        }
        const [ready, { mark }] = [[held.row, ...rows.slice(0, -1)], held]
        held = { scan, row: rows.at(-1)!, mark: 'true' }
        const records = ready.map((row, index) => read(scan, row, index === 0 ? mark : 'true'))
        states.update(name, { after: sent?.add(ready) ?? scan.placeOf(ready.at(-1)!) })
        yield records
      }
      if (held?.scan === scan) continue
      states.endReading(name)
      yield []
    } catch (error) {
      // The table before this one is complete, and must not come again.
      if (held && fullName(held.scan.table) !== name) yield lastOf(held, 'last_in_data_collection')
      throw error
    }
  }
  await session.query('COMMIT')
  session.isInSnapshot = false
  if (held) yield lastOf(held, 'last')
  context.log.info(`The snapshot is complete. Rows: ${count}.`)
}
