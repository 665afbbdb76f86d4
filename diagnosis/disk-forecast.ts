/**
 * Forecasts when the disk of the logs will reach its reserve. Each topic goes on growing as in its last day, and loses the
 * records that reach the end of their retention. So a topic that has reached its retention does not grow, however much is
 * written to it. Compacted topics count as constant.
 */

/** The data of a topic on one node. */
export interface TopicGrowth {
  readonly partitions: number
  /** How long the node has had the topic. */
  readonly ageDays: number
  /** Bytes by age in whole days. 0 is the last 24 hours. */
  readonly bytesByDay: readonly (readonly [number, number])[]
  /** Whether old records are deleted. False for topics that are only compacted. */
  readonly deletes: boolean
  /** -1 keeps records for ever. */
  readonly retentionMs: number
  /** The limit for each partition. -1 is no limit. */
  readonly retentionBytes: number
}

export interface Forecast {
  /** How much the logs will have grown by tomorrow. Negative if retention deletes more than is written. */
  readonly growsBytesPerDay: number
  /** 0 if the disk has reached its reserve already. Null if it will not within HORIZON_DAYS. */
  readonly daysUntilReserve: number | null
}

const HORIZON_DAYS = 365
const DAY_MS = 86_400_000
/** The first minutes of a topic are too short to predict a day. */
const SHORTEST_AGE_DAYS = 1 / 24

export function forecast(
  topics: readonly TopicGrowth[],
  { freeBytes, reserveBytes }: { readonly freeBytes: number; readonly reserveBytes: number },
): Forecast {
  const growth = (day: number): number =>
    topics.reduce((sum, topic) => sum + sizeAfter(topic, day) - sizeAfter(topic, 0), 0)
  const days = Array.from({ length: HORIZON_DAYS + 1 }, (_, day) => day)
  const reached = days.find((day) => freeBytes - growth(day) < reserveBytes)
  return { growsBytesPerDay: Math.round(growth(1)), daysUntilReserve: reached ?? null }
}

/** Returns the size of the topic on this node `day` days from now, in bytes. */
function sizeAfter(topic: TopicGrowth, day: number): number {
  const { bytesByDay, deletes, partitions, ageDays, retentionMs, retentionBytes } = topic
  const now = sum(bytesByDay)
  if (!deletes || day === 0) return now
  const keptDays = retentionMs < 0 ? Infinity : retentionMs / DAY_MS
  const observedDays = Math.min(1, keptDays, Math.max(ageDays, SHORTEST_AGE_DAYS))
  const writtenPerDay = sum(bytesByDay.filter(([age]) => age === 0)) / observedDays
  const left = sum(bytesByDay.filter(([age]) => age + day < keptDays))
  const size = left + writtenPerDay * Math.min(day, keptDays)
  return retentionBytes < 0 ? size : Math.min(size, Math.max(now, retentionBytes * partitions))
}

function sum(bytesByDay: TopicGrowth['bytesByDay']): number {
  return bytesByDay.reduce((total, [, bytes]) => total + bytes, 0)
}

/** A limit for what a topic keeps on the disks, from its settings. A tiered topic keeps the rest in the bucket. */
export function limitOnDisk(
  key: 'retention.ms' | 'retention.bytes',
  valueOf: (key: TieringKey) => unknown,
): number {
  const local = Number(valueOf(`local.${key}`) ?? -2)
  return String(valueOf('remote.storage.enable')) === 'true' && local !== -2
    ? local
    : Number(valueOf(key) ?? -1)
}

type TieringKey = 'remote.storage.enable' | `${'' | 'local.'}retention.${'ms' | 'bytes'}`
