/**
 * Runs the docs' recipe for a copy through random writes, migrations, kills and freezes. An operator does what the failed tasks say,
 * and nothing else. Both databases must then be equal.
 */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { parseProperties } from '../../../common/properties/properties-file.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import type { MariadbServer } from '../../support/mariadb.ts'
import type { PostgresServer } from '../../support/postgres.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { recordsOf } from '../support/records-of.ts'
import { WORKERS_CHECKOUT } from '../support/worker-process.ts'
import { type Application, OF_COLUMNS, OF_TABLES, TABLE } from './application.ts'
import { type Destination, firstDifference } from './destination.ts'
import { childrenOf, PATIENCE_MS, send, Site, tasksOf } from './site.ts'

export const TRIAL_TIMEOUT_MS = 600_000
const STEPS = 8
const LOOK_MS = 400
const HEAD_START_MS = 1000
/** Half of the seeds have one kind of trouble, so that a fault of one kind cannot hide the other faults. */
const THEMES = ['all', 'columns', 'all', 'freeze', 'all', 'tables'] as const
type Theme = (typeof THEMES)[number]

/** `BROKERKIT_COPY_SEEDS=1-100` replaces the usual seeds. */
export function seedsOr(...usual: number[]): number[] {
  const [first, last = first] = process.env['BROKERKIT_COPY_SEEDS']?.split('-').map(Number) ?? []
  return first === undefined ? usual : Array.from({ length: last! - first + 1 }, (_, index) => first + index)
}

export function recipeOf(name: string): Properties {
  const pages = [WORKERS_CHECKOUT, path.resolve(import.meta.dirname, '../../..')].map((root) =>
    readFileSync(`${root}/docs/connectors/jdbc.md`, 'utf8'),
  )
  return Object.fromEntries(parseProperties(new RegExp(`^name=${name}\n[^\`]+`, 'm').exec(pages.join())![0]))
}

/** Resolves with what went wrong. `converter` is one that needs a registry, such as AvroConverter. */
export async function runTrial(
  seed: number,
  from: PostgresServer,
  to: PostgresServer | MariadbServer,
  converter = process.env['BROKERKIT_COPY_CONVERTER'],
): Promise<string | undefined> {
  await using stack = new AsyncDisposableStack()
  const site = await Site.start(stack, seed, from, to, converter)
  return await new Trial(site, THEMES[seed % THEMES.length]!).run().then(
    () => undefined,
    (error: Error) => `${error.message}\n${site.story()}`,
  )
}

class Trial {
  readonly #source: Application
  readonly #copy: Destination
  readonly #isExact: boolean
  readonly #theme: Theme
  readonly #site: Site

  constructor(site: Site, theme: Theme) {
    this.#site = site
    this.#theme = theme
    this.#source = site.source
    this.#source.changesKeys = theme === 'all'
    this.#copy = site.copy
    this.#isExact = site.isExact = site.source.below(3) > 0 || theme === 'freeze'
  }

  async run(): Promise<void> {
    const source = this.#source
    await source.db.query(`CREATE TABLE a ${TABLE}; CREATE TABLE b ${TABLE}`)
    await source.write(300)
    const hasLargeRow = source.below(4) === 0 && this.#theme === 'all'
    if (hasLargeRow)
      await source.db.query(`INSERT INTO b (id, note, body) VALUES (9999, '', repeat('x', 1200000))`)
    await this.#site.startWorker()
    // The two intervals only save time.
    await this.#site.worker.rest.put('shop', {
      ...recipeOf('shop'),
      ...this.#site.login,
      'table.poll.interval.ms': '200',
    })
    await this.#site.worker.rest.put('copy', {
      ...recipeOf('copy'),
      ...this.#copy.login,
      'consumer.override.metadata.max.age.ms': '200',
    })
    if (hasLargeRow) await this.#checkRetries()
    await this.#settle()
    await source.db.query('DELETE FROM b WHERE id = 9999')
    for (let step = 0; step < (this.#theme === 'freeze' ? 1 : STEPS); step += 1) {
      await source.write()
      await this.#disturb()
      if (source.below(2) === 0) await source.write()
      if (source.below(3) === 0) await this.#settle()
    }
    await source.write()
    await this.#settle()
  }

  async #disturb(): Promise<void> {
    const [source, theme] = [this.#source, this.#theme]
    const choice = theme === 'all' ? source.below(16) : Infinity
    if (theme === 'freeze' || (choice === 0 && this.#isExact)) await this.#freeze()
    else if (choice < 2) await this.#site.killWorker()
    else if (choice < 5) this.#site.killTask(source.below(2) ? 'shop' : 'copy')
    else
      this.#site.steps.push(await source.migrate(theme === 'tables' || choice < 8 ? OF_TABLES : OF_COLUMNS))
  }

  async #checkRetries(): Promise<void> {
    await waitUntil(
      () => this.#site.worker.output().split('bytes, and the limit is').length > 2,
      'the large row has failed twice',
      PATIENCE_MS,
    )
    const keys = (await recordsOf(this.#site.broker.address, 'shop.public.a')).map(({ key }) =>
      key!.toString('hex'),
    )
    if (new Set(keys).size < keys.length)
      throw new Error(
        `A large row in b has caused ${keys.length} records for ${new Set(keys).size} rows of a`,
      )
  }

  /** The worker freezes while its sink holds a batch. It wakes when its successor is done. */
  async #freeze(): Promise<void> {
    await this.#settle()
    this.#site.steps.push('freeze the worker')
    const [former, { db }, copy] = [this.#site.worker, this.#source, this.#copy]
    const table = (await this.#source.tables())[0]!
    await copy.query(copy.hold.begin)
    await db.query(`UPDATE ${table} SET v = v + 1;`.repeat(3))
    // The source may have failed for a migration that has changed no row. Then no batch comes.
    await waitUntil(
      async () =>
        (await copy.query(copy.hold.waiting)).length > 0 ||
        (await former.rest.tasks('shop'))[0]?.state === 'FAILED',
      'the sink waits',
      PATIENCE_MS,
    )
    send('SIGSTOP', [former.pid])
    const tasks = tasksOf(former, 'shop', 'copy')
    try {
      send('SIGSTOP', tasks)
      await copy.query(copy.hold.end)
      // The servers' timeouts would do this after a minute.
      for (const sql of await copy.openTransactions()) await copy.query(sql)
      await db.query(
        `SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'brokerkit shop'`,
      )
      await db.query(`UPDATE ${table} SET v = v + 1`)
      await this.#site.startWorker()
      // With lag, a replay could undo the harm. The tasks wake before their worker can stop them.
      await this.#settle([table])
      send('SIGCONT', tasks)
      await sleep(HEAD_START_MS)
    } finally {
      send('SIGCONT', [...tasks, former.pid])
    }
    await waitUntil(
      () => !childrenOf(former).some((pid) => tasks.includes(pid)),
      'the former tasks have ended',
      PATIENCE_MS,
    )
    await former.stop()
    this.#site.steps.push('the frozen worker has woken')
    await this.#settle()
  }

  /** Follows the advice of failed tasks until none has failed, and both databases are equal. */
  async #settle(withoutLag: readonly string[] = []): Promise<void> {
    const { rest } = this.#site.worker
    for (const endMs = performance.now() + PATIENCE_MS; ; await sleep(LOOK_MS)) {
      const [ofSource, ofSink] = [(await rest.tasks('shop'))[0]?.trace, (await rest.tasks('copy'))[0]?.trace]
      const hasAdvice = [await this.#site.mendSink(ofSink ?? ''), await this.#site.mendSource(ofSource ?? '')]
      const why = hasAdvice[0]
        ? ofSink
        : hasAdvice[1]
          ? ofSource
          : await firstDifference(this.#source, this.#copy)
      if (why === undefined && !(withoutLag.length > 0 && (await this.#site.hasLag(withoutLag)))) return
      if (performance.now() > endMs) throw new Error(why ?? 'The sink has lag')
    }
  }
}
