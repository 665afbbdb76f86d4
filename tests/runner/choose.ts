/** Chooses the suites that the words of `npm test` or `npm run test:setup` mean. */
import { hash } from 'node:crypto'

import { changedFiles, concernedBy, git } from './concerned.ts'
import { costOf, cpuOf } from './costs.ts'
import { unproven, unsoaked } from './history.ts'
import { isRequired, laneOf } from './lanes.ts'
import { shortName } from './sources.ts'
import type { Words } from './words.ts'

/** The CPU seconds that 30 minutes leave after `npm ci`, `npm run check` and `npm test`. */
export const CI_BUDGET = 1300

/** Returns the suites in the order in which they will run. `named` are the suites whose paths match the patterns. */
export function chooseSuites(
  named: readonly string[],
  { changedSince, ciSince, lanes, shard, resumes, soakSeed }: Words,
): string[] {
  // Long suites come first, so that none of them runs alone at the end, and each shard gets its part of them.
  const chosen = named
    .filter((suite) => lanes?.includes(laneOf(suite)) !== false)
    .toSorted((a, b) => costOf(b).seconds - costOf(a).seconds || (a < b ? -1 : 1))
    .filter((_, index) => shard === undefined || index % shard.count === shard.number - 1)
  if (soakSeed !== undefined) return unsoaked(chosen, soakSeed)
  if (resumes) return unproven(chosen)
  const since = ciSince ?? changedSince
  if (since === undefined) return chosen
  const distances = concernedBy(changedFiles(since), chosen)
  const nearest = [...distances.keys()].toSorted(
    (a, b) => distances.get(a)! - distances.get(b)! || costOf(a).cpu - costOf(b).cpu,
  )
  if (ciSince === undefined) return nearest
  const taken = fillBudget(
    chosen,
    nearest.filter((suite) => distances.get(suite)! < Infinity),
    git('rev-parse', 'HEAD'),
  )
  return chosen.filter((suite) => taken.has(suite))
}

/** Takes the required suites. The nearest get up to two thirds of the rest, and each commit draws its own share of the others. */
export function fillBudget(
  suites: readonly string[],
  nearest: readonly string[],
  commit: string,
): Set<string> {
  const taken = new Set(suites.filter(isRequired))
  const fill = (candidates: readonly string[], budget: number): void => {
    let left = budget - cpuOf([...taken])
    for (const suite of candidates) {
      if (taken.has(suite) || costOf(suite).cpu > left) continue
      taken.add(suite)
      left -= costOf(suite).cpu
    }
  }
  const ranks = new Map(suites.map((suite) => [suite, hash('sha1', commit + shortName(suite))]))
  fill(nearest, CI_BUDGET - (CI_BUDGET - cpuOf([...taken])) / 3)
  fill(
    suites.toSorted((a, b) => (ranks.get(a)! < ranks.get(b)! ? -1 : 1)),
    CI_BUDGET,
  )
  return taken
}
