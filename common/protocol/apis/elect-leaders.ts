/** ElectLeaders: elects the preferred leaders of partitions, or leaders that are not in sync (KIP-460). */
import { defineApi, t } from '../schema.ts'

export const ElectLeaders = defineApi({
  key: 43,
  name: 'ElectLeaders',
  versions: '0-2',
  flexible: '2+',
  request: {
    /** 0: preferred, 1: unclean. */
    electionType: t.int8.default(0).versions('1+'),
    /** null: all partitions of the cluster. */
    topicPartitions: t.array({ topic: t.string, partitions: t.array(t.int32) }).nullable(),
    timeoutMs: t.int32.default(60000),
  },
  response: {
    throttleTimeMs: t.int32,
    errorCode: t.int16.versions('1+'),
    replicaElectionResults: t.array({
      topic: t.string,
      partitionResult: t.array({
        partitionId: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().default(null),
      }),
    }),
  },
})
