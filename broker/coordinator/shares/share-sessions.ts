/**
 * The share sessions of one broker. A session has the partitions that a member fetches, and numbers its requests. It
 * ends with the member's last request, or with the connection that has opened it.
 */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { CLOSE_SESSION } from '../../../common/share-groups.ts'
import { partitionKey, ShareSession } from './share-session.ts'

/** In all sessions together. That is about 50 MB. */
const MAX_PARTITIONS = 250_000
/** A fetch may look at all partitions of its session in one turn of the event loop. */
export const MAX_SESSION_PARTITIONS = 2000
const MAX_EPOCH = 2 ** 31 - 1

const sessionKey = (groupId: string, memberId: string): string => `${memberId.length} ${memberId}${groupId}`

export class ShareSessions {
  readonly #maxSessions: number
  readonly #onEnd: (session: ShareSession, isLost: boolean) => void
  readonly #sessions = new Map<string, { session: ShareSession; siblings: Set<ShareSession> }>()
  readonly #byConnection = new WeakMap<AbortSignal, Set<ShareSession>>()
  #partitions = 0

  constructor(maxSessions: number, onEnd: (session: ShareSession, isLost: boolean) => void) {
    this.#maxSessions = maxSessions
    this.#onEnd = onEnd
  }

  /** Replaces the member's session, and leaves it its locks. Throws SHARE_SESSION_LIMIT_REACHED. */
  open(groupId: string, memberId: string, connection: AbortSignal): ShareSession {
    connection.throwIfAborted()
    const key = sessionKey(groupId, memberId)
    this.#remove(key)
    if (this.#sessions.size >= this.#maxSessions)
      throw new KafkaError(
        'SHARE_SESSION_LIMIT_REACHED',
        `this broker has ${this.#sessions.size} share sessions, the limit of group.share.max.share.sessions`,
      )
    const session = new ShareSession(groupId, memberId)
    this.#sessions.set(key, { session, siblings: this.#sessionsOn(connection).add(session) })
    return session
  }

  #sessionsOn(connection: AbortSignal): Set<ShareSession> {
    const present = this.#byConnection.get(connection)
    if (present !== undefined) return present
    const sessions = new Set<ShareSession>()
    this.#byConnection.set(connection, sessions)
    connection.addEventListener('abort', () => sessions.forEach((session) => this.end(session, true)), {
      once: true,
    })
    return sessions
  }

  /** The session of a later request. Throws SHARE_SESSION_NOT_FOUND or INVALID_SHARE_SESSION_EPOCH. */
  next(groupId: string, memberId: string, epoch: number): ShareSession {
    const session = this.#sessions.get(sessionKey(groupId, memberId))?.session
    if (session === undefined)
      throw new KafkaError('SHARE_SESSION_NOT_FOUND', 'this member has no share session on this broker')
    if (epoch === CLOSE_SESSION) return session
    if (epoch !== session.epoch)
      throw new KafkaError(
        'INVALID_SHARE_SESSION_EPOCH',
        `the epoch is ${epoch}, but ${session.epoch} is expected`,
      )
    session.epoch = (epoch % MAX_EPOCH) + 1
    return session
  }

  isOpen(session: ShareSession): boolean {
    return this.#sessions.get(sessionKey(session.groupId, session.memberId))?.session === session
  }

  /** Ends the session and throws SHARE_SESSION_LIMIT_REACHED if there is no room. */
  add(session: ShareSession, topicId: string, partition: number): void {
    if (session.partitions.has(partitionKey(topicId, partition))) return
    if (this.#partitions >= MAX_PARTITIONS || session.partitions.size >= MAX_SESSION_PARTITIONS) {
      this.end(session)
      throw new KafkaError(
        'SHARE_SESSION_LIMIT_REACHED',
        `a share session can have ${MAX_SESSION_PARTITIONS} partitions, and all sessions of a broker ${MAX_PARTITIONS}`,
      )
    }
    session.add(topicId, partition)
    this.#partitions += 1
  }

  forget(session: ShareSession, topicId: string, partition: number): void {
    if (session.forget(topicId, partition)) this.#partitions -= 1
  }

  /** `isLost`: the member has not closed it. */
  end(session: ShareSession, isLost = false): void {
    if (!this.isOpen(session)) return
    this.#remove(sessionKey(session.groupId, session.memberId))
    this.#onEnd(session, isLost)
  }

  #remove(key: string): void {
    const found = this.#sessions.get(key)
    if (found === undefined) return
    this.#sessions.delete(key)
    found.siblings.delete(found.session)
    this.#partitions -= found.session.partitions.size
    found.session.end()
  }
}
