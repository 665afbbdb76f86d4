/** Computes how old the newest record of a segment is, for retention and for `min.compaction.lag.ms`. */
import type { TimeOfDay } from '../../../common/runtime/broker-clock.ts'

export interface DatedSegment {
  /** Largest timestamp of the records. If they have none, the time when the segment was written. */
  readonly largestTimestamp: number
  /** When the newest record arrived. */
  readonly writtenMs: number
  /** Time since this process created or opened the segment, by the monotonic clock. */
  readonly openForMs: number
}

/** The earliest and the latest time that may be right. */
export type PossibleTimes = Pick<TimeOfDay, 'nowMs' | 'surelyMs'>

/**
 * Returns the age by the earliest time that may be right (`surelyMs`). `next` is undefined for the active segment.
 *
 * A record is no older than its arrival, whatever its timestamp says. So a backfill of old records stays for the whole retention.
 *
 * While the broker doubts its clock (broker-clock.ts), records may have timestamps after `surelyMs`. They are at least
 * as old as the next segment, and no jump of a clock changes how long that has been open. So records that are written
 * during the doubt still expire in time, and do not fill the disk.
 */
export function ageMs(
  { largestTimestamp, writtenMs }: DatedSegment,
  next: DatedSegment | undefined,
  { nowMs, surelyMs }: PossibleTimes,
): number {
  if (next === undefined) return surelyMs - Math.max(largestTimestamp, writtenMs)
  const byTimestamp =
    largestTimestamp <= surelyMs
      ? surelyMs - largestTimestamp
      : Math.min(next.openForMs, nowMs - largestTimestamp)
  return Math.min(byTimestamp, Math.max(surelyMs - writtenMs, next.openForMs))
}
