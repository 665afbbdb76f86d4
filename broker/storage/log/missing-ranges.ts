/** The offsets that a log lacks because somebody has removed files, or a start has found damage (docs/design/removed-files.md). */
import { KafkaError } from '../../../common/protocol/errors.ts'

export interface MissingRange {
  readonly from: number
  /** A segment begins here. */
  readonly to: number
  /** False if the evidence is gone too, so that retention or compaction may have removed these records. */
  readonly isProven: boolean
  /** Readers no longer wait for these records. */
  isSkipped?: boolean
}

export class MissingRanges {
  #all: readonly MissingRange[] = []

  /** In the order of their offsets. */
  get all(): readonly MissingRange[] {
    return this.#all
  }

  get isEmpty(): boolean {
    return this.#all.length === 0
  }

  /** The log lacks nothing from this offset on. */
  get end(): number {
    return this.#all.at(-1)?.to ?? 0
  }

  at(offset: number): MissingRange | undefined {
    for (const range of this.#all) if (range.from <= offset && offset < range.to) return range
    return undefined
  }

  /** Throws KAFKA_STORAGE_ERROR, which clients retry, if readers must wait for an offset from `first` to `last`. */
  mustHave(first: number, last = first): void {
    for (const { from, to, isSkipped } of this.#all) {
      if (isSkipped || last < from || first >= to) continue
      throw new KafkaError(
        'KAFKA_STORAGE_ERROR',
        `the files with offsets ${from} to ${to - 1} were removed or damaged on this replica. See docs/runbooks/removed-files.md`,
      )
    }
  }

  /** The range takes in one that ends where it begins. */
  add(range: MissingRange): void {
    if (range.from >= range.to) return
    const from = this.at(range.from - 1)?.from ?? range.from
    this.remove(from, range.to)
    this.#all = [...this.#all, { ...range, from }].sort((a, b) => a.from - b.from)
  }

  /** The log has these offsets again, or no longer needs them. */
  remove(from: number, to: number): void {
    this.#all = this.#all
      .flatMap((range) => [
        { ...range, to: Math.min(range.to, from) },
        { ...range, from: Math.max(range.from, to) },
      ])
      .filter((range) => range.from < range.to)
  }
}
