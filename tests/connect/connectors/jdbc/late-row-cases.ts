/** Rows that appear behind the source's offset. */
import { Ledger } from '../../../../connect/connectors/jdbc/source/ledger.ts'
import type { Position } from '../../../../connect/plugin/data.ts'
import type { Properties } from '../../../../connect/plugin/settings.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import type { Scene } from './scene.ts'

type Source = ReturnType<Scene['source']>

/** As a person, Java's connector or version 0.6 stores it. */
function withoutLedger(source: Source): Position[] {
  const {
    partition,
    offset: { ledger: _, ...offset },
  } = source.positions().at(-1)!
  return [{ partition, offset }]
}

const warningsOf = (source: Source): string => [...source.context.flags.values()].join()

/** The large table is costly, so one database gets it. */
export function lateRowCases(scene: Scene, { withLargeTable = false } = {}): void {
  let tables = 0
  /** A row's time is its id, in seconds of 2024. */
  async function tableOf(mode: string, ids: readonly number[], more = '') {
    const name = `late_${(tables += 1)}`
    const sql = (text: string) => scene.sql(text.replaceAll('$t', name))
    const timeOf = (id: number): string =>
      new Date(Date.UTC(2024, 0, 1, 0, 0, id)).toISOString().slice(0, 19).replace('T', ' ')
    const insertOf = (some: readonly number[]): string =>
      `INSERT INTO $t (id, at) VALUES ${some.map((id) => `(${id}, '${timeOf(id)}')`).join()}`
    await sql(
      `CREATE TABLE $t (id INT PRIMARY KEY, at ${scene.either('TIMESTAMP', 'DATETIME')} NOT NULL, n INT) ${more}`,
    )
    for (let at = 0; at < ids.length; at += 50_000) await sql(insertOf(ids.slice(at, at + 50_000)))
    await sql('CREATE INDEX $t_at ON $t (at, id)')
    const start = (stored: readonly Position[] = [], keys: Properties = {}): Source =>
      scene.source(
        {
          mode,
          'table.whitelist': name,
          'incrementing.column.name': 'id',
          'timestamp.column.name': 'at',
          'table.poll.interval.ms': '0',
          'db.timezone': 'UTC',
          ...keys,
        },
        stored,
      )
    const read = async (): Promise<Source> => {
      const source = start()
      await waitUntil(() => source.records().length >= ids.length, 'all rows came', 120_000)
      await source.rows(ids.length)
      await source.stop()
      return source
    }
    return { sql, insertOf, start, read }
  }

  describe.each(['incrementing', 'timestamp', 'timestamp+incrementing'])('mode=%s', (mode) => {
    test('sends just the late row, also among deletes, and repeats nothing for an update or delete', async () => {
      const { sql, insertOf, start } = await tableOf(mode, [1, 3, 4, 5, 6, 7])
      const source = start()
      await source.rows(6)
      await sql('UPDATE $t SET n = 1 WHERE id = 1; DELETE FROM $t WHERE id = 7')
      expect([await source.ids(6), warningsOf(source)]).toEqual([[1, 3, 4, 5, 6, 7], ''])
      await sql(`BEGIN; DELETE FROM $t WHERE id IN (3, 4); ${insertOf([2])}; COMMIT`)
      expect((await source.ids(7)).slice(6)).toEqual([2])
      expect(warningsOf(source)).toContain('have appeared after the source had read later rows')
      await source.stop()
      expect(await start(source.positions()).ids(0)).toEqual([])
    })

    test.each([
      ['by itself', 'SELECT 1', [1, 2, 3, 4]],
      ['with a delete', 'DELETE FROM $t WHERE id = 3', [1, 2, 4]],
    ])('sends a row that came late %s while no task ran', async (_, change, ids) => {
      const { sql, insertOf, start, read } = await tableOf(mode, [1, 3, 4])
      const first = await read()
      await sql(`${change}; ${insertOf([2])}`)
      expect(await start(first.positions()).ids(ids.length)).toEqual(ids)
    })

    test('lets deletes during a stop cause repeats only if the table has had late rows', async () => {
      const { sql, insertOf, start, read } = await tableOf(mode, [1, 4, 5, 6, 7, 8])
      const first = await read()
      await sql('DELETE FROM $t WHERE id = 4')
      const second = start(first.positions())
      expect(await second.ids(0)).toEqual([])
      await sql(insertOf([2]))
      expect(await second.ids(1)).toEqual([2])
      await second.stop()
      await sql(`DELETE FROM $t WHERE id IN (5, 6); ${insertOf([3])}`)
      expect(await start(second.positions()).ids(5)).toEqual([1, 2, 3, 7, 8])
    })

    test('watches the rows behind an offset without a ledger', async () => {
      const { sql, insertOf, start, read } = await tableOf(mode, [1, 3])
      const source = start(withoutLedger(await read()))
      expect(await source.ids(0)).toEqual([])
      await sql(insertOf([2]))
      expect(await source.ids(1)).toEqual([2])
    })
  })

  test('an offset that a person has moved holds, although it has its former ledger', async () => {
    const { sql, insertOf, start, read } = await tableOf('incrementing', [1, 2])
    const { partition, offset } = (await read()).positions().at(-1)!
    await sql(insertOf([3, 4]))
    expect(await start([{ partition, offset: { ...offset, incrementing: 3 } }]).ids(1)).toEqual([4])
    expect(await start([{ partition, offset: { ...offset, incrementing: 1 } }]).ids(3)).toEqual([2, 3, 4])
  })

  test('rows before timestamp.initial are not late', async () => {
    const { sql, insertOf, start } = await tableOf('timestamp', [1, 9])
    const source = start([], { 'timestamp.initial': String(Date.UTC(2024, 0, 1, 0, 0, 5)) })
    await source.rows(1)
    await sql(insertOf([2, 7]))
    expect(await source.ids(2)).toEqual([9, 7])
  })

  test('the advised delay lets a row with an earlier time come in its order', async () => {
    const { sql, insertOf, start } = await tableOf('timestamp+incrementing', [1, 4])
    const hasty = start()
    await hasty.rows(2)
    await sql(insertOf([2]))
    await hasty.rows(3)
    const [, key] = /raise ([\w.]+)/.exec(warningsOf(hasty))!
    const patient = start([], { [key!]: String(Date.now() - Date.UTC(2023, 11, 31)) })
    await patient.rows(0)
    await sql(insertOf([3]))
    await patient.stop()
    const later = start(patient.positions())
    expect([await later.ids(4), warningsOf(later)]).toEqual([[1, 2, 3, 4], ''])
  })

  if (withLargeTable)
    test('a late row among the oldest of a large table comes with only a part of the others', async () => {
      const even = Array.from({ length: 210_000 }, (_, index) => 2 * index)
      const { sql, insertOf, start, read } = await tableOf('timestamp+incrementing', even)
      const first = await read()
      const upgraded = start(withoutLedger(first))
      const isCounted = ({ offset }: Position): boolean =>
        Ledger.of(offset)!.spans.every(({ tally }) => tally)
      await waitUntil(() => upgraded.positions().some(isCounted), 'the old rows are counted', 120_000)
      await upgraded.stop()
      await sql(insertOf([1]))
      for (const former of [first, upgraded]) {
        const source = start(former.positions())
        await waitUntil(() => source.positions().length > 0, 'the late row is sent', 60_000)
        await source.stop()
        expect(source.records()[1]!.value).toMatchObject({ id: 1 })
        expect(source.records().length).toBeLessThan(50_000)
      }
    }, 240_000)

  const REWRITE = (): string => scene.either('VACUUM FULL $t', 'ALTER TABLE $t FORCE')

  test.each<[name: string, change: string, ids: number[]]>([
    ['truncated', 'TRUNCATE $t; $same; UPDATE $t SET n = 1 WHERE id = 6', [5, 6, 7, 8]],
    ['truncated, with fewer rows', 'TRUNCATE $t; $same; DELETE FROM $t WHERE id > 5', [5, 8]],
    ['made again', '$again; $same; UPDATE $t SET n = 1 WHERE id = 6', [5, 6, 7, 8]],
    ['emptied by a DELETE', "DELETE FROM $t; INSERT INTO $t VALUES (1, '2024-01-01', 0)", [1, 8]],
    ['rewritten', '$rewrite', [8]],
    ['updated', 'UPDATE $t SET n = 5', [8]],
    ['migrated', 'ALTER TABLE $t ADD more INT DEFAULT 1; $rewrite', [8]],
  ])('mode=incrementing sends each new row of a table that was %s', async (_, change, ids) => {
    const { sql, insertOf, start, read } = await tableOf('incrementing', [5, 6, 7])
    const first = await read()
    const statements = change
      .replace('$same', insertOf([5, 6, 7]))
      .replace(
        '$again',
        `CREATE TABLE $t_next ${scene.either('(LIKE $t)', 'LIKE $t')}; DROP TABLE $t; ALTER TABLE $t_next RENAME TO $t`,
      )
      .replace('$rewrite', REWRITE())
    for (const statement of statements.split('; ')) await sql(statement)
    const second = start(first.positions())
    await second.rows(ids.length - 1)
    await sql(insertOf([8]))
    expect([await second.ids(ids.length), second.context.flags.size]).toEqual([ids, ids.length > 1 ? 1 : 0])
  })

  test('the polls follow ids that begin anew, without waiting for a recount', async () => {
    const { sql, insertOf, start } = await tableOf('incrementing', [1, 2, 3])
    const source = start([], { 'table.poll.interval.ms': '' })
    await source.rows(3)
    await sql('TRUNCATE $t')
    await source.rows(3)
    await sql(insertOf([1, 2]))
    expect(await source.ids(5)).toEqual([1, 2, 3, 1, 2])
  })

  test('a rewrite repeats no change that a recount has seen, and none after an offset without a ledger', async () => {
    const { sql, start, read } = await tableOf('incrementing', [1, 2, 3])
    const first = await read()
    await sql('DELETE FROM $t WHERE id = 1; UPDATE $t SET n = 1')
    const second = start(first.positions())
    await second.rows(0)
    await sql(REWRITE())
    expect([await second.ids(0), warningsOf(second)]).toEqual([[], ''])
    expect(await start(withoutLedger(first)).ids(0)).toEqual([])
  })

  test('a dropped or added partition repeats nothing', async () => {
    const parts = scene.either(
      `(id); CREATE TABLE $t_a PARTITION OF $t FOR VALUES FROM (0) TO (3); CREATE TABLE $t_b PARTITION OF $t FOR VALUES FROM (3) TO (6)`,
      '(id) (PARTITION a VALUES LESS THAN (3), PARTITION b VALUES LESS THAN (6))',
    )
    const { sql, insertOf, start } = await tableOf('incrementing', [1, 2, 3], `PARTITION BY RANGE ${parts}`)
    const keys = { 'table.types': 'TABLE,PARTITIONED TABLE' }
    const first = start([], keys)
    await first.rows(3)
    await first.stop()
    await sql(
      scene.either(
        'DROP TABLE $t_a; CREATE TABLE $t_c PARTITION OF $t FOR VALUES FROM (6) TO (9)',
        'ALTER TABLE $t DROP PARTITION a; ALTER TABLE $t ADD PARTITION (PARTITION c VALUES LESS THAN (9))',
      ),
    )
    await sql(insertOf([7]))
    expect(await start(first.positions(), keys).ids(1)).toEqual([7])
  })

  test('columns of any type can be summed up', async () => {
    const [columns, values] = scene.either(
      ['a json, b point, c xml, d bytea, e text COLLATE "C"', "'{}', '(1,2)', '<a/>', 'x', 'é'"],
      [
        'a JSON, b POINT, c TEXT COLLATE latin1_german1_ci, d BLOB, e TEXT COLLATE utf8mb4_bin',
        "'{}', POINT(1, 2), 'é', X'ff', 'é'",
      ],
    )
    await scene.sql(`CREATE TABLE summed (id SERIAL, ${columns}); INSERT INTO summed VALUES (1, ${values})`)
    const first = scene.source({ 'table.whitelist': 'summed' })
    await first.rows(1)
    await first.stop()
    await scene.sql(REWRITE().replace('$t', 'summed'))
    expect(await scene.source({ 'table.whitelist': 'summed' }, first.positions()).ids(0)).toEqual([])
  })
}
