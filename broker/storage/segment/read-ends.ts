/**
 * Remembers where the latest reads of a segment ended. A reader that is behind asks for exactly that offset next, and
 * so finds its position without a search in the index.
 */

/** Number of readers that can go on in one segment in turn. More readers use the offset index. */
const CAPACITY = 8

export class ReadEnds {
  /** Pairs of a base offset and the position of its batch, in a ring. */
  readonly #pairs: number[] = []
  #next = 0

  /** Notes that the batch at `position` begins with `baseOffset`. */
  add(baseOffset: number, position: number): void {
    this.#pairs[this.#next] = baseOffset
    this.#pairs[this.#next + 1] = position
    this.#next = (this.#next + 2) % (2 * CAPACITY)
  }

  /** Returns the position of the batch that begins with `offset`, if it is known here. */
  find(offset: number): number | undefined {
    for (let at = 0; at < this.#pairs.length; at += 2) {
      if (this.#pairs[at] === offset) return this.#pairs[at + 1]
    }
    return undefined
  }
}
