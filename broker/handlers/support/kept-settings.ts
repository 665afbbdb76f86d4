/**
 * Decides which settings stay although an AlterConfigs request does not name them. Many programs send only the one
 * setting that they want to change. Refusing them would keep them from starting.
 */
import { GUARD_KEY } from '../../../common/schemas-topic.ts'
import type { BrokerKey } from '../../config/broker-keys.ts'
import { Config } from '../../config/config.ts'
import type { TopicConfig } from '../../config/topic-config.ts'
import { OWN_TOPIC_KEYS } from '../../config/topic-keys.ts'
import type { Settings } from '../../metadata/readable-values.ts'

const NONE: Settings = new Map()
const limit = (value: number): number => (value < 0 ? Infinity : value)

/** Whether topics with the defaults `next` can lose records that they would keep with `now`. */
type LosesMore = (now: TopicConfig, next: TopicConfig) => boolean

const isLower =
  (
    key:
      | 'retention.ms'
      | 'retention.bytes'
      | 'min.compaction.lag.ms'
      | 'delete.retention.ms'
      | 'min.insync.replicas',
  ): LosesMore =>
  (now, next) =>
    limit(next.get(key)) < limit(now.get(key))

const PROTECTIONS = new Map<BrokerKey, LosesMore>([
  ['log.retention.ms', isLower('retention.ms')],
  ['log.retention.bytes', isLower('retention.bytes')],
  ['log.cleaner.min.compaction.lag.ms', isLower('min.compaction.lag.ms')],
  ['log.cleaner.delete.retention.ms', isLower('delete.retention.ms')],
  ['min.insync.replicas', isLower('min.insync.replicas')],
  ['log.flush.interval.messages', (now, next) => next.get('flush.messages') > now.get('flush.messages')],
  [
    'log.cleanup.policy',
    (now, next) => next.get('cleanup.policy').some((policy) => !now.get('cleanup.policy').includes(policy)),
  ],
  [
    'unclean.leader.election.enable',
    (now, next) => next.get('unclean.leader.election.enable') && !now.get('unclean.leader.election.enable'),
  ],
])

/** The topic settings of our own protect records, except for those that only turn the backup or a check off. */
export function keptTopicKeys(current: Settings): readonly string[] {
  return OWN_TOPIC_KEYS.filter(
    (key) => key !== 'compression.check.enable' && (key !== 'backup.enable' || current.has(GUARD_KEY)),
  )
}

/** `cluster` has the settings of all brokers if `current` are those of one broker. */
export function keptBrokerKeys(config: Config, current: Settings, cluster?: Settings): readonly string[] {
  const defaultsWith = (broker: Settings): TopicConfig => {
    const copy = new Config(config.staticValues, config.others, [], config.folder, config.node)
    copy.applyDynamic({ cluster: cluster ?? NONE, broker }, () => {})
    return copy.topic(NONE)
  }
  const [now, next] = [defaultsWith(current), defaultsWith(NONE)]
  const kept = [...PROTECTIONS].filter(
    ([key, losesMore]) =>
      losesMore(now, next) ||
      // This broker has started with the same value, but others may not have restarted since it was set.
      (cluster === undefined && config.staticValues.has(key) && !losesMore(next, now)),
  )
  // Without the first, a broker that started with an optional listener would accept plain text again.
  return ['security.optional.listeners', ...kept.map(([key]) => key)]
}
