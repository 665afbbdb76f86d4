import { BrokerClock, DOUBTED_FOR_MS } from '../../../common/runtime/broker-clock.ts'
import { reportClock } from '../../../common/runtime/report-clock.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { type RecordedLine, recordingLogger } from '../../support/recording-logger.ts'

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS

let machine: ManualClock
let clock: BrokerClock
let lines: RecordedLine[]
let stop: () => void

beforeEach(() => {
  machine = new ManualClock()
  clock = new BrokerClock(machine)
  const recording = recordingLogger()
  lines = recording.lines
  stop = reportClock({ clock, logger: recording.logger })
})

afterEach(() => stop())

test('logs nothing while the clock is right', () => {
  machine.advance(DAY_MS)
  expect(lines).toEqual([])
})

test('warns every hour after a jump ahead, and logs once when the clock is right again', () => {
  machine.jump(8 * DAY_MS)
  machine.advance(MINUTE_MS)
  expect(lines).toEqual([
    {
      level: 'warn',
      fields: { aheadSeconds: 691_200, doubtedForSeconds: DOUBTED_FOR_MS / 1000 },
      msg: expect.stringMatching(/^the clock has jumped ahead.* correct the clock/) as string,
    },
  ])
  machine.advance(59 * MINUTE_MS)
  expect(lines).toHaveLength(1)
  machine.advance(MINUTE_MS)
  expect(lines).toHaveLength(2)
  machine.jump(-8 * DAY_MS)
  machine.advance(DAY_MS)
  expect(lines.slice(2)).toMatchObject([{ level: 'info', msg: 'the broker trusts its clock again' }])
})

test('warns if the clock is ahead of most brokers or behind them', () => {
  for (const id of [2, 3]) clock.hear(id, machine.now() - DAY_MS)
  machine.advance(MINUTE_MS)
  for (const id of [2, 3]) clock.hear(id, machine.now() + DAY_MS)
  machine.advance(MINUTE_MS)
  expect(lines).toMatchObject([
    { fields: { aheadSeconds: 86_400 }, msg: expect.stringMatching(/^the clock is ahead of/) as string },
    { fields: { aheadSeconds: -86_400 }, msg: expect.stringMatching(/^the clock is behind/) as string },
  ])
})
