import { ratioOf, type Result, table } from '../../bench/report.ts'
import { overStarts, ratioOfMeans } from '../../bench/starts.ts'

const silent = (): void => {}

function result(ours: number[], kafka: number[], measure: Result['measure'] = 'produceRate'): Result {
  return { part: 'produce', case: 'a case', measure, ours, kafka }
}

/** Runs one start for each list of results. */
function runStarts(...starts: Result[][]): Promise<Result[]> {
  return overStarts(starts.length, silent, () => Promise.resolve(starts.shift()!))
}

test('the servers take turns at being started first', async () => {
  const firsts: unknown[] = []
  await overStarts(3, silent, ([first]) => {
    firsts.push(first)
    return Promise.resolve([])
  })
  expect(firsts).toEqual(['ours', 'kafka', 'ours'])
})

test('keeps every round, and the ratio of each start, by case and measure', async () => {
  const results = await runStarts(
    [result([1, 3], [4, 4]), result([9], [3], 'produceCpu')],
    [result([8, 8], [2, 6]), result([5], [5], 'produceCpu')],
  )
  expect(results).toEqual([
    { ...result([1, 3, 8, 8], [4, 4, 2, 6]), ratioByStart: [0.5, 2] },
    { ...result([9, 5], [3, 5], 'produceCpu'), ratioByStart: [3, 1] },
  ])
})

test('a start at half the speed and a start at twice the speed cancel out', async () => {
  const [both] = await runStarts([result([10], [20])], [result([100], [50])])
  expect(ratioOf(both!)).toBeCloseTo(1)
})

test('the table gives the standard error of several starts, and none for one start', async () => {
  expect(table(await runStarts([result([90], [100])], [result([110], [100])]))).toContain('| 0.99 ± 0.10 |')
  expect(table(await runStarts([result([90], [100])]))).toContain('| 0.90  |')
})

test('the ratio of means moves a little with one more long trial, where the ratio of medians jumps', async () => {
  const start = (): Promise<Result[]> => Promise.resolve([result([3, 3, 4, 4, 4], [3, 3, 3, 4, 4])])
  const [byMedians] = await overStarts(2, silent, start)
  const [byMeans] = await overStarts(2, silent, start, ratioOfMeans)
  expect(ratioOf(byMedians!)).toBeCloseTo(4 / 3)
  expect(ratioOf(byMeans!)).toBeCloseTo(18 / 17)
})
