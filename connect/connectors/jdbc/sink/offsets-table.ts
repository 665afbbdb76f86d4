/** The table in the destination that the sink keeps for itself. */
import type { Database } from '../database/database.ts'
import type { SinkSettings } from './settings.ts'

export const KEYS = ['connector', 'topic', 'kafka_partition']

export class OffsetsTable {
  /** It is quoted. */
  readonly name: string
  /** The statements for a user who must run them by hand. */
  readonly create: string
  readonly grant: string
  readonly #database: Database
  readonly #path: readonly string[]

  constructor(database: Database, settings: SinkSettings) {
    const text = database.dialect.typeOf('string', { isKey: true })
    this.#database = database
    this.#path = settings['exactly.once.table'].split('.')
    this.name = database.quote(...this.#path)
    this.create = `CREATE TABLE IF NOT EXISTS ${this.name} (connector ${text}, topic ${text}, kafka_partition INT, topic_id ${text}, next_offset BIGINT, owner ${text}, PRIMARY KEY (${KEYS.join(', ')}))`
    this.grant = `GRANT SELECT, INSERT, UPDATE, DELETE ON ${this.name} TO ${database.quote(database.user)}`
  }

  async exists(purpose: string): Promise<boolean> {
    return (await this.#database.call(purpose, (session) => session.table(this.#path))) !== undefined
  }

  async ensure(purpose: string): Promise<void> {
    if (await this.exists(purpose)) return
    await this.#database.query(purpose, this.create).catch(async (error: unknown) => {
      // Another task may have been faster.
      if (!(await this.exists(purpose))) throw error
    })
  }
}
