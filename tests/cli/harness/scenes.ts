/**
 * Records, groups and transactions for scripts and tests. The members here send single requests and no heartbeats. So a
 * group stays in the state that a scene gives it, with the same epochs in each run.
 */
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { ShareGroupHeartbeat } from '../../../common/protocol/apis/share-group-heartbeat.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import {
  ConsumerProtocolAssignment,
  ConsumerProtocolSubscription,
} from '../../../common/protocol/records/consumer-protocol.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { askCoordinator } from '../../../client/admin/coordinators.ts'
import { alterGroupOffsets } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { allChecked, checked } from '../../../client/errors.ts'
import { Producer } from '../../../client/producer/producer.ts'
import { waitUntil } from '../../support/wait-until.ts'

/** The timestamp of the first record of each partition. The following records are one minute apart. */
export const FIRST_TIME_MS = Date.parse('2020-01-01T00:00:00Z')
const SESSION_MS = 1_800_000

/** For brokers: no member times out, no assignment is put off, and no record of 2020 is deleted. */
export const STILL = {
  'group.consumer.session.timeout.ms': String(SESSION_MS),
  'group.consumer.max.session.timeout.ms': String(SESSION_MS),
  'group.consumer.assignment.interval.ms': '0',
  'log.retention.ms': '-1',
}

/** `counts` has the number of records for each partition. Each record is a batch, so sizes are the same in each run. */
export async function fill(
  cluster: Cluster,
  topic: string,
  counts: readonly number[],
  bytes = 10,
): Promise<void> {
  const producer = new Producer(cluster)
  for (const [partition, count] of counts.entries())
    for (let index = 0; index < count; index += 1)
      await producer.send({
        topic,
        partition,
        value: 'x'.repeat(bytes),
        timestamp: FIRST_TIME_MS + index * 60_000,
      })
  await producer.close()
}

/** `offsets` has the offset for each partition. */
export async function commit(
  cluster: Cluster,
  groupId: string,
  topic: string,
  offsets: readonly number[],
): Promise<void> {
  const entries = offsets.map((offset, partition) => ({ topic, partition, offset, leaderEpoch: 0 }))
  allChecked(await alterGroupOffsets(cluster, groupId, entries))
}

interface ClassicMember {
  readonly protocolType?: string
  readonly instanceId?: string
  /** The partitions by topic. Without them, the group waits for its leader's assignment. */
  readonly assignment?: Readonly<Record<string, number[]>>
}

/** Starts a classic group with one member. */
export function joinClassic(cluster: Cluster, groupId: string, member: ClassicMember): Promise<void> {
  const { protocolType = 'consumer', instanceId: groupInstanceId = null, assignment } = member
  const metadata = versioned((writer) =>
    ConsumerProtocolSubscription.encode(0, { topics: Object.keys(assignment ?? {}) }, writer),
  )
  const assignedPartitions = Object.entries(assignment ?? {}).map(([topic, partitions]) => ({
    topic,
    partitions,
  }))
  const bytes = versioned((writer) => ConsumerProtocolAssignment.encode(0, { assignedPartitions }, writer))
  return askCoordinator(cluster, 'JoinGroup', ['group', groupId], {}, async (coordinator) => {
    const join = (memberId: string) =>
      coordinator.request(JoinGroup, {
        groupId,
        memberId,
        groupInstanceId,
        sessionTimeoutMs: SESSION_MS,
        rebalanceTimeoutMs: SESSION_MS,
        protocolType,
        protocols: [{ name: 'range', metadata }],
      })
    const first = await join('')
    const { memberId, generationId } = checked(
      first.errorCode !== 0 && first.memberId ? await join(first.memberId) : first,
    )
    const assignments = [{ memberId, assignment: bytes }]
    if (assignment !== undefined)
      checked(
        await coordinator.request(SyncGroup, {
          groupId,
          memberId,
          groupInstanceId,
          generationId,
          protocolType,
          protocolName: 'range',
          assignments,
        }),
      )
  })
}

/** Adds a member of the consumer protocol (KIP-848). A second member waits for ever for the partitions of the first. */
export function joinConsumer(
  cluster: Cluster,
  groupId: string,
  memberId: string,
  topics: string[],
): Promise<void> {
  const request = {
    groupId,
    memberId,
    memberEpoch: 0,
    rebalanceTimeoutMs: SESSION_MS,
    subscribedTopicNames: topics,
    serverAssignor: 'range',
    topicPartitions: [],
  }
  return askCoordinator(cluster, 'ConsumerGroupHeartbeat', ['group', groupId], {}, async (coordinator) => {
    checked(await coordinator.request(ConsumerGroupHeartbeat, request))
  })
}

/** Adds a member to a share group. It has its partitions when this resolves. */
export async function joinShare(
  cluster: Cluster,
  groupId: string,
  memberId: string,
  topics: string[],
): Promise<void> {
  const request = { groupId, memberId, memberEpoch: 0, subscribedTopicNames: topics }
  const hasPartitions = (): Promise<boolean> =>
    askCoordinator(cluster, 'ShareGroupHeartbeat', ['group', groupId], {}, async (coordinator) => {
      const { memberEpoch, assignment } = checked(await coordinator.request(ShareGroupHeartbeat, request))
      request.memberEpoch = memberEpoch
      return assignment?.topicPartitions.length === topics.length
    })
  await waitUntil(hasPartitions, `${memberId} has its partitions`)
}

/** Writes a record to each of these partitions in a transaction. Returns the producer, whose transaction is still open. */
export async function openTransaction(
  cluster: Cluster,
  transactionalId: string,
  topic: string,
  partitions: readonly number[],
): Promise<Producer> {
  const producer = new Producer(cluster, { transactionalId, transactionTimeoutMs: 900_000 })
  await producer.begin()
  for (const partition of partitions) await producer.send({ topic, partition, value: 'x' })
  return producer
}

/** Leaves a transaction that no coordinator knows. The brokers need transaction.partition.verification.enable=false. */
export async function hangTransaction(cluster: Cluster, topic: string, producerId: number): Promise<void> {
  const record = { key: null, value: Buffer.from('x'), timestamp: FIRST_TIME_MS }
  const records = encodeBatch([record], {
    producerId,
    producerEpoch: 3,
    baseSequence: 0,
    isTransactional: true,
  })
  const request = {
    transactionalId: 'lost',
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name: topic, partitionData: [{ index: 0, records }] }],
  }
  await cluster.retry('Produce', async () => {
    await cluster.refresh([topic])
    const leader = cluster.connection(cluster.leaderOf({ topic, partition: 0 })!)
    checked((await leader.request(Produce, request, { maxVersion: 9 })).responses[0]!.partitionResponses[0]!)
  })
}

function versioned(write: (writer: ByteWriter) => void): Buffer {
  const writer = new ByteWriter()
  writer.int16(0)
  write(writer)
  return writer.toBuffer()
}
