/** Admin requests about topics, for either cluster: metadata, offsets and configs. */
import type { Address } from '../client/address.ts'
import { askAnyBroker } from '../client/admin/any-broker.ts'
import { alterConfigs, describeConfigs, RESOURCE_TYPES } from '../client/admin/configs.ts'
import { describeLogDirs, type LogDir } from '../client/admin/log-dirs.ts'
import { listOffsets } from '../client/admin/offsets.ts'
import type { Cluster, RetryOptions } from '../client/cluster.ts'
import { checked, errorOf } from '../client/errors.ts'
import { type MirrorProblem, type MirrorState, SOURCE_KEY, STATE_KEY } from '../common/mirror.ts'
import { DescribeConfigs } from '../common/protocol/apis/describe-configs.ts'
import { isError, toCopyError } from './problems.ts'
import { partitionsOf, type TargetTopic, type Topic } from './topics.ts'

/** For calls whose failure only leaves a figure unknown. */
export const SHORT_TIMEOUT = { timeoutMs: 5000 }

/** For each topic, an offset for each partition. It is undefined if the leader has not answered. */
export type Offsets = ReadonlyMap<string, readonly (number | undefined)[]>

/** ListOffsets for all partitions of the topics. `timestamp` is usually EARLIEST or LATEST. */
export async function offsetsOf(
  cluster: Cluster,
  topics: readonly Topic[],
  timestamp: number,
  options: Parameters<typeof listOffsets>[2] = SHORT_TIMEOUT,
): Promise<Offsets> {
  const queries = topics.flatMap(partitionsOf).map((topicPartition) => ({ ...topicPartition, timestamp }))
  const results = Map.groupBy(await listOffsets(cluster, queries, options), ({ topic }) => topic)
  return new Map(
    topics.map(({ name }) => [
      name,
      (results.get(name) ?? []).map((one) => (one.error ? undefined : one.offset)),
    ]),
  )
}

/** The value null removes a setting. Returns a problem for each topic that refuses its change. */
export async function changeSettings(
  target: Cluster,
  topics: readonly (readonly [name: string, Readonly<Record<string, string | null>>])[],
  options: { readonly validateOnly?: boolean } = {},
): Promise<MirrorProblem[]> {
  const resources = topics.map(([name, settings]) => ({
    type: 'topic' as const,
    name,
    changes: Object.entries(settings).map(([key, value]) =>
      value === null
        ? ({ name: key, operation: 'delete' } as const)
        : ({ name: key, operation: 'set', value } as const),
    ),
  }))
  const results = await alterConfigs(target, resources, options)
  return results.flatMap(({ name, error }) => (error ? toCopyError(error, { topic: name }).problem : []))
}

/** Reads `mirror.source` and `mirror.state`, from the broker `at` or from any. Omits topics that do not exist. */
export function mirrorKeysOf(
  target: Cluster,
  names: readonly string[],
  at?: Address,
): Promise<Map<string, Pick<TargetTopic, 'source' | 'state'>>> {
  const configurationKeys = [SOURCE_KEY, STATE_KEY]
  const resources = names.map((resourceName) => ({
    resourceType: RESOURCE_TYPES.topic,
    resourceName,
    configurationKeys,
  }))
  return askAnyBroker(target, DescribeConfigs, { resources }, { at }, ({ results }) => {
    const found = results.filter(
      (one) => !isError(errorOf(one), 'UNKNOWN_TOPIC_OR_PARTITION', 'TOPIC_AUTHORIZATION_FAILED'),
    )
    return new Map(
      found.map(checked).map(({ resourceName, configs }) => {
        const [source, state] = configurationKeys.map(
          (key) => configs.find(({ name }) => name === key)?.value || undefined,
        )
        return [resourceName, { source, state: state as MirrorState | undefined }]
      }),
    )
  })
}

export async function topicsOf(
  cluster: Cluster,
  options?: RetryOptions,
): Promise<{ clusterId: string; topics: Topic[] }> {
  const { clusterId, topics } = await cluster.metadata(null, options)
  return {
    clusterId: clusterId ?? '',
    topics: topics
      .filter(({ partitions }) => partitions.length > 0)
      .map(({ name, topicId, partitions }) => ({ name: name!, id: topicId, partitions: partitions.length })),
  }
}

export function settingsOf(
  cluster: Cluster,
  topics: readonly { readonly name: string }[],
): ReturnType<typeof describeConfigs> {
  return describeConfigs(
    cluster,
    topics.map(({ name }) => ({ type: 'topic', name })),
  )
}

/** Undefined if the cluster does not show them. */
export function logDirsOf(cluster: Cluster): Promise<(LogDir & { readonly nodeId: number })[] | undefined> {
  const ofBroker = async ({ nodeId }: { nodeId: number }) =>
    (await describeLogDirs(cluster, nodeId)).map((dir) => ({ ...dir, nodeId }))
  return Promise.all(cluster.brokers.map(ofBroker)).then(
    (all) => all.flat(),
    () => undefined,
  )
}
