import { Traffic } from '../../../../broker/handlers/support/traffic.ts'

function counterOf(...names: string[]) {
  const topics = new Set(names)
  return { topics, counter: new Traffic(() => topics).bytesIn }
}

test('the counter of the other topics never falls when a topic joins the largest', () => {
  const { counter } = counterOf('a', 'b')
  counter.add('a', 10)
  counter.add('b', 7)
  expect(counter.read(1)).toEqual([
    ['a', 10],
    ['(others)', 7],
  ])
  counter.add('a', 1)
  counter.add('b', 100)
  expect(counter.read(1)).toEqual([
    ['b', 107],
    ['(others)', 8],
  ])
})

test('a deleted topic loses its counter, and its last bytes count among the others', () => {
  const { topics, counter } = counterOf('a')
  counter.add('a', 10)
  counter.read(5)
  counter.add('a', 3)
  topics.delete('a')
  expect(counter.read(5)).toEqual([['(others)', 3]])
})
