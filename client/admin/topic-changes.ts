/** Creates, enlarges and deletes topics. Each call returns an error for each topic. */
import { CreatePartitions } from '../../common/protocol/apis/create-partitions.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { DeleteTopics } from '../../common/protocol/apis/delete-topics.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../common/protocol/schema.ts'
import { errorOf, type Outcome } from '../errors.ts'
import { checkedOptions, type OptionRules } from '../option-check.ts'
import type { Asked, Brokers } from './any-broker.ts'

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

const TOPIC_RULES: OptionRules<NewTopic> = {
  owner: 'createTopics',
  kinds: { name: 'text', partitions: 'own', replicationFactor: 'own', assignment: 'list', configs: 'object' },
  foreign: [
    { names: /^topic$/, write: 'name', harms: (_, { name }) => name === undefined },
    { names: /^numpartitions$/, write: 'partitions' },
    { names: /^replicas$/, write: 'replicationFactor' },
    { names: /^configentries$/, write: "configs, such as { 'cleanup.policy': 'compact' }" },
  ],
}

export async function createTopics(
  cluster: Brokers,
  topics: readonly NewTopic[],
  { validateOnly = false } = {},
): Promise<TopicResult[]> {
  if (typeof topics?.map !== 'function')
    throw new TypeError("createTopics needs an array, such as [{ name: 'orders', partitions: 3 }].")
  for (const topic of topics) checkedOptions(TOPIC_RULES, topic, cluster.settings.onWarning)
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
  cluster: Brokers,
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

export function deleteTopics(cluster: Brokers, names: readonly string[]): Promise<TopicResult[]> {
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
  cluster: Brokers,
  what: string,
  topics: readonly Topic[],
  ask: (
    controller: Asked,
    open: Topic[],
    timeoutMs: number,
  ) => Promise<(Outcome & { name: string | null })[]>,
): Promise<TopicResult[]> {
  if (topics.length === 0) return []
  if (topics.some(({ name }) => typeof name !== 'string'))
    throw new TypeError(`${what} needs the name of each topic as a string.`)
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
