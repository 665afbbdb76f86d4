/** ExpireDelegationToken: ends a token now, or after a period (KIP-48). */
import { defineApi, t } from '../schema.ts'

export const ExpireDelegationToken = defineApi({
  key: 40,
  name: 'ExpireDelegationToken',
  versions: '1-2',
  flexible: '2+',
  request: { hmac: t.bytes, expiryTimePeriodMs: t.int64 },
  response: { errorCode: t.int16, expiryTimestampMs: t.int64, throttleTimeMs: t.int32 },
})
