/** Rows flow from a table through Kafka into another table, while each process on their way is killed. */
import { mkdirSync } from 'node:fs'

import { alterGroupOffsets, describeGroup } from '../../../../client/admin/groups.ts'
import { createTopics, deleteTopics } from '../../../../client/api.ts'
import { Cluster } from '../../../../client/cluster.ts'
import { Producer } from '../../../../client/producer/producer.ts'
import { mariadb } from '../../../setup/mariadb.ts'
import { postgres } from '../../../setup/postgres.ts'
import { startMariadb } from '../../../support/mariadb.ts'
import { startPostgres } from '../../../support/postgres.ts'
import { describeWith } from '../../../support/requires.ts'
import { startBroker } from '../../../support/start-broker.ts'
import { tempFolder } from '../../../support/temp-folder.ts'
import { waitUntil } from '../../../support/wait-until.ts'
import { startWorkerProcess, type WorkerProcess } from '../../support/worker-process.ts'
import { Scene } from './scene.ts'

const ROWS_PER_KILL = 25_000
const newPath = tempFolder()

function crashCases(scene: Scene, mode: string): void {
  let worker: WorkerProcess
  let cluster: Cluster
  let startWorker: () => Promise<void>
  const reach = (table: string, rows: number): Promise<void> =>
    waitUntil(
      async () => Number(await scene.sql(`SELECT COUNT(DISTINCT id) FROM ${table}`)) >= rows,
      `${table} has ${rows} rows`,
      90_000,
    ).catch((cause: unknown) => {
      throw new Error(worker.output().slice(-4000), { cause })
    })
  const sink = () => ({ ...scene.login(), 'connector.class': 'JdbcSinkConnector' })

  beforeEach(async () => {
    const broker = await startBroker()
    scene.atEnd(() => broker.stop())
    cluster = new Cluster({ bootstrap: [broker.address] })
    scene.atEnd(async () => cluster.close())
    const folder = newPath('worker')
    mkdirSync(folder)
    startWorker = async () => {
      worker = await startWorkerProcess('distributed', folder, {
        'bootstrap.servers': broker.address,
        'scheduled.rebalance.max.delay.ms': '0',
      })
    }
    await startWorker()
    scene.atEnd(() => worker.stop())
  }, 120_000)

  test(`100,000 rows arrive exactly once with mode=${mode}`, async () => {
    await scene.sql(
      'CREATE TABLE orders (id SERIAL PRIMARY KEY, n INT, at TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6)); CREATE TABLE copied (id INT)',
    )
    await createTopics(cluster, [{ name: 'orders', partitions: 3 }])
    await worker.rest.put('in', {
      ...scene.login(),
      'connector.class': 'JdbcSourceConnector',
      mode,
      'table.whitelist': 'orders',
      'timestamp.column.name': 'at',
      'timestamp.granularity': 'micros_logical',
      'poll.interval.ms': '100',
      'batch.max.rows': '100',
    })
    await worker.rest.put('out', {
      ...sink(),
      topics: 'orders',
      'table.name.format': 'copied',
      'auto.evolve': 'true',
      'tasks.max': '2',
      'batch.size': '20',
    })
    const kills = [
      async () => process.kill(worker.pidOf('in')!, 'SIGKILL'),
      async () => process.kill(worker.pidOf('out')!, 'SIGKILL'),
      async () => {
        await scene.server.kill()
        await scene.server.start()
        scene.sql = await scene.session()
      },
      () => worker.stop('SIGKILL').then(startWorker),
    ]
    for (const [round, kill] of kills.entries()) {
      await scene.sql(
        `INSERT INTO orders (n) SELECT * FROM ${scene.either(`generate_series(1, ${ROWS_PER_KILL})`, `seq_1_to_${ROWS_PER_KILL}`)}`,
      )
      await reach('copied', round * ROWS_PER_KILL + 1)
      await kill()
    }
    // This row can come only through the new worker.
    await scene.sql('INSERT INTO orders (n) VALUES (0)')
    await reach('copied', 100_001)
    await worker.stop()
    expect(
      await scene.sql('SELECT COUNT(*), COUNT(DISTINCT id) FROM copied JOIN orders USING (id, n)'),
    ).toEqual(['100001,100001'])
    expect(worker.output()).not.toContain(scene.server.password)
  }, 400_000)

  test("a sink repeats nothing after a time without exactly.once, and follows a reset of its group's offsets", async () => {
    await scene.sql('CREATE TABLE mixed (id INT)')
    await createTopics(cluster, [{ name: 'mixed' }])
    const producer = new Producer(cluster)
    scene.atEnd(() => producer.close())
    const keys = { ...sink(), topics: 'mixed' }
    const runUntil = async (id: number, more = {}): Promise<void> => {
      await producer.send({ topic: 'mixed', value: JSON.stringify({ id }) })
      await worker.rest.put('mixed', { ...keys, ...more })
      await worker.rest.call('PUT', '/connectors/mixed/resume')
      await reach('mixed', id)
      await worker.rest.call('PUT', '/connectors/mixed/stop')
      await waitUntil(
        async () => (await describeGroup(cluster, 'connect-mixed')).members.length === 0,
        'the task has left its group',
      )
    }
    await runUntil(1)
    // A worker of version 0.6 runs the sink like this after a rollback.
    await runUntil(2, { 'exactly.once': 'false' })
    await runUntil(3)
    await alterGroupOffsets(cluster, 'connect-mixed', [{ topic: 'mixed', partition: 0, offset: 2 }])
    await runUntil(4)
    expect(await scene.sql('SELECT id FROM mixed ORDER BY id')).toEqual(['1', '2', '3', '3', '4'])
  }, 200_000)

  test('a sink reads all of a topic that was made again, and reads it anew after a reset', async () => {
    await scene.sql('CREATE TABLE remade (id INT)')
    const fill = async (ids: readonly unknown[]): Promise<void> => {
      await createTopics(cluster, [{ name: 'remade' }])
      const producer = new Producer(cluster)
      await producer.sendAll(ids.map((id) => ({ topic: 'remade', value: JSON.stringify({ id }) })))
      await producer.close()
    }
    const whileStopped = async (work: () => Promise<unknown>): Promise<void> => {
      await worker.rest.call('PUT', '/connectors/again/stop')
      await worker.rest.until('again')
      await work()
      await worker.rest.call('PUT', '/connectors/again/resume')
    }
    await fill([1, 'bad', 2])
    await worker.rest.put('again', {
      ...sink(),
      topics: 'remade',
      'errors.tolerance': 'all',
      'errors.deadletterqueue.topic.name': 'dead',
    })
    await reach('remade', 2)
    await whileStopped(() => deleteTopics(cluster, ['remade']).then(() => fill([3, 4, 5, 6])))
    await reach('remade', 6)
    await scene.sql('DELETE FROM remade')
    await whileStopped(async () =>
      expect(await worker.rest.call('DELETE', '/connectors/again/offsets')).toMatchObject({ status: 200 }),
    )
    await reach('remade', 4)
  }, 200_000)
}

await describeWith(postgres, 'Postgres', (programs) =>
  crashCases(new Scene(() => startPostgres(programs)), 'timestamp+incrementing'),
)
await describeWith(mariadb, 'MariaDB', (programs) =>
  crashCases(new Scene(() => startMariadb(programs)), 'incrementing'),
)
