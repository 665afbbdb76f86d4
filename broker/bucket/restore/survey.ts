/** Finds out what the bucket has, and what it has lost. It only reads, and leaders may write meanwhile. */
import { atOnce } from '../../../common/runtime/at-once.ts'
import { deletedTopicIds, readDeletion } from '../deletions.ts'
import { DocumentError } from '../documents.ts'
import { type PartitionId, partitionFolder, segmentKey, TOPIC_ID, topicFolder, TOPICS } from '../layout.ts'
import {
  type BucketSegment,
  bytesOf,
  type Manifest,
  readManifest,
  type TopicDescription,
} from '../manifest.ts'
import type { ObjectStore } from '../object-store.ts'
import { downloadBytes, localStartOf } from './download.ts'
import { LostSegmentError, ObjectReader } from '../object-reader.ts'
import { editionOf } from '../grace.ts'
import { type Moment, type View, viewOf } from './moment.ts'

export const CALLS_AT_ONCE = 16
export const DOWNLOADS_AT_ONCE = 4
/** How often a check begins again because a leader has replaced segments. */
const ROUNDS = 3
/** The worst loss comes first. */
const NEEDED = ['.log', '.txnindex', '.index', '.timeindex'] as const

/** `listing` also compares the sizes of the objects, and `content` their checksums. */
export type Depth = 'manifests' | 'listing' | 'content'

export interface SurveyOptions {
  readonly depth: Depth
  /** Default: all topics. */
  readonly topicIds?: readonly string[]
  /** Default: the manifests as they are. */
  readonly moment?: Moment | undefined
  /** The download will also have the tiered records. */
  readonly isWhole?: boolean
  readonly onBytes?: (bytes: number) => void
}

interface Loss {
  readonly reason: string
  /** The records can be read again, more slowly, once the manifest names no indexes. */
  readonly isOnlyIndex?: boolean
}

export type LostSegment = Loss & Pick<BucketSegment, 'name' | 'baseOffset' | 'endOffset'>

/** Where a log ended before an election or a restore replaced it. */
export interface FormerEnd {
  readonly sinceMs: number
  readonly why: string
  readonly endOffset: number
}

/** A manifest without its long lists. */
export interface StoredPartition
  extends
    Omit<Manifest, 'topic' | 'epochs' | 'segments' | 'setAside' | 'rewound'>,
    Partial<Omit<View, 'manifest'>> {
  readonly formerEnds?: readonly FormerEnd[]
  readonly sizeBytes: number
  readonly downloadBytes: number
  /** The timestamp by which the first segment expires. Null if there is none. */
  readonly oldestMs: number | null
  readonly lost: readonly LostSegment[]
}

export interface BadManifest extends PartitionId {
  readonly reason: string
  /** A later release has written it. */
  readonly isLater: boolean
}

export interface StoredTopic {
  readonly id: string
  /** Missing if neither a manifest nor a mark can be read. */
  readonly name?: string | undefined
  /** From the newest manifest, with the data keys of all. */
  readonly description?: TopicDescription | undefined
  /** Missing if the topic has no readable mark. */
  readonly deletedMs?: number | undefined
  /** The last write of any manifest, or 0. */
  readonly updatedMs: number
  readonly partitions: readonly StoredPartition[]
  readonly badManifests: readonly BadManifest[]
}

/** Rejects with BucketError only if the bucket does not answer. */
export async function survey(store: ObjectStore, options: SurveyOptions): Promise<StoredTopic[]> {
  const marked = new Set(await Array.fromAsync(deletedTopicIds(store)))
  const ids = options.topicIds ?? [...new Set([...(await storedTopicIds(store)), ...marked])].sort()
  const found = new Map(ids.map((id) => [id, { good: [] as Found[], bad: [] as BadManifest[] }]))
  const limit = options.depth === 'content' ? DOWNLOADS_AT_ONCE : CALLS_AT_ONCE
  await atOnce(limit, await partitionsOf(store, ids), async (at) => {
    const { good, bad } = found.get(at.topicId)!
    try {
      const partition = await surveyPartition(store, at, options)
      if (partition !== undefined) good.push(partition)
    } catch (error) {
      if (!(error instanceof DocumentError)) throw error
      bad.push({ ...at, reason: error.message, isLater: error.isLater })
    }
  })
  const topics: StoredTopic[] = []
  await atOnce(CALLS_AT_ONCE, found, async ([id, { good, bad }]) => {
    const mark = marked.has(id) ? await readDeletion(store, id).catch(unlessDamaged) : undefined
    if (mark === undefined && good.length + bad.length === 0) return
    const description = describe(good)
    topics.push({
      id,
      name: description?.name ?? mark?.name,
      description,
      deletedMs: mark?.deletedMs,
      updatedMs: good.reduce((latest, { stored }) => Math.max(latest, stored.updatedMs), 0),
      partitions: good.map(({ stored }) => stored).sort((a, b) => a.partition - b.partition),
      badManifests: bad,
    })
  })
  return topics.sort((a, b) => (a.id < b.id ? -1 : 1))
}

/** For `catch`: a document that cannot be used counts as missing. */
export function unlessDamaged(error: unknown): undefined {
  if (error instanceof DocumentError && !error.isLater) return undefined
  throw error
}

export async function storedTopicIds(store: ObjectStore): Promise<string[]> {
  return (await Array.fromAsync(store.folders(TOPICS))).filter((id) => TOPIC_ID.test(id))
}

export async function partitionsOf(store: ObjectStore, topicIds: readonly string[]): Promise<PartitionId[]> {
  const found: PartitionId[] = []
  await atOnce(CALLS_AT_ONCE, topicIds, async (topicId) => {
    for await (const name of store.folders(topicFolder(topicId)))
      if (/^(0|[1-9]\d{0,8})$/.test(name)) found.push({ topicId, partition: Number(name) })
  })
  return found
}

interface Found {
  readonly topic: TopicDescription
  readonly stored: StoredPartition
}

function describe(found: readonly Found[]): TopicDescription | undefined {
  const inOrder = found.toSorted(
    ({ stored: a }, { stored: b }) => b.updatedMs - a.updatedMs || a.partition - b.partition,
  )
  const lines = new Set(inOrder.flatMap(({ topic }) => topic.dataKeys.match(/.+/g) ?? []))
  return (
    inOrder[0] && {
      ...inOrder[0].topic,
      partitions: found.reduce(
        (most, { topic, stored }) => Math.max(most, topic.partitions, stored.partition + 1),
        0,
      ),
      dataKeys: [...lines].map((line) => `${line}\n`).join(''),
    }
  )
}

async function surveyPartition(
  store: ObjectStore,
  at: PartitionId,
  options: SurveyOptions,
): Promise<Found | undefined> {
  let view = await readView(store, at, options)
  /** For each checked segment, why it is lost. */
  const verdicts = new Map<string, Loss | undefined>()
  for (let round = 0; round < ROUNDS && view !== undefined && options.depth !== 'manifests'; round++) {
    const { manifest } = view
    const due = manifest.segments.filter(({ name }) => !verdicts.has(name))
    const reasons = await check(store, manifest, due, options)
    for (const { name } of due) verdicts.set(name, reasons.get(name))
    if (reasons.size === 0) break
    // A leader deletes an object only after a manifest without it.
    view = await readView(store, at, options)
  }
  if (view === undefined) return undefined
  const { manifest, ...ofView } = view
  const { topic, segments, epochs: _epochs, setAside, rewound: _rewound, ...rest } = manifest
  const formerEnds = setAside.flatMap(({ sinceMs, ended }) =>
    ended?.why === 'lost' || ended?.why === 'restored'
      ? { sinceMs, why: ended.why, endOffset: ended.endOffset }
      : [],
  )
  const lost = segments.flatMap(({ name, baseOffset, endOffset }) => {
    const loss = verdicts.get(name)
    return loss === undefined
      ? []
      : { name, baseOffset: Math.max(baseOffset, rest.startOffset), endOffset, ...loss }
  })
  const oldestMs = segments.find(({ maxTimestamp }) => maxTimestamp >= 0)?.maxTimestamp ?? null
  return {
    topic,
    stored: {
      ...rest,
      ...ofView,
      formerEnds,
      sizeBytes: bytesOf(segments),
      downloadBytes: downloadBytes(manifest),
      oldestMs,
      lost,
    },
  }
}

async function readView(
  store: ObjectStore,
  at: PartitionId,
  { moment, isWhole }: SurveyOptions,
): Promise<View | undefined> {
  const found = (await readManifest(store, at))?.value
  if (found === undefined) return undefined
  const manifest = isWhole === true ? { ...found, localStartOffset: 0 } : found
  return moment
    ? viewOf(manifest, moment)
    : { manifest, history: editionOf(manifest).history, gaps: [], later: 0 }
}

/** Resolves to the reasons of the lost segments, by name. A download builds indexes anew, so only tiered segments need theirs. */
async function check(
  store: ObjectStore,
  at: Manifest,
  segments: readonly BucketSegment[],
  { depth, onBytes }: SurveyOptions,
): Promise<Map<string, Loss>> {
  const reasons = new Map<string, Loss>()
  if (segments.length === 0) return reasons
  const sizes = new Map<string, number>()
  for await (const { key, sizeBytes } of store.list(partitionFolder(at))) sizes.set(key, sizeBytes)
  const localStart = localStartOf(at)
  for (const { name, files, endOffset } of segments) {
    const suffix = NEEDED.slice(0, endOffset > localStart ? 1 : undefined).find(
      (each) => files[each] !== undefined && files[each][0] !== (sizes.get(segmentKey(at, name, each)) ?? 0),
    )
    if (suffix === undefined) continue
    const key = segmentKey(at, name, suffix)
    const isOnlyIndex = suffix === '.index' || suffix === '.timeindex'
    reasons.set(name, { reason: `${key} ${sizes.has(key) ? 'has changed' : 'is missing'}`, isOnlyIndex })
  }
  const toRead = depth === 'content' ? segments.filter(({ name }) => !reasons.has(name)) : []
  let reader: ObjectReader | undefined
  for (const [index, segment] of toRead.entries()) {
    reader ??= new ObjectReader(store, at, toRead.slice(index))
    try {
      for await (const batches of reader.read(segment))
        onBytes?.(batches.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0))
    } catch (error) {
      if (!(error instanceof LostSegmentError)) throw error
      reasons.set(segment.name, { reason: error.message })
      reader = undefined
    }
  }
  return reasons
}
