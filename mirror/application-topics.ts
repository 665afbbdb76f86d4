/** Recognizes the topics that belong to an application. Kafka stores no such link, so this relies on the frameworks' naming rules. */
import { filterOffsets, type Groups } from './sync/group-offsets.ts'

/** Kafka Streams and brokerkit/streams. The subscription topics repartition for a foreign-key join. */
const STREAMS_REPARTITION = /-(repartition|subscription-(registration|response)(-\d+)?-topic)$/i
const QUIX_PREFIX = /^(changelog|repartition)__/
/** Spring for Apache Kafka: orders-retry, orders-retry-1000, orders-dlt, orders.DLT. */
const RETRY_SUFFIX = /(-retry(-\d+)*|-dlt|\.DLT)$/
const CONNECT_CONFIGS = /^(.*connect.*[-_.])configs?$/i

/** Kafka Streams deletes the records of such a topic as soon as it has processed them. */
export function isRepartition(topic: string): boolean {
  return STREAMS_REPARTITION.test(topic)
}

export function isChangelog(topic: string): boolean {
  return topic.endsWith('-changelog') || topic.startsWith('changelog__')
}

export function isOfQuix(topic: string): boolean {
  return QUIX_PREFIX.test(topic)
}

/** A changelog or repartition topic. Its application can compute it again from the input. */
export function isDerived(topic: string): boolean {
  return isOfQuix(topic) || isChangelog(topic) || isRepartition(topic)
}

export function isConnectConfigs(topic: string): boolean {
  return CONNECT_CONFIGS.test(topic)
}

/** The groups that a changelog or repartition topic may belong to, the likeliest first: shop-v2-x-changelog fits shop-v2, then shop. */
export function ownersOf(topic: string, groups: readonly string[]): string[] {
  if (!isDerived(topic)) return []
  const [name, separator] = isOfQuix(topic) ? [topic.replace(QUIX_PREFIX, ''), '--'] : [topic, '-']
  return groups.filter((group) => name.startsWith(group + separator)).sort((a, b) => b.length - a.length)
}

export interface NeededTopic {
  readonly topic: string
  /** A sentence that says who needs it. */
  readonly why: string
  /** False if the name fits another group better. */
  readonly isCertain: boolean
}

/** The topics among `others` that the applications of the `moving` topics need. `groups` are the source's. */
export function neededTopics(
  moving: ReadonlySet<string>,
  others: readonly string[],
  groups: Pick<Groups, 'offsets' | 'listing'>,
): NeededTopic[] {
  const readers = filterOffsets(groups.offsets, ({ topic }) => moving.has(topic))
  const consumed = new Set([...readers.values()].flat().map(({ topic }) => topic))
  const ids = groups.listing.map(({ groupId }) => groupId)
  const connectPrefixes = new Set([...moving].flatMap((topic) => CONNECT_CONFIGS.exec(topic)?.[1] ?? []))
  return others.flatMap((topic) => {
    const owners = ownersOf(topic, ids)
    const owner = owners.find((group) => readers.has(group))
    if (owner !== undefined) {
      const isCertain = owner === owners[0]
      const content = isChangelog(topic) ? 'state' : 'repartitioned records'
      return {
        topic,
        isCertain,
        why: `The application ${owner} ${isCertain ? 'keeps' : 'may keep'} its ${content} in ${topic}.`,
      }
    }
    const main = topic.replace(RETRY_SUFFIX, '')
    if (consumed.has(main))
      return {
        topic,
        isCertain: true,
        why: `The consumers of ${main} send their failed records to ${topic}.`,
      }
    if (connectPrefixes.has(topic.replace(/(offsets?|status(es)?)$/i, '')))
      return { topic, isCertain: true, why: `Kafka Connect needs ${topic} together with its config topic.` }
    return []
  })
}
