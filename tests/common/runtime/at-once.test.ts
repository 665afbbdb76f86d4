import { atOnce } from '../../../common/runtime/at-once.ts'

test('processes each item once, in order, with at most the limit at a time', async () => {
  const begun: number[] = []
  let running = 0
  let most = 0
  await atOnce(3, [1, 2, 3, 4, 5, 6, 7], async (item) => {
    begun.push(item)
    most = Math.max(most, (running += 1))
    await new Promise((resolve) => setImmediate(resolve))
    running -= 1
  })
  expect(begun).toEqual([1, 2, 3, 4, 5, 6, 7])
  expect(most).toBe(3)
})

test('starts no more items after a failure, but waits for running ones', async () => {
  const ended: number[] = []
  const action = async (item: number): Promise<void> => {
    if (item === 2) throw new Error('of its own')
    await new Promise((resolve) => setImmediate(resolve))
    ended.push(item)
  }
  await expect(atOnce(2, [1, 2, 3, 4], action)).rejects.toThrow('of its own')
  expect(ended).toEqual([1])
})
