/** Writes the dead letters of `run` and `runBatch`, with all that is known about the failure. */
import { inspect } from 'node:util'

import { deadLetterOf, FACT_PREFIX } from '../dead-letter.ts'
import { errorOf } from '../errors.ts'
import { Producer } from '../producer/producer.ts'
import type { Background } from './background.ts'
import { causeOf, classOf, messageOf, stackOf } from './error-text.ts'
import { isOneOf } from './group/member.ts'
import type { ConsumedRecord } from './partition-reader.ts'

/** So the topic's max.message.bytes decides whether a dead letter fits. */
const MAX_LETTER_BYTES = 100 * 2 ** 20

export class DeadLetters {
  readonly topic: string
  readonly #background: Background
  #producer: Producer | undefined

  constructor(background: Background, topic: string) {
    if (!/^[\w.-]{1,249}$/.test(topic))
      throw new RangeError(`The option deadLetter is ${inspect(topic)}. It must be the name of a topic.`)
    this.#background = background
    this.topic = topic
  }

  /** Otherwise a wrong topic would show only at the first failure. */
  async warnIfUnusable(): Promise<void> {
    const { cluster, signal, warn } = this.#background
    const metadata = await cluster.metadata([this.topic], { signal }).catch(() => undefined)
    const error = errorOf(metadata?.topics[0] ?? { errorCode: 0 })
    if (isOneOf(error, 'UNKNOWN_TOPIC_OR_PARTITION'))
      warn(
        `The dead-letter topic ${this.topic} does not exist. Create it. Unless the brokers create topics on demand, the first dead letter will stop this consumer.`,
      )
    else if (isOneOf(error, 'TOPIC_AUTHORIZATION_FAILED'))
      warn(
        `This user may not write to the dead-letter topic ${this.topic}. Give it the permission Write, or the first dead letter will stop this consumer.`,
      )
  }

  /** Resolves when the letter is stored. */
  async write(record: ConsumedRecord, error: unknown): Promise<void> {
    const { cluster, settings } = this.#background
    const producer = (this.#producer ??= new Producer(cluster, {
      // The record may have passed its topic's size limit only because it was compressed.
      compression: 'gzip',
      maxRequestBytes: MAX_LETTER_BYTES,
      bufferBytes: MAX_LETTER_BYTES,
    }))
    // A replayed letter has the facts of its earlier failure.
    const content = { ...record, headers: record.headers.filter(({ key }) => !key.startsWith(FACT_PREFIX)) }
    const send = (more?: Record<string, string | number | undefined>): Promise<unknown> =>
      producer.send(
        deadLetterOf(this.topic, classOf(error), messageOf(error), { place: record, content }, more),
      )
    try {
      await send({
        timestamp: record.timestamp,
        group: settings.groupId,
        cause: causeOf(error),
        stacktrace: stackOf(error),
      })
    } catch (refusal) {
      if (!isOneOf(refusal, 'MESSAGE_TOO_LARGE')) throw refusal
      await send()
    }
  }

  async close(): Promise<void> {
    // A letter that is still on its way belongs to an uncommitted record.
    await this.#producer?.close({ timeoutMs: 0 }).catch(() => {})
  }
}
