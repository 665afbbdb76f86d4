/** Segments that leave a partition's log are set aside in its manifest, until their grace is over. All is pure. */
import type { Config } from '../config/config.ts'
import type { TopicConfig } from '../config/topic-config.ts'
import type { Edition, EndedEdition, Manifest, SetAside } from './manifest.ts'
import { isInternalTopic } from '../../common/protocol/internal-topics.ts'

/** Each upload writes the whole manifest. So many segments make about 2 MB of it. */
export const MAX_SET_ASIDE = 10_000
/** The last restore point may need what was just removed. */
const LEAST_INTERVALS = 2

export function editionOf({ edition, sequence, clusterId }: Manifest): Edition {
  return edition ?? { id: sequence, history: sequence, by: clusterId }
}

/** Sets aside the segments of `former` whose first records `next` lacks. */
export function withRemoved(former: Manifest, next: Manifest, sinceMs: number): Manifest {
  const first = next.segments[0]?.baseOffset ?? Infinity
  const segments = former.segments.filter(({ baseOffset }) => baseOffset < first)
  const edition = editionOf(former).id
  if (segments.length === 0 || edition !== editionOf(next).id) return next
  return { ...next, setAside: [...next.setAside, { sinceMs, segments, edition }] }
}

/** Sets all of `former` aside, and makes `next` a new edition. It begins a new history, unless it `continues` one. */
export function asNewEdition(
  former: Manifest,
  next: Manifest,
  why: EndedEdition['why'],
  sinceMs: number,
  continues?: number,
): Manifest {
  const { startOffset, endOffset, epochs, removedUpTo, segments } = former
  const { id: edition, history, by } = editionOf(former)
  const ended = { why, history, by, startOffset, endOffset, epochs, removedUpTo }
  const id = former.sequence + 1
  return {
    ...next,
    edition: { id, history: continues ?? id, by: next.clusterId },
    setAside: [...former.setAside, { sinceMs, segments, edition, ended }],
  }
}

/** Whether these records left the log although no setting and no person asked for that. */
export function isLoss({ edition, ended }: SetAside): boolean {
  return edition === undefined || ended?.why === 'lost'
}

function graceMsOf(entry: SetAside, name: string, topic: TopicConfig, config: Config): number {
  const graceMs = topic.get('backup.grace.ms')
  if (isOtherHistory(entry)) return Math.max(graceMs, config.get('bucket.deleted.retention.ms'))
  // KIP-354 makes this lag a deadline for erasure.
  const erases =
    entry.ended?.why === 'compacted' && !isInternalTopic(name) && !topic.overrides.has('backup.grace.ms')
  return erases ? Math.min(graceMs, topic.get('max.compaction.lag.ms')) : graceMs
}

function isOtherHistory(entry: SetAside): boolean {
  return isLoss(entry) || entry.ended?.why === 'restored' || entry.ended?.why === 'taken'
}

/** Adds the data keys that only the manifest has, while a former history may need them. */
export function withFormerKeys(dataKeys: string, former: Manifest | undefined): string {
  if (!former?.setAside.some(({ ended }) => ended !== undefined && ended.history !== former.edition?.history))
    return dataKeys
  const lines = former.topic.dataKeys.match(/.+\n/g) ?? []
  return dataKeys + lines.filter((line) => !dataKeys.includes(/"id":"\w+"/.exec(line)?.[0] ?? '')).join('')
}

export function withinGrace(
  { setAside, topic: { name } }: Manifest,
  topic: TopicConfig,
  config: Config,
  nowMs: number,
): SetAside[] {
  const leastMs = LEAST_INTERVALS * config.get('bucket.backup.interval.ms')
  return setAside.filter(
    (entry) => nowMs - entry.sinceMs < Math.max(leastMs, graceMsOf(entry, name, topic, config)),
  )
}

/** Leaves out the oldest entries beyond MAX_SET_ASIDE. The newest entry and the losses always stay. */
export function withinLimit(entries: readonly SetAside[]): SetAside[] {
  let later = entries.reduce((sum, { segments }) => sum + segments.length, 0)
  return entries.filter((entry) => {
    later -= entry.segments.length
    return later < MAX_SET_ASIDE || isLoss(entry)
  })
}
