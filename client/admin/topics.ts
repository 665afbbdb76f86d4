/** Lists and describes topics. */
import { DescribeTopicPartitions } from '../../common/protocol/apis/describe-topic-partitions.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Cluster, TopicMetadata } from '../cluster.ts'
import { checked } from '../errors.ts'

export interface TopicListing {
  readonly name: string
  /** ZERO_UUID before Kafka 2.8. */
  readonly topicId: string
  readonly isInternal: boolean
}

export interface TopicDescription extends TopicListing {
  /** Sorted by their numbers. */
  readonly partitions: readonly PartitionDescription[]
}

export interface PartitionDescription {
  readonly partition: number
  /** null if the partition has no leader. */
  readonly leader: number | null
  readonly leaderEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /** The eligible leader replicas (KIP-966). null if the broker does not report them. */
  readonly elr: readonly number[] | null
  readonly lastKnownElr: readonly number[] | null
}

/** Sorted by name. */
export async function listTopics(cluster: Cluster): Promise<TopicListing[]> {
  const { topics } = await cluster.metadata(null)
  return topics.map(listingOf).sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** In the order of `names`. Throws if a topic does not exist. One response has at most `pageSize` partitions. */
export async function describeTopics(
  cluster: Cluster,
  names: readonly string[],
  { pageSize = 2000 } = {},
): Promise<TopicDescription[]> {
  if (names.length === 0) return []
  const pages = await cluster.retry('DescribeTopicPartitions', async () => {
    try {
      return await readPages(cluster, names, pageSize)
    } catch (error) {
      if (!(error instanceof KafkaError && error.error === 'UNSUPPORTED_VERSION')) throw error
      return (await cluster.refresh(names)).topics
    }
  })
  const byName = Map.groupBy<string | null, Page>(pages, ({ name }) => name)
  return names.map((name) => {
    const own = byName.get(name)?.map(checked)
    if (own === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION')
    const partitions = own.flatMap((page) => page.partitions.map(partitionOf))
    return { ...listingOf(own[0]!), partitions: partitions.sort((a, b) => a.partition - b.partition) }
  })
}

type PagePartition = TopicMetadata['partitions'][number] & {
  eligibleLeaderReplicas?: number[] | null
  lastKnownElr?: number[] | null
}
type Page = Omit<TopicMetadata, 'partitions'> & { partitions: PagePartition[] }

async function readPages(cluster: Cluster, names: readonly string[], pageSize: number): Promise<Page[]> {
  const pages: Page[] = []
  for (let cursor: { topicName: string; partitionIndex: number } | null = null; ;) {
    const from: string = cursor?.topicName ?? ''
    const topics = names.filter((name) => name >= from).map((name) => ({ name }))
    const request = { topics, responsePartitionLimit: pageSize, cursor }
    const response: { topics: Page[]; nextCursor: { topicName: string; partitionIndex: number } | null } =
      await cluster.requestAny(DescribeTopicPartitions, request)
    for (const page of response.topics) pages.push(page)
    if (response.nextCursor === null) return pages
    if (response.topics.length === 0)
      throw new KafkaError('UNKNOWN_SERVER_ERROR', 'The broker sent an empty page of topics.')
    cursor = response.nextCursor
  }
}

function listingOf({ name, topicId, isInternal }: Page): TopicListing {
  return { name: name!, topicId, isInternal }
}

function partitionOf(partition: PagePartition): PartitionDescription {
  return {
    partition: partition.partitionIndex,
    leader: partition.leaderId < 0 ? null : partition.leaderId,
    leaderEpoch: partition.leaderEpoch,
    replicas: partition.replicaNodes,
    isr: partition.isrNodes,
    elr: partition.eligibleLeaderReplicas ?? null,
    lastKnownElr: partition.lastKnownElr ?? null,
  }
}
