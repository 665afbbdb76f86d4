/**
 * Finds out whether another broker has taken over a partition. A write finds that out by itself, because the followers no longer
 * acknowledge it. A read does not, and the quorum may be out of reach. But the successor is one of the replicas.
 */
import { OffsetForLeaderEpoch } from '../../common/protocol/apis/offset-for-leader-epoch.ts'
import { errorCode } from '../../common/protocol/errors.ts'
import { type Clock, systemClock } from '../../common/runtime/clock.ts'
import type { ClusterMetadata } from '../metadata/cluster-metadata.ts'
import type { BrokerChannels } from './broker-channels.ts'

const VERSION = 4
const TIMEOUT_MS = 1000
/** For each broker's channels, the other replicas by broker id. */
const REPLICAS = new WeakMap<object, Map<number, Replica>>()

export interface SuccessorParts {
  readonly brokerId: number
  readonly metadata: Pick<ClusterMetadata, 'image'>
  readonly quickChannels: Pick<BrokerChannels, 'request'>
  readonly clock?: Pick<Clock, 'monotonicMs'>
}

/** The partitions that this broker believes it leads, although another replica knows a later leader epoch. A silent replica does not count. */
export async function takenOver(
  { brokerId, metadata, quickChannels, clock = systemClock }: SuccessorParts,
  topic: string,
  indexes: ReadonlySet<number>,
): Promise<number[]> {
  const states = metadata.image.topics.get(topic)?.partitions ?? []
  const led = states.filter(({ index, leader }) => leader === brokerId && indexes.has(index))
  const others = new Set(led.flatMap(({ replicas }) => replicas).filter((id) => id !== brokerId))
  const known = REPLICAS.get(quickChannels) ?? new Map<number, Replica>()
  REPLICAS.set(quickChannels, known)
  const asked = [...others].map((id) => {
    const partitions = led
      .filter(({ replicas }) => replicas.includes(id))
      .map(({ index, leaderEpoch }) => ({ partition: index, currentLeaderEpoch: leaderEpoch, leaderEpoch }))
    const request = { replicaId: brokerId, topics: [{ topic, partitions }] }
    if (!known.has(id)) known.set(id, new Replica(clock))
    return known
      .get(id)!
      .ask(() => quickChannels.request(id, OffsetForLeaderEpoch, VERSION, request, TIMEOUT_MS))
  })
  return (await Promise.all(asked))
    .flatMap((answer) => answer?.topics[0]?.partitions ?? [])
    .filter((answer) => answer.errorCode === errorCode('FENCED_LEADER_EPOCH'))
    .map(({ partition }) => partition)
}

/**
 * Stops waiting for a replica that is registered but unreachable, for example behind a wrong firewall rule. That takes two timeouts,
 * one after the other, because a pause of this broker lets all open requests time out at once.
 */
class Replica {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #timeouts = 0
  #lastTimeoutMs = -Infinity
  #openRequests = 0

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Resolves to undefined without an answer. An unreachable replica is asked in the background, so that its return is noticed. */
  async ask<T>(request: () => Promise<T>): Promise<T | undefined> {
    const isUnreachable =
      this.#timeouts >= 2 && this.#clock.monotonicMs() - this.#lastTimeoutMs < 2 * TIMEOUT_MS
    if (!isUnreachable) return await this.#send(request)
    if (this.#openRequests === 0) void this.#send(request)
    return undefined
  }

  async #send<T>(request: () => Promise<T>): Promise<T | undefined> {
    const sentMs = this.#clock.monotonicMs()
    this.#openRequests += 1
    const answer = await request().catch(() => undefined)
    this.#openRequests -= 1
    const nowMs = this.#clock.monotonicMs()
    if (answer !== undefined) this.#timeouts = 0
    // A refused connection fails at once, and delays nobody.
    else if (sentMs >= this.#lastTimeoutMs && nowMs - sentMs > TIMEOUT_MS / 2) {
      this.#timeouts += 1
      this.#lastTimeoutMs = nowMs
    }
    return answer
  }
}
