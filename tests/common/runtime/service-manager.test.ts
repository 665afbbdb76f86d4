import { ServiceManager, silenceAllowedMs } from '../../../common/runtime/service-manager.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

function told(): { manager: ServiceManager; clock: ManualClock; take: () => string[] } {
  const messages: string[] = []
  const clock = new ManualClock()
  const { logger } = recordingLogger()
  const notify = (message: string): void => void messages.push(message)
  const manager = new ServiceManager({ notify, silenceMs: 30_000, clock, logger })
  return { manager, clock, take: () => messages.splice(0) }
}

test('extends the start timeout while the broker starts, then feeds the watchdog', () => {
  const { manager, clock, take } = told()
  manager.starting()
  clock.advance(20_000)
  expect(take()).toEqual(Array.from({ length: 3 }, () => 'EXTEND_TIMEOUT_USEC=30000000'))
  manager.serving()
  clock.advance(20_000)
  expect(take()).toEqual(Array.from({ length: 3 }, () => 'READY=1\nWATCHDOG=1'))
})

test('reports a stop once, and sends nothing after it', () => {
  const { manager, clock, take } = told()
  manager.starting()
  take()
  manager.stopping()
  manager.serving()
  clock.advance(120_000)
  expect(take()).toEqual(['STOPPING=1'])
})

test('logs a message that cannot be sent, and still sends the next one', () => {
  const messages: string[] = []
  let isDeaf = true
  const notify = (message: string): void => {
    if (isDeaf) throw new Error('sending failed: EAGAIN')
    messages.push(message)
  }
  const clock = new ManualClock()
  const { logger, lines } = recordingLogger()
  const manager = new ServiceManager({ notify, silenceMs: 30_000, clock, logger })
  manager.serving()
  expect(lines.map(({ level, msg }) => [level, msg])).toEqual([['warn', 'cannot notify the service manager']])
  isDeaf = false
  clock.advance(10_000)
  expect(messages).toEqual(['READY=1\nWATCHDOG=1'])
})

test.each([
  [{ WATCHDOG_USEC: '5000000', WATCHDOG_PID: '7' }, 5_000],
  [{ WATCHDOG_USEC: '5000000' }, 5_000],
  [{ WATCHDOG_USEC: '5000000', WATCHDOG_PID: '8' }, 30_000],
  [{ WATCHDOG_USEC: 'soon' }, 30_000],
  [{}, 30_000],
])('with %p, process 7 may be silent for %p ms', (environment, expected) => {
  expect(silenceAllowedMs(environment, 7)).toBe(expected)
})
