/** The sink follows a changed schema, or stops with what to do. */
import { jdbcSink } from '../../../../connect/connectors/jdbc/jdbc-sink.ts'
import { decimalSchema } from '../../../../connect/convert/decimal.ts'
import type { Fields, Schema, SinkRecord, Value } from '../../../../connect/plugin/data.ts'
import { recordsOf, type Scene, settingsIn, TOLERANT } from './scene.ts'

const UPSERT = {
  'insert.mode': 'upsert',
  'pk.mode': 'record_value',
  'pk.fields': 'id',
  'auto.create': 'true',
}
const EVOLVE = { ...UPSERT, 'auto.evolve': 'true' }
const [INT, TEXT] = [{ type: 'int32' }, { type: 'string' }] as const
const time = (name: string): Schema => ({ type: 'int64', name: `io.debezium.time.${name}` })

function rows(table: string, schemas: Readonly<Record<string, Schema>>, ...values: Fields[]): SinkRecord[] {
  const fields = Object.entries({ id: INT, ...schemas }).map(([name, schema]) => ({ name, schema }))
  return recordsOf(table, values, { valueSchema: { type: 'struct', fields } })
}

export function migrationCases(scene: Scene): void {
  /** Runs the statement at the end of the failure, and writes again. */
  async function followAdvice(records: readonly SinkRecord[], words: string): Promise<void> {
    const sink = await scene.sink(UPSERT)
    const message = await sink.write(records).then(() => '', String)
    expect(message).toContain(words)
    await scene.sql(/: (ALTER TABLE .*)/.exec(message)![1]!)
    await sink.write(records.slice(-1))
  }

  test.each<[string, Schema, Value, Schema, Value, string]>([
    ['longer', INT, 1, { type: 'int64' }, 2 ** 40, '1099511627776'],
    ['fraction', INT, 1, decimalSchema(2), '2.50', '2.50'],
    ['finer', decimalSchema(2), '1.00', decimalSchema(4), '0.0049', '0.0049'],
    ['doubled', { type: 'float32' }, 1, { type: 'float64' }, 16_777_217.25, '16777217.25'],
    ['exact', { type: 'float32' }, 1, { type: 'float64' }, Math.fround(0.1), '0.10000000149011612'],
    ['timed', time('Date'), 1, time('MicroTimestamp'), 1_000_001, '1970-01-01 00:00:01.000001'],
    ['nulled', INT, 1, { ...INT, optional: true }, null, ''],
  ])('auto.evolve widens a column (%s)', async (table, narrow, first, wide, second, text) => {
    const sink = await scene.sink(EVOLVE)
    await sink.write([
      ...rows(table, { n: narrow }, { id: 1, n: first }),
      ...rows(table, { n: wide }, { id: 2, n: second }),
    ])
    expect(await scene.sql(`SELECT CONCAT(n) FROM ${table} WHERE id = 2`)).toEqual([text])
  })

  test('a dropped column takes null, and an added column gives old rows no value', async () => {
    const sink = await scene.sink(EVOLVE)
    await sink.write(rows('moved', { a: INT }, { id: 1, a: 1 }))
    await sink.write(rows('moved', { b: { ...INT, default: 0 } }, { id: 2, b: 2 }))
    expect(await scene.sql('SELECT * FROM moved ORDER BY id')).toEqual(['1,1,', '2,,2'])
  })

  test('without auto.evolve, a column rounds only if that is allowed', async () => {
    await scene.sql('CREATE TABLE cents (id INT PRIMARY KEY, n DECIMAL(6,2) NOT NULL DEFAULT 7)')
    const records = rows('cents', { n: decimalSchema(3) }, { id: 1, n: '1.250' }, { id: 2, n: '1.255' })
    await expect((await scene.sink({ ...UPSERT, ...TOLERANT })).write(records)).rejects.toThrow(
      /offset 1 .*column n of/,
    )
    await (await scene.sink({ ...UPSERT, 'allow.rounding': 'true' })).write(records)
    await followAdvice(records, 'would change a value')
    await scene.sql('INSERT INTO cents (id) VALUES (3)')
    expect((await scene.sql('SELECT n FROM cents ORDER BY id')).map(Number)).toEqual([1.25, 1.255, 7])
  })

  test.each(['007', 'seven'])(
    'a text such as %s for a column of numbers stops the task exactly there',
    async (n) => {
      const table = `retyped_${n}`
      await followAdvice(
        [...rows(table, { n: INT }, { id: 1, n: 1 }), ...rows(table, { n: TEXT }, { id: 2, n })],
        'changed the type of n',
      )
      expect(await scene.sql(`SELECT * FROM ${table} ORDER BY id`)).toEqual(['1,', `2,${n}`])
    },
  )

  test.each([
    ['n', 'needs a unique key on (n)'],
    ['code', 'has no column code'],
  ])(
    'after a change of the key to %s, the advised statement lets the sink create its table',
    async (key, words) => {
      const table = `rekeyed_${key}`
      await (await scene.sink(EVOLVE)).write(rows(table, { n: INT }, { id: 1, n: 1 }))
      const sink = await scene.sink({ ...EVOLVE, 'pk.fields': key })
      const records = rows(table, { [key]: INT }, { id: 1, [key]: 5 }, { id: 2, [key]: 5 })
      const message = await sink.write(records).then(() => '', String)
      expect(message).toContain(words)
      await scene.sql(/DROP TABLE \S+/.exec(message)![0])
      await (await scene.sink({ ...EVOLVE, 'pk.fields': key })).write(records)
      expect(await scene.sql(`SELECT id, ${key} FROM ${table}`)).toEqual(['2,5'])
    },
  )

  test('a tombstone deletes its row with the advised settings', async () => {
    await scene.sql('CREATE TABLE buried (id INT PRIMARY KEY); INSERT INTO buried VALUES (1), (2)')
    const records = recordsOf('buried', [null], { key: { id: 1 } })
    const message = await (
      await scene.sink({ ...UPSERT, 'pk.mode': 'record_key' })
    )
      .write(records)
      .then(() => '', String)
    await (await scene.sink({ ...UPSERT, ...settingsIn(message) })).write(records)
    expect(await scene.sql('SELECT id FROM buried')).toEqual(['2'])
  })

  test('a time that goes into a column of numbers causes a warning', async () => {
    const sink = await scene.sink(EVOLVE)
    await sink.write(rows('counted', { n: INT }, { id: 1, n: 1 }))
    expect(sink.context.flags.size).toBe(0)
    await sink.write(rows('counted', { n: time('Date') }, { id: 1, n: 1 }))
    expect([...sink.context.flags.values()].join()).toContain('The field n is DATE, but its column is int')
  })

  test.each([
    ['BIGINT', 'Timestamp', 1000],
    ['INT', 'Date', 86_400_000_000],
  ])(
    'a %s column that counts a %s keeps its unit until the advice changes it',
    async (type, unit, factor) => {
      const table = `unit_${type.toLowerCase()}`
      const write = async (name: string, id: number, n: number) =>
        (await scene.sink(UPSERT)).write(rows(table, { n: time(name) }, { id, n }))
      const counts = async () => (await scene.sql(`SELECT n FROM ${table} ORDER BY id`)).map(Number)
      await scene.sql(`CREATE TABLE ${table} (id INT PRIMARY KEY, n ${type} NOT NULL)`)
      await write(unit, 1, 5)
      await write('MicroTimestamp', 2, 7 * factor)
      expect(await counts()).toEqual([5, 7])
      const message = await write('MicroTimestamp', 3, 1).then(() => '', String)
      expect(message).toContain('cannot hold a value in microseconds')
      await scene.sql(message.split('Run: ')[1]!)
      await write('MicroTimestamp', 3, 1)
      await write(unit, 4, 9)
      expect(await counts()).toEqual([5 * factor, 7 * factor, 1, 9 * factor])
    },
  )

  test('a column that counts another kind of time takes it after the advice', async () => {
    await scene.sql('CREATE TABLE unit_kind (id INT PRIMARY KEY, n BIGINT)')
    const sink = await scene.sink(UPSERT)
    await sink.write(rows('unit_kind', { n: time('MicroTimestamp') }, { id: 1, n: 5 }))
    const records = rows('unit_kind', { n: time('MicroTime') }, { id: 1, n: 6 })
    await scene.sql((await sink.write(records).then(() => '', String)).split('then run: ')[1]!)
    await sink.write(records)
    expect(await scene.sql('SELECT n FROM unit_kind')).toEqual(['6'])
  })

  test('a user who may not note the unit of a column writes with either advice', async () => {
    await scene.sql('CREATE TABLE unit_right (id INT PRIMARY KEY, n BIGINT)')
    const user = await scene.reader('unit_right')
    await scene.sql('GRANT INSERT, UPDATE ON unit_right TO of_unit_right')
    const keys = { ...UPSERT, ...user, 'connection.url': scene.login()['connection.url']!.split('?')[0]! }
    const write = async (id: number, more = {}) =>
      (await scene.sink({ ...keys, ...more })).write(
        rows('unit_right', { n: time('Timestamp') }, { id, n: 5 }),
      )
    const [words, sql] = (await write(1).then(() => '', String)).split('Otherwise run: ')
    await write(1, settingsIn(words!))
    await scene.sql(sql!)
    await write(2)
    expect(await scene.sql('SELECT id FROM unit_right ORDER BY id')).toEqual(['1', '2'])
  })

  test('texts that differ only in a space or in case are different keys', async () => {
    await (
      await scene.sink(UPSERT)
    ).write(rows('spaced', { id: TEXT }, { id: 'a' }, { id: 'a ' }, { id: 'A' }, { id: 'a' }))
    expect(await scene.sql('SELECT COUNT(*) FROM spaced')).toEqual(['3'])
  })

  test("a table with the source's own constraints takes its rows, or the failure names the constraint", async () => {
    await scene.sql(`CREATE TABLE users (id INT ${scene.either('GENERATED ALWAYS AS IDENTITY', 'AUTO_INCREMENT')} PRIMARY KEY, mail VARCHAR(9) UNIQUE);
      CREATE TABLE bills (id INT PRIMARY KEY, payer INT, FOREIGN KEY (payer) REFERENCES users (id))`)
    await followAdvice(rows('bills', { payer: INT }, { id: 1, payer: 5 }), 'no foreign keys')
    const sink = await scene.sink(UPSERT)
    await sink.write(rows('users', { mail: TEXT }, { id: 0, mail: 'a' }))
    await expect(sink.write(rows('users', { mail: TEXT }, { id: 6, mail: 'a' }))).rejects.toThrow(
      'only the key of the records may be unique',
    )
    await expect(
      (await scene.sink({ ...UPSERT, 'pk.fields': 'payer' })).write(
        rows('bills', { payer: INT }, { id: 2, payer: 5 }),
      ),
    ).rejects.toThrow('needs a unique key on (payer)')
    expect(await scene.sql('SELECT * FROM users')).toEqual(['0,a'])
  })

  test('a table that is made again causes a warning, and half a key deletes nothing', async () => {
    const sink = await scene.sink({
      ...UPSERT,
      'pk.mode': 'record_key',
      'pk.fields': '',
      'delete.enabled': 'true',
      'exactly.once': 'true',
    })
    await sink.assigned([{ topic: 'halves', partition: 0 }])
    const records = rows('halves', { n: INT }, { id: 1, n: 1 }).map((one) => ({
      ...one,
      key: one.value,
      keySchema: one.valueSchema,
    }))
    await sink.write(records)
    await scene.sql('DROP TABLE halves')
    await sink.write(records)
    expect(sink.context.flags.get('halves')).toContain('lacks the earlier rows')
    await expect(sink.write(recordsOf('halves', [null], { key: { id: 1 } }))).rejects.toThrow(
      'needs a unique key on (id)',
    )
  })

  test('a copy warns of a new database, and of a topic that was made again', async () => {
    const keys = { ...UPSERT, 'pk.mode': 'record_key', 'delete.enabled': 'true', 'exactly.once': 'true' }
    const sink = await scene.sink(keys)
    const { flags } = sink.context
    const partition = { topic: 'begun', partition: 0, topicId: 'first', groupOffset: 7 }
    const warningsOf = async (work: Promise<unknown>): Promise<string> => {
      flags.clear()
      await work
      return [...flags.values()].join()
    }
    expect(await warningsOf(sink.assigned([partition]))).toContain('it lacks the earlier rows')
    await jdbcSink.forgetOffsets!(sink.context, [partition])
    expect(await warningsOf(sink.assigned([partition]))).toBe('')
    expect(await warningsOf(sink.assigned([{ ...partition, topicId: 'second' }]))).toContain('recreated')
    const records = rows('begun', {}, { id: 1 }).map((one) => ({ ...one, key: 1, keySchema: INT }))
    await sink.write(records)
    expect(await warningsOf(sink.write(records))).toContain('recreated')
  })

  test('a copy without exactly.once warns if it must create the table of a topic that it has read before', async () => {
    const sink = await scene.sink({ ...UPSERT, 'pk.mode': 'record_key', 'delete.enabled': 'true' })
    await sink.assigned([
      { topic: 'halfway', partition: 0, groupOffset: 7 },
      { topic: 'unread', partition: 0, groupOffset: 0 },
    ])
    for (const topic of ['halfway', 'unread'])
      await sink.write(rows(topic, {}, { id: 1 }).map((one) => ({ ...one, key: 1, keySchema: INT })))
    expect([...sink.context.flags.values()]).toEqual([
      expect.stringContaining('lacks the earlier rows of halfway'),
    ])
  })

  test('a delete finds a key of the type real, and keys may be long or have many texts', async () => {
    const sink = await scene.sink({
      ...EVOLVE,
      'pk.fields': '',
      'pk.mode': 'record_key',
      'delete.enabled': 'true',
    })
    const keyed = (table: string, schema: Schema, key: Fields): SinkRecord[] => {
      const keySchema: Schema = { type: 'struct', fields: Object.keys(key).map((name) => ({ name, schema })) }
      return recordsOf(table, [key, null], { key, keySchema, valueSchema: keySchema })
    }
    await sink.write([
      ...keyed('reals', { type: 'float32' }, { id: 0.1 }),
      ...keyed('addresses', TEXT, { id: 'k'.repeat(300) }),
      ...keyed('fours', TEXT, { a: 'a', b: 'b', c: 'c', d: 'd' }),
    ])
    expect(await scene.sql('SELECT * FROM reals')).toEqual([])
  })

  test('a long number keeps its digits in JSON', async () => {
    const sink = await scene.sink(EVOLVE)
    const items = decimalSchema(2)
    await sink.write(
      rows('lists', { n: { type: 'array', items } }, { id: 1, n: ['1.50', '12345678901234567890.12'] }),
    )
    expect(String(await scene.sql(`SELECT CONCAT(n, '') FROM lists`))).toMatch(
      /.1\.50?,.*12345678901234567890\.12/,
    )
  })

  test("in the user's own table, a text gets room, and a trigger causes a warning", async () => {
    await scene.sql(`CREATE TABLE own (id INT PRIMARY KEY, s VARCHAR(3));
      CREATE TRIGGER touch BEFORE UPDATE ON own FOR EACH ROW ${scene.either('EXECUTE FUNCTION suppress_redundant_updates_trigger()', "SET NEW.s = ''")}`)
    const sink = await scene.sink({ ...EVOLVE, 'pk.mode': 'record_key', 'delete.enabled': 'true' })
    await sink.write(rows('own', { s: TEXT }, { id: 1, s: 'longer' }).map((one) => ({ ...one, key: 1 })))
    expect(await scene.sql('SELECT s FROM own')).toEqual(['longer'])
    const warning = sink.context.lines.find((line) => line.includes('The trigger touch'))!
    const calm = await scene.sink({
      ...EVOLVE,
      'pk.mode': 'record_key',
      'delete.enabled': 'true',
      ...settingsIn(warning),
    })
    await calm.write(rows('own', { s: TEXT }, { id: 2, s: 'new' }).map((one) => ({ ...one, key: 2 })))
    expect([calm.context.flags.size, await scene.sql('SELECT COUNT(*) FROM own')]).toEqual([0, ['2']])
  })

  test('a task that has lost its partitions commits nothing', async () => {
    const sink = await scene.sink(UPSERT)
    Object.assign(sink.context, { checkOwner: () => Promise.reject(new Error('It is fenced')) })
    await expect(sink.write(rows('fenced', {}, { id: 1 }))).rejects.toThrow('It is fenced')
    expect(await scene.sql('SELECT * FROM fenced')).toEqual([])
  })
}
