/** What ShareFetch and ShareAcknowledge have in common: a member, its acknowledgements, and one outcome for each partition. */
import type { ShareAcknowledge } from '../../../common/protocol/apis/share-acknowledge.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { RequestOf } from '../../../common/protocol/schema.ts'
import { ACKNOWLEDGE } from '../../../common/share-groups.ts'
import { type Acknowledgement, checkAcknowledgements } from '../../coordinator/shares/acknowledgements.ts'
import type { SharePartition } from '../../coordinator/shares/share-partition.ts'
import { partitionKey } from '../../coordinator/shares/share-session.ts'
import type { AcquiredRange } from '../../coordinator/shares/share-window.ts'
import { MAX_SESSION_PARTITIONS } from '../../coordinator/shares/share-sessions.ts'
import type { RequestContext } from '../context.ts'
import { toKafkaError } from './each-partition.ts'
import { leaderEndpoints, leaderHint, type LeaderHint } from './leader-hint.ts'
import { ANSWERS_PER_TURN, visitEach } from './long-lists.ts'
import { demand } from './rights.ts'

type Request = Omit<RequestOf<typeof ShareAcknowledge>, 'isStopping'>

export interface ShareOutcome {
  readonly topicId: string
  readonly partition: number
  acknowledgeError?: KafkaError | undefined
  fetchError?: KafkaError
  delivery?: { readonly records: Buffer; readonly acquiredRecords: readonly AcquiredRange[] }
}

const MAX_MEMBER_ID_LENGTH = 36
const NO_HINT: LeaderHint = { leaderId: 0, leaderEpoch: 0 }

export function checkMemberId(memberId: string | null): asserts memberId is string {
  if (memberId?.trim() && memberId.length <= MAX_MEMBER_ID_LENGTH) return
  throw new KafkaError('INVALID_REQUEST', `the member id must have 1 to ${MAX_MEMBER_ID_LENGTH} characters`)
}

export class ShareRequest {
  readonly groupId: string
  readonly memberId: string
  /** Whether `acknowledge` takes several turns. The session must not end before them, because that releases its records. */
  readonly isLong: boolean
  readonly #acknowledged: { topicId: string; partitionIndex: number; batches: readonly Acknowledgement[] }[]
  readonly #request: Request
  readonly #context: RequestContext
  readonly #outcomes = new Map<string, ShareOutcome>()

  /** Throws if the request names no member, or the client may not read the group. */
  constructor(request: Request, context: RequestContext) {
    const { groupId, memberId } = request
    if (!groupId) throw new KafkaError('INVALID_REQUEST', "GroupId can't be empty.")
    demand(context, 'read', 'Group', groupId)
    checkMemberId(memberId)
    const named = request.topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
    if (named > MAX_SESSION_PARTITIONS)
      throw new KafkaError(
        'INVALID_REQUEST',
        `the request names ${named} partitions, and the limit is ${MAX_SESSION_PARTITIONS}`,
      )
    this.groupId = groupId
    this.memberId = memberId
    this.#acknowledged = request.topics.flatMap(({ topicId, partitions }) =>
      partitions
        .filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
        .map(({ partitionIndex, acknowledgementBatches: batches }) => ({ topicId, partitionIndex, batches })),
    )
    this.isLong = this.#acknowledged.length > ANSWERS_PER_TURN
    this.#request = request
    this.#context = context
  }

  /** The response has the partitions for which this was called. */
  outcomeOf(topicId: string, partition: number): ShareOutcome {
    const key = partitionKey(topicId, partition)
    if (!this.#outcomes.has(key)) this.#outcomes.set(key, { topicId, partition })
    return this.#outcomes.get(key)!
  }

  /** Throws unless the client may read the partition and this broker leads it. */
  shareOf(topicId: string, partition: number): SharePartition {
    const { metadata, replicas, shares } = this.#context
    const topic = metadata.image.topicNames.get(topicId)
    if (topic === undefined) throw new KafkaError('UNKNOWN_TOPIC_ID', `no topic has the id ${topicId}`)
    demand(this.#context, 'read', 'Topic', topic)
    return shares.of(this.groupId, replicas.leader(topic, partition))
  }

  /** Applies the acknowledgements before it first waits, unless `isLong`. Resolves when each partition's are stored or have failed. */
  async acknowledge(): Promise<void> {
    const writes: Promise<unknown>[] = []
    await visitEach(this.#acknowledged, ({ topicId, partitionIndex, batches }) => {
      const outcome = this.outcomeOf(topicId, partitionIndex)
      writes.push(this.#acknowledge(outcome, batches).then((error) => (outcome.acknowledgeError ??= error)))
    })
    await Promise.all(writes)
  }

  async #acknowledge(
    { topicId, partition }: ShareOutcome,
    batches: readonly Acknowledgement[],
  ): Promise<KafkaError | undefined> {
    try {
      checkAcknowledgements(batches, this.#request.isRenewAck)
      const share = this.shareOf(topicId, partition)
      share.acknowledge(this.memberId, batches)
      const onlyRenews = batches.every(({ acknowledgeTypes }) =>
        acknowledgeTypes.every((type) => type === ACKNOWLEDGE.renew),
      )
      return onlyRenews ? undefined : await share.stored()
    } catch (error) {
      return toKafkaError(error, this.#context.logger, { group: this.groupId, topicId, partition })
    }
  }

  /** The outcomes by topic, with the present leader of each partition that has moved (KIP-951). */
  respond<Fields>(fieldsOf: (outcome: ShareOutcome) => Fields) {
    const context = this.#context
    const leaderIds: number[] = []
    const hintOf = ({ topicId, partition, fetchError, acknowledgeError }: ShareOutcome): LeaderHint => {
      const [topic, error] = [context.metadata.image.topicNames.get(topicId), fetchError ?? acknowledgeError]
      const hint =
        topic === undefined || error === undefined ? undefined : leaderHint(error, topic, partition, context)
      if (hint !== undefined) leaderIds.push(hint.leaderId)
      return hint ?? NO_HINT
    }
    const responses = Array.from(
      Map.groupBy(this.#outcomes.values(), ({ topicId }) => topicId),
      ([topicId, outcomes]) => ({
        topicId,
        partitions: outcomes.map((each) => ({
          partitionIndex: each.partition,
          currentLeader: hintOf(each),
          ...fieldsOf(each),
        })),
      }),
    )
    const acquisitionLockTimeoutMs = context.shares.settingsOf(this.groupId).lockMs
    return {
      errorCode: 0,
      acquisitionLockTimeoutMs,
      responses,
      nodeEndpoints: leaderEndpoints(leaderIds, context),
    }
  }
}

export function shareRequestFailed(_request: unknown, error: KafkaError) {
  const nothing = { throttleTimeMs: 0, acquisitionLockTimeoutMs: 0, responses: [], nodeEndpoints: [] }
  return { ...nothing, errorCode: error.code, errorMessage: error.text }
}
