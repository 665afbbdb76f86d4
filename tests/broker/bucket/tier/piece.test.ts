import { crc32 } from 'node:zlib'

import { segmentKey } from '../../../../broker/bucket/layout.ts'
import type { BucketSegment, Manifest } from '../../../../broker/bucket/manifest.ts'
import { loadPiece, type Piece } from '../../../../broker/bucket/tier/piece.ts'
import { expired } from '../../../../broker/bucket/tier/tiered-retention.ts'
import { offsetFileName } from '../../../../broker/storage/file-names.ts'
import { stampBatch } from '../../../../common/protocol/record-batch.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { openLogs, storageConfig, TOPIC_ID } from '../../../support/log-scene.ts'
import { MemoryBucket } from '../../../support/memory-bucket.ts'
import { batchOfTexts, textsIn } from '../../../support/records.ts'

const AT = { topicId: TOPIC_ID, partition: 0 }
const BATCH_BYTES = batchOfTexts(['a']).length
const store = new MemoryBucket()

/** Uploads a segment without indexes, with one batch for each of `offsets`. */
function tail(value: string, offsets: number[], baseOffset: number, endOffset: number): BucketSegment {
  const bytes = Buffer.concat(offsets.map(() => batchOfTexts([value])))
  for (const [index, offset] of offsets.entries()) stampBatch(bytes, index * BATCH_BYTES, offset, 0)
  const name = `1-${store.objects.size}/${offsetFileName(offsets[0]!, '')}`
  store.objects.set(segmentKey(AT, name, '.log'), bytes)
  return { name, baseOffset, endOffset, maxTimestamp: 1, files: { '.log': [bytes.length, crc32(bytes)] } }
}

function manifestOf(...segments: BucketSegment[]): Manifest {
  const { endOffset } = segments.at(-1)!
  const parts: Partial<Manifest> = {
    ...AT,
    startOffset: 0,
    endOffset,
    segments,
    epochs: [{ epoch: 0, startOffset: 0 }],
    setAside: [],
  }
  return parts as Manifest
}

async function read(manifest: Manifest, from = 0, texts: string[] = []): Promise<string[]> {
  let piece: Piece | undefined
  for (let offset = from; offset < manifest.endOffset; offset = piece.endOffset) {
    piece = await loadPiece({ store }, manifest, {
      offset,
      sizeBytes: 2 * BATCH_BYTES + 9,
      place: piece?.next,
    })
    texts.push(...textsIn(piece.records))
  }
  return texts
}

test('only the batches between baseOffset and endOffset of a segment count', async () => {
  const manifest = manifestOf(tail('a', [0, 1, 2, 3, 4], 0, 3), tail('b', [0, 1, 2, 3, 4], 3, 5))
  expect(await read(manifest)).toEqual(['0:a', '1:a', '2:a', '3:b', '4:b'])
  expect(await read(manifest, 4)).toEqual(['4:b'])
})

test('the gaps of a topic that was compacted once are passed', async () => {
  expect(await read(manifestOf(tail('a', [0, 3, 4], 0, 7), tail('b', [8], 7, 10)))).toEqual([
    '0:a',
    '3:a',
    '4:a',
    '8:b',
  ])
})

test('a change of any byte, or a shorter object, gives an error and no wrong record', async () => {
  const segment = tail('a', [0, 1, 2], 0, 3)
  const key = segmentKey(AT, segment.name, '.log')
  const intact = store.objects.get(key)!
  const changed = [...intact].map((byte, at) => Buffer.from(intact.with(at, byte ^ 1)))
  for (const bytes of [...changed, intact.subarray(0, 2 * BATCH_BYTES)]) {
    store.objects.set(key, bytes)
    const texts: string[] = []
    await expect(read(manifestOf(segment), 0, texts)).rejects.toThrow(`${key} was changed`)
    expect(texts).toEqual(['0:a', '1:a'].slice(0, texts.length))
  }
})

test('retention counts a segment once that is partly on disk', async () => {
  const keeping = (batches: number) =>
    storageConfig.topic(new Map([['retention.bytes', String(batches * BATCH_BYTES)]]))
  const logs = await openLogs('/logs', new CrashingFiles())
  const log = await logs.create('t', 0, TOPIC_ID, keeping(4))
  for (const end of [1, 2, 3, 4]) await log.appendAsLeader(batchOfTexts(['a']), 0).then(() => log.rollAt(end))
  log.updateHighWatermark(4)
  await log.removeLocallyBefore(log.segments()[2]!)
  const manifest = manifestOf(tail('a', [0], 0, 1), tail('a', [1, 2, 3], 1, 4))
  const time = { nowMs: 1, surelyMs: 1 }
  expect(expired(log, manifest, time)).toBeUndefined()
  log.updateConfig(keeping(3))
  expect(expired(log, manifest, time)?.beforeOffset).toBe(1)
  await logs.close()
})
