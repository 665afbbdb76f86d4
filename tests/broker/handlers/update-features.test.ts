import type { RequestContext } from '../../../broker/handlers/context.ts'
import { updateFeatures } from '../../../broker/handlers/update-features.ts'

const UPGRADE = 1
const DOWNGRADE = 2

function update(feature: string, maxVersionLevel: number, upgradeType = UPGRADE): unknown {
  const featureUpdates = [{ feature, maxVersionLevel, upgradeType, allowDowngrade: false }]
  const request = { timeoutMs: 1_000, featureUpdates, validateOnly: false }
  return updateFeatures(request, {} as RequestContext)
}

test('accepts a feature level that is already finalized', () => {
  const results = [{ feature: 'metadata.version', errorCode: 0 }]
  expect(update('metadata.version', 30)).toEqual({ throttleTimeMs: 0, errorCode: 0, results })
  expect(update('group.version', 1, DOWNGRADE)).toMatchObject({ errorCode: 0 })
})

test.each([
  ['metadata.version', 31, UPGRADE, /metadata\.version is 30 in this release .* cannot become 31/],
  ['transaction.version', 1, DOWNGRADE, /transaction\.version is 2 in this release .* cannot become 1/],
  ['group.version', 0, DOWNGRADE, /cannot become 0/],
  ['streams.version', 1, UPGRADE, /no feature "streams\.version", only group\.version, metadata\.version/],
  ['group.version', 1, 9, /no upgrade type 9/],
])('%s=%i by upgrade type %i is refused, and says why', (feature, level, upgradeType, why) => {
  expect(() => update(feature, level, upgradeType)).toThrow(
    expect.objectContaining({
      error: 'INVALID_UPDATE_VERSION',
      message: expect.stringMatching(why) as string,
    }),
  )
})
