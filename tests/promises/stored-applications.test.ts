/** Streams, queues, Connect, the console, the schema registry and the mirror go on with what an earlier release stored. */
import { appendFileSync, readFileSync, rmSync } from 'node:fs'
import path from 'node:path'

import { jest } from '@jest/globals'

import { alterConfigs, Consumer, deleteRecords } from '../../client/api.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { getAlerts } from '../../console/api/alerts.ts'
import { listAudit, logIn } from '../../console/api/session.ts'
import { HistoryStore } from '../../console/history/store.ts'
import { HEALTH_FILE } from '../../diagnosis/console-problems.ts'
import { freePorts } from '../support/free-ports.ts'
import { ADMIN } from '../support/logins.ts'
import { Queue, valuesOf } from '../support/queue.ts'
import { recordingLogger } from '../support/recording-logger.ts'
import { fixed } from '../support/registry.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { waitUntil } from '../support/wait-until.ts'
import {
  CHANGELOGS,
  CHART,
  countWords,
  type Scene,
  untilReported,
  untilWarned,
  withBroker,
  withConsole,
  withRegistry,
  withWorker,
} from './stored/applications.ts'
import { goBackTo } from './stored/clock.ts'
import { withTwoClusters } from './stored/mirror.ts'
import { releasesWith, unpackSample } from './stored/samples.ts'
import { runShop } from './stored/shop.ts'

const newPath = tempFolder()
jest.setTimeout(120_000)

describe.each(releasesWith('streams'))('a Streams application of release %s counts on', (release) => {
  const COUNTS = { to: [3, 3], or: [2, 2], new: [1, 1] }

  function countAfter(lose: (scene: Scene) => unknown): Promise<object> {
    const folder = newPath('streams')
    unpackSample(release, 'streams', folder)
    return withBroker(folder, async (scene) => {
      await lose(scene)
      return countWords(scene, Object.keys(COUNTS))
    })
  }

  test('with only its changelogs', async () => {
    const counts = await countAfter(({ folder }) => rmSync(path.join(folder, 'state'), { recursive: true }))
    expect(counts).toEqual(COUNTS)
  })

  test('with only its state file', async () => {
    const counts = await countAfter(async ({ cluster }) => {
      const changes = [{ name: 'cleanup.policy', operation: 'set', value: 'compact,delete' } as const]
      await alterConfigs(
        cluster,
        CHANGELOGS.map((name) => ({ type: 'topic', name, changes })),
      )
      // A transaction's last marker stays, because the file's offset lies before it.
      const ends = CHANGELOGS.map((topic) => ({ topic, partition: 0, offset: 0 }))
      const consumer = new Consumer(cluster, { readCommitted: false })
      consumer.assign(ends)
      await waitUntil(async () => {
        for (const { topic, offset } of await consumer.poll({ timeoutMs: 100 }))
          ends[CHANGELOGS.indexOf(topic)]!.offset = offset + 1
        return ends.every((end) => consumer.lag(end) === 0)
      }, 'the changelogs are read')
      await consumer.close()
      const areEmpty = async (): Promise<boolean> =>
        (await deleteRecords(cluster, ends)).every(({ error }) => !error)
      await waitUntil(areEmpty, 'the changelogs are empty')
    })
    expect(counts).toEqual(COUNTS)
  })
})

describe.each(releasesWith('streams-shop'))(
  'the joins, windows and waiting records of release %s go on',
  (release) => {
    test.each(['with', 'without'])('%s the state files', async (files) => {
      const folder = newPath('shop')
      unpackSample(release, 'streams-shop', folder)
      if (files === 'without') rmSync(path.join(folder, 'state'), { recursive: true })
      const records = [
        ['customers', 'c1', 'Anna', 3],
        ['visits', 'ann', 'z', 1020],
        ['letters', '', 'd', 4, 1],
        ['letters', '', 'f', 6, 1],
      ] as const
      const results = { buyer: 'Anna', recent: 3, pages: 'xyz', word: 'abcde' }
      await expect(
        withBroker(folder, (scene) => runShop(scene, { records, results })),
      ).resolves.toBeUndefined()
    })
  },
)

test('a queue goes on after a rollback to 0.5, which had no queues', async () => {
  const folder = newPath('queue')
  unpackSample('0.5.0', 'queue-rolled-back', folder)
  const taken = await withBroker(folder, ({ cluster }) => new Queue(cluster, 'jobs').take(2))
  expect(valuesOf(taken)).toEqual(['waits', 'new'])
})

test.each(releasesWith('connect'))(
  'the connectors of release %s keep their state, and go on at their offsets',
  async (release) => {
    const folder = newPath('connect')
    const { warning } = unpackSample(release, 'connect', folder) as { warning?: string }
    appendFileSync(path.join(folder, 'in.txt'), 'three\n')
    const output = (): string => readFileSync(path.join(folder, 'out.txt'), 'utf8')
    await withBroker(folder, (scene) =>
      withWorker(scene, async (worker) => {
        const { rest } = worker
        await rest.until('sink', 'PAUSED')
        await rest.call('PUT', '/connectors/sink/resume')
        await waitUntil(() => output().endsWith('three\n'), 'the sink has the new line', 60_000)
        if (warning !== undefined) await untilWarned(worker, warning)
      }),
    )
    expect(output()).toBe('one\ntwo\nthree\n')
  },
)

test.each(releasesWith('console'))(
  'a console keeps the silences, used links, audit log and charts of release %s',
  async (release) => {
    const folder = newPath('console')
    const sample = unpackSample(release, 'console', folder) as {
      usedLink: string
      unusedLink: string
      silence: object
      audit: object[]
    }
    await withBroker(folder, (scene) =>
      withConsole(scene, async (page) => {
        expect((await page.call(getAlerts, {})).silences).toEqual([sample.silence])
        expect(await page.call(listAudit, {})).toEqual(expect.arrayContaining(sample.audit))
        await page.visitor().call(logIn, { link: sample.unusedLink })
        await expect(page.visitor().call(logIn, { link: sample.usedLink })).rejects.toThrow('link')
      }),
    )
    // A chart does not show the present moment yet.
    goBackTo(Date.now() + 60_000)
    const history = new HistoryStore(
      { clock: systemClock, ...recordingLogger() },
      path.join(folder, 'console'),
    )
    const { values } = await history.read([{ keys: [CHART], combine: 'sum' }], 3_600_000)
    await history.stop()
    expect(values[0]).toContain(4711)
  },
)

test.each(releasesWith('console-watch'))(
  'a console still knows the missed records that release %s has seen',
  async (release) => {
    const folder = newPath('watch')
    const { finding } = unpackSample(release, 'console-watch', folder) as { finding: string }
    rmSync(path.join(folder, 'console', HEALTH_FILE))
    const watching = withBroker(folder, (scene) => withConsole(scene, (page) => untilReported(page, finding)))
    await expect(watching).resolves.toBeUndefined()
  },
)

test.each(releasesWith('console-login'))(
  'a visitor of release %s logs in while no broker answers',
  async (release) => {
    const folder = newPath('login')
    const { user, password } = unpackSample(release, 'console-login', folder) as {
      user: string
      password: string
    }
    await withConsole(
      { folder, address: `127.0.0.1:${await freePorts(1)}` },
      async (page) => {
        expect(JSON.stringify(await page.logIn(user, password))).toContain(`"${user}"`)
        await expect(page.visitor().logIn(user, 'wrong')).rejects.toThrow(/password|broker/)
      },
      { secure: ADMIN },
    )
  },
)

test.each(releasesWith('schemas'))(
  'a registry keeps the ids and settings of release %s, and gives no id twice',
  async (release) => {
    const folder = newPath('schemas')
    const { schemas, highestId, answers } = unpackSample(release, 'schemas', folder) as {
      schemas: { subject: string; schema: string; more: object; id: number }[]
      highestId: number
      answers: Record<string, object>
    }
    await withBroker(folder, (scene) =>
      withRegistry(scene, async (registry) => {
        for (const { subject, schema, more, id } of schemas)
          expect(await registry.register(subject, schema, more)).toBe(id)
        for (const [question, answer] of Object.entries(answers))
          expect((await registry.ask(`GET /${question}`)).body).toMatchObject(answer)
        await expect(registry.register('id', fixed(9))).rejects.toThrow('409')
        expect(await registry.register('free', fixed(9))).toBeGreaterThan(highestId)
      }),
    )
  },
)

test.each(releasesWith('mirror'))(
  'a mirror goes on with the copy of release %s, up to the cut-over',
  async (release) => {
    const folder = newPath('mirror')
    unpackSample(release, 'mirror', folder)
    await withTwoClusters(folder, async (two) => {
      const { source, target } = two
      expect(await target.bounds('orders')).toEqual([0, 2])
      await source.commit('shop', 'orders', 4)
      two.start()
      await two.copied('orders')
      await two.until((status) => JSON.stringify(status).includes('864000000'))
      expect(await target.settings('orders')).toMatchObject({ 'retention.ms': '-1' })
      await target.write('moved', 'here')
      expect(await target.read('paused')).toEqual(['0 a'])
      await two.run('resume', { topics: ['paused'] })
      await two.copied('paused')
      expect((await two.run('verify')).problems).toEqual([])
      expect(await two.run('cut-over')).toMatchObject({ isDone: true, problems: [] })
      await target.write('orders', 'here')
      expect(await target.read('orders')).toEqual(['0 a', '1 b', '3 c', '4 here'])
      expect(await target.offsetOf('shop')).toBe(4)
    })
  },
)
