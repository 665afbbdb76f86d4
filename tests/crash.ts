/**
 * Simulates a power loss at every change that seeded workloads make to a log, for any number of seeds:
 *   npm run crash -- --seed 16 --runs 100 [--steps 60] [--minutes 10]
 * From seed 16 on, three of four workloads sync each append, as a broker does by default.
 * Each failure names its seed and change. The exit code is 1 if there was a failure.
 */
import process from 'node:process'

import { Command } from 'commander'

import { changesOf, checkCrash } from './support/crash-check.ts'
import { positiveNumber, wholeNumber } from './support/whole-number.ts'

const {
  seed: first,
  runs,
  minutes,
  steps,
} = new Command('npm run crash --')
  .description(
    'Loses power at every change that a seeded workload makes to a log, and looks at what is left.',
  )
  .option('--seed <n>', 'first seed: 16 by default, another one each time with --minutes', wholeNumber)
  .option('--runs <n>', 'how many seeds', wholeNumber, 10)
  .option('--minutes <n>', 'as many seeds as fit into this time, in place of --runs', positiveNumber)
  .option('--steps <n>', 'length of each workload', wholeNumber, 60)
  .parse()
  .opts<{ seed?: number; runs: number; minutes?: number; steps: number }>()

/** Failures that are shown per seed. Further ones mostly share their cause. */
const SHOWN = 3
const endMs = performance.now() + (minutes ?? 0) * 60_000
const firstSeed = first ?? (minutes === undefined ? 16 : 16 + (Date.now() % 1_000_000))
let failures = 0
for (
  let seed = firstSeed;
  minutes === undefined ? seed < firstSeed + runs : performance.now() < endMs;
  seed++
) {
  const changes = await changesOf(seed, steps)
  const before = failures
  for (let crashAt = 0; crashAt <= changes; crashAt++) {
    try {
      await checkCrash({ seed, steps, crashAt })
    } catch (error) {
      failures += 1
      if (failures - before <= SHOWN) console.error((error as Error).message)
    }
  }
  console.log(`seed ${seed}: ${changes + 1} crashes, ${failures - before} failures`)
}
process.exitCode = failures === 0 ? 0 : 1
