/** What the task does when tables change without events, and how it reads them again. */
import type { Client } from 'pg'

import { postgresConnector } from '../../../../connect/connectors/postgres/connector.ts'
import type { Position } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import type { PostgresServer } from '../../../support/postgres.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { connectorOf } from './scenario.ts'
import { Task } from './task.ts'

const REPAIR = { 'drift.handling.mode': 'repair' }
const WARN = { 'drift.handling.mode': 'warn' }
const SWAP =
  'CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u VALUES (7, 0); DROP TABLE t; ALTER TABLE u RENAME TO t'
const flagsOf = (task: Task): string => [...task.context.flags.values()].join('\n')

export function driftCases(serverOf: () => PostgresServer): void {
  describe('with tables that change', () => {
    let db: Client
    let name: string
    let count = 0
    const tasks: Task[] = []

    const start = (more: Properties = {}, stored: readonly Position[] = []): Task => {
      const usual = {
        'database.dbname': name,
        'publication.autocreate.mode': 'filtered',
        'table.poll.interval.ms': '0',
      }
      tasks.push(new Task(connectorOf(serverOf(), name, { ...usual, ...more }), stored))
      return tasks.at(-1)!
    }
    const stop = async (task: Task): Promise<Position[]> => {
      await task.stop()
      const active = `SELECT FROM pg_replication_slots WHERE active AND slot_name = '${name}'`
      await waitUntil(async () => (await db.query(active)).rowCount === 0, 'the slot is free')
      return task.positions
    }
    /** Runs the SQL between the first snapshot and the next task. */
    const after = async (sql: string, more: Properties = {}): Promise<Task> => {
      const stored = await stop(await start(more).streaming())
      await db.query(sql)
      return start(more, stored)
    }
    const withRequest = async (task: Task, areEmptied = false): Promise<Position[]> => [
      ...(await stop(task)),
      ...postgresConnector.snapshotRequests!(task.context.settings, task.positions, {
        tables: ['public.t'],
        areEmptied,
      }),
    ]

    beforeEach(async () => {
      name = `drift${(count += 1)}`
      await serverOf().query(`CREATE DATABASE ${name}`)
      db = await serverOf().connect(name)
      await db.query('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 5)')
    })
    afterEach(() => Promise.all([db.end(), ...tasks.splice(0).map((task) => task.stop())]))

    test.each(['initial', 'initial_only'])('a snapshot goes on after its last row (%s)', async (mode) => {
      await db.query(
        `CREATE TABLE u (a text, b int, PRIMARY KEY (a, b)); INSERT INTO u SELECT n % 3 || '''\\', n FROM generate_series(1, 3000) n`,
      )
      const first = start({ 'snapshot.mode': mode })
      expect((await first.take(1100)).length).toBeLessThan(3000)
      const second = await start({ 'snapshot.mode': mode }, await stop(first)).streaming()
      const all = [...first.events, ...second.events]
      expect([all.length, new Set(all).size]).toEqual([3001, 3001])
    })

    test('a new table is published and read, with the rows of a transaction that was open then', async () => {
      const task = await start().streaming()
      await db.query(
        'CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (2); CREATE TABLE keyless (n int)',
      )
      await db.query('BEGIN; INSERT INTO u VALUES (3)')
      const reading = task.until(() => task.events.includes('c 3'))
      await waitUntil(() => task.context.lines.join().includes('reads public.u'), 'the table is noticed')
      await db.query('COMMIT; UPDATE keyless SET n = 1')
      expect((await reading).events).toEqual(['r 1,5', 'c 2', 'c 3'])
      expect(flagsOf(task)).toMatch(/no changes of public.keyless.*REPLICA IDENTITY FULL/)
    })

    test('a new table whose rows all have events is not read', async () => {
      const task = await after('CREATE TABLE u (id int); INSERT INTO u VALUES (2)', {
        'publication.autocreate.mode': 'all_tables',
      })
      expect(await task.take(1)).toEqual(['c 2'])
      expect(task.positions.filter(({ offset }) => offset['read'])).toEqual([])
    })

    test('a swapped table is read, and the warning lasts until a user has emptied the copies', async () => {
      const task = await start().streaming()
      await db.query(SWAP)
      expect(await task.take(2)).toEqual(['r 1,5', 'r 7,0'])
      const next = await start({}, await withRequest(task)).streaming()
      expect(flagsOf(next)).toMatch(/public.t was replaced.*snapshot\?table=public.t/)
      const last = start({}, await withRequest(next, true))
      expect([await last.take(1), flagsOf(last)]).toEqual([['r 7,0'], ''])
    })

    test.each([
      [SWAP, 'was replaced'],
      ['TRUNCATE t', 'was truncated'],
      [
        'ALTER PUBLICATION NAME DROP TABLE t; DELETE FROM t; ALTER PUBLICATION NAME ADD TABLE t',
        'was missing from the publication',
      ],
      ['ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)', 'has another key'],
      [
        'ALTER TABLE t ALTER n SET NOT NULL, ADD UNIQUE (n); ALTER TABLE t REPLICA IDENTITY USING INDEX t_n_key; DELETE FROM t',
        'has changes without their old key',
      ],
      ['ALTER TABLE t RENAME TO u; DELETE FROM u; ALTER TABLE u RENAME TO t', 'had the name public.u'],
    ])('repair fails after the earlier changes: %s', async (sql, words) => {
      const task = await after(`INSERT INTO t VALUES (2, 6); ${sql.replaceAll(/\bNAME/g, name)}`, REPAIR)
      await expect(task.take(9)).rejects.toThrow(`public.t ${words}`)
      expect(task.events[0]).toBe('c 2,6')
    })

    test.each([
      ['ALTER TABLE t ADD s serial', 'r 1,5,1'],
      ['ALTER TABLE t ADD s int DEFAULT 3', 'r 1,5,3'],
      ['ALTER TABLE t RENAME n TO m', 'r 1,5'],
      ['ALTER TABLE t ALTER n TYPE int USING n * 2', 'r 1,10'],
      ['ALTER TABLE t DROP n, ADD n int', 'r 1,null'],
      ['ALTER TABLE t DROP n, ADD "N" int', 'r 1,null'],
    ])('a migration causes a warning with warn, and repair reads the rows: %s', async (sql, event) => {
      const task = await (await after(sql, WARN)).streaming()
      expect(flagsOf(task)).toMatch(/public.t has other values in [smnN] /)
      expect(await start(REPAIR, await stop(task)).take(1)).toEqual([event])
    })

    test.each([
      ['', ['c 2,6', 'r 1,5,null']],
      ['INSERT INTO t VALUES (3, 7)', ['c 2,6', 'c 3,7,null']],
    ])('one event brings a new nullable column into the topic: %s', async (sql, events) => {
      const task = await after(`INSERT INTO t VALUES (2, 6); ALTER TABLE t ADD gone date; ${sql}`, {
        ...REPAIR,
        'repeat.row.for.new.column': 'true',
      })
      await task.take(2)
      await db.query('INSERT INTO t VALUES (9, 9)')
      expect((await task.until(() => task.events.includes('c 9,9,null'))).events).toEqual([
        ...events,
        'c 9,9,null',
      ])
    })

    test.each(['INSERT INTO t VALUES (2)', 'ALTER TABLE t DROP gone'])(
      'a column without an event causes a warning, until %s',
      async (sql) => {
        const task = await (await after('ALTER TABLE t ADD gone date', REPAIR)).streaming()
        expect(flagsOf(task)).toContain('public.t has the new column gone')
        expect(flagsOf(task)).not.toContain('emptied')
        await db.query(sql)
        await task.until(() => flagsOf(task) === '')
        expect(task.events.join()).not.toContain('r 1')
      },
    )

    test('by default, a column without an event is only logged, and no row without a key is repeated', async () => {
      await db.query('ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL')
      const more = { 'repeat.row.for.new.column': 'true' }
      const task = await (await after('ALTER TABLE t ADD gone date', more)).streaming()
      expect(task.context.lines.join()).toContain('public.t has the new column gone')
      expect(task.context.lines.join()).not.toContain('repeat.row')
      expect(flagsOf(task)).toBe('')
      await db.query('INSERT INTO t VALUES (2)')
      await task.until(() => task.events.join().includes('c '))
      expect(task.events.join()).not.toContain('r ')
    })

    test('a failure also shows the suspicions that its confirmation covers', async () => {
      const task = await after('TRUNCATE t; ALTER TABLE t ALTER id TYPE int USING id * 10', REPAIR)
      await expect(task.take(9)).rejects.toThrow('was truncated, and may have other values in its key')
    })

    test('the warning of many lost partitions keeps its length', async () => {
      await db.query('CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id)')
      for (let id = 0; id < 9; id += 1)
        await db.query(`CREATE TABLE p${id} PARTITION OF p FOR VALUES IN (${id})`)
      const task = await start({ ...REPAIR, 'table.include.list': 'public.p' }).streaming()
      for (let id = 0; id < 8; id += 1) {
        await db.query(`DROP TABLE p${id}`)
        await task.until(() => flagsOf(task).includes(`(p${id})`))
      }
      expect(flagsOf(task)).toMatch(/\(p3\), and has had earlier such changes, so/)
    })

    test('the work tables of pg_repack are not captured, so a second run fails no task', async () => {
      const run =
        'CREATE TABLE repack.log_1 (id int PRIMARY KEY); INSERT INTO repack.log_1 VALUES (1); DROP TABLE repack.log_1'
      const more = { ...REPAIR, 'publication.autocreate.mode': 'all_tables' }
      const task = await after(`CREATE SCHEMA repack; ${run}; ${run}; INSERT INTO t VALUES (2, 0)`, more)
      await task.until(() => task.events.includes('c 2,0'))
      expect([task.events, flagsOf(task)]).toEqual([['c 2,0'], ''])
    })

    test('a harmless reason does not hide another one', async () => {
      const task = await after(`TRUNCATE t; ALTER PUBLICATION ${name} DROP TABLE t`, REPAIR)
      await expect(task.take(9)).rejects.toThrow('was truncated, and was missing from the publication')
    })

    test('a confirmation keeps a request for a snapshot that still waits', async () => {
      const task = await (
        await after('ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)')
      ).streaming()
      const stored = await withRequest(task)
      const request = { tables: ['*'], areEmptied: false, areConfirmed: true } as const
      const next = start({}, [
        ...stored,
        ...postgresConnector.snapshotRequests!(task.context.settings, stored, request),
      ])
      expect(flagsOf(await next.streaming())).toBe('')
      expect(await next.take(1)).toEqual(['r 1,5'])
    })

    test.each([
      ['ALTER TABLE t ADD s int DEFAULT 3', true],
      ['CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (1)', false],
    ])('only a row that its topic has had is marked as repeated: %s', async (sql, isRepeat) => {
      const task = await after(sql, REPAIR)
      await task.take(1)
      expect(task.records[0]!.headers!.some(({ key }) => key === '__brokerkit.repeated')).toBe(isRepeat)
    })

    test('migrations that change no value cause no warning', async () => {
      const task = await after(
        `ALTER TABLE t ADD s text; ALTER TABLE t ALTER s SET DEFAULT 'new', DROP n; INSERT INTO t VALUES (2)`,
      )
      expect([await task.take(1), flagsOf(task)]).toEqual([['c 2,new'], ''])
    })

    test('a missing publication is a gap, and the next snapshot has all tables', async () => {
      const task = await start().streaming()
      await db.query(`DROP PUBLICATION ${name}; INSERT INTO t VALUES (2, 0)`)
      await expect(task.take(2)).rejects.toThrow('does not exist')
      const stored = await stop(task)
      await expect(start({}, stored).take(1)).rejects.toThrow(/publication.*snapshot.mode=when_needed/)
      const next = start(
        { 'snapshot.mode': 'when_needed', 'snapshot.include.collection.list': 'public.other' },
        stored,
      )
      expect(await next.take(2)).toEqual(['r 1,5', 'r 2,0'])
    })

    test('changes that are older than the publication come by either advice', async () => {
      const stored = await stop(await start().streaming())
      await db.query('INSERT INTO t VALUES (2, 0); CREATE PUBLICATION later FOR TABLE t')
      const more = { 'publication.name': 'later' }
      const failed = start(more, stored)
      const [, drop, key, value] = /older than the publication.* with (\w+),.* set (\S+)=(\w+)/.exec(
        await failed.take(1).then(String, String),
      )!
      await stop(failed)
      const former = start({}, stored)
      expect(await former.take(1)).toEqual(['c 2,0'])
      await stop(former)
      await db.query(`SELECT ${drop}('${name}')`)
      expect(await start({ ...more, [key!]: value! }, stored).take(2)).toEqual(['r 1,5', 'r 2,0'])
    })

    test('a second task on the slot changes nothing, and a longer list keeps the filters', async () => {
      await db.query(
        `CREATE TABLE u (id int PRIMARY KEY); CREATE PUBLICATION ${name} FOR TABLE t (id) WHERE (id < 9)`,
      )
      const task = await start({ 'table.include.list': 'public.t' }).streaming()
      await expect(start({ 'table.include.list': 'public.u' }).take(1)).rejects.toThrow('its own slot.name')
      const wider = await start({}, await stop(task)).streaming()
      await db.query('INSERT INTO t VALUES (300, 0), (2, 0)')
      expect(await wider.take(1)).toEqual(['c 2'])
    })

    test('a partitioned table gets its changes, and the rows of an attached partition', async () => {
      await db.query(
        'CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)',
      )
      const task = await after(
        'INSERT INTO p VALUES (1); CREATE TABLE p2 (LIKE p); INSERT INTO p2 VALUES (2); ALTER TABLE p ATTACH PARTITION p2 FOR VALUES IN (2)',
        { ...REPAIR, 'table.include.list': 'public.p' },
      )
      expect(await task.take(2)).toEqual(['c 1', 'r 2'])
      await db.query('DROP TABLE p1')
      await task.until(() => flagsOf(task).includes('public.p has lost a partition (p1)'))
    })

    test.each([
      ['TRUNCATE p1', 'was truncated'],
      [`ALTER TABLE p ADD s text DEFAULT 'x'; ALTER TABLE p ALTER s DROP DEFAULT`, 'other values in s'],
      ['ALTER TABLE p DETACH PARTITION p1; ALTER TABLE p ATTACH PARTITION p1 DEFAULT', 'was detached'],
    ])('a change of a partition shows under its parent: %s', async (sql, words) => {
      await db.query(
        'CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p DEFAULT',
      )
      expect(
        flagsOf(await (await after(sql, { ...WARN, 'table.include.list': 'public.p' })).streaming()),
      ).toContain(words)
    })

    test('rows that have passed a deferrable key on are read again', async () => {
      await db.query(
        'ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id) DEFERRABLE, REPLICA IDENTITY FULL; INSERT INTO t VALUES (2, 6)',
      )
      expect((await (await after('UPDATE t SET id = id + 1', REPAIR)).take(8)).slice(6)).toEqual([
        'r 2,5',
        'r 3,6',
      ])
    })

    test('a change keeps its whole key if a column of the key is renamed later', async () => {
      await db.query('ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, n), REPLICA IDENTITY FULL')
      const task = await after('DELETE FROM t; ALTER TABLE t RENAME n TO m')
      await task.take(1)
      expect(task.records[0]!.key).toEqual({ id: 1, n: 5 })
    })

    test('repair gives unknown types as text, asks for a primary key, and warns of a dropped table', async () => {
      await db.query(`ALTER TABLE t ADD c circle DEFAULT '<(0,0),1>'; CREATE TABLE log AS SELECT 1`)
      const task = await start({ ...REPAIR, 'include.unknown.datatypes': 'true' }).streaming()
      expect(task.records.map(({ value }) => value)).toMatchObject([{ after: { c: '<(0,0),1>' } }])
      expect(flagsOf(task)).toContain('"log" ADD PRIMARY KEY')
      await db.query('DROP TABLE t')
      await task.until(() => flagsOf(task).includes('public.t is gone'))
    })

    test('repair keeps values that Debezium changes, and gives a null no default', async () => {
      await db.query(`ALTER TABLE t ADD b varbit DEFAULT '0010', ADD z timetz DEFAULT '10:00+02',
        ADD d numeric DEFAULT 1.500, ADD v int2vector DEFAULT '1 2'`)
      const [record] = (await start({ ...REPAIR, 'include.unknown.datatypes': 'true' }).streaming()).records
      expect(record!.value).toMatchObject({
        after: { b: '0010', z: '10:00:00+02', d: { scale: 3 }, v: '1 2' },
      })
      expect(JSON.stringify(record!.valueSchema)).not.toContain('"default":"0010"')
    })

    test.each([
      [`ALTER TYPE mood RENAME VALUE 'a' TO 'b'`, 'r 1,5,({b})'],
      ['ALTER TYPE moods ADD ATTRIBUTE n int', 'r 1,5,({a},)'],
    ])('repair reads the rows after a change within a type: %s', async (sql, event) => {
      await db.query(`CREATE TYPE mood AS ENUM ('a'); CREATE DOMAIN own AS mood; CREATE TYPE moods AS (list own[]);
        ALTER TABLE t ADD m moods DEFAULT '({a})'`)
      const task = await after(sql, { ...REPAIR, 'include.unknown.datatypes': 'true' })
      expect(await task.take(1)).toEqual([event])
    })

    test('repair warns if it has no offset, and a topic has the records of an earlier capture', async () => {
      const task = start(REPAIR)
      task.context.filled.push(`${name}.public.t`)
      expect(flagsOf(await task.streaming())).toMatch(/public.t has records.*empty the copies/)
    })

    test('a name that two tables had between two looks has stale rows', async () => {
      const task = await after(
        'ALTER TABLE t RENAME TO v; UPDATE v SET n = 6; DROP TABLE v; CREATE TABLE v (id int PRIMARY KEY)',
        REPAIR,
      )
      await expect(task.take(9)).rejects.toThrow(/public.v was replaced.*confirm\?table=public.v/)
    })

    test('repair reads all tables after an offset without their states, and warns of a table that was unlogged', async () => {
      const all = { 'publication.autocreate.mode': 'all_tables' }
      const first = await start(all).streaming()
      await stop(first)
      const task = start({ ...all, ...REPAIR }, [first.position!])
      expect(await task.take(1)).toEqual(['r 1,5'])
      await db.query('ALTER TABLE t SET UNLOGGED; DELETE FROM t; ALTER TABLE t SET LOGGED')
      await task.until(() => flagsOf(task).includes('UNLOGGED'))
    })

    test('the default mode logs that a table may have been unlogged', async () => {
      const task = await after('ALTER TABLE t SET UNLOGGED; DELETE FROM t; ALTER TABLE t SET LOGGED', {
        'publication.autocreate.mode': 'all_tables',
      })
      await task.until(() => task.context.lines.join().includes('UNLOGGED'))
    })

    test("another owner's new table causes a warning, and the task goes on", async () => {
      await db.query(
        `CREATE USER ${name} REPLICATION PASSWORD '${serverOf().password}'; ALTER DATABASE ${name} OWNER TO ${name}; ALTER TABLE t OWNER TO ${name}`,
      )
      const task = await start({ 'database.user': name }).streaming()
      await db.query('CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (2, 0)')
      await task.until(() => flagsOf(task).includes('ADD TABLE "public"."u"'))
      expect(await task.take(2)).toEqual(['r 1,5', 'c 2,0'])
    })

    test('a former name of a column that comes back for a while causes another snapshot', async () => {
      const task = await after('ALTER TABLE t RENAME n TO m', REPAIR)
      await task.take(1)
      await db.query('ALTER TABLE t RENAME m TO n; UPDATE t SET n = 6; ALTER TABLE t RENAME n TO m')
      expect(await task.take(3)).toEqual(['r 1,5', 'u 1,6', 'r 1,6'])
    })

    test.each([
      ['DROP TABLE 订单; CREATE TABLE 客户 (id int PRIMARY KEY)', 'has the topic that public.订单 had'],
      [
        'CREATE TABLE u (n int, g int GENERATED ALWAYS AS (n) STORED PRIMARY KEY)',
        'has the generated column g',
      ],
    ])('repair refuses a new table: %s', async (sql, words) => {
      await db.query('CREATE TABLE 订单 (id int PRIMARY KEY)')
      await expect((await after(sql, REPAIR)).take(1)).rejects.toThrow(words)
    })

    test('a renamed table that has left the publication has stale rows', async () => {
      const task = await after(
        `ALTER TABLE t RENAME TO v; UPDATE v SET n = 6; ALTER PUBLICATION ${name} DROP TABLE v; DELETE FROM v`,
        REPAIR,
      )
      await expect(task.take(9)).rejects.toThrow('public.v was missing from the publication')
    })

    test.each([
      ['ALTER TABLE t ALTER id SET DEFAULT 7', false],
      [`ALTER TYPE mood ADD VALUE 'b'`, false],
      ['ALTER TABLE t ALTER id TYPE bigint', false],
      ['ALTER TABLE t ALTER id TYPE smallint', true],
      ['ALTER TABLE t RENAME id TO code', false],
      ['ALTER TABLE t RENAME id TO code; ALTER TABLE t ADD id text', true],
    ])('a key keeps its schema, or the task says that it is another key: %s', async (sql, isOther) => {
      await db.query(
        `CREATE TYPE mood AS ENUM ('a'); ALTER TABLE t ADD m mood; UPDATE t SET m = 'a';
        ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, m)`,
      )
      const task = await after(`UPDATE t SET n = 6; ${sql}; UPDATE t SET n = 7`)
      await task.take(2)
      const schemas = tasks.flatMap(({ records }) =>
        records.map(({ keySchema }) => JSON.stringify(keySchema)),
      )
      expect([new Set(schemas).size > 1, flagsOf(task).includes('has another key now')]).toEqual([
        isOther,
        isOther,
      ])
    })

    test.each<[string, Properties, string]>([
      ['ALTER TABLE t ALTER at TYPE timestamp(6)', {}, 'at'],
      ['ALTER TABLE t ALTER at TYPE timestamptz', {}, 'at'],
      ['SELECT', { 'decimal.handling.mode': 'string' }, 'price'],
    ])('another unit or encoding is drift: %s %j', async (sql, more, column) => {
      await db.query('ALTER TABLE t ADD at timestamp(3), ADD price numeric(9, 2)')
      const stored = await stop(await start().streaming())
      await db.query(sql)
      expect(flagsOf(await start({ ...WARN, ...more }, stored).streaming())).toContain(
        `has other values in ${column} after`,
      )
    })

    /** The offsets as release 0.4 has stored them. */
    const inherited = async (more: Properties): Promise<Position[]> =>
      (await stop(await start(more).streaming()))
        .filter(({ partition }) => !('columns_of' in partition))
        .map(({ partition, offset }) => ({
          partition,
          offset: Object.fromEntries(
            Object.entries(offset).filter(([key]) => !/^(key|hasOwnTopic|isWhole)/.test(key)),
          ),
        }))

    test.each([
      ['before', 'TYPE bigint'],
      ['before', 'SET DEFAULT 7'],
      ['after', 'TYPE smallint'],
    ])('a key that changes %s an upgrade is another key: %s', async (when, change) => {
      const stored = await inherited(REPAIR)
      const migrate = () => db.query(`ALTER TABLE t ALTER id ${change}`)
      if (when === 'before') await migrate()
      const task = start(REPAIR, stored)
      task.context.filled.push(`${name}.public.t`)
      if (when === 'after') await task.streaming().then(migrate)
      await expect(task.take(9)).rejects.toThrow('public.t has another key now')
    })

    describe('and hidden columns', () => {
      const RULES = {
        ...REPAIR,
        'publication.autocreate.mode': 'all_tables',
        'column.mask.with.3.chars': 'public.[tp].card',
        'column.exclude.list': 'public.[tp].pin,public.t.never',
      }
      const COLUMNS = [`card text DEFAULT 'secret'`, `note text DEFAULT 'plain'`, `pin text DEFAULT 'secret'`]
      const SWAP_NAMES =
        'ALTER TABLE t RENAME card TO x; ALTER TABLE t RENAME note TO card; ALTER TABLE t RENAME x TO note'
      const UPDATE = 'UPDATE t SET id = id'
      beforeEach(() => db.query(`ALTER TABLE t ADD ${COLUMNS.join(', ADD ')}`))

      test.each([
        [
          `ALTER TABLE t RENAME card TO a; ALTER TABLE t RENAME pin TO b; ${UPDATE}`,
          ['u 1,5,***,plain', 'r 1,5,***,plain'],
          true,
        ],
        ['ALTER TABLE t RENAME TO u', ['r 1,5,***,plain'], true],
        ['ALTER SCHEMA public RENAME TO other', ['r 1,5,***,plain'], true],
        [`${SWAP_NAMES}; ${UPDATE}`, ['u 1,5,***,***', 'r 1,5,***,***'], true],
        [`${SWAP_NAMES}; ${UPDATE}; ${SWAP_NAMES}`, ['u 1,5,***,***'], false],
        [`${SWAP_NAMES}; ${UPDATE}; ${SWAP_NAMES}; ALTER TABLE t DROP n`, ['u 1,***'], false],
        [
          `ALTER TABLE t DROP n; ALTER TABLE t RENAME card TO old; ${UPDATE}; ALTER TABLE t DROP old`,
          ['u 1,***,plain'],
          false,
        ],
        [
          `ALTER TABLE t DROP n; ALTER TABLE t RENAME card TO old; ${UPDATE}; DROP TABLE t`,
          ['u 1,plain'],
          false,
        ],
        [`ALTER TABLE t DROP card, DROP pin, ADD more text; ${UPDATE}`, ['u 1,5,plain,null'], false],
        ['ALTER TABLE t ALTER card DROP DEFAULT, ALTER card TYPE int USING 4111', ['r 1,5,plain'], false],
      ])('they stay hidden: %s', async (sql, events, warns) => {
        const task = await after(sql, RULES)
        expect((await task.take(events.length)).slice(0, events.length)).toEqual(events)
        expect(flagsOf(task).includes('stays hidden only because')).toBe(warns)
      })

      test.each(['card', 'pin'])('a rename of %s during an upgrade stops the task', async (column) => {
        const stored = await inherited(RULES)
        await stop(await start(RULES, stored).streaming())
        await db.query(`ALTER TABLE t RENAME ${column} TO other; ${UPDATE}`)
        await expect(start(RULES, stored).take(1)).rejects.toThrow(
          'public.t.other was hidden before the upgrade',
        )
      })

      test('a rule that matches no column is logged', async () => {
        const task = await start(RULES).streaming()
        expect(task.context.lines.filter((line) => line.includes('matches no column'))).toEqual([
          expect.stringContaining('rule public.t.never '),
        ])
      })

      test('a rule with only the new name covers the backlog, and a removed rule publishes its column', async () => {
        const stored = await stop(await start(RULES).streaming())
        await db.query(`${UPDATE}; ALTER TABLE t RENAME card TO pan`)
        const task = start({ 'column.mask.with.3.chars': 'public.t.pan' }, stored)
        expect(await task.take(1)).toEqual(['u 1,5,***,plain,secret'])
        expect(flagsOf(task)).not.toContain('stays hidden')
      })

      test("a parent's rules cover its partitions, also detached and dropped ones", async () => {
        await db.query(`DROP TABLE t; CREATE TABLE p (id int PRIMARY KEY, ${COLUMNS.join()}) PARTITION BY LIST (id);
          CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1, 2); INSERT INTO p VALUES (1)`)
        const task = await after(
          `ALTER TABLE p DETACH PARTITION p1; INSERT INTO p1 VALUES (2);
          CREATE TABLE p3 PARTITION OF p DEFAULT; INSERT INTO p VALUES (3); DROP TABLE p3;
          CREATE TABLE p4 PARTITION OF p DEFAULT; INSERT INTO p VALUES (4); ALTER TABLE p DETACH PARTITION p4`,
          RULES,
        )
        expect([...tasks[0]!.events, ...(await task.take(3))]).toEqual([
          'r 1,***,plain',
          'c 2,***,plain',
          'c 3,***,plain',
          'c 4,***,plain',
        ])
      })
    })

    test('two tables with one topic fail the task', async () => {
      await db.query('CREATE TABLE 订单 (id int PRIMARY KEY); CREATE TABLE 客户 (id int PRIMARY KEY)')
      await expect(start().take(1)).rejects.toThrow(`would share the topic ${name}.public.__`)
    })

    test('a generated column causes a warning with warn, and repair reads it', async () => {
      await db.query('ALTER TABLE t ADD total int GENERATED ALWAYS AS (n * 10) STORED')
      const task = await start(WARN).streaming()
      expect(flagsOf(task)).toContain('lack the generated column total')
      const repairing = start(REPAIR, await stop(task))
      await db.query('INSERT INTO t VALUES (2, 7)')
      expect((await repairing.take(3)).toSorted()).toEqual(['c 2,7,70', 'r 1,5,50', 'r 2,7,70'])
    })

    test('a large value without a placeholder is read from the table', async () => {
      await db.query(
        `ALTER TABLE t ADD a numeric(3,1)[]; ALTER TABLE t ALTER a SET STORAGE EXTERNAL; UPDATE t SET a = array_fill(1.5, '{2000}')`,
      )
      expect(await (await after('UPDATE t SET n = 6', WARN)).take(1)).toEqual([`u 1,6${',1.5'.repeat(2000)}`])
    })

    test('an incremental snapshot goes on after a restart, and no row of it is out of order', async () => {
      await db.query('INSERT INTO t SELECT generate_series(2, 40), 5')
      const more = { 'incremental.snapshot.chunk.size': '4' }
      const first = start(more, await withRequest(await start().streaming()))
      const reads = (...all: Task[]): string[] =>
        all.flatMap(({ events }) => events).filter((event) => event.startsWith('r'))
      const amidUpdates = async (task: Task, isDone: () => boolean): Promise<void> => {
        const reading = task.until(isDone)
        for (let updates = 0; updates < 200 && !isDone(); updates += 1)
          await db.query('UPDATE t SET n = n + 1')
        await reading
      }
      await amidUpdates(await first.streaming(), () => reads(first).length >= 12)
      const second = await start(more, await stop(first)).streaming()
      await amidUpdates(second, () => reads(first, second).length >= 40)
      const versions = new Map<string, number>()
      const wrong = [...first.events, ...second.events].filter((event) => {
        const [op, id, n] = event.split(/[ ,]/)
        const before = versions.get(id!) ?? 5
        versions.set(id!, Number(n))
        return Number(n) !== before + Number(op === 'u')
      })
      expect([wrong, new Set(reads(first, second).map((event) => event.split(',')[0])).size]).toEqual([
        [],
        40,
      ])
    })

    test("Debezium's signal reads the rows of a condition, and a table without a key", async () => {
      await db.query(
        'CREATE TABLE signals (id text PRIMARY KEY, type text, data text); INSERT INTO t VALUES (2, 0); CREATE TABLE u AS SELECT 9; ALTER TABLE u REPLICA IDENTITY FULL',
      )
      const task = await start({
        'signal.data.collection': 'public.signals',
        'table.include.list': 'public.[tu]',
        'snapshot.mode': 'no_data',
      }).streaming()
      const signal = (id: string, table: string, filter?: string) =>
        db.query(`INSERT INTO signals VALUES ($1, 'execute-snapshot', $2)`, [
          id,
          { 'data-collections': [table], 'additional-conditions': [{ 'data-collection': table, filter }] },
        ])
      await signal('wrong', 'public.t', 'true) OR (true')
      await signal('some', 'public.t', 'id > 1')
      expect(await task.take(1)).toEqual(['r 2,0'])
      expect(task.records[0]!.value).toMatchObject({ source: { snapshot: 'incremental' } })
      expect(task.context.lines.join()).toContain('The signal wrong has no effect')
      await signal('keyless', '.*[.]u')
      expect(await task.take(2)).toEqual(['r 2,0', 'r 9'])
      expect(await postgresConnector.retainedBytes!(task.context)).toBeGreaterThan(0)
    })
  })
}
