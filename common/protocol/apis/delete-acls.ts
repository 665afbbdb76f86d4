/** DeleteAcls: deletes the ACLs that match the filters (KIP-140). */
import { defineApi, t } from '../schema.ts'

export const DeleteAcls = defineApi({
  key: 31,
  name: 'DeleteAcls',
  versions: '1-3',
  flexible: '2+',
  request: {
    filters: t.array({
      resourceTypeFilter: t.int8,
      resourceNameFilter: t.string.nullable(),
      patternTypeFilter: t.int8.default(3),
      principalFilter: t.string.nullable(),
      hostFilter: t.string.nullable(),
      operation: t.int8,
      permissionType: t.int8,
    }),
  },
  response: {
    throttleTimeMs: t.int32,
    filterResults: t.array({
      errorCode: t.int16,
      errorMessage: t.string.nullable().default(null),
      matchingAcls: t.array({
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
        resourceType: t.int8,
        resourceName: t.string,
        patternType: t.int8,
        principal: t.string,
        host: t.string,
        operation: t.int8,
        permissionType: t.int8,
      }),
    }),
  },
})
