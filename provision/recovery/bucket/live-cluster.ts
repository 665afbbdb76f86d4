/** Fits a restored topic into a cluster that runs. */
import { nodeOfBroker } from '../../../common/broker-ids.ts'
import { isInternalTopic } from '../../../common/protocol/internal-topics.ts'
import { checkNewTopicName } from '../../../broker/metadata/topic-names.ts'
import type { KafkaError } from '../../../common/protocol/errors.ts'
import type { LiveCluster } from '../../on-host/restore/cluster-jobs.ts'
import { UsageError } from '../../operator/provision-error.ts'
import type { Settings } from '../../plan/weakening.ts'
import { placed, type PlacedTopic, type PlannedTopic } from './planned-topic.ts'
import { mapOf, merged } from './safe-topics.ts'
import type { Site } from './site.ts'

export function checkName(name: string): void {
  if (isInternalTopic(name))
    throw new UsageError(`${name} is an internal topic. Choose another name with --as NAME`)
  try {
    checkNewTopicName(name)
  } catch (error) {
    throw new UsageError((error as KafkaError).detail)
  }
}

export function placedIn(site: Site, cluster: LiveCluster, topic: PlannedTopic): PlacedTopic {
  const nodes = site.nodes.map(({ id }) => id)
  const brokers = cluster.brokers.filter(({ id }) => nodes.includes(nodeOfBroker(id, nodes)))
  return placed(topic, brokers, nodes.length)
}

/** The settings in effect on each node. */
export function settingsIn(site: Site, cluster: LiveCluster): Settings[] {
  return (site.settings ?? [undefined]).map((file) => merged([file, mapOf(cluster.overrides)]))
}
