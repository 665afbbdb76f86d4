/** A real connector captures one table through each converter, and `captured()` must give the same row. */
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
        ADD day date NOT NULL DEFAULT '2026-01-02', ADD price numeric(9, 2) NOT NULL DEFAULT 1.5, ADD big bigint NOT NULL DEFAULT 9007199254740993`)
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
        })),
      )
    },
    120_000,
  )
})
