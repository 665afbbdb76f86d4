/** Puts a partition together as it was at an earlier moment, from its manifest and the segments that are set aside. All is pure. */
import { GUARD_KEY } from '../../../common/schemas-topic.ts'
import type { BucketSegment, Manifest } from '../manifest.ts'
import { EMPTY, type Position, type RestorePoint } from '../points/restore-point.ts'
import { editionsOf, partOf, type PartOfEdition, type Range, type WholeEdition } from '../editions.ts'

/** What a restore goes back to. Without any field, that is the last upload of each partition. */
export interface Moment {
  readonly point?: RestorePoint | undefined
  /** The time that a person has asked for. Topics then also get the settings of the point. */
  readonly atMs?: number | undefined
  /** Logs begin as at `atMs`, and have all records that followed. */
  readonly withLater?: boolean | undefined
  /** A topic with schemas does not end at the point, because records outside of the restore need the later ones. */
  readonly withLaterSchemas?: boolean | undefined
}

export interface View {
  readonly manifest: Manifest
  readonly history: number
  /** The log had these offsets, and the bucket lacks them: they were deleted before their upload, or their grace is over. */
  readonly gaps: readonly Range[]
  /** How many offsets the bucket has after the view. Records in their grace count too. */
  readonly later: number
  /** The cluster that has made that upload. */
  readonly writer?: string
  /** Says why the view is not as the point has it. */
  readonly misfit?: string
}

export function viewOf(manifest: Manifest, { point, atMs, withLater, withLaterSchemas }: Moment): View {
  const editions = editionsOf(manifest)
  const newest = editions.at(-1)!
  const then = point?.topics.find(({ id }) => id === manifest.topicId)
  const position = then?.positions[manifest.partition]
  let topic = manifest.rewound?.topic ?? manifest.topic
  const schemas =
    withLaterSchemas === true && GUARD_KEY in topic.configs
      ? editions.findLast((edition) => continues(edition, position ?? EMPTY))
      : undefined
  const part =
    schemas !== undefined
      ? partOf(schemas, schemas.startOffset, schemas.endOffset)
      : point !== undefined && withLater !== true
        ? partAt(editions, position ?? EMPTY)
        : atMs === undefined
          ? partOf(newest, newest.startOffset, newest.endOffset)
          : partSince(editions, atMs, position?.[0])
  const { log, ...facts } = part
  if (then !== undefined && atMs !== undefined && schemas === undefined) {
    // Encryption that came later stays on.
    const { 'encryption.key': key } = topic.configs
    const configs = { ...then.configs, ...(key && { 'encryption.key': key }) }
    topic = { ...topic, name: then.name, configs, inherited: point!.inherited }
  }
  const leaderEpoch = Math.max(manifest.leaderEpoch, log.epochs.at(-1)?.epoch ?? 0)
  const upTo = Math.max(log.endOffset, newest.endOffset)
  const later = upTo - log.endOffset - missing(partOf(newest, log.endOffset, upTo))
  return { ...facts, later, writer: newest.by, manifest: { ...manifest, ...log, topic, leaderEpoch } }
}

export function fits(editions: readonly WholeEdition[], position: Position): boolean {
  return position[0] === position[1] || having(editions, position).length > 0
}

/** For a position that does not fit: whether some of its records never went up. Otherwise the bucket has given it up. */
export function isUnfinished(editions: readonly WholeEdition[], position: Position): boolean {
  const [oldest] = reaching(editions, position)
  // If even the first edition does not fit, compaction came before the upload.
  if (oldest !== undefined) return oldest.id === oldest.history
  return editions.some(({ history }) => history === position[3])
}

/**
 * For a position that fits: where the bucket lacks some of its records. The grace ends for the oldest records first. So
 * an `inner` gap was never uploaded, while a `leading` one may also have expired.
 */
export function gapAt(
  editions: readonly WholeEdition[],
  position: Position,
): 'leading' | 'inner' | undefined {
  const [from] = partAt(editions, position).gaps.at(-1) ?? []
  if (from === undefined) return undefined
  const hasEarlier = having(editions, position).some(
    ({ segments: [first] }) => first && first.baseOffset < from,
  )
  return hasEarlier ? 'inner' : 'leading'
}

type Part = PartOfEdition & Pick<View, 'misfit'>

function missing({ gaps }: Part): number {
  return gaps.reduce((sum, [from, upTo]) => sum + upTo - from, 0)
}

function reaching(editions: readonly WholeEdition[], position: Position): WholeEdition[] {
  return editions.filter((each) => each.history === position[3] && continues(each, position))
}

/** Whether the edition has the position's last offset, in the same epoch. */
function continues({ endOffset, epochs }: WholeEdition, [, end, epoch]: Position): boolean {
  return (
    endOffset >= end &&
    (epoch < 0 || epoch === (epochs.findLast((one) => one.startOffset < end)?.epoch ?? epoch))
  )
}

/** The editions that reach the position, and have lost no record to a later one. The newest comes first. */
function having(editions: readonly WholeEdition[], position: Position): WholeEdition[] {
  const [start, end] = position
  const isExact = ({ baseOffset, endOffset, compactedBy = 0 }: BucketSegment): boolean =>
    baseOffset >= end || endOffset <= start || compactedBy <= end
  return reaching(editions, position)
    .filter(({ segments }) => segments.every(isExact))
    .reverse()
}

function partAt(editions: readonly WholeEdition[], position: Position): Part {
  const [start, end, , history] = position
  if (start === end) return partOf(editions.at(-1)!, start, end)
  const parts = having(editions, position).map((edition) => partOf(edition, start, end))
  const [best] = parts.sort((a, b) => missing(a) - missing(b))
  if (best?.gaps.length === 0) return best
  if (best !== undefined)
    return {
      ...best,
      misfit: `the restore point lacks ${missing(best)} of its offsets, from ${best.gaps[0]![0]} on. They were deleted before their upload, or their grace period has ended. Another time (--at) may be complete`,
    }
  const same = editions.filter((each) => each.history === history)
  const near = same.find(({ endOffset }) => endOffset >= end) ?? same.at(-1)
  const isCompacted = near?.segments.some(({ compactedBy = 0 }) => compactedBy > end) === true
  return {
    ...partOf(near ?? { ...editions.at(-1)!, segments: [] }, start, end),
    misfit: isCompacted
      ? 'compaction has removed the values of that time, and their grace period has ended. Keys that were written again are missing'
      : `the bucket does not have the log of that time, which ended before offset ${end}`,
  }
}

/** Goes on through the copies that compaction has made, as long as none lacks a tombstone for an earlier one. */
function partSince(editions: readonly WholeEdition[], atMs: number, start: number | undefined): Part {
  const first = editions.find(({ endedMs }) => endedMs > atMs) ?? editions.at(-1)!
  let joined = first
  let misfit: string | undefined
  for (const next of editions.slice(editions.indexOf(first) + 1)) {
    if (next.history !== first.history) continue
    if (next.removedUpTo > joined.endOffset) {
      joined = next
      misfit =
        'the bucket has missed a tombstone since, so only the compacted log is available. For the values of that time, leave out --with-later'
    } else {
      const lastEpoch = joined.epochs.at(-1)?.epoch ?? -1
      const epochs = [...joined.epochs, ...next.epochs.filter(({ epoch }) => epoch > lastEpoch)]
      joined = {
        ...joined,
        endOffset: next.endOffset,
        epochs,
        segments: [...joined.segments, ...next.segments],
      }
    }
  }
  const from = start ?? joined.segments[0]?.baseOffset ?? joined.startOffset
  return { ...partOf(joined, Math.min(from, joined.endOffset), joined.endOffset), ...(misfit && { misfit }) }
}
