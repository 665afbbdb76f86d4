/** Today's worker takes over connectors from a worker of 0.4, which stored neither the bytes of keys nor the names of hidden columns. */
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { postgres } from '../../../setup/postgres.ts'
import { unpackFormerRelease } from '../../../support/former-release.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { recordsOf } from '../../support/records-of.ts'
import { WorkerScene } from '../../support/worker-scene.ts'
import { connectorOf } from './scenario.ts'

const PATIENCE_MS = 120_000
const HIDING = { 'column.mask.with.3.chars': '.*[.]t[.]card', 'column.exclude.list': '.*[.]t[.]pin' }

interface Case {
  readonly key?: string
  readonly settings?: Properties
  /** Runs between the two workers. */
  readonly migration?: string
  readonly stop?: string
}

const CASES: Record<string, Case> = {
  unchanged: {},
  uuid: { key: 'uuid DEFAULT gen_random_uuid()' },
  identity: { key: 'bigint GENERATED ALWAYS AS IDENTITY' },
  unknown_type: { settings: { 'drift.handling.mode': 'warn', 'include.unknown.datatypes': 'false' } },
  schemaless: { settings: { 'key.converter': 'JsonConverter', 'key.converter.schemas.enable': 'false' } },
  migrated: { migration: 'ADD note text, ALTER n SET DEFAULT 7, DROP words' },
  other_name: { migration: 'RENAME words TO terms' },
  hidden_name: { migration: 'RENAME pin TO code', stop: 'was hidden before the upgrade' },
  other_key: { migration: 'ALTER id TYPE bigint', stop: 'has another key now' },
}
const scene = new WorkerScene()

await describeWith(postgres, 'an upgrade from 0.4', (programs) => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres(programs)), PATIENCE_MS)
  afterAll(() => server.stop())

  test('stops only the connectors whose key or hidden column has changed meanwhile', async () => {
    const release = `${scene.folder}/release`
    unpackFormerRelease(release, 'f7c6d63b')
    const former = await scene.process('distributed', { 'connector.isolation': 'none' }, release)
    for (const [name, { key = 'serial', settings }] of Object.entries(CASES)) {
      await server.query(`CREATE SCHEMA ${name};
        CREATE TABLE ${name}.t (id ${key} PRIMARY KEY, gone int, n int, card text, pin text, words tsvector, twice int GENERATED ALWAYS AS (2 * n) STORED);
        ALTER TABLE ${name}.t DROP gone; INSERT INTO ${name}.t (n, card, pin) VALUES (1, 'secret', 'secret')`)
      const usual = { ...HIDING, 'schema.include.list': name, 'drift.handling.mode': 'repair' }
      await former.rest.put(name, connectorOf(server, name, { ...usual, ...settings }))
      const offsets = async () => JSON.stringify(await former.rest.call('GET', `/connectors/${name}/offsets`))
      await waitUntil(
        async () => (await offsets()).includes('"read":null'),
        `${name} has read its table`,
        PATIENCE_MS,
      )
    }
    await former.stop()
    for (const [name, { migration }] of Object.entries(CASES)) {
      if (migration) await server.query(`ALTER TABLE ${name}.t ${migration}`)
      await server.query(`UPDATE ${name}.t SET n = 2`)
    }
    const { rest } = await scene.worker('distributed', { 'task.restart.backoff.max.ms': '5000' })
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
})
