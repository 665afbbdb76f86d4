/**
 * A manifest says what the bucket has of one partition. It is the only object of a partition that ever changes, and a
 * writer replaces it only if it is still as that writer has read it.
 *
 * The bucket is like one more replica: it has the same batches, in segments of its own.
 */
import { array, integer, object, string } from '../metadata/json-values.ts'
import { type OffsetSuffix, SEGMENT_SUFFIXES } from '../storage/file-names.ts'
import type { EpochStart } from '../storage/log/leader-epochs.ts'
import { count, encodeDocument, type Fields, matching, readDocument, type Tagged } from './documents.ts'
import { manifestKey, type PartitionId, segmentKey, TOPIC_NAME } from './layout.ts'
import type { CallOptions, ObjectStore } from './object-store.ts'

export type FileCheck = readonly [sizeBytes: number, crc32: number]

export type BatchMark = readonly [lastOffset: number, crc: number]

export interface BucketSegment {
  /** `SEQUENCE-N/OFFSET`. No two uploads have the same folder. The indexes count from OFFSET, which has 20 digits. */
  readonly name: string
  /** Only the batches that end at `baseOffset` or later, and before `endOffset`, count. The files may have more. */
  readonly baseOffset: number
  readonly endOffset: number
  /** -1 if no record has a timestamp. */
  readonly maxTimestamp: number
  /** When the newest record arrived, at the latest. It is missing if a release before 0.7 stored the segment. */
  readonly writtenMs?: number
  /** The lowest first offset in `.txnindex`. Both are absent if the segment has no marker that aborts records. */
  readonly firstAborted?: number
  /** The last batch that compaction has not changed. It is missing if the segment was shortened, or if release 0.3 stored it. */
  readonly lastBatch?: BatchMark
  /** Compaction has removed records because of later ones before this offset. A log that ends earlier may lack their keys. */
  readonly compactedBy?: number
  /**
   * A tail has no `.index` and no `.timeindex`. `.snapshot` has the producers at `endOffset`, and exists only where a
   * segment of the leader ended.
   */
  readonly files: { readonly '.log': FileCheck } & { readonly [Suffix in OffsetSuffix]?: FileCheck }
}

/** Enough to create the topic again. */
export interface TopicDescription {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
  /** The leader's settings from which topics get their defaults. Release 0.3 has not stored them. */
  readonly inherited?: Readonly<Record<string, string>>
  /** The text of the log's `data-keys`: wrapped keys, one on each line. */
  readonly dataKeys: string
}

/** An edition of a log only grows at its end, and shrinks at its start. Any other change begins a new edition. */
export interface Edition {
  readonly id: number
  /** In editions of the same history, an offset means the same record. */
  readonly history: number
  /** The cluster that has begun it. */
  readonly by: string
}

export interface EndedEdition
  extends Omit<Edition, 'id'>, Pick<Manifest, 'startOffset' | 'endOffset' | 'epochs' | 'removedUpTo'> {
  /** `lost`: a leader lacked its records, or had others. `taken`: a restore has gone on with all of them. */
  readonly why: 'compacted' | 'lost' | 'restored' | 'taken' | 'removed'
}

/** Segments that have left the log, and stay for a time (grace.ts). */
export interface SetAside {
  readonly sinceMs: number
  readonly segments: readonly BucketSegment[]
  /** The edition that had them. Absent if they are damaged, if their manifest was lost, or if release 0.3 has stored them. */
  readonly edition?: number
  /** Present if they are all that the edition had at its end. */
  readonly ended?: EndedEdition
}

/** A restore has changed the manifest, and no leader has written it since. */
export interface Rewound {
  /** The topic before that. */
  readonly topic: TopicDescription
  /** Stands for the moment that the restore has chosen. */
  readonly to: string
  /** The download commits the open transactions of these producers. */
  readonly committing: readonly number[]
}

export interface Manifest extends PartitionId {
  /** The brokers of another cluster, and leaders of earlier epochs, neither write nor delete. */
  readonly clusterId: string
  readonly leaderEpoch: number
  /** Grows with each write, so that no tag comes again. */
  readonly sequence: number
  readonly updatedMs: number
  readonly topic: TopicDescription
  /** The log start offset. The first segment may begin before it. */
  readonly startOffset: number
  /** The bucket has the records before this offset. They were below the high watermark. */
  readonly endOffset: number
  readonly epochs: readonly EpochStart[]
  /** Each begins where the one before it ends, and the last one ends at `endOffset`. */
  readonly segments: readonly BucketSegment[]
  /** The segments may lack tombstones and markers below this offset. */
  readonly removedUpTo: number
  /** When the oldest upload that is still in use began. Compaction makes a new copy necessary now and then. */
  readonly copiedMs: number
  /** -1 if no batch had a producer id. */
  readonly maxProducerId: number
  readonly setAside: readonly SetAside[]
  /** A manifest that release 0.3 has stored lacks the next four. */
  readonly edition?: Edition
  readonly rewound?: Rewound
  /** How far the log was compacted when the last new copy began. */
  readonly compactedUpTo?: number
  /** The first offset on the leader's disk. */
  readonly localStartOffset?: number
  /** `final`: the topic was deleted, and the bucket has its last record. `purged`: its segments are being deleted. */
  readonly state: 'live' | 'final' | 'purged'
}

const SEGMENT_NAME = /^\d{1,16}-\d{1,16}\/\d{20}$/
const SUFFIXES: readonly string[] = [...SEGMENT_SUFFIXES, '.snapshot']

/** Resolves to undefined if the partition has no manifest. Rejects with BucketError, also for a wrong one. */
export function readManifest(
  store: ObjectStore,
  at: PartitionId,
  options?: CallOptions,
): Promise<Tagged<Manifest> | undefined> {
  return readDocument(store, manifestKey(at), (fields) => decodeManifest(fields, at), options)
}

/** Writes `next` with the next sequence. Rejects with BucketConflictError unless the bucket still has `former`. */
export async function replaceManifest(
  store: ObjectStore,
  former: Tagged<Manifest> | undefined,
  next: Manifest,
  options?: CallOptions,
): Promise<Tagged<Manifest>> {
  const value = { ...next, sequence: (former?.value ?? next).sequence + 1 }
  checkOffsets(value)
  const ifTag = former?.tag ?? null
  return { value, tag: await store.put(manifestKey(next), encodeDocument(value), { ...options, ifTag }) }
}

export function isTiered({ configs }: Pick<TopicDescription, 'configs'>): boolean {
  return configs['remote.storage.enable']?.trim().toLowerCase() === 'true'
}

/** The offset from which the entries of the segment's indexes count. */
export function fileOffsetOf({ name }: BucketSegment): number {
  return Number(name.slice(-20))
}

export function keysOf(at: PartitionId, { name, files }: BucketSegment): string[] {
  return Object.keys(files).map((suffix) => segmentKey(at, name, suffix))
}

export function bytesOf(segments: readonly BucketSegment[]): number {
  return segments.reduce((sum, { files }) => sum + files['.log'][0], 0)
}

function decodeManifest(fields: Fields, { topicId, partition }: PartitionId): Manifest {
  if (fields['topicId'] !== topicId || fields['partition'] !== partition) {
    throw new Error('it belongs to another partition')
  }
  const number = (name: string): number => count(fields[name], name)
  const manifest: Manifest = {
    topicId,
    partition,
    clusterId: string(fields['clusterId'], 'clusterId'),
    leaderEpoch: number('leaderEpoch'),
    sequence: number('sequence'),
    updatedMs: number('updatedMs'),
    topic: decodeTopic(object(fields['topic'], 'topic')),
    startOffset: number('startOffset'),
    endOffset: number('endOffset'),
    epochs: decodeEpochs(fields['epochs']),
    segments: objects(fields['segments'], 'segments').map(decodeSegment),
    removedUpTo: number('removedUpTo'),
    copiedMs: number('copiedMs'),
    maxProducerId: integer(fields['maxProducerId'], 'maxProducerId'),
    setAside: objects(fields['setAside'], 'setAside').map(decodeSetAside),
    ...('edition' in fields && { edition: decodeEdition(object(fields['edition'], 'edition')) }),
    ...('rewound' in fields && { rewound: decodeRewound(object(fields['rewound'], 'rewound')) }),
    ...('compactedUpTo' in fields && { compactedUpTo: number('compactedUpTo') }),
    ...('localStartOffset' in fields && { localStartOffset: number('localStartOffset') }),
    state: matching(fields['state'], /^(live|final|purged)$/, 'state') as Manifest['state'],
  }
  checkOffsets(manifest)
  return manifest
}

function objects(value: unknown, what: string): Fields[] {
  return array(value, what).map((each) => object(each, `an entry of ${what}`))
}

function decodeEpochs(epochs: unknown): EpochStart[] {
  return objects(epochs, 'epochs').map(({ epoch, startOffset }) => ({
    epoch: count(epoch, 'an epoch'),
    startOffset: count(startOffset, 'the start of an epoch'),
  }))
}

function decodeEdition({ id, history, by }: Fields): Edition {
  return { id: count(id, 'id'), history: count(history, 'history'), by: string(by, 'by') }
}

function decodeSetAside({ sinceMs, segments, edition, ended }: Fields): SetAside {
  return {
    sinceMs: count(sinceMs, 'sinceMs'),
    segments: objects(segments, 'segments').map(decodeSegment),
    ...(edition !== undefined && { edition: count(edition, 'edition') }),
    ...(ended !== undefined && { ended: decodeEnded(object(ended, 'ended')) }),
  }
}

function decodeEnded({
  why,
  history,
  by,
  startOffset,
  endOffset,
  epochs,
  removedUpTo,
}: Fields): EndedEdition {
  return {
    why: string(why, 'why') as EndedEdition['why'],
    history: count(history, 'history'),
    by: string(by, 'by'),
    startOffset: count(startOffset, 'startOffset'),
    endOffset: count(endOffset, 'endOffset'),
    epochs: decodeEpochs(epochs),
    removedUpTo: count(removedUpTo, 'removedUpTo'),
  }
}

function decodeRewound({ topic, to, committing }: Fields): Rewound {
  return {
    topic: decodeTopic(object(topic, 'topic')),
    to: string(to, 'to'),
    committing: array(committing, 'committing').map((id) => count(id, 'a producer id')),
  }
}

function decodeTopic({
  name,
  partitions,
  replicationFactor,
  configs,
  inherited,
  dataKeys,
}: Fields): TopicDescription {
  return {
    name: matching(name, TOPIC_NAME, "the topic's name"),
    partitions: count(partitions, 'partitions'),
    replicationFactor: count(replicationFactor, 'replicationFactor'),
    configs: decodeSettings(configs, 'configs'),
    ...(inherited !== undefined && { inherited: decodeSettings(inherited, 'inherited') }),
    dataKeys: string(dataKeys, 'dataKeys'),
  }
}

export function decodeSettings(settings: unknown, what: string): Record<string, string> {
  return Object.fromEntries(
    Object.entries(object(settings, what)).map(([key, value]) => [key, string(value, 'a setting')]),
  )
}

function decodeSegment(fields: Fields): BucketSegment {
  const { baseOffset, endOffset, maxTimestamp, writtenMs, firstAborted, lastBatch, compactedBy } = fields
  const [lastOffset, crc] = array(lastBatch ?? [], 'lastBatch')
  const name = matching(fields['name'], SEGMENT_NAME, "a segment's name")
  const files = object(fields['files'], 'files')
  for (const suffix of new Set(['.log', ...Object.keys(files)])) {
    if (!SUFFIXES.includes(suffix)) throw new Error(`the segment ${name} has a file of an unknown kind`)
    const [sizeBytes, checksum] = array(files[suffix], suffix)
    count(sizeBytes, 'the size of a file')
    count(checksum, 'the checksum of a file')
  }
  // Producers may choose timestamps above 2^53.
  if (typeof maxTimestamp !== 'number') throw new Error('maxTimestamp is not a number')
  return {
    name,
    baseOffset: count(baseOffset, 'baseOffset'),
    endOffset: count(endOffset, 'endOffset'),
    maxTimestamp,
    ...(writtenMs !== undefined && { writtenMs: count(writtenMs, 'writtenMs') }),
    ...(firstAborted !== undefined && { firstAborted: count(firstAborted, 'firstAborted') }),
    ...(lastBatch !== undefined && { lastBatch: [count(lastOffset, 'lastBatch'), count(crc, 'lastBatch')] }),
    ...(compactedBy !== undefined && { compactedBy: count(compactedBy, 'compactedBy') }),
    files: files as BucketSegment['files'],
  }
}

function checkOffsets({ startOffset, endOffset, segments }: Manifest): void {
  let next = Math.min(startOffset, segments[0]?.baseOffset ?? Infinity)
  for (const { name, baseOffset, endOffset: end } of segments) {
    if (baseOffset !== next || end <= Math.max(baseOffset, startOffset)) {
      throw new Error(`the segment ${name} has the offsets ${baseOffset} to ${end}, but ${next} is next`)
    }
    next = end
  }
  if (next !== endOffset) throw new Error(`its segments end at offset ${next}, not at ${endOffset}`)
}
