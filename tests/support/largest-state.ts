/** Builds the largest group of each kind that the limits allow. Their members stay for half an hour, the longest session of a classic group. */
import { ConsumerGroupHeartbeat } from '../../common/protocol/apis/consumer-group-heartbeat.ts'
import { JoinGroup } from '../../common/protocol/apis/join-group.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { ShareGroupHeartbeat } from '../../common/protocol/apis/share-group-heartbeat.ts'
import { SyncGroup } from '../../common/protocol/apis/sync-group.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { ConsumerProtocolSubscription } from '../../common/protocol/records/consumer-protocol.ts'
import { ByteWriter } from '../../common/protocol/writer.ts'
import { DescribeGroups } from '../../common/protocol/apis/describe-groups.ts'
import type { TestClient } from './test-client.ts'
import { waitUntil } from './wait-until.ts'

const STAY_MS = 1_800_000
export const LONG_SESSIONS = Object.fromEntries(
  ['consumer', 'share'].flatMap((kind) =>
    ['session', 'max.session'].map((key) => [`group.${kind}.${key}.timeout.ms`, String(STAY_MS)]),
  ),
)
export const MAX_MEMBERS = 5000

export interface Site {
  readonly client: TestClient
  readonly connect: () => Promise<TestClient>
  /** Every member also reads this topic. */
  readonly topic: string
}

const numbers = (length: number): number[] => Array.from({ length }, (_, index) => index)

export function names(count: number, prefix: string): string[] {
  return numbers(count).map((index) => `${prefix}-${(index * 7919) % 1_000_003}`)
}

export function classicJoin(groupId: string, member: number, topics: string[], protocols = 1) {
  const writer = new ByteWriter()
  writer.int16(0)
  ConsumerProtocolSubscription.encode(0, { topics, ownedPartitions: [] }, writer)
  const metadata = writer.toBuffer()
  return {
    groupId,
    sessionTimeoutMs: STAY_MS,
    rebalanceTimeoutMs: STAY_MS,
    memberId: '',
    groupInstanceId: `i${member}`,
    protocolType: 'consumer',
    // The members share only their last protocol.
    protocols: [...names(protocols - 1, `p${member}`), 'range'].map((name) => ({ name, metadata })),
  }
}

export function consumerJoin(groupId: string, member: number, subscribedTopicNames: string[]) {
  const joining = { memberEpoch: 0, rebalanceTimeoutMs: STAY_MS, topicPartitions: [] }
  return { groupId, memberId: `m${member}`, subscribedTopicNames, ...joining }
}

function mustSucceed({ errorCode }: { errorCode: number }): void {
  expect(errorName(errorCode)).toBe('NONE')
}

/** A stable group. Each member has `topics` further topics, and `protocols` protocols. */
export async function classicGroup(
  { client, connect, topic }: Site,
  groupId: string,
  { members = MAX_MEMBERS, topics = 0, protocols = 32 } = {},
): Promise<void> {
  const join = (member: number) => classicJoin(groupId, member, [topic, ...names(topics, 't')], protocols)
  const { memberId } = await client.request(JoinGroup, 5, join(0))
  const others: TestClient[] = []
  for (let member = 1; member < members; member++) {
    others.push(await connect())
    others.at(-1)!.send(JoinGroup, 5, join(member))
    if (others.length < 250 && member < members - 1) continue
    const hasAll = async () =>
      (await client.request(DescribeGroups, 0, { groups: [groupId] })).groups[0]!.members.length > member
    await waitUntil(hasAll, 'the members have joined')
    for (const other of others.splice(0)) other.close()
  }
  const joined = await client.request(JoinGroup, 5, { ...join(0), memberId })
  expect(joined.members).toHaveLength(members)
  const assignments = joined.members.map((one) => ({ memberId: one.memberId, assignment: Buffer.alloc(0) }))
  mustSucceed(
    await client.request(SyncGroup, 3, { groupId, memberId, generationId: joined.generationId, assignments }),
  )
}

/** The members' subscriptions differ, and have 100,000 topics together, of which 10,000 are different. */
function topicsOf(member: number, members: number): string[] {
  const length = 100_000 / members - 1
  return numbers(length).map((index) => `t-${((member * length + index) * 7919) % 9999}`)
}

export async function consumerGroup(
  { client, topic }: Site,
  groupId: string,
  members: number,
): Promise<void> {
  for (const member of numbers(members)) {
    const topics = [topic, ...topicsOf(member, members)]
    mustSucceed(await client.request(ConsumerGroupHeartbeat, 1, consumerJoin(groupId, member, topics)))
  }
}

export async function shareGroup({ client, topic }: Site, groupId: string, members: number): Promise<void> {
  for (const member of numbers(members)) {
    const subscribedTopicNames = [topic, ...topicsOf(member, members)]
    const joining = { groupId, memberId: `m${member}`, memberEpoch: 0, subscribedTopicNames }
    mustSucceed(await client.request(ShareGroupHeartbeat, 1, joining))
  }
}

export async function offsets({ client, topic }: Site, groupId: string, partitions: number): Promise<void> {
  const committed = numbers(partitions).map((partitionIndex) => ({
    partitionIndex,
    committedOffset: 1,
    committedMetadata: '',
  }))
  const { topics } = await client.request(OffsetCommit, 8, {
    groupId,
    memberId: '',
    topics: [{ name: topic, partitions: committed }],
  })
  mustSucceed(topics[0]!.partitions[0]!)
}
