/** What applications get from `brokerkit/client`. After a change, run `npm run generate`. */
export { ConfigError } from '../common/properties/config-error.ts'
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
export { readClientProperties } from './properties-file.ts'

export { Producer, producerOptionsOf } from './producer/producer.ts'
export type * from './producer/producer.ts'
export { partitionOfKey, type Partitioner, roundRobin } from './producer/partitioner.ts'

export { Consumer, consumerOptionsOf } from './consumer/consumer.ts'
export type * from './consumer/consumer.ts'
export { CommitFailedError } from './consumer/group/offsets.ts'
export { NoPositionError } from './consumer/start-offsets.ts'
export {
  type Assignor,
  type Share,
  type Subscriber,
  cooperativeStickyAssignor,
  rangeAssignor,
  roundRobinAssignor,
} from './consumer/group/assignors.ts'

export { Reject, ShareConsumer, shareConsumerOptionsOf } from './share/share-consumer.ts'
export type * from './share/share-consumer.ts'

export { transform, type Transformer, type TransformOptions } from './transform.ts'

export type { PartitionResult } from './admin/leaders.ts'
export type { Acl, AclFilter } from '../common/protocol/acl-codes.ts'
export { describeAcls, createAcls, deleteAcls, filterOf } from './admin/acls.ts'
export {
  describeCluster,
  describeVersions,
  brokerWithId,
  unregisterBroker,
  type ClusterDescription,
  type DescribeClusterOptions,
} from './admin/brokers.ts'
export { describeClients } from './admin/clients.ts'
export type { ClientDescription, ClientList } from '../common/client-list.ts'
export { listConfigResources } from './admin/config-resources.ts'
export {
  RESOURCE_TYPES,
  describeConfigs,
  alterConfigs,
  type ConfigResource,
  type ConfigValue,
  type ConfigEntry,
  type ConfigChange,
  type ConfigResult,
} from './admin/configs.ts'
export { electLeaders, type ElectionType } from './admin/elections.ts'
export { describeFeatures, updateFeatures, type Features, type UpdateKind } from './admin/features.ts'
export {
  listGroups,
  isConsumerGroup,
  describeGroup,
  deleteGroup,
  removeGroupMembers,
  listGroupOffsets,
  alterGroupOffsets,
  deleteGroupOffsets,
  type GroupListing,
  type GroupDescription,
  type GroupMember,
  type GroupOffset,
  type MemberToRemove,
  type MemberResult,
} from './admin/groups.ts'
export { describeLogDirs, alterReplicaLogDirs, type LogDir, type StoredReplica } from './admin/log-dirs.ts'
export {
  LATEST,
  EARLIEST,
  MAX_TIMESTAMP,
  EARLIEST_LOCAL,
  LATEST_TIERED,
  EARLIEST_PENDING_UPLOAD,
  listOffsets,
  type OffsetQuery,
  type FoundOffset,
} from './admin/offsets.ts'
export {
  describeQuorum,
  addVoter,
  removeVoter,
  type Voter,
  type QuorumMember,
  type Quorum,
} from './admin/quorum.ts'
export {
  ANY_NAME,
  describeQuotas,
  alterQuotas,
  type QuotaEntityType,
  type QuotaEntity,
  type QuotaFilter,
  type Quota,
} from './admin/quotas.ts'
export { listReassignments, alterReassignments, type Reassignment } from './admin/reassignments.ts'
export { deleteRecords, type RecordsToDelete } from './admin/records.ts'
export {
  describeShareGroup,
  listShareGroupOffsets,
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  type ShareGroupDescription,
  type ShareGroupMember,
  type ShareGroupOffset,
} from './admin/share-groups.ts'
export {
  createToken,
  describeTokens,
  renewToken,
  expireToken,
  type DelegationToken,
  type NewToken,
} from './admin/tokens.ts'
export {
  createTopics,
  createPartitions,
  deleteTopics,
  type NewTopic,
  type MorePartitions,
  type TopicResult,
} from './admin/topic-changes.ts'
export {
  listTopics,
  describeTopics,
  type TopicListing,
  type TopicDescription,
  type PartitionDescription,
} from './admin/topics.ts'
export {
  listTransactions,
  describeTransaction,
  describeProducers,
  findHangingTransactions,
  abortTransaction,
  fenceProducer,
  type TransactionListing,
  type TransactionDescription,
  type TransactionFilter,
  type ProducerState,
  type ReplicaChoice,
} from './admin/transactions.ts'
export {
  MECHANISMS,
  salted,
  describeUsers,
  alterPasswords,
  type User,
  type SaltedPassword,
  type PasswordChange,
  MAX_ITERATIONS,
  MIN_ITERATIONS,
} from './admin/users.ts'
