/** Reads the rows of one table in the order of its key, from where its snapshot has got to. */
import { escapeIdentifier, escapeLiteral } from 'pg'

import { addsGenerated, type Catalog, type ListedTable } from './catalog.ts'
import { fullName, sqlName } from './names.ts'
import type { Row } from './pgoutput.ts'
import type { Session } from './session.ts'
import { type Context, OVERRIDES } from './settings.ts'
import type { TableState } from './table-states.ts'
import { Table } from './table.ts'

const HAS_XMIN = `SELECT WHERE has_table_privilege($1::oid, 'SELECT')`
const ESCAPES: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v' }

export interface TableScan {
  readonly table: Table
  readonly isRepeat: boolean
  /** The names of its columns. Empty if the scan has no order, and so cannot go on after a row. */
  readonly key: readonly string[]
  /** The rows that are not read yet, up to the row `last`. */
  rows(limit?: number, last?: string): AsyncGenerator<Row[]>
  /** All rows, if possible with those of this transaction and of later ones last. Postgres may have put them between the others. */
  oldRowsFirst(txId: number): AsyncGenerator<Row[]>
  /** The place of the last row that the table has now. */
  lastPlace(): Promise<string | undefined>
  /** For `after` and `last`. */
  placeOf(row: Row): string
}

/** It does not touch the columns that events leave out, because the role may lack the right to read them. */
export async function scanOf(
  session: Session,
  catalog: Catalog,
  context: Context,
  listed: ListedTable,
  { after, filter, isRepeat = false }: Partial<TableState> = {},
): Promise<TableScan> {
  const { settings, properties } = context
  const described = await catalog.describe(listed)
  const columns = described.columns.filter(
    ({ name, isGenerated }) =>
      (isGenerated ? addsGenerated(listed, settings) : !listed.hasColumnList) ||
      (listed.published?.attnames?.includes(name) ?? true),
  )
  const table = new Table({ ...described, columns }, context)
  const entry = settings[OVERRIDES].find((name) => name.replaceAll('"', '') === fullName(listed))
  const override = entry && properties[`${OVERRIDES}.${entry}`]!.trim().replace(/;$/, '')
  const offered = override ? await session.columnsOf(override) : undefined
  const list = table.usedColumns.map((name) =>
    name && (offered?.includes(name) ?? true) ? escapeIdentifier(name) : 'NULL',
  )
  const rowKey = await catalog.rowKeyOf(listed.oid)
  const key = !override && rowKey.every((name) => table.usedColumns.includes(name)) ? rowKey : []
  const [quoted, indexes] = [key.map(escapeIdentifier), key.map((name) => table.usedColumns.indexOf(name))]
  // A place is void if the key has got other columns or types.
  const signature = indexes.map((at) => `${columns[at]!.name} ${columns[at]!.type.name}`).join()
  const placeOf = (row: Row): string => JSON.stringify([signature, ...indexes.map((at) => row[at])])
  const compared = (operator: string, place?: string | null): string | false => {
    const [known, ...values] = JSON.parse(place ?? '[]') as string[]
    return known === signature && `(${quoted.join()}) ${operator} (${values.map(escapeLiteral).join()})`
  }
  const select = (direction: string, limit?: number, last?: string, only?: string): AsyncGenerator<Row[]> => {
    const from = override ? `(${override}) AS t` : fromOf(listed)
    const conditions = [
      'true',
      !override && listed.published?.rowfilter,
      filter,
      only,
      compared('>', after),
      compared('<=', last),
    ]
    const order = key.length > 0 ? `ORDER BY ${quoted.map((name) => `${name} ${direction}`).join()}` : ''
    return rowsOf(
      session,
      `SELECT ${list.join()} FROM ${from} WHERE (${conditions.filter(Boolean).join(') AND (')}) ${order} LIMIT ${limit ?? 'ALL'}`,
    )
  }
  return {
    table,
    isRepeat,
    key,
    placeOf,
    rows: (limit, last) => select('ASC', limit, last),
    async *oldRowsFirst(txId) {
      const hasXmin = !override && (await session.query(HAS_XMIN, [listed.oid])).length > 0
      const isOld = hasXmin ? `age(xmin) > age('${txId}'::xid)` : 'true'
      for (const only of [isOld, `NOT ${isOld}`]) yield* select('ASC', undefined, undefined, only)
    },
    lastPlace: async () => (await Array.fromAsync(select('DESC', 1))).flat().map(placeOf)[0],
  }
}

export function fromOf(table: Pick<ListedTable, 'schema' | 'name' | 'isPartitioned'>): string {
  return `${table.isPartitioned ? '' : 'ONLY '}${sqlName(table)}`
}

/** The values have the same text as in the slot's messages. */
export function rowsOf(session: Session, select: string): AsyncGenerator<Row[]> {
  return session.copy(`COPY (${select}) TO STDOUT`, parseRow)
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
