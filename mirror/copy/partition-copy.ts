/**
 * The copy of one partition. The end of our log is its only position. After any error or election, it finds that end again and
 * compares the last batch with the source's. It never truncates.
 */
import { partitionName } from '../../client/admin/leaders.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import type { BatchView } from '../../common/protocol/record-batch.ts'
import { isRepartition } from '../application-topics.ts'
import type { Mirror } from '../mirror.ts'
import { partitionKey, type PartitionLag } from '../notes.ts'
import { atSource, command, CopyError, diverged, problem, sourceError } from '../problems.ts'
import { type Append, appendOne, type Fetched, fetchOne, type Leadership, leadershipOf } from '../requests.ts'
import type { LinkedPair } from '../topics.ts'
import { abortMarkers, emptyBatchBefore, hasGaps, takeBatches } from './batches.ts'
import { Gaps } from './gaps.ts'
import { continuation, openTransactionsAt, type Tail, tailOf } from './log-ends.ts'

const FIRST_BACKOFF_MS = 50

export interface Position {
  readonly theirs: Leadership
  readonly ours: Leadership
  readonly end: number
  /** The offset to fetch. It is above `end` if the source's log begins later. */
  readonly next: number
  /** The next append raises our log start offset to this offset. */
  readonly logStartOffset: number
  /** The operator accepts missed tombstones, and no transaction was open that could miss its marker. */
  readonly takesGaps: boolean
}

export class PartitionCopy {
  readonly topicPartition: TopicPartition
  position: Position | undefined
  problem: MirrorProblem | undefined
  retryAtMs = 0
  readonly #mirror: Mirror
  readonly #pair: LinkedPair
  readonly #gaps: Gaps
  #failingSinceMs: number | undefined

  constructor(mirror: Mirror, pair: LinkedPair, partition: number) {
    this.#mirror = mirror
    this.#pair = pair
    this.topicPartition = { topic: pair.name, partition }
    this.#gaps = new Gaps(mirror, this.topicPartition, pair.ours.id)
  }

  /** Finds both leaders and our log end offset, and checks that the source's log continues ours. Sets `position`, or throws. */
  async locate(lane: string): Promise<void> {
    const { source, target, store } = this.#mirror
    const { topicPartition } = this
    const theirs = await atSource(
      (async () => leadershipOf(source, topicPartition, lane, this.#pair.theirs.id))(),
      topicPartition,
    )
    await atSource(theirs.connection.versions())
    const ours = leadershipOf(target, topicPartition, lane, this.#pair.ours.id)
    await ours.connection.versions()
    const tail = await tailOf(ours)
    const { continues, start, match } = await atSource(
      continuation(store, this.#key, theirs, tail),
      topicPartition,
    )
    const { end } = tail
    if (!continues) return this.#stopAt(ours, end, 'diverged')
    // With ZooKeeper, a broker can lose records in a restart and keep its leader epoch.
    if (match === 'removed') await this.#gaps.askForVerify(end - 1, end)
    const stop = store.get('stop', this.#key)
    const stoppedBy = stop?.end === end ? stop.kind : undefined
    const takesGaps =
      this.#acceptsLossAt(end) && (start > end || (await openTransactionsAt(ours)).length === 0)
    if (stoppedBy === 'missed-tombstones' && !takesGaps) return this.#stopAt(ours, end, stoppedBy)
    if (stop !== undefined) {
      await mustBeCopying(ours, end)
      await store.write(['stop', this.#key, null])
    }
    if (theirs.epoch > (store.get('epoch', this.#key)?.epoch ?? -1))
      await store.write(['epoch', this.#key, { epoch: theirs.epoch }])
    const position = { theirs, ours, end, next: end, logStartOffset: -1, takesGaps }
    this.position = start > end ? await this.#skipTo(start, position, tail) : position
  }

  /** Returns what to append, with the new end. `askedAtMs` is the time before the fetch. */
  async take(
    fetched: Fetched,
    askedAtMs: number,
  ): Promise<(Append & { readonly newEnd: number }) | undefined> {
    const { ours, end, next, logStartOffset } = this.position!
    if (fetched.error !== undefined) throw sourceError(fetched.error, this.topicPartition)
    if (end === 0 || fetched.highWatermark === end)
      this.#gaps.complete = { completeAtMs: askedAtMs, completeEnd: end }
    const batches = takeBatches(this.topicPartition, fetched.records, end)
    const last = batches.at(-1)
    if (last !== undefined) {
      if (await this.#mayMissTombstones(batches, fetched.highWatermark))
        await this.#stopAt(ours, end, 'missed-tombstones')
      const records = fetched.records.subarray(0, last.position + last.sizeBytes)
      return { to: ours, records, end, logStartOffset, newEnd: last.lastOffset + 1 }
    }
    if (fetched.highWatermark !== next) return undefined
    if (next > end) return { to: ours, records: emptyBatchBefore(next), end, logStartOffset, newEnd: next }
    this.advanceTo(end)
    return undefined
  }

  advanceTo(end: number): void {
    if (this.problem !== undefined) this.#mirror.logger.info(this.topicPartition, 'the copy continues')
    this.position = { ...this.position!, end, next: end, logStartOffset: -1 }
    this.problem = this.#failingSinceMs = undefined
  }

  /** Drops the position, and schedules a retry with back-off. A transient error becomes a problem only if it lasts. */
  fail({ problem: found, isTransient }: CopyError): void {
    const { clock, logger, settings, staleAfterMs } = this.#mirror
    const nowMs = clock.monotonicMs()
    const failingMs = nowMs - (this.#failingSinceMs ??= nowMs)
    this.position = undefined
    this.retryAtMs =
      nowMs + Math.min(FIRST_BACKOFF_MS + failingMs, settings.intervalMs * (isTransient ? 0.5 : 2))
    if (isTransient && failingMs < staleAfterMs) return
    if (found.kind !== this.problem?.kind)
      logger.warn({ ...this.topicPartition, ...found }, 'the copy has stopped')
    this.problem = found
  }

  /** The source has removed the records from our end up to `start`. */
  async #skipTo(start: number, position: Position, { batch }: Tail): Promise<Position> {
    const { clock, logger, store } = this.#mirror
    const [{ ours, end }, { topicPartition }] = [position, this]
    const note = store.get('topic', topicPartition.topic)
    const isExpired =
      batch === undefined ||
      (batch.maxTimestamp >= 0 && clock.now() - batch.maxTimestamp > (note?.retentionMs ?? Infinity))
    // A first copy begins with the oldest records, so the source's retention often takes them away.
    const isFirstCopy =
      (this.#measured?.isFirstCopy ?? end === 0) && topicPartition.partition < (note?.partitions ?? Infinity)
    const beginsThere = isRepartition(topicPartition.topic) || (isExpired && isFirstCopy)
    if (!beginsThere && !this.#acceptsLossAt(end)) {
      await mustBeCopying(ours, end)
      const what = `The source has removed the offsets ${end} to ${start - 1} of ${partitionName(topicPartition)} before they were copied.`
      throw new CopyError(
        problem(
          'overtaken',
          topicPartition,
          what,
          `To continue without them, and to abort the transactions that are open here: ${command('resume --accept-loss', topicPartition.topic)}`,
        ),
      )
    }
    if (end > 0)
      logger.warn({ ...topicPartition, from: end, to: start }, 'skips offsets that the source has removed')
    // Their markers may be among the removed records. The source's first batch may begin before its log start offset.
    const open = await openTransactionsAt(ours)
    const aborted =
      open.length === 0 ? [] : open.slice(0, (await this.#firstOffsetFrom(position.theirs, start)) - end)
    if (aborted.length > 0)
      await appendOne({ to: ours, records: abortMarkers(aborted, end, clock.now()), end }, 'copying')
    return {
      ...position,
      end: end + aborted.length,
      next: start,
      logStartOffset: beginsThere || batch === undefined ? start : -1,
    }
  }

  async #firstOffsetFrom(theirs: Leadership, start: number): Promise<number> {
    const { records } = await atSource(fetchOne(theirs, start), this.topicPartition)
    return Math.min(start, takeBatches(this.topicPartition, records)[0]?.baseOffset ?? start)
  }

  async #mayMissTombstones(batches: readonly BatchView[], sourceEnd: number): Promise<boolean> {
    const { end, logStartOffset, takesGaps } = this.position!
    if (end === 0 || logStartOffset > 0 || (takesGaps && this.#acceptsLossAt(end))) return false
    return hasGaps(batches, end) && !(await this.#gaps.mayCross(end, sourceEnd, this.#measured))
  }

  /** Stores why the copy cannot continue at `end`, and throws that problem. */
  async #stopAt(to: Leadership, end: number, kind: 'diverged' | 'missed-tombstones'): Promise<never> {
    const { topicPartition } = this
    await mustBeCopying(to, end)
    await this.#mirror.store.write(['stop', this.#key, { end, kind }])
    if (kind === 'diverged') throw new CopyError(diverged(topicPartition, end - 1))
    const what = `The copy of ${partitionName(topicPartition)} was behind for longer than the source's delete.retention.ms, or has gone back. It may miss tombstones after offset ${end}, so deleted keys would stay here.`
    const otherwise =
      (await openTransactionsAt(to)).length > 0
        ? 'Only a new copy helps, because an open transaction may also miss its marker.'
        : `If deleted keys do no harm: ${command('resume --accept-loss', topicPartition.topic)}.`
    const remedy = `${otherwise} A new copy deletes the records that only this cluster has. For that, raise delete.retention.ms at the source if it is short, and run: ${command('resume --recopy', topicPartition.topic)}`
    throw new CopyError(problem(kind, topicPartition, what, remedy))
  }

  #acceptsLossAt(end: number): boolean {
    return (
      end < (this.#mirror.store.get('accepted', this.#pair.ours.id)?.[this.topicPartition.partition] ?? 0)
    )
  }

  get #key(): string {
    return partitionKey(this.#pair.ours.id, this.topicPartition.partition)
  }

  get #measured(): PartitionLag | undefined {
    return this.#mirror.store.get('survey')?.topics.find(({ id }) => id === this.#pair.ours.id)?.partitions[
      this.topicPartition.partition
    ]
  }
}

/**
 * An empty append, which throws unless the topic is still `copying` and the log ends at `end`. A copier learns late of a
 * cut-over, and would otherwise report the clients' new records as a divergence.
 */
function mustBeCopying(to: Leadership, end: number): Promise<void> {
  return appendOne({ to, end }, 'copying')
}
