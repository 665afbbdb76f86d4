/**
 * How far a poll may read without passing a row that is not committed yet.
 *
 * A mark is the database's time, or a table's highest id. Each poll takes a mark, and then looks at the open transactions. A
 * transaction that a look does not show has ended, or writes above that look's mark. So each open transaction has a floor: the mark
 * of the last look without it. The horizon is the lowest floor.
 */
import type { OpenTransaction } from '../database/dialect.ts'

export class Horizon {
  #floors = new Map<string, bigint | undefined>()
  #lastMark: bigint | undefined

  /** Returns undefined while a transaction may write anywhere. */
  advance(mark: bigint | undefined, open: readonly OpenTransaction[]): bigint | undefined {
    this.#floors = new Map(open.map((transaction) => [transaction.id, this.#floorOf(transaction)]))
    this.#lastMark = mark
    let lowest = mark
    for (const floor of this.#floors.values()) {
      if (floor === undefined || lowest === undefined) return undefined
      if (floor < lowest) lowest = floor
    }
    return lowest
  }

  #floorOf({ id, formerId = id, startMicros }: OpenTransaction): bigint | undefined {
    const known = [id, formerId].find((one) => this.#floors.has(one))
    return startMicros ?? (known === undefined ? this.#lastMark : this.#floors.get(known))
  }
}
