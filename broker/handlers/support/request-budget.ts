/**
 * Limits the memory that all unfinished requests take together: their decoded lists, their answers, and the bytes of
 * responses that are being encoded. A few bytes of a request can stand for megabytes of each. The frames themselves,
 * and finished responses, count in network/request-memory.ts.
 */
import { getHeapStatistics } from 'node:v8'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Steps } from '../../../common/protocol/steps.ts'

const MiB = 2 ** 20
const MAX_BYTES = getHeapStatistics().heap_size_limit / 4
/** A smaller request never fails, so ordinary clients do not suffer from a greedy one. */
const ASSURED_BYTES = MiB

/** Belongs to the process, as the heap does. */
let heldBytes = 0

/** The broker closes the connection, because even a response with an error for each item would be long. */
export class TooCostlyError extends KafkaError {
  constructor(detail: string) {
    super('POLICY_VIOLATION', detail)
  }
}

/** The share of one request. */
export class RequestBudget {
  readonly #assuredBytes: number
  #bytes = 0

  /** A request of another broker counts, but never fails. */
  constructor(isOfBroker = false) {
    this.#assuredBytes = isOfBroker ? Infinity : ASSURED_BYTES
  }

  /** Throws TooCostlyError. */
  take(bytes: number): void {
    this.#bytes += bytes
    heldBytes += bytes
    if (heldBytes <= MAX_BYTES || this.#bytes <= this.#assuredBytes) return
    throw new TooCostlyError(
      `long requests and their responses would take more than ${Math.round(MAX_BYTES / MiB)} MiB, a quarter of the ` +
        'heap; ask for less in one request, or give the broker more memory',
    )
  }

  /** Counts a part of an answer only while `build` makes it. That is for a part that is weighed again with the whole answer. */
  async whileBuilding<T>(build: (budget: RequestBudget) => Promise<T>): Promise<T> {
    const part = new RequestBudget(this.#assuredBytes === Infinity)
    try {
      return await build(part)
    } finally {
      part.release()
    }
  }

  /** Passes the steps on, and takes the memory that each has added to `usedBytes`. */
  *during<T>(steps: Steps<T>, usedBytes: () => number): Steps<T> {
    let takenBytes = 0
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done) return step.value
      const addedBytes = usedBytes() - takenBytes
      if (addedBytes > 0) this.take(addedBytes)
      takenBytes += addedBytes
      yield
    }
  }

  /** Must be called when the response is encoded, or the request has failed. */
  release(): void {
    heldBytes -= this.#bytes
    this.#bytes = 0
  }
}
