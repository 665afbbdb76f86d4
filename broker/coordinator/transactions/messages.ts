/**
 * The messages that go into the state machine of a transactional id, and the actions that come out.
 *
 * In: requests of producers, the outcome of a store or of the markers, the retry timer, and periodic checks. Out:
 * replies, stores, markers to send, and a retry timer. A reply has the `ticket` of its request; the live transaction
 * knows which client waits for it.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type {
  AddPartitionsRequest,
  EndTransactionRequest,
  InitProducerIdRequest,
  ProducerIdAndEpoch,
} from './requests.ts'
import type { TransactionMetadata } from './transaction-metadata.ts'

/** Identifies one request until it is answered. */
export type Ticket = number

/** For requests that may need a new producer id: see Transaction.wantsProducerId. */
interface WithSpareProducerId {
  readonly spareProducerId?: number | undefined
}

/**
 * The producer id and epoch are both -1 if the producer has none yet. Otherwise the producer continues with its id
 * (KIP-360).
 */
export interface InitMessage extends Omit<InitProducerIdRequest, 'transactionalId'>, WithSpareProducerId {
  readonly kind: 'init'
  readonly ticket: Ticket
}

export interface AddMessage extends Omit<AddPartitionsRequest, 'transactionalId' | 'verifyOnly'> {
  readonly kind: 'add'
  readonly ticket: Ticket
}

export interface EndMessage extends Omit<EndTransactionRequest, 'transactionalId'>, WithSpareProducerId {
  readonly kind: 'end'
  readonly ticket: Ticket
}

/** The outcome of the current store action. NONE: the record can no longer be lost. */
export interface StoredMessage {
  readonly kind: 'stored'
  readonly error: ErrorName
}

/** Every partition has its marker, or is deleted. */
export interface MarkersWrittenMessage {
  readonly kind: 'markers-written'
}

/** The retry timer has fired. The machine tries the failed store again. */
export interface RetryMessage {
  readonly kind: 'retry'
}

/** Asks the machine to abort the transaction if it has been open for too long. */
export interface CheckTimeoutMessage {
  readonly kind: 'check-timeout'
}

/** Asks the machine to delete the id if it has not been used for `expirationMs`. */
export interface CheckExpiryMessage {
  readonly kind: 'check-expiry'
  readonly expirationMs: number
}

/** The transaction has been read from the log, and this broker coordinates it from now on. */
export interface ResumeMessage {
  readonly kind: 'resume'
}

export type Request = InitMessage | AddMessage | EndMessage
export type Message =
  | Request
  | StoredMessage
  | MarkersWrittenMessage
  | RetryMessage
  | CheckTimeoutMessage
  | CheckExpiryMessage
  | ResumeMessage

/** The producer id and epoch are both -1 if the reply carries none. */
export interface Reply extends ProducerIdAndEpoch {
  readonly error: ErrorName
}

export type Action =
  | { readonly kind: 'reply'; readonly ticket: Ticket; readonly reply: Reply }
  /**
   * Writes this value to the log, or a tombstone for null. Report the outcome with a `stored` message. There is one
   * store at a time.
   */
  | { readonly kind: 'store'; readonly value: TransactionMetadata | null }
  /** Lets the leader of each partition write the marker. Report the end with `markers-written`. */
  | { readonly kind: 'send-markers'; readonly transaction: TransactionMetadata }
  /** Send a `retry` message after this delay. */
  | { readonly kind: 'retry-later'; readonly delayMs: number }
