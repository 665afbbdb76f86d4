import { BatchView, splitBatches, stampBatch } from '../../../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../../../common/protocol/record-codec.ts'
import { RecentBatches } from '../../../../broker/storage/log/recent-batches.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { FullFiles } from '../../../support/full-files.ts'
import { clientBatch, openLogs, smallSegments, TOPIC_ID } from '../../../support/log-scene.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const [LOG, OTHER] = [{}, {}]

/** Returns a batch of two records at `baseOffset`, in a buffer of `heldBytes`. */
function batchAt(baseOffset: number, heldBytes = 1000): BatchView {
  const buffer = Buffer.from(new ArrayBuffer(heldBytes))
  clientBatch(['a', 'b']).copy(buffer)
  buffer.writeBigInt64BE(BigInt(baseOffset), 0)
  return new BatchView(buffer)
}

test('returns only the latest batch of a log, and only for its exact offsets', () => {
  const recent = new RecentBatches()
  recent.keep(LOG, batchAt(0))
  recent.keep(LOG, batchAt(2))
  expect(recent.find(LOG, 2, 4)?.baseOffset).toBe(2)
  for (const [from, to] of [
    [0, 2],
    [0, 4],
    [3, 4],
    [2, 6],
  ] as const) {
    expect(recent.find(LOG, from, to)).toBeUndefined()
  }
  expect(recent.find(OTHER, 2, 4)).toBeUndefined()
})

test('drops a batch when it is replicated, or when other logs need the memory', () => {
  const recent = new RecentBatches(2500)
  recent.keep(LOG, batchAt(2))
  recent.replicated(LOG, 3)
  expect(recent.find(LOG, 2, 4)).toBeDefined()
  recent.replicated(LOG, 4)
  expect(recent.find(LOG, 2, 4)).toBeUndefined()
  recent.keep(LOG, batchAt(2))
  recent.keep(OTHER, batchAt(2, 2000))
  expect(recent.find(LOG, 2, 4)).toBeUndefined()
  expect(recent.find(OTHER, 2, 4)).toBeDefined()
  recent.keep(OTHER, batchAt(2, 3000))
  expect(recent.find(OTHER, 2, 4)).toBeUndefined()
})

test('a read from memory returns the same bytes as a read from the file', async () => {
  const manager = await openLogs('/logs', new CrashingFiles())
  const log = await manager.create('t', 0, TOPIC_ID, smallSegments)
  await log.appendAsLeader(clientBatch(['a', 'b']), 3)
  const read = (): Buffer => log.read(0, 1000, { upTo: Infinity, minOneBatch: true }).records
  const fromMemory = read()
  log.updateHighWatermark(2)
  const fromFile = read()
  expect(fromFile.buffer).not.toBe(fromMemory.buffer)
  expect(fromMemory.equals(fromFile)).toBe(true)
  await manager.close()
})

test('does not return a refused batch for an offset that another leader has filled', async () => {
  const files = new FullFiles(new CrashingFiles())
  const clock = new ManualClock()
  const manager = await openLogs('/logs', files, { clock })
  const log = await manager.create('t', 0, TOPIC_ID, smallSegments)
  await log.appendAsLeader(clientBatch(['first']), 1)
  files.isFull = true
  await expect(log.appendAsLeader(clientBatch(['refused']), 1)).rejects.toMatchObject({
    error: 'KAFKA_STORAGE_ERROR',
  })
  files.isFull = false
  const sent = clientBatch(['of another leader'])
  stampBatch(sent, 0, 1, 2)
  await waitUntil(async () => {
    clock.advance(60_000)
    return log.appendAsFollower(sent).then(
      () => true,
      () => false,
    )
  }, 'there is space again')
  const { records } = log.read(1, 1000, { upTo: Infinity, minOneBatch: true })
  expect(decodeRecords(splitBatches(records)[0]!).map(({ value }) => String(value))).toEqual([
    'of another leader',
  ])
  await manager.close()
})
