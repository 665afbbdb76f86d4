/** One broker that coordinates groups or transactions, and a client of it, for the tests of a file. */
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { ListGroups } from '../../common/protocol/apis/list-groups.ts'
import { ListTransactions } from '../../common/protocol/apis/list-transactions.ts'
import { type BrokerProcess, startBroker } from './start-broker.ts'
import { TestClient } from './test-client.ts'
import { waitUntil } from './wait-until.ts'

const START_TIMEOUT_MS = 120_000

export interface CoordinatorUse {
  readonly coordinates: 'groups' | 'transactions'
  readonly overrides: Readonly<Record<string, string>>
  /** The topics to create, with two partitions each. */
  readonly topics: readonly string[]
}

export interface UsedCoordinator {
  /** Valid only inside tests. */
  readonly client: TestClient
  /** The topic ids, by topic name. */
  readonly topicIds: ReadonlyMap<string, string>
}

/** To be called where tests are declared. The result is valid while they run. */
export function useCoordinator({ coordinates, overrides, topics }: CoordinatorUse): UsedCoordinator {
  let broker: BrokerProcess
  let client: TestClient
  const topicIds = new Map<string, string>()

  beforeAll(async () => {
    broker = await startBroker({ overrides: { 'offsets.topic.replication.factor': '1', ...overrides } })
    client = await TestClient.connect(broker.address)
    const created = await client.request(CreateTopics, 7, {
      topics: topics.map((name) => ({
        name,
        numPartitions: 2,
        replicationFactor: 1,
        assignments: [],
        configs: [],
      })),
    })
    for (const { name, topicId } of created.topics) topicIds.set(name, topicId)
    const isServed = coordinates === 'groups' ? servesGroups : coordinatesTransactions
    await waitUntil(() => isServed(client), `${coordinates} are coordinated`)
  }, START_TIMEOUT_MS)

  afterAll(async () => {
    client.close()
    await broker.stop()
  })

  return {
    get client() {
      return client
    },
    topicIds,
  }
}

/** Whether the broker has taken over every partition of `__consumer_offsets`. */
export async function servesGroups(client: TestClient): Promise<boolean> {
  const found = await client.request(FindCoordinator, 3, { key: 'any', keyType: 0 })
  const listed = await client.request(ListGroups, 5, {})
  return found.errorCode === 0 && listed.errorCode === 0
}

async function coordinatesTransactions(client: TestClient): Promise<boolean> {
  const found = await client.request(FindCoordinator, 4, { coordinatorKeys: ['any'], keyType: 1 })
  const listed = await client.request(ListTransactions, 0, { stateFilters: [], producerIdFilters: [] })
  return found.coordinators[0]!.errorCode === 0 && listed.errorCode === 0
}
