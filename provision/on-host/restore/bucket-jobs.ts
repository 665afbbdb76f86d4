/** The jobs that need only the bucket. */
import { type GroupOffset, manifestsOf, purgeTopic, removeMarks } from '../../../broker/bucket/deletions.ts'
import { DocumentError } from '../../../broker/bucket/documents.ts'
import {
  METADATA_KEY,
  OWNER_KEY,
  type PartitionId,
  SECRETS_KEY,
  topicFolder,
} from '../../../broker/bucket/layout.ts'
import { BucketConflictError, BucketError } from '../../../broker/bucket/object-store.ts'
import { type Owner, readOwner, writeOwner } from '../../../broker/bucket/owner.ts'
import { giveUpSegments, rebuildManifest } from '../../../broker/bucket/restore/accept-loss.ts'
import * as surveys from '../../../broker/bucket/restore/survey.ts'
import { mustOwn, takeManifest } from '../../../broker/bucket/restore/take.ts'
import { atOnce } from '../../../common/runtime/at-once.ts'
import type { JobContext } from './context.ts'
import * as points from '../../../broker/bucket/restore/find-point.ts'
import type { Moment } from '../../../broker/bucket/restore/moment.ts'
import * as rewinds from '../../../broker/bucket/restore/rewind.ts'
import { offsetsAt } from '../../../broker/bucket/restore/offsets-at.ts'
import type { RestorePoint } from '../../../broker/bucket/points/restore-point.ts'

/** Brokers read `owner.json` at least this often. */
const OWNER_EVERY_MS = 5_000
const POLL_MS = 100

interface OfCluster {
  readonly clusterId: string
}

/** The sealed objects stay sealed on a node. */
export interface Top {
  readonly owner?: Owner | undefined
  /** In base64. */
  readonly metadata?: string | undefined
  readonly secrets?: string | undefined
  /** The kit of 0.6 reads it. */
  readonly knowsPoints?: true
}

export async function readTop({ store }: JobContext): Promise<Top> {
  const [owner, metadata, secrets] = await Promise.all([
    readOwner(store).catch(surveys.unlessDamaged),
    store.get(METADATA_KEY),
    store.get(SECRETS_KEY),
  ])
  return {
    knowsPoints: true,
    owner: owner?.value,
    metadata: metadata?.bytes.toString('base64'),
    secrets: secrets?.bytes.toString(),
  }
}

export function survey(
  { store, onBytes }: JobContext,
  options: surveys.SurveyOptions,
): Promise<surveys.StoredTopic[]> {
  return surveys.survey(store, { ...options, onBytes })
}

export function findPoint({ store }: JobContext, search: points.PointSearch): Promise<points.FoundPoint> {
  return points.findPoint(store, search)
}

export function readOffsets(
  { store }: JobContext,
  { point, topicId }: { readonly point: RestorePoint; readonly topicId: string },
): Promise<GroupOffset[]> {
  return offsetsAt(store, point, topicId)
}

/** The manifests of these topics must be taken. */
export async function rewind(
  { store, clock }: JobContext,
  {
    clusterId,
    topicIds,
    moment,
  }: OfCluster & { readonly topicIds: readonly string[]; readonly moment: Moment },
): Promise<void> {
  const nowMs = clock.now()
  await atOnce(surveys.CALLS_AT_ONCE, await surveys.partitionsOf(store, topicIds), (at) =>
    rewinds.rewind(store, { ...at, clusterId }, moment, nowMs),
  )
}

/** These topics are back. */
export async function unmark(
  { store }: JobContext,
  { topicIds }: { readonly topicIds: readonly string[] },
): Promise<void> {
  await atOnce(surveys.CALLS_AT_ONCE, topicIds, (id) => removeMarks(store, id))
}

/**
 * Asks the owner's brokers to upload all that they have. Resolves to whether a controller has written the metadata
 * since, which shows that this cluster runs.
 */
export async function requestUploads(
  { store, clock, config }: JobContext,
  { clusterId, extraMs = 0 }: OfCluster & { readonly extraMs?: number },
): Promise<boolean> {
  const metadataTag = async (): Promise<string | undefined> => (await store.get(METADATA_KEY))?.tag
  const [before, owner] = [await metadataTag(), await readOwner(store)]
  await mustOwn(store, clusterId)
  if (owner !== undefined) {
    const next = { ...owner.value, requests: owner.value.requests + 1 }
    await writeOwner(store, next, { ifTag: owner.tag }).catch((error: unknown) => {
      // Somebody else has asked in the same moment.
      if (!(error instanceof BucketConflictError)) throw error
    })
  }
  const everyMs = Math.min(OWNER_EVERY_MS, config.get('bucket.backup.interval.ms'))
  const deadlineMs = clock.monotonicMs() + 3 * everyMs + extraMs
  while (clock.monotonicMs() < deadlineMs) {
    await clock.sleep(Math.max(POLL_MS, everyMs / 5))
    if ((await metadataTag()) !== before) return true
  }
  return false
}

/** Rejects unless the owner is `former`, or the new one already. */
export async function setOwner(
  { store }: JobContext,
  { former, ...next }: Omit<Owner, 'requests'> & { readonly former?: string | undefined },
): Promise<void> {
  const ifTag = (await store.get(OWNER_KEY))?.tag ?? null
  const found = (await readOwner(store).catch(surveys.unlessDamaged))?.value
  if (found !== undefined && found.clusterId !== former && found.clusterId !== next.clusterId)
    throw new BucketError(
      `another restore has taken the backup meanwhile, for the cluster ${found.clusterId}`,
    )
  await writeOwner(store, { ...next, requests: found?.requests ?? 0 }, { ifTag })
}

/** Takes the readable manifests of one deleted topic, or all of a former cluster. */
export async function take(
  { store, clock }: JobContext,
  { clusterId, topicId }: OfCluster & { readonly topicId?: string },
): Promise<void> {
  const [ids, nowMs] =
    topicId === undefined ? [await surveys.storedTopicIds(store)] : [[topicId], clock.now()]
  await atOnce(surveys.CALLS_AT_ONCE, await surveys.partitionsOf(store, ids), async (at) => {
    await takeManifest(store, at, clusterId, nowMs).catch((error: unknown) => {
      if (!(error instanceof DocumentError)) throw error
    })
  })
}

export interface Repairs {
  readonly segments: readonly (PartitionId & OfCluster & { readonly lost: readonly surveys.LostSegment[] })[]
  readonly manifests: readonly Parameters<typeof rebuildManifest>[1][]
}

export async function acceptLoss({ store, clock, onBytes }: JobContext, repairs: Repairs): Promise<void> {
  const nowMs = clock.now()
  await atOnce(surveys.CALLS_AT_ONCE, repairs.segments, (at) => giveUpSegments(store, at, at.lost, nowMs))
  await atOnce(surveys.DOWNLOADS_AT_ONCE, repairs.manifests, (known) =>
    rebuildManifest(store, known, { nowMs, onBytes }),
  )
}

/** The topic must not be in the cluster. */
export async function purge(
  { store }: JobContext,
  { clusterId, topicId }: OfCluster & { readonly topicId: string },
): Promise<void> {
  const manifests = await manifestsOf(store, topicId).catch(surveys.unlessDamaged)
  await mustOwn(store, clusterId)
  if (manifests !== undefined) await purgeTopic(store, topicId, manifests)
  // Partitions without a readable manifest.
  for await (const { key } of store.list(topicFolder(topicId))) await store.delete(key)
  await removeMarks(store, topicId)
}
