/**
 * Tracks how far replicas are that copy a log and are behind. Compaction keeps the tombstones and transaction markers
 * that they have not read yet, so that a slow copy ends up correct.
 *
 * A replica that stops fetching does not hold up compaction. If compaction then removes something that the replica
 * has not read, the replica has to start its copy again.
 */
import type { Clock } from '../../../common/runtime/clock.ts'

/**
 * A replica that has not fetched for this long no longer counts as copying. Throttling or a slow leader cause shorter
 * pauses.
 */
const SILENCE_MS = 60_000

interface Copy {
  /** The replica has everything before this offset. No tombstone or marker from this offset on was removed since. */
  readonly offset: number
  readonly seenMs: number
}

export class LogCopies {
  readonly #clock: Clock
  readonly #copies = new Map<number, Copy>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Returns whether a replica may continue its copy at `offset`. It may if `isSound` is true: then no removal
   * concerns it. Otherwise it may continue if it has come at least as far as in its last fetch, and nothing that it
   * lacks was removed since.
   */
  goOn(replicaId: number, offset: number, isSound: boolean): boolean {
    const known = this.#copies.get(replicaId)
    if (!isSound && (known === undefined || offset < known.offset)) {
      this.#copies.delete(replicaId)
      return false
    }
    this.#copies.set(replicaId, { offset, seenMs: this.#clock.monotonicMs() })
    return true
  }

  /** The replica has read everything that compaction may remove. */
  caughtUp(replicaId: number): void {
    this.#copies.delete(replicaId)
  }

  /** The lowest offset from which a replica still has to read. Infinity if no active replica is behind. */
  get wantedFrom(): number {
    let lowest = Infinity
    for (const { offset, seenMs } of this.#copies.values()) {
      if (offset < lowest && this.#clock.monotonicMs() - seenMs <= SILENCE_MS) lowest = offset
    }
    return lowest
  }

  /** Tombstones or markers below `offset` were removed. Call this in the same turn of the event loop. */
  removedBelow(offset: number): void {
    for (const [id, copy] of this.#copies) if (copy.offset < offset) this.#copies.delete(id)
  }

  /** Another broker may have led meanwhile, so nothing is known about the replicas. */
  forgetAll(): void {
    this.#copies.clear()
  }
}
