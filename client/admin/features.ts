/** Lists and changes the levels of a cluster's features (KIP-584). */
import { UpdateFeatures } from '../../common/protocol/apis/update-features.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import type { Cluster } from '../cluster.ts'
import { checked, errorOf } from '../errors.ts'
import { type AnyBrokerOptions, askAnyBroker } from './any-broker.ts'
import { describeVersions } from './brokers.ts'

export interface Features {
  /** Grows with each change of a level. Null if the cluster has finalized none. */
  readonly epoch: number | null
  /** Sorted by name. */
  readonly features: readonly {
    readonly name: string
    readonly minLevel: number
    readonly maxLevel: number
    /** The level that the cluster uses. 0 means that the feature is off. */
    readonly level: number
  }[]
}

const KINDS = { upgrade: 1, 'safe downgrade': 2, 'unsafe downgrade': 3 } as const
export type UpdateKind = keyof typeof KINDS

export async function describeFeatures(cluster: Cluster, options: AnyBrokerOptions = {}): Promise<Features> {
  const { supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch } = await describeVersions(
    cluster,
    options,
  )
  const features = supportedFeatures.map(({ name, minVersion, maxVersion }) => ({
    name,
    minLevel: minVersion,
    maxLevel: maxVersion,
    level: finalizedFeatures.find((one) => one.name === name)?.maxVersionLevel ?? 0,
  }))
  return {
    epoch: finalizedFeaturesEpoch < 0 ? null : finalizedFeaturesEpoch,
    features: features.sort((a, b) => (a.name < b.name ? -1 : 1)),
  }
}

/** Returns the errors by feature. Brokers before Kafka 4.0 may change some features and refuse others. */
export function updateFeatures(
  cluster: Cluster,
  levels: ReadonlyMap<string, number>,
  kind: UpdateKind,
  { validateOnly = false, ...options }: AnyBrokerOptions & { readonly validateOnly?: boolean } = {},
): Promise<Map<string, KafkaError>> {
  const featureUpdates = [...levels].map(([feature, maxVersionLevel]) => ({
    feature,
    maxVersionLevel,
    allowDowngrade: kind !== 'upgrade',
    upgradeType: KINDS[kind],
  }))
  const request = { featureUpdates, validateOnly, timeoutMs: cluster.settings.requestTimeoutMs }
  // Version 0 would drop `validateOnly`, and make the change.
  const minVersion = Number(validateOnly)
  return askAnyBroker(cluster, UpdateFeatures, request, { ...options, minVersion }, (response) => {
    if (errorOf(response)?.retriable) checked(response)
    const errors = new Map<string, KafkaError>()
    for (const feature of levels.keys()) {
      const error =
        errorOf(response) ?? errorOf(response.results.find((one) => one.feature === feature) ?? response)
      if (error !== undefined) errors.set(feature, error)
    }
    return errors
  })
}
