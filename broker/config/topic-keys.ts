/**
 * Every key that a topic can override. `broker` names the keys of server.properties that give the default. The first
 * of them that is set counts. `unitMs` converts hours and minutes to milliseconds.
 */
import type { BrokerKey } from './broker-keys.ts'
import { type KeyRow, LONG_MAX, type ValueOf } from './key-row.ts'
import { KEY_FILE_NAME } from './keys/broker-encryption.ts'
import { TOPIC_TIERING_KEYS } from './keys/topic-tiering.ts'
import { TOPIC_KEYS_WITHOUT_EFFECT } from './keys/topic-without-effect.ts'
import { TOPIC_BACKUP_KEYS } from './keys/topic-backup.ts'
import { TOPIC_MIRROR_KEYS } from './keys/topic-mirror.ts'
import { TOPIC_SCHEMAS_KEYS } from './keys/topic-schemas.ts'

const HOUR_MS = 3_600_000
const WEEK_MS = 168 * HOUR_MS
const MiB = 1024 * 1024

const THROTTLED_REPLICAS = {
  matches: /^(\*|\d+:\d+)$/,
  form: '* or a list of replicas as partition:broker',
}

export interface BrokerSynonym {
  readonly key: BrokerKey
  readonly unitMs?: number
}

export interface TopicKeyRow extends KeyRow {
  readonly broker: readonly BrokerSynonym[]
}

/** Apache Kafka lacks these keys, so its tools do not expect them. */
export const OWN_TOPIC_KEYS: readonly string[] = [
  'compression.check.enable',
  'encryption.key',
  'remote.log.download.on.disable',
  ...Object.keys(TOPIC_BACKUP_KEYS),
  ...Object.keys(TOPIC_SCHEMAS_KEYS),
  ...Object.keys(TOPIC_MIRROR_KEYS),
  'errors.deadletterqueue.group.enable',
]

export const TOPIC_KEYS = {
  'cleanup.policy': {
    type: 'list',
    default: ['delete'],
    values: ['delete', 'compact'],
    broker: [{ key: 'log.cleanup.policy' }],
    doc: 'How the broker cleans up old records: "delete" deletes old records, and "compact" keeps the last record of each key.',
  },
  'compression.type': {
    type: 'string',
    default: 'producer',
    values: ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'],
    broker: [{ key: 'compression.type' }],
    doc: 'Compression codec of the records on disk. With "producer", records keep the codec that the producer chose.',
  },
  'compression.check.enable': {
    type: 'boolean',
    default: true,
    broker: [{ key: 'compression.check.enable' }],
    doc: "Whether the leader decompresses producers' batches to check their records, as Apache Kafka does. false saves CPU time, but one broken batch can then stop the consumers of its partition.",
  },
  'compression.gzip.level': {
    type: 'int',
    default: -1,
    min: 1,
    max: 9,
    orElse: -1,
    broker: [{ key: 'compression.gzip.level' }],
    doc: "Level at which the broker compresses producers' records with gzip. -1 means gzip's own default level.",
  },
  'compression.lz4.level': {
    type: 'int',
    default: 9,
    min: 1,
    max: 17,
    broker: [{ key: 'compression.lz4.level' }],
    doc: "Level at which the broker compresses producers' records with lz4.",
  },
  'compression.zstd.level': {
    type: 'int',
    default: 3,
    min: -131_072,
    max: 22,
    broker: [{ key: 'compression.zstd.level' }],
    doc: "Level at which the broker compresses producers' records with zstd.",
  },
  'delete.retention.ms': {
    type: 'long',
    default: 604_800_000,
    min: 0,
    broker: [{ key: 'log.cleaner.delete.retention.ms' }],
    doc: 'How long a compacted topic keeps the tombstone of a deleted key, in milliseconds.',
  },
  'encryption.key': {
    type: 'string',
    default: '',
    pattern: {
      matches: new RegExp(String.raw`^(|${KEY_FILE_NAME}|vault:\w[\w.-]{0,199}|aws-kms:[\w:/-]{1,2048})$`),
      form: 'NAME (letters, digits, _ and -), vault:NAME or aws-kms:KEY',
    },
    broker: [],
    doc: 'Master key under which brokers encrypt new records: NAME for a file in encryption.keys.dir, vault:NAME or aws-kms:KEY. An empty value means no encryption.',
  },
  'file.delete.delay.ms': {
    type: 'long',
    default: 60_000,
    min: 0,
    broker: [{ key: 'log.segment.delete.delay.ms' }],
    doc: 'How long the files of a deleted segment stay on disk, in milliseconds.',
  },
  'follower.replication.throttled.replicas': {
    type: 'list',
    default: [],
    pattern: THROTTLED_REPLICAS,
    broker: [],
    doc: 'Replicas that, as followers, fetch at no more than follower.replication.throttled.rate while they are not in sync.',
  },
  'leader.replication.throttled.replicas': {
    type: 'list',
    default: [],
    pattern: THROTTLED_REPLICAS,
    broker: [],
    doc: 'Replicas that, as leaders, send at no more than leader.replication.throttled.rate to followers that are not in sync.',
  },
  'flush.messages': {
    type: 'long',
    default: 1,
    min: 1,
    broker: [{ key: 'log.flush.interval.messages' }],
    doc: 'The broker syncs a partition when it has this many unsynced records. With 1, it acknowledges only records that are on disk. With more, a power cut of all machines can lose acknowledged records. 9223372036854775807 turns the sync off.',
  },
  'flush.ms': {
    type: 'long',
    default: LONG_MAX,
    min: 0,
    broker: [{ key: 'log.flush.interval.ms' }, { key: 'log.flush.scheduler.interval.ms' }],
    doc: 'The broker syncs a partition when its oldest unsynced record reaches this age, in milliseconds. It matters only if flush.messages is above 1.',
  },
  'index.interval.bytes': {
    type: 'int',
    default: 4096,
    min: 0,
    broker: [{ key: 'log.index.interval.bytes' }],
    doc: 'The broker adds an entry to the offset index after this many bytes of records.',
  },
  'max.compaction.lag.ms': {
    type: 'long',
    default: LONG_MAX,
    min: 1,
    broker: [{ key: 'log.cleaner.max.compaction.lag.ms' }],
    doc: 'Maximum time that a record of a compacted topic may stay uncompacted, in milliseconds.',
  },
  'max.message.bytes': {
    type: 'int',
    default: MiB + 12,
    min: 0,
    broker: [{ key: 'message.max.bytes' }],
    doc: "Maximum size of a producer's record batch after compression, in bytes.",
  },
  'message.timestamp.after.max.ms': {
    type: 'long',
    default: HOUR_MS,
    min: 0,
    broker: [{ key: 'log.message.timestamp.after.max.ms' }],
    doc: "Maximum time by which the timestamp of a new record can be later than the broker's clock, in milliseconds.",
  },
  'message.timestamp.before.max.ms': {
    type: 'long',
    default: LONG_MAX,
    min: 0,
    broker: [{ key: 'log.message.timestamp.before.max.ms' }],
    doc: "Maximum time by which the timestamp of a new record can be earlier than the broker's clock, in milliseconds.",
  },
  'message.timestamp.type': {
    type: 'string',
    default: 'CreateTime',
    values: ['CreateTime', 'LogAppendTime'],
    broker: [{ key: 'log.message.timestamp.type' }],
    doc: 'Whether records keep the timestamp from the producer (CreateTime) or get the time of the append (LogAppendTime).',
  },
  'min.cleanable.dirty.ratio': {
    type: 'double',
    default: 0.5,
    min: 0,
    max: 1,
    broker: [{ key: 'log.cleaner.min.cleanable.ratio' }],
    doc: 'Uncompacted share of a log, from 0 to 1, above which the broker compacts the log.',
  },
  'min.compaction.lag.ms': {
    type: 'long',
    default: 0,
    min: 0,
    broker: [{ key: 'log.cleaner.min.compaction.lag.ms' }],
    doc: 'Minimum time that a record of a compacted topic stays uncompacted, in milliseconds.',
  },
  'min.insync.replicas': {
    type: 'int',
    default: 2,
    min: 1,
    broker: [{ key: 'min.insync.replicas' }],
    doc: 'Minimum number of in-sync replicas that a partition needs to accept records with acks=all. A partition with fewer replicas needs all of them.',
  },
  'retention.bytes': {
    type: 'long',
    default: -1,
    broker: [{ key: 'log.retention.bytes' }],
    doc: 'The broker deletes the oldest segments of a partition when the partition is larger than this size, in bytes. -1 means no limit.',
  },
  'retention.ms': {
    type: 'long',
    default: WEEK_MS,
    min: -1,
    broker: [
      { key: 'log.retention.ms' },
      { key: 'log.retention.minutes', unitMs: 60_000 },
      { key: 'log.retention.hours', unitMs: HOUR_MS },
    ],
    doc: 'How long the broker keeps records, in milliseconds. -1 keeps records forever.',
  },
  'segment.bytes': {
    type: 'int',
    default: 1024 * MiB,
    min: MiB,
    broker: [{ key: 'log.segment.bytes' }],
    doc: 'Maximum size of a segment file, in bytes. The broker starts a new segment when the active segment is full.',
  },
  'segment.index.bytes': {
    type: 'int',
    default: 10 * MiB,
    min: 4,
    broker: [{ key: 'log.index.size.max.bytes' }],
    doc: 'Maximum size of an index file, in bytes.',
  },
  'segment.jitter.ms': {
    type: 'long',
    default: 0,
    min: 0,
    broker: [{ key: 'log.roll.jitter.ms' }, { key: 'log.roll.jitter.hours', unitMs: HOUR_MS }],
    doc: 'Maximum random time that the broker subtracts from segment.ms, in milliseconds. This prevents all segments from rolling at once.',
  },
  'segment.ms': {
    type: 'long',
    default: WEEK_MS,
    min: 1,
    broker: [{ key: 'log.roll.ms' }, { key: 'log.roll.hours', unitMs: HOUR_MS }],
    doc: 'The broker starts a new segment when the active segment reaches this age, in milliseconds.',
  },
  'unclean.leader.election.enable': {
    type: 'boolean',
    default: false,
    broker: [{ key: 'unclean.leader.election.enable' }],
    doc: 'Whether a replica that is not in sync can become leader if no other replica can. This can lose records.',
  },
  ...TOPIC_TIERING_KEYS,
  ...TOPIC_BACKUP_KEYS,
  ...TOPIC_SCHEMAS_KEYS,
  'errors.deadletterqueue.group.enable': {
    type: 'boolean',
    default: false,
    broker: [],
    doc: 'Whether share groups may write their dead letters to this topic.',
  },
  ...TOPIC_MIRROR_KEYS,
  ...TOPIC_KEYS_WITHOUT_EFFECT,
} as const satisfies Readonly<Record<string, TopicKeyRow>>

export type TopicKey = keyof typeof TOPIC_KEYS
export type TopicValue<Key extends TopicKey> = ValueOf<(typeof TOPIC_KEYS)[Key]>

export function isTopicKey(key: string): key is TopicKey {
  return Object.hasOwn(TOPIC_KEYS, key)
}
