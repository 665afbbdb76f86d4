/** Writes files for kafka-dump-log whose bytes are the same in each run: intact ones, and copies with one fault each. */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'

import { CODECS } from '../../../common/protocol/compression.ts'
import { encodeEndMarker } from '../../../common/protocol/control-records.ts'
import { BatchView, stampBatch } from '../../../common/protocol/record-batch.ts'
import { encodeBatch, type RecordToWrite } from '../../../common/protocol/record-codec.ts'
import * as consumers from '../../../common/protocol/records/consumer-group-records.ts'
import * as protocol from '../../../common/protocol/records/consumer-protocol.ts'
import * as groups from '../../../common/protocol/records/group-records.ts'
import {
  TransactionLogKey,
  TransactionLogValue,
} from '../../../common/protocol/records/transaction-records.ts'
import type { Encodable, Fields, Message } from '../../../common/protocol/schema.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import { encodeSnapshot } from '../../../broker/storage/log/producer-snapshot.ts'
import { ProducerState } from '../../../broker/storage/log/producer-state.ts'

const BASE_OFFSET = 100
export const SEGMENT = String(BASE_OFFSET).padStart(20, '0')
const TIME = 1_600_000_000_000
const TOPIC_ID = 'AAECAwQFBgcICQoLDA0ODw'

/** Each folder has one segment. The names of the folders say what is in them. */
export function writeSegments(root: string): void {
  const batches = stamped(plainBatches())
  const log = Buffer.concat(batches)
  const views = batches.map((bytes) => new BatchView(bytes))
  const positionOf = (index: number): number => Buffer.concat(batches.slice(0, index)).length
  const distanceOf = (index: number): number => views[index]!.lastOffset - BASE_OFFSET
  const index = bytesOf(
    [2, 4].flatMap((at) => [
      ['int32', distanceOf(at)],
      ['int32', positionOf(at)],
    ]),
  )
  const times = (shiftMs: number): Buffer =>
    bytesOf(
      [2, 5].flatMap((at) => [
        ['int64', views[at]!.maxTimestamp + shiftMs],
        ['int32', distanceOf(at)],
      ]),
    )
  const snapshot = producerSnapshot()
  const folders: Record<string, Record<string, Buffer>> = {
    intact: {
      log,
      index,
      timeindex: times(0),
      txnindex: bytesOf([
        ['int16', 0],
        ['int64', 7],
        ['int64', 113],
        ['int64', 115],
        ['int64', 116],
      ]),
      snapshot,
    },
    padded: {
      log: Buffer.concat([log, Buffer.alloc(100)]),
      index: Buffer.concat([index, Buffer.alloc(80)]),
      timeindex: Buffer.concat([times(0), Buffer.alloc(120)]),
    },
    torn: { log: log.subarray(0, -5), index: index.subarray(0, -3) },
    flipped: {
      log: flipped(log, batches[0]!.indexOf('value')),
      index: flipped(index, 3),
      timeindex: times(1),
      snapshot: flipped(snapshot, 20),
    },
    empty: { log: Buffer.alloc(0), index: Buffer.alloc(0), timeindex: Buffer.alloc(0) },
    numbers: { log: logOf([[bytesOf([['int32', -5]]), bytesOf([['int64', 2 ** 40]])]]) },
    offsets: { log: logOf(groupRecords()) },
    transactions: { log: logOf(transactionRecords()) },
  }
  for (const [folder, files] of Object.entries(folders)) {
    mkdirSync(path.join(root, folder))
    for (const [suffix, bytes] of Object.entries(files))
      writeFileSync(path.join(root, folder, `${SEGMENT}.${suffix}`), bytes)
  }
}

function plainBatches(): Buffer[] {
  const record = (step: number, key: string | null, value: string | null): RecordToWrite => ({
    timestamp: TIME + step,
    key: key === null ? null : Buffer.from(key),
    value: value === null ? null : Buffer.from(value),
  })
  const headers = ['trace', 'größe'].map((key) => ({ key, value: null }))
  const producer = { producerId: 7, producerEpoch: 1 }
  const appended = encodeBatch([record(0, null, 'stamped by the broker')])
  new BatchView(appended).stampAppendTime(TIME + 500)
  return [
    encodeBatch([{ ...record(0, 'key', 'value'), headers }, record(1, null, ''), record(2, 'gone', null)]),
    // These codecs give the same bytes in each release of their libraries.
    ...CODECS.filter((codec) => codec !== 'gzip' && codec !== 'zstd').map((codec, at) =>
      encodeBatch([record(10 * at + 10, codec, 'one'), record(10 * at + 11, null, 'two')], { codec }),
    ),
    encodeBatch([record(60, null, 'a'), record(61, null, 'b')], {
      ...producer,
      baseSequence: 5,
      isTransactional: true,
    }),
    encodeEndMarker({ ...producer, isAborted: true, coordinatorEpoch: 3, timestamp: TIME + 70 }),
    appended,
  ]
}

function stamped(batches: Buffer[]): Buffer[] {
  let offset = BASE_OFFSET
  for (const batch of batches) {
    stampBatch(batch, 0, offset, 2)
    offset = new BatchView(batch).lastOffset + 1
  }
  return batches
}

function producerSnapshot(): Buffer {
  const batch = { firstSequence: 5, lastSequence: 6, firstOffset: 109, lastOffset: 110, timestamp: TIME }
  const producer = { epoch: 1, coordinatorEpoch: 3, lastTimestamp: TIME }
  return encodeSnapshot(
    ProducerState.of([
      [7, { ...producer, transactionFirstOffset: 109, batches: [batch] }],
      [8, { ...producer, transactionFirstOffset: -1, batches: [] }],
    ]),
  )
}

type Pair = readonly [key: Buffer, value: Buffer | null]

function groupRecords(): Pair[] {
  const offsetKey = keyOf(1, groups.OffsetCommitKey, { group: 'g', topic: 't', partition: 0 })
  const offset = { offset: 42, metadata: '', commitTimestamp: TIME, leaderEpoch: 2, topicId: TOPIC_ID }
  const member = { memberId: 'm', clientId: 'c', clientHost: '/10.0.0.1', sessionTimeout: 45_000 }
  const members = [
    {
      ...member,
      subscription: valueOf(3, protocol.ConsumerProtocolSubscription, { topics: ['t'] }),
      assignment: valueOf(1, protocol.ConsumerProtocolAssignment, {
        assignedPartitions: [{ topic: 't', partitions: [0, 1] }],
      }),
    },
    { ...member, subscription: Buffer.from('x'), assignment: Buffer.alloc(0) },
  ]
  const ids = { groupId: 'g', memberId: 'm' }
  const partitions = [{ topicId: TOPIC_ID, partitions: [0, 1] }]
  return [
    ...[1, 3, 4].map((version): Pair => [offsetKey, valueOf(version, groups.OffsetCommitValue, offset)]),
    [offsetKey, null],
    [
      keyOf(2, groups.GroupMetadataKey, { group: 'g' }),
      valueOf(3, groups.GroupMetadataValue, {
        protocolType: 'consumer',
        generation: 1,
        protocol: 'range',
        leader: 'm',
        members,
      }),
    ],
    [
      keyOf(3, consumers.ConsumerGroupMetadataKey, ids),
      valueOf(0, consumers.ConsumerGroupMetadataValue, { epoch: 2, metadataHash: -(2n ** 62n) - 1n }),
    ],
    [
      keyOf(5, consumers.ConsumerGroupMemberMetadataKey, ids),
      valueOf(0, consumers.ConsumerGroupMemberMetadataValue, {
        ...member,
        instanceId: null,
        rackId: null,
        subscribedTopicNames: ['t'],
        subscribedTopicRegex: '',
        serverAssignor: null,
        classicMemberMetadata: null,
      }),
    ],
    [
      keyOf(6, consumers.ConsumerGroupTargetAssignmentMetadataKey, ids),
      valueOf(0, consumers.ConsumerGroupTargetAssignmentMetadataValue, { assignmentEpoch: 2 }),
    ],
    [
      keyOf(7, consumers.ConsumerGroupTargetAssignmentMemberKey, ids),
      valueOf(0, consumers.ConsumerGroupTargetAssignmentMemberValue, { topicPartitions: partitions }),
    ],
    [
      keyOf(8, consumers.ConsumerGroupCurrentMemberAssignmentKey, ids),
      valueOf(0, consumers.ConsumerGroupCurrentMemberAssignmentValue, {
        memberEpoch: 2,
        previousMemberEpoch: 1,
        state: 0,
        assignedPartitions: partitions.map((one) => ({ ...one, assignmentEpochs: [1, 2] })),
        partitionsPendingRevocation: partitions,
      }),
    ],
    [
      keyOf(16, consumers.ConsumerGroupRegularExpressionKey, { groupId: 'g', regularExpression: 't.*' }),
      valueOf(0, consumers.ConsumerGroupRegularExpressionValue, {
        topics: ['t'],
        version: 9,
        timestamp: TIME,
      }),
    ],
    [bytesOf([['int16', 999]]), null],
  ]
}

function transactionRecords(): Pair[] {
  const key = keyOf(0, TransactionLogKey, { transactionalId: 'payments' })
  const value = {
    producerId: 7,
    producerEpoch: 1,
    transactionTimeoutMs: 60_000,
    transactionStatus: 1,
    transactionPartitions: [{ topic: 't', partitionIds: [0] }],
    transactionLastUpdateTimestampMs: TIME,
    transactionStartTimestampMs: TIME,
  }
  return [
    [key, valueOf(0, TransactionLogValue, { ...value, transactionPartitions: null })],
    [key, valueOf(1, TransactionLogValue, { ...value, previousProducerId: 6, clientTransactionVersion: 2 })],
    [key, null],
  ]
}

function logOf(pairs: readonly Pair[]): Buffer {
  return encodeBatch(
    pairs.map(([key, value]) => ({ timestamp: TIME, key, value })),
    { baseOffset: BASE_OFFSET },
  )
}

function keyOf<F extends Fields>(type: number, message: Message<F>, fields: Encodable<F>): Buffer {
  const bytes = valueOf(0, message, fields)
  bytes.writeInt16BE(type)
  return bytes
}

function valueOf<F extends Fields>(version: number, message: Message<F>, fields: Encodable<F>): Buffer {
  const writer = new ByteWriter()
  writer.int16(version)
  message.encode(version, fields, writer)
  return writer.toBuffer()
}

function bytesOf(numbers: readonly (readonly ['int16' | 'int32' | 'int64', number])[]): Buffer {
  const writer = new ByteWriter()
  for (const [kind, value] of numbers) writer[kind](value)
  return writer.toBuffer()
}

function flipped(bytes: Buffer, position: number): Buffer {
  return Buffer.from(bytes.map((byte, at) => (at === position ? byte ^ 1 : byte)))
}
