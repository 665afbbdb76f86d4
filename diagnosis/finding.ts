/** A problem of a cluster, as `doctor` explains it. */
import type { Step } from './steps.ts'

export const SEVERITIES = ['critical', 'warning', 'notice'] as const
/**
 * critical: clients are refused or records are in danger, or soon will be.
 * warning: the cluster works, but has less safety margin.
 * notice: good to know, but the cluster is healthy.
 */
export type Severity = (typeof SEVERITIES)[number]

export interface Finding {
  /** The kind of problem. These names are stable, so that scripts can use them. */
  readonly kind: string
  readonly severity: Severity
  /** Null if the problem concerns the whole cluster. */
  readonly node: number | null
  /** What is wrong, in one line. */
  readonly problem: string
  readonly cause: string
  /** Only for a symptom whose cause was found: the kind of that cause. */
  readonly causeKind?: string
  /** Why it matters. */
  readonly why: string
  /** What fixes the problem: a command line, or instructions if no command does. */
  readonly command: string
  /** `command` as words and command lines. The alerts that an earlier release has stored have none. */
  readonly steps?: readonly Step[]
  /** Only if the cause is not known: the last errors of the service, and the latest change of the cluster. */
  readonly evidence?: readonly string[]
  /** Tells findings of one kind and node apart, such as the id of a group. */
  readonly about?: string
  /** The topics and groups that the texts name. The page hides the names from a visitor who may not describe them. */
  readonly names?: { readonly topics?: readonly string[]; readonly groups?: readonly string[] }
  /** How many things it covers. Its alert is sent again when that grows. */
  readonly count?: number
}

export function isHealthy(findings: readonly Finding[]): boolean {
  return findings.every(({ severity }) => severity === 'notice')
}
