/**
 * Repeats a comparison with newly started servers. Two processes with the same code can differ by 5 % for as long as
 * they run, and the one that was started first can be the slower one. More rounds do not remove that difference. More
 * starts in both orders do.
 */
import type { ContenderName } from './contenders.ts'
import { mean } from './measures.ts'
import { type Line, ratioOf } from './report.ts'

const ORDER: readonly ContenderName[] = ['ours', 'kafka']

/** Starts both servers in this order, measures them, and stops them. */
export type Comparison<L extends Line> = (order: readonly ContenderName[]) => Promise<L[]>

/** Returns the rounds of all starts together. The servers take turns at being started first. */
export async function overStarts<L extends Line>(
  starts: number,
  report: (line: string) => void,
  compare: Comparison<L>,
  ratioOfStart: (line: Line) => number = ratioOf,
): Promise<L[]> {
  if (starts === 1) return compare(ORDER)
  const results: L[] = []
  for (let start = 1; start <= starts; start += 1) {
    report(`start ${start} of ${starts}`)
    results.push(...(await compare(start % 2 === 1 ? ORDER : ORDER.toReversed())))
  }
  const lines = Map.groupBy(results, (result) => `${result.case} ${result.measure}`)
  return [...lines.values()].map((line) => ({
    ...line[0]!,
    ours: line.flatMap(({ ours }) => ours),
    kafka: line.flatMap(({ kafka }) => kafka),
    ratioByStart: line.map(ratioOfStart),
  }))
}

/** For values that fall into two groups, such as 3 s and 4 s. Their median jumps from one group to the other. */
export function ratioOfMeans({ ours, kafka }: Line): number {
  return mean(ours) / mean(kafka)
}
