/** A real connector captures one table through each converter, and `captured()` must give the same row. */
import { OLDER_VALUES } from '../../common/change-headers.ts'
import { avro, jsonSchema, protobuf, SchemaRegistry } from '../../schemas/api.ts'
import { captured, KafkaStreams, StreamsBuilder } from '../../streams/api.ts'
import { connectorOf } from '../connect/connectors/postgres/scenario.ts'
import { recordsOf } from '../connect/support/records-of.ts'
import { WorkerScene } from '../connect/support/worker-scene.ts'
import { postgres } from '../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../support/postgres.ts'
import { startTestRegistry } from '../support/registry.ts'
import { describeWith } from '../support/requires.ts'
import { waitUntil } from '../support/wait-until.ts'

const scene = new WorkerScene()
const DAY = Date.UTC(2026, 0, 2) * 1000

await describeWith(postgres, 'a captured row', (programs) => {
  let server: PostgresServer
  beforeAll(async () => {
    server = await startPostgres(programs)
    await server.query(`CREATE TABLE t (day date PRIMARY KEY, ms timestamp(3), us timestamp, days date[], at time(0),
        price numeric(9, 2), prices numeric(9, 2)[], absent int);
      INSERT INTO t VALUES ('2026-01-02', '2026-01-02', '2026-01-02', '{2026-01-02}', '00:00:01', -12.5, '{1}')`)
  }, 120_000)
  afterAll(() => server.stop())

  test.each([
    ['JsonConverter', undefined],
    ['AvroConverter', avro],
    ['ProtobufConverter', protobuf],
    ['JsonSchemaConverter', jsonSchema],
  ])(
    'has its nulls, its decimals as digits, and its times in microseconds, with %s',
    async (converter, serdeOf) => {
      const { url } = scene.keep(await startTestRegistry(scene.bootstrap))
      const { rest } = await scene.worker('standalone', {
        'key.converter': converter,
        'value.converter': converter,
        'schema.registry.url': url,
      })
      const name = converter.toLowerCase()
      await rest.put(name, connectorOf(server, name, { 'drift.handling.mode': 'repair' }))
      await scene.values(`${name}.public.t`, 1)
      const [record] = await recordsOf(scene.bootstrap, `${name}.public.t`)
      const serde = serdeOf?.(new SchemaRegistry({ urls: url }))
      await serde?.prepare([record!, { value: record!.key }])
      const { key, value } = captured(serde && { key: serde, value: serde })
      expect([key.decode(record!.key!), value.decode(record!.value!)]).toEqual([
        DAY,
        {
          day: DAY,
          ms: DAY,
          us: DAY,
          days: [DAY],
          at: 1_000_000,
          price: '-12.50',
          prices: ['1.00'],
          absent: null,
        },
      ])
    },
    120_000,
  )

  test.each([
    ['JsonConverter', undefined],
    ['AvroConverter', avro],
    ['ProtobufConverter', protobuf],
    ['JsonSchemaConverter', jsonSchema],
  ])(
    'comes once in a stream, with the columns that were added later, with %s',
    async (converter, serdeOf) => {
      const { url } = scene.keep(await startTestRegistry(scene.bootstrap))
      const { rest } = await scene.worker('standalone', {
        'key.converter': converter,
        'value.converter': converter,
        'schema.registry.url': url,
      })
      const name = `added_${converter.toLowerCase()}`
      const topic = `${name}.public.${name}`
      await server.query(`CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1)`)
      await rest.put(
        name,
        connectorOf(server, name, {
          'drift.handling.mode': 'repair',
          'table.include.list': `public.${name}`,
          'table.poll.interval.ms': '100',
        }),
      )
      await scene.values(topic, 1)
      await server.query(`ALTER TABLE ${name} ADD gone timestamptz, ADD paid boolean NOT NULL DEFAULT false,
        ADD day date NOT NULL DEFAULT '2026-01-02', ADD price numeric(9, 2) NOT NULL DEFAULT 1.5, ADD big bigint NOT NULL DEFAULT 9007199254740993,
        ADD state text DEFAULT 'new', ADD due date DEFAULT '2026-01-02', ADD far bigint DEFAULT 9007199254740993,
        ADD at timestamptz NOT NULL DEFAULT to_timestamp(60), ADD fee numeric(9, 2) DEFAULT 2,
        ADD fees numeric(9, 2)[] NOT NULL DEFAULT '{1}', ADD rate numeric NOT NULL DEFAULT 0.5`)
      await scene.values(topic, 2)
      await server.query(`INSERT INTO ${name} VALUES (2)`)
      const serde = serdeOf?.(new SchemaRegistry({ urls: url }))
      const [builder, rows] = [new StreamsBuilder(), [] as Record<string, unknown>[]]
      builder
        .stream(topic, captured(serde && { key: serde, value: serde }))
        .peek((row) => void rows.push(row))
      const streams = new KafkaStreams(builder.build(), {
        'application.id': name,
        'bootstrap.servers': scene.bootstrap,
        'state.dir': scene.folder,
        onWarning() {},
      })
      scene.keep({ stop: () => streams.close() })
      await streams.start()
      await waitUntil(() => rows.some(({ id }) => id === 2), 'the stream has the new row', 60_000)
      expect(rows).toEqual(
        [1, 2].map((id) => ({
          id,
          gone: null,
          paid: false,
          day: DAY,
          price: '1.50',
          big: 9007199254740993n,
          state: 'new',
          due: DAY,
          far: 9007199254740993n,
          at: '1970-01-01T00:01:00.000000Z',
          fee: '2.00',
          fees: ['1.00'],
          rate: '0.5',
        })),
      )
    },
    120_000,
  )

  test.each([
    ['AvroConverter', avro],
    ['ProtobufConverter', protobuf],
    ['JsonSchemaConverter', jsonSchema],
  ])(
    'passes the registry after a new scale, a new unit of time, a dropped column and NOT NULL, with %s',
    async (converter, serdeOf) => {
      const { url } = scene.keep(await startTestRegistry(scene.bootstrap))
      const { rest } = await scene.worker('standalone', {
        'key.converter': converter,
        'value.converter': converter,
        'schema.registry.url': url,
      })
      const name = `retyped_${converter.toLowerCase()}`
      const topic = `${name}.public.${name}`
      await server.query(`CREATE TABLE ${name} (id int PRIMARY KEY, gone text, note text, price numeric(10, 2), at timestamp(3));
        INSERT INTO ${name} VALUES (0)`)
      await rest.put(name, connectorOf(server, name, { 'table.include.list': `public.${name}` }))
      await scene.values(topic, 1)
      const serde = serdeOf(new SchemaRegistry({ urls: url }))
      const { value } = captured({ key: serde, value: serde })
      const rowOf = async (id: number) => {
        const records = await recordsOf(scene.bootstrap, topic)
        await serde.prepare(records)
        return records.map((record) => value.decode(record.value!)).find((row) => row?.['id'] === id)
      }
      const changes = ['ALTER price TYPE numeric(12, 4)', 'ALTER at TYPE timestamp(6)', 'DROP gone']
      for (const [at, change] of changes.entries()) {
        await server.query(`ALTER TABLE ${name} ${change};
          INSERT INTO ${name} (id, note, price, at) VALUES (${at + 1}, 'n', 1.2345, '2026-01-02')`)
        await waitUntil(async () => (await rowOf(at + 1)) !== undefined, `capture passes ${change}`, 60_000)
      }
      expect(await rowOf(3)).toEqual({ id: 3, note: 'n', price: '1.2345', at: DAY })
      await server.query(`ALTER TABLE ${name} ADD n int; UPDATE ${name} SET n = 7, note = 'n';
        ALTER TABLE ${name} ALTER n SET NOT NULL, ALTER note SET NOT NULL; INSERT INTO ${name} (id, note, n) VALUES (4, 'n', 8)`)
      await waitUntil(async () => (await rowOf(4))?.['n'] === 8, 'capture passes SET NOT NULL', 60_000)
    },
    120_000,
  )

  type Row = Record<string, unknown>
  /** Each table starts with the row { id: 1, amount: 10 }. The last item is what a replay adds to that row's first event. */
  const MIGRATIONS: [table: string, sql: string, added: Row][] = [
    ['renamed', 'ALTER TABLE $ RENAME amount TO cents', { cents: 10 }],
    ['random', 'ALTER TABLE $ ADD token uuid NOT NULL DEFAULT gen_random_uuid()', {}],
    ['volatile', 'ALTER TABLE $ ADD at timestamptz DEFAULT clock_timestamp()', {}],
    ['dropped_default', 'ALTER TABLE $ ADD n float DEFAULT random(); ALTER TABLE $ ALTER n DROP DEFAULT', {}],
    ['generated', 'ALTER TABLE $ ADD twice int GENERATED ALWAYS AS (2 * amount) STORED', {}],
    [
      'constants',
      `ALTER TABLE $ ADD fee numeric(9, 2) DEFAULT 1.5, ADD rate numeric DEFAULT 0.25, ADD fees numeric(9, 2)[] DEFAULT '{-1}',
        ADD tags text[] NOT NULL DEFAULT '{}', ADD raw bytea DEFAULT 'a', ADD odd float DEFAULT 'NaN'`,
      { fee: '1.50', rate: '0.25', fees: ['-1.00'], tags: [], raw: 'YQ==', odd: 'NaN' },
    ],
    [
      'required',
      `ALTER TABLE $ ADD n int NOT NULL DEFAULT 3, ADD rate numeric NOT NULL DEFAULT 0.5; ALTER TABLE $ ALTER n DROP DEFAULT`,
      { n: 3, rate: '0.5' },
    ],
    [
      'backfill',
      'ALTER TABLE $ ADD n int; UPDATE $ SET n = 7; ALTER TABLE $ ALTER n SET NOT NULL, ALTER n SET DEFAULT 5',
      { n: null },
    ],
    ['rewritten', 'ALTER TABLE $ ADD n int; ALTER TABLE $ ALTER n TYPE bigint USING amount', {}],
    [
      'name_reused',
      'ALTER TABLE $ RENAME amount TO old; ALTER TABLE $ ADD amount int DEFAULT 3',
      { old: 10, amount: 3 },
    ],
    ['added_again', 'ALTER TABLE $ DROP amount, ADD amount int DEFAULT 3', { amount: 3 }],
    [
      'replaced',
      'ALTER TABLE $ DROP amount, ADD n int NOT NULL DEFAULT 3, ADD memo text',
      { n: 3, memo: null },
    ],
  ]

  test.each([
    ['JsonConverter', undefined],
    ['AvroConverter', avro],
  ])(
    'has only true values after a migration, live and in a replay, and stops nothing, with %s',
    async (converter, serdeOf) => {
      const { url } = scene.keep(await startTestRegistry(scene.bootstrap))
      const { rest } = await scene.worker('standalone', {
        'key.converter': converter,
        'value.converter': converter,
        'schema.registry.url': url,
      })
      const name = `migrated_${converter.toLowerCase()}`
      const tables = MIGRATIONS.map(([table]) => table)
      const topicOf = (table: string) => `${name}.${name}.${table}`
      const inEach = (sqls: string[]) =>
        server.query(
          tables.map((table, at) => sqls.at(at % sqls.length)!.replaceAll('$', `${name}.${table}`)).join(';'),
        )
      await server.query(`CREATE SCHEMA ${name}`)
      await inEach(['CREATE TABLE $ (id int PRIMARY KEY, amount int); INSERT INTO $ VALUES (1, 10)'])
      await rest.put(
        name,
        connectorOf(server, name, {
          'schema.include.list': name,
          'table.poll.interval.ms': '100',
          'topic.creation.default.retention.ms': '-1',
        }),
      )
      for (const table of tables) await scene.values(topicOf(table), 1)

      async function start(id: string, kind: 'stream' | 'table') {
        const serde = serdeOf?.(new SchemaRegistry({ urls: url }))
        const [builder, warnings] = [new StreamsBuilder(), [] as string[]]
        const options = serde && { key: serde, value: serde }
        for (const table of tables)
          if (kind === 'table')
            builder
              .table(topicOf(table), captured({ ...options, store: table }))
              .toStream()
              .peek((row) => void (table === 'random' && (row!['token'] as string).length))
          else
            builder
              .stream(topicOf(table), captured(options))
              .groupBy(() => 'all', { name: table })
              .aggregate<Row[]>(
                () => [],
                (rows, row) => [...rows, { ...row }],
                table,
              )
        const streams = new KafkaStreams(builder.build(), {
          'application.id': `${name}-${id}`,
          'bootstrap.servers': scene.bootstrap,
          'state.dir': scene.folder,
          'max.task.idle.ms': 0,
          'statestore.cache.max.bytes': 0,
          onWarning: (message) => warnings.push(message),
        })
        scene.keep({ stop: () => streams.close() })
        await streams.start()
        const rowsOf = (table: string) =>
          kind === 'stream'
            ? (streams.store<string, Row[]>(table).get('all') ?? [])
            : Array.from(streams.store<number, Row>(table).all(), ({ value }) => value)
        const upTo = async (last: number) => {
          const hasAll = () => tables.every((table) => rowsOf(table).some(({ id }) => id === last))
          await Promise.race([streams.ended, waitUntil(hasAll, `${id} has the rows ${last}`, 60_000)])
          return tables.map(rowsOf)
        }
        return { upTo, warnings }
      }

      const live = await start('live', 'stream')
      await live.upTo(1)
      await inEach(MIGRATIONS.map(([, sql]) => sql))
      for (const table of tables) await scene.values(topicOf(table), 2)
      // Postgres forgets the first values of the columns.
      await server.query(`VACUUM FULL ${name}.constants, ${name}.required`)
      await inEach(
        tables.map((table) =>
          table === 'required' ? 'INSERT INTO $ VALUES (2, 0, 0)' : 'INSERT INTO $ VALUES (2)',
        ),
      )
      const [first, liveRows] = [{ id: 1, amount: 10 }, await live.upTo(2)]
      expect(liveRows.map(([row]) => row)).toEqual(tables.map(() => first))

      const replay = await start('replay', 'stream')
      expect(await replay.upTo(2)).toStrictEqual(
        liveRows.map((rows, at) => rows.with(0, { ...first, ...MIGRATIONS[at]![2] })),
      )
      const warned = tables.filter((table) =>
        replay.warnings.join().includes(`${topicOf(table)}, which is undefined`),
      )
      expect(warned).toEqual(['random', 'volatile', 'dropped_default', 'generated', 'rewritten'])

      const copies = await (await start('tables', 'table')).upTo(2)
      const [{ token }] = (await server.query(`SELECT token FROM ${name}.random WHERE id = 1`)) as [Row]
      expect(Object.fromEntries(tables.map((table, at) => [table, copies[at]![0]]))).toMatchObject({
        renamed: { cents: 10 },
        random: { token },
        generated: { twice: 20 },
        constants: { fee: '1.50' },
        backfill: { n: 7 },
        rewritten: { n: 10 },
      })
    },
    180_000,
  )

  test.each([
    ['RegexRouter', { regex: '.*', replacement: '$0' }, true],
    ['io.debezium.transforms.ExtractNewRecordState', {}, false],
  ])(
    'names older values only if its transform leaves the value alone: %s',
    async (type, keys, isNamed) => {
      const name = `transformed_${isNamed}`
      await server.query(
        `CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1); ALTER TABLE ${name} ADD n int DEFAULT 7`,
      )
      const { rest } = await scene.worker('standalone')
      await rest.put(
        name,
        connectorOf(server, name, {
          'table.include.list': `public.${name}`,
          transforms: 't',
          ...Object.fromEntries(
            Object.entries({ type, ...keys }).map(([key, value]) => [`transforms.t.${key}`, value]),
          ),
        }),
      )
      await scene.values(`${name}.public.${name}`, 1)
      const [record] = await recordsOf(scene.bootstrap, `${name}.public.${name}`)
      expect(record!.headers.some(({ key }) => key === OLDER_VALUES)).toBe(isNamed)
    },
    120_000,
  )

  describe('after a new nullable column in a quiet table', () => {
    async function capture(name: string, mode: string) {
      await server.query(`CREATE TABLE ${name} (id int PRIMARY KEY); INSERT INTO ${name} VALUES (1), (2)`)
      const { rest, output } = await scene.worker('standalone')
      const keys = connectorOf(server, name, {
        'drift.handling.mode': mode,
        'table.include.list': `public.${name}`,
        'table.poll.interval.ms': '100',
        'topic.creation.default.retention.ms': '-1',
      })
      await rest.put(name, keys)
      const topic = `${name}.public.${name}`
      await scene.values(topic, 2)
      await server.query(`ALTER TABLE ${name} ADD gone timestamptz`)
      const isDone = async () =>
        /gone.*"read":null/.test(JSON.stringify(await rest.call('GET', `/connectors/${name}/offsets`)))
      await waitUntil(isDone, 'the task has dealt with the column', 60_000)
      return { rest, output, keys, topic, status: async () => JSON.stringify(await rest.tasks(name)) }
    }
    async function start(id: string, add: (builder: StreamsBuilder) => unknown, warnings: string[] = []) {
      const builder = new StreamsBuilder()
      add(builder)
      const streams = new KafkaStreams(builder.build(), {
        'application.id': id,
        'bootstrap.servers': scene.bootstrap,
        'state.dir': scene.folder,
        onWarning: (message) => warnings.push(message),
      })
      scene.keep({ stop: () => streams.close() })
      await streams.start()
      return streams
    }

    test('comes once in a stream, and the next change ends the warning', async () => {
      const { topic, status } = await capture('once', 'repair')
      const ids: unknown[] = []
      await start('once', (builder) => builder.stream(topic, captured()).peek((_, id) => void ids.push(id)))
      await server.query('INSERT INTO once VALUES (3)')
      await waitUntil(() => ids.includes(3), 'the stream has the new row', 60_000)
      expect(ids).toEqual([1, 2, 3])
      await waitUntil(async () => !(await status()).includes('warnings'), 'the status is clean', 60_000)
    }, 120_000)

    test('has that column in a running table after the snapshot that the warning advises', async () => {
      await server.query('CREATE TABLE running (id int PRIMARY KEY); INSERT INTO running VALUES (1)')
      const { rest } = await scene.worker('standalone')
      await rest.put('running', connectorOf(server, 'running', { 'table.include.list': 'public.running' }))
      await scene.values('running.public.running', 1)
      const warnings: string[] = []
      const add = (builder: StreamsBuilder) =>
        builder.table('running.public.running', captured({ store: 'rows' }))
      const rows = (await start('running', add, warnings)).store<number, { gone?: null }>('rows')
      await waitUntil(() => rows.get(1) !== undefined, 'the table has the row', 60_000)
      await server.query('ALTER TABLE running ADD gone date; INSERT INTO running VALUES (2)')
      const call = () => /undefined in earlier rows.*call POST (\S+)/.exec(warnings.join())?.[1]
      await waitUntil(() => call() !== undefined, 'the application warns', 60_000)
      expect((await rest.call('POST', call()!.replace('NAME', 'running'))).status).toBe(202)
      await waitUntil(() => rows.get(1)?.gone === null, 'the old row has the column', 60_000)
    }, 120_000)

    test.each([
      ['repair', 'stream'],
      ['repair', 'table'],
      ['warn', 'stream'],
    ] as const)(
      'has that column by the advice of %s, in a %s',
      async (mode, kind) => {
        const name = `quiet_${mode}_${kind}`
        const { rest, keys, topic, status, output } = await capture(name, mode)
        const advice = /has the new column gone.*? set (\S+)=(\w+)/
        const shown = mode === 'repair' ? status : async () => output()
        await waitUntil(async () => advice.test(await shown()), 'the task warns', 60_000)
        const [, key, value] = advice.exec(await shown())!
        await rest.put(name, { ...keys, [key!]: value! })
        await scene.values(topic, 3)
        await waitUntil(async () => !(await status()).includes('warnings'), 'the status is clean', 60_000)
        const ids: unknown[] = []
        await start(name, (builder) =>
          (kind === 'stream'
            ? builder.stream(topic, captured())
            : builder.table(topic, captured()).toStream()
          )
            .filter((row) => row?.['gone'] === null)
            .peek((_, id) => void ids.push(id)),
        )
        await waitUntil(() => ids.includes(2), 'the application has the old rows', 60_000)
        await server.query(`INSERT INTO ${name} VALUES (3)`)
        await waitUntil(() => ids.includes(3), 'the application has the new row', 60_000)
        expect(kind === 'stream' ? ids : [...new Set(ids)]).toEqual([1, 2, 3])
      },
      120_000,
    )
  })
})
