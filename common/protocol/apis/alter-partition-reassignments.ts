/** AlterPartitionReassignments: assigns other replicas to partitions, or cancels a reassignment (KIP-455). */
import { defineApi, t } from '../schema.ts'

export const AlterPartitionReassignments = defineApi({
  key: 45,
  name: 'AlterPartitionReassignments',
  versions: '0-1',
  flexible: '0+',
  request: {
    timeoutMs: t.int32.default(60000),
    allowReplicationFactorChange: t.boolean.default(true).versions('1+'),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        /** null cancels the reassignment in progress. */
        replicas: t.array(t.int32).nullable().default(null),
      }),
    }),
  },
  response: {
    throttleTimeMs: t.int32,
    allowReplicationFactorChange: t.boolean.default(true).versions('1+'),
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    responses: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
      }),
    }),
  },
})
