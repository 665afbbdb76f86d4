import { mariadb } from '../../../setup/mariadb.ts'
import { testAuthority } from '../../../support/certificates.ts'
import { startMariadb } from '../../../support/mariadb.ts'
import { describeWith } from '../../../support/requires.ts'
import { connectionCases } from './connection-cases.ts'
import { lateRowCases } from './late-row-cases.ts'
import { recordsOf, Scene, settingsIn, TOLERANT } from './scene.ts'
import { sinkCases } from './sink-cases.ts'
import { sourceCases } from './source-cases.ts'
import { typeCases } from './type-cases.ts'

const tls = await (await testAuthority()).issue('database', { addresses: ['127.0.0.1'] })

await describeWith(mariadb, 'JDBC with MariaDB', (programs) => {
  const scene = new Scene(() => startMariadb(programs, { tls }))
  sourceCases(scene)
  lateRowCases(scene)
  sinkCases(scene)
  connectionCases(scene, tls)
  typeCases(scene, [
    ['BOOLEAN', 'true', 'int8', 1],
    ['BIT', '1', 'int8', 1],
    ['BIT(16)', '258', 'bytes', Buffer.of(1, 2)],
    ['TINYINT UNSIGNED', '255', 'int16', 255],
    ['INT UNSIGNED', '4294967295', 'int64', 2 ** 32 - 1],
    ['BLOB', "X'00ff'", 'bytes', Buffer.of(0, 255)],
    ['TEXT CHARACTER SET latin1', "'é'", 'string', 'é'],
    ["ENUM('a', 'b')", "'b'", 'string', 'b'],
    ["SET('a', 'b')", "'a,b'", 'string', 'a,b'],
    ['DATETIME(3)', "'2024-07-01 12:00:00.123'", 'Timestamp', new Date('2024-07-01T16:00:00.123Z')],
    ['TIMESTAMP(3) NULL', "'2024-07-01 12:00:00.123'", 'Timestamp', new Date('2024-07-01T12:00:00.123Z')],
    ['YEAR', '2024', 'Date', new Date('2024-01-01')],
    ['DATETIME', "'0000-00-00'", 'Timestamp', null],
  ])

  test('a source without the right PROCESS stops, and reads after either advice', async () => {
    await scene.sql('CREATE TABLE blind (id SERIAL); INSERT INTO blind VALUES (1)')
    const keys = await scene.reader('blind')
    const message = await scene
      .source(keys)
      .ids(1)
      .then(String, (error: Error) => error.message)
    expect(await scene.source({ ...keys, ...settingsIn(message) }).ids(1)).toEqual([1])
    await scene.sql(/GRANT PROCESS.*/.exec(message)![0])
    expect(await scene.source(keys).ids(1)).toEqual([1])
  })

  test("a TIMESTAMP follows the URL's zone, and a zone that does not fit stops the task", async () => {
    await scene.sql('CREATE TABLE zoned (id SERIAL, at TIMESTAMP NULL)')
    const [east, at] = ["sessionVariables=time_zone='%2B08:00'", new Date('2026-01-01T00:00:00Z')]
    const login = scene.login(`${east}&serverTimezone=Asia/Shanghai`)
    await (await scene.sink(login)).write(recordsOf('zoned', [{ at }]))
    expect(await scene.sql('SELECT UNIX_TIMESTAMP(at) FROM zoned')).toEqual([String(at.getTime() / 1000)])
    const table = {
      'table.whitelist': 'zoned',
      'timestamp.granularity': '',
      'wait.for.transactions': 'false',
    }
    expect(await scene.source({ ...login, ...table }).rows(1)).toEqual([{ id: 1, at }])
    const ofUtc = scene.source({ ...table, 'db.timezone': 'Asia/Tokyo' })
    expect(await ofUtc.rows(1)).toEqual([{ id: 1, at }])
    const advice = /The server is at UTC\+8.* serverTimezone=Asia\/Shanghai/
    expect(await scene.source({ ...scene.login(east), ...table }).failure()).toMatch(advice)
    const sink = await scene.sink({ ...scene.login(east), ...TOLERANT })
    await expect(sink.write(recordsOf('zoned', [{ at }]))).rejects.toThrow(advice)
  })

  test('a source stops at a read-only server, and reads after the advice', async () => {
    await scene.sql('CREATE TABLE replicated (id SERIAL); INSERT INTO replicated VALUES (1)')
    await scene.sql('SET GLOBAL read_only = ON')
    scene.atEnd(() => scene.sql('SET GLOBAL read_only = OFF'))
    const keys = { 'table.whitelist': 'replicated' }
    const message = await scene.source(keys).failure()
    expect(await scene.source({ ...keys, ...settingsIn(message) }).ids(1)).toEqual([1])
  })

  test('a table without transactions gets no row twice, and cannot have exactly.once', async () => {
    await scene.sql('CREATE TABLE old (id INT) ENGINE=MyISAM')
    const records = recordsOf('old', [{ id: 1 }, { id: 'bad' }, { id: 2 }])
    await (await scene.sink(TOLERANT)).write(records)
    await expect((await scene.sink({ 'exactly.once': 'true' })).write(records)).rejects.toThrow(
      'ENGINE=InnoDB',
    )
    expect(await scene.sql('SELECT id FROM old')).toEqual(['1', '2'])
  })
})
