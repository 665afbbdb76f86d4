/** Remembers for a while which bytes of a file are in memory, so that most reads need not ask the kernel. */

const MAX_RANGES = 32
/** Bytes that continue a range join it, if that shortens their time by less than this. */
const JOIN_MS = 1000

interface Range {
  readonly start: number
  end: number
  readonly untilMs: number
}

export class WarmRanges {
  /** Oldest first. */
  #ranges: Range[] = []

  add(start: number, end: number, nowMs: number, forMs: number): void {
    const untilMs = nowMs + forMs
    const last = this.#ranges.at(-1)
    if (last?.end === start && Math.abs(untilMs - last.untilMs) < JOIN_MS) {
      last.end = end
      return
    }
    this.#ranges = this.#ranges.filter((range) => range.untilMs > nowMs).slice(1 - MAX_RANGES)
    this.#ranges.push({ start, end, untilMs })
  }

  has(start: number, end: number, nowMs: number): boolean {
    let reached = start
    for (const range of this.#ranges) {
      if (range.untilMs > nowMs && range.start <= reached && reached < range.end) reached = range.end
    }
    return reached >= end
  }
}
