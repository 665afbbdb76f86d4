/** DescribeDelegationToken: lists tokens with their passwords (KIP-48). */
import { defineApi, t } from '../schema.ts'

export const DescribeDelegationToken = defineApi({
  key: 41,
  name: 'DescribeDelegationToken',
  versions: '1-3',
  flexible: '2+',
  request: {
    owners: t.array({ principalType: t.string, principalName: t.string }).nullable(),
  },
  response: {
    errorCode: t.int16,
    tokens: t.array({
      principalType: t.string,
      principalName: t.string,
      tokenRequesterPrincipalType: t.string.versions('3+'),
      tokenRequesterPrincipalName: t.string.versions('3+'),
      issueTimestamp: t.int64,
      expiryTimestamp: t.int64,
      maxTimestamp: t.int64,
      tokenId: t.string,
      hmac: t.bytes,
      renewers: t.array({ principalType: t.string, principalName: t.string }),
    }),
    throttleTimeMs: t.int32,
  },
})
