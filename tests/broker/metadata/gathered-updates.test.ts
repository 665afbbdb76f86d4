import { setImmediate as nextTurn } from 'node:timers/promises'
import { GatheredUpdates } from '../../../broker/metadata/gathered-updates.ts'
import type { TreeUpdate } from '../../../broker/metadata/store.ts'

const update = (revision: number, reset = false): TreeUpdate => ({
  revision,
  reset,
  changes: [{ key: `/key-${revision}`, entry: undefined }],
})

function scene() {
  const given: string[] = []
  const updates = new GatheredUpdates(({ revision, reset, changes }) => {
    given.push(`${reset ? 'all at ' : ''}${revision}: ${changes.map(({ key }) => key.slice(5)).join(' ')}`)
  })
  return { given, updates }
}

test('passes on the first update of a turn at once, and the others together at its end', async () => {
  const { given, updates } = scene()
  for (const revision of [1, 2, 3]) updates.take(update(revision))
  expect(given).toEqual(['1: 1'])
  await nextTurn()
  expect(given).toEqual(['1: 1', '3: 2 3'])
  updates.take(update(4))
  expect(given).toEqual(['1: 1', '3: 2 3', '4: 4'])
})

test('passes on a reset separately, after all earlier updates', () => {
  const { given, updates } = scene()
  updates.take(update(1))
  updates.take(update(2))
  updates.take(update(3, true))
  updates.take(update(4))
  expect(given).toEqual(['1: 1', '2: 2', 'all at 3: 3'])
  updates.giveOn()
  expect(given.at(-1)).toBe('4: 4')
})

test('a reset waits for earlier updates that take the listener several turns', async () => {
  const given: number[] = []
  const working = Promise.withResolvers<void>()
  const updates = new GatheredUpdates(({ revision }) => {
    given.push(revision)
    return revision === 2 ? working.promise : undefined
  })
  for (const each of [update(1), update(2), update(3, true)]) updates.take(each)
  await nextTurn()
  expect(given).toEqual([1, 2])
  working.resolve()
  await nextTurn()
  expect(given).toEqual([1, 2, 3])
})
