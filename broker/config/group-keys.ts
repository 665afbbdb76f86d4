/**
 * The settings that a group can have, with the broker's keys for their defaults and bounds. A group can have settings
 * before it exists.
 */
import type { BrokerKey } from './broker-keys.ts'
import type { Config } from './config.ts'
import { type KeyRow, problemOf } from './key-row.ts'
import { nearestKey } from '../../common/properties/nearest-key.ts'
import { KafkaError } from '../../common/protocol/errors.ts'

interface GroupKeyRow extends KeyRow {
  readonly type: 'int'
  readonly default: number
  /** The broker's key that counts if the group does not have the setting. */
  readonly broker: BrokerKey
  readonly minKey: BrokerKey
  readonly maxKey: BrokerKey
}

export const GROUP_KEYS = {
  'consumer.session.timeout.ms': {
    type: 'int',
    default: 45_000,
    min: 1,
    broker: 'group.consumer.session.timeout.ms',
    minKey: 'group.consumer.min.session.timeout.ms',
    maxKey: 'group.consumer.max.session.timeout.ms',
    doc: 'Time without a heartbeat after which the broker removes a member from the group, in milliseconds.',
  },
  'consumer.heartbeat.interval.ms': {
    type: 'int',
    default: 5_000,
    min: 1,
    broker: 'group.consumer.heartbeat.interval.ms',
    minKey: 'group.consumer.min.heartbeat.interval.ms',
    maxKey: 'group.consumer.max.heartbeat.interval.ms',
    doc: 'Time between two heartbeats of a group member, in milliseconds.',
  },
  'consumer.assignment.interval.ms': {
    type: 'int',
    default: 1_000,
    min: 0,
    broker: 'group.consumer.assignment.interval.ms',
    minKey: 'group.consumer.min.assignment.interval.ms',
    maxKey: 'group.consumer.max.assignment.interval.ms',
    doc: 'Minimum time between two assignments of partitions in the group, in milliseconds.',
  },
} as const satisfies Readonly<Record<string, GroupKeyRow>>

export type GroupKey = keyof typeof GROUP_KEYS

export function isGroupKey(key: string): key is GroupKey {
  return Object.hasOwn(GROUP_KEYS, key)
}

/**
 * The value that counts for a group with these settings. If the bounds have changed since a value was set, the
 * nearest allowed value counts.
 */
export function groupSetting(
  config: Config,
  settings: ReadonlyMap<string, string> | undefined,
  key: GroupKey,
): number {
  const row: GroupKeyRow = GROUP_KEYS[key]
  const own = settings?.get(key)
  if (own === undefined || problemOf(row, own) !== undefined) return config.get(row.broker) as number
  const [min, max] = bounds(config, row)
  return Math.min(Math.max(Number(own.trim()), min), max)
}

function bounds(config: Config, { minKey, maxKey }: GroupKeyRow): readonly [number, number] {
  return [config.get(minKey) as number, config.get(maxKey) as number]
}

/** Throws INVALID_CONFIG for unknown settings, values out of bounds, and settings that contradict each other. */
export function checkGroupSettings(config: Config, settings: ReadonlyMap<string, string>): void {
  for (const [key, text] of settings) {
    if (!isGroupKey(key)) {
      const near = nearestKey(key, Object.keys(GROUP_KEYS))
      const hint = near === undefined ? '' : `; is ${near} meant?`
      throw new KafkaError('INVALID_CONFIG', `${key} is not a setting of groups${hint}`)
    }
    const row: GroupKeyRow = GROUP_KEYS[key]
    const problem = problemOf(row, text)
    if (problem !== undefined) throw new KafkaError('INVALID_CONFIG', `${key}=${text}: ${problem}`)
    const [min, max] = bounds(config, row)
    const value = Number(text.trim())
    if (value < min || value > max) {
      throw new KafkaError(
        'INVALID_CONFIG',
        `${key}=${text}: must be from ${min} (${row.minKey}) to ${max} (${row.maxKey})`,
      )
    }
  }
  const session = groupSetting(config, settings, 'consumer.session.timeout.ms')
  const heartbeat = groupSetting(config, settings, 'consumer.heartbeat.interval.ms')
  if (session > heartbeat) return
  throw new KafkaError(
    'INVALID_CONFIG',
    `consumer.session.timeout.ms=${session} must be more than consumer.heartbeat.interval.ms=${heartbeat}, or members would time out between two heartbeats`,
  )
}
