/** The topics: their partitions, settings and moves. */
import { RESOURCE_TYPES } from '../../client/admin/configs.ts'
import type { TopicMetadata } from '../../client/cluster.ts'
import type { Connection } from '../../client/connection.ts'
import { checked, errorOf } from '../../client/errors.ts'
import { DescribeConfigs } from '../../common/protocol/apis/describe-configs.ts'
import { ListPartitionReassignments } from '../../common/protocol/apis/list-partition-reassignments.ts'
import { Metadata } from '../../common/protocol/apis/metadata.ts'
import type { KafkaError } from '../../common/protocol/errors.ts'
import { Partition } from './partition.ts'
import { inParts, NAMES_IN_PART } from './parts.ts'
import type { TopicPicture } from './picture.ts'
import { isRefusal } from './reasons.ts'
import { sameJsonOr, sameListOr, sameMapOr, sameOr } from './sharing.ts'

interface Topic {
  readonly name: string
  readonly id: string
  readonly isInternal: boolean
  readonly partitions: Partition[]
  /** Undefined until the console has asked. */
  settings?: Pick<TopicPicture, keyof typeof KEYS>
}

const KEYS = {
  minInsyncReplicas: 'min.insync.replicas',
  cleanup: 'cleanup.policy',
  retentionMs: 'retention.ms',
  retentionBytes: 'retention.bytes',
}
const MOVES_WITHIN_MS = 5000

export class Topics {
  /** Whether the metadata was read once. */
  isRead = false
  /** The partitions of each leader, topic by topic. */
  byLeader: ReadonlyMap<number | null, readonly Partition[]> = new Map()
  /** The brokers that have a replica. */
  holders: ReadonlySet<number> = new Set()
  #topics = new Map<string, Topic>()
  #moving: readonly Partition[] = []
  #pictures: ReadonlyMap<string, TopicPicture> = new Map()
  #isChanged = false

  get lacksSettings(): boolean {
    return this.#topics.values().some(({ settings }) => settings === undefined)
  }

  partitionsOf(topic: string): readonly Partition[] | undefined {
    return this.#topics.get(topic)?.partitions
  }

  /** The next pictures show what others have told the partitions. */
  touch(): void {
    this.#isChanged = true
  }

  async readMetadata(broker: Connection): Promise<void> {
    const request = { topics: null, allowAutoTopicCreation: false }
    const { brokers, topics } = checked(await broker.request(Metadata, request, { minVersion: 1 }))
    if (brokers.length > 0) this.#describe(topics)
  }

  async readMoves(controller: Connection): Promise<void> {
    const request = { timeoutMs: MOVES_WITHIN_MS, topics: null }
    const { topics } = checked(await controller.request(ListPartitionReassignments, request))
    const moving = new Set<Partition>()
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, addingReplicas: adding, removingReplicas: removing } of partitions) {
        const partition = this.partitionsOf(name)?.[partitionIndex]
        if (partition === undefined) continue
        partition.move = sameJsonOr(partition.move, { adding, removing })
        moving.add(partition)
      }
    }
    for (const partition of this.#moving) if (!moving.has(partition)) partition.move = null
    if (moving.size + this.#moving.length > 0) this.touch()
    this.#moving = [...moving]
  }

  /** Reads what it can. Then it throws, if the broker has refused a topic. */
  async readSettings(broker: Connection, which: 'all' | 'new'): Promise<void> {
    const wanted = [...this.#topics.values()].filter(({ settings }) => which === 'all' || !settings)
    let refusal: KafkaError | undefined
    for (const part of inParts(wanted, NAMES_IN_PART)) {
      const resources = part.map(({ name }) => ({
        resourceType: RESOURCE_TYPES.topic,
        resourceName: name,
        configurationKeys: Object.values(KEYS),
      }))
      for (const result of (await broker.request(DescribeConfigs, { resources })).results) {
        const [topic, error] = [this.#topics.get(result.resourceName), errorOf(result)]
        if (topic === undefined || (error !== undefined && !isRefusal(error))) continue
        refusal ??= error
        const valueOf = (key: string): string | null =>
          result.configs.find(({ name }) => name === key)?.value ?? null
        const numberOf = (key: string): number | null => (valueOf(key) === null ? null : Number(valueOf(key)))
        topic.settings = {
          minInsyncReplicas: numberOf(KEYS.minInsyncReplicas),
          cleanup: valueOf(KEYS.cleanup),
          retentionMs: numberOf(KEYS.retentionMs),
          retentionBytes: numberOf(KEYS.retentionBytes),
        }
      }
      this.touch()
    }
    if (refusal !== undefined) throw refusal
  }

  pictures(): ReadonlyMap<string, TopicPicture> {
    if (!this.#isChanged) return this.#pictures
    this.#isChanged = false
    const pictures = new Map<string, TopicPicture>()
    for (const { name, isInternal, settings, partitions } of this.#topics.values()) {
      const former = this.#pictures.get(name)
      const picture = {
        name,
        isInternal,
        minInsyncReplicas: settings?.minInsyncReplicas ?? null,
        cleanup: settings?.cleanup ?? null,
        retentionMs: settings?.retentionMs ?? null,
        retentionBytes: settings?.retentionBytes ?? null,
        partitions: sameListOr(
          former?.partitions,
          partitions.map((partition) => partition.picture()),
        ),
      }
      pictures.set(name, sameOr(former, picture))
    }
    return (this.#pictures = sameMapOr(this.#pictures, pictures))
  }

  #describe(described: readonly TopicMetadata[]): void {
    const topics = new Map<string, Topic>()
    let isChanged = false
    for (const { name, topicId: id, isInternal, partitions } of described) {
      if (name === null) continue
      const former = this.#topics.get(name)
      // A topic that was deleted and created again has a new id, or fewer partitions.
      const isSame = former?.id === id && former.partitions.length <= (partitions.length || Infinity)
      const topic = isSame ? former : { name, id, isInternal, partitions: [] }
      while (topic.partitions.length < partitions.length)
        topic.partitions.push(new Partition(name, topic.partitions.length))
      for (const partition of partitions)
        if (topic.partitions[partition.partitionIndex]?.describe(partition)) isChanged = true
      if (!isSame) isChanged = true
      topics.set(name, topic)
    }
    this.isRead = true
    if (!isChanged && topics.size === this.#topics.size) return
    this.#topics = topics
    const all = [...topics.values()].flatMap(({ partitions }) => partitions)
    this.byLeader = Map.groupBy(all, ({ leader }) => leader)
    this.holders = new Set(all.flatMap(({ replicas }) => replicas))
    this.touch()
  }
}
