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

describe('offsets that list no stores', () => {
  /** Java's form of a partition's time. */
  const metadata = 'AgAAAAAAAAAH'
  const namesOf = async (id: string) =>
    (await listTopics(cluster)).flatMap(({ name }) => (name.startsWith(`${id}-`) ? name : []))
  async function application(id: string, stores: string[], metadata = ''): Promise<void> {
    await createTopics(
      cluster,
      stores.map((store) => ({ name: `${id}-${store}-changelog` })),
    )
    await alterGroupOffsets(cluster, id, [{ topic: 'orders', partition: 0, offset: 5, metadata }])
  }

  test("Java's stores may have dashes in their names", async () => {
    await application('java', ['word-counts', 'KSTREAM-REDUCE-STATE-STORE-0000000001'], metadata)
    expect(await reset('java --input-topics orders')).toMatchObject({ code: 0 })
    expect(await namesOf('java')).toEqual([])
  })

  test.each([
    ['twin', ['counts', 'v2-counts', 'v2-sums'], metadata],
    ['repeated', ['v2-counts', 'v2-sums'], ''],
  ])('a %s reset stops for topics that may be of another application', async (id, stores, metadata) => {
    await application(id, stores, metadata)
    const line = `${id} --input-topics orders`
    const { code, stderr } = await reset(line)
    expect(code).toBe(1)
    expect(await listGroupOffsets(cluster, id)).toMatchObject([{ offset: 5 }])
    const [without, all] = stderr.match(/--internal-topics \S+/g)!
    expect(await reset(`${line} ${without}`)).toMatchObject({ code: 0 })
    expect((await namesOf(id)).sort()).toEqual([`${id}-v2-counts-changelog`, `${id}-v2-sums-changelog`])
    await createTopics(cluster, [{ name: `${id}-counts-changelog` }])
    expect(await reset(`${line} ${all}`)).toMatchObject({ code: 0 })
    expect(String(await namesOf(id))).not.toContain('v2')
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
