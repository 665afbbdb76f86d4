/**
 * A column for numbers gets a time as Debezium's count, as from Java's sink. The column cannot say what it counts, and a migration can
 * change the unit of its field. So the sink's table of offsets also has a row for each such column, with its first type as the owner.
 */
import { type Meaning, meaningChange, meaningOf } from '../../../../common/logical-types.ts'
import type { Value } from '../../../plugin/data.ts'
import type { SinkContext } from '../../../plugin/plugins.ts'
import { type Database, isFailure } from '../database/database.ts'
import type { TableColumn } from '../database/dialect.ts'
import { debeziumTypeOf } from './debezium-types.ts'
import { type Entry, WrongTable } from './entries.ts'
import { familyOf, itemOf } from './fit.ts'
import type { SETTINGS } from './settings.ts'
import { statementOf } from './statements.ts'
import { KEYS, OffsetsTable } from './offsets-table.ts'

/** Stands in the place of a connector's name, because connectors may share a column. */
const UNITS = '(units)'

/** Whether the column gets the count of a time. */
export function getsCount({ schema, value }: Entry, { kind }: TableColumn): boolean {
  if (schema === undefined || value === null || familyOf(kind) !== 'number') return false
  const item = itemOf(schema)
  return debeziumTypeOf(item) !== undefined && meaningOf(item.name)?.time !== undefined
}

/** The units of one table's columns, for one batch. */
export class ColumnUnits {
  readonly #database: Database
  readonly #context: SinkContext<typeof SETTINGS>
  readonly #path: readonly string[]
  readonly #offsets: OffsetsTable
  /** The unit of each column, by column name. */
  readonly #units = new Map<string, Meaning>()

  constructor(database: Database, path: readonly string[], context: SinkContext<typeof SETTINGS>) {
    this.#database = database
    this.#context = context
    this.#path = path
    this.#offsets = new OffsetsTable(database, context.settings)
  }

  /** Returns the entry in the unit of its column, or throws. It must run outside of a transaction. */
  async fitted(entry: Entry, column: TableColumn): Promise<Entry> {
    const type = itemOf(entry.schema!).name!
    if (!this.#units.has(column.name))
      this.#units.set(column.name, meaningOf(await this.#firstType(column, type))!)
    const [from, to] = [meaningOf(type)!, this.#units.get(column.name)!]
    const change = meaningChange(from, to)
    if (change === undefined) return entry
    const counts = [entry.value].flat().map((count) => (count === null ? null : change.convert(count)))
    if (!counts.includes(undefined))
      return { ...entry, value: (Array.isArray(entry.value) ? counts : counts[0]) as Value }
    throw new WrongTable(
      `The column ${column.name} of ${this.#database.quote(...this.#path)} counts ${to.text}, and cannot hold a value in ${from.text}. ${await this.#adviceOn(column, type, to)}`,
    )
  }

  async #adviceOn(column: TableColumn, type: string, { time: had }: Meaning): Promise<string> {
    const { dialect } = this.#database
    const [table, name] = [this.#database.quote(...this.#path), dialect.quote(column.name)]
    const note = `UPDATE ${this.#offsets.name} SET owner = ${dialect.literal(type)} WHERE ${this.#isRowOf(column)}`
    const { kind, unit } = meaningOf(type)!.time!
    if (had?.kind !== kind || had.unit < unit)
      return `Give its rows values in the new unit, and then run: ${note}`
    const factor = had.unit / unit
    const product = column.isArray
      ? `ARRAY(SELECT n * ${factor} FROM unnest(${name}) n)`
      : `${name} * ${factor}`
    const wider = { column, type: dialect.typeOf('int64', { isArray: column.isArray }) }
    const statements = [
      column.kind === 'int32' &&
        (await this.#database.call(`read the definition of ${table}`, (session) =>
          session.alterStatement(table, wider),
        )),
      'BEGIN',
      `UPDATE ${table} SET ${name} = ${product} WHERE ${name} IS NOT NULL`,
      note,
      'COMMIT',
    ]
    return `To change the column's unit, stop the connector, and prepare the table's readers. Leave out the first UPDATE if you have converted the rows already. Run: ${statements.filter(Boolean).join('; ')}`
  }

  async #firstType(column: TableColumn, type: string): Promise<string> {
    const { name, create, grant } = this.#offsets
    const purpose = `keep the unit of ${column.name} in ${name}`
    const stored = async (): Promise<string | null | undefined> =>
      (
        await this.#database.query(purpose, `SELECT owner FROM ${name} WHERE ${this.#isRowOf(column)}`)
      )[0]?.[0]
    try {
      await this.#offsets.ensure(purpose)
      const known = await stored()
      if (known) return known
      const shape = { table: name, action: 'insert', keys: KEYS, others: ['owner'] } as const
      const row = [UNITS, this.#nameOf(column), '0', type]
      // Another task may have been faster.
      await this.#database
        .query(purpose, ...statementOf(this.#database.dialect, shape, [row]))
        .catch(async (error: unknown) => {
          if (!(await stored())) throw error
        })
      return (await stored())!
    } catch (cause) {
      if (!isFailure(cause, 'right')) throw cause
      if (this.#context.settings['allow.rounding']) return type
      throw new Error(
        `${cause.message} The column has times as numbers, so the sink must notice a new unit. To do without that, set allow.rounding=true. Otherwise run: ${create}; ${grant}`,
        { cause },
      )
    }
  }

  #nameOf({ name }: TableColumn): string {
    return [...this.#path, name].join('.')
  }

  #isRowOf(column: TableColumn): string {
    const { dialect } = this.#database
    return `connector = ${dialect.literal(UNITS)} AND topic = ${dialect.literal(this.#nameOf(column))}`
  }
}
