/** What the parts of a console offer each other. `console.ts` starts them in this order, and stops them in reverse. */
import type { Clock } from '../common/runtime/clock.ts'
import type { Logger } from '../common/runtime/logger.ts'
import type { ClusterOptions } from '../client/cluster-options.ts'
import type { BucketStatus } from '../diagnosis/bucket-problems.ts'
import type { QueueStatus } from '../diagnosis/queue-problems.ts'
import type { Finding } from '../diagnosis/finding.ts'
import type { Handler } from './http/handler.ts'
import type { ClusterSnapshot } from './snapshot/snapshot.ts'
import type { ConsoleSecrets, ConsoleSettings } from './settings.ts'

export interface Context {
  readonly settings: ConsoleSettings
  readonly secrets: ConsoleSecrets
  /** For the client that watches. */
  readonly kafka: ClusterOptions
  readonly clock: Clock
  readonly logger: Logger
}

export interface Part {
  stop(): Promise<void>
}

/** A value that changes. `subscribe` returns the function that ends the subscription. */
export interface Changing<T> {
  readonly current: T
  subscribe(listener: (value: T) => void): () => void
}

/** snapshot/: `startSnapshots(context)`. It does not wait for a broker. */
export interface SnapshotSource extends Part, Changing<ClusterSnapshot> {
  /** Resolves once the snapshot shows a change that was just made, or after a few seconds. It never rejects. */
  refresh(): Promise<void>
}

/** alerts/: `startNeighbours(context)`. The consoles on the other nodes. Without `settings.self` there are none. */
export interface Neighbours extends Part {
  /** The other nodes whose consoles have answered one of the last three questions. */
  answering(): readonly number[]
  /** Offers a JSON value to the others. The returned function gives their last values, by node, also of nodes that have gone silent. */
  share<T>(
    name: string,
    own: () => T,
  ): () => ReadonlyMap<number, { readonly value: T; readonly heardMs: number }>
}

/** The console cannot check or read something, such as "the groups". */
export interface Failure {
  readonly verb: 'check' | 'read'
  readonly name: string
  readonly error: string
}

/** watch/: `startWatch(context, snapshot, neighbours)`. The findings of `diagnosis/`, the most severe first. */
export interface Watch extends Part, Changing<readonly Finding[]> {
  /** False while the facts behind such a finding are missing, so that its absence says nothing. */
  canSee?(finding: Finding): boolean
  /** True if the node, group or connector of the finding is no longer there. Its alert then ends without a recovery. */
  isGone?(finding: Finding): boolean
  failures?(): readonly Failure[]
  /** True while the cluster starts after a boot of all its hosts. */
  isBooting?(): boolean
  /** Undefined without a bucket. */
  bucket?(): BucketStatus | undefined
  /** The share groups with the largest backlogs. Undefined while the cluster cannot be read. */
  queues?(): readonly QueueStatus[] | undefined
  /** The calls for facts that only the watch has. */
  readonly handlers?: readonly Handler[]
  metrics?(): string
}

/**
 * A part with calls for the page: `startViews(context, snapshot, problems)`, `startMessages(context)`, `startChanges(context, snapshot)`,
 * `startAlerts(context, watch, neighbours, show)`.
 */
export interface Served extends Part {
  readonly handlers: readonly Handler[]
  /** Its lines for `/metrics`, in Prometheus' text format. */
  metrics?(): string
}
