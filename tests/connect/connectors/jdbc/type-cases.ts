/** Takes each type of column through the source and back through the sink. */
import { jsonText } from '../../../../connect/convert/json-text.ts'
import type { Field, Value } from '../../../../connect/plugin/data.ts'
import { recordsOf, type Scene } from './scene.ts'

export type TypeCase = readonly [column: string, literal: string, schema: string, value: Value]

const SHARED: readonly TypeCase[] = [
  ['SMALLINT', '-32768', 'int16', -32_768],
  ['INT', '2147483647', 'int32', 2 ** 31 - 1],
  ['BIGINT', '-9223372036854775808', 'int64', -(2n ** 63n)],
  ['FLOAT4', '1.5', 'float32', 1.5],
  ['FLOAT8', '0.30000000000000004', 'float64', 0.1 + 0.2],
  ['DECIMAL(30,2)', '-12345678901234567890.5', 'Decimal', '-12345678901234567890.50'],
  ['CHAR(2)', "'ab'", 'string', 'ab'],
  ['VARCHAR(9)', "''", 'string', ''],
  ['TEXT', "'ü😀'", 'string', 'ü😀'],
  ['JSON', `'{"a": 1}'`, 'string', '{"a": 1}'],
  ['UUID', "'123e4567-e89b-12d3-a456-426614174000'", 'string', '123e4567-e89b-12d3-a456-426614174000'],
  ['DATE', "'1969-12-31'", 'Date', new Date('1969-12-31')],
  ['TIME(3)', "'23:00:00.5'", 'Time', new Date('1970-01-01T04:00:00.5Z')],
]

export function typeCases(scene: Scene, own: readonly TypeCase[]): void {
  test('common types and their nulls survive the way into an equal table and into a created one', async () => {
    const cases = [...SHARED, ...own]
    const zone = { 'db.timezone': 'America/New_York' }
    for (const table of ['typed', 'same'])
      await scene.sql(
        `CREATE TABLE ${table} (id INT NOT NULL, ${cases.map(([type], index) => `c${index} ${type}`).join()})`,
      )
    await scene.sql(
      `INSERT INTO typed VALUES (1, ${cases.map(([, literal]) => literal).join()}); INSERT INTO typed (id) VALUES (2)`,
    )
    const read = async (table: string) => {
      const source = scene.source({
        ...zone,
        'timestamp.granularity': '',
        'allow.rounding': 'true',
        mode: 'bulk',
        'table.whitelist': table,
      })
      return { rows: (await source.rows(2)).slice(0, 2), valueSchema: source.records()[0]!.valueSchema! }
    }
    const { rows, valueSchema } = await read('typed')
    const [id, ...fields] = (valueSchema as { fields: readonly Field[] }).fields
    expect([valueSchema.name, id!.schema.optional]).toEqual(['typed', false])
    expect(
      fields.map(({ name, schema }) => [
        schema.name?.split('.').at(-1) ?? schema.type,
        rows[0]![name],
        rows[1]![name],
      ]),
    ).toEqual(cases.map(([, , schema, value]) => [schema, value, null]))
    for (const row of rows) expect(() => jsonText(row, valueSchema)).not.toThrow()
    const sink = await scene.sink({ ...zone, 'auto.create': 'true' })
    for (const table of ['same', 'created']) {
      await sink.write(recordsOf(table, rows, { valueSchema }))
      expect((await read(table)).rows).toEqual(rows)
    }
  })
}
