/** Today's worker takes over connectors from the topics that a worker of an earlier release has left. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { createTopics, Producer } from '../../../../client/api.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { FOLDER } from '../../../promises/stored/samples.ts'
import { postgres } from '../../../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { recordsOf } from '../../support/records-of.ts'
import { WorkerScene } from '../../support/worker-scene.ts'
import { connectorOf } from './scenario.ts'

/** The files of a database are too large for a sample, but the same SQL gives a new server the same oids. */
interface Sample {
  readonly sql: readonly string[]
  /** Without the keys of `connectorOf`. */
  readonly connectors: Record<string, Properties>
  /** The tables' topics, and then that of the offsets. */
  readonly topics: readonly {
    readonly name: string
    readonly id: string
    readonly configs: Record<string, string>
    readonly records: readonly { readonly key: string; readonly value: string }[]
  }[]
}

const PATIENCE_MS = 120_000
/** The cases, by connector name. `migration` runs after the first worker has stopped, and before the second starts. */
const CASES: Record<string, { readonly migration?: string; readonly stop?: string }> = {
  unchanged: {},
  uuid: {},
  identity: {},
  unknown_type: {},
  schemaless: {},
  migrated: { migration: 'ADD note text, ALTER n SET DEFAULT 7, DROP words' },
  other_name: { migration: 'RENAME words TO terms' },
  hidden_name: { migration: 'RENAME pin TO code', stop: 'was hidden before the upgrade' },
  other_key: { migration: 'ALTER id TYPE bigint', stop: 'has another key now' },
}
const scene = new WorkerScene()

await describeWith(postgres, 'an upgrade', (programs) => {
  let server: PostgresServer
  beforeEach(async () => void (server = await startPostgres(programs)), PATIENCE_MS)
  afterEach(() => server.stop())

  /** Restores the database and the topics. Returns the function that starts a worker with the connectors. */
  async function restore(release: string, sample: string) {
    const text = readFileSync(path.join(FOLDER, release, `${sample}.json`), 'utf8')
    const { sql, connectors, topics } = JSON.parse(text) as Sample
    // The recorded server was in the next file of the WAL, and this one must not precede it.
    const skip = ['pg_switch_wal()', `pg_logical_emit_message(false, '', '')`, 'pg_switch_wal()']
    for (const one of [...sql, ...skip.map((call) => `SELECT ${call}`)]) await server.query(one)
    let lsn = 0
    for (const name of Object.keys(connectors)) {
      const [slot] = await server.query<{ lsn: number }>(
        `SELECT (lsn - '0/0')::float8 AS lsn FROM pg_create_logical_replication_slot('${name}', 'pgoutput')`,
      )
      lsn = slot!.lsn
    }

    // The places in the WAL and the ids of the topics become those of this server and this broker.
    const producer = new Producer(scene.cluster)
    const ids = new Map<string, string>()
    const adapted = (value: string): string =>
      ids
        .entries()
        .reduce((all, pair) => all.replaceAll(...pair), value)
        .replaceAll(/("(?:lsn\w*|last_commit_before)":)\d+/g, `$1${lsn}`)
    for (const { name, id, configs, records } of topics) {
      await createTopics(scene.cluster, [{ name, configs }])
      await producer.sendAll(records.map(({ key, value }) => ({ topic: name, key, value: adapted(value) })))
      ids.set(id, (await scene.cluster.metadata([name])).topics[0]!.topicId)
    }
    await producer.close()
    return async () => {
      const settings = { 'group.id': sample, 'task.restart.backoff.max.ms': '5000' }
      const worker = await scene.worker('distributed', settings)
      for (const [name, keys] of Object.entries(connectors))
        await worker.rest.put(name, connectorOf(server, name, keys))
      return worker
    }
  }

  // That release stored neither the bytes of keys nor the names of hidden columns.
  test('from 0.4 stops only the connectors whose key or hidden column has changed meanwhile', async () => {
    const start = await restore('f7c6d63b', 'capture-keys')
    for (const [name, { migration }] of Object.entries(CASES)) {
      if (migration) await server.query(`ALTER TABLE ${name}.t ${migration}`)
      await server.query(`UPDATE ${name}.t SET n = 2`)
    }
    const { rest } = await start()
    for (const [name, { stop }] of Object.entries(CASES)) {
      const topic = `${name}.${name}.t`
      const shown = async () =>
        stop ? JSON.stringify(await rest.tasks(name)) : (await scene.values(topic)).join()
      await waitUntil(
        async () => (await shown()).includes(stop ?? '"n":2'),
        `${name} ${stop ?? 'goes on'}`,
        PATIENCE_MS,
      )
      const records = await recordsOf(scene.bootstrap, topic)
      if (!stop) expect([name, new Set(records.map(({ key }) => String(key))).size]).toEqual([name, 1])
      expect(records.map(({ value }) => String(value)).join()).not.toContain('secret')
    }
  }, 600_000)

  test('after a rollback to 0.5 keeps the confirmations of a dropped partition and a moved topic, which cover no later loss', async () => {
    const { rest, output } = await (await restore('0.5.0', 'capture-rolled-back'))()
    const status = async (): Promise<string> => JSON.stringify(await rest.tasks('shop'))
    await server.query('INSERT INTO t VALUES (5, 5)')
    const values = await scene.values('shop.public.t', 6)
    expect(values.map((value) => /"n":(\d+)/.exec(value)![1]).join()).toBe('1,77,2,3,4,5')
    expect(await status()).not.toMatch(/warnings|trace/)
    await server.query('TRUNCATE t')
    await waitUntil(async () => (await status()).includes('was truncated'), 'the task stops', PATIENCE_MS)
    expect(output() + (await status())).not.toMatch(/may lack rows|lost a partition|pg_upgrade/)
  }, 300_000)
})
