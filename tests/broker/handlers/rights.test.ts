/** The rights of users at a real broker. The differential test sends the same table of requests to Apache Kafka. */
import { isDeepStrictEqual } from 'node:util'
import { jest } from '@jest/globals'
import { readGeneration } from '../../../broker/storage/directories/generation-file.ts'
import { nodeFiles } from '../../../broker/storage/files.ts'
import { servedApis } from '../../../broker/handlers/registry.ts'
import { CLUSTER_NAME } from '../../../common/protocol/acl-codes.ts'
import { AlterClientQuotas } from '../../../common/protocol/apis/alter-client-quotas.ts'
import { DeleteTopics } from '../../../common/protocol/apis/delete-topics.ts'
import { DescribeQuorum } from '../../../common/protocol/apis/describe-quorum.ts'
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { errorCode } from '../../../common/protocol/errors.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import {
  EVERY_API,
  FOREIGN,
  namesOf,
  produce,
  READING,
  setUp,
  SHARED_SET_UP,
  subscribe,
} from '../../differential/areas/every-api.ts'
import { allow, createAcls, deleteAcls } from '../../differential/areas/security-requests.ts'
import { ask, by, type Step, untilItShows } from '../../differential/case.ts'
import { ADMIN, connectAs, startBrokerWithUsers } from '../../differential/logins.ts'
import { errorsIn } from '../../differential/normalise.ts'
import { Target } from '../../differential/target.ts'
import { batchOfTexts } from '../../support/records.ts'
import type { BrokerProcess } from '../../support/start-broker.ts'
import type { TestClient } from '../../support/test-client.ts'
import { waitUntil } from '../../support/wait-until.ts'

jest.setTimeout(120_000)

const FORBIDDEN = errorCode('TOPIC_AUTHORIZATION_FAILED')
const names = namesOf('shop')

let broker: BrokerProcess
let target: Target

beforeAll(async () => {
  broker = await startBrokerWithUsers(['nobody', 'shop', 'reader'], {
    'group.initial.rebalance.delay.ms': '0',
    'group.consumer.assignment.interval.ms': '0',
    'group.consumer.session.timeout.ms': '900000',
    'group.consumer.max.session.timeout.ms': '900000',
    'log.retention.ms': '-1',
  })
  target = new Target(broker.port)
  await prepare([FOREIGN], SHARED_SET_UP)
})

afterAll(() => broker.stop())

function prepare(topics: readonly string[], steps: readonly Step[]): Promise<void> {
  return target.prepare({
    name: 'rights',
    topics: Object.fromEntries(topics.map((name) => [name, {}])),
    prepare: steps,
    cases: {},
  })
}

function runAs(user: string, steps: readonly Step[]): Promise<unknown[]> {
  return target.run(steps.map((step) => by(user, step)))
}

describe('every API', () => {
  /** Everything that a super user can see. Each change of the metadata has a new revision. */
  async function state(): Promise<unknown> {
    const revision = ask(DescribeQuorum, 2, {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
    })
    const [quorum, ...seen] = await runAs(ADMIN, [
      revision,
      ...Object.values(READING).flatMap((row) => row.requests(names)),
    ])
    // Each generation of the log directory takes a revision, too.
    const { generation } = readGeneration(nodeFiles, broker.logDir)!
    return [Number(/"highWatermark":(\d+)/.exec(JSON.stringify(quorum))![1]) - generation, seen]
  }

  beforeAll(() =>
    prepare(
      [names.topic, names.spare],
      [...setUp(names), createAcls([allow(names.colleague, 'write', 'Topic', names.topic)])],
    ),
  )

  let before: unknown
  beforeAll(async () => {
    await waitUntil(
      async () => isDeepStrictEqual((before = await state()), await state()),
      'no generation is being written',
    )
  })

  test('has a row in the table, which sends a request of this API', () => {
    const isTried = (api: string) =>
      EVERY_API[api]?.requests(names).some(({ answer }) => answer?.api.name === api)
    expect(servedApis().filter(({ name }) => isTried(name) !== true)).toEqual([])
  })

  test.each(Object.entries(EVERY_API))(
    '%s shows a user without rights nothing, and changes nothing',
    async (_api, { refusals, requests }) => {
      const outcomes = await runAs('nobody', requests(names))
      expect(errorsIn(outcomes)).toEqual(refusals.toSorted())
      expect(JSON.stringify(outcomes)).not.toMatch(
        /"(mentions|records)":\[[^\]]|AuthorizedOperations":[1-9]|"closed"/,
      )
      // The disk has a generation a moment before the quorum.
      let now: unknown
      await waitUntil(async () => isDeepStrictEqual((now = await state()), before), 'all is as before').catch(
        () => {},
      )
      expect(now).toEqual(before)
    },
  )

  test('serves a user with rights, and the audit log has each administrative change', async () => {
    const types = ['Topic', 'Group', 'TransactionalId', 'User'] as const
    await target.run([
      createAcls([
        allow('shop', 'all', 'Cluster', CLUSTER_NAME),
        ...types.map((type) => allow('shop', 'all', type, '*')),
      ]),
    ])
    const outcomes = await runAs(
      'shop',
      Object.values(EVERY_API).flatMap((row) => row.requests(names)),
    )
    // No client may add an internal topic to its transaction.
    expect(
      outcomes
        .filter((outcome) => errorsIn(outcome).join().includes('AUTHORIZATION'))
        .map((outcome) => JSON.stringify(outcome)),
    ).toEqual([expect.stringContaining('__consumer_offsets')])

    await waitUntil(() => changesBy('shop')['DeleteTopics']?.length === 2, 'the last change is logged')
    const { topic, group } = names
    expect(changesBy('shop')).toMatchObject({
      OffsetDelete: [{ group, topic, partition: 0 }, { topic: FOREIGN }],
      DeleteGroups: [{ group }],
      DeleteRecords: [{ topic, partition: 0, beforeOffset: 1 }],
      AlterConfigs: [{ topic, settings: { 'max.message.bytes': '50000' } }, { group }, { broker: '1' }],
      IncrementalAlterConfigs: [
        { topic },
        { group },
        { broker: '1', settings: [{ operation: 'set', value: '50000' }] },
      ],
      AlterPartitionReassignments: [{ topic, partition: 0, replicas: [1] }],
      WriteTxnMarkers: [{ topic, partition: 0, transaction: 'aborted' }],
      CreateTopics: [{ topic: names.created, partitions: 1, replicas: 1 }],
      Metadata: [{ topic: names.automatic }],
      CreatePartitions: [{ topic, partitions: 2 }],
      DeleteTopics: [{ topic: names.spare }, { topic }],
    })
    expect(changesBy('nobody')).toEqual({})
  })
})

/** The changes in the audit log, by API. */
function changesBy(user: string): Record<string, unknown[]> {
  const lines = broker.logged('cluster changed').filter((line) => line['principal'] === `User:${user}`)
  const byApi = Map.groupBy(lines, (line) => String(line['api']))
  return Object.fromEntries([...byApi].map(([api, same]) => [api, same.flatMap((line) => line['changes'])]))
}

test('the audit log has no trial runs, and no values that may be secret', async () => {
  const set = (name: string, validateOnly: boolean) =>
    ask(IncrementalAlterConfigs, 1, {
      resources: [
        { resourceType: 4, resourceName: '', configs: [{ name, configOperation: 0, value: 'planted' }] },
      ],
      validateOnly,
    })
  await runAs(ADMIN, [set('trial', true), set('plugin.key', false)])
  await waitUntil(() => 'IncrementalAlterConfigs' in changesBy(ADMIN), 'the change is logged')
  expect(changesBy(ADMIN)['IncrementalAlterConfigs']).toEqual([
    { broker: 'all', settings: [{ operation: 'set', name: 'plugin.key', value: '(hidden)' }] },
  ])
  expect(JSON.stringify(broker.logs)).not.toContain('planted')
})

describe('a user who may read one topic', () => {
  let count = 0
  let topic: string
  let reader: TestClient
  let nobody: TestClient

  beforeEach(async () => {
    topic = `news-${(count += 1)}`
    await prepare([topic], [createAcls([allow('reader', 'read', 'Topic', topic)])])
    reader = await connectAs('reader', broker.port)
    nobody = await connectAs('nobody', broker.port)
  })

  afterEach(() => [reader, nobody].forEach((client) => client.close()))

  const revoke = (): Step => deleteAcls({ resourceNameFilter: topic })
  const refused = { responses: [{ partitions: [{ errorCode: FORBIDDEN, records: Buffer.alloc(0) }] }] }

  function fetch(client: TestClient, more: Partial<RequestToSend<typeof Fetch>>) {
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }]
    return client.request(Fetch, 12, { maxWaitMs: 0, minBytes: 1, topics, ...more })
  }

  test('loses and regains an idle partition of a fetch session with the right', async () => {
    const { sessionId } = await fetch(reader, { sessionEpoch: 0 })
    const next = (sessionEpoch: number) => fetch(reader, { sessionId, sessionEpoch, topics: [] })
    expect((await next(1)).responses).toEqual([])
    await target.run([revoke()])
    expect(await next(2)).toMatchObject(refused)
    await target.run([createAcls([allow('reader', 'read', 'Topic', topic)])])
    expect(await next(3)).toMatchObject({ responses: [{ partitions: [{ errorCode: 0 }] }] })
  })

  test('gets no record from a fetch that was waiting when the right was revoked', async () => {
    const waiting = fetch(reader, { maxWaitMs: 60_000 })
    await target.run([revoke(), produce([topic], 12)])
    expect(await waiting).toMatchObject(refused)
  })

  test('has a fetch session that another user can neither continue nor end', async () => {
    const { sessionId } = await fetch(reader, { sessionEpoch: 0 })
    const next = { sessionId, sessionEpoch: 1, topics: [] }
    expect((await fetch(nobody, next)).errorCode).toBe(errorCode('FETCH_SESSION_ID_NOT_FOUND'))
    await fetch(nobody, { ...next, sessionEpoch: -1 })
    expect(await fetch(reader, next)).toMatchObject({ errorCode: 0, sessionId })
  })

  test('is not taken for a follower because of a replica id', async () => {
    expect(await fetch(reader, { replicaId: 1 })).toMatchObject({ ...refused, senderTimeMs: -1 })
  })

  test('reads the missing right in a refusal, and other users do not learn the name from the id', async () => {
    const topicId = (await reader.request(Metadata, 12, { topics: [{ name: topic }] })).topics[0]!.topicId
    const tryAll = async (client: TestClient) =>
      JSON.stringify([
        await client.request(Produce, 13, {
          acks: 1,
          timeoutMs: 1000,
          topicData: [{ topicId, partitionData: [{ index: 0, records: batchOfTexts(['x']) }] }],
        }),
        await client.request(DeleteTopics, 6, { topics: [{ topicId }], timeoutMs: 1000 }),
        await client.request(Metadata, 12, { topics: [{ name: null, topicId }] }),
      ])
    expect(await tryAll(reader)).toContain(`User:reader may not write Topic:${topic}`)
    expect(await tryAll(nobody)).not.toContain(topic)
  })

  test('finds another topic by a regular expression only after it is allowed', async () => {
    await target.run([createAcls([allow('reader', 'read', 'Group', 'readers')])])
    const join = subscribe('readers', { subscribedTopicRegex: `${topic}|${FOREIGN}` })
    expect(JSON.stringify(await runAs('reader', [untilItShows(topic, join)]))).not.toContain(FOREIGN)
    await target.run([createAcls([allow('reader', 'read', 'Topic', FOREIGN)])])
    await runAs('reader', [untilItShows(FOREIGN, join)])
  })

  test('has a quota of its own, and cannot escape it with a replica id', async () => {
    const ops = [{ key: 'request_percentage', value: 0.000_001, remove: false }]
    await prepare(
      [],
      [
        ask(AlterClientQuotas, 1, {
          entries: [{ entity: [{ entityType: 'user', entityName: 'reader' }], ops }],
          validateOnly: false,
        }),
      ],
    )
    expect((await fetch(reader, { replicaId: 1 })).throttleTimeMs).toBeGreaterThan(0)
    expect((await fetch(nobody, {})).throttleTimeMs).toBe(0)
  })
})
