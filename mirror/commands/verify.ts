/** Reads both clusters, and compares every batch that both must have. */
import { hash } from 'node:crypto'

import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, LATEST } from '../../client/admin/offsets.ts'
import type { Cluster, TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import { readEndMarker } from '../../common/protocol/control-records.ts'
import { KafkaError } from '../../common/protocol/errors.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { ByteRate } from '../../common/runtime/byte-rate.ts'
import { counted, listed } from '../../common/runtime/words.ts'
import { isRepartition } from '../application-topics.ts'
import { areEqual, haveOneOrigin, takeBatches } from '../copy/batches.ts'
import type { Mirror } from '../mirror.ts'
import { partitionKey } from '../notes.ts'
import {
  atSource,
  command,
  CopyError,
  distinct,
  diverged,
  isError,
  keepOrRecopy,
  problem,
} from '../problems.ts'
import { fetchOne, type Leadership, offsetAt, withLeader } from '../requests.ts'
import { offsetsOf } from '../topic-admin.ts'
import { lateWrites, lostCopy } from '../topic-problems.ts'
import { hasEnded, partitionsOf, type TopicPair } from '../topics.ts'
import type { CommandContext } from './context.ts'
import { ACCEPTED_LOSS, unfinished, withAcceptedLoss } from './ending.ts'
import type { VerifyReport } from './reports.ts'

const FETCH_BYTES = 2 * 2 ** 20
const AT_ONCE = 4
const MAX_LONE_KEYS = 500_000
const PROGRESS_MS = 5000

export async function verify({ mirror, snapshot, chosen, progress }: CommandContext): Promise<VerifyReport> {
  if (snapshot.sourceFailure) return { topics: [], problems: [snapshot.sourceFailure.problem], remarks: [] }
  const { clock, store } = mirror
  const ends = await offsetsOf(
    mirror.source,
    chosen.flatMap(({ theirs }) => theirs ?? []),
    LATEST,
  )
  const problems = chosen.flatMap(
    (pair) =>
      pair.problem ??
      lostCopy(mirror, pair) ??
      (pair.state === 'waiting' ? notCopied(pair.name) : lateWrites(mirror, pair, ends)),
  )
  const isGone = (pair: TopicPair): boolean =>
    hasEnded(pair) &&
    (pair.ours?.id !== store.get('ended', pair.name)?.id ||
      pair.theirs?.source !== store.get('ended', pair.name)?.source)
  const pairs = chosen.filter((pair) => !pair.problem && pair.state !== 'waiting' && !isGone(pair))
  const topics = new Map(pairs.map(({ name }) => [name, { name, records: 0, lag: 0 }]))
  const places = pairs.flatMap((pair) =>
    partitionsOf(pair.theirs!).map((topicPartition) => ({ pair, topicPartition })),
  )
  const [shorter, longer, crowded] = [[] as string[], [] as string[], [] as string[]]
  const rate = new ByteRate(clock, () => mirror.settings.maxBytesPerSecond)
  let [done, records, toldAtMs] = [0, 0, clock.monotonicMs()]
  await atOnce(AT_ONCE, places, async ({ pair, topicPartition }) => {
    const sums = topics.get(pair.name)!
    const count = (more: number): void => {
      sums.records += more
      records += more
      if (clock.monotonicMs() - toldAtMs < PROGRESS_MS) return
      toldAtMs = clock.monotonicMs()
      progress(
        `compared ${counted(records, 'record')}; ${done} of ${counted(places.length, 'partition')} are done`,
      )
    }
    try {
      const found =
        topicPartition.partition < pair.ours!.partitions
          ? await compare(mirror, pair, topicPartition, rate, count)
          : undefined
      sums.lag += Math.max(0, (ends.get(pair.name)![topicPartition.partition] ?? 0) - (found?.end ?? 0))
      if (found?.isShorter) shorter.push(partitionName(topicPartition))
      if (found?.isLonger && !isRepartition(pair.name)) longer.push(partitionName(topicPartition))
      if (found?.isCrowded) crowded.push(partitionName(topicPartition))
    } catch (error) {
      problems.push(unfinished(error, pair.name))
    }
    done += 1
  })
  const remarks = [
    [longer, 'These partitions still have records here that retention or a client has deleted at the source'],
    [
      shorter,
      'These partitions begin later here than at the source, because retention or a client has removed records here',
    ],
    [
      crowded,
      `The clusters have compacted more than ${MAX_LONE_KEYS} keys of these partitions differently, and only that many were tracked`,
    ],
    [withAcceptedLoss(mirror, chosen), ACCEPTED_LOSS],
    [chosen.filter(isGone).map(({ name }) => name), 'One of the clusters no longer has these topics'],
  ] as const
  return {
    topics: [...topics.values()],
    otherStarts: [...shorter, ...longer],
    problems: distinct(problems),
    remarks: remarks.flatMap(([names, text]) => (names.length > 0 ? `${text}: ${listed(names)}.` : [])),
  }
}

/** Throws a CopyError at the first difference. */
async function compare(
  mirror: Mirror,
  pair: TopicPair,
  topicPartition: TopicPartition,
  rate: ByteRate,
  count: (records: number) => void,
) {
  const { source, target, store, signal } = mirror
  const at =
    (cluster: Cluster, id: string) =>
    <T>(work: (from: Leadership) => Promise<T>): Promise<T> => {
      const call = withLeader(cluster, topicPartition, work, id)
      return cluster === source ? atSource(call, topicPartition) : call
    }
  const ours = new Reader(at(target, pair.ours!.id), async (records) => splitBatches(records))
  const theirs = new Reader(at(source, pair.theirs!.id), (records) =>
    rate.take(records.length, signal).then(() => takeBatches(topicPartition, records)),
  )
  await ours.findBounds()
  await theirs.findBounds()
  const end = hasEnded(pair) ? (store.get('ended', pair.name)!.ends[topicPartition.partition] ?? 0) : ours.end
  if (theirs.end < end) throw new CopyError(diverged(topicPartition, theirs.end))
  const lone = (store.get('topic', pair.name)?.wasCompacted ?? true) ? new LoneRecords() : undefined
  for (let offset = 0; ;) {
    offset = Math.max(offset, ours.start, theirs.start)
    const [here, there] = await Promise.all([ours.batchAt(offset, end), theirs.batchAt(offset, end)])
    if (offset < Math.max(ours.start, theirs.start)) {
      lone?.clear()
      continue
    }
    const first = here && (!there || here.baseOffset <= there.baseOffset) ? here : there
    if (first === undefined) break
    const second = [here, there].find(
      (batch) => batch && batch !== first && batch.baseOffset <= first.lastOffset,
    )
    const isEqual = second !== undefined && areEqual(first, second)
    if (!isEqual && (lone === undefined || (second && !haveOneOrigin(first, second))))
      throw new CopyError(diverged(topicPartition, first.baseOffset))
    if (!isEqual || lone?.first !== undefined) lone?.take(first, second)
    if (second && !first.isControl)
      count(Math.min(first.recordCount, second.recordCount, first.lastOffset + 1 - offset))
    offset = first.lastOffset + 1
  }
  // The record that replaces a lone one may come after the compared offsets.
  for (const side of lone?.first === undefined ? [] : [theirs, ours]) {
    await side.findBounds()
    for (
      let batch = await side.batchAt(end);
      batch && lone!.first !== undefined;
      batch = await side.batchAt(batch.lastOffset + 1)
    )
      lone!.take(batch, batch)
  }
  if (lone?.first !== undefined) {
    const what = `Only one cluster has the record at offset ${lone.first} of ${partitionName(topicPartition)}, and no later record has its key.`
    throw new CopyError(problem('diverged', topicPartition, what, keepOrRecopy(topicPartition.topic)))
  }
  const key = partitionKey(pair.ours!.id, topicPartition.partition)
  const coversGaps = (): boolean => (store.get('gaps', key)?.end ?? Infinity) <= end
  if (coversGaps() && !lone?.isCrowded) await store.change(() => (coversGaps() ? [['gaps', key, null]] : []))
  return {
    end,
    isShorter: ours.start > theirs.start,
    isLonger: ours.start < theirs.start,
    isCrowded: lone?.isCrowded,
  }
}

/** Reads one side of a partition. */
class Reader {
  start = 0
  end = 0
  readonly #ask: <T>(work: (from: Leadership) => Promise<T>) => Promise<T>
  readonly #split: (records: Buffer) => Promise<BatchView[]>
  /** The next batch is the last. */
  #batches: BatchView[] = []

  constructor(
    ask: <T>(work: (from: Leadership) => Promise<T>) => Promise<T>,
    split: (records: Buffer) => Promise<BatchView[]>,
  ) {
    this.#ask = ask
    this.#split = split
  }

  async findBounds(): Promise<void> {
    this.start = await this.#ask((from) => offsetAt(from, EARLIEST))
    this.end = await this.#ask((from) => offsetAt(from, LATEST))
  }

  /** The batch with this offset, or the next one before `end`. If retention has passed the offset, this raises `start`. */
  async batchAt(offset: number, end = this.end): Promise<BatchView | undefined> {
    if (offset >= end) return undefined
    while ((this.#batches.at(-1)?.lastOffset ?? Infinity) < offset) this.#batches.pop()
    if (this.#batches.length === 0)
      this.#batches = (await this.#split(await this.#ask((from) => this.#fetch(from, offset)))).reverse()
    const batch = this.#batches.at(-1)
    return batch !== undefined && batch.baseOffset < end ? batch : undefined
  }

  async #fetch(from: Leadership, offset: number): Promise<Buffer> {
    try {
      const { records } = await fetchOne(from, offset, FETCH_BYTES)
      if (records.length === 0)
        throw new KafkaError('OFFSET_NOT_AVAILABLE', `The leader returns no records at offset ${offset}.`)
      return records
    } catch (error) {
      if (isError(error, 'OFFSET_OUT_OF_RANGE') && (this.start = await offsetAt(from, EARLIEST)) > offset)
        return Buffer.alloc(0)
      throw error
    }
  }
}

/** The records that only one side has. Compaction explains such a record if a later one has its key, or if it was aborted. */
class LoneRecords {
  isCrowded = false
  /** Offsets, by the digest of the key. */
  readonly #offsets = new Map<string, number>()
  /** The keys in each producer's open transaction. */
  readonly #open = new Map<number, Set<string>>()

  get first(): number | undefined {
    return this.#offsets.size === 0 ? undefined : this.#offsets.values().next().value
  }

  clear(): void {
    this.#offsets.clear()
    this.#open.clear()
  }

  take(one: BatchView, other: BatchView | undefined): void {
    const { producerId, isControl, isTransactional } = one
    if (isControl) {
      if ((readEndMarker(one) ?? (other && readEndMarker(other)))?.isAborted)
        for (const key of this.#open.get(producerId) ?? []) this.#offsets.delete(key)
      return void this.#open.delete(producerId)
    }
    const records = [...decodeRecords(one), ...(other ? decodeRecords(other) : [])].sort(
      (a, b) => a.offset - b.offset,
    )
    for (const [offset, [{ key, value } = records[0]!, twin]] of Map.groupBy(
      records,
      (record) => record.offset,
    )) {
      if (key === null) continue
      const digest = hash('sha1', key, 'base64')
      this.#offsets.delete(digest)
      if (twin !== undefined || value === null) continue
      this.isCrowded ||= this.#offsets.size >= MAX_LONE_KEYS
      if (this.#offsets.size >= MAX_LONE_KEYS) continue
      this.#offsets.set(digest, offset)
      if (isTransactional)
        this.#open.set(producerId, (this.#open.get(producerId) ?? new Set<string>()).add(digest))
    }
  }
}

function notCopied(topic: string): MirrorProblem {
  return problem('behind', { topic }, `${topic} is not copied yet.`, `To see why: ${command('status')}`)
}
