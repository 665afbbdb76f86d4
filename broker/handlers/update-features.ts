/**
 * UpdateFeatures: succeeds if the request changes nothing. Otherwise it fails, because each release serves only one
 * level of each feature. v1 adds validateOnly, and distinguishes safe from unsafe downgrades (KIP-778). v2 has one
 * result for all features.
 */
import type { UpdateFeatures } from '../../common/protocol/apis/update-features.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { FINALIZED_FEATURES } from './support/features.ts'

/** Upgrade, safe downgrade, unsafe downgrade. */
const UPGRADE_TYPES = [1, 2, 3]

type FeatureUpdate = RequestOf<typeof UpdateFeatures>['featureUpdates'][number]

export const updateFeatures: Handler<typeof UpdateFeatures> = ({ featureUpdates }) => {
  for (const update of featureUpdates) checkChangesNothing(update)
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    results: featureUpdates.map(({ feature }) => ({ feature, errorCode: 0 })),
  }
}

function checkChangesNothing({ feature, maxVersionLevel, upgradeType }: FeatureUpdate): void {
  const finalized = FINALIZED_FEATURES.find(({ name }) => name === feature)
  const refuse = (why: string): KafkaError =>
    new KafkaError('INVALID_UPDATE_VERSION', `no feature was changed: ${why}`)
  if (finalized === undefined) {
    const names = FINALIZED_FEATURES.map(({ name }) => name).join(', ')
    throw refuse(`this cluster has no feature "${feature}", only ${names}`)
  }
  if (finalized.maxVersionLevel !== maxVersionLevel)
    throw refuse(
      `${feature} is ${finalized.maxVersionLevel} in this release of the brokers, and cannot become ${maxVersionLevel}`,
    )
  if (!UPGRADE_TYPES.includes(upgradeType)) throw refuse(`there is no upgrade type ${upgradeType}`)
}

export const updateFeaturesFailed: ErrorResponse<typeof UpdateFeatures> = (_request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  errorMessage: error.text,
})
