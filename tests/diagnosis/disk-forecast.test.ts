import { forecast, type TopicGrowth } from '../../diagnosis/disk-forecast.ts'

const DAY_MS = 86_400_000
const GB = 1e9
const steady: TopicGrowth = {
  partitions: 1,
  ageDays: 30,
  bytesByDay: [0, 1, 2, 3, 4, 5, 6].map((day): [number, number] => [day, GB]),
  deletes: true,
  retentionMs: 7 * DAY_MS,
  retentionBytes: -1,
}

test('a topic that has reached its retention does not fill the disk', () => {
  expect(forecast([steady], { freeBytes: 2 * GB, reserveBytes: GB })).toEqual({
    growsBytesPerDay: 0,
    daysUntilReserve: null,
  })
})

test('a topic younger than its retention grows by what the last day brought', () => {
  const young = { ...steady, bytesByDay: steady.bytesByDay.slice(0, 3) }
  const { growsBytesPerDay, daysUntilReserve } = forecast([young], {
    freeBytes: 4.5 * GB,
    reserveBytes: 2 * GB,
  })
  expect(growsBytesPerDay).toBe(GB)
  expect(daysUntilReserve).toBe(3)
  // The topic has 3 of its 7 days. It grows by 4 GB and then stops.
  expect(forecast([young], { freeBytes: 6.5 * GB, reserveBytes: 2 * GB }).daysUntilReserve).toBeNull()
})

test('a topic without retention grows forever', () => {
  const kept = { ...steady, retentionMs: -1 }
  expect(forecast([kept], { freeBytes: 101 * GB, reserveBytes: 0.5 * GB }).daysUntilReserve).toBe(101)
})

test('retention.bytes ends the growth of each partition', () => {
  const capped = { ...steady, retentionMs: -1, retentionBytes: 5 * GB, partitions: 2 }
  expect(forecast([capped], { freeBytes: 4 * GB, reserveBytes: GB / 2 }).daysUntilReserve).toBeNull()
  expect(forecast([capped], { freeBytes: 4 * GB, reserveBytes: 1.5 * GB }).daysUntilReserve).toBe(3)
})

test("the growth of a topic's first hours is scaled to a whole day", () => {
  const fresh = { ...steady, ageDays: 1 / 12, bytesByDay: [[0, GB]] as const }
  expect(forecast([fresh], { freeBytes: 100 * GB, reserveBytes: 0 }).growsBytesPerDay).toBe(12 * GB)
})

test('topics with less than a day of retention, and compacted topics, do not grow', () => {
  const hourly = { ...steady, bytesByDay: [[0, GB]] as const, retentionMs: DAY_MS / 24 }
  const compacted = { ...steady, deletes: false }
  expect(forecast([hourly, compacted], { freeBytes: GB, reserveBytes: GB / 2 })).toEqual({
    growsBytesPerDay: 0,
    daysUntilReserve: null,
  })
})

test('a disk below its reserve has 0 days left', () => {
  expect(forecast([], { freeBytes: 1, reserveBytes: 2 }).daysUntilReserve).toBe(0)
})
