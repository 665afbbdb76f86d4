/** What the task does by default with tables that are created, dropped or renamed before it has seen them. */
import { jest } from '@jest/globals'

import { Session } from '../../../../connect/connectors/postgres/session.ts'
import type { Fields } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import type { PostgresServer } from '../../../support/postgres.ts'
import { randomFrom } from '../../../support/seeded-random.ts'
import { isSoak, SEED } from '../../../support/soak.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import {
  defaultScene,
  eventsOfU,
  flagsOf,
  hasRead,
  KEYLESS,
  marksOf,
  ONLY_U,
  shortOf,
  X,
  Y,
} from './default-scene.ts'
import { TableHistory, Writer } from './table-history.ts'
import type { Task } from './task.ts'

const KEYED = 'CREATE TABLE u (id int PRIMARY KEY, n int)'
const PARTED = `${KEYED} PARTITION BY HASH (id); CREATE TABLE u0 PARTITION OF u FOR VALUES WITH (MODULUS 2, REMAINDER 0);
  CREATE TABLE u1 PARTITION OF u FOR VALUES WITH (MODULUS 2, REMAINDER 1)`
const TAKE_SLOTS = `SELECT pg_create_physical_replication_slot('taken' || n, false, true)
  FROM generate_series(1, current_setting('max_replication_slots')::int - (SELECT count(*) FROM pg_replication_slots)) n`
const asideOf = ({ context }: Task): string[] =>
  context.aside.map(({ topic, value }) => {
    const { op, before, after } = value as Fields
    return `${topic.split('.').at(-1)} ${op as string} ${JSON.stringify(after ?? before)}`
  })

export function newTableCases(serverOf: () => PostgresServer): void {
  describe('by default, with tables that come and go', () => {
    const scene = defaultScene(serverOf)
    const { start, stop, after, caughtUp, pass, released } = scene

    test.each(['initial', 'no_data'])('a new table has all its rows, with snapshot.mode=%s', async (mode) => {
      await scene.db.query('DROP TABLE t')
      const task = await after('CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (2)', {
        'snapshot.mode': mode,
      })
      expect([await task.take(1), flagsOf(task)]).toEqual([['c 2'], ''])
    })

    test('each row of a new table has an event, whoever publishes it', async () => {
      const rows = (table: string): string =>
        `INSERT INTO ${table} VALUES (7), (8); DELETE FROM ${table} WHERE id = 7`
      const stored = await stop(await start().streaming())
      await scene.db.query(`CREATE TABLE late (id int PRIMARY KEY); ${rows('late')};
        CREATE TABLE early (id int PRIMARY KEY); ALTER PUBLICATION ${scene.name} ADD TABLE early; ${rows('early')}`)
      const task = start({}, stored)
      await task.take(8)
      const eventsOf = (table: string): string[] =>
        task.events.filter((_, at) => task.records[at]!.topic.endsWith(table))
      expect([eventsOf('late'), eventsOf('early')]).toEqual([
        ['c 7', 'c 8', 'd 7', 'tombstone'],
        ['c 7', 'c 8', 'd 7', 'tombstone'],
      ])
    })

    test.each(Array.from({ length: isSoak ? 36 : 6 }, (_, at) => SEED + at))(
      'a new table has exactly the events of its history, with seed %i',
      async (seed) => {
        const create = [KEYED, KEYLESS, PARTED][seed % 3]!
        const history = new TableHistory(randomFrom(seed), create !== KEYLESS)
        const sessions = [await serverOf().connect(scene.name), await serverOf().connect(scene.name)]
        const [quick, slow] = sessions.map((session) => new Writer(session, history)) as [Writer, Writer]
        const seen: string[] = []
        let task = start(ONLY_U, await stop(await start(ONLY_U).streaming()))
        try {
          if (seed % 2)
            await scene.db.query(`${create}; INSERT INTO u VALUES (-1), (-2); DELETE FROM u WHERE id = -1`)
          await quick.begin(seed % 2 ? `DROP TABLE u; ${create}` : `SAVEPOINT own; ${create}; RELEASE own`)
          await quick.write(300)
          await quick.commit()
          for (let step = 0; step < 12; step += 1) {
            await slow.write(1 + history.below(3))
            await quick.write(1 + history.below(30))
            await quick.commit()
            if (history.below(3) === 0) await slow.commit()
            const kind = history.below(3)
            if (kind === 0) continue
            // One batch, which may end among the early events.
            const { position } = task
            await (kind === 1 ? pass(task) : task.until(() => task.position !== position))
            if (kind === 1) continue
            seen.push(...eventsOfU(task))
            task = start(ONLY_U, await stop(task))
          }
          await slow.commit()
          const events = [...seen, ...(await caughtUp(task))]
          // One of the tasks reports the changes of the former table.
          const flags = seed % 2 ? flagsOf(task).replace(/The new table .* creates it\./, '') : flagsOf(task)
          expect([events, flags]).toEqual([history.events, ''])
        } finally {
          for (const session of sessions) await session.end()
        }
      },
      60_000,
    )

    test('each of very many early rows has its insert', async () => {
      const task = await after(`${KEYED}; COMMIT; INSERT INTO u SELECT generate_series(1, 100100)`)
      await task.until(() => task.records.length > 0)
      await scene.db.query('DELETE FROM u WHERE id = 100100')
      const events = await caughtUp(task)
      expect([events.length, events.slice(-3)]).toEqual([
        100_102,
        ['c 100100,null', 'd 100100,null', 'tombstone'],
      ])
      const times = task.records.slice(0, 100_100).map(({ value }) => Object(value).source.ts_ms as number)
      expect([...new Set(times)]).toEqual([expect.closeTo(Date.now(), -6)])
    }, 120_000)

    test.each([
      [
        'was renamed with rows',
        `${KEYED.replace(' u ', ' next ')}; INSERT INTO next VALUES (1); COMMIT; ALTER TABLE next RENAME TO u`,
        'c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'was renamed with rows under a savepoint',
        `${KEYED}; INSERT INTO u VALUES (2); COMMIT; CREATE TABLE next (LIKE u INCLUDING ALL); INSERT INTO next VALUES (1); COMMIT;
        BEGIN; SAVEPOINT s; DROP TABLE u; ALTER TABLE next RENAME TO u`,
        'c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'is older than the slot, and was renamed',
        'ALTER TABLE old RENAME TO u; INSERT INTO u VALUES (1)',
        'c 1,null|c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'has replaced another one within a transaction',
        `${KEYED}; INSERT INTO u VALUES (2); DROP TABLE u; ${KEYED}; INSERT INTO u VALUES (1)`,
        'c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'has got another owner',
        `${KEYED}; COMMIT; INSERT INTO u VALUES (1); COMMIT; CREATE ROLE heir; ALTER TABLE u OWNER TO heir`,
        'c 1,null|c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'has got other values by a migration',
        `${KEYED}; INSERT INTO u VALUES (1, 1); ALTER TABLE u ALTER n TYPE int USING 2`,
        'c 1,1|c 8,null|c 9,null|d 9,null|r 1,2|r 8,null',
      ],
      [
        'has got other keys by a migration',
        `${KEYED}; COMMIT; INSERT INTO u VALUES (2); COMMIT; ALTER TABLE u ALTER id TYPE int USING 1`,
        'c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'has got its key after a delete',
        `CREATE TABLE u (id int, n int); COMMIT; INSERT INTO u VALUES (1), (2); DELETE FROM u WHERE id = 2; COMMIT; ALTER TABLE u ADD PRIMARY KEY (id)`,
        'c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'has an enum that was created with it',
        `CREATE TYPE e AS ENUM ('a'); CREATE TABLE u (id int PRIMARY KEY, n e); INSERT INTO u VALUES (1, 'a')`,
        'c 1,a|c 8,null|c 9,null|d 9,null',
      ],
      [
        'has an enum whose value was renamed',
        `CREATE TYPE e AS ENUM ('a'); CREATE TABLE u (id int PRIMARY KEY, n e); INSERT INTO u VALUES (1, 'a'); ALTER TYPE e RENAME VALUE 'a' TO 'b'`,
        'c 1,a|c 8,null|c 9,null|d 9,null|r 1,b|r 8,null',
      ],
      [
        'has got a filled partition',
        `${KEYED} PARTITION BY LIST (id); ALTER TABLE u ATTACH PARTITION filled DEFAULT`,
        'c 8,null|c 9,null|d 9,null|r 1,null|r 8,null',
      ],
      [
        'has no key, and equal rows',
        `${KEYLESS}; TRUNCATE u; INSERT INTO u VALUES (1), (1)`,
        'c 1,null|c 1,null|c 8,null|c 9,null|d 9,null',
      ],
      [
        'has no key, and was renamed with rows',
        `${KEYLESS.replaceAll(' u ', ' next ')}; INSERT INTO next VALUES (1); COMMIT; ALTER TABLE next RENAME TO u`,
        'r 1,null|r 8,null',
      ],
    ])('the events of a new table give its rows, if it %s', async (what, sql, expected) => {
      await scene.db.query(
        'CREATE TABLE old (id int PRIMARY KEY, n int); CREATE TABLE filled (LIKE old INCLUDING ALL); INSERT INTO filled VALUES (1)',
      )
      const task = await after(
        `${sql}; COMMIT; INSERT INTO u VALUES (8), (9); DELETE FROM u WHERE id = 9`,
        ONLY_U,
      )
      const events = (await caughtUp(task)).filter((event) => event !== 'tombstone')
      const lacksEvents = /savepoint|replaced|other keys|after a delete|no key, and was renamed/.test(what)
      expect([events.join('|'), flagsOf(task)]).toEqual([
        expected,
        lacksEvents ? expect.stringContaining('may lack changes from before a migration') : '',
      ])
    })

    test.each<[sql: string, events: string, report?: string, more?: Properties]>([
      ['ALTER TABLE u ALTER n TYPE numeric(9, 2)', 'c 1,7.00|d 1,null'],
      ['ALTER TABLE u ALTER n TYPE text, ALTER id TYPE bigint', 'c 1,7|d 1,null'],
      ['ALTER TABLE u RENAME n TO m; ALTER TABLE u RENAME id TO n', 'c 1,7|d 1,null'],
      ['ALTER TABLE u ADD m int NOT NULL DEFAULT 3, ADD o int', 'c 1,7,3,null|d 1,null,3,null'],
      ['ALTER TABLE u ALTER n TYPE bool USING n > 0', 'c 1,null|d 1,null', 'the values that n had'],
      ['ALTER TABLE u DROP n, ADD m int', 'c 1,null|d 1,null', 'the values that m had'],
      [
        'ALTER TABLE u RENAME n TO m; ALTER TABLE u ADD secret int',
        'c 1,null|d 1,null',
        'the values that m',
        { 'column.exclude.list': '.*secret' },
      ],
    ])(
      'a short-lived row of a new table keeps its values, or the task says so: %s',
      async (...[sql, expected, report, more]) => {
        const task = await after(`${KEYED}; INSERT INTO u VALUES (1, 7); DELETE FROM u; ${sql}`, more)
        const events = (await caughtUp(task)).filter((event) => event !== 'tombstone')
        expect([events.join('|'), flagsOf(task)]).toEqual([
          expected,
          report ? expect.stringContaining(report) : '',
        ])
        // Nothing shows that the column n has not become the hidden one.
        const row = more ? '{"id":"1"}' : '{"id":"1","n":"7"}'
        expect(asideOf(task)).toEqual(report ? [`u c ${row}`, 'u d {"id":"1"}'] : [])
      },
    )

    test('a new table that is rotated at once has its changes before that set aside', async () => {
      const task = await after(`${KEYED}; INSERT INTO u VALUES (1); COMMIT; DROP TABLE u; ${KEYED}`)
      expect([await caughtUp(task), flagsOf(task)]).toEqual([[], expect.stringContaining('may lack changes')])
      expect(asideOf(task)).toEqual(['u c {"id":"1","n":null}'])
    })

    const FILLED = `${KEYED}; INSERT INTO u VALUES (1); COMMIT`
    test.each<[what: string, sql: string, report?: string, more?: Properties]>([
      ['was dropped', `${FILLED}; DROP TABLE u`, 'public.u'],
      ['was renamed', `${FILLED}; ALTER TABLE u RENAME TO v`, 'public.u'],
      ['is listed by its name', `${FILLED}; DROP TABLE u`, 'public.u', ONLY_U],
      ['has an odd name', 'CREATE TABLE "A.""b" AS SELECT 1; DROP TABLE "A.""b"', 'public.A."b'],
      ['had no rows', `${KEYED}; COMMIT; ALTER TABLE u RENAME TO v`],
      ['is left out, as advised', `${FILLED}; DROP TABLE u`, '', { 'table.exclude.list': 'public.u' }],
      [
        'is published with its creation, as advised',
        `${KEYED}; ALTER PUBLICATION NAME ADD TABLE u; INSERT INTO u VALUES (1); COMMIT; DROP TABLE u`,
      ],
      ['is temporary', 'CREATE TEMP TABLE u AS SELECT 1; DROP TABLE u'],
      ['is a view', 'CREATE MATERIALIZED VIEW u AS SELECT 1'],
    ])(
      'only changes without events are set aside, for a table that no look has seen: it %s',
      async (...[, sql, report, more]) => {
        const task = await after(sql.replace('NAME ADD', `${scene.name} ADD`), more)
        await released(task)
        expect(flagsOf(task)).toEqual(
          report ? expect.stringContaining(`Changes of ${report} got no events`) : '',
        )
        expect(asideOf(task)).toHaveLength(report ? 1 : 0)
      },
    )

    test("changes that are set aside have exact values, and no column that any table's rule hides", async () => {
      await scene.db.query('ALTER TABLE t ADD card text, ADD pin text')
      const task = await after(
        `CREATE TABLE u (id numeric PRIMARY KEY, card text, pin text, body text); ALTER TABLE u ALTER body SET STORAGE EXTERNAL;
        INSERT INTO u VALUES ('NaN', 'hush', 'hush', '${X}'); UPDATE u SET id = 1.50; DELETE FROM u; DROP TABLE u`,
        {
          'column.mask.with.2.chars': 'public.t.card',
          'column.exclude.list': 'public.u.pin',
        },
      )
      await released(task)
      expect(shortOf(asideOf(task))).toEqual([
        'u c {"id":"NaN","body":"X"}',
        'u u {"id":"1.50"}',
        'u d {"id":"1.50"}',
      ])
    })

    test('a table that was rotated before a look saw it hides what its first name hides', async () => {
      await scene.db.query('CREATE TABLE u (id int PRIMARY KEY, secret text)')
      const rotate = (to: string): string =>
        `ALTER TABLE u RENAME TO ${to}; CREATE TABLE u (LIKE ${to} INCLUDING ALL); INSERT INTO u VALUES (1, 'hush'); COMMIT`
      const task = await after(
        `${rotate('u1')}; ${rotate('u2')}; CREATE TABLE own (LIKE u INCLUDING ALL); INSERT INTO own VALUES (2, 'open')`,
        { 'column.exclude.list': 'public.u.secret' },
      )
      await task.until(() => hasRead(task, 'public.u2') && hasRead(task, 'public.own'))
      await caughtUp(task)
      expect(task.events).toEqual(expect.arrayContaining(['r 1', 'c 2,open']))
      expect([...task.events, ...asideOf(task)].join()).not.toContain('hush')
    })

    test('the slot holds changes until they are set aside', async () => {
      const task = await after(`${FILLED}; DROP TABLE u`)
      const { topics } = task.context
      const working = topics.setAside.bind(topics)
      topics.setAside = () => {
        topics.setAside = working
        return Promise.reject(new Error('Kafka is away'))
      }
      await released(task)
      expect([asideOf(task).length, task.context.lines.join()]).toEqual([
        1,
        expect.stringContaining('Kafka is away'),
      ])
    })

    test('a running task reports a table that came and went between two looks, and no table that it has seen', async () => {
      await scene.db.query(`${PARTED.replaceAll(/\bu/g, 'p')}; ${KEYED.replace(' u ', ' seen ')}`)
      const task = await start({
        'table.poll.interval.ms': '300',
        'publish.via.partition.root': 'true',
      }).streaming()
      await released(task)
      await scene.db.query(`INSERT INTO seen VALUES (1); INSERT INTO p SELECT generate_series(1, 9); COMMIT;
        DROP TABLE seen, p; ${FILLED}; DROP TABLE u; SELECT pg_stat_force_next_flush()`)
      await released(task)
      expect(flagsOf(task)).toMatch(/^Changes of public\.u got no events/)
    })

    test('a table that comes and goes between a look and the check after it is set aside too', async () => {
      const query = Reflect.get(Session.prototype, 'query')
      const pending: string[] = []
      using _ = jest.spyOn(Session.prototype, 'query').mockImplementation(async function (
        this: Session,
        ...args
      ) {
        if (pending.length > 0 && args[0].includes('pg_stat_sys_tables')) {
          await scene.db.query(pending.pop()!)
          // Postgres writes its statistics before it reads the next query.
          await scene.db.query('SELECT')
        }
        return query.apply(this, args)
      })
      const task = await start().streaming()
      await released(task)
      pending.push(`${FILLED}; DROP TABLE u; SELECT pg_stat_force_next_flush()`)
      while (pending.length > 0) await pass(task)
      await released(task)
      expect(asideOf(task)).toHaveLength(1)
    })

    test('a table that comes and goes just before a long transaction is set aside too', async () => {
      const task = await start().streaming()
      for (let round = 0; round < 3; round += 1) await pass(task).then(() => released(task))
      const other = await serverOf().connect(scene.name)
      await other.query(`${KEYED}; INSERT INTO u VALUES (1); DROP TABLE u; COMMIT; BEGIN`)
      await released(task).finally(() => other.end())
      expect(asideOf(task)).toHaveLength(1)
    })

    test('a table that replaces another one has its early rows, also if a look has seen it unpublished', async () => {
      await scene.db.query(KEYED)
      const task = await after(`DROP TABLE u; CREATE TABLE u (id int, n int)`)
      await pass(task)
      await scene.db.query('ALTER TABLE u ADD PRIMARY KEY (id); INSERT INTO u VALUES (1, 1); DELETE FROM u')
      await task.until(() =>
        task.positions.some(({ partition, offset }) => partition['table'] === 'public.u' && offset['oid']),
      )
      expect((await caughtUp(task)).join('|')).toBe('c 1,1|d 1,null|tombstone')
    })

    test('a row of a new table without a key comes once, if it is written just before the snapshot', async () => {
      const task = await after(
        `${KEYLESS.replaceAll(' u ', ' next ')}; INSERT INTO next VALUES (1); COMMIT; ALTER TABLE next RENAME TO u`,
      )
      await task.until(() => task.positions.some(({ partition }) => partition['table'] === 'public.u'))
      await scene.db.query('INSERT INTO u VALUES (2)')
      await caughtUp(task)
      await scene.db.query('INSERT INTO u VALUES (3)')
      expect((await caughtUp(task)).map((event) => event.slice(2))).toEqual(['1,null', '2,null', '3,null'])
    })

    test('the early rows of a table come after the last changes of the one that it has replaced', async () => {
      await scene.db.query(`${KEYED}; INSERT INTO u VALUES (1, 1)`)
      const task = await after(
        `DELETE FROM u; COMMIT; DROP TABLE u; ${KEYED}; INSERT INTO u VALUES (1, 2), (2, 2); DELETE FROM u WHERE id = 2`,
      )
      await task.take(1)
      expect((await caughtUp(task)).join('|')).toBe('d 1,null|tombstone|c 1,2|c 2,2|d 2,null|tombstone')
    })

    test('early rows wait for a free slot once some have their events', async () => {
      const first = await after(`${KEYED}; INSERT INTO u SELECT generate_series(1, 150); DELETE FROM u`)
      await first.take(1)
      const stored = await stop(first)
      const other = await serverOf().connect(scene.name)
      const copies = `SELECT FROM pg_replication_slots WHERE temporary`
      await waitUntil(
        async () => (await scene.db.query(copies)).rowCount === 0,
        'the copy of the slot is gone',
      )
      await other.query(TAKE_SLOTS)
      const second = start({}, stored)
      await pass(second).finally(() => other.end())
      expect([eventsOfU(second), flagsOf(second)]).toEqual([[], expect.stringContaining('one free slot')])
      expect([first.events.length + (await caughtUp(second)).length, flagsOf(second)]).toEqual([450, ''])
    })

    test('an early update has its large value, also if the task no longer remembers the row', async () => {
      const task =
        await after(`CREATE TABLE u (id int PRIMARY KEY, n int, body text); ALTER TABLE u ALTER body SET STORAGE EXTERNAL;
        INSERT INTO u SELECT generate_series(1, 3000), 0, '${X}'; UPDATE u SET n = 1 WHERE id = 1`)
      expect(shortOf(await caughtUp(task)).slice(2999)).toEqual(['c 3000,0,X', 'u 1,1,X'])
    })

    test('a new table gets no rows of a former table with its name', async () => {
      const stored = await stop(await start().streaming())
      for (const id of [7, 8]) {
        await scene.db.query(
          'DROP TABLE IF EXISTS u; CREATE TABLE next (id int PRIMARY KEY); INSERT INTO next VALUES (9)',
        )
        await scene.db.query('ALTER TABLE next RENAME TO u')
        await scene.db.query(`INSERT INTO u VALUES (${id})`)
      }
      const task = start({}, stored)
      expect(await caughtUp(task)).toEqual(['c 8', 'r 8', 'r 9'])
    })

    test('the early rows of a new table have the events that the slot sends for later ones', async () => {
      const life = `INSERT INTO "U 1" VALUES (1, 'it''s [a]: null', true, B'10', '{1,2}', 1.50, '2026-03-01 10:20+01', NULL, 'hush', '${X}');
        UPDATE "U 1" SET "a ""b" = 'null', ok = false, body = '${Y}'; UPDATE "U 1" SET body = ''; DELETE FROM "U 1"`
      const task = await after(
        `CREATE TABLE "U 1" (id int PRIMARY KEY, "a ""b" text, ok bool, bits bit(2), list int[], d numeric(5, 2), at timestamptz, no text, card text, body text);
        ALTER TABLE "U 1" REPLICA IDENTITY FULL; ${life}`,
        { 'column.mask.with.2.chars': 'public.U 1.card' },
      )
      await task.take(5)
      await scene.db.query(life)
      await task.take(10)
      const contents = task.records.map(({ topic, key, keySchema, value, valueSchema }) => {
        const { op, before, after: row } = (value ?? {}) as Fields
        return { topic, key, keySchema, valueSchema, op, before, row }
      })
      expect(contents.slice(0, 5)).toEqual(contents.slice(5))
      expect([marksOf(task).filter(Boolean), flagsOf(task)]).toEqual([[], ''])
    })

    test('the slot keeps the early rows of a table that no look has seen, and a restart repeats none', async () => {
      const first = await start({ 'table.poll.interval.ms': '3600000' }).streaming()
      await scene.db.query(
        `CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u SELECT generate_series(1, 151); DELETE FROM u WHERE id < 151`,
      )
      await scene.db.query('INSERT INTO t VALUES (2, 2)')
      await first.until(
        () => first.records.length === 2 && first.position!.offset['messageType'] === 'COMMIT',
      )
      const { rows } = await scene.db.query<{ now: string }>('SELECT now()::text')
      first.context.store(first.position!)
      const replied = `SELECT FROM pg_stat_replication WHERE application_name LIKE '%${scene.name}' AND reply_time > '${rows[0]!.now}'::timestamptz + '100 ms'`
      await waitUntil(
        async () => (await scene.db.query(replied)).rowCount === 1,
        'the task has reported its place',
      )
      const second = start({}, await stop(first))
      await second.take(1)
      const third = start({}, await stop(second))
      await third.until(() => hasRead(third, 'public.u'))
      const ids = Array.from({ length: 150 }, (_, at) => at + 1)
      expect(second.events.length).toBeLessThan(450)
      expect([...second.events, ...third.events]).toEqual([
        ...ids.map((id) => `c ${id}`),
        'c 151',
        ...ids.flatMap((id) => [`d ${id}`, 'tombstone']),
      ])
    })

    test('a running task finds the early rows of a new table, also across a migration', async () => {
      const task = await start().streaming()
      await scene.db
        .query(`CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1), (2); DELETE FROM u WHERE id = 1;
        ALTER TABLE u ADD n int; INSERT INTO u VALUES (1, 9)`)
      expect((await task.take(8)).slice(1)).toEqual([
        'c 1,null',
        'c 2,null',
        'd 1,null',
        'tombstone',
        'c 1,9',
        'r 1,9',
        'r 2,null',
      ])
      expect(marksOf(task)[1]).toBe('["n"]')
    })

    test.each<[string, string, Properties]>([
      ['has no key', 'CREATE TABLE u (id int); ALTER TABLE u REPLICA IDENTITY FULL', {}],
      [
        'has partitions',
        `CREATE TABLE u (id int PRIMARY KEY) PARTITION BY LIST (id);
        CREATE TABLE u1 PARTITION OF u FOR VALUES IN (7); CREATE TABLE u2 PARTITION OF u DEFAULT`,
        { 'table.include.list': 'public.t,public.u', 'publish.via.partition.root': 'true' },
      ],
      ['is repaired', 'CREATE TABLE u (id int PRIMARY KEY)', { 'drift.handling.mode': 'repair' }],
    ])('an early row has its events if its table %s', async (_, sql, more) => {
      const task = await after(`${sql}; INSERT INTO u VALUES (7), (8); DELETE FROM u WHERE id = 7`, more)
      expect(await caughtUp(task)).toEqual(['c 7', 'c 8', 'd 7', 'tombstone'])
    })

    test('an early row has its large value in each event, and its events under a former key', async () => {
      const task =
        await after(`CREATE TABLE u (id int PRIMARY KEY, n int, body text); ALTER TABLE u ALTER body SET STORAGE EXTERNAL;
        INSERT INTO u VALUES (1, 0, '${X}'); UPDATE u SET n = 1; UPDATE u SET id = 2; DELETE FROM u; INSERT INTO u VALUES (8)`)
      await task.until(() => task.events.includes('c 8,null,null'))
      expect(shortOf(task.events).filter((event) => /^[cu]/.test(event))).toEqual([
        'c 1,0,X',
        'u 1,1,X',
        'c 2,1,X',
        'c 8,null,null',
      ])
    })

    test('a writer that stays open holds up no other table, and its early rows have events after a restart', async () => {
      const stored = await stop(await start().streaming())
      await scene.db.query('CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (5), (6)')
      const writer = await serverOf().connect(scene.name)
      try {
        await writer.query('BEGIN; INSERT INTO u VALUES (7), (8); DELETE FROM u WHERE id = 7')
        const first = await start({}, stored).streaming()
        await scene.db.query(
          'DELETE FROM u WHERE id IN (5, 6); INSERT INTO u VALUES (6); INSERT INTO t VALUES (2, 2)',
        )
        await first.until(() => first.events.includes('c 2,2'))
        const { rows } = await scene.db.query<{ lsn: number }>(
          `SELECT (pg_current_wal_lsn() - '0/0')::float8 AS lsn`,
        )
        await first.until(() => Number(first.position!.offset['lsn_commit']) >= rows[0]!.lsn)
        expect(first.position!.offset['hold_lsn']).toBe(
          stored.find(({ offset }) => offset['hold_lsn'])!.offset['hold_lsn'],
        )
        const next = await stop(first)
        await writer.query('COMMIT')
        const second = start({}, next)
        const events = [...eventsOfU(first), ...(await caughtUp(second))]
        expect(events.filter((event) => event !== 'tombstone').join()).toBe('c 5,c 6,d 5,d 6,c 6,c 7,c 8,d 7')
      } finally {
        await writer.end()
      }
    })

    test('without a free slot, a new table still gets its snapshot, and the task says what it lacks', async () => {
      const stored = await stop(await start().streaming())
      await scene.db.query(`CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1); ${TAKE_SLOTS}`)
      const task = start({}, stored)
      expect([await task.take(1), flagsOf(task)]).toEqual([['r 1'], expect.stringContaining('one free slot')])
    })
  })
}
