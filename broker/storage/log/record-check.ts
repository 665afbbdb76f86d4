/**
 * Checks the records of a batch before a leader appends them. They must parse. Their number and offsets must match
 * the header. They must have keys if the topic is compacted, and timestamps within the topic's limits. A large batch
 * can be checked in portions, so that it does not hold up other requests.
 */
import type { TopicConfig } from '../../config/topic-config.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { BatchView } from '../../../common/protocol/record-batch.ts'
import { RecordCursor } from '../../../common/protocol/record-cursor.ts'
import { InvalidRecordsError, type RecordError } from '../../../common/protocol/record-errors.ts'

/** An error response names at most this many records, and counts the others. */
const MAX_RECORD_ERRORS = 1000
/** The record has no timestamp, so the limits do not apply. */
const NO_TIMESTAMP = -1

export interface RecordRules {
  readonly needsKeys: boolean
  /** Limits of the timestamps, both inclusive. */
  readonly earliestMs: number
  readonly latestMs: number
}

/** Returns the rules of a topic at the time `nowMs`. */
export function recordRules(config: TopicConfig, nowMs: number): RecordRules {
  const needsKeys = config.get('cleanup.policy').includes('compact')
  if (config.get('message.timestamp.type') === 'LogAppendTime') {
    return { needsKeys, earliestMs: -Infinity, latestMs: Infinity }
  }
  return {
    needsKeys,
    earliestMs: nowMs - config.get('message.timestamp.before.max.ms'),
    latestMs: nowMs + config.get('message.timestamp.after.max.ms'),
  }
}

export class RecordCheck {
  readonly #batch: BatchView
  readonly #cursor: RecordCursor
  readonly #rules: RecordRules
  readonly #baseTimestamp: number
  #index = 0
  #maxTimestamp = NO_TIMESTAMP
  #errors: RecordError[] = []
  #errorCount = 0
  #hasTimestampError = false

  /** `plain` has the uncompressed records, from `start` on. `skims`: see RecordCursor. */
  constructor(batch: BatchView, plain: Buffer, rules: RecordRules, start = 0, skims = false) {
    this.#batch = batch
    this.#cursor = new RecordCursor(plain, batch.recordCount, start, skims)
    this.#rules = rules
    this.#baseTimestamp = batch.baseTimestamp
  }

  /** The largest timestamp of the records that were checked. -1 if they have none. */
  get maxTimestamp(): number {
    return this.#maxTimestamp
  }

  /**
   * Checks the next `count` records and headers. Returns true after the last record. Throws INVALID_RECORD or
   * INVALID_TIMESTAMP. For errors of single records, that is an InvalidRecordsError which names them.
   */
  advance(count: number): boolean {
    try {
      for (let left = count; left > 0; left -= 1 + this.#cursor.headerCount) {
        if (!this.#cursor.next()) return this.#finish()
        this.#checkRecord()
      }
      return false
    } catch (error) {
      throw invalid(error)
    }
  }

  #checkRecord(): void {
    const { offsetDelta, timestampDelta, hasKey } = this.#cursor
    if (offsetDelta !== this.#index) {
      throw new KafkaError('INVALID_RECORD', `record ${this.#index} has the offset delta ${offsetDelta}`)
    }
    const timestamp = this.#baseTimestamp + timestampDelta
    const { earliestMs, latestMs, needsKeys } = this.#rules
    if (needsKeys && !hasKey) this.#refuse('the topic is compacted: every record needs a key')
    else if (timestamp > latestMs)
      this.#refuseTime(
        `timestamp ${timestamp} is later than ${latestMs}, the limit of message.timestamp.after.max.ms`,
      )
    else if (timestamp < earliestMs && timestamp !== NO_TIMESTAMP) {
      this.#refuseTime(
        `timestamp ${timestamp} is earlier than ${earliestMs}, the limit of message.timestamp.before.max.ms`,
      )
    }
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#index += 1
  }

  #refuseTime(message: string): void {
    this.#hasTimestampError = true
    this.#refuse(message)
  }

  #refuse(message: string): void {
    this.#errorCount += 1
    if (this.#errors.length < MAX_RECORD_ERRORS) this.#errors.push({ batchIndex: this.#index, message })
  }

  #finish(): true {
    if (this.#cursor.remainingBytes > 0) {
      throw new KafkaError(
        'INVALID_RECORD',
        `${this.#cursor.remainingBytes} bytes follow the ${this.#batch.recordCount} records of the batch`,
      )
    }
    if (this.#errorCount > 0) {
      const error = this.#hasTimestampError ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD'
      throw new InvalidRecordsError(error, this.#errors, this.#errorCount)
    }
    return true
  }
}

/** Clients retry after CORRUPT_MESSAGE, but this batch has the right checksum and would fail every time. */
export function invalid(error: unknown): unknown {
  const isCorrupt = error instanceof KafkaError && error.error === 'CORRUPT_MESSAGE'
  return isCorrupt ? new KafkaError('INVALID_RECORD', error.detail) : error
}
