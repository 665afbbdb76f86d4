/** Offsets that are committed in a transaction: who may commit them, and when other clients see them. */
import { GroupCoordinator, OFFSETS_TOPIC } from '../../../broker/coordinator/group-coordinator.ts'
import type {
  PartitionsToVerify,
  TransactionVerification,
} from '../../../broker/coordinator/transactions/verification.ts'
import { offsetFetch } from '../../../broker/handlers/offset-fetch.ts'
import { txnOffsetCommit } from '../../../broker/handlers/txn-offset-commit.ts'
import { writeTxnMarkers } from '../../../broker/handlers/write-txn-markers.ts'
import type { TxnOffsetCommit } from '../../../common/protocol/apis/txn-offset-commit.ts'
import { type ErrorName, errorName } from '../../../common/protocol/errors.ts'
import type { RequestOf } from '../../../common/protocol/schema.ts'
import { BrokerClock } from '../../../common/runtime/broker-clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'
import { systemClock } from '../../../common/runtime/clock.ts'
import { settle } from '../../support/replication-scene.ts'
import { useBroker } from '../../support/use-broker.ts'

const V1 = 4
const V2 = 5
const PRODUCER_ID = 7

const broker = useBroker({
  settings: { 'offset.metadata.max.bytes': '4', 'group.initial.rebalance.delay.ms': '0' },
})
let groups: GroupCoordinator
let groupId: string
let tests = 0
let asked: PartitionsToVerify[]
/** The answer of the transaction coordinator, and what happens before it. */
let answer: ErrorName
let beforeAnswer: () => Promise<unknown>

const verification = {
  verify: async (question: PartitionsToVerify) => {
    asked.push(question)
    await beforeAnswer()
    return question.partitions.map(() => answer)
  },
} as unknown as TransactionVerification

beforeAll(async () => {
  await broker.createTopic('orders', 2)
  await broker.createTopic(OFFSETS_TOPIC, 1)
  groups = new GroupCoordinator({
    config: broker.config,
    replicas: broker.replicas,
    metadata: broker.metadata,
    clock: new BrokerClock(systemClock),
    logger: silentLogger,
    newUuid: () => 'uuid',
    createTopic: () => Promise.reject(new Error('it is there')),
  })
  groups.start()
})

afterAll(() => groups.close())

beforeEach(() => {
  tests += 1
  groupId = `copiers-${tests}`
  asked = []
  answer = 'NONE'
  beforeAnswer = async () => {}
})

type Request = RequestOf<typeof TxnOffsetCommit>

/** Commits an offset for two partitions. Returns the error of each. */
async function commit(version: number, more: Partial<Request> = {}, offset = 5): Promise<string[]> {
  const partitions = [0, 1].map((partitionIndex) => ({
    partitionIndex,
    committedOffset: offset,
    committedLeaderEpoch: -1,
    committedMetadata: null,
  }))
  const request = {
    transactionalId: 'copy',
    groupId,
    producerId: PRODUCER_ID + tests,
    producerEpoch: 0,
    generationId: -1,
    memberId: '',
    groupInstanceId: null,
    topics: [{ name: 'orders', partitions }],
    ...more,
  }
  const response = await txnOffsetCommit(request, broker.context(version, { verification, groups }))
  return response!.topics.flatMap((topic) => topic.partitions.map(({ errorCode }) => errorName(errorCode)))
}

/** The committed offset of partition 0, or the error, for a client that requires stable offsets. */
async function stableOffset(): Promise<number | string> {
  const topics = [{ name: 'orders', topicId: '', partitionIndexes: [0] }]
  const request = {
    groupId: '',
    topics: null,
    groups: [{ groupId, memberId: null, memberEpoch: -1, topics }],
    requireStable: true,
  }
  const response = await offsetFetch(request, broker.context(9, { groups }))
  const { committedOffset, errorCode } = response!.groups![0]!.topics[0]!.partitions[0]!
  return errorCode === 0 ? committedOffset : errorName(errorCode)
}

async function end(transactionResult: boolean): Promise<void> {
  const marker = {
    producerId: PRODUCER_ID + tests,
    producerEpoch: 0,
    transactionResult,
    topics: [{ name: OFFSETS_TOPIC, partitionIndexes: [0] }],
    coordinatorEpoch: 0,
    transactionVersion: 0,
  }
  const response = await writeTxnMarkers({ markers: [marker] }, broker.context(1, { groups }))
  expect(response!.markers[0]!.topics[0]!.partitions[0]!.errorCode).toBe(0)
}

test.each([0, 1, 2, 3, 4, 5])('v%i: offsets become visible when the transaction commits', async (version) => {
  expect(await commit(version)).toEqual(['NONE', 'NONE'])
  expect(await stableOffset()).toBe('UNSTABLE_OFFSET_COMMIT')
  await end(true)
  expect(await stableOffset()).toBe(5)
})

test('discards the offsets of an aborted transaction', async () => {
  await commit(V2, {}, 4)
  await end(true)
  await commit(V2, {}, 5)
  await end(false)
  expect(await stableOffset()).toBe(4)
})

test.each([
  [V1, false],
  [V2, true],
])('v%i asks the coordinator once per transaction, to add the partition: %s', async (version, adds) => {
  await commit(version)
  await commit(version, {}, 6)
  expect(asked).toEqual([
    {
      transactionalId: 'copy',
      producerId: PRODUCER_ID + tests,
      producerEpoch: 0,
      adds,
      partitions: [{ topic: OFFSETS_TOPIC, partition: 0 }],
    },
  ])
  await end(true)
  expect(await stableOffset()).toBe(6)
})

test.each<[number, ErrorName, ErrorName]>([
  [3, 'TRANSACTION_ABORTABLE', 'INVALID_TXN_STATE'],
  [4, 'TRANSACTION_ABORTABLE', 'TRANSACTION_ABORTABLE'],
  [5, 'INVALID_PRODUCER_EPOCH', 'INVALID_PRODUCER_EPOCH'],
  [5, 'NETWORK_EXCEPTION', 'COORDINATOR_LOAD_IN_PROGRESS'],
  [1, 'COORDINATOR_LOAD_IN_PROGRESS', 'COORDINATOR_NOT_AVAILABLE'],
])('v%i: no offsets are pending after the coordinator refuses with %s', async (version, error, told) => {
  answer = error
  expect(await commit(version)).toEqual([told, told])
  expect(await stableOffset()).toBe(-1)
})

test('refuses offsets if the transaction ends before the coordinator answers', async () => {
  beforeAnswer = () => end(false)
  expect(await commit(V1)).toEqual(['INVALID_TXN_STATE', 'INVALID_TXN_STATE'])
  await settle()
  expect(await stableOffset()).toBe(-1)
})

test('refuses a member that the group does not have', async () => {
  expect(await commit(V2, { generationId: 1, memberId: 'm' })).toEqual([
    'ILLEGAL_GENERATION',
    'ILLEGAL_GENERATION',
  ])
  await commit(V2)
  expect(await commit(V2, { generationId: 1, memberId: 'm' })).toEqual([
    'UNKNOWN_MEMBER_ID',
    'UNKNOWN_MEMBER_ID',
  ])
})

test('refuses a member with an earlier generation', async () => {
  const { memberId, generationId } = await groups.ask<'join'>(groupId, {
    kind: 'join',
    memberId: '',
    instanceId: null,
    clientId: 'client',
    clientHost: '/127.0.0.1',
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Buffer.from('orders') }],
    needsMemberIdFirst: false,
    canSkipAssignment: true,
  })
  expect(await commit(V2, { memberId, generationId: generationId - 1 })).toEqual([
    'ILLEGAL_GENERATION',
    'ILLEGAL_GENERATION',
  ])
  expect(await commit(V2, { memberId, generationId })).toEqual(['NONE', 'NONE'])
})

test('an unknown partition or too long metadata does not affect other partitions', async () => {
  const partition = (partitionIndex: number, committedMetadata: string) => ({
    partitionIndex,
    committedOffset: 5,
    committedLeaderEpoch: -1,
    committedMetadata,
  })
  const topics = [
    { name: 'orders', partitions: [partition(0, 'äöüß'), partition(1, 'short'), partition(2, '')] },
    { name: 'nowhere', partitions: [partition(0, '')] },
  ]
  expect(await commit(V2, { topics })).toEqual([
    'NONE',
    'OFFSET_METADATA_TOO_LARGE',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'UNKNOWN_TOPIC_OR_PARTITION',
  ])
  await end(true)
  expect(await stableOffset()).toBe(5)
})

test('refuses an empty group id', async () => {
  expect(await commit(V2, { groupId: '' })).toEqual(['INVALID_GROUP_ID', 'INVALID_GROUP_ID'])
})
