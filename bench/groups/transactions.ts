/**
 * Measures how many transactions per second a number of producers achieve. Each producer runs one transaction after
 * another: ten records over three partitions, then EndTxn. The Produce request itself adds its partitions to the
 * transaction (transaction version 2, KIP-890).
 */
import { setTimeout as delay } from 'node:timers/promises'
import { EndTxn } from '../../common/protocol/apis/end-txn.ts'
import { FindCoordinator } from '../../common/protocol/apis/find-coordinator.ts'
import { InitProducerId } from '../../common/protocol/apis/init-producer-id.ts'
import { Produce } from '../../common/protocol/apis/produce.ts'
import { type ErrorName, errorName } from '../../common/protocol/errors.ts'
import { encodeBatch } from '../../common/protocol/record-codec.ts'
import { LoadConnection } from '../load-connection.ts'
import { measureRate, type Rate, type RateSpan } from './rates.ts'

const FIND_VERSION = 4
const TRANSACTION_KEY = 1
const INIT_VERSION = 5
const PRODUCE_VERSION = 12
const END_VERSION = 5
const TIMEOUT_MS = 30_000
/** Number of records in each batch. There is one batch for each partition. */
const RECORDS = [4, 3, 3]
const VALUE = Buffer.alloc(100, 'x')
/** Delay between attempts while the end of the previous transaction is in progress. */
const BACKOFF_MS = 1
const NOT_YET: ReadonlySet<ErrorName> = new Set<ErrorName>([
  // Produce answers with this error if the coordinator could not verify the transaction.
  'NOT_ENOUGH_REPLICAS',
  'CONCURRENT_TRANSACTIONS',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'NOT_COORDINATOR',
])

export interface TransactionLoad extends RateSpan {
  readonly address: string
  /** A topic with three partitions. */
  readonly topic: string
  /** Prefix of the transactional ids, so that they are new. */
  readonly prefix: string
  readonly producers: number
}

export async function measureTransactions(load: TransactionLoad): Promise<Rate> {
  const { address, topic, prefix } = load
  const connections = await LoadConnection.openMany(address, load.producers)
  try {
    const producers = connections.map(
      (connection, index) => new TransactionalProducer(connection, `${prefix}-${index}`, topic),
    )
    await Promise.all(producers.map((producer) => producer.init()))
    return await measureRate(
      producers.map((producer) => () => producer.transact()),
      load,
    )
  } finally {
    for (const connection of connections) connection.close()
  }
}

interface Outcome {
  readonly errorCode: number
  readonly detail?: string
}

class TransactionalProducer {
  readonly #connection: LoadConnection
  readonly #transactionalId: string
  readonly #topic: string
  #producerId = -1
  #epoch = -1

  constructor(connection: LoadConnection, transactionalId: string, topic: string) {
    this.#connection = connection
    this.#transactionalId = transactionalId
    this.#topic = topic
  }

  async init(): Promise<void> {
    await this.#untilDone('FindCoordinator', async () => {
      const { coordinators } = await this.#connection.ask(FindCoordinator, FIND_VERSION, {
        keyType: TRANSACTION_KEY,
        coordinatorKeys: [this.#transactionalId],
      })
      return coordinators[0]!
    })
    await this.#untilDone('InitProducerId', async () => {
      const answer = await this.#connection.ask(InitProducerId, INIT_VERSION, {
        transactionalId: this.#transactionalId,
        transactionTimeoutMs: TIMEOUT_MS,
      })
      this.#become(answer.producerId, answer.producerEpoch)
      return answer
    })
  }

  async transact(): Promise<void> {
    await this.#untilDone('Produce', () => this.#produce())
    await this.#untilDone('EndTxn', async () => {
      const answer = await this.#connection.ask(EndTxn, END_VERSION, {
        transactionalId: this.#transactionalId,
        producerId: this.#producerId,
        producerEpoch: this.#epoch,
        committed: true,
      })
      if (answer.errorCode === 0) this.#become(answer.producerId, answer.producerEpoch)
      return answer
    })
  }

  /** Each transaction has its own epoch, in which the sequence numbers start at 0 again. */
  #become(producerId: number, epoch: number): void {
    this.#producerId = producerId
    this.#epoch = epoch
  }

  async #produce(): Promise<Outcome> {
    const timestamp = Date.now()
    const { responses } = await this.#connection.ask(Produce, PRODUCE_VERSION, {
      transactionalId: this.#transactionalId,
      acks: -1,
      timeoutMs: TIMEOUT_MS,
      topicData: [
        {
          name: this.#topic,
          partitionData: RECORDS.map((count, index) => ({
            index,
            records: encodeBatch(
              Array.from({ length: count }, () => ({ timestamp, key: null, value: VALUE })),
              {
                producerId: this.#producerId,
                producerEpoch: this.#epoch,
                baseSequence: 0,
                isTransactional: true,
              },
            ),
          })),
        },
      ],
    })
    const failed = responses[0]!.partitionResponses.find(({ errorCode }) => errorCode !== 0)
    return { errorCode: failed?.errorCode ?? 0, detail: failed?.errorMessage ?? '' }
  }

  async #untilDone(what: string, send: () => Promise<Outcome>): Promise<void> {
    for (const endMs = performance.now() + TIMEOUT_MS; performance.now() < endMs;) {
      const { errorCode, detail = '' } = await send()
      const error = errorName(errorCode)
      if (error === 'NONE') return
      if (!NOT_YET.has(error)) throw new Error(`${what} was answered with ${error} ${detail}`)
      await delay(BACKOFF_MS)
    }
    throw new Error(`${what}: not within ${TIMEOUT_MS} ms`)
  }
}
