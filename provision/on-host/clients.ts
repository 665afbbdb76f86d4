/** Asks the brokers for their clients. */
import { describeClients } from '../../client/admin/clients.ts'
import { Cluster } from '../../client/cluster.ts'
import type { ClientList } from '../../common/client-list.ts'
import type { Route } from './broker-route.ts'

export async function readClients(route: Route, topic: string | undefined): Promise<ClientList> {
  const cluster = new Cluster({ ...route, clientId: 'brokerkit-probe', callTimeoutMs: 10_000 })
  try {
    return await describeClients(cluster, { topic })
  } finally {
    cluster.close()
  }
}
