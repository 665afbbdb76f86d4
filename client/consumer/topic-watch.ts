/** Keeps the metadata of a consumer's topics fresh: at intervals, and soon after a part has found it wrong. */
import { KafkaError } from '../../common/protocol/errors.ts'
import { errorOf } from '../errors.ts'
import { type Background, Bell, isRetriable } from './background.ts'
import { NewPartitions } from './new-partitions.ts'

/** A RegExp matches anywhere in the name, unless it has ^ and $. */
export type TopicPattern = RegExp | ((topic: string) => boolean)

/** After a pause this long, the next refresh starts without a back-off. */
const CALM_MS = 2000
/** A consumer that reaches no broker for this long warns once. It would otherwise look like a consumer of an idle topic. */
const WARN_AFTER_MS = 5000

export class TopicWatch {
  /** The topics of the subscription, sorted. Undefined until a broker has answered. */
  topics: readonly string[] | undefined
  /** The topics that other members read. The leader of a classic group watches them too. */
  othersTopics: readonly string[] = []
  /** Since when every refresh has failed. */
  failsSinceMs: number | undefined
  readonly newPartitions: NewPartitions
  readonly #background: Background
  readonly #onRefresh: () => void
  readonly #bell = new Bell()
  #wanted: readonly string[] | TopicPattern | undefined
  #missing = new Set<string>()
  #hasWarned = false

  /** `onRefresh` runs after each try, also after a failed one. */
  constructor(background: Background, onRefresh: () => void) {
    this.#background = background
    this.#onRefresh = onRefresh
    this.newPartitions = new NewPartitions(background.cluster)
    background.signal.addEventListener('abort', this.#bell.ring)
  }

  watch(wanted: readonly string[] | TopicPattern): void {
    const isFirst = this.#wanted === undefined
    this.#wanted = wanted
    this.topics = undefined
    if (isFirst) void this.#run()
    else this.refreshSoon()
  }

  refreshSoon(): void {
    this.#bell.ring()
  }

  async #run(): Promise<void> {
    const background = this.#background
    for (let inARow = 1; !background.signal.aborted; inARow += 1) {
      try {
        await this.#refresh(this.#wanted!)
        this.failsSinceMs = undefined
        this.#hasWarned = false
      } catch (error) {
        this.failsSinceMs ??= performance.now()
        if (isRetriable(error)) this.#warnIfLasting(error)
        background.report(error)
        this.refreshSoon()
      }
      this.#onRefresh()
      await background.backOff(inARow)
      const sinceMs = performance.now()
      await this.#bell.wait(background.settings.metadataMaxAgeMs)
      if (performance.now() - sinceMs > CALM_MS) inARow = 0
    }
  }

  async #refresh(wanted: readonly string[] | TopicPattern): Promise<void> {
    const { cluster, settings } = this.#background
    let names: readonly string[]
    if (typeof wanted === 'function' || wanted instanceof RegExp) {
      const matches = wanted instanceof RegExp ? (name: string) => name.search(wanted) >= 0 : wanted
      names = (await cluster.refresh(null)).topics
        .filter(({ name, isInternal }) => !(isInternal && settings.excludeInternalTopics) && matches(name!))
        .map(({ name }) => name!)
    } else {
      names = wanted
      const others = this.othersTopics.filter((topic) => !wanted.includes(topic))
      await cluster.refresh(wanted, { create: settings.allowAutoCreateTopics })
      if (others.length > 0) await cluster.refresh(others)
    }
    if (wanted !== this.#wanted) return
    this.newPartitions.watch(names, !Array.isArray(wanted) && this.topics !== undefined)
    this.topics = names.toSorted()
    this.#reportMissing(names)
  }

  #warnIfLasting({ text }: KafkaError): void {
    if (this.#hasWarned || this.#background.cluster.settings.onRetry !== undefined) return
    if (performance.now() - this.failsSinceMs! < WARN_AFTER_MS) return
    this.#hasWarned = true
    this.#background.warn(`The consumer cannot reach any broker, and keeps trying. ${text}`)
  }

  #reportMissing(names: readonly string[]): void {
    const missing = new Set<string>()
    for (const name of names) {
      const error = errorOf(this.#background.cluster.topic(name) ?? { errorCode: 0 })
      if (error === undefined) continue
      this.refreshSoon()
      if (error.error === 'UNKNOWN_TOPIC_OR_PARTITION') missing.add(name)
      else if (!error.retriable) this.#background.fail(topicError(error, name))
    }
    for (const name of missing)
      if (!this.#missing.has(name)) this.#background.warn(`Topic ${name} does not exist yet. Waiting for it.`)
    this.#missing = missing
  }
}

/** Adds the name of the topic, in the words of Java's consumer. */
export function topicError(error: KafkaError, topic: string): KafkaError {
  if (error.error === 'TOPIC_AUTHORIZATION_FAILED')
    return new KafkaError(error.error, `Not authorized to access topics: [${topic}]`)
  if (error.error === 'INVALID_TOPIC_EXCEPTION')
    return new KafkaError(error.error, `Invalid topics: [${topic}]`)
  return new KafkaError(error.error, `Topic ${topic} cannot be read: ${error.text}`)
}
