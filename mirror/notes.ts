/**
 * The formats of the mirror's stored state. A note is one JSON value in the store (store.ts).
 *
 * The notes of every release must open, and the release before reads ours during an upgrade and after a rollback. So never rename a kind or a field. New kinds and new
 * optional fields are safe, and need no new version.
 */
import type { LateGroup, MirroredTopic, MirrorProblem } from '../common/mirror.ts'
import type { Acl } from '../common/protocol/acl-codes.ts'
import type { EndReport } from './commands/reports.ts'

/** Raise it only for a change that the release before would misread. A note without a version has version 1. */
export const NOTES_VERSION = 1

export interface PartitionLag {
  /** The last known high watermarks. */
  readonly sourceEnd: number
  readonly end: number
  /** This cluster has all that the source had at this time. During the first copy, it is the time of the beginning. */
  readonly completeAtMs: number
  /** The source's end offset at `completeAtMs`. Ignore `completeAtMs` after our log was truncated below this offset. */
  readonly completeEnd: number
  readonly isFirstCopy: boolean
  /** The next `completeAtMs`, and the offset that the copy must reach for it. */
  readonly goal: readonly [atMs: number, end: number]
}

export interface TopicLag extends Pick<MirroredTopic, 'name' | 'state'> {
  /** The topic's id here. */
  readonly id: string
  readonly partitions: readonly PartitionLag[]
}

/** The last measurement of all topics. It is stored, so that a fail-over knows the lag after the source is gone. */
export interface LagSnapshot {
  readonly sourceSeenAtMs: number | null
  readonly topics: readonly TopicLag[]
  /** The source's changelog topics that are not mirrored. */
  readonly leftOutChangelogs?: readonly string[] | undefined
  readonly problems: readonly MirrorProblem[]
  readonly remarks: readonly string[]
}

/** What the mirror must remember to keep a topic's configs and log start offsets in sync. */
export interface TopicNote {
  /** The topic's `mirror.source`. */
  readonly source: string
  /** The topic's id here. The note is written before the topic exists. */
  readonly id?: string | undefined
  readonly sinceMs: number
  /** The number of partitions at that time. */
  readonly partitions: number
  /** An earlier copy of the topic was deleted. */
  readonly isSecondCopy: boolean
  /** The source's `delete.retention.ms`, if it compacts the topic. */
  readonly tombstonesMs: number | null
  /** Tombstones older than this time may be gone at the source, because it had another `delete.retention.ms` then. */
  readonly tombstonesFromMs?: number
  /** One of the clusters has compacted the topic at some time. */
  readonly wasCompacted: boolean
  /** The retention here, if the topic has one. */
  readonly retentionMs: number | null
  /** The values that the mirror may have given each setting. Any other value is the operator's. */
  readonly written: Readonly<Record<string, readonly string[]>>
  /** The operator's settings. A new copy of the topic gets them too. */
  readonly own: Readonly<Record<string, string>>
  /** Config changes at the source that would delete records here, and wait for the delay. By config name. */
  readonly held: Readonly<
    Record<string, { readonly value: string; readonly before: string; readonly sinceMs: number }>
  >
  /** Log start offsets of the source that wait for the delay, oldest first. The offset 0 leaves a partition alone. */
  readonly starts: readonly { readonly sinceMs: number; readonly offsets: readonly number[] }[]
  /** The mirror does not follow the source's log start offsets up to these. */
  readonly refusedStarts?: readonly number[]
}

/** The result of the last copy of group offsets. */
export interface GroupsNote {
  readonly count: number
  readonly copiedAtMs: number | null
  readonly late: readonly LateGroup[]
  /** These groups have offsets at the source, and none here yet. */
  readonly missing: readonly string[]
  /** These groups got their offsets before all records had arrived. */
  readonly early: readonly string[]
  /** The partitions that lacked records at the last such commit. */
  readonly lacking: string
  /** Counts such commits. A round clears `early` only if no other process has added to it meanwhile. */
  readonly earlyCommits: number
  /** The source's offsets at the time when a client here first got ahead of them. They stay there if the group has really moved. */
  readonly overtaken?: readonly (readonly [group: string, topic: string, sum: number])[]
  /** The source's share groups, for a fail-over without the source. */
  readonly shareGroups?: readonly string[]
}

/** The result of a topic's cut-over or fail-over. A repeated command reports it again. */
export interface EndedNote extends Pick<EndReport, 'aborted' | 'doubtfulGroups'> {
  readonly how: 'cut-over' | 'failed-over'
  /** The topic's id here. */
  readonly id: string
  readonly source: string
  /** Where the copy of each partition ended. */
  readonly ends: readonly number[]
  readonly lag: number
  /** The cut-over has raised the log start offsets to the source's. */
  readonly isTrimmed?: boolean
  /** The groups at the source at a cut-over (see `offsetSums`). Release 0.4 did not store them. */
  readonly offsetSums?: readonly (readonly [group: string, sum: number])[]
}

export interface CopiedAcl {
  readonly acl: Acl
  /** The mirror creates an ACL once, so an operator can remove it. */
  readonly wasCreated?: boolean
  readonly goneSinceMs?: number
  /** The operator has refused its removal. */
  readonly isKept?: boolean
}

/** The type of each kind of note. */
export interface NoteTypes {
  /** For each node number. It also shows that the node's mirror runs. */
  node: {
    readonly atMs: number
    readonly problems: readonly MirrorProblem[]
    readonly remarks: readonly string[]
  }
  survey: LagSnapshot
  groups: GroupsNote
  /** The ACLs that the mirror has created. */
  acls: readonly CopiedAcl[]
  /** The source's SCRAM users. A fail-over names those that are missing here. */
  users: readonly string[]
  /** All topics are paused or have ended. The mirror takes no further topic while it has this source and these patterns. */
  standstill: { readonly why: 'pause' | 'end'; readonly clusterId: string; readonly patterns: string }
  /** The next two are for each topic's name. */
  topic: TopicNote
  ended: EndedNote
  /** For each topic's id: the operator accepts losses below these offsets. */
  accepted: readonly number[]
  /**
   * Why the copy stopped at the log end offset `end`. It is stored, because retention at the source may remove the evidence.
   * `aborted`: a fail-over has appended abort markers. This kind and the next two are named by `partitionKey`.
   */
  stop: { readonly end: number; readonly kind: 'diverged' | 'missed-tombstones' | 'aborted' }
  /** The last leader epoch of the source in which the partition was copied. */
  epoch: { readonly epoch: number }
  /** The copy has crossed gaps below this offset, and `verify` has not yet shown that they hide no difference. */
  gaps: { readonly end: number }
}

/** Whether the note belongs to the topic with this id. A restore may bring back an earlier topic of the same name. */
export function describes(note: TopicNote | undefined, topicId: string): boolean {
  return note !== undefined && (note.id ?? topicId) === topicId
}

/** Restarts the delays of a topic's held changes. Otherwise they would all be due at the end of a long pause. */
export function postponed(note: TopicNote, nowMs: number): TopicNote {
  return {
    ...note,
    held: Object.fromEntries(
      Object.entries(note.held).map(([key, one]) => [key, { ...one, sinceMs: nowMs }]),
    ),
    starts: note.starts.map((one) => ({ ...one, sinceMs: one.sinceMs && nowMs })),
  }
}

/** `topicId` is the topic's id here, so a new copy of the topic begins without notes. */
export function partitionKey(topicId: string | undefined, partition: number): string {
  return `${topicId}/${partition}`
}

/** The value null removes the note. */
export type NoteUpdate = {
  [Kind in keyof NoteTypes]: readonly [Kind, name: string, NoteTypes[Kind] | null]
}[keyof NoteTypes]
