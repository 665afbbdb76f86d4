/** What broker, mirror, console and provisioning all know of the mirror (docs/design/mirror.md). */

/** A mirrored topic has both settings, and any other topic has neither. */
export const SOURCE_KEY = 'mirror.source'
export const STATE_KEY = 'mirror.state'
/** `closing`: a cut-over or a fail-over has begun. */
export const MIRROR_STATES = ['copying', 'paused', 'closing'] as const
export type MirrorState = (typeof MIRROR_STATES)[number]

/** The mirror keeps its notes in this compacted topic. */
export const MIRROR_TOPIC = '__brokerkit_mirror'
export const MIRROR_CLIENT = 'brokerkit-mirror'
export const MIRROR_PORT = 9410

/** Both clusters count their producers from 0. So a copied batch gets its producer id plus this number. */
export const COPIED_PRODUCERS = 10 ** 14

/** A restored cluster counts its producers from above the largest id in its logs. It must stay below the ids of copied batches. */
export function largerOwnId(most: number, producerId: number): number {
  return producerId < COPIED_PRODUCERS ? Math.max(most, producerId) : most
}

export type MirrorProblemKind =
  /** The source, or one of its brokers, does not answer or refuses the login. */
  | 'unreachable'
  | 'forbidden'
  /** The source is this cluster, or no longer the cluster that the topic came from. */
  | 'wrong-source'
  /** A topic of this name is here already, with records or with more partitions. */
  | 'occupied'
  | 'needs-key'
  | 'deleted'
  | 'made-again'
  /** The source has lost records that were copied. */
  | 'diverged'
  /** The source has removed records before they were copied. */
  | 'overtaken'
  | 'missed-tombstones'
  | 'bad-batch'
  /** This cluster does not take a copy or a change, for example because a disk is full. */
  | 'refused'
  /** A client has written to the source after a cut-over or a fail-over. */
  | 'late-writes'
  /** A group has read at the source after a cut-over. */
  | 'late-reads'
  | 'not-running'
  /** A cut-over or a fail-over was interrupted. */
  | 'unfinished'
  /** Records of the source are not here, and nothing is broken. */
  | 'behind'
  /** A cut-over has found a difference that the operator can accept. */
  | 'differs'
  /** The next three only keep a cut-over from beginning. */
  | 'writer'
  | 'reader'
  | 'open-transaction'

export interface MirrorProblem {
  readonly kind: MirrorProblemKind
  readonly topic?: string
  readonly partition?: number
  /** Whole sentences, which name the topic or partition. */
  readonly what: string
  /** Whole sentences. Commands begin with `npm run provision --`. */
  readonly remedy: string
}

export interface MirroredTopic {
  readonly name: string
  /** `waiting`: the topic is not mirrored yet. */
  readonly state: MirrorState | 'waiting' | 'cut-over' | 'failed-over'
  readonly partitions: number
  /** The offsets that the source had and this cluster lacks. */
  readonly lag: number
  /** This cluster has all that the source had so long ago. It is 0 without lag, and grows while the source is silent. */
  readonly lagMs: number
  /** The copy has never reached the source's end, so lag is no surprise. */
  readonly isFirstCopy: boolean
}

export interface LateGroup {
  readonly group: string
  /** Completes "The group NAME". */
  readonly why: string
}

/** The answer to `mirror status`, and to GET /status at each node's mirror. It covers the whole cluster. */
export interface MirrorStatus {
  /** The addresses of the source. */
  readonly source: string
  /** Null if the source has never answered. */
  readonly sourceSeenAtMs: number | null
  readonly topics: readonly MirroredTopic[]
  readonly groups: {
    readonly count: number
    /** When the source had the offsets that were copied last. */
    readonly copiedAtMs: number | null
    readonly late: readonly LateGroup[]
  }
  /** Changes at the source that destroy something. The mirror repeats them at `dueAtMs`. */
  readonly held: readonly { readonly topic?: string; readonly what: string; readonly dueAtMs: number }[]
  readonly problems: readonly MirrorProblem[]
  /** Facts that need no action, as sentences. */
  readonly remarks: readonly string[]
}
