/** Apache Kafka's rules for the settings of a tiered topic (KIP-405, KIP-950). */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Config } from '../../config/config.ts'
import type { TopicConfig } from '../../config/topic-config.ts'
import { isInternalTopic } from '../../../common/protocol/internal-topics.ts'

type Settings = ReadonlyMap<string, string>

/** Throws INVALID_CONFIG. A new topic has no `former` settings. */
export function checkTiering(
  config: Config,
  name: string,
  next: Settings,
  former: Settings = new Map(),
): void {
  const topic = config.topic(next)
  const problem = topic.get('remote.storage.enable')
    ? (whyNotTiered(config, name, topic) ??
      localProblem(topic, 'retention.bytes') ??
      localProblem(topic, 'retention.ms'))
    : whyStillTiered(config.topic(former), topic)
  if (problem !== undefined) throw new KafkaError('INVALID_CONFIG', problem)
}

function whyNotTiered(config: Config, name: string, topic: TopicConfig): string | undefined {
  if (config.get('bucket.url') === null) {
    return 'remote.storage.enable=true needs a bucket: set bucket in cluster.yaml, or bucket.url in server.properties'
  }
  if (!topic.get('backup.enable'))
    return 'remote.storage.enable=true needs backup.enable=true: tiered records are those of the backup'
  if (isInternalTopic(name)) return `remote.storage.enable=true: the internal topic ${name} must stay on disk`
  if (!topic.get('cleanup.policy').includes('compact')) return undefined
  return 'remote.storage.enable=true needs cleanup.policy=delete: a compacted topic cannot be tiered'
}

function localProblem(topic: TopicConfig, key: 'retention.ms' | 'retention.bytes'): string | undefined {
  const [local, whole] = [topic.get(`local.${key}`), topic.get(key)]
  if (local === -2 || local === whole) return undefined
  if (topic.get('remote.log.copy.disable')) {
    return `with remote.log.copy.disable=true, local.${key}=${local} has no effect: set it to -2, or to the value of ${key}`
  }
  if (whole < 0 || (local >= 0 && local < whole)) return undefined
  return `local.${key}=${local} keeps more than ${key}=${whole}: set it to -2, or to a value from 0 to ${whole}`
}

function whyStillTiered(former: TopicConfig, next: TopicConfig): string | undefined {
  const isAllowed = next.get('remote.log.delete.on.disable') || next.get('remote.log.download.on.disable')
  if (!former.get('remote.storage.enable') || isAllowed) return undefined
  return (
    'turning remote.storage.enable off deletes the records that are only in the bucket. ' +
    'To download them, set remote.storage.enable=false,remote.log.download.on.disable=true. ' +
    'To keep them, set remote.storage.enable=true,remote.log.copy.disable=true. ' +
    'To delete them, set remote.storage.enable=false,remote.log.delete.on.disable=true'
  )
}
