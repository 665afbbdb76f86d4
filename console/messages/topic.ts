/** Looks a topic up as the visitor, without creating it. */
import type { Cluster, RetryOptions, TopicMetadata } from '../../client/cluster.ts'
import { errorOf } from '../../client/errors.ts'
import { Refusal } from '../http/handler.ts'

/** Throws a Refusal if the topic or one of `partitions` does not exist. */
export function findTopic(
  cluster: Cluster,
  name: string,
  partitions: readonly number[],
  options: RetryOptions,
): Promise<TopicMetadata> {
  const attempt = async (): Promise<TopicMetadata> => {
    const topic = (await cluster.refresh([name])).topics[0]!
    const error = errorOf(topic)
    if (error?.error === 'TOPIC_AUTHORIZATION_FAILED') throw notAllowed('Describe', name)
    if (error?.error === 'UNKNOWN_TOPIC_OR_PARTITION' || error?.error === 'INVALID_TOPIC_EXCEPTION')
      throw new Refusal('missing', `The topic ${name} does not exist.`)
    if (error !== undefined) throw error
    const count = topic.partitions.length
    const missing = partitions.find((partition) => partition >= count)
    if (missing === undefined) return topic
    const choice = count === 1 ? 'It has only partition 0.' : `It has the partitions 0 to ${count - 1}.`
    throw new Refusal('missing', `The topic ${name} has no partition ${missing}. ${choice}`)
  }
  return cluster.retry(`The request for the topic ${name}`, attempt, options)
}

export function notAllowed(operation: 'Describe' | 'Read' | 'Write', topic: string): Refusal {
  return new Refusal(
    'forbidden',
    `Your Kafka user lacks the permission ${operation} on the topic ${topic}. Ask an administrator for it.`,
  )
}
