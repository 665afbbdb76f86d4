/**
 * Keeps an unclean election in the partition's state until it is known who reports its loss.
 *
 * A replica that had all records and returns intact knows best: it takes over, or reports exactly what the leader lacks.
 * If no such replica can return any more, the leader reports where its log ended at the election (partition.ts).
 */
import { hasKeptDisk, holdersOf } from './eligible-replicas.ts'
import type { MetadataImage, PartitionImage, UncleanElection } from './image.ts'
import type { PartitionState } from './keys.ts'

/** Returns the note for an unclean election that follows `before`. */
export function uncleanElectionOf(before: PartitionImage, isAway: (id: number) => boolean): UncleanElection {
  const { uncleanElection: earlier, leaderEpoch } = before
  // No one replica is sure to have the records of both former leaders.
  if (earlier?.away.size) return { epoch: earlier.epoch, away: new Map() }
  return { epoch: leaderEpoch + 1, away: new Map([...holdersOf(before)].filter(([id]) => isAway(id))) }
}

/** Returns what is left of the note of `before` in `next`, the state of a partition with these `replicas`. */
export function uncleanElectionAfter(
  { uncleanElection: election }: PartitionImage,
  next: PartitionState,
  replicas: readonly number[],
  brokers: MetadataImage['brokers'],
): UncleanElection | undefined {
  if (!election?.away.size) return undefined
  const { back = [], away = [] } = Object.groupBy(election.away, ([id]) =>
    next.isr.includes(id) ? 'back' : 'away',
  )
  if (back.some(([id, heldAt]) => hasKeptDisk(brokers.get(id), heldAt))) return undefined
  return { ...election, away: new Map(away.filter(([id]) => replicas.includes(id))) }
}
