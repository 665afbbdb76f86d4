/** Puts the committed offsets of groups beside the ends of their partitions. */
import { forEachKey } from '../../../client/admin/coordinators.ts'
import { type GroupDescription, type GroupMember, listGroupOffsets } from '../../../client/admin/groups.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import { LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import { comparePartitions, distinctPartitions } from '../../partitions.ts'

/** A value that is not known is null. */
export interface PartitionLag extends TopicPartition {
  readonly leaderEpoch: number | null
  readonly offset: number | null
  readonly logEndOffset: number | null
  readonly lag: number | null
  readonly memberId: string | null
  readonly host: string | null
  readonly clientId: string | null
}

export interface TotalLag {
  readonly partitionCount: number
  /** The partitions whose lag is not known, and so is not part of the sum. */
  readonly unknownCount: number
  readonly lag: number
  readonly maxLag: number
}

/** Returns the partitions of each group: those of the member with the most partitions first, those without a member last. */
export async function lagsOf(
  cluster: Cluster,
  groups: readonly GroupDescription[],
): Promise<PartitionLag[][]> {
  // The commits are read before the ends, so that a group that keeps up shows no negative lag.
  const tables = await forEachKey(groups, async ({ groupId, members }) => {
    const offsets = await listGroupOffsets(cluster, groupId)
    const committed = new Map(offsets.map((offset) => [partitionName(offset), offset]))
    const assigned = new Set(members.flatMap(({ assignment }) => assignment.map(partitionName)))
    const rowsOf = (partitions: readonly TopicPartition[], member?: GroupMember) =>
      partitions.toSorted(comparePartitions).map(({ topic, partition }) => {
        const { offset = null, leaderEpoch = null } = committed.get(partitionName({ topic, partition })) ?? {}
        const { memberId = null, host = null, clientId = null } = member ?? {}
        return { topic, partition, leaderEpoch, offset, memberId, host, clientId }
      })
    return [
      ...members
        .toSorted((a, b) => b.assignment.length - a.assignment.length)
        .flatMap((member) => rowsOf(member.assignment, member)),
      ...rowsOf(offsets.filter((offset) => !assigned.has(partitionName(offset)))),
    ]
  })
  const ends = await logEndOffsets(cluster, distinctPartitions(tables.flat()))
  return tables.map((rows) =>
    rows.map((row) => {
      const logEndOffset = ends.get(partitionName(row)) ?? null
      return {
        ...row,
        logEndOffset,
        lag: logEndOffset === null || row.offset === null ? null : logEndOffset - row.offset,
      }
    }),
  )
}

/** Leaves out the partitions without a leader, so that an outage does not hide the lag of the others. */
async function logEndOffsets(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
): Promise<Map<string, number>> {
  if (partitions.length === 0) return new Map()
  await cluster.metadata([...new Set(partitions.map(({ topic }) => topic))])
  const queries = partitions
    .filter((partition) => cluster.leaderOf(partition) !== undefined)
    .map((partition) => ({ ...partition, timestamp: LATEST }))
  const found = (await listOffsets(cluster, queries)).filter((result) => result.error === undefined)
  return new Map(found.map((result) => [partitionName(result), result.offset]))
}

/** An offset beyond the end, as after a topic was created again, counts as no lag. It must not hide the lag of other partitions. */
export function totalOf(partitions: readonly PartitionLag[]): TotalLag {
  const lags = partitions.flatMap(({ lag }) => (lag === null ? [] : [Math.max(lag, 0)]))
  return {
    partitionCount: partitions.length,
    unknownCount: partitions.length - lags.length,
    lag: lags.reduce((sum, lag) => sum + lag, 0),
    maxLag: lags.reduce((most, lag) => Math.max(most, lag), 0),
  }
}

export function totalsByTopic(partitions: readonly PartitionLag[]): (TotalLag & { topic: string })[] {
  const byTopic = Map.groupBy(partitions.toSorted(comparePartitions), ({ topic }) => topic)
  return [...byTopic].map(([topic, own]) => ({ topic, ...totalOf(own) }))
}
