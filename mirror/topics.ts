/**
 * A topic of the source ("theirs"), its copy in this cluster ("ours"), and the states of such a pair.
 *
 *                    the service creates the copy           pause
 *     ┌─► waiting ─────────────────────────────► copying ─────────► paused
 *     │                                           │   ▲  ◄─────────   │
 *     │                                 cut-over, │   │    resume     │ cut-over,
 *     │ delete the copy, and            fail-over │   │ resume, or    │ fail-over
 *     │ resume --recopy                           ▼   │ a refusal     │
 *     │                                          closing ◄────────────┘
 *     │                                           │
 *     └──────── cut-over, failed-over ◄───────────┘ the command completes
 *
 *   state                  stored in                        who may append
 *   waiting                nowhere                          clients, if the topic exists here
 *   copying                the topic config `mirror.state`  the copier
 *   paused                 the same                         nobody
 *   closing                the same                         the command, to abort open transactions
 *   cut-over, failed-over  the `ended` note                 clients
 *
 * The brokers enforce the last column. A problem is not a state: a topic whose copy has stopped is still `copying`.
 */
import type { TopicPartition } from '../client/cluster.ts'
import type { MirroredTopic, MirrorProblem, MirrorState } from '../common/mirror.ts'
import type { CopyError } from './problems.ts'

export interface Topic {
  readonly name: string
  readonly id: string
  readonly partitions: number
}

export interface SourceTopic extends Topic {
  /** The `mirror.source` of its copy. */
  readonly source: string
}

export interface TargetTopic extends Topic {
  readonly source: string | undefined
  readonly state: MirrorState | undefined
}

export interface TopicPair {
  readonly name: string
  readonly state: MirroredTopic['state']
  readonly ours: TargetTopic | undefined
  readonly theirs: SourceTopic | undefined
  /** Why nothing of the source's topic may be copied. */
  readonly problem: MirrorProblem | undefined
}

/** A mirrored topic that the source still has. */
export interface LinkedPair extends TopicPair {
  readonly ours: TargetTopic
  readonly theirs: SourceTopic
}

/** The topics of both clusters at one moment. */
export interface TopicSnapshot {
  readonly pairs: readonly TopicPair[]
  /** The source's other topics. */
  readonly leftOut: readonly string[]
  /** The other topics here. */
  readonly own: readonly string[]
  /** Set if the source did not answer. Then no pair has `theirs`. */
  readonly sourceFailure: CopyError | undefined
}

/** Whether the topic is `copying`, `paused` or `closing`. Clients cannot write to it then. */
export function isMirrored(pair: TopicPair): pair is TopicPair & { readonly ours: TargetTopic } {
  return pair.ours?.state !== undefined
}

export function isLinked(pair: TopicPair): pair is LinkedPair {
  return isMirrored(pair) && pair.theirs !== undefined && pair.problem === undefined
}

export function hasEnded({ state }: Pick<TopicPair, 'state'>): boolean {
  return state === 'cut-over' || state === 'failed-over'
}

export function partitionsOf({ name, partitions }: Topic): TopicPartition[] {
  return Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition }))
}

/** Takes a `mirror.source`, which has the form CLUSTER_ID/TOPIC_ID. */
export function clusterOf(source: string): string {
  return source.slice(0, source.lastIndexOf('/'))
}

export function namesOf(topics: readonly { readonly name: string }[]): string[] {
  return topics.map(({ name }) => name)
}
