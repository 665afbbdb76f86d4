import * as fc from '../../support/fast-check.ts'

import { datePattern } from '../../../connect/convert/date-pattern.ts'

test.each(["yyyy-MM-dd'T'HH:mm:ss.SSSXXX", 'yyyyDDDkkmmssSSSZ', 'EEEE, d MMM yyyy h:m:s.S a Z'])(
  '%s reads what it writes',
  async (text) => {
    const pattern = datePattern(text, { timeZone: 'America/St_Johns' })
    await fc.assert(
      fc.property(fc.integer({ min: -1e13, max: 1e14 }), (ms) => {
        expect(pattern.parse(pattern.format(ms))).toEqual([ms, 0])
      }),
    )
  },
)

test('a time zone follows summer time', () => {
  const pattern = datePattern('HH:mm XXX', { timeZone: 'Europe/Berlin' })
  const change = Date.parse('2024-03-31T01:00Z')
  expect([pattern.format(change - 1), pattern.format(change)]).toEqual(['01:59 +01:00', '03:00 +02:00'])
})

test('YYYY is the year in Joda, and the year of the week in SimpleDateFormat', () => {
  const monday = Date.parse('2024-12-30')
  expect(datePattern('YYYY xxxx-ww-e', { dialect: 'joda' }).format(monday)).toBe('2024 2025-01-1')
  expect(datePattern('YYYY').format(monday)).toBe('2025')
})
