/**
 * Compares the log start offsets. They rarely match, because retention deletes whole segments, and each cluster rolls its own.
 * So the records that only one cluster has are a difference only if the other cluster's retention does not explain their absence.
 */
import { listed } from '../../common/runtime/words.ts'
import { partitionName } from '../../client/admin/leaders.ts'
import { EARLIEST, listOffsets } from '../../client/admin/offsets.ts'
import type { Cluster, TopicPartition } from '../../client/cluster.ts'
import { allChecked } from '../../client/errors.ts'
import { isChangelog, isRepartition } from '../application-topics.ts'
import type { CommandContext } from '../commands/context.ts'
import { matcherOf, type Mirror } from '../mirror.ts'
import { addListed, atSource, command as commandText, patternOf } from '../problems.ts'
import { type ByGroup, filterOffsets } from '../sync/group-offsets.ts'
import { logDirsOf, settingsOf } from '../topic-admin.ts'
import { type LinkedPair, partitionsOf } from '../topics.ts'
import type { Findings } from './compare.ts'

/** A log start offset to raise here, for `--trim-topics`. */
export interface Trim extends TopicPartition {
  readonly offset: number
}

/** One cluster has the offsets from `from` to before `to`, and the other has deleted them. */
interface Range extends TopicPartition {
  readonly from: number
  readonly to: number
}

/** `positions` are the offsets at which the groups continue here. */
export async function compareLogStarts(
  { mirror, command }: CommandContext,
  pairs: readonly LinkedPair[],
  positions: ByGroup,
  { differences, remarks }: Findings,
): Promise<Trim[]> {
  const { source, target } = mirror
  const partitions = pairs.flatMap(({ ours }) => partitionsOf(ours))
  const queries = partitions.map((one) => ({ ...one, timestamp: EARLIEST }))
  const [ours, theirs] = await Promise.all([
    offsetsAt(mirror, target, queries),
    offsetsAt(mirror, source, queries),
  ])
  const rangesOf = (from: number[], to: number[]): Range[] =>
    partitions
      .map((one, index) => ({ ...one, from: from[index]!, to: to[index]! }))
      .filter((one) => one.from < one.to)
  const trimsTopic = matcherOf(command.trimTopics ?? [])
  const { trimmed = [], onlyHere = [] } = Object.groupBy(rangesOf(ours, theirs), ({ topic }) =>
    trimsTopic(topic) ? 'trimmed' : 'onlyHere',
  )
  const onlyThere = rangesOf(theirs, ours)

  const purged = await deletedEarly(
    mirror,
    source,
    onlyHere.filter(({ topic }) => !isRepartition(topic)),
  )
  for (const [topic, ranges] of Map.groupBy(purged, (one) => one.topic))
    differences.push({
      subject: { topic },
      what: `The source has deleted records before their retention ended, and consumers would get them here: ${listed(ranges.map(rangeText))}.`,
      deletes: true,
      remedy: `To delete them here too, add: --trim-topics ${patternOf(topic)}.`,
    })
  const lost = new Set(await deletedEarly(mirror, target, onlyThere))
  for (const [topic, ranges] of Map.groupBy(onlyThere, (one) => one.topic)) {
    const readers = groupsAt(positions, ranges, (offset, { to }) => offset < to)
    const what = `Retention or a client has removed old records of ${listed(ranges.map(partitionName))} here, which the source still has.${readers.length > 0 ? ` These groups have not read them: ${listed(readers)}.` : ''}`
    // A group below the source's log start has been losing records there too. Usually it is abandoned.
    const skipping = groupsAt(positions, ranges, (offset, { from, to }) => from <= offset && offset < to)
    if (skipping.length === 0 && !ranges.some((range) => lost.has(range))) remarks.push(what)
    else
      differences.push({
        subject: { topic },
        what,
        deletes: true,
        remedy: `To get them, raise the topic's retention if they have expired, and run: ${commandText('resume --recopy', topic)}. That first deletes the copy, with any records that only this cluster has.`,
      })
  }
  addListed(
    remarks,
    groupsAt(positions, onlyHere, (offset, { to }) => offset < to),
    (list) => `These groups get old records here that the source has deleted: ${list}.`,
  )
  addListed(remarks, trimmed.map(rangeText), (list) => `--trim-topics deletes these records here: ${list}.`)
  return trimmed.map(({ topic, partition, to }) => ({ topic, partition, offset: to }))
}

/** The ranges that the retention of `cluster` cannot have deleted. The other cluster still has their timestamps. */
async function deletedEarly(mirror: Mirror, cluster: Cluster, ranges: readonly Range[]): Promise<Range[]> {
  if (ranges.length === 0) return []
  const { source, target, store, clock } = mirror
  const topics = [...new Set(ranges.map(({ topic }) => topic))].map((name) => ({ name }))
  const described = await blaming(mirror, cluster, settingsOf(cluster, topics).then(allChecked))
  const configs = new Map(described.map(({ name, entries }) => [name, entries]))
  const valueOf = (topic: string, key: string) => configs.get(topic)!.find(({ name }) => name === key)?.value
  const limitOf = (topic: string, key: string): number => {
    // A lower limit that waits for the mirror's delay may be a purge in progress.
    const limit = Number(store.get('topic', topic)?.held[key]?.before ?? valueOf(topic, key) ?? -1)
    return limit >= 0 && valueOf(topic, 'cleanup.policy') !== 'compact' ? limit : Infinity
  }
  const firstUnexpired = await offsetsAt(
    mirror,
    cluster === source ? target : source,
    ranges.map(({ topic, partition }) => ({
      topic,
      partition,
      timestamp: Math.max(0, clock.now() - limitOf(topic, 'retention.ms')),
    })),
  )
  // brokerkit/streams deletes the expired windows of such a changelog itself.
  const hasWindows = (topic: string) =>
    cluster === source && isChangelog(topic) && valueOf(topic, 'cleanup.policy')?.includes('delete')
  const unexpired = ranges.filter(
    ({ topic, to }, index) =>
      !hasWindows(topic) && firstUnexpired[index]! >= 0 && firstUnexpired[index]! < to,
  )
  if (unexpired.length === 0) return []
  // Retention by size leaves at least retention.bytes. A tiered log is larger than its log directory.
  const replicas = Map.groupBy(
    (await logDirsOf(cluster))?.flatMap((dir) => dir.replicas) ?? [],
    partitionName,
  )
  return unexpired.filter((range) => {
    const limit = limitOf(range.topic, 'retention.bytes')
    const isTiered = valueOf(range.topic, 'remote.storage.enable') === 'true'
    return (
      limit === Infinity ||
      (!isTiered && replicas.get(partitionName(range))?.every(({ sizeBytes }) => sizeBytes < limit))
    )
  })
}

/** The groups with an offset in one of the ranges' partitions that fits. */
function groupsAt(
  positions: ByGroup,
  ranges: readonly Range[],
  fits: (offset: number, range: Range) => boolean,
): string[] {
  const byPartition = new Map(ranges.map((range) => [partitionName(range), range]))
  const found = filterOffsets(positions, (one) => {
    const range = byPartition.get(partitionName(one))
    return range !== undefined && one.offset >= 0 && fits(one.offset, range)
  })
  return [...found.keys()]
}

/** Throws unless every leader answers. */
function offsetsAt(
  mirror: Mirror,
  cluster: Cluster,
  queries: Parameters<typeof listOffsets>[1],
): Promise<number[]> {
  const offsets = listOffsets(cluster, queries).then((results) =>
    results.map((one) => {
      if (one.error) throw one.error
      return one.offset
    }),
  )
  return blaming(mirror, cluster, offsets)
}

/** Reports a failure of the call as a failure of this cluster or of the source. */
function blaming<T>({ source }: Mirror, cluster: Cluster, call: Promise<T>): Promise<T> {
  return cluster === source ? atSource(call) : call
}

function rangeText(range: Range): string {
  return `offsets ${range.from} to ${range.to - 1} of ${partitionName(range)}`
}
