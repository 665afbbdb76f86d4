/** The command prints how a run compares with the project's goals. The pages have only the figures. */
import { type Measure, MEASURES } from './measures.ts'
import { ratioOf, type Result } from './report.ts'

export interface Goal {
  /** Names the figure, its value and its limit. */
  readonly text: string
  readonly reached: boolean
}

export function goal(what: string, value: number, sign: '≥' | '≤' | '<', limit: number): Goal {
  const reached = { '≥': value >= limit, '≤': value <= limit, '<': value < limit }[sign]
  return { text: `${what}: ${value.toFixed(3)}, goal ${sign} ${limit}`, reached }
}

export function goalsOf(results: readonly Result[]): Goal[] {
  return results.flatMap((result) => {
    const { title, goal: limit }: Measure = MEASURES[result.measure]
    if (limit === undefined) return []
    const what = `${result.case}, ${title}, ratio`
    return 'atLeast' in limit
      ? goal(what, ratioOf(result), '≥', limit.atLeast)
      : goal(what, ratioOf(result), '≤', limit.atMost)
  })
}

export function describeGoals(goals: readonly Goal[]): string {
  const missed = goals.filter(({ reached }) => !reached).map(({ text }) => `missed: ${text}`)
  return [`${goals.length - missed.length} of ${goals.length} goals reached.`, ...missed].join('\n')
}
