/**
 * A transactional producer of transaction version 2, made of single requests. It repeats each request while
 * the brokers' errors are retriable. A test can therefore take brokers down between any two requests.
 */
import { EndTxn } from '../../common/protocol/apis/end-txn.ts'
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { type ErrorName, errorName } from '../../common/protocol/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { committedIn } from './committed-reader.ts'
import { producerBatch } from './transactions.ts'
import { waitUntil } from './wait-until.ts'
import type { WireClient } from './wire-client.ts'

const TIMEOUT_MS = 120_000
/**
 * Longer than any test leaves a transaction open. The coordinator would abort the transaction after this
 * time.
 */
export const TRANSACTION_TIMEOUT_MS = 600_000
/** The first version of Produce with which brokers add partitions to the transaction. */
const PRODUCE_VERSION = 12

const WORTH_ANOTHER_TRY: ReadonlySet<string> = new Set([
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
  'CONCURRENT_TRANSACTIONS',
  'NOT_LEADER_OR_FOLLOWER',
  'NOT_ENOUGH_REPLICAS',
  'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  'LEADER_NOT_AVAILABLE',
  'REQUEST_TIMED_OUT',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export interface ProducerIdentity {
  readonly producerId: number
  readonly producerEpoch: number
}

export class TransactionalProducer {
  readonly #client: WireClient
  readonly transactionalId: string
  identity: ProducerIdentity = { producerId: -1, producerEpoch: -1 }
  /** The next sequence number of each partition, for the present id and epoch. */
  #sequences = new Map<string, number>()

  constructor(client: WireClient, transactionalId: string) {
    this.#client = client
    this.transactionalId = transactionalId
  }

  /** The id of the broker that coordinates the transactional id; -1 while there is none. */
  async coordinator(): Promise<number> {
    const { coordinators } = await this.#client.sendToAny(FindCoordinator, 4, {
      coordinatorKeys: [this.transactionalId],
      keyType: 1,
    })
    return coordinators[0]!.nodeId
  }

  /** Gets a producer id and epoch, and fences any earlier producer with this transactional id. */
  async init(): Promise<void> {
    const { producerId, producerEpoch } = await this.#atCoordinator('it has an id', (address) =>
      this.#client.send(address, InitProducerId, 5, {
        transactionalId: this.transactionalId,
        transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
      }),
    )
    this.#become({ producerId, producerEpoch })
  }

  async produce(topic: string, index: number, values: readonly string[]): Promise<void> {
    const name = `${topic}-${index}`
    const sequence = this.#sequences.get(name) ?? 0
    await this.#retried(`${name} has the records`, async () => {
      const records = producerBatch(values, {
        producerId: this.identity.producerId,
        epoch: this.identity.producerEpoch,
        sequence,
        isTransactional: true,
        timestamp: Date.now(),
      })
      const address = await this.#client.leaderAddress(topic, index)
      const { responses } = await this.#client.send(address, Produce, PRODUCE_VERSION, {
        transactionalId: this.transactionalId,
        acks: -1,
        timeoutMs: 5000,
        topicData: [{ name: topic, partitionData: [{ index, records }] }],
      })
      return responses[0]!.partitionResponses[0]!
    })
    this.#sequences.set(name, sequence + values.length)
  }

  /** Resolves once the outcome is decided. `as`: repeats the request of that id and epoch. */
  async end(committed: boolean, as: ProducerIdentity = this.identity): Promise<void> {
    const { producerId, producerEpoch } = await this.#atCoordinator('it has ended', (address) =>
      this.#client.send(address, EndTxn, 5, { transactionalId: this.transactionalId, ...as, committed }),
    )
    this.#become({ producerId, producerEpoch })
  }

  #become(identity: ProducerIdentity): void {
    this.identity = identity
    this.#sequences = new Map()
  }

  #atCoordinator<Answer extends { readonly errorCode: number }>(
    what: string,
    ask: (address: string) => Promise<Answer>,
  ): Promise<Answer> {
    return this.#retried(what, async () => {
      const { coordinators } = await this.#client.sendToAny(FindCoordinator, 4, {
        coordinatorKeys: [this.transactionalId],
        keyType: 1,
      })
      const { errorCode, host, port } = coordinators[0]!
      // Without a coordinator, the result of the search is the answer.
      return errorCode === 0 ? await ask(`${host}:${port}`) : ({ errorCode } as Answer)
    })
  }

  /** Rejects with the error's name if the error is not retriable. */
  async #retried<Answer extends { readonly errorCode: number }>(
    what: string,
    ask: () => Promise<Answer>,
  ): Promise<Answer> {
    let answer: Answer | undefined
    let last = ''
    await waitUntil(
      async () => {
        answer = await ask().catch((error: unknown) => {
          last = String(error)
          return undefined
        })
        if (answer !== undefined) last = errorName(answer.errorCode)
        return answer !== undefined && !WORTH_ANOTHER_TRY.has(last)
      },
      `${this.transactionalId}: ${what}`,
      TIMEOUT_MS,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}; at last: ${last}`)
    })
    if (answer!.errorCode !== 0) throw new Error(errorName(answer!.errorCode) satisfies ErrorName)
    return answer!
  }
}

/**
 * What a read_committed consumer gets of a partition; undefined while the leader is not ready, or a
 * transaction is open.
 */
export async function committedValues(
  client: WireClient,
  topic: string,
  index: number,
): Promise<string[] | undefined> {
  const { responses } = await client.send(await client.leaderAddress(topic, index), Fetch, 12, {
    maxWaitMs: 0,
    minBytes: 0,
    isolationLevel: 1,
    topics: [{ topic, partitions: [{ partition: index, fetchOffset: 0, partitionMaxBytes: 10_000_000 }] }],
    forgottenTopicsData: [],
  })
  const { errorCode, highWatermark, lastStableOffset, abortedTransactions, records } =
    responses[0]!.partitions[0]!
  if (errorCode !== 0 || lastStableOffset < highWatermark) return undefined
  const batches = splitBatches(records ?? Buffer.alloc(0))
  return committedIn(batches, abortedTransactions ?? []).map(({ value }) => value)
}
