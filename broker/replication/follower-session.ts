/**
 * The follower's side of a fetch session (KIP-227). It remembers what the leader knows about each partition,
 * so that a request names only partitions with something new, and leaves out idle ones.
 *
 * If a request or its answer was lost, the follower cannot know what the leader knows. It then starts a new
 * session with a request that names all partitions. It does the same if the leader does not know the session,
 * because the leader has restarted or needed the memory.
 */
import type { Fetch } from '../../common/protocol/apis/fetch.ts'
import { epochAfter, FULL, NO_SESSION } from '../../common/protocol/fetch-session-epochs.ts'
import type { DecodedResponse, RequestToSend } from '../../common/protocol/schema.ts'

/** Where a follower is in a partition, as a request says it. */
export interface Position {
  readonly partition: number
  readonly partitionMaxBytes: number
  readonly currentLeaderEpoch: number
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
  /** The last records that the leader sent from this offset were damaged. */
  readonly wasDamaged: boolean
  /** The disk of this broker did not take the last records that the leader sent. */
  readonly cannotAppend: boolean
}

/** A partition that can be fetched. */
export interface Fetchable {
  readonly topicId: string
  readonly index: number
  position(partitionMaxBytes: number): Position
}

type Request = RequestToSend<typeof Fetch>
type AskedPart = Required<Pick<Request, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>>

interface Known<P> {
  readonly partition: P
  readonly position: Position
}

export class FollowerSession<P extends Fetchable> {
  #id = NO_SESSION
  /** Epoch of the next request. With FULL, that request names all partitions. */
  #epoch = FULL
  /** The partitions of this session, as the leader knows them. */
  readonly #known = new Map<string, Known<P>>()
  /** Keys of partitions that may differ from what the leader knows. */
  readonly #touched = new Set<string>()

  /**
   * Makes the next request check the partition under `key`: it was added or removed, or its position may have
   * changed.
   */
  touch(key: string): void {
    this.#touched.add(key)
  }

  /** The partition that the leader was asked for under `key`. */
  asked(key: string): P | undefined {
    return this.#known.get(key)?.partition
  }

  /** Whether the next request names all partitions. */
  get isFull(): boolean {
    return this.#epoch === FULL
  }

  /**
   * Builds the next request. `wanted` has all partitions to fetch, by key. The request names all of them, or
   * only what changed.
   */
  next(wanted: ReadonlyMap<string, P>, partitionMaxBytes: number): AskedPart {
    const keys = this.isFull ? wanted.keys() : this.#touched
    const named = new Map<string, Position[]>()
    const forgotten = new Map<string, number[]>()
    for (const key of keys) {
      const partition = wanted.get(key)
      if (partition === undefined) this.#forget(key, forgotten)
      else this.#name(key, partition, partitionMaxBytes, named)
    }
    this.#touched.clear()
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: [...named].map(([topicId, partitions]) => ({ topicId, partitions })),
      forgottenTopicsData: [...forgotten].map(([topicId, partitions]) => ({ topicId, partitions })),
    }
  }

  #name(key: string, partition: P, partitionMaxBytes: number, named: Map<string, Position[]>): void {
    const position = partition.position(partitionMaxBytes)
    const known = this.#known.get(key)
    this.#known.set(key, { partition, position })
    if (known !== undefined && isSame(known.position, position)) return
    push(named, partition.topicId, position)
  }

  #forget(key: string, forgotten: Map<string, number[]>): void {
    const known = this.#known.get(key)
    if (known === undefined) return
    this.#known.delete(key)
    push(forgotten, known.partition.topicId, known.partition.index)
  }

  /** The leader has answered the request. The session continues, or the next request starts a new one. */
  answered({ sessionId }: DecodedResponse<typeof Fetch>): void {
    const goesOn = sessionId !== NO_SESSION && (this.isFull || sessionId === this.#id)
    this.#id = sessionId
    if (goesOn) this.#epoch = epochAfter(this.#epoch)
    else this.restart()
  }

  /** The next request names all partitions, and ends the present session if there is one. */
  restart(): void {
    this.#epoch = FULL
    this.#known.clear()
    this.#touched.clear()
  }

  /** The leader is a new process, or has said that it does not know the session. */
  lost(): void {
    this.#id = NO_SESSION
    this.restart()
  }
}

function isSame(a: Position, b: Position): boolean {
  return (
    a.fetchOffset === b.fetchOffset &&
    a.currentLeaderEpoch === b.currentLeaderEpoch &&
    a.lastFetchedEpoch === b.lastFetchedEpoch &&
    a.logStartOffset === b.logStartOffset &&
    a.wasDamaged === b.wasDamaged &&
    a.cannotAppend === b.cannotAppend
  )
}

function push<V>(lists: Map<string, V[]>, key: string, value: V): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [value])
  else list.push(value)
}
