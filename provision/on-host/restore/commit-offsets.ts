/** Gives a group its offsets of a restored topic. */
import { askCoordinator } from '../../../client/admin/coordinators.ts'
import { alterGroupOffsets } from '../../../client/admin/groups.ts'
import { byTopic } from '../../../client/admin/leaders.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { errorOf } from '../../../client/errors.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'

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
  if (!mirrorState)
    return (await alterGroupOffsets(cluster, groupId, offsets)).flatMap(({ error, partition }) =>
      error ? partition : [],
    )
  const topics = byTopic(offsets, ({ partition, offset, metadata }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedMetadata: metadata ?? '',
  }))
  return askCoordinator(cluster, 'OffsetCommit', ['group', groupId], {}, async (coordinator) => {
    const request = { groupId, memberId: '', topics, mirrorState }
    const response = await coordinator.request(OffsetCommit, request, { minVersion: 9, maxVersion: 9 })
    return response.topics[0]!.partitions.flatMap((answer) => {
      const error = errorOf(answer)
      if (error?.retriable) throw error
      return error ? answer.partitionIndex : []
    })
  })
}
