/** Knows since when the records of a partition have waited for their upload. Their timestamps may be anything. */

/** With more marks, each covers a longer time. */
const MAX_MARKS = 64

export class Backlog {
  /** The records before `offset` that no earlier mark covers arrived at `sinceMs` or later. */
  #marks: { readonly offset: number; readonly sinceMs: number }[] = []

  /** Call this regularly. `uploaded` is the end offset of the bucket. */
  update(uploaded: number, highWatermark: number, nowMs: number): void {
    while (this.#marks.length > 0 && this.#marks[0]!.offset <= uploaded) this.#marks.shift()
    if (highWatermark <= (this.#marks.at(-1)?.offset ?? uploaded)) return
    if (this.#marks.length === MAX_MARKS) this.#joinClosest()
    this.#marks.push({ offset: highWatermark, sinceMs: nowMs })
  }

  #joinClosest(): void {
    const marks = this.#marks
    const spans = marks.slice(2).map(({ sinceMs }, index) => sinceMs - marks[index]!.sinceMs)
    const at = spans.indexOf(Math.min(...spans))
    marks.splice(at, 2, { offset: marks[at + 1]!.offset, sinceMs: marks[at]!.sinceMs })
  }

  /** Infinity if no record waits. */
  get sinceMs(): number {
    return this.#marks[0]?.sinceMs ?? Infinity
  }
}
