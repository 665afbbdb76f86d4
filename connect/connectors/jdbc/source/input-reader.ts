/** Reads one table or query, poll after poll. */
import { isDeepStrictEqual } from 'node:util'

import { Inexact } from '../../../convert/inexact.ts'
import { withConfidential } from '../../../plugin/confidential.ts'
import type { Flat, Position, SourceRecord } from '../../../plugin/data.ts'
import type { SourceContext, SourceItem } from '../../../plugin/plugins.ts'
import type { Database } from '../database/database.ts'
import type { Column, OpenTransaction, Row } from '../database/dialect.ts'
import { millisOf } from '../database/time-zone.ts'
import { offsetText, serverSeconds, sessionZone } from '../server-zone.ts'
import { type RowFormat, rowFormat } from './fields.ts'
import { type FirstRow, firstRowOf, hasNewIds } from './first-row.ts'
import { Horizon } from './horizon.ts'
import type { Input } from './inputs.ts'
import { type Place, RowOrder } from './row-order.ts'
import { queryOf, type SETTINGS } from './settings.ts'

/** Bounds the cost of a recount, as after the first load of a large table. */
const MAX_RECOUNTED_ROWS = 1_000_000

const CACHED_SEQUENCE = `SELECT name FROM pg_get_serial_sequence($1, $2) name JOIN pg_sequence ON seqrelid = name::regclass WHERE seqcache > 1`

/** A place, and how many rows the reader had read there. */
interface Checkpoint {
  readonly place: Place
  readonly rowsRead: number
}

export class InputReader {
  readonly #database: Database
  readonly #input: Input
  readonly #context: SourceContext<typeof SETTINGS>
  readonly #purpose: string
  #horizon = new Horizon()
  #columns: readonly Column[] | undefined
  #format!: RowFormat
  #order!: RowOrder
  #mark: bigint | undefined
  #place: Place | undefined
  #firstRow: Flat | undefined
  #hasUtcTimes = false
  #rowsRead = 0
  /** Where the last two periods with rows began, and where the last one ended. */
  #checkpoints: Checkpoint[] = []
  #hasUnreachableRows = false

  constructor(database: Database, input: Input, context: SourceContext<typeof SETTINGS>) {
    this.#database = database
    this.#input = input
    this.#context = context
    this.#purpose = `read ${input.name}`
  }

  /** The first step of a poll. It must come before the look at the open transactions. */
  async takeMark(): Promise<void> {
    const { mode, 'db.timezone': zone } = this.#context.settings
    await this.#describe()
    if (mode === 'incrementing') {
      const highest = await this.#select(`MAX(${this.#order.idSql}) FROM ${this.#input.from}`)
      this.#mark = highest === null ? undefined : BigInt(highest)
    } else if (mode !== 'bulk') this.#mark = zone.instantOf((await this.#select('CURRENT_TIMESTAMP(6)'))!)
  }

  async *read(open: readonly OpenTransaction[]): AsyncGenerator<SourceItem[], 'done' | 'more' | 'blocked'> {
    const { settings } = this.#context
    const select = this.#selectSql
    if (settings.mode === 'bulk') {
      for await (const rows of this.#stream(queryOf(settings) ?? select)) yield this.#recordsOf(rows)
      return 'done'
    }
    if (this.#place === undefined) yield* this.#start()
    if (settings.mode === 'incrementing') yield* this.#followNewIds()
    const horizon = this.#horizon.advance(this.#mark, open)
    if (horizon === undefined) return this.#mark === undefined ? 'done' : 'blocked'
    const before = this.#place!
    if (this.#checkpoints.length === 0) this.#checkpoints = [{ place: before, rowsRead: 0 }]
    yield* this.#withPositions(
      this.#stream(`${select} ${this.#order.between(before, horizon + (await this.#clockLag()))}`),
    )
    // The suffix may be a LIMIT.
    return this.#place !== before && settings['query.suffix'] !== '' ? 'more' : 'done'
  }

  /** Sends or names the rows that the polls do not find. Call it between polls. */
  async *checkMissedRows(): AsyncGenerator<SourceItem[]> {
    if (this.#checkpoints.length === 0) return
    const range = await this.#recount()
    if (range !== undefined) {
      const sql = `${this.#selectSql} ${range} ${this.#order.orderBy}`
      for await (const rows of this.#stream(sql, '')) yield this.#recordsOf(rows)
    }
    if (this.#hasUnreachableRows) return
    const { settings, log } = this.#context
    const { unreachable } = this.#order
    this.#hasUnreachableRows = await this.#select(`1 FROM ${this.#input.from} ${unreachable} LIMIT 1`).then(
      Boolean,
    )
    if (!this.#hasUnreachableRows) return
    const rows = `rows of ${this.#input.name} whose id or timestamp is null, infinite or 0000-00-00. Correct the rows ${unreachable}.`
    if (settings['validate.non.null'])
      throw new Error(`No poll finds the ${rows} To leave them out, set validate.non.null=false.`)
    log.warn(`The source skips ${rows}`)
  }

  /**
   * Updates and deletes only remove rows from a range that was read. So additional rows there have appeared behind the offset. Returns
   * the WHERE of such a range.
   */
  async #recount(): Promise<string | undefined> {
    const now = { place: this.#place!, rowsRead: this.#rowsRead }
    if (now.rowsRead > this.#checkpoints.at(-1)!.rowsRead)
      this.#checkpoints = [...this.#checkpoints.slice(-2), now]
    const from = this.#checkpoints.find(({ rowsRead }) => now.rowsRead - rowsRead <= MAX_RECOUNTED_ROWS)!
    const read = now.rowsRead - from.rowsRead
    if (read === 0) return undefined
    const range = this.#order.range(from.place, now.place)
    const missed = Number(await this.#select(`COUNT(*) FROM ${this.#input.from} ${range}`)) - read
    if (missed <= 0) return undefined
    this.#checkpoints = [now]
    this.#context.reportLoss(
      this.#input.name,
      `The source had missed at least ${missed} of the rows of ${this.#input.name} ${range}, because they appeared after it had read later rows. It sends all rows of that range again, but may not notice each such row. To prevent this, use mode=timestamp+incrementing and raise timestamp.delay.interval.ms (docs/connectors/jdbc.md#slow-transactions).`,
    )
    return range
  }

  /** Reads the table from its start if its ids have restarted. */
  async *#followNewIds(): AsyncGenerator<SourceItem[]> {
    const { offsets, reportLoss } = this.#context
    const [{ name }, { id }] = [this.#input, this.#place!]
    const partition = { first_row_of: name }
    const [former, now] = [this.#firstRow ?? offsets.get(partition), await this.#readFirstRow()]
    if (now === undefined || isDeepStrictEqual(former, now)) return
    this.#firstRow = now
    if (former && id !== undefined && BigInt(now.id) <= BigInt(id) && hasNewIds(former, now)) {
      reportLoss(
        `ids of ${name}`,
        `${name} has a new row with the id ${now.id}, as after a TRUNCATE or a swap. So the source reads it from there, and ids up to ${id} may come a second time.`,
      )
      this.#checkpoints = []
      this.#horizon = new Horizon()
      // The mark may be of the former rows.
      this.#mark = undefined
      yield [this.#moveTo({ time: undefined, id: String(BigInt(now.id) - 1n) })]
    }
    yield [{ partition, offset: now }]
  }

  async #readFirstRow(): Promise<FirstRow | undefined> {
    const { path, from } = this.#input
    if (!path) return undefined
    using _ = this.#context.waitsFor('the database. Look for locks there')
    const storageOf = (): Promise<string | undefined> =>
      this.#database.call(this.#purpose, (session) => session.storageOf(from, path))
    const storage = await storageOf()
    if (storage === undefined) return undefined
    const sql = `${this.#selectSql} WHERE ${this.#order.idSql} IS NOT NULL ${this.#order.orderBy} LIMIT 1`
    const [row] = await this.#database.query(this.#purpose, sql)
    if (!row) return undefined
    const first = firstRowOf(storage, this.#columns!, this.#order.placeOf(row).id!, row)
    // The row may be from a later storage.
    return isDeepStrictEqual(first, this.#firstRow) || (await storageOf()) === storage ? first : undefined
  }

  /** Each session of Postgres takes as many ids as the sequence caches, and uses them at any later time. */
  async #checkSequence(): Promise<void> {
    const { settings } = this.#context
    if (
      settings.mode !== 'incrementing' ||
      !settings['wait.for.transactions'] ||
      settings['connection.url'].system !== 'postgres' ||
      !this.#input.path
    )
      return
    const [cached] = await this.#database.query(this.#purpose, CACHED_SEQUENCE, [
      this.#input.from,
      this.#order.idName!,
    ])
    if (cached)
      throw new Error(
        `The sequence of ${this.#input.name} has a cache, so sessions write its ids out of order, and rows would be missed. To risk that, set wait.for.transactions=false. Otherwise run: ALTER SEQUENCE ${cached[0]} CACHE 1`,
      )
  }

  /**
   * In Postgres, now() fills a column without a zone by the server's zone. West of UTC, such rows look old, and the poll would pass those
   * of a slow transaction. Returns the microseconds to add to the horizon.
   */
  async #clockLag(): Promise<bigint> {
    const { settings, properties, flag } = this.#context
    const time = this.#order.wallClockSql
    if (
      !time ||
      this.#hasUtcTimes ||
      properties['db.timezone'] ||
      settings['connection.url'].system !== 'postgres'
    )
      return 0n
    const seconds = await serverSeconds(this.#database)
    this.#hasUtcTimes =
      seconds < 0 &&
      (await this.#select(`MAX(${time}) > now() + '${seconds + 60} s' FROM ${this.#input.from}`)) === 't'
    const isDoubtful = seconds !== 0 && !this.#hasUtcTimes
    flag(
      this.#purpose,
      isDoubtful
        ? `The server is at ${offsetText(seconds)}, and ${time} of ${this.#input.name} has no zone. The task takes its times as UTC. If that is right, set db.timezone=UTC. Otherwise set db.timezone to their zone, and reset the connector's offsets, which writes all rows a second time.`
        : undefined,
    )
    return isDoubtful ? BigInt(Math.min(0, seconds)) * 1_000_000n : 0n
  }

  async #describe(): Promise<void> {
    const { settings } = this.#context
    const columns = await this.#database.call(this.#purpose, (session) =>
      session.columnsOf(`SELECT * FROM ${this.#input.from}`),
    )
    const zone = columns.some(({ isInSessionZone }) => isInSessionZone)
      ? await sessionZone(this.#database, this.#context)
      : undefined
    if (isDeepStrictEqual(columns, this.#columns)) return
    this.#columns = columns
    this.#format = rowFormat(this.#input.path?.at(-1), columns, settings, zone)
    this.#order = new RowOrder(this.#database, this.#input, columns, settings)
    await this.#checkSequence()
  }

  get #selectSql(): string {
    return `SELECT ${this.#columns!.map(({ name }) => this.#database.quote(name)).join()} FROM ${this.#input.from}`
  }

  *#start(): Generator<SourceItem[]> {
    const { offsets, settings } = this.#context
    const stored = this.#input.partitions.map((partition) => offsets.get(partition)).find(Boolean)
    const initial = settings['timestamp.initial']
    if (stored || initial === undefined || settings.mode === 'incrementing')
      this.#place = this.#order.placeAt(stored ?? {})
    // The offset is stored at once. Otherwise "now" would move with each restart.
    else
      yield [
        this.#moveTo(this.#order.placeAt({ timestamp: initial === -1 ? millisOf(this.#mark!) : initial })),
      ]
  }

  /** Several rows may have one place. The offset moves there only with the last of them, so a crash between them loses none. */
  async *#withPositions(batches: AsyncIterable<Row[]>): AsyncGenerator<SourceItem[]> {
    const finish = (rows: Row[]): SourceItem[] => [
      ...this.#recordsOf(rows),
      this.#moveTo(this.#order.placeOf(rows.at(-1)!)),
    ]
    let held: Row[] = []
    for await (const rows of batches) {
      this.#rowsRead += rows.length
      held = held.concat(rows)
      const last = this.#order.placeOf(held.at(-1)!)
      const finished = held.findLastIndex((row) => !isDeepStrictEqual(this.#order.placeOf(row), last)) + 1
      if (finished > 0) yield finish(held.splice(0, finished))
      else if (held.length > this.#context.settings['batch.max.rows'])
        yield this.#recordsOf(held.splice(0, held.length - 1))
    }
    if (held.length > 0) yield finish(held)
  }

  #moveTo(place: Place): Position {
    this.#place = place
    return { partition: this.#input.partitions[0], offset: this.#order.offsetOf(place) }
  }

  #recordsOf(rows: readonly Row[]): SourceRecord[] {
    const records: SourceRecord[] = []
    for (const row of rows) {
      try {
        records.push({
          topic: this.#input.topic,
          value: this.#format.read(row),
          valueSchema: this.#format.schema,
        })
      } catch (error) {
        const { id, time } = this.#order.placeOf(row)
        const which = id ?? time ?? `with ${this.#columns![0]!.name}=${String(row[0]).slice(0, 50)}`
        const message = `Cannot read a row of ${this.#input.name}. ${(error as Error).message}`
        const withRow = (failure: Error): Error => withConfidential(failure, `It is the row ${which}.`)
        if (error instanceof Inexact) throw withRow(new Inexact(message))
        this.#context.reject(
          withRow(new Error(`${message} Correct the row, or cast the column to text in a query.`)),
        )
      }
    }
    return records
  }

  async #select(what: string): Promise<string | null> {
    using _ = this.#context.waitsFor('the database. Look for locks there')
    return (await this.#database.query(this.#purpose, `SELECT ${what}`))[0]?.[0] ?? null
  }

  #stream(sql: string, suffix = this.#context.settings['query.suffix']): AsyncIterable<Row[]> {
    return this.#database.stream(this.#purpose, `${sql}\n${suffix}`, this.#context.settings['batch.max.rows'])
  }
}
