/** Keeps the canary's topic. Its records are worth nothing, so a topic that no longer fits the brokers is deleted and made again. */
import { isDeepStrictEqual } from 'node:util'

import { createTopics } from '../../client/admin/topic-changes.ts'
import { oneLeaderEach } from '../../client/broker-nodes.ts'
import type { Broker, Cluster, TopicMetadata } from '../../client/cluster.ts'
import type { Connection } from '../../client/connection.ts'
import { checked } from '../../client/errors.ts'
import { CANARY_TOPIC } from '../../common/canary.ts'
import { DeleteTopics } from '../../common/protocol/apis/delete-topics.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { errorCode } from '../../common/protocol/errors.ts'

const HOUR_MS = String(3_600_000)
/** All other settings are the cluster's defaults, so that a wrong default hits the canary too. */
const CONFIGS = {
  'cleanup.policy': 'delete',
  'retention.ms': HOUR_MS,
  'segment.ms': HOUR_MS,
  'backup.enable': 'false',
}
const DELETE_TIMEOUT_MS = 5_000

/** A topic that does not exist has no partitions. */
export async function askTopic(connection: Connection): Promise<{ brokers: Broker[]; topic: TopicMetadata }> {
  const { brokers, topics } = await connection.request(Metadata, {
    topics: [{ name: CANARY_TOPIC }],
    allowAutoTopicCreation: false,
  })
  const topic = topics[0]!
  return {
    brokers,
    topic: topic.errorCode === errorCode('UNKNOWN_TOPIC_OR_PARTITION') ? topic : checked(topic),
  }
}

/** `nodes` has the ids of each node's brokers. */
export function fits({ partitions }: TopicMetadata, nodes: readonly (readonly number[])[]): boolean {
  const assignment = partitions.map(({ replicaNodes }) => replicaNodes)
  return (
    isDeepStrictEqual(assignment, oneLeaderEach(nodes)) && partitions.every(({ leaderId }) => leaderId >= 0)
  )
}

export async function createTopic(cluster: Cluster, nodes: readonly (readonly number[])[]): Promise<void> {
  const wanted = { name: CANARY_TOPIC, assignment: oneLeaderEach(nodes), configs: CONFIGS }
  const { error } = (await createTopics(cluster, [wanted]))[0]!
  if (error !== undefined && error.error !== 'TOPIC_ALREADY_EXISTS') throw error
}

/** It goes by the id, because another console may have made a new topic meanwhile. Brokers may forbid the deletion. */
export async function deleteTopic(cluster: Cluster, { topicId }: TopicMetadata): Promise<void> {
  await cluster.requestAny(DeleteTopics, { topics: [{ topicId }], timeoutMs: DELETE_TIMEOUT_MS })
}
