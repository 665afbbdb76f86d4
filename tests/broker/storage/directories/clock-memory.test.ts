import { BrokerClock } from '../../../../common/runtime/broker-clock.ts'
import { silentLogger } from '../../../../common/runtime/logger.ts'
import {
  CLOCK_MEMORY,
  recallClock,
  rememberClock,
} from '../../../../broker/storage/directories/clock-memory.ts'
import { CrashingFiles } from '../../../support/crashing-files.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { waitUntil } from '../../../support/wait-until.ts'

const DAY_MS = 86_400_000
const config = { logDirs: ['/a', '/b'] }

let context: { files: CrashingFiles }
let machine: ManualClock
let clock: BrokerClock

beforeEach(() => {
  context = { files: new CrashingFiles() }
  for (const path of config.logDirs) context.files.makeDirectory(path)
  machine = new ManualClock()
  clock = new BrokerClock(machine)
})

function remember(online: readonly string[]): () => Promise<void> {
  const healths = config.logDirs.map((path) => ({ path, isOnline: online.includes(path) }))
  return rememberClock({ clock, logs: { healths }, logger: silentLogger, context })
}

const recall = () => recallClock({ config, context })

test('saves the state of the clock at once, every minute, and when the broker stops', async () => {
  const stop = remember(['/a', '/b'])
  await waitUntil(() => recall() !== undefined, 'the time is kept')
  expect(recall()).toEqual({ timeMs: machine.now(), jumps: [], isNew: true })
  clock.hear(2, machine.now())
  machine.advance(60_000)
  await waitUntil(() => recall()?.timeMs === machine.now(), 'the time is kept again')
  expect(recall()).toEqual({ timeMs: machine.now(), jumps: [] })
  machine.jump(DAY_MS)
  await stop()
  expect(recall()).toEqual(clock.memory())
  expect(recall()?.jumps).toMatchObject([{ aheadMs: DAY_MS }])
})

test('saves at once what a new broker hears first, because it may be killed within the minute', async () => {
  const stop = remember(['/a'])
  await waitUntil(() => recall() !== undefined, 'the time is kept')
  clock.hear(2, machine.now() - DAY_MS)
  await waitUntil(() => recall()?.isNew === undefined, 'the time is kept again')
  expect(recall()?.jumps).toMatchObject([{ aheadMs: DAY_MS }])
  await stop()
})

test('saves the clock in every online log directory, in case a disk is replaced', async () => {
  await remember(['/a', '/b'])()
  context.files.remove(`/a/${CLOCK_MEMORY}`)
  expect(recall()).toEqual(clock.memory())
})

test('skips offline log directories, and reads the latest saved state', async () => {
  await remember(['/a'])()
  machine.advance(1000)
  await remember(['/b'])()
  expect(recall()?.timeMs).toBe(machine.now())
})

test('ignores a saved state that is damaged', () => {
  const write = (text: string): void => {
    const file = context.files.open(`/a/${CLOCK_MEMORY}`, { create: true })
    file.write([Buffer.from(text)], 0)
    file.close()
  }
  write('{"timeMs":"a","jumps":[]}')
  expect(recall()).toBeUndefined()
  write('{"timeMs":1')
  expect(recall()).toBeUndefined()
})
