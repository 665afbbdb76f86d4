/** The addresses to which a broker sends its clients. */
import { DescribeCluster } from '../../common/protocol/apis/describe-cluster.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { TestClient } from './test-client.ts'
import { waitUntil } from './wait-until.ts'

/**
 * The "host:port" of all brokers, from each API that returns any. These are the answers to clients that
 * connect to `address`.
 */
export async function toldAddresses(address: string, brokers: number): Promise<Set<string>> {
  const client = await TestClient.connect(address)
  try {
    let told: readonly { readonly host: string; readonly port: number }[] = []
    await waitUntil(async () => {
      const metadata = await client.request(Metadata, 12, { topics: [] })
      const described = await client.request(DescribeCluster, 1, {
        includeClusterAuthorizedOperations: false,
      })
      const { coordinators } = await client.request(FindCoordinator, 4, { coordinatorKeys: ['group'] })
      told = [...metadata.brokers, ...described.brokers, ...coordinators]
      const isWhole = metadata.brokers.length === brokers && described.brokers.length === brokers
      return isWhole && coordinators[0]?.errorCode === 0
    }, `${address} knows of ${brokers} brokers and a coordinator`)
    return new Set(told.map(({ host, port }) => `${host}:${port}`))
  } finally {
    client.close()
  }
}
