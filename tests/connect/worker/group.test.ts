import { Consumer, createTopics, Producer } from '../../../client/api.ts'
import { aborted } from '../../../common/runtime/aborted.ts'
import { defineSource } from '../../../connect/api.ts'
import { waitUntil } from '../../support/wait-until.ts'
import { AS_TEXT, WorkerScene } from '../support/worker-scene.ts'

const scene = new WorkerScene()

test('workers share the tasks, move only as many as they must, and never run one twice', async () => {
  const events: string[][] = [[], [], [], []]
  const idle = defineSource({
    name: 'Idle',
    maxTasks: () => 4,
    async *read({ task, signal }) {
      events[task.index]!.push('start')
      await aborted(signal)
      events[task.index]!.push('stop')
      yield []
    },
  })
  const start = () => scene.worker('distributed', { 'group.id': 'sharing' }, [idle])
  const spread = (starts: number, workers: number): Promise<void> =>
    waitUntil(async () => {
      const running = (await first.rest.tasks('idle')).filter(({ state }) => state === 'RUNNING')
      const ids = new Set(running.map(({ worker_id }) => worker_id))
      return (
        running.length === 4 &&
        ids.size === workers &&
        events.flat().filter((one) => one === 'start').length === starts
      )
    }, `${workers} workers have made ${starts} starts`)
  const first = await start()
  await first.rest.put('idle', { 'connector.class': 'Idle', 'tasks.max': '9' })
  await spread(4, 1)
  const second = await start()
  await spread(6, 2)
  await second.rest.call('POST', '/connectors/idle/tasks/0/restart')
  await spread(7, 2)
  await second.stop()
  await spread(9, 1)
  expect(events.map((own) => own.join().replaceAll('start,stop,', ''))).toEqual([
    'start',
    'start',
    'start',
    'start',
  ])
  expect(events[1]).toEqual(['start'])
})

test("a dead task's open transaction holds up neither the next worker nor the next task", async () => {
  const settings = { 'group.id': 'open' }
  const one = defineSource({
    name: 'One',
    async *read({ offsets }) {
      yield { topic: 'resumed', value: offsets.get({}) ?? 'none' }
    },
  })
  await createTopics(scene.cluster, [{ name: 'open-offsets', configs: { 'cleanup.policy': 'compact' } }])
  const dead = new Producer(scene.cluster, { transactionalId: 'open-one-0', transactionTimeoutMs: 600_000 })
  scene.keep({ stop: () => dead.close() })
  await dead.begin()
  await dead.send({ topic: 'open-offsets', key: '["one",{}]', value: '{"at":1}' })
  await (
    await scene.worker('distributed', settings, [one])
  ).rest.put('one', { 'connector.class': 'One', ...AS_TEXT })
  expect(await scene.values('resumed', 1)).toEqual(['none'])
})

test('of two workers that create the same name at once, one wins', async () => {
  const workers = await Promise.all([0, 1].map(() => scene.worker('distributed', { 'group.id': 'racing' })))
  const configs = ['a', 'b'].map((topic) => ({ 'connector.class': 'FileStreamSource', topic }))
  const answers = await Promise.all(
    workers.map(({ rest }, index) =>
      rest.call('POST', '/connectors', { name: 'one', config: configs[index], initial_state: 'STOPPED' }),
    ),
  )
  const winner = answers.findIndex(({ status }) => status === 201)
  expect(answers[1 - winner]!.status).toBe(409)
  expect((await workers[1 - winner]!.rest.call('GET', '/connectors/one/config')).body).toMatchObject(
    configs[winner]!,
  )
})

test.each([
  ['deleting', { name: 'deleting-offsets' }, 'cleanup.policy=delete'],
  ['wide', { name: 'wide-configs', partitions: 2 }, 'has 2 partitions'],
])('a worker refuses a topic that would lose its state (%s)', async (group, topic, words) => {
  await createTopics(scene.cluster, [topic])
  await expect(scene.worker('distributed', { 'group.id': group })).rejects.toThrow(words)
})

test('a worker does not join a group of other members', async () => {
  await scene.produce('any', ['1'])
  const consumer = new Consumer(scene.cluster, { groupId: 'taken', autoCommit: true })
  scene.keep({ stop: () => consumer.close({ commit: false }) })
  consumer.subscribe('any')
  await consumer.poll()
  await expect(
    scene.worker('distributed', { 'group.id': 'taken', 'session.timeout.ms': '500' }),
  ).rejects.toThrow('has Java workers, or consumers')
})
