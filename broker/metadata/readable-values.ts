/**
 * Reads values of the tree, and says what holds if one cannot be read. A person may have damaged it, or a later release
 * may write it in a new form. Then the last readable value of the key stays in force. If there is none, for example
 * because the key was deleted and created again, each kind of value defines what holds. In no case is a record deleted
 * because of an unreadable value (docs/design/metadata.md). ACLs, credentials and tokens never keep an earlier value
 * (security-fold.ts).
 */
import { BROKER_KEYS } from '../config/broker-keys.ts'
import { isDynamicKey } from '../config/dynamic-settings.ts'
import { GROUP_KEYS, isGroupKey } from '../config/group-keys.ts'
import { type KeyRow, problemOf } from '../config/key-row.ts'
import { isTopicKey, TOPIC_KEYS } from '../config/topic-keys.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import { type ClientQuota, limitsOf, type QuotaEntity } from './client-quotas.ts'
import { decodeConfigs, encodeConfigs } from './json-values.ts'
import * as keys from './keys.ts'
import type { Entry } from './store.ts'

export type Settings = ReadonlyMap<string, string>

export interface ValueKind<T> {
  /** Throws if the value cannot be read. */
  readonly decode: (text: string) => T
  /** Returns what holds if the value cannot be read and no earlier one is known. */
  readonly unknown: (text: string) => T
  /** What `unknown` means for the cluster, for the log. */
  readonly meanwhile: string
  /** The value must not be logged. */
  readonly isSecret?: boolean
}

/** The value in force for a key. */
export interface Held<T> {
  readonly value: T
  /** The entry that `value` was read from. If no value could be read yet, the unreadable entry. */
  readonly entry: Entry
  /** The key's present entry, if it cannot be read. */
  readonly unreadable?: Entry
}

export class ValueReader {
  readonly #logger: Logger

  constructor(logger: Logger) {
    this.#logger = logger
  }

  /** `before` is what was in force until now. */
  read<T>(
    { decode, unknown, meanwhile, isSecret }: ValueKind<T>,
    entry: Entry,
    before: Held<T> | undefined,
  ): Held<T> {
    try {
      return { value: decode(entry.value), entry }
    } catch (error) {
      const { key, value, createRevision } = entry
      const isKnown = before?.entry.createRevision === createRevision
      const inForce = isKnown ? 'what the key said before' : `nothing is known from before: ${meanwhile}`
      this.#logger.error(
        { error, key, value: isSecret ? '(hidden)' : value.slice(0, 200), inForce },
        'a value in the metadata quorum cannot be read, and does not count. If a later release wrote it, upgrade this ' +
          'broker; if not, docs/runbooks/quorum.md says how to put it right',
      )
      return isKnown ? { ...before, unreadable: entry } : { value: unknown(value), entry, unreadable: entry }
    }
  }
}

/** Returns the error for a change of a key that this broker cannot read: the change would overwrite unknown content. */
export function cannotChange(key: string): KafkaError {
  return new KafkaError(
    'POLICY_VIOLATION',
    `this broker cannot read ${key} in the metadata quorum, and changes nothing there: its log says why`,
  )
}

export const TOPIC: ValueKind<keys.TopicValue | undefined> = {
  decode: keys.decodeTopic,
  unknown: () => undefined,
  meanwhile: 'the topic is not served, its logs stay where they are',
}

export const PARTITION_STATE: ValueKind<keys.PartitionState> = {
  decode: keys.decodePartitionState,
  unknown: () => ({ leader: -1, leaderEpoch: 0, isr: [] }),
  meanwhile: 'nobody leads the partition',
}

export const BROKER: ValueKind<keys.BrokerValue | undefined> = {
  decode: keys.decodeBroker,
  unknown: () => undefined,
  meanwhile: 'the broker counts as gone',
}

export const CLUSTER_ID = single(keys.decodeClusterId)
export const CONTROLLER = single(keys.decodeController)
export const CONTROLLER_EPOCH = single(keys.decodeControllerEpoch)

export const TOPIC_SETTINGS = settings(
  (key) => (isTopicKey(key) ? TOPIC_KEYS[key] : undefined),
  {
    'cleanup.policy': 'delete',
    'retention.ms': '-1',
    'retention.bytes': '-1',
    'unclean.leader.election.enable': 'false',
  },
  'the topic keeps all of its records',
)

export const BROKER_SETTINGS = settings(
  (key) => (isDynamicKey(key) ? BROKER_KEYS[key] : undefined),
  {
    'log.cleanup.policy': 'delete',
    'log.retention.ms': '-1',
    'log.retention.bytes': '-1',
    'security.optional.listeners': '',
    'unclean.leader.election.enable': 'false',
  },
  'topics that do not say otherwise keep all of their records, and security is optional on no listener',
)

export const GROUP_SETTINGS = settings(
  (key) => (isGroupKey(key) ? GROUP_KEYS[key] : undefined),
  {},
  'only the readable settings of the group apply',
)

const SETTINGS: Partial<Record<keys.KeyMeaning['kind'], ValueKind<Settings>>> = {
  config: TOPIC_SETTINGS,
  brokerConfig: BROKER_SETTINGS,
  groupConfig: GROUP_SETTINGS,
}

/**
 * Throws INVALID_CONFIG if any setting under `key` is wrong, even one that was there before: then none of them would
 * count.
 */
export function checkSettings(key: string, given: Settings): void {
  const kind = keys.meaningOf(key)?.kind
  try {
    if (kind !== undefined) SETTINGS[kind]?.decode(encodeConfigs(given))
  } catch (error) {
    const { message } = error as Error
    throw new KafkaError(
      'INVALID_CONFIG',
      `${message}. Everything under ${key} is ignored too, until that is corrected`,
    )
  }
}

/** Users may have other settings, like in Apache Kafka. Those are not limits. */
const LIMIT = /_(rate|percentage)$/

export function quotaOf(entity: QuotaEntity): ValueKind<ClientQuota> {
  const quota = (given: Settings): ClientQuota => ({ entity, limits: limitsOf(given) })
  return {
    decode(text) {
      const given = decodeConfigs(text)
      const wrong = [...given].find(([key, value]) => LIMIT.test(key) && Number.isNaN(Number(value)))
      if (wrong !== undefined) throw new Error(`${wrong.join('=')}: must be a number`)
      return quota(given)
    },
    unknown: (text) => quota(settingsIn(text)),
    meanwhile: 'only the readable limits apply',
    isSecret: entity.has('user'),
  }
}

/**
 * Settings under one key count together or not at all. If such a value cannot be read and no earlier one is known, its
 * valid settings count, but `unlessKnown` overrides them.
 */
function settings(
  rowOf: (key: string) => KeyRow | undefined,
  unlessKnown: Readonly<Record<string, string>>,
  meanwhile: string,
): ValueKind<Settings> {
  return {
    decode(text) {
      const given = decodeConfigs(text)
      for (const [key, value] of given) {
        const problem = problemOf(rowOf(key), value)
        if (problem !== undefined) throw new Error(`${key}=${value}: ${problem}`)
      }
      return given
    },
    unknown: (text) =>
      new Map([
        ...[...settingsIn(text)].filter(([key, value]) => problemOf(rowOf(key), value) === undefined),
        ...Object.entries(unlessKnown),
      ]),
    meanwhile,
  }
}

function settingsIn(text: string): Settings {
  try {
    return decodeConfigs(text)
  } catch {
    return new Map()
  }
}

function single<T>(decode: (text: string) => T): ValueKind<T | undefined> {
  return { decode, unknown: () => undefined, meanwhile: 'the cluster is treated as having none' }
}
