/** The assigned partitions of a consumer, and the order in which their records and failures are handed out. */
import { partitionName } from '../admin/leaders.ts'
import type { TopicPartition } from '../cluster.ts'
import type { Background } from './background.ts'
import type { NewPartitions } from './new-partitions.ts'
import { type Chunk, type ConsumedRecord, PartitionReader } from './partition-reader.ts'

export class Readers {
  /** True if a position has moved without a record. `poll` clears it. */
  hasMoved = false
  readonly #background: Background
  readonly #onChange: () => void
  readonly #all = new Map<string, PartitionReader>()
  /** The readers that may have chunks. Each reads one chunk in its turn. */
  readonly #waiting = new Set<PartitionReader>()
  readonly #failures = new Map<PartitionReader, unknown>()
  readonly #changes = new Map<PartitionReader, PromiseWithResolvers<void>>()
  readonly #newPartitions: NewPartitions
  #current: PartitionReader | undefined
  /** Grows each time that the application has handled all records that it has got. */
  #round = 0

  /** `onChange` runs when there may be something new to fetch. */
  constructor(background: Background, onChange: () => void, newPartitions: NewPartitions) {
    this.#newPartitions = newPartitions
    this.#background = background
    this.#onChange = onChange
  }

  all(): PartitionReader[] {
    return [...this.#all.values()]
  }

  find(partition: TopicPartition): PartitionReader | undefined {
    return this.#all.get(partitionName(partition))
  }

  /** Throws a RangeError if the partition is not assigned. */
  get(partition: TopicPartition): PartitionReader {
    const reader = this.find(partition)
    if (reader !== undefined) return reader
    throw new RangeError(`Partition ${partitionName(partition)} is not assigned to this consumer.`)
  }

  add(partitions: readonly TopicPartition[]): void {
    const { checkCrcs, maxDecompressedBytes } = this.#background.settings
    for (const partition of partitions) {
      const reader = this.find(partition) ?? new PartitionReader(partition, checkCrcs, maxDecompressedBytes)
      this.#all.set(reader.name, reader)
    }
    this.#onChange()
  }

  remove(partitions: readonly TopicPartition[]): void {
    for (const reader of partitions.flatMap((partition) => this.find(partition) ?? [])) {
      this.move(reader, 'committed')
      this.#waiting.delete(reader)
      this.#all.delete(reader.name)
    }
  }

  move(reader: PartitionReader, ...to: Parameters<PartitionReader['moveTo']>): void {
    reader.moveTo(...to)
    this.#failures.delete(reader)
    this.#onChange()
    this.#announce(reader)
  }

  /** Resolves when the reader has moved or failed. */
  changed(reader: PartitionReader): Promise<void> {
    const change = this.#changes.get(reader) ?? Promise.withResolvers<void>()
    this.#changes.set(reader, change)
    return change.promise
  }

  setPaused(partitions: readonly TopicPartition[], isPaused: boolean): void {
    for (const reader of partitions.map((partition) => this.get(partition)))
      this.setPausedBy('application', reader, isPaused)
  }

  setPausedBy(cause: keyof PartitionReader['pausedBy'], reader: PartitionReader, isPaused: boolean): void {
    reader.pausedBy[cause] = isPaused
    reader.isPaused = reader.pausedBy.application || reader.pausedBy.retry
    this.#offer(reader)
    this.#onChange()
  }

  /** The record comes again. Returns its reader, unless the partition is no longer assigned. */
  putBack(record: ConsumedRecord): PartitionReader | undefined {
    const reader = this.find(record)
    if (reader !== undefined && reader.position > record.offset) this.move(reader, record.offset)
    return reader
  }

  deliver(reader: PartitionReader, chunk: Chunk): void {
    reader.add(chunk)
    this.#offer(reader)
  }

  /** A poll throws the error. The partition rests until then. */
  fail(reader: PartitionReader, error: unknown): void {
    this.#failures.set(reader, error)
    this.#background.pollBell.ring()
    this.#announce(reader)
  }

  hasFailed(reader: PartitionReader): boolean {
    return this.#failures.has(reader)
  }

  /** Throws the failure of `only`, or of any partition that is not paused. That partition then tries again. */
  throwFailure(only?: PartitionReader): void {
    for (const [reader, error] of this.#failures) {
      if (only === undefined ? reader.isPaused : reader !== only) continue
      this.#failures.delete(reader)
      reader.waitsFor = 'metadata'
      this.#onChange()
      throw error
    }
  }

  /** The application has handled the records in its hands. */
  release(): void {
    this.#round += 1
  }

  /** Whether the position is past records that the application may still be handling. */
  hasInHand({ inHand, position }: PartitionReader): boolean {
    return inHand.round === this.#round && inHand.offset < position
  }

  /** Returns the next record of any partition, or undefined if none is there. */
  next(): ConsumedRecord | undefined {
    for (
      let reader = this.#current ?? this.#nextReader();
      reader !== undefined;
      reader = this.#nextReader()
    ) {
      const delivery = reader.chunks[0]?.delivery
      if (delivery === undefined || reader.isPaused) continue
      try {
        const { position, epoch } = reader
        const record = reader.next()
        if (record !== undefined) {
          if (reader.inHand.round !== this.#round) this.#handOutFrom(reader, position, epoch)
          return record
        }
        this.hasMoved ||= reader.position !== position
      } catch (error) {
        reader.rewind()
        this.fail(reader, error)
      }
      if (reader.chunks.length > 0) this.#waiting.add(reader)
      if (delivery.unreadChunks === 0 || this.#waiting.size === 0) this.#onChange()
    }
    return undefined
  }

  #handOutFrom(reader: PartitionReader, offset: number, epoch: number): void {
    const { inHand } = reader
    inHand.round = this.#round
    inHand.offset = offset
    inHand.epoch = epoch
    if (reader.beganAt !== undefined) return
    reader.beganAt = offset
    this.#newPartitions.haveBegun(reader)
  }

  #nextReader(): PartitionReader | undefined {
    this.#current = this.#waiting.values().next().value
    if (this.#current !== undefined) this.#waiting.delete(this.#current)
    return this.#current
  }

  #announce(reader: PartitionReader): void {
    this.#changes.get(reader)?.resolve()
    this.#changes.delete(reader)
  }

  #offer(reader: PartitionReader): void {
    if (reader.isPaused || reader.chunks.length === 0) return
    if (reader !== this.#current) this.#waiting.add(reader)
    this.#background.pollBell.ring()
  }
}
