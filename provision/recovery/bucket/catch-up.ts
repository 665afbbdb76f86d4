/** Compares the bucket with the running cluster, and has the brokers upload what it lacks. */
import { METADATA_KEY } from '../../../broker/bucket/layout.ts'
import type { LogEnds } from '../../../broker/bucket/restore/group-offsets.ts'
import type { StoredTopic } from '../../../broker/bucket/restore/survey.ts'
import { counted } from '../../../diagnosis/words.ts'
import { tellNowAndThen } from '../../operator/progress.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { isLeftOut, sumOf } from './planned-topic.ts'
import { section } from './report.ts'
import type { Site } from './site.ts'

/** The wait ends after this time without an upload. */
const PATIENCE_MS = 120_000
const POLL_MS = 200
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
  return live.flatMap(({ name, id, ends }) =>
    (isLeftOut(name) ? [] : ends).flatMap((upTo, partition) => {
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

/** Resolves when the bucket has all records up to now, or when uploads have stalled. */
export async function catchUp(site: Site): Promise<CaughtUp> {
  const { url } = site
  const lacks = await site.progress
    .step('bucket', () => awaitUploads(site))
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

async function awaitUploads({ ask, clock, progress }: Site): Promise<string[]> {
  const { clusterId, topics } = await ask('readEnds', {})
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
