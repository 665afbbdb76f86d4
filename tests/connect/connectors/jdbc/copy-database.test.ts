/** Copies captured tables with the recipe of the docs and the converters of the sample worker. */
import { readFileSync } from 'node:fs'

import { parseProperties } from '../../../../common/properties/properties-file.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { postgres } from '../../../setup/postgres.ts'
import { startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { WorkerScene } from '../../support/worker-scene.ts'
import { startReceiver } from '../http/receiver.ts'
import { connectorOf } from '../postgres/scenario.ts'

const textOf = (path: string): string => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8')
const RECIPE = Object.fromEntries(
  parseProperties(/name=copy[^`]+/.exec(textOf('docs/connectors/jdbc.md'))![0]),
)
const CONVERTERS = Object.fromEntries(
  [...parseProperties(textOf('config/connect-standalone.properties'))].filter(([key]) =>
    key.includes('.converter'),
  ),
)

const LARGE = 'x'.repeat(3000)
const many = (item: string): string => `{${Array(800).fill(item).join()}}`
const UUID = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'
const EXTREMES = ['infinity', '-infinity', '0044-03-15 BC', '12345-01-01']
const ROWS = 6

/** A type, the type that the sink creates for it, and the values of the first rows. The other rows have null. */
const COLUMNS: [type: string, created: string, ...values: string[]][] = [
  ['numeric(12,2)', 'numeric', '1.01', '-0.50'],
  ['numeric', 'numeric', '-12345678901234567890.000000001', '0'],
  ['numeric[]', '_numeric', '{1.5,NULL}'],
  ['money', 'numeric', '-1234.56'],
  ["date DEFAULT '2020-02-02'", 'date', '2024-02-29', ...EXTREMES],
  ['date[]', '_date', '{1969-12-31,NULL}'],
  ['timestamp', 'timestamp', '1969-07-01 10:00:00.123456', ...EXTREMES],
  ['timestamp(3)', 'timestamp', '2024-03-31 02:30:00.123', ...EXTREMES],
  ['timestamptz DEFAULT now()', 'timestamptz', '2024-07-01 10:00:00.123456+02', ...EXTREMES],
  ['time', 'time', '23:59:59.999999'],
  ['time(3)', 'time', '01:02:03.004'],
  ['timetz', 'timetz', '10:00:00.5+00'],
  ['interval', 'interval', '26:00:03.000004', '-00:00:00.5'],
  ["text DEFAULT 'new'", 'text', 'paid'],
  ['int DEFAULT 1', 'int4', '0'],
  ['float8', 'float8', '0.1', 'NaN', '-Infinity'],
  ['uuid', 'text', UUID],
  ['bit(10)', 'varbit', '0100000011'],
  ['point', 'point', '(1.5,-2)'],
  ['text NOT NULL', 'text', ...Array<string>(ROWS).fill(LARGE)],
  ['jsonb', 'text', `{"a": "${LARGE}"}`],
  ['bytea', 'bytea', LARGE],
  ['text[]', '_text', many('a')],
  ['int[]', '_int4', many('1')],
  ['uuid[]', '_text', many(UUID)],
]
const DEFINITIONS = COLUMNS.map(([type], at) => `c${at} ${type}`).join()
const AS_TEXTS = COLUMNS.map(([type], at) => `c${at}::${type.split(' ')[0]}::text AS "${type}"`).join()

await describeWith(postgres, 'a copy of a database', (programs) => {
  const scene = new WorkerScene()

  test.each<[string, Properties]>([
    ['numbers', {}],
    ['texts', { 'interval.handling.mode': 'string', 'time.precision.mode': 'isostring' }],
  ])(
    'has the values of the original, with times as %s',
    async (name, modes) => {
      const server = scene.keep(await startPostgres(programs))
      const receiver = await startReceiver()
      scene.keep({ stop: async () => receiver.stop() })
      await server.query(`CREATE SCHEMA existing; CREATE SCHEMA created;
      CREATE TABLE ${name} (id bigint PRIMARY KEY, ${DEFINITIONS});
      CREATE TABLE existing.${name} (LIKE ${name} INCLUDING ALL)`)
      // Postgres would compress the large values, and keep them in the row.
      for (const [at, [, , first]] of COLUMNS.entries())
        if (first!.length > 1000) await server.query(`ALTER TABLE ${name} ALTER c${at} SET STORAGE EXTERNAL`)
      const insert = async (firstId: number): Promise<void> => {
        for (let row = 0; row < ROWS; row += 1)
          await server.query(
            `INSERT INTO ${name} VALUES (${firstId + row}, ${COLUMNS.map((_, at) => `$${at + 1}`).join()})`,
            COLUMNS.map(([, , ...values]) => values[row] ?? null),
          )
      }
      await insert(0)

      const { rest } = await scene.worker('standalone', CONVERTERS)
      const topic = `shop.public.${name}`
      await rest.put('shop', connectorOf(server, 'shop', { ...modes, 'schema.include.list': 'public' }))
      await scene.values(topic, ROWS)
      await insert(100)
      await server.query(`ALTER TABLE ${name} ADD later date; UPDATE ${name} SET later = '2025-01-01';
      DELETE FROM ${name} WHERE id = 101`)
      await insert(200)

      const rowsOf = (schema: string) =>
        server.query(`SELECT id, later::text, ${AS_TEXTS} FROM ${schema}.${name} ORDER BY id`)
      for (const schema of ['existing', 'created']) {
        await rest.put(schema, {
          ...RECIPE,
          name: schema,
          'connection.url': `jdbc:postgresql://${server.host}:${server.port}/${server.database}?currentSchema=${schema}`,
          'connection.user': server.user,
          'connection.password': server.password,
          'db.timezone': 'Europe/Berlin',
        })
        await waitUntil(
          async () => {
            expect((await rest.tasks(schema))[0]?.trace).toBeUndefined()
            return (await rowsOf(schema).catch(() => [])).length === 3 * ROWS - 1
          },
          `the ${schema} table has all rows`,
          30_000,
        )
        expect(await rowsOf(schema)).toEqual(await rowsOf('public'))
      }
      const types = await server.query(`SELECT udt_name FROM information_schema.columns
      WHERE table_schema = 'created' AND table_name = '${name}' ORDER BY ordinal_position`)
      expect(types.map(({ udt_name }) => udt_name)).toEqual([
        'int8',
        ...COLUMNS.map(([, created]) => created),
        'date',
      ])

      await rest.put('hook', {
        'connector.class': 'HttpSinkConnector',
        topics: topic,
        transforms: 'row',
        'transforms.row.type': 'ExtractNewRecordState',
        'http.api.url': `${receiver.url}/o/\${id}`,
        'request.body.format': 'json',
        'decimal.format': 'NUMERIC',
        'behavior.on.null.values': 'delete',
      })
      const deletion = () => receiver.requests.find(({ method }) => method === 'DELETE')
      await waitUntil(() => deletion() !== undefined, 'the service got the delete')
      expect(deletion()!.path).toBe('/o/101')
      const { body } = receiver.requests.find(({ path }) => path === '/o/1')!
      expect(JSON.parse(body)).toMatchObject([{ c0: -0.5, c13: null, c14: null }])
    },
    120_000,
  )

  test('Cast takes the usual columns of both sources, also those whose default does not fit', async () => {
    const server = scene.keep(await startPostgres(programs))
    const casts: [column: string, value: string, type: string, result: unknown][] = [
      ['smallint DEFAULT 1', '0', 'boolean', false],
      ['numeric(1) DEFAULT 0', '1', 'boolean', true],
      ["char(1) DEFAULT 'N'", "'Y'", 'boolean', true],
      ['char(5)', "'false'", 'boolean', false],
      ["text DEFAULT 'unknown'", "'yes'", 'boolean', true],
      ['text', 'NULL', 'boolean', null],
      ['boolean DEFAULT false', 'true', 'int8', 1],
      ['boolean', 'true', 'string', 'true'],
      ['numeric(12,2) DEFAULT 0', '19.99', 'float64', 19.99],
      ['numeric(12,2)', '19.90', 'string', '19.90'],
      ['numeric(10)', '42', 'int32', 42],
      ['bigint', '7', 'int32', 7],
      ['float8', '0.1', 'float32', 0.1],
      ["text DEFAULT ''", "'12'", 'int64', 12],
      ['text', "'1.5'", 'float64', 1.5],
      ['uuid', `'${UUID}'`, 'string', UUID],
      ['date', "'1970-01-03'", 'int32', 2],
    ]
    await server.query(`CREATE TABLE casts (id serial PRIMARY KEY, ${casts.map(([column], at) => `c${at} ${column}`).join()});
      INSERT INTO casts VALUES (1, ${casts.map(([, value]) => value).join()})`)
    const { rest } = await scene.worker('standalone', {
      ...CONVERTERS,
      'value.converter.schemas.enable': 'false',
    })
    const cast = {
      transforms: 'row,cast',
      'transforms.row.type': 'ExtractNewRecordState',
      'transforms.cast.type': 'org.apache.kafka.connect.transforms.Cast$Value',
      'transforms.cast.spec': casts.map(([, , type], at) => `c${at}:${type}`).join(),
    }
    await rest.put('captured', connectorOf(server, 'captured', cast))
    await rest.put('polled', {
      'connector.class': 'JdbcSourceConnector',
      'connection.url': `jdbc:postgresql://${server.host}:${server.port}/${server.database}`,
      'connection.user': server.user,
      'connection.password': server.password,
      mode: 'incrementing',
      'topic.prefix': 'polled.public.',
      ...cast,
    })
    for (const name of ['polled', 'captured']) {
      const topic = `${name}.public.casts`
      await waitUntil(async () => {
        expect((await rest.tasks(name))[0]?.trace).toBeUndefined()
        return (await scene.values(topic)).length > 0
      }, `${topic} has the row`)
      const [row] = await scene.values(topic)
      expect(Object.values(JSON.parse(row!))).toEqual([1, ...casts.map(([, , , result]) => result)])
    }
  }, 60_000)

  test('gets tables without a key after the advice of the source and of the sink', async () => {
    const server = scene.keep(await startPostgres(programs))
    await server.query(`CREATE SCHEMA copy; CREATE TABLE bare AS SELECT 1 AS id;
      CREATE TABLE whole AS SELECT generate_series(1, 2) AS id; ALTER TABLE whole REPLICA IDENTITY FULL`)
    const { rest } = await scene.worker('standalone', CONVERTERS)
    const ofSource = { 'schema.include.list': 'public', 'table.poll.interval.ms': '100' }
    await rest.put('logs', connectorOf(server, 'logs', ofSource))
    await scene.values('logs.public.whole', 2)
    await server.query('DELETE FROM whole WHERE id = 1; INSERT INTO whole VALUES (3)')
    const sink = {
      ...RECIPE,
      'connection.url': `jdbc:postgresql://${server.host}:${server.port}/${server.database}?currentSchema=copy`,
      'connection.user': server.user,
      'connection.password': server.password,
      'topics.regex': 'logs[.]public[.].*',
      'transforms.table.regex': 'logs[.]public[.](.*)',
    }
    const copyHas = (table: string, ids: string): Promise<void> =>
      waitUntil(
        async () => {
          const rows = await server.query(`SELECT id FROM copy.${table} ORDER BY id`).catch(() => [])
          return rows.map(({ id }) => id).join() === ids
        },
        `the copy of ${table} has the rows ${ids}`,
        60_000,
      )
    await rest.put('copy', sink)

    const { trace } = (await rest.until('copy', 'FAILED'))[0]!
    const [, key, value] = /a primary key.* a snapshot.* set (\S+)=(\w+) until/.exec(trace!)!
    await server.query('ALTER TABLE whole ADD PRIMARY KEY (id); ALTER TABLE bare ADD PRIMARY KEY (id)')
    // The source refuses a snapshot of a table that it has not found yet.
    await scene.values('logs.public.bare', 1)
    await rest.call('POST', '/connectors/logs/snapshot?table=public.whole&table=public.bare')
    await rest.put('copy', { ...sink, [key!]: value! })
    await copyHas('whole', '2,3')
    await copyHas('bare', '1')
    await rest.put('copy', sink)

    await server.query('CREATE TABLE later AS SELECT 1 AS id')
    const status = async (): Promise<string> => JSON.stringify(await rest.tasks('logs'))
    await waitUntil(
      async () => (await status()).includes('no changes of public.later'),
      'the source warns',
      60_000,
    )
    const warning = JSON.parse(
      /"Postgres sends no changes of public.later(\\.|[^"])*"/.exec(await status())![0],
    ) as string
    const [, wanted, other, sql] = /write (.*) in place of (.*?), .* run: (.*)/.exec(warning)!
    await server.query(sql!.replace(other!, wanted!.replace('…', 'id')))
    await server.query('INSERT INTO later VALUES (2); DELETE FROM whole WHERE id = 2')
    await copyHas('later', '1,2')
    await copyHas('whole', '3')
    await waitUntil(async () => !(await status()).includes('no changes of'), 'the warning ends', 60_000)
    for (const name of ['logs', 'copy'])
      expect(JSON.stringify(await rest.tasks(name))).toMatch(/^(?!.*no changes of).*RUNNING/)
  }, 180_000)

  test.each<[string, string, Properties]>([
    ['keeps the former name', '', {}],
    [
      'has the new name',
      'CREATE TABLE copy.moved (code int PRIMARY KEY, n int)',
      {
        transforms: 'row,table,key,value',
        'transforms.key.type': 'ReplaceField$Key',
        'transforms.key.renames': 'id:code',
        'transforms.value.type': 'ReplaceField$Value',
        'transforms.value.exclude': 'id',
      },
    ],
  ])(
    'a late sink follows the rename of a key column, if its table %s',
    async (what, sql, more) => {
      const name = what.split(' ')[0]!
      const server = scene.keep(await startPostgres(programs))
      await server.query(`CREATE SCHEMA copy; CREATE TABLE moved (id int PRIMARY KEY, n int);
        INSERT INTO moved SELECT generate_series(1, 40), 0; ${sql}`)
      const { rest } = await scene.worker('standalone', CONVERTERS)
      const source = { 'schema.include.list': 'public', 'topic.creation.default.partitions': '4' }
      await rest.put(name, connectorOf(server, name, source))
      await scene.values(`${name}.public.moved`, 40)
      await server.query(
        'ALTER TABLE moved RENAME id TO code; UPDATE moved SET n = 1; DELETE FROM moved WHERE code % 3 = 0',
      )
      await scene.values(`${name}.public.moved`, 100)
      await rest.put(`${name}-copy`, {
        ...RECIPE,
        name: `${name}-copy`,
        'topics.regex': `${name}[.]public[.].*`,
        'transforms.table.regex': '.*[.](.*)',
        'connection.url': `jdbc:postgresql://${server.host}:${server.port}/${server.database}?currentSchema=copy`,
        'connection.user': server.user,
        'connection.password': server.password,
        ...more,
      })
      const rowsOf = async (schema: string): Promise<string> =>
        JSON.stringify(
          await server.query(`SELECT code, n FROM ${schema}.moved ORDER BY code`).catch(() => []),
        )
      await waitUntil(
        async () => (await rowsOf('copy')) === (await rowsOf('public')),
        'the copy is equal',
        60_000,
      )
      expect(JSON.stringify([await rest.tasks(name), await rest.tasks(`${name}-copy`)])).not.toMatch(
        /warnings|trace/,
      )
    },
    200_000,
  )
})
