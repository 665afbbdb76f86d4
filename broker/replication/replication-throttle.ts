/**
 * Limits the rate at which replicas catch up (KIP-73), so that a reassignment leaves room for other traffic.
 *
 * - Topic settings name the throttled replicas as `partition:broker`, or `*` for all.
 *   `leader.replication.throttled.replicas` counts while they lead and send,
 *   `follower.replication.throttled.replicas` while they follow and read.
 * - The broker settings `*.replication.throttled.rate` limit how many bytes per second each broker sends or reads for
 *   them.
 *
 * Traffic of in-sync replicas is counted but never delayed, because acks=all waits for it. As in Apache Kafka, the
 * rate is checked before a request and counted after it. So it holds on average, with bursts of one answer.
 */
import type { Config } from '../config/config.ts'
import { LONG_MAX } from '../config/key-row.ts'
import type { TopicConfig } from '../config/topic-config.ts'
import type { Clock } from '../../common/runtime/clock.ts'
import { WindowedRate } from '../../common/runtime/windowed-rate.ts'

/** Longest wait before the rate is checked again, because the limit may have been raised. */
const MAX_WAIT_MS = 1000

export interface ThrottleOptions {
  /** Bytes per second. */
  readonly limit: () => number
  readonly windows: number
  readonly windowMs: number
  readonly clock: Clock
}

export class ReplicationThrottle {
  readonly #limit: () => number
  readonly #rate: WindowedRate
  readonly #clock: Clock

  constructor({ limit, windows, windowMs, clock }: ThrottleOptions) {
    this.#limit = limit
    this.#rate = new WindowedRate(windows, windowMs)
    this.#clock = clock
  }

  /** If false, there is no limit, and nothing needs to be counted. */
  get isLimited(): boolean {
    return this.#limit() < LONG_MAX
  }

  record(bytes: number): void {
    if (bytes > 0 && this.isLimited) this.#rate.record(bytes, this.#clock.monotonicMs())
  }

  /** How long throttled replicas have to wait; 0 while the rate is within the limit. */
  get waitMs(): number {
    if (!this.isLimited) return 0
    return Math.min(this.#rate.simpleExcessMs(this.#limit(), this.#clock.monotonicMs()), MAX_WAIT_MS)
  }
}

/**
 * The throttles of one broker: for what it sends as a leader, reads as a follower, and moves between its log
 * directories.
 */
export interface ReplicationThrottles {
  readonly leader: ReplicationThrottle
  readonly follower: ReplicationThrottle
  readonly directories: ReplicationThrottle
}

export function replicationThrottles(config: Pick<Config, 'get'>, clock: Clock): ReplicationThrottles {
  const windows = config.get('replication.quota.window.num')
  const windowMs = config.get('replication.quota.window.size.seconds') * 1000
  const replicas = { windows, windowMs, clock }
  return {
    leader: new ReplicationThrottle({
      limit: () => config.get('leader.replication.throttled.rate'),
      ...replicas,
    }),
    follower: new ReplicationThrottle({
      limit: () => config.get('follower.replication.throttled.rate'),
      ...replicas,
    }),
    directories: new ReplicationThrottle({
      limit: () => config.get('replica.alter.log.dirs.io.max.bytes.per.second'),
      windows: config.get('alter.log.dirs.replication.quota.window.num'),
      windowMs: config.get('alter.log.dirs.replication.quota.window.size.seconds') * 1000,
      clock,
    }),
  }
}

type ListKey = 'leader.replication.throttled.replicas' | 'follower.replication.throttled.replicas'

/** Parsed lists, by the topic settings that they come from. Those never change. */
const known = new WeakMap<TopicConfig, Map<ListKey, ReadonlySet<string>>>()

/** Whether the topic setting `key` names the replica of partition `index` on this broker. */
export function isThrottledReplica(
  topicConfig: TopicConfig,
  key: ListKey,
  index: number,
  brokerId: number,
): boolean {
  let lists = known.get(topicConfig)
  if (lists === undefined) known.set(topicConfig, (lists = new Map()))
  let replicas = lists.get(key)
  if (replicas === undefined) lists.set(key, (replicas = new Set(topicConfig.get(key))))
  return replicas.has('*') || replicas.has(`${index}:${brokerId}`)
}
