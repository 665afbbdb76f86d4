/** What kafka-streams-application-reset protects, and Kafka's tool does not. */
import {
  alterGroupOffsets,
  Cluster,
  createTopics,
  describeGroup,
  listGroupOffsets,
  listTopics,
  removeGroupMembers,
} from '../../../client/api.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { type Output, runOurs } from '../harness/in-process.ts'
import { commit, joinClassic } from '../harness/scenes.ts'

let broker: BrokerProcess
let cluster: Cluster

const reset = (line: string): Promise<Output> =>
  runOurs(`kafka-streams-application-reset --bootstrap-server ${broker.address} --application-id ${line}`)

beforeAll(async () => {
  broker = await startBroker({ overrides: { 'group.initial.rebalance.delay.ms': '0' } })
  cluster = new Cluster({ bootstrap: [broker.address] })
  const names = ['orders', 'shop-counts-changelog', 'shop-v2-changelog', 'shop-v2-counts-changelog']
  await createTopics(
    cluster,
    names.map((name) => ({ name })),
  )
})
afterAll(async () => {
  cluster.close()
  await broker.stop()
})

test('a reset empties the metadata of offsets, and keeps the topics of an application with a longer id', async () => {
  await commit(cluster, 'shop-v2', 'orders', [0])
  await alterGroupOffsets(cluster, 'shop', [{ topic: 'orders', partition: 0, offset: 5, metadata: 'time' }])
  const stderr = expect.stringContaining(
    'shop-v2-counts-changelog stays, because its name also fits the group shop-v2.',
  )

  expect(await reset('shop --input-topics orders --internal-topics shop-v2-counts-changelog')).toMatchObject({
    code: 1,
    stderr,
  })
  expect(await listGroupOffsets(cluster, 'shop')).toMatchObject([{ offset: 5 }])

  const done = await reset('shop --input-topics orders')
  expect(done).toMatchObject({ code: 0, stderr })
  expect(await listGroupOffsets(cluster, 'shop')).toMatchObject([{ offset: 0, metadata: '' }])
  const names = (await listTopics(cluster)).map(({ name }) => name)
  expect(names.filter((name) => name.startsWith('shop'))).toEqual(['shop-v2-counts-changelog'])

  const [, topic, command] = /The topic (\S+) stays.* with (kafka-topics --delete)/.exec(done.stderr)!
  expect((await runOurs(`${command} --bootstrap-server ${broker.address} --topic ${topic}`)).code).toBe(0)
  expect(await reset('shop --input-topics orders')).toMatchObject({
    code: 0,
    stderr: expect.not.stringContaining('stays'),
  })
})

test('--force removes no member in a dry run', async () => {
  await joinClassic(cluster, 'busy', { assignment: {} })
  expect(await reset('busy --force --dry-run')).toMatchObject({ code: 0 })
  expect((await describeGroup(cluster, 'busy')).members).toHaveLength(1)
  await reset('busy --force')
  expect((await describeGroup(cluster, 'busy')).members).toEqual([])
})

test('removeGroupMembers has a result for each member', async () => {
  await joinClassic(cluster, 'static', { assignment: {}, instanceId: 'one' })
  const errorsIn = async (groupId: string): Promise<unknown[]> => {
    const results = await removeGroupMembers(cluster, groupId, [
      { memberId: 'gone' },
      { groupInstanceId: 'one' },
    ])
    return results.map(({ error }) => error?.error)
  }
  expect(await errorsIn('static')).toEqual(['UNKNOWN_MEMBER_ID', undefined])
  expect(await errorsIn('missing')).toEqual(['UNKNOWN_MEMBER_ID', 'UNKNOWN_MEMBER_ID'])
})
