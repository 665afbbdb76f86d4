/**
 * The rules for requests to a transactional id. Each function checks the metadata and returns a verdict or an error.
 * The errors are those of Apache Kafka, so clients react as they do there.
 *
 * While a change is in progress, and until every partition has its marker, every producer gets
 * CONCURRENT_TRANSACTIONS and retries. That holds for any producer id and epoch: a producer may already know its next
 * id and use it before the metadata has it.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type { EndMessage, InitMessage } from './messages.ts'
import type { ProducerIdAndEpoch } from './requests.ts'
import { HIGHEST_GIVEN_EPOCH, isEpochExhausted, type TransactionMetadata } from './transaction-metadata.ts'

/** Returns NONE if the transactional id belongs to the producer with this id and epoch. */
export function checkProducer(
  { producerId, producerEpoch }: TransactionMetadata,
  asks: ProducerIdAndEpoch,
): ErrorName {
  if (asks.producerId !== producerId) return 'INVALID_PRODUCER_ID_MAPPING'
  if (asks.producerEpoch !== producerEpoch || asks.producerEpoch > HIGHEST_GIVEN_EPOCH)
    return 'PRODUCER_FENCED'
  return 'NONE'
}

/**
 * How a producer is initialized. 'bump': with the next epoch of its id. 'new-id': with a new id. 'again': with the
 * current id and epoch, because the first answer was lost. 'abort-first': only after the open transaction is aborted.
 */
export type Initialization = 'bump' | 'new-id' | 'again' | 'abort-first'

export function judgeInit(
  metadata: TransactionMetadata,
  asks: InitMessage,
): Initialization | 'PRODUCER_FENCED' {
  const { state, producerId, producerEpoch } = metadata
  const isNew = asks.producerId === -1
  const isPresent = asks.producerId === producerId && asks.producerEpoch === producerEpoch
  if (!isNew && !isPresent) {
    return state !== 'Ongoing' && missedItsInitialization(metadata, asks) ? 'again' : 'PRODUCER_FENCED'
  }
  if (state === 'Ongoing') return 'abort-first'
  return isEpochExhausted(producerEpoch) ? 'new-id' : 'bump'
}

/** Whether the current id and epoch were the lost answer to this producer, which now retries (KIP-360). */
function missedItsInitialization(metadata: TransactionMetadata, asks: ProducerIdAndEpoch): boolean {
  const { producerId, previousProducerId, lastProducerEpoch } = metadata
  if (lastProducerEpoch === -1 || asks.producerEpoch !== lastProducerEpoch) return false
  const gotNewId = asks.producerId === previousProducerId && isEpochExhausted(asks.producerEpoch)
  return asks.producerId === producerId || gotNewId
}

/** 'end': the transaction is to be ended. 'ended': it has ended already, and the answer was lost. */
export type EndVerdict = 'end' | 'ended'

/** `isBusy`: a change is in progress. */
export function judgeEnd(
  metadata: TransactionMetadata,
  asks: EndMessage,
  isBusy: boolean,
): EndVerdict | ErrorName {
  return asks.version === 2
    ? judgeEndThatBumps(metadata, asks, isBusy)
    : judgePlainEnd(metadata, asks, isBusy)
}

function judgePlainEnd(
  metadata: TransactionMetadata,
  asks: EndMessage,
  isBusy: boolean,
): EndVerdict | ErrorName {
  const error = checkProducer(metadata, asks)
  if (error !== 'NONE') return error
  if (isBusy) return 'CONCURRENT_TRANSACTIONS'
  if (metadata.state === 'Ongoing') return 'end'
  return hasEndedSo(metadata, asks) ? 'ended' : 'INVALID_TXN_STATE'
}

/**
 * In transaction version 2 every end bumps the epoch. A request with the previous epoch is a retry of the last end. A
 * request with the current epoch ends the next transaction. A producer may abort that transaction even if it has not
 * begun here, because the producer does not know which partitions brokers have added to it (KIP-890).
 */
function judgeEndThatBumps(
  metadata: TransactionMetadata,
  asks: EndMessage,
  isBusy: boolean,
): EndVerdict | ErrorName {
  if (isBusy) return 'CONCURRENT_TRANSACTIONS'
  const { state } = metadata
  const isComplete = state === 'CompleteCommit' || state === 'CompleteAbort'
  if (isComplete && missedItsEnd(metadata, asks))
    return hasEndedSo(metadata, asks) ? 'ended' : 'INVALID_TXN_STATE'
  const error = checkProducer(metadata, asks)
  if (error !== 'NONE') return error
  return state === 'Ongoing' || !asks.committed ? 'end' : 'INVALID_TXN_STATE'
}

function missedItsEnd(metadata: TransactionMetadata, asks: ProducerIdAndEpoch): boolean {
  const { producerId, previousProducerId, producerEpoch } = metadata
  if (asks.producerId === producerId) return asks.producerEpoch === producerEpoch - 1
  const gotNewId = asks.producerId === previousProducerId && producerEpoch === 0
  return gotNewId && asks.producerEpoch === HIGHEST_GIVEN_EPOCH
}

function hasEndedSo({ state }: TransactionMetadata, { committed }: EndMessage): boolean {
  return state === (committed ? 'CompleteCommit' : 'CompleteAbort')
}
