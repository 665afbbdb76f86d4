/** Appends in one turn of the event loop are written as one batch, in the order of the calls. */
import { type AppendedPartition, StateWriter } from '../../../broker/coordinator/state-writer.ts'
import { KafkaError } from '../../../common/protocol/errors.ts'
import { PlainBatch } from '../../../common/protocol/plain-batch.ts'
import { BatchView } from '../../../common/protocol/record-batch.ts'
import { decodeRecords } from '../../../common/protocol/record-codec.ts'
import type { AppendOptions } from '../../../broker/replication/partition.ts'
import { storageConfig } from '../../support/log-scene.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { silentLogger } from '../../../common/runtime/logger.ts'

interface Appended {
  readonly keys: readonly string[]
  readonly options: AppendOptions
}

let appended: Appended[]
let failure: KafkaError | undefined

function appendsWith(settings: Record<string, string> = {}): StateWriter {
  let endOffset = 0
  const partition: AppendedPartition = {
    index: 0,
    log: { topicConfig: storageConfig.topic(new Map(Object.entries(settings))) },
    append: (records, options) => {
      const batch = new BatchView(records)
      appended.push({ keys: decodeRecords(batch).map(({ key }) => String(key)), options })
      if (failure !== undefined) return Promise.reject(failure)
      const baseOffset = endOffset
      endOffset += batch.recordCount
      return Promise.resolve({ baseOffset })
    },
  }
  return new StateWriter(partition, {
    topic: 'state',
    appendTimeoutMs: 1000,
    clock: new ManualClock(),
    logger: silentLogger,
  })
}

function batchOf(...keys: readonly string[]): PlainBatch {
  return PlainBatch.of(keys.map((key) => ({ key: Buffer.from(key), value: Buffer.from(`of ${key}`) })))
}

beforeEach(() => {
  appended = []
  failure = undefined
})

test('writes all appends of one turn as one batch, and returns the offset of each', async () => {
  const appends = appendsWith()
  const offsets = await Promise.all([
    appends.append(batchOf('a', 'b')),
    appends.append(batchOf('c')),
    appends.append(batchOf('d', 'e', 'f')),
  ])
  expect(offsets).toEqual([0, 2, 3])
  expect(await appends.append(batchOf('g'))).toBe(6)
  expect(appended.map(({ keys }) => keys.join(''))).toEqual(['abcdef', 'g'])
  expect(appended[0]!.options).toMatchObject({ acks: -1, origin: 'coordinator', endsTurn: true })
})

test('writes transactional records as a separate batch, in the order of the calls', async () => {
  const appends = appendsWith()
  const offsets = await Promise.all([
    appends.append(batchOf('a')),
    appends.append(batchOf('b'), { producer: { id: 7, epoch: 0 } }),
    appends.append(batchOf('c')),
  ])
  expect(offsets).toEqual([0, 1, 2])
  expect(appended.map(({ keys }) => keys.join(''))).toEqual(['a', 'b', 'c'])
})

test('a batch grows to 64 KiB, and a record too large for a segment fails alone', async () => {
  const appends = appendsWith({ 'segment.bytes': '1048576' })
  const results = await Promise.allSettled([
    appends.append(batchOf('a'.repeat(10_000))),
    appends.append(batchOf('b'.repeat(1_100_000))),
    appends.append(batchOf('c'.repeat(10_000))),
    appends.append(batchOf('d'.repeat(30_000))),
  ])
  const refused = expect.objectContaining({ error: 'RECORD_LIST_TOO_LARGE' })
  expect(results).toMatchObject([{ value: 0 }, { reason: refused }, { value: 1 }, { value: 2 }])
  expect(appended.map(({ keys }) => keys.length)).toEqual([2, 1])
})

test('a failed batch fails every append in it', async () => {
  const appends = appendsWith()
  failure = new KafkaError('NOT_ENOUGH_REPLICAS')
  const results = await Promise.allSettled([appends.append(batchOf('a')), appends.append(batchOf('b'))])
  const refused = { reason: expect.objectContaining({ error: 'COORDINATOR_NOT_AVAILABLE' }) }
  expect(results).toMatchObject([refused, refused])
})

test('writes nothing after the leadership has ended, not even waiting appends', async () => {
  const appends = appendsWith()
  const waiting = appends.append(batchOf('a'))
  appends.end()
  const refused = expect.objectContaining({ error: 'NOT_COORDINATOR' })
  await expect(waiting).rejects.toEqual(refused)
  await expect(appends.append(batchOf('b'))).rejects.toEqual(refused)
  expect(appended).toEqual([])
})
