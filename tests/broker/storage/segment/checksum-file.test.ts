/** Damage that no checksum of a batch covers: in indexes, and in offsets next to gaps. */
import { DamagedBatchError, SegmentReading } from '../../../../broker/bucket/segment-reading.ts'
import { checksumsName } from '../../../../broker/storage/file-names.ts'
import { pooledFiles } from '../../../../broker/storage/file-pool.ts'
import { DamagedLogError } from '../../../../broker/storage/log/checked-search.ts'
import { findDamage, restoreOffset } from '../../../../broker/storage/log/damage.ts'
import { FRESH_MS } from '../../../../broker/storage/segment/fresh-bytes.ts'
import { DamagedIndexError } from '../../../../broker/storage/segment/segment.ts'
import { stampBatch } from '../../../../common/protocol/record-batch.ts'
import { encodeBatch } from '../../../../common/protocol/record-codec.ts'
import { batchesOf, committedRecords, CompactedLog } from '../../../support/compacted-log.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { type RecordedLine, recordingLogger } from '../../../support/recording-logger.ts'
import { scrub } from '../../../support/scrub.ts'
import { randomFrom } from '../../../support/seeded-random.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const FIRST = `/logs/t-0/${'0'.repeat(20)}`
const CHECKSUMS = `/logs/t-0/${checksumsName(0)}`
const OFFSETS = [0, 10, 11, 20, 30]
let files: CrashingFiles
let scene: CompactedLog

async function open(on = files, more: Record<string, string> = {}): Promise<void> {
  files = on
  scene = await new CompactedLog({ files, settings: { 'segment.index.bytes': '100000', ...more } }).open()
}

beforeEach(() => open(new CrashingFiles()))

function batchAt(offset: number): Buffer {
  const bytes = encodeBatch([{ timestamp: 1000 + offset, key: Buffer.from('key'), value: Buffer.from('v') }])
  stampBatch(bytes, 0, offset, 1)
  return bytes
}

const BATCH_BYTES = batchAt(0).length
const copy = (all: number[]): Promise<void> => scene.log.appendAsFollower(Buffer.concat(all.map(batchAt)))
const offsets = (): number[] => batchesOf(scene.log).map(({ baseOffset }) => baseOffset)
const committed = (): string[] => committedRecords(scene.log).map(({ value }) => String(value))

function flip(file: string, position: number, bits = 1): void {
  files.open(file).write([Buffer.of(files.readFile(file)![position]! ^ bits)], position)
}

function move(index: number, offset: number): void {
  files.open(`${FIRST}.log`).write([batchAt(offset).subarray(0, 8)], index * BATCH_BYTES)
}

/** Leaves a stopped log with these batches in a closed segment, and one batch after it. */
async function stopWith(all = OFFSETS): Promise<void> {
  await copy(all)
  await scene.log.rollAt(scene.log.logEndOffset)
  await copy([scene.log.logEndOffset])
  await scene.close()
}

async function transact(sequence: number, outcome: 'commit' | 'abort'): Promise<void> {
  await scene.append([{ key: 'k', value: outcome }], { producerId: 7, sequence, isTransactional: true })
  await scene.end(7, outcome)
}

/** Repeats a refused read after the rebuild that it has started. */
async function retried<T>(read: () => T): Promise<T> {
  try {
    return read()
  } catch (error) {
    if (!(error instanceof DamagedIndexError)) throw error
    await new Promise((resolve) => (scene.manager.healths[0]!.onSegmentDamage = resolve))
    return read()
  }
}

/** Opens a copy of the stopped log for each byte of the file, with that byte changed. */
async function withEachByteChanged(file: string, check: () => Promise<void>): Promise<void> {
  const stopped = files
  for (let position = 0; position < stopped.readFile(file)!.length; position++) {
    files = stopped.afterCrash(() => 0)
    flip(file, position, position % 2 === 0 ? 1 : 2)
    await open()
    await check()
  }
}

function upload(): Promise<SegmentReading> {
  const { log } = scene
  const range = { from: 0, upTo: 31, segmentEnd: 31, maxBytes: 1e6 }
  return SegmentReading.of({ log, segment: log.segments()[0]!, ...range, latestEpoch: 1, mustGoOn() {} })
}

describe('the transaction index', () => {
  beforeEach(async () => {
    await transact(0, 'commit')
    await transact(1, 'abort')
    await transact(2, 'abort')
  })

  test.each(['closed', 'active'])(
    'of a segment that is %s misleads no reader',
    async (state) => {
      if (state === 'closed') await scene.log.rollAt(6)
      await scene.close()
      await withEachByteChanged(`${FIRST}.txnindex`, async () =>
        expect(await retried(committed)).toEqual(['commit']),
      )
    },
    60_000,
  )

  test('is rebuilt if it is missing, also for a transaction that began in an earlier segment', async () => {
    await scene.append([{ key: 'k', value: 'long' }], { producerId: 8, sequence: 0, isTransactional: true })
    await scene.log.rollAt(7)
    await scene.end(8, 'abort')
    await scene.close()
    files.remove(`${FIRST.slice(0, -1)}7.txnindex`)
    await open()
    expect(await retried(committed)).toEqual(['commit'])
  })

  test.each([4, 6])('is checked again in a running broker, also after a truncation to %i', async (end) => {
    await scene.log.rollAt(6)
    expect(committed()).toEqual(['commit'])
    flip(`${FIRST}.txnindex`, 9)
    await scene.log.truncateTo(end)
    scene.clock.advance(FRESH_MS)
    const reading = retried(committed)
    await transact(end / 2, 'abort')
    await reading
    expect(committed()).toEqual(['commit'])
    await scene.close()
    await open()
    expect(committed()).toEqual(['commit'])
  })

  describe('of an earlier release', () => {
    let lines: RecordedLine[]
    const warnings = () => lines.filter(({ msg }) => msg.includes('may have missed committed'))

    /** The damage makes the first aborted transaction begin with the committed one. */
    async function upgrade(state: string, isDamaged: boolean): Promise<void> {
      if (state === 'closed') await scene.log.rollAt(6)
      await scene.close()
      files.remove(CHECKSUMS)
      if (isDamaged) flip(`${FIRST}.txnindex`, 17, 2)
      const recording = recordingLogger()
      lines = recording.lines
      scene = await new CompactedLog({ files, logger: recording.logger }).open()
    }

    test.each(['closed', 'active'])('refuses no reader while its %s segment is checked', async (state) => {
      await upgrade(state, false)
      expect(scene.log.segments()[0]!.hasUncheckedTransactions).toBe(true)
      expect(committed()).toEqual(['commit'])
      await transact(3, 'abort')
      await waitUntil(() => !scene.log.segments()[0]!.hasUncheckedTransactions, 'the index is checked')
      expect([committed(), warnings()]).toEqual([['commit'], []])
    })

    test.each(['closed', 'active'])(
      'is rebuilt and reported at the first use of its %s segment',
      async (state) => {
        await upgrade(state, true)
        const rebuilt = new Promise((resolve) => (scene.manager.healths[0]!.onSegmentDamage = resolve))
        committed()
        await rebuilt
        expect(committed()).toEqual(['commit'])
        expect(warnings()).toMatchObject([{ fields: { topic: 't', baseOffset: 0, endOffset: 6 } }])
      },
    )

    test('does not make compaction remove a committed record', async () => {
      await upgrade('closed', true)
      await scene.compact()
      await waitUntil(() => files.readFile(`${FIRST}.txnindex`)![17] === 2, 'the index is rebuilt')
      expect(committed()).toEqual(['commit'])
    })
  })

  test('is rebuilt by the scrub, even without a checksum file', async () => {
    await scene.log.rollAt(6)
    await scene.close()
    files.remove(CHECKSUMS)
    flip(`${FIRST}.txnindex`, 9)
    await open()
    expect(await scrub(scene.log, files)).toEqual(['rebuilt a damaged index'])
    expect([committed(), await scrub(scene.log, files)]).toEqual([['commit'], []])
  })
})

test.each([
  ['.timeindex', 'with'],
  ['.index', 'with'],
  ['.timeindex', 'without'],
  ['.index', 'without'],
])(
  'a damaged %s misleads no search by time, %s a checksum file',
  async (suffix, checksums) => {
    await stopWith()
    if (checksums === 'without') files.remove(CHECKSUMS)
    await withEachByteChanged(FIRST + suffix, async () => {
      const search = () =>
        OFFSETS.map((offset) => scene.log.offsetForTimestamp(1000 + offset, Infinity)?.offset)
      expect(scene.log.segments()[0]!.largestTimestamp).toBe(1030)
      expect(await retried(search)).toEqual(OFFSETS)
    })
  },
  60_000,
)

test.each([
  [0, 4],
  [1, 1],
  [1, 8],
  [2, 19],
  [3, 22],
  [4, 28],
])('batch %i is refused at offset %i, and repaired without another replica', async (index, offset) => {
  await stopWith()
  move(index, offset)
  await open()
  expect(offsets).toThrow(DamagedLogError)
  await expect(upload()).rejects.toThrow(DamagedBatchError)
  await scene.compact()
  expect(await restoreOffset(scene.log, findDamage(scene.log, 0, Infinity)!)).toBe(true)
  expect(offsets()).toEqual([...OFFSETS, 31])
})

test('the scrub writes a missing checksum file', async () => {
  await stopWith(Array.from({ length: 600 }, (_, index) => 3 * index))
  const written = files.readFile(CHECKSUMS)!
  files.remove(CHECKSUMS)
  await open()
  expect(await scrub(scene.log, files)).toEqual([])
  expect(files.readFile(CHECKSUMS)!.equals(written)).toBe(true)
  move(520, 1561)
  expect(await scrub(scene.log, files)).toEqual(['offset 1558'])
})

test('a damaged checksum file refuses no read, and the scrub writes it again', async () => {
  await stopWith()
  const written = files.readFile(CHECKSUMS)!
  await withEachByteChanged(CHECKSUMS, async () => {
    expect([offsets(), await scrub(scene.log, files)]).toEqual([[...OFFSETS, 31], []])
    expect(files.readFile(CHECKSUMS)!.equals(written)).toBe(true)
  })
}, 60_000)

test.each([[[0, 1, 2]], [[0, 5, 9]]])(
  'recovery refuses a raised offset in the last batch of %j',
  async (all) => {
    await copy(all)
    await scene.log.flush()
    move(2, 64)
    await open()
    expect(offsets()).toEqual(all.slice(0, 2))
  },
)

test('recovery corrects the offset of a batch below the recovery point', async () => {
  await copy(OFFSETS)
  await scene.close()
  move(3, 22)
  move(4, 64)
  await open()
  expect(offsets()).toEqual(OFFSETS)
})

test('a log goes on if somebody removes a checksum file that the pool has closed', async () => {
  files = new CrashingFiles()
  scene = await new CompactedLog({ files: pooledFiles(files, 1) }).open()
  await copy([0, 5])
  files.remove(CHECKSUMS)
  await copy([9])
  await scene.close()
  await open()
  expect(offsets()).toEqual([0, 5, 9])
})

test('a power cut costs no flushed batch of a log with gaps, truncations and restarts', async () => {
  for (let seed = 0; seed < 200; seed += 3) {
    const random = randomFrom(seed)
    let flushed: number[] = []
    const work = async (): Promise<void> => {
      for (;;) {
        await copy([scene.log.logEndOffset + Math.floor(random() * 3)])
        const [choice, all] = [random(), offsets()]
        if (choice < 0.15) await scene.log.rollAt(scene.log.logEndOffset)
        else if (choice < 0.3) await scene.close().then(() => open())
        else if (choice < 0.5) {
          const end = all.at(-2) ?? 0
          flushed = flushed.filter((offset) => offset < end)
          await scene.log.truncateTo(end)
        } else if (choice < 0.8) await scene.log.flush().then(() => (flushed = all))
      }
    }
    await expect(open(new CrashingFiles(30 + seed)).then(work)).rejects.not.toBeInstanceOf(DamagedLogError)
    await open(files.afterCrash(random, seed % 20)).catch(() => {})
    await open(files.afterCrash(random))
    expect([seed, offsets().slice(0, flushed.length), await scrub(scene.log, files)]).toEqual([
      seed,
      flushed,
      [],
    ])
  }
}, 120_000)
