/**
 * Checks the offsets of OffsetCommit and TxnOffsetCommit, and converts them for the group coordinator. The valid
 * offsets are stored together, all or none. Each invalid offset has its own error.
 */
import type { OffsetToCommit } from '../../coordinator/groups/offset-store.ts'
import { type CommittedOffsets, COPIED } from '../../coordinator/groups/offsets.ts'
import { STATE_KEY } from '../../../common/mirror.ts'
import type { TopicImage } from '../../metadata/image.ts'
import { type ErrorName, errorCode } from '../../../common/protocol/errors.ts'
import type { RequestContext } from '../context.ts'

export interface AskedPartition {
  readonly partitionIndex: number
  readonly committedOffset: number
  readonly committedLeaderEpoch: number
  readonly committedMetadata: string | null
}

interface AskedTopic {
  readonly partitions: readonly AskedPartition[]
}

/** A commit of the mirror. */
interface Copy {
  readonly state: string
  readonly present: CommittedOffsets
}

export interface CheckedOffsets {
  readonly good: readonly OffsetToCommit[]
  /** An error for each partition of each topic, in the order of the request. It is NONE for a valid offset. */
  readonly errors: readonly (readonly ErrorName[])[]
}

/**
 * `nameOf` returns undefined if no topic has the requested id. `retentionMs` says how long to keep the offsets. If it
 * is negative, the broker's setting counts.
 */
export function checkOffsets<Topic extends AskedTopic>(
  topics: readonly Topic[],
  nameOf: (topic: Topic) => string | undefined,
  retentionMs: number,
  context: RequestContext,
  copy?: Copy,
): CheckedOffsets {
  const { config, clock } = context
  // Apache Kafka counts characters, although the key says bytes.
  const maxMetadata = config.get('offset.metadata.max.bytes')
  const commitTimestampMs = clock.now()
  const expireTimestampMs = retentionMs < 0 ? -1 : commitTimestampMs + retentionMs
  const good: OffsetToCommit[] = []
  const check = (asked: AskedPartition, topic: TopicImage): ErrorName => {
    const { partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata } = asked
    const metadata = committedMetadata ?? ''
    if (topic.partitions[partitionIndex] === undefined) return 'UNKNOWN_TOPIC_OR_PARTITION'
    if (metadata.length > maxMetadata) return 'OFFSET_METADATA_TOO_LARGE'
    const refusal = copy && whyNotCopied(copy, topic, partitionIndex)
    if (refusal !== undefined) return refusal
    const committed = {
      offset: committedOffset,
      leaderEpoch: committedLeaderEpoch,
      metadata,
      commitTimestampMs,
      expireTimestampMs: copy ? COPIED : expireTimestampMs,
      topicId: topic.id,
    }
    good.push({ topic: topic.name, partition: partitionIndex, committed })
    return 'NONE'
  }
  const errors = topics.map((asked) => {
    const topic = topicOf(nameOf(asked), context)
    return asked.partitions.map((partition) => (typeof topic === 'string' ? topic : check(partition, topic)))
  })
  return { good, errors }
}

function whyNotCopied({ state, present }: Copy, topic: TopicImage, index: number): ErrorName | undefined {
  if (topic.configs.get(STATE_KEY) !== state) return 'FENCED_STATE_EPOCH'
  if (present.isFromClient(topic.name, index, topic.id)) return 'POLICY_VIOLATION'
  return present.pending.has(topic.name, index) ? 'UNSTABLE_OFFSET_COMMIT' : undefined
}

function topicOf(name: string | undefined, { access, metadata }: RequestContext): TopicImage | ErrorName {
  if (name === undefined) return 'UNKNOWN_TOPIC_ID'
  if (!access.allows('read', 'Topic', name)) return 'TOPIC_AUTHORIZATION_FAILED'
  return metadata.image.topics.get(name) ?? 'UNKNOWN_TOPIC_OR_PARTITION'
}

/** The results for the partitions of a topic: their own `errors`, and `outcome` for the valid offsets. */
export function answers(
  { partitions }: AskedTopic,
  errors: readonly ErrorName[],
  outcome: ErrorName,
): { partitionIndex: number; errorCode: number }[] {
  const codeOfGood = errorCode(outcome)
  return partitions.map(({ partitionIndex }, index) => {
    const error = errors[index]!
    return { partitionIndex, errorCode: error === 'NONE' ? codeOfGood : errorCode(error) }
  })
}
