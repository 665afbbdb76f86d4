/**
 * Compaction removes a tombstone after `delete.retention.ms`. A sink that is further behind never sees that delete. The timestamps of
 * records cannot show how far behind it is, because producers choose them. So the task notes where each partition ended at which time.
 */
import type { Cleanup } from '../../client/admin/cleanup.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { LATEST, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { PartitionOffset } from '../../client/consumer/group/offsets.ts'
import type { TopicPartition } from '../plugin/data.ts'
import type { Health } from './health.ts'
import { cleanupOf } from './topic-cleanup.ts'

const INTERVAL_MS = 30_000
/** More than a day of intervals. With fewer ends, the task warns earlier. */
const MAX_ENDS = 3000
/** A partition without a leader must not hold up the others. */
const TIMEOUT_MS = 5000
const METADATA = 'caught-up-ms='
const ADVICE =
  'If no row was deleted in that time, nothing is wrong. Otherwise stop the connector, empty its table, reset its offsets with DELETE /connectors/NAME/offsets, and resume it. That loses all rows that the topic no longer has.'

interface Progress extends TopicPartition {
  position: number | undefined
  /** The sink has read all that was written before this time, or it has begun only then. */
  caughtUpMs: number
  /** A running task knows that time only to an interval or two. */
  slackMs: number
  /** The offset was set by hand or by an earlier release, and the sink has not caught up since. */
  isTimeUnknown: boolean
  readonly ends: { readonly offset: number; readonly timeMs: number }[]
}

export class MissedDeletes {
  readonly #cluster: Cluster
  readonly #health: Health
  readonly #warn: (text: string) => unknown
  readonly #partitions = new Map<string, Progress>()
  readonly #cleanups = new Map<string, Cleanup | undefined>()
  #dueMs = 0

  constructor(cluster: Cluster, health: Health, warn: (text: string) => unknown) {
    this.#warn = warn
    this.#cluster = cluster
    this.#health = health
  }

  /** `starts` are the offsets that the destination has stored. */
  async assigned(
    partitions: readonly TopicPartition[],
    committed: readonly PartitionOffset[],
    starts: readonly PartitionOffset[],
  ): Promise<void> {
    for (const { topic, partition } of partitions) {
      const name = partitionName({ topic, partition })
      const [ofGroup, start = ofGroup] = [committed, starts].map((all) =>
        all.find((one) => partitionName(one) === name),
      )
      const storedMs = Number(ofGroup?.metadata?.split(METADATA)[1])
      this.#partitions.set(name, {
        topic,
        partition,
        // A destination does not store the offsets of transaction markers.
        position: start && Math.max(start.offset, ofGroup?.offset ?? 0),
        caughtUpMs: storedMs || Date.now(),
        slackMs: storedMs ? 0 : 2 * INTERVAL_MS,
        isTimeUnknown: !storedMs && Boolean(start?.offset),
        ends: [],
      })
    }
    await this.#noteEnds()
  }

  revoked(partition: TopicPartition): void {
    this.#partitions.delete(partitionName(partition))
  }

  /** For the commit of an offset. The next owner of the partition goes on from this time. */
  metadataOf(name: string): string {
    const progress = this.#partitions.get(name)
    if (progress === undefined || progress.isTimeUnknown) return ''
    return this.#cleanups.get(progress.topic)?.isCompacted ? METADATA + progress.caughtUpMs : ''
  }

  /** Takes the records of a poll, and the positions after it. Nothing was missed unless an offset has no record. */
  polled(records: readonly PartitionOffset[], positions: readonly PartitionOffset[]): void {
    const byPartition = Map.groupBy(records, partitionName)
    for (const next of positions) {
      const name = partitionName(next)
      const progress = this.#partitions.get(name)
      if (!progress) continue
      const { position, ends } = progress
      if (position && next.offset - position > (byPartition.get(name)?.length ?? 0)) this.#checkGap(progress)
      progress.position = Math.max(position ?? 0, next.offset)
      while (ends[0] && ends[0].offset <= next.offset) {
        progress.caughtUpMs = ends.shift()!.timeMs
        progress.isTimeUnknown = false
        progress.slackMs = 2 * INTERVAL_MS
      }
    }
  }

  /** The sink does not wait for the answers. If Kafka is away, the next interval tries again. */
  tick(): void {
    if (performance.now() >= this.#dueMs) void this.#noteEnds().catch(() => {})
  }

  #checkGap(progress: Progress): void {
    const { topic, caughtUpMs, slackMs } = progress
    const cleanup = this.#cleanups.get(topic)
    if (!cleanup?.isCompacted) return
    if (progress.isTimeUnknown)
      this.#warn(
        `The sink finds offsets without records in ${partitionName(progress)}, and cannot tell how long it has been behind, because its offset was set manually or by an earlier release. If that was longer than the topic's delete.retention.ms of ${cleanup.deleteRetentionMs}, it may have missed deletes. ${ADVICE}`,
      )
    progress.isTimeUnknown = false
    if (Date.now() - caughtUpMs <= cleanup.deleteRetentionMs + slackMs) return
    this.#health.reportLoss(
      `deletes of ${topic}`,
      `The sink has been behind in the compacted topic ${topic} since ${new Date(caughtUpMs).toISOString()}, which is longer than its delete.retention.ms of ${cleanup.deleteRetentionMs}. It may have missed deletes, so the copy may have rows that are gone. ${ADVICE}`,
    )
  }

  async #noteEnds(): Promise<void> {
    this.#dueMs = performance.now() + INTERVAL_MS
    const [timeMs, all] = [Date.now(), [...this.#partitions.values()]]
    const cleanups = await cleanupOf(
      this.#cluster,
      all.map(({ topic }) => topic),
    )
    for (const [topic, cleanup] of cleanups) this.#cleanups.set(topic, cleanup)
    const denied = [...cleanups].find(([, cleanup]) => !cleanup)?.[0]
    this.#health.flag(
      'missed deletes',
      denied &&
        `The sink cannot tell whether compaction removes deletes before it reads them. Grant its Kafka user the permission DescribeConfigs on its topics, such as ${denied} (with cluster.yaml: npm run provision -- apply).`,
    )
    const queries = all.map(({ topic, partition }) => ({ topic, partition, timestamp: LATEST }))
    for (const end of await listOffsets(this.#cluster, queries, { timeoutMs: TIMEOUT_MS })) {
      const ends = this.#partitions.get(partitionName(end))?.ends
      if (ends && !end.error && ends.length < MAX_ENDS) ends.push({ offset: end.offset, timeMs })
    }
  }
}
