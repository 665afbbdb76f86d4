/** Lets an application read a store from outside of its topology. */
import { pack, type Packed } from '../packed.ts'
import type { QueriedRows, StoreEntry, StorePlan, StoreQuery, Topology } from '../topology/plan.ts'

/** Milliseconds since the epoch. Both ends count. */
export interface TimeRange {
  readonly from?: number | undefined
  readonly to?: number | undefined
}

export interface StoreView<K = unknown, V = unknown> {
  /** The value of the key, in a store without windows. */
  get(key: K): V | undefined
  /** The windows of the key that start in the range, or its sessions that touch the range. */
  windows(key: K, range?: TimeRange): StoreEntry<K, V>[]
  all(): Iterable<StoreEntry<K, V>>
}

export function boundsOf({ from = 0, to = Infinity }: TimeRange = {}): [fromMs: number, toMs: number] {
  const bounds = [from, to].map((time) => Math.min(Math.max(0, Math.floor(time)), Number.MAX_SAFE_INTEGER))
  if (!bounds.some(Number.isNaN)) return bounds as [number, number]
  throw new RangeError(`The range is from ${from} to ${to}. Both must be milliseconds since the epoch.`)
}

function storesOf({ subtopologies, globalTables }: Topology): StorePlan[] {
  return [...subtopologies.flatMap(({ stores }) => stores), ...globalTables.map(({ store }) => store)]
}

/** Throws a RangeError that lists the stores. */
export function queryOf(topology: Topology, name: string): StoreQuery {
  const stores = storesOf(topology).filter(({ query }) => query !== undefined)
  const query = stores.find((store) => store.name === name)?.query
  if (query !== undefined) return query
  const names = stores.map((store) => store.name).join(', ')
  throw new RangeError(`The topology has no store ${name}. It has ${names || 'no store to query'}.`)
}

/** `partitions` returns the parts of the store that may have the key. Without a key, it returns all parts. */
export function viewOf<K, V>(
  name: string,
  query: StoreQuery,
  partitions: (key?: Packed) => Iterable<QueriedRows>,
): StoreView<K, V> {
  const find = (key: K, range?: TimeRange): StoreEntry<K, V>[] => {
    const packed = pack(query.key.encode(key))
    for (const rows of partitions(packed)) {
      const found = Array.from(query.rowsOf(rows, packed, ...boundsOf(range)), (row) => query.entryOf(row))
      if (found.length > 0) return found as StoreEntry<K, V>[]
    }
    return []
  }
  return {
    get(key) {
      checkKind(name, query, false)
      return find(key)[0]?.value
    },
    windows(key, range) {
      checkKind(name, query, true)
      return find(key, range)
    },
    *all() {
      for (const rows of partitions())
        for (const row of rows.range()) yield query.entryOf(row) as StoreEntry<K, V>
    },
  }
}

export function checkKind(name: string, { hasWindows }: StoreQuery, wantsWindows: boolean): void {
  if (hasWindows !== wantsWindows)
    throw new TypeError(
      `Store ${name} has ${hasWindows ? 'windows. Call windows' : 'no windows. Call get'}(key).`,
    )
}
