/** Decides which events a message of the slot becomes. */
import { isDeepStrictEqual } from 'node:util'

import { INEXACT } from '../../../common/change-headers.ts'
import type { Fields, Header, SourceRecord } from '../../plugin/data.ts'
import type { Catalog, Described } from './catalog.ts'
import { type Events, type Moment, textHeader } from './events.ts'
import { isCaptured } from './names.ts'
import { type Message, newRowOf, type RowChange } from './pgoutput.ts'
import { type Context, isIncluded } from './settings.ts'
import { Table } from './table.ts'

export const OPERATIONS = { INSERT: 'c', UPDATE: 'u', DELETE: 'd', TRUNCATE: 't' } as const

export class Changes {
  readonly #context: Context
  readonly #catalog: Catalog
  readonly #events: Events
  readonly #tables = new Map<number, Table>()
  #moment: Moment = { txId: null, lsn: 0, timeUs: 0 }

  constructor(context: Context, catalog: Catalog, events: Events) {
    this.#context = context
    this.#catalog = catalog
    this.#events = events
  }

  /** Postgres describes a table before its first change, and again after ALTER TABLE. */
  async learn(relation: Described, addsGenerated = false, lsn = 0): Promise<void> {
    if (!isCaptured(this.#context.settings, relation)) return void this.#tables.delete(relation.oid)
    const sent = await this.#catalog.describe(relation, lsn)
    const { oid, schema, name } = relation
    const today = addsGenerated ? (await this.#catalog.describe({ oid, schema, name })).columns : []
    const generated = today
      .filter((column) => column.isGenerated && !sent.columns.some((one) => one.name === column.name))
      .map((column) => ({ ...column, isRequired: false, isIdentity: false }))
    this.#tables.set(oid, new Table({ ...sent, columns: [...sent.columns, ...generated] }, this.#context))
  }

  /** Undefined for a table that is not captured. */
  tableOf(oid: number): Table | undefined {
    return this.#tables.get(oid)
  }

  skips(kind: keyof typeof OPERATIONS): boolean {
    return this.#context.settings['skipped.operations'].includes(OPERATIONS[kind])
  }

  /** A partial row gets no event. Its delete, or a snapshot, follows. `inexact` has indexes of columns. */
  recordsOf(
    message: Message,
    boundary: number,
    isPartial: boolean,
    inexact: readonly number[],
  ): SourceRecord[] {
    const { kind, lsn } = message
    const { settings } = this.#context
    this.#moment.lsn = lsn
    switch (kind) {
      case 'BEGIN':
        this.#moment = { txId: message.txId, timeUs: message.timeUs, lsn, boundary }
        return this.#events.transaction('BEGIN', this.#moment)
      case 'COMMIT':
        return this.#events.transaction('END', this.#moment)
      case 'INSERT':
      case 'UPDATE':
      case 'DELETE':
      case 'TRUNCATE':
        if (this.skips(kind)) return []
        return kind === 'TRUNCATE'
          ? this.#truncates(message.oids)
          : this.#rowEvents(message, isPartial, inexact)
      case 'MESSAGE':
        if (!message.isTransactional) this.#moment = { txId: null, timeUs: Date.now() * 1000, lsn, boundary }
        return isIncluded(settings, 'message.prefix', message.prefix)
          ? [this.#events.message(message, this.#moment)]
          : []
      case 'ORIGIN':
        this.#moment.origin = message
        break
      case 'KEEPALIVE':
      case 'RELATION':
      case 'TYPE':
    }
    return []
  }

  /** For a row that the last TRUNCATE has removed. Only its key is known. */
  deletesOf(table: Table, key: Fields): SourceRecord[] {
    const { row: before, unknown } = table.rowOfKey(key)
    const change = { op: 'd', key, before, after: null } as const
    return this.#withTombstone(this.#events.change(table, this.#moment, change, ...inexactHeaders(unknown)))
  }

  #truncates(oids: readonly number[]): SourceRecord[] {
    const tables = oids.flatMap((oid) => this.#tables.get(oid) ?? [])
    return tables.map((table) =>
      this.#events.change(table, this.#moment, { op: 't', key: null, before: null, after: null }),
    )
  }

  #rowEvents(change: RowChange, isPartial: boolean, inexact: readonly number[]): SourceRecord[] {
    const { kind, oid, before: old, after: sent } = change
    const table = this.#tables.get(oid)?.fitting(sent, old)
    if (!table) return []
    const [events, moment] = [this.#events, this.#moment]
    const row = newRowOf(change)
    const [before, after] = [old ? table.valueOf(old) : null, row ? table.valueOf(row) : null]
    const key = table.keyOf((row ?? old)!)
    const marks = inexactHeaders(table.fieldNamesAt(inexact))
    if (old && row) {
      const oldKey = table.hasOldKeys ? table.keyOf(old) : key
      if (!isDeepStrictEqual(oldKey, key)) {
        const header = (name: string, value = key): Header => ({
          key: `__debezium.${name}`,
          value,
          schema: table.keySchemas.of(value),
        })
        const deletes = this.#withTombstone(
          events.change(table, moment, { op: 'd', key: oldKey, before, after: null }, header('newkey')),
        )
        if (isPartial) return deletes
        return [
          ...deletes,
          events.change(
            table,
            moment,
            { op: 'c', key, before: null, after },
            header('oldkey', oldKey),
            ...marks,
          ),
        ]
      }
      if (this.#context.settings['skip.messages.without.change'] && isDeepStrictEqual(before, after))
        return []
    }
    if (isPartial) return []
    const record = events.change(table, moment, { op: OPERATIONS[kind], key, before, after }, ...marks)
    return row ? [record] : this.#withTombstone(record)
  }

  #withTombstone(record: SourceRecord): SourceRecord[] {
    return this.#context.settings['tombstones.on.delete']
      ? [record, { ...record, value: null, valueSchema: undefined }]
      : [record]
  }
}

const inexactHeaders = (fields: readonly string[]): Header[] =>
  fields.length > 0 ? [textHeader(INEXACT, JSON.stringify(fields))] : []
