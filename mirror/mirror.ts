/** What the service and the commands work with: the two clusters, the notes, and the choice of topics and groups. */
import { setMaxListeners } from 'node:events'

import { Cluster } from '../client/cluster.ts'
import { MIRROR_CLIENT } from '../common/mirror.ts'
import { ConfigError } from '../common/properties/config-error.ts'
import { type Clock, systemClock } from '../common/runtime/clock.ts'
import { type Logger, silentLogger } from '../common/runtime/logger.ts'
import { SCHEMAS_TOPIC } from '../common/schemas-topic.ts'
import { DEFAULTS, type MirrorOptions } from './settings.ts'
import { MirrorStore } from './store.ts'

/** Internal topics are never copied, because each cluster has its own. */
const INTERNAL =
  /^(__(consumer_offsets|transaction_state|share_group_state|cluster_metadata)$|__brokerkit_|brokerkit-probe-)/
/** Vendors and MirrorMaker keep their state in such topics. They come along only by their exact names. */
const OF_TOOLS = /^(__|_confluent(?!-ksql)|_redpanda|mm2-.*\.internal$)|\.checkpoints\.internal$/
const CLIENT = { clientId: MIRROR_CLIENT, callTimeoutMs: 15_000 }

export class Mirror {
  readonly settings: Readonly<typeof DEFAULTS>
  readonly source: Cluster
  readonly target: Cluster
  readonly store: MirrorStore
  readonly clock: Clock
  readonly logger: Logger
  readonly takesTopic: (name: string) => boolean
  readonly excludesTopic: (name: string) => boolean
  readonly takesGroup: (name: string) => boolean
  readonly #closing = new AbortController()

  /** Throws ConfigError for a wrong pattern. */
  constructor({ source, target, clock = systemClock, logger = silentLogger, ...given }: MirrorOptions) {
    const { topics, excludeTopics, groups, excludeGroups } = (this.settings = { ...DEFAULTS, ...given })
    const [isTopic, isExcludedTopic] = [matcherOf([...topics, SCHEMAS_TOPIC]), matcherOf(excludeTopics)]
    const [isGroup, isExcludedGroup] = [matcherOf(groups), matcherOf(excludeGroups)]
    this.takesTopic = (name) =>
      !isInternal(name) &&
      !isExcludedTopic(name) &&
      (OF_TOOLS.test(name) ? topics.includes(name) : isTopic(name))
    this.excludesTopic = isExcludedTopic
    this.takesGroup = (name) => isGroup(name) && !isExcludedGroup(name)
    this.source = new Cluster({ ...CLIENT, ...source })
    this.target = new Cluster({ ...CLIENT, ...target, clientId: MIRROR_CLIENT })
    this.store = new MirrorStore(this.target, clock)
    this.clock = clock
    this.logger = logger
    setMaxListeners(0, this.signal)
  }

  get signal(): AbortSignal {
    return this.#closing.signal
  }

  /** After this time, a node without a new report counts as down, and a transient error is reported. */
  get staleAfterMs(): number {
    return Math.max(4 * this.settings.intervalMs, 3000)
  }

  /** Ends early if the mirror is closed. */
  async sleepIntervals(intervals: number): Promise<void> {
    await this.clock.sleep(intervals * this.settings.intervalMs, this.signal).catch(() => {})
  }

  close(): void {
    this.#closing.abort()
    this.source.close()
    this.target.close()
  }
}

export function isInternal(topic: string): boolean {
  return INTERNAL.test(topic)
}

/** Throws ConfigError. */
export function matcherOf(patterns: readonly string[]): (name: string) => boolean {
  const expressions = patterns.map((pattern) => {
    try {
      return new RegExp(`^(?:${new RegExp(pattern).source})$`, 's')
    } catch {
      throw new ConfigError(
        `${pattern} is not a valid regular expression. For all names that begin with orders, write orders.*`,
      )
    }
  })
  return (name) => expressions.some((expression) => expression.test(name))
}
