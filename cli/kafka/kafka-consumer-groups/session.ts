/** What the actions of kafka-consumer-groups share. */
import { type GroupListing, isConsumerGroup, listGroups } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { exceptionOf, ToolError, UsageError } from '../../failures.ts'
import type { Column } from '../../text/columns.ts'
import { inHashOrder, stringHash } from '../../text/hash-order.ts'
import type { Terminal } from '../../tool.ts'
import type { Options } from './options.ts'

export interface Session {
  readonly given: Options
  readonly terminal: Terminal
  readonly cluster: Cluster
  readonly json: boolean
  /** Prints a problem after which the tool goes on. */
  readonly complain: (problem: string) => void
}

/** Most columns of names are at least this wide. */
export const NAME_COLUMN = { width: 15, grows: true } satisfies Partial<Column<never>>

/** Kafka's tool prints a broker's error inside the Java exception that carried it. */
export function carried(error: unknown, javaClass = 'java.util.concurrent.ExecutionException'): Error {
  if (error instanceof UsageError) return error
  return new ToolError(exceptionOf(error), javaClass, error instanceof ToolError ? error.advice : undefined)
}

/** Many calls of Kafka's tool wrap the error a second time. */
export function throwCarriedTwice(error: unknown): never {
  throw carried(carried(error), 'java.lang.RuntimeException')
}

export async function consumerGroups(cluster: Cluster): Promise<GroupListing[]> {
  const groups = await listGroups(cluster).catch(throwCarriedTwice)
  return inHashOrder(groups.filter(isConsumerGroup), ({ groupId }) => stringHash(groupId))
}

/** The groups of `--group` or `--all-groups`. */
export async function chosenGroups({ given, cluster }: Session): Promise<string[]> {
  if (given.has('all-groups')) return (await consumerGroups(cluster)).map(({ groupId }) => groupId)
  return inHashOrder([...new Set(given.all('group'))], stringHash)
}

export function checkConsumerGroup(group: GroupListing): void {
  if (!isConsumerGroup(group))
    throw carried(new ToolError(`GroupId ${group.groupId} is not a consumer group (${group.protocolType}).`))
}
