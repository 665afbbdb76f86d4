/**
 * Fetches ahead of the application: one request at a time to each leader, while at most one of its responses is unread.
 * A request has all of the leader's partitions. Otherwise a busy partition would wait while the broker holds a request
 * for idle ones.
 *
 * With concurrent handlers, a slow partition must not keep the others from their records. So while it holds the two responses, a
 * request has only the partitions without records.
 *
 * A request names the leader epoch of the last fetched batch, so the leader says if its log has diverged (KIP-595).
 * After an error, a partition waits for the next refresh of the metadata. The refreshes back off.
 */
import { Fetch } from '../../common/protocol/apis/fetch.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { splitBatches } from '../../common/protocol/record-batch.ts'
import { type DecodedResponse, ZERO_UUID } from '../../common/protocol/schema.ts'
import type { Broker } from '../cluster.ts'
import { checked, errorOf } from '../errors.ts'
import type { Background } from './background.ts'
import { FetchSession, type PartitionFetch } from './fetch-session.ts'
import { madeAgain } from './new-partitions.ts'
import type { Delivery, PartitionReader } from './partition-reader.ts'
import type { Readers } from './readers.ts'
import { NoPositionError, type StartOffsets } from './start-offsets.ts'
import { topicError, type TopicWatch } from './topic-watch.ts'

type Response = DecodedResponse<typeof Fetch>
type Answer = Response['responses'][number]['partitions'][number]

interface Asked extends PartitionFetch {
  readonly version: number
}

interface Source {
  readonly session: FetchSession
  isBusy: boolean
  requests: number
  /** When the last request for all partitions has ended. */
  fullAtMs: number
}

/** If a response is this late, the consumer asks whether the partitions have other leaders. */
const OVERDUE_MS = 2000
/** If the metadata stays behind a position's leader epoch for this long, the epoch is from another log. */
const STALE_METADATA_MS = 10_000
const LAST_VERSION_WITH_NAMES = 12

export class Fetcher {
  readonly #background: Background
  readonly #readers: Readers
  readonly #watch: TopicWatch
  readonly #starts: StartOffsets
  readonly #sources = new Map<number, Source>()
  #isPlanned = false

  constructor(background: Background, readers: Readers, watch: TopicWatch, starts: StartOffsets) {
    this.#background = background
    this.#readers = readers
    this.#watch = watch
    this.#starts = starts
  }

  /** Sends the requests that are due, once the running code has made all its changes. */
  planSoon(): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    queueMicrotask(() => {
      this.#isPlanned = false
      if (!this.#background.signal.aborted) this.#plan()
    })
  }

  onMetadata(): void {
    for (const reader of this.#readers.all()) if (reader.waitsFor === 'metadata') reader.waitsFor = undefined
    this.planSoon()
  }

  #plan(): void {
    const { settings } = this.#background
    const byLeader = new Map<Broker, PartitionReader[]>()
    const starting: PartitionReader[] = []
    const readers = this.#readers.all()
    for (const reader of readers) {
      const leader = this.#leaderIfDue(reader)
      if (leader === undefined) continue
      if (reader.start !== undefined) starting.push(reader)
      else if (!reader.isPaused) (byLeader.get(leader) ?? byLeader.set(leader, []).get(leader)!).push(reader)
    }
    this.#starts.find(starting)

    // Paused partitions may keep a third of the bound. Each leader may have two responses in the rest.
    const third = settings.maxBufferedBytes / 3
    const paused = readers.filter(({ isPaused }) => isPaused)
    if (bytesOf(deliveriesOf(paused)) > third)
      for (const reader of paused) if (reader.chunks.length > 0) reader.rewind()
    const maxBytes = Math.min(settings.fetchMaxBytes, Math.ceil(third / byLeader.size))
    for (const [leader, own] of byLeader) {
      const source = this.#sourceOf(leader)
      if (source.isBusy) continue
      const deliveries = deliveriesOf(own)
      if (deliveries.length < 2) void this.#fetch(leader, source, own, maxBytes)
      else if (this.#readers.isConcurrent && bytesOf(deliveries) <= maxBytes) {
        const empty = own.filter(({ chunks }) => chunks.length === 0)
        // The broker holds the request only as long as the others have taken so far. So it hardly delays them if they are quick.
        const waitMs = Math.min(Math.ceil(performance.now() - source.fullAtMs), settings.fetchMaxWaitMs)
        if (empty.length > 0) void this.#fetch(leader, source, empty, maxBytes, waitMs)
      }
    }
  }

  /** Returns the leader, unless the partition has to wait for something. */
  #leaderIfDue(reader: PartitionReader): Broker | undefined {
    if (this.#readers.hasFailed(reader)) return undefined
    const { cluster } = this.#background
    this.#checkTopicId(reader, cluster.topic(reader.topic)?.topicId ?? ZERO_UUID)
    if (reader.waitsFor === 'reading' && !reader.hasUnread) reader.waitsFor = undefined
    const leader = cluster.leaderOf(reader)
    if (leader === undefined || this.#isMetadataStale(reader)) reader.waitsFor ??= 'metadata'
    if (reader.waitsFor === 'metadata') this.#watch.refreshSoon()
    return reader.waitsFor === undefined ? leader : undefined
  }

  /** All records of a topic that was made again are new to the consumer, so it reads them from the beginning. */
  #checkTopicId(reader: PartitionReader, topicId: string): void {
    if (topicId === reader.topicId || topicId === ZERO_UUID) return
    // Before the first answer, the former id may have come from old metadata.
    const isMadeAgain = reader.topicId !== ZERO_UUID && reader.endOffset !== undefined
    reader.topicId = topicId
    if (!isMadeAgain) return
    this.#background.warn(madeAgain(reader))
    reader.endOffset = reader.beganAt = reader.committedOffset = undefined
    reader.moveTo(this.#background.settings.autoOffsetReset === 'none' ? 'reset' : 'earliest')
  }

  /** A former leader would call the position out of range, and the consumer would skip or repeat records. */
  #isMetadataStale(reader: PartitionReader): boolean {
    const leaderEpoch = this.#leaderEpochOf(reader)
    if (leaderEpoch >= 0 && leaderEpoch < reader.fetchEpoch) {
      reader.staleSinceMs ??= performance.now()
      if (performance.now() - reader.staleSinceMs < STALE_METADATA_MS) return true
      reader.fetchEpoch = -1
    }
    reader.staleSinceMs = undefined
    return false
  }

  #leaderEpochOf({ topic, partition }: PartitionReader): number {
    return this.#background.cluster.topic(topic)?.partitions[partition]?.leaderEpoch ?? -1
  }

  #sourceOf({ nodeId }: Broker): Source {
    const source = this.#sources.get(nodeId) ?? {
      session: new FetchSession(),
      isBusy: false,
      requests: 0,
      fullAtMs: 0,
    }
    this.#sources.set(nodeId, source)
    return source
  }

  async #fetch(
    leader: Broker,
    source: Source,
    readers: PartitionReader[],
    maxBytes: number,
    shortWaitMs?: number,
  ): Promise<void> {
    const { settings } = this.#background
    // A broker without a session fills its response in this order, so each partition must be the first at times.
    const first = source.requests++ % readers.length
    const asked = [...readers.slice(first), ...readers.slice(0, first)].map((reader) =>
      this.#requestOf(reader),
    )
    const hasIds = asked.every(({ topicId }) => topicId !== ZERO_UUID)
    const overdue = setInterval(
      () => this.#watch.refreshSoon(),
      Math.min(settings.fetchMaxWaitMs + OVERDUE_MS, 60_000),
    )
    source.isBusy = true
    try {
      const response = await this.#background.connection(leader, 'fetch').request(
        Fetch,
        {
          maxWaitMs: shortWaitMs ?? settings.fetchMaxWaitMs,
          minBytes: Math.min(settings.fetchMinBytes, maxBytes),
          maxBytes,
          isolationLevel: settings.readCommitted ? 1 : 0,
          ...source.session.request(asked),
        },
        {
          heldMs: settings.fetchMaxWaitMs,
          ...(!hasIds && { maxVersion: LAST_VERSION_WITH_NAMES }),
        },
      )
      source.session.answered(checked(response).sessionId)
      this.#receive(response, asked)
    } catch (error) {
      source.session.restart()
      this.#background.report(error)
      for (const { reader } of asked) reader.waitsFor ??= 'metadata'
    } finally {
      clearInterval(overdue)
      source.isBusy = false
      if (shortWaitMs === undefined) source.fullAtMs = performance.now()
      this.planSoon()
    }
  }

  #requestOf(reader: PartitionReader): Asked {
    return {
      reader,
      version: reader.version,
      name: reader.name,
      topic: reader.topic,
      topicId: reader.topicId,
      partition: reader.partition,
      fetchOffset: reader.fetchOffset,
      lastFetchedEpoch: reader.fetchEpoch,
      currentLeaderEpoch: this.#leaderEpochOf(reader),
      partitionMaxBytes: this.#background.settings.maxPartitionFetchBytes,
    }
  }

  #receive({ responses }: Response, asked: readonly Asked[]): void {
    const delivery: Delivery = { sizeBytes: 0, unreadChunks: 0 }
    const byTopic = Map.groupBy(asked, responses[0]?.topic ? ({ topic }) => topic : ({ topicId }) => topicId)
    for (const { topic, topicId, partitions } of responses) {
      const desired = new Map(byTopic.get(topic || topicId)?.map((request) => [request.partition, request]))
      for (const answer of partitions) {
        delivery.sizeBytes += answer.records?.length ?? 0
        const request = desired.get(answer.partitionIndex)
        if (request === undefined) continue
        const { reader, version, fetchOffset } = request
        if (reader.version === version && reader.fetchOffset === fetchOffset)
          this.#take(reader, answer, delivery)
      }
    }
  }

  #take(reader: PartitionReader, answer: Answer, delivery: Delivery): void {
    const error = errorOf(answer)
    if (error?.error === 'OFFSET_OUT_OF_RANGE') return this.#outOfRange(reader)
    if (error?.error === 'CORRUPT_MESSAGE') return this.#damaged(reader)
    if (error !== undefined) return this.#refused(reader, error)
    if (answer.divergingEpoch.endOffset >= 0) return this.#diverged(reader, answer.divergingEpoch)
    const { readCommitted } = this.#background.settings
    reader.endOffset = readCommitted ? answer.lastStableOffset : answer.highWatermark
    try {
      const batches = answer.records === null ? [] : splitBatches(answer.records)
      const aborted = (readCommitted && answer.abortedTransactions) || []
      aborted.sort((a, b) => b.firstOffset - a.firstOffset)
      if (batches.length > 0) this.#readers.deliver(reader, { delivery, batches, aborted })
    } catch (damage) {
      this.#readers.fail(reader, topicError(damage as KafkaError, reader.topic))
    }
  }

  #refused(reader: PartitionReader, error: KafkaError): void {
    if (error.error === 'UNKNOWN_SERVER_ERROR' || error.retriable) reader.waitsFor = 'metadata'
    else this.#readers.fail(reader, topicError(error, reader.topic))
  }

  /** The application gets the records before the damage first. Only the broker knows where the damage ends. */
  #damaged(reader: PartitionReader): void {
    const problem = `The batch at offset ${reader.fetchOffset} of ${reader.name} cannot be read: the broker reports it as damaged. To skip it, seek past the offsets that the broker's log names.`
    if (reader.hasUnread) reader.waitsFor = 'reading'
    else this.#readers.fail(reader, new KafkaError('CORRUPT_MESSAGE', problem))
  }

  /** Retention may have removed records that are fetched already. The application gets them first. */
  #outOfRange(reader: PartitionReader): void {
    if (reader.hasUnread) reader.waitsFor = 'reading'
    else
      this.#goOn(
        reader,
        'out of range',
        `Partition ${reader.name} has no offset ${reader.position}.`,
        'reset',
      )
  }

  /** The leader's log ends `epoch` at `endOffset`. What the consumer has fetched beyond that is lost. */
  #diverged(reader: PartitionReader, { epoch, endOffset }: Answer['divergingEpoch']): void {
    if (reader.hasUnread) return reader.rewind()
    const offset = Math.min(endOffset, reader.position)
    const problem = `The log of ${reader.name} was truncated to offset ${offset}, after this consumer had read up to ${reader.position}.`
    this.#goOn(reader, 'truncated', problem, offset, epoch)
  }

  #goOn(
    reader: PartitionReader,
    why: NoPositionError['why'],
    problem: string,
    to: number | 'reset',
    epoch = -1,
  ): void {
    const { autoOffsetReset } = this.#background.settings
    if (autoOffsetReset === 'none')
      return this.#readers.fail(reader, new NoPositionError(reader, why, problem))
    const next =
      to === 'reset'
        ? `Retention may have deleted unread records. Going on with autoOffsetReset ${JSON.stringify(autoOffsetReset)}. To stop instead, set it to "none".`
        : `Going on at ${to}.`
    this.#background.warn(`${problem} ${next}`)
    reader.moveTo(to, epoch)
  }
}

function bytesOf(deliveries: readonly Delivery[]): number {
  return deliveries.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}

function deliveriesOf(readers: readonly PartitionReader[]): Delivery[] {
  const deliveries = new Set<Delivery>()
  for (const { chunks } of readers) for (const { delivery } of chunks) deliveries.add(delivery)
  return [...deliveries]
}
