/**
 * Collects where the logs of this broker end, for its registration after a power cut. If no replica of a partition
 * can vouch for its log, the controller elects the one whose log goes furthest (controller-decisions.ts).
 */
import { holdersOf } from '../metadata/eligible-replicas.ts'
import type { LogEnd, LogEnds, MetadataImage } from '../metadata/image.ts'
import type { LogManager } from '../storage/directories/log-manager.ts'
import type { PartitionLog } from '../storage/log/partition-log.ts'

/** Keeps a registration below a megabyte. */
const MAX_PARTITIONS = 20_000

/** Returns undefined if no election can depend on where a log of this broker ends. */
export function logEnds(
  image: MetadataImage,
  brokerId: number,
  logs: Pick<LogManager, 'logs' | 'completeSince'>,
): LogEnds | undefined {
  const completeSince = logs.completeSince() ?? Infinity
  const mayDecide = (log: PartitionLog): boolean => {
    // A value that cannot be read now may count on this replica.
    if (image.unreadableTopics.has(log.topic)) return true
    const topic = image.topics.get(log.topic)
    const partition = topic?.id === log.topicId ? topic.partitions[log.partition] : undefined
    if (partition === undefined) return false
    if (partition.unreadableAt !== undefined) return true
    const holders = holdersOf(partition)
    return holders.size > 1 && completeSince > (holders.get(brokerId) ?? Infinity)
  }
  const ends = new Map<string, Map<number, LogEnd>>()
  for (const log of [...logs.logs()].filter(mayDecide).slice(0, MAX_PARTITIONS)) {
    const ofTopic = ends.get(log.topicId) ?? new Map<number, LogEnd>()
    ends.set(log.topicId, ofTopic.set(log.partition, { epoch: log.latestEpoch, offset: log.logEndOffset }))
  }
  return ends.size === 0 ? undefined : ends
}
