/** What the actions of kafka-reassign-partitions share. */
import type { Cluster } from '../../../client/cluster.ts'
import { ToolError } from '../../failures.ts'
import type { Given } from '../../options.ts'

export interface Session {
  readonly given: Given
  readonly cluster: Cluster
  /** Prints a line on stdout. With `--output json`, it prints nothing. */
  readonly say: (line: string, end?: string) => void
  readonly warn: (line: string) => void
  /** With `--output json`, the tool prints these fields at its end, also after a failure. */
  readonly result: Record<string, unknown>
}

/** A failure that Kafka's tool prints without "Error:" before it. */
export class Refusal extends ToolError {}
