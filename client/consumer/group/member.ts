/** What the members of both group protocols have in common. A member lives from `subscribe` to `unsubscribe` or `close`. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import type { Connection } from '../../connection.ts'
import type { Background } from '../background.ts'
import type { TopicWatch } from '../topic-watch.ts'
import type { Ownership } from './ownership.ts'

/** Who commits. A producer sends it with the offsets of a transaction, so that a former member is fenced (KIP-447). */
export interface GroupMetadata {
  readonly groupId: string
  /** In the consumer protocol, the member's epoch. -1 before the first join. */
  readonly generationId: number
  readonly memberId: string
  readonly groupInstanceId: string | null
}

/** If the coordinator cannot be told in this time that a member leaves, the member's session runs out instead. */
const LEAVE_TIMEOUT_MS = 3000

export abstract class Member {
  /** It keeps its value after the member has dropped out. The values of a newcomer would pass the coordinator's fence. */
  identity: GroupMetadata
  protected readonly background: Background
  protected readonly ownership: Ownership
  protected readonly watch: TopicWatch
  #isStopped = false

  constructor(background: Background, ownership: Ownership, watch: TopicWatch) {
    this.background = background
    this.ownership = ownership
    this.watch = watch
    this.identity = outsider(background)
  }

  protected get isStopped(): boolean {
    return this.#isStopped || this.background.signal.aborted
  }

  /** Runs after each refresh of the metadata. */
  abstract onMetadata(): void

  /** The coordinator has refused a commit because of `sentAs`. Returns whether another try may succeed. */
  abstract mayCommitAgain(error: KafkaError, sentAs: GroupMetadata): boolean

  /** Leaves the group, and loses the partitions. Unless the member is stopped, it joins again at the next poll. */
  abstract leave(reason: string): Promise<void>

  /** Ends the waits of the member's loops. */
  protected abstract wake(): void

  /** The member sends no more requests, except for `leave`. */
  stop(): void {
    this.#isStopped = true
    this.wake()
  }

  protected ask<T>(lane: 'join' | 'group', use: (connection: Connection) => Promise<T>): Promise<T> {
    return askCoordinator(this.background, lane, use)
  }

  protected async tellLeaving(send: (connection: Connection) => Promise<unknown>): Promise<void> {
    const { cluster, signal } = this.background
    const options = { timeoutMs: LEAVE_TIMEOUT_MS, signal }
    await cluster.retry('Leaving the group', () => this.ask('group', send), options).catch(() => {})
  }

  /** Another consumer has taken this member's instance id. Joining again would fence that one, and so on for ever. */
  protected giveWay(): void {
    const { groupId, groupInstanceId } = this.identity
    this.stop()
    this.ownership.lose()
    this.background.end(
      new KafkaError(
        'FENCED_INSTANCE_ID',
        `Another consumer has joined group ${groupId} with group.instance.id ${groupInstanceId}. Give each consumer its own.`,
      ),
    )
  }
}

/** The identity of a consumer that is no member. */
export function outsider({ settings }: Background): GroupMetadata {
  return {
    groupId: settings.groupId!,
    generationId: -1,
    memberId: '',
    groupInstanceId: settings.groupInstanceId ?? null,
  }
}

/** Tries once. Errors that the broker does not explain get the name of the group. */
export async function askCoordinator<T>(
  background: Background,
  lane: 'join' | 'group',
  use: (connection: Connection) => Promise<T>,
): Promise<T> {
  const groupId = background.settings.groupId!
  try {
    return await background.cluster.withCoordinator('group', groupId, (address) =>
      use(background.connection(address, lane)),
    )
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    if (error.error === 'GROUP_AUTHORIZATION_FAILED')
      throw new KafkaError(error.error, `Not authorized to access group: ${groupId}`)
    if (error.detail !== undefined) throw error
    throw new KafkaError(
      error.error,
      `The coordinator of group ${groupId} answered ${error.error}.${ADVICE[error.error] ?? ''}`,
    )
  }
}

const ADVICE: Partial<Record<KafkaError['error'], string>> = {
  INCONSISTENT_GROUP_PROTOCOL:
    ' The members of a group must have an assignor in common (partition.assignment.strategy). If the id is that of a share group, use ShareConsumer or another groupId.',
  INVALID_SESSION_TIMEOUT:
    " Set session.timeout.ms between the broker's group.min.session.timeout.ms and group.max.session.timeout.ms.",
  GROUP_MAX_SIZE_REACHED: ' The group has as many members as the broker allows.',
}

export function isOneOf(error: unknown, ...names: KafkaError['error'][]): boolean {
  return error instanceof KafkaError && names.includes(error.error)
}
