import { RecentMax, type Turn, turnMeter, watchTurns } from '../../../common/runtime/loop-turns.ts'

test('measures a turn without the time spent waiting for events', () => {
  const times = { now: 1000, idle: 400, cpu: 50 }
  const measure = turnMeter({ now: () => times.now, idle: () => times.idle, cpu: () => times.cpu })
  Object.assign(times, { now: 1130, idle: 500, cpu: 62 })
  expect(measure()).toEqual({ wallMs: 30, cpuMs: 12 })
  // The thread only waited, and the clocks differ slightly.
  Object.assign(times, { now: 1230, idle: 600.1, cpu: 62 })
  expect(measure()).toEqual({ wallMs: 0, cpuMs: 0 })
})

test('reads the processor time at most once per millisecond, without losing any', () => {
  const times = { now: 0, cpu: 0, asked: 0 }
  const cpu = (): number => {
    times.asked += 1
    return times.cpu
  }
  const measure = turnMeter({ now: () => times.now, idle: () => 0, cpu })
  const asked = times.asked
  Object.assign(times, { now: 0.4, cpu: 0.4 })
  expect(measure().cpuMs).toBe(0)
  expect(times.asked).toBe(asked)
  Object.assign(times, { now: 20.4, cpu: 15.4 })
  expect(measure()).toEqual({ wallMs: 20, cpuMs: 15.4 })
})

test('reports a long turn, and does not keep the event loop awake', async () => {
  const turns: Turn[] = []
  const stop = watchTurns((turn) => turns.push(turn))
  await new Promise((resolve) => setTimeout(resolve, 50))
  // The timer takes one turn, and other work of this process a few. A loop that never waits takes thousands.
  expect(turns.length).toBeLessThan(500)
  const from = performance.now()
  while (performance.now() - from < 30);
  await new Promise((resolve) => setTimeout(resolve, 1))
  stop()
  expect(Math.max(...turns.map(({ wallMs }) => wallMs))).toBeGreaterThanOrEqual(29)
  expect(turns.every(({ wallMs, cpuMs }) => wallMs >= 0 && cpuMs >= 0 && cpuMs <= wallMs)).toBe(true)
  const told = turns.length
  await new Promise((resolve) => setTimeout(resolve, 1))
  expect(turns.length).toBe(told)
})

test('reports the largest value for one to two minutes', () => {
  const max = new RecentMax()
  max.add(7, 0)
  max.add(3, 50_000)
  expect(max.value(59_999)).toBe(7)
  expect(max.value(61_000)).toBe(7)
  max.add(2, 90_000)
  expect(max.value(122_000)).toBe(2)
  expect(max.value(400_000)).toBe(0)
})
