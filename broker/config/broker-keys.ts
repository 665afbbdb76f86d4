/**
 * Every key of server.properties that this broker has. Names are those of Apache Kafka, and so are the defaults,
 * unless a line says why not. The rows are in `keys/`, by area. Kafka's other keys are in other-keys.ts.
 */
import type { KeyRow, ValueOf } from './key-row.ts'
import { BUCKET_KEYS } from './keys/broker-bucket.ts'
import { CLIENT_KEYS } from './keys/broker-clients.ts'
import { CONSUMER_GROUP_KEYS } from './keys/broker-consumer-groups.ts'
import { ENCRYPTION_KEYS } from './keys/broker-encryption.ts'
import { IDENTITY_KEYS } from './keys/broker-identity.ts'
import { BROKER_KEYS_WITHOUT_EFFECT } from './keys/broker-without-effect.ts'
import { LOG_KEYS } from './keys/broker-logs.ts'
import { NETWORK_KEYS } from './keys/broker-network.ts'
import { REPLICATION_KEYS } from './keys/broker-replication.ts'
import { RETENTION_KEYS } from './keys/broker-retention.ts'
import { CLUSTER_SECURITY_KEYS, LOGIN_KEYS, RIGHTS_KEYS } from './keys/broker-security.ts'
import { SHARE_GROUP_KEYS } from './keys/broker-share-groups.ts'
import { TIERING_KEYS } from './keys/broker-tiering.ts'
import { TLS_KEYS } from './keys/broker-tls.ts'
import { TOPIC_DEFAULT_KEYS } from './keys/broker-topics.ts'
import { TRANSACTION_KEYS } from './keys/broker-transactions.ts'

/** The areas, in the order of the documentation. */
export const BROKER_KEY_AREAS = {
  'The broker and its quorum': IDENTITY_KEYS,
  'Listeners and connections': NETWORK_KEYS,
  TLS: TLS_KEYS,
  Logins: LOGIN_KEYS,
  'Authorization and delegation tokens': RIGHTS_KEYS,
  'Security between brokers, and the move to TLS': CLUSTER_SECURITY_KEYS,
  'Topic keys': ENCRYPTION_KEYS,
  Topics: TOPIC_DEFAULT_KEYS,
  'Logs on disk': LOG_KEYS,
  'Retention and compaction': RETENTION_KEYS,
  'Backup in a bucket': BUCKET_KEYS,
  'Tiered storage': TIERING_KEYS,
  Replication: REPLICATION_KEYS,
  'Clients, quotas and groups': CLIENT_KEYS,
  'Groups of the consumer protocol': CONSUMER_GROUP_KEYS,
  'Share groups': SHARE_GROUP_KEYS,
  Transactions: TRANSACTION_KEYS,
  'Without effect, for topics': BROKER_KEYS_WITHOUT_EFFECT,
} as const

export const BROKER_KEYS = {
  ...IDENTITY_KEYS,
  ...NETWORK_KEYS,
  ...TLS_KEYS,
  ...LOGIN_KEYS,
  ...RIGHTS_KEYS,
  ...CLUSTER_SECURITY_KEYS,
  ...ENCRYPTION_KEYS,
  ...TOPIC_DEFAULT_KEYS,
  ...LOG_KEYS,
  ...RETENTION_KEYS,
  ...BUCKET_KEYS,
  ...TIERING_KEYS,
  ...REPLICATION_KEYS,
  ...CLIENT_KEYS,
  ...CONSUMER_GROUP_KEYS,
  ...SHARE_GROUP_KEYS,
  ...TRANSACTION_KEYS,
  ...BROKER_KEYS_WITHOUT_EFFECT,
} as const satisfies Readonly<Record<string, KeyRow>>

export type BrokerKey = keyof typeof BROKER_KEYS
export type BrokerValue<Key extends BrokerKey> = ValueOf<(typeof BROKER_KEYS)[Key]>

export function isBrokerKey(key: string): key is BrokerKey {
  return Object.hasOwn(BROKER_KEYS, key)
}
