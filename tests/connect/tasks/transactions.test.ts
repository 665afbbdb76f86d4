/** Distributed workers write exactly once without any setting. Where they cannot, the source stops with advice. */
import { setTimeout as sleep } from 'node:timers/promises'

import { createAcls } from '../../../client/admin/acls.ts'
import { Cluster } from '../../../client/cluster.ts'
import { defineSource } from '../../../connect/api.ts'
import type { Properties } from '../../../connect/plugin/settings.ts'
import { type Grant, toWrite, workerGrants } from '../../../provision/plan/connect-rights.ts'
import { aclsOf } from '../../../provision/users/rights.ts'
import { InProcessCluster } from '../../support/in-process-cluster.ts'
import { ADMIN, saslSettings } from '../../support/logins.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { RestClient } from '../support/rest-client.ts'
import { AS_TEXT, BROKER_SETTINGS, WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()
const DISABLED = { 'exactly.once.source.support': 'disabled' }

const counter = defineSource({
  name: 'Counter',
  maxTasks: () => 2,
  async *read({ connector, task, offsets, signal }) {
    const partition = { task: task.index }
    for (let next = Number(offsets.get(partition)?.['next'] ?? 0); ; next += 1) {
      yield { partition, offset: { next: next + 1 }, topic: connector, value: `${task.index} ${next}` }
      await sleep(20, undefined, { signal })
    }
  },
})
const COUNTER = { 'connector.class': 'Counter', ...AS_TEXT }

async function failureWith(rest: RestClient, name: string, words: string): Promise<string> {
  let trace = ''
  await waitUntil(
    async () => (trace = (await rest.tasks(name))[0]?.trace ?? '').includes(words),
    words,
  ).catch((cause: unknown) => Promise.reject(new Error(trace, { cause })))
  return trace
}

async function storesOffsets(rest: RestClient, name: string): Promise<void> {
  const path = `/connectors/${name}/offsets`
  await waitUntil(
    async () => (await rest.call<{ offsets: unknown[] }>('GET', path)).body.offsets.length > 0,
    `${name} has an offset`,
  )
}

test('workers with and without transactions replace each other one at a time, and each record comes once', async () => {
  const start = (more: Properties) =>
    scene.worker('distributed', { 'group.id': 'rolling', ...more }, [counter])
  const workers = [await start(DISABLED), await start(DISABLED)]
  await workers[0]!.rest.put('rolled', { ...COUNTER, 'tasks.max': '2' })
  let values = await scene.values('rolled', 10)
  for (const more of [{}, {}, DISABLED, DISABLED]) {
    await workers.shift()!.stop()
    workers.push(await start(more))
    values = await scene.values('rolled', (await scene.values('rolled')).length + 30)
  }
  for (const task of ['0', '1']) {
    const own = values.filter((value) => value.startsWith(task))
    expect(own).toEqual(own.map((_, next) => `${task} ${next}`))
  }
}, 120_000)

test('a source without permissions for transactions stops, and works after either advice', async () => {
  const brokers = scene.keep(
    new InProcessCluster(`${scene.folder}/secure`, {
      ...BROKER_SETTINGS,
      ...saslSettings({ worker: 'secret', source: 'secret' }),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    }),
  )
  await brokers.start(1)
  const admin = new Cluster({ bootstrap: brokers.address(1), login: ADMIN })
  scene.keep({ stop: async () => admin.close() })
  const grant = (user: string, grants: Grant[]) => createAcls(admin, aclsOf(user, grants))
  const jaasOf = (user: string): string =>
    `org.apache.kafka.common.security.plain.PlainLoginModule required username="${user}" password="secret";`
  const start = (more: Properties = {}) =>
    scene.worker(
      'distributed',
      {
        'bootstrap.servers': brokers.address(1),
        'group.id': 'etl',
        'security.protocol': 'SASL_PLAINTEXT',
        'sasl.mechanism': 'PLAIN',
        'sasl.jaas.config': jaasOf('worker'),
        'producer.sasl.jaas.config': jaasOf('source'),
        ...more,
      },
      [counter],
    )
  await grant('worker', workerGrants('etl'))
  await grant('source', toWrite('denied*'))

  const lenient = await start(DISABLED)
  await lenient.rest.put('denied-before', COUNTER)
  await storesOffsets(lenient.rest, 'denied-before')
  await lenient.stop()

  const { rest, stop } = await start()
  await rest.put('denied', COUNTER)
  const choice = 'exactly.once.source.support=disabled'
  expect(await failureWith(rest, 'denied', '--operation Write --transactional-id etl- ')).toContain(choice)
  await grant('source', [['write', 'TransactionalId', 'etl-*']])
  expect(await failureWith(rest, 'denied', 'etl-offsets')).toContain(choice)
  await grant('source', [['write', 'Topic', 'etl-offsets']])
  await rest.call('POST', '/connectors/denied/restart?includeTasks=true')
  await storesOffsets(rest, 'denied')
  await stop()
}, 120_000)

test('a producer that cannot share a transaction with the offsets stops its source', async () => {
  const other = scene.keep(new InProcessCluster(`${scene.folder}/other`, BROKER_SETTINGS))
  await other.start(1)
  const { rest, stop } = await scene.worker('distributed', { 'group.id': 'apart' }, [counter])
  await rest.put('away', { ...COUNTER, 'producer.override.bootstrap.servers': other.address(1) })
  await rest.put('hasty', { ...COUNTER, 'producer.override.acks': '1' })
  await rest.put('twice', {
    ...COUNTER,
    'producer.override.bootstrap.servers': `${scene.bootstrap},${scene.bootstrap}`,
  })
  expect(await failureWith(rest, 'away', "the worker's cluster")).toContain('support=disabled')
  expect(await failureWith(rest, 'hasty', 'acks=all')).toContain('support=disabled')
  await storesOffsets(rest, 'twice')
  await stop()
})
