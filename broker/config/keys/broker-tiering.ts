/** Keys for tiered storage. The settings of topics are in topic-tiering.ts. */
import { type KeyRow, LONG_MAX } from '../key-row.ts'

export const TIERING_KEYS = {
  'log.local.retention.bytes': {
    type: 'long',
    default: -2,
    min: -2,
    dynamic: 'cluster',
    doc: 'How much of a tiered partition stays on disk, in bytes. -2 means the value of retention.bytes.',
  },
  'log.local.retention.ms': {
    type: 'long',
    default: -2,
    min: -2,
    dynamic: 'cluster',
    doc: 'How long the records of a tiered topic stay on disk, in milliseconds. -2 means the value of retention.ms.',
  },
  'remote.fetch.max.wait.ms': {
    type: 'int',
    default: 500,
    min: 1,
    dynamic: 'cluster',
    doc: 'How long a fetch without other records waits for the bucket, in milliseconds. A longer fetch.max.wait.ms of the consumer applies instead.',
  },
  'remote.list.offsets.request.timeout.ms': {
    type: 'long',
    default: 30_000,
    min: 1,
    dynamic: 'cluster',
    doc: 'How long a search by timestamp waits for the bucket, in milliseconds. A request may name a shorter time.',
  },
  'remote.log.manager.copy.max.bytes.per.second': {
    type: 'long',
    default: LONG_MAX,
    min: 1,
    dynamic: 'cluster',
    doc: 'Average rate at which a broker may upload tiered topics. A rate below that of their producers delays the whole backup.',
  },
  'remote.log.manager.fetch.max.bytes.per.second': {
    type: 'long',
    default: LONG_MAX,
    min: 1,
    dynamic: 'cluster',
    doc: 'Average rate at which a broker may download tiered records.',
  },
} as const satisfies Readonly<Record<string, KeyRow>>
