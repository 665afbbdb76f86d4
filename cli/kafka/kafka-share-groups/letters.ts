/** Reads dead letters, and finds the records that they stand for. */
import { KafkaError } from '../../../common/protocol/errors.ts'
import { DEAD_LETTER_HEADERS } from '../../../common/share-groups.ts'
import { partitionName } from '../../../client/admin/leaders.ts'
import type { Cluster, TopicPartition } from '../../../client/cluster.ts'
import type { ConsumedRecord } from '../../../client/consumer/partition-reader.ts'
import { Consumer } from '../../../client/consumer/consumer.ts'
import { topicError } from '../../../client/consumer/topic-watch.ts'
import { errorOf } from '../../../client/errors.ts'
import { type LogRange, rangesOf } from '../kafka-consumer-groups/positions.ts'

type Place = TopicPartition & { readonly offset: number }

/** `job` has the place and the content of the letter's record. */
export type Letter = { readonly place: Place } & (
  | { readonly job: ConsumedRecord; readonly doubt: string | undefined }
  | { readonly job?: undefined; readonly problem: string }
)

const HEADER_PREFIX = '__dlq.errors.'
/** Originals that are further apart get a fetch each. */
const NEAR_OFFSETS = 1000
/** The clocks of a producer and a broker may differ this much without a warning. */
const CLOCK_SKEW_MS = 60_000

export class LetterReader {
  readonly #cluster: Cluster
  readonly #groupId: string
  readonly #letters: Consumer
  readonly #originals: Consumer

  constructor(cluster: Cluster, groupId: string) {
    this.#cluster = cluster
    this.#groupId = groupId
    const options = {
      // A share group may have delivered records of aborted and open transactions.
      readCommitted: false,
      fetchMaxWaitMs: 10,
      maxBufferedBytes: 4 * 1024 * 1024,
    } as const
    this.#letters = new Consumer(cluster, options)
    this.#originals = new Consumer(cluster, options)
  }

  /** The letters of the group in a part of the dead-letter topic, some at a time. */
  async *read(range: LogRange): AsyncGenerator<Letter[]> {
    for await (const records of this.#recordsIn(this.#letters, range)) {
      const own = records.filter((record) => headerOf(record, 'group') === this.#groupId)
      const sources = own.map(sourceOf)
      const topics = [...new Set(sources.flatMap((source) => source?.topic ?? []))]
      if (topics.length > 0) await this.#cluster.metadata(topics)
      const bare = sources.filter((source, index) => source && !isCopy(own[index]!) && this.#exists(source))
      const originals = await this.#originalsAt(bare as Place[])
      yield own.map((record, index) => this.#letterOf(record, sources[index], originals))
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#letters.close(), this.#originals.close()])
  }

  #letterOf(
    letter: ConsumedRecord,
    source: Place | undefined,
    originals: ReadonlyMap<string, ConsumedRecord>,
  ): Letter {
    if (source === undefined) return { place: letter, problem: 'its headers do not say where it comes from' }
    if (!this.#exists(source)) return { place: letter, problem: `${partitionName(source)} no longer exists` }
    const topicId = headerOf(letter, 'topicId')
    if (!isCopy(letter) && topicId !== undefined && topicId !== this.#cluster.topic(source.topic)!.topicId)
      return {
        place: letter,
        problem: `it has no copy of its record, and ${source.topic} was created again since`,
      }
    const record = isCopy(letter) ? letter : originals.get(placeOf(source))
    if (record === undefined)
      return {
        place: letter,
        problem: `it has no copy of its record, and the log no longer has ${placeOf(source)}`,
      }
    const headers = record.headers.filter(({ key }) => !key.startsWith(HEADER_PREFIX))
    const doubt =
      topicId === undefined && record.timestamp > letter.timestamp + CLOCK_SKEW_MS
        ? `${placeOf(source)} is newer than the letter. If that topic was created again, this is another record`
        : undefined
    return { place: letter, job: { ...record, ...source, headers }, doubt }
  }

  /** Throws if the metadata does not prove either. */
  #exists({ topic, partition }: TopicPartition): boolean {
    const known = this.#cluster.topic(topic)!
    const error = errorOf(known)
    if (error === undefined) return partition < known.partitions.length
    if (error.error === 'UNKNOWN_TOPIC_OR_PARTITION') return false
    throw topicError(error, topic)
  }

  async #originalsAt(places: readonly Place[]): Promise<Map<string, ConsumedRecord>> {
    const wanted = new Set(places.map(placeOf))
    const found = new Map<string, ConsumedRecord>()
    for (const own of Map.groupBy(places, partitionName).values()) {
      const [log] = (await rangesOf(this.#cluster, [own[0]!])) as [LogRange]
      const offsets = own
        .map(({ offset }) => offset)
        .filter((offset) => offset >= log.start && offset < log.end)
      for (const stretch of stretchesOf(offsets))
        for await (const records of this.#recordsIn(this.#originals, { ...log, ...stretch }))
          for (const record of records) if (wanted.has(placeOf(record))) found.set(placeOf(record), record)
    }
    return found
  }

  async *#recordsIn(consumer: Consumer, range: LogRange): AsyncGenerator<ConsumedRecord[]> {
    const timeoutMs = this.#cluster.settings.callTimeoutMs
    consumer.assign([{ topic: range.topic, partition: range.partition, offset: range.start }])
    for (let position = range.start; position < range.end;) {
      const endMs = performance.now() + timeoutMs
      const records = await consumer.poll({ timeoutMs })
      if (records.length === 0 && performance.now() >= endMs - 1)
        throw new KafkaError(
          'REQUEST_TIMED_OUT',
          `${partitionName(range)} has returned no record for ${timeoutMs} ms.`,
        )
      position = await consumer.position(range)
      yield records.filter(({ offset }) => offset < range.end)
    }
  }
}

export function placeOf(place: Place): string {
  return `offset ${place.offset} of ${partitionName(place)}`
}

/** The broker's headers come last, so a record cannot imitate them. */
function headerOf({ headers }: ConsumedRecord, name: keyof typeof DEAD_LETTER_HEADERS): string | undefined {
  return headers.findLast(({ key }) => key === DEAD_LETTER_HEADERS[name])?.value?.toString()
}

function sourceOf(letter: ConsumedRecord): Place | undefined {
  const [topic = '', partition = '', offset = ''] = (['topic', 'partition', 'offset'] as const).map((name) =>
    headerOf(letter, name),
  )
  if (!/^[\w.-]{1,249}$/.test(topic) || !/^\d{1,9}$/.test(partition) || !/^\d{1,15}$/.test(offset))
    return undefined
  return { topic, partition: Number(partition), offset: Number(offset) }
}

/** Apache Kafka's letters lack our header. */
function isCopy(letter: ConsumedRecord): boolean {
  return (headerOf(letter, 'isCopy') ?? String(letter.key !== null || letter.value !== null)) === 'true'
}

function stretchesOf(offsets: readonly number[]): { start: number; end: number }[] {
  const stretches: { start: number; end: number }[] = []
  for (const offset of offsets.toSorted((a, b) => a - b)) {
    const last = stretches.at(-1)
    if (last !== undefined && offset - last.end < NEAR_OFFSETS) last.end = offset + 1
    else stretches.push({ start: offset, end: offset + 1 })
  }
  return stretches
}
