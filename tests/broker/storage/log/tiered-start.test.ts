import { readLogEnd } from '../../../../broker/storage/directories/log-end.ts'
import type { Files } from '../../../../broker/storage/files.ts'
import type { PartitionLog } from '../../../../broker/storage/log/partition-log.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { FullFiles } from '../../../support/full-files.ts'
import { openLogs, smallSegments, TOPIC_ID } from '../../../support/log-scene.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { batchOfTexts } from '../../../support/records.ts'
import { randomFrom } from '../../../support/seeded-random.ts'

const open = (files: Files) => openLogs('/logs', files, { clock: new ManualClock() })
const create = async (files: Files) => (await open(files)).create('t', 0, TOPIC_ID, smallSegments)

/** Each record has its own segment. Its offset is also its epoch and its producer id. */
async function fill(log: PartitionLog, end: number): Promise<void> {
  for (let offset = log.logEndOffset; offset < end; offset++) {
    await log.appendAsLeader(
      batchOfTexts(['a'], { producerId: offset, producerEpoch: 0, baseSequence: 0, timestamp: 1 }),
      offset,
    )
    await log.rollAt(offset + 1)
  }
}

const offload = (log: PartitionLog, offset: number) =>
  log.removeLocallyBefore(log.segments().find(({ baseOffset }) => baseOffset === offset)!)

/** Has the offsets 1 and 2 in the bucket, and nothing on disk. */
async function tieredLog(files: Files = new CrashingFiles()): Promise<PartitionLog> {
  const log = await create(files)
  await fill(log, 3)
  await log.raiseLogStartOffset(1)
  await offload(log, 3)
  return log
}

test('a power loss at any change never raises the start, and keeps the epochs and producers of tiered records', async () => {
  const source = await tieredLog()
  /** Each step, with the start offset after it. */
  const steps: [(log: PartitionLog) => Promise<void>, number][] = [
    [(log) => fill(log, 4), 0],
    [(log) => offload(log, 3), 0],
    [(log) => log.raiseLogStartOffset(1), 1],
    [(log) => log.truncateTo(3), 1],
    [(log) => log.truncateTo(2), 1],
    [(log) => source.restartCopy(log), 1],
    [(log) => fill(log, 4), 1],
    [(log) => log.raiseLogStartOffset(3), 3],
    [(log) => offload(log, 4), 3],
    [(log) => log.truncateFullyAndStartAt(9), 9],
  ]
  let tieredCases = 0
  for (let crashAt = 0, done = 0; done < steps.length; crashAt++) {
    expect(crashAt).toBeLessThan(1000)
    const files = new CrashingFiles(crashAt)
    done = 0
    try {
      const log = await create(files)
      for (; done < steps.length; done++) await steps[done]![0](log)
    } catch {
      expect(() => files.mustHavePower()).toThrow('no power')
    }
    if (done === 0) continue
    for (const random of [() => 0, () => 0.999, randomFrom(crashAt)]) {
      const log = (await open(files.afterCrash(random))).get('t', 0)!
      expect(log.logStartOffset).toBeLessThanOrEqual(steps[done]?.[1] ?? 9)
      if (log.logStartOffset < log.logEndOffset)
        expect(log.logStartOffset).toBeGreaterThanOrEqual(steps[done - 1]![1])
      const producers = log.producers.active().map(({ producerId }) => producerId)
      for (let offset = log.logStartOffset; offset < log.logEndOffset; offset++) {
        expect([crashAt, log.epochAt(offset), producers.includes(offset)]).toEqual([crashAt, offset, true])
      }
      if (log.hasTieredRecords) tieredCases += 1
    }
  }
  expect(tieredCases).toBeGreaterThan(100)
}, 240_000)

test('the recovery of a quorum sees the start and the last epoch of a log without local records', async () => {
  const files = new CrashingFiles()
  const { directory } = await tieredLog(files)
  const nothingKnown = {
    logStartOffset: 0,
    recoveryPoint: 0,
    compactedUpTo: 0,
    stoppedCleanly: false,
    journaled: [],
  }
  expect(readLogEnd({ files, directory, ...nothingKnown })).toEqual({
    startOffset: 1,
    endOffset: 3,
    lastEpoch: 2,
    maxProducerId: 2,
  })
})

test('a full disk can give up more segments', async () => {
  const files = new FullFiles(new CrashingFiles())
  const log = await tieredLog(files)
  await fill(log, 5)
  await log.flush()
  files.isFull = true
  await offload(log, 5)
  expect(log).toMatchObject({ logStartOffset: 1, localStartOffset: 5, sizeBytes: 0 })
})

test('segments that were written again after a truncation stay', async () => {
  const log = await tieredLog()
  await fill(log, 5)
  const chosen = log.segments().at(-1)!
  await log.truncateTo(3)
  await fill(log, 5)
  await log.removeLocallyBefore(chosen)
  expect(log.localStartOffset).toBe(3)
})
