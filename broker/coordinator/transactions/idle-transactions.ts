/** Keeps the metadata of transactional ids between their transactions, as numbers outside of the heap. A broker may have millions. */
import type { PartitionsByTopic, TransactionVersion } from './requests.ts'
import { TRANSACTION_STATES, type TransactionMetadata } from './transaction-metadata.ts'

export type Slot = number

const FIELDS = 11
const NO_PARTITIONS: PartitionsByTopic = new Map()
const NONE = -1

export class IdleTransactions {
  #numbers = new Float64Array(0)
  #end: Slot = 0
  /** The first number of a free slot is the next free slot. */
  #free: Slot = NONE

  /** The metadata must have no partitions. */
  put(metadata: TransactionMetadata, holderSerial = 0): Slot {
    const slot = this.#newSlot()
    this.#numbers.set(
      [
        TRANSACTION_STATES.indexOf(metadata.state),
        metadata.producerId,
        metadata.previousProducerId,
        metadata.nextProducerId,
        metadata.producerEpoch,
        metadata.lastProducerEpoch,
        metadata.timeoutMs,
        metadata.startMs,
        metadata.updateMs,
        metadata.version,
        holderSerial,
      ],
      slot,
    )
    return slot
  }

  get(slot: Slot): TransactionMetadata {
    const numbers = this.#numbers
    return {
      state: TRANSACTION_STATES[numbers[slot]!]!,
      producerId: numbers[slot + 1]!,
      previousProducerId: numbers[slot + 2]!,
      nextProducerId: numbers[slot + 3]!,
      producerEpoch: numbers[slot + 4]!,
      lastProducerEpoch: numbers[slot + 5]!,
      timeoutMs: numbers[slot + 6]!,
      startMs: numbers[slot + 7]!,
      updateMs: numbers[slot + 8]!,
      version: numbers[slot + 9] as TransactionVersion,
      partitions: NO_PARTITIONS,
    }
  }

  holderSerialOf(slot: Slot): number {
    return this.#numbers[slot + 10]!
  }

  free(slot: Slot): void {
    this.#numbers[slot] = this.#free
    this.#free = slot
  }

  #newSlot(): Slot {
    const slot = this.#free
    if (slot !== NONE) {
      this.#free = this.#numbers[slot]!
      return slot
    }
    if (this.#end === this.#numbers.length) {
      const larger = new Float64Array(FIELDS * Math.ceil(16 + (1.25 * this.#end) / FIELDS))
      larger.set(this.#numbers)
      this.#numbers = larger
    }
    this.#end += FIELDS
    return this.#end - FIELDS
  }
}
