/**
 * The messages that go into a group's state machine, and the actions that come out.
 *
 * In: requests of members, timers that have fired, and the outcome of a store. Out: replies, timers and stores. A
 * reply has the `ticket` of its request; the live group knows which client waits for it.
 */
import type { ErrorName } from '../../../common/protocol/errors.ts'
import type { TopicPartitions } from './consumer/assignment.ts'
import type { GroupStateRecord } from './state-records.ts'

/** Identifies one request until it is answered. */
export type Ticket = number

/** An assignment protocol that a member supports, with the member's metadata for it (a subscription). */
export interface Protocol {
  readonly name: string
  readonly metadata: Buffer
}

/** The sender. `memberId` is "" before it has an id. `instanceId` is null unless the member is static (KIP-345). */
export interface MemberIdentity {
  readonly memberId: string
  readonly instanceId: string | null
}

export interface JoinMessage extends MemberIdentity, Subscriber {
  readonly kind: 'join'
  readonly ticket: Ticket
  readonly clientId: string
  readonly clientHost: string
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  readonly protocolType: string
  readonly protocols: readonly Protocol[]
  /** A dynamic member without an id first gets one, and has to join again with it (v4+, KIP-394). */
  readonly needsMemberIdFirst: boolean
  /** The member understands `skipAssignment` (v9+, KIP-814). */
  readonly canSkipAssignment: boolean
}

export interface SyncMessage extends MemberIdentity {
  readonly kind: 'sync'
  readonly ticket: Ticket
  readonly generationId: number
  /** This and the protocol name are null in versions without these fields. */
  readonly protocolType: string | null
  readonly protocolName: string | null
  /** From the leader only: the assignment of each member, by member id. */
  readonly assignments: ReadonlyMap<string, Buffer>
}

export interface HeartbeatMessage extends MemberIdentity {
  readonly kind: 'heartbeat'
  readonly ticket: Ticket
  readonly generationId: number
}

export interface LeaveMessage {
  readonly kind: 'leave'
  readonly ticket: Ticket
  readonly members: readonly MemberIdentity[]
}

/** Asks whether this member may commit offsets now. A commit counts as a heartbeat. */
export interface CommitMessage extends MemberIdentity {
  readonly kind: 'commit'
  readonly ticket: Ticket
  /** Negative if the sender is not a member, but an administrator or a consumer that assigns its own partitions. */
  readonly generationId: number
  /** The commit is part of a transaction. It does not count as a heartbeat, and is allowed during a rebalance. */
  readonly isTransactional: boolean
  /** The request version has member epochs instead of generations (v9+). */
  readonly knowsMemberEpochs: boolean
  /** The offsets to commit. */
  readonly offsets: readonly {
    readonly partition: number
    readonly committed: { readonly topicId: string }
  }[]
}

/** A member whose request may start a search for the topics of regular expressions. */
interface Subscriber {
  /** The search finds only topics that this member may describe. Without the function it finds none. */
  readonly mayDescribe?: TopicFilter
}

export type TopicFilter = (topic: string) => boolean

/** Consumer-protocol members (KIP-848) join, stay, change their subscription and leave with this request. */
export interface ConsumerHeartbeatMessage extends MemberIdentity, Subscriber {
  readonly kind: 'consumer-heartbeat'
  readonly ticket: Ticket
  /** 0: joins. -1: leaves. -2: a static member leaves and will return. */
  readonly memberEpoch: number
  readonly clientId: string
  readonly clientHost: string
  readonly rackId: string | null
  /** -1 means unchanged. In the next fields null means unchanged. */
  readonly rebalanceTimeoutMs: number
  readonly topicNames: readonly string[] | null
  /** "" removes the regular expression. */
  readonly topicRegex: string | null
  readonly serverAssignor: string | null
  /** The partitions that the member has now. */
  readonly owned: readonly TopicPartitions[] | null
  /** The member makes its own id (v1+, KIP-1082). */
  readonly bringsMemberId: boolean
}

/** Topics were created, deleted, or got more partitions. */
export interface TopicsChangedMessage {
  readonly kind: 'topics-changed'
  readonly created: boolean
}

/** The search for the topics of these regular expressions has ended. */
export interface RegexesResolvedMessage {
  readonly kind: 'regexes-resolved'
  /** Sorted topic names by regular expression. An invalid expression has none. */
  readonly resolved: ReadonlyMap<string, readonly string[]>
  /** The revision of the metadata that was searched. */
  readonly version: number
}

export interface TimerMessage {
  readonly kind: 'timer'
  readonly timer: string
}

/** The outcome of the store action with this number. NONE: the records can no longer be lost. */
export interface StoredMessage {
  readonly kind: 'stored'
  readonly store: number
  readonly error: ErrorName
}

/** The group has been read from the log. The sessions of its members start again. */
export interface ResumeMessage {
  readonly kind: 'resume'
  /** Set if the members have to join again, for a group that has just become a classic group. */
  readonly rebalances?: true
}

/** This broker no longer coordinates the group. Waiting members have to look for the new coordinator. */
export interface UnloadMessage {
  readonly kind: 'unload'
}

export type Request =
  | JoinMessage
  | SyncMessage
  | HeartbeatMessage
  | LeaveMessage
  | CommitMessage
  | ConsumerHeartbeatMessage
export type Message =
  | Request
  | TimerMessage
  | StoredMessage
  | TopicsChangedMessage
  | RegexesResolvedMessage
  | ResumeMessage
  | UnloadMessage

export interface JoinReply {
  readonly error: ErrorName
  readonly generationId: number
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly leader: string
  readonly skipAssignment: boolean
  readonly memberId: string
  /** For the leader only, which assigns the partitions. */
  readonly members: readonly (MemberIdentity & { readonly metadata: Buffer })[]
}

export interface SyncReply {
  readonly error: ErrorName
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly assignment: Buffer
}

export interface HeartbeatReply {
  readonly error: ErrorName
}

export interface LeaveReply {
  readonly members: readonly (MemberIdentity & { readonly error: ErrorName })[]
}

export interface ConsumerHeartbeatReply {
  readonly error: ErrorName
  readonly errorMessage: string | null
  readonly memberId: string | null
  readonly memberEpoch: number
  readonly heartbeatIntervalMs: number
  /** null: unchanged. */
  readonly assignment: readonly TopicPartitions[] | null
}

/** The reply to each kind of request. */
export interface Replies {
  join: JoinReply
  sync: SyncReply
  heartbeat: HeartbeatReply
  leave: LeaveReply
  commit: HeartbeatReply
  'consumer-heartbeat': ConsumerHeartbeatReply
}

export type Action =
  | { readonly kind: 'reply'; readonly ticket: Ticket; readonly reply: Replies[keyof Replies] }
  /** Starts a timer. Replaces the timer with the same name. */
  | { readonly kind: 'set-timer'; readonly timer: string; readonly delayMs: number }
  | { readonly kind: 'cancel-timer'; readonly timer: string }
  | { readonly kind: 'cancel-timers' }
  /** Find the topics that match these regular expressions. Report them with a `regexes-resolved` message. */
  | { readonly kind: 'resolve-regexes'; readonly regexes: readonly string[] }
  /** Append these records to the log, all or none, in the order of the actions. Report with a `stored` message. */
  | { readonly kind: 'store'; readonly store: number; readonly records: readonly GroupStateRecord[] }
