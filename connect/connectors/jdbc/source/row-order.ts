/** The order in which a source reads rows: by timestamp, by id, or by both. It turns places in that order into SQL and offsets. */
import { hash } from 'node:crypto'

import type { Flat } from '../../../plugin/data.ts'
import type { Database } from '../database/database.ts'
import type { Column, Row } from '../database/dialect.ts'
import { named } from '../database/names.ts'
import { millisOf, restOf, type TimeZone, UTC } from '../database/time-zone.ts'
import { int64Of } from './fields.ts'
import type { Input } from './inputs.ts'
import type { SourceSettings } from './settings.ts'

/** The database's own texts. */
export interface Place {
  readonly time: string | undefined
  readonly id: string | undefined
}

const SECOND = 1_000_000n
/** A session reads the clock a moment before others can see its transaction. */
const CLOCK_MARGIN_MS = 250
/** Leaves out -infinity and 0000-00-00, which no offset can hold. */
const EARLIEST = '0001-01-02'

export class RowOrder {
  readonly idName: string | undefined
  readonly idSql: string | undefined
  /** The SQL of the timestamp and the id, as far as the mode has them. */
  readonly keys: readonly string[]
  /** Changes with anything that gives the same rows other texts as their places. */
  readonly signature: string
  readonly #timeSql: string | undefined
  readonly #idIndex: number
  readonly #timeIndexes: readonly number[]
  readonly #timeKind: string | undefined
  readonly #zone: TimeZone
  readonly #delayMs: number

  constructor(database: Database, input: Input, columns: readonly Column[], settings: SourceSettings) {
    const find = (
      key: string,
      names: readonly string[],
      what: string,
      fits: (column: Column) => boolean,
    ): Column[] => {
      const choices = columns.filter(fits)
      const found = names.flatMap(
        (name) => named(choices, name) ?? named(choices, name.split('.').at(-1)!) ?? [],
      )
      if (found.length === 0 || found.length < names.length)
        throw new Error(
          `${key} is ${names.join() || 'not set'}, but must name a column of ${input.name} with ${what}. Such columns are: ${choices.map(({ name }) => name).join(', ') || 'none'}.`,
        )
      if (settings['validate.non.null'] && input.path && found.every(({ isOptional }) => isOptional))
        throw new Error(
          `The column ${names.join()} of ${input.name} can be null, and such rows would never be read. Make it NOT NULL, or set validate.non.null=false.`,
        )
      return found
    }
    const mapped = (key: 'incrementing.column.mapping' | 'timestamp.columns.mapping'): string[] | undefined =>
      settings[key].find(({ tables }) => tables.matches(input.name))?.columns
    const idName = settings['incrementing.column.name'] ?? columns.find(({ isSerial }) => isSerial)?.name
    const [id] = settings.mode.includes('incrementing')
      ? find(
          'incrementing.column.name',
          mapped('incrementing.column.mapping') ?? (idName ? [idName] : []),
          'whole numbers',
          isWhole,
        )
      : []
    const times = settings.mode.includes('timestamp')
      ? find(
          'timestamp.column.name',
          mapped('timestamp.columns.mapping') ?? settings['timestamp.column.name'],
          'timestamps',
          isTime,
        )
      : []
    const quoted = times.map(({ name }) => database.quote(name))
    this.idName = id?.name
    this.idSql = id && database.quote(id.name)
    this.#timeSql = quoted.length > 1 ? `COALESCE(${quoted.join()})` : quoted[0]
    this.#idIndex = id ? columns.indexOf(id) : -1
    this.#timeIndexes = times.map((column) => columns.indexOf(column))
    this.#timeKind = ['instant', 'timestamp', 'date'].find((kind) =>
      times.some((column) => column.kind === kind),
    )
    this.#zone = settings['db.timezone']
    this.#delayMs = settings['timestamp.delay.interval.ms']
    this.keys = [this.#timeSql, this.idSql].filter((sql) => sql !== undefined)
    const forms = times.map(({ kind, scale }) => [kind, scale, this.#zone.name])
    this.signature = hash('sha256', JSON.stringify([this.keys, forms])).slice(0, 8)
  }

  get isById(): boolean {
    return this.#timeSql === undefined
  }

  /** Selects the time and the id of a place. */
  get placeSql(): string {
    return `${this.#timeSql ?? 'NULL'}, ${this.idSql ?? 'NULL'}`
  }

  /** The SQL of the timestamp, if it has no zone. */
  get wallClockSql(): string | undefined {
    return this.#timeKind === 'instant' ? undefined : this.#timeSql
  }

  placeOf(row: Row): Place {
    const time = this.#timeIndexes.map((index) => row[index]).find((cell) => cell !== null)
    return { time: time?.toString(), id: row[this.#idIndex]?.toString() }
  }

  /** Java's `timestamp_nanos` has the whole fraction of the second. */
  offsetOf({ time, id }: Place): Flat {
    const micros = this.#zone.instantOf(time ?? '')
    return {
      ...(micros !== undefined && { timestamp_nanos: Number(restOf(micros, SECOND)) * 1000 }),
      ...(id !== undefined && { incrementing: int64Of(id) }),
      ...(micros !== undefined && { timestamp: millisOf(micros) }),
    }
  }

  placeAt(offset: Flat): Place {
    const [id, ms, nanos = 0n] = ['incrementing', 'timestamp', 'timestamp_nanos'].map((field) => {
      const value = offset[field] ?? undefined
      if (value === undefined) return undefined
      if (/^-?\d+$/.test(String(value))) return BigInt(value)
      throw new Error(
        `The stored offset has ${field}=${value}. Make it a whole number with PATCH /connectors/NAME/offsets.`,
      )
    })
    return {
      id: id?.toString(),
      time: ms === undefined ? undefined : this.#textOf(ms * 1000n + ((nanos / 1000n) % 1000n)),
    }
  }

  /** WHERE and ORDER BY for the rows after the place and up to the horizon. Only numbers and times enter the SQL. */
  between(place: Place, horizon: bigint): string {
    const [timeSql, idSql] = [this.#timeSql, this.idSql]
    const below = timeSql ? `${timeSql} < '${this.#endOf(horizon)}'` : `${idSql} <= ${horizon}`
    return `WHERE ${below} AND ${this.#after(place)} ${this.orderBy}`
  }

  get orderBy(): string {
    return `ORDER BY ${this.keys.join(', ')}`
  }

  get reverseOrderBy(): string {
    return `ORDER BY ${this.keys.map((sql) => `${sql} DESC`).join(', ')}`
  }

  /** WHERE for the rows after the first place, up to and including the row at the second. */
  range(from: Place, to: Place): string {
    const rest = `NOT (${this.#after(to)})`
    const upTo = this.#timeSql ? `${this.#timeSql} <= '${to.time ?? EARLIEST}' AND ${rest}` : rest
    return `WHERE ${this.#after(from)} AND ${upTo}`
  }

  /** The condition for rows with a lower time than the place, or without times a lower id. */
  before({ time = EARLIEST, id = '0' }: Place): string {
    return this.#timeSql ? `${this.#timeSql} < '${time}'` : `${this.idSql} < ${BigInt(id)}`
  }

  /** WHERE for the rows that no poll finds. */
  get unreachable(): string {
    const time = this.#timeSql
    return `WHERE ${time ?? this.idSql} IS NULL${time ? ` OR ${time} < '${EARLIEST}' OR ${time} >= '9999-12-31'` : ''}`
  }

  #after({ time = EARLIEST, id }: Place): string {
    const [timeSql, idSql] = [this.#timeSql, this.idSql]
    const afterId = id === undefined ? `${idSql} IS NOT NULL` : `${idSql} > ${BigInt(id)}`
    if (timeSql === undefined) return afterId
    if (!/^[\d :.+-]+$/.test(time))
      throw new Error(`${timeSql} no longer has timestamps. Correct timestamp.column.name.`)
    if (idSql === undefined) return `${timeSql} > '${time}'`
    return `${timeSql} >= '${time}' AND (${timeSql} > '${time}' OR ${afterId})`
  }

  /** A column may cut its times to seconds or days, and a wall clock may go back. New rows still lie at or after this time. */
  #endOf(horizon: bigint): string {
    let end = horizon - BigInt(this.#delayMs + CLOCK_MARGIN_MS) * 1000n
    if (this.#timeKind !== 'instant') end -= this.#zone.comingSetback(end)
    return this.#textOf(end - restOf(end, SECOND))
  }

  #textOf(micros: bigint): string {
    if (this.#timeKind === 'instant') return `${UTC.textOf(micros)}+00`
    return this.#zone.textOf(micros).slice(0, this.#timeKind === 'date' ? 10 : undefined)
  }
}

function isWhole({ kind, scale }: Column): boolean {
  return /^int\d/.test(kind) || (['numeric', 'decimal'].includes(kind) && scale <= 0)
}

function isTime({ kind }: Column): boolean {
  return ['instant', 'timestamp', 'date'].includes(kind)
}
