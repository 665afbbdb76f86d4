import { Turns, inTurns, TaskPool, PieceQueue } from '../../../common/runtime/event-loop.ts'
import { ManualClock } from '../../support/manual-clock.ts'

test('a turn ends after 2 ms, and the next one has the full time', async () => {
  const clock = new ManualClock()
  const turns = new Turns(clock)
  expect(turns.isOver()).toBe(false)
  clock.advance(1)
  expect(turns.isOver()).toBe(false)
  clock.advance(1)
  expect(turns.isOver()).toBe(true)
  await turns.next()
  expect(turns.isOver()).toBe(false)
})

test('a turn ends after 1,000 steps even if the clock stands still', async () => {
  const turns = new Turns(new ManualClock())
  for (const _turn of [1, 2]) {
    let steps = 1
    while (!turns.isOver()) steps += 1
    expect(steps).toBe(1000)
    await turns.next()
  }
})

test('other work runs between two turns', async () => {
  const order: string[] = []
  setImmediate(() => order.push('others'))
  await new Turns(new ManualClock()).next()
  order.push('on')
  expect(order).toEqual(['others', 'on'])
})

/** Returns the results, and the number of event loop turns in which the items were mapped. */
async function run(items: readonly number[], perTurn: number, weight?: (item: number) => number) {
  const turns: number[] = []
  let turn = 0
  let isOver = false
  const count = (): void => {
    turn += 1
    if (!isOver) setImmediate(count)
  }
  setImmediate(count)
  const map = (item: number): number => {
    turns.push(turn)
    return item * 2
  }
  const results = await inTurns(items, perTurn, map, weight)
  isOver = true
  return { results, turns: new Set(turns).size }
}

test('maps a short list in one turn', async () => {
  expect(await run([1, 2, 3], 3)).toEqual({ results: [2, 4, 6], turns: 1 })
  expect(await run([], 3)).toEqual({ results: [], turns: 0 })
})

test('maps a long list in several turns, and keeps the order of the results', async () => {
  expect(await run([1, 2, 3, 4, 5], 2)).toEqual({ results: [2, 4, 6, 8, 10], turns: 3 })
})

test('maps an item that is too heavy for any turn in a turn of its own', async () => {
  expect(await run([1, 9, 1, 1], 3, (item) => item)).toEqual({ results: [2, 18, 2, 2], turns: 3 })
})

test('starts tasks in order, with at most the given number at once', async () => {
  const pool = new TaskPool(new ManualClock(), 3)
  const begun: number[] = []
  let running = 0
  let most = 0
  const task = (id: number) => async (): Promise<void> => {
    begun.push(id)
    most = Math.max(most, (running += 1))
    await new Promise((resolve) => setImmediate(resolve))
    running -= 1
  }
  await Promise.all(Array.from({ length: 20 }, (_, id) => pool.run(task(id))))
  expect(most).toBe(3)
  expect(begun).toEqual(Array.from({ length: 20 }, (_, id) => id))
})

test('groups take turns, each in its own order', async () => {
  const pool = new TaskPool(new ManualClock(), 2)
  const begun: string[] = []
  const tasks = ['a1', 'a2', 'a3', 'a4', 'b1', 'c1', 'c2']
  await Promise.all(tasks.map((name) => pool.run(async () => void begun.push(name), name[0])))
  expect(begun).toEqual(['a1', 'b1', 'c1', 'a2', 'c2', 'a3', 'a4'])
})

test('starts a task only after run() has returned, and continues after a failure', async () => {
  const pool = new TaskPool(new ManualClock(), 1)
  let began = false
  const first = pool.run(async () => {
    began = true
    throw new Error('of its own')
  })
  expect(began).toBe(false)
  const second = pool.run(async () => {})
  await expect(first).rejects.toThrow('of its own')
  await second
})

test('lets other work use the event loop every few milliseconds', async () => {
  const clock = new ManualClock()
  const pool = new TaskPool(clock, 4)
  let turns = 0
  const count = (): void => {
    turns += 1
    if (!done) setImmediate(count)
  }
  let done = false
  setImmediate(count)
  const work = async (): Promise<void> => clock.advance(1)
  await Promise.all(Array.from({ length: 500 }, () => pool.run(work)))
  done = true
  // Each task takes 1 ms, and up to 4 tasks still run after a slice of 2 ms.
  expect(turns).toBeGreaterThanOrEqual(500 / 6)
})

test('runs pieces at once while there is time, and settles each one separately', async () => {
  const pieces = new PieceQueue(new ManualClock())
  let done = 0
  const first = pieces.run(() => (done += 1))
  const second = pieces.run(() => {
    throw new Error('of its own')
  })
  const third = pieces.run(async () => (done += 1))
  expect(done).toBe(2)
  await expect(second).rejects.toThrow('of its own')
  expect([await first, await third]).toEqual([1, 2])
})

test('runs at least one piece per turn, however slow the machine is', async () => {
  let nowMs = 0
  const pieces = new PieceQueue({ monotonicMs: () => (nowMs += 1000) })
  const done: number[] = []
  await Promise.all([1, 2, 3].map((id) => pieces.run(() => done.push(id))))
  expect(done).toEqual([1, 2, 3])
})

test('spreads pieces that are due together over several turns, in order', async () => {
  const clock = new ManualClock()
  const pieces = new PieceQueue(clock)
  const turnOf: number[] = []
  let turn = 0
  const count = (): void => {
    turn += 1
    if (turnOf.length < 40) setImmediate(count)
  }
  setImmediate(count)
  const order: number[] = []
  const piece = (id: number): void => {
    order.push(id)
    turnOf.push(turn)
    clock.advance(0.75)
  }
  const together = Promise.resolve()
  await Promise.all(Array.from({ length: 40 }, (_, id) => together.then(() => pieces.run(() => piece(id)))))
  const inEach = Map.groupBy(turnOf, (each) => each)
  // A piece takes 0.75 ms, so three pieces start within a slice of 2 ms.
  expect(Math.max(...[...inEach.values()].map(({ length }) => length))).toBe(3)
  expect(order).toEqual(order.toSorted((a, b) => a - b))
})
