/**
 * Repeats the source's DeleteRecords here, after the delay that protects a standby from mistakes.
 *
 * Kafka does not report a DeleteRecords call. The mirror only sees that a log start offset has risen, and retention has the same
 * effect. It counts as a deletion if it has passed a record that is too young to expire.
 */
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, LATEST, listOffsets } from '../../client/admin/offsets.ts'
import { atOnce } from '../../common/runtime/at-once.ts'
import { listed } from '../../common/runtime/words.ts'
import { isRepartition } from '../application-topics.ts'
import type { Mirror } from '../mirror.ts'
import { describes, type NoteUpdate, partitionKey, type TopicNote } from '../notes.ts'
import { atSource } from '../problems.ts'
import { appendOne, withLeader } from '../requests.ts'
import { type Offsets, offsetsOf, SHORT_TIMEOUT } from '../topic-admin.ts'
import { type LinkedPair, partitionsOf } from '../topics.ts'

/** A topic's note has at most so many log starts that wait. */
const SAMPLES = 24
/** These topics have no retention, so a day of their records would fill the disk. */
const REPARTITION_DELAY_MS = 600_000
const AT_ONCE = 16
const RETENTION = ['retention.ms', 'retention.bytes', 'cleanup.policy']

/** Keeps the records that the source has deleted so far: cancels the waiting log start offsets, and ignores the `present` ones. */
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

/** Records the source's new deletions, and applies those whose delay has passed. Returns remarks. */
export async function followLogStarts(mirror: Mirror, linked: readonly LinkedPair[]): Promise<string[]> {
  const { source, target, store, clock } = mirror
  const pairs = linked.filter(
    ({ name, state, ours }) => state === 'copying' && describes(store.get('topic', name), ours.id),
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
          store.get('topic', topic)!.refusedStarts?.[partition] ?? 0,
        ),
    )
  const queries = risen.map((topicPartition) => ({
    ...topicPartition,
    timestamp: Math.max(0, nowMs - (store.get('topic', topicPartition.topic)!.retentionMs ?? nowMs)),
  }))
  const young = (await listOffsets(target, queries, SHORT_TIMEOUT)).filter(
    (one) => !one.error && one.offset >= 0 && one.offset < theirs.get(one.topic)![one.partition]!,
  )
  // A log has only one start, so a later deletion would take the kept records along.
  const { kept = [], gone = [] } = Object.groupBy(young, ({ topic, partition, ...one }) =>
    !isRepartition(topic) &&
    !one.error &&
    one.offset < (store.get('topic', topic)!.refusedStarts?.[partition] ?? 0)
      ? 'kept'
      : 'gone',
  )
  const deleted = new Set(gone.map(partitionName))

  const startsOf = (
    { name, ours }: LinkedPair,
    note: TopicNote,
  ): Pick<TopicNote, 'starts' | 'refusedStarts'> => {
    // A held retention has removed these records. Ours removes them too, unless the source takes the change back.
    if (RETENTION.some((key) => key in note.held)) return refuseStarts(note, theirs.get(name)!)
    // The operator keeps another history here than the source does.
    const isOwn = RETENTION.some((key) => key in note.own) && !isRepartition(name)
    const open = note.starts.filter(
      ({ offsets, sinceMs }) =>
        (!isOwn || sinceMs === 0) &&
        offsets.some((offset, index) => offset > (starts.get(name)![index] ?? 0)),
    )
    const offsets = partitionsOf(ours).map((topicPartition) =>
      deleted.has(partitionName(topicPartition)) ? theirs.get(name)![topicPartition.partition]! : 0,
    )
    const last = open.at(-1)
    const isNews = offsets.some(
      (offset, index) => offset > Math.max(last?.offsets[index] ?? 0, note.refusedStarts?.[index] ?? 0),
    )
    if (isOwn || !isNews || nowMs - (last?.sinceMs ?? 0) < startDelayMs(mirror, name) / SAMPLES)
      return { starts: open }
    return { starts: [...open.slice(-SAMPLES), { sinceMs: nowMs, offsets }] }
  }
  await store.change(() =>
    pairs.flatMap((pair): NoteUpdate[] => {
      const note = store.get('topic', pair.name)
      return note?.source === pair.ours.source && note
        ? [['topic', pair.name, { ...note, ...startsOf(pair, note) }]]
        : []
    }),
  )
  const raises = pairs.flatMap(({ name, ours }) => {
    const due =
      store
        .get('topic', name)
        ?.starts.filter(({ sinceMs }) => sinceMs + startDelayMs(mirror, name) <= nowMs) ?? []
    return partitionsOf(ours).flatMap((topicPartition) => {
      const { partition } = topicPartition
      const offset = Math.max(0, ...due.map(({ offsets }) => offsets[partition] ?? 0))
      // A stopped partition keeps its records until the operator decides.
      const isStopped =
        offset > (ends.get(name)![partition] ?? 0) || store.get('stop', partitionKey(ours.id, partition))
      return !isStopped && offset > (starts.get(name)![partition] ?? Infinity)
        ? { topicPartition, offset, id: ours.id }
        : []
    })
  })
  await atOnce(AT_ONCE, raises, ({ topicPartition, offset, id }) =>
    withLeader(target, topicPartition, (to) => appendOne({ to, logStartOffset: offset }, 'copying'), id),
  )
  if (kept.length === 0) return keptRecordsRemarks(mirror, starts)
  return [
    `The source has deleted more records of ${listed(kept.map(partitionName))}. The mirror does not follow while it keeps older records that the source has deleted. To remove them here, use kafka-delete-records.`,
  ]
}

/** Names the records that the source has deleted, and that the mirror keeps for good. `starts` are the log start offsets here. */
export function keptRecordsRemarks({ store }: Mirror, starts: Offsets): string[] {
  const ranges = [...starts].flatMap(([topic, offsets]) =>
    offsets.flatMap((start = Infinity, partition) => {
      const sourceStart = store.get('topic', topic)?.refusedStarts?.[partition] ?? 0
      return start < sourceStart && !isRepartition(topic)
        ? `offsets ${start} to ${sourceStart - 1} of ${partitionName({ topic, partition })}`
        : []
    }),
  )
  if (ranges.length === 0) return []
  return [
    `This cluster keeps records that the source has deleted: ${listed(ranges)}. If consumers must not get them, remove them here with kafka-delete-records.`,
  ]
}
