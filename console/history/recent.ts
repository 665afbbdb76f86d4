/** The last hour of each series, in memory. A slot is the number of a sample since 1970. */

export const SLOT_MS = 5000
export const SLOTS_IN_MINUTE = 60_000 / SLOT_MS
const SLOTS = 60 * SLOTS_IN_MINUTE

export type Combine = 'sum' | 'max'

interface Ring {
  /** NaN is a gap. */
  readonly values: Float32Array
  /** The slot of its last sample. */
  last: number
}

export class Recent {
  /** Memory has all samples from the slot `first` to the slot `last`. */
  first = Infinity
  last = -Infinity
  readonly #rings = new Map<string, Ring>()
  readonly #maxSeries: number

  constructor(maxSeries: number) {
    this.#maxSeries = maxSeries
  }

  get keys(): string[] {
    return [...this.#rings.keys()]
  }

  /** `samples` has the most important series first. A series that has ended keeps its place until another needs it. */
  add(slot: number, samples: readonly (readonly [key: string, value: number])[]): void {
    if (slot < this.last - 1) this.#forgetAll()
    if (slot < this.last) return
    this.last = slot
    this.first = Math.max(Math.min(this.first, slot), slot - SLOTS + 1)
    const kept = samples.slice(0, this.#maxSeries)
    const fresh = kept.filter(([key, value]) => !this.#put(key, slot, value))
    let surplus = this.#rings.size + fresh.length - this.#maxSeries
    for (const [key, { last }] of this.#rings)
      if (last < this.first || (surplus > 0 && last < slot)) surplus -= Number(this.#rings.delete(key))
    for (const [key, value] of fresh) {
      this.#rings.set(key, { values: new Float32Array(SLOTS).fill(NaN), last: slot })
      this.#put(key, slot, value)
    }
  }

  /** The values of `count` slots. */
  read(keys: readonly string[], combine: Combine, from: number, count: number): Float32Array {
    const result = new Float32Array(count).fill(NaN)
    for (const key of keys) {
      const ring = this.#rings.get(key)
      if (ring === undefined) continue
      for (let slot = Math.max(from, this.first); slot <= ring.last && slot < from + count; slot++)
        result[slot - from] = combined(combine, result[slot - from]!, ring.values[slot % SLOTS]!)
    }
    return result
  }

  #put(key: string, slot: number, value: number): boolean {
    const ring = this.#rings.get(key)
    if (ring === undefined) return false
    for (let gap = Math.max(ring.last + 1, slot - SLOTS); gap < slot; gap++) ring.values[gap % SLOTS] = NaN
    ring.values[slot % SLOTS] = value
    ring.last = slot
    return true
  }

  /** The clock was set back. */
  #forgetAll(): void {
    this.#rings.clear()
    this.first = Infinity
    this.last = -Infinity
  }
}

/** A gap in one series is no gap in the result. */
export function combined(combine: Combine, a: number, b: number): number {
  if (Number.isNaN(a)) return b
  if (Number.isNaN(b)) return a
  return combine === 'sum' ? a + b : Math.max(a, b)
}

/** NaN if there are only gaps. */
export function meanOf(values: Float32Array, from: number, to: number): number {
  let sum = 0
  let count = 0
  for (let at = Math.max(0, from); at < to && at < values.length; at++) {
    if (Number.isNaN(values[at])) continue
    sum += values[at]!
    count += 1
  }
  return sum / count
}
