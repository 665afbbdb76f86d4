/** Reads what a bucket in memory has of a partition, without the code of a restore. */
import assert from 'node:assert'
import { crc32 } from 'node:zlib'

import { manifestKey, partitionFolder, type PartitionId, segmentKey } from '../../broker/bucket/layout.ts'
import { keptSegments } from '../../broker/bucket/manifest-changes.ts'
import { keysOf, type Manifest } from '../../broker/bucket/manifest.ts'
import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'

type Objects = ReadonlyMap<string, Buffer>

export function manifestIn(objects: Objects, at: PartitionId): Manifest | undefined {
  const bytes = objects.get(manifestKey(at))
  return bytes && (JSON.parse(bytes.toString()) as { content: Manifest }).content
}

/** Throws if a file is missing or differs from the manifest, or if a batch is damaged. */
export function batchesIn(objects: Objects, manifest: Manifest): BatchView[] {
  return manifest.segments.flatMap(({ name, files, baseOffset, endOffset }) => {
    for (const [suffix, check] of Object.entries(files)) {
      const key = segmentKey(manifest, name, suffix)
      const bytes = objects.get(key)
      assert.equal(
        bytes && `${bytes.length},${crc32(bytes)}`,
        check.join(),
        `${key} is missing or has changed`,
      )
    }
    const batches = splitBatches(objects.get(segmentKey(manifest, name, '.log'))!)
    assert(
      batches.every((batch) => batch.isIntact()),
      `${name} has a damaged batch`,
    )
    const from = Math.max(baseOffset, manifest.startOffset)
    return batches.filter(({ lastOffset }) => lastOffset >= from && lastOffset < endOffset)
  })
}

/** The objects of the partition that its manifest does not need. */
export function garbageIn(objects: Objects, manifest: Manifest): string[] {
  const needed = new Set([
    manifestKey(manifest),
    ...keptSegments(manifest).flatMap((each) => keysOf(manifest, each)),
  ])
  return [...objects.keys()].filter((key) => key.startsWith(partitionFolder(manifest)) && !needed.has(key))
}
