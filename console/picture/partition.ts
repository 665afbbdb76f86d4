/** All that the console has learned about one partition. */
import type { TopicMetadata } from '../../client/cluster.ts'
import type { PartitionPicture } from './picture.ts'
import { sameListOr, sameOr } from './sharing.ts'
import { Trail } from './trail.ts'

/** Samples that are closer together give a rate that jumps. */
const SHORTEST_RATE_MS = 2000
const NONE: readonly never[] = []

export class Partition {
  readonly topic: string
  readonly partition: number
  readonly trail = new Trail()
  leader: number | null = null
  start: number | null = null
  end: number | null = null
  move: PartitionPicture['move'] = null
  /** Why the last question for its offsets has failed. */
  failure: string | null = null
  #leaderEpoch = -1
  #replicas: readonly number[] = NONE
  #inSync: readonly number[] = NONE
  #bytes: readonly (number | null)[] = NONE
  #recordsRate: number | null = null
  #bytesRate: number | null = null
  /** The samples from which the next rates count. */
  #countedMs = 0
  #countedEnd = -1
  #weighedMs = 0
  #weighedBytes = -1
  #picture: PartitionPicture | undefined

  constructor(topic: string, partition: number) {
    this.topic = topic
    this.partition = partition
  }

  get replicas(): readonly number[] {
    return this.#replicas
  }

  /** Why its offsets are out of date. */
  get error(): string | null {
    return this.leader === null ? 'The partition has no leader.' : this.failure
  }

  /** Returns whether anything has changed. */
  describe({ leaderId, leaderEpoch, replicaNodes, isrNodes }: TopicMetadata['partitions'][number]): boolean {
    const leader = leaderId < 0 ? null : leaderId
    const replicas = sameListOr(this.#replicas, replicaNodes)
    const inSync = sameListOr(this.#inSync, isrNodes)
    const isSame = leader === this.leader && leaderEpoch === this.#leaderEpoch
    if (isSame && replicas === this.#replicas && inSync === this.#inSync) return false
    if (leader !== this.leader) this.#weighedBytes = -1
    this.#bytes = replicas.map((id) => this.#bytes[this.#replicas.indexOf(id)] ?? null)
    this.leader = leader
    this.#leaderEpoch = leaderEpoch
    this.#replicas = replicas
    this.#inSync = sameListOr(replicas, inSync)
    return true
  }

  /** `ms` is monotonic. */
  sampleEnd(ms: number, end: number): void {
    this.end = end
    this.failure = null
    this.trail.add(ms, end)
    const canCount = this.#countedEnd >= 0 && end >= this.#countedEnd
    if (canCount && ms - this.#countedMs < SHORTEST_RATE_MS) return
    this.#recordsRate = canCount ? ((end - this.#countedEnd) * 1000) / (ms - this.#countedMs) : null
    this.#countedMs = ms
    this.#countedEnd = end
  }

  sampleSize(ms: number, broker: number, bytes: number): void {
    const at = this.#replicas.indexOf(broker)
    if (at >= 0 && this.#bytes[at] !== bytes) this.#bytes = this.#bytes.with(at, bytes)
    if (broker !== this.leader) return
    const canCount = this.#weighedBytes >= 0
    if (canCount && ms - this.#weighedMs < SHORTEST_RATE_MS) return
    // A log that has shrunk hides what it has gained, so the last rate stays.
    if (canCount && bytes >= this.#weighedBytes)
      this.#bytesRate = ((bytes - this.#weighedBytes) * 1000) / (ms - this.#weighedMs)
    this.#weighedMs = ms
    this.#weighedBytes = bytes
  }

  picture(): PartitionPicture {
    const { error, move } = this
    return (this.#picture = sameOr(this.#picture, {
      leader: this.leader,
      leaderEpoch: this.#leaderEpoch,
      replicas: this.#replicas,
      inSync: this.#inSync,
      move,
      start: this.start,
      end: this.end,
      recordsRate: error === null ? this.#recordsRate : null,
      bytesRate: error === null ? this.#bytesRate : null,
      bytes: this.#bytes,
      error,
    }))
  }
}
