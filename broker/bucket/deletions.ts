/**
 * Deleted topics in the bucket. Each broker that sees a deletion writes a mark, with the offsets of the groups that it
 * coordinates. Only a topic with a mark is ever purged: a topic that the metadata lacks may be missing by mistake.
 */
import { array, integer, object, string } from '../metadata/json-values.ts'
import { count, encodeDocument, type Fields, matching, readDocument, type Tagged } from './documents.ts'
import {
  DELETED,
  deletionFolder,
  manifestKey,
  partitionFolder,
  TOPIC_ID,
  TOPIC_NAME,
  topicFolder,
} from './layout.ts'
import { type Manifest, readManifest, replaceManifest } from './manifest.ts'
import type { CallOptions, ObjectStore } from './object-store.ts'

export interface GroupOffset {
  readonly group: string
  readonly partition: number
  readonly offset: number
  readonly metadata: string
  /** The offset is the start offset of a share group. */
  readonly isShare?: true
}

export interface Deletion {
  readonly topicId: string
  readonly name: string
  readonly deletedMs: number
  readonly offsets: readonly GroupOffset[]
}

export async function markDeleted(
  store: ObjectStore,
  brokerId: number,
  deletion: Deletion,
  options?: CallOptions,
): Promise<void> {
  const mark = encodeDocument(deletion)
  await store.put(`${deletionFolder(deletion.topicId)}${brokerId}.json`, mark, options)
}

/** Yields the ids of the topics that may have a mark. */
export async function* deletedTopicIds(store: ObjectStore, options?: CallOptions): AsyncIterable<string> {
  for await (const name of store.folders(DELETED, options)) if (TOPIC_ID.test(name)) yield name
}

/** Joins the marks of all brokers. Resolves to undefined if there is none. */
export async function readDeletion(
  store: ObjectStore,
  topicId: string,
  options?: CallOptions,
): Promise<Deletion | undefined> {
  const marks: Deletion[] = []
  for await (const { key } of store.list(deletionFolder(topicId), options)) {
    const mark = await readDocument(store, key, (fields) => decodeDeletion(topicId, fields), options)
    if (mark !== undefined) marks.push(mark.value)
  }
  const latest = marks.sort((a, b) => a.deletedMs - b.deletedMs).at(-1)
  const offsets = marks.flatMap((mark) => mark.offsets)
  const unique = new Map(offsets.map((each) => [`${each.partition} ${each.group}`, each]))
  return latest && { ...latest, offsets: [...unique.values()] }
}

/** Call this when the topic exists again, or is purged. */
export async function removeMarks(store: ObjectStore, topicId: string, options?: CallOptions): Promise<void> {
  for await (const { key } of store.list(deletionFolder(topicId), options)) await store.delete(key, options)
}

/** Resolves to the manifests that a topic has, in the order of their partitions. */
export async function manifestsOf(
  store: ObjectStore,
  topicId: string,
  options?: CallOptions,
): Promise<Tagged<Manifest>[]> {
  const manifests: Tagged<Manifest>[] = []
  for await (const name of store.folders(topicFolder(topicId), options)) {
    if (!/^\d{1,9}$/.test(name)) continue
    const found = await readManifest(store, { topicId, partition: Number(name) }, options)
    if (found !== undefined) manifests.push(found)
  }
  return manifests.sort((a, b) => a.value.partition - b.value.partition)
}

/**
 * Deletes all objects of a deleted topic. Can be repeated. Rejects with BucketConflictError before it deletes anything
 * if a restore has taken one of the `manifests` meanwhile.
 */
export async function purgeTopic(
  store: ObjectStore,
  topicId: string,
  manifests: readonly Tagged<Manifest>[],
  options?: CallOptions,
): Promise<void> {
  for (const former of manifests) {
    await replaceManifest(store, former, { ...former.value, state: 'purged' }, options)
  }
  for (const { value } of manifests) {
    for await (const { key } of store.list(partitionFolder(value), options)) {
      if (key !== manifestKey(value)) await store.delete(key, options)
    }
    await store.delete(manifestKey(value), options)
  }
  await removeMarks(store, topicId, options)
}

/** The marks that release 0.6 has stored list the offsets of share groups apart. */
function decodeDeletion(topicId: string, { name, deletedMs, offsets, shareOffsets = [] }: Fields): Deletion {
  return {
    topicId,
    name: matching(name, TOPIC_NAME, "the topic's name"),
    deletedMs: count(deletedMs, 'deletedMs'),
    offsets: [...array(offsets, 'offsets'), ...array(shareOffsets, 'shareOffsets')].map((each) => {
      const { group, partition, offset, metadata, isShare } = object(each, 'an offset')
      return {
        group: string(group, 'group'),
        partition: count(partition, 'partition'),
        offset: integer(offset, 'offset'),
        metadata: string(metadata, 'metadata'),
        ...(isShare === true && { isShare }),
      }
    }),
  }
}
