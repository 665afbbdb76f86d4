/** With no option set, the folded topic equals the table through updates, migrations and kills. */
import { isDeepStrictEqual } from 'node:util'

import { cleanupOf } from '../../../../connect/tasks/topic-cleanup.ts'
import { postgres } from '../../../setup/postgres.ts'
import { unpackFormerRelease } from '../../../support/former-release.ts'
import { startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { randomFrom } from '../../../support/seeded-random.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import type { RestClient } from '../../support/rest-client.ts'
import { WorkerScene } from '../../support/worker-scene.ts'
import { connectorOf } from './scenario.ts'
import { readTopics } from './topic-reader.ts'

const TOPIC = 'shop.public.t'
const PATIENCE_MS = 120_000
const scene = new WorkerScene()

await describeWith(postgres, 'change capture without options', (programs) => {
  test('the folded topic equals the table, and stays a log of events', async () => {
    const server = scene.keep(await startPostgres(programs))
    await server.query(`CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 10, body text, twice int GENERATED ALWAYS AS (2 * id) STORED);
      ALTER TABLE t ALTER body SET STORAGE EXTERNAL; INSERT INTO t SELECT id, NULL, repeat(md5(id::text), 80) FROM generate_series(1, 60) id;
      CREATE TABLE log AS SELECT 1 AS n`)
    const folded = new Map<number, object>()
    let placeholders = 0
    const stop = readTopics(scene.bootstrap, /shop\.public\.t/, ({ key, value }) => {
      const { id } = (JSON.parse(key!) as { payload: { id: number } }).payload
      const row = value && (JSON.parse(value) as { payload: { after: object | null } }).payload.after
      if (row) folded.set(id, row)
      else folded.delete(id)
      if (value?.includes('unavailable_value')) placeholders += 1
    })
    scene.keep({ stop })

    const random = randomFrom(7)
    async function write(): Promise<void> {
      for (let step = 0; step < 100; step += 1) {
        const id = 1 + Math.floor(random() * 80)
        const changes = [
          `INSERT INTO t (id, body) VALUES (${id}, repeat(md5('${step}'), 80)) ON CONFLICT (id) DO UPDATE SET body = excluded.body`,
          `UPDATE t SET n = ${step} WHERE id = ${id}`,
          `UPDATE t SET n = NULL WHERE id = ${id}; UPDATE log SET n = ${step}`,
          `UPDATE t SET id = (SELECT max(id) + 100 FROM t) WHERE id = ${id}`,
          `UPDATE t SET n = 0 WHERE id = ${id}; DELETE FROM t WHERE id = ${id}`,
        ]
        await server.query(changes[Math.floor(random() * changes.length)]!)
      }
    }
    async function expectEqual(): Promise<void> {
      const table = await server.query('SELECT * FROM t ORDER BY id')
      const rows = (): object[] => [...folded].sort(([a], [b]) => a - b).map(([, row]) => row)
      await waitUntil(
        () => isDeepStrictEqual(rows(), table),
        'the topic equals the table',
        PATIENCE_MS,
      ).catch(() => {})
      expect(rows()).toEqual(table)
    }

    // These two only shorten the wait after a kill.
    const quick = { 'session.timeout.ms': '3000', 'scheduled.rebalance.max.delay.ms': '0' }
    const first = await scene.process('distributed', quick)
    await first.rest.put('shop', connectorOf(server, 'shop'))
    await expectEqual()
    await write()
    await server.query(`ALTER TABLE t ADD state text DEFAULT 'new'`)
    await write()
    await first.stop('SIGKILL')
    await write()
    await server.query(
      'ALTER TABLE t RENAME state TO status; ALTER TABLE t ALTER n TYPE bigint USING n + 1; ALTER TABLE t ALTER n TYPE int',
    )
    const second = await scene.process('distributed', quick)
    await write()
    await expectEqual()
    expect(placeholders).toBe(0)
    expect(await second.rest.tasks('shop')).toMatchObject([{ state: 'RUNNING' }])
    expect((await cleanupOf(scene.cluster, [TOPIC])).get(TOPIC)?.isCompacted).toBe(false)
  }, 400_000)

  test('each early change of a new table without a key comes once, also if the worker is killed among them', async () => {
    const server = scene.keep(await startPostgres(programs))
    await server.query('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)')
    const seen: string[] = []
    const stop = readTopics(scene.bootstrap, /jobs\.public\.u/, ({ value }) => {
      if (value) seen.push(/"id":(\d+)\}.*"op":"(.)"/.exec(value)!.slice(1).join())
    })
    scene.keep({ stop })
    const quick = { 'session.timeout.ms': '3000', 'scheduled.rebalance.max.delay.ms': '0' }
    const first = await scene.process('distributed', quick)
    await first.rest.put(
      'jobs',
      connectorOf(server, 'jobs', {
        'value.converter': 'JsonConverter',
        'value.converter.schemas.enable': 'false',
      }),
    )
    await scene.values('jobs.public.t', 1)
    const ids = Array.from({ length: 30_000 }, (_, at) => at + 1)
    await server.query(`CREATE TABLE u (id int); ALTER TABLE u REPLICA IDENTITY FULL;
      INSERT INTO u SELECT generate_series(1, ${ids.length}); DELETE FROM u WHERE id = 1`)
    await waitUntil(() => seen.length > 0, 'the first events are there', PATIENCE_MS)
    await first.stop('SIGKILL')
    await server.query('DELETE FROM u WHERE id = 2')
    expect(seen.length).toBeLessThan(ids.length)
    await scene.process('distributed', quick)
    await waitUntil(() => seen.includes('2,d'), 'the early events are there', PATIENCE_MS)
    await server.query('DELETE FROM u WHERE id = 3')
    await waitUntil(() => seen.includes('3,d'), 'the stream continues', PATIENCE_MS)
    const expected = [...ids.map((id) => `${id},c`), '1,d', '2,d', '3,d']
    expect([seen.length, seen.findIndex((event, at) => event !== expected[at])]).toEqual([
      expected.length,
      -1,
    ])
  }, 400_000)

  test('the changes of a table that came and went are set aside after the transforms, and capture continues', async () => {
    const server = scene.keep(await startPostgres(programs))
    await server.query('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)')
    const { rest } = await scene.worker('distributed')
    const settings = {
      'table.poll.interval.ms': '200',
      transforms: 'row,mask',
      'transforms.row.type': 'io.debezium.transforms.ExtractNewRecordState',
      'transforms.mask.type': 'org.apache.kafka.connect.transforms.MaskField$Value',
      'transforms.mask.fields': 'card',
    }
    await rest.put('day', connectorOf(server, 'day', settings))
    await scene.values('day.public.t', 1)
    await server.query(`CREATE TABLE u (id int PRIMARY KEY, card text); INSERT INTO u SELECT generate_series(1, 5000), 'hush';
      DROP TABLE u; INSERT INTO t VALUES (2); SELECT pg_stat_force_next_flush()`)
    await scene.values('day.public.t', 2)
    await waitUntil(
      async () => JSON.stringify(await rest.tasks('day')).includes('They are in the topic set-aside.day.'),
      'the task reports the changes',
      PATIENCE_MS,
    )
    expect((await scene.values('set-aside.day', 5000)).map((value) => JSON.parse(value) as unknown)).toEqual(
      Array.from({ length: 5000 }, (_, at) => ({
        topic: 'day.public.u',
        key: null,
        value: { id: `${at + 1}`, card: '' },
      })),
    )
  }, 400_000)

  test('a connector of the last release continues with its slot, its publication and the schemas of its topic', async () => {
    const server = scene.keep(await startPostgres(programs))
    await server.query(`CREATE TABLE t (id int PRIMARY KEY, n int DEFAULT 1, i interval, z timetz, b varbit, d numeric, body text);
      ALTER TABLE t ALTER body SET STORAGE EXTERNAL; INSERT INTO t VALUES (1, 1, '1 day', '1:00+00', '10', 1.5, repeat('x', 3000))`)
    unpackFormerRelease(`${scene.folder}/release`)
    const former = await scene.process(
      'distributed',
      { 'connector.isolation': 'none' },
      `${scene.folder}/release`,
    )
    await former.rest.put('old', connectorOf(server, 'old'))
    const isStored = async (): Promise<boolean> =>
      JSON.stringify(await former.rest.call('GET', '/connectors/old/offsets')).includes('"read":null')
    await waitUntil(isStored, 'the snapshot is stored', PATIENCE_MS)
    await former.stop()
    await server.query('UPDATE t SET n = 2')
    const { rest } = await scene.worker('distributed')
    const [read, updated] = (await scene.values('old.public.t', 2)).map(
      (value) => JSON.parse(value) as { schema: object; payload: { after: object } },
    )
    expect(updated).toMatchObject({
      schema: read!.schema,
      payload: { op: 'u', after: { ...read!.payload.after, n: 2 } },
    })
    expect(JSON.stringify(await rest.tasks('old'))).not.toMatch(/warnings|trace/)
    expect(await server.query('SELECT puballtables FROM pg_publication')).toEqual([{ puballtables: true }])
  }, 400_000)

  test('a filtered publication of the last release gives new tables all events, also around a rollback', async () => {
    const server = scene.keep(await startPostgres(programs))
    await server.query('CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (0)')
    unpackFormerRelease(`${scene.folder}/release`)
    const startFormer = () =>
      scene.process('distributed', { 'connector.isolation': 'none' }, `${scene.folder}/release`)
    const eventsOf = async (table: string, count: number): Promise<string> =>
      (await scene.values(`crm.public.${table}`, count))
        .flatMap((value) => JSON.parse(value)?.payload ?? [])
        .map(({ op, before, after }) => op + (after ?? before).id)
        .join()
    const fill = (table: string) =>
      server.query(`CREATE TABLE ${table} (id int PRIMARY KEY, v text); COMMIT; INSERT INTO ${table} VALUES (1), (2); COMMIT;
        UPDATE ${table} SET v = 'z' WHERE id = 1; COMMIT; DELETE FROM ${table} WHERE id = 2`)
    /** Inserts a row, and waits until the offsets are past it. */
    async function pass(rest: RestClient, id: number): Promise<void> {
      await server.query(`INSERT INTO t VALUES (${id})`)
      const [end] = await server.query<{ lsn: number }>(
        `SELECT (pg_current_wal_lsn() - '0/0')::float8 AS lsn`,
      )
      const offsets = async () => JSON.stringify(await rest.call('GET', '/connectors/crm/offsets'))
      await waitUntil(
        async () => Number(/"lsn_commit":(\d+)/.exec(await offsets())?.[1]) >= end!.lsn,
        `row ${id} is stored`,
        PATIENCE_MS,
      )
    }

    let former = await startFormer()
    const keys = { 'publication.autocreate.mode': 'filtered', 'table.poll.interval.ms': '100' }
    await former.rest.put('crm', connectorOf(server, 'crm', keys))
    await eventsOf('t', 1)
    await pass(former.rest, 1)
    await former.stop()
    await fill('u')
    await fill('gone')
    await server.query('DROP TABLE gone')
    const worker = await scene.worker('distributed')
    await pass(worker.rest, 2)
    expect(await eventsOf('u', 1)).toBe('c1,c2,u1,d2')
    expect(await scene.values('set-aside.crm', 4)).toHaveLength(4)
    await worker.stop()

    former = await startFormer()
    await server.query('INSERT INTO u VALUES (3)')
    await pass(former.rest, 3)
    await former.stop()
    await fill('v')
    await pass((await scene.worker('distributed')).rest, 4)
    expect([await eventsOf('t', 5), await eventsOf('u', 6), await eventsOf('v', 5)]).toEqual([
      'r0,c1,c2,c3,c4',
      'c1,c2,u1,d2,c3',
      'c1,c2,u1,d2',
    ])
    // The publication must not count as the connector's own once the mode is removed.
    expect(
      await server.query(`SELECT FROM pg_description WHERE classoid = 'pg_publication'::regclass`),
    ).toEqual([])
  }, 400_000)
})
