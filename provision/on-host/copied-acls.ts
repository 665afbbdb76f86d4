/** Reads from the mirror's notes which ACLs it has created. */
import { Cluster } from '../../client/cluster.ts'
import type { Acl } from '../../common/protocol/acl-codes.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { MirrorStore } from '../../mirror/store.ts'
import type { Route } from './broker-route.ts'

export async function readCopiedAcls(route: Route): Promise<Acl[]> {
  const cluster = new Cluster({ ...route, clientId: 'brokerkit-mirror', callTimeoutMs: 10_000 })
  try {
    const store = new MirrorStore(cluster, systemClock)
    await store.refresh()
    return store.get('acls')?.map(({ acl }) => acl) ?? []
  } finally {
    cluster.close()
  }
}
