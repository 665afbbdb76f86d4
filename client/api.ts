/** What applications get from `brokerkit/client`. After a change, run `npm run launchers`. */
export { KafkaError, type ErrorName } from '../common/protocol/errors.ts'
export type { Address } from './address.ts'
export { Cluster } from './cluster.ts'
export type {
  Broker,
  ClusterMetadata,
  ClusterOptions,
  RetryOptions,
  TopicMetadata,
  TopicPartition,
} from './cluster.ts'
export { ClosedError, TlsError } from './errors.ts'
export { ClientProperties, clusterOptionsOf } from './properties.ts'

export { Producer, producerOptionsOf } from './producer/producer.ts'
export type * from './producer/producer.ts'
export { partitionOfKey, type Partitioner, roundRobin } from './producer/partitioner.ts'

export { Consumer, consumerOptionsOf } from './consumer/consumer.ts'
export type * from './consumer/consumer.ts'
export { CommitFailedError } from './consumer/group/offsets.ts'
export { NoPositionError } from './consumer/start-offsets.ts'
export {
  type Assignor,
  cooperativeStickyAssignor,
  rangeAssignor,
  roundRobinAssignor,
} from './consumer/group/assignors.ts'

export type { PartitionResult } from './admin/leaders.ts'
export * from './admin/acls.ts'
export * from './admin/brokers.ts'
export * from './admin/config-resources.ts'
export * from './admin/configs.ts'
export * from './admin/elections.ts'
export * from './admin/features.ts'
export * from './admin/groups.ts'
export * from './admin/log-dirs.ts'
export * from './admin/offsets.ts'
export * from './admin/quorum.ts'
export * from './admin/quotas.ts'
export * from './admin/reassignments.ts'
export * from './admin/records.ts'
export * from './admin/tokens.ts'
export * from './admin/topic-changes.ts'
export * from './admin/topics.ts'
export * from './admin/transactions.ts'
export * from './admin/users.ts'
