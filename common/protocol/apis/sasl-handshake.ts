/** SaslHandshake: selects the mechanism with which the client authenticates. */
import { defineApi, t } from '../schema.ts'

export const SaslHandshake = defineApi({
  key: 17,
  name: 'SaslHandshake',
  versions: '0-1',
  flexible: 'none',
  request: {
    mechanism: t.string,
  },
  response: {
    errorCode: t.int16,
    mechanisms: t.array(t.string),
  },
})
