/**
 * Users with different ACLs send the requests of every API. For each operation of each resource type, one user has only
 * this operation on the type. So an API that asks for a wrong right gives some user a different answer.
 */
import { newUuid } from '../../../broker/metadata/new-uuid.ts'
import { CLUSTER_NAME, type Operation, type ResourceType } from '../../../common/protocol/acl-codes.ts'
import { AlterConfigs } from '../../../common/protocol/apis/alter-configs.ts'
import { CreateTopics } from '../../../common/protocol/apis/create-topics.ts'
import { DeleteTopics } from '../../../common/protocol/apis/delete-topics.ts'
import { DescribeProducers } from '../../../common/protocol/apis/describe-producers.ts'
import { Fetch } from '../../../common/protocol/apis/fetch.ts'
import { IncrementalAlterConfigs } from '../../../common/protocol/apis/incremental-alter-configs.ts'
import { Metadata } from '../../../common/protocol/apis/metadata.ts'
import { SyncGroup } from '../../../common/protocol/apis/sync-group.ts'
import { ZERO_UUID } from '../../../common/protocol/schema.ts'
import { type Area, ask, by, mentions, type Step, untilItShows } from '../case.ts'
import { EVERY_API, FOREIGN, namesOf, setUp, SHARED_SET_UP, subscribe } from './every-api.ts'
import { allow, createAcls, deny, describeAcls, type Rule } from './security-requests.ts'

type Rules = (user: string) => Rule[]

const OWNED = ['Topic', 'Group', 'TransactionalId'] as const

function ownsAll(user: string, types: readonly ResourceType[] = OWNED): Rule[] {
  return types.map((type) => allow(user, 'all', type, `${user}.*`))
}

/** Users who have one operation or none on their resources of this type, and all operations on their other resources. */
function limitedOn(type: ResourceType, operations: readonly Operation[]): Record<string, Rules> {
  const others: Rules = (user) =>
    ownsAll(
      user,
      OWNED.filter((each) => each !== type),
    )
  const users = operations.map((operation): [string, Rules] => [
    `${type}-${operation}`,
    (user) => [...others(user), allow(user, operation, type, `${user}.*`)],
  ])
  return { [`${type}-none`]: others, ...Object.fromEntries(users) }
}

/** Users who have one operation, and nothing else. */
function onlyOn(type: ResourceType, name: string, operations: readonly Operation[]): Record<string, Rules> {
  return Object.fromEntries(
    operations.map((operation) => [
      `${type}-${operation}`,
      (user: string) => [allow(user, operation, type, name)],
    ]),
  )
}

const SETTINGS = ['describeConfigs', 'alterConfigs'] as const

const RULES: Readonly<Record<string, Rules>> = {
  nobody: () => [],
  prefixed: ownsAll,
  literal: (user) => [
    allow(user, 'all', 'Topic', namesOf(user).topic),
    allow(user, 'all', 'Group', namesOf(user).group),
    allow(user, 'all', 'TransactionalId', namesOf(user).transaction),
  ],
  denied: (user) =>
    OWNED.flatMap((type) => [allow(user, 'all', type, '*'), deny(user, 'all', type, `${user}.*`)]),
  blind: (user) => [...ownsAll(user), ...OWNED.map((type) => deny(user, 'describe', type, '*'))],
  elsewhere: (user) => ownsAll(user).map((rule) => ({ ...rule, host: '192.0.2.1' })),
  creator: (user) => [
    allow(user, 'create', 'Cluster', CLUSTER_NAME),
    { ...allow(user, 'describe', 'Topic', `${user}.*`), host: '127.0.0.1' },
  ],
  ...limitedOn('Topic', ['read', 'write', 'create', 'delete', 'alter', 'describe', ...SETTINGS]),
  ...limitedOn('Group', ['read', 'delete', 'describe', ...SETTINGS]),
  ...limitedOn('TransactionalId', ['write', 'describe']),
  ...onlyOn('Cluster', CLUSTER_NAME, [
    'create',
    'delete',
    'alter',
    'describe',
    'clusterAction',
    'idempotentWrite',
    ...SETTINGS,
  ]),
  ...onlyOn('User', 'User:*', ['createTokens', 'describeTokens']),
  ...onlyOn('DelegationToken', '*', ['describe']),
}

export const USERS = Object.keys(RULES)

function everyApi(user: string): Step[] {
  const names = namesOf(user)
  const requests = Object.values(EVERY_API).flatMap((row) => row.requests(names))
  return [...setUp(names), ...requests.map((step) => by(user, step))]
}

const { topic } = namesOf('nobody')
const timeoutMs = 30_000
const newTopic = { name: topic, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
const setting = (value: string | null) => ({
  resourceType: 2,
  resourceName: topic,
  configs: [{ name: 'retention.ms', configOperation: 0, value }],
})
const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }]
const noWait = { maxWaitMs: 0, minBytes: 1 }

export const rights: Area = {
  name: 'rights',
  topics: Object.fromEntries(
    [FOREIGN, ...USERS.map(namesOf).flatMap(({ topic, spare }) => [topic, spare])].map((name) => [name, {}]),
  ),
  prepare: [
    createAcls(USERS.flatMap((user) => RULES[user]!(user))),
    untilItShows(USERS.at(-1)!, describeAcls({})),
    ...SHARED_SET_UP,
  ],
  cases: {
    'wrong requests of a user without rights': [
      ask(CreateTopics, 7, { topics: [newTopic, newTopic, { ...newTopic, name: 'no name' }] }),
      ask(DeleteTopics, 5, { topicNames: [topic, topic], timeoutMs }),
      ask(IncrementalAlterConfigs, 1, { resources: [setting('1'), setting('2')], validateOnly: false }),
      ask(IncrementalAlterConfigs, 1, { resources: [setting(null)], validateOnly: false }),
      ask(AlterConfigs, 2, { resources: [setting(null)], validateOnly: false }),
      ask(Metadata, 12, { topics: [{ name: 'no name' }, { name: '__consumer_offsets' }] }),
      ask(DescribeProducers, 0, { topics: [{ name: 'no name', partitionIndexes: [0] }] }),
      ask(SyncGroup, 5, { groupId: 'any', memberId: '', generationId: 1, assignments: [] }),
      ask(Fetch, 16, { ...noWait, topics: [{ topicId: newUuid(), partitions }] }),
      subscribe('', { subscribedTopicNames: [] }),
    ].map((step) => by('nobody', step)),
    'deleting one topic by name and by id': ['nobody', 'Topic-describe'].map((user) =>
      by(
        user,
        ask(DeleteTopics, 6, (scene) => ({
          topics: [
            { name: namesOf(user).topic, topicId: ZERO_UUID },
            { topicId: scene.topicId(namesOf(user).topic) },
          ],
          timeoutMs,
        })),
      ),
    ),
    'a new topic whose settings its creator may not see': by(
      'Cluster-create',
      ask(CreateTopics, 7, { topics: [{ ...newTopic, name: 'unseen' }] }),
    ),
    'a fetch session with a forbidden topic': [
      ask(Fetch, 12, { ...noWait, sessionEpoch: 0, topics: [{ topic, partitions }] }),
      ask(Fetch, 12, ({ sessionId }) => ({ ...noWait, sessionId, sessionEpoch: 1, topics: [] })),
    ].map((step) => by('nobody', step)),
    'a regular expression finds only permitted topics': by(
      'prefixed',
      mentions(
        ['prefixed.topic', FOREIGN],
        untilItShows(
          'prefixed.topic',
          subscribe('prefixed.regex', { subscribedTopicRegex: `prefixed.topic|${FOREIGN}` }),
        ),
      ),
    ),
    ...Object.fromEntries(USERS.map((user) => [`every API for the user ${user}`, everyApi(user)])),
  },
}
