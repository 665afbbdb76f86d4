/** The large rows that the slot has sent last. They complete an update exactly, without a query, and also if its row is deleted by now. */
import type { Row, RowChange } from './pgoutput.ts'
import type { Table } from './table.ts'

type Version = Pick<Table, 'columns'>

const MAX_CHARS = 8 * 2 ** 20
/** Postgres stores values out of line from about 2,000 bytes in a row. Their text may be shorter. */
const LEAST_CHARS = 500

export class RecentRows {
  /** The oldest comes first. */
  readonly #rows = new Map<string, Row>()
  /** The slot describes a table again after each migration, so a version's rows have changed only by its events. */
  readonly #versions = new WeakMap<Version, number>()
  #lastVersion = 0
  #chars = 0

  /** Returns the row as it was before the change, and forgets it. */
  take({ before, after }: RowChange, table: Version): Row | undefined {
    return this.#versions.has(table) ? this.#remove(this.#idOf((before ?? after)!, table)) : undefined
  }

  keep(row: Row, table: Version): void {
    const chars = charsOf(row)
    if (chars < LEAST_CHARS || chars > MAX_CHARS || !hasPartialIdentity(table)) return
    if (!this.#versions.has(table)) this.#versions.set(table, (this.#lastVersion += 1))
    const id = this.#idOf(row, table)
    this.#remove(id)
    this.#rows.set(id, row)
    this.#chars += chars
    for (const oldest of this.#rows.keys()) {
      if (this.#chars <= MAX_CHARS) break
      this.#remove(oldest)
    }
  }

  #remove(id: string): Row | undefined {
    const row = this.#rows.get(id)
    if (row && this.#rows.delete(id)) this.#chars -= charsOf(row)
    return row
  }

  #idOf(row: Row, table: Version): string {
    return JSON.stringify([
      this.#versions.get(table),
      ...row.filter((_, at) => table.columns[at]!.isIdentity),
    ])
  }
}

export const charsOf = (row: Row): number => row.reduce((sum, text) => sum + (text?.length ?? 0), 0)

/** With REPLICA IDENTITY FULL, each update has its old row. Without an identity, there are no updates. */
const hasPartialIdentity = ({ columns }: Version): boolean =>
  columns.some(({ isIdentity }) => isIdentity) &&
  columns.some(({ isIdentity, isGenerated }) => !isIdentity && !isGenerated)
