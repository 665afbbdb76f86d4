/** The requests with which clients leave state behind in a broker. Each function makes entry number `n`, and returns the error. */
import type { LoadConnection } from '../../bench/load-connection.ts'
import { ConsumerGroupHeartbeat } from '../../common/protocol/apis/consumer-group-heartbeat.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { JoinGroup } from '../../common/protocol/apis/join-group.ts'
import { LeaveGroup } from '../../common/protocol/apis/leave-group.ts'
import { OffsetCommit } from '../../common/protocol/apis/offset-commit.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { ERRORS, errorName, type ErrorName } from '../../common/protocol/errors.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { waitUntil } from './wait-until.ts'

export type Pile = (connection: LoadConnection, n: number) => Promise<number>

export const PILED_TOPIC = 'orders'
/** It needs segment.ms=1. */
export const ROLLED_TOPIC = 'rolled'
const SINCE_MS = Date.now() - 3_600_000
/** A subscription to no topic. */
const protocols = [{ name: 'range', metadata: Buffer.from('000000000000ffffffff', 'hex') }]

export const transactionalId: Pile = (connection, n) => initId(connection, `orders-sink-3-${n}`)

export async function initId(connection: LoadConnection, id: string): Promise<number> {
  return (await connection.ask(InitProducerId, 4, { transactionalId: id, transactionTimeoutMs: 60_000 }))
    .errorCode
}

export const producerId: Pile = (connection, n) =>
  produce(connection, PILED_TOPIC, n, { producerId: n, producerEpoch: 0, baseSequence: 0 })

export const segment: Pile = (connection, n) => produce(connection, ROLLED_TOPIC, n, {})

export const classicGroup: Pile = (connection, n) => joinAndCommit(connection, `classic-job-${n}`)

export async function joinAndCommit(connection: LoadConnection, groupId: string): Promise<number> {
  const times = { sessionTimeoutMs: 30_000, rebalanceTimeoutMs: 30_000 }
  const { errorCode, memberId } = await connection.ask(JoinGroup, 3, {
    groupId,
    ...times,
    memberId: '',
    protocolType: 'consumer',
    protocols,
  })
  return (
    errorCode ||
    (await connection.ask(LeaveGroup, 2, { groupId, memberId })).errorCode ||
    commit(connection, groupId, 1)
  )
}

export const consumerGroup: Pile = async (connection, n) => {
  const member = { groupId: `consumer-job-${n}`, memberId: `member-${n}` }
  const joining = {
    ...member,
    memberEpoch: 0,
    rebalanceTimeoutMs: 30_000,
    subscribedTopicNames: [ROLLED_TOPIC],
    topicPartitions: [],
  }
  return (
    (await connection.ask(ConsumerGroupHeartbeat, 1, joining)).errorCode ||
    (await connection.ask(ConsumerGroupHeartbeat, 1, { ...member, memberEpoch: -1 })).errorCode ||
    commit(connection, member.groupId, 1)
  )
}

export function offsets(partitions: number): Pile {
  return (connection, n) => commit(connection, `assigned-job-${n}`, partitions)
}

/** Tries again while the coordinators are not ready. */
export async function pile(make: Pile, connection: LoadConnection, n: number): Promise<ErrorName> {
  let error = errorName(await make(connection, n))
  const isFinal = async (): Promise<boolean> => {
    for (const keyType of [0, 1])
      await connection.ask(FindCoordinator, 4, { keyType, coordinatorKeys: ['any'] })
    return !ERRORS[(error = errorName(await make(connection, n)))].retriable
  }
  if (ERRORS[error].retriable) await waitUntil(isFinal, 'the broker is ready', 120_000)
  return error
}

async function commit(connection: LoadConnection, groupId: string, length: number): Promise<number> {
  const partitions = Array.from({ length }, (_, partitionIndex) => ({
    partitionIndex,
    committedOffset: 7,
    committedMetadata: '',
  }))
  const { topics } = await connection.ask(OffsetCommit, 8, {
    groupId,
    memberId: '',
    topics: [{ name: PILED_TOPIC, partitions }],
  })
  return topics[0]!.partitions[0]!.errorCode
}

async function produce(
  connection: LoadConnection,
  name: string,
  n: number,
  producer: Parameters<typeof encodeBatch>[1],
): Promise<number> {
  const records = encodeBatch([{ timestamp: SINCE_MS + 2 * n, key: null, value: null }], producer)
  const { responses } = await connection.ask(Produce, 9, {
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name, partitionData: [{ index: 0, records }] }],
  })
  return responses[0]!.partitionResponses[0]!.errorCode
}
