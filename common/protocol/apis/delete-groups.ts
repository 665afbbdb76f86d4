/** DeleteGroups: deletes groups without members, together with their offsets (KIP-229). */
import { defineApi, t } from '../schema.ts'

export const DeleteGroups = defineApi({
  key: 42,
  name: 'DeleteGroups',
  versions: '0-2',
  flexible: '2+',
  request: {
    groupsNames: t.array(t.string),
  },
  response: {
    throttleTimeMs: t.int32,
    results: t.array({
      groupId: t.string,
      errorCode: t.int16,
    }),
  },
})
