/** What the parts of a worker share. */
import type { WorkerConfig } from '../config/worker-config.ts'
import type { Configs } from '../store/configs.ts'
import type { Offsets } from '../store/offsets.ts'
import type { Statuses } from '../store/statuses.ts'
import type { Loggers } from './loggers.ts'

/** The release of Kafka whose worker this one is like. Tools choose their calls by it. */
export const VERSION = '4.3.1'

export interface WorkerParts {
  /** `host:port`, for people. */
  readonly id: string
  readonly config: WorkerConfig
  readonly loggers: Loggers
  readonly configs: Configs
  readonly offsets: Offsets
  readonly statuses: Statuses
}

/** The answer to a call that the worker does not carry out. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}
