/**
 * UpdateFeatures: changes the levels of the features that all brokers support (KIP-584, KIP-778). From v2 on, there
 * is one result for all features together.
 */
import { defineApi, t } from '../schema.ts'

export const UpdateFeatures = defineApi({
  key: 57,
  name: 'UpdateFeatures',
  versions: '0-2',
  flexible: '0+',
  request: {
    timeoutMs: t.int32.default(60_000),
    featureUpdates: t.array({
      feature: t.string,
      maxVersionLevel: t.int16,
      allowDowngrade: t.boolean.versions('0'),
      upgradeType: t.int8.versions('1+').default(1),
    }),
    validateOnly: t.boolean.versions('1+').default(false),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    results: t
      .array({
        feature: t.string,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
      })
      .versions('0-1'),
  },
})
