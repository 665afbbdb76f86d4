/** The assigned partitions of a consumer, and the order in which their records and failures are handed out. */
import { partitionName } from '../admin/leaders.ts'
import type { TopicPartition } from '../cluster.ts'
import type { Background } from './background.ts'
import type { NewPartitions } from './new-partitions.ts'
import { type Chunk, type ConsumedRecord, PartitionReader } from './partition-reader.ts'

/** The records of one call of a handler. The handler may change `records`, so the other fields describe them. */
export interface Batch {
  readonly reader: PartitionReader
  readonly records: ConsumedRecord[]
  readonly offset: number
  readonly lastOffset: number
  readonly count: number
  /** The leader epoch of the record before, or -1. */
  readonly epoch: number
  /** The reader's version. Another one means that it has moved since. */
  readonly version: number
  /** Whether the partition's turn is over after this batch. */
  readonly endsTurn: boolean
}

/** For messages. */
export function placeOfBatch({ reader, offset, lastOffset }: Batch): string {
  return `${offset === lastOffset ? `offset ${offset}` : `offsets ${offset} to ${lastOffset}`} of ${reader.name}`
}

export class Readers {
  /** Whether several partitions are handled at the same time. */
  isConcurrent = false
  /** True if a position has moved without a record. `poll` clears it. */
  hasMoved = false
  readonly #background: Background
  readonly #onChange: () => void
  readonly #all = new Map<string, PartitionReader>()
  /** The readers that may have chunks. Each reads one chunk in its turn. */
  readonly #waiting = new Set<PartitionReader>()
  /** For handlers: the readers that come before the waiting ones, because they are in the middle of a chunk or their wait is over. */
  readonly #preferred = new Set<PartitionReader>()
  /** With `keepPauses`: the application's last word on each partition, and on all others. */
  readonly #pauses = { byName: new Map<string, boolean>(), others: false }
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

  get size(): number {
    return this.#all.size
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
      if (this.#pauses.byName.get(reader.name) ?? this.#pauses.others)
        this.setPausedBy('application', reader, true)
    }
    this.#onChange()
  }

  remove(partitions: readonly TopicPartition[]): void {
    for (const reader of partitions.flatMap((partition) => this.find(partition) ?? [])) {
      this.move(reader, 'committed')
      this.#waiting.delete(reader)
      this.#preferred.delete(reader)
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

  /** Without `partitions`, it means all. A timer may resume a partition that has gone to another member, so that is no error. */
  setPaused(partitions: readonly TopicPartition[] | undefined, isPaused: boolean): void {
    const { keepPauses } = this.#background.settings
    const wrong = partitions?.find(({ partition }) => partition === undefined)
    if (wrong !== undefined)
      throw new RangeError(
        `${isPaused ? 'pause' : 'resume'} got ${JSON.stringify(wrong)}. Write { topic, partition } for each partition, or nothing for all.`,
      )
    const readers = partitions?.flatMap((one) =>
      isPaused && !keepPauses ? this.get(one) : (this.find(one) ?? []),
    )
    for (const reader of readers ?? this.all()) this.setPausedBy('application', reader, isPaused)
    if (!keepPauses) return
    if (partitions === undefined) Object.assign(this.#pauses, { byName: new Map(), others: isPaused })
    else for (const partition of partitions) this.#pauses.byName.set(partitionName(partition), isPaused)
  }

  setPausedBy(cause: keyof PartitionReader['pausedBy'], reader: PartitionReader, isPaused: boolean): void {
    reader.pausedBy[cause] = isPaused
    reader.isPaused = reader.pausedBy.application || reader.pausedBy.retry
    this.#offer(reader)
    this.#onChange()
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

  /** For handlers: the reader whose turn it is. It is offered again when `finish` or a new chunk comes. */
  nextInTurn(): PartitionReader | undefined {
    // A poll before `run` may have stopped in the middle of a chunk.
    if (this.#current !== undefined) this.#preferred.add(this.#current)
    this.#current = undefined
    for (const queue of [this.#preferred, this.#waiting])
      for (const reader of queue) {
        this.#preferred.delete(reader)
        this.#waiting.delete(reader)
        if (!reader.isPaused && reader.hasUnread) return reader
      }
    return undefined
  }

  /** Gives the reader the next turn. */
  prefer(reader: PartitionReader): void {
    this.#preferred.add(reader)
    this.#background.pollBell.ring()
  }

  /** Hands out records of one partition. They are in hand until `finish` or `putBack`, whatever the other partitions do. */
  take(reader: PartitionReader, maxRecords: number): Batch | undefined {
    const { position, epoch } = reader
    const [chunk] = reader.chunks
    const records = reader.takeKept(maxRecords)
    try {
      while (records.length < maxRecords && reader.chunks.length > 0) {
        const { delivery } = reader.chunks[0]!
        const record = reader.next()
        if (record !== undefined) records.push(record)
        else {
          if (delivery.unreadChunks === 0 || this.#waiting.size === 0) this.#onChange()
          if (records.length === 0) break
        }
      }
    } catch (error) {
      reader.rewind()
      this.fail(reader, error)
    }
    if (reader.waitsFor === 'reading' && !reader.hasUnread) this.#onChange()
    if (records.length === 0) {
      if (reader.hasUnread) this.#waiting.add(reader)
      return undefined
    }
    this.#handOutFrom(reader, position, epoch)
    const { offset } = records[0]!
    return {
      reader,
      records,
      offset,
      lastOffset: records.at(-1)!.offset,
      count: records.length,
      epoch: offset === position ? epoch : -1,
      version: reader.version,
      endsTurn: reader.chunks[0] !== chunk,
    }
  }

  /** The batch comes again: from `records`, if they are given and the reader has not moved, or else from the broker. */
  putBack({ reader, offset, epoch, version }: Batch, records?: readonly ConsumedRecord[]): void {
    if (records !== undefined && reader.version === version) reader.keep(records, epoch)
    else if (reader.position > offset) this.move(reader, offset)
    reader.inHand.round = -1
  }

  /** The call of the handler has ended. */
  finish({ reader, endsTurn }: Batch): void {
    reader.inHand.round = -1
    // `assign` may have replaced the reader meanwhile.
    const next = this.#all.get(reader.name)
    if (next?.hasUnread) (endsTurn ? this.#waiting : this.#preferred).add(next)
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
    if (reader.isPaused || !reader.hasUnread) return
    if (reader !== this.#current) this.#waiting.add(reader)
    this.#background.pollBell.ring()
  }
}
