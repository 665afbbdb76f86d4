/** Decides which records the next call of a handler gets. With `maxWaitMs`, a batch that is not full goes back and waits for more. */
import type { ConsumerSettings } from './options.ts'
import { copyOf, type PartitionReader, sizeOf } from './partition-reader.ts'
import type { Batch, Readers } from './readers.ts'

export interface BatchLimits {
  readonly maxRecords: number
  readonly maxWaitMs: number
  /** The size of a batch that is being retried. Such a batch does not wait. */
  readonly sizeOfRetry: (reader: PartitionReader) => number | undefined
}

interface Wait {
  /** With another reader or version, the records are dropped. */
  readonly reader: PartitionReader
  readonly version: number
  readonly timer: NodeJS.Timeout
  isOver: boolean
  count: number
  sizeBytes: number
}

export class Batches {
  readonly #readers: Readers
  readonly #limits: BatchLimits
  readonly #maxBytes: number
  /** The key is the partition's name. */
  readonly #waits = new Map<string, Wait>()

  constructor(readers: Readers, { maxBufferedBytes }: ConsumerSettings, limits: BatchLimits) {
    this.#readers = readers
    this.#limits = limits
    this.#maxBytes = maxBufferedBytes
  }

  /** Returns undefined if the partition has nothing for the handler now. */
  take(reader: PartitionReader): Batch | undefined {
    const { maxRecords, maxWaitMs, sizeOfRetry } = this.#limits
    const retried = sizeOfRetry(reader)
    const batch = this.#readers.take(reader, retried ?? maxRecords)
    if (batch === undefined || maxWaitMs === 0) return batch
    if (retried === undefined && batch.count < maxRecords && this.#holdBack(batch)) return undefined
    this.#endWait(reader)
    return batch
  }

  close(): void {
    for (const { reader } of this.#waits.values()) this.#endWait(reader)
  }

  /** Returns false if the batch may wait no longer. */
  #holdBack(batch: Batch): boolean {
    const { reader, records } = batch
    const known = this.#waits.get(reader.name)
    const wait =
      known?.reader === reader && known.version === reader.version ? known : this.#beginWait(reader)
    if (wait.isOver || this.#readers.hasFailed(reader)) return false
    for (; wait.count < records.length; wait.count++) {
      // A waiting record must not keep its whole response in memory.
      records[wait.count] = copyOf(records[wait.count]!)
      wait.sizeBytes += sizeOf(records[wait.count]!)
    }
    if (wait.sizeBytes >= this.#maxBytes / this.#readers.size) return false
    this.#readers.putBack(batch, records)
    return true
  }

  #beginWait(reader: PartitionReader): Wait {
    this.#endWait(reader)
    const timer = setTimeout(() => {
      wait.isOver = true
      if (this.#readers.find(reader) === reader) this.#readers.prefer(reader)
    }, this.#limits.maxWaitMs)
    const wait: Wait = { reader, version: reader.version, timer, isOver: false, count: 0, sizeBytes: 0 }
    this.#waits.set(reader.name, wait)
    return wait
  }

  #endWait(reader: PartitionReader): void {
    clearTimeout(this.#waits.get(reader.name)?.timer)
    this.#waits.delete(reader.name)
  }
}
