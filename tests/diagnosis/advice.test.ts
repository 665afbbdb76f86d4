/** Runs the Kafka commands of findings and refusals with our tools, on real brokers. tests/cluster/bit-rot does so for damaged records. */
import { listGroupOffsets } from '../../client/admin/groups.ts'
import { alterQuotas } from '../../client/admin/quotas.ts'
import { Cluster } from '../../client/cluster.ts'
import { findingsOf } from '../../diagnosis/findings.ts'
import { type GroupFacts, groupProblems } from '../../diagnosis/group-problems.ts'
import { PROBLEM_KINDS, type Problem } from '../../diagnosis/known-problems.ts'
import { quotaProblems } from '../../diagnosis/quota-problems.ts'
import { toolOptions } from '../../diagnosis/tool-options.ts'
import { topicProblems } from '../../diagnosis/topic-problems.ts'
import { transactionProblems } from '../../diagnosis/transaction-problems.ts'
import { whyItStays } from '../../provision/membership/remove-node.ts'
import { runOurs } from '../cli/harness/in-process.ts'
import { commit, fill, joinClassic, openTransaction, STILL } from '../cli/harness/scenes.ts'
import { InProcessCluster } from '../support/in-process-cluster.ts'
import { tempFolder } from '../support/temp-folder.ts'
import { topicsOf } from '../support/topics-of.ts'
import { commandsIn } from '../support/type-advice.ts'
import { WireClient } from '../support/wire-client.ts'

const HOUR_MS = 3_600_000
const brokers = new InProcessCluster(tempFolder()('c'), {
  ...STILL,
  'group.initial.rebalance.delay.ms': '0',
  'min.insync.replicas': '1',
  'offsets.topic.num.partitions': '1',
  'offsets.topic.replication.factor': '2',
  'transaction.state.log.num.partitions': '1',
  'transaction.state.log.replication.factor': '2',
})
let bootstrap: string
let cluster: Cluster
let client: WireClient

beforeAll(async () => {
  await brokers.start(1, 2)
  bootstrap = brokers.address(1)
  cluster = new Cluster({ bootstrap })
  client = new WireClient([bootstrap])
  for (const topic of ['orders', 'retry']) {
    await client.createTopic(topic, { replicationFactor: 2 })
    await fill(cluster, topic, [5])
  }
}, 120_000)

afterAll(async () => {
  cluster.close()
  await client.close()
  await brokers.stop()
}, 120_000)

async function type(line: string): Promise<string> {
  const { code, stdout, stderr } = await runOurs(line)
  expect({ line, code, stderr }).toMatchObject({ code: 0 })
  return stdout
}

const obey = ([problem]: readonly Problem[]): Promise<string> => type(commandsIn(problem!)[0]!)
const described = (what: string): Promise<string> =>
  type(`kafka-configs ${toolOptions(bootstrap)} --describe ${what}`)

describe('a group that is stalled in retry', () => {
  async function stalled(id: string, more: Partial<GroupFacts>): Promise<Problem[]> {
    for (const topic of ['orders', 'retry']) await commit(cluster, id, topic, [1])
    const offsets = [
      { topic: 'retry', partition: 0, committed: 1, lag: 4, lagSeconds: 0, stillSinceMs: 0, member: null },
    ]
    const limits = { nowMs: HOUR_MS, behindMs: HOUR_MS, idleMs: HOUR_MS, wasLate: false }
    const group = { id, members: [], offsets, lagRate: 0, ...more }
    return groupProblems(group, { ...limits, toolOptions: toolOptions(bootstrap) })
  }

  test('without members gets its offsets shown', async () => {
    expect(await obey(await stalled('old shop', {}))).toMatch(/old shop +retry +0 +1 +5 +4/)
  })

  test('whose members have other topics loses only its position there', async () => {
    const members = [{ id: 'm', clientId: 'c', host: '' }]
    const problems = await stalled('new shop', { members, assignedTopics: new Set(['orders']) })
    await joinClassic(cluster, 'new shop', { assignment: { orders: [0] } })
    await obey(problems)
    expect(await listGroupOffsets(cluster, 'new shop')).toMatchObject([{ topic: 'orders', offset: 1 }])
    expect(await client.readAll('retry', 0)).toHaveLength(5)
  })
})

test('a topic of commits that retention would delete is compacted again', async () => {
  const name = '__consumer_offsets'
  await commit(cluster, 'kept', 'orders', [2])
  await type(
    `kafka-configs ${toolOptions(bootstrap)} --alter --topic ${name} --add-config cleanup.policy=delete`,
  )
  await obey(topicProblems([{ name, cleanup: 'delete', partitions: [] }], 2, bootstrap))
  expect(await described(`--topic ${name}`)).toMatch(/^ +cleanup.policy=compact /m)
  expect(await listGroupOffsets(cluster, 'kept')).toMatchObject([{ offset: 2 }])
})

test('a quota is shown, and if it blocks clients, only that quota is removed', async () => {
  await alterQuotas(
    cluster,
    { user: 'a b', 'client-id': null },
    { producer_byte_rate: 1, consumer_byte_rate: 7 },
  )
  const entity = [
    ['user', 'a b'],
    ['client-id', null],
  ] as const
  const pausing = (pauseMs: number): Problem[] => {
    const throttle = { key: 'producer_byte_rate', limit: 1, entity, pauseMs, pausesCanary: false }
    const refusal = {
      error: 'THROTTLED',
      api: 'Produce',
      address: '',
      sinceMs: 0,
      mayBeOver: false,
      throttle,
    }
    return quotaProblems([{ refusals: [refusal] }], bootstrap)
  }
  expect(await obey(pausing(1))).toContain('producer_byte_rate=1')
  await obey(pausing(HOUR_MS))
  expect((await obey(pausing(1))).match(/\w+_rate/g)).toEqual(['consumer_byte_rate'])
})

test('an open transaction is shown, by its id and by its partition', async () => {
  const producer = await openTransaction(cluster, 'night job', 'orders', [0])
  const limits = { nowMs: HOUR_MS, toolOptions: toolOptions(bootstrap) }
  const open = { transactionalId: 'night job', startMs: 0, timeoutMs: HOUR_MS, topics: [] }
  expect(await obey(transactionProblems([open], [], limits))).toMatch(/night job.*Ongoing.*orders-0/)
  const hold = { group: 'shop', topic: 'orders', partition: 0 }
  expect(await obey(transactionProblems([], [hold], limits))).toMatch(/\s5\s*$/m)
  await producer.close()
})

test('the commands for another Kafka run', async () => {
  const problems = PROBLEM_KINDS.map((kind) => ({ kind, node: { id: 1, address: '' }, text: '' }))
  const lines = new Set(findingsOf(problems, { kind: 'other', bootstrap }).flatMap(commandsIn))
  const ofTools = [...lines].filter((line) => line.startsWith('kafka-'))
  expect(ofTools.length).toBeGreaterThan(4)
  for (const line of ofTools) await type(line)
})

test("remove-node's election gives up only the records that the dead node alone has", async () => {
  await client.createTopic('behind', { assignment: [[2, 1]] })
  await client.write('behind', 0, ['on both'])
  await client.waitForIsr('behind', 2)
  await brokers.stop(1)
  const ofSecond = new WireClient([brokers.address(2)])
  await ofSecond.write('behind', 0, ['only on 2'])
  await ofSecond.close()
  await brokers.stop(2)
  await brokers.start(1)
  const { topics } = topicsOf({ behind: [[2, 1]], alone: [[2]] })
  const [partition] = topics.get('behind')!.partitions
  Object.assign(partition!, { isr: [2] })
  const [behind, alone] = whyItStays(2, { topics, brokers: new Map() }, [1, 3, 4])
  const [election] = /kafka-leader-election.*/.exec(behind!)!
  await type(election.replace('localhost:9092', bootstrap).replace(/N$/, '0'))
  expect(await client.readAll('behind', 0)).toEqual(['on both'])
  // No election helps a partition without another replica.
  expect(alone).toMatch(/delete the topic with its records$/)
}, 120_000)
