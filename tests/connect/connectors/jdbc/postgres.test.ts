import { postgres } from '../../../setup/postgres.ts'
import { testAuthority } from '../../../support/certificates.ts'
import { startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { connectionCases } from './connection-cases.ts'
import { recordsOf, Scene, TOLERANT } from './scene.ts'
import { sinkCases } from './sink-cases.ts'
import { sourceCases } from './source-cases.ts'
import { typeCases } from './type-cases.ts'

const tls = await (await testAuthority()).issue('database', { addresses: ['127.0.0.1'] })

await describeWith(postgres, 'JDBC with Postgres', (programs) => {
  const scene = new Scene(() => startPostgres(programs, { tls }))
  sourceCases(scene)
  sinkCases(scene)
  connectionCases(scene, tls)
  typeCases(scene, [
    ['BOOLEAN', 'false', 'boolean', false],
    ['BIT', "'1'", 'boolean', true],
    ['BYTEA', "'\\x00ff'", 'bytes', Buffer.of(0, 255)],
    ['FLOAT8', "'NaN'", 'float64', NaN],
    ['NUMERIC', '1.25', 'Decimal', '1.25'],
    ['TIMESTAMPTZ', "'1850-01-01 00:00Z'", 'Timestamp', new Date('1850-01-01')],
    ['DATE', "'infinity'", 'Date', new Date('9999-12-31')],
    ['JSONB', "'[1]'", 'string', '[1]'],
    ['INT[]', "'{1,2}'", 'string', '{1,2}'],
    ['INTERVAL', "'1 day'", 'string', '1 day'],
  ])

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
