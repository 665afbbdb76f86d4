/** Reads from the mirror's notes which ACLs it has created. */
import { Cluster } from '../../client/cluster.ts'
import type { Acl } from '../../common/protocol/acl-codes.ts'
import { systemClock } from '../../common/runtime/clock.ts'
import { Notes } from '../../mirror/notes.ts'
import type { Route } from './broker-route.ts'

export async function readCopiedAcls(route: Route): Promise<Acl[]> {
  const cluster = new Cluster({ ...route, clientId: 'brokerkit-mirror', callTimeoutMs: 10_000 })
  try {
    const notes = new Notes(cluster, systemClock)
    await notes.refresh()
    return notes.get('acls')?.map(({ acl }) => acl) ?? []
  } finally {
    cluster.close()
  }
}
