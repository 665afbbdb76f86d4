import { jest } from '@jest/globals'
import { systemClock } from '../../../common/runtime/clock.ts'

const MONTH_MS = 30 * 86_400_000

beforeEach(() => {
  jest.useFakeTimers()
})

afterEach(() => {
  jest.useRealTimers()
})

test('waits for months, which is longer than one timer of Node can wait', () => {
  let count = 0
  systemClock.after(3 * MONTH_MS, () => (count += 1))
  jest.advanceTimersByTime(3 * MONTH_MS - 1)
  expect(count).toBe(0)
  jest.advanceTimersByTime(1)
  expect(count).toBe(1)
})

test('a delay of months can be cancelled at any time', () => {
  let count = 0
  const cancelSoon = systemClock.after(3 * MONTH_MS, () => (count += 1))
  const cancelLate = systemClock.after(3 * MONTH_MS, () => (count += 1))
  cancelSoon()
  jest.advanceTimersByTime(2 * MONTH_MS)
  cancelLate()
  jest.advanceTimersByTime(2 * MONTH_MS)
  expect([count, jest.getTimerCount()]).toEqual([0, 0])
})

test('a sleep of months ends exactly on time, or when it is aborted', async () => {
  const ended: string[] = []
  const stop = new AbortController()
  void systemClock.sleep(3 * MONTH_MS).then(() => ended.push('slept'))
  void systemClock.sleep(3 * MONTH_MS, stop.signal).catch((reason: string) => ended.push(reason))
  await jest.advanceTimersByTimeAsync(2 * MONTH_MS)
  stop.abort('broken off')
  await jest.advanceTimersByTimeAsync(MONTH_MS - 1)
  expect(ended).toEqual(['broken off'])
  await jest.advanceTimersByTimeAsync(1)
  expect(ended).toEqual(['broken off', 'slept'])
})
