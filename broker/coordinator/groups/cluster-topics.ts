/**
 * Shows consumer groups the topics of the cluster, including the racks of their replicas. The last known rack of a
 * broker is kept while the broker is away, so that a broker restart does not change the topics for groups.
 */
import type { ClusterMetadata } from '../../metadata/cluster-metadata.ts'
import type { MetadataImage, TopicImage } from '../../metadata/image.ts'
import { topicHash } from './consumer/topic-hash.ts'
import type { TopicsView } from './consumer/topics-view.ts'

type Metadata = Pick<ClusterMetadata, 'image'>

export class ClusterTopics {
  readonly #metadata: Metadata
  readonly #racks = new Map<number, string | null>()
  /** Hashes of topics. Each change of a topic makes a new image object, which gets its own hash. */
  readonly #hashes = new WeakMap<TopicImage, bigint>()
  #aclRevision: number | undefined

  constructor(metadata: Metadata) {
    this.#metadata = metadata
  }

  /** Remembers the racks of the registered brokers. */
  seeBrokers({ brokers }: Pick<MetadataImage, 'brokers'>): void {
    for (const { id, rack } of brokers.values()) this.#racks.set(id, rack)
  }

  /** With other ACLs, a regular expression may find other topics. */
  seeAclChange({ revision }: Pick<MetadataImage, 'revision'>): void {
    this.#aclRevision = revision
  }

  /** The topics of the current metadata. */
  view(): TopicsView {
    const { revision, topics, topicNames } = this.#metadata.image
    return {
      revision,
      aclRevision: this.#aclRevision,
      topic: (name) => {
        const topic = topics.get(name)
        return topic === undefined ? undefined : { id: topic.id, partitionCount: topic.partitions.length }
      },
      hashOf: (name) => {
        const topic = topics.get(name)
        return topic === undefined ? undefined : this.#hashOf(topic)
      },
      nameOf: (topicId) => topicNames.get(topicId),
    }
  }

  #hashOf(topic: TopicImage): bigint {
    const known = this.#hashes.get(topic)
    if (known !== undefined) return known
    const { name, id, partitions } = topic
    const racks = partitions.map(({ replicas }) => replicas.flatMap((each) => this.#racks.get(each) ?? []))
    const hash = topicHash({ name, id, racks })
    this.#hashes.set(topic, hash)
    return hash
  }
}
