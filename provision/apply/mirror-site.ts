/** What the verb `mirror` needs of a cluster, on hosts and on this machine. */
import type { Reports } from '../../mirror/commands/reports.ts'
import type { MirrorSettings } from '../cluster-file/companions/mirror.ts'
import type { MirrorAnswer, MirrorCall } from '../on-host/mirror-call.ts'

export interface Mirror {
  readonly settings: MirrorSettings
  /** From `readSource`. */
  readonly source: string
}

export interface MirrorSite {
  readonly cluster: string
  readonly bootstrap: readonly string[]
  /** The path of cluster.yaml or services.yaml. */
  readonly file: string
  /** What that file says. */
  readonly written: MirrorSettings | undefined
  /** What the service has. */
  readonly installed: Mirror | undefined
  /** The audit log gets `deed`, for a command that changes something. */
  call<Name extends keyof Reports>(call: MirrorCall<Name>, deed?: string): Promise<MirrorAnswer<Name>>
  /** Writes `from` and `topics` into the file, and starts the service. Returns remarks. Throws ProvisionError. */
  install(mirror: Mirror): Promise<readonly string[]>
}
