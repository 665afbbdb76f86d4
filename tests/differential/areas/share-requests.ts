/** Requests of share groups that several areas use. */
import { AlterShareGroupOffsets } from '../../../common/protocol/apis/alter-share-group-offsets.ts'
import { DeleteShareGroupOffsets } from '../../../common/protocol/apis/delete-share-group-offsets.ts'
import { DescribeShareGroupOffsets } from '../../../common/protocol/apis/describe-share-group-offsets.ts'
import { ShareAcknowledge } from '../../../common/protocol/apis/share-acknowledge.ts'
import { ShareFetch } from '../../../common/protocol/apis/share-fetch.ts'
import { ShareGroupDescribe } from '../../../common/protocol/apis/share-group-describe.ts'
import { ShareGroupHeartbeat } from '../../../common/protocol/apis/share-group-heartbeat.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import { ask, eventually, type Step } from '../case.ts'
import type { Scene } from '../scene.ts'

/** Apache Kafka takes only ids of this form in a share session. */
export const MEMBER = 'AAAAAAAAAAAAAAAAAAAAbQ'
export const OTHER_MEMBER = 'AAAAAAAAAAAAAAAAAAAAbg'

/** The first offset, the last one, and the types. */
export type Ack = readonly [number, number, ...number[]]
export type Fetch = Partial<RequestToSend<typeof ShareFetch>>

/** What a request is about. A topic that begins with "no" has an id that no topic has. */
export interface Target {
  readonly groupId: string
  readonly topic: string
  readonly partition?: number
  readonly memberId?: string
}

function topicsOf(scene: Scene, { topic, partition: partitionIndex = 0 }: Target, acks: readonly Ack[]) {
  const acknowledgementBatches = acks.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
    firstOffset,
    lastOffset,
    acknowledgeTypes,
  }))
  const topicId = topic.startsWith('no') ? 'AAAAAAAAAAAAAAAAAAAA_w' : scene.topicId(topic)
  return [{ topicId, partitions: [{ partitionIndex, acknowledgementBatches }] }]
}

export function fetch(
  target: Target,
  shareSessionEpoch: number,
  acks: readonly Ack[] = [],
  rest: Fetch = {},
  version = 2,
): Step {
  const { groupId, memberId = MEMBER } = target
  const limits = { maxWaitMs: 200, minBytes: 1, maxBytes: 1_000_000, maxRecords: 500, batchSize: 500 }
  return ask(ShareFetch, version, (scene) => ({
    groupId,
    memberId,
    shareSessionEpoch,
    ...limits,
    topics: topicsOf(scene, target, acks),
    forgottenTopicsData: [],
    ...rest,
  }))
}

export function acknowledge(
  target: Target,
  shareSessionEpoch: number,
  acks: readonly Ack[],
  isRenewAck = false,
  version = 2,
): Step {
  const { groupId, memberId = MEMBER } = target
  return ask(ShareAcknowledge, version, (scene) => ({
    groupId,
    memberId,
    shareSessionEpoch,
    isRenewAck,
    topics: topicsOf(scene, target, acks),
  }))
}

export function beat(
  groupId: string,
  memberEpoch: number | 'current',
  rest: Partial<RequestToSend<typeof ShareGroupHeartbeat>> = {},
): Step {
  return eventually(
    ask(ShareGroupHeartbeat, 1, (scene) => ({
      groupId,
      memberId: MEMBER,
      memberEpoch: memberEpoch === 'current' ? scene.memberEpoch : memberEpoch,
      ...rest,
    })),
  )
}

export function describe(groupIds: string[], includeAuthorizedOperations = false): Step {
  return ask(ShareGroupDescribe, 1, { groupIds, includeAuthorizedOperations })
}

export function offsets(
  groupId: string,
  topics: readonly string[] | null,
  partitions = [0],
  version = 1,
): Step {
  const groups = [{ groupId, topics: topics && topics.map((topicName) => ({ topicName, partitions })) }]
  return ask(DescribeShareGroupOffsets, version, { groups })
}

export function reset(groupId: string, topics: readonly string[], startOffset = 0, partitionIndex = 0): Step {
  const partitions = [{ partitionIndex, startOffset }]
  return ask(AlterShareGroupOffsets, 0, {
    groupId,
    topics: topics.map((topicName) => ({ topicName, partitions })),
  })
}

export function deleteOffsets(groupId: string, topics: readonly string[]): Step {
  return ask(DeleteShareGroupOffsets, 0, { groupId, topics: topics.map((topicName) => ({ topicName })) })
}
