import { setImmediate as nextTurn } from 'node:timers/promises'

import { PieceCache } from '../../../../broker/bucket/tier/piece-cache.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

/** Has room for four pieces of 100 bytes, each with one record. The loads of reader -1 fail. */
function smallCache() {
  const clock = new ManualClock()
  const loads: string[] = []
  const cache = new PieceCache<number>({
    clock,
    maxBytes: 400,
    async load(reader, { offset }) {
      loads.push(`${reader}@${offset}`)
      if (reader < 0) throw new Error('503')
      return { records: Buffer.alloc(100), endOffset: offset + 1, aborted: [], bucketEnd: 1000 }
    },
  })
  return { cache, clock, loads }
}

test('fifty readers of a cache for four take turns, and no piece is loaded twice', async () => {
  const { cache, loads } = smallCache()
  const offsets = Array.from({ length: 50 }, () => 0)
  for (let round = 0; round < 100; round++) {
    for (const [reader, offset] of offsets.entries()) {
      const slot = cache.demand(reader, offset, 100)!
      if (slot.result === undefined) continue
      offsets[reader] = offset + 1
      cache.readAhead(reader, offset + 1, 100)
      cache.served(slot, true)
    }
    expect(cache.heldBytes).toBeLessThanOrEqual(400)
    await nextTurn()
  }
  expect(Math.min(...offsets)).toBe(7)
  expect(new Set(loads).size).toBe(loads.length)
})

test('readers that are gone make room, and an idle cache frees its memory', async () => {
  const { cache, clock, loads } = smallCache()
  for (const reader of [0, 1, 2, 3]) cache.demand(reader, 0, 100)
  await nextTurn()
  clock.advance(6000)
  cache.demand(4, 0, 100)
  expect(loads).toHaveLength(4)
  clock.advance(6000)
  cache.sweep()
  expect(loads).toHaveLength(5)
  await nextTurn()
  clock.advance(61_000)
  cache.sweep()
  expect(cache.heldBytes).toBe(0)
})

test('reading ahead takes half of the cache at most', async () => {
  const { cache, loads } = smallCache()
  for (const reader of [0, 1, 2]) cache.readAhead(reader, 0, 100)
  await nextTurn()
  expect(cache.demand(0, 0, 100)!.result).toBeDefined()
  expect(loads).toEqual(['0@0', '1@0'])
})

test('a load that fails is repeated once a second, however often readers ask', async () => {
  const { cache, clock, loads } = smallCache()
  for (let count = 0; count < 20; count++) {
    cache.demand(-1, 0, 100)
    await nextTurn()
    clock.advance(100)
  }
  expect(loads).toHaveLength(2)
})
