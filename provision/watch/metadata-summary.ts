/** Summarizes the cluster's metadata for a person who helps, without secrets. */
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { maskValue } from '../operator/secrets.ts'

const MAX_TOPICS = 2_000

export function metadataSummary(image: MetadataImage): object {
  const topics = [...image.topics.values()]
  return {
    clusterId: image.clusterId ?? null,
    revision: image.revision,
    controller: image.controller ?? null,
    brokers: [...image.brokers.values()].map(({ id, node = id, epoch, endpoints, rack, shuttingDown }) => {
      return { id, node, epoch, endpoints, rack, shuttingDown }
    }),
    topicCount: topics.length,
    topics: topics.slice(0, MAX_TOPICS).map(({ name, id, configs, partitions }) => ({
      name,
      id,
      configs: masked(configs),
      partitions: partitions.map(({ index, leader, leaderEpoch, isr, replicas }) => {
        return { index, leader, leaderEpoch, isr, replicas }
      }),
    })),
    brokerConfigs: Object.fromEntries(
      [...image.brokerConfigs].map(([broker, configs]) => [
        broker === '' ? 'all brokers' : broker,
        masked(configs),
      ]),
    ),
    groupsWithConfigs: image.groupConfigs.size,
    clientQuotas: image.clientQuotas.size,
    scramUsers: image.credentials.size,
    resourcesWithAcls: image.acls.size,
    delegationTokens: image.tokens.size,
  }
}

function masked(configs: ReadonlyMap<string, string>): Record<string, string> {
  return Object.fromEntries([...configs].map(([key, value]) => [key, maskValue(key, value)]))
}
