/** Counts what clients write to and read from each topic, and the errors that the broker answers with. Only the metrics read it. */
import { errorName } from '../../../common/protocol/errors.ts'

export const OTHER_TOPICS = '(others)'
/** The counters of deleted topics are dropped when there are this many counters more than topics. */
const MAX_DELETED = 1000

/** The topics that exist. */
type Topics = () => Pick<ReadonlyMap<string, unknown>, 'has' | 'size'>

export class Traffic {
  readonly bytesIn: TopicCounter
  readonly recordsIn: TopicCounter
  readonly bytesOut: TopicCounter
  readonly #errors = new Map<number, number>()

  constructor(topics: Topics) {
    this.bytesIn = new TopicCounter(topics)
    this.recordsIn = new TopicCounter(topics)
    this.bytesOut = new TopicCounter(topics)
  }

  /** Ignores 0, which is no error. */
  countError(code: number): void {
    if (code !== 0) this.#errors.set(code, (this.#errors.get(code) ?? 0) + 1)
  }

  errors(): [name: string, count: number][] {
    return Array.from(this.#errors, ([code, count]) => [errorName(code), count])
  }
}

class TopicCounter {
  readonly #topics: Topics
  /** `unreported` is the part of `total` that came after the last reading. */
  readonly #counts = new Map<string, { total: number; unreported: number }>()
  #others = 0

  constructor(topics: Topics) {
    this.#topics = topics
  }

  add(topic: string, amount: number): void {
    const count = this.#counts.get(topic)
    if (count === undefined) {
      if (this.#counts.size > this.#topics().size + MAX_DELETED) this.#dropDeleted()
      this.#counts.set(topic, { total: amount, unreported: amount })
    } else {
      count.total += amount
      count.unreported += amount
    }
  }

  /**
   * The `most` largest counters, and one for all other topics. That one grows by what these topics have got since the last reading.
   * Their plain sum would fall when a topic joins the largest, and Prometheus takes a fall for a restart.
   */
  read(most: number): [topic: string, value: number][] {
    this.#dropDeleted()
    const sorted = [...this.#counts].toSorted(([, a], [, b]) => b.total - a.total)
    for (const [index, [, count]] of sorted.entries()) {
      if (index >= most) this.#others += count.unreported
      count.unreported = 0
    }
    const largest = sorted.slice(0, most).map(([topic, { total }]): [string, number] => [topic, total])
    return [...largest, [OTHER_TOPICS, this.#others]]
  }

  #dropDeleted(): void {
    const topics = this.#topics()
    for (const [topic, { unreported }] of this.#counts) {
      if (topics.has(topic)) continue
      this.#others += unreported
      this.#counts.delete(topic)
    }
  }
}
