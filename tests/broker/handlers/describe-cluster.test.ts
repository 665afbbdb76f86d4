import { DescribeCluster } from '../../../common/protocol/apis/describe-cluster.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { startCluster, type TestCluster } from '../../support/start-cluster.ts'
import { TestClient } from '../../support/test-client.ts'
import { waitUntil } from '../../support/wait-until.ts'

describe('DescribeCluster of two brokers', () => {
  let cluster: TestCluster
  let clients: TestClient[]

  beforeAll(async () => {
    cluster = await startCluster({ brokers: 2 })
    // Before a controller is elected, responses name the first broker instead.
    const isElected = (id: number): boolean => cluster.broker(id).logged('elected controller').length > 0
    await waitUntil(() => cluster.ids.some(isElected), 'there is a controller')
    clients = await Promise.all(cluster.bootstrap.map((address) => TestClient.connect(address)))
  }, 120_000)

  afterAll(async () => {
    for (const client of clients) client.close()
    await cluster.stop()
  })

  test.each([0, 1, 2])('v%i matches the Metadata response on each broker', async (version) => {
    for (const client of clients) {
      const described = await client.request(DescribeCluster, version, {
        includeClusterAuthorizedOperations: true,
      })
      const metadata = await client.request(Metadata, 12, { topics: [] })
      expect(described).toMatchObject({ errorCode: 0, endpointType: 1, clusterId: metadata.clusterId })
      expect(described.brokers.map(({ brokerId, host, port }) => ({ brokerId, host, port }))).toEqual(
        metadata.brokers.map(({ nodeId, host, port }) => ({ brokerId: nodeId, host, port })),
      )
      expect(described.controllerId).toBe(metadata.controllerId)
      expect(described.clusterAuthorizedOperations).toBe(0b1_1111_1010_0000)
    }
  })

  test('refuses endpoint types other than brokers', async () => {
    const ask = async (endpointType: number): Promise<string> => {
      const { errorCode } = await clients[0]!.request(DescribeCluster, 1, {
        includeClusterAuthorizedOperations: false,
        endpointType,
      })
      return errorName(errorCode)
    }
    expect(await ask(2)).toBe('MISMATCHED_ENDPOINT_TYPE')
    expect(await ask(3)).toBe('UNSUPPORTED_ENDPOINT_TYPE')
  })
})
