/** Compares the bucket with the running cluster, and has the brokers upload what it lacks. */
import { counted } from '../../../common/runtime/words.ts'
import { METADATA_KEY } from '../../../broker/bucket/layout.ts'
import type { LogEnds } from '../../../broker/bucket/restore/group-offsets.ts'
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import { tellNowAndThen } from '../../operator/progress.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { isLeftOut, sumOf } from './planned-topic.ts'
import { section } from './report.ts'
import type { Site } from './site.ts'
import { isWithoutBackup } from '../../../broker/bucket/left-out.ts'

/** The wait ends after this time without an upload. */
const PATIENCE_MS = 120_000
const POLL_MS = 200
/** A point stays incomplete if a leader fails before its upload. */
const REQUEST_EVERY_MS = 20_000
const SLOWEST_POLL_MS = 10_000

export interface Behind {
  readonly topic: string
  readonly partition: number
  /** The bucket has the records before this offset. */
  readonly from: number
  /** The high watermark, or -1 if the leader does not answer. */
  readonly upTo: number
  /** Set if the bucket had the records at `from`, and has lost them. */
  readonly lost?: string
}

export function behindOf(live: LogEnds, stored: readonly StoredTopic[]): Behind[] {
  const byId = new Map(
    stored.map(({ id, partitions }) => [id, new Map(partitions.map((each) => [each.partition, each]))]),
  )
  const without = new Set(
    stored.flatMap(({ id, description }) => (description && isWithoutBackup(description) ? id : [])),
  )
  return live.flatMap(({ name, id, ends }) =>
    (isLeftOut(name) || without.has(id) ? [] : ends).flatMap((upTo, partition) => {
      const found = byId.get(id)?.get(partition)
      const [lost] = found?.lost ?? []
      if (lost !== undefined)
        return { topic: name, partition, from: lost.baseOffset, upTo, lost: lost.reason }
      const from = found?.endOffset
      return upTo >= 0 && (from ?? -1) >= upTo ? [] : { topic: name, partition, from: from ?? 0, upTo }
    }),
  )
}

export function behindText({ topic, partition, from, upTo, lost }: Behind): string {
  if (lost !== undefined) return `${topic}-${partition}: ${lost}`
  if (upTo < 0)
    return `${topic}-${partition}: its leader does not answer. The bucket ends before offset ${from}`
  return `${topic}-${partition}: ${from < upTo ? `offsets ${from} to ${upTo - 1}` : 'its manifest'}`
}

export interface CaughtUp {
  readonly url: string
  /** In words. */
  readonly lacks: readonly string[]
}

/** Resolves when the bucket has all records up to now and a restore point with them, or when uploads have stalled. */
export async function catchUp(site: Site): Promise<CaughtUp> {
  const { url } = site
  const lacks = await site.progress
    .step('bucket', () => awaitAll(site))
    .catch((error: unknown) => {
      if (error instanceof ProvisionError) return [error.message]
      throw error
    })
  return { url, lacks }
}

export function caughtUpText({ url, lacks }: CaughtUp): string {
  return lacks.length === 0
    ? `${url} has all records up to now.`
    : `${section(`The backup in ${url} is not complete`, lacks)}\nTo see why: npm run provision -- status`
}

interface Ends {
  readonly clusterId: string
  readonly topics: LogEnds
}

async function awaitAll(site: Site): Promise<string[]> {
  const { ask } = site
  const ends = await ask('readEnds', {})
  const before = await ask('findPoint', { atMs: 0 })
  const lacks = await awaitUploads(site, ends)
  if (lacks.length > 0 || ends.topics.length === 0) return lacks
  // No point can name a manifest without an edition, as 0.3 stored them.
  const stored = await ask('survey', { topicIds: ends.topics.map(({ id }) => id), depth: 'manifests' })
  const takesPoints = stored.every(({ partitions }) =>
    partitions.every(({ edition }) => edition !== undefined),
  )
  return takesPoints ? awaitPoint(site, ends, before.lastOrder) : []
}

async function awaitPoint(
  { ask, clock, progress }: Site,
  { clusterId, topics }: Ends,
  afterOrder: number,
): Promise<string[]> {
  const tell = tellNowAndThen(progress, clock)
  const wanted = new Map(topics.map(({ id, ends }) => [id, ends]))
  const startedMs = clock.monotonicMs()
  for (let requests = 1, waitedMs = 0; waitedMs < PATIENCE_MS; waitedMs = clock.monotonicMs() - startedMs) {
    const { point } = await ask('findPoint', { afterOrder })
    const hasAll = point?.topics.every(
      (topic) =>
        isWithoutBackup(topic) ||
        topic.positions.every(([, end], index) => end >= (wanted.get(topic.id)?.[index] ?? 0)),
    )
    if (hasAll === true) return []
    tell([`waiting for a restore point, for at most ${Math.ceil((PATIENCE_MS - waitedMs) / 1000)} s`])
    if (waitedMs > requests * REQUEST_EVERY_MS) {
      requests += 1
      await ask('requestUploads', { clusterId })
    }
    await clock.sleep(Math.min(Math.max(POLL_MS, waitedMs / 5), SLOWEST_POLL_MS))
  }
  return [
    'a restore point with the newest records. It needs a leader for each partition, and the same release on all brokers',
  ]
}

async function awaitUploads({ ask, clock, progress }: Site, { clusterId, topics }: Ends): Promise<string[]> {
  const hasMetadata = await ask('requestUploads', { clusterId, extraMs: PATIENCE_MS })
  const tell = tellNowAndThen(progress, clock)
  const startedMs = clock.monotonicMs()
  let [due, least, movedMs] = [topics, Infinity, startedMs]
  for (;;) {
    const behind = behindOf(due, await ask('survey', { topicIds: due.map(({ id }) => id), depth: 'listing' }))
    const left = sumOf(behind, ({ from, upTo }) => (upTo < 0 ? 0 : upTo - from + 1))
    const nowMs = clock.monotonicMs()
    if (left < least) [least, movedMs] = [left, nowMs]
    if (left === 0 || nowMs - movedMs > PATIENCE_MS)
      return [...(hasMetadata ? [] : [`${METADATA_KEY} was not written again`]), ...behind.map(behindText)]
    const names = new Set(behind.map(({ topic }) => topic))
    due = due.filter(({ name }) => names.has(name))
    const seconds = Math.ceil((movedMs + PATIENCE_MS - nowMs) / 1000)
    tell([
      `waiting for the uploads of ${counted(behind.length, 'partition')}, such as ${behindText(behind[0]!)}. Without progress, this ends in ${seconds} s`,
    ])
    await clock.sleep(Math.min(Math.max(POLL_MS, (nowMs - startedMs) / 5), SLOWEST_POLL_MS))
  }
}
