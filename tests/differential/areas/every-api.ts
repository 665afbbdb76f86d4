/**
 * Requests of every served API, and what a user without rights gets for them. Each user has topics, groups and a
 * transaction whose names begin with the user's name. With enough rights, the requests really change these resources.
 */
import { RESOURCE } from '../../../broker/handlers/support/config-resources.ts'
import { AddPartitionsToTxn } from '../../../common/protocol/apis/add-partitions-to-txn.ts'
import { AlterClientQuotas } from '../../../common/protocol/apis/alter-client-quotas.ts'
import { AlterConfigs } from '../../../common/protocol/apis/alter-configs.ts'
import { AlterPartitionReassignments } from '../../../common/protocol/apis/alter-partition-reassignments.ts'
import { AlterReplicaLogDirs } from '../../../common/protocol/apis/alter-replica-log-dirs.ts'
import { ApiVersions } from '../../../common/protocol/apis/api-versions.ts'
import { ConsumerGroupDescribe } from '../../../common/protocol/apis/consumer-group-describe.ts'
import { ConsumerGroupHeartbeat } from '../../../common/protocol/apis/consumer-group-heartbeat.ts'
import { CreatePartitions } from '../../../common/protocol/apis/create-partitions.ts'
import { CreateTopics } from '../../../common/protocol/apis/create-topics.ts'
import { DeleteGroups } from '../../../common/protocol/apis/delete-groups.ts'
import { DeleteRecords } from '../../../common/protocol/apis/delete-records.ts'
import { DeleteTopics } from '../../../common/protocol/apis/delete-topics.ts'
import { DescribeClientQuotas } from '../../../common/protocol/apis/describe-client-quotas.ts'
import { DescribeCluster } from '../../../common/protocol/apis/describe-cluster.ts'
import { DescribeConfigs } from '../../../common/protocol/apis/describe-configs.ts'
import { DescribeGroups } from '../../../common/protocol/apis/describe-groups.ts'
import { DescribeLogDirs } from '../../../common/protocol/apis/describe-log-dirs.ts'
import { DescribeQuorum } from '../../../common/protocol/apis/describe-quorum.ts'
import { DescribeTopicPartitions } from '../../../common/protocol/apis/describe-topic-partitions.ts'
import { ElectLeaders } from '../../../common/protocol/apis/elect-leaders.ts'
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { FindCoordinator } from '../../../common/protocol/apis/find-coordinator.ts'
import { Heartbeat } from '../../../common/protocol/apis/heartbeat.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { LeaveGroup } from '../../../common/protocol/apis/leave-group.ts'
import { ListConfigResources } from '../../../common/protocol/apis/list-config-resources.ts'
import { ListGroups } from '../../../common/protocol/apis/list-groups.ts'
import { ListPartitionReassignments } from '../../../common/protocol/apis/list-partition-reassignments.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { OffsetCommit } from '../../../common/protocol/apis/offset-commit.ts'
import { OffsetDelete } from '../../../common/protocol/apis/offset-delete.ts'
import { OffsetFetch } from '../../../common/protocol/apis/offset-fetch.ts'
import { OffsetForLeaderEpoch } from '../../../common/protocol/apis/offset-for-leader-epoch.ts'
import { Produce } from '../../../common/protocol/apis/produce.ts'
import { SaslAuthenticate } from '../../../common/protocol/apis/sasl-authenticate.ts'
import { SaslHandshake } from '../../../common/protocol/apis/sasl-handshake.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { UpdateFeatures } from '../../../common/protocol/apis/update-features.ts'
import type { ErrorName } from '../../../common/protocol/errors.ts'
import { ZERO_UUID } from '../../../common/protocol/schema.ts'
import { batchOfTexts } from '../../support/records.ts'
import { ask, by, eventually, mentions, type Step, untilItShows } from '../case.ts'
import { ADMIN } from '../logins.ts'
import type { Scene } from '../scene.ts'
import * as groups from './group-requests.ts'
import * as security from './security-requests.ts'
import * as shares from './share-requests.ts'
import * as transactions from './transaction-requests.ts'

/** A topic that no user owns. */
export const FOREIGN = 'foreign'
/** Owns a delegation token, and never logs in. */
const TOKEN_OWNER = 'token-owner'

export function namesOf(user: string) {
  return {
    topic: `${user}.topic`,
    /** The requests delete this topic by its id, and `topic` by its name. */
    spare: `${user}.spare`,
    absent: `${user}.absent`,
    created: `${user}.created`,
    automatic: `${user}.automatic`,
    /** Has offsets and no members. */
    group: `${user}.group`,
    /** Has a member of the consumer protocol. */
    consumers: `${user}.consumers`,
    /** A share group without members. */
    queue: `${user}.queue`,
    joined: `${user}.joined`,
    transaction: `${user}.transaction`,
    /** Another user, whose ACLs, credentials and quotas the requests change. */
    colleague: `${user}.colleague`,
  }
}

export type Names = ReturnType<typeof namesOf>

/** Requests of a super user, once for all users. */
export const SHARED_SET_UP: readonly Step[] = [
  groups.find('any'),
  groups.find('any', 1),
  // The scene does not remember the producer id 0.
  transactions.init(null),
  by(ADMIN, security.createToken(TOKEN_OWNER)),
  by(ADMIN, untilItShows(TOKEN_OWNER, security.describeTokens([TOKEN_OWNER]))),
]

/** Requests of a super user that create the groups and the transaction of one user. The topics must exist. */
export function setUp({ topic, group, consumers, queue, transaction }: Names): Step[] {
  return [
    produce([topic], 12),
    groups.commit(group, topic),
    groups.commit(group, FOREIGN),
    subscribe(consumers, { subscribedTopicNames: [topic] }),
    eventually(shares.reset(queue, [topic], 1)),
    transactions.init(transaction, { transactionTimeoutMs: 900_000 }),
    transactions.add(transaction, { topic }),
  ]
}

export function subscribe(
  groupId: string,
  subscription: { subscribedTopicNames: string[] } | { subscribedTopicRegex: string },
): Step {
  const member = {
    groupId,
    memberId: 'member',
    memberEpoch: 0,
    rebalanceTimeoutMs: 60_000,
    topicPartitions: [],
  }
  return eventually(ask(ConsumerGroupHeartbeat, 1, { ...member, ...subscription }))
}

/** A topic in a request. The version decides whether the name or the id is sent. */
function named(name: string, scene: Scene) {
  return { name, topic: name, topicId: name.endsWith('.absent') ? ZERO_UUID : scene.topicId(name) }
}

export function produce(topics: readonly string[], version: number): Step {
  const partitionData = [{ index: 0, records: batchOfTexts(['x'], { timestamp: transactions.T0 }) }]
  return ask(Produce, version, (scene) => ({
    acks: -1,
    timeoutMs: 30_000,
    topicData: topics.map((name) => ({ ...named(name, scene), partitionData })),
  }))
}

function fetch(topics: readonly string[], version: number, replicaId = -1): Step {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }]
  return ask(Fetch, version, (scene) => ({
    replicaId,
    maxWaitMs: 0,
    minBytes: 1,
    topics: topics.map((name) => ({ ...named(name, scene), partitions })),
  }))
}

function metadata(names: readonly string[] | null, allowAutoTopicCreation = false): Step {
  return ask(Metadata, 10, {
    topics: names?.map((name) => ({ name })) ?? null,
    allowAutoTopicCreation,
    includeClusterAuthorizedOperations: true,
    includeTopicAuthorizedOperations: true,
  })
}

function commit(groupId: string, topics: readonly string[], version: number): Step {
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: '' }]
  return ask(OffsetCommit, version, (scene) => ({
    groupId,
    memberId: '',
    topics: topics.map((name) => ({ ...named(name, scene), partitions })),
  }))
}

function committed(groupId: string, names: readonly string[] | null, version: number): Step {
  return ask(OffsetFetch, version, (scene) => {
    const topics = names?.map((name) => ({ ...named(name, scene), partitionIndexes: [0] })) ?? null
    return version < 8 ? { groupId, topics } : { groups: [{ groupId, topics }] }
  })
}

/** One setting of each kind of resource, in the form of all three requests for settings. */
function settings({ topic, absent, group }: Names) {
  const resource = (resourceType: number, resourceName: string, name: string, value: string) => ({
    resourceType,
    resourceName,
    configurationKeys: [name],
    configs: [{ name, value, configOperation: 0 }],
  })
  return [
    resource(RESOURCE.topic, topic, 'max.message.bytes', '50000'),
    resource(RESOURCE.topic, absent, 'max.message.bytes', '50000'),
    resource(RESOURCE.group, group, 'consumer.session.timeout.ms', '50000'),
    resource(RESOURCE.broker, '1', 'log.cleaner.backoff.ms', '50000'),
  ]
}

/** One request names a topic of the user, a foreign one, and one that does not exist. */
const three = ({ topic, absent }: Names): string[] => [topic, FOREIGN, absent]
const stranger = { memberId: 'stranger', generationId: 1 }
const timeoutMs = 30_000

const TOPIC = 'TOPIC_AUTHORIZATION_FAILED'
const GROUP = 'GROUP_AUTHORIZATION_FAILED'
const CLUSTER = 'CLUSTER_AUTHORIZATION_FAILED'
const TRANSACTION = 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'

export interface Row {
  /** All errors that a user without rights gets. Lists have no error: they leave out what is forbidden. */
  readonly refusals: readonly ErrorName[]
  readonly requests: (names: Names) => readonly Step[]
}

function row(refusals: readonly ErrorName[], requests: (names: Names) => Step | readonly Step[]): Row {
  return { refusals, requests: (names) => [requests(names)].flat() }
}

/** The APIs that change nothing. */
export const READING: Readonly<Record<string, Row>> = {
  ApiVersions: row([], () => mentions([], ask(ApiVersions, 0, {}))),
  Metadata: row([TOPIC], (n) => [
    metadata(three(n)),
    mentions(three(n), metadata(null)),
    ask(Metadata, 12, (scene) => ({ topics: [{ name: null, topicId: scene.topicId(n.topic) }] })),
  ]),
  DescribeTopicPartitions: row([TOPIC], (n) => [
    ask(DescribeTopicPartitions, 0, { topics: three(n).map((name) => ({ name })) }),
    mentions(three(n), ask(DescribeTopicPartitions, 0, { topics: [] })),
  ]),
  DescribeCluster: row([], () => ask(DescribeCluster, 1, { includeClusterAuthorizedOperations: true })),
  Fetch: row([TOPIC], (n) => [fetch(three(n), 12), fetch([n.topic], 16), fetch(three(n), 11, 7)]),
  ListOffsets: row([TOPIC], (n) => three(n).map((name) => transactions.latest(name, 0))),
  OffsetForLeaderEpoch: row([TOPIC], (n) =>
    ask(OffsetForLeaderEpoch, 4, {
      topics: three(n).map((topic) => ({ topic, partitions: [{ partition: 0, leaderEpoch: 0 }] })),
    }),
  ),
  DescribeProducers: row([TOPIC], (n) => three(n).map(transactions.producersOf)),
  DescribeConfigs: row([TOPIC, GROUP, CLUSTER], (n) => ask(DescribeConfigs, 4, { resources: settings(n) })),
  ListConfigResources: row([CLUSTER], (n) =>
    mentions(three(n), ask(ListConfigResources, 1, { resourceTypes: [RESOURCE.topic] })),
  ),
  FindCoordinator: row([GROUP, TRANSACTION], (n) => [
    groups.find(n.group),
    ask(FindCoordinator, 4, { keyType: 1, coordinatorKeys: [n.transaction, FOREIGN] }),
  ]),
  ListGroups: row([], (n) => mentions([n.group, n.joined], ask(ListGroups, 5, {}))),
  DescribeGroups: row([GROUP], (n) =>
    ask(DescribeGroups, 5, { groups: [n.group, n.absent], includeAuthorizedOperations: true }),
  ),
  ConsumerGroupDescribe: row([GROUP], (n) =>
    ask(ConsumerGroupDescribe, 1, { groupIds: [n.consumers, n.absent], includeAuthorizedOperations: true }),
  ),
  ShareGroupDescribe: row([GROUP], (n) => shares.describe([n.queue, n.absent], true)),
  DescribeShareGroupOffsets: row([GROUP], (n) => [
    shares.offsets(n.queue, three(n)),
    shares.offsets(n.queue, null),
  ]),
  OffsetFetch: row([GROUP], (n) => [
    ...[1, 7, 9].map((version) => committed(n.group, three(n), version)),
    committed(n.group, [n.topic, FOREIGN], 10),
    committed(n.group, null, 9),
  ]),
  ListTransactions: row([], (n) => mentions([n.transaction], transactions.list())),
  DescribeTransactions: row([TRANSACTION], (n) => transactions.describe([n.transaction, n.absent])),
  DescribeLogDirs: row([CLUSTER], (n) => mentions([n.topic], ask(DescribeLogDirs, 4, { topics: null }))),
  ListPartitionReassignments: row([CLUSTER], (n) =>
    ask(ListPartitionReassignments, 0, { topics: [{ name: n.topic, partitionIndexes: [0] }] }),
  ),
  DescribeQuorum: row([CLUSTER], () =>
    mentions(
      ['currentVoters'],
      ask(DescribeQuorum, 2, {
        topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
      }),
    ),
  ),
  DescribeClientQuotas: row([CLUSTER], (n) =>
    ask(DescribeClientQuotas, 1, {
      components: [{ entityType: 'user', matchType: 0, match: n.colleague }],
      strict: true,
    }),
  ),
  DescribeAcls: row([CLUSTER], (n) => security.describeAcls({ principalFilter: `User:${n.colleague}` })),
  DescribeUserScramCredentials: row([CLUSTER], (n) => security.describeCredentials([n.colleague])),
  DescribeDelegationToken: row([], (n) =>
    mentions([TOKEN_OWNER, n.colleague], security.describeTokens(null)),
  ),
}

/** All other APIs. No answer depends on how soon a broker learns of an earlier change of the metadata. */
const CHANGING: Readonly<Record<string, Row>> = {
  'Metadata that creates a topic': row([TOPIC], (n) => eventually(metadata([n.automatic], true))),
  Produce: row([TOPIC, TRANSACTION], (n) => [
    produce(three(n), 12),
    produce([n.topic], 13),
    transactions.write(n.transaction, { topic: n.topic }),
  ]),
  OffsetCommit: row([GROUP], (n) => [commit(n.group, three(n), 9), commit(n.group, [n.topic, FOREIGN], 10)]),
  OffsetDelete: row([GROUP], (n) =>
    ask(OffsetDelete, 0, {
      groupId: n.group,
      topics: three(n).map((name) => ({ name, partitions: [{ partitionIndex: 0 }] })),
    }),
  ),
  JoinGroup: row([GROUP], (n) => [
    groups.join(n.joined, {}, 3),
    groups.join(n.joined, { memberId: 'stranger' }, 5),
  ]),
  SyncGroup: row([GROUP], (n) => ask(SyncGroup, 4, { groupId: n.joined, ...stranger, assignments: [] })),
  Heartbeat: row([GROUP], (n) => ask(Heartbeat, 4, { groupId: n.joined, ...stranger })),
  ConsumerGroupHeartbeat: row([GROUP], (n) => [
    subscribe(n.consumers, { subscribedTopicNames: [n.topic] }),
    subscribe(n.consumers, { subscribedTopicNames: three(n) }),
  ]),
  ShareFetch: row([GROUP], (n) =>
    [FOREIGN, n.topic].map((topic) =>
      mentions([], shares.fetch({ groupId: n.queue, topic }, 0, [], { maxWaitMs: 0 })),
    ),
  ),
  ShareAcknowledge: row([GROUP], (n) =>
    shares.acknowledge({ groupId: n.queue, topic: FOREIGN }, -1, [[0, 0, 1]]),
  ),
  AlterShareGroupOffsets: row([GROUP], (n) => shares.reset(n.queue, three(n), 1)),
  DeleteShareGroupOffsets: row([GROUP], (n) => shares.deleteOffsets(n.queue, three(n))),
  ShareGroupHeartbeat: row([GROUP], (n) =>
    [[n.absent], three(n)].map((subscribedTopicNames) =>
      mentions([], shares.beat(n.queue, 0, { subscribedTopicNames })),
    ),
  ),
  LeaveGroup: row([GROUP], (n) =>
    ask(LeaveGroup, 5, { groupId: n.consumers, members: [{ memberId: 'member' }] }),
  ),
  DeleteGroups: row([GROUP], (n) => ask(DeleteGroups, 2, { groupsNames: [n.group, n.absent] })),
  AddPartitionsToTxn: row([TRANSACTION, CLUSTER], (n) => [
    transactions.add(n.transaction, { topic: n.topic }),
    transactions.add(n.transaction, { topic: '__consumer_offsets' }),
    ask(AddPartitionsToTxn, 3, (scene) => ({
      v3AndBelowTransactionalId: n.transaction,
      v3AndBelowProducerId: scene.producerId,
      v3AndBelowProducerEpoch: scene.producerEpoch,
      v3AndBelowTopics: three(n).map((name) => ({ name, partitions: [0] })),
    })),
    transactions.verify([n.transaction], { topic: n.topic }),
  ]),
  AddOffsetsToTxn: row([TRANSACTION], (n) => transactions.addOffsets(n.transaction, n.group)),
  TxnOffsetCommit: row([TRANSACTION], (n) =>
    three(n).map((name) =>
      transactions.commitOffset(n.transaction, n.group, transactions.offsetsOf(name, 0)),
    ),
  ),
  WriteTxnMarkers: row([CLUSTER], (n) => transactions.mark({ topic: n.topic, committed: false })),
  EndTxn: row([TRANSACTION], (n) => transactions.end(n.transaction, true)),
  InitProducerId: row([TRANSACTION, CLUSTER], (n) => [
    transactions.init(n.transaction),
    transactions.init(null),
  ]),
  DeleteRecords: row([TOPIC], (n) =>
    ask(DeleteRecords, 2, {
      topics: [n.topic, n.absent].map((name) => ({ name, partitions: [{ partitionIndex: 0, offset: 1 }] })),
      timeoutMs,
    }),
  ),
  AlterConfigs: row([TOPIC, GROUP, CLUSTER], (n) =>
    ask(AlterConfigs, 2, { resources: settings(n), validateOnly: false }),
  ),
  IncrementalAlterConfigs: row([TOPIC, GROUP, CLUSTER], (n) =>
    ask(IncrementalAlterConfigs, 1, { resources: settings(n), validateOnly: false }),
  ),
  ElectLeaders: row([CLUSTER], (n) =>
    ask(ElectLeaders, 2, { topicPartitions: [{ topic: n.topic, partitions: [0] }] }),
  ),
  AlterPartitionReassignments: row([CLUSTER], (n) =>
    ask(AlterPartitionReassignments, 1, {
      topics: [{ name: n.topic, partitions: [{ partitionIndex: 0, replicas: [1] }] }],
    }),
  ),
  AlterReplicaLogDirs: row([CLUSTER], (n) =>
    ask(AlterReplicaLogDirs, 2, {
      dirs: [{ path: '/nowhere', topics: [{ name: n.topic, partitions: [0] }] }],
    }),
  ),
  UpdateFeatures: row([CLUSTER], () =>
    ask(UpdateFeatures, 2, { featureUpdates: [{ feature: 'group.version', maxVersionLevel: 1 }] }),
  ),
  AlterClientQuotas: row([CLUSTER], (n) =>
    ask(AlterClientQuotas, 1, {
      entries: [
        {
          entity: [{ entityType: 'user', entityName: n.colleague }],
          ops: [{ key: 'producer_byte_rate', value: 1000, remove: false }],
        },
      ],
      validateOnly: false,
    }),
  ),
  CreateAcls: row([CLUSTER], (n) =>
    security.createAcls([security.allow(n.colleague, 'read', 'Topic', n.topic)]),
  ),
  DeleteAcls: row([CLUSTER], (n) => security.deleteAcls({ principalFilter: `User:${n.colleague}` })),
  AlterUserScramCredentials: row([CLUSTER], (n) =>
    security.alterCredentials([security.credential(n.colleague)]),
  ),
  CreateDelegationToken: row(['DELEGATION_TOKEN_AUTHORIZATION_FAILED'], (n) =>
    security.createToken(n.colleague),
  ),
  RenewDelegationToken: row(['DELEGATION_TOKEN_OWNER_MISMATCH'], () => security.renewToken(TOKEN_OWNER)),
  ExpireDelegationToken: row(['DELEGATION_TOKEN_OWNER_MISMATCH'], () => security.expireToken(TOKEN_OWNER)),
  CreateTopics: row([TOPIC], (n) =>
    mentions(
      ['cleanup.policy'],
      ask(CreateTopics, 7, {
        topics: [n.created, n.topic].map((name) => ({
          name,
          numPartitions: 1,
          replicationFactor: 1,
          assignments: [],
          configs: [],
        })),
      }),
    ),
  ),
  CreatePartitions: row([TOPIC], (n) =>
    ask(CreatePartitions, 3, {
      topics: [n.topic, n.absent].map((name) => ({ name, count: 2, assignments: null })),
      timeoutMs,
      validateOnly: false,
    }),
  ),
  DeleteTopics: row([TOPIC], (n) => [
    ask(DeleteTopics, 6, (scene) => ({ topics: [{ topicId: scene.topicId(n.spare) }], timeoutMs })),
    ask(DeleteTopics, 6, {
      topics: [n.topic, n.absent].map((name) => ({ name, topicId: ZERO_UUID })),
      timeoutMs,
    }),
  ]),
  SaslAuthenticate: row(['ILLEGAL_SASL_STATE'], () =>
    ask(SaslAuthenticate, 2, { authBytes: Buffer.alloc(0) }),
  ),
  SaslHandshake: row(['ILLEGAL_SASL_STATE'], () => ask(SaslHandshake, 1, { mechanism: 'PLAIN' })),
}

/** Keyed by the name of the API, in the order in which the requests must be sent. */
export const EVERY_API: Readonly<Record<string, Row>> = { ...READING, ...CHANGING }
