/** What the source promises for every database. */
import { jdbcSource } from '../../../../connect/connectors/jdbc/jdbc-source.ts'
import type { Position, SourceRecord } from '../../../../connect/plugin/data.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { sourceContext } from '../../support/contexts.ts'
import { recordsOf, type Scene, settingsIn, TOLERANT } from './scene.ts'

export function sourceCases(scene: Scene): void {
  const create = (table: string): Promise<unknown> =>
    scene.sql(
      `CREATE TABLE ${table} (id SERIAL PRIMARY KEY, at ${scene.either('TIMESTAMP', 'DATETIME')}(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6), n INT)`,
    )
  const byTime = (table: string, mode = 'timestamp+incrementing') => ({
    mode,
    'table.whitelist': table,
    'timestamp.column.name': 'at',
  })

  test("offsets have Java's form, and microseconds repeat no row", async () => {
    await create('micro')
    await scene.sql(
      "INSERT INTO micro (at) VALUES ('2024-07-01 12:00:00.123456'), ('2024-07-01 12:00:00.123455')",
    )
    const properties = { ...byTime('micro'), 'db.timezone': 'Asia/Tokyo' }
    const first = scene.source(properties)
    expect(await first.ids(2)).toEqual([2, 1])
    await first.stop()
    expect(JSON.stringify(first.positions().at(-1)).replace(/,"ledger":"[^"]*"/, '')).toBe(
      `{"partition":{"protocol":"1","table":"${scene.either('public', 'shop')}.micro"},"offset":{"timestamp_nanos":123456000,"incrementing":1,"timestamp":1719802800123}}`,
    )
    await scene.sql(
      "INSERT INTO micro (at) VALUES ('2024-07-01 12:00:00.123456'); UPDATE micro SET at = '2024-07-02' WHERE id = 2",
    )
    expect(await scene.source(properties, first.positions()).ids(2)).toEqual([3, 2])
  })

  test('a restart at any offset misses no row with an equal timestamp', async () => {
    await create('equal')
    await scene.sql(
      `INSERT INTO equal (at) VALUES ${[1, 2, 2, 2, 2, 2, 2, 3, 3].map((day) => `('2024-01-0${day}')`).join()}`,
    )
    const properties = {
      ...byTime('equal', 'timestamp'),
      'batch.max.rows': '2',
      'wait.for.transactions': 'false',
    }
    const first = scene.source(properties)
    expect(await first.ids(9)).toHaveLength(9)
    expect(first.positions()).toHaveLength(3)
    for (const position of first.positions()) {
      const rest = first.items.slice(first.items.indexOf(position)).filter((item) => 'topic' in item)
      expect(await scene.source(properties, [position]).ids(0)).toHaveLength(rest.length)
    }
  })

  test.each(['incrementing', 'timestamp', 'timestamp+incrementing'])(
    'mode=%s misses no row of a slow transaction',
    async (mode) => {
      const table = `slow_${mode.replace('+', '_')}`
      await create(table)
      const properties = { ...byTime(table, mode), ...(mode !== 'timestamp' && (await scene.reader(table))) }
      if (scene.either(false, mode !== 'timestamp')) await scene.sql(`GRANT PROCESS ON *.* TO of_${table}`)
      await scene.sql(`INSERT INTO ${table} (at) VALUES ('2024-01-01')`)
      const careful = scene.source(properties)
      const hasty = scene.source({ ...properties, 'wait.for.transactions': 'false' })
      await careful.rows(1)
      const slow = await scene.session()
      await slow(`BEGIN; INSERT INTO ${table} (n) VALUES (0)`)
      await scene.sql(`INSERT INTO ${table} (n) VALUES (0)`)
      await hasty.rows(2)
      expect(await careful.ids(1)).toEqual([1])
      await careful.stop()
      const restarted = scene.source(properties, careful.positions())
      expect(await restarted.ids(0)).toEqual([])
      await slow('COMMIT')
      expect(await restarted.ids(2)).toEqual([2, 3])
      expect(await hasty.ids(2)).toEqual([1, 3])
    },
  )

  test('a row whose timestamp no poll finds stops the task, and after the advice causes one warning', async () => {
    await scene.sql(`CREATE TABLE timeless (id INT, at TIMESTAMP NULL);
      INSERT INTO timeless VALUES (1, '2024-01-01'), (2, ${scene.either("'infinity'", 'NULL')})`)
    const keys = {
      mode: 'timestamp',
      query: 'SELECT * FROM timeless',
      'topic.prefix': 'timeless',
      'timestamp.column.name': 'at',
      'table.poll.interval.ms': '0',
    }
    const message = await scene.source(keys).failure()
    expect(await scene.sql(`SELECT id FROM timeless ${/WHERE .*'/.exec(message)![0]}`)).toEqual(['2'])
    const source = scene.source({ ...keys, ...settingsIn(message) })
    expect(await source.ids(1)).toEqual([1])
    expect(source.context.lines.filter((line) => line.includes('skips rows'))).toHaveLength(1)
  })

  test('timestamp.initial=-1 stores its start before any row comes', async () => {
    await create('fresh')
    await scene.sql("INSERT INTO fresh (at) VALUES ('2024-01-01')")
    const source = scene.source({ ...byTime('fresh'), 'timestamp.initial': '-1' })
    expect(await source.ids(0)).toEqual([])
    expect(source.positions()).toHaveLength(1)
  })

  test('a query may have a WHERE, an outer join and a limit, and ids beyond 2^53 stay exact', async () => {
    await create('joined')
    await scene.sql(
      'CREATE TABLE big (id BIGINT PRIMARY KEY); INSERT INTO big VALUES (9007199254740992), (9007199254740993), (9223372036854775807)',
    )
    const stored: Position = { partition: { query: 'query' }, offset: { incrementing: 2n ** 53n } }
    const source = scene.source(
      {
        query: "SELECT b.id, j.at FROM big b LEFT JOIN joined j ON j.id = b.id WHERE '?' <> '$1';",
        'topic.prefix': 'out',
        'incrementing.column.name': 'b.id',
        'query.suffix': 'LIMIT 1',
      },
      [stored],
    )
    expect(await source.ids(2)).toEqual([2n ** 53n + 1n, 2n ** 63n - 1n])
    expect(source.records()[0]).toMatchObject({
      topic: 'out',
      valueSchema: { fields: [{}, { schema: { optional: true } }] },
    })
  })

  test('tasks find new tables, and each table has one task', async () => {
    const properties = {
      'table.include.list': '.*\\.part_.*',
      'table.blacklist': 'part_0',
      'table.poll.interval.ms': '0',
    }
    const tasks = [0, 1].map((index) => scene.source(properties, [], { index, count: 2 }))
    await waitUntil(() => tasks[0]!.context.lines.join().includes('no table to read'), 'the task has warned')
    for (const id of [0, 1, 2, 3, 4, 5])
      await create(`part_${id}`).then(() => scene.sql(`INSERT INTO part_${id} (n) VALUES (${id})`))
    const rows = await Promise.all(tasks.map((task) => task.rows(1)))
    expect(
      rows
        .flat()
        .map(({ n }) => Number(n))
        .sort((a, b) => a - b),
    ).toEqual([1, 2, 3, 4, 5])
  })

  test('a dropped column changes the schema, or fails the task if the mode needs it', async () => {
    await create('shrinks')
    // The task rests between two calls, so no ALTER falls into a poll.
    const context = sourceContext(jdbcSource, {
      ...scene.login(),
      ...byTime('shrinks'),
      'poll.interval.ms': '0',
    })
    const batches = jdbcSource.read(context)[Symbol.asyncIterator]()
    const fieldsAfter = async (sql: string): Promise<string> => {
      await scene.sql(sql)
      const [record] = (await batches.next()).value as SourceRecord[]
      return Object.keys(record!.value!).join()
    }
    const insert = "INSERT INTO shrinks (at) VALUES ('2024-01-01')"
    expect(await fieldsAfter(insert)).toBe('id,at,n')
    expect(await fieldsAfter(`ALTER TABLE shrinks DROP n; ${insert}`)).toBe('id,at')
    await expect(fieldsAfter('ALTER TABLE shrinks DROP at')).rejects.toThrow(
      'timestamp.column.name is at, but',
    )
    await scene.sql('ALTER TABLE shrinks ADD at DATE')
    await expect(scene.source(byTime('shrinks')).rows(1)).rejects.toThrow('validate.non.null=false')
  })

  test('microseconds stop the task whatever it tolerates, and either advice lets it go on', async () => {
    const columns = `id INT, wall ${scene.either('TIMESTAMP', 'DATETIME')}(6), at ${scene.either('TIMESTAMPTZ', 'TIMESTAMP')}(6) NULL, clock TIME(6)`
    await scene.sql(
      `CREATE TABLE fine (${columns}); CREATE TABLE fine_copy (${columns});
      INSERT INTO fine VALUES (1, '2024-07-01 12:00:00.123456', '2024-07-01 12:00:00.000001', '23:00:00.999999')`,
    )
    const zone = { 'db.timezone': 'Asia/Tokyo' }
    const keys = {
      ...zone,
      ...TOLERANT,
      mode: 'bulk',
      'table.whitelist': 'fine',
      'timestamp.granularity': '',
    }
    const message = await scene
      .source(keys)
      .rows(1)
      .then(String, (error: Error) => error.message)
    expect(message).toMatch(/column wall, a value has microseconds/)
    const [keep, cut] = message.split('To cut').map(settingsIn)
    const [row] = await scene.source({ ...keys, ...cut }).rows(1)
    expect(row!['wall']).toEqual(new Date('2024-07-01T03:00:00.123Z'))
    const exact = scene.source({ ...keys, ...keep })
    const rows = (await exact.rows(1)).slice(0, 1)
    const { valueSchema } = exact.records()[0]!
    await (await scene.sink(zone)).write(recordsOf('fine_copy', rows, { valueSchema }))
    expect(await scene.sql('SELECT id FROM fine JOIN fine_copy USING (id, wall, at, clock)')).toEqual(['1'])
  })

  test('an infinite or zero date stops the task, unless it may round', async () => {
    await scene.sql(
      `${scene.either('', "SET sql_mode = '';")} CREATE TABLE endless (id SERIAL, day DATE); INSERT INTO endless (day) VALUES ('${scene.either('infinity', '0000-00-00')}')`,
    )
    const keys = { 'table.whitelist': 'endless' }
    await expect(scene.source(keys).rows(1)).rejects.toThrow('allow.rounding=true')
    expect(await scene.source({ ...keys, 'allow.rounding': 'true' }).rows(1)).toMatchObject([
      { day: scene.either(new Date('9999-12-31'), null) },
    ])
  })

  test('a value that its schema cannot hold is reported with its row and column', async () => {
    const [type, bad] = scene.either(['NUMERIC(5)', 'NaN'], ['BIGINT UNSIGNED', String(2n ** 63n)])
    await scene.sql(
      `CREATE TABLE unfit (id SERIAL, n ${type}); INSERT INTO unfit (n) VALUES (1), ('${bad}'), (NULL)`,
    )
    await expect(scene.source({ 'table.whitelist': 'unfit' }).rows(3)).rejects.toMatchObject({
      message: expect.stringMatching(/a row of \w+.unfit. In the column n, a value is not/),
      confidential: 'It is the row 2.',
    })
    expect(await scene.source({ 'table.whitelist': 'unfit', ...TOLERANT }).ids(2)).toEqual([1, 3])
  })
}
