/** Timers that every request of a member postpones. */
import { setImmediate as nextTurn } from 'node:timers/promises'

import { GroupTimers } from '../../../../broker/coordinator/groups/group-timers.ts'
import { systemClock } from '../../../../common/runtime/clock.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

let clock: ManualClock
let over: string[]
let timers: GroupTimers

beforeEach(() => {
  clock = new ManualClock()
  over = []
  timers = new GroupTimers(clock, (name) => over.push(name))
})

test('a timer that is postponed repeatedly fires once, at its last deadline', () => {
  timers.set('session', 100)
  for (let beat = 0; beat < 10; beat++) {
    clock.advance(60)
    timers.set('session', 100)
    expect(clock.pending).toBe(1)
  }
  clock.advance(99)
  expect(over).toEqual([])
  clock.advance(1)
  expect(over).toEqual(['session'])
  clock.advance(1000)
  expect(over).toEqual(['session'])
})

test('a timer that is set to an earlier deadline fires then', () => {
  timers.set('rebalance', 1000)
  timers.set('rebalance', 10)
  clock.advance(10)
  expect(over).toEqual(['rebalance'])
  expect(clock.pending).toBe(0)
})

test('a timer that was postponed and then set earlier fires at its last deadline', () => {
  timers.set('session', 100)
  timers.set('session', 500)
  timers.set('session', 200)
  clock.advance(199)
  expect(over).toEqual([])
  clock.advance(1)
  expect(over).toEqual(['session'])
})

test('a cancelled timer does not fire, even if it was postponed', () => {
  for (const name of ['one', 'two', 'three']) timers.set(name, 100)
  timers.set('one', 200)
  clock.advance(100)
  expect(over).toEqual(['two', 'three'])
  timers.cancel('one')
  timers.set('two', 100)
  timers.cancelAll()
  clock.advance(1000)
  expect(over).toEqual(['two', 'three'])
  expect(clock.pending).toBe(0)
})

test('a postponed timer that wakes too late is not set to a negative delay', () => {
  const delays: number[] = []
  const late = Object.assign(new ManualClock(), {
    after: (delayMs: number, action: () => void) => {
      delays.push(delayMs)
      if (delays.length === 1) fire = action
      return () => {}
    },
  })
  let fire = (): void => {}
  const stoodStill = new GroupTimers(late, (name) => over.push(name))
  stoodStill.set('session', 100)
  stoodStill.set('session', 200)
  late.advance(1000)
  fire()
  expect(delays).toEqual([100, 0])
})

test('sessions that end together leave turns for other work, which can still renew one', async () => {
  const inTurn: string[][] = [[]]
  const all = new GroupTimers(systemClock, (name) => {
    for (const endMs = performance.now() + 1; performance.now() < endMs;);
    inTurn.at(-1)!.push(name)
  })
  for (let member = 0; member < 100; member++) all.set(`m${member}`, 0)
  for (const endMs = performance.now() + 2; performance.now() < endMs;);
  while (inTurn.flat().length < 98) {
    await nextTurn()
    if (inTurn.flat().length > 0) all.set('m98', 60_000)
    if (inTurn.flat().length > 0) all.cancel('m97')
    inTurn.push([])
  }
  all.cancelAll()
  expect(Math.max(...inTurn.map(({ length }) => length))).toBeLessThan(10)
  expect(inTurn.flat().slice(-2)).toEqual(['m96', 'm99'])
})
