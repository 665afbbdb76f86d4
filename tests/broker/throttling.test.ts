/** A whole broker throttles clients with quotas, for as long as the calculation says. */
import { AlterClientQuotas } from '../../common/protocol/apis/alter-client-quotas.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { batchOfTexts } from '../support/records.ts'
import { type BrokerProcess, startBroker } from '../support/start-broker.ts'
import { TestClient } from '../support/test-client.ts'
import { waitUntil } from '../support/wait-until.ts'

/** The client id of TestClient. */
const CLIENT = 'test-client'

describe('a broker with client quotas', () => {
  let broker: BrokerProcess
  let admin: TestClient
  let client: TestClient

  beforeEach(async () => {
    // With windows of 100 s, a client stays above its quota for long, however slow the machine is.
    broker = await startBroker({
      overrides: { 'quota.window.num': '2', 'quota.window.size.seconds': '100', 'num.partitions': '1' },
    })
    admin = await TestClient.connect(broker.address)
    client = await TestClient.connect(broker.address)
    const topic = { name: 't', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
    await admin.request(CreateTopics, 5, { topics: [topic] })
    await waitUntil(
      async () => (await produce(admin)).responses[0]!.partitionResponses[0]!.errorCode === 0,
      'the topic is led',
    )
  }, 120_000)

  afterEach(async () => {
    client.close()
    admin.close()
    await broker.stop()
  })

  async function limit(quotas: Record<string, number>): Promise<void> {
    const ops = Object.entries(quotas).map(([key, value]) => ({ key, value, remove: false }))
    const entity = [{ entityType: 'client-id', entityName: CLIENT }]
    const answer = await admin.request(AlterClientQuotas, 1, {
      entries: [{ entity, ops }],
      validateOnly: false,
    })
    expect(answer.entries[0]!.errorMessage).toBeNull()
  }

  const records = batchOfTexts(Array.from({ length: 10 }, () => 'x'.repeat(1000)))

  const produceRequest = (acks: number) => ({
    acks,
    timeoutMs: 5000,
    topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
  })

  const produce = (by: TestClient) => by.request(Produce, 9, produceRequest(-1))

  /** Fetches from the beginning, in a new session. */
  const fetchRequest = () => ({
    sessionEpoch: 0,
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 1_000_000,
    topics: [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }] }],
  })

  test('throttles a producer above producer_byte_rate, and serves other clients', async () => {
    await limit({ producer_byte_rate: 110 })
    // The rate is taken over at least one window of 100 s, so 11 kB are allowed at once. A request has about 10 kB.
    const first = await produce(client)
    expect(first.throttleTimeMs).toBe(0)
    const second = await produce(client)
    expect(second.responses[0]!.partitionResponses[0]!.errorCode).toBe(0)
    expect(second.throttleTimeMs).toBeGreaterThan(1000)
    expect(second.throttleTimeMs).toBeLessThan(100_000)
    client.send(Metadata, 9, { topics: [] })
    const other = await TestClient.connect(broker.address)
    await other.request(Metadata, 9, { topics: [] })
    other.close()
    let served = false
    void client.nextFrame().then(
      () => (served = true),
      () => {},
    )
    await admin.request(Metadata, 9, { topics: [] })
    expect(served).toBe(false)
  }, 120_000)

  test('throttles a producer with acks=0 above producer_byte_rate', async () => {
    await limit({ producer_byte_rate: 100 })
    client.send(Produce, 9, produceRequest(0))
    client.send(Produce, 9, produceRequest(0))
    const asked = client.request(Metadata, 9, { topics: [] }).catch(() => 'closed')
    const answer = await Promise.race([
      asked,
      admin.request(Metadata, 9, { topics: null }).then(() => 'muted'),
    ])
    expect(answer).toBe('muted')
    client.close()
    await asked
  }, 120_000)

  test('sends no records to a consumer above consumer_byte_rate until the rate allows them', async () => {
    await limit({ consumer_byte_rate: 110 })
    const first = await client.request(Fetch, 11, fetchRequest())
    expect(first.throttleTimeMs).toBe(0)
    expect(first.responses[0]!.partitions[0]!.records!.length).toBeGreaterThan(10_000)
    const { sessionId } = first
    const second = await client.request(Fetch, 11, { ...fetchRequest(), sessionId, sessionEpoch: 1 })
    expect(second.throttleTimeMs).toBeGreaterThan(0)
    expect(second.errorCode).toBe(0)
    expect(second.responses).toEqual([])
    // A higher limit ends the throttle time. The session remembers the partition that it still has to send.
    await limit({ consumer_byte_rate: 1_000_000 })
    const other = await TestClient.connect(broker.address)
    const third = await other.request(Fetch, 11, {
      ...fetchRequest(),
      sessionId,
      sessionEpoch: 2,
      topics: [],
    })
    other.close()
    expect(third.throttleTimeMs).toBe(0)
    expect(third.responses[0]!.partitions[0]!.records).toEqual(first.responses[0]!.partitions[0]!.records)
  }, 120_000)

  test('refuses to create topics above controller_mutation_rate', async () => {
    await limit({ controller_mutation_rate: 0.1 })
    const create = async (name: string, numPartitions: number) => {
      const topic = { name, numPartitions, replicationFactor: 1, assignments: [], configs: [] }
      const other = await TestClient.connect(broker.address)
      const { throttleTimeMs, topics } = await other.request(CreateTopics, 7, { topics: [topic] })
      other.close()
      return { throttleTimeMs, error: errorName(topics[0]!.errorCode) }
    }
    const many = await create('many', 20)
    expect(many.error).toBe('NONE')
    expect(many.throttleTimeMs).toBeGreaterThan(5000)
    const more = await create('more', 1)
    expect(more.error).toBe('THROTTLING_QUOTA_EXCEEDED')
    expect(more.throttleTimeMs).toBeGreaterThan(0)
    expect(more.throttleTimeMs).toBeLessThanOrEqual(many.throttleTimeMs)
  }, 120_000)

  test('throttles a client whose requests take more time than request_percentage', async () => {
    await limit({ request_percentage: 0.0001 })
    const times: number[] = []
    for (let index = 0; index < 3; index += 1) {
      const other = await TestClient.connect(broker.address)
      times.push((await other.request(Metadata, 9, { topics: null })).throttleTimeMs)
      other.close()
    }
    expect(Math.max(...times)).toBeGreaterThan(0)
    expect(Math.max(...times)).toBeLessThanOrEqual(100_000)
  }, 120_000)
})
