/** Records what Streams, Connect and the console store, each beside one broker. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { alterPasswords, salted } from '../../../client/admin/users.ts'
import { alterGroupOffsets, Cluster, deleteRecords } from '../../../client/api.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { addSilence } from '../../../console/api/alerts.ts'
import { listAudit, logIn } from '../../../console/api/session.ts'
import { HistoryStore } from '../../../console/history/store.ts'
import { Task } from '../../connect/connectors/postgres/task.ts'
import { postgres } from '../../setup/postgres.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { startBroker } from '../../support/start-broker.ts'
import { waitUntil } from '../../support/wait-until.ts'
import {
  CHART,
  countWords,
  untilReported,
  untilWarned,
  withBroker,
  withConsole,
  withWorker,
} from '../stored/applications.ts'
import { withDatabase } from '../stored/capture.ts'
import { runShop, SHOP_PARTITIONS } from '../stored/shop.ts'
import { keep, PLACE, write } from './output.ts'

export async function recordStreams(): Promise<void> {
  const counts = await withBroker(PLACE, async (scene) => {
    await scene.client.createTopic('words', { replicationFactor: 1 })
    return countWords(scene, ['to', 'be', 'or', 'not', 'to', 'be'])
  })
  keep('streams', { counts })
}

/** The letter e waits for its turn. The letter c comes after it in the repartition topic, and is done. */
export async function recordShop(): Promise<void> {
  await withBroker(PLACE, async (scene) => {
    for (const [topic, partitions] of Object.entries(SHOP_PARTITIONS))
      await scene.client.createTopic(topic, {
        partitions,
        replicationFactor: 1,
        configs: { 'retention.ms': '-1' },
      })
    const results = { buyer: 'Ann', recent: 2, pages: 'xy', word: 'ab' }
    const records = [
      ['customers', 'c1', 'Ann', 1],
      ['orders', 'o1', 'c1', 2],
      ['visits', 'ann', 'x', 1000],
      ['visits', 'ann', 'y', 1010],
      ['letters', '', 'a', 1],
      ['letters', '', 'e', 5],
      ['letters', '', 'b', 2, 1],
    ] as const
    await runShop(
      scene,
      { records, results },
      { records: [['letters', '', 'c', 3, 1]], results: { ...results, word: 'abc' } },
    )
  })
  keep('streams-shop', {})
}

/** The offsets of a snapshot that has read one table, and a part of the next. */
export async function recordCapture(): Promise<void> {
  const programs = await postgres.find()
  if (!programs.available) throw new Error(programs.missing)
  await withDatabase(programs.value, async (properties) => {
    const task = new Task(properties)
    await task.until(() => task.positions.some(({ offset }) => offset['after']))
    await task.stop()
    write('capture.json', { events: task.events, positions: task.positions })
  })
}

/** A source has copied in.txt into a topic, and warns that the file was replaced. A sink has copied that topic into out.txt, and is paused. */
export async function recordConnect(): Promise<void> {
  const [lines, output] = ['one\ntwo\n', path.join(PLACE, 'out.txt')]
  writeFileSync(path.join(PLACE, 'in.txt'), 'one\n')
  const warning = 'was cut or replaced'
  writeFileSync(output, '')
  await withBroker(PLACE, (scene) =>
    withWorker(scene, async (worker) => {
      const { rest } = worker
      await scene.client.createTopic('lines', { replicationFactor: 1 })
      await rest.put('source', { 'connector.class': 'FileStreamSource', file: 'in.txt', topic: 'lines' })
      await rest.put('sink', { 'connector.class': 'FileStreamSink', file: 'out.txt', topics: 'lines' })
      await waitUntil(() => readFileSync(output, 'utf8') !== '', 'the sink has a line')
      await rest.call('PUT', '/connectors/source/pause')
      await rest.until('source', 'PAUSED')
      writeFileSync(path.join(PLACE, 'in.txt'), 'two\n')
      await rest.call('PUT', '/connectors/source/resume')
      await untilWarned(worker, warning)
      await waitUntil(() => readFileSync(output, 'utf8') === lines, 'the sink has the lines')
      await rest.call('PUT', '/connectors/sink/pause')
      await rest.until('sink', 'PAUSED')
    }),
  )
  keep('connect', { warning })
}

/** A silence, a used link, the audit log, and one minute of a chart. */
export async function recordConsole(): Promise<void> {
  const seen = await withBroker(PLACE, (scene) =>
    withConsole(scene, async (page) => {
      const [usedLink, unusedLink] = [page.token('link', 'ann@desk'), page.token('link', 'bob@desk')]
      await page.visitor().call(logIn, { link: usedLink })
      const silence = await page.call(addSilence, { forMs: 3_600_000, reason: 'new disks' })
      return { usedLink, unusedLink, silence, audit: await page.call(listAudit, {}) }
    }),
  )
  const history = new HistoryStore({ clock: systemClock, ...recordingLogger() }, path.join(PLACE, 'console'))
  history.add([[CHART, 4711]])
  await history.stop()
  keep('console', seen)
}

/** A group has missed records. It has gone on since, so only the console's files know that. */
export async function recordConsoleWatch(): Promise<void> {
  const [finding, place] = ['billing may have missed', { topic: 'orders', partition: 0 }]
  await withBroker(PLACE, async (scene) => {
    await scene.client.createTopic('orders', { replicationFactor: 1 })
    await scene.client.write('orders', 0, ['a', 'b', 'c'])
    await alterGroupOffsets(scene.cluster, 'billing', [{ ...place, offset: 0 }])
    await withConsole(scene, async (page) => {
      const file = path.join(PLACE, 'console/watch.json')
      await waitUntil(
        () => existsSync(file) && readFileSync(file, 'utf8').includes('billing'),
        'the group is known',
      )
      await alterGroupOffsets(scene.cluster, 'billing', [{ ...place, offset: 1 }])
      await deleteRecords(scene.cluster, [{ ...place, offset: 3 }])
      await untilReported(page, finding)
    })
    await alterGroupOffsets(scene.cluster, 'billing', [{ ...place, offset: 3 }])
  })
  keep('console-watch', { finding })
}

/** A Kafka user has logged in, and so may do that while no broker answers. */
export async function recordConsoleLogin(): Promise<void> {
  const [user, password] = ['ann', 'made-for-the-sample']
  await using stack = new AsyncDisposableStack()
  const { address } = stack.adopt(
    await startBroker({ overrides: saslSettings() }),
    async (one) => void (await one.stop()),
  )
  const admin = stack.adopt(new Cluster({ bootstrap: address, login: ADMIN }), (one) => one.close())
  await alterPasswords(admin, user, [{ set: await salted('SCRAM-SHA-512', password) }])
  await withConsole(
    { folder: PLACE, address },
    async (page) => {
      await waitUntil(() => page.running.snapshot.current.isComplete, 'the console sees the broker')
      await page.logIn(user, password)
      const file = path.join(PLACE, 'console/known-logins.json')
      await waitUntil(() => existsSync(file), 'the login is stored')
    },
    { secure: ADMIN },
  )
  keep('console-login', { user, password })
}
