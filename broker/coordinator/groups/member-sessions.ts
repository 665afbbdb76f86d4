/**
 * Tracks what a classic group expects from each member, and which members wait for an answer. The group expects a
 * sign of life in every session, the return of a new member that got its id first (KIP-394), and a SyncGroup request
 * in every generation.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type { JoinMessage, SyncReply } from './messages.ts'
import type { Outbox } from './outbox.ts'
import { failedJoin, failedSync, type Member, newMember, NO_ASSIGNMENT, type Roster } from './roster.ts'

/**
 * The session of a member whose first join is not answered yet. It cannot send heartbeats, so this limits how long
 * its first rebalance may take.
 */
const NEW_MEMBER_TIMEOUT_MS = 5 * 60_000
/** Followed by the id of a member, or by an id that was handed out but has not come back yet. */
const SESSION_TIMER = 'session/'
/** Runs while some members of the generation have not sent SyncGroup yet. */
export const SYNC_TIMER = 'sync'

/** The heap of an id that was handed out, with its timer. */
const PROMISE_BYTES = 500

export class MemberSessions {
  promisedBytes = 0
  readonly #roster: Roster
  readonly #out: Outbox
  /** Ids that were handed out to new members and have not come back yet. */
  readonly #promisedIds = new Set<string>()
  /** Members of this generation that have not sent SyncGroup yet. */
  readonly #unsynced = new Set<string>()

  constructor(roster: Roster, out: Outbox) {
    this.#roster = roster
    this.#out = out
  }

  /** How many new members got an id and may still return with it. */
  get promisedCount(): number {
    return this.#promisedIds.size
  }

  /** Answers a new member with its id and MEMBER_ID_REQUIRED. The member has to join again with the id. */
  promise(id: string, message: JoinMessage): void {
    this.#promisedIds.add(id)
    this.promisedBytes += PROMISE_BYTES + id.length
    this.#out.setTimer(SESSION_TIMER + id, message.sessionTimeoutMs)
    this.#out.reply(message.ticket, failedJoin(id, 'MEMBER_ID_REQUIRED'))
  }

  /**
   * Forgets an id that was handed out, because the member has returned with it or its time is up. Returns false if
   * the id was not handed out.
   */
  endPromise(id: string): boolean {
    const wasPromised = this.#promisedIds.delete(id)
    if (wasPromised) this.promisedBytes -= PROMISE_BYTES + id.length
    return wasPromised
  }

  /** Like endPromise(), but before the time is up: it also cancels the timer. */
  withdrawPromise(id: string): boolean {
    const wasPromised = this.endPromise(id)
    if (wasPromised) this.#out.cancelTimer(SESSION_TIMER + id)
    return wasPromised
  }

  /** The member id in the name of a session timer. */
  idOf(timer: string): string {
    return timer.slice(SESSION_TIMER.length)
  }

  /** Adds a new member, which waits for the end of the rebalance. */
  admit(id: string, message: JoinMessage): void {
    this.#roster.add(newMember(id, message))
    this.#out.setTimer(SESSION_TIMER + id, NEW_MEMBER_TIMEOUT_MS)
  }

  /** A member joins again. If its previous join still waits, that one is answered with REBALANCE_IN_PROGRESS. */
  update(member: Member, message: JoinMessage): void {
    if (member.joinTicket !== undefined) {
      this.#out.reply(member.joinTicket, failedJoin(member.id, 'REBALANCE_IN_PROGRESS'))
    }
    member.joinTicket = message.ticket
    this.#roster.setProtocols(member, message.protocols)
    member.sessionTimeoutMs = message.sessionTimeoutMs
    member.rebalanceTimeoutMs = message.rebalanceTimeoutMs
    member.clientId = message.clientId
    member.clientHost = message.clientHost
  }

  /** Restarts the member's session, because the member has shown that it is alive. */
  touch(member: Member): void {
    this.#out.setTimer(SESSION_TIMER + member.id, member.sessionTimeoutMs)
  }

  /**
   * Answers every member that has joined. Each of them then has to send SyncGroup within the longest rebalance
   * timeout of the group.
   */
  beginGeneration(): void {
    this.#unsynced.clear()
    for (const member of this.#roster.waitingToJoin()) {
      const ticket = member.joinTicket!
      member.joinTicket = undefined
      member.isNew = false
      this.#unsynced.add(member.id)
      this.touch(member)
      this.#out.reply(ticket, this.#roster.joined(member))
    }
    this.#out.setTimer(SYNC_TIMER, this.#roster.maxRebalanceTimeoutMs())
  }

  /** The members of this generation that have not sent SyncGroup yet. */
  unsynced(): Member[] {
    return [...this.#unsynced].map((id) => this.#roster.get(id)!)
  }

  /** The member has sent SyncGroup. */
  markSynced(member: Member): void {
    if (this.#unsynced.delete(member.id) && this.#unsynced.size === 0) this.#out.cancelTimer(SYNC_TIMER)
  }

  /** Answers the member's SyncGroup request if one waits. */
  answerSync(member: Member, reply: SyncReply): void {
    const ticket = member.syncTicket
    if (ticket === undefined) return
    member.syncTicket = undefined
    this.touch(member)
    this.#out.reply(ticket, reply)
  }

  /** Removes all assignments of this generation, and answers the waiting SyncGroup requests with an error. */
  failSyncs(error: ErrorName): void {
    for (const member of this.#roster.all()) {
      member.assignment = NO_ASSIGNMENT
      this.answerSync(member, failedSync(error))
    }
  }

  /** Removes the member from the group, and answers its waiting requests with UNKNOWN_MEMBER_ID. */
  remove(member: Member): void {
    this.dismiss(member, 'UNKNOWN_MEMBER_ID')
    this.#roster.remove(member)
    this.markSynced(member)
    this.#out.cancelTimer(SESSION_TIMER + member.id)
  }

  /** Gives a static member the member id of its new process. */
  rename(member: Member, id: string): void {
    this.#out.cancelTimer(SESSION_TIMER + member.id)
    if (this.#unsynced.delete(member.id)) this.#unsynced.add(id)
    this.#roster.rename(member, id)
  }

  /** Answers all waiting requests of a member with an error. */
  dismiss(member: Member, error: ErrorName): void {
    const { joinTicket, syncTicket } = member
    member.joinTicket = undefined
    member.syncTicket = undefined
    if (joinTicket !== undefined) this.#out.reply(joinTicket, failedJoin(member.id, error))
    if (syncTicket !== undefined) this.#out.reply(syncTicket, failedSync(error))
  }

  dismissAll(error: ErrorName): void {
    for (const member of this.#roster.all()) this.dismiss(member, error)
  }
}
