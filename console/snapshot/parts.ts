/** Cuts long requests into parts, so that no broker works long for the console at a time. */

export const PARTITIONS_IN_PART = 2000
export const NAMES_IN_PART = 200

/** A part ends with the item that brings its weight to `limit`. */
export function* inParts<T>(
  items: Iterable<T>,
  limit: number,
  weightOf: (item: T) => number = () => 1,
): Generator<T[]> {
  let part: T[] = []
  let weight = 0
  for (const item of items) {
    part.push(item)
    weight += weightOf(item)
    if (weight < limit) continue
    yield part
    part = []
    weight = 0
  }
  if (part.length > 0) yield part
}
