/** The client's side of a fetch session with one broker (KIP-227). A request names only the partitions that have changed. */
import type { Fetch } from '../../common/protocol/apis/fetch.ts'
import {
  epochAfter,
  FULL,
  FULL_WITHOUT_SESSION,
  NO_SESSION,
} from '../../common/protocol/fetch-session-epochs.ts'
import type { RequestToSend } from '../../common/protocol/schema.ts'
import type { TopicPartition } from '../cluster.ts'
import type { PartitionReader } from './partition-reader.ts'

/** What a fetch asks about one partition. */
export interface PartitionFetch extends TopicPartition {
  readonly reader: PartitionReader
  readonly name: string
  readonly topicId: string
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly currentLeaderEpoch: number
  readonly partitionMaxBytes: number
}

type SessionFields = Pick<
  RequestToSend<typeof Fetch>,
  'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'
>

/** With fewer partitions a session saves little, and takes one of the broker's few slots. */
const MIN_PARTITIONS = 16

export class FetchSession {
  #id = NO_SESSION
  #epoch = FULL
  #told = new Map<string, PartitionFetch>()

  /** Returns the part of the next request that asks for `desired`. */
  request(desired: readonly PartitionFetch[]): SessionFields {
    // A broker says only once where a partition ends, so a new reader needs a new session.
    const isReplaced = ({ name, topicId, reader }: PartitionFetch): boolean => {
      const told = this.#told.get(name)
      return told !== undefined && (told.topicId !== topicId || told.reader !== reader)
    }
    if (desired.some(isReplaced)) this.restart()
    const before = this.#told
    this.#told = new Map(desired.map((request) => [request.name, request]))
    const changed = desired.filter((request) => !isSame(request, before.get(request.name)))
    const forgotten = [...before.values()].filter(({ name }) => !this.#told.has(name))
    return {
      sessionId: this.#id,
      sessionEpoch:
        this.#epoch === FULL && desired.length < MIN_PARTITIONS ? FULL_WITHOUT_SESSION : this.#epoch,
      topics: inTopics(changed, (request) => request),
      forgottenTopicsData: inTopics(forgotten, ({ partition }) => partition),
    }
  }

  /** Takes the session id of a successful response. A broker that has no room for a session answers NO_SESSION. */
  answered(sessionId: number): void {
    this.#id = sessionId
    if (sessionId === NO_SESSION) this.restart()
    else this.#epoch = epochAfter(this.#epoch)
  }

  /** The next request names all partitions, and replaces the session. */
  restart(): void {
    this.#epoch = FULL
    this.#told = new Map()
  }
}

function isSame(request: PartitionFetch, told: PartitionFetch | undefined): boolean {
  return (
    request.fetchOffset === told?.fetchOffset &&
    request.lastFetchedEpoch === told.lastFetchedEpoch &&
    request.currentLeaderEpoch === told.currentLeaderEpoch
  )
}

function inTopics<Part>(
  desired: readonly PartitionFetch[],
  partOf: (request: PartitionFetch) => Part,
): { topic: string; topicId: string; partitions: Part[] }[] {
  return Array.from(
    Map.groupBy(desired, ({ topic }) => topic),
    ([topic, own]) => ({
      topic,
      topicId: own[0]!.topicId,
      partitions: own.map(partOf),
    }),
  )
}
