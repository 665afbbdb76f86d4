/** Chooses the moment to which a restore goes back, and says what lies after it. */
import type { PointSearch } from '../../../broker/bucket/restore/find-point.ts'
import type { Moment } from '../../../broker/bucket/restore/moment.ts'
import type { Top } from '../../on-host/restore/bucket-jobs.ts'
import { ProvisionError } from '../../operator/provision-error.ts'
import { hasSchemas, type PlannedTopic, sumOf } from './planned-topic.ts'
import type { Site } from './site.ts'
import { isWithoutBackup } from '../../../broker/bucket/left-out.ts'

/** A healthy backup has a complete point that is younger than two intervals and this time. */
const SLACK_MS = 120_000

export type MomentRequest = Pick<Moment, 'atMs' | 'withLater'> & Pick<PointSearch, 'without'>

export interface MomentFindings {
  /** Null if each partition ends with its last upload. */
  readonly pointAt: string | null
  /** What the bucket has beyond the restored end of each topic. */
  readonly afterPoint: readonly { readonly topic: string; readonly offsets: number }[]
}

export const isoOf = (ms: number): string => new Date(ms).toISOString()
export const usualAgeMs = (intervalMs: number): number => 2 * intervalMs + SLACK_MS

/** Throws ProvisionError if the bucket does not reach back to `atMs`. */
export async function chooseMoment(
  { ask, url }: Site,
  request: MomentRequest,
  topicIds?: readonly string[],
): Promise<Moment> {
  const { atMs, withLater, without } = request
  if (withLater === true && atMs === undefined) return { withLater }
  const { point, oldestMs } = await ask('findPoint', { atMs, without, topicIds: withLater ? [] : topicIds })
  if (point !== undefined || atMs === undefined || withLater === true) return { point, atMs, withLater }
  const oldest = oldestMs === undefined ? 'It has none at all' : `Its oldest is from ${isoOf(oldestMs)}`
  throw new ProvisionError(
    `${url} has no restore point up to ${isoOf(atMs)}. ${oldest}. Nothing was changed. ` +
      'For all records that it has of a topic: --topic NAME --at TIME --with-later',
  )
}

/** Until a point has a restored topic, a restore of the cluster would leave it empty. If this fails, one comes within an interval. */
export async function requestPoint(
  { ask }: Site,
  { owner }: Top,
  { clusterId }: { readonly clusterId: string },
): Promise<void> {
  if (owner?.clusterId === clusterId) await ask('requestUploads', { clusterId }).catch(() => {})
}

export function momentFindings(
  { point, withLater }: Moment,
  topics: readonly PlannedTopic[],
): MomentFindings {
  return {
    pointAt: point === undefined || withLater === true ? null : isoOf(point.takenMs),
    afterPoint: topics
      .map(({ name, stored }) => ({
        topic: name,
        offsets: sumOf(stored.partitions, ({ later = 0 }) => later),
      }))
      .filter(({ offsets }) => offsets > 0),
  }
}

export function momentRemarks({ point, withLater, atMs }: Moment, topics: readonly PlannedTopic[]): string[] {
  const then = new Map(point?.topics.map(({ id, positions }) => [id, positions.length]))
  const torn =
    'A TRANSACTION MAY BE IN ONLY SOME PARTITIONS, and a group may be ahead of its output. So may a source of Connect, which then skips records'
  const isEarly = point !== undefined && (atMs ?? 0) - point.takenMs > usualAgeMs(point.intervalMs)
  return [
    ...(withLater === true ? [`the partitions end at different times. ${torn}`] : []),
    ...(withLater !== true && point === undefined
      ? [`the backup has no complete restore point. ${torn}`]
      : []),
    ...((withLater === true || point === undefined) && topics.some(hasSchemas)
      ? ['THE LAST RECORDS MAY LACK THEIR SCHEMA, because the schemas may end earlier. Its id is not reused']
      : []),
    ...(isEarly && withLater !== true
      ? [`THE POINT IS MUCH EARLIER than ${isoOf(atMs!)}. The bucket has no complete one in between`]
      : []),
    ...(point &&
    atMs !== undefined &&
    topics.some(({ stored }) =>
      stored.partitions.some(({ writer = point.clusterId }) => writer !== point.clusterId),
    )
      ? [`ANOTHER CLUSTER HAD THE BACKUP at that time: ${point.clusterId}. These are its records`]
      : []),
    ...topics
      .filter(isWithoutBackup)
      .map(({ name }) => `${name} has backup.enable=false, and gets no records`),
    ...topics.flatMap(({ name, stored, partitions }) => [
      ...((then.get(stored.id) ?? partitions) < partitions
        ? [`${name} had ${then.get(stored.id)} partitions then, and keeps its ${partitions}`]
        : []),
      ...stored.partitions.flatMap(({ partition, startOffset, gaps = [] }) =>
        gaps.map(
          ([from, upTo]) =>
            `${name}-${partition} LACKS THE OFFSETS ${from} to ${upTo - 1}. They were deleted before their upload, or their grace period has ended${from > startOffset ? '. A TRANSACTION THAT WAS OPEN THERE MAY GET THE WRONG OUTCOME' : ''}`,
        ),
      ),
    ]),
  ]
}

/** Points may have failed for hours while uploads went on. A person must then choose. Throws ProvisionError. */
export function refuseOldPoint(moment: Moment, topics: readonly PlannedTopic[]): void {
  const { point, atMs } = moment
  if (point === undefined || atMs !== undefined) return
  const late = topics
    .flatMap(({ stored }) => stored.partitions)
    .filter(
      ({ later = 0, updatedMs }) => later > 0 && updatedMs - point.takenMs > usualAgeMs(point.intervalMs),
    )
  if (late.length === 0) return
  throw new ProvisionError(
    [
      `the last complete restore point is from ${isoOf(point.takenMs)}, but uploads continued until ${isoOf(Math.max(...late.map(({ updatedMs }) => updatedMs)))}. Nothing was restored.`,
      `For all topics as they were at that point: --at ${isoOf(point.takenMs)}`,
      'For all uploaded records, although a transaction may be in only some partitions: --with-later',
    ].join('\n'),
  )
}
