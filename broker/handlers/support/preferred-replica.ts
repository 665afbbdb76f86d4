/**
 * Finds a replica that a consumer should read from instead of the leader (KIP-392). The replica must be in the
 * consumer's rack (`client.rack`), be in sync, and have the offset that the consumer wants. This only happens if
 * `replica.selector.class` is set.
 */
import { endpointOf } from '../../metadata/endpoints.ts'
import { isIncomplete } from '../../metadata/unavailable-replicas.ts'
import type { Partition } from '../../replication/partition.ts'
import type { Follower } from '../../replication/isr.ts'
import type { RequestContext } from '../context.ts'

/** Returns the id of a broker, or undefined if the consumer should stay with the leader, which is this broker. */
export function preferredReplica(
  partition: Partition,
  offset: number,
  rackId: string,
  { brokerId, config, metadata, listener }: RequestContext,
): number | undefined {
  if (rackId === '' || config.get('replica.selector.class') === null) return undefined
  const { brokers } = metadata.image
  if (brokers.get(brokerId)?.rack === rackId) return undefined
  const near = partition.followersReadableAt(offset).filter(({ id }) => {
    const broker = brokers.get(id)
    if (isIncomplete(broker, partition.topicId, partition.index)) return false
    return broker?.rack === rackId && endpointOf(broker, listener, config) !== undefined
  })
  return near.toSorted(byProgress)[0]?.id
}

/**
 * Sorts the replica that is furthest to the front. Of equal replicas the higher id comes first, as in Apache Kafka.
 */
function byProgress(a: Follower, b: Follower): number {
  return b.endOffset - a.endOffset || b.lastCaughtUpMs - a.lastCaughtUpMs || b.id - a.id
}
