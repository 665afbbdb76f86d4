/** Older clients do not know PRODUCER_FENCED (KIP-588), so they get INVALID_PRODUCER_EPOCH. */
import type { Origin } from '../../coordinator/transactions/late-ends.ts'
import type { RequestContext } from '../context.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'

/** Runs `action`. If the client does not know PRODUCER_FENCED, this error becomes INVALID_PRODUCER_EPOCH. */
export async function fencedAs<T>(knowsFenced: boolean, action: () => Promise<T>): Promise<T> {
  try {
    return await action()
  } catch (error) {
    if (knowsFenced || !(error instanceof KafkaError) || error.error !== 'PRODUCER_FENCED') throw error
    throw new KafkaError('INVALID_PRODUCER_EPOCH', error.detail)
  }
}

/** Lets the coordinator tell a delayed request of an older producer from its next transaction. */
export function originOf({ session, receivedMs, clock }: RequestContext): Origin {
  return {
    openedMs: session.openedMs,
    receivedMs: receivedMs?.() ?? clock.monotonicMs(),
  }
}
