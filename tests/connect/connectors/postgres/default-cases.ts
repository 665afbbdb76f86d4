/** What the task does when nothing but the database is named. */
import { snapshotRequests } from '../../../../connect/connectors/postgres/table-states.ts'
import type { Fields, Schema } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import type { PostgresServer } from '../../../support/postgres.ts'
import { defaultScene, flagsOf, KEYLESS, marksOf, ONLY_U, shortOf, X, Y } from './default-scene.ts'
import type { Task } from './task.ts'

const LARGE = `ALTER TABLE t ADD body text; ALTER TABLE t ALTER body SET STORAGE EXTERNAL; UPDATE t SET body = '${X}'`
/** More changes than one batch has. */
const FILLER = 'INSERT INTO other SELECT generate_series(1, 3000)'

export function defaultCases(serverOf: () => PostgresServer): void {
  describe('by default', () => {
    const scene = defaultScene(serverOf)
    const { start, stop, after, published, caughtUp, tasks } = scene

    test('an update has its large value', async () => {
      await scene.db.query(LARGE)
      const task = await after('UPDATE t SET n = 6')
      expect([shortOf(await task.take(1)), marksOf(task)]).toEqual([['u 1,6,X'], [undefined]])
    })

    test.each([
      ['a later transaction', `UPDATE t SET n = 6; COMMIT; ${FILLER}; COMMIT; UPDATE t SET body = '${Y}'`],
      ['the same transaction', `UPDATE t SET n = 6; ${FILLER}; UPDATE t SET body = '${Y}'`],
      ['a migration', `UPDATE t SET n = 6; ALTER TABLE t ALTER body TYPE text USING '${Y}'`],
    ])('an update says that its large value is inexact, if %s has replaced it unseen', async (_, sql) => {
      await scene.db.query(`${LARGE}; CREATE TABLE other (id int PRIMARY KEY)`)
      const task = await after(sql)
      expect([shortOf(await task.take(1))[0], marksOf(task)[0]]).toEqual(['u 1,6,Y', '["body"]'])
    })

    test('an inexact value is not passed on to the next update as an exact one', async () => {
      await scene.db.query(`${LARGE}; CREATE TABLE other (id int PRIMARY KEY)`)
      const task = await after(
        `UPDATE t SET n = 6; COMMIT; UPDATE t SET n = 7; COMMIT; ${FILLER}; COMMIT; UPDATE t SET body = '${Y}'; COMMIT; UPDATE t SET n = 8`,
      )
      await task.take(3004)
      expect(marksOf(task).filter((_, at) => task.records[at]!.topic.endsWith('.t'))).toEqual([
        '["body"]',
        '["body"]',
        undefined,
        undefined,
      ])
    })

    test('an update does not get the large value of the row that takes its key', async () => {
      await scene.db.query(`${LARGE}; INSERT INTO t VALUES (2, 0, '${Y}')`)
      const task = await after(
        'UPDATE t SET n = 6 WHERE id = 1; DELETE FROM t WHERE id = 1; UPDATE t SET id = 1',
      )
      await task.until(() => task.events.some((event) => event.startsWith('c')))
      expect(shortOf(task.events).filter((event) => /^[cu]/.test(event))).toEqual(['c 1,0,Y'])
    })

    test('the updates of a transaction that is longer than a batch are exact', async () => {
      await scene.db.query(`${LARGE}; INSERT INTO t SELECT generate_series(2, 300), 0, '${X}'`)
      const task = await after('UPDATE t SET n = 6')
      await task.take(300)
      expect(new Set(marksOf(task))).toEqual(new Set([undefined]))
    })

    test('a user with a grant for single columns gets the large value, as an inexact one', async () => {
      await scene.db.query(`${LARGE}; CREATE USER ${scene.name} REPLICATION PASSWORD '${serverOf().password}';
        GRANT SELECT (id, n, body) ON t TO ${scene.name}; CREATE PUBLICATION ${scene.name} FOR TABLE t`)
      const task = await after('UPDATE t SET n = 6', { 'database.user': scene.name })
      expect([shortOf(await task.take(1)), marksOf(task)]).toEqual([['u 1,6,X'], ['["body"]']])
    })

    test('a generated column is inexact only if its row has changed again', async () => {
      await scene.db.query('ALTER TABLE t ADD g int GENERATED ALWAYS AS (2 * n) STORED')
      const task = await after(
        'UPDATE t SET n = 6; UPDATE t SET n = 7; INSERT INTO t VALUES (2, 7); DELETE FROM t WHERE id = 2',
      )
      expect((await task.take(3)).slice(0, 3)).toEqual(['u 1,6,14', 'u 1,7,14', 'c 2,7,null'])
      expect(marksOf(task).slice(0, 3)).toEqual(['["g"]', undefined, '["g"]'])
    })

    test('a numeric keeps its trailing zeros, and a key its bytes', async () => {
      await scene.db.query(
        `DROP TABLE t; CREATE TABLE t (id numeric PRIMARY KEY, d numeric, a numeric[]); INSERT INTO t VALUES (1.50, 2.500, '{3.0}')`,
      )
      const { key, value } = (await start().streaming()).records[0]!
      expect([key, (value as Fields)['after']]).toMatchObject([
        { id: { scale: 1 } },
        { id: { scale: 2 }, d: { scale: 3 }, a: [{ scale: 1 }] },
      ])
    })

    test('a short-lived row has the large value of each moment', async () => {
      await scene.db.query(LARGE)
      const task =
        await after(`UPDATE t SET n = 6; INSERT INTO t VALUES (2, 0, '${X}'); UPDATE t SET n = 1 WHERE id = 2;
        UPDATE t SET id = 3 WHERE id = 2; UPDATE t SET body = '${Y}' WHERE id = 3; UPDATE t SET n = 2 WHERE id = 3; DELETE FROM t WHERE id = 3`)
      const events = shortOf(await task.take(10)).filter((event) => /^[cu]/.test(event))
      expect([events, flagsOf(task)]).toEqual([
        ['u 1,6,X', 'c 2,0,X', 'u 2,1,X', 'c 3,1,X', 'u 3,1,Y', 'u 3,2,Y'],
        '',
      ])
    })

    test('an update never gets the large value of a later one', async () => {
      await scene.db.query(LARGE)
      const task = await after(`UPDATE t SET n = 6; UPDATE t SET n = 7, body = '${Y}'; UPDATE t SET n = 8`)
      expect(shortOf(await task.take(2))).toEqual(['u 1,7,Y', 'u 1,8,Y'])
      expect(flagsOf(task)).toMatch(/lacks an update of public.t.*REPLICA IDENTITY FULL/)
    })

    test('a remembered value does not outlast a migration', async () => {
      await scene.db.query(LARGE)
      const task = await after(`UPDATE t SET body = '${X}'; ALTER TABLE t ALTER body TYPE text USING '${Y}';
        ALTER TABLE t ALTER body SET STORAGE EXTERNAL; UPDATE t SET n = 6`)
      expect(shortOf(await task.take(2)).slice(0, 2)).toEqual(['u 1,5,X', 'u 1,6,Y'])
    })

    test('an update whose large value is gone gets no event, and its transaction does not count it', async () => {
      await scene.db.query(LARGE)
      const task = await after('UPDATE t SET n = 6; UPDATE t SET id = 2; DELETE FROM t', {
        'provide.transaction.metadata': 'true',
      })
      await task.until(() =>
        JSON.stringify(task.records.map(({ value }) => Object(value).status)).includes('END'),
      )
      expect(task.events.slice(1, -1)).toEqual(['d 1,null,null', 'tombstone', 'd 2,null,null', 'tombstone'])
      expect(task.records.at(-1)!.value).toMatchObject({ event_count: 2 })
      expect(flagsOf(task)).toMatch(/lacks an update of public.t.*REPLICA IDENTITY FULL/)
    })

    test('a user who may not read a large value stops the task, and both advices deliver the update', async () => {
      await scene.db.query(
        `${LARGE}; CREATE USER ${scene.name} REPLICATION PASSWORD '${serverOf().password}'; CREATE PUBLICATION ${scene.name} FOR TABLE t`,
      )
      const more = { 'database.user': scene.name, 'snapshot.mode': 'no_data' }
      const failed = await after('UPDATE t SET n = 6', more)
      const [, key, value] = /Grant that user SELECT.* set (\S+)=(\w+)/.exec(
        await failed.take(1).then(String, String),
      )!
      const stored = await stop(failed)
      const warning = start({ ...more, [key!]: value! }, stored)
      expect(await warning.take(1)).toEqual(['u 1,6,__debezium_unavailable_value'])
      await stop(warning)
      await scene.db.query(`GRANT SELECT ON t TO ${scene.name}`)
      expect(shortOf(await start(more, stored).take(1))).toEqual(['u 1,6,X'])
    })

    test('a generated column is read, and never has a placeholder', async () => {
      await scene.db.query('ALTER TABLE t ADD g text GENERATED ALWAYS AS (n::text) STORED')
      const task = await after('UPDATE t SET n = 6; INSERT INTO t VALUES (2, 7); DELETE FROM t WHERE id = 2')
      expect(await task.take(4)).toEqual(['u 1,6,6', 'c 2,7,null', 'd 2,null,null', 'tombstone'])
    })

    test.each<[Properties, string]>([
      [{ 'column.exclude.list': 'public.t.mail' }, '1,5,10'],
      [{ 'column.mask.with.2.chars': 'public.t.mail' }, '1,5,**,10'],
      [
        { 'column.exclude.list': 'public.t.mail', 'column.truncate.to.9.chars': 'public.t.low' },
        '1,5,ann,10',
      ],
      [{ 'column.mask.with.2.chars': 'public.t.mail', 'column.include.list': '.*' }, '1,5,**,ann,10'],
    ])('a generated column does not reveal a hidden one, with %j', async (more, row) => {
      await scene.db
        .query(`ALTER TABLE t ADD mail text DEFAULT 'Ann', ADD low text GENERATED ALWAYS AS (lower(mail)) STORED,
        ADD twice int GENERATED ALWAYS AS (2 * n) STORED`)
      const task = await start(more).streaming()
      await scene.db.query('UPDATE t SET n = 5')
      expect(await task.take(2)).toEqual([`r ${row}`, `u ${row}`])
    })

    test.each([
      ['ALTER TABLE t ADD s int DEFAULT 3', 'r 1,5,3'],
      ['ALTER TABLE t ALTER n TYPE int USING n * 2', 'r 1,10'],
    ])('the values of a migration arrive: %s', async (sql, event) => {
      const task = await after(sql)
      expect([await task.take(1), flagsOf(task)]).toEqual([[event], ''])
    })

    test('the values that warn has missed arrive', async () => {
      const warning = await after('ALTER TABLE t ADD s int DEFAULT 3', { 'drift.handling.mode': 'warn' })
      expect(await start({}, await stop(await warning.streaming())).take(1)).toEqual(['r 1,5,3'])
    })

    test.each<[string, Properties]>([
      ['ALTER TABLE t DROP CONSTRAINT t_pkey, REPLICA IDENTITY FULL', {}],
      ['SELECT', { 'snapshot.mode': 'no_data' }],
    ])('no rows are repeated without a key or without snapshots: %s %j', async (sql, more) => {
      await scene.db.query(sql)
      const task = await (await after('ALTER TABLE t ADD s int DEFAULT 3', more)).streaming()
      expect(flagsOf(task)).toContain('has other values in s')
      expect(task.positions.filter(({ offset }) => offset['read'])).toEqual([])
    })

    test('a table that is created again, and has left your publication, gets a warning', async () => {
      await scene.db.query('CREATE PUBLICATION own FOR TABLE t')
      const task = await (
        await after('DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY)', { 'publication.name': 'own' })
      ).streaming()
      expect(flagsOf(task)).toMatch(/ALTER PUBLICATION "?own"? ADD TABLE/)
    })

    test('the advice for a table outside of your publication also grants what its snapshot needs', async () => {
      await scene.db
        .query(`CREATE USER ${scene.name} REPLICATION PASSWORD '${serverOf().password}'; GRANT SELECT ON t TO ${scene.name};
        CREATE PUBLICATION own FOR TABLE t`)
      const keys = {
        'publication.name': 'own',
        'database.user': scene.name,
        'table.include.list': 'public.t,public.u',
      }
      const task = await (await after('CREATE TABLE u (id int PRIMARY KEY)', keys)).streaming()
      await scene.db.query(/run: (GRANT .*?ADD TABLE "public"."u")/.exec(flagsOf(task))![1]!)
      expect(
        (await scene.db.query(`SELECT has_table_privilege('${scene.name}', 'u', 'SELECT') AS is`)).rows,
      ).toEqual([{ is: true }])
    })

    test('a task that stops among the deletes of a TRUNCATE leaves it to the next one', async () => {
      const withKeys = (task: Task, ...ids: number[]): Task => {
        task.context.topics.sweep = async function* (_topic, mark, deleteOf) {
          for (const id of ids) yield deleteOf({ id })
          return { mark, missed: undefined }
        }
        return task
      }
      const first = withKeys(
        await after('INSERT INTO t VALUES (2, 0); TRUNCATE t; INSERT INTO t VALUES (3, 0)'),
        1,
        2,
      )
      expect(await first.take(3)).toEqual(['c 2,0', 'd 1,null', 'tombstone'])
      const next = withKeys(start({}, await stop(first)), 2)
      expect([await next.take(3), flagsOf(next)]).toEqual([['d 2,null', 'tombstone', 'c 3,0'], ''])
    })

    test.each([
      ['TRUNCATE t', 'was truncated'],
      ['ALTER TABLE t ALTER id TYPE text', 'in the wrong order'],
    ])('capture continues after %s', async (sql, words) => {
      const task = await after(`${sql}; INSERT INTO t VALUES (2, 0)`)
      await task.until(() => task.events.includes('c 2,0'))
      await scene.db.query('INSERT INTO t VALUES (3, 0)')
      await task.until(() => task.events.includes('c 3,0'))
      expect(flagsOf(task)).toContain(words)
    })

    test.each([
      ['numeric(5,2)', 'NaN'],
      ['int[]', '{{1,2},{3,4}}'],
      ['int[]', '[0:1]={1,2}'],
      ['interval', 'P1M'],
      ['interval[]', '{P-1Y}'],
      ['varbit', '0010'],
      ['timetz', '10:00:00+02'],
    ])('a %s of %s stops the task, and the advice delivers it', async (type, text) => {
      await scene.db.query(`ALTER TABLE t ADD v ${type}`)
      const failed = await after(`UPDATE t SET v = '${text}'`)
      const [, key, value] = /public.t.v does not fit.* as text.*? set (\S+)=(\S+)\. /.exec(
        await failed.take(1).then(String, String),
      )!
      expect(failed.events).toEqual([])
      expect((await start({ [key!]: value! }, await stop(failed)).take(1))[0]).toBe(`u 1,5,${text}`)
    })

    test('exact values keep the types of their fields, and an unknown type is text', async () => {
      await scene.db.query(
        `ALTER TABLE t ADD i interval DEFAULT '1 day 1 minute', ADD z timetz DEFAULT '10:00+00', ADD c circle DEFAULT '<(0,0),1>'`,
      )
      expect(await start().take(1)).toEqual(['r 1,5,86460000000,10:00:00Z,<(0,0),1>'])
    })

    test.each<Properties>([
      {},
      { 'table.include.list': 'public.t' },
      { 'publication.autocreate.mode': 'filtered' },
    ])('the database refuses no update of a table without a key, with %j', async (more) => {
      await scene.db
        .query(`CREATE TABLE log AS SELECT 1 AS n; CREATE TABLE p (n int) PARTITION BY LIST (n); ALTER TABLE p REPLICA IDENTITY FULL;
          CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1)`)
      const task = await start(more).streaming()
      await scene.db.query('UPDATE log SET n = 2; UPDATE p SET n = 2')
      expect(await published()).toEqual(['t'])
      expect(flagsOf(task).includes('no changes of public.log')).toBe(!more['table.include.list'])
    })

    test('a NOT NULL column stays required in a change from before its new type', async () => {
      await scene.db.query('ALTER TABLE t ALTER n TYPE numeric(9, 2), ALTER n SET NOT NULL')
      const task = await after('INSERT INTO t VALUES (2, 6); ALTER TABLE t ALTER n TYPE numeric(9, 4)')
      expect((await task.take(1))[0]).toBe('c 2,6.00')
      const row = { fields: [{ name: 'id' }, { name: 'n', schema: { optional: false } }] }
      expect((task.records[0]!.valueSchema as Schema & { type: 'struct' }).fields[1]!.schema).toMatchObject(
        row,
      )
    })

    test('a table without a key is captured after its advice', async () => {
      await scene.db.query('CREATE TABLE u AS SELECT 6 AS n')
      const task = await start().streaming()
      await scene.db.query(`INSERT INTO u VALUES (7); ${/run: (.*)/.exec(flagsOf(task))![1]}`)
      expect([await caughtUp(task), flagsOf(task)]).toEqual([['r 6', 'r 7'], ''])
    })

    test.each([
      'ALTER TABLE u ALTER n TYPE bigint',
      `CREATE TABLE next AS TABLE u; ALTER TABLE next REPLICA IDENTITY FULL; DROP TABLE u; ALTER TABLE next RENAME TO u`,
      'ALTER PUBLICATION NAME DROP TABLE u',
    ])('neither the task nor its advice doubles the rows of a table without a key after %s', async (sql) => {
      await scene.db.query(`${KEYLESS}; INSERT INTO u VALUES (1, 1)`)
      const task = await after(sql.replace('ON NAME', `ON ${scene.name}`), ONLY_U)
      expect(await caughtUp(task)).toEqual([])
      expect(flagsOf(task)).toMatch(/a second time.*\/confirm\?table=public\.u.*empty the copies/)
      const stored = await stop(task)
      const request = { tables: ['public.u'], areConfirmed: true, areEmptied: false } as const
      const next = start(ONLY_U, [...stored, ...snapshotRequests(task.context.settings, stored, request)])
      await scene.db.query('INSERT INTO u VALUES (2, 2)')
      expect([await caughtUp(next), flagsOf(next)]).toEqual([['c 2,2'], ''])
    })

    test('a key keeps the type that it had as long as its value fits, also after a restart', async () => {
      await scene.db.query('CREATE TABLE u (id smallserial PRIMARY KEY); INSERT INTO u VALUES (1)')
      const first = await after(`ALTER TABLE u ALTER id TYPE int; INSERT INTO u VALUES (40000)`)
      await caughtUp(first)
      await scene.db.query(
        'ALTER TABLE u ALTER id TYPE bigint; INSERT INTO u VALUES (9007199254740993), (-2)',
      )
      await scene.db.query('UPDATE u SET id = id WHERE id IN (1, 40000)')
      const second = start({}, await stop(first))
      await caughtUp(second)
      const schemas = tasks
        .flatMap(({ records }) => records.filter(({ topic }) => topic.endsWith('.u')))
        .map(({ key, keySchema }) => `${(key as Fields)['id'] as number} ${JSON.stringify(keySchema)}`)
      expect([...new Set(schemas)].map((text) => text.replace(/ .*"(int\d+)".*/, ' $1'))).toEqual([
        '1 int16',
        '40000 int32',
        '9007199254740993 int64',
        '-2 int16',
      ])
      expect([flagsOf(first), flagsOf(second)]).toEqual(['', ''])
    })

    test('a renamed key column keeps its name in keys, also after a restart, and a TRUNCATE deletes by it', async () => {
      const first = await after('UPDATE t SET n = 6; ALTER TABLE t RENAME id TO code; UPDATE t SET n = 7')
      await first.take(3)
      const stored = await stop(first)
      await scene.db.query('ALTER TABLE t RENAME code TO number')
      const second = start({}, stored)
      second.context.topics.sweep = async function* (_topic, mark, deleteOf) {
        yield deleteOf({ id: 1 })
        return { mark, missed: undefined }
      }
      await second.take(1)
      await scene.db.query('TRUNCATE t')
      await second.until(() => second.events.includes('tombstone'))
      const keys = tasks.flatMap(({ records }) => records.map(({ key }) => JSON.stringify(key)))
      expect([new Set(keys), flagsOf(second)]).toEqual([new Set(['{"id":1}']), ''])
      expect(second.records.at(-2)!.value).toMatchObject({
        before: { number: 1 },
      })
    })

    test.each([
      ['TABLE t', ['t']],
      ['ALL TABLES', ['t', 'u']],
    ])("somebody else's publication for %s stays as it is", async (tables, names) => {
      await scene.db.query(`CREATE PUBLICATION ${scene.name} FOR ${tables}`)
      const task = await after('CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (2, 0)')
      expect([await task.take(1), await published()]).toEqual([['c 2,0'], names])
    })

    test("a snapshot has no table that somebody else's publication leaves out", async () => {
      await scene.db.query(
        `CREATE TABLE u (id int PRIMARY KEY); INSERT INTO u VALUES (2); CREATE PUBLICATION ${scene.name} FOR TABLE t`,
      )
      expect((await start().streaming()).events).toEqual(['r 1,5'])
    })

    test('two connectors share a publication, which loses only an uncaptured table without a key', async () => {
      await scene.db.query('CREATE TABLE u (id int PRIMARY KEY)')
      await start({ 'table.include.list': 'public.u', 'slot.name': `${scene.name}_u` }).streaming()
      const stored = await stop(await start({ 'table.include.list': 'public.t' }).streaming())
      expect(await published()).toEqual(['t', 'u'])
      await scene.db.query('ALTER TABLE u DROP CONSTRAINT u_pkey')
      await start({ 'table.include.list': 'public.t' }, stored).streaming()
      expect(await published()).toEqual(['t'])
    })
  })
}
