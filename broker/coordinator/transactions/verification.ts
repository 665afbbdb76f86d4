/**
 * Asks transaction coordinators whether partitions belong to a producer's transaction, or adds the partitions to it,
 * before the broker writes the producer's records there (KIP-890). Otherwise a late record, written after its
 * transaction ended, would open a transaction that never ends.
 *
 * Each coordinator gets one request at a time. Questions that arrive meanwhile go together into the next request,
 * which has one transaction per transactional id.
 */
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import { AddPartitionsToTxn } from '../../../common/protocol/apis/add-partitions-to-txn.ts'
import { type ErrorName, errorName, KafkaError } from '../../../common/protocol/errors.ts'
import type { RequestToSend } from '../../../common/protocol/schema.ts'
import type { Logger } from '../../../common/runtime/logger.ts'
import type { BrokerChannels } from '../broker-channels.ts'
import { partitionOfKey } from '../../../common/protocol/java-hash.ts'
import { TRANSACTIONS_TOPIC } from '../transaction-coordinator.ts'
import { RequestBatches } from './request-batches.ts'
import type { TopicPartition } from './requests.ts'

/** The first version that answers TRANSACTION_ABORTABLE instead of INVALID_TXN_STATE. */
const VERSION = 5
const TIMEOUT_MS = 10_000
/** Transactions in one request. */
const MAX_AT_ONCE = 1000
/** Questions that may wait for one coordinator. */
const MAX_WAITING = 20_000

/**
 * Maps errors of the coordinator to errors that producers expect. OPERATION_NOT_ATTEMPTED means that another
 * partition of the request failed, so the producer may retry.
 */
const TO_PRODUCERS: Readonly<Partial<Record<ErrorName, ErrorName>>> = {
  PRODUCER_FENCED: 'INVALID_PRODUCER_EPOCH',
  OPERATION_NOT_ATTEMPTED: 'COORDINATOR_NOT_AVAILABLE',
}

export interface PartitionsToVerify {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
  /** Whether to add the partitions to the transaction (transaction version 2), or only to check them. */
  readonly adds: boolean
  readonly partitions: readonly TopicPartition[]
}

export interface TransactionVerificationOptions {
  readonly metadata: Pick<ClusterMetadata, 'image'>
  readonly channels: Pick<BrokerChannels, 'request'>
  readonly logger: Logger
}

type Transaction = NonNullable<RequestToSend<typeof AddPartitionsToTxn>['transactions']>[number]

interface Question {
  readonly asked: PartitionsToVerify
  readonly answer: (errors: readonly ErrorName[]) => void
}

export class TransactionVerification {
  readonly #options: TransactionVerificationOptions
  /** By broker id. */
  readonly #batches = new Map<number, RequestBatches<Question>>()

  constructor(options: TransactionVerificationOptions) {
    this.#options = options
  }

  /**
   * Resolves with one result per partition, in their order: NONE, or why the transaction's records may not be written
   * there. TRANSACTION_ABORTABLE means that the partition is not part of an open transaction; clients that do not
   * know this error get INVALID_TXN_STATE. INVALID_PRODUCER_EPOCH and INVALID_PRODUCER_ID_MAPPING are also final. The
   * caller may retry after CONCURRENT_TRANSACTIONS, NETWORK_EXCEPTION, NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE and
   * COORDINATOR_LOAD_IN_PROGRESS.
   */
  async verify(asked: PartitionsToVerify): Promise<readonly ErrorName[]> {
    const coordinator = this.#coordinatorOf(asked.transactionalId)
    if (coordinator === undefined) return all(asked, 'COORDINATOR_NOT_AVAILABLE')
    return await new Promise((answer) => {
      const isTaken = this.#batchesOf(coordinator).push({ asked, answer })
      if (!isTaken) answer(all(asked, 'COORDINATOR_NOT_AVAILABLE'))
    })
  }

  /**
   * Returns undefined if there is no coordinator. If the topic does not exist, no transaction has begun, so the topic
   * is not created here.
   */
  #coordinatorOf(transactionalId: string): number | undefined {
    const { topics, brokers } = this.#options.metadata.image
    const partitions = topics.get(TRANSACTIONS_TOPIC)?.partitions
    if (partitions === undefined) return undefined
    const leader = partitions[partitionOfKey(transactionalId, partitions.length)]?.leader ?? -1
    return brokers.has(leader) ? leader : undefined
  }

  /** Questions of one turn of the event loop, such as those of one Produce request, go together. */
  #batchesOf(coordinator: number): RequestBatches<Question> {
    let batches = this.#batches.get(coordinator)
    if (batches === undefined) {
      batches = new RequestBatches({
        maxWaiting: MAX_WAITING,
        take: takeAskable,
        send: (questions) => this.#send(coordinator, questions),
      })
      this.#batches.set(coordinator, batches)
    }
    return batches
  }

  async #send(coordinator: number, questions: readonly Question[]): Promise<void> {
    try {
      await this.#ask(
        coordinator,
        Map.groupBy(questions, ({ asked }) => asked.transactionalId),
      )
    } catch (error) {
      this.#failed(coordinator, questions, error)
    }
  }

  async #ask(coordinator: number, groups: ReadonlyMap<string, readonly Question[]>): Promise<void> {
    const transactions = [...groups.values()].map((questions) => transactionOf(questions))
    const response = await this.#options.channels.request(
      coordinator,
      AddPartitionsToTxn,
      VERSION,
      { transactions },
      TIMEOUT_MS,
    )
    if (response.errorCode !== 0) throw new KafkaError(errorName(response.errorCode))
    const results = new Map(
      response.resultsByTransaction.map((result) => [result.transactionalId, result.topicResults]),
    )
    for (const [transactionalId, questions] of groups) {
      const errors = errorsByPartition(results.get(transactionalId) ?? [])
      for (const { asked, answer } of questions) {
        answer(asked.partitions.map((partition) => errors.get(keyOf(partition)) ?? 'UNKNOWN_SERVER_ERROR'))
      }
    }
  }

  #failed(coordinator: number, questions: readonly Question[], error: unknown): void {
    const name = error instanceof KafkaError ? toCoordinatorError(error.error) : 'NETWORK_EXCEPTION'
    const transactions = new Set(questions.map(({ asked }) => asked.transactionalId)).size
    this.#options.logger.warn(
      { coordinator, transactions, err: error },
      'transactions could not be verified with their coordinator',
    )
    for (const { asked, answer } of questions) answer(all(asked, name))
  }
}

function all({ partitions }: PartitionsToVerify, error: ErrorName): readonly ErrorName[] {
  return partitions.map(() => error)
}

function toCoordinatorError(error: ErrorName): ErrorName {
  // This broker lacks the right, and not the producer.
  if (error === 'CLUSTER_AUTHORIZATION_FAILED') return 'INVALID_TXN_STATE'
  // The broker's registration ended after it was looked up, so it no longer coordinates anything.
  return error === 'BROKER_NOT_AVAILABLE' ? 'COORDINATOR_NOT_AVAILABLE' : error
}

function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/**
 * Takes the questions for the next request, which may have only one transaction per transactional id. The other
 * questions stay in the queue, in their order.
 */
function takeAskable(waiting: Question[]): Question[] {
  const asked = new Map<string, PartitionsToVerify>()
  const taken: Question[] = []
  const later: Question[] = []
  for (const question of waiting.splice(0)) {
    const { transactionalId } = question.asked
    const first = asked.get(transactionalId)
    const isNew = first === undefined && asked.size < MAX_AT_ONCE
    if (isNew) asked.set(transactionalId, question.asked)
    const goes = isNew || (first !== undefined && isSameTransaction(first, question.asked))
    if (goes) taken.push(question)
    else later.push(question)
  }
  waiting.push(...later)
  return taken
}

function isSameTransaction(a: PartitionsToVerify, b: PartitionsToVerify): boolean {
  return a.producerId === b.producerId && a.producerEpoch === b.producerEpoch && a.adds === b.adds
}

/** Builds the request entry for questions about one transaction. */
function transactionOf(questions: readonly Question[]): Transaction {
  const { transactionalId, producerId, producerEpoch, adds } = questions[0]!.asked
  const topics = new Map<string, Set<number>>()
  for (const { topic, partition } of questions.flatMap(({ asked }) => asked.partitions)) {
    topics.set(topic, (topics.get(topic) ?? new Set()).add(partition))
  }
  return {
    transactionalId,
    producerId,
    producerEpoch,
    verifyOnly: !adds,
    topics: [...topics].map(([name, partitions]) => ({ name, partitions: [...partitions] })),
  }
}

function errorsByPartition(
  topics: readonly {
    readonly name: string
    readonly resultsByPartition: readonly {
      readonly partitionIndex: number
      readonly partitionErrorCode: number
    }[]
  }[],
): Map<string, ErrorName> {
  const errors = new Map<string, ErrorName>()
  for (const { name, resultsByPartition } of topics) {
    for (const { partitionIndex, partitionErrorCode } of resultsByPartition) {
      const error = errorName(partitionErrorCode)
      errors.set(keyOf({ topic: name, partition: partitionIndex }), TO_PRODUCERS[error] ?? error)
    }
  }
  return errors
}
