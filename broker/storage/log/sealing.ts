/** What a log needs to store sealed batches (protocol/sealed-batch.ts). broker/encryption/ has the keys. */
import type { TopicConfig } from '../../config/topic-config.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { type BatchView, splitBatches } from '../../../common/protocol/record-batch.ts'
import { isSealed, SEAL_BYTES } from '../../../common/protocol/sealed-batch.ts'

/** The file in a partition's directory with a copy of the topic's wrapped data keys. */
export const DATA_KEYS_FILE = 'data-keys'

/** A log, as its Sealing sees it. */
export interface SealedLog {
  readonly topic: string
  readonly partition: number
  readonly topicId: string
  readonly topicConfig: TopicConfig
  /** Replaces DATA_KEYS_FILE, and resolves when that is on disk. Rejects with KAFKA_STORAGE_ERROR. */
  writeDataKeys(text: string): Promise<void>
}

/** Returns the Sealing of a log that is being opened. `dataKeys` is the text of its DATA_KEYS_FILE. */
export type SealingOf = (log: SealedLog, dataKeys: string | undefined) => Sealing

export interface Sealing {
  /** Whether the log may have sealed batches. */
  readonly isUsed: boolean
  /** Fetches the key for `seal`. Returns undefined if there is nothing to wait for. Never rejects. */
  prepare(): Promise<void> | undefined
  /** Returns a client's batch as the log must store it. The batch must have its offsets. Throws KafkaError. */
  seal(batch: BatchView): BatchView
  /** Seals what compaction has left of the batch `sealed`, with the same key and a new nonce. */
  sealAgain(batch: BatchView, sealed: BatchView): BatchView
  /** Opens a sealed batch into `target`, which must have the size of the result. Throws KafkaError. */
  open(sealed: BatchView, target?: Buffer): BatchView
  /** Resolves when the wrapped keys of these sealed batches are on disk. Rejects with KAFKA_STORAGE_ERROR. */
  keepKeysOf(sealed: readonly BatchView[]): Promise<void>
}

/** A log that is opened without keys keeps sealed batches as they are. */
export const NO_SEALING: Sealing = {
  isUsed: false,
  prepare: () => undefined,
  seal: (batch) => batch,
  sealAgain: withoutKeys,
  open: withoutKeys,
  keepKeysOf: () => Promise.resolve(),
}

function withoutKeys(): never {
  throw new DataKeyError('KAFKA_STORAGE_ERROR', 'the batch is sealed, and the log was opened without keys')
}

/** The broker does not have a data key: for now (KAFKA_STORAGE_ERROR), or because it is lost (CORRUPT_MESSAGE). */
export class DataKeyError extends KafkaError {
  /** Set if the key is being fetched, so that it is worth trying again. Resolves within seconds. */
  readonly arrival: Promise<void> | undefined

  constructor(error: 'KAFKA_STORAGE_ERROR' | 'CORRUPT_MESSAGE', detail: string, arrival?: Promise<void>) {
    super(error, detail)
    this.arrival = arrival
  }
}

/** Returns the wait for the key, if `error` says that a key is being fetched. */
export function arrivalOf(error: unknown): Promise<void> | undefined {
  return error instanceof DataKeyError ? error.arrival : undefined
}

/** Runs `action`. If it lacks a key that is being fetched, runs it again when the key has arrived. */
export function withDataKey<T>(action: () => T | Promise<T>): T | Promise<T> {
  try {
    return action()
  } catch (error) {
    const arrival = arrivalOf(error)
    if (arrival === undefined) throw error
    return arrival.then(action)
  }
}

/**
 * Returns whole batches as consumers get them, in memory from `lend`. Stops before a batch that cannot be opened.
 * Throws if that is the first one.
 */
export function openBatches(
  sealing: Sealing,
  records: Buffer,
  lend: (sizeBytes: number) => Buffer = (sizeBytes) => Buffer.allocUnsafe(sizeBytes),
): Buffer {
  if (records.length === 0) return records
  const batches = splitBatches(records)
  const sealedCount = batches.filter(isSealed).length
  const opened = lend(records.length - sealedCount * SEAL_BYTES)
  let end = 0
  try {
    for (const batch of batches) {
      if (!isSealed(batch)) end += batch.bytes.copy(opened, end)
      else end += sealing.open(batch, opened.subarray(end, end + batch.sizeBytes - SEAL_BYTES)).sizeBytes
    }
  } catch (error) {
    if (end === 0) throw error
  }
  return opened.subarray(0, end)
}
