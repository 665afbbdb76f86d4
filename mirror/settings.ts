/** The options of a mirror, and their keys in mirror.properties. */
import type { ClusterOptions } from '../client/cluster-options.ts'
import { ClientProperties, clusterOptionsOf, given } from '../client/properties.ts'
import { ConfigError } from '../common/properties/config-error.ts'
import type { Clock } from '../common/runtime/clock.ts'
import type { Logger } from '../common/runtime/logger.ts'

export const DEFAULTS = {
  /** Regular expressions for whole names. `_schemas` comes along unless it is excluded. */
  topics: ['.*'] as readonly string[],
  excludeTopics: [] as readonly string[],
  groups: ['.*'] as readonly string[],
  excludeGroups: [] as readonly string[],
  acls: true,
  /** Each topic gets these settings when its copy begins, such as `encryption.key`. They win over the source's. */
  topicSettings: {} as Readonly<Record<string, string>>,
  /** A change at the source that destroys something waits for so long. */
  delayMs: 86_400_000,
  /** For each node. */
  maxBytesPerSecond: Infinity,
  /** The process copies the partitions that this node leads, and its share of the nodes without a mirror. */
  node: 0,
  /** The time between two copies of group offsets. The other periods are multiples of it. */
  intervalMs: 5000,
}

export interface MirrorOptions extends Partial<Readonly<typeof DEFAULTS>> {
  readonly source: ClusterOptions
  readonly target: ClusterOptions
  readonly clock?: Clock
  readonly logger?: Logger
}

/** Throws ConfigError. Patterns are separated by line breaks, because they may have commas. */
export async function optionsOf(keys: ClientProperties): Promise<MirrorOptions> {
  const under = (prefix: string): [string, string][] =>
    keys
      .keys()
      .flatMap((key) => (key.startsWith(prefix) ? [[key.slice(prefix.length), keys.text(key)!]] : []))
  const client = async (side: string): Promise<ClusterOptions> => {
    const options = await clusterOptionsOf(new ClientProperties(under(`${side}.`)))
    if (options.bootstrap.length === 0) throw new ConfigError(`${side}.bootstrap.servers is missing.`)
    return options
  }
  const patterns = (key: string): string[] | undefined => keys.text(key)?.split('\n').filter(Boolean)
  return {
    source: await client('source'),
    target: await client('target'),
    topicSettings: Object.fromEntries(under('topic.')),
    ...given({
      topics: patterns('topics'),
      excludeTopics: patterns('topics.exclude'),
      groups: patterns('groups'),
      excludeGroups: patterns('groups.exclude'),
      acls: keys.boolean('acls'),
      delayMs: keys.integer('delay.ms'),
      maxBytesPerSecond: keys.integer('max.bytes.per.second', 1),
      node: keys.integer('node'),
      intervalMs: keys.integer('interval.ms', 10),
    }),
  }
}
