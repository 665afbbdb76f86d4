/** ListGroups: lists the groups that this broker coordinates. v4 filters by state (KIP-518), v5 by type (KIP-848). */
import { defineApi, t } from '../schema.ts'

export const ListGroups = defineApi({
  key: 16,
  name: 'ListGroups',
  versions: '0-5',
  flexible: '3+',
  request: {
    statesFilter: t.array(t.string).versions('4+'),
    typesFilter: t.array(t.string).versions('5+'),
  },
  response: {
    throttleTimeMs: t.int32.versions('1+'),
    errorCode: t.int16,
    groups: t.array({
      groupId: t.string,
      protocolType: t.string,
      groupState: t.string.versions('4+'),
      groupType: t.string.versions('5+'),
    }),
  },
})
