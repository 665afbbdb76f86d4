/** When the end of a partition passed which offset. It gives the age of a record without reading it. */

const MAX_POINTS = 24

export class Trail {
  /** Pairs of a time and the end at that time, the oldest first. Between two points the end is taken to grow evenly. */
  #points: number[] = []

  /** Records before this offset were written before `firstMs`, and the trail does not know how long before. */
  get firstOffset(): number {
    return this.#points[1] ?? 0
  }

  get firstMs(): number | undefined {
    return this.#points[0]
  }

  add(ms: number, end: number): void {
    const points = this.#points
    const last = points.length - 2
    // The log was cut back, so its offsets now stand for other records.
    if (last < 0 || end < points[last + 1]!) this.#points = [ms, end]
    else if (last > 0 && end === points[last - 1]) points[last] = ms
    else points.push(ms, end)
    this.#thin()
  }

  /** Adds what was learned about the time before the first point. */
  addEarlier(ms: number, end: number): void {
    if (ms >= (this.firstMs ?? -Infinity)) return
    this.#points.unshift(ms, Math.min(end, this.firstOffset))
    this.#thin()
  }

  /** When the record with this offset was written. For a record before the first point, that is the latest time possible. */
  timeOf(offset: number): number | undefined {
    const points = this.#points
    let after = points.length - 2
    if (after < 0 || points[after + 1]! <= offset) return undefined
    while (after > 0 && points[after - 1]! > offset) after -= 2
    return after === 0 ? points[0] : between(points, after - 2, after, offset + 1)
  }

  /** Drops the point whose loss changes an age by the smallest share. So recent times stay exact, and so do bends. */
  #thin(): void {
    const points = this.#points
    if (points.length <= 2 * MAX_POINTS) return
    const nowMs = points.at(-2)!
    let [least, leastShare] = [2, Infinity]
    for (let at = 2; at < points.length - 2; at += 2) {
      const errorMs = Math.abs(between(points, at - 2, at + 2, points[at + 1]!) - points[at]!)
      const share = errorMs / (nowMs - points[at]! + 1)
      if (share >= leastShare) continue
      least = at
      leastShare = share
    }
    points.copyWithin(least, least + 2)
    points.length -= 2
  }
}

function between(points: readonly number[], from: number, to: number, end: number): number {
  const grown = points[to + 1]! - points[from + 1]!
  const share = grown === 0 ? 0 : (end - points[from + 1]!) / grown
  return points[from]! + share * (points[to]! - points[from]!)
}
