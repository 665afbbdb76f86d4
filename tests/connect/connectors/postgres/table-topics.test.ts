/** A captured topic, read from its start, equals its table, or the task says that it does not. */
import type { Client } from 'pg'

import { createAcls } from '../../../../client/admin/acls.ts'
import {
  alterConfigs,
  Cluster,
  createPartitions,
  createTopics,
  deleteTopics,
  EARLIEST,
  listOffsets,
  Producer,
} from '../../../../client/api.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { cleanupOf } from '../../../../connect/tasks/topic-cleanup.ts'
import { needsOf } from '../../../../provision/plan/connect-rights.ts'
import { aclsOf } from '../../../../provision/users/rights.ts'
import { newestPostgres } from '../../../setup/newest-postgres.ts'
import { postgres } from '../../../setup/postgres.ts'
import { unpackFormerRelease } from '../../../support/former-release.ts'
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

  test('an update before a delete is marked if its topic gets the placeholder', async () => {
    await start({ 'topic.creation.default.retention.ms': '-1' })
    await db.query('UPDATE t SET n = 3; DELETE FROM t')
    await scene.values(topic, 4)
    expect(
      (await recordsOf(scene.bootstrap, topic)).map(
        ({ headers }) => headers[0]?.key === '__brokerkit.superseded',
      ),
    ).toEqual([false, true, false, false])
  }, 120_000)

  /** Makes the first call that the status advises. */
  async function confirm(words: string): Promise<void> {
    let call: string | undefined
    await waitUntil(
      async () => (call = new RegExp(`${words}.*?call POST (\\S+)`).exec(await status())?.[1]) !== undefined,
      words,
      PATIENCE_MS,
    )
    expect((await rest.call('POST', call!)).status).toBe(202)
  }
  /** The task delivers a new row, has no warning, and has neither deleted the first row nor written it as a new one. */
  async function expectToContinue(id: number): Promise<void> {
    await db.query(`INSERT INTO t VALUES (${id}, ${id})`)
    await waitUntil(
      async () => (await scene.values(topic)).join().includes(`"n":${id}`),
      `row ${id} arrives`,
      PATIENCE_MS,
    )
    await waitUntil(async () => !/warnings|trace/.test(await status()), 'the status is clean', PATIENCE_MS)
    const firsts = (await recordsOf(scene.bootstrap, topic)).filter(
      ({ value, headers }) => String(value).includes('"n":1,') && headers[0]?.key !== '__brokerkit.repeated',
    )
    expect(firsts.map(({ offset }) => offset)).toEqual([0])
  }
  async function whileStopped(work: () => Promise<unknown>): Promise<void> {
    await rest.call('PUT', `/connectors/${name}/stop`)
    await waitUntil(async () => (await status()) === '[]', 'the task has stopped', PATIENCE_MS)
    await work()
    await rest.call('PUT', `/connectors/${name}/resume`)
  }
  const PARTITIONED = `DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, n int, body text) PARTITION BY LIST (id);
    CREATE TABLE t0 PARTITION OF t FOR VALUES IN (0); CREATE TABLE t1 PARTITION OF t DEFAULT; INSERT INTO t VALUES (1, 1)`
  const ONLY_T = { 'table.include.list': 'public.t', 'publication.autocreate.mode': 'filtered' }

  test.each([
    [
      'ALTER TABLE t ALTER id TYPE varchar(20), ALTER price TYPE numeric(9, 3)',
      'other values in its key',
      'ALTER TABLE t ALTER id DROP DEFAULT, ALTER id TYPE varchar(9), ADD price numeric(9, 2)',
    ],
    [
      'ALTER TABLE t ALTER id DROP DEFAULT, ALTER id ADD GENERATED BY DEFAULT AS IDENTITY; VACUUM FULL t',
      'a new identity',
      '',
    ],
    ['VACUUM FULL t1', 'pg_repack', PARTITIONED],
  ])(
    'capture continues without a rebuild after %s',
    async (sql, words, setup) => {
      await db.query(setup)
      await start(ONLY_T)
      await whileStopped(async () => {
        for (const statement of sql.split(';')) await db.query(statement)
      })
      if (words !== 'a new identity') await confirm(words)
      else {
        await says(words)
        expect(await status()).not.toContain('FAILED')
        await rest.call('DELETE', `/connectors/${name}/warnings`)
      }
      await expectToContinue(2)
      expect(output()).not.toContain('Deleted the older records')
    },
    120_000,
  )

  test('a confirmation ends the warning of a new column, and writes no row', async () => {
    await start()
    await db.query('ALTER TABLE t ADD gone date')
    await confirm('has the new column gone')
    await waitUntil(async () => !/warnings/.test(await status()), 'the status is clean', PATIENCE_MS)
    await expectToContinue(2)
    expect(await scene.values(topic)).toHaveLength(2)
  }, 120_000)

  test('confirmations of a dropped partition and a moved topic outlast a rollback, and cover no later loss', async () => {
    await db.query(PARTITIONED)
    const worker = await scene.worker('distributed')
    rest = worker.rest
    await rest.put(name, keysOf({ ...ONLY_T, 'repeat.row.for.new.column': 'true' }))
    await scene.values(topic, 1)
    await db.query('DROP TABLE t0')
    await confirm('has lost a partition .t0.')
    await expectToContinue(2)
    // As after a move, the topic has the same records and another id.
    await whileStopped(async () => {
      const records = await recordsOf(scene.bootstrap, topic)
      await deleteTopics(scene.cluster, [topic])
      await createTopics(scene.cluster, [{ name: topic, configs: { 'cleanup.policy': 'compact' } }])
      const producer = new Producer(scene.cluster)
      await producer.sendAll(records.map(({ key, value }) => ({ topic, key, value })))
      await producer.close()
    })
    await confirm('may lack rows')
    await expectToContinue(3)
    await worker.stop()
    unpackFormerRelease(`${scene.folder}/release`, '0.5.0')
    const former = await scene.process(
      'distributed',
      { 'connector.isolation': 'none' },
      `${scene.folder}/release`,
    )
    rest = former.rest
    await expectToContinue(4)
    await former.stop()
    expect(former.output()).not.toMatch(/may lack rows|lost a partition/)
    rest = (await scene.worker('distributed')).rest
    await expectToContinue(5)
    await db.query('TRUNCATE t')
    await says('was truncated')
  }, 300_000)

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

  test('the advice leads through pg_upgrade without a rebuild', async () => {
    const newest = await newestPostgres.find()
    await start(ONLY_T)
    await whileStopped(async () => {
      await waitUntil(
        async () => (await server.query('SELECT FROM pg_replication_slots WHERE active')).length === 0,
        'the slot is free',
      )
      await server.query('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots')
      await server.upgrade(newest.available ? newest.value : programs)
    })
    db = await server.connect(name)
    await says('planned pg_upgrade')
    const [, sql, key, value] = /run (SELECT .*?) and set (\S+)=(\S+)/.exec(await status())!
    await db.query(sql!)
    await rest.put(name, keysOf({ ...ONLY_T, [key!]: value! }))
    await confirm('went through pg_upgrade')
    await expectToContinue(2)
    await rest.put(name, keysOf(ONLY_T))
    await expectToContinue(3)
    expect(output()).not.toContain('Deleted the older records')
  }, 300_000)
})
