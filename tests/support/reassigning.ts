/** Reassigns partitions of a cluster through the brokers' own protocol, and reports the progress. */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { ListPartitionReassignments } from '../../common/protocol/apis/list-partition-reassignments.ts'
import { errorName } from '../../common/protocol/errors.ts'
import { waitUntil } from './wait-until.ts'
import type { WireClient } from './wire-client.ts'

/**
 * Asks for `replicas` of partition `index`. null cancels the reassignment. Resolves to the name of the error,
 * or NONE.
 */
export async function askFor(
  client: WireClient,
  topic: string,
  index: number,
  replicas: number[] | null,
): Promise<string> {
  const { responses } = await client.sendToAny(AlterPartitionReassignments, 1, {
    topics: [{ name: topic, partitions: [{ partitionIndex: index, replicas }] }],
  })
  return errorName(responses[0]!.partitions[0]!.errorCode)
}

/** "topic-index" of every partition that is being reassigned. */
export async function underWay(client: WireClient): Promise<string[]> {
  const { topics } = await client.sendToAny(ListPartitionReassignments, 0, {})
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => `${name}-${partitionIndex}`),
  )
}

/** Reassigns one partition, and waits until it has these replicas, all of them in sync. */
export async function moveTo(
  client: WireClient,
  topic: string,
  index: number,
  replicas: number[],
): Promise<void> {
  const error = await askFor(client, topic, index, replicas)
  if (error !== 'NONE') throw new Error(`${topic}-${index} to [${replicas.join(', ')}]: ${error}`)
  await waitUntilAt(client, topic, index, replicas)
}

export async function waitUntilAt(
  client: WireClient,
  topic: string,
  index: number,
  replicas: readonly number[],
): Promise<void> {
  await waitUntil(
    async () => {
      const partition = (await client.partitions(topic))[index]
      return (
        partition?.replicas.join() === replicas.join() &&
        new Set(partition.isr).size === replicas.length &&
        replicas.includes(partition.leader) &&
        (await underWay(client)).length === 0
      )
    },
    `${topic}-${index} is on the brokers [${replicas.join(', ')}]`,
    60_000,
  )
}
