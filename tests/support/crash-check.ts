/**
 * Cuts the power at one change of a seeded workload, and checks what is left. Every flushed record must be
 * there. No record may be there that was never written, or that follows a missing one. Indexes, epochs,
 * producers and transactions must match the batches. No start may report a loss.
 */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'

import { type BatchView, splitBatches } from '../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../common/protocol/record-codec.ts'
import type { LogManagerOptions } from '../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../broker/storage/log/partition-log.ts'
import { type ActiveProducer, ProducerState } from '../../broker/storage/log/producer-state.ts'
import type { AbortedTransaction } from '../../broker/storage/segment/transaction-index.ts'
import { CRASH_DIRECTORY, CrashWorkload } from './crash-workload.ts'
import { CrashingFiles, PowerLostError } from './crashing-files.ts'
import { clientBatch, openLogs } from './log-scene.ts'
import { randomFrom } from './seeded-random.ts'

export interface CrashPoint {
  readonly seed: number
  readonly steps: number
  /** The number of the change that fails. */
  readonly crashAt: number
}

/** Appends are synced, except with every fourth seed, and with those below 16: tests name their crash points. */
function workloadOf(files: CrashingFiles, seed: number): CrashWorkload {
  return new CrashWorkload(files, randomFrom(seed), seed >= 16 && seed % 4 !== 3)
}

/** Counts the changes that the workload makes when nothing fails. */
export async function changesOf(seed: number, steps: number): Promise<number> {
  const files = new CrashingFiles()
  await workloadOf(files, seed).run(steps)
  return files.changeCount
}

/** Rejects with what is wrong and where. */
export async function checkCrash({ seed, steps, crashAt }: CrashPoint): Promise<void> {
  try {
    const files = new CrashingFiles(crashAt)
    const workload = workloadOf(files, seed)
    await runUntilCrash(workload, files, steps)
    const random = randomFrom(seed * 1_000_003 + crashAt)
    // The power may fail once more while the log recovers.
    const again = files.afterCrash(random, random() < 0.3 ? Math.floor(random() * 20) : Infinity)
    await openLogs(CRASH_DIRECTORY, again, optionsAfterCrash(workload, 'second')).catch(() => {})
    await checkLeft(workload, again.afterCrash(random))
  } catch (error) {
    throw new Error(
      `seed ${seed}, ${steps} steps, power lost at change ${crashAt}: ${(error as Error).message}`,
      {
        cause: error,
      },
    )
  }
}

async function runUntilCrash(workload: CrashWorkload, files: CrashingFiles, steps: number): Promise<void> {
  try {
    await workload.run(steps)
  } catch (error) {
    assert.throws(() => files.mustHavePower(), PowerLostError, error as Error)
  }
}

function optionsAfterCrash(
  { clock, topicConfig }: CrashWorkload,
  bootId: string,
): Partial<LogManagerOptions> {
  return { clock, overridesOf: () => topicConfig.overrides, bootId }
}

async function checkLeft(workload: CrashWorkload, files: CrashingFiles): Promise<void> {
  const options = optionsAfterCrash(workload, 'third')
  const manager = await openLogs(CRASH_DIRECTORY, files, options)
  const log = manager.get('t', 0)
  if (log === undefined) {
    assert.equal(workload.flushedEnd, 0, 'the partition is gone')
    await manager.close()
    return
  }
  assert.deepEqual([log.formerEnd, log.missing.all], [0, []], 'the records that count as lost')
  if (workload.isConfirmed) assert.equal(manager.syncedSince(), 1, 'since when synced logs are complete')
  log.updateHighWatermark(log.logEndOffset)
  const batches = batchesOf(log)
  checkBatches(workload, log, batches)
  checkLookups(log, batches)
  checkProducers(workload, log, batches)
  await checkGoesOn(log, manager.close.bind(manager))
  const reopened = await openLogs(CRASH_DIRECTORY, files, options)
  assert.equal(reopened.get('t', 0)!.logEndOffset, log.logEndOffset, 'the end after a clean restart')
  await reopened.close()
}

/** All batches that a reader gets, in order. */
function batchesOf(log: PartitionLog): BatchView[] {
  const batches: BatchView[] = []
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    const { records } = log.read(offset, 1, { upTo: log.logEndOffset, minOneBatch: true })
    const [batch] = splitBatches(Buffer.from(records))
    if (batch === undefined) break
    assert.ok(batch.isIntact(), `the checksum of the batch at offset ${batch.baseOffset}`)
    assert.ok(batch.lastOffset >= offset, `offset ${offset} leads to ${batch.baseOffset}`)
    batches.push(batch)
    offset = batch.lastOffset + 1
  }
  return batches
}

function checkBatches(workload: CrashWorkload, log: PartitionLog, found: readonly BatchView[]): void {
  const { logStartOffset, logEndOffset } = log
  assert.ok(
    logStartOffset === workload.logStart || logStartOffset === workload.nextLogStart,
    `the log starts at ${logStartOffset}, expected ${workload.logStart} or ${workload.nextLogStart}`,
  )
  assert.ok(
    logEndOffset >= workload.flushedEnd,
    `the log ends at ${logEndOffset}, flushed up to ${workload.flushedEnd}`,
  )
  const expected = workload.batches.filter(
    ({ baseOffset, lastOffset }) =>
      lastOffset >= logStartOffset && lastOffset < logEndOffset && !workload.compacted.has(baseOffset),
  )
  const there = new Set(found.map(({ baseOffset }) => baseOffset))
  const due = expected.filter(
    ({ baseOffset }) => there.has(baseOffset) || !workload.compacting.has(baseOffset),
  )
  assert.deepEqual(
    found.map(({ baseOffset }) => baseOffset),
    due.map(({ baseOffset }) => baseOffset),
    'the batches that are there',
  )
  for (const [index, batch] of found.entries()) {
    assert.ok(batch.bytes.equals(due[index]!.bytes), `the bytes of the batch at offset ${batch.baseOffset}`)
  }
}

/** Checks that lookups by offset, timestamp and epoch agree with the batches. */
function checkLookups(log: PartitionLog, batches: readonly BatchView[]): void {
  const records = batches
    .flatMap((batch) => decodeRecords(batch))
    .filter(({ offset }) => offset >= log.logStartOffset)
  for (const { offset, timestamp } of records) {
    const { records: read } = log.read(offset, 1, { upTo: log.logEndOffset, minOneBatch: true })
    const [batch] = splitBatches(read)
    assert.ok(batch!.baseOffset <= offset && offset <= batch!.lastOffset, `a read of offset ${offset}`)
    const first = records.find((record) => record.timestamp >= timestamp)
    assert.equal(
      log.offsetForTimestamp(timestamp, log.logEndOffset)?.offset,
      first?.offset,
      `timestamp ${timestamp}`,
    )
  }
  for (const batch of batches) {
    if (batch.baseOffset >= log.logStartOffset) {
      assert.equal(
        log.epochAt(batch.baseOffset),
        batch.leaderEpoch,
        `the epoch at offset ${batch.baseOffset}`,
      )
    }
  }
}

/**
 * Producers and transactions must match all batches up to the log end offset. If the crash took the snapshot
 * that covered removed batches, they must match the batches that were left at that time.
 */
function checkProducers({ batches }: CrashWorkload, log: PartitionLog, found: readonly BatchView[]): void {
  const { logStartOffset, logEndOffset } = log
  const history = batches.filter(({ lastOffset }) => lastOffset < logEndOffset)
  const replays = [...history.map(({ lastOffset }) => lastOffset), log.firstSegmentOffset]
    .filter((from) => from <= log.firstSegmentOffset)
    .map((from) => replay(history.filter(({ lastOffset }) => lastOffset >= from)))
  const actual = log.producers.active()
  for (const producer of actual) {
    assertOneOf(
      producer,
      replays.map(({ producers }) => producers.get(producer.producerId)),
    )
  }
  const missing = found.filter(
    ({ producerId }) => producerId >= 0 && !actual.some((known) => known.producerId === producerId),
  )
  assert.deepEqual(missing, [], 'producers that are forgotten')
  const open = actual.map(({ currentTxnStartOffset }) => currentTxnStartOffset).filter((first) => first >= 0)
  assert.equal(
    log.lastStableOffset,
    open.length === 0 ? logEndOffset : Math.max(logStartOffset, Math.min(...open)),
    'where the earliest open transaction begins',
  )
  assertOneOf(
    log.abortedTransactions(logStartOffset, logEndOffset),
    replays.map(({ aborted }) => aborted.filter(({ lastOffset }) => lastOffset >= logStartOffset)),
  )
}

function assertOneOf(actual: unknown, expected: readonly unknown[]): void {
  if (expected.some((candidate) => isDeepStrictEqual(actual, candidate))) return
  assert.deepEqual(actual, expected[0])
}

interface Replayed {
  readonly producers: ReadonlyMap<number, ActiveProducer>
  readonly aborted: readonly AbortedTransaction[]
}

function replay(batches: readonly BatchView[]): Replayed {
  const state = new ProducerState()
  const aborted = batches.flatMap((batch) => state.update(batch) ?? [])
  return {
    producers: new Map(state.activeProducers().map((producer) => [producer.producerId, producer])),
    aborted,
  }
}

async function checkGoesOn(log: PartitionLog, close: () => Promise<void>): Promise<void> {
  const { baseOffset } = await log.appendAsLeader(clientBatch(['after']), 1_000)
  assert.equal(baseOffset, log.logEndOffset - 1, 'the offset of the next record')
  await close()
}
