/**
 * The copy of one partition. The end of our log is its only position. After any error or election, it finds that end again and
 * compares the last batch with the source's. It never truncates.
 */
import { partitionName } from '../../client/admin/leaders.ts'
import type { TopicPartition } from '../../client/cluster.ts'
import type { MirrorProblem } from '../../common/mirror.ts'
import type { BatchView } from '../../common/protocol/record-batch.ts'
import type { Mirror } from '../mirror.ts'
import { partitionKey, type SurveyedPartition } from '../notes.ts'
import { atSource, command, diverged, problem, sourceStop, Stop } from '../problems.ts'
import { type Append, appendOne, type Fetched, fetchOne, type Leadership, leadershipOf } from '../requests.ts'
import { isRepartition, type Linked } from '../topics.ts'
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
  readonly place: TopicPartition
  position: Position | undefined
  problem: MirrorProblem | undefined
  retryAtMs = 0
  readonly #mirror: Mirror
  readonly #pair: Linked
  readonly #gaps: Gaps
  #failingSinceMs: number | undefined

  constructor(mirror: Mirror, pair: Linked, partition: number) {
    this.#mirror = mirror
    this.#pair = pair
    this.place = { topic: pair.name, partition }
    this.#gaps = new Gaps(mirror, this.place, pair.ours.id)
  }

  /** Sets `position`, or throws. */
  async locate(lane: string): Promise<void> {
    const { source, target, notes } = this.#mirror
    const { place } = this
    const theirs = await atSource(
      (async () => leadershipOf(source, place, lane, this.#pair.theirs.id))(),
      place,
    )
    await atSource(theirs.connection.versions())
    const ours = leadershipOf(target, place, lane, this.#pair.ours.id)
    await ours.connection.versions()
    const tail = await tailOf(ours)
    const { continues, start, match } = await atSource(continuation(notes, this.#key, theirs, tail), place)
    const { end } = tail
    if (!continues) return this.#stopAt(ours, end, 'diverged')
    // With ZooKeeper, a broker can lose records in a restart and keep its leader epoch.
    if (match === 'removed') await this.#gaps.askForVerify(end - 1, end)
    const stop = notes.get('stop', this.#key)
    const stoppedBy = stop?.end === end ? stop.kind : undefined
    const takesGaps =
      this.#acceptsLossAt(end) && (start > end || (await openTransactionsAt(ours)).length === 0)
    if (stoppedBy === 'missed-tombstones' && !takesGaps) return this.#stopAt(ours, end, stoppedBy)
    if (stop !== undefined) {
      await mustBeCopying(ours, end)
      await notes.write(['stop', this.#key, null])
    }
    if (theirs.epoch > (notes.get('epoch', this.#key)?.epoch ?? -1))
      await notes.write(['epoch', this.#key, { epoch: theirs.epoch }])
    const position = { theirs, ours, end, next: end, logStartOffset: -1, takesGaps }
    this.position = start > end ? await this.#skipTo(start, position, tail) : position
  }

  /** Returns what to append, with the new end. `askedAtMs` is the time before the fetch. */
  async take(
    fetched: Fetched,
    askedAtMs: number,
  ): Promise<(Append & { readonly newEnd: number }) | undefined> {
    const { ours, end, next, logStartOffset } = this.position!
    if (fetched.error !== undefined) throw sourceStop(fetched.error, this.place)
    if (end === 0 || fetched.highWatermark === end)
      this.#gaps.complete = { completeAtMs: askedAtMs, completeEnd: end }
    const batches = takeBatches(this.place, fetched.records, end)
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
    if (this.problem !== undefined) this.#mirror.logger.info(this.place, 'the copy goes on')
    this.position = { ...this.position!, end, next: end, logStartOffset: -1 }
    this.problem = this.#failingSinceMs = undefined
  }

  fail({ problem: found, mayPass }: Stop): void {
    const { clock, logger, settings, patienceMs } = this.#mirror
    const nowMs = clock.monotonicMs()
    const failingMs = nowMs - (this.#failingSinceMs ??= nowMs)
    this.position = undefined
    this.retryAtMs = nowMs + Math.min(FIRST_BACKOFF_MS + failingMs, settings.intervalMs * (mayPass ? 0.5 : 2))
    if (mayPass && failingMs < patienceMs) return
    if (found.kind !== this.problem?.kind) logger.warn({ ...this.place, ...found }, 'the copy has stopped')
    this.problem = found
  }

  /** The source has removed the records from our end up to `start`. */
  async #skipTo(start: number, position: Position, { batch }: Tail): Promise<Position> {
    const { clock, logger, notes } = this.#mirror
    const [{ ours, end }, { place }] = [position, this]
    const note = notes.get('topic', place.topic)
    const isExpired =
      batch === undefined ||
      (batch.maxTimestamp >= 0 && clock.now() - batch.maxTimestamp > (note?.retentionMs ?? Infinity))
    // A first copy begins with the oldest records, so the source's retention often takes them away.
    const isFirstCopy =
      (this.#surveyed?.isFirstCopy ?? end === 0) && place.partition < (note?.partitions ?? Infinity)
    const beginsThere = isRepartition(place.topic) || (isExpired && isFirstCopy)
    if (!beginsThere && !this.#acceptsLossAt(end)) {
      await mustBeCopying(ours, end)
      const what = `The source has removed the offsets ${end} to ${start - 1} of ${partitionName(place)} before they were copied.`
      throw new Stop(
        problem(
          'overtaken',
          place,
          what,
          `To go on without them, and to abort the transactions that are open here: ${command('resume --accept-loss', place.topic)}`,
        ),
      )
    }
    if (end > 0) logger.warn({ ...place, from: end, to: start }, 'skips offsets that the source has removed')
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
    const { records } = await atSource(fetchOne(theirs, start), this.place)
    return Math.min(start, takeBatches(this.place, records)[0]?.baseOffset ?? start)
  }

  async #mayMissTombstones(batches: readonly BatchView[], sourceEnd: number): Promise<boolean> {
    const { end, logStartOffset, takesGaps } = this.position!
    if (end === 0 || logStartOffset > 0 || (takesGaps && this.#acceptsLossAt(end))) return false
    return hasGaps(batches, end) && !(await this.#gaps.mayCross(end, sourceEnd, this.#surveyed))
  }

  async #stopAt(to: Leadership, end: number, kind: 'diverged' | 'missed-tombstones'): Promise<never> {
    const { place } = this
    await mustBeCopying(to, end)
    await this.#mirror.notes.write(['stop', this.#key, { end, kind }])
    if (kind === 'diverged') throw new Stop(diverged(place, end - 1))
    const what = `The copy of ${partitionName(place)} was behind for longer than the source's delete.retention.ms, or has gone back. It may miss tombstones after offset ${end}, so deleted keys would stay here.`
    const otherwise =
      (await openTransactionsAt(to)).length > 0
        ? 'Nothing else helps, because an open transaction may also miss its marker.'
        : `If deleted keys do no harm: ${command('resume --accept-loss', place.topic)}`
    const remedy = `Raise delete.retention.ms at the source if it is short, and run: ${command('resume --recopy', place.topic)}. ${otherwise}`
    throw new Stop(problem(kind, place, what, remedy))
  }

  #acceptsLossAt(end: number): boolean {
    return end < (this.#mirror.notes.get('accepted', this.#pair.ours.id)?.[this.place.partition] ?? 0)
  }

  get #key(): string {
    return partitionKey(this.#pair.ours.id, this.place.partition)
  }

  get #surveyed(): SurveyedPartition | undefined {
    return this.#mirror.notes.get('survey')?.topics.find(({ id }) => id === this.#pair.ours.id)?.partitions[
      this.place.partition
    ]
  }
}

/** A copier learns late of a cut-over or a fail-over. It must not judge the log then, because others have written to it. */
function mustBeCopying(to: Leadership, end: number): Promise<void> {
  return appendOne({ to, end }, 'copying')
}
