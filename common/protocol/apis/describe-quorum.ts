/** DescribeQuorum: returns the leader and the members of the metadata quorum (KIP-595, KIP-836, KIP-853). */
import { defineApi, t } from '../schema.ts'

const replicas = t.array({
  replicaId: t.int32,
  replicaDirectoryId: t.uuid.versions('2+'),
  logEndOffset: t.int64,
  lastFetchTimestamp: t.int64.versions('1+').default(-1),
  lastCaughtUpTimestamp: t.int64.versions('1+').default(-1),
})

export const DescribeQuorum = defineApi({
  key: 55,
  name: 'DescribeQuorum',
  versions: '0-2',
  flexible: '0+',
  request: {
    topics: t.array({
      topicName: t.string,
      partitions: t.array({ partitionIndex: t.int32 }),
    }),
  },
  response: {
    errorCode: t.int16,
    errorMessage: t.string.nullable().versions('2+').default(null),
    topics: t.array({
      topicName: t.string,
      partitions: t.array({
        partitionIndex: t.int32,
        errorCode: t.int16,
        errorMessage: t.string.nullable().versions('2+').default(null),
        leaderId: t.int32,
        leaderEpoch: t.int32,
        highWatermark: t.int64,
        currentVoters: replicas,
        observers: replicas,
      }),
    }),
    nodes: t
      .array({
        nodeId: t.int32,
        listeners: t.array({ name: t.string, host: t.string, port: t.uint16 }),
      })
      .versions('2+'),
  },
})
