/**
 * Changes the partitions of a member, and tells the application. Changes run only inside a poll, so the application is
 * never in the middle of its records when it has to give up a partition.
 */
import { partitionName } from '../../admin/leaders.ts'
import type { TopicPartition } from '../../cluster.ts'
import type { Background } from '../background.ts'
import type { Readers } from '../readers.ts'

type Listener = (partitions: TopicPartition[]) => unknown

/** The poll waits for a listener, and throws its error. A listener may commit, seek and pause, but not poll or close. */
export interface RebalanceListeners {
  /** Gets the new partitions, before their first record. It runs after each rebalance, also if none is new. */
  readonly onAssigned?: Listener
  /** The member still has these partitions, so it can commit. The auto commit follows, unless the listener throws. */
  readonly onRevoked?: Listener
  /** Other members may have these partitions already, so a commit fails. Default: `onRevoked`. */
  readonly onLost?: Listener
}

export class Ownership {
  listeners: RebalanceListeners = {}
  /** The group has gone on without this member, and the application does not know it yet. */
  isLost = false
  readonly #background: Background
  readonly #readers: Readers
  readonly #finishCommits: () => Promise<void>
  readonly #changes: (() => Promise<void>)[] = []
  #listenerFailure: { readonly error: unknown } | undefined
  #running = Promise.resolve()

  /** `finishCommits` runs before partitions go to other members. */
  constructor(background: Background, readers: Readers, finishCommits: () => Promise<void>) {
    this.#background = background
    this.#readers = readers
    this.#finishCommits = finishCommits
  }

  get partitions(): TopicPartition[] {
    return this.#readers.all().map(({ topic, partition }) => ({ topic, partition }))
  }

  get hasChanges(): boolean {
    return this.isLost || this.#changes.length > 0
  }

  /** Resolves when a poll has run `change`. A loss is dealt with before. */
  atPoll(change: () => Promise<void> | void = () => {}): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#changes.push(() => Promise.resolve().then(change).then(resolve, reject))
      this.#background.pollBell.ring()
    })
  }

  lose(): void {
    this.isLost = true
    this.#background.pollBell.ring()
  }

  /** For `poll`. */
  runChanges(): Promise<void> {
    return this.#inTurn(async () => {
      while (this.hasChanges) await (this.isLost ? this.#dropLost() : this.#changes.shift()!())
    })
  }

  throwListenerFailure(): void {
    const failure = this.#listenerFailure
    this.#listenerFailure = undefined
    if (failure !== undefined) throw failure.error
  }

  /** For the end of a subscription. Changes that no poll has run are void. */
  giveUpAll(): Promise<void> {
    this.#changes.length = 0
    return this.#inTurn(() => (this.isLost ? this.#dropLost() : this.keepOnly([])))
  }

  /** Revokes the other partitions. Returns whether there were any. */
  async keepOnly(kept: readonly TopicPartition[]): Promise<boolean> {
    const revoked = without(this.partitions, kept)
    if (revoked.length === 0) return false
    if (await this.#tell(this.listeners.onRevoked, revoked)) await this.#finishCommits()
    this.#readers.remove(revoked)
    return true
  }

  /** Adds the partitions that the member does not have yet. */
  async take(partitions: readonly TopicPartition[]): Promise<void> {
    const added = without(partitions, this.partitions)
    this.#readers.add(added)
    await this.#tell(this.listeners.onAssigned, added)
  }

  async #dropLost(): Promise<void> {
    const lost = this.partitions
    if (lost.length > 0) await this.#tell(this.listeners.onLost ?? this.listeners.onRevoked, lost)
    this.#readers.remove(lost)
    this.isLost = false
  }

  #inTurn(work: () => Promise<unknown>): Promise<void> {
    this.#running = this.#running.then(async () => void (await work()))
    return this.#running
  }

  async #tell(listener: Listener | undefined, partitions: readonly TopicPartition[]): Promise<boolean> {
    try {
      await listener?.([...partitions])
      return true
    } catch (error) {
      this.#listenerFailure ??= { error }
      return false
    }
  }
}

export function without<T extends TopicPartition>(
  partitions: readonly T[],
  others: readonly TopicPartition[],
): T[] {
  const names = new Set(others.map(partitionName))
  return partitions.filter((partition) => !names.has(partitionName(partition)))
}
