/** A whole console beside a real broker. Its timers are real, and the test sets its time forward. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

import { alterConfigs } from '../../../client/admin/configs.ts'
import { alterGroupOffsets } from '../../../client/admin/groups.ts'
import { createTopics } from '../../../client/admin/topic-changes.ts'
import { Cluster } from '../../../client/cluster.ts'
import { allChecked } from '../../../client/errors.ts'
import { Producer } from '../../../client/producer/producer.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { getAlerts } from '../../../console/api/alerts.ts'
import { getGroup } from '../../../console/api/cluster.ts'
import { HEALTH_FILE, parseHealth } from '../../../diagnosis/console-problems.ts'
import { freePorts } from '../../support/free-ports.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { tempFolder } from '../../support/temp-folder.ts'
import { startTestConsole } from '../../support/test-console.ts'
import { waitUntil } from '../../support/wait-until.ts'

const temp = tempFolder()
const MINUTE_MS = 60_000

async function started(stack: AsyncDisposableStack) {
  const bootstrap = `127.0.0.1:${await freePorts(1)}`
  const brokers = new InProcessCluster(temp('cluster'), {
    listeners: `PLAINTEXT://${bootstrap}`,
    'log.retention.check.interval.ms': '100',
    'log.initial.task.delay.ms': '0',
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': '1',
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
  })
  stack.defer(() => brokers.stop())
  await brokers.start(1)
  const client = stack.adopt(new Cluster({ bootstrap }), (one) => one.close())
  allChecked(
    await createTopics(client, [
      { name: 'orders', assignment: [[1]], configs: { 'retention.ms': '3600000' } },
    ]),
  )
  let skippedMs = 0
  const clock = {
    ...systemClock,
    now: () => Date.now() + skippedMs,
    monotonicMs: () => systemClock.monotonicMs() + skippedMs,
  }
  const stateFolder = temp('state')
  const scene = {
    client,
    page: await startTestConsole({ bootstrap, clock, settings: { stateFolder } }),
    /** Resolves once the console has read the cluster before and after. */
    async skip(ms: number) {
      for (const stepMs of [0, ms]) {
        skippedMs += stepMs
        const { snapshot } = scene.page.running
        const nowMs = clock.now()
        await waitUntil(
          () =>
            snapshot
              .refresh()
              .then(
                () =>
                  snapshot.current.isComplete &&
                  snapshot.current.hasAllGroups === true &&
                  snapshot.current.offsetsMs! > nowMs,
              ),
          'a new snapshot',
        )
      }
    },
    async commit(group: string, offset: number) {
      allChecked(await alterGroupOffsets(client, group, [{ topic: 'orders', partition: 0, offset }]))
    },
    /** Waits until `doctor` would show just these problems of groups. */
    async expectReported(...patterns: RegExp[]) {
      const check = async (): Promise<boolean> => {
        await scene.page.running.snapshot.refresh()
        const { findings } = parseHealth(readFileSync(path.join(stateFolder, HEALTH_FILE), 'utf8'))!.report!
        const own = findings.filter(({ kind }) => /^(?:group-(?!late)|transaction)/.test(kind))
        expect(own.map(({ problem }) => problem)).toEqual(patterns.map((one) => expect.stringMatching(one)))
        return true
      }
      await waitUntil(
        () =>
          systemClock
            .sleep(200)
            .then(check)
            .catch(() => false),
        'the findings',
        40_000,
      ).catch(check)
    },
  }
  stack.defer(() => scene.page.stop())
  await scene.skip(0)
  return scene
}

function records(count: number) {
  return Array.from({ length: count }, () => ({ topic: 'orders', value: 'x' }))
}

test('a warning comes before retention overtakes a group, and the count outlasts its jump and a restart', async () => {
  await using stack = new AsyncDisposableStack()
  const scene = await started(stack)
  await stack.adopt(new Producer(scene.client), (one) => one.close()).sendAll(records(510))
  await scene.commit('billing', 10)
  await scene.commit('wrong', 900_000)
  await scene.skip(50 * MINUTE_MS)
  await scene.expectReported(
    /billing will soon miss records in orders-0/,
    /wrong has committed offset 900000 .* 899490 beyond/,
    /billing is stalled: 500 records/,
  )

  await scene.commit('wrong', 510)
  const changes = [{ name: 'retention.ms', operation: 'set', value: '1' }] as const
  await alterConfigs(scene.client, [{ type: 'topic', name: 'orders', changes }])
  await scene.expectReported(/billing has missed 500 records in orders$/)
  expect((await scene.page.call(getGroup, { id: 'billing' })).partitions).toMatchObject([{ deleted: 500 }])

  await scene.page.restart()
  await scene.commit('billing', 510)
  await scene.expectReported(/billing has missed 500 records in orders$/)
  await scene.skip(5_000)
  const { open, past } = await scene.page.call(getAlerts, {})
  expect([...open, ...past].filter(({ rule }) => rule === 'group-retention')).toMatchObject([
    { severity: 'critical', endedMs: null },
  ])
}, 180_000)

test('an open transaction is named, and its aborted records wait for nobody', async () => {
  await using stack = new AsyncDisposableStack()
  const scene = await started(stack)
  const producer = stack.adopt(
    new Producer(scene.client, { transactionalId: 'payments-7', transactionTimeoutMs: 15 * MINUTE_MS }),
    (one) => one.close(),
  )
  await producer.transaction(() => producer.sendAll(records(3)))
  await scene.commit('billing', 3)
  const aborted = producer.transaction(async () => {
    await producer.sendAll(records(24))
    await scene.skip(10_000)
    await scene.skip(2 * MINUTE_MS)
    await scene.expectReported(
      /^the transaction of payments-7 has been open for \d min in orders, and blocks 1 group \(billing\)$/,
    )
    throw new Error('given up')
  })
  await expect(aborted).rejects.toThrow('given up')
  await scene.skip(2 * MINUTE_MS)
  await scene.expectReported()

  await producer.transaction(() => producer.sendAll(records(5)))
  const { snapshot } = scene.page.running
  await waitUntil(
    () => snapshot.refresh().then(() => snapshot.current.groups.get('billing')!.lag === 32),
    'the marker',
  )
  await scene.skip(10 * MINUTE_MS)
  await scene.expectReported(/billing is stalled: 6 records wait/)
}, 180_000)
