/** Finds the last restore point whose records the bucket has. It only reads. */
import { atOnce } from '../../../common/runtime/at-once.ts'
import { deletedTopicIds } from '../deletions.ts'
import { DocumentError } from '../documents.ts'
import { readManifest } from '../manifest.ts'
import type { ObjectStore } from '../object-store.ts'
import { listPoints, type Position, readPoint, type RestorePoint } from '../points/restore-point.ts'
import { editionsOf, type WholeEdition } from '../editions.ts'
import { fits, gapAt, isUnfinished } from './moment.ts'
import { CALLS_AT_ONCE, partitionsOf, storedTopicIds, unlessDamaged } from './survey.ts'

/** With the default interval, these are the points of more than five days. */
const POINTS_TRIED = 2000

export interface PointSearch {
  /** Only points up to this time. If the bucket has given up a part of that time, the last of them counts. */
  readonly atMs?: number | undefined
  /** Only points that were written after the one with this order. */
  readonly afterOrder?: number | undefined
  /** The topics that must be complete. Default: all of them, but without `atMs` no deleted one. */
  readonly topicIds?: readonly string[] | undefined
  /** The names of topics that do not count. */
  readonly without?: readonly string[] | undefined
}

export interface FoundPoint {
  readonly point?: RestorePoint | undefined
  /** The time of the oldest point in the bucket. */
  readonly oldestMs?: number | undefined
  readonly lastOrder: number
}

export async function findPoint(store: ObjectStore, search: PointSearch): Promise<FoundPoint> {
  const { atMs, afterOrder = 0, without = [] } = search
  const all = await listPoints(store)
  const found = { oldestMs: all[0]?.takenMs, lastOrder: all.at(-1)?.order ?? 0 }
  const names = all.filter(({ order, takenMs }) => order > afterOrder && takenMs <= (atMs ?? Infinity))
  if (names.length === 0) return found
  const stored = await readEditions(store, search)
  let last: RestorePoint | undefined
  /** Counts if no point is complete. The restore then reports its gaps as losses. */
  let lastWithGap: RestorePoint | undefined
  /** A point from before their first record would fit, and would be of no use. */
  let givenUp: string[] | undefined
  for (const name of names.slice(-POINTS_TRIED).reverse()) {
    const point = await readPoint(store, name).catch(unlessDamaged)
    if (point === undefined) continue
    const filled = filledIn(point, without)
    // A restore reports a lost manifest by itself.
    const misfits = [...filled].filter(
      ([key, position]) => stored.has(key) && !fits(stored.get(key)!, position),
    )
    last ??= point
    givenUp ??= misfits.flatMap(([key, position]) => (isUnfinished(stored.get(key)!, position) ? [] : key))
    if (givenUp.some((key) => !filled.has(key))) break
    if (misfits.length > 0) continue
    const gaps = [...filled].flatMap(
      ([key, position]) => (stored.has(key) && gapAt(stored.get(key)!, position)) || [],
    )
    // If the grace of the wanted time may be over, an earlier point is no better.
    if (gaps.length === 0 || (atMs !== undefined && !gaps.includes('inner'))) return { ...found, point }
    lastWithGap ??= point
  }
  return { ...found, point: lastWithGap ?? (atMs === undefined ? undefined : last) }
}

/** The positions of the partitions that had records. */
function filledIn({ topics }: RestorePoint, without: readonly string[]): Map<string, Position> {
  const all = topics
    .filter(({ name }) => !without.includes(name))
    .flatMap(({ id, positions }) => positions.map((position, index) => [`${id} ${index}`, position] as const))
  return new Map(all.filter(([, [start, end]]) => start < end))
}

async function readEditions(
  store: ObjectStore,
  { topicIds, atMs }: PointSearch,
): Promise<Map<string, WholeEdition[]>> {
  const deleted = new Set(topicIds || atMs !== undefined ? [] : await Array.fromAsync(deletedTopicIds(store)))
  const ids = topicIds ?? (await storedTopicIds(store)).filter((id) => !deleted.has(id))
  const stored = new Map<string, WholeEdition[]>()
  await atOnce(CALLS_AT_ONCE, await partitionsOf(store, ids), async (at) => {
    const found = await readManifest(store, at).catch((error: unknown) => {
      if (!(error instanceof DocumentError)) throw error
    })
    if (found) stored.set(`${at.topicId} ${at.partition}`, editionsOf(found.value))
  })
  return stored
}
