/**
 * The longest request that the broker takes, and one a tenth as long, for each array of each API, from a super user and from a user
 * without rights. The broker first gets the largest groups, and a request about a group goes to each. `npm run soak` sends all of them.
 */
import { cpuSeconds } from '../../bench/process-usage.ts'
import { ConsumerGroupHeartbeat } from '../../common/protocol/apis/consumer-group-heartbeat.ts'
import { JoinGroup } from '../../common/protocol/apis/join-group.ts'
import * as large from '../support/largest-state.ts'
import { AlterClientQuotas } from '../../common/protocol/apis/alter-client-quotas.ts'
import { ApiVersions } from '../../common/protocol/apis/api-versions.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { ListGroups } from '../../common/protocol/apis/list-groups.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { ShareAcknowledge } from '../../common/protocol/apis/share-acknowledge.ts'
import { ShareFetch } from '../../common/protocol/apis/share-fetch.ts'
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
  'admin: ConsumerGroupHeartbeat subscribedTopicNames',
  'admin: JoinGroup protocols',
  'admin: OffsetDelete topics',
  'admin: ShareAcknowledge topics.partitions',
  'admin: ShareFetch topics.partitions',
  'admin: ShareGroupHeartbeat subscribedTopicNames',
  'guest: DescribeTopicPartitions topics',
  'guest: ElectLeaders topicPartitions.partitions',
])
/** These name more partitions of one group than OffsetFetch takes. */
const CLOSED = /^OffsetFetch (topics|topics\.partitionIndexes|groups\.topics)$/

/** With the soak's heap and a million names, V8's own pauses exceed the usual limit (docs/design/event-loop.md). */
const LIMIT_MS = isSoak ? 3 * LONGEST_TURN_MS : LONGEST_TURN_MS
const PARTITIONS = isSoak ? 5000 : 500
const GROUPS: Record<string, (site: large.Site, id: string) => Promise<void>> = {
  'classic, many members': (site, id) =>
    large.classicGroup(site, id, { members: isSoak ? large.MAX_MEMBERS : 500 }),
  'classic, many topics': (site, id) =>
    large.classicGroup(site, id, { members: 5, topics: 9990, protocols: 1 }),
  'classic, too many topics': (site, id) =>
    large.classicGroup(site, id, { members: 1, topics: 85_000, protocols: 1 }),
  'consumer, many members': (site, id) => large.consumerGroup(site, id, isSoak ? large.MAX_MEMBERS : 50),
  'consumer, many topics': (site, id) => large.consumerGroup(site, id, 10),
  'share, many members': (site, id) => large.shareGroup(site, id, 200),
  'share, many topics': (site, id) => large.shareGroup(site, id, 10),
  [FIRST_NAME]: (site, id) => large.offsets(site, id, PARTITIONS),
}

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
      ...large.LONG_SESSIONS,
    },
  })
  const admin = WireClient.secure([broker.address], { login: ADMIN })
  await admin.createTopic(FIRST_NAME, { partitions: PARTITIONS, replicationFactor: 1 })
  await admin.close()
  other = await TestClient.secure(broker.address, { login: ADMIN })
  await waitUntil(() => servesGroups(other), 'groups are coordinated')
}, 300_000)

afterAll(async () => {
  other.close()
  await broker.stop()
})

/** A full garbage collection lengthens whichever turn it meets. Work that can be repeated gets further `tries`, in which a slow handler is slow again. */
async function expectShortTurns(work: () => Promise<unknown>, about = '', tries = 1): Promise<void> {
  const longestMs = await longestTurnDuring(broker, async () => {
    await work()
    await other.request(ApiVersions, 0, {})
  })
  if (longestMs >= LIMIT_MS && tries > 1) return expectShortTurns(work, about, tries - 1)
  expect(longestMs < LIMIT_MS ? '' : `a turn of ${longestMs} ms ${about}`).toBe('')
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

test.each(Object.entries(GROUPS))(
  'the largest group (%s) comes together in short turns',
  async (id, build) => {
    const connect = () => TestClient.secure(broker.address, { login: ADMIN })
    await expectShortTurns(() => build({ client: other, connect, topic: FIRST_NAME }, id))
    expect((await other.request(ListGroups, 0, {})).groups).toContainEqual(
      expect.objectContaining({ groupId: id }),
    )
  },
  600_000,
)

test.each([
  ['classic, many topics', 1, 'NONE'],
  ['classic, too many topics', 1, 'GROUP_ID_NOT_FOUND'],
  ['consumer, many topics', 1, 'INVALID_REQUEST'],
  ['new', 10_001, 'INVALID_REQUEST'],
  ['new', 10_000, 'NONE'],
])('a consumer that joins the group (%s) with %d topics gets %s', async (groupId, topics, error) => {
  await expectShortTurns(async () => {
    const join = large.consumerJoin(groupId, -1, large.names(topics, 'own'))
    expect(errorName((await other.request(ConsumerGroupHeartbeat, 1, join)).errorCode)).toBe(error)
  })
})

test('the log has the reason of such a refusal, which librdkafka does not show', async () => {
  const isLogged = () => broker.logs.some((line) => JSON.stringify(line).includes('and the limit is 10000'))
  await waitUntil(isLogged, 'the refusal is logged')
  expect(broker.logs).toContainEqual(
    expect.objectContaining({ msg: 'request refused', group: 'consumer, many topics' }),
  )
})

test('a share session with the most partitions acknowledges in short turns', async () => {
  const member = { groupId: 'share, many members', memberId: 'm0' }
  const topicId = (await other.request(Metadata, 12, { topics: [{ name: FIRST_NAME }] })).topics[0]!.topicId
  const topicsWith = (length: number, acknowledgementBatches: object[]) => [
    {
      topicId,
      partitions: Array.from({ length }, (_, partitionIndex) => ({ partitionIndex, acknowledgementBatches })),
    },
  ]
  await expectShortTurns(async () => {
    const fetch = {
      ...member,
      shareSessionEpoch: 0,
      maxRecords: 500,
      topics: topicsWith(2000, []),
      forgottenTopicsData: [],
    }
    expect((await other.request(ShareFetch, 1, fetch as never)).responses[0]!.partitions).toHaveLength(2000)
    const topics = topicsWith(2000, [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }])
    const { responses } = await other.request(ShareAcknowledge, 1, {
      ...member,
      shareSessionEpoch: 1,
      topics,
    } as never)
    expect(responses[0]!.partitions).toHaveLength(2000)
    const { errorMessage } = await other.request(ShareFetch, 1, {
      ...fetch,
      topics: topicsWith(2001, []),
    } as never)
    expect(errorMessage).toBe('the request names 2001 partitions, and the limit is 2000')
  })
})

test('a member with more than 32 protocols is refused', async () => {
  const { errorCode } = await other.request(JoinGroup, 5, large.classicJoin('protocols', 0, [], 33))
  expect(errorName(errorCode)).toBe('INVALID_REQUEST')
})

test.each(cases)(
  '%s does not block the event loop',
  async (_title, login, { name, api, version, make }) => {
    const send = async (request: Record<string, unknown>): Promise<string> => {
      const client = await TestClient.secure(broker.address, { login })
      client.send(api, version, request)
      return client
        .nextFrame()
        .then(
          () => 'answered',
          () => 'closed',
        )
        .finally(() => client.close())
    }
    const [tenth, longest] = [make(0.1), make()]
    /** Quadratic work takes a hundred times as long, in each try. Compiling and collecting garbage blur single times. */
    async function expectLinear(groupId: string, tries: number): Promise<void> {
      const before = cpuSeconds(broker.pid)
      await send({ ...tenth, groupId })
      const between = cpuSeconds(broker.pid)
      expect(await send({ ...longest, groupId })).toBe(CLOSED.test(name) ? 'closed' : 'answered')
      const [seconds, limit] = [cpuSeconds(broker.pid) - between, 30 * (between - before) + 0.5]
      if (seconds >= limit && tries > 1) return expectLinear(groupId, tries - 1)
      expect(seconds).toBeLessThan(limit)
    }
    for (const groupId of 'groupId' in longest && login === ADMIN ? Object.keys(GROUPS) : [FIRST_NAME])
      await expectShortTurns(() => expectLinear(groupId, 2), groupId, 3)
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
