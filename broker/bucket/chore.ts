/** The work of a backup, in the form in which backup.ts schedules it. */
import type { BrokerClock } from '../../common/runtime/broker-clock.ts'
import type { Logger } from '../../common/runtime/logger.ts'
import type { Config } from '../config/config.ts'
import type { ObjectStore } from './object-store.ts'

export interface Chore {
  /** For messages. */
  readonly name: string
  /** The monotonic time since which something waits for its upload. Infinity if nothing does. */
  readonly waitingSinceMs: number
  /** Called about every second, also during a step. Returns whether a step is due. Must not wait for the disk. */
  look(): boolean
  /** Everything that there is now must go up at once. `thoroughly`: also check what the bucket has. */
  hurry(thoroughly: boolean): void
  /** Does a limited amount of work, and resolves to whether there is more. A step that rejects is repeated later. */
  step(): Promise<boolean>
}

export interface ChoreOptions {
  readonly store: ObjectStore
  readonly clusterId: string
  readonly config: Config
  readonly clock: BrokerClock
  readonly logger: Logger
  /** Aborted when the chore ends. */
  readonly signal: AbortSignal
}
