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

/** The partitions that this broker believes it leads, although another replica knows a later leader epoch. A silent replica does not count. */
export async function takenOver(
  { brokerId, metadata, quickChannels }: SuccessorParts,
  topic: string,
  indexes: ReadonlySet<number>,
): Promise<number[]> {
  const states = metadata.image.topics.get(topic)?.partitions ?? []
  const led = states.filter(({ index, leader }) => leader === brokerId && indexes.has(index))
  const others = new Set(led.flatMap(({ replicas }) => replicas).filter((id) => id !== brokerId))
  const asked = [...others].map((id) => {
    const partitions = led
      .filter(({ replicas }) => replicas.includes(id))
      .map(({ index, leaderEpoch }) => ({ partition: index, currentLeaderEpoch: leaderEpoch, leaderEpoch }))
    const request = { replicaId: brokerId, topics: [{ topic, partitions }] }
    return quickChannels
      .request(id, OffsetForLeaderEpoch, VERSION, request, TIMEOUT_MS)
      .catch(() => undefined)
  })
  return (await Promise.all(asked))
    .flatMap((answer) => answer?.topics[0]?.partitions ?? [])
    .filter((answer) => answer.errorCode === errorCode('FENCED_LEADER_EPOCH'))
    .map(({ partition }) => partition)
}
