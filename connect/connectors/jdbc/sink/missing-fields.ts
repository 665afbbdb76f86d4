/** A record without a schema may omit a field because it is null, or because it is unchanged. Only the user knows which. */
import type { SinkContext } from '../../../plugin/plugins.ts'
import type { Database } from '../database/database.ts'
import type { SETTINGS } from './settings.ts'
import { type Change, MAX_CONDITIONS } from './statements.ts'

/** While `missing.fields` is unset, fails the task before an omitted field keeps a value. */
export class MissingFields {
  readonly #database: Database
  readonly #context: SinkContext<typeof SETTINGS>
  /** As `table.column`. */
  readonly #writtenColumns = new Set<string>()
  readonly #loggedColumns = new Set<string>()

  constructor(database: Database, context: SinkContext<typeof SETTINGS>) {
    this.#database = database
    this.#context = context
  }

  /** Runs before the changes, which have one shape, are written. */
  async check(changes: readonly Change[]): Promise<void> {
    const { table, keys, others, omitted } = changes[0]!.shape
    if (omitted === undefined) return
    for (const name of others) this.#writtenColumns.add(`${table}.${name}`)
    // A column such as created_at has its value from the database. That is worth a line in the log, but no stop.
    const mayBeDefault = new Set(
      omitted
        .flatMap(({ name, hasDefault }) => (hasDefault ? this.#database.quote(name) : []))
        .filter((name) => !this.#writtenColumns.has(`${table}.${name}`)),
    )
    const columns = omitted
      .map(({ name }) => this.#database.quote(name))
      .filter((name) => !(mayBeDefault.has(name) && this.#loggedColumns.has(`${table}.${name}`)))
    for (let from = 0; columns.length > 0 && from < changes.length; from += MAX_CONDITIONS) {
      const rows = changes
        .slice(from, from + MAX_CONDITIONS)
        .map(({ values }) => values.slice(0, keys.length))
      let position = 0
      const isRow = (): string =>
        keys.map((name) => `${name} = ${this.#database.dialect.placeholder((position += 1))}`).join(' AND ')
      const [counts] = await this.#database.query(
        `read ${table}`,
        `SELECT ${columns.map((name) => `count(${name})`).join()} FROM ${table} WHERE ${rows.map(isRow).join(' OR ')}`,
        rows.flat(),
      )
      const kept = columns.filter((_, index) => Number(counts![index]) > 0)
      const textOf = (names: string): string =>
        `A record of ${changes[from]!.record.origin.topic} has no field for ${names}, but its row of ${table} has a value there. If records are partial updates, or the database fills that column, set missing.fields=keep. If each record is a whole row, as from Streams, set missing.fields=null.`
      const stale = kept.filter((name) => !mayBeDefault.has(name))
      if (stale.length > 0) throw new Error(textOf(stale.join(', ')))
      for (const name of kept.filter((one) => !this.#loggedColumns.has(`${table}.${one}`))) {
        this.#loggedColumns.add(`${table}.${name}`)
        this.#context.log.warn(textOf(name))
      }
    }
  }
}
