/**
 * Rules for the states of partitions in the metadata quorum, whichever broker writes them:
 *
 *   - One broker leads in each leader epoch.
 *   - Leader epochs never go back.
 *   - The in-sync replicas are replicas, and the leader is one of them. Former replicas count too if the quorum was
 *     restored or the assignment was unreadable, until brokers next write the assignment with the partition's state.
 *   - No broker that is short of disk space is elected while another in-sync replica has room.
 */
import {
  type BrokerValue,
  decodeBroker,
  decodePartitionState,
  decodeTopic,
  type PartitionState,
  partitionStateKey,
} from '../../broker/metadata/keys.ts'
import type { TreeUpdate } from '../../broker/metadata/store.ts'
import type { Story } from './story.ts'

const STATE = /^\/brokers\/topics\/([^/]+)\/partitions\/(\d+)\/state$/
const BROKER = /^\/brokers\/ids\/(\d+)$/
const TOPIC = /^\/brokers\/topics\/([^/]+)$/

/**
 * The leader of a partition without one. The state may keep the last leader's epoch. That is how a restored quorum
 * learns what it has forgotten.
 */
const NOBODY = -1

export class StateRules {
  readonly #story: Story
  readonly #states = new Map<string, PartitionState>()
  readonly #assignments = new Map<string, readonly (readonly number[])[]>()
  /** Every broker that has been a replica, by the key of the partition's state. */
  readonly #everReplicas = new Map<string, Set<number>>()
  /** Keys of the states whose brokers may know another assignment than the quorum has. */
  readonly #inDoubt = new Set<string>()
  readonly #brokers = new Map<number, BrokerValue>()

  constructor(story: Story) {
    this.#story = story
  }

  /** The quorum was restored to this tree, so all later states are forgotten. */
  restart(tree: TreeUpdate): void {
    this.#states.clear()
    this.#assignments.clear()
    this.#brokers.clear()
    for (const key of this.#everReplicas.keys()) this.#inDoubt.add(key)
    this.check(tree)
  }

  /** The value of `key` cannot be read for a while. */
  damaged(key: string): void {
    for (const state of this.#everReplicas.keys()) if (state.startsWith(`${key}/`)) this.#inDoubt.add(state)
  }

  check({ changes, reset }: TreeUpdate): void {
    const assigned = new Set<string>()
    for (const { key, entry } of changes) {
      const topic = TOPIC.exec(key)?.[1]
      if (topic === undefined) continue
      if (entry === undefined) this.#assignments.delete(topic)
      else this.#assign(topic, decodeTopic(entry.value).assignment)
      if (!reset) assigned.add(topic)
    }
    for (const { key, entry } of changes) {
      const id = Number(BROKER.exec(key)?.[1] ?? Number.NaN)
      if (entry === undefined) this.#brokers.delete(id)
      else if (!Number.isNaN(id)) this.#brokers.set(id, decodeBroker(entry.value))
    }
    for (const { key, entry } of changes) {
      const [, topic, index] = STATE.exec(key) ?? []
      if (topic === undefined || index === undefined) continue
      if (assigned.has(topic)) this.#inDoubt.delete(key)
      const replicas = this.#inDoubt.has(key)
        ? [...this.#everReplicas.get(key)!]
        : this.#assignments.get(topic)?.[Number(index)]
      if (entry === undefined) this.#states.delete(key)
      else this.#checkState(key, decodePartitionState(entry.value), replicas)
    }
  }

  #assign(topic: string, assignment: readonly (readonly number[])[]): void {
    this.#assignments.set(topic, assignment)
    for (const [index, replicas] of assignment.entries()) {
      const key = partitionStateKey(topic, index)
      this.#everReplicas.set(key, new Set([...(this.#everReplicas.get(key) ?? []), ...replicas]))
    }
  }

  #isWorseThan(leader: number, others: readonly number[]): boolean {
    const hasRoom = (id: number): boolean => {
      const broker = this.#brokers.get(id)
      return broker !== undefined && !broker.shuttingDown && !broker.shortOfSpace
    }
    return this.#brokers.get(leader)?.shortOfSpace === true && others.some(hasRoom)
  }

  #checkState(key: string, next: PartitionState, replicas: readonly number[] = []): void {
    const { leader, leaderEpoch, isr } = next
    const before = this.#states.get(key)
    this.#states.set(key, next)
    const wrong =
      isr.length === 0 || isr.some((id) => !replicas.includes(id))
        ? `its in-sync replicas are not some of [${replicas.join()}]`
        : leader !== NOBODY && !isr.includes(leader)
          ? 'its leader is not in sync'
          : before === undefined
            ? undefined
            : leaderEpoch < before.leaderEpoch
              ? `its leader epoch was ${before.leaderEpoch}`
              : leaderEpoch === before.leaderEpoch && leader !== before.leader && leader !== NOBODY
                ? `broker ${before.leader} led in that epoch`
                : leader !== before.leader && this.#isWorseThan(leader, isr)
                  ? 'its new leader is short of space, and another has room'
                  : undefined
    if (wrong !== undefined) this.#story.violation(`${key} became ${JSON.stringify(next)}: ${wrong}`)
  }
}
