/**
 * One SQLite file with all stores of a task, and the changelog offsets that belong to their rows. The file always has an open
 * transaction. It commits only what Kafka has committed. So after a crash it may be behind its changelogs, but never ahead.
 *
 *   stores    id, name, shape, position (JSON)
 *   rows_ID   key, value, timestamp, checksum, time (indexed, in stores with `timeOf`)
 */
import { rmSync } from 'node:fs'

import { StreamsError } from '../errors.ts'
import { pack, type Packed, unpack } from '../packed.ts'
import type { Row, StorePlan } from '../topology/plan.ts'
import { DamagedStateError, type Database, openDatabase, stateError, type Statement } from './sqlite.ts'

/** How far the rows of a store reach in its changelog. */
export interface Position {
  /** A topic that was made again has another id. */
  topicId?: string
  /** The next offset of each partition. Only a global table has several. */
  readonly offsets: Record<number, number>
  /** The leader epoch of the record before each offset. A log that has lost records uses their offsets again, in a later epoch. */
  readonly epochs: Record<number, number>
  /** When the rows last lacked no tombstone. */
  currentAtMs: number
  /** When the rows were restored from a changelog that had lost its beginning. Unset once a task has accepted them. */
  cutAtMs?: number | undefined
}

/** A value of null deletes the row. */
export interface Change extends Omit<Row, 'value'> {
  readonly value: Packed | null
}

/** A change of a row, with its key and value as bytes. A value of null deletes the row. */
export interface ByteChange {
  readonly key: Uint8Array
  readonly value: Uint8Array | null
  readonly timestamp: number
}

interface StoredRow {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly timestamp: number
  readonly checksum: number
}

const FORMAT = 1
const [COLUMNS, MANY_ROWS] = [5, 32]
const WRITE_ONE = 'REPLACE INTO $rows VALUES (?, ?, ?, ?, ?)'
const WRITE_MANY = WRITE_ONE + ', (?, ?, ?, ?, ?)'.repeat(MANY_ROWS - 1)
const MAX_IDLE_LOG_BYTES = 16 * 1024 * 1024

export function deleteStateFile(path: string): void {
  for (const ending of ['-wal', '']) rmSync(path + ending, { force: true })
}

/**
 * At a failure, SQLite may roll back the open transaction, and with it the rows that have left the cache. A query or a user's processor
 * may swallow that failure. So the first failure of a file stays.
 */
interface Health {
  failure?: StreamsError
}

export class StateFile {
  readonly path: string
  readonly tables: readonly Table[]
  readonly #what: string
  readonly #database: Database

  /** `owner` is for messages, such as "task 1_0". */
  constructor(path: string, owner: string, stores: readonly StorePlan[]) {
    this.path = path
    this.#what = `Store ${stores.map(({ name }) => name).join(' or ')} of ${owner}`
    const database = (this.#database = this.#guarded(() => openDatabase(path)))
    try {
      this.tables = this.#guarded(() => {
        this.#prepare()
        const health = {}
        return stores.map((plan) => new Table(database, plan, `Store ${plan.name} of ${owner}`, path, health))
      })
    } catch (error) {
      database.close()
      throw error
    }
  }

  limitPages(bytes: number): void {
    this.#guarded(() => this.#database.exec(`PRAGMA cache_size = -${Math.ceil(bytes / 1024)}`))
  }

  commit(): void {
    for (const table of this.tables) table.savePosition()
    this.#guarded(() => this.#database.exec('COMMIT; BEGIN'))
  }

  /** Drops what is not committed. */
  close(): void {
    this.#database.close()
  }

  #prepare(): void {
    const database = this.#database
    database.exec(`
      PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
      PRAGMA checkpoint_fullfsync = ON; PRAGMA journal_size_limit = ${MAX_IDLE_LOG_BYTES}; BEGIN`)
    const format = Number(database.prepare('PRAGMA user_version').get()!['user_version'])
    if (format > FORMAT)
      throw new StreamsError(
        `A newer brokerkit has written ${this.path}. Use that version, or delete the file to restore it from Kafka.`,
      )
    if (format === 0)
      database.exec(`
        CREATE TABLE stores (id INTEGER PRIMARY KEY, name TEXT UNIQUE, shape TEXT, position TEXT);
        PRAGMA user_version = ${FORMAT}`)
  }

  #guarded<T>(use: () => T): T {
    try {
      return use()
    } catch (error) {
      throw stateError(this.#what, this.path, error)
    }
  }
}

/** The rows of one store. */
export class Table {
  readonly plan: StorePlan
  /** Begins a message. */
  readonly what: string
  position: Position
  /** The shape in which the rows were written. */
  shape: string
  readonly #path: string
  readonly #health: Health
  readonly #id: number
  readonly #database: Database
  readonly #statements = new Map<string, Statement>()

  constructor(database: Database, plan: StorePlan, what: string, path: string, health: Health) {
    this.#health = health
    this.plan = plan
    this.what = what
    this.#path = path
    this.#database = database
    this.#run(
      'INSERT OR IGNORE INTO stores VALUES (NULL, ?, ?, ?)',
      plan.name,
      plan.shape,
      JSON.stringify(start()),
    )
    const stored = this.#statement('SELECT * FROM stores WHERE name = ?').get(plan.name)!
    const id = (this.#id = Number(stored['id']))
    this.shape = String(stored['shape'])
    try {
      this.position = { ...start(), ...(JSON.parse(String(stored['position'])) as Position) }
    } catch (error) {
      throw new DamagedStateError(what, path, error)
    }
    this.#run(
      'CREATE TABLE IF NOT EXISTS $rows (key BLOB PRIMARY KEY, value, timestamp INT, checksum INT, time INT) WITHOUT ROWID',
    )
    if (plan.timeOf !== undefined) this.#run(`CREATE INDEX IF NOT EXISTS times_${id} ON $rows (time)`)
  }

  get(key: Packed): Row | undefined {
    try {
      const blob = blobOf(key)
      const row = this.#statement('SELECT value, timestamp, checksum FROM $rows WHERE key = ?').get(blob)
      return row && this.#checked(blob, row as unknown as StoredRow, key)
    } catch (error) {
      throw (this.#health.failure ??= stateError(this.what, this.#path, error))
    }
  }

  /** The first rows from this key on. */
  byKey(from: Packed, to: Packed | undefined, count: number): Row[] {
    return to === undefined
      ? this.#select(`key >= ? ORDER BY key LIMIT ${count}`, blobOf(from))
      : this.#select(`key BETWEEN ? AND ? ORDER BY key LIMIT ${count}`, blobOf(from), blobOf(to))
  }

  /** The first rows from this time and key on. */
  byTime(fromMs: number, from: Packed, toMs: number, count: number): Row[] {
    return this.#select(
      `(time, key) >= (?, ?) AND time <= ? ORDER BY time, key LIMIT ${count}`,
      fromMs,
      blobOf(from),
      toMs,
    )
  }

  latestMs(): number {
    const [row] = this.#select('time IS NOT NULL ORDER BY time DESC LIMIT 1')
    return row === undefined ? -1 : this.plan.timeOf!(row)
  }

  /** Takes each key at most once. */
  write(changes: readonly Change[]): void {
    this.writeBytes(asBytes(changes))
  }

  /** Takes each key at most once. A statement costs more than a row, so one statement writes many rows. */
  writeBytes(changes: Iterable<ByteChange>): void {
    let values: (number | Uint8Array | null)[] = []
    for (const { key, value, timestamp } of changes) {
      if (value === null) this.#run('DELETE FROM $rows WHERE key = ?', key)
      else
        values.push(
          key,
          value,
          timestamp,
          checksumOf(key, value, timestamp),
          this.timeOf(key, value, timestamp),
        )
      if (values.length < COLUMNS * MANY_ROWS) continue
      this.#run(WRITE_MANY, ...values)
      values = []
    }
    while (values.length > 0) this.#run(WRITE_ONE, ...values.splice(0, COLUMNS))
  }

  /** Throws for a row of another shape. */
  timeOf(key: Uint8Array, value: Uint8Array, timestamp: number): number | null {
    return this.plan.timeOf?.({ key: pack(key), value: pack(value), timestamp }) ?? null
  }

  isAlive(row: Row, expiredBeforeMs: number): boolean {
    return expiredBeforeMs === -Infinity || this.plan.timeOf!(row) >= expiredBeforeMs
  }

  deleteBefore(timeMs: number): void {
    this.#run('DELETE FROM $rows WHERE time < ?', timeMs)
  }

  clear(): void {
    this.#run('DELETE FROM $rows')
    this.position = { ...this.position, ...start() }
    this.shape = this.plan.shape
  }

  savePosition(): void {
    this.#run(
      'UPDATE stores SET shape = ?, position = ? WHERE id = ?',
      this.shape,
      JSON.stringify(this.position),
      this.#id,
    )
  }

  #select(where: string, ...values: (number | Uint8Array)[]): Row[] {
    try {
      const rows = this.#statement(`SELECT key, value, timestamp, checksum FROM $rows WHERE ${where}`).all(
        ...values,
      )
      return (rows as unknown as StoredRow[]).map((row) => this.#checked(bytesOf(row.key), row))
    } catch (error) {
      throw (this.#health.failure ??= stateError(this.what, this.#path, error))
    }
  }

  /** SQLite notices damage to its tree, but not to the bytes of a row. */
  #checked(key: Uint8Array, row: StoredRow, packedKey = pack(key)): Row {
    const { timestamp, checksum } = row
    const value = bytesOf(row.value)
    if (checksum === checksumOf(key, value, timestamp))
      return { key: packedKey, value: pack(value), timestamp }
    throw new DamagedStateError(this.what, this.#path, 'A row has a wrong checksum.')
  }

  #run(sql: string, ...values: (number | string | Uint8Array | null)[]): void {
    try {
      this.#statement(sql).run(...values)
    } catch (error) {
      throw (this.#health.failure ??= stateError(this.what, this.#path, error))
    }
  }

  #statement(sql: string): Statement {
    if (this.#health.failure !== undefined) throw this.#health.failure
    let statement = this.#statements.get(sql)
    if (statement === undefined) {
      statement = this.#database.prepare(sql.replace('$rows', `rows_${this.#id}`))
      this.#statements.set(sql, statement)
    }
    return statement
  }
}

function start(): Position {
  return { offsets: {}, epochs: {}, currentAtMs: Date.now(), cutAtMs: undefined }
}

/** SQLite takes bytes without an address for NULL. These empty bytes have an address. */
const EMPTY = new Uint8Array(new ArrayBuffer(1), 0, 0)

function blobOf(packed: Packed): Uint8Array {
  return packed === '' ? EMPTY : unpack(packed)
}

function* asBytes(changes: readonly Change[]): Generator<ByteChange> {
  for (const { key, value, timestamp } of changes)
    yield { key: blobOf(key), value: value === null ? null : blobOf(value), timestamp }
}

/** Damage may have changed the type of a column. */
function bytesOf(blob: Uint8Array): Uint8Array {
  return ArrayBuffer.isView(blob) ? blob : EMPTY
}

/** FNV-1a. */
function checksumOf(key: Uint8Array, value: Uint8Array, timestamp: number): number {
  let sum = 0x811c9dc5 ^ timestamp ^ (timestamp / 2 ** 32)
  for (let at = 0; at < key.length; at++) sum = Math.imul(sum ^ key[at]!, 0x01000193)
  for (let at = 0; at < value.length; at++) sum = Math.imul(sum ^ value[at]!, 0x01000193)
  return sum
}
