/**
 * Lets an interrupted snapshot continue in a scan that has no key. It keeps the count and a hash of the rows that are sent. If the next scan
 * begins with the same rows, the topic lacks exactly the others.
 */
import { createHash } from 'node:crypto'

import type { Row } from './pgoutput.ts'
import type { TableScan } from './table-scan.ts'
import { isUnordered, UNORDERED } from './table-states.ts'

type Place = [kind: typeof UNORDERED, txId: number, count: number, digest: string]

export class SentRows {
  /** The first attempt has seen no row of this transaction or a later one. */
  #txId: number
  #count = 0
  #hash = createHash('sha256')

  constructor(txId: number) {
    this.#txId = txId
  }

  /** Returns the place after these rows. */
  add(rows: readonly Row[]): string {
    this.#count += rows.length
    this.#hash.update(rows.map((row) => JSON.stringify(row)).join(''))
    return JSON.stringify([
      UNORDERED,
      this.#txId,
      this.#count,
      this.#hash.copy().digest('hex'),
    ] satisfies Place)
  }

  /** The rows that follow the place. If those before it have changed, it calls `onRepeat`, and yields all rows. */
  async *rest(
    scan: TableScan,
    place: string | null | undefined,
    onRepeat: () => void,
  ): AsyncGenerator<Row[]> {
    if (place && isUnordered(place)) {
      const [[, txId, count], ownTxId] = [JSON.parse(place) as Place, this.#txId]
      this.#txId = txId
      let isSame = false
      // Postgres cannot end a COPY early, so the scan goes on also if the rows differ.
      for await (const rows of scan.oldRowsFirst(txId)) {
        if (this.#count < count) isSame = this.add(rows.splice(0, count - this.#count)) === place
        if (isSame) yield rows
      }
      if (isSame) return
      onRepeat()
      ;[this.#txId, this.#count, this.#hash] = [ownTxId, 0, createHash('sha256')]
    }
    yield* scan.rows()
  }
}
