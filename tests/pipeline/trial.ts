/**
 * Runs the tutorial's pipeline through random writes, migrations, redeploys, kills, freezes, retention and compaction. An operator does
 * what a stopped part advises, and nothing else. The report must then equal the same query in Postgres. At the end, a reader that
 * starts late must get both tables from their topics. No part may stop without a cause in the history. The operator confirms the
 * source's suspicions only at the end, so capture must go on without that.
 */
import { appendFileSync, globSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

import { execa } from 'execa'

import { createTopics, deleteRecords, describeConfigs, LATEST, listTopics } from '../../client/api.ts'
import { allChecked } from '../../client/errors.ts'
import { parseProperties } from '../../common/properties/properties-file.ts'
import { firstDifference } from '../connect/copy/destination.ts'
import { PATIENCE_MS, Site } from '../connect/copy/site.ts'
import { recipeOf } from '../connect/copy/trial.ts'
import { WORKERS_CHECKOUT } from '../connect/support/worker-process.ts'
import type { PostgresServer } from '../support/postgres.ts'
import { waitUntil } from '../support/wait-until.ts'
import { ReportProcess, tutorialFile, type Version, VERSIONS } from './report-process.ts'
import { inLedgers, LEDGERS, LEDGERS_SQL, MIGRATIONS, OF_KEYS, reportDifference, write } from './shop.ts'

const TABLES = ['shop.public.products', 'shop.public.orders']
const INPUTS = [...TABLES, ...LEDGERS.map((table) => `shop.${table}`)]
const OUTPUTS = ['order_lines', 'sales', 'totals']
const LOOK_MS = 300
const STEPS = 5
const WEEK_MS = '604800000'

/** A step that makes stored results wrong, and the stops that it justifies. */
const CAUSES = [
  [/^TRUNCATE/m, /was truncated|was emptied/],
  [/^version: (with a filter|without sums|with filters)/m, /topology has changed/],
  [/^somebody sets a retention/m, /has lost|was emptied/],
] as const

type Step = keyof Trial['steps']

/** The first seeds have one kind of trouble each, so that one fault cannot hide another. Later seeds draw their steps. */
const THEMES: Readonly<Record<number, { steps: Step[]; hasOrphans?: true; hasLargeValues?: true }>> = {
  1: { steps: ['a week passes', 'reset'] },
  2: { steps: ['add a filter'] },
  3: { steps: ['migrate the keys'] },
  4: { steps: [], hasOrphans: true },
  5: { steps: ['compact'], hasLargeValues: true },
  6: {
    steps: ['add columns', 'filter on new columns', 'repack', 'drop a partition', 'widen keys'],
    hasOrphans: true,
    hasLargeValues: true,
  },
  7: { steps: ['add columns', 'compact', 'add columns', 'reset', 'maintenance'] },
}

/** Resolves with what went wrong. */
export async function runTrial(
  seed: number,
  server: PostgresServer,
  repack: string,
): Promise<string | undefined> {
  await using stack = new AsyncDisposableStack()
  const converter = seed % 2 === 0 && !THEMES[seed] ? 'AvroConverter' : undefined
  const site = await Site.start(stack, seed, server, server, converter)
  const trial = stack.use(new Trial(site, seed, repack))
  return await trial.run().then(
    () => undefined,
    (error: Error) => `${error.message}\n${site.story()}\n${trial.output().slice(-3000)}`,
  )
}

class Trial {
  readonly #site: Site
  readonly #theme: (typeof THEMES)[number] | undefined
  readonly #processes: ReportProcess[] = []
  #version: Version = 'tutorial'
  #home = 0
  readonly #seed: number
  readonly #repack: string
  readonly #stops = { justified: 0, healthy: 0, confirmed: 0 }

  readonly steps = {
    migrate: async () => void this.#site.steps.push(await this.#site.source.migrate(MIGRATIONS)),
    'migrate the keys': async () => {
      const sql = this.#pick(OF_KEYS)
      this.#site.steps.push(sql)
      for (const table of ['products', 'orders'])
        await this.#site.source.db.query(sql.replaceAll('$t', table))
    },
    'add columns': async () => {
      const name = `added${this.#site.steps.length}`
      await this.#site.source.db.query(
        inLedgers(`ALTER TABLE $t ADD ${name} int NOT NULL DEFAULT 7, ADD ${name}_at date`),
      )
    },
    'filter on new columns': async () => {
      const add = 'ADD IF NOT EXISTS deleted_at timestamptz'
      await this.#site.source.db
        .query(`ALTER TABLE orders ${add}; UPDATE orders SET deleted_at = now() WHERE id % 20 = 0;
        ${inLedgers(`ALTER TABLE $t ${add}, ADD IF NOT EXISTS is_test boolean NOT NULL DEFAULT false;
          INSERT INTO $t (cents, deleted_at, is_test) VALUES (1, now(), false), (2, NULL, true)`)}`)
      await this.#write()
      await this.#settle()
      await this.#deploy('with filters on new columns')
    },
    maintenance: async () => {
      this.#site.steps.push(OF_KEYS[1]!)
      await this.#site.source.db.query(`${OF_KEYS[1]}; CLUSTER $t USING $t_pkey`.replaceAll('$t', 'orders'))
    },
    repack: async () => {
      const { login, source } = this.#site
      await source.db.query('CREATE EXTENSION IF NOT EXISTS pg_repack')
      const env = {
        PGHOST: login['database.hostname'],
        PGPORT: login['database.port'],
        PGUSER: login['database.user'],
        PGPASSWORD: login['database.password'],
      }
      const args = [
        '--no-kill-backend',
        '-t',
        'ledger.payments_now',
        '-t',
        'orders',
        login['database.dbname']!,
      ]
      const [{ stderr }] = await Promise.all([execa(this.#repack, args, { env }), this.#write()])
      if (!/repacking table "ledger.payments_now"/.test(stderr)) throw new Error(stderr)
    },
    'drop a partition': async () => {
      await this.#site.source.db.query(`DROP TABLE ledger.payments_past;
        CREATE TABLE ledger.payments_past PARTITION OF ledger.payments FOR VALUES FROM (MINVALUE) TO (1)`)
    },
    'widen keys': async () => {
      const { source, steps } = this.#site
      const widen = `ALTER id TYPE varchar(${9 + steps.length})`
      const [first, second] = this.#pick([
        ['refunds', 'fees'],
        ['fees', 'refunds'],
      ])
      await source.db
        .query(`ALTER TABLE ledger.${first} ${widen}, ALTER rate TYPE numeric(99, ${2 + steps.length});
        ALTER TABLE ledger.${second} ${widen}; CLUSTER ledger.${second} USING ${second}_pkey`)
    },
    redeploy: () => this.#deploy(this.#pick(['tutorial', 'with a peek', 'with a filter', 'without sums'])),
    'add a filter': () => this.#deploy('with a filter'),
    reset: async () => {
      await this.#report.stop()
      await this.#reset(
        `--bootstrap-server ${this.#site.broker.address} --application-id report --input-topics ${INPUTS.join()}`,
      )
    },
    'kill the application': async () => {
      await this.#report.stop('SIGKILL')
      await this.#write()
      // A container comes back without its files.
      this.#home += Number(this.#site.source.below(3) === 0)
      this.#start()
    },
    'freeze the application': async () => {
      await this.#settle()
      await this.#write()
      const frozen = this.#report
      frozen.signal('SIGSTOP')
      this.#home += 1
      this.#start()
      await this.#write()
      await this.#settle()
      frozen.signal('SIGCONT')
      await this.#write()
      await this.#settle()
      await frozen.stop()
    },
    kill: async () => {
      const victim = this.#pick(['worker', 'shop', 'reports'])
      if (victim === 'worker') await this.#site.killWorker()
      else this.#site.killTask(victim)
    },
    compact: async () => {
      const eager = { 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }
      for (const topic of [...TABLES, 'shop.ledger.refunds', ...OUTPUTS])
        await this.#site.configure(topic, { 'cleanup.policy': 'compact,delete', ...eager })
      // Compaction needs a closed segment, and only a later write closes one.
      await waitUntil(
        async () => {
          await this.#write()
          await this.#settle()
          return this.#hasCompacted()
        },
        'compaction has run',
        PATIENCE_MS,
      )
    },
    'a week passes': () => this.#expire(),
    'somebody sets a retention': async () => {
      await this.#settle()
      await this.#site.configure(this.#pick(TABLES), { 'retention.ms': WEEK_MS })
      await this.#expire()
    },
  }

  constructor(site: Site, seed: number, repack: string) {
    this.#repack = repack
    this.#site = site
    this.#seed = seed
    this.#theme = THEMES[seed]
  }

  output(): string {
    return this.#processes.map(({ output }) => output).join('---\n')
  }

  async run(): Promise<void> {
    const site = this.#site
    await site.source.db.query(tutorialFile('shop.sql'))
    await site.copy.query(tutorialFile('reports.sql'))
    await site.source.db.query(LEDGERS_SQL)
    await site.copy.query('CREATE TABLE totals (id text PRIMARY KEY, cents bigint)')
    await this.#write(true)
    const configs = { 'cleanup.policy': 'compact,delete', 'retention.ms': '-1' }
    await createTopics(
      site.cluster,
      OUTPUTS.map((name) => ({ name, configs })),
    )
    await site.startWorker()
    const [capture, sink] = ['capture', 'sink'].map((name) =>
      Object.fromEntries(parseProperties(tutorialFile(`${name}.properties`))),
    )
    // The interval only saves time.
    await site.worker.rest.put('shop', {
      ...capture,
      ...site.login,
      'table.poll.interval.ms': '500',
      'table.include.list': [capture!['table.include.list'], ...LEDGERS].join(),
      // The topics then get placeholders.
      'provide.transaction.metadata': String(this.#seed % 3 === 0),
    })
    await site.worker.rest.put('reports', { ...sink, ...site.copy.login, topics: OUTPUTS.join() })
    await waitUntil(
      async () =>
        (await listTopics(site.cluster)).filter(({ name }) => INPUTS.includes(name)).length === INPUTS.length,
      'the tables have topics',
      PATIENCE_MS,
    )
    this.#start()
    await this.#settle()
    if (this.output() !== '' && !this.#theme) throw new Error('The tutorial has caused a warning')

    const choices = [
      ...(Object.keys(this.steps) as Step[]),
      ...(['migrate', 'migrate', 'redeploy', 'kill', 'add columns', 'filter on new columns'] as const),
      ...(['repack', 'drop a partition', 'widen keys'] as const),
    ]
    for (const step of this.#theme?.steps ?? Array.from({ length: STEPS }, () => this.#pick(choices))) {
      await this.#write()
      site.steps.push(step)
      await this.steps[step]()
      await this.#write()
      if (site.source.below(2) === 0) await this.#settle()
    }
    await this.#write()
    await this.#settle()
    await this.#confirm()
    const ofSink = JSON.stringify((await site.worker.rest.call('GET', '/connectors/reports/status')).body)
    if (ofSink.includes('"drift"')) throw new Error(`The report is right, but its sink warns: ${ofSink}`)
    site.steps.push('a late reader copies the tables')
    await site.worker.rest.put('copy', { ...recipeOf('copy'), ...site.copy.login })
    await this.#settle(async () => {
      const status = JSON.stringify((await site.worker.rest.call('GET', '/connectors/copy/status')).body)
      // It may lack rows only if it says so.
      const hasLostRows =
        site.steps.includes('somebody sets a retention') && status.includes('the copy may lack older rows')
      return hasLostRows ? undefined : firstDifference(site.source, site.copy)
    })
    const file = process.env['BROKERKIT_COPY_STOPS']
    if (file)
      appendFileSync(
        file,
        `${JSON.stringify({ seed: this.#seed, ...this.#stops, steps: site.steps.filter((step) => step in this.steps) })}\n`,
      )
    if (this.#stops.healthy > 0) throw new Error(`Stops on a healthy history: ${this.#stops.healthy}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.map((one) => one.stop('SIGKILL')))
  }

  get #report(): ReportProcess {
    return this.#processes.at(-1)!
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#site.source.below(choices.length)]!
  }

  #write(all = false): Promise<void> {
    const { hasOrphans = false, hasLargeValues = false } = this.#theme ?? {
      hasOrphans: true,
      hasLargeValues: true,
    }
    return write(this.#site.source, { hasOrphans, hasLargeValues }, all)
  }

  #start(): void {
    this.#processes.push(new ReportProcess(this.#site, this.#version, `home-${this.#home}`))
  }

  async #deploy(version: Version): Promise<void> {
    this.#site.steps.push(`version: ${version}`)
    await this.#report.stop()
    this.#version = version
    this.#start()
  }

  /** Does what retention would do to the inputs, by their settings. */
  async #expire(): Promise<void> {
    await this.#settle()
    for (const name of INPUTS) {
      const [topic] = await describeConfigs(this.#site.cluster, [{ type: 'topic', name }])
      if (topic!.entries.find((entry) => entry.name === 'retention.ms')!.value !== '-1')
        await this.#empty([name])
    }
  }

  #hasCompacted(): boolean {
    return globSync(`${this.#site.broker.folder}/**/cleaner-offset-checkpoint`).some((file) =>
      readFileSync(file, 'utf8').includes('shop.public.'),
    )
  }

  async #empty(topics: readonly string[]): Promise<void> {
    allChecked(await deleteRecords(this.#site.cluster, await this.#site.offsetsOf(topics, LATEST)))
  }

  /** Follows the advice of each part that has stopped, until the results are equal. */
  async #settle(furtherDifference?: () => Promise<string | undefined>): Promise<void> {
    const site = this.#site
    for (const endMs = performance.now() + PATIENCE_MS; ; await sleep(LOOK_MS)) {
      let why = (await site.worker.rest.tasks('shop'))[0]?.trace
      if (!(await this.#mendSource(why ?? ''))) {
        if (this.#report.hasEnded) await this.#mendReport()
        why =
          (await reportDifference(site.source, site.copy, VERSIONS[this.#version])) ??
          (await furtherDifference?.())
      }
      if (why === undefined) return
      if (performance.now() > endMs) throw new Error(why)
    }
  }

  /** Makes the calls that the source's suspicions advise, until it has none. */
  async #confirm(): Promise<void> {
    const site = this.#site
    const suspicion = /(?:lost a partition|pg_repack|with USING)[^"]*?call POST (\S+\/confirm\S+)/
    const made = new Set<string>()
    await waitUntil(
      async () => {
        const [task] = await site.worker.rest.tasks('shop')
        const call = suspicion.exec(JSON.stringify(task ?? ''))?.[1]
        if (call && !made.has(call)) {
          this.#stops.confirmed = made.add(call).size
          await site.restart('shop', call)
        }
        // A task that has just started shows no warnings yet.
        const { body } = await site.worker.rest.call('GET', '/connectors/shop/offsets')
        return !call && !JSON.stringify(body).includes('"doubt":"')
      },
      'the source has no suspicion',
      PATIENCE_MS,
    )
    await this.#write()
    await this.#settle()
  }

  #isJustified(message: string): boolean {
    return CAUSES.some(([step, stop]) => step.test(this.#site.steps.join('\n')) && stop.test(message))
  }

  async #mendSource(trace: string): Promise<boolean> {
    const site = this.#site
    const steps = site.steps.length
    const isMending = await site.mendSource(trace)
    if (site.steps.length > steps) this.#stops[this.#isJustified(trace) ? 'justified' : 'healthy'] += 1
    return isMending
  }

  async #mendReport(): Promise<void> {
    const { output } = this.#report
    const args = /kafka-streams-application-reset (--bootstrap-server .* --input-topics \S*\w)/.exec(
      output,
    )?.[1]
    if (args === undefined) throw new Error('The application has ended without advice')
    this.#site.steps.push(`the application says: ${/Error: (.{1,160})/.exec(output)?.[1]}`)
    this.#stops[this.#isJustified(output.slice(output.lastIndexOf('Error: '))) ? 'justified' : 'healthy'] += 1
    await this.#reset(args)
  }

  /** The steps of the tutorial's "Compute the report again". */
  async #reset(args: string): Promise<void> {
    const site = this.#site
    const tool = [
      path.join(WORKERS_CHECKOUT, 'packaging/brokerkit.cjs'),
      'kafka-streams-application-reset',
      '--force',
    ]
    const reset = () => execa(process.execPath, [...tool, ...args.split(' ')], { reject: false, all: true })
    let result = await reset()
    if (result.failed) {
      site.steps.push(`the reset says: ${result.all}`)
      if (result.all.includes('emptied=true'))
        await this.#refill(TABLES.filter((topic) => result.all.includes(topic)))
      result = await reset()
    }
    if (result.failed) throw new Error(result.all)
    await waitUntil(
      async () => !(await site.isBehind('reports', OUTPUTS)),
      'the sink has no lag',
      PATIENCE_MS,
    )
    await this.#empty(OUTPUTS)
    await site.copy.query(`TRUNCATE ${OUTPUTS.join()}`)
    this.#start()
  }

  async #refill(topics: readonly string[]): Promise<void> {
    for (const topic of topics) await this.#site.configure(topic, { 'retention.ms': '-1' })
    const tables = topics.map((topic) => topic.replace('shop.', 'table='))
    await this.#site.restart('shop', `/connectors/shop/snapshot?${tables.join('&')}&emptied=true`)
  }
}
