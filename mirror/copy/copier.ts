/**
 * Copies the partitions of one node. A lane has the partitions between one broker of the source and one of ours. It fetches, appends,
 * and fetches again. So a slow broker holds up only its own lanes, and the lanes bound the memory.
 */
import type { TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { ByteRate } from '../../common/runtime/byte-rate.ts'
import { countGarbage } from '../../common/runtime/minor-gc.ts'
import type { Mirror } from '../mirror.ts'
import { atSource, toCopyError } from '../problems.ts'
import { appendAll, fetchAll } from '../requests.ts'
import { type LinkedPair, partitionsOf } from '../topics.ts'
import { PartitionCopy } from './partition-copy.ts'

/** One lane fetches while the other appends. */
const LANES_PER_ROUTE = 2
const BYTES = { ofAllLanes: 32 * 2 ** 20, most: 2 * 2 ** 20, least: 64 * 1024 }
const FETCH_WAIT_MS = 500
/** A lane that has caught up lets records gather, because each round costs both clusters a request. */
const GATHER_MS = 25
const LOCATED = { atOnce: 8, inOneRound: 64 }

export class Copier {
  readonly #mirror: Mirror
  readonly #rate: ByteRate
  /** The copies of each lane. A copy that has got records moves to the end. */
  readonly #lanes = new Map<string, Map<string, PartitionCopy>>()

  constructor(mirror: Mirror) {
    this.#mirror = mirror
    this.#rate = new ByteRate(mirror.clock, () => mirror.settings.maxBytesPerSecond)
  }

  get problems(): MirrorProblem[] {
    return [...this.#lanes.values()].flatMap((lane) =>
      [...lane.values()].flatMap(({ problem }) => problem ?? []),
    )
  }

  /** Copies these topics from now on, as far as `isOurs` accepts the broker that leads a partition here. */
  assign(pairs: readonly LinkedPair[], isOurs: (broker: number) => boolean): void {
    const { source, target } = this.#mirror
    const leaderAt = (cluster: typeof source, topicPartition: TopicPartition): number =>
      cluster.leaderOf(topicPartition)?.nodeId ?? -1
    const [wanted, begun] = [new Set<string>(), new Set(this.#lanes.keys())]
    for (const pair of pairs)
      for (const topicPartition of partitionsOf(pair.ours).filter((one) => isOurs(leaderAt(target, one)))) {
        const name = `${leaderAt(source, topicPartition)} ${leaderAt(target, topicPartition)} ${(topicPartition.partition + pair.name.length) % LANES_PER_ROUTE}`
        const key = `${name} ${pair.ours.id} ${pair.theirs.id} ${topicPartition.partition}`
        const lane = this.#lanes.get(name) ?? new Map<string, PartitionCopy>()
        if (!lane.has(key)) lane.set(key, new PartitionCopy(this.#mirror, pair, topicPartition.partition))
        this.#lanes.set(name, lane)
        wanted.add(key)
      }
    for (const [name, lane] of this.#lanes) {
      for (const key of lane.keys()) if (!wanted.has(key)) lane.delete(key)
      if (!begun.has(name)) void this.#run(name, lane)
    }
  }

  async #run(name: string, lane: Map<string, PartitionCopy>): Promise<void> {
    const { clock, signal } = this.#mirror
    while (lane.size > 0 && !signal.aborted) {
      const nowMs = clock.monotonicMs()
      const due = [...lane.values()].filter(({ position, retryAtMs }) => !position && retryAtMs <= nowMs)
      due.sort((one, other) => one.retryAtMs - other.retryAtMs)
      await atOnce(LOCATED.atOnce, due.slice(0, LOCATED.inOneRound), (copy) =>
        copy.locate(name).catch((error: unknown) => this.#fail(copy, error, copy.topicPartition)),
      )
      // A broker that has closed its connection may have lost records since.
      for (const copy of lane.values())
        if (copy.position?.theirs.connection.isClosed || copy.position?.ours.connection.isClosed)
          copy.position = undefined
      const ready = [...lane].filter(([, { position }]) => position !== undefined)
      try {
        const isBehind =
          ready.length > 0 &&
          (await this.#round(lane, ready, due.length > LOCATED.inOneRound ? 0 : FETCH_WAIT_MS))
        if (!isBehind) await clock.sleep(ready.length > 0 ? GATHER_MS : 4 * GATHER_MS, signal)
      } catch (error) {
        for (const [, copy] of ready) if (copy.position !== undefined) this.#fail(copy, error)
      }
    }
    this.#lanes.delete(name)
  }

  /** Returns whether the source has more. */
  async #round(
    lane: Map<string, PartitionCopy>,
    ready: readonly [string, PartitionCopy][],
    waitMs: number,
  ): Promise<boolean> {
    const { clock, settings, signal } = this.#mirror
    const share = Math.min(BYTES.ofAllLanes, settings.maxBytesPerSecond) / this.#lanes.size
    const maxBytes = Math.floor(Math.max(BYTES.least, Math.min(BYTES.most, share)))
    const reads = ready.map(([, { position }]) => ({ ...position!.theirs, offset: position!.next }))
    const askedAtMs = clock.now()
    const results = await atSource(fetchAll(reads, maxBytes, Math.min(waitMs, settings.intervalMs)))
    const appends = []
    for (const [index, [key, copy]] of ready.entries()) {
      const fetched = results[index]
      if (fetched === undefined || lane.get(key) !== copy) continue
      if (fetched.records.length > 0 && lane.delete(key)) lane.set(key, copy)
      const append = await copy
        .take(fetched, askedAtMs)
        .catch((error: unknown) => this.#fail(copy, error, copy.topicPartition))
      if (append) appends.push({ ...append, copy, isBehind: append.newEnd < fetched.highWatermark })
    }
    if (appends.length === 0) return false
    const bytes = appends.reduce((sum, { records }) => sum + records!.length, 0)
    countGarbage(bytes)
    await this.#rate.take(bytes, signal)
    const errors = await appendAll(appends, 'copying')
    for (const [index, { copy, newEnd }] of appends.entries()) {
      if (errors[index] === undefined) copy.advanceTo(newEnd)
      else this.#fail(copy, errors[index], copy.topicPartition)
    }
    return appends.some(({ isBehind }) => isBehind)
  }

  #fail(copy: PartitionCopy, error: unknown, topicPartition?: TopicPartition): void {
    if (!this.#mirror.signal.aborted) copy.fail(toCopyError(error, topicPartition))
  }
}
