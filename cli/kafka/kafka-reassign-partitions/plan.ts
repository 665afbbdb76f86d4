/** The reassignment file: `{"version":1,"partitions":[{"topic":"a","partition":0,"replicas":[1,2],"log_dirs":["any","/data"]}]}` */
import { partitionName } from '../../../client/admin/leaders.ts'
import type { TopicPartition } from '../../../client/cluster.ts'
import { ToolError } from '../../failures.ts'
import { readJsonFile } from '../../json-file.ts'
import { comparePartitions, type PlacedPartition, repeated } from '../../partitions.ts'

const ANY_DIR = 'any'

/** A replica in a log directory. */
export interface ReplicaDir extends TopicPartition {
  readonly nodeId: number
  readonly path: string
}

export interface Plan {
  /** Sorted by topic and partition. */
  readonly partitions: readonly PlacedPartition[]
  /** The replicas that must be in a certain directory, sorted by broker. */
  readonly dirs: readonly ReplicaDir[]
}

/** `topic-partition-broker` */
export function replicaName(replica: TopicPartition & { readonly nodeId: number }): string {
  return `${partitionName(replica)}-${replica.nodeId}`
}

export async function readPlan(file: string): Promise<Plan> {
  const entries = ((await readJsonFile(file)).optional('partitions')?.list() ?? []).map((entry) => {
    const partition = entry.partition()
    const replicas = entry
      .field('replicas')
      .list()
      .map((id) => id.integer())
    const paths =
      entry
        .optional('log_dirs')
        ?.list()
        .map((path) => path.text()) ?? replicas.map(() => ANY_DIR)
    if (paths.length !== replicas.length)
      throw new ToolError(
        `Size of replicas list [${replicas.join(', ')}] is different from size of log dirs list [${paths.join(', ')}] for partition ${partitionName(partition)}`,
      )
    const dirs = replicas.map((nodeId, index) => ({ ...partition, nodeId, path: paths[index]! }))
    return { placed: { ...partition, replicas }, dirs: dirs.filter(({ path }) => path !== ANY_DIR) }
  })
  return {
    partitions: entries.map(({ placed }) => placed).sort(comparePartitions),
    dirs: entries.flatMap(({ dirs }) => dirs).sort((a, b) => a.nodeId - b.nodeId || comparePartitions(a, b)),
  }
}

/** Throws unless the plan can be carried out. */
export function checkPlan({ partitions }: Plan): void {
  if (partitions.length === 0) throw new ToolError('Partition reassignment list cannot be empty')
  if (partitions.some(({ replicas }) => replicas.length === 0))
    throw new ToolError('Partition replica list cannot be empty')
  const twice = repeated(partitions.map(partitionName))
  if (twice.length > 0)
    throw new ToolError(`Partition reassignment contains duplicate topic partitions: ${twice.join()}`)
  const doubled = partitions
    .filter(({ replicas }) => repeated(replicas).length > 0)
    .map((one) => `${partitionName(one)} contains multiple entries for ${repeated(one.replicas).join()}`)
  if (doubled.length > 0)
    throw new ToolError(`Partition replica lists may not contain duplicate entries: ${doubled.join('. ')}`)
}

/** Returns the content of a reassignment file. */
export function fileOf({ partitions, dirs }: Plan): object {
  const paths = new Map(dirs.map((dir) => [replicaName(dir), dir.path]))
  return {
    version: 1,
    partitions: partitions.map(({ topic, partition, replicas }) => ({
      topic,
      partition,
      replicas,
      log_dirs: replicas.map((nodeId) => paths.get(replicaName({ topic, partition, nodeId })) ?? ANY_DIR),
    })),
  }
}
