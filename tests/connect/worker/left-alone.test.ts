/** What workers do about rivals, slow destinations and trouble that fails no task. */
import { setTimeout as sleep } from 'node:timers/promises'

import {
  alterGroupOffsets,
  Consumer,
  deleteRecords,
  deleteTopics,
  describeGroup,
  listGroupOffsets,
} from '../../../client/api.ts'
import { aborted } from '../../../common/runtime/aborted.ts'
import { defineSink, defineSource } from '../../../connect/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()

test('changes that two workers get at once have the outcome of one after the other', async () => {
  const start = async () => (await scene.worker('distributed', { 'group.id': 'turns' })).rest
  const [a, b] = await Promise.all([start(), start()])
  for (const name of ['one', 'two', 'three']) {
    const config = `/connectors/${name}/config`
    await a.call('POST', '/connectors', {
      name,
      config: { 'connector.class': 'FileStreamSource', topic: 't' },
      initial_state: 'STOPPED',
    })
    await Promise.all([a.call('PATCH', config, '{"x": 1.10}'), b.call('PATCH', config, { y: '2' })])
    expect((await a.call('PATCH', config, {})).body).toMatchObject({ config: { x: '1.10', y: '2' } })
    await Promise.all([a.call('DELETE', `/connectors/${name}`), b.call('PATCH', config, { y: '3' })])
    expect((await a.call('PATCH', config, {})).status).toBe(404)
  }
})

test('a copied connector is refused until it has its own slot and publication', async () => {
  const { rest } = await scene.worker('standalone', { 'source.retained.interval.ms': '3600000' })
  const create = async (name: string, more = {}): Promise<string> => {
    const config = {
      'connector.class': 'PostgresConnector',
      'database.hostname': 'db.invalid',
      'database.user': 'app',
      'database.dbname': 'shop',
      'publication.autocreate.mode': 'filtered',
      'topic.prefix': name,
      'table.include.list': `public.${name}`,
      ...more,
    }
    return JSON.stringify(await rest.call('POST', '/connectors', { name, config, initial_state: 'STOPPED' }))
  }
  await create('a')
  expect(await create('b')).toMatch(/400.*connector a has the same slot/)
  expect(await create('b', { 'slot.name': 'b' })).toMatch(/400.*connector a has the same publication/)
  expect(await create('b', { 'slot.name': 'b', 'publication.name': 'b' })).toContain('201')
  expect(JSON.stringify(await rest.call('POST', '/connectors/a/snapshot?table=t'))).toMatch(
    /400.*has not captured a table t/,
  )
})

test('a sink whose whole batch takes longer than a poll may still gets to the end', async () => {
  await scene.produce(
    'slow',
    Array.from({ length: 21 }, (_, n) => String(n)),
  )
  let last: unknown
  const slow = defineSink({
    name: 'Slow',
    write: (records) => sleep(40 * records.length).then(() => void (last = records.at(-1)!.value)),
  })
  const { rest } = await scene.worker(
    'standalone',
    { 'consumer.max.poll.interval.ms': '500', 'consumer.max.poll.records': '20' },
    [slow],
  )
  await rest.put('slow', { 'connector.class': 'Slow', topics: 'slow' })
  await waitUntil(() => last === 20, 'the last record has arrived')
  expect(last).toBe(20)
})

test('a sink hears within its batch that another task has taken over', async () => {
  await scene.produce('taken', ['1'])
  const called = Promise.withResolvers<() => Promise<void>>()
  const holding = defineSink({
    name: 'Holding',
    async write(_, { checkOwner, signal }) {
      called.resolve(checkOwner)
      await aborted(signal)
    },
  })
  await (
    await scene.worker('standalone', {}, [holding])
  ).rest.put('taken', {
    'connector.class': 'Holding',
    topics: 'taken',
    'consumer.override.partition.assignment.strategy': 'org.apache.kafka.clients.consumer.RangeAssignor',
  })
  const checkOwner = await called.promise
  const [groupId, isOwner] = [
    'connect-taken',
    () =>
      checkOwner().then(
        () => true,
        () => false,
      ),
  ]
  expect(await isOwner()).toBe(true)
  const next = new Consumer(scene.cluster, {
    groupId,
    autoCommit: false,
    groupInstanceId: (await describeGroup(scene.cluster, groupId)).members[0]!.instanceId!,
  })
  scene.keep({ stop: () => next.close({ commit: false }) })
  next.subscribe('taken')
  await next.poll()
  await waitUntil(async () => !(await isOwner()), 'the former task knows it')
})

test('dead letters, a stall, a flag and the log of a stopped source show in the status and the metrics', async () => {
  await scene.produce('unwell', ['{', '1'])
  const stuck = defineSink({
    name: 'Stuck',
    async write(_, { flag, signal }) {
      flag('rows', 'Rows are missing.')
      await aborted(signal)
    },
  })
  const holding = defineSource({ name: 'Holding', retainedBytes: async () => 2 ** 31, async *read() {} })
  const { rest } = await scene.worker(
    'standalone',
    { 'task.stalled.warning.ms': '1', 'source.retained.interval.ms': '1' },
    [stuck, holding],
  )
  await rest.call('POST', '/connectors', {
    name: 'held',
    config: { 'connector.class': 'Holding' },
    initial_state: 'STOPPED',
  })
  await rest.put('unwell', {
    'connector.class': 'Stuck',
    topics: 'unwell',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'letters',
  })
  const kinds = /"retains-log".*"drift","text":"Rows are missing.".*"stalled".*"bad-records"/
  await waitUntil(
    async () => kinds.test(JSON.stringify(await rest.call('GET', '/connectors?expand=status'))),
    'all warnings show',
  )
  const metrics = await (await fetch(`${rest.url}metrics`)).text()
  expect(metrics).toContain('kafka_connect_task_dead_letters_total{connector="unwell",task="0"} 1\n')
  expect(metrics).toContain('kafka_connect_source_retained_bytes{connector="held"} 2147483648\n')
})

test('records that were deleted before a sink read them cause a warning, until a user dismisses it', async () => {
  for (const topic of ['overtaken', 'late']) {
    await scene.produce(topic, ['0', '1', '2'])
    await deleteRecords(scene.cluster, [{ topic, partition: 0, offset: 2 }])
  }
  await alterGroupOffsets(scene.cluster, 'connect-copy', [{ topic: 'overtaken', partition: 0, offset: 1 }])
  const copy = defineSink({
    name: 'Copy',
    open: () => ({ needsWholeTopics: true, assigned: async () => [], async write() {} }),
  })
  const { rest } = await scene.worker('standalone', {}, [copy])
  await rest.put('copy', { 'connector.class': 'Copy', topics: 'overtaken,late' })
  const status = async (): Promise<string> => JSON.stringify(await rest.tasks('copy'))
  await waitUntil(
    async () => /(?=.*overtaken-0 has no offset 1)(?=.*late-0 begins at offset 2)/.test(await status()),
    'both warnings show',
  )
  await deleteTopics(scene.cluster, ['late'])
  await waitUntil(async () => (await status()).includes('The topic late was deleted'), 'the deletion shows')
  await rest.call('PUT', '/connectors/copy/pause')
  await rest.until('copy', 'PAUSED')
  expect(await status()).toContain('overtaken-0')
  await rest.call('DELETE', '/connectors/copy/warnings')
  await waitUntil(async () => !(await status()).includes('warnings'), 'the warnings are gone')
})

test('a copy warns of a topic that was deleted while it was stopped', async () => {
  for (const topic of ['doomed', 'spared']) await scene.produce(topic, ['0'])
  const copy = defineSink({ name: 'Copy', open: () => ({ needsWholeTopics: true, async write() {} }) })
  const { rest } = await scene.worker('standalone', {}, [copy])
  await rest.put('absent', { 'connector.class': 'Copy', 'topics.regex': 'doomed|spared' })
  await waitUntil(
    async () => /doomed.*spared/.test(JSON.stringify(await rest.call('GET', '/connectors/absent/topics'))),
    'the sink has read both topics',
  )
  await rest.call('PUT', '/connectors/absent/stop')
  await waitUntil(async () => (await rest.tasks('absent')).length === 0, 'the task has ended')
  await deleteTopics(scene.cluster, ['doomed'])
  await waitUntil(
    async () =>
      (await listGroupOffsets(scene.cluster, 'connect-absent')).every(({ topic }) => topic === 'spared'),
    'the group has lost the offset',
  )
  await rest.call('PUT', '/connectors/absent/resume')
  const status = async (): Promise<string> => JSON.stringify(await rest.tasks('absent'))
  await waitUntil(async () => (await status()).includes('has read doomed before'), 'the warning shows')
  expect(await status()).not.toContain('spared')
})
