import type { Cluster } from '../../client/api.ts'
import type { Memory } from '../state/memory.ts'
import type { StateFolder } from '../state/state-folder.ts'
import type { BadRecords } from '../tasks/bad-records.ts'
import type { Topology } from '../topology/plan.ts'
import type { Schemas } from './schemas.ts'
import type { Settings } from './settings.ts'
import type { Topics } from './topics.ts'

/** What the parts of a running application share. */
export interface StreamsContext {
  /** New at each start. */
  readonly processId: string
  readonly topology: Topology
  readonly settings: Settings
  readonly cluster: Cluster
  readonly topics: Topics
  readonly schemas: Schemas
  readonly folder: StateFolder
  readonly memory: Memory
  readonly badRecords: BadRecords
}

/** How work in the background reaches the worker's loop. */
export interface Alarm {
  readonly wake: () => void
  /** The loop throws the error. */
  readonly fail: (error: unknown) => void
}
