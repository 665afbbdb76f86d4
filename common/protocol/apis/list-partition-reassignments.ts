/** ListPartitionReassignments: lists the reassignments in progress (KIP-455). */
import { defineApi, t } from '../schema.ts'

export const ListPartitionReassignments = defineApi({
  key: 46,
  name: 'ListPartitionReassignments',
  versions: '0-0',
  flexible: '0+',
  request: {
    timeoutMs: t.int32.default(60000),
    /** null: all partitions of the cluster. */
    topics: t
      .array({ name: t.string, partitionIndexes: t.array(t.int32) })
      .nullable()
      .default(null),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16,
    errorMessage: t.string.nullable().default(null),
    topics: t.array({
      name: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        replicas: t.array(t.int32),
        addingReplicas: t.array(t.int32),
        removingReplicas: t.array(t.int32),
      }),
    }),
  },
})
