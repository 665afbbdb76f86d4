/** Random writes to the table u (id, n), with the events that they must have. */
import type { Client } from 'pg'

export class Writer {
  /** The rows that it has written. No other writer touches them, so none waits for a lock. */
  readonly #rows = new Map<number, number>()
  readonly #db: Client
  readonly #history: TableHistory
  #events: string[] | undefined

  constructor(db: Client, history: TableHistory) {
    this.#db = db
    this.#history = history
  }

  async begin(sql = ''): Promise<void> {
    if (!this.#events) await this.#db.query(`BEGIN; ${sql}`)
    this.#events ??= []
  }

  async write(count: number): Promise<void> {
    await this.begin()
    const statements = Array.from({ length: count }, () => this.#change())
    await this.#db.query(statements.join(';'))
  }

  async commit(): Promise<void> {
    if (this.#events) await this.#db.query('COMMIT')
    this.#history.events.push(...(this.#events ?? []))
    this.#events = undefined
  }

  #change(): string {
    const [history, rows, events] = [this.#history, this.#rows, this.#events!]
    const [kind, id, next] = [history.below(5), [...rows.keys()][history.below(rows.size)], history.next()]
    if (kind === 0) return `SAVEPOINT s; INSERT INTO u VALUES (${next}, 0); ROLLBACK TO s`
    if (id === undefined || kind <= 2) {
      rows.set(next, 0)
      events.push(`c ${next},0`)
      return `INSERT INTO u VALUES (${next}, 0)`
    }
    if (kind === 3) {
      rows.set(id, next)
      events.push(`u ${id},${next}`)
      return `UPDATE u SET n = ${next} WHERE id = ${id}`
    }
    events.push(`d ${id},${history.hasKey ? null : rows.get(id)}`, 'tombstone')
    rows.delete(id)
    return `DELETE FROM u WHERE id = ${id}`
  }
}

export class TableHistory {
  /** In the order of the commits. */
  readonly events: string[] = []
  readonly hasKey: boolean
  readonly #random: () => number
  #last = 0

  constructor(random: () => number, hasKey: boolean) {
    this.#random = random
    this.hasKey = hasKey
  }

  below(limit: number): number {
    return Math.floor(this.#random() * limit)
  }

  next(): number {
    return (this.#last += 1)
  }
}
