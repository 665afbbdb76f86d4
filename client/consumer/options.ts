/** The options of a consumer, their defaults, and their names in Java's clients. */
import { ConfigError } from '../../common/properties/config-error.ts'
import { MAX_DECOMPRESSED_BYTES } from '../../common/protocol/record-cursor.ts'
import { IN_CLUSTER } from '../cluster-options.ts'
import { durationMs } from '../duration.ts'
import { checkedOptions, type OptionRules, type Warn, warnByDefault } from '../option-check.ts'
import { type ClientProperties, given } from '../properties.ts'
import {
  type Assignor,
  cooperativeStickyAssignor,
  kafkaJsAssignor,
  rangeAssignor,
  roundRobinAssignor,
} from './group/assignors.ts'

export interface ConsumerSettings {
  /** `subscribe` and `commit` need it. */
  readonly groupId?: string
  /** With `classic`, a member assigns the partitions. With `consumer`, the coordinator does (KIP-848, from Kafka 4.0 on). */
  readonly groupProtocol: 'classic' | 'consumer'
  /** Makes the member static: it keeps its partitions if it returns before its session ends (KIP-345). */
  readonly groupInstanceId?: string
  /** For `classic`, in the order of preference. A member reads on during a rebalance if all of them are cooperative. */
  readonly assignors: readonly Assignor[]
  /** For `consumer`: the name of one of the coordinator's assignors. */
  readonly remoteAssignor?: string
  /** This option and the next are for `classic`. With `consumer`, the coordinator decides. */
  readonly sessionTimeoutMs: number
  readonly heartbeatIntervalMs: number
  /** A member that does not poll for this long leaves its group, and joins again at its next poll. */
  readonly maxPollIntervalMs: number
  readonly maxPollRecords: number
  /**
   * Commits the records that the application has handled: at intervals, before partitions are revoked, and in `close`. `run` and
   * `runBatch` do that by default. In a group, `poll` and `for await` have no default, because they cannot see when a record is finished.
   */
  readonly autoCommit?: boolean
  readonly autoCommitIntervalMs: number
  /** Where to start without a committed offset, or if the log lacks the position. With `none`, `poll` throws. */
  readonly autoOffsetReset: 'earliest' | 'latest' | 'none' | { readonly agoMs: number }
  /** Leaves out aborted transactions, and waits for open ones. */
  readonly readCommitted: boolean
  /** A pause lasts through rebalances, and `pause()` also covers partitions that come later. Default: false. */
  readonly keepPauses?: boolean
  readonly fetchMinBytes: number
  readonly fetchMaxWaitMs: number
  readonly fetchMaxBytes: number
  readonly maxPartitionFetchBytes: number
  /** The bound on records that are fetched ahead, as they are on the wire. A larger batch is still read. */
  readonly maxBufferedBytes: number
  /** A batch that decompresses to more is not read, and `poll` throws. Default: 256 MiB. */
  readonly maxDecompressedBytes?: number
  readonly checkCrcs: boolean
  /** How often the consumer looks for new partitions, and for new topics that match its pattern. */
  readonly metadataMaxAgeMs: number
  readonly allowAutoCreateTopics: boolean
  /** Keeps a pattern from matching topics such as `__consumer_offsets`. */
  readonly excludeInternalTopics: boolean
  /** Gets what a person should know, such as skipped offsets or a failed auto commit. Default: that of the Cluster. */
  readonly onWarning?: (message: string) => void
}

export type ConsumerOptions = Partial<ConsumerSettings>

const MiB = 1024 * 1024

/**
 * As in Java, except that a consumer starts at the oldest record, leaves out aborted transactions, creates no topics, looks for new
 * partitions more often, and can join a group of KafkaJS.
 */
const DEFAULTS: ConsumerSettings = {
  groupProtocol: 'classic',
  assignors: [rangeAssignor, cooperativeStickyAssignor, kafkaJsAssignor],
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 3000,
  maxPollIntervalMs: 300_000,
  maxPollRecords: 500,
  autoCommitIntervalMs: 5000,
  autoOffsetReset: 'earliest',
  readCommitted: true,
  fetchMinBytes: 1,
  fetchMaxWaitMs: 500,
  fetchMaxBytes: 50 * MiB,
  maxPartitionFetchBytes: MiB,
  maxBufferedBytes: 64 * MiB,
  maxDecompressedBytes: MAX_DECOMPRESSED_BYTES,
  checkCrcs: true,
  metadataMaxAgeMs: 30_000,
  allowAutoCreateTopics: false,
  excludeInternalTopics: true,
}

const RULES: OptionRules<ConsumerOptions> = {
  owner: 'Consumer',
  kinds: {
    groupId: 'text',
    groupProtocol: 'own',
    groupInstanceId: 'text',
    assignors: 'list',
    remoteAssignor: 'text',
    sessionTimeoutMs: 'number',
    heartbeatIntervalMs: 'number',
    maxPollIntervalMs: 'number',
    maxPollRecords: 'number',
    autoCommit: 'flag',
    autoCommitIntervalMs: 'number',
    autoOffsetReset: 'own',
    readCommitted: 'flag',
    keepPauses: 'flag',
    fetchMinBytes: 'number',
    fetchMaxWaitMs: 'number',
    fetchMaxBytes: 'number',
    maxPartitionFetchBytes: 'number',
    maxBufferedBytes: 'number',
    maxDecompressedBytes: 'number',
    checkCrcs: 'flag',
    metadataMaxAgeMs: 'number',
    allowAutoCreateTopics: 'flag',
    excludeInternalTopics: 'flag',
    onWarning: 'function',
  },
  foreign: [
    IN_CLUSTER,
    { names: /^(frombeginning|fromoffset)$/, write: "autoOffsetReset: 'earliest' or 'latest'" },
    {
      names: /^(enable)?autocomm?itt?(enabled?)?$/,
      write: 'autoCommit',
      harms: (value, { groupId, autoCommit }) =>
        String(value) === 'false' && groupId !== undefined && autoCommit === undefined,
    },
    { names: /^(isolation(level)?|read(un)?comm?itt?ed)$/, write: 'readCommitted: true or false' },
  ],
}

const MAY_BE_ZERO = new Set(['autoCommitIntervalMs', 'fetchMinBytes', 'fetchMaxWaitMs', 'metadataMaxAgeMs'])
const MAX_INT32 = 2 ** 31 - 1

/** Adds the defaults. Throws a RangeError for an option that cannot work. */
export function settingsOf(options: ConsumerOptions, warn?: Warn): ConsumerSettings {
  const settings: ConsumerSettings = {
    ...DEFAULTS,
    ...checkedOptions(RULES, options, options?.onWarning ?? warn),
  }
  for (const [name, usual] of Object.entries(DEFAULTS)) {
    const value = settings[name as keyof ConsumerSettings] as number
    const min = MAY_BE_ZERO.has(name) ? 0 : 1
    if (typeof usual === 'number' && !(Number.isInteger(value) && value >= min && value <= MAX_INT32))
      throw new RangeError(`${name} is ${value}. It must be a whole number from ${min} to ${MAX_INT32}.`)
  }
  const { groupId, groupProtocol, heartbeatIntervalMs, sessionTimeoutMs, assignors, autoOffsetReset } =
    settings
  if (groupId?.trim() === '') throw new RangeError('groupId is empty. Name a group, or leave the option out.')
  if (settings.groupInstanceId === '')
    (settings.onWarning ?? warn ?? warnByDefault)(
      'groupInstanceId is empty. A second consumer with an empty one would end this consumer.',
    )
  if (groupProtocol !== 'classic' && groupProtocol !== 'consumer')
    throw new RangeError(`groupProtocol is ${String(groupProtocol)}. It must be classic or consumer.`)
  if (
    typeof autoOffsetReset === 'object'
      ? !('agoMs' in autoOffsetReset || 'timestamp' in autoOffsetReset)
      : !['earliest', 'latest', 'none'].includes(autoOffsetReset)
  )
    throw new RangeError(
      `autoOffsetReset is ${JSON.stringify(autoOffsetReset)}. It must be earliest, latest, none or { agoMs }.`,
    )
  if (assignors.length === 0) throw new RangeError('assignors is empty. A member needs at least one.')
  if (assignors.some((one) => typeof one?.assign !== 'function'))
    throw new RangeError('assignors must have objects such as rangeAssignor, which brokerkit/client exports.')
  if (heartbeatIntervalMs >= sessionTimeoutMs)
    throw new RangeError(
      `The heartbeat interval, ${heartbeatIntervalMs} ms, must be shorter than the session timeout, ${sessionTimeoutMs} ms.`,
    )
  return groupId === undefined ? { ...settings, autoCommit: false } : settings
}

/** Reads the settings of Java's consumer. Throws a ConfigError for a wrong value. */
export function consumerOptionsOf(properties: ClientProperties): ConsumerOptions {
  const isolation = properties.choice('isolation.level', ['read_committed', 'read_uncommitted'])
  return given({
    groupId: properties.text('group.id'),
    groupProtocol: properties.choice('group.protocol', ['classic', 'consumer']),
    groupInstanceId: properties.text('group.instance.id'),
    assignors: properties.list('partition.assignment.strategy')?.map(assignorCalled),
    remoteAssignor: properties.text('group.remote.assignor'),
    sessionTimeoutMs: properties.integer('session.timeout.ms', 1),
    heartbeatIntervalMs: properties.integer('heartbeat.interval.ms', 1),
    maxPollIntervalMs: properties.integer('max.poll.interval.ms', 1),
    maxPollRecords: properties.integer('max.poll.records', 1),
    autoCommit: properties.boolean('enable.auto.commit'),
    autoCommitIntervalMs: properties.integer('auto.commit.interval.ms'),
    autoOffsetReset: resetOf(properties.text('auto.offset.reset')),
    readCommitted: isolation && isolation === 'read_committed',
    fetchMinBytes: properties.integer('fetch.min.bytes'),
    fetchMaxWaitMs: properties.integer('fetch.max.wait.ms'),
    fetchMaxBytes: properties.integer('fetch.max.bytes', 1),
    maxPartitionFetchBytes: properties.integer('max.partition.fetch.bytes', 1),
    checkCrcs: properties.boolean('check.crcs'),
    metadataMaxAgeMs: properties.integer('metadata.max.age.ms'),
    allowAutoCreateTopics: properties.boolean('allow.auto.create.topics'),
    excludeInternalTopics: properties.boolean('exclude.internal.topics'),
  })
}

const ASSIGNOR_CLASSES = new Map([
  ['RangeAssignor', rangeAssignor],
  ['RoundRobinAssignor', roundRobinAssignor],
  ['CooperativeStickyAssignor', cooperativeStickyAssignor],
])

/** Takes Java's class, or the name in the protocol as librdkafka does. */
function assignorCalled(text: string): Assignor {
  const assignor =
    ASSIGNOR_CLASSES.get(text.replace('org.apache.kafka.clients.consumer.', '')) ??
    [...ASSIGNOR_CLASSES.values()].find(({ name }) => name === text)
  if (assignor !== undefined) return assignor
  throw new ConfigError(
    `Invalid value ${text} for configuration partition.assignment.strategy: It must be one of ${[...ASSIGNOR_CLASSES.keys()].join(', ')}.`,
  )
}

function resetOf(text: string | undefined): ConsumerOptions['autoOffsetReset'] {
  if (text === undefined || text === 'earliest' || text === 'latest' || text === 'none') return text
  const agoMs = durationMs(/^by_duration:(.*)/i.exec(text)?.[1] ?? '')
  if (agoMs === undefined || agoMs < 0)
    throw new ConfigError(
      `Invalid value ${text} for configuration auto.offset.reset: It must be earliest, latest, none, or a duration such as by_duration:PT1H.`,
    )
  return { agoMs }
}
