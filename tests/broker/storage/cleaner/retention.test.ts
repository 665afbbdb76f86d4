import {
  removals,
  type RetainedLog,
  type RetentionRules,
} from '../../../../broker/storage/cleaner/retention.ts'

const NOW = 1_000_000_000_000
const DAY = 86_400_000

/** Segments of ten offsets and 100 bytes each, by the age of their newest record. */
function logOf(agesMs: readonly number[], more: Partial<RetainedLog> = {}): RetainedLog {
  const segments = agesMs.map((ageMs, index) => ({
    baseOffset: index * 10,
    sizeBytes: 100,
    largestTimestamp: NOW - ageMs,
    writtenMs: NOW - ageMs,
    openForMs: ageMs,
  }))
  const logEndOffset = agesMs.length * 10
  return { segments, logStartOffset: 0, logEndOffset, highWatermark: logEndOffset, ...more }
}

const rules = (more: Partial<RetentionRules>): RetentionRules => ({
  retentionMs: -1,
  retentionBytes: -1,
  nowMs: NOW,
  surelyMs: NOW,
  ...more,
})

test('removes a segment when its newest record is older than retention.ms', () => {
  expect(removals(logOf([500, 101, 100, 5]), rules({ retentionMs: 100 }))).toEqual([
    { beforeOffset: 20, segments: 2, bytes: 200, reason: 'retention.ms' },
  ])
})

test('keeps old records for retention.ms after their arrival', () => {
  const segments = logOf([500, 101, 100]).segments.map((segment) => ({ ...segment, largestTimestamp: 0 }))
  expect(removals(logOf([0, 0, 0], { segments }), rules({ retentionMs: 100 }))).toMatchObject([
    { beforeOffset: 20 },
  ])
})

test('a file with a time in the future expires with the segment after it', () => {
  const segments = logOf([500, 101, 5]).segments.map((segment) => ({ ...segment, writtenMs: NOW + DAY }))
  expect(removals(logOf([0, 0, 0], { segments }), rules({ retentionMs: 100 }))).toMatchObject([
    { beforeOffset: 10 },
  ])
})

test('keeps old segments that come after a young one', () => {
  expect(removals(logOf([500, 5, 500, 500, 5]), rules({ retentionMs: 100 }))).toMatchObject([
    { beforeOffset: 10 },
  ])
})

test('an empty compacted segment does not keep the segments after it', () => {
  const log = logOf([500, 5, 500, 5])
  const segments = log.segments.map((segment, index) =>
    index === 1 ? { ...segment, sizeBytes: 0 } : segment,
  )
  expect(removals({ ...log, segments }, rules({ retentionMs: 100 }))).toMatchObject([{ beforeOffset: 30 }])
})

test('also removes the active segment if all its records are too old', () => {
  expect(removals(logOf([500, 400]), rules({ retentionMs: 100 }))).toMatchObject([
    { beforeOffset: 20, segments: 2 },
  ])
})

test('keeps an empty active segment, however old it is', () => {
  const log = logOf([500, 400])
  const [first, active] = log.segments
  const emptied = {
    ...log,
    segments: [first!, { ...active!, sizeBytes: 0 }],
    logEndOffset: 10,
    highWatermark: 10,
  }
  expect(removals(emptied, rules({ retentionMs: 100 }))).toMatchObject([{ beforeOffset: 10, segments: 1 }])
})

test('removes whole segments while at least retention.bytes remain', () => {
  expect(removals(logOf([0, 0, 0, 0]), rules({ retentionBytes: 250 }))).toMatchObject([
    { beforeOffset: 10, reason: 'retention.bytes' },
  ])
  expect(removals(logOf([0, 0, 0, 0]), rules({ retentionBytes: 200 }))).toMatchObject([{ beforeOffset: 20 }])
  expect(removals(logOf([0, 0]), rules({ retentionBytes: 1000 }))).toEqual([])
  expect(removals(logOf([0, 0]), rules({ retentionBytes: 0 }))).toMatchObject([{ beforeOffset: 20 }])
})

test('removes no segment that ends above the high watermark', () => {
  const log = logOf([500, 500, 500, 5], { highWatermark: 19 })
  expect(removals(log, rules({ retentionMs: 100, retentionBytes: 0 }))).toMatchObject([
    { beforeOffset: 10, reason: 'retention.bytes' },
  ])
})

test('removes segments below the log start offset with any cleanup.policy', () => {
  const log = logOf([5, 5, 5], { logStartOffset: 20 })
  expect(removals(log, undefined)).toMatchObject([
    { beforeOffset: 20, segments: 2, reason: 'before the log start offset' },
  ])
  expect(removals(logOf([5, 5, 5], { logStartOffset: 19 }), undefined)).toMatchObject([{ beforeOffset: 10 }])
  expect(removals(logOf([5, 5], { logStartOffset: 20 }), undefined)).toMatchObject([{ beforeOffset: 10 }])
})

test('applies each rule to the segments that the previous rule has left', () => {
  const log = logOf([500, 500, 500, 500, 5], { logStartOffset: 10 })
  expect(removals(log, rules({ retentionMs: 100, retentionBytes: 300 }))).toEqual([
    { beforeOffset: 10, segments: 1, bytes: 100, reason: 'before the log start offset' },
    { beforeOffset: 20, segments: 1, bytes: 100, reason: 'retention.bytes' },
    { beforeOffset: 40, segments: 2, bytes: 200, reason: 'retention.ms' },
  ])
})

test('keeps all segments if retention.ms and retention.bytes are -1', () => {
  expect(removals(logOf([1e9, 1e9]), rules({}))).toEqual([])
})

test('while the clock is in doubt, measures older records by the earliest possible time', () => {
  const inDoubt = rules({ retentionMs: 100, nowMs: NOW + 5 * DAY, surelyMs: NOW })
  expect(removals(logOf([500, 101, 100, 5]), inDoubt)).toMatchObject([{ beforeOffset: 20 }])
})

test('while the clock is in doubt, a segment with its time is as old as the next segment', () => {
  const inDoubt = rules({ retentionMs: 100, nowMs: NOW, surelyMs: NOW - 5 * DAY })
  expect(removals(logOf([500, 300, 101, 50, 5]), inDoubt)).toMatchObject([{ beforeOffset: 20 }])
})

test('while the clock is in doubt, another jump does not make records older', () => {
  const inDoubt = rules({
    retentionMs: 100,
    nowMs: NOW + 8 * DAY,
    surelyMs: NOW - 5 * DAY,
  })
  expect(removals(logOf([500, 300, 101, 50, 5]), inDoubt)).toMatchObject([{ beforeOffset: 20 }])
})

test('while the clock is in doubt, no record with its time is older than the next segment has been open', () => {
  const log = logOf([11 * DAY, 10 * DAY, 5])
  const segments = log.segments.map((segment) => ({ ...segment, openForMs: 90 }))
  const inDoubt = rules({ retentionMs: 100, nowMs: NOW, surelyMs: NOW - 26 * DAY })
  expect(removals({ ...log, segments }, inDoubt)).toEqual([])
})

test('while the clock is in doubt, records with the right time are no older than the next segment', () => {
  // The clients have the right time, and this clock is ahead. So the timestamps of the records are between the two
  // times.
  const segments = [5 * DAY, 5 * DAY - 10, 10].map((ageMs, index) => ({
    baseOffset: index * 10,
    sizeBytes: 100,
    largestTimestamp: NOW - ageMs,
    writtenMs: NOW - ageMs,
    openForMs: 60,
  }))
  const log = { segments, logStartOffset: 0, logEndOffset: 30, highWatermark: 30 }
  expect(removals(log, rules({ retentionMs: 100, nowMs: NOW, surelyMs: NOW - 5 * DAY - 10 }))).toEqual([])
})

test('while the clock is in doubt, clocks that differ by minutes do not make a segment older', () => {
  const inDoubt = rules({
    retentionMs: 7 * DAY,
    nowMs: NOW + 14 * DAY,
    surelyMs: NOW - 200_000,
  })
  expect(removals(logOf([50, 20, 5]), inDoubt)).toEqual([])
})
