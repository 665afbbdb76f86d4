/** The open transactions. Each broker tells those that it coordinates. A broker that fails keeps its last list. */
import type { Connection } from '../../client/connection.ts'
import { checked } from '../../client/errors.ts'
import { DescribeTransactions } from '../../common/protocol/apis/describe-transactions.ts'
import { ListTransactions } from '../../common/protocol/apis/list-transactions.ts'
import type { OpenTransaction } from '../../diagnosis/transaction-problems.ts'
import { inParts, NAMES_IN_PART } from './parts.ts'

const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort']

export class Transactions {
  readonly #ofBroker = new Map<number, readonly OpenTransaction[]>()

  async read(id: number, broker: Connection): Promise<void> {
    const request = { stateFilters: OPEN_STATES, producerIdFilters: [] }
    const listed = checked(await broker.request(ListTransactions, request)).transactionStates
    const open: OpenTransaction[] = []
    for (const part of inParts(listed, NAMES_IN_PART)) {
      const transactionalIds = part.map(({ transactionalId }) => transactionalId)
      for (const one of (await broker.request(DescribeTransactions, { transactionalIds }))
        .transactionStates) {
        if (one.errorCode !== 0 || !OPEN_STATES.includes(one.transactionState)) continue
        const {
          transactionalId,
          transactionStartTimeMs: startMs,
          transactionTimeoutMs: timeoutMs,
          topics,
        } = one
        open.push({ transactionalId, startMs, timeoutMs, topics })
      }
    }
    this.#ofBroker.set(id, open)
  }

  /** Forgets the lists of all other brokers. Returns the oldest transaction first. */
  settle(brokers: readonly number[]): OpenTransaction[] {
    for (const id of this.#ofBroker.keys()) if (!brokers.includes(id)) this.#ofBroker.delete(id)
    return [...this.#ofBroker.values()].flat().sort((a, b) => a.startMs - b.startMs)
  }
}
