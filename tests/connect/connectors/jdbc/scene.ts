/** A real database, and tasks of both connectors without Kafka. */
import { jdbcSink } from '../../../../connect/connectors/jdbc/jdbc-sink.ts'
import { jdbcSource } from '../../../../connect/connectors/jdbc/jdbc-source.ts'
import type { Fields, Position, SinkRecord, SourceRecord, Value } from '../../../../connect/plugin/data.ts'
import type { SourceItem } from '../../../../connect/plugin/plugins.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import type { MariadbServer } from '../../../support/mariadb.ts'
import { PostgresServer } from '../../../support/postgres.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { sinkContext, sourceContext } from '../../support/contexts.ts'

/** Returns the rows of a single SELECT, with their cells joined by commas. */
type Sql = (text: string) => Promise<string[]>

export const TOLERANT = { 'errors.tolerance': 'all' }

/** The settings that a message advises. Of two values, it takes the later one. */
export const settingsIn = (message: string): Properties =>
  Object.fromEntries(message.matchAll(/([a-z]+(?:\.[a-z]+)+)=(\w+)/g).map(([, key, value]) => [key!, value!]))

export function recordsOf(
  topic: string,
  values: readonly Value[],
  more: Partial<SinkRecord> = {},
): SinkRecord[] {
  return values.map((value, offset) => ({ topic, value, origin: { topic, partition: 0, offset }, ...more }))
}

/** To be made where tests are declared. */
export class Scene {
  server!: PostgresServer | MariadbServer
  sql!: Sql
  readonly #closers: (() => Promise<unknown>)[] = []

  constructor(start: () => Promise<PostgresServer | MariadbServer>) {
    beforeAll(async () => {
      this.server = await start()
    }, 120_000)
    beforeEach(async () => {
      this.sql = await this.session()
    })
    afterEach(async () => {
      for (const close of this.#closers.splice(0).reverse()) await close()
    })
    afterAll(() => this.server.stop())
  }

  either<T>(postgres: T, mariadb: T): T {
    return this.server instanceof PostgresServer ? postgres : mariadb
  }

  login(parameters = '', port = this.server.port): Properties {
    const { host, database, user, password } = this.server
    return {
      'connection.url': `jdbc:${this.either('postgresql', 'mysql')}://${host}:${port}/${database}?password=${password}&${parameters}`,
      'connection.user': user,
    }
  }

  /** Makes a user who may only read the table. */
  async reader(table: string, user = `of_${table}`): Promise<Properties> {
    await this.sql(
      `CREATE USER ${user} ${this.either('PASSWORD', 'IDENTIFIED BY')} 'word'; GRANT SELECT ON ${table} TO ${user}`,
    )
    return { 'connection.user': user, 'connection.password': 'word' }
  }

  atEnd(close: () => Promise<unknown>): void {
    this.#closers.push(close)
  }

  async session(): Promise<Sql> {
    const client = await this.server.connect()
    this.atEnd(() => client.end().catch(() => {}))
    return async (sql) => {
      const rows: unknown =
        'execute' in client
          ? (await client.query({ sql, rowsAsArray: true }))[0]
          : (await client.query({ text: sql, rowMode: 'array' })).rows
      return Array.isArray(rows) ? rows.map(String) : []
    }
  }

  /** Most tests claim no partition, and use their offsets again. So the sink stores none, unless `exactly.once` is given, or is empty for its default. */
  async sink(properties: Properties = {}) {
    const context = sinkContext(jdbcSink, { ...this.login(), 'exactly.once': 'false', ...properties })
    const writer = await jdbcSink.open(context)
    this.atEnd(() => writer.close!())
    return {
      ...(writer as Required<typeof writer>),
      context,
      rejected: () => context.rejected.map(({ record }) => record.origin.offset).sort((a, b) => a - b),
    }
  }

  /** The tables of most tests have microseconds. An empty `timestamp.granularity` gives its default. */
  source(properties: Properties, stored: readonly Position[] = [], task = { index: 0, count: 1 }) {
    const context = sourceContext(
      jdbcSource,
      {
        ...this.login(),
        mode: 'incrementing',
        'poll.interval.ms': '20',
        'timestamp.granularity': 'micros_logical',
        ...properties,
      },
      stored,
    )
    // A task reads this key once in each poll.
    let polls = 0
    const settings = {
      ...context.settings,
      get 'poll.interval.ms'() {
        polls += 1
        return context.settings['poll.interval.ms']
      },
    }
    const items: SourceItem[] = []
    let failure: unknown
    const read = async (): Promise<void> => {
      for await (const batch of jdbcSource.read({ ...context, settings, task })) items.push(...[batch].flat())
    }
    const ended = read().catch((error: unknown) => (failure = error))
    const stop = async (): Promise<void> => {
      context.stop()
      await ended
    }
    this.atEnd(stop)
    const records = (): SourceRecord[] => items.filter((item) => 'topic' in item)
    return {
      context,
      items,
      records,
      stop,
      positions: () => items.filter((item): item is Position => !('topic' in item)),
      /** Waits for this many rows, and then for a whole poll that could bring more. */
      async rows(count: number): Promise<Fields[]> {
        await waitUntil(() => Boolean(failure) || records().length >= count, `${count} rows came`)
        const until = polls + 3
        await waitUntil(() => Boolean(failure) || polls >= until, 'the task has polled again')
        if (failure) throw failure as Error
        return records().map(({ value }) => value as Fields)
      },
      async failure(): Promise<string> {
        await waitUntil(() => Boolean(failure), 'the task has failed', 10_000)
        return (failure as Error).message
      },
      async ids(count: number): Promise<unknown[]> {
        return (await this.rows(count)).map(({ id }) => id)
      },
    }
  }
}
