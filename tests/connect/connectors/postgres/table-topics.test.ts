/** A captured topic, read from its start, equals its table, or the task says that it does not. */
import { inspect } from 'node:util'

import type { Client } from 'pg'

import { createAcls } from '../../../../client/admin/acls.ts'
import {
  Cluster,
  createPartitions,
  createTopics,
  deleteRecords,
  deleteTopics,
  EARLIEST,
  LATEST,
  listOffsets,
  Producer,
} from '../../../../client/api.ts'
import { TRUNCATED } from '../../../../common/change-headers.ts'
import { defineSink } from '../../../../connect/api.ts'
import type { Position } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { cleanupOf } from '../../../../connect/tasks/topic-cleanup.ts'
import { needsOf } from '../../../../provision/plan/connect-rights.ts'
import { aclsOf } from '../../../../provision/users/rights.ts'
import { runOurs } from '../../../cli/harness/in-process.ts'
import { readBack } from '../../../client/producer/read-back.ts'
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
/** The values that the sink `Copy` has got. */
const copied: string[] = []
const copy = defineSink({
  name: 'Copy',
  open: () => ({
    needsWholeTopics: true,
    assigned: async () => [],
    write: async (records) => void copied.push(...records.map(({ value }) => inspect(value, { depth: 1 }))),
  }),
})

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
    const worker = await scene.worker('standalone', { 'task.restart.backoff.max.ms': '2000', ...ofWorker }, [
      copy,
    ])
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

  test('by default, more partitions stop the task until the table is confirmed', async () => {
    await start({ 'drift.handling.mode': 'reread' })
    await waitUntil(
      async () =>
        JSON.stringify(await rest.call('GET', `/connectors/${name}/offsets`)).includes('"partitions":1'),
      'the task knows the topic',
    )
    await createPartitions(scene.cluster, [{ name: topic, count: 2 }])
    await says('FAILED')
    await db.query('UPDATE t SET n = 2')
    await follow('got more partitions.*?no lag')
    expect((await scene.values(topic, 2)).join()).toContain('"n":2')
  }, 120_000)

  test('with warn, the advice after a TRUNCATE removes the old rows from the topic', async () => {
    await start({ 'drift.handling.mode': 'warn' })
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3)')
    await scene.values(topic, 2)
    const headers = (await readBack(scene.cluster, topic)).map((record) =>
      record.headers.some(({ key }) => key === TRUNCATED),
    )
    expect(headers).toEqual([false, true])
    await says('first convert it')
    const command = /Run (kafka-configs .*?')\./.exec(await status())![1]!
    expect((await runOurs(command.replace('BROKER', scene.bootstrap))).code).toBe(0)
    await follow('was truncated.*?empty the copies')
    await emptied()
    expect(await scene.values(topic, 1)).toEqual([expect.stringContaining('"id":3')])
  }, 120_000)

  test('it is compacted, gets whole rows, and loses truncated rows', async () => {
    await start()
    expect((await cleanupOf(scene.cluster, [topic])).get(topic)).toMatchObject({
      isCompacted: true,
      hasRetention: false,
    })
    await db.query('UPDATE t SET n = 2')
    expect((await scene.values(topic, 2))[1]).toContain('x'.repeat(6000))
    expect(await status()).not.toContain('warnings')
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3)')
    await follow('was truncated.*?empty the copies')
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
      await db.query('ALTER TABLE t ALTER id TYPE smallint')
      await says('has another key now')
      await snapshot(true)
      await emptied()
      expect(await keys(1)).toBe(1)
      await rest.until(name, 'RUNNING')
      await db.query(
        'ALTER TABLE t ALTER id TYPE bigint; INSERT INTO t VALUES (5000000000); UPDATE t SET n = 3',
      )
      expect([await keys(4), await status()]).toEqual([2, expect.not.stringMatching(/warnings|trace/)])
    },
    120_000,
  )

  test('a narrower key is the same key in JSON without schemas, and a lost key stops the task', async () => {
    await start({ 'key.converter': 'JsonConverter', 'key.converter.schemas.enable': 'false' })
    await db.query('ALTER TABLE t ALTER id TYPE smallint')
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
    const command = /keeps its older records.*?Run (kafka-configs .*?')\./.exec(await status())![1]!
    expect((await runOurs(command.replace('BROKER', scene.bootstrap))).code).toBe(0)
    await says('may lack rows')
    await snapshot(false)
    await scene.values(topic, 3)
    await follow('may lack rows.*?Otherwise')
    await emptied()
    await waitUntil(
      async () => !/may lack rows|Retention/.test(await status()),
      'the warning ends',
      PATIENCE_MS,
    )
  }, 120_000)

  test('both fixes of a topic with retention end its warning', async () => {
    await createTopics(scene.cluster, [{ name: topic }])
    await start()
    await says('Retention deletes old records')
    const [, key, value, command, call] =
      /logs of events, set (\S+)=(\w+).*?Run (kafka-configs .*?')\..*?call POST (\S+)/.exec(await status())!
    await rest.put(name, keysOf({ [key!]: value! }))
    await expectToContinue(2)
    await rest.put(name, keysOf())
    await says('Retention deletes old records')
    expect((await runOurs(command!.replace('BROKER', scene.bootstrap))).code).toBe(0)
    await rest.call('POST', call!)
    await emptied()
    expect(await scene.values(topic, 2)).toHaveLength(2)
    await waitUntil(async () => !/warnings|trace/.test(await status()), 'the status is clean', PATIENCE_MS)
  }, 120_000)

  test.each<Properties>([
    { 'drift.handling.mode': 'reread' },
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

  test('an update before a delete that a compacted topic misses causes a warning, and its advice keeps the next one', async () => {
    await start()
    await db.query(`UPDATE t SET n = 3; DELETE FROM t; INSERT INTO t VALUES (2, 2, repeat('x', 6000))`)
    expect((await scene.values(topic, 4)).join()).not.toContain('__debezium_unavailable_value')
    await says('lacks an update of public.t')
    const text = (await status()).replaceAll('\\"', '"')
    await db.query(/ALTER TABLE .*? FULL/.exec(text)![0])
    await rest.call('DELETE', /call DELETE (\S+)/.exec(text)![1]!)
    await db.query('UPDATE t SET n = 4; DELETE FROM t')
    expect((await scene.values(topic, 7))[4]).toContain(`"n":4,"body":"${'x'.repeat(6000)}`)
    await waitUntil(async () => !/warnings|trace/.test(await status()), 'the status is clean', PATIENCE_MS)
  }, 120_000)

  /** Makes the first call that the status advises after these words. */
  async function follow(words: string): Promise<void> {
    let call: string | undefined
    await waitUntil(
      async () => (call = new RegExp(`${words}.*?call POST (\\S+)`).exec(await status())?.[1]) !== undefined,
      words,
      PATIENCE_MS,
    )
    expect((await rest.call('POST', withNames(call!))).status).toBe(202)
  }
  const withNames = (call: string): string => call.replace('SOURCE', name).replace('SCHEMA.TABLE', 'public.t')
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
  /** Changes arrive before the confirmation too. */
  async function confirmWhileRunning(words: string): Promise<void> {
    await says(words)
    expect(await status()).not.toContain('FAILED')
    await db.query('INSERT INTO t VALUES (77, 77)')
    await waitUntil(
      async () => (await scene.values(topic)).join().includes('"n":77'),
      'a row arrives',
      PATIENCE_MS,
    )
    await follow(words)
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
      'other values in its key',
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
      await confirmWhileRunning(words)
      await expectToContinue(2)
      // A reader of events would count a repeated row. Only new values are a reason for one.
      expect(output().includes('incremental snapshot')).toBe(sql.includes('price'))
      expect(output()).not.toContain('Deleted the older records')
    },
    120_000,
  )

  test('a confirmation ends the warning of a new column, and writes no row', async () => {
    await start()
    await db.query('ALTER TABLE t ADD gone date')
    await follow('has the new column gone')
    await waitUntil(async () => !/warnings/.test(await status()), 'the status is clean', PATIENCE_MS)
    await expectToContinue(2)
    expect(await scene.values(topic)).toHaveLength(2)
  }, 120_000)

  test.each([
    ['ALTER TABLE t ALTER id TYPE int USING id + 10', 'other values in its key', '', '"id":11'],
    ['INSERT INTO t VALUES (0); TRUNCATE t1', 'was truncated, or rewritten', PARTITIONED, '"id":0'],
    ['INSERT INTO t VALUES (0); DROP TABLE t1', 'lost a partition', PARTITIONED, '"id":0'],
  ])(
    'the second advice makes the topic right after %s',
    async (sql, words, setup, row) => {
      await db.query(setup)
      await start(ONLY_T)
      await db.query(sql)
      await follow(`${words}.*?empty the copies`)
      await emptied()
      await waitUntil(async () => !/warnings|trace/.test(await status()), 'the status is clean', PATIENCE_MS)
      expect(await scene.values(topic, 1)).toEqual([expect.stringContaining(row)])
    },
    120_000,
  )

  test('a failed task continues after its confirmation, and the topic keeps the rows', async () => {
    await start()
    await db.query('TRUNCATE t')
    await follow('was truncated')
    await expectToContinue(2)
    expect(output()).not.toContain('Deleted the older records')
  }, 120_000)

  test.each(['has no offset, but the topic', 'has no information about the tables', 'was UNLOGGED'])(
    'the advice of "%s" removes a row that has gone without an event',
    async (words) => {
      await db.query('INSERT INTO t VALUES (2, 2)')
      await start({ 'publication.autocreate.mode': 'all_tables' })
      await whileStopped(async () => {
        await db.query('ALTER TABLE t SET UNLOGGED; DELETE FROM t WHERE id = 1; ALTER TABLE t SET LOGGED')
        const path = `/connectors/${name}/offsets`
        const { offsets } = (await rest.call<{ offsets: Position[] }>('GET', path)).body
        const { partition, offset } = offsets.find((one) => 'tables_epoch' in one.offset)!
        const { tables_epoch: _, ...ofDebezium } = offset
        if (words.includes('no offset')) await rest.call('DELETE', path)
        if (words.includes('no information'))
          await rest.call('PATCH', path, { offsets: [{ partition, offset: ofDebezium }] })
      })
      // The task knows its topic from the first record on.
      if (!words.includes('UNLOGGED')) await scene.values(topic, 3)
      await follow(`${words}.*?empty the copies`)
      await emptied()
      expect(await scene.values(topic, 1)).toEqual([expect.stringContaining('"id":2')])
    },
    120_000,
  )

  test.each(['Retention or a restore', 'has read .* before', 'was deleted. If it had'])(
    'a sink gets a missed row by the advice of "%s"',
    async (words) => {
      if (words.includes('was deleted')) await db.query('UPDATE t SET n = 22')
      await start()
      const sink = `${name}-copy`
      copied.length = 0
      await rest.put(sink, {
        'connector.class': 'Copy',
        topics: topic,
        'consumer.override.metadata.max.age.ms': '100',
      })
      const hasRead = async () =>
        JSON.stringify(await rest.call('GET', `/connectors/${sink}/topics`)).includes(topic)
      await waitUntil(hasRead, 'the sink has read the topic', PATIENCE_MS)
      // Only a running task sees the deletion itself. This sink then has nothing unread, so its copy is emptied instead.
      if (words.includes('was deleted')) copied.length = 0
      else {
        await rest.call('PUT', `/connectors/${sink}/stop`)
        await rest.until(sink)
        await db.query('UPDATE t SET n = 22')
        await scene.values(topic, 2)
      }
      if (words.includes('Retention'))
        await deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 2 }])
      else await deleteTopics(scene.cluster, [topic])
      await rest.call('PUT', `/connectors/${sink}/resume`)
      const advice = new RegExp(`${words}.*?POST (\\S+)\\)`)
      await waitUntil(() => advice.test(output()), 'the sink warns', PATIENCE_MS)
      await rest.call('POST', withNames(advice.exec(output())![1]!))
      await waitUntil(
        () => copied.some((value) => value.includes('n: 22')),
        'the sink has the row',
        PATIENCE_MS,
      )
      expect(output()).not.toContain('Deleted the older records')
    },
    120_000,
  )

  test('confirmations of a dropped partition and a moved topic outlast a rollback, and cover no later loss', async () => {
    await db.query(PARTITIONED)
    const worker = await scene.worker('distributed')
    rest = worker.rest
    await rest.put(name, keysOf({ ...ONLY_T, 'repeat.row.for.new.column': 'true' }))
    await scene.values(topic, 1)
    await db.query('DROP TABLE t0')
    await confirmWhileRunning('has lost a partition')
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
    await follow('may lack rows')
    await expectToContinue(3)
    await worker.stop()
    unpackFormerRelease(`${scene.folder}/release`)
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
    await start({ 'publication.autocreate.mode': 'all_tables' })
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
    await snapshot(true)
    await says('as an administrator')
    expect((await rest.call('DELETE', /call DELETE (\S+)/.exec(await status())![1]!)).status).toBe(204)
    const offsetAt = async (timestamp: number) =>
      (await listOffsets(admin, [{ topic, partition: 0, timestamp }])).map(
        (one) => !one.error && one.offset,
      )[0]
    await whileStopped(async () => {
      await deleteRecords(admin, [{ topic, partition: 0, offset: -1 }])
      await snapshot(true)
    })
    await waitUntil(
      async () => (await offsetAt(LATEST)) !== (await offsetAt(EARLIEST)),
      'the rows are back',
      PATIENCE_MS,
    )
    expect(await status()).not.toContain('older records')
    await grant()
    const formerStart = await offsetAt(EARLIEST)
    await snapshot(true)
    await waitUntil(
      async () => (await offsetAt(EARLIEST)) !== formerStart,
      'the task has emptied it',
      PATIENCE_MS,
    )
    await waitUntil(async () => !/warnings|trace/.test(await status()), 'the status is clean', PATIENCE_MS)
    await rest.call('DELETE', `/connectors/${name}`)
  }, 120_000)

  test('the advice leads through pg_upgrade without a rebuild', async () => {
    const newest = await newestPostgres.find()
    await db.query(`${PARTITIONED}; ALTER TABLE t ADD twice int GENERATED ALWAYS AS (2 * n) STORED`)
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
    // Only the major version shows an upgrade.
    await (newest.available ? confirmWhileRunning : follow)('went through pg_upgrade')
    await expectToContinue(2)
    if (newest.available) expect(await scene.values(topic)).toHaveLength(3)
    await rest.put(name, keysOf(ONLY_T))
    await expectToContinue(3)
    expect(output()).not.toContain('Deleted the older records')
  }, 300_000)
})
