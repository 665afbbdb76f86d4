/** Builds Debezium's records. */
import { randomUUID } from 'node:crypto'

import { CASELESS_KEY, OLDER_VALUES, REPEATED, SHARED_KEY } from '../../../common/change-headers.ts'
import type { Fields, Header, Schema, SourceRecord } from '../../plugin/data.ts'
import { fullName, type TableName, topicOf } from './names.ts'
import type { LogicalMessage, Row } from './pgoutput.ts'
import { HEARTBEAT_SCHEMAS, MESSAGE_KEY, messageSchema, STRING, TRANSACTION_SCHEMAS } from './schemas.ts'
import type { Context, Settings } from './settings.ts'
import type { TableScan } from './table-scan.ts'
import type { Table } from './table.ts'
import { binarySchema, binaryValue } from './types/forms.ts'

/** The release of Debezium whose events these are. */
const VERSION = '3.7.1.Final'

/** When and where in the WAL something happened. */
export interface Moment {
  readonly txId: number | null
  readonly timeUs: number
  /** All earlier transactions committed before it. */
  readonly boundary?: number
  lsn: number
  origin?: { readonly name: string; readonly originLsn: number }
}

interface Change {
  readonly op: 'r' | 'c' | 'u' | 'd' | 't'
  readonly key: Fields | null
  readonly before: Fields | null
  readonly after: Fields | null
  readonly snapshot?: string
}

export const textHeader = (key: string, value: string): Header => ({ key, value, schema: STRING })
const flagHeader = (key: string): Header => textHeader(key, 'true')

export class Events {
  readonly #settings: Settings
  readonly #headers: readonly Header[]
  readonly #messageSchema: Schema
  /** The events of the open transaction, with `provide.transaction.metadata`. */
  #counts: { total: number; readonly tables: Map<string, number> } | undefined

  constructor({ settings }: Context) {
    this.#settings = settings
    const about = {
      connectorLogicalName: settings['topic.prefix'],
      taskId: '0',
      connectorName: 'postgresql',
      runId: randomUUID(),
    }
    const headers = Object.entries(about).map(([name, value]) => ({
      key: `__debezium.context.${name}`,
      value,
      schema: STRING,
    }))
    this.#headers = settings['extended.headers.enabled'] ? headers : []
    this.#messageSchema = messageSchema(binarySchema(settings))
  }

  read(scan: TableScan, row: Row, moment: Moment, snapshot: string): SourceRecord {
    const table = scan.table.fitting(row)
    const change = {
      op: 'r',
      key: table.keyOf(row),
      before: null,
      after: table.valueOf(row),
      snapshot,
    } as const
    const isShared = table.mayShareKey(row)
    const headers = [...(scan.isRepeat ? [REPEATED] : []), ...(isShared ? [SHARED_KEY] : [])].map(flagHeader)
    return this.change(table, moment, change, ...headers)
  }

  change(
    table: Table,
    moment: Moment,
    { op, key, before, after, snapshot }: Change,
    ...own: Header[]
  ): SourceRecord {
    const nowMs = Date.now()
    if (table.olderValues) own.push(textHeader(OLDER_VALUES, table.olderValues))
    if (table.caselessKey) own.push(textHeader(CASELESS_KEY, table.caselessKey))
    return {
      topic: table.topic,
      key,
      keySchema: key ? table.keySchemas.of(key) : undefined,
      value: {
        before,
        after,
        source: this.#source(table, moment, snapshot),
        transaction: this.#count(table, moment),
        op,
        ts_ms: nowMs,
        ts_us: nowMs * 1000,
        ts_ns: BigInt(nowMs) * 1_000_000n,
      },
      valueSchema: table.envelopeSchema,
      headers: own.length > 0 ? [...own, ...this.#headers] : this.#headers,
    }
  }

  message({ prefix, content }: LogicalMessage, moment: Moment): SourceRecord {
    return {
      topic: `${this.#settings['topic.prefix']}.message`,
      key: { prefix },
      keySchema: MESSAGE_KEY,
      value: {
        op: 'm',
        ts_ms: Date.now(),
        source: this.#source({ schema: '', name: '' }, moment),
        transaction: this.#count('message', moment),
        message: { prefix, content: binaryValue(content, this.#settings) },
      },
      valueSchema: this.#messageSchema,
    }
  }

  transaction(status: 'BEGIN' | 'END', { txId, lsn, timeUs }: Moment): SourceRecord[] {
    if (!this.#settings['provide.transaction.metadata']) return []
    const counts = this.#counts
    this.#counts = status === 'BEGIN' ? { total: 0, tables: new Map() } : undefined
    const id = `${txId}:${lsn}`
    const tables =
      counts && [...counts.tables].map(([name, count]) => ({ data_collection: name, event_count: count }))
    const value = {
      status,
      id,
      event_count: counts?.total ?? null,
      data_collections: tables ?? null,
      ts_ms: Math.floor(timeUs / 1000),
    }
    return [
      {
        topic: topicOf(this.#settings, this.#settings['topic.transaction']),
        key: { id },
        value,
        ...TRANSACTION_SCHEMAS,
      },
    ]
  }

  heartbeat(): SourceRecord {
    const settings = this.#settings
    const serverName = settings['topic.prefix']
    const topic =
      settings['topic.heartbeat.name'] ??
      settings['topic.heartbeat.prefix'] + settings['topic.delimiter'] + serverName
    return { topic, key: { serverName }, value: { ts_ms: Date.now() }, ...HEARTBEAT_SCHEMAS }
  }

  #source(table: TableName, { txId, timeUs, lsn, boundary, origin }: Moment, snapshot = 'false'): Fields {
    return {
      version: VERSION,
      connector: 'postgresql',
      name: this.#settings['topic.prefix'],
      ts_ms: Math.floor(timeUs / 1000),
      snapshot,
      db: this.#settings['database.dbname'],
      sequence: boundary ? `["${boundary}","${lsn}"]` : `[null,"${lsn}"]`,
      ts_us: timeUs,
      ts_ns: BigInt(timeUs) * 1000n,
      schema: table.schema,
      table: table.name,
      txId,
      lsn,
      xmin: null,
      origin: origin?.name ?? null,
      origin_lsn: origin?.originLsn ?? null,
    }
  }

  #count(table: TableName | 'message', { txId, lsn }: Moment): Fields | null {
    if (!this.#counts) return null
    const name = table === 'message' ? table : fullName(table)
    const order = (this.#counts.tables.get(name) ?? 0) + 1
    this.#counts.tables.set(name, order)
    return { id: `${txId}:${lsn}`, total_order: (this.#counts.total += 1), data_collection_order: order }
  }
}
