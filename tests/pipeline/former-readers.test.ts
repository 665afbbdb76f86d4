/** Migrations change scales and units. A reader that knows only one version of the schema gets the right value, or fails. */
import { Ajv } from 'ajv'
import { execa } from 'execa'

import { Consumer } from '../../client/api.ts'
import { avro, jsonSchema, protobuf, SchemaRegistry } from '../../schemas/api.ts'
import { HEADER_BYTES, withSchemaId } from '../../schemas/serdes/wire.ts'
import { captured } from '../../streams/api.ts'
import { connectorOf } from '../connect/connectors/postgres/scenario.ts'
import { WorkerScene } from '../connect/support/worker-scene.ts'
import { apacheAvro } from '../setup/apache-avro.ts'
import { postgres } from '../setup/postgres.ts'
import { type PostgresServer, startPostgres } from '../support/postgres.ts'
import { startTestRegistry } from '../support/registry.ts'
import { both, describeWith } from '../support/requires.ts'
import { waitUntil } from '../support/wait-until.ts'

const scene = new WorkerScene()
const DAY = Date.UTC(2026, 0, 2) * 1000
const FAILS = 'fails'
/** The record fits a branch for a former type. */
const FORMER = 'former'

interface Site {
  readonly registry: SchemaRegistry
  readonly rest: Awaited<ReturnType<WorkerScene['worker']>>['rest']
}

interface Pair {
  /** The id of the reader's schema. */
  readonly id: number
  readonly reader: string
  readonly writer: string
  readonly body: Buffer
}

/** Returns the record as the reader would write it again, or undefined if it fails. */
type Read = (pairs: Pair[]) => Promise<(Buffer | undefined)[]>

const asItIs: Read = async (pairs) => pairs.map(({ body }) => body)

/** Each step has a type for the column, a value, and what `captured()` gives for it. */
const COLUMNS: Record<string, [type: string, literal: string, value: unknown][]> = {
  scales: [
    ['numeric(10, 2) NOT NULL DEFAULT 7', '1.5', '1.50'],
    ['numeric(12, 4)', '1.2345', '1.2345'],
    ['numeric(12, 3)', '1.234', '1.234'],
    ['numeric(14, 2)', '2.5', '2.50'],
  ],
  units: [
    ['date', "'2026-01-02'", DAY],
    ['timestamp(3)', "'2026-01-02 00:00:00.001'", DAY + 1000],
    ['timestamp(6)', "'2026-01-02 00:00:00.001002'", DAY + 1002],
  ],
  lists: [
    ["timestamp(3)[] NOT NULL DEFAULT '{}'", "'{2026-01-02}'", [DAY]],
    ['timestamp(6)[]', "'{2026-01-02 00:00:00.001002}'", [DAY + 1002]],
  ],
}

await describeWith(both(postgres, apacheAvro), 'after a new scale or unit', ([programs, judge]) => {
  let server: PostgresServer
  beforeAll(async () => void (server = await startPostgres(programs)), 120_000)
  afterAll(() => server.stop())

  const withJava: Read = async (pairs) => {
    const input = pairs.map(({ reader, writer, body }) =>
      [reader, writer, body.toString('hex'), ''].join('\t'),
    )
    const { stdout } = await execa(
      judge.java,
      ['-XX:TieredStopAtLevel=1', '-cp', judge.classPath, judge.mainClass],
      {
        input: input.join('\n'),
      },
    )
    return stdout.split('\n').map((line) => {
      const hex = line.split('\t')[4]!
      return hex.startsWith(FAILS) ? undefined : Buffer.from(hex, 'hex')
    })
  }

  /** Returns for each table what the reader of each version gets from the row of each step. */
  async function readings(
    { registry, rest }: Site,
    format: string,
    serdeOf: typeof avro,
    read: Read,
    more = {},
    columns = COLUMNS,
  ) {
    const name = `${format.toLowerCase()}${Object.keys(more).length}`
    await server.query(`CREATE SCHEMA ${name}`)
    for (const [table, steps] of Object.entries(columns))
      await server.query(`CREATE TABLE ${name}.${table} (id int PRIMARY KEY, a ${steps[0]![0]})`)
    const keys = { 'schema.include.list': name, 'value.converter': `${format}Converter`, ...more }
    await rest.put(name, connectorOf(server, name, keys))
    const serde = serdeOf(registry)
    const rowOf = async (value: Buffer) => {
      await serde.prepare([{ value }])
      return captured({ value: serde }).value.decode(value)
    }
    const consumer = new Consumer(scene.cluster)
    scene.keep({ stop: () => consumer.close() })
    const pairs: Pair[] = []
    for (const [table, steps] of Object.entries(columns)) {
      const topic = `${name}.${name}.${table}`
      const written: { id: number; text: string; bytes: Buffer }[] = []
      for (const [id, [type, literal, value]] of steps.entries()) {
        const alter = id > 0 ? `ALTER TABLE ${name}.${table} ALTER a TYPE ${type}; ` : ''
        await server.query(`${alter}INSERT INTO ${name}.${table} VALUES (${id}, ${literal})`)
        const isThere = async (): Promise<boolean> => {
          for (const record of await consumer.poll({ timeoutMs: 1000 })) {
            const [bytes, schemaId] = [record.value!, record.value!.readInt32BE(1)]
            if ((await rowOf(bytes))?.['id'] === id)
              written[id] ??= { id: schemaId, text: (await registry.schema(schemaId)).text, bytes }
          }
          return id in written
        }
        if (id === 0) {
          await scene.values(topic, 1)
          consumer.assign([{ topic, partition: 0 }])
        }
        await waitUntil(isThere, `capture passes ${type}`, 60_000)
        // Our own serdes read and write the field in today's type.
        const { id: schemaId, bytes } = written[id]!
        const again = await serdeOf(registry, { id: schemaId }).serialize('t', await serde.deserialize(bytes))
        expect([await rowOf(bytes), await rowOf(again)]).toEqual([0, 1].map(() => ({ id, a: value })))
      }
      for (const { id, text: reader } of written)
        for (const { text: writer, bytes } of written)
          pairs.push({ id, reader, writer, body: bytes.subarray(HEADER_BYTES) })
    }
    const values = await Promise.all(
      (await read(pairs)).map(async (body, at) => {
        if (body === undefined) return FAILS
        const bytes = withSchemaId(pairs[at]!.id, Buffer.concat([Buffer.alloc(HEADER_BYTES), body]))
        return rowOf(bytes).then(
          (row) => row['a'],
          (error: Error) => (error.message.includes('one of its former types') ? FORMER : error),
        )
      }),
    )
    const all: Record<string, unknown[][]> = Object.fromEntries(
      Object.entries(columns).map(([table, steps]) => [
        table,
        steps.map(() => values.splice(0, steps.length)),
      ]),
    )
    const status = JSON.stringify(await rest.tasks(name))
    await rest.call('DELETE', `/connectors/${name}`)
    return { all, status }
  }

  async function readAll() {
    const { url } = scene.keep(await startTestRegistry(scene.bootstrap))
    const { rest } = await scene.worker('standalone', { 'schema.registry.url': url })
    const site = { registry: new SchemaRegistry({ urls: url }), rest }
    return {
      avro: await readings(site, 'Avro', avro, withJava),
      plain: await readings(
        site,
        'Avro',
        avro,
        asItIs,
        { 'value.converter.keep.former.types': 'false' },
        { scales: COLUMNS['scales']!.slice(0, 2) },
      ),
      protobuf: await readings(site, 'Protobuf', protobuf, asItIs),
      json: await readings(site, 'JsonSchema', jsonSchema, async (pairs) =>
        pairs.map(({ reader, body }) =>
          new Ajv({ strict: false, meta: false, validateSchema: false, code: { optimize: false } }).validate(
            JSON.parse(reader) as object,
            JSON.parse(String(body)),
          )
            ? body
            : undefined,
        ),
      ),
    }
  }
  /** The tests share one worker and one registry. */
  let started: ReturnType<typeof readAll> | undefined
  const results = () => (started ??= readAll())

  test("Java's Avro reads each earlier type, and refuses each later one", async () => {
    const { all, status } = (await results()).avro
    expect(all).toEqual({
      scales: [
        ['1.50', FAILS, FAILS, '2.50'],
        ['1.50', '1.2345', FAILS, '2.50'],
        ['1.50', '1.2345', '1.234', '2.50'],
        ['1.50', '1.2345', '1.234', '2.50'],
      ],
      units: [
        [DAY, FAILS, FAILS],
        [DAY, DAY + 1000, FAILS],
        [DAY, DAY + 1000, DAY + 1002],
      ],
      lists: [
        [[DAY], FAILS],
        [[DAY], [DAY + 1002]],
      ],
    })
    expect(status).toMatch(/has a new scale or unit.*value\.converter\.keep\.former\.types=false/)
    expect(status).not.toContain('wrong values')
  }, 600_000)

  test('keep.former.types=false gives plain types, which only the schema of the writer reads right', async () => {
    const { all } = (await results()).plain
    expect(all['scales']![0]![1]).toBe('123.45')
  }, 600_000)

  test('a reader of Protobuf gets each time in its own unit', async () => {
    const { all } = (await results()).protobuf
    expect(all).toEqual({
      scales: COLUMNS['scales']!.map(() => ['1.50', '1.2345', '1.234', '2.50']),
      units: [
        [DAY, DAY, DAY],
        [DAY, DAY + 1000, DAY + 1000],
        [DAY, DAY + 1000, DAY + 1002],
      ],
      lists: [
        [[DAY], [DAY + 1000]],
        [[DAY], [DAY + 1002]],
      ],
    })
  }, 600_000)

  test('a record of JSON Schema fits no version that would misread it', async () => {
    const { all } = (await results()).json
    expect(all['scales']!.slice(0, 2)).toEqual([
      ['1.50', FAILS, FAILS, '2.50'],
      [FORMER, '1.2345', FAILS, FORMER],
    ])
    expect([all['units']![0], all['lists']![0]]).toEqual([
      [DAY, FAILS, FAILS],
      [[DAY], FAILS],
    ])
  }, 600_000)
})
