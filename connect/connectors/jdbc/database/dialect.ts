/** What differs between the databases. Values travel as text or bytes, so no driver rounds a number or a time. */
import type { Socket } from 'node:net'

import type { PrimitiveType } from '../../../plugin/data.ts'
import type { TimeZone } from './time-zone.ts'
import type { Tls } from './tls.ts'
import type { JdbcUrl } from './url.ts'

export type Cell = string | Buffer | null
export type Row = readonly Cell[]
export type Parameter = Cell | readonly Parameter[]

/** The kinds of columns that a sink creates. */
export type FieldKind = PrimitiveType | 'decimal' | 'date' | 'time' | 'timestamp'
/** An instant is a timestamp with a time zone. As in Java, `numeric.mapping` applies to a numeric and not to a decimal. */
export type Kind = FieldKind | 'numeric' | 'instant' | 'year' | 'bits' | 'json'
/** The kinds that a sink creates for Debezium's types, if the database has them. */
export type SpecialKind = 'instant' | 'zonedTime' | 'interval' | 'bitString' | 'point'
export type TableKind = Kind | SpecialKind | 'hstore'

/** A column of a result. */
export interface Column {
  readonly name: string
  readonly kind: Kind
  readonly isOptional: boolean
  /** Whether the database numbers the rows in it. */
  readonly isSerial: boolean
  /** 0 if the column has no limit. */
  readonly precision: number
  readonly scale: number
  /** MySQL's TIMESTAMP is an instant, whose text is in the zone of the session. */
  readonly isInSessionZone?: boolean
}

export interface TableColumn {
  readonly name: string
  /** For an array, the kind of its items. */
  readonly kind: TableKind
  readonly isArray: boolean
  readonly isGenerated: boolean
  /** As the database writes it. */
  readonly type: string
  readonly isRequired: boolean
  readonly hasDefault: boolean
  /** The digits after the point that an exact number or a time keeps. Undefined for no limit. */
  readonly scale?: number | undefined
  /** The digits of a decimal before the point, or the characters of a text. Undefined for no limit. */
  readonly length?: number | undefined
  /** Postgres' GENERATED ALWAYS AS IDENTITY. */
  readonly isIdentity?: boolean
  readonly isInSessionZone?: boolean
}

export interface Table {
  readonly columns: readonly TableColumn[]
  readonly canRollBack: boolean
  /** A trigger that can change a row before it is written. */
  readonly trigger: string | undefined
  /** The columns of each unique key. Undefined for a view. */
  readonly keys: readonly (readonly string[])[] | undefined
}

/** Without a type, the column loses its NOT NULL. */
export interface ColumnChange {
  readonly column: TableColumn
  readonly type?: string
}

export interface OpenTransaction {
  readonly id: string
  /** The id under which the last look may have shown it. */
  readonly formerId?: string
  readonly session: string
  readonly isWriting: boolean
  readonly startMicros?: bigint | undefined
}

export interface Login {
  readonly url: JdbcUrl
  readonly user: string
  readonly password: string
  readonly tls: Tls | undefined
  readonly zone: TimeZone
  readonly role: 'source' | 'sink'
}

export interface Session {
  query(sql: string, values?: readonly Parameter[]): Promise<(string | null)[][]>
  /** The server sends more rows only when they are asked for. */
  stream(sql: string, batchRows: number): AsyncIterator<Row[]>
  columnsOf(select: string): Promise<Column[]>
  table(path: readonly string[]): Promise<Table | undefined>
  /** The statement that makes the change, and keeps the rest of the column's definition. The table's name is quoted. */
  alterStatement(table: string, change: ColumnChange): Promise<string>
  /** How far the server's own zone is ahead of UTC now, in seconds. */
  zoneSeconds(): Promise<number>
  /** An id for the table or for each partition, which changes when that is truncated, replaced or rewritten. `table` is quoted. A view has none. */
  storageOf(table: string, path: readonly string[]): Promise<string[]>
  /** Whether the rows are written on another server. */
  isReplica(): Promise<boolean>
  /** Those of other sessions. Undefined if the user may not see them. */
  openTransactions(): Promise<OpenTransaction[] | undefined>
  end(): Promise<void>
}

/** A 'row' failure lies in the data. A 'conflict' with another transaction may pass at the next attempt. */
export type Failure = 'row' | 'conflict' | 'right' | 'no TLS' | 'other'

/** The constraint that has refused a row because of other rows. */
export interface Constraint {
  readonly kind: 'foreign' | 'unique'
  /** The SQL that drops it, if the error names it. */
  readonly drop?: string
}

export interface Dialect {
  /** The socket is not connected yet. */
  connect(socket: Socket, login: Login): Promise<Session>
  failureOf(error: unknown): Failure
  /** The message of a 'row' failure, without what it quotes of the row. */
  withoutValues(error: unknown): string

  constraintOf(error: unknown): Constraint | undefined
  quote(name: string): string
  /** What a name without quotes means. */
  fold(name: string): string
  /** For defaults of columns, which cannot be parameters. */
  literal(value: string | Buffer): string
  /** The SQL of a number of 32 bits that depends on all these values, of any type. */
  checksum(values: readonly string[]): string
  /** Counts from 1. */
  placeholder(position: number): string
  /** The end of an INSERT that makes it an upsert. The names are quoted. */
  onConflict(keys: readonly string[], others: readonly string[]): string
  /** The kind of the column that `typeOf` gives. */
  storedAs(kind: FieldKind | SpecialKind): TableKind
  typeOf(
    kind: FieldKind | SpecialKind,
    column: { isKey?: boolean; isArray?: boolean; scale?: number; length?: number | undefined },
  ): string
  /** Selects the schema (in MySQL, the database), the name and JDBC's type of each table. Both patterns are for LIKE. */
  listTables(catalog: string | undefined, schema: string | undefined): [sql: string, values: Parameter[]]
  readonly begin: string
}

/** A frozen sink must not hold its locks against the next owner of its partitions. */
export const IDLE_TRANSACTION_SECONDS = 60
