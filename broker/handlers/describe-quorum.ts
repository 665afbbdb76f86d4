/**
 * DescribeQuorum: shows the controller, and how far the members of the metadata quorum are (KIP-595). v1 adds
 * timestamps (KIP-836), v2 the addresses of the members (KIP-853).
 *
 * Clients see the metadata as the only partition of `__cluster_metadata`. Its leader is the controller, and its
 * offsets are the revisions of the tree.
 */
import type { QuorumMember } from '../metadata/store.ts'
import type { DescribeQuorum } from '../../common/protocol/apis/describe-quorum.ts'
import { errorCode, KafkaError } from '../../common/protocol/errors.ts'
import type { RequestOf } from '../../common/protocol/schema.ts'
import type { ErrorResponse, Handler } from './context.ts'
import { quorumErrors } from './support/quorum-errors.ts'

const METADATA_TOPIC = '__cluster_metadata'
const ELECTED_WITHIN_MS = 2_000
const UNKNOWN = -1

export const describeQuorum: Handler<typeof DescribeQuorum> = async (request, context) => {
  if (!isForMetadata(request)) return nothingThere(request)
  const { metadata, clock, signal } = context
  await metadata.waitFor(({ controller }) => controller !== undefined, ELECTED_WITHIN_MS, signal)
  const askedMs = clock.now()
  const known = await quorumErrors(() => metadata.quorumMembers())
  const { controller, revision: ownRevision } = metadata.image
  if (controller === undefined) throw new KafkaError('NOT_CONTROLLER', 'no broker is the controller yet')
  const leaderId = controller.brokerId
  const members = withLeader(known, leaderId, ownRevision)
  const highWatermark = Math.max(ownRevision, ...members.map(({ revision }) => revision ?? UNKNOWN))
  const replicas = (of: readonly QuorumMember[]) =>
    of.map(({ id, revision = UNKNOWN, isCaughtUp }) => ({
      replicaId: id,
      // The controller has every change, even while the quorum member on its own node is down. Only the timestamps
      // show that.
      logEndOffset: id === leaderId ? highWatermark : revision,
      lastFetchTimestamp: revision === UNKNOWN ? UNKNOWN : askedMs,
      lastCaughtUpTimestamp: isCaughtUp ? askedMs : UNKNOWN,
    }))
  const partition = {
    partitionIndex: 0,
    errorCode: 0,
    leaderId,
    leaderEpoch: controller.epoch,
    highWatermark,
    currentVoters: replicas(members.filter(({ hasVote }) => hasVote)),
    observers: replicas(members.filter(({ hasVote }) => !hasVote)),
  }
  return {
    errorCode: 0,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    nodes: members.map(({ id, address }) => ({
      nodeId: id,
      listeners: address === undefined ? [] : [{ name: 'QUORUM', ...address }],
    })),
  }
}

/**
 * Adds the controller to the voters if it is not there, because clients look for the leader among the voters. The
 * quorum may run on other machines than the brokers.
 */
function withLeader(members: readonly QuorumMember[], id: number, revision: number): readonly QuorumMember[] {
  if (members.some((member) => member.hasVote && member.id === id)) return members
  return [...members, { id, address: undefined, hasVote: true, revision, isCaughtUp: true }]
}

type Request = RequestOf<typeof DescribeQuorum>

function isForMetadata({ topics }: Request): boolean {
  const [topic] = topics
  return (
    topics.length === 1 &&
    topic!.topicName === METADATA_TOPIC &&
    topic!.partitions.length === 1 &&
    topic!.partitions[0]!.partitionIndex === 0
  )
}

function nothingThere({ topics }: Request) {
  return {
    errorCode: 0,
    topics: topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION'),
        leaderId: 0,
        leaderEpoch: 0,
        highWatermark: 0,
        currentVoters: [],
        observers: [],
      })),
    })),
    nodes: [],
  }
}

export const describeQuorumFailed: ErrorResponse<typeof DescribeQuorum> = (_request, error) => ({
  errorCode: error.code,
  errorMessage: error.text,
  topics: [],
})
