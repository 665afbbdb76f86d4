/** The mirror's commands and their reports. All of them are JSON, so they can travel over SSH. */
import type { LateGroup, MirrorProblem, MirrorStatus } from '../../common/mirror.ts'

export interface Reports {
  readonly check: CheckReport
  readonly status: MirrorStatus
  readonly verify: VerifyReport
  readonly pause: SteerReport
  readonly resume: SteerReport
  readonly 'cut-over': EndReport
  readonly 'fail-over': EndReport
}

export interface Command<Name extends keyof Reports = keyof Reports> {
  readonly name: Name
  /** Regular expressions that choose among the mirror's topics. Without them, the command takes all. */
  readonly topics?: readonly string[] | undefined
  /** `resume` goes on although the source has removed records or tombstones that were not copied. */
  readonly acceptLoss?: boolean | undefined
  /** `resume` refuses the changes of the source that wait for their delay. */
  readonly keep?: boolean | undefined
  /** `resume` deletes the topics here, so that they are copied again. It needs `topics`. */
  readonly recopy?: boolean | undefined
  /** `cut-over` accepts the differences of these topics and groups. Like `trimTopics`, they are regular expressions. */
  readonly acceptTopics?: readonly string[] | undefined
  readonly acceptGroups?: readonly string[] | undefined
  /** `cut-over` deletes the records of these topics that the source has deleted. */
  readonly trimTopics?: readonly string[] | undefined
  /** `cut-over` and `fail-over` report what they would do, and change nothing. */
  readonly dryRun?: boolean | undefined
}

/** Gets a line for each step of long work. */
export type Progress = (line: string) => void

export interface Report {
  /** The command has failed if there is a problem. */
  readonly problems: readonly MirrorProblem[]
  readonly remarks: readonly string[]
}

export interface CheckReport extends Report {
  /** `bytes` is the size of one replica. It is an estimate if the source does not tell it. */
  readonly topics: readonly { readonly name: string; readonly partitions: number; readonly bytes: number }[]
  readonly groups: number
  readonly acls: number
  /** What will not arrive, as sentences. */
  readonly staysBehind: readonly string[]
  /** For all replicas. */
  readonly neededBytes: number
  readonly freeBytes: number | null
  /** From a short read at the source. Both are null if it has no records. */
  readonly bytesPerSecond: number | null
  readonly hours: number | null
  /** The source has these users, and this cluster lacks them. No cluster tells its passwords. */
  readonly users: readonly string[]
}

export interface VerifyReport extends Report {
  /** The partitions whose logs begin at another offset than at the source. */
  readonly otherStarts?: readonly string[]
  /** `records` were compared. `lag` offsets are not here yet. */
  readonly topics: readonly { readonly name: string; readonly records: number; readonly lag: number }[]
}

export interface SteerReport extends Report {
  readonly topics: readonly string[]
}

export interface EndReport extends Report {
  /** Clients may now write to the topics here. False after a refusal, and after a dry run. */
  readonly isDone: boolean
  /** `lag` is the last known number of offsets that did not arrive. */
  readonly topics: readonly { readonly name: string; readonly lag: number }[]
  readonly sourceSeenAtMs: number | null
  /** The groups that have offsets here for these topics. */
  readonly groups: readonly string[]
  /** Groups that may be ahead of their output, that must rebuild their state, or that do not have the source's offsets. */
  readonly doubtfulGroups: readonly LateGroup[]
  /** The partitions whose log start a cut-over raises. */
  readonly trimmed?: readonly string[]
  /** The transactions that were open here. `producerId` is the id at the source. */
  readonly aborted: readonly {
    readonly topic: string
    readonly partition: number
    readonly producerId: number
    readonly firstOffset: number
  }[]
}

/** A report that the parts of `check` still add to. */
export type CheckDraft = {
  -readonly [Key in keyof CheckReport]: CheckReport[Key] extends readonly (infer Item)[]
    ? Item[]
    : CheckReport[Key]
}
