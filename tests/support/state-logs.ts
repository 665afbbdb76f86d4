/**
 * The partitions of an internal topic in memory. Any number of brokers share them, and one broker at a time
 * leads them. This is just enough of a replica manager for the coordinators. Appended records are replicated
 * at once, unless a test says otherwise.
 */
import type { StatePartition, StateReplicas } from '../../broker/coordinator/state-topic.ts'
import { type ErrorName, KafkaError } from '../../common/protocol/errors.ts'
import { splitBatches, stampBatch } from '../../common/protocol/record-batch.ts'
import { decodeRecords, type DecodedRecord } from '../../common/protocol/record-codec.ts'
import type { ProgressListener } from '../../broker/replication/partition.ts'
import type { LeadershipChange } from '../../broker/replication/replica-manager.ts'
import { storageConfig } from './log-scene.ts'

/** One partition's batches, with offsets assigned. */
class StateLog {
  readonly batches: Buffer[] = []
  endOffset = 0

  append(records: Buffer, leaderEpoch: number): number {
    const baseOffset = this.endOffset
    stampBatch(records, 0, baseOffset, leaderEpoch)
    this.batches.push(records)
    this.endOffset = splitBatches(records)[0]!.lastOffset + 1
    return baseOffset
  }

  read(offset: number): Buffer {
    return Buffer.concat(this.batches.filter((batch) => splitBatches(batch)[0]!.lastOffset >= offset))
  }
}

export class StateLogs {
  readonly topic: string
  readonly #logs: StateLog[]
  #epoch = 0
  /** The error of every append, until it is undefined again. */
  fail: ErrorName | undefined
  /** Whether the leader is cut off. Another broker may then have been elected. */
  isCutOff = false
  /** Whether the in-sync replicas have all that is in the logs. */
  #isReplicated = true
  readonly #listeners = new Set<ProgressListener>()
  topicConfig = storageConfig.topic(new Map())

  constructor(topic: string, partitions: number) {
    this.topic = topic
    this.#logs = Array.from({ length: partitions }, () => new StateLog())
  }

  setReplicated(isReplicated: boolean): void {
    this.#isReplicated = isReplicated
    for (const listener of this.#listeners) listener.progressed()
  }

  /** Every record of the topic, partition by partition. */
  records(): DecodedRecord[] {
    return this.#logs.flatMap(({ batches }) =>
      batches.flatMap((batch) => decodeRecords(splitBatches(batch)[0]!)),
    )
  }

  /** The view of a new broker, which leads nothing yet. */
  broker(): BrokerView {
    return new BrokerView(this)
  }

  nextEpoch(): number {
    this.#epoch += 1
    return this.#epoch
  }

  partition(index: number, leaderEpoch: number, isLeader: () => boolean): StatePartition {
    const log = this.#logs[index]!
    const isCutOff = (): boolean => this.isCutOff
    const isReplicated = (): boolean => this.#isReplicated
    return {
      index,
      leaderEpoch,
      state: undefined,
      get isCutOff() {
        return isCutOff()
      },
      get isLeader() {
        return isLeader()
      },
      get highWatermarkIsCurrent() {
        return isReplicated()
      },
      subscribe: (listener) => void this.#listeners.add(listener),
      unsubscribe: (listener) => void this.#listeners.delete(listener),
      log: {
        topicConfig: this.topicConfig,
        logStartOffset: 0,
        get logEndOffset() {
          return log.endOffset
        },
        readAhead: () => undefined,
        isInPlace: () => true,
        read: (offset: number) => {
          const records = log.read(offset)
          return { records, sizeBytes: records.length }
        },
      },
      append: async (records) => {
        if (!isLeader()) throw new KafkaError('NOT_LEADER_OR_FOLLOWER')
        const isAppended = this.fail === undefined || this.fail === 'NOT_ENOUGH_REPLICAS_AFTER_APPEND'
        const baseOffset = isAppended ? log.append(records, leaderEpoch) : -1
        if (this.fail !== undefined) throw new KafkaError(this.fail)
        return { baseOffset }
      },
    }
  }

  get partitionCount(): number {
    return this.#logs.length
  }
}

export class BrokerView implements StateReplicas {
  readonly #logs: StateLogs
  readonly #listeners = new Set<(change: LeadershipChange) => void>()
  #epoch = -1
  #leads = false

  constructor(logs: StateLogs) {
    this.#logs = logs
  }

  partition(topic: string, index: number): StatePartition | undefined {
    if (topic !== this.#logs.topic || this.#epoch === -1) return undefined
    const epoch = this.#epoch
    return this.#logs.partition(index, epoch, () => this.#leads && this.#epoch === epoch)
  }

  onLeadership(listener: (change: LeadershipChange) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  suspectDamage(topic: string, index: number, offset: number): void {
    throw new Error(`${topic}-${index} is in memory, and cannot be damaged at offset ${offset}`)
  }

  /** Makes this broker lead every partition from now on, or none. */
  setLeader(leads: boolean): void {
    this.#epoch = this.#logs.nextEpoch()
    this.#leads = leads
    const role = leads ? 'leader' : 'follower'
    for (let index = 0; index < this.#logs.partitionCount; index++) {
      for (const listener of this.#listeners) {
        listener({ topic: this.#logs.topic, index, role, leaderEpoch: this.#epoch })
      }
    }
  }
}
