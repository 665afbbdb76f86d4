/**
 * Hands out producer ids that are unique in the cluster. They come from blocks that the metadata quorum grants to
 * this broker.
 */
import type { ClusterMetadata } from './cluster-metadata.ts'
import { StoreFullError, StoreUnavailableError } from './store.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { SerialQueue } from '../../common/runtime/queue.ts'

/** The most requests that may wait for a new block. */
const MAX_WAITING = 10_000

export class ProducerIds {
  readonly #metadata: Pick<ClusterMetadata, 'producerIdBlock'>
  readonly #queue = new SerialQueue(MAX_WAITING)
  #next = 0
  #end = 0

  constructor(metadata: Pick<ClusterMetadata, 'producerIdBlock'>) {
    this.#metadata = metadata
  }

  /**
   * Rejects with COORDINATOR_LOAD_IN_PROGRESS while the quorum grants no block, because every client asks again after
   * this error. Some clients treat a timeout as final, and their producers would never work.
   */
  next(): Promise<number> {
    return this.#queue.run(async () => {
      if (this.#next === this.#end) await this.#nextBlock()
      const id = this.#next
      this.#next += 1
      return id
    })
  }

  async #nextBlock(): Promise<void> {
    try {
      const { first, size } = await this.#metadata.producerIdBlock()
      this.#next = first
      this.#end = first + size
    } catch (error) {
      if (!(error instanceof StoreUnavailableError || error instanceof StoreFullError)) throw error
      throw new KafkaError(
        'COORDINATOR_LOAD_IN_PROGRESS',
        `the quorum grants no producer ids: ${error.message}`,
      )
    }
  }
}
