/**
 * Cluster metadata that the test sets. It offers what the coordinators need of ClusterMetadata, without a
 * quorum.
 */
import type { ImageListener } from '../../broker/metadata/cluster-metadata.ts'
import type { BrokerRegistration, MetadataImage, TopicImage } from '../../broker/metadata/image.ts'
import { EMPTY_IMAGE } from '../../broker/metadata/image-fold.ts'
import { waitUntil } from './wait-until.ts'

const NOTHING_ELSE = { controllerChanged: false, brokerConfigsChanged: false, clientQuotasChanged: false }

export class ImageSource {
  image: MetadataImage = EMPTY_IMAGE
  readonly minInSyncReplicas = (): number => 2
  readonly #listeners = new Set<ImageListener>()

  subscribe(listener: ImageListener): () => void {
    this.#listeners.add(listener)
    listener(
      this.image,
      { topics: new Set(this.image.topics.keys()), brokers: new Set(), ...NOTHING_ELSE },
      EMPTY_IMAGE,
    )
    return () => this.#listeners.delete(listener)
  }

  async waitFor(condition: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean> {
    await waitUntil(() => condition(this.image), 'the image is as wanted', timeoutMs)
    return true
  }

  /** Sets the topics. A topic that is left out was deleted. */
  setTopics(...topics: readonly TopicImage[]): void {
    const names = [...this.image.topics.keys(), ...topics.map(({ name }) => name)]
    const gone = [...this.image.topicNames].filter(([id]) => topics.every((topic) => topic.id !== id))
    this.#publish(
      {
        topics: new Map(topics.map((topic) => [topic.name, topic])),
        topicNames: new Map(topics.map(({ id, name }) => [id, name])),
      },
      names,
      new Map(gone),
    )
  }

  /** The topic is missing from the metadata, but was not deleted. */
  loseTopic(name: string): void {
    const topics = new Map(this.image.topics)
    topics.delete(name)
    const topicNames = new Map([...topics.values()].map((topic) => [topic.id, topic.name]))
    this.#publish({ topics, topicNames }, [name])
  }

  /** Sets the ids of the live brokers. */
  setBrokers(...ids: readonly number[]): void {
    this.#publish({ brokers: new Map(ids.map((id) => [id, brokerImage(id)])) }, [])
  }

  setController(brokerId: number, epoch: number): void {
    this.#publish({ controller: { brokerId, epoch, revision: epoch } }, [])
  }

  #publish(
    change: Partial<MetadataImage>,
    topics: readonly string[],
    deletedTopics: ReadonlyMap<string, string> = new Map(),
  ): void {
    const previous = this.image
    this.image = { ...previous, ...change, revision: previous.revision + 1 }
    const delta = { topics: new Set(topics), deletedTopics, brokers: new Set<number>(), ...NOTHING_ELSE }
    for (const listener of this.#listeners) listener(this.image, delta, previous)
  }
}

function brokerImage(id: number): BrokerRegistration {
  const endpoint = { listener: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: `host-${id}`, port: 9092 }
  return {
    id,
    epoch: 1,
    endpoints: [endpoint],
    rack: null,
    shuttingDown: false,
    offlineReplicas: new Map(),
    missingReplicas: new Map(),
    completeSince: 0,
    revision: 1,
  }
}

/** A topic whose partitions are all led by `leader`. */
export function topicImage(name: string, id: string, partitions: number, leader = 1): TopicImage {
  return {
    name,
    id,
    configs: new Map(),
    revision: 1,
    partitions: Array.from({ length: partitions }, (_, index) => ({
      index,
      replicas: [leader],
      addingReplicas: [],
      removingReplicas: [],
      leader,
      leaderEpoch: 0,
      isr: [leader],
      stateRevision: 1,
      isrRevision: 1,
    })),
  }
}
