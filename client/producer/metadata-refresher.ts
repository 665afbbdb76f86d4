/**
 * Asks for the metadata of the topics that need it: one request at a time, with growing pauses while the need lasts.
 * A topic without records is never asked for, because the request would create it again after a deletion.
 */
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Cluster } from '../cluster.ts'
import { errorOf } from '../errors.ts'
import type { Topic } from './topic.ts'

const MAX_BACKOFF_MS = 1000

/** The pause after so many failures in a row. The random part keeps clients from returning all at once. */
export function backoffMs({ settings }: Cluster, failures: number): number {
  const longest = Math.max(MAX_BACKOFF_MS, settings.retryBackoffMs)
  return Math.min((settings.retryBackoffMs || 1) * 2 ** failures, longest) * (0.8 + 0.4 * Math.random())
}

export class MetadataRefresher {
  readonly #cluster: Cluster
  readonly #create: boolean
  readonly #onAnswer: (topic: Topic, refusal?: KafkaError) => void
  readonly #wanted = new Set<Topic>()
  #isBusy = false
  #pause: NodeJS.Timeout | undefined
  #isStopped = false

  /** `onAnswer` gets a `refusal` if asking again will not help. */
  constructor(cluster: Cluster, onAnswer: (topic: Topic, refusal?: KafkaError) => void, create = true) {
    this.#cluster = cluster
    this.#create = create
    this.#onAnswer = onAnswer
  }

  want(topic: Topic): void {
    this.#wanted.add(topic)
    // A new topic does not wait for the pause that the trouble of another has caused.
    const isNew = topic.refreshedMs === 0 && topic.problem === undefined
    if (this.#isBusy || this.#isStopped || (this.#pause !== undefined && !isNew)) return
    clearTimeout(this.#pause)
    this.#isBusy = true
    queueMicrotask(() => void this.#refresh(0))
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#pause)
  }

  async #refresh(repeats: number): Promise<void> {
    this.#isBusy = true
    const topics = [...this.#wanted]
    const names = topics.map(({ name }) => name)
    const failure = await this.#cluster.refresh(names, { create: this.#create }).then(
      () => undefined,
      (error: unknown) =>
        error instanceof KafkaError ? error : new KafkaError('INVALID_TOPIC_EXCEPTION', String(error)),
    )
    this.#isBusy = false
    if (this.#isStopped) return
    if (failure?.retriable) this.#cluster.settings.onRetry?.(failure)
    // The pause keeps no process alive. While records wait, the sender's timer does.
    this.#pause = setTimeout(
      () => {
        this.#pause = undefined
        if (this.#wanted.size > 0) void this.#refresh(repeats + 1)
      },
      backoffMs(this.#cluster, repeats),
    ).unref()
    for (const topic of topics) {
      this.#wanted.delete(topic)
      const error = failure ?? this.#update(topic)
      topic.problem = error && (error.detail ?? `The broker answered ${error.error}.`)
      this.#onAnswer(topic, error?.retriable ? undefined : error)
    }
  }

  #update(topic: Topic): KafkaError | undefined {
    const known = this.#cluster.topic(topic.name)
    const brokers = new Map(this.#cluster.brokers.map((broker) => [broker.nodeId, broker]))
    topic.setLeaders(known?.partitions.map(({ leaderId }) => brokers.get(leaderId)) ?? [])
    const error = known && errorOf(known)
    if (error?.error === 'TOPIC_AUTHORIZATION_FAILED')
      return new KafkaError(error.error, `Not authorized to access topics: [${topic.name}]`)
    if (error?.error === 'INVALID_TOPIC_EXCEPTION')
      return new KafkaError(error.error, `Invalid topics: [${topic.name}]`)
    return error
  }
}
