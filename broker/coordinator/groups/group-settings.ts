/** Collects the settings of groups from the broker's config, the groups' own configs and the metadata. */
import type { Config } from '../../config/config.ts'
import { type GroupKey, groupSetting } from '../../config/group-keys.ts'
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import type { ClusterTopics } from './cluster-topics.ts'
import type { Assignor } from './consumer/assignors/assignor.ts'
import { rangeAssignor } from './consumer/assignors/range-assignor.ts'
import { uniformAssignor } from './consumer/assignors/uniform-assignor.ts'
import type { ConsumerGroupSettings, MixedGroupSettings } from './consumer/settings.ts'
import { checkTopicRegex, findTopics, type FoundTopics } from './consumer/topic-regexes.ts'
import type { TopicFilter } from './messages.ts'
import type { ShareGroupSettings } from './share/share-groups.ts'
import { shareSettings } from '../shares/share-settings.ts'
import { namesWithoutCanary } from '../../../common/canary.ts'

const ASSIGNORS = {
  uniform: uniformAssignor,
  range: rangeAssignor,
} as const satisfies Readonly<Record<string, Assignor>>

type Metadata = Pick<ClusterMetadata, 'image'>

export function groupSettings(
  config: Config,
  metadata: Metadata,
  topics: ClusterTopics,
  newUuid: () => string,
): MixedGroupSettings {
  return {
    initialRebalanceDelayMs: config.get('group.initial.rebalance.delay.ms'),
    minSessionTimeoutMs: config.get('group.min.session.timeout.ms'),
    maxSessionTimeoutMs: config.get('group.max.session.timeout.ms'),
    maxSize: config.get('group.max.size'),
    newUuid,
    partitionCountOf: (topic) => metadata.image.topics.get(topic)?.partitions.length ?? 0,
    consumer: consumerSettings(config, metadata, topics),
  }
}

function consumerSettings(config: Config, metadata: Metadata, topics: ClusterTopics): ConsumerGroupSettings {
  const settingOf =
    (key: GroupKey & `consumer.${string}`) =>
    (groupId: string): number =>
      groupSetting(config, metadata.image.groupConfigs.get(groupId), key)
  const policy = config.get('group.consumer.migration.policy').toLowerCase()
  return {
    sessionTimeoutMs: settingOf('consumer.session.timeout.ms'),
    heartbeatIntervalMs: settingOf('consumer.heartbeat.interval.ms'),
    assignmentIntervalMs: settingOf('consumer.assignment.interval.ms'),
    maxSize: config.get('group.consumer.max.size'),
    assignors: config.get('group.consumer.assignors').map((name) => ASSIGNORS[name]),
    regexRefreshIntervalMs: config.get('group.consumer.regex.refresh.interval.ms'),
    migration: {
      upgrade: policy === 'upgrade' || policy === 'bidirectional',
      downgrade: policy === 'downgrade' || policy === 'bidirectional',
    },
    topics: () => topics.view(),
    checkRegex: checkTopicRegex,
  }
}

export function shareGroupSettings(
  config: Config,
  metadata: Metadata,
  topics: ClusterTopics,
): ShareGroupSettings {
  return {
    of: shareSettings(config, (groupId) => metadata.image.groupConfigs.get(groupId)),
    maxSize: config.get('group.share.max.size'),
    topics: () => topics.view(),
    leaderEpochOf(topicId, partition) {
      const { topics: byName, topicNames } = metadata.image
      return byName.get(topicNames.get(topicId) ?? '')?.partitions[partition]?.leaderEpoch
    },
  }
}

/** Finds the topics of the current metadata that match these regular expressions. */
export async function searchTopics(
  metadata: Metadata,
  regexes: readonly string[],
  mayDescribe: TopicFilter,
): Promise<FoundTopics> {
  const { revision, topics } = metadata.image
  return { resolved: await findTopics(regexes, namesWithoutCanary(topics), mayDescribe), version: revision }
}
