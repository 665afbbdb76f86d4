/** A captured topic, read from its start, equals its table, or the task says that it does not. */
import type { Client } from 'pg'

import { createAcls } from '../../../../client/admin/acls.ts'
import {
  alterConfigs,
  Cluster,
  createPartitions,
  createTopics,
  EARLIEST,
  listOffsets,
} from '../../../../client/api.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { cleanupOf } from '../../../../connect/tasks/topic-cleanup.ts'
import { needsOf } from '../../../../provision/plan/connect-rights.ts'
import { aclsOf } from '../../../../provision/users/rights.ts'
import { postgres } from '../../../setup/postgres.ts'
import { InProcessCluster } from '../../../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../../../support/logins.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { startTestRegistry } from '../../../support/registry.ts'
import { describeWith } from '../../../support/requires.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { recordsOf } from '../../support/records-of.ts'
import type { RestClient } from '../../support/rest-client.ts'
import { WorkerScene } from '../../support/worker-scene.ts'
import { connectorOf } from './scenario.ts'

const PATIENCE_MS = 60_000
const scene = new WorkerScene()

await describeWith(postgres, 'the topic of a table', (programs) => {
  let server: PostgresServer
  let db: Client
  let rest: RestClient
  let output: () => string
  let [name, topic, count] = ['', '', 0]

  const keysOf = (more: Properties = {}): Properties =>
    connectorOf(server, name, {
      'database.dbname': name,
      'drift.handling.mode': 'repair',
      'table.poll.interval.ms': '100',
      ...more,
    })
  const start = async (more: Properties = {}, ofWorker: Properties = {}): Promise<void> => {
    const worker = await scene.worker('standalone', { 'task.restart.backoff.max.ms': '2000', ...ofWorker })
    rest = worker.rest
    output = worker.output
    await rest.put(name, keysOf(more))
    const isRead = async (): Promise<boolean> =>
      JSON.stringify(await rest.call('GET', `/connectors/${name}/offsets`)).includes('"read":null')
    await waitUntil(isRead, 'the snapshot is stored', PATIENCE_MS)
  }
  const status = async (): Promise<string> => JSON.stringify(await rest.tasks(name))
  const says = (words: string): Promise<void> =>
    waitUntil(async () => (await status()).includes(words), `the status has "${words}"`, PATIENCE_MS)
  const snapshot = (isEmptied: boolean) =>
    rest.call('POST', `/connectors/${name}/snapshot?table=public.t&emptied=${isEmptied}`)
  const emptied = (cluster = scene.cluster): Promise<void> =>
    waitUntil(
      async () =>
        (await listOffsets(cluster, [{ topic, partition: 0, timestamp: EARLIEST }])).every(
          (first) => !first.error && first.offset > 0,
        ),
      'the older records are gone',
      PATIENCE_MS,
    )

  beforeAll(async () => void (server = await startPostgres(programs)), PATIENCE_MS)
  afterAll(() => server.stop())
  beforeEach(async () => {
    name = `shop${(count += 1)}`
    topic = `${name}.public.t`
    await server.query(`CREATE DATABASE ${name}`)
    db = await server.connect(name)
    await db.query(`CREATE TABLE t (id serial PRIMARY KEY, n int, body text); ALTER TABLE t ALTER body SET STORAGE EXTERNAL;
      INSERT INTO t VALUES (1, 1, repeat('x', 6000))`)
  })
  afterEach(() => db.end())

  test('it is compacted, gets whole rows, and loses truncated rows', async () => {
    await start()
    expect((await cleanupOf(scene.cluster, [topic])).get(topic)).toMatchObject({
      isCompacted: true,
      hasRetention: false,
    })
    await db.query('UPDATE t SET n = 2')
    expect((await scene.values(topic, 2))[1]).toContain('x'.repeat(6000))
    await db.query('UPDATE t SET n = 3; DELETE FROM t; INSERT INTO t VALUES (2)')
    expect((await scene.values(topic, 5)).join()).not.toContain('__debezium_unavailable_value')
    expect(await status()).not.toContain('warnings')
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3)')
    await says('was truncated')
    await snapshot(true)
    await emptied()
    expect(await scene.values(topic, 1)).toEqual([expect.stringContaining('"id":3')])
    await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
    await says('got more partitions')
  }, 120_000)

  test.each(['JsonConverter', 'AvroConverter'])(
    'its keys keep their bytes, or the task stops (%s)',
    async (converter) => {
      const registry = converter === 'AvroConverter' && scene.keep(await startTestRegistry(scene.bootstrap))
      await start({
        'key.converter': converter,
        ...(registry && { 'key.converter.schema.registry.url': registry.url }),
      })
      const keys = async (records: number): Promise<number> => {
        await scene.values(topic, records)
        return new Set((await recordsOf(scene.bootstrap, topic)).map(({ key }) => key!.toString('hex'))).size
      }
      await db.query(
        'ALTER TABLE t ALTER id DROP DEFAULT, ALTER id ADD GENERATED BY DEFAULT AS IDENTITY; UPDATE t SET n = 2',
      )
      expect(await keys(2)).toBe(1)
      await db.query('ALTER TABLE t ALTER id TYPE bigint')
      await says('has another key now')
      await snapshot(true)
      await emptied()
      expect(await keys(1)).toBe(1)
      await rest.until(name, 'RUNNING')
    },
    120_000,
  )

  test('a wider key is the same key in JSON without schemas, and a lost key stops the task', async () => {
    await start({ 'key.converter': 'JsonConverter', 'key.converter.schemas.enable': 'false' })
    await db.query('ALTER TABLE t ALTER id TYPE bigint')
    await scene.values(topic, 2)
    await db.query('UPDATE t SET n = 2')
    await scene.values(topic, 3)
    expect(await status()).not.toContain('another key')
    await db.query('ALTER TABLE t DROP CONSTRAINT t_pkey; INSERT INTO t VALUES (2)')
    await says('empty the copies')
  }, 120_000)

  test('an existing topic keeps its settings and its history, with a warning until it is altered and emptied', async () => {
    await createTopics(scene.cluster, [{ name: topic }])
    await start()
    await says('Retention deletes old records')
    await snapshot(true)
    await says('keeps its older records')
    expect(await scene.values(topic, 2)).toHaveLength(2)
    await alterConfigs(scene.cluster, [
      {
        type: 'topic',
        name: topic,
        changes: [
          { name: 'cleanup.policy', operation: 'set', value: 'compact,delete' },
          { name: 'retention.ms', operation: 'set', value: '-1' },
        ],
      },
    ])
    await says('may lack rows')
    await snapshot(false)
    await scene.values(topic, 3)
    await says('may lack rows')
    await snapshot(true)
    await emptied()
    await waitUntil(
      async () => !/may lack rows|Retention/.test(await status()),
      'the warning ends',
      PATIENCE_MS,
    )
  }, 120_000)

  test.each<Properties>([
    { 'drift.handling.mode': 'warn' },
    { 'topic.creation.default.retention.ms': '3600000' },
    { 'message.key.columns': 'public.t:n' },
    { transforms: 'key', 'transforms.key.type': 'ValueToKey', 'transforms.key.fields': 'op' },
  ])(
    'it is not compacted with %j',
    async (more) => {
      await start(more)
      expect((await cleanupOf(scene.cluster, [topic])).get(topic)).toMatchObject({
        isCompacted: false,
        hasRetention: true,
      })
      expect(output().includes('A transform replaces the key')).toBe('transforms' in more)
    },
    120_000,
  )

  test('it is not compacted if its key can be null', async () => {
    await db.query('ALTER TABLE t DROP CONSTRAINT t_pkey, ADD UNIQUE (n)')
    await start()
    expect((await cleanupOf(scene.cluster, [topic])).get(topic)?.isCompacted).toBe(false)
  }, 120_000)

  test('the task names missing permissions, and those of provisioning are enough', async () => {
    await using stack = new AsyncDisposableStack()
    const brokers = new InProcessCluster(`${scene.folder}/secure`, {
      ...saslSettings({ connect: 'secret' }),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    })
    await brokers.start(1)
    stack.defer(() => brokers.stop())
    const admin = stack.adopt(new Cluster({ bootstrap: brokers.address(1), login: ADMIN }), (own) =>
      own.close(),
    )
    const grant = (more?: Properties) =>
      createAcls(admin, aclsOf('connect', needsOf(name, 'source', keysOf(more)).grants))
    await grant({ 'drift.handling.mode': 'warn' })
    await start(
      {},
      {
        'bootstrap.servers': brokers.address(1),
        'security.protocol': 'SASL_PLAINTEXT',
        'sasl.mechanism': 'PLAIN',
        'sasl.jaas.config':
          'org.apache.kafka.common.security.plain.PlainLoginModule required username="connect" password="secret";',
      },
    )
    await says('DescribeConfigs and Delete')
    await grant()
    await snapshot(true)
    await emptied(admin)
    expect(await status()).not.toContain('keeps its older records')
    await rest.call('DELETE', `/connectors/${name}`)
  }, 120_000)
})
