/** The state that clients pile up in a broker. Brokers limit it, and findings explain it with the same words. */

export const STATE_KINDS = {
  transactional_ids: {
    title: 'transactional ids',
    heapShare: 0.16,
    atLimit: 'the broker refuses new transactional ids',
    advice:
      "let producers use their ids again (Flink's naming POOLING), or lower transactional.id.expiration.ms",
  },
  groups: {
    title: 'groups with their offsets',
    heapShare: 0.12,
    atLimit: 'the broker refuses new groups',
    advice:
      'let consumers use their group ids again, delete unused groups, or lower offsets.retention.minutes',
  },
  producer_ids: {
    title: 'producer ids in its partitions',
    heapShare: 0.15,
    atLimit:
      'partitions with many producers refuse new producers. From 90 %, they forget a producer after an idle hour',
    advice: 'let applications keep their producers open, or lower producer.id.expiration.ms',
  },
  segments: {
    title: 'closed segments',
    heapShare: 0.1,
    atLimit:
      'logs with many segments let the next segment grow to 1 GiB, so their retention and compaction come later',
    advice:
      "raise segment.bytes and segment.ms of such topics, and check the producers' timestamps. Retention then removes the small segments",
  },
} as const

export type StateKind = keyof typeof STATE_KINDS

export interface StateReport {
  readonly kind: StateKind
  readonly entries: number
  /** An estimate of their heap. */
  readonly bytes: number
  /** 1 at the limit. */
  readonly ratio: number
  /** The topic of the partition with the most entries. */
  readonly topic?: string | undefined
}

export const WARNED_RATIO = 0.7
