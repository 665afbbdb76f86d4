/**
 * Features are levels of protocols that all brokers of the cluster support (KIP-584). The levels cannot be changed:
 * each release has finalized the levels that it serves.
 */

interface Feature {
  readonly name: string
  readonly minVersion: number
  readonly maxVersion: number
}

/** The levels of Apache Kafka 4.3, without the features that this broker does not have. */
export const SUPPORTED_FEATURES: readonly Feature[] = [
  // 1: groups of the consumer protocol (KIP-848).
  { name: 'group.version', minVersion: 0, maxVersion: 1 },
  // 30 is "4.3-IV0". Tools show it as the Kafka release of the cluster.
  { name: 'metadata.version', minVersion: 7, maxVersion: 30 },
  // 1: share groups (KIP-932).
  { name: 'share.version', minVersion: 0, maxVersion: 1 },
  // 1: records with tagged fields. 2: a new producer epoch for each transaction (KIP-890).
  { name: 'transaction.version', minVersion: 0, maxVersion: 2 },
]

export const FINALIZED_FEATURES = SUPPORTED_FEATURES.map(({ name, maxVersion }) => ({
  name,
  minVersionLevel: maxVersion,
  maxVersionLevel: maxVersion,
}))

/**
 * Increase this number in a release that finalizes other levels. If brokers differ, clients use the levels that have
 * the highest epoch.
 */
export const FEATURES_EPOCH = 2
