/** Gives a group its offsets of a restored topic. */
import { alterGroupOffsets } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { commitCopy } from '../../../mirror/sync/group-offsets.ts'

/**
 * Resolves to the partitions that the group refuses. The offsets of a mirrored topic are committed as copies, because the mirror
 * never replaces the commit of a client.
 */
export async function commitOffsets(
  cluster: Cluster,
  groupId: string,
  offsets: Parameters<typeof alterGroupOffsets>[2],
  mirrorState: string | undefined,
): Promise<number[]> {
  if (offsets.length === 0) return []
  const results = mirrorState
    ? await commitCopy(cluster, groupId, offsets, mirrorState)
    : await alterGroupOffsets(cluster, groupId, offsets)
  return results.flatMap(({ error, partition }) => (error ? partition : []))
}
