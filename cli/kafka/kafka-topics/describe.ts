/** kafka-topics --describe. */
import { ListPartitionReassignments } from '../../../common/protocol/apis/list-partition-reassignments.ts'
import { ZERO_UUID } from '../../../common/protocol/schema.ts'
import { type ConfigEntry, describeConfigs } from '../../../client/admin/configs.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import { describeTopics, type PartitionDescription, type TopicListing } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { allChecked } from '../../../client/errors.ts'
import { wantsJson } from '../../connect.ts'
import { capacityFor, grownFor, inHashOrder, stringHash } from '../../text/hash-order.ts'
import type { Call } from '../kafka-topics.ts'

interface Reassignment {
  readonly addingReplicas: readonly number[]
  readonly removingReplicas: readonly number[]
}

type Partition = PartitionDescription & Partial<Reassignment>

interface Topic extends TopicListing {
  readonly partitionCount: number
  readonly replicationFactor: number
  /** The settings that are not defaults. */
  readonly configs: Readonly<Record<string, string | null>>
  /** The partitions that pass the filters. */
  readonly partitions: readonly Partition[]
}

const FILTERS = {
  'under-replicated-partitions': (partition) => partition.isr.length < replicationFactorOf(partition),
  'unavailable-partitions': ({ leader }) => leader === null,
  'under-min-isr-partitions': ({ leader, isr }, minIsr) => leader === null || isr.length < minIsr,
  'at-min-isr-partitions': ({ isr }, minIsr) => isr.length === minIsr,
} satisfies Record<string, (partition: Partition, minIsr: number) => boolean>

export async function describe(call: Call, chosen: readonly TopicListing[]): Promise<void> {
  const { given, terminal } = call
  const isOld = given.has('zookeeper')
  const filters = (Object.keys(FILTERS) as (keyof typeof FILTERS)[]).filter((name) => given.has(name))
  const onlyOverrides = given.has('topics-with-overrides')
  const topics = (
    await readTopics(
      call,
      chosen.map(({ name }) => name),
      filters,
    )
  ).filter(({ configs, partitions }) =>
    onlyOverrides ? Object.keys(configs).length > 0 : partitions.length > 0,
  )
  if (wantsJson(given)) return terminal.json(topics)
  const lines = (
    isOld ? topics : inHashOrder(topics, ({ name }) => stringHash(name), capacityFor(chosen.length))
  ).flatMap((topic) => [
    ...(filters.length > 0 ? [] : [topicLine(topic)]),
    ...(onlyOverrides
      ? []
      : topic.partitions.map((partition) => partitionLine(topic.name, partition, isOld))),
  ])
  if (lines.length > 0) terminal.out(lines.join('\n'))
}

async function readTopics(
  { given, cluster }: Call,
  names: string[],
  filters: readonly (keyof typeof FILTERS)[],
): Promise<Topic[]> {
  const pageSize = given.integer('partition-size-limit-per-response') ?? 2000
  const [topics, settings, reassignments] = await Promise.all([
    describeTopics(cluster, names, { pageSize }),
    describeConfigs(
      cluster,
      names.map((name) => ({ type: 'topic', name })),
    ).then(allChecked),
    readReassignments(cluster),
  ])
  const isOld = given.has('zookeeper')
  // ZooKeeper knew only the topic's own settings.
  const isShown = ({ source }: ConfigEntry): boolean =>
    isOld ? source === 'DYNAMIC_TOPIC_CONFIG' : source !== 'DEFAULT_CONFIG'
  return topics.map(({ partitions, ...listing }, index) => {
    const entries = settings[index]!.entries
    const minIsr = Number(entries.find(({ name }) => name === 'min.insync.replicas')?.value ?? 1)
    const all = partitions.map((one) => ({
      ...one,
      ...reassignments.get(partitionName({ topic: listing.name, ...one })),
    }))
    // Kafka's tool has all settings in its HashMap, also the hidden ones.
    const capacity = grownFor(isOld ? 0 : entries.length)
    const shown = inHashOrder(entries.filter(isShown), ({ name }) => stringHash(name), capacity)
    return {
      ...listing,
      partitionCount: all.length,
      replicationFactor: replicationFactorOf(all[0]!),
      configs: Object.fromEntries(shown.map(({ name, value }) => [name, value])),
      partitions: all.filter(
        (one) => filters.length === 0 || filters.some((name) => FILTERS[name](one, minIsr)),
      ),
    }
  })
}

/** A user without the right to see reassignments may still describe topics. */
async function readReassignments(cluster: Cluster): Promise<Map<string, Reassignment>> {
  const response = await cluster.requestAny(ListPartitionReassignments, {}).catch(() => undefined)
  return new Map(
    response?.topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(
        ({ partitionIndex: partition, addingReplicas, removingReplicas }) =>
          [partitionName({ topic, partition }), { addingReplicas, removingReplicas }] as const,
      ),
    ),
  )
}

function replicationFactorOf({ replicas, addingReplicas = [] }: Partition): number {
  return replicas.filter((id) => !addingReplicas.includes(id)).length
}

function topicLine({ name, topicId, partitionCount, replicationFactor, configs }: Topic): string {
  return (
    `Topic: ${name}` +
    field('TopicId', topicId === ZERO_UUID ? undefined : topicId) +
    `\tPartitionCount: ${partitionCount}\tReplicationFactor: ${replicationFactor}` +
    field(
      'Configs',
      Object.entries(configs)
        .map(([key, value]) => `${key}=${value}`)
        .join(),
    )
  )
}

function partitionLine(topic: string, one: Partition, isOld: boolean): string {
  const line =
    `\tTopic: ${topic}\tPartition: ${one.partition}\tLeader: ${one.leader ?? 'none'}` +
    `\tReplicas: ${one.replicas.join()}\tIsr: ${one.isr.join()}`
  if (isOld) return line
  return (
    line +
    field('Adding Replicas', one.addingReplicas?.join()) +
    field('Removing Replicas', one.removingReplicas?.join()) +
    `\tElr: ${one.elr?.join() ?? 'N/A'}\tLastKnownElr: ${one.lastKnownElr?.join() ?? 'N/A'}`
  )
}

function field(label: string, value: string | undefined): string {
  return value === undefined ? '' : `\t${label}: ${value}`
}
