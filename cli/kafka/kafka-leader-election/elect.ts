/** What kafka-leader-election shares with the older kafka-preferred-replica-election. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { type ElectionType, electLeaders } from '../../../client/admin/elections.ts'
import { partitionName, type PartitionResult } from '../../../client/admin/leaders.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import { clientProperties, connect } from '../../connect.ts'
import { exceptionOf, messageWithAdvice, ToolError } from '../../failures.ts'
import { readProperties } from '../../files.ts'
import { readJsonFile } from '../../json-file.ts'
import type { Given, OptionTable } from '../../options.ts'
import { inPartitionHashOrder, repeated } from '../../partitions.ts'
import type { Terminal } from '../../tool.ts'

export const ELECTION_OPTIONS = {
  'path-to-json-file': {
    value: 'FILE',
    help: 'Elect the leaders of the partitions in this file: {"partitions": [{"topic": "orders", "partition": 0}]}.',
  },
  'admin.config': { value: 'FILE', help: 'The older name of --command-config.' },
} as const satisfies OptionTable

export type Outcomes = Record<'elected' | 'notNeeded' | 'failed', PartitionResult<object>[]>

export async function connectForElection(given: Given, terminal: Terminal): Promise<Cluster> {
  const file = given.text('admin.config')
  const properties = await clientProperties(given, terminal, {
    defaults: [['default.api.timeout.ms', '30000']],
    overrides: file === undefined ? [] : await readProperties(file),
  })
  return connect(given, terminal, properties)
}

export async function readPartitions(file: string): Promise<TopicPartition[]> {
  const entries = (await readJsonFile(file)).optional('partitions')?.list()
  if (entries === undefined) throw new ToolError('Replica election data is missing "partitions" field')
  const partitions = entries.map((entry) => entry.partition())
  const twice = repeated(partitions.map(partitionName))
  if (twice.length > 0)
    throw new ToolError(`Replica election data contains duplicate partitions: [${twice.join(', ')}]`)
  return partitions
}

export async function elect(
  cluster: Cluster,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
): Promise<Outcomes> {
  const results = await electLeaders(cluster, type, partitions)
  const kindOf = ({ error }: PartitionResult<object>): keyof Outcomes => {
    if (error === undefined) return 'elected'
    return error.error === 'ELECTION_NOT_NEEDED' ? 'notNeeded' : 'failed'
  }
  const all = (kind: keyof Outcomes): PartitionResult<object>[] =>
    inPartitionHashOrder(results.filter((result) => kindOf(result) === kind))
  return { elected: all('elected'), notNeeded: all('notNeeded'), failed: all('failed') }
}

export function namesOf(partitions: readonly TopicPartition[]): string {
  return partitions.map(partitionName).join(', ')
}

export function reportFailure(error: unknown, terminal: Terminal): void {
  const name = error instanceof KafkaError ? error.error : undefined
  const headline =
    (name === 'REQUEST_TIMED_OUT' && 'Timeout waiting for election results') ||
    (name === 'CLUSTER_AUTHORIZATION_FAILED' && 'Not authorized to perform leader election')
  if (headline) {
    terminal.out(headline)
    terminal.err(headline)
  }
  terminal.err(error instanceof ToolError ? messageWithAdvice(error) : exceptionOf(error))
}
