/** A member of a share group. Its heartbeats bring the partitions to fetch from. Nothing is revoked, because others may have them too. */
import { ShareGroupHeartbeat } from '../../common/protocol/apis/share-group-heartbeat.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import type { DecodedResponse } from '../../common/protocol/schema.ts'
import { withShareAdvice } from '../admin/share-groups.ts'
import { type Background, Bell } from '../consumer/background.ts'
import { askCoordinator, isOneOf } from '../consumer/group/member.ts'
import { checked } from '../errors.ts'

type Response = DecodedResponse<typeof ShareGroupHeartbeat>

const JOINING = 0
const LEAVING = -1
/** A member that lacks partitions of a topic asks this often at first, because the coordinator may be preparing them. */
const FIRST_INTERVAL_MS = 50
const HEARTBEAT_TIMEOUT_MS = 15_000
/** If the coordinator cannot be told in this time that the member leaves, its session runs out instead. */
const LEAVE_TIMEOUT_MS = 3000

export class ShareMember {
  readonly id = Buffer.from(crypto.getRandomValues(new Uint8Array(16))).toString('base64url')
  assignment: NonNullable<Response['assignment']>['topicPartitions'] = []
  readonly #background: Background
  readonly #onAssignment: () => void
  readonly #bell = new Bell()
  #topics: readonly string[] = []
  #epoch = JOINING
  #pauseMs = FIRST_INTERVAL_MS
  #heartbeats: Promise<void> | undefined

  constructor(background: Background, onAssignment: () => void) {
    this.#background = background
    this.#onAssignment = onAssignment
    background.signal.addEventListener('abort', this.#bell.ring)
  }

  /** Joins the group, or changes the subscription. */
  join(topics: readonly string[]): void {
    if (topics === this.#topics) return
    this.#topics = topics
    this.#pauseMs = FIRST_INTERVAL_MS
    if (this.#heartbeats === undefined) this.#heartbeats = this.#run()
    else this.#bell.ring()
  }

  /** Never rejects. The member may join again. */
  async leave(): Promise<void> {
    this.#topics = []
    this.#assign([])
    this.#bell.ring()
    await this.#heartbeats
  }

  async #run(): Promise<void> {
    const { cluster, signal } = this.#background
    const isWanted = (): boolean => this.#topics.length > 0 && !signal.aborted
    do {
      for (let failures = 0; isWanted();) {
        try {
          await this.#bell.wait(await this.#heartbeat())
          failures = 0
        } catch (error) {
          this.#onFailure(error)
          await this.#background.backOff((failures += 1))
        }
      }
      if (this.#epoch !== JOINING)
        await cluster
          .retry('Leaving the group', () => this.#send(LEAVING, null), {
            timeoutMs: LEAVE_TIMEOUT_MS,
            signal,
          })
          .catch(() => {})
      this.#epoch = JOINING
    } while (isWanted())
    this.#heartbeats = undefined
  }

  /** Returns the time until the next one. It always names the topics, so each response has the assignment. */
  async #heartbeat(): Promise<number> {
    const { memberEpoch, assignment, heartbeatIntervalMs } = await this.#send(this.#epoch, this.#topics)
    this.#epoch = memberEpoch
    if (assignment !== null && this.#topics.length > 0) this.#assign(assignment.topicPartitions)
    if (this.assignment.length >= this.#topics.length) return heartbeatIntervalMs
    return (this.#pauseMs = Math.min(1.5 * this.#pauseMs, heartbeatIntervalMs))
  }

  #send(memberEpoch: number, subscribedTopicNames: readonly string[] | null): Promise<Response> {
    const groupId = this.#background.settings.groupId!
    const request = { groupId, memberId: this.id, memberEpoch, subscribedTopicNames }
    return askCoordinator(this.#background, 'group', async (connection) => {
      try {
        return checked(
          await connection.request(ShareGroupHeartbeat, request, { timeoutMs: HEARTBEAT_TIMEOUT_MS }),
        )
      } catch (error) {
        // A connection keeps the list of APIs that the broker had at its start.
        if (isOneOf(error, 'UNSUPPORTED_VERSION')) connection.close(error as KafkaError)
        throw error
      }
    })
  }

  #onFailure(error: unknown): void {
    const isUnknownGroup = isOneOf(error, 'GROUP_ID_NOT_FOUND')
    if (
      isOneOf(error, 'UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH') ||
      (isUnknownGroup && this.#epoch !== JOINING)
    ) {
      this.#epoch = JOINING
      this.#pauseMs = FIRST_INTERVAL_MS
      this.#assign([])
    } else if (isUnknownGroup) {
      const problem = `The id ${this.#background.settings.groupId} belongs to a group that is not a share group. Choose another groupId.`
      this.#background.fail(new KafkaError('GROUP_ID_NOT_FOUND', problem))
    } else this.#background.report(withShareAdvice(error))
  }

  #assign(assignment: ShareMember['assignment']): void {
    this.assignment = assignment
    this.#onAssignment()
  }
}
