/** Keeps a cluster changing, so that the console has all its work: each group has a member, and its partitions get records and commits. */
import { setTimeout as delay } from 'node:timers/promises'
import { askCoordinator, forEachKey } from '../../client/admin/coordinators.ts'
import { Cluster } from '../../client/cluster.ts'
import { checked } from '../../client/errors.ts'
import { Producer } from '../../client/producer/producer.ts'
import { JoinGroup } from '../../common/protocol/apis/join-group.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { SyncGroup } from '../../common/protocol/apis/sync-group.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../common/protocol/records/consumer-protocol.ts'
import { consumerMessage } from '../groups/classic-members.ts'
import type { TopicShape } from '../scale/scale-cluster.ts'

/** Each partition gets a record, and each group commits, once in this time. */
const ROUND_MS = 5_000
const STEPS = 50
/** The longest that brokers allow, so that members need no heartbeats. */
const SESSION_MS = 1_800_000

interface Member {
  readonly groupId: string
  readonly memberId: string
  readonly generationId: number
  readonly topic: TopicShape
}

/** Two groups read each of `topics`. Resolves with the function that ends the load. */
export async function startLoad(
  bootstrap: readonly string[],
  topics: readonly TopicShape[],
): Promise<() => Promise<void>> {
  const cluster = new Cluster({ bootstrap })
  const producer = new Producer(cluster)
  const members = await forEachKey([...[...topics, ...topics].entries()], ([index, topic]) =>
    join(cluster, `group-${index}`, topic),
  )
  let isOver = false
  const work = async (step: number): Promise<void> => {
    await delay((step * ROUND_MS) / STEPS)
    const isOwn = (_: unknown, index: number): boolean => index % STEPS === step
    const records = topics
      .filter(isOwn)
      .flatMap((topic) =>
        partitionsOf(topic).map((partition) => ({ topic: topic.name, partition, value: 'x' })),
      )
    for (let round = 0; ; round++) {
      if (isOver) return
      const commits = members.filter(isOwn).map((member) => commit(cluster, member, Math.max(0, round - 1)))
      // The benchmark kills brokers, so calls may fail.
      await Promise.allSettled([delay(ROUND_MS), producer.sendAll(records), ...commits])
    }
  }
  for (let step = 0; step < STEPS; step++) void work(step)
  return async () => {
    isOver = true
    await producer.close().catch(() => {})
    cluster.close()
  }
}

function join(cluster: Cluster, groupId: string, topic: TopicShape): Promise<Member> {
  return askCoordinator(cluster, 'JoinGroup', ['group', groupId], {}, async (coordinator) => {
    const protocols = [
      { name: 'range', metadata: consumerMessage(ConsumerProtocolSubscription, { topics: [topic.name] }) },
    ]
    const request = {
      groupId,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: SESSION_MS,
      memberId: '',
      protocolType: 'consumer',
      protocols,
    }
    // Later versions need a second request.
    const { memberId, generationId } = checked(
      await coordinator.request(JoinGroup, request, { maxVersion: 3 }),
    )
    const assignedPartitions = [{ topic: topic.name, partitions: partitionsOf(topic) }]
    const assignments = [
      { memberId, assignment: consumerMessage(ConsumerProtocolAssignment, { assignedPartitions }) },
    ]
    checked(
      await coordinator.request(
        SyncGroup,
        { groupId, generationId, memberId, assignments },
        { maxVersion: 3 },
      ),
    )
    return { groupId, memberId, generationId, topic }
  })
}

function commit(
  cluster: Cluster,
  { groupId, memberId, generationId, topic }: Member,
  committedOffset: number,
): Promise<void> {
  const partitions = partitionsOf(topic).map((partitionIndex) => ({
    partitionIndex,
    committedOffset,
    committedMetadata: '',
  }))
  const request = {
    groupId,
    memberId,
    generationIdOrMemberEpoch: generationId,
    topics: [{ name: topic.name, partitions }],
  }
  return askCoordinator(cluster, 'OffsetCommit', ['group', groupId], {}, async (coordinator) => {
    checked((await coordinator.request(OffsetCommit, request, { maxVersion: 9 })).topics[0]!.partitions[0]!)
  })
}

function partitionsOf({ partitions }: TopicShape): number[] {
  return Array.from({ length: partitions }, (_, index) => index)
}
