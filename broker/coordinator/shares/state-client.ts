/** Takes the state of share groups from the leaders of partitions to the coordinators of the groups. */
import { errorName, KafkaError } from '../../../common/protocol/errors.ts'
import { type ShareProgress, StoreShareState } from '../../../common/protocol/share-state.ts'
import { PieceQueue, SLICE_MS } from '../../../common/runtime/event-loop.ts'
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import type { BrokerChannels } from '../broker-channels.ts'
import { type GroupCoordinator, OFFSETS_TOPIC } from '../group-coordinator.ts'
import type { StateEntry } from '../groups/share/share-groups.ts'
import { RequestBatches } from '../transactions/request-batches.ts'

export interface StateClientOptions {
  readonly brokerId: number
  readonly metadata: Pick<ClusterMetadata, 'image' | 'subscribe'>
  readonly groups: Pick<GroupCoordinator, 'partitionOf' | 'sharesOf'>
  readonly channels: Pick<BrokerChannels, 'request'>
}

interface Call extends Omit<PromiseWithResolvers<ShareProgress | null>, 'promise'> {
  readonly entry: StateEntry
  readonly coordinator: number
}

/** Longer than the coordinator's wait for its replicas. */
const TIMEOUT_MS = 10_000
const MAX_WAITING = 100_000
const MAX_IN_REQUEST = 200
/** One request can make thousands of partitions load or write their state. */
const MAX_IN_TURN = 100

export class StateClient {
  readonly #options: StateClientOptions
  readonly #queues = new Map<number, RequestBatches<Call>>()
  readonly #calls = new Set<Call>()
  #sent = 0
  /** Its clock counts entries, because the work on an entry follows an `await`. */
  readonly #pieces = new PieceQueue({ monotonicMs: () => (this.#sent * SLICE_MS) / MAX_IN_TURN })
  readonly close: () => void

  constructor(options: StateClientOptions) {
    this.#options = options
    // A coordinator that hangs must not hold up its successor. A write that arrives twice does no harm.
    this.close = options.metadata.subscribe(() => {
      for (const { entry, coordinator, reject } of this.#calls)
        if (this.#coordinatorOf(entry.groupId) !== coordinator) reject(new KafkaError('NOT_COORDINATOR'))
    })
  }

  /** Resolves when the caller may make an entry and send it. Groups take turns. */
  turn(groupId: string): Promise<void> {
    return this.#pieces.run(() => void (this.#sent += 1), groupId)
  }

  /** Tries `ShareGroups.store` once, on this broker or on another one. */
  async send(entry: StateEntry): Promise<ShareProgress | null> {
    const { brokerId, groups, metadata } = this.#options
    if (!metadata.image.topics.has(OFFSETS_TOPIC))
      throw new KafkaError('GROUP_ID_NOT_FOUND', `Group ${entry.groupId} not found.`)
    const coordinator = this.#coordinatorOf(entry.groupId)
    if (coordinator === brokerId) return await (await groups.sharesOf(entry.groupId)).store(entry)
    const { promise, ...settle } = Promise.withResolvers<ShareProgress | null>()
    const call = { entry, coordinator, ...settle }
    if (coordinator < 0 || !this.#queueOf(coordinator).push(call))
      throw new KafkaError(
        'COORDINATOR_NOT_AVAILABLE',
        `the group "${entry.groupId}" has no coordinator that answers`,
      )
    this.#calls.add(call)
    return await promise.finally(() => this.#calls.delete(call))
  }

  #coordinatorOf(groupId: string): number {
    const { metadata, groups } = this.#options
    return metadata.image.topics.get(OFFSETS_TOPIC)?.partitions[groups.partitionOf(groupId)]?.leader ?? -1
  }

  #queueOf(brokerId: number): RequestBatches<Call> {
    const queue =
      this.#queues.get(brokerId) ??
      new RequestBatches<Call>({
        maxWaiting: MAX_WAITING,
        take: (waiting) => waiting.splice(0, MAX_IN_REQUEST),
        send: (calls) => this.#request(brokerId, calls),
      })
    this.#queues.set(brokerId, queue)
    return queue
  }

  async #request(brokerId: number, calls: readonly Call[]): Promise<void> {
    try {
      const request = { entries: calls.map(({ entry }) => entry) }
      const { results } = await this.#options.channels.request(
        brokerId,
        StoreShareState,
        0,
        request,
        TIMEOUT_MS,
      )
      calls.forEach(({ resolve, reject }, index) => {
        const { errorCode, errorMessage, progress } = results[index]!
        if (errorCode === 0) resolve(progress)
        else reject(new KafkaError(errorName(errorCode), errorMessage))
      })
    } catch (error) {
      for (const { reject } of calls) reject(error)
    }
  }
}
