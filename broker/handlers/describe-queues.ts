/**
 * DescribeQueues, our own API. The coordinator of a share group knows what its jobs wait for. For the dead letters, it fetches the
 * bookmarks from their coordinators, and has the leaders count the letters that those lack.
 */
import { ListOffsets } from '../../common/protocol/apis/list-offsets.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { partitionOfKey } from '../../common/protocol/java-hash.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import { CountDeadLetters, type DescribeQueues, MarkDeadLetters } from '../../common/protocol/queues.ts'
import type { ResponseOf } from '../../common/protocol/schema.ts'
import { REDRIVE_SUFFIX, TRACE_TOPIC } from '../../common/share-groups.ts'
import { groupSetting } from '../config/group-keys.ts'
import type { PartitionOfGroup } from '../coordinator/groups/share/share-group.ts'
import { runsOf, STATE } from '../coordinator/shares/record-states.ts'
import type { ErrorResponse, Handler, RequestContext } from './context.ts'
import { DONE, NO_COUNT, outcomeOf } from './dead-letters.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerEach } from './support/long-lists.ts'
import { demand } from './support/rights.ts'

type Queue = ResponseOf<typeof DescribeQueues>['queues'][number]
/** `letterTopics` has those that the group has used before too, because their letters still wait. */
type Described = Queue & { readonly letterTopics: ReadonlySet<string> }
type Place = { readonly groupId: string; readonly topic: string; readonly partition: number }

const LIST_OFFSETS_VERSION = 7
const TIMEOUT_MS = 2000

export const describeQueues: Handler<typeof DescribeQueues> = async ({ groupIds, withOffsets }, context) => {
  const queues = await answerEach(context, groupIds, (groupId) =>
    context.budget
      .whileBuilding((budget) => describe(groupId, { ...context, budget }))
      .catch((error: unknown) => failed(toKafkaError(error, context.logger, { group: groupId }))),
  )
  const asked = new Map(
    groupIds.flatMap((id, index) => (queues[index]!.errorCode ? [] : [[id, queues[index]!]])),
  )
  const places = [...asked].flatMap(([groupId, { letterTopics }]) =>
    [...letterTopics].flatMap((topic) =>
      (context.metadata.image.topics.get(topic)?.partitions ?? []).map((_, partition) => ({
        groupId,
        topic,
        partition,
      })),
    ),
  )
  const letters = Map.groupBy(await lettersAt(places, withOffsets, context), ({ groupId }) => groupId)
  const lettersOfEach = await answerEach(context, groupIds, (groupId) => letters.get(groupId) ?? [])
  return { queues: queues.map((queue, index) => ({ ...queue, letters: lettersOfEach[index]! })) }
}

async function describe(groupId: string, context: RequestContext): Promise<Described> {
  const { access, config, metadata } = context
  if (!access.has('describeConfigs', 'Group', groupId)) demand(context, 'describe', 'Group', groupId)
  const group = (await context.groups.sharesOf(groupId)).all.get(groupId)
  const own = metadata.image.groupConfigs.get(groupId)
  const delayMs = groupSetting(config, own, 'share.delivery.delay.ms')
  const started = (group?.partitions() ?? []).flatMap((stored) => {
    const topic = metadata.image.topicNames.get(stored.topicId)
    const isShown = topic !== undefined && access.has('describe', 'Topic', topic)
    return isShown && stored.value.progress.startOffset >= 0 ? { ...stored, topic } : []
  })
  const dueEnds = delayMs > 0 ? await offsetsAt(context.clock.now() - delayMs, started, context) : []
  const letterTopic = groupSetting(config, own, 'errors.deadletterqueue.topic.name') || TRACE_TOPIC
  const former = group?.partitions().flatMap(({ value }) => value.progress.letterTopics) ?? []
  const mayDismiss = access.has('read', 'Group', groupId + REDRIVE_SUFFIX)
  const isWritable = started.some(({ topic }) => access.has('write', 'Topic', topic))
  return {
    ...DONE,
    mayDismiss,
    maySend: mayDismiss && (isWritable || !group?.partitions().length),
    isPaused: groupSetting(config, own, 'share.delivery.paused'),
    delayMs,
    letterTopic,
    letterTopics: new Set([letterTopic, ...former, TRACE_TOPIC]),
    letters: [],
    jobs: await answerEach(context, started.entries(), ([index, stored]) =>
      jobsOf(stored, group!.members.size > 0, dueEnds[index] ?? -1, context.clock.now()),
    ),
  }
}

/** `dueEnd` is the first offset that a delay holds back, or -1. */
function jobsOf(
  { topic, partition, value: { progress } }: PartitionOfGroup & { readonly topic: string },
  hasWorkers: boolean,
  dueEnd: number,
  nowMs: number,
): Queue['jobs'][number] {
  let [end, finished, failures, retrying, open] = [progress.startOffset, progress.startOffset, 0, 0, 0]
  let firstOpen: number | undefined
  for (const { length, state, deliveries, waitMs } of runsOf(progress)) {
    failures += length * deliveries
    if (state === STATE.done) finished += length
    else if (state === STATE.waiting && progress.timestampMs + waitMs > nowMs) retrying += length
    else [open, firstOpen] = [open + length, firstOpen ?? end]
    end += length
  }
  // Locks are not stored. With workers, an open job is most likely running.
  const nextOffset = hasWorkers ? end : (firstOpen ?? end)
  const due = dueEnd < 0 ? -1 : open + Math.max(0, dueEnd - end)
  return { topic, partition, retrying, nextOffset, due, finished, failures }
}

/** The first offset of each partition with a timestamp after `timeMs`. It is -1 if there is none, or if the leader does not say. */
async function offsetsAt(
  timeMs: number,
  partitions: readonly Omit<Place, 'groupId'>[],
  context: RequestContext,
): Promise<number[]> {
  const found = await askEach(
    partitions,
    (one) => leaderOf(one, context),
    async (leader, led) => {
      const topics = led.map(({ topic, partition }) => ({
        name: topic,
        partitions: [{ partitionIndex: partition, timestamp: Math.max(0, timeMs + 1) }],
      }))
      const request = { replicaId: -1, isolationLevel: 0, topics }
      const response = await context.queueChannels.request(
        leader,
        ListOffsets,
        LIST_OFFSETS_VERSION,
        request,
        TIMEOUT_MS,
      )
      const offsets = new Map(
        response.topics.flatMap(({ name, partitions: all }) =>
          all.map((one) => [`${name}-${one.partitionIndex}`, one.offset]),
        ),
      )
      return led.map(({ topic, partition }) => offsets.get(`${topic}-${partition}`) ?? -1)
    },
  )
  return found.map((offset) => (offset instanceof KafkaError ? -1 : offset))
}

async function lettersAt(
  places: readonly Place[],
  withOffsets: boolean,
  context: RequestContext,
): Promise<(Place & Queue['letters'][number])[]> {
  const { queueChannels: channels, metadata } = context
  const coordinators = metadata.image.topics.get('__consumer_offsets')?.partitions ?? []
  const bookmarks = await askEach(
    places.map((place) => ({ ...place, token: '', done: null })),
    ({ groupId }) =>
      coordinators[partitionOfKey(groupId + REDRIVE_SUFFIX, coordinators.length)]?.leader ?? -1,
    async (broker, entries) =>
      (await channels.request(broker, MarkDeadLetters, 0, { entries }, TIMEOUT_MS)).results,
  )
  const read = bookmarks.map((one) => (one instanceof KafkaError ? { ...outcomeOf(one), done: [] } : one))
  const known = places.flatMap((place, index) =>
    read[index]!.errorCode === 0 ? { ...place, done: read[index]!.done, withOffsets } : [],
  )
  const counts = await askEach(
    known,
    (place) => leaderOf(place, context),
    async (broker, entries) =>
      (await channels.request(broker, CountDeadLetters, 0, { entries }, TIMEOUT_MS)).results,
  )
  let next = 0
  return places.map((place, index) => {
    const { errorCode, errorMessage } = read[index]!
    const count = errorCode === 0 ? counts[next++]! : { errorCode, errorMessage, ...NO_COUNT }
    return { ...place, ...(count instanceof KafkaError ? { ...outcomeOf(count), ...NO_COUNT } : count) }
  })
}

function leaderOf({ topic, partition }: Omit<Place, 'groupId'>, { metadata }: RequestContext): number {
  return metadata.image.topics.get(topic)?.partitions[partition]?.leader ?? -1
}

/** Sends one request to each broker. Returns an answer for each item, in their order. */
async function askEach<Item, Answer>(
  items: readonly Item[],
  brokerOf: (item: Item) => number,
  ask: (broker: number, items: Item[]) => Promise<readonly Answer[]>,
): Promise<(Answer | KafkaError)[]> {
  const answers = new Map<Item, Answer | KafkaError>()
  await Promise.all(
    Array.from(Map.groupBy(items, brokerOf), async ([broker, own]) => {
      const answered = await ask(broker, own).catch(() => [])
      const silence = new KafkaError(
        'LEADER_NOT_AVAILABLE',
        broker < 0
          ? 'A partition has no leader.'
          : `Broker ${broker} does not answer, or runs an older release.`,
      )
      own.forEach((item, index) => answers.set(item, answered[index] ?? silence))
    }),
  )
  return items.map((item) => answers.get(item)!)
}

function failed(error: KafkaError): Described {
  return {
    ...outcomeOf(error),
    isPaused: false,
    delayMs: 0,
    letterTopic: '',
    letterTopics: new Set(),
    mayDismiss: false,
    maySend: false,
    letters: [],
    jobs: [],
  }
}

export const describeQueuesFailed: ErrorResponse<typeof DescribeQueues> = ({ groupIds }, error) => ({
  queues: lazyMap(groupIds, () => failed(error)),
})
