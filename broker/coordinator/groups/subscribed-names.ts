/** Counts the topics that the members of a consumer group or share group name, so that no request goes through all members. */
import { KafkaError } from '../../../common/protocol/errors.ts'

/**
 * For groups whose partitions the broker assigns, which takes one turn of the event loop: the topics that a group may name, and the sum
 * of the names of all its members.
 */
export const MAX_TOPICS = 10_000
const MAX_NAMES = 100_000

export class SubscribedNames {
  /** The number of members that name each topic. */
  readonly #counts = new Map<string, number>()
  #sum = 0

  /** The number of different topics. */
  get size(): number {
    return this.#counts.size
  }

  has(name: string): boolean {
    return this.#counts.has(name)
  }

  [Symbol.iterator](): Iterator<string> {
    return this.#counts.keys()
  }

  /** Call this when a member joins, leaves or changes. No list has a name twice. */
  replace(before: readonly string[] = [], after: readonly string[] = []): void {
    if (before === after) return
    for (const name of after) count(this.#counts, name, 1)
    for (const name of before) count(this.#counts, name, -1)
    this.#sum += after.length - before.length
  }

  /** Throws INVALID_REQUEST if a member may not change from `before` to `topics`. It may always keep the topics that it has. */
  check(before: readonly string[] = [], topics: readonly string[]): void {
    const had = new Set(before)
    if (topics.every((name) => had.has(name))) return
    if (topics.length > MAX_TOPICS) refuse(`the member subscribes to ${topics.length} topics`, MAX_TOPICS)
    const after = new Set(topics)
    const sum = this.#sum - before.length + after.size
    if (sum > MAX_NAMES) refuse(`the subscriptions of all members would have ${sum} topics`, MAX_NAMES)
    let { size } = this
    for (const name of after) if (!this.has(name)) size += 1
    for (const name of before) if (this.#counts.get(name) === 1 && !after.has(name)) size -= 1
    if (size > MAX_TOPICS) refuse(`the group would subscribe to ${size} different topics`, MAX_TOPICS)
  }
}

/** Removes the entry when the last subscriber is gone. */
export function count(subscribers: Map<string, number>, subscription: string, change: 1 | -1): void {
  const left = (subscribers.get(subscription) ?? 0) + change
  if (left === 0) subscribers.delete(subscription)
  else subscribers.set(subscription, left)
}

function refuse(what: string, limit: number): never {
  throw new KafkaError('INVALID_REQUEST', `${what}, and the limit is ${limit}`)
}
