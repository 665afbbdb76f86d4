/** Requests and responses that are so long that they take several turns of the event loop. */
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { errorCode } from '../../../common/protocol/errors.ts'
import { type BrokerProcess, startBroker } from '../../support/start-broker.ts'
import { TestClient } from '../../support/test-client.ts'
import { servesGroups } from '../../support/use-coordinator.ts'
import { waitUntil } from '../../support/wait-until.ts'

const COUNT = 20_000

let broker: BrokerProcess
let client: TestClient

beforeAll(async () => {
  broker = await startBroker({ overrides: { 'offsets.topic.num.partitions': '1' } })
  client = await TestClient.connect(broker.address)
})

afterAll(async () => {
  client.close()
  await broker.stop()
})

test.each([4, 9, 12])(
  'Metadata v%i returns each of 20,000 topics once, in the order of the request',
  async (version) => {
    const names = Array.from({ length: COUNT }, (_, index) => `topic-${index}`)
    const { topics } = await client.request(Metadata, version, {
      topics: [...names, ...names.slice(0, 10)].map((name) => ({ name })),
      allowAutoTopicCreation: false,
    })
    expect(topics.map(({ name }) => name)).toEqual(names)
    expect(new Set(topics.map((topic) => topic.errorCode))).toEqual(
      new Set([errorCode('UNKNOWN_TOPIC_OR_PARTITION')]),
    )
  },
)

test.each([5, 7])('OffsetFetch v%i returns each of 20,000 partitions', async (version) => {
  await waitUntil(() => servesGroups(client), 'groups are coordinated')
  const partitionIndexes = Array.from({ length: COUNT }, (_, index) => index)
  const { topics } = await client.request(OffsetFetch, version, {
    groupId: 'g',
    topics: [{ name: 'x', partitionIndexes }],
  })
  expect(topics[0]!.partitions.map(({ partitionIndex }) => partitionIndex)).toEqual(partitionIndexes)
})
