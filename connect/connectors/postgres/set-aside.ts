/**
 * Keeps the changes that can get no event, because a migration removed what the event needs before the task had published their table.
 * In the table's topic, a guessed key would replace rows, and a missing one would stop sinks. So they get a topic of their own.
 */
import { DatabaseError } from 'pg'

import type { ConnectRecord } from '../../plugin/data.ts'
import { failOfKafka } from './advice.ts'
import type { Column } from './catalog.ts'
import { OPERATIONS } from './changes.ts'
import { hidingListsOf } from './column-rules.ts'
import { Events } from './events.ts'
import { fullName, type TableName } from './names.ts'
import type { Context } from './settings.ts'
import { Table } from './table.ts'
import { changeOf, type DecodedChange, entriesOf, tableNameOf } from './test-decoding.ts'

export interface Selection {
  /** The transactions that commit between these places in the WAL. */
  readonly start: number
  readonly end: number
  readonly has: (table: TableName, lsn: number) => boolean
  /** Whether the column certainly has no values that a rule hides under another name. */
  readonly isPlain: (column: string, isHiddenIn: (table: TableName) => boolean) => boolean
}

const TEXT: Omit<Column, 'name'> = {
  type: { name: 'text', modifier: -1 },
  isIdentity: true,
  isRequired: false,
  default: null,
}

/** Returns a sentence that says where the changes are. If it throws, a later call can keep them. */
export async function setAside(context: Context, selection: Selection): Promise<string> {
  const topic = `set-aside.${context.settings['topic.prefix']}`
  const refusal = await context.topics
    .setAside(topic, recordsOf(context, selection))
    .catch((error: Error) => {
      // The WAL must not pile up for that.
      if (error instanceof DatabaseError && /^(0A|42|53|58)/.test(error.code ?? ''))
        return `${error.message}.`
      failOfKafka(error)
    })
  return refusal
    ? `The task could not keep all of them in the topic ${topic}: ${refusal}`
    : `They are in the topic ${topic}.`
}

async function* recordsOf(context: Context, selection: Selection): AsyncGenerator<ConnectRecord> {
  const { settings } = context
  const rules = hidingListsOf(context)
  const isShown = (own: TableName, column: string): boolean => {
    const isHiddenIn = (table: TableName): boolean =>
      rules.some((matches) => matches(`${fullName(table)}.${column}`))
    return rules.length === 0 || (!isHiddenIn(own) && selection.isPlain(column, isHiddenIn))
  }
  const [events, tables] = [new Events(context), new Map<string, Table>()]
  for await (const entry of entriesOf(context, selection.start, selection.end)) {
    if (entry.kind !== 'ROW') continue
    const name = tableNameOf(entry.names[0]!)
    const change = selection.has(name, entry.lsn) && changeOf(entry.text)
    if (!change || settings['skipped.operations'].includes(OPERATIONS[change.kind])) continue
    // Postgres does not send a large value that an update did not change.
    const sent = [...(change.after ?? change.before!)].flatMap(([column, { text }]) =>
      text === undefined ? [] : column,
    )
    const table = tables.getOrInsertComputed(JSON.stringify([name, sent]), () => {
      const columns = sent.filter((one) => isShown(name, one)).map((one) => ({ ...TEXT, name: one }))
      return new Table({ ...name, columns, key: [] }, context)
    })
    const valueOf = (cells: DecodedChange['after']) =>
      cells ? table.valueOf(table.columns.map((column) => cells.get(column.name)?.text ?? null)) : null
    yield events.change(
      table,
      { txId: entry.txId, lsn: entry.lsn, timeUs: 0 },
      {
        op: OPERATIONS[change.kind],
        key: null,
        before: valueOf(change.before),
        after: valueOf(change.after),
      },
    )
  }
}
