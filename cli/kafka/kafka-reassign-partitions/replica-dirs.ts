/** Finds the log directories of replicas, and moves replicas to other directories. */
import { setTimeout as sleep } from 'node:timers/promises'

import { nounFor } from '../../../common/runtime/words.ts'
import { alterReplicaLogDirs, describeLogDirs } from '../../../client/admin/log-dirs.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import { messageOf, ToolError } from '../../failures.ts'
import { type ReplicaDir, replicaName } from './plan.ts'
import { Refusal } from './session.ts'

const PAUSE_MS = 100

export interface Whereabouts {
  /** It is missing if the broker does not run, or has the replica in no directory that works. */
  current?: string
  /** The directory to which the replica is moving. */
  future?: string
}

/** Returns the directories of these replicas, by `replicaName`. */
export async function findReplicas(
  cluster: Cluster,
  replicas: readonly (TopicPartition & { readonly nodeId: number })[],
): Promise<Map<string, Whereabouts>> {
  const found = new Map<string, Whereabouts>(replicas.map((replica) => [replicaName(replica), {}]))
  const byBroker = Map.groupBy(replicas, ({ nodeId }) => nodeId)
  const { brokers } = await cluster.metadata([])
  const ask = async (nodeId: number, partitions: readonly TopicPartition[]): Promise<void> => {
    for (const dir of await describeLogDirs(cluster, nodeId, { partitions }))
      for (const replica of dir.replicas) {
        const whereabouts = found.get(replicaName({ ...replica, nodeId }))
        if (whereabouts) whereabouts[replica.isFuture ? 'future' : 'current'] = dir.path
      }
  }
  const running = [...byBroker].filter(([id]) => brokers.some(({ nodeId }) => nodeId === id))
  await Promise.all(running.map(([nodeId, own]) => ask(nodeId, own)))
  return found
}

/** A broker learns of a new replica a moment after the controller has assigned it, so moves are tried until `timeoutMs`. */
export async function startMoves(
  cluster: Cluster,
  moves: readonly ReplicaDir[],
  timeoutMs: number,
  onStart: (move: ReplicaDir) => void,
): Promise<void> {
  const deadline = performance.now() + timeoutMs
  const waiting = new Map(moves.map((move) => [replicaName(move), move]))
  for (;;) {
    for (const [nodeId, own] of Map.groupBy([...waiting.values()], (move) => move.nodeId)) {
      const results = await alterReplicaLogDirs(cluster, nodeId, own)
      const errors = new Map(results.map((result) => [replicaName({ ...result, nodeId }), result.error]))
      for (const move of own) {
        const [name, error] = [replicaName(move), errors.get(replicaName(move))]
        if (error?.error === 'REPLICA_NOT_AVAILABLE') continue
        if (error)
          throw new ToolError(
            `Failed to alter dir for ${name}`,
            undefined,
            `${move.path}: ${messageOf(error)}`,
          )
        waiting.delete(name)
        onStart(move)
      }
    }
    if (waiting.size === 0) return
    if (performance.now() >= deadline)
      throw new Refusal(
        `Timed out before log directory ${nounFor(waiting.size, 'move')} could be started for: ${[...waiting.keys()].join()}`,
      )
    await sleep(PAUSE_MS)
  }
}
