import { parseDateTime, parseDuration } from '../../../../cli/kafka/kafka-consumer-groups/times.ts'

test.each([
  '2026-03-01T14:30:00.250',
  '2026-03-01T14:30:00.250Z',
  '2026-03-01T20:00:00.250+05:30',
  '2026-03-01T20:00:00.250+0530',
  '2026-03-01T09:30:00.250-05',
])('%s is half past two in UTC', (text) =>
  expect(parseDateTime(text)).toBe(Date.UTC(2026, 2, 1, 14, 30, 0, 250)),
)

test.each([
  '',
  '2026-03-01',
  '2026-02-30T00:00:00.000',
  '2026-13-01T00:00:00.000',
  '2026-03-01T00:00:00.000+99:00',
])('"%s" is no time', (text) => expect(() => parseDateTime(text)).toThrow('ParseException'))

test.each([
  ['PT15M', 900_000],
  ['p1dt12h', 129_600_000],
  ['PT1,5S', 1500],
  ['PT1H-30M', 1_800_000],
  ['-PT1S', -1000],
])('%s lasts %d ms', (text, ms) => expect(parseDuration(text)).toBe(ms))

test.each(['', 'P', 'PT', 'P1DT', 'P1M', '15m'])('"%s" is no duration', (text) =>
  expect(() => parseDuration(text)).toThrow('cannot be parsed'),
)
