import { postgres } from '../../../setup/postgres.ts'
import { testAuthority } from '../../../support/certificates.ts'
import { startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { connectionCases } from './connection-cases.ts'
import { lateRowCases } from './late-row-cases.ts'
import { recordsOf, Scene, settingsIn, TOLERANT } from './scene.ts'
import { sinkCases } from './sink-cases.ts'
import { sourceCases } from './source-cases.ts'
import { typeCases } from './type-cases.ts'

const tls = await (await testAuthority()).issue('database', { addresses: ['127.0.0.1'] })

await describeWith(postgres, 'JDBC with Postgres', (programs) => {
  const scene = new Scene(() => startPostgres(programs, { tls }))
  sourceCases(scene)
  lateRowCases(scene, { withLargeTable: true })
  sinkCases(scene)
  connectionCases(scene, tls)
  typeCases(scene, [
    ['BOOLEAN', 'false', 'boolean', false],
    ['BIT', "'1'", 'boolean', true],
    ['BYTEA', "'\\x00ff'", 'bytes', Buffer.of(0, 255)],
    ['FLOAT8', "'NaN'", 'float64', NaN],
    ['NUMERIC', '1.25', 'Decimal', '1.25'],
    ['TIMESTAMP(3)', "'2024-07-01 12:00:00.123'", 'Timestamp', new Date('2024-07-01T16:00:00.123Z')],
    ['TIMESTAMPTZ', "'1850-01-01 00:00Z'", 'Timestamp', new Date('1850-01-01')],
    ['DATE', "'infinity'", 'Date', new Date('9999-12-31')],
    ['JSONB', "'[1]'", 'string', '[1]'],
    ['INT[]', "'{1,2}'", 'string', '{1,2}'],
    ['INTERVAL', "'1 day'", 'string', '1 day'],
  ])

  test('a source stops at a standby, and reads after each advice', async () => {
    const standby = await startPostgres(programs)
    scene.atEnd(() => standby.stop())
    await standby.query(
      "CREATE TABLE t (id SERIAL, at DATE NOT NULL); INSERT INTO t (at) VALUES ('2024-01-01')",
    )
    await standby.becomeStandby()
    const byId = { ...scene.login('', standby.port), 'table.whitelist': 't' }
    const byTime = { ...byId, mode: 'timestamp', 'timestamp.column.name': 'at' }
    for (const keys of [byId, byTime]) {
      const advice = Object.entries(settingsIn(await scene.source(keys).failure()))
      expect(advice).toHaveLength(keys === byId ? 1 : 2)
      for (const [key, value] of advice)
        expect(await scene.source({ ...keys, [key]: value }).ids(1)).toEqual([1])
    }
    expect(await scene.source({ ...byId, mode: 'bulk' }).ids(1)).toContain(1)
  })

  test('a source stops at a sequence that gives each session its own ids, and misses none after the advice', async () => {
    await scene.sql('CREATE TABLE "Cached" ("Id" INT GENERATED ALWAYS AS IDENTITY (CACHE 10), id INT)')
    const other = await scene.session()
    await other('INSERT INTO "Cached" (id) VALUES (1)')
    await scene.sql('INSERT INTO "Cached" (id) VALUES (2)')
    const keys = { 'table.whitelist': 'Cached', ...(await scene.reader('"Cached"', 'of_cached')) }
    const message = await scene.source(keys).failure()
    expect(await scene.source({ ...keys, ...settingsIn(message) }).ids(2)).toEqual([1, 2])
    await scene.sql(/ALTER SEQUENCE.*/.exec(message)![0])
    const source = scene.source(keys)
    await source.ids(2)
    await other('INSERT INTO "Cached" (id) VALUES (3)')
    expect(await source.ids(3)).toEqual([1, 2, 3])
  })

  test.each([
    ['none', ['1', '1.50', '1.50']],
    ['precision_only', [1, '1.50', '1.50']],
    ['best_fit', [1, 1.5, '1.50']],
    ['best_fit_eager_double', [1, 1.5, 1.5]],
  ])('numeric.mapping=%s', async (mapping, values) => {
    const query = 'SELECT 1::numeric(4) a, 1.5::numeric(9,2) b, 1.5::numeric(30,2) c'
    const [row] = await scene
      .source({ mode: 'bulk', query, 'topic.prefix': 'n', 'numeric.mapping': mapping })
      .rows(1)
    expect(Object.values(row!)).toEqual(values)
  })

  test.each([
    ['micros_long', 1_000_001],
    ['nanos_string', '1000001000'],
    ['nanos_iso_datetime_string', '1970-01-01T00:00:01.000001000'],
  ])('timestamp.granularity=%s', async (form, id) => {
    const query = "SELECT timestamptz '1970-01-01 00:00:01.000001Z' AS id"
    expect(
      await scene
        .source({
          mode: 'timestamp',
          'timestamp.column.name': 'id',
          query,
          'topic.prefix': 'n',
          'timestamp.granularity': form,
        })
        .ids(1),
    ).toEqual([id])
  })

  test('a value that an enum lacks fails with the statement that adds it', async () => {
    await scene.sql(`CREATE TYPE stage AS ENUM ('a'); CREATE TABLE staged (s stage)`)
    await expect((await scene.sink()).write(recordsOf('staged', [{ s: 'b' }]))).rejects.toThrow(
      "ALTER TYPE stage ADD VALUE '…'",
    )
  })

  test('west of UTC, a row with a local timestamp arrives although it commits late', async () => {
    const zone = `SET TimeZone = 'America/Sao_Paulo'`
    await scene.sql(
      `${zone}; CREATE TABLE west (id serial, at timestamp NOT NULL DEFAULT now()); INSERT INTO west (at) VALUES ('2020-01-01')`,
    )
    const slow = await scene.session()
    await slow(`BEGIN; ${zone}; INSERT INTO west DEFAULT VALUES`)
    await scene.sql('INSERT INTO west DEFAULT VALUES')
    const keys = {
      ...scene.login('options=-c%20TimeZone=America/Sao_Paulo'),
      'table.whitelist': 'west',
      mode: 'timestamp+incrementing',
      'timestamp.column.name': 'at',
    }
    const source = scene.source(keys)
    expect(await source.ids(1)).toEqual([1])
    await slow('COMMIT')
    expect(await source.ids(3)).toEqual([1, 2, 3])
    const warning = source.context.lines.find((line) => line.includes('The server is at UTC-3'))!
    const calm = scene.source({ ...keys, ...settingsIn(warning) })
    expect([await calm.ids(3), calm.context.flags.size]).toEqual([[1, 2, 3], 0])
  })

  test('an hstore takes JSON, and a number of an unknown unit is refused', async () => {
    await scene.sql('CREATE EXTENSION hstore; CREATE TABLE units (h hstore, i interval, t time, s timestamp)')
    const sink = await scene.sink({ 'errors.tolerance': 'all' })
    await sink.write(
      recordsOf('units', [{ h: JSON.stringify({ a: '"', b: null }) }, { i: 5 }, { t: 36e9 }, { s: 17e14 }]),
    )
    expect(await scene.sql("SELECT h -> 'a', h -> 'b' IS NULL FROM units")).toEqual(['",true'])
    expect(sink.rejected()).toEqual([1, 2, 3])
  })

  test('arrays reach a table in currentSchema whose name is folded, and a NUL is refused', async () => {
    await scene.sql('CREATE SCHEMA other; CREATE TABLE other.lists (tags TEXT[])')
    const sink = await scene.sink({
      ...TOLERANT,
      ...scene.login('currentSchema=other'),
      'quote.sql.identifiers': 'never',
    })
    await sink.write(recordsOf('LISTS', [{ tags: ['a"}', null] }, { tags: ['\0'] }]))
    expect(await scene.sql('SELECT unnest(tags) FROM other.lists')).toEqual(['a"}', ''])
    expect(sink.rejected()).toEqual([1])
  })
})
