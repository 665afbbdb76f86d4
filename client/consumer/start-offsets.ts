/** Turns the start of a partition into a position: by the group's committed offset, or by asking the leader. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { partitionName } from '../admin/leaders.ts'
import { EARLIEST, LATEST, listOffsets } from '../admin/offsets.ts'
import { type Background, isRetriable } from './background.ts'
import type { GroupOffsets } from './group/offsets.ts'
import { madeAgain, type NewPartitions } from './new-partitions.ts'
import type { PartitionReader } from './partition-reader.ts'
import type { Readers } from './readers.ts'

/** The consumer has no position that it can read from, and `autoOffsetReset` is `none`. */
export class NoPositionError extends KafkaError {
  readonly topic: string
  readonly partition: number
  readonly why: 'no committed offset' | 'out of range' | 'truncated'

  constructor({ topic, partition }: PartitionReader, why: NoPositionError['why'], problem: string) {
    super('OFFSET_OUT_OF_RANGE', `${problem} Seek to another offset, or change auto.offset.reset.`)
    this.topic = topic
    this.partition = partition
    this.why = why
  }
}

export class StartOffsets {
  readonly #background: Background
  readonly #readers: Readers
  readonly #offsets: GroupOffsets | undefined
  readonly #newPartitions: NewPartitions
  readonly #onFirstStart: () => void
  /** The readers that have found no committed offset, and have no position yet. */
  readonly #uncommitted = new WeakSet<PartitionReader>()

  /** `onFirstStart` runs when a partition without a committed offset has got its position. */
  constructor(
    background: Background,
    readers: Readers,
    offsets: GroupOffsets | undefined,
    newPartitions: NewPartitions,
    onFirstStart: () => void,
  ) {
    this.#background = background
    this.#readers = readers
    this.#offsets = offsets
    this.#newPartitions = newPartitions
    this.#onFirstStart = onFirstStart
  }

  /** Takes readers that have a start and a leader. A slow leader delays only its own partitions. */
  find(readers: readonly PartitionReader[]): void {
    const { cluster } = this.#background
    const bySource = Map.groupBy(readers, (reader) =>
      reader.start === 'committed' ? 'committed' : cluster.leaderOf(reader),
    )
    for (const [source, own] of bySource) void this.#ask(own, source === 'committed')
  }

  async #ask(readers: readonly PartitionReader[], isCommitted: boolean): Promise<void> {
    const versions = new Map(readers.map((reader) => [reader, reader.version]))
    const open = (): PartitionReader[] => readers.filter((reader) => reader.version === versions.get(reader))
    for (const reader of readers) reader.waitsFor = 'start'
    try {
      await (isCommitted ? this.#askCoordinator(open) : this.#askLeader(open))
    } catch (error) {
      for (const reader of open()) this.#failed(reader, error)
    }
  }

  async #askCoordinator(open: () => PartitionReader[]): Promise<void> {
    const found = (await this.#offsets?.committed(open())) ?? []
    const byName = new Map(found.map((offset) => [partitionName(offset), offset]))
    for (const reader of open()) {
      const committed = byName.get(reader.name)
      this.#readers.move(
        reader,
        committed?.offset ?? reader.beganAt ?? this.#firstStart(reader),
        committed?.leaderEpoch,
      )
    }
  }

  #firstStart(reader: PartitionReader): 'earliest' | 'reset' {
    this.#uncommitted.add(reader)
    const age = this.#newPartitions.ageOf(reader)
    if (age === 'old' || this.#background.settings.autoOffsetReset === 'none') return 'reset'
    if (age === 'made again') this.#background.warn(madeAgain(reader))
    return 'earliest'
  }

  async #askLeader(open: () => PartitionReader[]): Promise<void> {
    const { cluster, settings, signal } = this.#background
    const queries = open().flatMap((reader) => {
      const timestamp = this.#timestampOf(reader)
      if (timestamp !== undefined) return { topic: reader.topic, partition: reader.partition, timestamp }
      const problem = `Partition ${reader.name} has no committed offset.`
      this.#readers.fail(reader, new NoPositionError(reader, 'no committed offset', problem))
      return []
    })
    const found = await listOffsets(cluster, queries, { readCommitted: settings.readCommitted, signal })
    const byName = new Map(found.map((result) => [partitionName(result), result]))
    for (const reader of open()) {
      const result = byName.get(reader.name)
      if (result?.error !== undefined) this.#failed(reader, result.error)
      else if (result !== undefined) this.#readers.move(reader, result.offset < 0 ? 'latest' : result.offset)
      if (reader.start === undefined && this.#uncommitted.delete(reader)) this.#onFirstStart()
    }
  }

  #timestampOf({ start }: PartitionReader): number | undefined {
    const place = start === 'reset' ? this.#background.settings.autoOffsetReset : start
    if (typeof place !== 'object')
      return place === 'earliest' ? EARLIEST : place === 'latest' ? LATEST : undefined
    return Math.max(0, 'agoMs' in place ? Date.now() - place.agoMs : place.timestamp)
  }

  #failed(reader: PartitionReader, error: unknown): void {
    if (!isRetriable(error)) return this.#readers.fail(reader, error)
    this.#readers.move(reader, reader.start!)
    reader.waitsFor = 'metadata'
  }
}
