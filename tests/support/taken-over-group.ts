/**
 * A consumer group that begins on another broker and continues on our coordinator. A member joins there. Our
 * coordinator then answers the member by the log of `__consumer_offsets`.
 */
import { ClusterTopics } from '../../broker/coordinator/groups/cluster-topics.ts'
import { groupSettings, shareGroupSettings } from '../../broker/coordinator/groups/group-settings.ts'
import { GroupShard } from '../../broker/coordinator/groups/group-shard.ts'
import type { ConsumerHeartbeatReply } from '../../broker/coordinator/groups/messages.ts'
import { ConsumerGroupHeartbeat } from '../../common/protocol/apis/consumer-group-heartbeat.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import { silentLogger } from '../../common/runtime/logger.ts'
import type { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import { ImageSource, topicImage } from './image-source.ts'
import { recordsIn, storageConfig } from './log-scene.ts'
import { ManualClock } from './manual-clock.ts'
import type { TestClient } from './test-client.ts'
import { waitUntil } from './wait-until.ts'

const GROUP = 'taken-over'
const MEMBER = 'member-1'

export interface JoinedGroup {
  readonly groupId: string
  readonly memberEpoch: number
  /** The topic ids, by name. */
  readonly topics: ReadonlyMap<string, string>
}

/**
 * A member of the consumer protocol joins. It stays until it has partition 0 of each topic, which is the only
 * one.
 */
export async function joinGroupAt(client: TestClient, topics: readonly string[]): Promise<JoinedGroup> {
  const who = { groupId: GROUP, memberId: MEMBER }
  const joining = { rebalanceTimeoutMs: 60_000, subscribedTopicNames: [...topics], topicPartitions: [] }
  let memberEpoch = 0
  let owned: { topicId: string; partitions: number[] }[] = []
  // Asking for the coordinator creates `__consumer_offsets`.
  const isServed = async (): Promise<boolean> =>
    (await client.request(FindCoordinator, 3, { key: GROUP, keyType: 0 })).errorCode === 0
  await waitUntil(isServed, 'the group has a coordinator', 60_000)
  const hasAll = async (): Promise<boolean> => {
    const rest = memberEpoch === 0 ? joining : { topicPartitions: owned }
    const answer = await client.request(ConsumerGroupHeartbeat, 1, { ...who, memberEpoch, ...rest })
    if (answer.errorCode !== 0) return false
    memberEpoch = answer.memberEpoch
    const before = owned.length
    owned = answer.assignment?.topicPartitions ?? owned
    return before === topics.length
  }
  await waitUntil(hasAll, 'the member has its partitions', 60_000)
  const { topics: described } = await client.request(Metadata, 12, {
    topics: topics.map((name) => ({ name, topicId: 'AAAAAAAAAAAAAAAAAAAAAA' })),
    allowAutoTopicCreation: false,
  })
  const ids = described.map(({ name, topicId }) => [name!, topicId] as const)
  return { groupId: GROUP, memberEpoch, topics: new Map(ids) }
}

/**
 * What our coordinator answers the member after it has read the log of the group's partition.
 * `partitionCount`: the partitions of each topic. `rack`: the rack of the broker that has them.
 */
export async function heartbeatHere(
  log: PartitionLog,
  { groupId, memberEpoch, topics }: JoinedGroup,
  { partitionCount, rack }: { readonly partitionCount: number; readonly rack: string },
): Promise<ConsumerHeartbeatReply> {
  const metadata = new ImageSource()
  metadata.setBrokers(1)
  metadata.setTopics(...Array.from(topics, ([name, id]) => topicImage(name, id, partitionCount)))
  const seen = new ClusterTopics(metadata)
  seen.seeBrokers({ brokers: new Map([[1, { ...metadata.image.brokers.get(1)!, rack }]]) })
  const shard = new GroupShard({
    settings: groupSettings(storageConfig, metadata, seen, () => 'new'),
    shareSettings: shareGroupSettings(storageConfig, metadata, seen),
    append: () => Promise.resolve(0),
    findTopics: () => Promise.resolve({ resolved: new Map(), version: 0 }),
    clock: new ManualClock(),
    logger: silentLogger,
  })
  for (const record of recordsIn(log)) {
    shard.replay({ key: record.key!, value: record.value }, record.offset, -1)
  }
  shard.start()
  const reply = await shard.ask<'consumer-heartbeat'>(groupId, {
    kind: 'consumer-heartbeat',
    memberId: MEMBER,
    instanceId: null,
    memberEpoch,
    clientId: 'test',
    clientHost: '/127.0.0.1',
    rackId: null,
    rebalanceTimeoutMs: -1,
    topicNames: null,
    topicRegex: null,
    serverAssignor: null,
    owned: null,
    bringsMemberId: true,
  })
  shard.stop()
  return reply
}
