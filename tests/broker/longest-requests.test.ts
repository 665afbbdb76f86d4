/**
 * The longest request that the broker takes, for each array of each API, from a super user and from a user without
 * rights. `npm run soak` sends all of them.
 */
import { AlterClientQuotas } from '../../common/protocol/apis/alter-client-quotas.ts'
import { ApiVersions } from '../../common/protocol/apis/api-versions.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { ShareGroupHeartbeat } from '../../common/protocol/apis/share-group-heartbeat.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { ADMIN, saslSettings } from '../support/logins.ts'
import { FIRST_NAME, longestRequests } from '../support/longest-requests.ts'
import { LONGEST_TURN_MS, longestTurnDuring, REPORTS_TURNS } from '../support/longest-turn.ts'
import { isSoak } from '../support/soak.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { TestClient } from '../support/test-client.ts'
import { servesGroups } from '../support/use-coordinator.ts'
import { waitUntil } from '../support/wait-until.ts'
import { WireClient } from '../support/wire-client.ts'

const GUEST = { ...ADMIN, user: 'guest' }
/** One for each way in which a handler works through a list. */
const IN_EVERY_RUN = new Set([
  'admin: AlterPartitionReassignments topics',
  'admin: AlterConfigs resources.configs',
  'admin: DeleteTopics topicNames',
  'admin: ShareGroupHeartbeat subscribedTopicNames',
  'guest: DescribeTopicPartitions topics',
  'guest: ElectLeaders topicPartitions.partitions',
])
/** These name more partitions of one group than OffsetFetch takes. */
const CLOSED = /^OffsetFetch (topics|topics\.partitionIndexes|groups\.topics)$/

let broker: BrokerProcess
let other: TestClient

beforeAll(async () => {
  broker = await startBroker({
    nodeOptions: REPORTS_TURNS,
    overrides: {
      ...saslSettings({ [GUEST.user]: GUEST.password }),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'group.initial.rebalance.delay.ms': '0',
      'offsets.topic.num.partitions': '1',
    },
  })
  const admin = WireClient.secure([broker.address], { login: ADMIN })
  await admin.createTopic(FIRST_NAME, { replicationFactor: 1 })
  await admin.close()
  other = await TestClient.secure(broker.address, { login: ADMIN })
  await waitUntil(() => servesGroups(other), 'groups are coordinated')
})

afterAll(async () => {
  other.close()
  await broker.stop()
})

async function expectShortTurns(work: () => Promise<unknown>): Promise<void> {
  const longestMs = await longestTurnDuring(broker, async () => {
    await work()
    await other.request(ApiVersions, 0, {})
  })
  expect(longestMs).toBeLessThan(LONGEST_TURN_MS)
  expect(broker.logs.filter(({ level }) => level === 'error')).toEqual([])
}

const cases = longestRequests()
  .flatMap((request) =>
    [ADMIN, GUEST].map((login) => [`${login.user}: ${request.name}`, login, request] as const),
  )
  .filter(([title]) => isSoak || IN_EVERY_RUN.has(title))

test('each case of every run exists', () => {
  expect(cases.map(([title]) => title)).toEqual(expect.arrayContaining([...IN_EVERY_RUN]))
})

test.each(cases)(
  '%s does not block the event loop',
  async (_title, login, { name, api, version, make }) => {
    const client = await TestClient.secure(broker.address, { login })
    await expectShortTurns(async () => {
      client.send(api, version, make())
      const outcome = await client.nextFrame().then(
        () => 'answered',
        () => 'closed',
      )
      expect(outcome).toBe(CLOSED.test(name) ? 'closed' : 'answered')
    })
    client.close()
  },
  300_000,
)

test.each([
  [10_000, 'NONE', null],
  [10_001, 'INVALID_REQUEST', 'the member subscribes to 10001 topics, and the limit is 10000'],
])('a member of a share group with %d topics gets %s', async (count, error, message) => {
  const subscribedTopicNames = Array.from(
    { length: count },
    (_, index) => `name-${(index * 7919) % 1_000_003}`,
  )
  const join = { groupId: `group-of-${count}`, memberId: 'member', memberEpoch: 0, subscribedTopicNames }
  await expectShortTurns(async () => {
    const { errorCode, errorMessage } = await other.request(ShareGroupHeartbeat, 1, join)
    expect([errorName(errorCode), errorMessage]).toEqual([error, message])
  })
})

test('long requests on 60 connections share the turns', async () => {
  const topics = Array.from({ length: 8000 }, (_, index) => ({ name: `missing-${index}` }))
  const clients = await Promise.all(
    Array.from({ length: 60 }, () => TestClient.secure(broker.address, { login: ADMIN })),
  )
  await expectShortTurns(async () => {
    // All requests arrive in one turn.
    broker.signal('SIGSTOP')
    for (const client of clients) client.send(Metadata, 12, { topics, allowAutoTopicCreation: false })
    broker.signal('SIGCONT')
    const frames = await Promise.all(clients.map((client) => client.nextFrame()))
    expect(frames.filter(({ length }) => length > topics.length)).toHaveLength(clients.length)
  })
  for (const client of clients) client.close()
}, 300_000)

test('checking thousands of new topics does not block the event loop', async () => {
  const topics = Array.from({ length: 3000 }, (_, index) => ({
    name: `new-${index}`,
    numPartitions: 1,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }))
  await expectShortTurns(async () => {
    const answer = await other.request(CreateTopics, 4, { topics, validateOnly: true })
    expect(answer.topics.filter(({ errorCode }) => errorCode === 0)).toHaveLength(topics.length)
  })
}, 300_000)

test('many new quotas do not block the event loop', async () => {
  const ops = [{ key: 'producer_byte_rate', value: 1e9, remove: false }]
  const entries = Array.from({ length: isSoak ? 10_000 : 300 }, (_, index) => ({
    entity: [{ entityType: 'client-id', entityName: `client-${index}` }],
    ops,
  }))
  await expectShortTurns(async () => {
    const answer = await other.request(AlterClientQuotas, 1, { entries, validateOnly: false })
    // A busy machine does not commit all of them within the time that the broker gives each.
    const errors = answer.entries.map(({ errorCode }) => errorName(errorCode))
    expect(new Set(errors.filter((error) => error !== 'REQUEST_TIMED_OUT'))).toEqual(new Set(['NONE']))
  })
}, 300_000)
