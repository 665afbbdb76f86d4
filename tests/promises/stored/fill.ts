/**
 * Fills a cluster with records in every kind of batch, groups of every type, transactions with every outcome, and settings of
 * every kind. Returns what a client must remember to continue.
 */
import { AlterClientQuotas } from '../../../common/protocol/apis/alter-client-quotas.ts'
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { DeleteRecords } from '../../../common/protocol/apis/delete-records.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { InitProducerId } from '../../../common/protocol/apis/init-producer-id.ts'
import { JoinGroup } from '../../../common/protocol/apis/join-group.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { TxnOffsetCommit } from '../../../common/protocol/apis/txn-offset-commit.ts'
import type { Codec } from '../../../common/protocol/compression.ts'
import { errorName } from '../../../common/protocol/errors.ts'
import { type BatchOptions, encodeBatch, type RecordToWrite } from '../../../common/protocol/record-codec.ts'
import { type ProducerIdentity, TransactionalProducer } from '../../support/transactional-producer.ts'
import { waitUntil } from '../../support/wait-until.ts'
import type { WireClient } from '../../support/wire-client.ts'
import { atCoordinator } from './coordinator.ts'

const HOUR_MS = 3_600_000
/**
 * The longest session that brokers allow. A test that opens the sample continues as a member whose last heartbeat was just before
 * the recording.
 */
const SESSION_MS = 1_800_000
const CODECS: readonly Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
const [TOPIC, GROUP] = [2, 32]

export interface Remembered {
  /** The producer of the topic "idempotent". */
  readonly idempotent: ProducerIdentity & { readonly nextSequence: number }
  /** The producer that has an open transaction in the topic "transactions". */
  readonly open: ProducerIdentity
  readonly classic: { readonly memberId: string; readonly generationId: number }
  readonly consumer: { readonly memberId: string; readonly memberEpoch: number }
}

export async function fill(client: WireClient, replicationFactor: number): Promise<Remembered> {
  const nowMs = Date.now()
  const topic = async (name: string, configs: Record<string, string> = {}, partitions = 1): Promise<void> => {
    await client.createTopic(name, { partitions, replicationFactor, configs })
    await client.waitUntilServed(name)
  }
  const record = (text: string, hoursAgo = 0): RecordToWrite => ({
    timestamp: nowMs - hoursAgo * HOUR_MS,
    key: Buffer.from(`key of ${text}`),
    value: Buffer.from(text),
  })

  await topic('plain', {}, 3)
  await append(client, 'plain', 0, [record('one'), record('two')])
  const headers = [
    { key: 'trace', value: Buffer.from([0, 255]) },
    { key: '', value: null },
  ]
  await append(client, 'plain', 1, [{ ...record('with headers'), headers }])
  await append(client, 'plain', 1, [{ timestamp: nowMs, key: null, value: null }])

  await topic('codecs', { 'index.interval.bytes': '1' })
  for (const codec of CODECS)
    await append(client, 'codecs', 0, [record(codec), record(`${codec} again`)], { codec })
  await topic('recompressed', { 'compression.type': 'zstd' })
  await append(client, 'recompressed', 0, [record('came as gzip')], { codec: 'gzip' })
  await topic('stamped', { 'message.timestamp.type': 'LogAppendTime' })
  await append(client, 'stamped', 0, [record('by the broker')])

  // One segment for each append, because the records are hours apart. The first two records are deleted.
  await topic('segments', { 'segment.ms': String(HOUR_MS), 'retention.ms': '-1' })
  for (const hoursAgo of [9, 7, 5, 3, 1])
    await append(client, 'segments', 0, [record(`-${hoursAgo} h`, hoursAgo)])
  await client.send(await client.leaderAddress('segments', 0), DeleteRecords, 2, {
    topics: [{ name: 'segments', partitions: [{ partitionIndex: 0, offset: 2 }] }],
    timeoutMs: 10_000,
  })

  await topic('renewed')
  await append(client, 'renewed', 0, [record('of the topic that was deleted')])
  await client.deleteTopic('renewed')
  await topic('renewed')
  await append(client, 'renewed', 0, [record('of the new topic')])

  const idempotent = await writeIdempotently(client, topic, record)
  await compact(client, topic, record)
  const open = await transact(client, topic)
  const members = await joinGroups(client)
  await configure(client)
  return { idempotent, open, ...members }
}

type MakeTopic = (name: string, configs?: Record<string, string>, partitions?: number) => Promise<void>
type MakeRecord = (text: string, hoursAgo?: number) => RecordToWrite

async function writeIdempotently(
  client: WireClient,
  topic: MakeTopic,
  record: MakeRecord,
): Promise<Remembered['idempotent']> {
  await topic('idempotent')
  const { producerId, producerEpoch, errorCode } = await client.sendToAny(InitProducerId, 5, {
    transactionalId: null,
    transactionTimeoutMs: 0,
  })
  expectNone('a producer id', errorCode)
  const texts = ['first', 'second', 'third']
  for (const [baseSequence, text] of texts.entries())
    await append(client, 'idempotent', 0, [record(text)], { producerId, producerEpoch, baseSequence })
  return { producerId, producerEpoch, nextSequence: texts.length }
}

async function compact(client: WireClient, topic: MakeTopic, record: MakeRecord): Promise<void> {
  const configs = { 'cleanup.policy': 'compact', 'segment.ms': '1', 'min.cleanable.dirty.ratio': '0.01' }
  await topic('compacted', configs)
  let { timestamp } = record('')
  const entry = (key: string, value: string | null): RecordToWrite => ({
    // Each append starts a new segment, because the age of a segment is that of its records.
    timestamp: (timestamp += 2),
    key: Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  })
  for (let round = 1; round <= 4; round += 1)
    await append(client, 'compacted', 0, [
      entry('a', `a${round}`),
      entry(`b${round}`, 'b'),
      entry('c', `c${round}`),
    ])
  await append(client, 'compacted', 0, [entry('c', null)])
  await append(client, 'compacted', 0, [entry('d', 'in the active segment, which is not compacted')])
  const size = async (): Promise<number> => (await client.readAll('compacted', 0)).length
  await waitUntil(async () => (await size()) < 10, 'the old values of "compacted" are gone', 120_000)
}

async function transact(client: WireClient, topic: MakeTopic): Promise<ProducerIdentity> {
  await topic('transactions')
  const begin = async (id: string): Promise<TransactionalProducer> => {
    const producer = new TransactionalProducer(client, id)
    await producer.init()
    await producer.produce('transactions', 0, [`${id}: 1`, `${id}: 2`])
    return producer
  }
  const [committed, aborted] = [await begin('committed'), await begin('aborted')]
  await commitWithin(client, committed, 2)
  await committed.end(true)
  await aborted.end(false)
  const open = await begin('open')
  await commitWithin(client, open, 4)
  return open.identity
}

async function commitWithin(
  client: WireClient,
  producer: TransactionalProducer,
  offset: number,
): Promise<void> {
  const request = {
    transactionalId: producer.transactionalId,
    groupId: 'of transactions',
    ...producer.identity,
    memberId: '',
    topics: [{ name: 'transactions', partitions: [partition(offset, producer.transactionalId)] }],
  }
  await atCoordinator(client, 'group', 'of transactions', async (address) => {
    const { topics } = await client.send(address, TxnOffsetCommit, 5, request)
    return topics[0]!.partitions[0]!.errorCode
  })
}

function partition(committedOffset: number, committedMetadata: string) {
  return { partitionIndex: 0, committedOffset, committedLeaderEpoch: 0, committedMetadata }
}

async function joinGroups(client: WireClient): Promise<Pick<Remembered, 'classic' | 'consumer'>> {
  const commit = async (groupId: string, memberId = '', generationIdOrMemberEpoch = -1): Promise<void> =>
    atCoordinator(client, 'group', groupId, async (address) => {
      const topics = [{ name: 'plain', partitions: [partition(1, `by ${groupId}`)] }]
      const request = { groupId, memberId, generationIdOrMemberEpoch, topics }
      return (await client.send(address, OffsetCommit, 9, request)).topics[0]!.partitions[0]!.errorCode
    })
  await commit('without members')

  const classic = { memberId: '', generationId: -1 }
  const group = { groupId: 'classic', groupInstanceId: 'static', protocolType: 'consumer' }
  await atCoordinator(client, 'group', 'classic', async (address) => {
    const joined = await client.send(address, JoinGroup, 9, {
      ...group,
      memberId: '',
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: 60_000,
      protocols: [{ name: 'range', metadata: Buffer.from('what it subscribes to') }],
    })
    Object.assign(classic, { memberId: joined.memberId, generationId: joined.generationId })
    return joined.errorCode
  })
  await atCoordinator(client, 'group', 'classic', async (address) => {
    const assignments = [{ memberId: classic.memberId, assignment: Buffer.from('what it is to read') }]
    const request = { ...group, ...classic, protocolName: 'range', assignments }
    return (await client.send(address, SyncGroup, 5, request)).errorCode
  })

  const consumer = { memberId: 'a-member-of-its-own-naming', memberEpoch: 0 }
  await atCoordinator(client, 'group', 'consumer', async (address) => {
    const answer = await client.send(address, ConsumerGroupHeartbeat, 1, {
      groupId: 'consumer',
      ...consumer,
      rebalanceTimeoutMs: 60_000,
      subscribedTopicNames: ['plain'],
      topicPartitions: [],
    })
    consumer.memberEpoch = answer.memberEpoch
    return answer.errorCode
  })
  await commit('consumer', consumer.memberId, consumer.memberEpoch)
  return { classic, consumer }
}

async function configure(client: WireClient): Promise<void> {
  const set = (resourceType: number, resourceName: string, name: string, value: string) => ({
    resourceType,
    resourceName,
    configs: [{ name, configOperation: 0, value }],
  })
  const { responses } = await client.sendToAny(IncrementalAlterConfigs, 1, {
    resources: [
      set(TOPIC, 'plain', 'max.message.bytes', '2000000'),
      set(GROUP, 'consumer', 'consumer.session.timeout.ms', String(SESSION_MS)),
    ],
    validateOnly: false,
  })
  for (const { errorCode, resourceName } of responses) expectNone(`settings of ${resourceName}`, errorCode)
  const anyone = await client.leaderAddress('plain', 0)
  await client.setBrokerConfig(anyone, '', 'log.segment.bytes', '500000000')
  const { entries } = await client.sendToAny(AlterClientQuotas, 1, {
    entries: ['a client', null].map((entityName) => ({
      entity: [{ entityType: 'client-id', entityName }],
      ops: [{ key: 'producer_byte_rate', value: 1e9, remove: false }],
    })),
    validateOnly: false,
  })
  for (const { errorCode } of entries) expectNone('a quota', errorCode)
}

/** Writes one batch with acks=all, and returns its base offset. */
export async function append(
  client: WireClient,
  topic: string,
  index: number,
  records: readonly RecordToWrite[],
  options: BatchOptions = {},
): Promise<number> {
  const { responses } = await client.send(await client.leaderAddress(topic, index), Produce, 9, {
    acks: -1,
    timeoutMs: 20_000,
    topicData: [{ name: topic, partitionData: [{ index, records: encodeBatch(records, options) }] }],
  })
  const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
  expectNone(`${topic}-${index}`, errorCode)
  return baseOffset
}

export function expectNone(what: string, errorCode: number): void {
  if (errorCode !== 0) throw new Error(`${what}: ${errorName(errorCode)}`)
}
