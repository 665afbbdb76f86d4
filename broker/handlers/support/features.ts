/**
 * Features are levels of protocols that all brokers of the cluster support (KIP-584). The levels cannot be changed:
 * each release has finalized the levels that it serves.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { MetadataImage } from '../../metadata/image.ts'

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
const FEATURES_EPOCH = 2

type Brokers = Pick<MetadataImage, 'brokers'>

/** The features of the cluster now. During an upgrade they are those of the release before share groups. */
export function finalizedFeatures(image: Brokers): { epoch: number; features: typeof FINALIZED_FEATURES } {
  if (withoutShareGroups(image).length === 0) return { epoch: FEATURES_EPOCH, features: FINALIZED_FEATURES }
  return { epoch: 1, features: FINALIZED_FEATURES.filter(({ name }) => name !== 'share.version') }
}

/** Throws UNSUPPORTED_VERSION while a broker of an earlier release is registered. */
export function mustOfferShareGroups(image: Brokers): void {
  const ids = withoutShareGroups(image)
  if (ids.length === 0) return
  throw new KafkaError(
    'UNSUPPORTED_VERSION',
    `share groups need brokerkit 0.6 or later on all brokers, and broker ${ids.join(', ')} runs an earlier release. Finish the upgrade first`,
  )
}

function withoutShareGroups({ brokers }: Brokers): number[] {
  return [...brokers.values()].filter(({ hasShareGroups }) => !hasShareGroups).map(({ id }) => id)
}
