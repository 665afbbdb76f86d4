/** Kafka's tools print some lists in the order of a Java HashMap. Scripts and people compare such lines as text. */

/** `String.hashCode` */
export function stringHash(text: string): number {
  let hash = 0
  for (let index = 0; index < text.length; index += 1)
    hash = (Math.imul(hash, 31) + text.charCodeAt(index)) | 0
  return hash
}

/** Returns the entries in the order of a HashMap into which they were put one after another. */
export function inHashOrder<T>(entries: readonly T[], hashOf: (entry: T) => number, firstCapacity = 16): T[] {
  const capacity = grownFor(entries.length, firstCapacity)
  const bucketOf = (hash: number): number => (hash ^ (hash >>> 16)) & (capacity - 1)
  return entries.toSorted((a, b) => bucketOf(hashOf(a)) - bucketOf(hashOf(b)))
}

/** The capacity of a HashMap after `size` entries were put into it. */
export function grownFor(size: number, firstCapacity = 16): number {
  let capacity = firstCapacity
  while (size > capacity * 0.75) capacity *= 2
  return capacity
}

/** The first capacity of a HashMap that was made for `size` entries. */
export function capacityFor(size: number): number {
  return 2 ** Math.ceil(Math.log2(Math.max(1, size)))
}
