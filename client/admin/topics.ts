/** Lists, describes, creates, enlarges and deletes topics. Calls about several topics return an error for each one. */
import { CreatePartitions } from '../../broker/protocol/apis/create-partitions.ts'
import { CreateTopics } from '../../broker/protocol/apis/create-topics.ts'
import { DeleteTopics } from '../../broker/protocol/apis/delete-topics.ts'
import { DescribeTopicPartitions } from '../../broker/protocol/apis/describe-topic-partitions.ts'
import { KafkaError } from '../../broker/protocol/errors.ts'
import { ZERO_UUID } from '../../broker/protocol/schema.ts'
import type { Cluster, TopicMetadata } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checked, errorOf, type Outcome } from '../errors.ts'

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

export interface NewTopic {
  readonly name: string
  /** Without these two, the broker's defaults count. */
  readonly partitions?: number | undefined
  readonly replicationFactor?: number | undefined
  /** The replicas of each partition, instead of the two numbers. */
  readonly assignment?: readonly (readonly number[])[] | undefined
  readonly configs?: Readonly<Record<string, string>>
}

export interface MorePartitions {
  readonly name: string
  /** The number of partitions afterwards. */
  readonly count: number
  /** The replicas of each new partition. */
  readonly assignment?: readonly (readonly number[])[] | undefined
}

export interface TopicResult {
  readonly name: string
  readonly error: KafkaError | undefined
}

const BROKERS_DEFAULT = -1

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

export function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  { validateOnly = false } = {},
): Promise<TopicResult[]> {
  return askController(cluster, 'CreateTopics', topics, async (controller, open, timeoutMs) => {
    const entries = open.map(({ name, partitions, replicationFactor, assignment = [], configs = {} }) => ({
      name,
      numPartitions: partitions ?? BROKERS_DEFAULT,
      replicationFactor: replicationFactor ?? BROKERS_DEFAULT,
      assignments: assignment.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
      configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
    }))
    return (await controller.request(CreateTopics, { topics: entries, timeoutMs, validateOnly })).topics
  })
}

export function createPartitions(
  cluster: Cluster,
  topics: readonly MorePartitions[],
): Promise<TopicResult[]> {
  return askController(cluster, 'CreatePartitions', topics, async (controller, open, timeoutMs) => {
    const entries = open.map(({ name, count, assignment }) => ({
      name,
      count,
      assignments: assignment?.map((brokerIds) => ({ brokerIds })) ?? null,
    }))
    return (await controller.request(CreatePartitions, { topics: entries, timeoutMs, validateOnly: false }))
      .results
  })
}

export function deleteTopics(cluster: Cluster, names: readonly string[]): Promise<TopicResult[]> {
  const topics = names.map((name) => ({ name }))
  return askController(cluster, 'DeleteTopics', topics, async (controller, open, timeoutMs) => {
    const request = {
      topics: open.map(({ name }) => ({ name, topicId: ZERO_UUID })),
      topicNames: open.map(({ name }) => name),
      timeoutMs,
    }
    return (await controller.request(DeleteTopics, request)).responses
  })
}

/** Asks again for the topics that a former controller has refused. Returns the results in the order of `topics`. */
async function askController<Topic extends { readonly name: string }>(
  cluster: Cluster,
  what: string,
  topics: readonly Topic[],
  ask: (
    controller: Connection,
    open: Topic[],
    timeoutMs: number,
  ) => Promise<(Outcome & { name: string | null })[]>,
): Promise<TopicResult[]> {
  if (topics.length === 0) return []
  const errors = new Map<string | null, KafkaError | undefined>()
  const open = (): Topic[] => topics.filter(({ name }) => !errors.has(name))
  // The broker must give up before the client does, so that its answer still arrives.
  const timeoutMs = Math.floor(cluster.settings.requestTimeoutMs * 0.9)
  await cluster.retry(what, async () => {
    for (const outcome of await ask(await cluster.controller(), open(), timeoutMs)) {
      const error = errorOf(outcome)
      if (error?.error !== 'NOT_CONTROLLER') errors.set(outcome.name, error)
    }
    if (open().length > 0) throw new KafkaError('NOT_CONTROLLER')
  })
  return topics.map(({ name }) => ({ name, error: errors.get(name) }))
}
