/** SaslAuthenticate: carries the messages of the mechanism that SaslHandshake has selected. */
import { defineApi, t } from '../schema.ts'

export const SaslAuthenticate = defineApi({
  key: 36,
  name: 'SaslAuthenticate',
  versions: '0-2',
  flexible: '2+',
  request: {
    authBytes: t.bytes,
  },
  response: {
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    authBytes: t.bytes,
    sessionLifetimeMs: t.int64.versions('1+').default(0),
  },
})
