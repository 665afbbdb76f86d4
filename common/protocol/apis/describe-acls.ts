/** DescribeAcls: lists the ACLs that match a filter (KIP-140). */
import { defineApi, t } from '../schema.ts'

export const DescribeAcls = defineApi({
  key: 29,
  name: 'DescribeAcls',
  versions: '1-3',
  flexible: '2+',
  request: {
    resourceTypeFilter: t.int8,
    resourceNameFilter: t.string.nullable(),
    patternTypeFilter: t.int8.default(3),
    principalFilter: t.string.nullable(),
    hostFilter: t.string.nullable(),
    operation: t.int8,
    permissionType: t.int8,
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    resources: t.array({
      resourceType: t.int8,
      resourceName: t.string,
      patternType: t.int8.default(3),
      acls: t.array({
        principal: t.string,
        host: t.string,
        operation: t.int8,
        permissionType: t.int8,
      }),
    }),
  },
})
