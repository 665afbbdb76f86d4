/** The options of a share consumer, their defaults, and their names in Java's clients. */
import { IN_CLUSTER } from '../cluster-options.ts'
import { type ConsumerSettings, settingsOf as consumerSettingsOf } from '../consumer/options.ts'
import type { TopicPartition } from '../cluster.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { checkedOptions, type OptionRules, type Warn } from '../option-check.ts'
import { type ClientProperties, given } from '../properties.ts'

/** The answer to the acknowledgements of one partition. With an error, the group may deliver these records again. */
export interface Acknowledged extends TopicPartition {
  readonly offsets: readonly number[]
  readonly error?: KafkaError
}

interface OwnSettings {
  readonly groupId: string
  /** Unset: `commit` accepts the polled records. `implicit`: `commit` or the next poll accepts them. `explicit`: you call `acknowledge` for each record. */
  readonly acknowledgement?: 'implicit' | 'explicit'
  /** With `batch_optimized`, a poll may return more than `maxPollRecords` to finish a batch. `work` always uses `record_limit`. */
  readonly acquireMode: 'batch_optimized' | 'record_limit'
  /** Gets the outcome of each accept, release and reject. */
  readonly onAcknowledged?: (outcome: Acknowledged) => void
}

/** These mean the same as for a Consumer. */
const SHARED_KINDS = {
  maxPollRecords: 'number',
  maxPollIntervalMs: 'number',
  fetchMaxWaitMs: 'number',
  fetchMaxBytes: 'number',
  maxDecompressedBytes: 'number',
  checkCrcs: 'flag',
  metadataMaxAgeMs: 'number',
  allowAutoCreateTopics: 'flag',
  onWarning: 'function',
} as const

export type ShareConsumerSettings = OwnSettings & Pick<ConsumerSettings, keyof typeof SHARED_KINDS>
export type ShareConsumerOptions = Partial<ShareConsumerSettings> & Pick<OwnSettings, 'groupId'>

const CHOICES = {
  acknowledgement: ['implicit', 'explicit'],
  acquireMode: ['batch_optimized', 'record_limit'],
} as const

const ofGroup = (setting: string): string =>
  `it as a setting of the group: kafka-configs --bootstrap-server HOST:PORT --alter --group GROUP --add-config ${setting}`

const RULES: OptionRules<ShareConsumerOptions> = {
  owner: 'ShareConsumer',
  kinds: {
    groupId: 'text',
    acknowledgement: 'text',
    acquireMode: 'text',
    onAcknowledged: 'function',
    ...SHARED_KINDS,
  },
  foreign: [
    IN_CLUSTER,
    {
      names: /^((share)?autooffsetreset|frombeginning)$/,
      write: ofGroup('share.auto.offset.reset=VALUE'),
      harms: () => true,
    },
    {
      names: /^((share)?isolationlevel|readcommitted)$/,
      write: ofGroup('share.isolation.level=read_committed'),
      harms: (value) => value === 'read_committed' || value === true,
    },
    {
      names: /^((enable)?autocommit|(share)?acknowledge?mentmode)$/,
      write: "acknowledgement: 'explicit' or 'implicit'",
      harms: (value, { acknowledgement }) => (value === false || value === 'explicit') && !acknowledgement,
    },
    { names: /^(concurrency|maxworkms)$/, write: 'it among the options of work' },
  ],
}

/** Adds the defaults, also those of the parts that it shares with a Consumer. Throws a RangeError for an option that cannot work. */
export function settingsOf(
  options: ShareConsumerOptions,
  warn?: Warn,
): ShareConsumerSettings & ConsumerSettings {
  const known = checkedOptions(RULES, options, options?.onWarning ?? warn)
  const { groupId, acknowledgement, acquireMode = 'batch_optimized', onAcknowledged } = known
  if (!groupId?.trim())
    throw new RangeError("ShareConsumer needs the id of its share group. Write groupId: 'NAME'.")
  const own = { groupId, acquireMode, ...given({ acknowledgement, onAcknowledged }) }
  for (const name of ['acknowledgement', 'acquireMode'] as const)
    if (name in own && !CHOICES[name].some((choice) => choice === own[name]))
      throw new RangeError(`${name} is ${own[name]}. It must be ${CHOICES[name].join(' or ')}.`)
  const shared = Object.fromEntries(Object.entries(known).filter(([name]) => name in SHARED_KINDS))
  return { ...consumerSettingsOf(shared), ...own }
}

/** Reads the settings of Java's share consumer. Throws a ConfigError for a wrong value. */
export function shareConsumerOptionsOf(properties: ClientProperties): Partial<ShareConsumerOptions> {
  return given({
    groupId: properties.text('group.id'),
    acknowledgement: properties.choice('share.acknowledgement.mode', CHOICES.acknowledgement),
    acquireMode: properties.choice('share.acquire.mode', CHOICES.acquireMode),
    maxPollRecords: properties.integer('max.poll.records', 1),
    maxPollIntervalMs: properties.integer('max.poll.interval.ms', 1),
    fetchMaxWaitMs: properties.integer('fetch.max.wait.ms'),
    fetchMaxBytes: properties.integer('fetch.max.bytes', 1),
    checkCrcs: properties.boolean('check.crcs'),
    metadataMaxAgeMs: properties.integer('metadata.max.age.ms'),
    allowAutoCreateTopics: properties.boolean('allow.auto.create.topics'),
  })
}
