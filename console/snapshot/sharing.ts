/** Keeps a former value if the new one is equal, so that a reader finds what has changed by comparing references. */

/** Compares the fields by reference. */
export function sameOr<T extends object>(former: T | undefined, next: T): T {
  if (former === undefined) return next
  for (const key in next) if (former[key] !== next[key]) return next
  return former
}

/** Compares the entries by reference. */
export function sameListOr<T>(former: readonly T[] | undefined, next: readonly T[]): readonly T[] {
  if (former?.length !== next.length) return next
  for (let index = 0; index < next.length; index++) if (former[index] !== next[index]) return next
  return former
}

export function sameMapOr<K, V>(former: ReadonlyMap<K, V>, next: ReadonlyMap<K, V>): ReadonlyMap<K, V> {
  if (former.size !== next.size) return next
  for (const [key, value] of next) if (former.get(key) !== value) return next
  return former
}

/** For small values. */
export function sameJsonOr<T>(former: T, next: T): T {
  return JSON.stringify(former) === JSON.stringify(next) ? former : next
}
