/** Chooses the suites that the words of `npm test` or `npm run test:setup` mean. */
import { globSync } from 'node:fs'
import path from 'node:path'

import { changedFiles, concernedBy } from './concerned.ts'
import { unproven } from './history.ts'
import { laneOf, LANES } from './lanes.ts'
import type { Words } from './words.ts'

const TESTS = path.resolve(import.meta.dirname, '..')

export function allSuites(): string[] {
  return globSync('**/*.test.ts', { cwd: TESTS }).map((name) => path.join(TESTS, name))
}

/** Returns the suites in the order in which they will run. `named` are the suites whose paths match the patterns. */
export async function chooseSuites(
  named: readonly string[],
  { changedSince, lanes, shard, resumes }: Words,
): Promise<string[]> {
  // The lanes with long suites come first, so that no long suite runs alone at the end. Each shard gets its part of each lane.
  const byLane = Object.groupBy(named.toSorted(), laneOf)
  const chosen = LANES.toReversed()
    .flatMap((lane) => (lanes?.includes(lane) === false ? [] : (byLane[lane] ?? [])))
    .filter((_, index) => shard === undefined || index % shard.count === shard.number - 1)
  if (resumes) {
    const left = await unproven([...new Set([...chosen, ...allSuites()])])
    return left.filter((suite) => chosen.includes(suite))
  }
  // Without git, no suites are preferred. But a commit that was given as an option must exist.
  const changed = await (changedSince === undefined
    ? changedFiles('HEAD').catch(() => [])
    : changedFiles(changedSince))
  const concerned = concernedBy(changed, named)
  const distanceOf = (suite: string): number => concerned.get(suite) ?? Infinity
  return chosen
    .filter((suite) => changedSince === undefined || concerned.has(suite))
    .toSorted((a, b) => distanceOf(a) - distanceOf(b) || 0)
}
