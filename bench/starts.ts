/**
 * Repeats a comparison with newly started servers. Two processes with the same code can differ by 5 % for as long as
 * they run, and the one that was started first can be the slower one. More rounds do not remove that difference. More
 * starts in both orders do.
 */
import type { ContenderName } from './contenders.ts'
import { ratioOf, type Result } from './report.ts'

const ORDER: readonly ContenderName[] = ['ours', 'kafka']

/** Starts both servers in this order, measures them, and stops them. */
export type Comparison = (order: readonly ContenderName[]) => Promise<Result[]>

/** Returns the rounds of all starts together. The servers take turns at being started first. */
export async function overStarts(
  starts: number,
  report: (line: string) => void,
  compare: Comparison,
): Promise<Result[]> {
  if (starts === 1) return compare(ORDER)
  const results: Result[] = []
  for (let start = 1; start <= starts; start += 1) {
    report(`start ${start} of ${starts}`)
    results.push(...(await compare(start % 2 === 1 ? ORDER : ORDER.toReversed())))
  }
  const lines = Map.groupBy(results, (result) => `${result.case} ${result.measure}`)
  return [...lines.values()].map((line) => ({
    ...line[0]!,
    ours: line.flatMap(({ ours }) => ours),
    kafka: line.flatMap(({ kafka }) => kafka),
    ratioByStart: line.map(ratioOf),
  }))
}
