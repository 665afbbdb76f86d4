/** Repeats the source's DeleteRecords after the delay. The mirror sees it only as a log start offset that has risen. */
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, LATEST, listOffsets } from '../../client/admin/offsets.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import type { Mirror } from '../mirror.ts'
import { describes, type Entry, partitionKey, type TopicNote } from '../notes.ts'
import { atSource, listed } from '../problems.ts'
import { appendOne, withLeader } from '../requests.ts'
import { BRIEFLY, isRepartition, type Linked, offsetsOf, partitionsOf } from '../topics.ts'

/** A topic's note has at most so many log starts that wait. */
const SAMPLES = 24
/** These topics have no retention, so a day of their records would fill the disk. */
const REPARTITION_DELAY_MS = 600_000
const AT_ONCE = 16
const RETENTION = ['retention.ms', 'retention.bytes', 'cleanup.policy']

/** The mirror then follows neither the log starts that wait nor the `present` ones. */
export function refuseStarts(
  note: TopicNote,
  present: readonly (number | undefined)[],
): Pick<TopicNote, 'starts' | 'refusedStarts'> {
  const all = [present, note.refusedStarts ?? [], ...note.starts.map(({ offsets }) => offsets)]
  const length = Math.max(...all.map((offsets) => offsets.length))
  return {
    starts: note.starts.filter(({ sinceMs }) => sinceMs === 0),
    refusedStarts: Array.from({ length }, (_, index) =>
      Math.max(...all.map((offsets) => offsets[index] ?? 0)),
    ),
  }
}

export function startDelayMs({ settings }: Mirror, topic: string): number {
  return isRepartition(topic) ? Math.min(settings.delayMs, REPARTITION_DELAY_MS) : settings.delayMs
}

/** Returns remarks. */
export async function followLogStarts(mirror: Mirror, linked: readonly Linked[]): Promise<string[]> {
  const { source, target, notes, clock } = mirror
  const pairs = linked.filter(
    ({ name, state, ours }) => state === 'copying' && describes(notes.get('topic', name), ours.id),
  )
  const topics = pairs.map(({ ours }) => ours)
  const [theirs, starts, ends] = await Promise.all([
    atSource(offsetsOf(source, topics, EARLIEST)),
    offsetsOf(target, topics, EARLIEST),
    offsetsOf(target, topics, LATEST),
  ])
  const nowMs = clock.now()
  // Our own retention removes the expired records. The first younger record shows whether the source has removed more.
  const risen = topics
    .flatMap(partitionsOf)
    .filter(
      ({ topic, partition }) =>
        (theirs.get(topic)![partition] ?? 0) >
        Math.max(
          starts.get(topic)![partition] ?? Infinity,
          notes.get('topic', topic)!.refusedStarts?.[partition] ?? 0,
        ),
    )
  const queries = risen.map((place) => ({
    ...place,
    timestamp: Math.max(0, nowMs - (notes.get('topic', place.topic)!.retentionMs ?? nowMs)),
  }))
  const young = (await listOffsets(target, queries, BRIEFLY)).filter(
    (one) => !one.error && one.offset >= 0 && one.offset < theirs.get(one.topic)![one.partition]!,
  )
  // A log has only one start, so a later deletion would take the kept records along.
  const { kept = [], gone = [] } = Object.groupBy(young, ({ topic, partition, ...one }) =>
    !isRepartition(topic) &&
    !one.error &&
    one.offset < (notes.get('topic', topic)!.refusedStarts?.[partition] ?? 0)
      ? 'kept'
      : 'gone',
  )
  const deleted = new Set(gone.map(partitionName))

  const startsOf = ({ name, ours }: Linked, note: TopicNote): Pick<TopicNote, 'starts' | 'refusedStarts'> => {
    // A held retention has removed these records. Ours removes them too, unless the source takes the change back.
    if (RETENTION.some((key) => key in note.held)) return refuseStarts(note, theirs.get(name)!)
    // The operator keeps another history here than the source does.
    const isOwn = RETENTION.some((key) => key in note.own) && !isRepartition(name)
    const open = note.starts.filter(
      ({ offsets, sinceMs }) =>
        (!isOwn || sinceMs === 0) &&
        offsets.some((offset, index) => offset > (starts.get(name)![index] ?? 0)),
    )
    const offsets = partitionsOf(ours).map((place) =>
      deleted.has(partitionName(place)) ? theirs.get(name)![place.partition]! : 0,
    )
    const last = open.at(-1)
    const isNews = offsets.some(
      (offset, index) => offset > Math.max(last?.offsets[index] ?? 0, note.refusedStarts?.[index] ?? 0),
    )
    if (isOwn || !isNews || nowMs - (last?.sinceMs ?? 0) < startDelayMs(mirror, name) / SAMPLES)
      return { starts: open }
    return { starts: [...open.slice(-SAMPLES), { sinceMs: nowMs, offsets }] }
  }
  await notes.change(() =>
    pairs.flatMap((pair): Entry[] => {
      const note = notes.get('topic', pair.name)
      return note?.source === pair.ours.source && note
        ? [['topic', pair.name, { ...note, ...startsOf(pair, note) }]]
        : []
    }),
  )
  const raises = pairs.flatMap(({ name, ours }) => {
    const due =
      notes
        .get('topic', name)
        ?.starts.filter(({ sinceMs }) => sinceMs + startDelayMs(mirror, name) <= nowMs) ?? []
    return partitionsOf(ours).flatMap((place) => {
      const { partition } = place
      const offset = Math.max(0, ...due.map(({ offsets }) => offsets[partition] ?? 0))
      // A stopped partition keeps its records until the operator decides.
      const isStopped =
        offset > (ends.get(name)![partition] ?? 0) || notes.get('stop', partitionKey(ours.id, partition))
      return !isStopped && offset > (starts.get(name)![partition] ?? Infinity)
        ? { place, offset, id: ours.id }
        : []
    })
  })
  await atOnce(AT_ONCE, raises, ({ place, offset, id }) =>
    withLeader(target, place, (to) => appendOne({ to, logStartOffset: offset }, 'copying'), id),
  )
  if (kept.length === 0) return []
  return [
    `The source has deleted more records of ${listed(kept.map(partitionName))}. The mirror does not follow while it keeps older records that the source has deleted. To remove them here, use kafka-delete-records.`,
  ]
}
