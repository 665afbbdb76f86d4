/** What a source needs to write exactly once, and the advice if it lacks something. */
import { Cluster } from '../../client/cluster.ts'
import { ClientProperties, clusterOptionsOf } from '../../client/properties.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { messageOf, type TaskOrder } from './order.ts'
import { sentence } from './task-parts.ts'

export const AT_LEAST_ONCE =
  'To accept repeated records after a crash instead, set exactly.once.source.support=disabled on all workers.'

/** Runs a step of getting a transactional producer. */
export async function preparingTransactions<T>(order: TaskOrder, step: () => T | Promise<T>): Promise<T> {
  try {
    return await step()
  } catch (cause) {
    const group = order.workerProperties['group.id']
    const isDenied = cause instanceof KafkaError && cause.error === 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
    const grant = isDenied
      ? ` Grant the permission: kafka-acls --add --allow-principal User:NAME --operation Write --transactional-id ${group}- --resource-pattern-type prefixed.`
      : ''
    throw new Error(
      `The source cannot write in transactions: ${sentence(messageOf(cause))}${grant} ${AT_LEAST_ONCE}`,
      { cause },
    )
  }
}

/** The offsets go with the records. In another cluster no worker would read them, and each start would repeat everything. */
export async function checkSameCluster(producers: Cluster, { workerProperties }: TaskOrder): Promise<void> {
  const workers = new Cluster(await clusterOptionsOf(new ClientProperties(workerProperties)))
  try {
    const [own, other] = await Promise.all([workers.metadata([]), producers.metadata([])])
    if (own.clusterId !== other.clusterId)
      throw new Error(
        `Its producer's bootstrap.servers are of the cluster ${other.clusterId}, but the offsets are in the worker's cluster ${own.clusterId}. Run the connector on workers of its own cluster`,
      )
  } finally {
    workers.close()
  }
}
