/** What a job of a restore may use on its node. */
import type { ObjectStore } from '../../../broker/bucket/object-store.ts'
import type { Config } from '../../../broker/config/config.ts'
import type { MeasureSpace } from '../../../broker/storage/disk-space.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Route } from '../broker-route.ts'
import type { OpenQuorum } from '../open-quorum.ts'

export interface JobContext {
  /** The node's settings. */
  readonly config: Config
  readonly store: ObjectStore
  readonly clock: Clock
  readonly measure: MeasureSpace
  readonly route: () => Promise<Route>
  readonly withQuorum: <T>(work: (quorum: OpenQuorum) => Promise<T>) => Promise<T>
  /** Hears of the bytes that the job has read from the bucket since the last call. */
  readonly onBytes: (bytes: number) => void
}
