/** The topics of KAFKA_CREATE_TOPICS: `NAME:PARTITIONS:REPLICAS[:CLEANUP_POLICY],…`. */
import { setTimeout as sleep } from 'node:timers/promises'

import { ConfigError } from '../common/properties/config-error.ts'
import type { NewTopic, TopicCreator } from '../broker/metadata/topic-creator.ts'
import { checkNewTopicName } from '../broker/metadata/topic-names.ts'
import { KafkaError } from '../common/protocol/errors.ts'
import type { Logger } from '../common/runtime/logger.ts'
import type { Settings } from './variables.ts'

const TOPIC = /^([^:]+):([1-9]\d*):([1-9]\d*)(?::((?:compact|delete)(?:,(?:compact|delete))?))?$/
const WAIT_FOR_BROKERS_MS = 600_000
const RETRY_MS = 500

/** Throws a ConfigError. */
export function takeFirstTopics(settings: Settings): NewTopic[] {
  // Compose files spell a line end as the shell does.
  const separator = settings.take('create.topics.separator')?.replace(/^\$*'\\n'$/, '\n') ?? ','
  const items = (settings.take('create.topics') ?? '').split(separator).map((item) => item.trim())
  return items.filter(Boolean).map((item) => {
    const [, name, partitions, replicas, policy] = TOPIC.exec(item) ?? []
    if (name === undefined)
      throw new ConfigError(
        `KAFKA_CREATE_TOPICS: "${item}" must be NAME:PARTITIONS:REPLICAS, such as orders:3:1 or prices:1:1:compact`,
      )
    try {
      checkNewTopicName(name)
    } catch (error) {
      throw new ConfigError(`KAFKA_CREATE_TOPICS: ${(error as KafkaError).text}`)
    }
    const configs = new Map(policy === undefined ? [] : [['cleanup.policy', policy]])
    return { name, partitions: Number(partitions), replicationFactor: Number(replicas), configs }
  })
}

/** Creates the topics that are missing. It needs no login, because it runs inside the broker. Failures go to the log. */
export async function createFirstTopics(
  topics: readonly NewTopic[],
  creator: TopicCreator,
  logger: Logger,
): Promise<void> {
  const deadline = performance.now() + WAIT_FOR_BROKERS_MS
  for (const topic of topics) {
    for (let tries = 0; ; tries += 1) {
      try {
        await creator.create(topic)
        logger.info({ topic: topic.name }, 'topic created')
        break
      } catch (error) {
        const kind = error instanceof KafkaError ? error.error : undefined
        if (kind === 'TOPIC_ALREADY_EXISTS') break
        if (kind === 'INVALID_PARTITIONS' || performance.now() > deadline) {
          logger.error({ topic: topic.name, error }, 'topic of KAFKA_CREATE_TOPICS not created')
          break
        }
        if (tries === 0)
          logger.info({ topic: topic.name, reason: (error as Error).message }, 'waiting to create the topic')
        await sleep(RETRY_MS)
      }
    }
  }
}
