/** Finds the problems of disks. For the forecast, it remembers how large each topic was on each node during the last day. */
import { forecast, type Forecast, type TopicGrowth } from '../../diagnosis/disk-forecast.ts'
import { reserveOf, spaceProblems } from '../../diagnosis/disk-problems.ts'
import type { Problem } from '../../diagnosis/known-problems.ts'
import { inLine } from '../../diagnosis/words.ts'
import type { DiskSnapshot, ClusterSnapshot } from '../snapshot/snapshot.ts'
import { isCurrent, type Scene, type WatchedNode } from './node-problems.ts'

const DAY_MS = 86_400_000
const HOUR_MS = 3_600_000
const FORECAST_EVERY_MS = 5 * 60_000
const SAMPLE_EVERY_MS = 2 * HOUR_MS
/** Until it has watched for this long, the forecast may be too mild. */
export const LEARNING_MS = 6 * HOUR_MS
const MAX_REASON_CHARS = 200

/** By topic. */
type Sizes = ReadonlyMap<string, { readonly bytes: number; readonly partitions: number }>
type Measured = DiskSnapshot & { readonly totalBytes: number; readonly freeBytes: number }

export class DiskWatch {
  readonly name = 'the disks'
  /** By node, the oldest first. */
  readonly #samples = new Map<number, { readonly atMs: number; readonly sizes: Sizes }[]>()
  readonly #forecasts = new Map<number, Forecast>()
  #forecastMs = -Infinity

  /** `atMs` is monotonic. */
  problems(scene: Scene, atMs: number): Problem[] {
    const { snapshot, nodes, place } = scene
    if (snapshot.isComplete && isCurrent(snapshot) && atMs - this.#forecastMs >= FORECAST_EVERY_MS) {
      this.#forecastMs = atMs
      for (const node of nodes) this.#forecast(node, scene, atMs)
    }
    const failed = nodes.flatMap(failedDisks)
    if (place.kind !== 'local')
      return [...failed, ...nodes.flatMap((node) => this.#spaceProblems(node, scene))]
    const shared = nodes
      .filter(({ brokers }) => brokers[0]?.isListed)
      .find((node) => measured(node).length > 0)
    const problems = shared === undefined ? [] : this.#spaceProblems(shared, scene)
    return [...failed, ...problems.map(({ node: _node, about: _about, ...problem }) => problem)]
  }

  #spaceProblems(node: WatchedNode, { snapshot, place }: Scene): Problem[] {
    const disks = measured(node).toSorted((a, b) => a.freeBytes / a.totalBytes - b.freeBytes / b.totalBytes)
    return disks.flatMap(({ path, totalBytes, freeBytes, logBytes }, index) => {
      const reserveBytes = reserveOf(node.reserve ?? null, totalBytes)
      // The brokers' metric and the forecast are for all disks together, so only the fullest one reports them.
      // The metric is some seconds older than the free space, so it does not count once there is clearly room.
      const hasRoom = reserveBytes > 0 && freeBytes > 2 * reserveBytes
      const isShort = index === 0 && !hasRoom && node.report?.brokers?.isShortOfSpace === true
      const disk = {
        folder: disks.length > 1 || place.kind === 'other' ? inLine(path) : undefined,
        usedBytes: totalBytes - freeBytes,
        freeBytes,
        reserveBytes,
        logBytes: place.kind === 'local' ? undefined : (logBytes ?? undefined),
        forecast: index === 0 ? this.#forecasts.get(node.id) : undefined,
        isShort,
        hasTiers: snapshot.topics.values().some(({ tiering }) => tiering !== undefined),
        leadsNone: (isShort || freeBytes < reserveBytes) && leadsNone(node, snapshot),
      }
      // Other nodes may still take the records, but most likely their disks fill as fast.
      return spaceProblems(node, disk, place).map((problem): Problem => ({
        ...problem,
        about: path,
        ...(problem.kind === 'disk-below-reserve' && { severity: 'critical' }),
      }))
    })
  }

  #forecast(node: WatchedNode, { snapshot, nodes, place }: Scene, atMs: number): void {
    // On this machine, all nodes fill the same disk.
    const sharing = place.kind === 'local' ? nodes : [node]
    const sizes = sizesOn(new Set(sharing.flatMap(({ brokers }) => brokers.map(({ id }) => id))), snapshot)
    const disks = measured(node)
    if (sizes === undefined || disks.length === 0) return
    const samples = (this.#samples.get(node.id) ?? []).filter(
      (sample) => atMs - sample.atMs <= DAY_MS + SAMPLE_EVERY_MS,
    )
    if (atMs - (samples.at(-1)?.atMs ?? -Infinity) >= SAMPLE_EVERY_MS) samples.push({ atMs, sizes })
    this.#samples.set(node.id, samples)
    const [first] = samples
    // A burst of records soon after the start must not count as the rate of a whole day.
    const days = Math.max(atMs - first!.atMs, LEARNING_MS) / DAY_MS
    const growth = [...sizes].flatMap(([name, { bytes, partitions }]): TopicGrowth[] => {
      const topic = snapshot.topics.get(name)!
      const before = first!.sizes.get(name) ?? { bytes: 0, partitions }
      const perDay = (bytes - before.bytes) / days
      // Replicas that were moved here are no growth.
      if (perDay <= 0 || before.partitions !== partitions || topic.cleanup?.includes('delete') === false)
        return []
      const limit = (value: number | null | undefined, factor: number): number =>
        (value ?? -1) < 0 ? Infinity : value! * factor
      // The ages of the records are not known. But a topic stops growing at the size that its retention allows.
      const kept = topic.tiering ?? topic
      const most = Math.min(limit(kept.retentionMs, perDay / DAY_MS), limit(kept.retentionBytes, partitions))
      if (most <= bytes) return []
      const retentionBytes = most === Infinity ? -1 : most
      return [
        {
          partitions: 1,
          ageDays: 1,
          bytesByDay: [
            [0, perDay],
            [1, bytes - perDay],
          ],
          deletes: true,
          retentionMs: -1,
          retentionBytes,
        },
      ]
    })
    const sum = (of: (disk: Measured) => number): number => disks.reduce((total, disk) => total + of(disk), 0)
    const room = {
      freeBytes: sum(({ freeBytes }) => freeBytes),
      reserveBytes: sum(({ totalBytes }) => reserveOf(node.reserve ?? null, totalBytes)),
    }
    this.#forecasts.set(node.id, forecast(growth, room))
  }
}

function measured({ disks }: WatchedNode): Measured[] {
  return disks.filter(
    (disk): disk is Measured => disk.error === null && (disk.totalBytes ?? 0) > 0 && disk.freeBytes !== null,
  )
}

function failedDisks(node: WatchedNode): Problem[] {
  return node.disks.flatMap(({ path, error }): Problem[] => {
    if (error === null) return []
    const text = `the log directory ${inLine(path)} on node ${node.id} is offline: ${inLine(error, MAX_REASON_CHARS)}`
    return [{ kind: 'disk-failing', node, about: path, text }]
  })
}

function leadsNone({ brokers }: WatchedNode, { topics }: ClusterSnapshot): boolean {
  return topics
    .values()
    .every(({ partitions }) => partitions.every(({ leader }) => brokers.every(({ id }) => id !== leader)))
}

/** Undefined unless the size of each replica is known, and each is in sync. A replica that catches up grows faster than its topic. */
function sizesOn(brokers: ReadonlySet<number>, { topics }: ClusterSnapshot): Sizes | undefined {
  const sizes = new Map<string, { bytes: number; partitions: number }>()
  for (const { name, partitions } of topics.values()) {
    const size = { bytes: 0, partitions: 0 }
    for (const { replicas, inSync, bytes } of partitions) {
      for (const [index, id] of replicas.entries()) {
        if (!brokers.has(id)) continue
        if (!inSync.includes(id)) return undefined
        size.bytes += bytes[index] ?? NaN
        size.partitions += 1
      }
    }
    if (Number.isNaN(size.bytes)) return undefined
    sizes.set(name, size)
  }
  return sizes
}
