/**
 * Asks a transaction's coordinator for permission before a producer's first batch of the transaction is appended to a
 * partition (KIP-890). This goes for records and for offsets. If the transaction is already open in the partition,
 * there is no need to ask.
 *
 * If more batches of the producer arrive meanwhile, they wait for this answer too, and are appended in their order.
 */
import { type ErrorName, KafkaError } from '../../../common/protocol/errors.ts'
import type { Partition } from '../../replication/partition.ts'
import {
  type Beginning,
  NO_BEGINNING,
  type VerificationAnswer,
  type VerificationGuard,
} from '../../storage/log/verification-guards.ts'
import type { RequestContext } from '../context.ts'

/** Errors that say nothing about the transaction, so the client should try again. */
export const COORDINATOR_CANNOT_TELL: ReadonlySet<ErrorName> = new Set([
  'CONCURRENT_TRANSACTIONS',
  'NETWORK_EXCEPTION',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_COORDINATOR',
])

/** Markers are usually written within milliseconds. Each wait is twice as long as the one before. */
const FIRST_BACKOFF_MS = 1

/** What a request says about its transaction. Some of this depends on its version. */
export interface TransactionOfRequest {
  readonly transactionalId: string
  /** Whether the brokers add partitions to the transaction, and not the client (transaction version 2). */
  readonly adds: boolean
  /** Whether the client knows TRANSACTION_ABORTABLE. */
  readonly knowsAbortable: boolean
}

/**
 * Resolves when `batch` may be appended to `partition`. The result is the guard that the append needs, or undefined
 * if nothing is to be verified. Rejects with INVALID_TXN_STATE, TRANSACTION_ABORTABLE, INVALID_PRODUCER_EPOCH,
 * INVALID_PRODUCER_ID_MAPPING, or an error of COORDINATOR_CANNOT_TELL.
 */
export async function transactionGuard(
  batch: Beginning,
  partition: Partition,
  transaction: TransactionOfRequest,
  context: RequestContext,
): Promise<VerificationGuard | undefined> {
  const { adds, transactionalId } = transaction
  if (!adds && !context.config.get('transaction.partition.verification.enable')) return undefined
  const guard = partition.log.producers.guardOf(batch, adds)
  if (guard === NO_BEGINNING) return guard
  guard.answer ??= untilAnswered(guard, batch, partition, transactionalId, context)
  const answer = await guard.answer
  if (answer.error === 'NONE') return answer.guard
  throw refusal(answer.error, batch, partition, transaction)
}

/**
 * Asks the coordinator, and asks again while it says CONCURRENT_TRANSACTIONS, up to a deadline. This happens for a
 * moment while the producer's previous transaction has not ended. The marker of that transaction also ends the guard,
 * so each question uses the guard that is valid at its time. Later batches wait for this answer too.
 */
async function untilAnswered(
  first: VerificationGuard,
  batch: Beginning,
  partition: Partition,
  transactionalId: string,
  context: RequestContext,
): Promise<VerificationAnswer> {
  const { config, clock } = context
  const deadlineMs = clock.monotonicMs() + config.get('add.partitions.to.txn.retry.backoff.max.ms')
  const maxBackoffMs = config.get('add.partitions.to.txn.retry.backoff.ms')
  let guard = first
  for (let backoffMs = FIRST_BACKOFF_MS; ; backoffMs *= 2) {
    const error = await askCoordinator(guard, batch, partition, transactionalId, context)
    if (error !== 'CONCURRENT_TRANSACTIONS' || clock.monotonicMs() >= deadlineMs) {
      if (error !== 'NONE') guard.answer = undefined
      return { error, guard }
    }
    await clock.sleep(Math.min(backoffMs, maxBackoffMs))
    const present = partition.log.producers.guardOf(batch, guard.adds)
    if (present === NO_BEGINNING) return { error: 'NONE', guard: present }
    present.answer ??= guard.answer
    if (present.answer !== guard.answer) return await present.answer!
    guard = present
  }
}

async function askCoordinator(
  { adds }: VerificationGuard,
  { producerId, producerEpoch }: Beginning,
  { topic, index }: Partition,
  transactionalId: string,
  { verification }: RequestContext,
): Promise<ErrorName> {
  const partitions = [{ topic, partition: index }]
  const [error = 'UNKNOWN_SERVER_ERROR'] = await verification.verify({
    transactionalId,
    producerId,
    producerEpoch,
    adds,
    partitions,
  })
  return error
}

function refusal(
  error: ErrorName,
  { producerId, producerEpoch }: Beginning,
  { topic, index }: Partition,
  { knowsAbortable }: TransactionOfRequest,
): KafkaError {
  const detail =
    `${topic}-${index} and the transaction of producer ${producerId} of epoch ${producerEpoch}: ` +
    `the coordinator says ${error}`
  return new KafkaError(
    error === 'TRANSACTION_ABORTABLE' && !knowsAbortable ? 'INVALID_TXN_STATE' : error,
    detail,
  )
}
