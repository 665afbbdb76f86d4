/** A log whose files were removed: what it knows to be missing, and how it gets that back. */
import path from 'node:path'
import { checksumsName, offsetFileName } from '../../../../broker/storage/file-names.ts'
import { pooledFiles } from '../../../../broker/storage/file-pool.ts'
import { applyRetention } from '../../../../broker/storage/cleaner/retention.ts'
import type { BatchView } from '../../../../common/protocol/record-batch.ts'
import { batchesOf, committedRecords, CompactedLog } from '../../../support/compacted-log.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { TOPIC_ID } from '../../../support/log-scene.ts'
import { randomFrom } from '../../../support/seeded-random.ts'

const FOLDER = '/logs/t-0'
const COMMITTED = ['a', 'b', 'c', 'd']
const settings = { 'segment.index.bytes': '100000', 'cleanup.policy': 'delete', 'retention.ms': '500' }
let files: CrashingFiles
let scene: CompactedLog
let whole: BatchView[]

async function open(on = files): Promise<void> {
  files = on
  scene = await new CompactedLog({ files, settings }).open()
}

/** Segments begin at 0, 2, 4 and 6. Aborted transactions reach from 1 to 3, and from 5 to 7. */
beforeEach(async () => {
  await open(new CrashingFiles())
  for (const [index, value] of COMMITTED.entries()) {
    await scene.log.rollAt(2 * index)
    await scene.append([{ key: value, value }])
    const transaction = { producerId: 7, sequence: index / 2, isTransactional: true }
    if (index % 2 === 0) await scene.append([{ key: 'k', value: 'aborted' }], transaction)
    else await scene.end(7, 'abort')
    scene.clock.advance(1000)
  }
  whole = batchesOf(scene.log)
})

function remove(...globs: string[]): void {
  for (const { name } of files.list(FOLDER))
    if (globs.some((glob) => path.matchesGlob(name, glob))) files.remove(`${FOLDER}/${name}`)
}

async function restartWithout(...globs: string[]): Promise<void> {
  await scene.close()
  remove(...globs)
  await open()
}

const missing = (): number[][] => scene.log.missing.all.map(({ from, to }) => [from, to])
const committed = (): string[] => committedRecords(scene.log).map(({ value }) => String(value))

async function heal(): Promise<void> {
  const read = async (offset: number): Promise<BatchView[]> => whole.slice(offset)
  for (const range of scene.log.missing.all) await scene.log.backfill.run({ ...range, read })
}

test.each([
  [
    ['*00.*', 'partition.metadata', 'leader-epoch-checkpoint'],
    [0, 2],
  ],
  [['*02.*'], [2, 4]],
  [
    ['*02.*', '*04.*'],
    [2, 6],
  ],
  [
    ['*02.*', '*index', '*.snapshot'],
    [2, 4],
  ],
  [
    ['*04.*', '*index', '*.snapshot'],
    [4, 6],
  ],
])('without %j, readers wait for offsets %j, and then get the committed records', async (globs, range) => {
  await restartWithout(...globs)
  await restartWithout()
  expect(scene.log).toMatchObject({ topicId: TOPIC_ID, logStartOffset: 0, logEndOffset: 8 })
  expect(missing()).toEqual([range])
  expect(committed).toThrow('were removed')
  await heal()
  expect([committed(), scene.log.lastStableOffset]).toEqual([COMMITTED, 8])
  await restartWithout()
  expect([committed(), missing()]).toEqual([COMMITTED, []])
})

test('a power cut at any step of a copy leaves the records, or the knowledge that they are missing', async () => {
  await restartWithout('*02.*', '*04.*', '*index', '*.snapshot')
  await scene.close()
  const stopped = files
  for (let step = 0, isDone = false; !isDone; step++) {
    isDone = await open(stopped.afterCrash(() => 0.99, step))
      .then(heal)
      .then(
        () => true,
        () => false,
      )
    await open(files.afterCrash(randomFrom(step)))
    await heal()
    expect([step, committed()]).toEqual([step, COMMITTED])
  }
}, 60_000)

test.each([0, 0.5, 0.9])('a closed segment that is cut to %d of its size is completed', async (share) => {
  const { path: file, sizeBytes } = scene.log.segments()[1]!
  await scene.close()
  files.open(file).truncate(Math.floor(share * sizeBytes))
  await open()
  expect(missing()).toEqual([[expect.any(Number), 4]])
  await heal()
  expect(committed()).toEqual(COMMITTED)
})

test('the zeros that 0.5.0 wrote count as removed, also in a recovery without indexes and recovery points', async () => {
  await scene.close()
  remove('*00.log', '*02.log', '*index', checksumsName(0))
  for (const base of [0, 2])
    files.open(`${FOLDER}/${offsetFileName(base, '.log')}`, { create: true }).truncate(61)
  for (const name of [
    '.kafka_cleanshutdown',
    'recovery-point-offset-checkpoint',
    'log-start-offset-checkpoint',
  ])
    files.remove(`/logs/${name}`)
  await open()
  expect(missing()).toEqual([[0, 4]])
  await scene.log.backfill.giveUp(0, 4)
  expect([scene.log.logStartOffset, committed()]).toEqual([4, ['c', 'd']])
})

test('a gap that was given up is not missing after a restart', async () => {
  await restartWithout('*04.*')
  await scene.log.backfill.giveUp(4, 6)
  await restartWithout()
  expect([committed(), missing()]).toEqual([['a', 'b', 'd'], []])
})

test('a transaction whose marker was given up has ended for a later copy too', async () => {
  await restartWithout('*02.*')
  await scene.log.backfill.giveUp(2, 4)
  const copy = await new CompactedLog({ settings }).open()
  await copy.log.appendAsFollower(Buffer.concat(batchesOf(scene.log).map(({ bytes }) => bytes)))
  copy.log.updateHighWatermark(8)
  expect(committedRecords(copy.log).map(({ value }) => String(value))).toEqual(committed())
})

test.each([0, 2])(
  'the only replica serves segment %i again if it is put back after its loss',
  async (base) => {
    const file = `${FOLDER}/${offsetFileName(base, '.log')}`
    const bytes = files.readFile(file)!
    await restartWithout(`*0${base}.log`)
    await scene.log.backfill.giveUp(base, base + 2)
    await scene.close()
    files.open(file, { create: true }).write([bytes], 0)
    await open()
    await restartWithout()
    expect([committed(), missing()]).toEqual([COMMITTED, []])
  },
)

test('retention passes missing records only with the segment after them', async () => {
  await restartWithout('*02.*')
  const starts: number[] = []
  for (const expired of [1, 5]) {
    const nowMs = whole[expired]!.maxTimestamp + 600
    await applyRetention(scene.log, { nowMs, surelyMs: nowMs })
    starts.push(scene.log.logStartOffset)
  }
  expect([starts, missing()]).toEqual([[2, 6], []])
})

test('an open log gives up removed segments, but keeps the records that it took after the removal', async () => {
  await scene.log.removedFiles.check()
  remove('*')
  await scene.append([{ key: 'e', value: 'e' }])
  await scene.log.removedFiles.check()
  await restartWithout()
  expect(missing()).toEqual([[0, 6]])
  await heal()
  expect(committed()).toEqual([...COMMITTED, 'e'])
})

test('a log whose folder is gone takes no more records if its disk may be unmounted', async () => {
  const { log } = scene
  for (const file of [FOLDER, '/logs/meta.properties']) files.remove(file)
  await log.removedFiles.check()
  expect(log.isUsable).toBe(false)
})

test('a read of a removed file leaves the log directory online', async () => {
  await scene.close()
  scene = await new CompactedLog({ files: pooledFiles(files, 1), settings }).open()
  remove('*00.*')
  expect(committed).toThrow('was removed')
  await scene.log.removedFiles.check()
  expect([scene.log.isUsable, missing()]).toEqual([true, [[0, 2]]])
})
