/** The part of the snippet for Platformatic's client that keeps aborted records from its consumers (docs/compatibility.md). */
export const PLATFORMATIC_CONSUMER = `
/** Use this instead of the library's Consumer. Version 2.12 drops only one aborted transaction of a producer in each response. */
export class Consumer extends PlainConsumer {
  fetch(options, callback) {
    const fetched = super.fetch(options).then((response) => {
      for (const { partitions } of response.responses) partitions.forEach(dropAborted)
      return response
    })
    return callback ? void fetched.then((response) => callback(null, response), callback) : fetched
  }
}

function dropAborted({ records, abortedTransactions }) {
  const waiting = (abortedTransactions ?? []).toSorted((a, b) => Number(a.firstOffset - b.firstOffset))
  const aborting = new Set()
  for (const batch of records ?? []) {
    const lastOffset = batch.firstOffset + BigInt(batch.lastOffsetDelta)
    while (waiting[0]?.firstOffset <= lastOffset) aborting.add(waiting.shift().producerId)
    const [isTransactional, isMarker] = [batch.attributes & 0x10, batch.attributes & 0x20]
    // The empty batch stays, so that the consumer moves past it.
    if (isMarker) aborting.delete(batch.producerId)
    else if (isTransactional && aborting.has(batch.producerId)) batch.records = []
  }
}`
