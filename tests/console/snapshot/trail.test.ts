import { Trail } from '../../../console/snapshot/trail.ts'

const STEP_MS = 5000

test.each([
  ['an even flow', () => 100],
  ['a flow that swells and ebbs', (step: number) => Math.round(100 + 80 * Math.sin(step / 2000))],
  ['a burst in each three hours', (step: number) => (step % 2160 < 12 ? 1000 : 0)],
])('after a day of %s, each age is right within a tenth', (_, recordsIn) => {
  const trail = new Trail()
  const ends = [0]
  trail.add(0, 0)
  for (let step = 1; step <= 17_280; step++) {
    ends.push(ends.at(-1)! + recordsIn(step))
    trail.add(step * STEP_MS, ends[step]!)
  }
  const nowMs = 17_280 * STEP_MS
  const wrong = ends.flatMap((end, step) => {
    if (step === 0 || end === ends[step - 1]) return []
    const errorMs = Math.abs(trail.timeOf(end - 1)! - step * STEP_MS)
    return errorMs > (nowMs - step * STEP_MS) / 10 + STEP_MS ? [{ step, errorMs }] : []
  })
  expect(wrong.slice(0, 3)).toEqual([])
})

test('a record after a long quiet is young', () => {
  const trail = new Trail()
  for (let step = 0; step < 1000; step++) trail.add(step * STEP_MS, 7)
  trail.add(1000 * STEP_MS, 8)
  expect([6, 7, 8].map((offset) => trail.timeOf(offset))).toEqual([0, 1000 * STEP_MS, undefined])
})

test('a log that was cut back begins a new trail', () => {
  const trail = new Trail()
  trail.add(0, 0)
  trail.add(1000, 100)
  trail.add(2000, 50)
  expect([trail.firstOffset, trail.timeOf(10)]).toEqual([50, 2000])
})
