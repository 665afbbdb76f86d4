/** With no option set, a TRUNCATE becomes a delete for each row. If rows may be left, the task says so. */
import { execa } from 'execa'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { isDeepStrictEqual } from 'node:util'

import type { Client } from 'pg'

import { createAcls } from '../../../../client/admin/acls.ts'
import { Cluster, deleteRecords, deleteTopics, Producer } from '../../../../client/api.ts'
import { INEXACT, TRUNCATED } from '../../../../common/change-headers.ts'
import { parseProperties } from '../../../../common/properties/properties-file.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { cleanupOf } from '../../../../connect/tasks/topic-cleanup.ts'
import { type Grant, needsOf } from '../../../../provision/plan/connect-rights.ts'
import { aclsOf } from '../../../../provision/users/rights.ts'
import { captured, KafkaStreams, StreamsBuilder } from '../../../../streams/api.ts'
import { runOurs } from '../../../cli/harness/in-process.ts'
import { readBack } from '../../../client/producer/read-back.ts'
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
const SINK = Object.fromEntries(
  parseProperties(
    /name=copy[^`]+/.exec(
      readFileSync(new URL('../../../../docs/connectors/jdbc.md', import.meta.url), 'utf8'),
    )![0],
  ),
)
const jaasOf = (user: string, password: string): string =>
  `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="${password}";`
const scene = new WorkerScene()

await describeWith(postgres, 'a TRUNCATE', (programs) => {
  let server: PostgresServer
  let db: Client
  let rest: RestClient
  let [name, topic, count] = ['', '', 0]

  const keysOf = (more: Properties = {}): Properties =>
    connectorOf(server, name, {
      'database.dbname': name,
      'table.include.list': 'public.t',
      'table.poll.interval.ms': '100',
      ...more,
    })
  const status = async (): Promise<string> => JSON.stringify(await rest.tasks(name))
  const says = (words: string): Promise<void> =>
    waitUntil(async () => (await status()).includes(words), `the status has "${words}"`, PATIENCE_MS)
  const stores = (text: string): Promise<void> =>
    waitUntil(
      async () => JSON.stringify(await rest.call('GET', `/connectors/${name}/offsets`)).includes(text),
      `the offsets have ${text}`,
      PATIENCE_MS,
    )
  async function start(more: Properties = {}, ofWorker: Properties = {}): Promise<void> {
    rest = (await scene.worker('standalone', ofWorker)).rest
    await rest.put(name, keysOf(more))
    await stores('"read":null')
  }
  async function confirm(): Promise<void> {
    expect((await rest.call('POST', /call POST (\S+confirm\S+)/.exec(await status())![1]!)).status).toBe(202)
    await waitUntil(
      async () => /^(?!.*warnings).*RUNNING/.test(await status()),
      'the warning ends',
      PATIENCE_MS,
    )
  }
  /** How many keys have a row, for a reader from the beginning. */
  async function liveKeys(): Promise<number> {
    const records = await recordsOf(scene.bootstrap, topic)
    const last = new Map(records.map(({ key, value }) => [key!.toString('hex'), value]))
    return [...last.values()].filter(Boolean).length
  }

  beforeAll(async () => void (server = await startPostgres(programs)), PATIENCE_MS)
  afterAll(() => server.stop())
  beforeEach(async () => {
    name = `shop${(count += 1)}`
    topic = `${name}.public.t`
    await server.query(`CREATE DATABASE ${name}`)
    db = await server.connect(name)
    await db.query('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1), (2, 2)')
  })
  afterEach(async () => {
    await db.end()
    await rest.call('DELETE', `/connectors/${name}`).catch(() => {})
    await server.query(
      'SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active',
    )
  })

  test('reaches a sink and a Streams table, also if the worker is killed', async () => {
    const quick = { 'session.timeout.ms': '3000', 'scheduled.rebalance.max.delay.ms': '0' }
    await db.query('CREATE SCHEMA copy; INSERT INTO t SELECT generate_series(3, 3000), 0')
    const first = await scene.process('distributed', quick)
    rest = first.rest
    await rest.put(name, keysOf({ 'topic.creation.default.partitions': '3' }))
    await scene.values(topic, 3000)
    await rest.put('copy', {
      ...SINK,
      'connection.url': `jdbc:postgresql://${server.host}:${server.port}/${name}?currentSchema=copy`,
      'connection.user': server.user,
      'connection.password': server.password,
      'topics.regex': topic,
      'transforms.table.regex': '.*[.](.*)',
    })
    const builder = new StreamsBuilder()
    builder.table(topic, captured({ store: 'rows' }))
    const streams = new KafkaStreams(builder.build(), {
      'application.id': name,
      'bootstrap.servers': scene.bootstrap,
      'state.dir': scene.folder,
    })
    scene.keep({ stop: () => streams.close() })
    await streams.start()
    async function expectEqual(): Promise<void> {
      const rowsOf = async (table: string): Promise<unknown[]> =>
        (await db.query(`SELECT * FROM ${table} ORDER BY id`)).rows
      const stored = (): unknown[] =>
        [...streams.store<number, object>('rows').all()]
          .sort((a, b) => a.key - b.key)
          .map(({ value }) => value)
      const rows = await rowsOf('public.t')
      await waitUntil(
        async () =>
          isDeepStrictEqual(await rowsOf('copy.t').catch(() => []), rows) &&
          isDeepStrictEqual(stored(), rows),
        'both copies equal the table',
        PATIENCE_MS,
      )
    }
    await expectEqual()

    await db.query(
      'INSERT INTO t VALUES (0, 0); DELETE FROM t WHERE id = 1; TRUNCATE t; INSERT INTO t VALUES (2, 7), (5000, 7)',
    )
    await scene.values(topic, 3010)
    await first.stop('SIGKILL')
    rest = (await scene.process('distributed', quick)).rest
    await expectEqual()
    await db.query('TRUNCATE t; INSERT INTO t VALUES (1, 8)')
    await expectEqual()

    const deletes = (await scene.values(topic)).filter((value) => value.includes('"op":"d"'))
    expect(deletes).toHaveLength(3001 + 2)
    expect(await status()).not.toMatch(/warnings|trace/)
    expect((await cleanupOf(scene.cluster, [topic])).get(topic)?.isCompacted).toBe(false)
    await rest.call('DELETE', '/connectors/copy')
  }, 300_000)

  test('gives deletes that name their unknown fields, and do not reveal a masked key', async () => {
    await db.query(
      `DROP TABLE t; CREATE TABLE t (id int, mail text, n int, PRIMARY KEY (id, mail)); INSERT INTO t VALUES (1, 'ann', 1)`,
    )
    await start({ 'column.mask.with.2.chars': 'public.t.mail' })
    await db.query('TRUNCATE t')
    const [, deleted, tombstone] = await scene.values(topic, 3)
    expect([JSON.parse(deleted!).payload.before, tombstone]).toEqual([{ id: 1, mail: '**', n: null }, 'null'])
    const { headers } = (await recordsOf(scene.bootstrap, topic))[1]!
    expect(String(headers.find(({ key }) => key === INEXACT)!.value)).toBe('["mail","n"]')
  }, 120_000)

  test.each<[string, Properties]>([
    ['Avro', { 'key.converter': 'AvroConverter' }],
    ['JSON without schemas', { 'key.converter': 'JsonConverter', 'key.converter.schemas.enable': 'false' }],
    [
      'unwrapped rows and keys',
      {
        transforms: 'row,key',
        'transforms.row.type': 'ExtractNewRecordState',
        'transforms.key.type': 'org.apache.kafka.connect.transforms.ExtractField$Key',
        'transforms.key.field': 'id',
      },
    ],
  ])(
    'deletes the rows with %s',
    async (form, more) => {
      await db.query('ALTER TABLE t ALTER id TYPE bigint; UPDATE t SET id = 9007199254740993 WHERE id = 2')
      const registry = form === 'Avro' && scene.keep(await startTestRegistry(scene.bootstrap))
      await start({ ...more, ...(registry && { 'key.converter.schema.registry.url': registry.url }) })
      await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 33)')
      await waitUntil(
        async () => (await scene.values(topic)).join().includes('"n":33'),
        'the new row arrives',
        PATIENCE_MS,
      )
      expect([await liveKeys(), await status()]).toEqual([1, expect.not.stringMatching(/warnings|trace/)])
    },
    120_000,
  )

  /** The task sees the table only after all of the SQL. */
  async function withNewTable(sql: string): Promise<void> {
    await db.query('DROP TABLE t; CREATE TABLE first (id int PRIMARY KEY); INSERT INTO first VALUES (0)')
    await start({ 'table.include.list': 'public.first,public.t', 'publish.via.partition.root': 'true' })
    await db.query(sql)
  }

  test.each([
    ['', 'TRUNCATE t', 'c1,c2,d1,d2,c3'],
    ['PARTITION BY LIST (id)', 'TRUNCATE t', 'c1,c2,d1,d2,c3'],
    ['PARTITION BY LIST (id)', 'TRUNCATE t1', 'c1,c2,d1,d2,c3,r2,r3'],
  ])(
    'of a new table %s leaves its early rows their events: %s',
    async (partitioning, sql, events) => {
      const partitions =
        'CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); CREATE TABLE t2 PARTITION OF t DEFAULT'
      await withNewTable(`CREATE TABLE t (id int PRIMARY KEY) ${partitioning}; ${partitioning && partitions};
        INSERT INTO t VALUES (1), (2); ${sql}; INSERT INTO t VALUES (3)`)
      const seen = async (): Promise<string> =>
        (await scene.values(topic, 1))
          .flatMap((value) => JSON.parse(value)?.payload ?? [])
          .map(({ op, before, after }) => op + (after ?? before).id)
          .join()
      await waitUntil(
        async () => (await seen()).endsWith(events.slice(-2)),
        'the last event is there',
        PATIENCE_MS,
      )
      expect([await seen(), await status()]).toEqual([events, expect.not.stringMatching(/warnings|trace/)])
    },
    120_000,
  )

  test('needs only the records since the last one', async () => {
    await start({ 'tombstones.on.delete': 'false' })
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 3)')
    await scene.values(topic, 5)
    await deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 3 }])
    await db.query('TRUNCATE t; INSERT INTO t VALUES (4, 4)')
    const operations = (await scene.values(topic, 4)).map((value) => /"op":"(.)"/.exec(value)![1])
    expect([operations.join(), await status()]).toEqual([
      'd,c,d,c',
      expect.not.stringMatching(/warnings|trace/),
    ])
  }, 120_000)

  test.each<[string, () => Promise<unknown>, number]>([
    ['had lost older records', () => deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 1 }]), 1],
    ['had lost older records', () => deleteTopics(scene.cluster, [topic]), 1],
    [
      'keys that the task cannot write again',
      async () => {
        const producer = new Producer(scene.cluster)
        await producer.send({ topic, key: 'foreign', value: 'row' })
        await producer.close()
      },
      2,
    ],
  ])(
    'warns if the topic %s, and capture continues',
    async (words, harm, left) => {
      await start()
      await stores('"partitions":1')
      await harm()
      await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 33)')
      await says(words)
      await waitUntil(
        async () => (await scene.values(topic)).join().includes('"n":33'),
        'the new row arrives',
        PATIENCE_MS,
      )
      expect(await liveKeys()).toBe(left)
      expect((await recordsOf(scene.bootstrap, topic)).at(-1)!.headers[0]!.key).toBe(TRUNCATED)
      await confirm()
    },
    120_000,
  )

  test.each<[string, string, Properties]>([
    ['a table without a key', 'ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL', {}],
    [
      'a router',
      'SELECT',
      {
        transforms: 'to',
        'transforms.to.type': 'RegexRouter',
        'transforms.to.regex': '.*',
        'transforms.to.replacement': 'all',
      },
    ],
  ])(
    'warns with %s',
    async (_, sql, more) => {
      await db.query(sql)
      await start(more)
      await db.query('TRUNCATE t')
      await says('public.t was truncated, so')
      expect(await status()).toContain('RUNNING')
    },
    120_000,
  )

  const sinkOf = (more: Properties): Properties => ({
    ...SINK,
    name: `copy-${name}`,
    'connection.url': `jdbc:postgresql://${server.host}:${server.port}/${name}?currentSchema=copy`,
    'connection.user': server.user,
    'connection.password': server.password,
    'topics.regex': `${topic}.*`,
    'transforms.table.regex': '.*',
    'transforms.table.replacement': 't',
    ...more,
  })
  const copyHas = (ids: string): Promise<void> =>
    waitUntil(
      async () =>
        (await db.query('SELECT id FROM copy.t ORDER BY id').catch(() => ({ rows: [] }))).rows
          .map(({ id }: { id: number }) => id)
          .join() === ids,
      `the copy has the rows ${ids}`,
      PATIENCE_MS,
    )
  const ROUTER = {
    transforms: 'to',
    'transforms.to.type': 'RegexRouter',
    'transforms.to.regex': '(.+)',
    'transforms.to.replacement': '$1.routed',
  }

  test.each<[string, string, Properties, Properties]>([
    ['retention', 'SELECT', {}, {}],
    [
      'retention behind an unwrapping source',
      'SELECT',
      { transforms: 'row', 'transforms.row.type': 'ExtractNewRecordState' },
      { transforms: 'table' },
    ],
    [
      'a router to a compacted topic',
      'SELECT',
      { ...ROUTER, 'topic.creation.default.cleanup.policy': 'compact' },
      {},
    ],
  ])(
    'that leaves rows because of %s stops a sink without a later event, and its advice makes the copy right',
    async (cause, sql, ofSource, ofSink) => {
      const sink = `copy-${name}`
      await db.query(`CREATE SCHEMA copy; ${sql}`)
      await start(ofSource)
      await rest.put(sink, sinkOf(ofSink))
      await copyHas('1,2')
      if (cause.startsWith('retention'))
        await deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 2 }])
      await db.query('TRUNCATE t')
      const { trace } = (await rest.until(sink, 'FAILED'))[0]!
      const [, entry] = /add (\S+) to the connector's accept.truncations.*first delete all rows/.exec(trace!)!
      await db.query('INSERT INTO t VALUES (3, 3); DELETE FROM copy.t')
      await rest.put(sink, sinkOf({ ...ofSink, 'accept.truncations': entry! }))
      await copyHas('3')
      expect(await status()).toContain('RUNNING')
      await rest.call('DELETE', `/connectors/${sink}`)
    },
    120_000,
  )

  test('of a table without a key writes no tombstone, and stops a sink at the next event, with advice that works', async () => {
    const sink = `copy-${name}`
    const ofSink = { 'insert.mode': 'insert', 'pk.mode': 'none', 'delete.enabled': 'false' }
    await db.query('CREATE SCHEMA copy; ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL')
    await start()
    await rest.put(sink, sinkOf(ofSink))
    await copyHas('1,2')
    await db.query('TRUNCATE t')
    await says('was truncated')
    await db.query('INSERT INTO t VALUES (3, 3)')
    const { trace } = (await rest.until(sink, 'FAILED'))[0]!
    await copyHas('1,2')
    expect((await recordsOf(scene.bootstrap, topic)).map(({ value }) => value === null)).toEqual([
      false,
      false,
      false,
    ])
    expect(await status()).not.toContain('cleanup.policy')
    const [, entry] = /add (\S+) to the connector's accept.truncations.*wait until the sink has no lag/.exec(
      trace!,
    )!
    await rest.put(sink, sinkOf({ ...ofSink, 'accept.truncations': entry! }))
    await copyHas('1,2,3')
    await db.query('DELETE FROM copy.t')
    await rest.call('POST', `/connectors/${name}/snapshot?table=public.t`)
    await copyHas('3')
    await rest.call('DELETE', `/connectors/${sink}`)
  }, 120_000)

  test('of a new table without a key stops a sink before the later rows', async () => {
    const sink = `copy-${name}`
    await withNewTable(`CREATE SCHEMA copy; CREATE TABLE t (id int); ALTER TABLE t REPLICA IDENTITY FULL;
      TRUNCATE t; INSERT INTO t VALUES (1), (2); TRUNCATE t; INSERT INTO t VALUES (3)`)
    await scene.values(topic, 1)
    await rest.put(sink, sinkOf({ 'insert.mode': 'insert', 'pk.mode': 'none', 'delete.enabled': 'false' }))
    expect((await rest.until(sink, 'FAILED'))[0]!.trace).toContain('accept.truncations')
    await copyHas('1,2')
    await rest.call('DELETE', `/connectors/${sink}`)
  }, 120_000)

  test('of a table that only a transform gives a key stops an HTTP sink that deletes, and its advice lets it continue', async () => {
    const [sink, bodies] = [`copy-${name}`, [] as string[]]
    await using endpoint = createServer((request, response) => {
      void text(request).then((body) => bodies.push(body) && response.end())
    }).listen(0, '127.0.0.1')
    await db.query('ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL')
    await start({
      transforms: 'row,key',
      'transforms.row.type': 'ExtractNewRecordState',
      'transforms.key.type': 'ValueToKey',
      'transforms.key.fields': 'id',
    })
    const keys = {
      'connector.class': 'io.confluent.connect.http.HttpSinkConnector',
      topics: topic,
      'http.api.url': `http://127.0.0.1:${(endpoint.address() as AddressInfo).port}/rows`,
      'request.body.format': 'json',
      'behavior.on.null.values': 'delete',
    }
    await rest.put(sink, keys)
    await waitUntil(() => bodies.length === 2, 'the endpoint has both rows', PATIENCE_MS)
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 33)')
    const { trace } = (await rest.until(sink, 'FAILED'))[0]!
    expect(bodies).toHaveLength(2)
    await rest.put(sink, { ...keys, 'accept.truncations': /add (\S+) to the/.exec(trace!)![1]! })
    await waitUntil(() => bodies.slice(2).join().includes('33'), 'the endpoint has the new row', PATIENCE_MS)
    await rest.call('DELETE', `/connectors/${sink}`)
  }, 120_000)

  test('a compacted topic that refuses the events of a table without a key gets advice', async () => {
    await db.query('ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL')
    rest = (await scene.worker('standalone')).rest
    await rest.put(name, keysOf({ 'topic.creation.default.cleanup.policy': 'compact' }))
    const { trace } = (await rest.until(name, 'FAILED'))[0]!
    const [, words] = /run kafka-configs (.*), and restart the task/.exec(trace!)!
    await execa('bin/kafka-configs.sh', words!.replace('BROKER', scene.bootstrap).split(' '))
    await rest.call('POST', `/connectors/${name}/tasks/0/restart`)
    // A standalone worker may write a row twice if the task restarts.
    expect((await scene.values(topic, 2)).slice(0, 2)).toEqual(
      Array(2).fill(expect.stringContaining('"op":"r"')),
    )
  }, 120_000)

  test('that leaves rows stops no sink that keeps a history, and gives it no record', async () => {
    await db.query('CREATE SCHEMA copy')
    await start()
    await rest.put(
      `copy-${name}`,
      sinkOf({ 'delete.enabled': 'false', 'insert.mode': 'insert', 'pk.mode': 'none' }),
    )
    await copyHas('1,2')
    await deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 2 }])
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 3)')
    await copyHas('1,2,3')
    expect(JSON.stringify(await rest.tasks(`copy-${name}`))).not.toMatch(/trace|bad-records/)
    await rest.call('DELETE', `/connectors/copy-${name}`)
  }, 120_000)

  test('whose announcement a compacted topic refuses does not stop capture', async () => {
    await db.query('ALTER TABLE t ALTER id TYPE numeric(5)')
    await start({ ...ROUTER, 'topic.creation.default.cleanup.policy': 'compact' })
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 33)')
    expect((await scene.values(`${topic}.routed`, 3))[2]).toContain('"n":33')
  }, 120_000)

  /** Starts a broker with ACLs. Returns its administrator, and the worker's settings for the user `connect`. */
  async function startSecure(stack: AsyncDisposableStack) {
    const brokers = new InProcessCluster(`${scene.folder}/secure`, {
      ...saslSettings({ connect: 'secret' }),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    })
    await brokers.start(1)
    stack.defer(() => brokers.stop())
    const admin = stack.adopt(new Cluster({ bootstrap: brokers.address(1), login: ADMIN }), (own) =>
      own.close(),
    )
    const ofWorker = {
      'bootstrap.servers': brokers.address(1),
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': 'PLAIN',
      'sasl.jaas.config': jaasOf('connect', 'secret'),
    }
    return { admin, ofWorker }
  }

  test('without Read, the first advice names all permissions that the right topic takes', async () => {
    await using stack = new AsyncDisposableStack()
    const { admin, ofWorker } = await startSecure(stack)
    const { grants } = needsOf(name, 'source', keysOf({ 'drift.handling.mode': 'warn' }))
    await createAcls(admin, aclsOf('connect', grants))
    await start({}, ofWorker)
    await db.query('TRUNCATE t; INSERT INTO t VALUES (3, 3)')
    await says('was truncated')
    const advice = await status()
    for (const [, words, on] of advice.matchAll(/Kafka user ([\w ]+?) on the topic ([\w.]*\w)/g))
      await createAcls(
        admin,
        aclsOf(
          'connect',
          words!
            .match(/[A-Z]\w+/g)!
            .map((word) => [word.replace(/^./, (it) => it.toLowerCase()), 'Topic', on] as Grant),
        ),
      )
    const config = `${scene.folder}/admin.properties`
    writeFileSync(
      config,
      `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${jaasOf(ADMIN.user, ADMIN.password)}`,
    )
    const command = /Run (kafka-configs .*?')\./
      .exec(advice)![1]!
      .replace('BROKER', ofWorker['bootstrap.servers'])
    expect((await runOurs(`${command} --command-config ${config}`)).code).toBe(0)
    await rest.call('POST', /call POST (\S+emptied=true)/.exec(advice)![1]!)
    const rows = async (): Promise<string[]> =>
      (await readBack(admin, topic)).map(
        ({ value }) => /"after":{"id":(\d+).*"op":"(.)"/.exec(String(value))?.slice(1).join() ?? '',
      )
    await waitUntil(async () => (await rows()).includes('3,r'), 'the snapshot is there', PATIENCE_MS)
    expect((await rows()).filter((row) => !row.startsWith('3,'))).toEqual([])
    await waitUntil(async () => !/warnings|trace/.test(await status()), 'the status is clean', PATIENCE_MS)
    await rest.call('DELETE', `/connectors/${name}`)
  }, 120_000)

  test('names a missing permission, and those of provisioning are enough', async () => {
    await using stack = new AsyncDisposableStack()
    const { admin, ofWorker } = await startSecure(stack)
    const without = needsOf(name, 'source', keysOf({ 'drift.handling.mode': 'warn' })).grants
    await createAcls(
      admin,
      aclsOf(
        'connect',
        without.filter(([, , one]) => one !== `set-aside.${name}`),
      ),
    )
    const scratch = 'CREATE TABLE u AS SELECT 1; DROP TABLE u; SELECT pg_stat_force_next_flush()'
    await start({ 'table.include.list': 'public.t,public.u' }, ofWorker)
    await db.query('TRUNCATE t')
    await says(`Read on the topic ${topic}`)
    await confirm()
    await db.query(scratch)
    await says(`in the topic set-aside.${name}: the connector's Kafka user needs Create and Write on it.`)
    await rest.call('DELETE', `/connectors/${name}/warnings`)
    await waitUntil(async () => !(await status()).includes('warnings'), 'the warning ends', PATIENCE_MS)
    await createAcls(admin, aclsOf('connect', needsOf(name, 'source', keysOf()).grants))
    await db.query('TRUNCATE t')
    await stores('[7]')
    expect(await status()).not.toMatch(/warnings|trace/)
    // A task reports one kind of loss only once a minute.
    await rest.call('POST', `/connectors/${name}/tasks/0/restart`)
    await db.query(scratch)
    await says(`They are in the topic set-aside.${name}.`)
    await rest.call('DELETE', `/connectors/${name}`)
  }, 120_000)
})
