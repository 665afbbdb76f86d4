/**
 * OffsetFetch: returns how far groups have read. A partition without a commit has the offset -1 and no error.
 *
 * - v1 repeats an error of the group for each partition.
 * - v2 has such an error once, and can ask for everything (topics null).
 * - v7 can ask for stable offsets only. If a commit is pending, in a transaction or on its way to the log, the
 *   partition has the error UNSTABLE_OFFSET_COMMIT, and the client asks again (KIP-447).
 * - v8 can ask for several groups (KIP-709).
 * - v9 adds members of the consumer protocol, v10 topic ids (KIP-848).
 */
import { OFFSETS_TOPIC } from '../coordinator/group-coordinator.ts'
import type { OffsetReader } from '../coordinator/groups/consumer/commit-rules.ts'
import type { CommittedOffset, CommittedOffsets } from '../coordinator/groups/offsets.ts'
import { takenOver } from '../coordinator/successors.ts'
import type { OffsetFetch } from '../../common/protocol/apis/offset-fetch.ts'
import { type ErrorName, errorCode, KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import { type RequestOf, type ResponseOf, ZERO_UUID } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach, visitEach } from './support/long-lists.ts'
import { TooCostlyError } from './support/request-budget.ts'
import { demand } from './support/rights.ts'

const FIRST_VERSION_WITH_GROUP_ERROR = 2
const FIRST_VERSION_WITH_GROUPS = 8
const FIRST_VERSION_WITH_TOPIC_IDS = 10
/** The topics and partitions of one group are read in one turn of the event loop, so that no commit is seen in part. */
const MAX_ELEMENTS_OF_GROUP = 100_000

type Group = RequestOf<typeof OffsetFetch>['groups'][number]
type GroupAnswer = NonNullable<ResponseOf<typeof OffsetFetch>['groups']>[number]
type TopicAnswer = GroupAnswer['topics'][number] & { readonly name: string }
type PartitionAnswer = TopicAnswer['partitions'][number]

/** A topic of the request or of the group's commits. `name` is undefined if no topic has the id. */
interface AskedTopic {
  readonly name: string | undefined
  readonly topicId: string
  readonly partitionIndexes: readonly number[]
}

interface AskedGroup {
  readonly groupId: string
  /** null means everything that the group has committed. */
  readonly topics: readonly AskedTopic[] | null
  readonly requireStable: boolean
  /** The member that asks; undefined in versions that do not say it. */
  readonly reader?: OffsetReader
}

export const offsetFetch: Handler<typeof OffsetFetch> = async (request, context) => {
  const { apiVersion } = context
  const { requireStable } = request
  const lost = await lostPartitions(request, context)
  if (apiVersion >= FIRST_VERSION_WITH_GROUPS) {
    return {
      groups: await answerEach(context, request.groups, ({ groupId, topics, memberId, memberEpoch }) => {
        const reader = { memberId, memberEpoch }
        return answerGroup(
          { groupId, topics: askedTopics(topics, context), requireStable, reader },
          lost,
          context,
        )
      }),
    }
  }
  const asked = request.topics?.map((topic) => ({ ...topic, topicId: ZERO_UUID })) ?? null
  const group = { groupId: request.groupId, topics: asked, requireStable }
  // Even one group is weighed: the request may repeat a partition whose commit has long metadata.
  const [answer] = await answerEach(context, [group], (only) => answerGroup(only, lost, context))
  const { topics, errorCode: groupError } = answer!
  return { topics, errorCode: groupError ?? 0 }
}

/** The partitions of the request's groups that another broker leads by now. With an old offset, a transactional job would write its output twice. */
async function lostPartitions(
  request: RequestOf<typeof OffsetFetch>,
  context: RequestContext,
): Promise<number[]> {
  const indexes = new Set<number>()
  await visitEach<{ readonly groupId: string }>(
    context.apiVersion >= FIRST_VERSION_WITH_GROUPS ? request.groups : [request],
    ({ groupId }) => void indexes.add(context.groups.partitionOf(groupId)),
  )
  return await takenOver(context, OFFSETS_TOPIC, indexes)
}

function askedTopics(
  topics: Group['topics'],
  { apiVersion, metadata }: RequestContext,
): readonly AskedTopic[] | null {
  if (topics === null || apiVersion < FIRST_VERSION_WITH_TOPIC_IDS) return topics
  return topics.map((topic) => ({ ...topic, name: metadata.image.topicNames.get(topic.topicId) }))
}

function answerGroup(
  { groupId, topics: asked, requireStable, reader }: AskedGroup,
  lost: readonly number[],
  context: RequestContext,
): GroupAnswer & { topics: TopicAnswer[] } {
  const elements = asked?.reduce((sum, { partitionIndexes }) => sum + 1 + partitionIndexes.length, 0) ?? 0
  if (elements > MAX_ELEMENTS_OF_GROUP) {
    throw new TooCostlyError(
      `OffsetFetch may name ${MAX_ELEMENTS_OF_GROUP} topics and partitions of one group at most`,
    )
  }
  try {
    demand(context, 'describe', 'Group', groupId)
    const offsets = context.groups.offsetsOf(groupId, reader)
    if (context.replicas.wasCutOff) {
      throw new KafkaError(
        'COORDINATOR_LOAD_IN_PROGRESS',
        'this broker was cut off, and another may have newer offsets',
      )
    }
    if (lost.includes(context.groups.partitionOf(groupId)))
      throw new KafkaError('NOT_COORDINATOR', 'another broker has taken over the group')
    const topics = (asked ?? everything(offsets, context)).map((topic) =>
      answerTopic(topic, offsets, requireStable, context),
    )
    return { groupId, topics, errorCode: 0 }
  } catch (error) {
    const { error: name, code } = toKafkaError(error, context.logger, { group: groupId })
    if (context.apiVersion >= FIRST_VERSION_WITH_GROUP_ERROR) return { groupId, topics: [], errorCode: code }
    const topics = (asked ?? []).map((topic) => eachPartition(topic, () => withoutCommit(name)))
    return { groupId, topics, errorCode: code }
  }
}

/**
 * Every partition for which the group has a commit, of the topics that the client may describe. If the version names
 * topics by id, deleted topics are left out.
 */
function everything(
  offsets: CommittedOffsets,
  { apiVersion, metadata, access }: RequestContext,
): AskedTopic[] {
  return offsets
    .topics()
    .filter((name) => access.has('describe', 'Topic', name))
    .map((name) => {
      const topicId = metadata.image.topics.get(name)?.id
      const partitionIndexes = offsets
        .partitions(name)
        .filter((index) => offsets.get(name, index, topicId) !== undefined)
      return { name, topicId: topicId ?? ZERO_UUID, partitionIndexes }
    })
    .filter(({ topicId, partitionIndexes }) => {
      const canBeNamed = apiVersion < FIRST_VERSION_WITH_TOPIC_IDS || topicId !== ZERO_UUID
      return canBeNamed && partitionIndexes.length > 0
    })
}

function answerTopic(
  topic: AskedTopic,
  offsets: CommittedOffsets,
  requireStable: boolean,
  { metadata, access }: RequestContext,
): TopicAnswer {
  const { name } = topic
  if (name === undefined) return eachPartition(topic, () => withoutCommit('UNKNOWN_TOPIC_ID'))
  if (!access.allows('describe', 'Topic', name))
    return eachPartition(topic, () => withoutCommit('TOPIC_AUTHORIZATION_FAILED'))
  const topicId = metadata.image.topics.get(name)?.id
  return eachPartition(topic, (index) => {
    if (requireStable && offsets.pending.has(name, index)) return withoutCommit('UNSTABLE_OFFSET_COMMIT')
    const committed = offsets.get(name, index, topicId)
    return committed === undefined ? withoutCommit('NONE') : withCommit(committed)
  })
}

type Position = Omit<PartitionAnswer, 'partitionIndex'>

function eachPartition(topic: AskedTopic, answer: (index: number) => Position): TopicAnswer {
  const partitions = topic.partitionIndexes.map((index) => ({ partitionIndex: index, ...answer(index) }))
  return { name: topic.name ?? '', topicId: topic.topicId, partitions }
}

function withCommit({ offset, leaderEpoch, metadata }: CommittedOffset): Position {
  return { committedOffset: offset, committedLeaderEpoch: leaderEpoch, metadata, errorCode: 0 }
}

function withoutCommit(error: ErrorName): Position {
  return { committedOffset: -1, committedLeaderEpoch: -1, metadata: '', errorCode: errorCode(error) }
}

export const offsetFetchFailed: ErrorResponse<typeof OffsetFetch> = (request, error) => ({
  errorCode: error.code,
  groups: lazyMap(request.groups, ({ groupId }) => ({ groupId, topics: [], errorCode: error.code })),
  topics: lazyMap(request.topics ?? [], ({ name, partitionIndexes }) => ({
    name,
    partitions: lazyMap(partitionIndexes, (partitionIndex) => ({
      partitionIndex,
      committedOffset: -1,
      metadata: '',
      errorCode: error.code,
    })),
  })),
})
