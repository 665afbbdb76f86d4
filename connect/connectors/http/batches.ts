/** Puts records into lanes of batches. Lanes may run side by side: the records of one key are in one lane, in their order. */
import type { SinkRecord } from '../../plugin/data.ts'
import type { Request } from './http-client.ts'
import { keyText } from './templates.ts'

/** What one record adds to a request. */
export interface Item {
  readonly record: SinkRecord
  /** Only items with equal targets share a request. */
  readonly target: Omit<Request, 'body'> & { readonly batchKey?: string }
  readonly content: Uint8Array | string
}

export function lanesOf(items: readonly Item[], count: number, batchSize: number): Item[][][] {
  const lanes = Array.from({ length: count }, () => ({
    batches: [] as Item[][],
    lastOfTarget: new Map<string, number>(),
  }))
  const lastOfKey = new Map<string, { lane: number; batch: number }>()
  for (const item of items) {
    const [key, target] = [keyText(item.record), JSON.stringify(item.target)]
    // Records without a key keep the order of their partition.
    const order = key || `${item.record.origin.topic}-${item.record.origin.partition}`
    const last = lastOfKey.get(order) ?? { lane: lastOfKey.size % count, batch: 0 }
    const { batches, lastOfTarget } = lanes[last.lane]!
    let batch = lastOfTarget.get(target) ?? -1
    if (batch < last.batch || batches[batch]!.length >= batchSize) batch = batches.push([]) - 1
    batches[batch]!.push(item)
    lastOfTarget.set(target, batch)
    lastOfKey.set(order, { lane: last.lane, batch })
  }
  return lanes.map(({ batches }) => batches)
}
