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
import { Horizon } from './horizon.ts'
import type { Input } from './inputs.ts'
import { Ledger, NOWHERE } from './ledger.ts'
import { type Finding, Recount, tallyOf } from './recount.ts'
import { RowOrder } from './row-order.ts'
import { queryOf, type SETTINGS } from './settings.ts'

const CACHED_SEQUENCE = `SELECT name FROM pg_get_serial_sequence($1, $2) name JOIN pg_sequence ON seqrelid = name::regclass WHERE seqcache > 1`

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
  #storage: string[] = []
  #ledger: Ledger | undefined
  #recount!: Recount
  /** The last one that the task has got or given. */
  #offset: Flat | undefined
  #hasUtcTimes = false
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
      // So the mark is never of an older storage.
      this.#storage = await this.#readStorage()
      const highest = await this.#select(`MAX(${this.#order.idSql}) FROM ${this.#input.from}`)
      this.#mark = highest === null ? undefined : BigInt(highest)
    } else if (mode !== 'bulk') this.#mark = zone.instantOf((await this.#select('CURRENT_TIMESTAMP(6)'))!)
  }

  /** `isCheckDue` asks it to look for the rows that the polls do not find. */
  async *read(
    open: readonly OpenTransaction[],
    isCheckDue: boolean,
  ): AsyncGenerator<SourceItem[], 'done' | 'more' | 'blocked'> {
    const { settings } = this.#context
    if (settings.mode === 'bulk') {
      for await (const rows of this.#stream(queryOf(settings) ?? this.#selectSql()))
        yield this.#recordsOf(rows)
      return 'done'
    }
    if (this.#ledger?.signature !== this.#order.signature) yield* this.#start()
    if (this.#recount.isReplacedBy(this.#storage)) this.#moveBack()
    yield* this.#send(this.#recount.follow(this.#storage))
    if (isCheckDue) {
      const hasSent = yield* this.#send(this.#recount.some())
      if (hasSent) this.#moveBack()
    }
    yield* this.#storeLedger()
    const horizon = this.#horizon.advance(this.#mark, open)
    const before = this.#ledger!.place
    if (horizon !== undefined) {
      const select = this.#selectSql(this.#keySql, this.#contentSql)
      const rest = this.#order.between(before, horizon + (await this.#clockLag()))
      yield* this.#withPositions(this.#stream(`${select} ${rest}`))
    }
    if (isCheckDue) await this.#checkUnreachableRows()
    if (horizon === undefined) return this.#mark === undefined ? 'done' : 'blocked'
    // The suffix may be a LIMIT.
    return this.#ledger!.place !== before && settings['query.suffix'] !== '' ? 'more' : 'done'
  }

  async #checkUnreachableRows(): Promise<void> {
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

  /** Returns whether there were any. */
  async *#send(findings: AsyncIterable<Finding>): AsyncGenerator<SourceItem[], boolean> {
    const { name } = this.#input
    let hasSent = false
    for await (const { range, filter, cause } of findings) {
      const sends = filter ? 'sends them now' : 'sends all rows of that range again'
      const advice = `To prevent this, ${this.#order.isById ? 'use mode=timestamp+incrementing and ' : ''}raise timestamp.delay.interval.ms (docs/connectors/jdbc.md#late-rows).`
      const messages = {
        'late rows': `Rows of ${name} ${range} have appeared after the source had read later rows. It ${sends}. ${advice}`,
        doubt: `Rows of ${name} ${range} were updated or deleted. That can hide late rows, and the table has had some. So the source ${sends}. ${advice}`,
        'new storage': `${name} was truncated, replaced or rewritten, and its rows ${range} are not as they were. So the source ${sends}, and their ids come a second time.`,
      }
      this.#context.reportLoss(`${cause} of ${name}`, messages[cause])
      const sql = `${this.#selectSql()} ${range} ${filter} ${this.#order.orderBy}`
      for await (const rows of this.#stream(sql, '')) yield this.#recordsOf(rows)
      hasSent = true
    }
    return hasSent
  }

  /** Rewinds the offset to the table's highest id if its ids have restarted. */
  #moveBack(): void {
    const { id } = this.#ledger!.place
    if (!this.#order.isById || id === undefined || (this.#mark !== undefined && this.#mark >= BigInt(id)))
      return
    this.#context.log.warn(
      `${this.#input.name} no longer has ids as high as ${id}. The source goes on after ${this.#mark ?? 'its start'}, so ids may come a second time.`,
    )
    this.#ledger!.moveBackTo(this.#mark)
    this.#horizon = new Horizon()
  }

  /** Reads the table's storage ids. Only mode=incrementing needs them, because ids can restart. */
  async #readStorage(): Promise<string[]> {
    const { path, from } = this.#input
    if (!path || !this.#order.isById) return []
    return this.#database.call(this.#purpose, (session) => session.storageOf(from, path))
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

  #selectSql(...more: string[]): string {
    return `SELECT ${[...this.#columnsSql, ...more].join()} FROM ${this.#input.from}`
  }

  get #columnsSql(): string[] {
    return this.#columns!.map(({ name }) => this.#database.quote(name))
  }

  get #keySql(): string {
    return this.#database.dialect.checksum(this.#order.keys)
  }

  get #contentSql(): string {
    if (!this.#input.path || !this.#order.isById) return '0'
    return this.#database.dialect.checksum(this.#columnsSql.slice(0, this.#ledger!.width))
  }

  *#start(): Generator<SourceItem[]> {
    const { offsets, settings } = this.#context
    const order = this.#order
    const stored = (this.#offset ??= this.#input.partitions.map((one) => offsets.get(one)).find(Boolean))
    const initial = order.isById ? undefined : settings['timestamp.initial']
    const place = stored && order.placeAt(stored)
    let start = NOWHERE
    if (initial === -1) start = place ?? order.placeAt({ timestamp: millisOf(this.#mark!) })
    else if (initial !== undefined) start = order.placeAt({ timestamp: initial })
    const former = stored && Ledger.of(stored)
    // A person may have moved the offset, and left its ledger.
    const fits =
      former?.signature === order.signature &&
      isDeepStrictEqual(order.placeAt(order.offsetOf(former.place)), place)
    this.#ledger = fits ? former : new Ledger(order.signature, this.#columns!.length, start, place)
    this.#recount = new Recount(
      {
        from: this.#input.from,
        order,
        keySql: this.#keySql,
        contentSql: () => this.#contentSql,
        select: (what) => this.#rows(what),
        storage: () => this.#readStorage(),
      },
      this.#ledger,
    )
    // The offset is stored at once. Otherwise "now" would move with each restart.
    if (!stored && initial !== undefined) yield [this.#position()]
  }

  /** A table has no offset until its first row. */
  *#storeLedger(): Generator<SourceItem[]> {
    if (this.#offset && this.#offset['ledger'] !== this.#ledger!.offset['ledger']) yield [this.#position()]
  }

  /** Several rows may have one place. The offset moves there only with the last of them, so a crash between them loses none. */
  async *#withPositions(batches: AsyncIterable<Row[]>): AsyncGenerator<SourceItem[]> {
    const take = (rows: Row[]): SourceRecord[] => {
      this.#ledger!.add(...tallyOf(rows, this.#order.isById ? this.#order.placeOf(rows[0]!).id : undefined))
      return this.#recordsOf(rows)
    }
    const finish = (rows: Row[]): SourceItem[] => {
      const records = take(rows)
      this.#ledger!.moveTo(this.#order.placeOf(rows.at(-1)!))
      return [...records, this.#position()]
    }
    let held: Row[] = []
    for await (const rows of batches) {
      held = held.concat(rows)
      const last = this.#order.placeOf(held.at(-1)!)
      const finished = held.findLastIndex((row) => !isDeepStrictEqual(this.#order.placeOf(row), last)) + 1
      if (finished > 0) yield finish(held.splice(0, finished))
      else if (held.length > this.#context.settings['batch.max.rows'])
        yield take(held.splice(0, held.length - 1))
    }
    if (held.length > 0) yield finish(held)
  }

  #position(): Position {
    this.#offset = { ...this.#order.offsetOf(this.#ledger!.place), ...this.#ledger!.offset }
    return { partition: this.#input.partitions[0], offset: this.#offset }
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
    return (await this.#rows(what))[0]?.[0] ?? null
  }

  async #rows(what: string): Promise<(string | null)[][]> {
    using _ = this.#context.waitsFor('the database. Look for locks there')
    return await this.#database.query(this.#purpose, `SELECT ${what}`)
  }

  #stream(sql: string, suffix = this.#context.settings['query.suffix']): AsyncIterable<Row[]> {
    return this.#database.stream(this.#purpose, `${sql}\n${suffix}`, this.#context.settings['batch.max.rows'])
  }
}
