/**
 * Finds the replicas of a partition that have all acknowledged records, from their logs alone. The in-sync replicas in a
 * snapshot are not enough, because one of them may have fallen behind since the snapshot was taken.
 *
 * An acknowledged record is in the log of every replica that was in sync at that time, and of every later leader. So it is in
 * the log whose last record has the latest leader epoch. If several logs end in that epoch, it is in the longest, because an
 * epoch has only one leader, and so only one log.
 *
 * A log that retention has emptied has no last record. But all records before its start were acknowledged. So it is the best
 * log if it ends after all others.
 */
import type { Replica } from '../on-host/evidence.ts'

export interface BestLogs {
  /** Ids of the brokers that have all acknowledged records. Empty if there is no log. */
  readonly brokers: readonly number[]
  readonly startOffset: number
  readonly endOffset: number
  /** The latest leader epoch of any log's last record, or -1. */
  readonly lastEpoch: number
  /** All records before this offset were acknowledged, as far as the nodes know. */
  readonly acknowledged: number
}

export function bestLogs(replicas: readonly Replica[]): BestLogs {
  const lastEpoch = Math.max(-1, ...replicas.map((replica) => replica.lastEpoch))
  const acknowledged = Math.max(
    0,
    ...replicas.map(({ highWatermark, startOffset }) => Math.max(highWatermark, startOffset)),
  )
  const latest = replicas.filter((replica) => replica.lastEpoch === lastEpoch)
  const longest = Math.max(0, ...latest.map(({ endOffset }) => endOffset))
  const emptied = replicas.filter(({ startOffset, endOffset }) => startOffset === endOffset)
  const endOffset = Math.max(longest, ...emptied.map((replica) => replica.endOffset))
  // Prefer a log that still has records to an empty one.
  const best = (longest === endOffset ? latest : emptied).filter((replica) => replica.endOffset === endOffset)
  return {
    brokers: [...new Set(best.map(({ broker }) => broker))].toSorted((a, b) => a - b),
    startOffset: Math.min(...best.map(({ startOffset }) => startOffset), endOffset),
    endOffset,
    lastEpoch,
    acknowledged,
  }
}
