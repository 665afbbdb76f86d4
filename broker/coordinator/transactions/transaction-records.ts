/**
 * Encodes and decodes the records of `__transaction_state` in the format of Apache Kafka. The key has the
 * transactional id. The value has version 1, whose tagged fields come from KIP-890; version 0 can also be read. A
 * null value deletes the id.
 */
import type { PlainRecord } from '../../../common/protocol/plain-batch.ts'
import {
  TransactionLogKey,
  TransactionLogValue,
} from '../../../common/protocol/records/transaction-records.ts'
import { ByteReader } from '../../../common/protocol/reader.ts'
import { ByteWriter } from '../../../common/protocol/writer.ts'
import type { PartitionsByTopic, TransactionVersion } from './requests.ts'
import { TRANSACTION_STATES, type TransactionMetadata } from './transaction-metadata.ts'

const KEY_TYPE = 0
const KEY_VERSION = 0
const VALUE_VERSION = 1

export type TransactionRecord =
  | {
      readonly kind: 'transaction'
      readonly id: string
      readonly value: TransactionMetadata | null
      readonly user?: string | undefined
    }
  /** A record type of another release, which this release does not know. */
  | { readonly kind: 'unknown'; readonly keyType: number }

/** A null `value` makes a tombstone. */
export function transactionRecord(id: string, value: TransactionMetadata | null, user = ''): PlainRecord {
  const key = new ByteWriter()
  key.int16(KEY_TYPE)
  TransactionLogKey.encode(KEY_VERSION, { transactionalId: id }, key)
  return { key: key.toBuffer(), value: value === null ? null : encodeValue(value, user) }
}

function encodeValue(metadata: TransactionMetadata, user: string): Buffer {
  const writer = new ByteWriter()
  writer.int16(VALUE_VERSION)
  const { producerId, previousProducerId, nextProducerId, producerEpoch, state } = metadata
  TransactionLogValue.encode(
    VALUE_VERSION,
    {
      producerId,
      previousProducerId,
      nextProducerId,
      producerEpoch,
      transactionTimeoutMs: metadata.timeoutMs,
      transactionStatus: TRANSACTION_STATES.indexOf(state),
      transactionPartitions: state === 'Empty' ? null : encodePartitions(metadata.partitions),
      transactionLastUpdateTimestampMs: metadata.updateMs,
      transactionStartTimestampMs: metadata.startMs,
      clientTransactionVersion: metadata.version,
      user,
    },
    writer,
  )
  return writer.toBuffer()
}

function encodePartitions(partitions: PartitionsByTopic): { topic: string; partitionIds: number[] }[] {
  return [...partitions].map(([topic, indexes]) => ({ topic, partitionIds: [...indexes] }))
}

/** Throws MalformedFrameError or RangeError if the bytes do not match their type and version. */
export function decodeTransactionRecord({ key, value }: PlainRecord): TransactionRecord {
  const reader = new ByteReader(key)
  const keyType = reader.int16()
  if (keyType !== KEY_TYPE) return { kind: 'unknown', keyType }
  const { transactionalId: id } = TransactionLogKey.decode(KEY_VERSION, reader)
  return { kind: 'transaction', id, ...(value === null ? { value } : decodeValue(value)) }
}

function decodeValue(bytes: Buffer): { value: TransactionMetadata; user: string | undefined } {
  const reader = new ByteReader(bytes)
  const value = TransactionLogValue.decode(reader.int16(), reader)
  const { producerId, previousProducerId, nextProducerId, producerEpoch } = value
  const state = TRANSACTION_STATES[value.transactionStatus]
  if (state === undefined || state === 'Dead' || state === 'PrepareEpochFence') {
    throw new RangeError(`no transaction is stored in state ${value.transactionStatus}`)
  }
  const metadata = {
    state,
    producerId,
    previousProducerId,
    nextProducerId,
    producerEpoch,
    lastProducerEpoch: -1,
    timeoutMs: value.transactionTimeoutMs,
    partitions: new Map(
      (value.transactionPartitions ?? []).map(({ topic, partitionIds }) => [topic, new Set(partitionIds)]),
    ),
    startMs: value.transactionStartTimestampMs,
    updateMs: value.transactionLastUpdateTimestampMs,
    version: decodeVersion(value.clientTransactionVersion),
  }
  return { value: metadata, user: value.user || undefined }
}

function decodeVersion(version: number): TransactionVersion {
  if (version === 0 || version === 1 || version === 2) return version
  throw new RangeError(`there is no transaction version ${version}`)
}
