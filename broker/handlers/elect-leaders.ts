/**
 * ElectLeaders: makes the preferred replica the leader of each partition. An unclean election makes any live replica
 * the leader if no in-sync replica can lead. Any broker can do this, with the rules of the controller. The response
 * is sent when this broker's image shows the leaders.
 *
 * A request without partitions means all partitions of the cluster. The response then leaves out partitions that
 * already have the right leader.
 */
import {
  type Decision,
  decidePreferred,
  decideUnclean,
  isCurrent,
  type TopicPartition,
} from '../metadata/controller-decisions.ts'
import { findPartition } from '../metadata/find-partition.ts'
import type { BrokerRegistration, MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { lazyMap } from '../../common/protocol/lazy-list.ts'
import type { RequestOf, ResponseOf } from '../../common/protocol/schema.ts'
import { commitEach, partitionsToChange, type PartitionToChange } from './support/commit-each.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { toKafkaError } from './support/each-partition.ts'
import { answerTopics, groupEach, groupPartitions } from './support/long-lists.ts'
import { Deadline } from './support/quorum-errors.ts'
import { withoutCanary } from '../../common/canary.ts'

type Request = RequestOf<typeof ElectLeaders>
type PartitionResult = ResponseOf<
  typeof ElectLeaders
>['replicaElectionResults'][number]['partitionResult'][number]

/** Elects the first replica, if it is in sync. */
const PREFERRED = 0
/** Elects any live replica if no in-sync replica can lead. */
const UNCLEAN = 1

export const electLeaders: Handler<typeof ElectLeaders> = async (request, context) => {
  const elect = electionOf(request.electionType)
  const deadline = new Deadline(context.clock, request.timeoutMs)
  const items = await partitionsOf(request, context.metadata.image)
  await commitEach(
    { items, decide: elect, atOnce: Infinity, deadline, undrainedError: 'PREFERRED_LEADER_NOT_AVAILABLE' },
    context,
  )
  const isShown = ({ failure }: PartitionToChange<number>): boolean =>
    request.topicPartitions !== null ||
    !(failure instanceof KafkaError && failure.error === 'ELECTION_NOT_NEEDED')
  const byTopic = await groupEach(items, ({ topic }) => topic)
  const topics = await answerTopics(
    context,
    byTopic.entries().map(([topic, partitions]) => [topic, partitions.filter(isShown)] as const),
    (topic, { index, failure }): PartitionResult => {
      if (failure === undefined) return { partitionId: index, errorCode: 0 }
      const { error, code, detail } = toKafkaError(failure, context.logger, { topic, partition: index })
      return { partitionId: index, errorCode: code, errorMessage: detail ?? error }
    },
  )
  return {
    throttleTimeMs: 0,
    errorCode: 0,
    replicaElectionResults: topics.map(({ name, partitions }) => ({
      topic: name,
      partitionResult: partitions,
    })),
  }
}

/** A partition that the request repeats is elected once. */
async function partitionsOf(
  { topicPartitions }: Request,
  image: MetadataImage,
): Promise<PartitionToChange<number>[]> {
  const topics: Iterable<{ topic: string; partitions: Iterable<number> }> =
    topicPartitions ??
    withoutCanary(image)
      .topics.values()
      .map(({ name, partitions }) => ({ topic: name, partitions: partitions.keys() }))
  return partitionsToChange(
    await groupPartitions(
      topics,
      ({ topic, partitions }) => [topic, partitions],
      (index) => index,
    ),
  )
}

type Elect = (partition: TopicPartition, image: MetadataImage) => Decision

function electionOf(electionType: number): Elect {
  if (electionType === PREFERRED) return electPreferred
  if (electionType === UNCLEAN) return electUnclean
  throw new KafkaError(
    'INVALID_REQUEST',
    `there is no election of type ${electionType}: ${PREFERRED} is preferred, ${UNCLEAN} is unclean`,
  )
}

function whyNotLeading(
  broker: BrokerRegistration | undefined,
  { isr }: PartitionImage,
  preferred: number,
): string {
  if (broker === undefined) return 'is not alive'
  if (!isr.includes(preferred)) return `is not in sync, only [${isr.join(', ')}] are`
  if (broker.stalled) return 'has a disk that stalls'
  return broker.shortOfSpace ? 'is short of disk space' : 'is shutting down or has only just come back'
}

const electPreferred: Elect = (asked, image) => {
  const partition = findPartition(image, asked.topic, asked.index)
  const [preferred] = partition.replicas
  if (partition.leader === preferred) throw notNeeded(asked, partition)
  const [decision] = decidePreferred(image, [asked])
  // An election does not prove which replicas are in sync, so isrRevision stays.
  if (decision !== undefined)
    return { ...decision, next: { ...decision.next, isrRevision: partition.isrRevision } }
  const reason = whyNotLeading(image.brokers.get(preferred!), partition, preferred!)
  throw new KafkaError(
    'PREFERRED_LEADER_NOT_AVAILABLE',
    `broker ${preferred}, which ${nameOf(asked)} prefers, ${reason}`,
  )
}

const electUnclean: Elect = (asked, image) => {
  const partition = findPartition(image, asked.topic, asked.index)
  const { leader, replicas } = partition
  if (leader !== -1 && isCurrent(image.brokers.get(leader), partition)) throw notNeeded(asked, partition)
  const [decision] = decideUnclean(image, [asked])
  if (decision !== undefined && decision.next.leader !== -1) return decision
  throw new KafkaError(
    'ELIGIBLE_LEADERS_NOT_AVAILABLE',
    `none of the replicas [${replicas.join(', ')}] of ${nameOf(asked)} is alive`,
  )
}

function notNeeded(asked: TopicPartition, { leader }: PartitionImage): KafkaError {
  return new KafkaError('ELECTION_NOT_NEEDED', `broker ${leader} leads ${nameOf(asked)}`)
}

function nameOf({ topic, index }: TopicPartition): string {
  return `${topic}-${index}`
}

export const electLeadersFailed: ErrorResponse<typeof ElectLeaders> = (request, error) => ({
  throttleTimeMs: 0,
  errorCode: error.code,
  replicaElectionResults: lazyMap(request.topicPartitions ?? [], ({ topic, partitions }) => ({
    topic,
    partitionResult: lazyMap(partitions, (partitionId) => ({
      partitionId,
      errorCode: error.code,
      errorMessage: error.text,
    })),
  })),
})
