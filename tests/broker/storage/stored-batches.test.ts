/**
 * A large read leaves its batches in the log until they are sent. Sending them gives the bytes of a normal read, or
 * fails if the batches are gone.
 */
import { splitBatches } from '../../../common/protocol/record-batch.ts'
import { inMemory } from '../../../common/protocol/writer.ts'
import type { StoredRecords } from '../../../broker/storage/log/log-reader.ts'
import type { LogManager } from '../../../broker/storage/directories/log-manager.ts'
import type { PartitionLog } from '../../../broker/storage/log/partition-log.ts'
import { CrashingFiles } from '../../support/crashing-files.ts'
import { clientBatch, openLogs, storageConfig, TOPIC_ID } from '../../support/log-scene.ts'
import * as fc from '../../support/fast-check.ts'

const KIB = 1024

let manager: LogManager
let log: PartitionLog

/** Opens a log with batches of these sizes. Each segment has only a few of them. */
async function logOf(sizes: readonly number[], settings: Record<string, string> = {}): Promise<void> {
  manager = await openLogs('/logs', new CrashingFiles())
  const config = storageConfig.topic(new Map(Object.entries({ 'segment.bytes': '1048576', ...settings })))
  log = await manager.create('t', 0, TOPIC_ID, config)
  for (const size of sizes) await log.appendAsLeader(clientBatch(['x'.repeat(size), 'y']), 1)
}

/** Returns the part of a read that stays in the log. Returns undefined if the records were read at once. */
function leftOf(offset: number, maxBytes: number, upTo: number): StoredRecords | undefined {
  const { records } = log.readOrLeave(offset, maxBytes, { upTo, minOneBatch: false })
  return Buffer.isBuffer(records) ? undefined : records
}

async function close(): Promise<void> {
  if (log.isUsable) await manager.close()
}

afterEach(close)

function removeStart(): Promise<number> {
  log.updateHighWatermark(log.logEndOffset)
  return log.removeSegmentsBefore(430, 'for the test')
}

test('a read leaves whole batches in the log, with the bytes of a normal read', async () => {
  let stored = 0
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.integer({ min: 1, max: 40 * KIB }), { minLength: 20, maxLength: 120 }),
      fc.array(
        fc.tuple(fc.nat(160), fc.integer({ min: 1, max: 700 * KIB }), fc.integer({ min: 30, max: 250 })),
        { minLength: 20 },
      ),
      async (sizes, reads) => {
        await logOf(sizes)
        for (const [from, maxBytes, upTo] of reads) {
          const offset = Math.min(from, log.logEndOffset)
          const expected = log.read(offset, maxBytes, { upTo, minOneBatch: false })
          const found = leftOf(offset, maxBytes, upTo)
          if (found === undefined) continue
          stored += 1
          const bytes = inMemory(found)
          expect(found.sizeBytes).toBe(bytes.length)
          expect(bytes.equals(expected.records.subarray(0, bytes.length))).toBe(true)
          const batches = splitBatches(bytes)
          expect(batches.reduce((sum, batch) => sum + batch.sizeBytes, 0)).toBe(bytes.length)
          expect(found.endOffset).toBeGreaterThan(batches.at(-1)!.lastOffset)
          expect(found.endOffset).toBeLessThanOrEqual(Math.max(upTo, batches.at(-1)!.lastOffset + 2))
        }
        await close()
      },
    ),
    { numRuns: 12 },
  )
  expect(stored).toBeGreaterThan(50)
}, 120_000)

test('leaves a batch larger than the read in the log if minOneBatch is set', async () => {
  await logOf([100, 300 * KIB, 100])
  const bounds = { upTo: log.logEndOffset, minOneBatch: true }
  const { records } = log.readOrLeave(2, 100 * KIB, bounds)
  expect(Buffer.isBuffer(records)).toBe(false)
  expect(records).toMatchObject({ endOffset: 4 })
  expect(inMemory(records as StoredRecords).equals(log.read(2, 100 * KIB, bounds).records)).toBe(true)
})

test('returns the right bytes for a part of the stored batches', async () => {
  await logOf(Array.from({ length: 20 }, (_, index) => 5000 + index))
  const stored = leftOf(4, 90_000, log.logEndOffset)!
  const whole = inMemory(stored)
  const piece = Buffer.alloc(1000)
  stored.read(piece, 30_000)
  expect(piece.equals(whole.subarray(30_000, 31_000))).toBe(true)
})

test('reads at once what is small, or what the offset index cannot divide', async () => {
  await logOf(Array.from({ length: 20 }, () => 5000))
  expect(leftOf(0, 63 * KIB, log.logEndOffset)).toBeUndefined()
  expect(leftOf(36, 1000 * KIB, log.logEndOffset)).toBeUndefined()
  expect(leftOf(log.logEndOffset, 1000 * KIB, log.logEndOffset)).toBeUndefined()
  await close()
  await logOf(
    Array.from({ length: 20 }, () => 5000),
    { 'index.interval.bytes': '1000000' },
  )
  expect(leftOf(0, 80 * KIB, log.logEndOffset)).toBeUndefined()
  expect(leftOf(0, 1000 * KIB, log.logEndOffset)?.endOffset).toBe(log.logEndOffset)
})

test.each([1, 5 * KIB, 199 * KIB])(
  'takes no memory for a read of %i bytes in which no batch fits',
  async (maxBytes) => {
    await logOf([200 * KIB, 200 * KIB])
    const lent: number[] = []
    const lend = (sizeBytes: number): Buffer => {
      lent.push(sizeBytes)
      return Buffer.alloc(sizeBytes)
    }
    const options = { upTo: log.logEndOffset, minOneBatch: false, lend }
    const reads = [log.read(0, maxBytes, options), log.readOrLeave(0, maxBytes, options)]
    expect({ sizes: reads.map(({ sizeBytes }) => sizeBytes), lent }).toEqual({ sizes: [0, 0], lent: [] })
  },
)

test('refuses to read beyond the end of the segment', async () => {
  await logOf(Array.from({ length: 20 }, () => 5000))
  expect(() => leftOf(0, 80 * KIB, log.logEndOffset)!.read(Buffer.alloc(10), 200_000)).toThrow('was cut')
})

test.each([
  ['cut', () => log.truncateTo(10)],
  ['removed from its start', () => removeStart()],
  ['closed', () => close()],
])('fails to read stored batches if the log was %s in the meantime', async (_what, change) => {
  await logOf(Array.from({ length: 220 }, () => 5000))
  const stored = leftOf(0, 400 * KIB, log.logEndOffset)!
  await change()
  expect(() => stored.read(Buffer.alloc(1000), 300 * KIB)).toThrow(/was cut|was removed|is closed/)
  expect(log.isUsable).toBe(_what !== 'closed')
})
