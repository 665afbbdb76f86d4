/** DescribeUserScramCredentials: lists the mechanisms for which users have a password (KIP-554). */
import { defineApi, t } from '../schema.ts'

export const DescribeUserScramCredentials = defineApi({
  key: 50,
  name: 'DescribeUserScramCredentials',
  versions: '0',
  flexible: '0+',
  request: {
    users: t.array({ name: t.string }).nullable(),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    results: t.array({
      user: t.string,
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      credentialInfos: t.array({ mechanism: t.int8, iterations: t.int32 }),
    }),
  },
})
