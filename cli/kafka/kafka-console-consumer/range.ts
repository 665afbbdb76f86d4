/** Reads partitions up to an end, and finds where their last records start. */
import { partitionName } from '../../../client/admin/leaders.ts'
import { EARLIEST, LATEST, listOffsets } from '../../../client/admin/offsets.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'

type Offsets = Map<string, number>

export class Range {
  readonly #cluster: Cluster
  readonly #consumer: Consumer
  readonly #signal: AbortSignal
  readonly #ends: Offsets = new Map()

  constructor(cluster: Cluster, consumer: Consumer, signal: AbortSignal) {
    this.#cluster = cluster
    this.#consumer = consumer
    this.#signal = signal
  }

  /**
   * Fixes the end of each partition that has none yet: at a time, or where it ends now. Committed records may lie behind an open
   * transaction, so the range includes it, unless `stopsAtOpen` is set.
   */
  async endAt(
    partitions: readonly TopicPartition[],
    end: 'latest' | { readonly timestamp: number },
    stopsAtOpen = false,
  ): Promise<void> {
    const open = partitions.filter((partition) => !this.#ends.has(partitionName(partition)))
    const readCommitted = stopsAtOpen && this.#consumer.settings.readCommitted
    const latest = await this.#offsets(open, LATEST, readCommitted)
    const atTime =
      end === 'latest' ? latest : await this.#offsets(open, Math.max(0, end.timestamp), readCommitted)
    for (const [name, offset] of latest) this.#ends.set(name, atTime.get(name) ?? offset)
  }

  /** Returns the records before the ends. The others stay unread, so a group does not commit them. */
  within(records: readonly ConsumedRecord[]): ConsumedRecord[] {
    return records.filter((record) => {
      const end = this.#ends.get(partitionName(record)) ?? Infinity
      if (record.offset >= end) this.#consumer.seek(record, end)
      return record.offset < end
    })
  }

  /** Pauses the partitions that have reached their ends. Returns whether there are partitions, and all have. */
  pauseAtEnds(): boolean {
    const consumer = this.#consumer
    const done = consumer
      .positions()
      .filter((one) => one.offset >= (this.#ends.get(partitionName(one)) ?? Infinity))
    if (done.length > consumer.paused().length) consumer.pause(done)
    return done.length > 0 && done.length === consumer.assignment().length
  }

  /** The partitions in which an open transaction keeps the consumer from reaching the end. */
  heldBack(): TopicPartition[] {
    const consumer = this.#consumer
    return consumer
      .positions()
      .filter((one) => consumer.lag(one) === 0 && one.offset < (this.#ends.get(partitionName(one)) ?? 0))
  }

  /**
   * Returns each partition with the offset of its `count`th record before the end. Markers, aborted transactions and
   * compaction leave gaps between offsets, so it reads ever longer stretches until it has counted enough.
   */
  async tails(
    partitions: readonly TopicPartition[],
    count: number,
  ): Promise<(TopicPartition & { offset: number })[]> {
    const [firsts, latest] = await Promise.all([
      this.#offsets(partitions, EARLIEST),
      this.#offsets(partitions, LATEST),
    ])
    const searches = partitions.map((partition) => {
      const name = partitionName(partition)
      return { ...partition, name, offset: this.#ends.get(name) ?? latest.get(name)!, missing: count }
    })
    for (let stretch = count; ; stretch *= 4) {
      const open = searches.filter(({ name, offset, missing }) => missing > 0 && offset > firsts.get(name)!)
      if (open.length === 0) return searches
      const stretches = open.map((one) => ({
        ...one,
        end: one.offset,
        offset: Math.max(firsts.get(one.name)!, one.offset - stretch),
      }))
      const found = await this.#lastOffsets(stretches, count)
      for (const [index, search] of open.entries()) {
        const offsets = found.get(search.name)!
        search.offset = offsets.at(-search.missing) ?? stretches[index]!.offset
        search.missing -= offsets.length
      }
    }
  }

  /** Returns the offsets of the records in each stretch: all of them, or at least the last `count`. */
  async #lastOffsets(
    stretches: readonly (TopicPartition & { name: string; offset: number; end: number })[],
    count: number,
  ): Promise<Map<string, number[]>> {
    const probe = new Consumer(this.#cluster, { readCommitted: this.#consumer.settings.readCommitted })
    const range = new Range(this.#cluster, probe, this.#signal)
    const found = new Map(stretches.map(({ name }) => [name, [] as number[]]))
    for (const { name, end } of stretches) range.#ends.set(name, end)
    try {
      probe.assign(stretches)
      while (!range.pauseAtEnds()) {
        this.#signal.throwIfAborted()
        for (const record of range.within(await probe.poll({ signal: this.#signal }))) {
          const offsets = found.get(partitionName(record))!
          if (offsets.push(record.offset) > 2 * count) offsets.splice(0, count)
        }
      }
      return found
    } finally {
      await probe.close()
    }
  }

  /** Leaves out the partitions that have no record of this time or later. */
  async #offsets(
    partitions: readonly TopicPartition[],
    timestamp: number,
    readCommitted = this.#consumer.settings.readCommitted,
  ): Promise<Offsets> {
    const queries = partitions.map((partition) => ({ ...partition, timestamp }))
    const offsets: Offsets = new Map()
    for (const result of await listOffsets(this.#cluster, queries, { readCommitted, signal: this.#signal })) {
      if (result.error !== undefined) throw result.error
      if (result.offset >= 0) offsets.set(partitionName(result), result.offset)
    }
    return offsets
  }
}
