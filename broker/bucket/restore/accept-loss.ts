/**
 * Makes a damaged partition in the bucket sound again, once a person has accepted the loss. All replicas then download the
 * same, and their leader finds a manifest that fits its log. Nothing is deleted: what is of no use is set aside.
 */
import { crc32 } from 'node:zlib'
import { EPOCH_MARGIN } from '../../metadata/margins.ts'
import { offsetFileName } from '../../storage/file-names.ts'
import type { EpochStart } from '../../storage/log/leader-epochs.ts'
import { encodeDocument } from '../documents.ts'
import { manifestKey, partitionFolder, type PartitionId, segmentKey } from '../layout.ts'
import {
  type BucketSegment,
  fileOffsetOf,
  type Manifest,
  readManifest,
  replaceManifest,
} from '../manifest.ts'
import type { ObjectStore } from '../object-store.ts'
import { largerOwnId } from '../../../common/mirror.ts'
import { emptyBatches } from './empty-batches.ts'
import { LostSegmentError, ObjectReader } from '../object-reader.ts'
import { type LostSegment, unlessDamaged } from './survey.ts'
import { mustOwn } from './take.ts'

type Owned = PartitionId & Pick<Manifest, 'clusterId'>

/** Puts batches without records in the place of these segments, unless they lack only an index. The manifest must be taken. */
export async function giveUpSegments(
  store: ObjectStore,
  at: Owned,
  losses: readonly LostSegment[],
  nowMs: number,
): Promise<void> {
  const found = await readManifest(store, at)
  await mustOwn(store, at.clusterId)
  const byName = new Map(losses.map((loss) => [loss.name, loss]))
  const lost = found?.value.segments.filter(({ name }) => byName.has(name)) ?? []
  if (found === undefined || lost.length === 0) return
  const manifest = found.value
  const segments = [...manifest.segments]
  for (const [index, segment] of lost.entries()) {
    if (byName.get(segment.name)!.isOnlyIndex === true) {
      const { '.index': _index, '.timeindex': _timeIndex, ...files } = segment.files
      segments[segments.indexOf(segment)] = { ...segment, files }
      continue
    }
    const { baseOffset, endOffset } = segment
    const from = Math.max(baseOffset, manifest.startOffset)
    const name = `${manifest.sequence + 1}-${index}/${offsetFileName(from, '')}`
    const bytes = emptyBatches(manifest, from, endOffset)
    await store.put(segmentKey(at, name, '.log'), bytes)
    const files = { '.log': [bytes.length, crc32(bytes)] } as const
    segments[segments.indexOf(segment)] = { name, baseOffset, endOffset, maxTimestamp: -1, files }
  }
  const setAside = [...manifest.setAside, { sinceMs: nowMs, segments: lost }]
  await replaceManifest(store, found, { ...manifest, segments, setAside })
}

interface Scanned {
  readonly segment: BucketSegment
  /** Empty if the object is damaged, or has no batch. */
  readonly epochs: readonly EpochStart[]
  readonly maxProducerId: number
}

/**
 * Writes a taken manifest from the partition's objects, if it has none that can be read. A leader would delete them all.
 * `known.leaderEpoch` is the highest epoch of the topic's other partitions.
 */
export async function rebuildManifest(
  store: ObjectStore,
  known: Owned & Pick<Manifest, 'topic' | 'leaderEpoch' | 'updatedMs'>,
  { nowMs, onBytes }: { readonly nowMs: number; readonly onBytes?: (bytes: number) => void },
): Promise<void> {
  const key = manifestKey(known)
  const damaged = await store.get(key)
  if ((await readManifest(store, known).catch(unlessDamaged)) !== undefined) return
  const scanned: Scanned[] = []
  const folder = partitionFolder(known)
  for (const listed of await Array.fromAsync(store.list(folder))) {
    const name = /^(\d{1,16}-\d{1,16}\/0{5}\d{15})\.log$/.exec(listed.key.slice(folder.length))?.[1]
    if (name === undefined) continue
    scanned.push(await scan(store, known, name, listed.sizeBytes))
    onBytes?.(listed.sizeBytes)
  }
  scanned.sort((a, b) => a.segment.name.localeCompare(b.segment.name, 'en', { numeric: true }))
  const { segments, epochs } = chain(scanned.filter((each) => each.epochs.length > 0))
  const unused = scanned.flatMap(({ segment }) =>
    segments.some(({ name }) => name === segment.name) ? [] : segment,
  )
  const manifest: Manifest = {
    ...known,
    leaderEpoch: Math.max(known.leaderEpoch, epochs.at(-1)?.epoch ?? 0) + EPOCH_MARGIN,
    sequence: Math.max(nowMs, Number.parseInt(scanned.at(-1)?.segment.name ?? '0') + 1),
    startOffset: segments[0]?.baseOffset ?? 0,
    endOffset: segments.at(-1)?.endOffset ?? 0,
    epochs,
    segments,
    removedUpTo: 0,
    copiedMs: nowMs,
    maxProducerId: scanned.reduce((most, { maxProducerId }) => Math.max(most, maxProducerId), -1),
    setAside: unused.length === 0 ? [] : [{ sinceMs: nowMs, segments: unused }],
    state: 'live',
  }
  await mustOwn(store, known.clusterId)
  if (damaged !== undefined) await store.put(`${key}.damaged`, damaged.bytes)
  await store.put(key, encodeDocument(manifest), { ifTag: damaged?.tag ?? null })
}

async function scan(store: ObjectStore, at: PartitionId, name: string, sizeBytes: number): Promise<Scanned> {
  const unread = {
    name,
    baseOffset: 0,
    endOffset: 0,
    maxTimestamp: -1,
    files: { '.log': [sizeBytes, 0] },
  } as const
  const useless = { segment: unread, epochs: [], maxProducerId: -1 }
  const reader = new ObjectReader(store, at, [unread])
  const epochs: EpochStart[] = []
  const baseOffset = fileOffsetOf(unread)
  let [endOffset, maxTimestamp, maxProducerId] = [baseOffset, -1, -1]
  try {
    for await (const batches of reader.unchecked(unread)) {
      for (const batch of batches) {
        if (!batch.isIntact() || batch.baseOffset < endOffset || !Number.isSafeInteger(batch.lastOffset))
          return useless
        const epoch = Math.max(0, batch.leaderEpoch)
        if (epoch > (epochs.at(-1)?.epoch ?? -1)) epochs.push({ epoch, startOffset: endOffset })
        endOffset = batch.lastOffset + 1
        maxTimestamp = Math.max(maxTimestamp, batch.maxTimestamp)
        maxProducerId = largerOwnId(maxProducerId, batch.producerId)
      }
    }
  } catch (error) {
    if (error instanceof LostSegmentError) return useless
    throw error
  }
  const files = { '.log': [sizeBytes, reader.checksum] } as const
  return { segment: { name, baseOffset, endOffset, maxTimestamp, files }, epochs, maxProducerId }
}

/**
 * `uploads` are in the order in which they were made. The latest one counts for each offset. Records whose epoch is below
 * that of earlier offsets were lost in an unclean election, and are left out.
 */
function chain(uploads: readonly Scanned[]): Pick<Manifest, 'segments' | 'epochs'> {
  const bounds = [...new Set(uploads.flatMap(({ segment }) => [segment.baseOffset, segment.endOffset]))].sort(
    (a, b) => a - b,
  )
  const segments: BucketSegment[] = []
  const epochs: EpochStart[] = []
  for (const [index, endOffset] of bounds.slice(1).entries()) {
    const from = bounds[index]!
    const upload = uploads.findLast(({ segment }) => segment.baseOffset <= from && from < segment.endOffset)
    const first = upload?.epochs.findLast(({ startOffset }) => startOffset <= from)
    if (upload === undefined || first!.epoch < (epochs.at(-1)?.epoch ?? 0)) continue
    const later = upload.epochs.filter(({ startOffset }) => from < startOffset && startOffset < endOffset)
    if (first!.epoch !== epochs.at(-1)?.epoch) epochs.push({ epoch: first!.epoch, startOffset: from })
    epochs.push(...later)
    const continued = segments.at(-1)?.name === upload.segment.name ? segments.pop() : undefined
    const baseOffset = continued?.baseOffset ?? segments.at(-1)?.endOffset ?? from
    segments.push({ ...upload.segment, baseOffset, endOffset })
  }
  return { segments, epochs }
}
