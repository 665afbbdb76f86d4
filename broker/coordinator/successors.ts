/**
 * Finds out whether another broker has taken over a partition. A write finds that out by itself, because the followers no longer
 * acknowledge it. A read does not, and the quorum may be out of reach. But the successor is one of the replicas.
 */
import { OffsetForLeaderEpoch } from '../../common/protocol/apis/offset-for-leader-epoch.ts'
import { errorCode } from '../../common/protocol/errors.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerChannels } from './broker-channels.ts'

const VERSION = 4
const TIMEOUT_MS = 1000

export interface SuccessorParts {
  readonly brokerId: number
  readonly metadata: Pick<ClusterMetadata, 'image'>
  readonly quickChannels: Pick<BrokerChannels, 'request'>
}

/** Whether this broker counts itself as the leader, and another replica knows a later leader epoch. A silent replica does not count. */
export async function hasSuccessor(
  { brokerId, metadata, quickChannels }: SuccessorParts,
  topic: string,
  partition: number,
): Promise<boolean> {
  const state = metadata.image.topics.get(topic)?.partitions[partition]
  if (state?.leader !== brokerId) return false
  const { leaderEpoch, replicas } = state
  const partitions = [{ partition, currentLeaderEpoch: leaderEpoch, leaderEpoch }]
  const request = { replicaId: brokerId, topics: [{ topic, partitions }] }
  const asked = replicas
    .filter((id) => id !== brokerId)
    .map((id) =>
      quickChannels.request(id, OffsetForLeaderEpoch, VERSION, request, TIMEOUT_MS).catch(() => undefined),
    )
  return (await Promise.all(asked)).some(
    (answer) => answer?.topics[0]?.partitions[0]?.errorCode === errorCode('FENCED_LEADER_EPOCH'),
  )
}
