/**
 * Makes each replica the leader in turn. The answers to a reader depend on the leader, because a leader has state
 * beside its log.
 */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import type { Cluster } from './cluster.ts'
import { pick } from './random.ts'

const RETRY_MS = 100
const PREFERRED = 0

interface Turn {
  readonly name: string
  readonly index: number
  /** The replicas, with the next leader first. */
  readonly replicas: readonly number[]
}

/** Resolves when every partition is led by the next replica of its assignment. */
export async function letNextLead({ world, quorum, client }: Cluster): Promise<void> {
  const turns = [...quorum.image.topics.values()].flatMap(({ name, partitions }) =>
    partitions.map(({ index, replicas: [first, ...others] }): Turn => ({
      name,
      index,
      replicas: [...others, first!],
    })),
  )
  const isOver = ({ name, index, replicas }: Turn): boolean =>
    quorum.image.topics.get(name)?.partitions[index]?.leader === replicas[0]
  for (let left = turns; left.length > 0; left = left.filter((turn) => !isOver(turn))) {
    const brokerId = pick(world.random, client.brokerIds)
    const byTopic = [...Map.groupBy(left, ({ name }) => name)]
    const topics = byTopic.map(([name, those]) => ({
      name,
      partitions: those.map(({ index, replicas }) => ({ partitionIndex: index, replicas })),
    }))
    await client.send('turns', brokerId, AlterPartitionReassignments, 0, { topics })
    await world.sleep(RETRY_MS)
    const topicPartitions = byTopic.map(([topic, those]) => ({
      topic,
      partitions: those.map(({ index }) => index),
    }))
    const election = { electionType: PREFERRED, topicPartitions, timeoutMs: 1_000 }
    await client.send('turns', brokerId, ElectLeaders, 2, election)
    await world.sleep(RETRY_MS)
  }
}
