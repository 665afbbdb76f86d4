/** Reads the rows that the captured tables have at one moment. */
import { escapeIdentifier, escapeLiteral } from 'pg'

import type { SourceRecord } from '../../plugin/data.ts'
import { CaptureError } from './advice.ts'
import { capturedTables, Catalog, type ListedTable, withoutDoubles } from './catalog.ts'
import type { Events, Moment } from './events.ts'
import { fullName, sqlName } from './names.ts'
import type { Row } from './pgoutput.ts'
import type { Session } from './session.ts'
import { type Context, OVERRIDES } from './settings.ts'
import type { Exported } from './slot.ts'
import { Table } from './table.ts'

export interface Snapshot {
  readonly lsn: number
  /** Ends the transaction after the last batch. */
  readonly batches: AsyncIterable<SourceRecord[]>
}

const NOW = `
  SELECT (txid_snapshot_xmax(txid_current_snapshot()) % 4294967296)::float8 AS "txId",
    (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - '0/0')::float8 AS lsn`
/** The column has the file of the snapshot's moment, and the function that of now. */
const REWRITTEN = `
  SELECT relname FROM pg_class WHERE (oid = ANY($1) OR pg_partition_root(oid)::oid = ANY($1)) AND relfilenode <> pg_relation_filenode(oid)`
const ESCAPES: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

/** Fixes the moment, by a transaction in the session. */
export async function beginSnapshot(
  session: Session,
  context: Context,
  events: Events,
  exported?: Exported,
): Promise<Snapshot> {
  const { settings } = context
  await session.query('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
  if (exported) await session.query(`SET TRANSACTION SNAPSHOT ${escapeLiteral(exported.name)}`)
  const now = (await session.query<{ txId: number; lsn: number }>(NOW))[0]!
  const tables = withoutDoubles(await capturedTables(session, settings)).filter(
    (table) => settings['snapshot.include.collection.list']?.(fullName(table)) ?? true,
  )
  const placeOf = (table: ListedTable): number =>
    settings['table.include.list']?.indexOf(fullName(table)) ?? 0
  tables.sort((a, b) => placeOf(a) - placeOf(b))
  // A table that ALTER TABLE rewrites looks empty to older transactions. The lock of a SELECT prevents that from here on.
  for (const table of tables) await session.query(`SELECT FROM ${sqlName(table)} LIMIT 0`)
  const [rewritten] = await session.query<{ relname: string }>(REWRITTEN, [tables.map(({ oid }) => oid)])
  if (rewritten)
    throw new CaptureError(
      `The table ${rewritten.relname} was rewritten as the snapshot began. The next start takes a new snapshot.`,
    )
  const moment = { txId: now.txId, lsn: exported?.lsn ?? now.lsn, timeUs: Date.now() * 1000 }
  return { lsn: moment.lsn, batches: readTables(session, context, events, tables, moment) }
}

async function* readTables(
  session: Session,
  context: Context,
  events: Events,
  tables: readonly ListedTable[],
  moment: Moment,
): AsyncGenerator<SourceRecord[]> {
  const catalog = new Catalog(session)
  // An event says whether it is the last one. So each row waits for the next.
  let held: { table: Table; row: Row; mark: string } | undefined
  let count = 0
  for (const listed of tables) {
    context.log.info(`The snapshot reads ${fullName(listed)}.`)
    const described = await catalog.describe(listed)
    const columns = described.columns.filter(({ name }) => listed.published?.attnames?.includes(name) ?? true)
    const table = new Table({ ...described, columns }, context)
    for await (const rows of session.copy(
      `COPY (${await selectOf(session, context, listed, table)}) TO STDOUT`,
      parseRow,
    )) {
      const records: SourceRecord[] = []
      for (const row of rows) {
        const isFirst = held?.table !== table
        if (held)
          records.push(
            events.read(
              held.table,
              held.row,
              moment,
              isFirst && held.mark !== 'first' ? 'last_in_data_collection' : held.mark,
            ),
          )
        held = {
          table,
          row,
          mark: !isFirst ? 'true' : listed === tables[0] ? 'first' : 'first_in_data_collection',
        }
      }
      count += rows.length
      if (records.length > 0) yield records
    }
  }
  await session.query('COMMIT')
  if (held) yield [events.read(held.table, held.row, moment, 'last')]
  context.log.info(`The snapshot is complete. Rows: ${count}.`)
}

/** It does not touch the columns that events leave out, because the role may lack the right to read them. */
async function selectOf(
  session: Session,
  { settings, properties }: Context,
  listed: ListedTable,
  table: Table,
): Promise<string> {
  const entry = settings[OVERRIDES].find((name) => name.replaceAll('"', '') === fullName(listed))
  const override = entry && properties[`${OVERRIDES}.${entry}`]!.trim().replace(/;$/, '')
  const offered = override ? await session.columnsOf(override) : undefined
  const list = table.usedColumns.map((name) =>
    name && (offered?.includes(name) ?? true) ? escapeIdentifier(name) : 'NULL',
  )
  const whole = `${listed.isPartitioned ? '' : 'ONLY'} ${sqlName(listed)} WHERE ${listed.published?.rowfilter ?? 'true'}`
  return `SELECT ${list.join()} FROM ${override ? `(${override}) AS t` : whole}`
}

/** A line of COPY's text format. */
function parseRow(bytes: Buffer): Row {
  const line = bytes.toString('utf8', 0, bytes.length - 1)
  const texts = line.split('\t')
  if (!line.includes('\\')) return texts
  return texts.map((text) =>
    text === '\\N' ? null : text.replaceAll(/\\(.)/g, (_all, letter: string) => ESCAPES[letter] ?? letter),
  )
}
