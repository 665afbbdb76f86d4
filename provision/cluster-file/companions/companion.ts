/**
 * A companion is a service on each node that is a client of the cluster. This half of its description asks no host, so the stack
 * can read it. Its `Installer` in steps/ is the other half. docs/design/services.md says what follows from each field.
 */
import { companionLayout, type CompanionLayout } from '../../commands/host-layout.ts'
import type { Checked } from '../cluster-file.ts'
import type { ValuePath } from '../yaml-source.ts'

/** What a checked cluster.yaml has, before and after its paths are resolved. */
export type Described = Omit<Checked, 'aws' | 'bucket'>
export type Report = (path: ValuePath, message: string) => void

export interface Port {
  /** Names its rules in the security group. With another name, Terraform replaces the rules. */
  readonly name: string
  readonly port: number
  /** Completes "this port is for". */
  readonly use: string
  /** The key of cluster.yaml that chooses another port. */
  readonly key?: readonly string[]
  /** `monitoring` also makes it a target of Prometheus. An object names the key of cluster.yaml that has the ranges. */
  readonly openTo:
    | 'nobody'
    | 'nodes'
    | 'clients'
    | 'monitoring'
    | { readonly key: string; readonly ranges: readonly string[] }
  /** The service works while this port is closed. So a full security group does without the rule. */
  readonly isOptional?: true
}

interface Description<Desired, Name, Part extends string> {
  /** Names the unit, the Unix and Kafka users, the folders, the log, and the folder of its sources. */
  readonly name: Name
  /** For sentences: "the worker". */
  readonly title: string
  /** Completes "… may not work". */
  readonly atStake: string
  /** The source that starts it. The local cluster runs it, and a unit may name it as `{{program}}`. */
  readonly program: string
  readonly settingsFile: string
  /** Only for a service that can have TLS. */
  readonly certificateFile?: string
  /** Its keys of cluster.yaml, with the least values that turn everything on. */
  readonly keys: Readonly<Record<string, unknown>>
  /** Every cluster gets it without asking. So it never fails a run, and it gives way to another program's unit or port. */
  readonly isDefault?: true
  /** A service that serves clients restarts on one node after another. */
  readonly restart: 'at once' | 'in turns'
  /** Only `destroy --delete-data` removes `data`. */
  readonly state: 'disposable' | 'data'
  /** `bundle` leaves out a log that may have records, and settings that have secrets. */
  readonly inBundle: readonly ('log' | 'settings')[]
  /** The kind of each part of its secrets. The audit log names the setting of such a secret by its kind. */
  readonly secrets?: Readonly<Record<Part, string>>
  /** diagnosis/ has findings for this service, in the place of `service-down`. */
  readonly hasOwnFindings?: true
  /** Undefined if the cluster does without the service. */
  desired(file: Described): Desired | undefined
  memoryMiB(desired: Desired): number
  ports(desired: Desired, file: Described): readonly Port[]
  /** The port on loopback where GET /health answers 200. Without it, a running service counts as ready. */
  healthPort?(desired: Desired): number
  /** Checks the rules that the schema cannot express, except for clashes of ports and of user names. */
  check?(file: Checked, report: Report): void
}

export interface Companion<Desired = object, Name = string, Part extends string = string>
  extends Description<Desired, Name, Part>, CompanionLayout {}

export function companion<Desired extends object, Name extends string, Part extends string = never>(
  description: Description<Desired, Name, Part>,
): Companion<Desired, Name, Part> {
  return { ...description, ...companionLayout(description.name, description.settingsFile) }
}
