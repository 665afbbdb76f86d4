/** What the sink promises for every database. */
import { jest } from '@jest/globals'

import { jdbcSink } from '../../../../connect/connectors/jdbc/jdbc-sink.ts'
import { type Field, LOGICAL, type Schema } from '../../../../connect/plugin/data.ts'
import { exactJson } from '../../support/data-plugins.ts'
import { migrationCases } from './migration-cases.ts'
import { recordsOf, type Scene, settingsIn, TOLERANT } from './scene.ts'

const BY_KEY = {
  'insert.mode': 'upsert',
  'pk.mode': 'record_key',
  'pk.fields': 'id',
  'delete.enabled': 'true',
}
const ID: Field = { name: 'id', schema: { type: 'int32' } }

function struct(...fields: Field[]): { valueSchema: Schema } {
  return { valueSchema: { type: 'struct', fields } }
}

export function sinkCases(scene: Scene): void {
  migrationCases(scene)

  test('upserts and deletes keep the order of each key', async () => {
    await scene.sql('CREATE TABLE ordered (id BIGINT PRIMARY KEY, n INT)')
    const values = Array.from({ length: 300 }, (_, n) => (n % 11 < 2 ? null : { n }))
    const records = recordsOf('ordered', values).map((record, n) => ({
      ...record,
      key: 2n ** 62n + BigInt(n % 7),
    }))
    await (await scene.sink(BY_KEY)).write(records)
    expect(await scene.sql('SELECT n FROM ordered ORDER BY n')).toEqual(['293', '294', '295', '296', '299'])
  })

  test("Debezium's types get their own columns, and stay numbers in the columns of Java's sink", async () => {
    await scene.sql('CREATE TABLE by_java (d INT, t BIGINT, i BIGINT, z TEXT)')
    const field = (name: string, type: 'int64' | 'string', logical: string): Field => ({
      name,
      schema: { type, name: `io.debezium.time.${logical}` },
    })
    const schema = struct(
      field('d', 'int64', 'Date'),
      field('t', 'int64', 'MicroTime'),
      field('i', 'int64', 'MicroDuration'),
      field('z', 'string', 'ZonedTimestamp'),
    )
    const sink = await scene.sink({ 'auto.create': 'true' })
    for (const table of ['by_java', 'by_us'])
      await sink.write(recordsOf(table, [{ d: 1, t: 2, i: 3, z: '2024-07-01T10:00:00Z' }], schema))
    expect(await scene.sql('SELECT * FROM by_java')).toEqual(['1,2,3,2024-07-01T10:00:00Z'])
    expect(
      await scene.sql(
        "SELECT CONCAT(d), CONCAT(t), CONCAT(i) FROM by_us WHERE z = '2024-07-01 10:00:00" +
          scene.either("Z'", "'"),
      ),
    ).toEqual(['1970-01-02,00:00:00.000002,00:00:00.000003'])
  })

  test('an unavailable value leaves its column alone, and a new row without it gets a warning', async () => {
    await scene.sql(
      "CREATE TABLE large (id INT PRIMARY KEY, n INT, note TEXT); INSERT INTO large VALUES (1, 0, 'kept')",
    )
    const sink = await scene.sink({ 'insert.mode': 'upsert', 'pk.mode': 'record_value', 'pk.fields': 'id' })
    await sink.write(
      recordsOf(
        'large',
        [1, 2].map((id) => ({ id, n: 5, note: '__debezium_unavailable_value' })),
      ),
    )
    expect(await scene.sql('SELECT * FROM large ORDER BY id')).toEqual(['1,5,kept', '2,5,'])
    expect([...sink.context.flags.values()]).toEqual([expect.stringContaining('REPLICA IDENTITY FULL')])
  })

  test('a topic with dots fails with a value for table.name.format', async () => {
    const writing = (await scene.sink()).write(recordsOf('far.public.orders', [{ id: 1 }]))
    await expect(writing).rejects.toThrow('set table.name.format=orders')
  })

  test('an update changes only existing rows and listed fields', async () => {
    await scene.sql(
      'CREATE TABLE t_a_b (id INT PRIMARY KEY, a INT, b INT); INSERT INTO t_a_b VALUES (1, 0, 0)',
    )
    const sink = await scene.sink({
      'insert.mode': 'update',
      'pk.mode': 'record_value',
      'pk.fields': 'id',
      'fields.whitelist': 'a',
      'table.name.format': `${scene.either('public', 'shop')}.t_\${topic}`,
      'table.name.normalize': 'true',
    })
    await sink.write(
      recordsOf(
        'a.b',
        [1, 2].map((id) => ({ id, a: 5, b: 6 })),
      ),
    )
    expect(await scene.sql('SELECT * FROM t_a_b')).toEqual(['1,5,0'])
  })

  test('JSON without a schema fits the columns of a table', async () => {
    await scene.sql(
      `CREATE TABLE plain (id INT, at ${scene.either('TIMESTAMP', 'DATETIME')}, ok BOOLEAN, doc JSON, note VARCHAR(9) DEFAULT 'usual', twice INT GENERATED ALWAYS AS (id * 2) STORED)`,
    )
    const sink = await scene.sink({ 'db.timezone': 'Europe/Berlin' })
    const times = ['2024-07-01T10:00:00Z', Date.UTC(2024, 6, 1, 10), '2024-07-01 12:00:00']
    await sink.write(
      recordsOf(
        'plain',
        times.map((at) => ({ ID: 2, at, ok: true, doc: { a: [1] }, twice: 0 })),
      ),
    )
    expect(
      await scene.sql('SELECT CAST(at AS CHAR(19)), CAST(doc AS CHAR(9)), note, twice FROM plain WHERE ok'),
    ).toEqual(times.map(() => '2024-07-01 12:00:00,{"a":[1]},usual,4'))
  })

  test('an upsert without a field stops where that matters, and follows either advice', async () => {
    await scene.sql(
      'CREATE TABLE partial (id INT PRIMARY KEY, n INT, name TEXT, unused TEXT, made INT DEFAULT 7)',
    )
    const rows = (): Promise<string[]> => scene.sql('SELECT id, n, name FROM partial')
    const sink = await scene.sink({ ...BY_KEY, ...TOLERANT })
    await sink.write(recordsOf('partial', [{ n: 0 }, { n: 1, name: 'tea' }], { key: 1 }))
    expect(sink.context.lines.filter((line) => /no field for .made/.test(line))).toHaveLength(1)
    const nameless = recordsOf('partial', [{ n: 2 }], { key: 1 })
    const message = await sink.write(nameless).then(String, (error: Error) => error.message)
    expect(message).toMatch(/no field for .name., but/)
    const results = [await rows()]
    for (const advice of message.split('If each record')) {
      await (await scene.sink({ ...BY_KEY, ...settingsIn(advice) })).write(nameless)
      results.push(await rows())
    }
    expect(results).toEqual([['1,1,tea'], ['1,2,tea'], ['1,2,']])
  })

  test('missing.fields=null leaves the columns outside of fields.whitelist alone', async () => {
    await scene.sql(
      'CREATE TABLE listed (id INT PRIMARY KEY, a INT, b INT, own INT); INSERT INTO listed VALUES (1, 1, 1, 1)',
    )
    const sink = await scene.sink({ ...BY_KEY, 'missing.fields': 'null', 'fields.whitelist': 'a,b' })
    await sink.write(recordsOf('listed', [{ a: 2 }], { key: 1 }))
    expect(await scene.sql('SELECT * FROM listed')).toEqual(['1,2,,1'])
  })

  test('plain JSON keeps its digits, in values and in keys', async () => {
    await scene.sql(
      'CREATE TABLE digits (id VARCHAR(9) PRIMARY KEY, exact NUMERIC(30, 18), near DOUBLE PRECISION, price NUMERIC(9, 2))',
    )
    const sink = await scene.sink(BY_KEY)
    const long = '1234567.123456789012345678'
    const write = (key: string, price: string): Promise<void> =>
      sink.write(
        recordsOf('digits', [exactJson(`{"exact":${long},"near":${long},"price":${price}}`)], {
          key: exactJson(key),
        }),
      )
    await write('1.10', '0.10000000000000001')
    await write('1.1', '0.2')
    expect(await scene.sql('SELECT * FROM digits ORDER BY price')).toEqual([
      `1.10,${long},1234567.123456789,0.10`,
      `1.1,${long},1234567.123456789,0.20`,
    ])
    await expect(write('2', '0.1000000000000000000007')).rejects.toThrow('would change a value')
  })

  test('exactly.once notices a database that was restored under a running task', async () => {
    await scene.sql('CREATE TABLE restored (id INT)')
    const sink = await scene.sink({ 'exactly.once': 'true' })
    const partition = { topic: 'restored', partition: 0 }
    const records = recordsOf('restored', [{ id: 1 }, { id: 2 }, { id: 3 }])
    await sink.assigned([partition])
    await sink.write(records.slice(0, 2))
    await scene.sql("UPDATE connect_sink_offsets SET next_offset = 1 WHERE topic = 'restored'")
    await expect(sink.write(records.slice(2))).rejects.toThrow('has offset 1 for restored-0')
    const clock = jest.spyOn(performance, 'now').mockReturnValueOnce(Infinity)
    await expect(sink.tick().finally(() => clock.mockRestore())).rejects.toThrow('probably restored')
    expect(await sink.assigned([partition])).toEqual([{ ...partition, offset: 1 }])
    await sink.write(records.slice(1))
  })

  test('each refused record is a dead letter, and the others are written once', async () => {
    await scene.sql(
      `CREATE TABLE picky (id BIGINT UNIQUE ${scene.either('INITIALLY DEFERRED', '')} NOT NULL CHECK (id <> 13), s VARCHAR(2))`,
    )
    const bad = [
      { id: 2n ** 63n },
      { id: NaN },
      { id: null },
      { id: 0 },
      { id: 13 },
      { id: 50, s: 'long' },
      { id: 51, dropped: 1 },
      { s: '' },
      null,
      [1],
      {},
    ]
    const records = recordsOf(
      'picky',
      bad.flatMap((value, id) => [{ id }, value]),
    )
    await expect((await scene.sink()).write(records.slice(0, 3))).rejects.toThrow(/picky.*out of range/i)
    expect(await scene.sql('SELECT id FROM picky')).toEqual([])
    const sink = await scene.sink(TOLERANT)
    await sink.write(records)
    expect(sink.rejected()).toEqual(bad.map((_, index) => 2 * index + 1))
    expect(await scene.sql('SELECT id FROM picky ORDER BY id')).toEqual(Object.keys(bad))
  })

  test('no error quotes a value of the record', async () => {
    await scene.sql(
      `CREATE TABLE discreet (n INT, s VARCHAR(9) UNIQUE, c VARCHAR(9) CHECK (c <> 'hush'), at TIMESTAMP NULL, b BIT(8), j JSON, t VARCHAR(9));
      INSERT INTO discreet (s) VALUES ('hush')`,
    )
    await scene.sql(
      scene.either(
        `CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no %', NEW.t; END $$;
        CREATE TRIGGER tell BEFORE INSERT ON discreet FOR EACH ROW WHEN (NEW.t IS NOT NULL) EXECUTE FUNCTION tell()`,
        `CREATE TRIGGER tell BEFORE INSERT ON discreet FOR EACH ROW IF NEW.t IS NOT NULL THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = NEW.t; END IF`,
      ),
    )
    const bad = [
      ...['n', 's', 'c', 'at', 'b', 'j', 't'].map((name) => ({ [name]: 'hush' })),
      { n: `a" 'hush` },
      { n: 4711_4711_4711 },
      { at: 4711_4711_4711_4711 },
    ]
    const sink = await scene.sink(TOLERANT)
    await sink.write(recordsOf('discreet', bad))
    const messages = sink.context.rejected.map(({ message }) => message)
    expect(messages).toHaveLength(bad.length)
    expect(messages.filter((message) => /hush|47114711/.test(message))).toEqual([])
  })

  test('a missing right, a missing table and a lock that stays make no dead letter', async () => {
    await scene.sql('CREATE TABLE guarded (id INT PRIMARY KEY)')
    const records = recordsOf('guarded', [{ id: 1 }])
    const weak = await scene.sink({ ...TOLERANT, ...(await scene.reader('guarded')) })
    await expect(weak.write(records)).rejects.toThrow('Grant this permission to the user of_guarded')
    await expect(weak.write(recordsOf('absent', [{ id: 1 }]))).rejects.toThrow('auto.create=true')
    const waiting = await scene.sink({
      ...TOLERANT,
      ...scene.login(`socketTimeout=${scene.either(1, 1000)}`),
    })
    await scene.sql('BEGIN; INSERT INTO guarded VALUES (1)')
    await expect(waiting.write(records)).rejects.toThrow('did not answer within 1000 ms')
    expect([...weak.rejected(), ...waiting.rejected()]).toEqual([])
  })

  test('two tasks create and widen one table, and quotes stay data', async () => {
    const odd = 'O\'Neil "a" `b` ? $1 \\; --'
    const properties = {
      'auto.create': 'true',
      'auto.evolve': 'true',
      'table.name.format': odd,
      'pk.mode': 'kafka',
      'insert.mode': 'upsert',
    }
    const sinks = [await scene.sink(properties), await scene.sink(properties)]
    const wider = struct(ID, { name: odd, schema: { type: 'string', default: odd } })
    for (const records of [
      recordsOf('a', [{ id: 1 }], struct(ID)),
      recordsOf('b', [{ id: 2, [odd]: `${odd}!` }], wider),
    ])
      await Promise.all(sinks.map((sink) => sink.write(records)))
    expect(await scene.source({ 'table.whitelist': odd, 'incrementing.column.name': 'id' }).rows(2)).toEqual([
      { __connect_topic: 'a', __connect_partition: 0, __connect_offset: 0, id: 1, [odd]: null },
      { __connect_topic: 'b', __connect_partition: 0, __connect_offset: 0, id: 2, [odd]: `${odd}!` },
    ])
  })

  test('a created table has the defaults of the schema, and JSON for what is nested', async () => {
    const schemas: Schema[] = [
      { type: 'int32', default: -7 },
      { type: 'boolean', default: true },
      { type: 'bytes', default: Buffer.from("a'b") },
      { type: 'int32', name: LOGICAL.date, default: new Date(0) },
      { type: 'struct', fields: [ID] },
    ]
    const shape = struct(...schemas.map((schema, index) => ({ name: `c${index}`, schema })))
    await (await scene.sink({ 'auto.create': 'true' })).write(recordsOf('usual', [{ c4: { id: 1 } }], shape))
    await scene.sql(`INSERT INTO usual (c4) VALUES ('{"id":1}')`)
    const row = `-7,a'b,1970-01-01,{"id":1}`
    expect(
      await scene.sql('SELECT c0, c2, CAST(c3 AS CHAR(10)), CAST(c4 AS CHAR(8)) FROM usual WHERE c1'),
    ).toEqual([row, row])
  })

  test('tasks that lock rows in opposite orders both finish', async () => {
    await scene.sql('CREATE TABLE crossed (id INT PRIMARY KEY, n INT)')
    const properties = { ...BY_KEY, 'batch.size': '1' }
    const sinks = [await scene.sink(properties), await scene.sink(properties)]
    const records = Array.from({ length: 100 }, (_, key) => recordsOf('crossed', [{ n: 1 }], { key })).flat()
    await Promise.all([sinks[0]!.write(records), sinks[1]!.write(records.toReversed())])
    expect(await scene.sql('SELECT COUNT(*) FROM crossed')).toEqual(['100'])
  })

  test('exactly.once shuts out a former owner, and its offsets move only with rows', async () => {
    await scene.sql('CREATE TABLE once (id INT)')
    const partition = { topic: 'once', partition: 0 }
    const [former, next] = [
      await scene.sink({ 'exactly.once': 'true' }),
      await scene.sink({ 'exactly.once': 'true' }),
    ]
    const records = recordsOf('once', [{ id: 1 }, { id: 2 }, { id: 'bad' }])
    expect(await former.assigned([partition])).toEqual([])
    await former.write(records.slice(0, 1))
    await expect(former.write(records.slice(1))).rejects.toThrow('integer')
    expect(await next.assigned([partition])).toEqual([{ ...partition, offset: 1 }])
    await expect(former.write(records.slice(1, 2))).rejects.toThrow('Another task has taken over once-0')
    await next.write(records.slice(1, 2))
    expect(await scene.sql('SELECT id FROM once ORDER BY id')).toEqual(['1', '2'])
  })

  test('a sink without permissions for its offsets stops, and works after either advice', async () => {
    await scene.sql('CREATE TABLE appended (id INT)')
    const keys = {
      ...(await scene.reader('appended')),
      'exactly.once': '',
      'exactly.once.table': 'own_offsets',
    }
    await scene.sql(
      `GRANT INSERT ON appended TO of_appended ${scene.either('; REVOKE CREATE ON SCHEMA public FROM PUBLIC', '')}`,
    )
    const insert = async (id: number, more = {}): Promise<void> => {
      const sink = await scene.sink({ ...keys, ...more })
      await sink.assigned([{ topic: 'appended', partition: 0 }])
      await sink.write(recordsOf('appended', [{ id }]))
    }
    const advice = (): Promise<string> => insert(0).then(String, (error: Error) => error.message)
    await insert(1, settingsIn(await advice()))
    await scene.sql(/CREATE TABLE IF NOT EXISTS .own_offsets.*/.exec(await advice())![0])
    await insert(2)
    await scene.sql('REVOKE UPDATE ON own_offsets FROM of_appended')
    await scene.sql(/GRANT SELECT.*/.exec(await advice())![0])
    await insert(3)
    expect(await scene.sql('SELECT id FROM appended ORDER BY id')).toEqual(['1', '2', '3'])
  })

  test('a foreign commit voids a stored offset only if commits were marked when it was written', async () => {
    await scene.sql('CREATE TABLE shifted (id INT)')
    const sink = await scene.sink({ 'exactly.once': '' })
    const partition = { topic: 'shifted', partition: 0 }
    const startAfter = async (hasForeignCommit: boolean): Promise<number | undefined> =>
      (await sink.assigned([{ ...partition, hasForeignCommit }]))[0]?.offset
    await startAfter(false)
    // As version 0.6 has stored it.
    await scene.sql("UPDATE connect_sink_offsets SET next_offset = 7, owner = 'id 5' WHERE topic = 'shifted'")
    expect([await startAfter(true), await startAfter(true)]).toEqual([7, 7])
    await sink.write(recordsOf('shifted', [{ id: 1 }], { origin: { ...partition, offset: 7 } }))
    expect([await startAfter(false), await startAfter(true), await startAfter(false)]).toEqual([
      8,
      undefined,
      undefined,
    ])
  })

  test('exactly.once forgets offsets that are reset, and those of a deleted topic', async () => {
    await scene.sql('CREATE TABLE again (id INT)')
    const sink = await scene.sink({ 'exactly.once': 'true' })
    const partition = { topic: 'again', partition: 0 }
    const write = (): Promise<void> => sink.write(recordsOf('again', [{ id: 1 }]))
    const startIn = async (topicId: string): Promise<number | undefined> =>
      (await sink.assigned([{ ...partition, topicId }]))[0]?.offset
    await startIn('first')
    for (const which of ['all', [partition]] as const) {
      await write()
      expect(await startIn('first')).toBe(1)
      await jdbcSink.forgetOffsets!(sink.context, which)
      expect(await startIn('first')).toBeUndefined()
    }
    await write()
    expect(await startIn('second')).toBeUndefined()
    await write()
    await write()
    expect(await startIn('made while the task ran')).toBe(1)
  })
}
