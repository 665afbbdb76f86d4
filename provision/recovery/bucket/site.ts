/** The machines on which a restore works: hosts, or this machine. The other files of this folder serve both. */
import { formatBytes } from '../../../common/units.ts'
import type { Clock } from '../../../common/runtime/clock.ts'
import type { Ask } from '../../on-host/restore/jobs.ts'
import { type Progress, tellNowAndThen } from '../../operator/progress.ts'
import type { Settings } from '../../plan/weakening.ts'

export interface SiteNode {
  readonly id: number
  readonly ask: Ask
}

export interface Site {
  /** The cluster's name. */
  readonly name: string
  readonly url: string
  readonly nodes: readonly SiteNode[]
  /** Some nodes of the cluster are missing in `nodes`. */
  readonly isPartial?: boolean
  /** The server.properties with which the nodes will serve what is restored. */
  readonly settings?: readonly Settings[]
  /** Asks one of the nodes. */
  readonly ask: Ask
  readonly progress: Progress
  readonly clock: Clock
  /** Runs the changes that the operator has confirmed. `what` is for the audit log. */
  readonly changing: <T>(what: string, work: () => Promise<T>) => Promise<T>
}

export interface Consent {
  readonly acceptLoss: boolean
  /** The restored topics get no retention. */
  readonly keepRecords?: boolean
  /** The new brokers' settings count, also where those of the backup were safer. */
  readonly acceptSettings?: boolean
  /** Shows `found`, and asks for `word`. Rejects unless the operator agrees. `action` follows "This will". */
  readonly confirm: (found: string, action: string, word: string) => Promise<void>
}

/** Waits for all nodes even if one fails, because their work goes on. */
export async function onAllNodes<T>(
  { nodes }: Pick<Site, 'nodes'>,
  work: (node: SiteNode) => Promise<T>,
): Promise<T[]> {
  const running = nodes.map(work)
  await Promise.allSettled(running)
  return Promise.all(running)
}

/** Returns a listener for bytes, which prints their sum every few seconds. */
export function tellBytes({ progress, clock }: Site, totalBytes?: number): (bytes: number) => void {
  const tell = tellNowAndThen(progress, clock)
  const goal = totalBytes === undefined ? '' : ` of ${formatBytes(totalBytes)}`
  let doneBytes = 0
  return (bytes) => void tell([`${formatBytes((doneBytes += bytes))}${goal}`])
}
