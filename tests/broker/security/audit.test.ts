import { AuditLog } from '../../../broker/security/audit.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { type RecordedLine, recordingLogger } from '../../support/recording-logger.ts'
import { waitUntil } from '../../support/wait-until.ts'

function open(): { audit: AuditLog; clock: ManualClock; lines: RecordedLine[] } {
  const { logger, lines } = recordingLogger()
  const clock = new ManualClock()
  return { audit: new AuditLog(logger, clock), clock, lines }
}

test('equal lines are written once a minute, and then counted', () => {
  const { audit, clock, lines } = open()
  const line = { client: 'a', reason: 'wrong password' }
  for (let count = 0; count < 5; count += 1) audit.record('login failed', line)
  clock.advance(60_000)
  audit.record('login failed', line)
  expect(lines.map(({ fields }) => fields)).toEqual([line, { ...line, repeated: 4 }, line])
  expect(audit.count('login failed')).toBe(6)
})

test('a client with ever new, long names neither fills the log nor hides other clients', () => {
  const { audit, lines } = open()
  for (let count = 0; count < 1000; count += 1)
    audit.record('login failed', { client: 'a', user: `${count}`.padEnd(30_000) })
  audit.record('login failed', { client: 'b' })
  audit.close()
  expect(JSON.stringify(lines).length).toBeLessThan(40_000)
  expect(lines.slice(100).map(({ fields }) => fields)).toEqual([
    { client: 'b' },
    { client: 'a', leftOut: 900 },
  ])
})

test('failures from very many addresses are bounded, and do not hide other events', () => {
  const { audit, lines } = open()
  for (let count = 0; count < 1500; count += 1) audit.record('login failed', { client: `${count}` })
  audit.record('login succeeded', { client: 'b' })
  audit.close()
  expect(lines.slice(1000).map(({ fields }) => fields)).toEqual([
    { client: 'b' },
    { client: '(others)', leftOut: 500 },
  ])
})

test('every change is written', async () => {
  const { audit, lines } = open()
  const changes = Array.from({ length: 120 }, (_, topic) => ({ topic }))
  audit.recordChanges({ client: 'a' }, changes)
  await waitUntil(() => lines.length === 3, 'the lines are written')
  expect(lines.flatMap(({ fields }) => fields['changes'])).toEqual(changes)
})
