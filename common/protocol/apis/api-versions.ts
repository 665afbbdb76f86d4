/** ApiVersions: lists the APIs and versions that this broker serves. The response always has header v0 (KIP-511). */
import { defineApi, t } from '../schema.ts'

export const ApiVersions = defineApi({
  key: 18,
  name: 'ApiVersions',
  versions: '0-4',
  flexible: '3+',
  request: {
    clientSoftwareName: t.string.versions('3+'),
    clientSoftwareVersion: t.string.versions('3+'),
  },
  response: {
    errorCode: t.int16,
    apiKeys: t.array({
      apiKey: t.int16,
      minVersion: t.int16,
      maxVersion: t.int16,
    }),
    throttleTimeMs: t.int32.versions('1+'),
    supportedFeatures: t
      .array({
        name: t.string,
        minVersion: t.int16,
        maxVersion: t.int16,
      })
      .versions('3+')
      .tagged(0),
    finalizedFeaturesEpoch: t.int64.versions('3+').default(-1).tagged(1),
    finalizedFeatures: t
      .array({
        name: t.string,
        maxVersionLevel: t.int16,
        minVersionLevel: t.int16,
      })
      .versions('3+')
      .tagged(2),
    zkMigrationReady: t.boolean.versions('3+').default(false).tagged(3),
    /** Our own, and only to our client: the broker checks `expectedOffset` in Produce. */
    checksLogEnd: t.boolean.versions('3+').default(false).tagged(1000),
    /** Our own, and only to our client: the broker knows `mirrorState` in Produce and in OffsetCommit. */
    takesCopies: t.boolean.versions('3+').default(false).tagged(1001),
    /** Our own, and only to our client: the APIs that Apache Kafka does not have. */
    ownApiKeys: t
      .array({ apiKey: t.int16, minVersion: t.int16, maxVersion: t.int16 })
      .versions('3+')
      .tagged(1002),
  },
})
