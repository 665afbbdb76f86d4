/** Compaction can leave gaps between offsets that are wider than the 31 bits of a segment's indexes. */
import { stampBatch } from '../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../common/protocol/record-codec.ts'
import { batchesOf, CompactedLog, committedRecords } from '../../support/compacted-log.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import { randomFrom } from '../../support/seeded-random.ts'

const FAR = 3_000_000_000

/** Two records. All have the same key. */
function batchAt(offset: number): Buffer {
  const record = { timestamp: offset % 1e12, key: Buffer.from('key'), value: Buffer.alloc(3000) }
  const bytes = encodeBatch([record, record])
  stampBatch(bytes, 0, offset, 0)
  return bytes
}

async function copied(offsets: readonly number[], files = new CrashingFiles()): Promise<CompactedLog> {
  const scene = await new CompactedLog({ files }).open()
  await scene.log.appendAsFollower(Buffer.concat(offsets.map(batchAt)))
  return scene
}

function offsetsIn({ log }: CompactedLog): number[] {
  return batchesOf(log).map(({ baseOffset }) => baseOffset)
}

test.each([
  [[0, FAR, FAR + 2]],
  [[FAR, FAR + 2]],
  [[0, FAR, 2 * FAR, 2 ** 52]],
  ...[-2, -1, 0, 1, 2, 3].map((step) => [[0, 2 ** 31 + step, 2 ** 31 + step + 2]]),
])('a follower copies batches at %j, and has them after a restart', async (offsets) => {
  const scene = await copied(offsets)
  expect(offsetsIn(scene)).toEqual(offsets)
  await scene.close()
  expect(offsetsIn(await scene.open())).toEqual(offsets)
})

test('recovery does not take a wide gap for a loss', async () => {
  const files = new CrashingFiles()
  await (await copied([0, FAR], files)).log.flush()
  expect(
    offsetsIn(
      await copied(
        [],
        files.afterCrash(() => 0),
      ),
    ),
  ).toEqual([0, FAR])
})

test('a power cut leaves no hole before a wide gap', async () => {
  const offsets = [0, 2, FAR, FAR + 2]
  for (let seed = 0; seed < 200; seed++) {
    const files = new CrashingFiles(seed % 50)
    await copied(offsets, files).catch(() => {})
    const found = offsetsIn(await copied([], files.afterCrash(randomFrom(seed))))
    expect(found).toEqual(offsets.slice(0, found.length))
  }
})

test.each([2, 1000, FAR])('a truncation to %d removes the gap', async (offset) => {
  const scene = await copied([0, FAR])
  await scene.log.truncateTo(offset)
  await scene.log.appendAsFollower(batchAt(2))
  expect(offsetsIn(scene)).toEqual([0, 2])
})

test.each([2 ** 30, FAR])('compaction passes a gap of %d', async (gap) => {
  const scene = await copied([0, gap, gap + 2, 3 * FAR])
  scene.log.updateHighWatermark(scene.log.logEndOffset)
  await scene.log.flush()
  await scene.compact()
  expect(scene.cleaner.uncleanableLogs).toBe(0)
  expect(committedRecords(scene.log).map(({ offset }) => offset)).toEqual([gap + 3, 3 * FAR, 3 * FAR + 1])
})

test('a follower refuses an offset that is too large to count on from', async () => {
  const { log } = await copied([0])
  await expect(log.appendAsFollower(batchAt(2 ** 60))).rejects.toThrow('CORRUPT_MESSAGE')
  expect(log).toMatchObject({ isUsable: true, logEndOffset: 2 })
})

test('an offset that damage has raised does not fail the rebuilding of an index', async () => {
  const scene = await copied([0, 2, 4, 6, 8, 10])
  await scene.log.appendAsFollower(batchAt(12))
  const { path } = scene.log.segments()[0]!
  await scene.close()
  scene.files.open(path).write([batchAt(FAR)], batchAt(0).length)
  scene.files.open(path.replace('.log', '.index')).write([Buffer.alloc(64)], 0)
  const { log } = await scene.open()
  expect(log.read(0, 1, { upTo: Infinity, minOneBatch: true }).records).toEqual(batchAt(0))
})
