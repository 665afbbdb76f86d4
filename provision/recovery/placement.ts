/**
 * Chooses the brokers that have a rebuilt partition's replicas. It first chooses the nodes, and then one broker on each of them.
 * A replica may have moved between the brokers of a node since the snapshot, and a node has two logs while it moves.
 */
import { nodeOfBroker } from '../../common/broker-ids.ts'
import type { NodeEvidence, Replica } from '../on-host/evidence.ts'
import { bestLogs, type BestLogs } from './best-logs.ts'

export class Placement {
  readonly #nodes: readonly number[]
  /** The node of each broker whose log directories were read. */
  readonly #nodeOf: ReadonlyMap<number, number>
  readonly #starting: ReadonlySet<number>

  constructor(nodes: readonly NodeEvidence[]) {
    this.#nodes = nodes.map(({ node }) => node)
    this.#starting = new Set(nodes.flatMap(({ brokers }) => brokers))
    this.#nodeOf = new Map(
      nodes.flatMap(({ node, brokers, directories }) => {
        const ids = [...brokers, ...directories.flatMap(({ broker }) => broker ?? [])]
        return ids.map((id) => [id, node] as const)
      }),
    )
  }

  wasRead(broker: number): boolean {
    return this.#nodeOf.has(broker)
  }

  /**
   * Returns the assignment in the snapshot. If the partition has moved since, so that other nodes have the best logs, returns
   * the nodes that have one. On each node, the broker with the better log has the replica.
   */
  from(
    assigned: readonly number[],
    logs: readonly Replica[],
    best: BestLogs,
    isMoving: boolean,
  ): readonly number[] {
    const heirOf = (id: number): number => this.#heirOf(id, isMoving)
    const keepers = keepersOf(logs, best, assigned)
    const nodeOf = (id: number): number => nodeOfBroker(id, this.#nodes)
    const moved = [...keepers.values()].filter(
      (id) => best.brokers.includes(id) && !assigned.some((other) => nodeOf(other) === nodeOf(id)),
    )
    const holding = assigned.flatMap((id) => keepers.get(nodeOf(id)) ?? [])
    if (moved.length > 0) return [...new Set([...holding, ...moved])]
    // A move between two brokers of a node goes on.
    if (holding.every((id) => assigned.includes(id)) && assigned.every((id) => heirOf(id) === id))
      return assigned
    return onePerNode(
      assigned.map((id) => keepers.get(nodeOf(id)) ?? heirOf(id)),
      nodeOf,
    )
  }

  /**
   * Without a snapshot: returns the nodes that have a log, and each partition starts with another of them. `fallback` is for a
   * partition without any log.
   */
  fromLogs(logs: readonly Replica[], best: BestLogs, fallback: readonly number[]): readonly number[] {
    const those = logs.length > 0 ? [...keepersOf(logs, best, []).values()] : fallback
    const first = (logs[0]?.partition ?? 0) % those.length
    return [...those.slice(first), ...those.slice(0, first)]
  }

  /** Replaces nodes that have left the cluster with other nodes, if there are any. The topic must have no logs. */
  withoutAbsent(assigned: readonly number[]): readonly number[] {
    const nodeOf = (id: number): number => nodeOfBroker(id, this.#nodes)
    const others = this.#nodes.filter((node) => !assigned.some((id) => nodeOf(id) === node))
    return onePerNode(assigned, nodeOf).flatMap((id) => {
      if (this.#starting.has(id)) return [id]
      return this.#nodes.includes(nodeOf(id)) ? [nodeOf(id)] : others.splice(0, 1)
    })
  }

  /**
   * The first broker takes the place of an extra broker that its node no longer starts. A broker without a folder stays, so that
   * it is reported. But if its partition was moving, set-brokers has emptied and removed the folder since.
   */
  #heirOf(broker: number, isMoving: boolean): number {
    if (this.#starting.has(broker)) return broker
    return this.#nodeOf.get(broker) ?? (isMoving ? nodeOfBroker(broker, this.#nodes) : broker)
  }
}

/**
 * Returns the broker with the better log on each node, in the order of the nodes. Of equal logs, the one that comes first in
 * `assigned` stays, which is the target of a move.
 */
function keepersOf(
  logs: readonly Replica[],
  best: BestLogs,
  assigned: readonly number[],
): Map<number, number> {
  const byNode = [...Map.groupBy(logs, ({ node }) => node)].toSorted(([a], [b]) => a - b)
  return new Map(
    byNode.map(([node, own]) => {
      const complete = best.brokers.filter((id) => own.some(({ broker }) => broker === id))
      const equal = complete.length > 0 ? complete : bestLogs(own).brokers
      return [node, assigned.find((id) => equal.includes(id)) ?? equal[0]!]
    }),
  )
}

function onePerNode(brokers: readonly number[], nodeOf: (broker: number) => number): number[] {
  return Array.from(Map.groupBy(brokers, nodeOf).values(), ([first]) => first!)
}
