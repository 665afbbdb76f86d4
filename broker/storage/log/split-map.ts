/** A Map in parts. V8 rebuilds the table of a Map as entries come and go, which blocks for over 100 ms with 500,000 entries. */

const PART_ENTRIES = 30_000

export class SplitMap<Key, Value extends object> {
  readonly #parts = [new Map<Key, Value>()]
  #size = 0

  get size(): number {
    return this.#size
  }

  get(key: Key): Value | undefined {
    for (const part of this.#parts) {
      const value = part.get(key)
      if (value !== undefined) return value
    }
    return undefined
  }

  /** The key must be new. */
  add(key: Key, value: Value): void {
    if (this.#size === this.#parts.length * PART_ENTRIES) this.#parts.push(new Map())
    this.#parts.find(({ size }) => size < PART_ENTRIES)!.set(key, value)
    this.#size += 1
  }

  delete(key: Key): void {
    if (this.#parts.some((part) => part.delete(key))) this.#size -= 1
  }

  *entries(): Generator<[Key, Value], undefined> {
    for (const part of this.#parts) yield* part
  }
}
