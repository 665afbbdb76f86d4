/** Under which id a producer writes. A session is anonymous, idempotent, or transactional (transactions.ts). */
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import type { Cluster } from '../cluster.ts'
import type { RequestOptions } from '../connection.ts'
import { checked } from '../errors.ts'
import type { PartitionQueue } from './partition-queue.ts'

export interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

export interface Session {
  /** The versions of Produce that fit the session. */
  readonly produceVersions: RequestOptions
  /** Returns undefined if the partition's batches must wait. The session then asks a broker, and wakes the sender. */
  identityFor(queue: PartitionQueue): Identity | undefined
}

/** What a session needs of the sender. */
export interface Outbox {
  /** Is aborted when the producer has closed. */
  readonly signal: AbortSignal
  wake(): void
  /** Fails all records that are not settled. */
  failAll(error: KafkaError): void
}

export const NO_IDENTITY: Identity = { producerId: -1, producerEpoch: -1 }
/** Version 13 names topics by id. With names, records also reach a topic that was deleted and created again. */
export const PRODUCE_BY_NAME: RequestOptions = { maxVersion: 12 }

export const ANONYMOUS: Session = { produceVersions: PRODUCE_BY_NAME, identityFor: () => NO_IDENTITY }

export class IdempotentSession implements Session {
  readonly produceVersions = PRODUCE_BY_NAME
  readonly #cluster: Cluster
  readonly #outbox: Outbox
  #identity: Identity | undefined
  #isAsking = false

  constructor(cluster: Cluster, outbox: Outbox) {
    this.#cluster = cluster
    this.#outbox = outbox
  }

  identityFor(queue: PartitionQueue): Identity | undefined {
    if (this.#identity !== undefined && queue.hasUsedUp(this.#identity)) this.#identity = undefined
    if (this.#identity === undefined && !this.#isAsking) void this.#ask()
    return this.#identity
  }

  async #ask(): Promise<void> {
    this.#isAsking = true
    const request = { transactionalId: null, transactionTimeoutMs: 0x7fff_ffff }
    const attempt = async (): Promise<Identity> =>
      checked(await this.#cluster.requestAny(InitProducerId, request))
    try {
      this.#identity = await this.#cluster.retry('InitProducerId', attempt, { signal: this.#outbox.signal })
    } catch (error) {
      // After a timeout, the sender asks again for the batches that have time left.
      if (!(error as KafkaError).retriable) this.#outbox.failAll(error as KafkaError)
    }
    this.#isAsking = false
    this.#outbox.wake()
  }
}
