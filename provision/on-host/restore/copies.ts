/** Downloads a replica for the copy of a topic. It only reads the bucket, and the topic's leaders go on writing. */
import { randomBytes } from 'node:crypto'
import process from 'node:process'

import { cutAt, withStart } from '../../../broker/bucket/manifest-changes.ts'
import { type Manifest, readManifest } from '../../../broker/bucket/manifest.ts'
import { BatchCopier } from '../../../broker/bucket/restore/batch-copier.ts'
import {
  type Downloaded,
  type DownloadOptions,
  downloadReplica,
} from '../../../broker/bucket/restore/download.ts'
import { type Moment, viewOf } from '../../../broker/bucket/restore/moment.ts'
import { LostSegmentError } from '../../../broker/bucket/object-reader.ts'
import { committingAt } from '../../../broker/bucket/restore/rewind.ts'
import type { StoredPartition } from '../../../broker/bucket/restore/survey.ts'
import { MasterKeys } from '../../../broker/encryption/master-keys.ts'
import type { WrappedKey } from '../../../broker/encryption/wrapped-key.ts'
import { nodeFiles } from '../../../broker/storage/files.ts'
import type { JobContext } from './context.ts'

/** A leader may replace tails during the download. */
const ATTEMPTS = 5

export interface TopicKeys {
  readonly topicId: string
  readonly keys: readonly WrappedKey[]
}

export interface TopicCopy {
  readonly source: TopicKeys
  /** The wrapped keys of the copy. */
  readonly dataKeys: string
  /** As a survey has found them. All replicas get these bounds, and lack the lost segments. */
  readonly partitions: readonly StoredPartition[]
}

export interface Copies {
  readonly moment: Moment
  /** By the id of the copy. */
  readonly topics: Readonly<Record<string, TopicCopy>>
}

export function masterKeysOf({ config, clock }: JobContext): MasterKeys {
  const { signal } = new AbortController()
  return new MasterKeys({ config, clock, randomBytes, signal, files: nodeFiles, environment: process.env })
}

export async function copierFor(
  context: JobContext,
  copyId: string,
  { topicId, keys }: TopicKeys,
): Promise<BatchCopier> {
  const secrets = new Map<string, Buffer>()
  for (const key of keys) secrets.set(key.id, await masterKeysOf(context).unwrap(key, topicId))
  return new BatchCopier(topicId, copyId, secrets)
}

export async function downloadCopy(
  options: Omit<DownloadOptions, 'manifest'> & { readonly copier: BatchCopier },
  { topicId, partition }: Pick<Manifest, 'topicId' | 'partition'>,
  { moment, topics }: Copies,
): Promise<Downloaded> {
  const { store, copier } = options
  const { dataKeys, partitions } = topics[topicId]!
  const surveyed = partitions.find((each) => each.partition === partition)!
  const { startOffset, endOffset, history, leaderEpoch, updatedMs, lost } = surveyed
  for (let attempt = 1; ; attempt++) {
    const found = await readManifest(store, surveyed)
    const view = found && viewOf(found.value, moment)
    const hasAll =
      view?.history === history &&
      view!.manifest.startOffset <= startOffset &&
      view!.manifest.endOffset >= endOffset
    if (view === undefined || !(hasAll || startOffset === endOffset))
      throw new Error(
        `records for ${options.name}-${partition} were removed from the bucket during the restore. Run this again`,
      )
    const { topic, segments, ...rest } = cutAt(withStart(view.manifest, startOffset), endOffset, 0)
    const manifest: Manifest = {
      ...rest,
      topicId,
      startOffset,
      endOffset,
      leaderEpoch,
      updatedMs,
      topic: { ...topic, dataKeys },
      segments: segments.filter(({ name }) => !lost.some((each) => each.name === name)),
      localStartOffset: 0,
      rewound: { topic, to: '', committing: committingAt(moment).map((id) => copier.producerIdOf(id)) },
    }
    try {
      return await downloadReplica({ ...options, manifest })
    } catch (error) {
      if (!(error instanceof LostSegmentError) || attempt === ATTEMPTS) throw error
    }
  }
}
