/** RenewDelegationToken: postpones the expiry of a token (KIP-48). */
import { defineApi, t } from '../schema.ts'

export const RenewDelegationToken = defineApi({
  key: 39,
  name: 'RenewDelegationToken',
  versions: '1-2',
  flexible: '2+',
  request: { hmac: t.bytes, renewPeriodMs: t.int64 },
  response: { errorCode: t.int16, expiryTimestampMs: t.int64, throttleTimeMs: t.int32 },
})
