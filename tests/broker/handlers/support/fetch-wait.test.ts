/** A fetch does not wait for bytes that the limits of a read would keep out of its response. */
import { jest } from '@jest/globals'
import { fetch } from '../../../../broker/handlers/fetch.ts'
import { NO_SEALING } from '../../../../broker/storage/log/sealing.ts'
import { FRESH_MS } from '../../../../broker/storage/segment/fresh-bytes.ts'
import { splitBatches } from '../../../../common/protocol/record-batch.ts'
import { inMemory } from '../../../../common/protocol/writer.ts'
import { BrokerClock } from '../../../../common/runtime/broker-clock.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { askedPartition, fetchRequest } from '../../../support/fetch-request.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { batchOfTexts } from '../../../support/records.ts'
import { settle } from '../../../support/replication-scene.ts'
import { useBroker } from '../../../support/use-broker.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const MB = 1_000_000
const LONG_MS = 3_600_000
const LARGE = ['x'.repeat(MB)]

const broker = useBroker({ perTest: true, topics: { t: 2 } })
let clock: ManualClock
let nowMs = 0

beforeEach(() => {
  clock = new ManualClock()
  // With a fraction, adding FRESH_MS can be rounded to a little less.
  nowMs = Math.ceil(systemClock.monotonicMs())
  jest.spyOn(systemClock, 'monotonicMs').mockImplementation(() => nowMs)
})

afterEach(() => jest.restoreAllMocks())

async function append(count: number, texts: string[]): Promise<void> {
  const batch = batchOfTexts(texts)
  await Promise.all(Array.from({ length: count }, () => broker.append('t', Buffer.from(batch), 1)))
}

/** `batches` is set when the response is there. */
function ask(partitionMaxBytes = 24 * MB): { batches?: number } {
  const asked = [0, 1].map((index) => askedPartition(index, { partitionMaxBytes }))
  const request = fetchRequest('t', asked, { minBytes: 20 * MB, maxBytes: 50 * MB, maxWaitMs: LONG_MS })
  const result: { batches?: number } = {}
  void (async () => {
    const response = await fetch(request, broker.context(12, { clock: new BrokerClock(clock) }))
    result.batches = splitBatches(inMemory(response!.responses[0]!.partitions[1]!.records!)).length
  })()
  return result
}

async function answered(result: { batches?: number }): Promise<number | undefined> {
  await waitUntil(() => result.batches !== undefined, 'the fetch has ended', 10_000)
  return result.batches
}

async function passSeconds(count: number): Promise<void> {
  for (let second = 0; second < count; second++) {
    await settle()
    clock.advance(1000)
  }
}

test.each([
  ['bytes', 6, LARGE, 4],
  ['batches', 8193, ['x'], 8192],
])('more %s than one read checks end the wait', async (_, count, texts, expected) => {
  await append(count, texts)
  nowMs += FRESH_MS
  expect(await answered(ask())).toBe(expected)
})

test('more bytes than one read opens end the wait, even fresh ones', async () => {
  await append(6, LARGE)
  jest.replaceProperty(broker.partition('t', 1).log, 'sealing', { ...NO_SEALING, isUsed: true })
  expect(await answered(ask())).toBe(4)
})

test('records that arrive during the wait end it when they need a check', async () => {
  const result = ask()
  await settle()
  await append(6, LARGE)
  await passSeconds(10)
  expect(result).toEqual({})
  nowMs += FRESH_MS
  await passSeconds(10)
  expect(await answered(result)).toBe(4)
})

test.each([
  ['many records in few batches', 10, Array<string>(1000).fill('x'.repeat(100)), 24 * MB, 10],
  ['more than the reader takes of a partition', 6, LARGE, 2.5 * MB, 2],
])('the wait goes on with %s', async (_, count, texts, partitionMaxBytes, expected) => {
  await append(count, texts)
  nowMs += FRESH_MS
  const result = ask(partitionMaxBytes)
  await passSeconds(10)
  expect(result).toEqual({})
  clock.advance(LONG_MS)
  expect(await answered(result)).toBe(expected)
})
