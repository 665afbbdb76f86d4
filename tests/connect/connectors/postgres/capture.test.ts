/** The task against a real server. Each test has its own database and slot. */
import { writeFileSync } from 'node:fs'

import { execa } from 'execa'
import type { Client } from 'pg'

import type { Position } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { postgres } from '../../../setup/postgres.ts'
import { testAuthority } from '../../../support/certificates.ts'
import { type PostgresServer, startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { driftCases } from './drift-cases.ts'
import { newTableCases } from './new-table-cases.ts'
import { defaultCases } from './default-cases.ts'
import { connectorOf } from './scenario.ts'
import { Task } from './task.ts'

const newPath = tempFolder()
/** The resolver reads it as 127.0.0.1, but the connector takes it for the name of another machine. */
const REMOTE = 'LOCALHOST'
const created = (from: number, to: number): string[] =>
  Array.from({ length: to - from + 1 }, (_unused, index) => `c ${from + index}`)

await describeWith(postgres, 'change capture', (programs) => {
  const authority = newPath('ca.pem')
  let server: PostgresServer
  let db: Client
  let name: string
  let count = 0
  const tasks: Task[] = []

  const start = (more: Properties = {}, stored?: Position | Position[]): Task => {
    tasks.push(new Task(connectorOf(server, name, { 'database.dbname': name, ...more }), stored))
    return tasks.at(-1)!
  }
  const slotHas = async (condition: string): Promise<boolean> => {
    const slots = 'pg_replication_slots LEFT JOIN pg_stat_replication ON pid = active_pid'
    return (
      (await server.query(`SELECT FROM ${slots} WHERE slot_name = '${name}' AND ${condition}`)).length > 0
    )
  }
  const stop = async (task: Task): Promise<Position> => {
    await task.stop()
    await waitUntil(async () => !(await slotHas('active')), 'the slot is free')
    return task.position!
  }
  const valueOf = async (sql: string): Promise<string> =>
    (await server.query<{ it: string }>(`SELECT (${sql})::text AS it`))[0]!.it

  beforeAll(async () => {
    const tls = await (await testAuthority()).issue('postgres', { addresses: ['localhost'] })
    writeFileSync(authority, tls.ca)
    server = await startPostgres(programs, { tls })
  }, 60_000)
  afterAll(() => server.stop())
  beforeEach(async () => {
    name = `shop${(count += 1)}`
    await server.query(`CREATE DATABASE ${name}`)
    db = await server.connect(name)
    await db.query('CREATE TABLE t (id int PRIMARY KEY)')
  })
  afterEach(() => Promise.all([db.end(), ...tasks.splice(0).map((task) => task.stop())]))

  // It comes first, because it copies all databases of the server.
  test('a server that was restored with its slot is an error, also once its WAL has passed the offset', async () => {
    const [data, disk] = [await valueOf(`current_setting('data_directory')`), newPath('disk')]
    const whileDown = async (work: () => Promise<unknown>): Promise<void> => {
      await server.query('CHECKPOINT')
      await server.kill()
      await work()
      await server.start()
      db = await server.connect(name)
    }
    const first = await start().streaming()
    await db.query('INSERT INTO t VALUES (1)')
    await first.take(1)
    const before = await stop(first)
    await whileDown(() => execa('cp', ['-a', data, disk]))
    const second = start({}, before)
    await db.query('INSERT INTO t VALUES (2)')
    expect(await second.take(1)).toEqual(['c 2'])
    const after = await stop(second)
    await whileDown(() => execa('rm', ['-r', data]).then(() => execa('cp', ['-a', disk, data])))
    await db.query('INSERT INTO t SELECT generate_series(3, 5000)')
    await expect(start({}, after).take(1)).rejects.toThrow(/was restored.*snapshot.mode=when_needed/)
    await start({ 'snapshot.mode': 'when_needed' }, second.positions).streaming()
    expect(tasks.at(-1)!.events.filter((event) => event.startsWith('r'))).toHaveLength(4999)
  }, 120_000)

  driftCases(() => server)
  defaultCases(() => server)
  newTableCases(() => server)

  test('a server on another machine must show a trusted certificate, and both advices connect', async () => {
    const remote = { 'database.hostname': REMOTE }
    const [, ca, key, value] = /Set (\S+) to the PEM file.* set (\S+)=(\w+)/.exec(
      await start(remote).streaming().then(String, String),
    )!
    await stop(await start({ ...remote, [ca!]: authority }).streaming())
    await stop(await start({ ...remote, [key!]: value! }).streaming())
    const trusted = { [ca!]: authority, 'database.sslmode': 'verify-full' }
    await expect(start({ ...trusted, 'database.hostname': '127.0.0.1' }).streaming()).rejects.toThrow(
      'a name in its certificate',
    )
  })

  test('a server on another machine without TLS is refused, and the advice connects', async () => {
    const plain = await startPostgres(programs)
    try {
      const remote = {
        'database.hostname': REMOTE,
        'database.port': String(plain.port),
        'database.dbname': plain.database,
      }
      const [, key, value] = /Turn on ssl.* set (\S+)=(\w+)/.exec(
        await start(remote).streaming().then(String, String),
      )!
      expect((await start({ ...remote, [key!]: value! }).streaming()).position).toBeDefined()
      await tasks.at(-1)!.stop()
    } finally {
      await plain.stop()
    }
  }, 60_000)

  test('the rows of all tables in a snapshot have one timestamp, so a join by time finds them', async () => {
    await db.query(
      'INSERT INTO t SELECT generate_series(1, 600); CREATE TABLE u AS TABLE t; ALTER TABLE u ADD PRIMARY KEY (id)',
    )
    const beforeMs = Date.now()
    const { records } = await start().streaming()
    expect(records[0]!.timestamp).toBeGreaterThanOrEqual(beforeMs)
    expect(records.map(({ timestamp }) => timestamp)).toEqual(Array(1200).fill(records[0]!.timestamp))
  })

  test('a row that is written as the task starts is in the snapshot or in the stream, and not in both', async () => {
    const task = start()
    const reading = task.until(() => task.events.at(-1) === 'c 0')
    let rows = 0
    while (!task.events.at(-1)?.startsWith('c')) await db.query(`INSERT INTO t VALUES (${(rows += 1)})`)
    await db.query('INSERT INTO t VALUES (0)')
    await reading
    expect(task.events[0]).toBe('r 1')
    expect(task.events.map((event) => event.replace('r', 'c'))).toEqual([...created(1, rows), 'c 0'])
  })

  test('it goes on exactly within a COPY, and within transactions that overlap', async () => {
    let position = await stop(await start().streaming())
    const early = await server.connect(name)
    await early.query('BEGIN; INSERT INTO t SELECT generate_series(2501, 4000)')
    await db.query(`COPY t FROM PROGRAM 'seq 2500'`)
    await early.query('INSERT INTO t VALUES (4001); COMMIT')
    const events: string[] = []
    const counts: number[] = []
    while (events.length < 4001) {
      const task = start({}, position)
      events.push(...(await task.take(Math.min(600, 4001 - events.length))))
      position = await stop(task)
      counts.push(Number(position.offset['lsn_events_processed'] ?? 0))
      await db.query(`SELECT pg_replication_slot_advance($1, '0/0'::pg_lsn + $2)`, [
        name,
        position.offset['lsn_commit'],
      ])
    }
    expect(events).toEqual(created(1, 4001))
    expect(Math.max(...counts)).toBeGreaterThan(1)
  })

  test('a row of an interrupted snapshot gets its delete before the next snapshot', async () => {
    await db.query('INSERT INTO t VALUES (1), (2)')
    const first = start()
    expect(await first.take(1)).toEqual(['r 1'])
    const position = await stop(first)
    await db.query('DELETE FROM t WHERE id = 1')
    const second = await start({}, position).streaming()
    await db.query('INSERT INTO t VALUES (3)')
    expect(await second.take(4)).toEqual(['d 1', 'tombstone', 'r 2', 'c 3'])
    expect(await server.query('SELECT FROM pg_replication_slots WHERE temporary')).toEqual([])
  })

  describe('an interrupted snapshot of a table without a key', () => {
    beforeEach(() =>
      db.query('CREATE TABLE u AS SELECT generate_series(11, 13) AS id; ALTER TABLE u REPLICA IDENTITY FULL'),
    )

    test('has each row once if it had not reached that table', async () => {
      await db.query('INSERT INTO t VALUES (1), (2)')
      const first = start()
      expect(await first.take(1)).toEqual(['r 1'])
      await stop(first)
      await db.query('INSERT INTO u VALUES (14)')
      const second = await start({}, first.positions).streaming()
      await db.query('INSERT INTO u VALUES (15)')
      expect(await second.take(6)).toEqual(['r 2', 'r 11', 'r 12', 'r 13', 'r 14', 'c 15'])
      expect([...second.context.flags.values()]).toEqual([])
    })

    test('has each row once, also if new rows fill holes before its place, and after several attempts', async () => {
      await db.query(
        'INSERT INTO u SELECT n / 2 FROM generate_series(100, 2099) n; DELETE FROM u WHERE id < 14',
      )
      await db.query('VACUUM u')
      const events: string[] = []
      let stored: Position[] = []
      for (const id of [1, 2, 3]) {
        const task = start({}, stored)
        events.push(...(await task.take(150)))
        await stop(task)
        expect([...task.context.flags.values()]).toEqual([])
        stored = task.positions
        await db.query(`INSERT INTO u VALUES (${id}), (2000); UPDATE u SET id = id + 1 WHERE id = 2000`)
      }
      expect((await db.query(`SELECT id FROM u WHERE ctid = '(0,1)'`)).rows).toEqual([{ id: 1 }])
      const last = await start({}, stored).streaming()
      const { rows } = await db.query<{ id: number }>('SELECT id FROM u')
      expect([...events, ...last.events].toSorted()).toEqual(rows.map(({ id }) => `r ${id}`).toSorted())
      expect([...last.context.flags.values()]).toEqual([])
    })

    test.each(['DELETE FROM u WHERE id = 11', 'DELETE FROM u WHERE id < 13'])(
      'begins again with a report after %s',
      async (sql) => {
        const first = start()
        expect(await first.take(2)).toEqual(['r 11', 'r 12'])
        await stop(first)
        await db.query(sql)
        const second = await start({}, first.positions).streaming()
        const { rows } = await db.query<{ id: number }>('SELECT id FROM u')
        expect(second.events).toEqual(rows.map(({ id }) => `r ${id}`))
        expect([...second.context.flags.values()]).toEqual([
          expect.stringContaining('public.u was interrupted'),
        ])
      },
    )
  })

  test('the slot moves only to stored offsets, and also while only another database changes', async () => {
    const task = await start({ 'table.poll.interval.ms': '100' }).streaming()
    const began = await valueOf('pg_current_wal_lsn()')
    await server.query('CREATE TABLE elsewhere AS SELECT 1')
    const end = Number(await valueOf(`pg_current_wal_lsn() - '0/0'`))
    await task.until(() =>
      ['lsn_commit', 'hold_lsn'].every((field) => Number(task.position!.offset[field]) >= end),
    )
    await waitUntil(() => slotHas(`write_lsn - '0/0' >= ${end}`), 'the task has reported')
    expect(await slotHas(`confirmed_flush_lsn <= '${began}'`)).toBe(true)
    task.context.store(task.position!)
    await waitUntil(() => slotHas(`confirmed_flush_lsn - '0/0' >= ${end}`), 'the slot has moved')
    expect(task.records).toEqual([])
  })

  test('while Kafka takes nothing, the changes wait in Postgres and the connection stays', async () => {
    await db.query(`ALTER DATABASE ${name} SET wal_sender_timeout = '3s'; ALTER TABLE t ADD body text`)
    const task = await start().streaming()
    await db.query(`INSERT INTO t SELECT generate_series(1, 500), repeat('x', 100000)`)
    const later = await valueOf(`now() + '3.5s'`)
    await waitUntil(() => slotHas(`reply_time > '${later}'`), "the server's timeout has passed")
    expect(
      await slotHas(`pid IN (SELECT pid FROM pg_stat_activity WHERE wait_event = 'WalSenderWriteData')`),
    ).toBe(true)
    await task.until(() => task.records.length === 500)
  })

  test('a lost slot is an error each time, until snapshot.mode allows a new snapshot', async () => {
    const position = await stop(await start().streaming())
    await db.query(`SELECT pg_drop_replication_slot('${name}'); INSERT INTO t VALUES (1)`)
    await expect(start({}, position).take(1)).rejects.toThrow(/does not exist.*snapshot.mode=when_needed/)
    expect(await slotHas('true')).toBe(false)
    expect(await start({ 'snapshot.mode': 'when_needed' }, position).take(1)).toEqual(['r 1'])
  })

  test('a slot that is ahead of the offset is an error, unless the user trusts it', async () => {
    const position = await stop(await start().streaming())
    await db.query('INSERT INTO t VALUES (1)')
    await db.query(
      `SELECT pg_replication_slot_advance('${name}', pg_current_wal_lsn()); INSERT INTO t VALUES (2)`,
    )
    await expect(start({}, position).take(1)).rejects.toThrow(/ahead of the stored offset.*trust_slot/)
    await expect(start({}, { ...position, offset: { lsn: 2 ** 40 } }).take(1)).rejects.toThrow(
      'before the stored offset 100/0',
    )
    expect(await start({ 'offset.mismatch.strategy': 'trust_slot' }, position).take(1)).toEqual(['c 2'])
  })

  test('the snapshot modes', async () => {
    await db.query('INSERT INTO t VALUES (1)')
    const only = start({ 'snapshot.mode': 'initial_only' })
    expect(await only.take(Infinity)).toEqual(['r 1'])
    expect(await start({ 'snapshot.mode': 'initial_only' }, only.position).take(Infinity)).toEqual([])
    expect(await slotHas('true')).toBe(false)
    const none = await start({ 'snapshot.mode': 'no_data' }).streaming()
    await db.query('INSERT INTO t VALUES (2)')
    expect(await none.take(1)).toEqual(['c 2'])
    expect(await start({ 'snapshot.mode': 'always' }, await stop(none)).take(2)).toEqual(['r 1', 'r 2'])
  })

  test("a snapshot follows the publication's filter and the user's SELECT", async () => {
    await db.query(`ALTER TABLE t ADD secret text DEFAULT 's'; INSERT INTO t VALUES (1), (2); CREATE TABLE u AS TABLE t;
      ALTER TABLE u ADD PRIMARY KEY (id); CREATE PUBLICATION ${name} FOR TABLE t (id) WHERE (id > 1)`)
    const key = 'snapshot.select.statement.overrides'
    const task = await start({
      'table.include.list': 'public.[tu]',
      [key]: 'public.u',
      [`${key}.public.u`]: 'SELECT id FROM u WHERE id = 1;',
    }).streaming()
    expect(task.events).toEqual(['r 2', 'r 1,null'])
    expect(task.context.lines.join()).toContain(`ALTER PUBLICATION "${name}" ADD TABLE "public"."u"`)
  })

  test('odd names and values stay data, and a filtered publication follows the list', async () => {
    const table = `"a""; DROP TABLE t; --'\\"`
    const text = 'tab\t line\n \\N \\'
    await db.query(
      `CREATE TABLE ${table} ("x""y" text, __proto__ text); ALTER TABLE ${table} REPLICA IDENTITY FULL; INSERT INTO ${table} VALUES ('${text}', 'p')`,
    )
    const filtered = { 'publication.autocreate.mode': 'filtered', 'publication.name': `It's "a", b` }
    const task = await start({ ...filtered, 'table.exclude.list': 'public.t' }).streaming()
    await db.query(`INSERT INTO t VALUES (1); INSERT INTO ${table} TABLE ${table}`)
    expect(await task.take(2)).toEqual([`r ${text},p`, `c ${text},p`])
    const wider = await start(filtered, await stop(task)).streaming()
    await wider.take(1)
    await db.query('INSERT INTO t VALUES (2)')
    expect(await wider.take(2)).toEqual(['r 1', 'c 2'])
  })

  test('changes keep their values and keys if a migration came after them', async () => {
    const all = { 'publication.autocreate.mode': 'all_tables' }
    const position = await stop(await start(all).streaming())
    await db.query(`ALTER TABLE t ADD n int; INSERT INTO t VALUES (1); UPDATE t SET n = 5; ALTER TABLE t ALTER n SET NOT NULL;
      CREATE TYPE e AS ENUM ('a'); CREATE TABLE gone (k e PRIMARY KEY); INSERT INTO gone VALUES ('a'); DROP TABLE gone; DROP TYPE e`)
    const task = start(all, position)
    expect(await task.take(3)).toEqual(['c 1,null', 'u 1,5', 'c a'])
    expect(task.records[2]!.key).toEqual({ k: 'a' })
  })

  test('a value that does not fit its schema names its column', async () => {
    await db.query(`ALTER TABLE t ADD n numeric(5,2); INSERT INTO t VALUES (1, 'NaN')`)
    await expect(start().take(1)).rejects.toThrow(/public.t.n .*Infinity. To write this column as text/)
  })

  test('a mask that cannot hide its column leaves it out, with a warning', async () => {
    await db.query('ALTER TABLE t ADD card bigint; INSERT INTO t VALUES (1, 4111)')
    const task = await start({ 'column.mask.with.3.chars': 'public.t.card' }).streaming()
    expect(task.events).toEqual(['r 1'])
    expect(task.context.lines.join()).toContain('public.t.card is not text')
  })

  test('a heartbeat runs its query', async () => {
    const task = start({
      'heartbeat.interval.ms': '60000',
      'heartbeat.action.query': 'INSERT INTO t VALUES (7)',
    })
    await task.take(2)
    expect(task.records.map(({ topic }) => topic)).toEqual([
      `__debezium-heartbeat.${name}`,
      `${name}.public.t`,
    ])
  })

  test('each missing right and wrong key has its advice', async () => {
    const fails = (more: Properties, advice: string) =>
      expect(start(more).streaming()).rejects.toThrow(advice)
    await fails({ 'database.password': 'wrong' }, 'Check database.user and database.password.')
    await fails({ 'database.dbname': 'none' }, 'Check database.dbname.')
    await fails({ 'database.sslmode': 'verify-full' }, 'Set database.sslrootcert')
    await fails({ 'publication.autocreate.mode': 'disabled' }, 'Run: CREATE PUBLICATION')
    const app = {
      'database.hostname': 'localhost',
      'database.user': 'app',
      'database.sslmode': 'verify-full',
      'database.sslrootcert': authority,
    }
    await db.query(`CREATE USER app PASSWORD '${server.password}'`)
    await fails(app, 'ALTER ROLE … REPLICATION')
    await db.query('ALTER ROLE app REPLICATION')
    await db.query(/Let a superuser run: (.*)/.exec(await start(app).streaming().then(String, String))![1]!)
    await fails(app, 'SELECT on the table')
    await db.query('GRANT SELECT ON t TO app; ALTER TABLE t ENABLE ROW LEVEL SECURITY')
    await fails(app, 'BYPASSRLS')
    await db.query('ALTER ROLE app BYPASSRLS')
    await start(app).streaming()
    await fails(app, 'its own slot.name.')
  })

  test('a task that waits for an open transaction stops at once', async () => {
    await db.query('BEGIN; INSERT INTO t VALUES (1)')
    const task = start()
    const reading = task.take(1)
    await waitUntil(() => slotHas('active'), 'the slot is being created')
    await task.stop()
    expect(await reading).toEqual([])
  })

  test('a silent server ends in a timeout', async () => {
    const first = await start().streaming()
    await stop(first)
    const task = await start({ 'database.query.timeout.ms': '1500' }, first.positions).streaming()
    const pid = Number(
      await valueOf(`SELECT active_pid FROM pg_replication_slots WHERE slot_name = '${name}' AND active`),
    )
    expect(pid).toBeGreaterThan(0)
    process.kill(pid, 'SIGSTOP')
    await expect(task.take(1).finally(() => process.kill(pid, 'SIGCONT'))).rejects.toThrow(
      'The server was silent',
    )
  })

  test('Postgres can shut down before the last offset is stored', async () => {
    const task = await start().streaming()
    const position = task.position!
    task.context.store(position)
    await db.query('INSERT INTO t VALUES (1)')
    await waitUntil(() => slotHas('flush_lsn IS NOT NULL'), 'the task has reported')
    await server.restart()
    await expect(task.take(2)).rejects.toThrow('Check that Postgres runs')
    expect(await start({}, position).take(1)).toEqual(['c 1'])
  })

  test('a slot whose WAL Postgres has removed is replaced only with a snapshot', async () => {
    const position = await stop(await start().streaming())
    await db.query('INSERT INTO t VALUES (1)')
    await db.query('ALTER SYSTEM SET max_slot_wal_keep_size = 0')
    await waitUntil(async () => {
      await db.query('SELECT pg_reload_conf(), pg_switch_wal(); CHECKPOINT')
      return slotHas(`wal_status = 'lost'`)
    }, 'the slot is lost')
    await expect(start({}, position).take(1)).rejects.toThrow('max_slot_wal_keep_size')
    expect(await start({ 'snapshot.mode': 'when_needed' }, position).take(1)).toEqual(['r 1'])
  })
})
