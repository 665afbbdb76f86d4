/** CreateDelegationToken: issues a token with which a client logs in as the token's owner (KIP-48, KIP-373). */
import { defineApi, t } from '../schema.ts'

export const CreateDelegationToken = defineApi({
  key: 38,
  name: 'CreateDelegationToken',
  versions: '1-3',
  flexible: '2+',
  request: {
    ownerPrincipalType: t.string.nullable().versions('3+').default(null),
    ownerPrincipalName: t.string.nullable().versions('3+').default(null),
    renewers: t.array({ principalType: t.string, principalName: t.string }),
    maxLifetimeMs: t.int64,
  },
  response: {
    errorCode: t.int16,
    principalType: t.string,
    principalName: t.string,
    tokenRequesterPrincipalType: t.string.versions('3+'),
    tokenRequesterPrincipalName: t.string.versions('3+'),
    issueTimestampMs: t.int64,
    expiryTimestampMs: t.int64,
    maxTimestampMs: t.int64,
    tokenId: t.string,
    hmac: t.bytes,
    throttleTimeMs: t.int32,
  },
})
