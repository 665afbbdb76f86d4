/**
 * DescribeShareGroupOffsets: returns the start offsets of share groups (KIP-932). v1 adds the lag (KIP-1226), for which
 * the coordinator asks the leaders where their partitions end.
 */
import type { DescribeShareGroupOffsets } from '../../common/protocol/apis/describe-share-group-offsets.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import { type RequestOf, type ResponseOf, ZERO_UUID } from '../../common/protocol/schema.ts'
import type { ShareProgress } from '../../common/protocol/share-state.ts'
import type { ShareGroup } from '../coordinator/groups/share/share-group.ts'
import { countStates, NO_PROGRESS, runsOf, STATE } from '../coordinator/shares/record-states.ts'
import type { ShareSettings } from '../coordinator/shares/share-settings.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { askLeaders, type LeaderAnswer, type Question } from './support/ask-leaders.ts'
import { answerEach, answerTopics, visitEach } from './support/long-lists.ts'
import { demand, refusal } from './support/rights.ts'

type AskedGroup = RequestOf<typeof DescribeShareGroupOffsets>['groups'][number]
type AskedTopic = NonNullable<AskedGroup['topics']>[number]
type Group = ResponseOf<typeof DescribeShareGroupOffsets>['groups'][number]
type Partition = Group['topics'][number]['partitions'][number]

/** A partition that has come since the group's last worker left. All its records are backlog. The epoch says that nothing is stored. */
const UNTOUCHED = { leaderEpoch: -1, progress: { ...NO_PROGRESS, startOffset: 0 } }

export const describeShareGroupOffsets: Handler<typeof DescribeShareGroupOffsets> = async (
  request,
  context,
) => ({
  throttleTimeMs: 0,
  groups: await answerEach(context, request.groups, (asked) =>
    context.budget
      .whileBuilding((budget) => describe(asked, { ...context, budget }))
      .catch((error: unknown) =>
        failed(asked, toKafkaError(error, context.logger, { group: asked.groupId })),
      ),
  ),
})

async function describe({ groupId, topics }: AskedGroup, context: RequestContext): Promise<Group> {
  const { access, metadata, shares } = context
  demand(context, 'describe', 'Group', groupId)
  const group = (await context.groups.sharesOf(groupId)).all.get(groupId)
  const asked = topics ?? topicsOf(group, context)
  const idOf = (name: string): string => metadata.image.topics.get(name)?.id ?? ZERO_UUID
  const begun = new Set(begunWithoutWorkers(group))
  const present = (name: string, index: number) =>
    group?.partition(idOf(name), index) ??
    (begun.has(name) && metadata.image.topics.get(name)?.partitions[index] ? UNTOUCHED : undefined)
  // The leaders count from this progress. With a later one, the lag would leave out a marker twice.
  const before = new Map<string, NonNullable<ReturnType<typeof present>>>()
  const questions: Question[] = []
  await visitEach(
    asked
      .values()
      .flatMap(({ topicName, partitions }) =>
        partitions.values().map((index) => [topicName, index] as const),
      ),
    ([name, partitionIndex]) => {
      const stored = present(name, partitionIndex)
      if (stored === undefined || stored.progress.startOffset < 0) return
      before.set(`${partitionIndex} ${name}`, stored)
      const endOffset = stored.progress.startOffset + countStates(stored.progress)
      const hasLetters = countStates(stored.progress, STATE.deadLettering) > 0
      questions.push({ name, partitionIndex, timestamp: -1, share: { groupId, endOffset, hasLetters } })
    },
  )
  const endOf = await askLeaders(questions, context)
  const settings = shares.settingsOf(groupId)
  const errors = new Map<string, KafkaError>()
  await visitEach(asked, ({ topicName }) => {
    if (!access.allows('describe', 'Topic', topicName))
      errors.set(topicName, refusal(context, 'describe', 'Topic', topicName))
  })
  const lists = asked.values().map(({ topicName, partitions }) => [topicName, partitions] as const)
  const answers = await answerTopics(context, lists, (name, partitionIndex): Partition => {
    const error = errors.get(name)
    const stored = error ? undefined : before.get(`${partitionIndex} ${name}`)
    return {
      partitionIndex,
      startOffset: -1,
      leaderEpoch: stored?.leaderEpoch ?? 0,
      errorCode: error?.code ?? 0,
      errorMessage: error?.text ?? null,
      isPaused: settings.isPaused,
      delayMs: settings.delayMs,
      ...(stored && summary(stored.progress, endOf(name, partitionIndex), settings)),
    }
  })
  const described: Group['topics'][number][] = []
  await visitEach(answers, ({ name, partitions }) =>
    described.push({ topicName: name, topicId: errors.has(name) ? ZERO_UUID : idOf(name), partitions }),
  )
  return { groupId, errorCode: 0, topics: described }
}

/** A worker gives a new partition its state at once. */
function begunWithoutWorkers(group: ShareGroup | undefined): readonly string[] {
  return group?.members.size === 0 ? group.begunTopics : []
}

/** The partitions that the group has state for, has assigned or will get, as far as the client may know them. */
function topicsOf(group: ShareGroup | undefined, { metadata, access }: RequestContext): AskedTopic[] {
  const assigned = [...(group?.members.values() ?? [])].flatMap(({ assignment }) =>
    assignment.flatMap(({ topicId, partitions }) => partitions.map((partition) => ({ topicId, partition }))),
  )
  const awaited = begunWithoutWorkers(group).flatMap((name) => {
    const topic = metadata.image.topics.get(name)
    return topic?.partitions.map(({ index }) => ({ topicId: topic.id, partition: index })) ?? []
  })
  const byTopic = Map.groupBy(
    [...(group?.partitions() ?? []), ...assigned, ...awaited],
    ({ topicId }) => topicId,
  )
  return [...byTopic].flatMap(([topicId, all]) => {
    const topicName = metadata.image.topicNames.get(topicId)
    if (topicName === undefined || !access.has('describe', 'Topic', topicName)) return []
    return {
      topicName,
      partitions: [...new Set(all.map(({ partition }) => partition))].toSorted((a, b) => a - b),
    }
  })
}

function summary(
  progress: ShareProgress,
  end: LeaderAnswer | undefined,
  { maxLocks }: ShareSettings,
): Partial<Partition> {
  const { startOffset, deadLetters, discarded, expired, deadLetterError } = progress
  const size = countStates(progress)
  const unfinished = size - countStates(progress, STATE.done)
  const unseen = end === undefined ? 0 : end.offset - end.emptyOffsets - startOffset - size
  // Busy workers fill the window too, but with records that they hold.
  const isHeldBack = unfinished >= maxLocks && 2 * countStates(progress, STATE.available) < unfinished
  return {
    startOffset,
    lag: end === undefined ? -1 : Math.max(0, unfinished + unseen),
    failedDeliveries: runsOf(progress)[0]?.deliveries ?? 0,
    isWindowFull: isHeldBack && unseen > 0,
    pendingDeadLetters: countStates(progress, STATE.deadLettering),
    deadLetterError,
    deadLetters,
    discarded,
    expired,
  }
}

function failed({ groupId }: AskedGroup, error: KafkaError): Group {
  return { groupId, topics: [], errorCode: error.code, errorMessage: error.text }
}

export const describeShareGroupOffsetsFailed: ErrorResponse<typeof DescribeShareGroupOffsets> = (
  { groups },
  error,
) => ({
  throttleTimeMs: 0,
  groups: lazyMap(groups, (asked) => failed(asked, error)),
})
