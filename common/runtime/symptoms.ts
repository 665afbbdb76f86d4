/** What a broker reports of its clients' troubles and of its heap. The release before reads this too, so fields may only be added. */
import type { RequestPhase } from './metrics.ts'
import type { RecentError } from './recent-errors.ts'
import type { StateReport } from './state-kinds.ts'

/** Only the unix socket of the metrics serves it, because it names users and addresses. */
export const SYMPTOMS_PATH = '/symptoms'

/** Refusals are reported once they have gone on for this long. */
export const LASTING_MS = 60_000

/** A quota that pauses a client for this long stops it. This is the default of `request.timeout.ms` in most clients. */
export const STOPPING_PAUSE_MS = 30_000

/** The errors of refusals that have no code in Kafka's protocol. */
export type OwnError =
  | 'CONNECTION_REFUSED'
  | 'CONNECTION_CLOSED'
  | 'TLS_FAILED'
  | 'TLS_ABANDONED'
  | 'LOGIN_FAILED'
  | 'THROTTLED'

export interface DeniedRight {
  readonly operation: string
  readonly type: string
  readonly name: string
}

export interface Refused {
  /** Kafka's name of the error, or an `OwnError`. */
  readonly error: string
  /** Missing if the broker has refused a connection or a login. */
  readonly api?: string | undefined
  readonly reason?: string | undefined
  readonly right?: DeniedRight | undefined
  readonly address: string
  readonly user?: string | undefined
  readonly clientId?: string | undefined
  readonly topic?: string | undefined
  readonly group?: string | undefined
  readonly transactionalId?: string | undefined
}

export type OnRefused = (refused: Refused & { readonly error: OwnError }) => void

/** The client and the reason belong to a recent refusal. */
export interface LastingRefusal extends Refused {
  readonly sinceMs: number
  /** Its topic, group or transactional id is only the latest of many. */
  readonly hasManyNames?: boolean
  /** Its topic, a broker, a setting or a right has changed since the last refusal, so the cause may be gone. */
  readonly mayBeOver: boolean
  /** Only with the error THROTTLED. `pauseMs` is the length of a recent pause. */
  readonly throttle?: Quota & { readonly pauseMs: number; readonly pausesCanary: boolean }
}

export interface RecentRefusal extends LastingRefusal {
  /** The times of day of the last attempts, the oldest first. */
  readonly attemptsMs: readonly number[]
  /** The time since the last refusal. */
  readonly quietMs: number
}

export interface Quota {
  /** Such as `producer_byte_rate`. */
  readonly key: string
  readonly limit: number
  /** The name null stands for the default. */
  readonly entity: readonly (readonly [type: string, name: string | null])[]
}

export interface HeapUse {
  /** What the last full garbage collection has left. */
  readonly liveBytes: number
  readonly limitBytes: number
}

/** The repairs in one log directory since the broker started. */
export interface DiskRepairs {
  readonly directory: string
  readonly count: number
  /** The time since the last one. */
  readonly agoMs: number
}

export interface UnrepairedDamage {
  readonly topic: string
  readonly partition: number
  /** The number of replicas of the partition. */
  readonly replicas: number
  readonly directory: string
  readonly file: string
  readonly offset: number
  /** The first offset after the damage. */
  readonly endOffset: number
  readonly problem: string
  /** The brokers that have delivered these offsets. Missing if none was asked, because no batch can repair the damage. */
  readonly holders?: readonly number[]
}

export interface PartitionLoss {
  readonly topic: string
  readonly partition: number
  readonly isCompacted: boolean
}

/** Records from `offset` on that a partition has lost, by an unclean election, or because a disk or the quorum went back. */
export interface RevertedRecords extends PartitionLoss {
  readonly offset: number
  /** An unclean election has lost them, if there were any, and no broker has kept them. */
  readonly isUnclean?: boolean
  /** This broker has kept them. With neither field, its own disk went back, and nobody knows how many records came later. */
  readonly setAside?: {
    readonly endOffset: number
    readonly files: readonly string[]
    /** The broker cannot tell whether they were acknowledged. */
    readonly isUnsure?: boolean
  }
}

/** Records whose files somebody has removed from a replica. */
export interface RemovedRecords extends PartitionLoss {
  readonly offset: number
  /** The first offset after them. */
  readonly endOffset: number
  /**
   * `copying`: from one of `brokers`. `no-space`: `brokers` have them, but a disk is too full for the copy. `waiting`:
   * `brokers` may have them, and have not answered. `lost`: no replica has them.
   */
  readonly state: 'copying' | 'no-space' | 'waiting' | 'lost'
  readonly brokers: readonly number[]
  /** What consumers do at these offsets, if this replica leads. */
  readonly consumers?: 'wait' | 'skip'
}

/** All but `heapBytes` count since the start of the broker. */
export interface LoadCounters {
  readonly heapBytes: number
  readonly cpuMs: number
  readonly receivedBytes: number
  readonly sentBytes: number
  readonly produces: number
  readonly produceMs: Readonly<Record<RequestPhase, number>>
}

export interface Symptoms {
  readonly load?: LoadCounters
  readonly broker: number
  readonly uptimeMs: number
  readonly refusals: readonly LastingRefusal[]
  /** Refusals that stopped a few minutes ago without a change of the cluster. */
  readonly paused?: readonly LastingRefusal[]
  /** The refusals of the last hour, whether or not they have lasted at this broker. */
  readonly recent?: readonly RecentRefusal[]
  readonly damage?: {
    readonly repairs: readonly DiskRepairs[]
    readonly unrepaired: readonly UnrepairedDamage[]
  }
  readonly removed?: readonly RemovedRecords[]
  readonly reverted?: readonly RevertedRecords[]
  readonly heap: HeapUse
  readonly state: readonly StateReport[]
  readonly errors: readonly RecentError[]
  /** The numbers of the other things in the heap. */
  readonly kept: Readonly<Record<'partitions' | 'connections', number>>
}
