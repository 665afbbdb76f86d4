/** A real connector captures one table through each converter, and `captured()` must give the same row. */
import { avro, jsonSchema, protobuf, SchemaRegistry } from '../../schemas/api.ts'
import { captured } from '../../streams/api.ts'
import { connectorOf } from '../connect/connectors/postgres/scenario.ts'
import { recordsOf } from '../connect/support/records-of.ts'
import { WorkerScene } from '../connect/support/worker-scene.ts'
import { postgres } from '../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../support/postgres.ts'
import { startTestRegistry } from '../support/registry.ts'
import { describeWith } from '../support/requires.ts'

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
})
