/**
 * Does what operators do to a cluster in use: deletes a topic and creates another one with its name, deletes records,
 * moves replicas, and elects preferred leaders. The operator repeats each request until it has taken effect.
 */
import { AlterPartitionReassignments } from '../../common/protocol/apis/alter-partition-reassignments.ts'
import { AlterReplicaLogDirs } from '../../common/protocol/apis/alter-replica-log-dirs.ts'
import { CreateTopics } from '../../common/protocol/apis/create-topics.ts'
import { DeleteRecords } from '../../common/protocol/apis/delete-records.ts'
import { DeleteTopics } from '../../common/protocol/apis/delete-topics.ts'
import { ElectLeaders } from '../../common/protocol/apis/elect-leaders.ts'
import type { MetadataImage } from '../../broker/metadata/image.ts'
import { targetOf } from '../../broker/metadata/reassignment.ts'
import type { Client } from './client.ts'
import { between, pick } from './random.ts'
import { LOG_DIRECTORIES } from './simulated-broker.ts'
import type { Story } from './story.ts'
import { Incarnation, REPLICATION_FACTOR, type TopicPlan } from './topics.ts'
import type { World } from './world.ts'

const RETRY_MS = 200
const PAUSE_MS = { least: 1_000, most: 8_000 }
const LANE = 'operator'
const PREFERRED = 0
const UNCLEAN = 1
const FEWEST_REPLICAS = 2

export interface OperatorOptions {
  readonly world: World
  readonly client: Client
  readonly story: Story
  /** The ids of the brokers, node by node. */
  readonly nodes: readonly (readonly number[])[]
}

export class Operator {
  readonly #o: OperatorOptions
  readonly #incarnations: Incarnation[] = []
  /** The partitions that were asked to move within their nodes. */
  readonly spread = new Set<string>()
  #stopping = false

  constructor(options: OperatorOptions) {
    this.#o = options
  }

  /** Every topic that was ever created. */
  get incarnations(): readonly Incarnation[] {
    return this.#incarnations
  }

  /** Creates the topic. Resolves when a new topic with that name exists. */
  async create(plan: TopicPlan): Promise<Incarnation> {
    const { world, client, story } = this.#o
    const former = this.#incarnations.filter((incarnation) => incarnation.plan === plan)
    const configs = Object.entries(plan.configs).map(([name, value]) => ({ name, value }))
    for (;;) {
      const found = await client.describe({ name: plan.name })
      if (found !== undefined && !former.some(({ topicId }) => topicId === found.topicId)) {
        const made = new Incarnation(plan, found.topicId, former.length + 1, story)
        this.#incarnations.push(made)
        return made
      }
      const { name, partitions: numPartitions } = plan
      const topic = { name, numPartitions, replicationFactor: REPLICATION_FACTOR, assignments: [], configs }
      const brokerId = pick(world.random, client.brokerIds)
      // If the former topic still exists, its deletion was not carried out.
      for (const { topicId } of former.slice(-1)) await this.#delete(topicId)
      const response = await client.send(LANE, brokerId, CreateTopics, 7, { topics: [topic] })
      const refusal = response?.topics[0]?.errorMessage
      if (refusal !== undefined && refusal !== null) story.tell(LANE, `not created: ${refusal}`)
      await world.sleep(RETRY_MS)
    }
  }

  async #delete(topicId: string): Promise<void> {
    const { world, client } = this.#o
    const request = { topics: [{ name: null, topicId }], timeoutMs: 1_000 }
    await client.send(LANE, pick(world.random, client.brokerIds), DeleteTopics, 6, request)
  }

  /**
   * Deletes the topic and creates another one with its name, again and again. `made` gets each new topic. Resolves
   * after `stop`.
   */
  async recreate(first: Incarnation, made: (incarnation: Incarnation) => void): Promise<void> {
    for (let present = first; ;) {
      await this.#pause()
      if (this.#stopping) return
      present.isEnded = true
      this.#o.story.tell(LANE, `deletes ${present.plan.name} and creates it again`)
      await this.#delete(present.topicId)
      present = await this.create(present.plan)
      made(present)
    }
  }

  /** Deletes records from the front of the topic's partitions. Resolves after `stop`. */
  async trim({ plan, topicId, histories }: Incarnation): Promise<void> {
    const { world, client, story } = this.#o
    for (;;) {
      await this.#pause()
      if (this.#stopping) return
      const index = Math.floor(world.random() * histories.length)
      const history = histories[index]!
      const offset = Math.floor(world.random() * (history.highWatermark + 1))
      const leader = await client.leaderOf(topicId, index)
      if (leader === undefined) continue
      history.mayBeginAt(offset)
      const partitions = [{ partitionIndex: index, offset }]
      const request = { topics: [{ name: plan.name, partitions }], timeoutMs: 2_000 }
      const response = await client.send(LANE, leader.brokerId, DeleteRecords, 2, request)
      const answer = response?.topics[0]?.partitions[0]
      if (answer?.errorCode !== 0) continue
      story.tell(LANE, `trimmed ${history.name} to ${answer.lowWatermark}`)
    }
  }

  /** Moves a partition of the topic to two or three of the nodes, in any order. Resolves after `stop`. */
  async move({ plan }: Incarnation): Promise<void> {
    const { world, client, story } = this.#o
    for (;;) {
      await this.#pause()
      if (this.#stopping) return
      const shuffled = this.#o.nodes
        .map((brokers) => this.#anyOf(brokers))
        .map((id) => ({ id, at: world.random() }))
        .toSorted((a, b) => a.at - b.at)
        .map(({ id }) => id)
      const replicas = shuffled.slice(0, pick(world.random, [FEWEST_REPLICAS, shuffled.length]))
      const partitionIndex = Math.floor(world.random() * plan.partitions)
      story.tell(LANE, `moves ${plan.name}-${partitionIndex} to ${replicas.join(', ')}`)
      const topics = [{ name: plan.name, partitions: [{ partitionIndex, replicas }] }]
      const brokerId = pick(world.random, client.brokerIds)
      await client.send(LANE, brokerId, AlterPartitionReassignments, 0, { topics })
    }
  }

  /** Moves replicas of any topic between the brokers of their nodes, as `set-brokers` does. Resolves after `stop`. */
  async moveWithinNodes(image: () => MetadataImage): Promise<void> {
    const { world, client, story, nodes } = this.#o
    if (nodes[0]!.length === 1) return
    for (;;) {
      await this.#pause()
      if (this.#stopping) return
      const { name, partitions } = pick(world.random, [...image().topics.values()])
      const partition = pick(world.random, partitions)
      const replicas = targetOf(partition).map((id) => this.#anyOf(nodes.find((node) => node.includes(id))!))
      this.spread.add(`${name}-${partition.index}`)
      story.tell(LANE, `moves ${name}-${partition.index} to ${replicas.join(', ')}`)
      const topics = [{ name, partitions: [{ partitionIndex: partition.index, replicas }] }]
      await client.send(LANE, pick(world.random, client.brokerIds), AlterPartitionReassignments, 0, {
        topics,
      })
    }
  }

  /** Draws no number if there is no choice, so that seeds with one broker a node keep their runs. */
  #anyOf(brokers: readonly number[]): number {
    return brokers.length === 1 ? brokers[0]! : pick(this.#o.world.random, brokers)
  }

  /** Moves replicas from one log directory of a broker to the other. Resolves after `stop`. */
  async relocate(topics: readonly Incarnation[]): Promise<void> {
    const { world, client, story } = this.#o
    for (;;) {
      await this.#pause()
      if (this.#stopping) return
      const { name, partitions: count } = pick(world.random, topics).plan
      const partition = Math.floor(world.random() * count)
      const brokerId = pick(world.random, client.brokerIds)
      const path = pick(world.random, LOG_DIRECTORIES)
      story.tell(LANE, `moves ${name}-${partition} of broker ${brokerId} to ${path}`)
      const dirs = [{ path, topics: [{ name, partitions: [partition] }] }]
      await client.send(LANE, brokerId, AlterReplicaLogDirs, 2, { dirs })
    }
  }

  /** Elects the preferred leaders again and again. Resolves after `stop`. */
  async electPreferred(): Promise<void> {
    const { world, client } = this.#o
    for (;;) {
      await this.#pause()
      if (this.#stopping) return
      const request = { electionType: PREFERRED, topicPartitions: null, timeoutMs: 1_000 }
      await client.send(LANE, pick(world.random, client.brokerIds), ElectLeaders, 2, request)
    }
  }

  /** Elects any live replica, whatever records it has. Asks until a broker answers, because old connections may be dead. */
  async electUncleanly(topic: string, index: number): Promise<void> {
    const { world, client, story } = this.#o
    story.tell(LANE, `has anybody elected for ${topic}-${index}`)
    const topicPartitions = [{ topic, partitions: [index] }]
    const request = { electionType: UNCLEAN, topicPartitions, timeoutMs: 1_000 }
    const ask = () => client.send(LANE, pick(world.random, client.brokerIds), ElectLeaders, 2, request)
    while ((await ask()) === undefined) await world.sleep(RETRY_MS)
  }

  /** Ends early after `stop`. */
  async #pause(): Promise<void> {
    const { world } = this.#o
    const endMs = world.nowMs + between(world.random, PAUSE_MS.least, PAUSE_MS.most)
    while (world.nowMs < endMs && !this.#stopping) await world.sleep(RETRY_MS)
  }

  stop(): void {
    this.#stopping = true
  }
}
